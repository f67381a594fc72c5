"""Reads class lists: typed names, pasted tables, and the exports of Moodle, Blackboard and Google Workspace.

``table`` splits the text and recognizes headings, ``people`` looks names up, and ``reader`` decides whom each
row means. A wrong guess admits somebody to a private channel, so a row with several readings chooses nobody.
"""
