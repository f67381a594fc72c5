"""Decides what ``doctor`` says about a board.

The absence of known faults proves nothing, so each promise needs evidence. Its check yields a `Finding` if
the evidence is against it, and an `Unchecked` if there is none. Only a board with neither is well.
The checks that also raise alerts are in :mod:`bulletin.monitoring.checks`.

::

    evidence        collects the evidence
    broker_probe    asks another machine which board it serves
    report          runs all checks, and orders their results
    presence        every expected machine, server and role answers as part of this board
    copies          every server has the latest posts and all attachments, and S3 works
    bugs            no server has recorded a failing command or an unreadable row
    classes         every active class has a teacher
    clocks          the clocks agree
    erasures        every erasure was finished
    keys            only the board's own roles can join it
    periods         no period of ``expire`` is about to delete posts
    room            there is room on the disks and under the board-wide limits
"""
