"""Saved posts, reminders and scheduled posts. :mod:`bulletin.core.board.handlers.scheduling` has the rules.

::

    deliveries      the leader's job, which sends what is due and reports what was not sent
    operations      the steps of the author's requests
    notes           words reminders and problems
"""
