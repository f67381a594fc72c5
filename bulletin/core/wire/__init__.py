"""The protocol: encoding and decoding of the messages on the sockets, whichever operation they carry.

::

    client ── requests ──▶ broker ◀── broker ──▶ server ── publications ──▶ readers
           ◀── replies ───                          │ ▲
                                         peers ─────┘ └───── reference

Between clients and the board::

    envelope        the two dialects and encodings, and the header that a reply echoes
    refusals        error replies
    fields          declarative encoding and validation
    timestamps      the timestamps that clients send
    publications    posts, head beacons and elections
    machines        how a client asks a broker for the board's machines
    pacing          the size of the chunks in which files travel

Between the roles::

    broker       requests and replies between brokers and servers
    peers        the messages between servers
    reference    the requests to the reference, and its replies

What clients can request is in :mod:`bulletin.core.operations`, which the broker, the proxy and the reference
never load.

For any input, a decoder either returns a value or raises a :class:`~bulletin.core.errors.Refusal`, and it checks sizes
before it allocates (:mod:`bulletin.core.codec`).

Pitfalls:

* ``envelope`` does not validate strings: invalid UTF-8 becomes lone surrogates, so that the refusal can name the field.
  Only strings that passed :mod:`bulletin.core.board.text.validation` may be stored or echoed.
* ``bool`` is an ``int`` in Python, but not a number on the wire. Test with ``type(value) is int``.
* Some clients search replies for the words ``erro``, ``sucesso`` and ``OK``. Read
  :mod:`~bulletin.core.operations.replies` before you add a field, a message or an error code.
"""
