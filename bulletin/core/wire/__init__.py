"""The messages on the sockets: encodes and decodes them, with one module per conversation.

::

    client ── requests ──▶ broker ◀── broker ──▶ server ── publications ──▶ readers
           ◀── replies ───                          │ ▲
                                         peers ─────┘ └───── reference

* :mod:`~bulletin.core.wire.envelope`: the two dialects and the two encodings of clients' requests and replies.
* :mod:`~bulletin.core.wire.requests`: the table of operations, with their names and fields; :mod:`~bulletin.core.wire.replies`:
  their results.  Both encode and decode, for the server and for our own client.
* :mod:`~bulletin.core.wire.fields`: how attributes are encoded; :mod:`~bulletin.core.wire.texts`: line breaks and times of clients.
* :mod:`~bulletin.core.wire.publications`: posts, bells, head beacons, elections.
* :mod:`~bulletin.core.wire.broker`, :mod:`~bulletin.core.wire.peers`, :mod:`~bulletin.core.wire.reference`: between the roles.

Whatever the bytes are, every decoder returns a value or raises a :class:`~bulletin.core.errors.Refusal`, and checks
sizes before it builds anything (:mod:`bulletin.core.codec`).  ``requests.read`` does not even raise: it returns
refusals, with the heading that the reply needs.

Traps:

* Strings of a client's body come out of ``envelope`` unchecked: bytes that are no UTF-8 are lone surrogates in them,
  so that the refusal can name the field.  Only what went through :mod:`bulletin.core.board.validation` may be stored or
  repeated.
* ``bool`` is an ``int`` in Python and no number on the wire: ask ``type(value) is int``.
* Clients search replies for words (``erro``, ``sucesso``, ``OK``): see :mod:`~bulletin.core.wire.replies` before
  a field, a sentence or a code is added.
"""
