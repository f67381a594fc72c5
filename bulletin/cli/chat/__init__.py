"""The ``interactive`` command: a chat session for a user at a terminal, or for a script on standard input.

::

    service                      runs a session, prompts for a user name, and returns the exit status
    session                      logs in, and executes input lines
    first_channel                chooses the channel that a first session opens
    line_parser                  parses and completes input lines
    slash_commands               the commands that exist only in sessions
    conversation_commands        those for threads, polls and group conversations
    later_commands               those for saved posts, reminders and scheduled posts
    outbox                       queues writes until the board acknowledges them
    subscriptions                follows channels and the inbox, and tracks read positions
    read_positions               exchanges read positions with the board
    groups                       follows the group conversations that have unread posts
    people                       fetches display names and the user's settings
    replies_for_user             asks the board which replies are for the user
    presence                     tracks who is online
    servers                      shows the servers' ranks, states and clock offsets
    retrying_client              a client that caches names and retries while the board is unreachable
    renderer                     formats posts, notices and errors
    terminal, terminal_device    the prompt, on prompt_toolkit; its input and output
    pasting                      repairs text that was copied from a PDF
    draft_warning                warns, while the user types, that ``@all`` will notify nobody
    contact_warning              warns that the contact rule would refuse a message
    local_state                  the files that persist between sessions

- **There is one event loop.** prompt_toolkit needs asyncio, so at a terminal Twisted runs on asyncio's loop
  (`bulletin.client.reactor.install_asyncio_reactor`).
- **A typed line is erased from the screen.** It is shown above the prompt until the board acknowledges it,
  and then appears once among the posts.
- **Lines are executed in order.** If joining a channel fails, the text typed for it is shown as unsent
  instead of being posted elsewhere.
- **Posting and creating a channel work offline.** Only commands that query the board wait for a connection.
"""
