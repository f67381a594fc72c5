"""The ``bulletin`` command: one-shot commands, the chat session and administration.

::

    main, service                     the entry points of ``bulletin`` and ``bulletin-client``
    program, client_options           the global options of those two
    lazy_imports                      lets a short command load only what it uses
    catalogue, overview               the list of all commands; ``bulletin --help``
    parser, arguments                 how commands are declared and loaded; their shared arguments
    command_runner, foreground_job    run one command, and set the exit status
    command_job                       what ``--yes`` answers
    connect, connect_address, login   saving a board; choosing its transport; passwords and devices
    plaintext                         asks before a password crosses a network unencrypted
    take_back                         revoking bots, webhooks and links after a new password
    posting, reading, polls           write posts; show and follow them; vote
    later, times                      saved and scheduled posts; reading and describing their times
    finding, threads, unread          search, pins and mentions; threads; unread posts
    channels, moderation              list and create channels; change their settings
    consequences                      what such a change would publish, delete or close
    guests                            a guest's end date; what a link lets its holder read
    members, profile                  lists of people and group conversations; names and notifications
    blocking, reports, quiet          ``block`` and ``unblock``; ``report`` and ``reports``; ``quiet``
    bots, webhooks, clocks            the commands ``bot``, ``webhook`` and ``clocks``
    api                               sends any operation, for scripts
    spaces/, signs_of_use             ``space`` and ``trash``; the doubtful rows of a bulk preview
    last_teacher, unsent_posts        warn before a class loses its last teacher; before scheduled posts would fail
    lists/, archive                   read files of people; read a folder or a ZIP within limits
    output, progress                  print results, and show progress
    pasted_tables                     aligns the cells of a pasted table for a terminal
    spreadsheets                      writes tables in which no name is a formula
    post_warnings                     warns of unreachable mentions, archives and unprotected inboxes
    anonymity                         keeps an anonymous asker's name out of their own thread
    outage_notice, start_advice       report outages, and name the command that starts a missing role
    chat/, admin/, export/            the chat session; the administration commands; ``export``
"""

import atexit
import gc

_USUAL_THRESHOLDS = gc.get_threshold()

# A command mostly imports modules and exits, and collecting their objects would take a fifth of its time.
gc.set_threshold(300_000, 50, 100)
atexit.register(gc.freeze)


def resume_garbage_collection() -> None:
    """Collect at the usual rate after startup: closed connections keep their buffers in reference cycles."""
    gc.freeze()  # otherwise the next collection would scan all that was imported
    gc.set_threshold(*_USUAL_THRESHOLDS)
