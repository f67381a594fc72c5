"""The ``export`` command, which saves conversations as static HTML, JSON Lines and attachments.

::

    exporter       finds the conversations, and writes them one page of history at a time
    directory      the layout of the export directory, and its manifest
    pages          renders the index and the conversations as HTML
    markup         builds escaped HTML, and formats the text of a post
"""
