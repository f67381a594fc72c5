"""Runs the whole board in one process and one thread, from one seed: the same seed gives the same run, event by event.

::

    log, board          the two tiers: the replicated log alone, and all roles; ``load``: the clients
    machine, weather    faults of machines and of the network; ``injections``: when they begin and end
    network, time       messages and events
    disk, store         the files of a log, and a server's tables, in memory
    run, steps          the base class of both tiers' runs; the last steps of a run in words
    violation           a broken promise, by its name
    campaign, command   many seeds, in several processes; ``shrinker`` makes a failing run smaller
    mutants             known bugs, to show that the checks find them
    clocks              a separate simulation of the physical clocks

The code under test is the shipped core.  Only time, network and disks are simulated, and they are worse than real ones.
"""
