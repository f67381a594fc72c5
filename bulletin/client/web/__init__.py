"""The client's second transport: the board's HTTP API, for boards that expose only their web port.

::

    address    validates the URL of a board
    answers    tells the board's replies from a proxy's, and explains failures
    session    blocking requests, with TLS, proxies and probes
    pool       carries a `Caller`'s requests, in place of the brokers
    events     reads ``/api/events``, in place of the proxies

urllib3 runs in daemon threads, so it works under any event loop, and never delays an exit.
"""
