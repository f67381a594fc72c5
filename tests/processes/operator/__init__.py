"""Mixes an operator's actions with faults, on real processes, while clients write through every machine.

The campaign sees the board as users do: through the ``bulletin`` command, HTTP and the client library. It is
described in ``docs/internals/testing.md``.

::

    campaign                 the rounds, and the choice of actions
    site, host               the machines and the boards on them; one machine
    writers, client          the clients that write; the process of one that uses the library
    ledger                   what each board has acknowledged, and the checks of its history
    faults                   partitions, power cuts and returning machines
    backups                  actions: backup, restore, rescue
    copies                   actions: clones, moves and rollbacks of a data directory
    strays                   actions: a machine returns as a second board
    wrong_date, small_disk   actions: posts under a wrong date; a backup that doesn't fit
    diagnosis                checks ``doctor`` against the truth
    membership               actions: joins, removals, new addresses
    refusals                 commands that must be refused, and change nothing
    tolerance                tries the losses that the board claims to tolerate
    recovery                 ends a round: heals the faults, follows the manual, and checks every board
    bugs                     known bugs to plant

A rescue, a restore or a clone of a board's only machine begins a new board. The checks are:

- Whatever a board acknowledged is on that board under its number, whichever machine shows it. It is also in
  each later backup that exited with 0.
- A failed backup deletes nothing, and ``restore`` doesn't prefer it to a more complete one.
- A machine's page writes to no other board than the machine's own, and a client never returns to a board that
  it has left. A post that it retries while it switches may be on both.
- ``doctor`` names a lost machine, a second board, a wrong clock and a full disk, and says "All is well" after
  each recovery. A removed or moved machine stops by itself.
- A refused command changes neither the voters nor, on a stopped machine, any file except logs and locks.
- Posts go on after a loss that was called tolerable. The board has 4 s to notice earlier faults.

A board's only machine that is rolled back may lose the posts since its snapshot. One of several is rolled
back only while the others are healthy, and then nothing may be lost.

To add an action, write a function, and list it with its precondition in ``campaign.ACTIONS``.
"""
