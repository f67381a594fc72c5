"""The client's protocol logic, without I/O.

::

    caller     sends requests, and retries them
    reader     follows streams
    wake_ups   asks what has changed in restricted streams
    barriers   lets the request for a new post skip the read barrier
    streams    identifies a stream
    naming     normalizes the names that users type

Pitfalls:

- Transient refusals such as "no leader" or "overloaded" are retried; "no such channel" is not.
- A transient refusal is not definite while another attempt of the same request is unanswered.
- A subscription matches by prefix: a subscriber of ``geral`` also receives ``geral2``.
- Anybody who can publish can forge a ``seq``. The reader discards numbers that are not in the history.
"""
