"""The logic of all roles, without sockets, disks or system clocks.

Callers pass in the time, as an :class:`~bulletin.core.clocks.Instant` or a function, and randomness, as bytes
or a seeded generator. Nothing here imports Twisted, ZeroMQ, SQLite, threads or a clock, so any run can be
replayed exactly. Each layer imports only the layers below it::

    server/, broker, reference/, client/    the logic of each role
    cluster_fence                           binds a broker to one cluster
    operations/                             what clients can request, and the results
    wire/                                   the protocol: envelopes, and the messages between the roles
    formatting/                             the formatting of posts
    etcd/, store/                           the log in etcd; the store's interface and row formats
    class_lists/, close_matches/            reads lists of people; ranks the posts that resemble a search
    input_checks/, notifications/           refuses deceptive names; whom a post notifies, and when
    repairs/                                what a recovery may drop
    raft/, board/                           the log by Raft; the replicated state machine
    log/                                    the log's interface, its entries, and the cluster membership
    clocks                                  instants, the Lamport clock and the corrected clock
    codec                                   MessagePack and JSON, within size limits
    errors                                  error codes and refusals
    languages, wire_portuguese              language tags; the error replies' Portuguese, which is generated
    fair_queue                              shares a resource between clients, round-robin
    group_commit                            delays small writes, so that they share a commit
    import_mode                             whether imports are lazy, as in a short command
    levels, limits, value_class             the board's levels; size limits; a decorator for data classes
    durations, utf8                         formats durations for people; cuts text to a limit in bytes

Each role is driven by calls for incoming messages and timer ticks. The server and the broker send their output
through callbacks, and batch it until the end of the reactor's turn. The reference's coordinator instead returns
its output from ``ready()``.

Invalid input from outside raises :class:`~bulletin.core.errors.Refusal`, and never fails an assertion. Internal
invariants are asserted, in production too, because stopping is better than giving a wrong answer.
"""
