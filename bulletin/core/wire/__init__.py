"""Encoding and decoding of all messages on the sockets, with one module per protocol.

::

    client ── requests ──▶ broker ◀── broker ──▶ server ── publications ──▶ readers
           ◀── replies ───                          │ ▲
                                         peers ─────┘ └───── reference

* :mod:`~bulletin.core.wire.envelope`: the two dialects and the two encodings of clients' requests and replies.
* :mod:`~bulletin.core.wire.operations`: the table of operations. ``requests``, ``*_requests`` and ``feed``
  declare them by subject; ``replies`` and ``*_replies`` have their results.
* :mod:`~bulletin.core.wire.request_codec`: encodes and decodes requests, for the server and our own client.
* :mod:`~bulletin.core.wire.english`: the names for HTTP and Python.
* :mod:`~bulletin.core.wire.fields`: declarative encoding and validation of attributes;
  :mod:`~bulletin.core.wire.request_fields`: the fields that many requests share.
* :mod:`~bulletin.core.wire.texts`, :mod:`~bulletin.core.wire.timestamps`: the line breaks and timestamps that clients send.
* :mod:`~bulletin.core.wire.publications`: posts, bells (posts without their text), head beacons and elections.
* :mod:`~bulletin.core.wire.broker`, :mod:`~bulletin.core.wire.peers`, :mod:`~bulletin.core.wire.reference`: messages between the roles.
* :mod:`~bulletin.core.wire.machines`: how a client asks a broker for the board's machines.
* :mod:`~bulletin.core.wire.pacing`: the size of the chunks in which files travel.

For any input, a decoder either returns a value or raises a :class:`~bulletin.core.errors.Refusal`, and it checks sizes
before it allocates (:mod:`bulletin.core.codec`). ``request_codec.read`` never raises: it returns the refusal,
together with the header that the reply needs.

Pitfalls:

* ``envelope`` does not validate strings: invalid UTF-8 becomes lone surrogates, so that the refusal can name the field.
  Only strings that passed :mod:`bulletin.core.board.text.validation` may be stored or echoed.
* ``bool`` is an ``int`` in Python, but not a number on the wire. Test with ``type(value) is int``.
* Some clients search replies for the words ``erro``, ``sucesso`` and ``OK``. Read :mod:`~bulletin.core.wire.replies` before
  you add a field, a message or an error code.
"""

# The table of operations must be complete, whichever module is imported first.
from bulletin.core.wire import (  # noqa: F401
    bot_requests,
    channel_requests,
    erasure_requests,
    feed,
    file_requests,
    import_requests,
    people_requests,
    poll_requests,
    push_requests,
    requests,
    setting_requests,
    thread_requests,
    traffic_requests,
    webhook_requests,
)
