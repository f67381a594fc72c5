"""Reads lists of people: typed names, pasted tables, and the exports of schools' systems.

::

    rows        splits a text into rows and cells
    headings    recognizes what each column holds
    status      the words that say whether somebody is still enrolled
    roles       the words for teachers, students, and people outside the class
    end_dates   the date on which an enrolment ends
    table       finds the header, and reads each row's status
    groups      the columns that sort the rows into a few groups, such as pupils and guardians
    people      looks names up
    reader      decides whom each row of a class list means

``space sync`` and ``user --names-from`` read their files with ``table`` too, but match only exact names.
A wrong guess admits somebody to a private channel, so a row with several readings chooses nobody.
"""
