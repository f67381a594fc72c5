"""Finds the posts that resemble a search: despite typos, other spellings and greetings.

::

    ranking      finds and ranks the posts
    spellings    other ways to write a word
    greetings    the words that say nothing of a topic
"""
