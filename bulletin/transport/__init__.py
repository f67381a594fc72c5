"""Wraps ZeroMQ sockets for Twisted, on top of txZMQ. No other package of a board imports ZeroMQ.

::

    connection               the base class of all sockets, and the loop that reads them
    sockets, reconnecting    the socket types that the roles use; those that reconnect by themselves
    endpoints, binding       parses endpoints; binds sockets to them
    bounds, curve            the limits and counters of sockets; the keys for encryption
    rate_limited_log         limits the log lines that untrusted peers can trigger
    tap                      lets the laboratory intercept messages
    blocking                 the few requests that are made without the reactor

Pitfalls:

- ZeroMQ's readiness notification is edge-triggered, and any call on a socket may consume it. Accompany every
  such call with `Transport.use`, which schedules another read.
- ZeroMQ's high-water mark counts messages per peer, not bytes or frames. `bounds` explains the resulting
  memory use.
- Set socket options before the first bind or connect. Most have no effect on existing endpoints.
- After a protocol error, such as the wrong socket type, libzmq never reconnects, so `reconnecting` does all
  reconnecting itself.
- Libzmq blocks an I/O thread while it resolves a host name, so `connection` uses several threads. It resolves
  either IPv4 or IPv6 addresses, never both, so `reconnecting` alternates between them.
- Close a socket whose bind failed. Otherwise the context waits for it forever.
- Leave ZMTP heartbeats off, and use TCP keepalive. Libzmq 4.3.5 aborts the process in ``out_event`` when a
  ping or pong is due on a connection that was reset while its messages wait behind the high-water mark.
- `endpoints`, `bounds`, `curve` and `rate_limited_log` must not import txZMQ: it installs the reactor, and
  option modules import them.
- ``XPUB_MANUAL`` does not limit the memory that subscriptions use, because libzmq first stores each in a
  second trie. So `BackXPub` counts each connection's topics, and closes a connection that has too many.
"""
