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
"""
