"""The server's logic, without sockets or disk I/O. Start reading at :mod:`bulletin.core.server.server`.

Pitfalls:

- **Definite refusals.** A refusal for lack of a leader, time or disk space is definite only on a request's
  first attempt, and only if its command never left this server.
- **Replies don't wait for the tables.** A committed entry is on the disks of a quorum. Only a page of
  history, which is read from the tables, waits until they contain that entry.
- **Process pauses.** Every input checks the clock first. Requests that queued up in the sockets while the
  process was paused belong to a session that the brokers have abandoned.
"""
