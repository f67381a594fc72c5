"""The ordered log: the interface through which a server uses it, and the list of the servers that have it.

::

    port      the interface, and what entries consist of
    holds     the entries that peers still need
    roster    the founding document, which counts as entry 1, and the rosters that replace its list of servers

A position in the log is ``index * 2**16 + offset``, with offsets from 1, so positions have gaps.
"""
