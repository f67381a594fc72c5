"""Reads the files of people that commands take, on top of :mod:`bulletin.core.class_lists`.

::

    files, workbook        the text of a file, of a sheet, or of an archive's member
    sheet_xml              a sheet's merged cells, hidden rows and size
    options                ``--columns`` and ``--map``
    preview                says which encoding and which columns were used
    groups                 chooses among a table's groups of rows, and prints them
    enrolments             the rows of ``space sync``
    exports                joins the files of OneRoster, Microsoft SDS and Canvas
    leavers                the names of ``user --names-from``
    odd_rows               subtitles and footers, which are no person
"""
