"""The log tier: the replicated log alone, with a hash in place of the state machine.

It runs many times faster than the board tier.
"""
