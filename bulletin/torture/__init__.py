"""Tests a real board: real processes under load and faults, checked against the promises in docs/reference/guarantees.md.

::

    command.py    options, namespaces, the line of figures
       │
    campaign.py ── a board (board.py) on hosts (network.py), each role a process
       │  ├──────── load.py      writer.py, reader.py, registrar.py, follower.py  ──► record.py
       │  ├──────── storm.py     faults/ at random from a seed; a supervisor's work
       │  ├──────── watch.py     digests, leaders, memory, once a second
       │  └──────── pulse.py     whether the machine itself keeps up
       ▼
    verdict.py: bulletin.linearizability on the record, shelves.py and receipts.py on the disks, the logs

``abilities.py`` finds out what this machine can do.  The command starts itself again in namespaces for network, mounts and
processes, so that everything that a campaign makes ends with it, however it ends; ``interruption.py`` passes signals on to
it.  ``lag.py`` is the process of a slow link, ``flood.py`` that of a flood; ``disk.c`` is preloaded into servers and makes
their disks misbehave.  ``calls.py`` is a plain ZeroMQ client, ``waiting.py`` waits for conditions.

Principles:

- *The board is not trusted.*  Clients record their calls and the answers; checkers compare these with what can be read back.
- *No more faults at once than the board must tolerate*: otherwise, errors would prove nothing.  Some faults stop everything;
  even after these, nothing may be lost.
- *A seed decides the faults, not their effects.*  Real processes and a busy machine are not repeatable: a seed that
  failed may pass the next time.  Tests that must be repeatable belong in :mod:`bulletin.simulation`.
- *The campaign does an operator's work*: it starts roles again that have ended.

Traps:

- If a link is cut in one direction, TCP soon stands still in both, since the acknowledgements are lost, too.
- A client's error is excused only while a fault explains it, or the machine does: then a small synced write of this program
  took longer than an election.
- Most faults excuse errors, but not delays: a refusal has to come in time.  A client that repeats a request does so by a new
  socket, so it may miss a refusal that comes by the old one.  But it always hears of a request that took effect.
"""
