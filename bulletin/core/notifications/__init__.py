"""Whom a post notifies, and when: the recipients, their quiet hours, and the times of mailed summaries.

::

    recipients       selects the users who get a push or a mail for a post
    quiet_hours      when a user gets no push
    weekly           the times of weekly posts
    mail_schedule    when summaries are mailed
"""
