"""The change feed, which tells what has changed since a cursor, and who may see it.

``journal`` remembers which things the recent log entries changed. ``query`` answers the ``changes`` operation with the current
state of those that ``selection`` picks, for the listeners that ``audience`` admits.
``people`` builds its events about new, changed and erased users.
``attention`` tells each listener which posts are for them, and which notify.
``updates`` answers the operation of that name, from which bots read all new posts.
``docs/internals/events.md`` describes the whole data flow.
"""
