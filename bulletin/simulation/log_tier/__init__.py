"""The "log tier" simulation, which tests Raft alone, with a running hash in place of the state machine.

It runs many times faster than the "board tier", which simulates a whole board.
"""
