"""The ``interactive`` command: a chat session for a user at a terminal, or for a script on standard input.

::

    service.py          runs a session, prompts for a user name, and returns the exit status
    session.py          logs in, and executes input lines
    first_channel.py    chooses the channel that a first session opens
    line_parser.py      parses and completes input lines
    slash_commands.py   the commands that exist only in sessions; conversation_commands.py has those for threads,
                        polls and group conversations
    outbox.py           queues writes until the board acknowledges them
    subscriptions.py    follows channels and the inbox, and tracks read positions
    read_positions.py   exchanges read positions with the board
    groups.py           follows the group conversations that have unread posts
    people.py           fetches display names and the user's settings
    replies_for_user.py asks the board which replies are for the user
    presence.py         tracks who is online
    retrying_client.py  a client that caches names and retries while the board is unreachable
    renderer.py         formats posts, notices and errors
    terminal.py         the prompt, on prompt_toolkit; terminal_device.py reads and writes for it
    pasting.py          repairs text that was copied from a PDF
    draft_warning.py    warns, while the user types, that ``@all`` will notify nobody
    local_state.py      the files that persist between sessions

- **There is one event loop.** prompt_toolkit needs asyncio, so at a terminal Twisted runs on asyncio's loop
  (`bulletin.client.reactor.install_asyncio_reactor`).
- **A typed line is erased from the screen.** It is shown above the prompt until the board acknowledges it,
  and then appears once among the posts.
- **Lines are executed in order.** If joining a channel fails, the text typed for it is shown as unsent
  instead of being posted elsewhere.
- **Posting and creating a channel work offline.** Only commands that query the board wait for a connection.
"""
