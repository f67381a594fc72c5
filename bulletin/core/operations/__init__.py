"""Declares each operation's names, fields and result, with one module per subject.

A write's class says which command it becomes; :mod:`bulletin.core.board.handlers` applies that command. A query
is answered in :mod:`bulletin.core.server.reading`. ::

    table               the table of operations, and the base classes of requests
    request_codec       encodes and decodes requests
    replies             encodes and decodes results, and declares those of ``basics``
    request_fields      the fields that requests share
    texts               the line breaks in clients' texts
    budgets, english    the operations' cost limits; their English names
    basics              logins, lists, posts, history and search
    feed, events        the operation ``changes``; its events

The other subjects::

    channels, channel_replies       pins, attachments, mentions and unread posts; their results
    people, people_replies          setup, invitations, resets and group conversations; their results
    spaces, space_replies           spaces; their results
    threads, polls, anonymous       threads; polls; anonymous questions
    later, later_replies            saved posts, reminders and scheduled posts; their results
    files, receipts, home           attachments; read receipts; a user's questions and announcements
    settings, settings_replies      settings; what their reply computes
    trash, reports                  the trash; reports of posts
    directory, contact, teachers    finding people; who may write privately; the list of teachers
    read_positions                  saving many read positions at once
    consequences                    what a change of a channel's privacy or retention would do
    public_channels                 the public channels that people can browse
    profiles                        what people tell about themselves
    handles                         named lists of people, such as ``@oncall``
    removal                         what removing somebody ends, and leaves usable
    logins, sso, email              renewing and ending logins; single sign-on; a user's address
    bots, webhooks, push            bots; webhooks; Web Push
    accounts, erasure, imports      for the operator: all accounts; export and erasure; imports
    periods                         for the operator: when private messages and all channels' posts expire
    mail, traffic, warnings         the sending of mail; the busiest accounts; what the board needs help with

``request_codec.read`` never raises: it returns the refusal, together with the header that the reply needs.
"""

from bulletin.core.import_mode import are_imports_lazy


def complete_table() -> None:
    """Declare all operations. Client code calls this before it reads operations that it has not imported."""
    from bulletin.core.operations import (  # noqa: F401, PLC0415 - an import in a function is never lazy
        accounts,
        anonymous,
        basics,
        bots,
        channels,
        consequences,
        contact,
        directory,
        email,
        erasure,
        feed,
        files,
        handles,
        home,
        imports,
        later,
        logins,
        mail,
        people,
        periods,
        polls,
        profiles,
        public_channels,
        push,
        read_positions,
        receipts,
        removal,
        reports,
        settings,
        spaces,
        sso,
        teachers,
        threads,
        traffic,
        trash,
        warnings,
        webhooks,
    )


# This completes the table whichever module is imported first. A short command of the terminal imports lazily,
# and loads only the operations that it uses.
if not are_imports_lazy():
    complete_table()
