"""Checks of new names, labels and e-mail addresses, which a server makes before it proposes a command.

The state machine doesn't repeat these checks, so they may change between versions without a level.

::

    imitations         refuses a name that resembles an existing one
    chosen_text        refuses invisible or deceptive characters, whatever names exist
    email_addresses    validates an address
    yes_no             the spellings of yes and no
"""
