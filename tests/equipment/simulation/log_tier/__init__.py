"""The "log tier" simulation, which tests Raft alone, with a running hash in place of the state machine.

It runs many times faster than the "board tier", which simulates a whole board.

In many runs, the servers' clocks are ten times as fast as the network and disks, so that elections collide.
In a fifth, several leaders in a row are partitioned before a quorum has their entries, which Raft's rarest
cases require.
"""
