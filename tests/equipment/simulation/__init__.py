"""Deterministic simulation: runs a whole cluster in one thread, and the same seed always gives the same run.

The code under test is the production core. Only time, network and disks are simulated, and they are
less reliable than real ones.

::

    log_tier/, board_tier/     the two tiers: the replicated log alone, and all roles with clients
    tiers, run                 the table of tiers, and the base class of their runs
    time, network, machine     the simulated clock, network and processes
    disk, store, blobs         a server's log files, tables and attachments, in memory
    row_check                  reads back every row that is written to those tables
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

To add:

- *A simulated fault.* Add a method ``_NAME`` to ``LogFaults`` (``simulation/log_tier/faults.py``) or
  ``BoardFaults`` (``simulation/board_tier/faults.py``), and ``NAME`` to ``KINDS`` in that tier's
  ``options.py``. Faults for both tiers are in ``simulation/machine_faults.py`` and
  ``simulation/network_faults.py``, and are listed in ``MachineFaults.KINDS``. Draw random numbers only from
  the run's generators, or runs are no longer reproducible.
- *An invariant.* Add an assertion whose message starts with the invariant's name, and a mutant that violates
  it.
- *A rare event.* Call ``Run.count_event`` where it occurs, and add its name to ``REQUIRED_EVENTS`` in the
  tier's ``options.py``.
- *A regression seed.* Fix the cause, then add the seed to ``tests/simulation/regressions.txt``. Any change to
  the faults or the load turns the seed into a different run, so also write a test for the scenario.
- *A mutant.* Write the buggy function in ``tests/equipment/simulation/mutants.py``, and add a ``Bug`` to
  ``LOG_BUGS`` or ``BOARD_BUGS`` that names the function it replaces. If it survives, improve the checks, the
  faults or the load, not the mutant.
"""
