"""The ``bulletin`` command: one-shot commands, the chat session and administration.

::

    main, service                          the entry points of ``bulletin`` and ``bulletin-client``
    parser, commands                       how commands are declared; the table of client commands
    login, moderation, webhooks, clocks    the larger commands
    finding, profile                       search, pins, reply chains and mentions; display names and levels
    threads, unread, polls, members        threads; unread posts; votes; lists of people and group conversations
    post_warnings                          warns of mentions that reach nobody, archived channels, unprotected inboxes
    command_runner, foreground_job         run one command, and set the exit status
    output, progress, outage_notice        print results, show progress, and report outages
    chat, admin, export                    the chat session; the administration commands; ``export``
"""
