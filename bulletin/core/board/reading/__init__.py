"""Queries for posts: pages of history, searches and other selections.

::

    history                   pages of posts
    search                    splits texts into words, and parses and matches queries
    selections, file_kinds    selects posts other than by their words; the kinds of attachments
    seq_ranges                ranges of post numbers
    staff_history             who wrote as staff
"""
