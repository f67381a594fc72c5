"""Deterministic simulation: runs a whole cluster in one thread, and the same seed always gives the same run.

The code under test is the production core. Only time, network and disks are simulated, and they are
less reliable than real ones.

::

    log_tier, board_tier       the two tiers: the replicated log alone, and all roles with clients
    tiers, run                 the table of tiers, and the base class of their runs
    time, network, machine     the simulated clock, network and processes
    disk, store                a server's log files and tables, in memory
    fault_scheduler            when faults are injected and undone
    machine_faults             crashes, pauses and disk faults
    network_faults             partitions, loss, duplication and delay
    violation, recent_steps    what a failing run reports
    command, campaign          the command, and running many seeds in parallel
    cli_support                argument parsing and Ctrl-C, shared with the other test commands
    quorum                     chooses the servers that stay up for the liveness check
    shrinker                   reduces a failing run to a smaller one
    mutants                    planted bugs, which show that the checks work
    clocks                     a separate simulation of clock synchronization
"""
