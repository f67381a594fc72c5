"""Checks recorded client histories for linearizability, with three independent kinds of checkers.

A history is a set of calls, each with its invocation time, its return time and its reply. A call that
never returned has an infinite return time, and may take effect at any later moment. The history is
*linearizable* if each call can be assigned a moment between its two times such that a single board,
executing the calls in that order, gives the same replies (Herlihy and Wing 1990).

::

    known besides the calls                      checker       method
    the log, and the position of each read       log_order     replays the log on a model of the board
    the sequence numbers of posts                streams       checks each stream's order against real time
    the order of names in listings               names         the same for users and channels
    nothing (at most about 12 calls)             search        tries every order

``log_order`` is for the simulation, which can see inside the servers: replies to reads carry no log
position. ``streams`` and ``names`` are black-box checkers for real processes. Since the order of writes is
known, a greedy walk (:mod:`~tests.equipment.linearizability.real_time`) is exact and takes O(n log n). ``search``
(Wing and Gong 1993, with the memoization of Lowe 2017) is for the tests, where the others must agree with it.

The checkers return a list of :class:`~tests.equipment.linearizability.anomaly.Anomaly`, most severe first, which is
empty for a correct history. The sequential model (:mod:`~tests.equipment.linearizability.board_model`) is written
from the documentation. It shares only value types with :mod:`bulletin.core.board`, and no rules. ::

    log_order, streams, names, search    the checkers
    real_time, anomaly                   the greedy walk; what the checkers report
    board_model                          the sequential model
    account_model, identity_model        its rules for passwords, roles and other settings; for single sign-on
    thread_model, anonymity_model        for threads and polls; for anonymous questions
    report_model, contact_model          for reports; for who may write privately
    space_model, trash_model             for spaces; for the trash
    guest_model, joining_model           for what guests may not write; for joining public channels
    waiting_model                        for scheduled posts
    link_model, retry_model              for links; for retries
    request_content, command_kinds       its own translation of requests into commands, and their numbers

If one attempt of a call is definitely refused while an earlier attempt with the same id may still take
effect, the call must be recorded as one that never returned.
"""
