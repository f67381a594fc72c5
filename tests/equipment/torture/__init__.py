"""Jepsen-style tests: real processes under load and injected faults, checked against the documented guarantees.

::

    command         options, namespaces, and the final statistics
       │
    campaign ────── a cluster of processes (cluster) in network namespaces (network)
       │  ├──────── workload       writer, reader, registrar, subscriber  ──►  recording
       │  ├──────── nemesis        injects random faults/, and restarts roles that exit
       │  ├──────── monitor        digests, leaders and memory, once a second
       │  └──────── machine_lag    detects stalls of the machine itself
       ▼
    final_checks    tests.equipment.linearizability on the recording, disk_check and receipts on the disks

The command re-executes itself in network, mount and PID namespaces, so that everything it creates disappears
when it exits. The modules::

    command, campaign                  the command; one campaign
    cluster, network                   the processes; their namespaces, and the router between them
    workload, recording                runs the clients; all that they sent and saw
    writer, reader, subscriber         clients that post, read the history, and follow it
    registrar                          clients that race to create users and channels
    scheduler                          a client that schedules posts, and the check of their fates
    nemesis, faults/                   chooses the faults; their kinds
    monitor, machine_lag               watch the roles, and the machine
    final_checks                       checks the recording
    disk_check, receipts               compare the servers' disks with each other, and with the receipts
    capabilities, signal_forwarding    detect what this machine supports; pass interruptions on
    forked, preload, etcd              start roles from a fork server; run etcd
    slow_link, flood, disk.c           helper processes; a library, preloaded into servers, for disk faults
    workload_client, raw_client        the base class of the workload's clients; a minimal ZeroMQ client
    waiting                            polls for conditions
    files                              a separate campaign against attachments

Principles:

- *The cluster is not trusted.* Clients record their calls and replies, and checkers compare these with
  what can be read back.
- *Faults stay within the cluster's fault tolerance*, or errors would prove nothing. A few faults stop
  everything, and even these must lose no data.
- *A seed determines the faults, but not their effects.* Real processes are not deterministic, so a seed
  that failed may pass the next time. Tests that must be reproducible belong in :mod:`tests.equipment.simulation`.
- *The campaign acts as the supervisor*, and restarts roles that exit.

Pitfalls:

- A one-way partition soon stalls TCP in both directions, since acknowledgements are lost too.
- A client error is excused only during a fault that explains it, or while the machine stalls for longer
  than an election timeout.
- Most faults excuse errors but not delays: a refusal must arrive in time. A client retries on a new socket,
  so it may miss a refusal sent to the old one. It always gets the reply to a request that took effect.
"""
