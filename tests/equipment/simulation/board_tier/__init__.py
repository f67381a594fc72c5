"""Simulates a whole board in one process: servers, brokers, the reference service and clients.

::

    run, options                              one run; its options, and how a seed picks them
    cluster, roles                            the machines and their network; the roles on them
    clients, sso_client                       clients with a random workload; one that uses single sign-on
    conversation_workload, people_workload    threads, polls and groups; links, removals, names and pins
    report_workload, space_workload           reports of posts; spaces
    guest_workload                            guests
    later_workload                            scheduled posts, and the check that each appears once
    intruders                                 malicious users, and the checks that they gain nothing
    faults                                    the faults of this tier
    safety, liveness, files                   the checks of safety, of progress, and of attachments
"""
