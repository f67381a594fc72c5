"""Reads lists of people: typed names, pasted tables, and the exports of schools' systems.

::

    rows                  splits a text into rows and cells
    languages/            each language's headings, statuses and roles
    headings              recognizes what each column holds
    descriptive_columns   the columns that only describe a person
    status                whether somebody is still enrolled
    roles                 teachers, students, and people outside the class
    end_dates             the date on which an enrolment ends
    table                 finds the header, and reads each row's status
    subtitles             the lines that divide a list, such as "Leavers:"
    groups                the columns that sort the rows into groups, such as pupils and guardians
    people                looks names up
    name_columns          which columns may hold the name, if their headings are unknown
    reader                decides whom each row of a class list means

``space sync`` and ``user --names-from`` read their files with ``table`` too, but match only exact names.
A wrong guess admits somebody to a private channel, so a row with several readings chooses nobody.
A known word may save the user a question, but an unknown word never admits anybody.
"""
