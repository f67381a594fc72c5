"""Checks of new names, labels and e-mail addresses, which a server makes before it proposes a command.

The state machine doesn't repeat these checks, so they may change between versions without a level.
"""
