"""Declares each operation's names, fields and result, with one module per subject.

A write's class says which command it becomes; :mod:`bulletin.core.board.handlers` applies that command. A query
is answered in :mod:`bulletin.core.server.reading`. ::

    table               the table of operations, and the base classes of requests
    request_codec       encodes and decodes requests
    replies             encodes and decodes results, and declares those of ``basics``
    request_fields      the fields that requests share
    texts               the line breaks in clients' texts
    budgets, english    the operations' cost limits; their English names
    basics              logins, lists, posts, history and search
    feed                the operation ``changes``, and its events
    *_replies           the results of ``channels``, ``people`` and ``spaces``
    the other modules   one subject each, such as ``polls``

``request_codec.read`` never raises: it returns the refusal, together with the header that the reply needs.
"""

# The table of operations must be complete, whichever module is imported first.
from bulletin.core.operations import (  # noqa: F401
    accounts,
    anonymous,
    basics,
    bots,
    channels,
    contact,
    directory,
    email,
    erasure,
    feed,
    files,
    home,
    imports,
    logins,
    mail,
    people,
    polls,
    push,
    receipts,
    reports,
    settings,
    spaces,
    sso,
    teachers,
    threads,
    traffic,
    trash,
    warnings,
    webhooks,
)
