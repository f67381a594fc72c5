"""Converts the messages of Slack's incoming webhooks to posts.

::

    payload          decodes a request body to a message
    message          collects the visible parts of a message: its text, blocks and attachments
    mrkdwn, emoji    convert Slack's inline markup, and its short codes
    marks            writes links, mentions and code so that the board reads them as such
    post             adds styles and labels, and keeps those that the board's parser reads as meant
    colors           represents an attachment's colour by an emoji
"""
