"""The command ``interactive``: a session to type in, for a person at a terminal or a script at a pipe.

::

    service.py  runs a session, and asks for a name
    session.py  from login to leaving: carries out the lines that are typed
    lines.py    what a line means, and what Tab offers
    orders.py   the commands that only sessions have; others, such as search, are those of shells
    outbox.py   what the user writes, until the board has confirmed it
    reading.py  posts of others, how far the user has read, and who is there
    board.py    the board, with the names that are known, and patience while it can't be reached
    voice.py    how posts and messages look
    screen.py   the terminal, by prompt_toolkit, which no other module knows
    state.py    the user's files

- **One loop.**  prompt_toolkit needs asyncio, so Twisted runs on asyncio's loop at a terminal (`service.choose_reactor`).
- **A typed line doesn't stay on the screen.**  It waits above the prompt until the board has it, and then stands among the posts, once.
- **Lines are carried out in order.**  If a channel can't be entered, what was typed for it is given back, not posted elsewhere.
- **Writing needs no connection**, and neither does creating a channel.  Only commands that ask the board something wait for it.
"""
