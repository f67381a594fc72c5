"""The change feed, which tells what has changed since a cursor, and who may see it.

::

    operations    handles the requests that follow the board, and those for presence
    journal       remembers which things the recent log entries changed
    selection     picks the changes for one reply
    query         answers the ``changes`` operation with their current state
    audience      admits the listeners, and decides what they and the proxy's subscribers may see
    presence      remembers who is online on an invite-only board
    people        builds the events about new, changed and erased users
    attention     tells each listener which posts are for them, and which notify
    updates       answers the operation of that name, from which bots read all new posts

``docs/internals/events.md`` describes the whole data flow.
"""
