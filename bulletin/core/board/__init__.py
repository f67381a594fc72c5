"""The replicated state machine: the same log produces the same state on every server. It is independent of Raft.

=================================  ==============================================================================================
``commands``, ``command_rules``    the commands in the log and their encoding; how a kind of command is declared
``state_machine``, ``state``       applies commands; the streams and settings that they change
``posts``, ``marks``               declare and handle commands: posts and edits; reactions, pins and votes
``accounts``, ``uploads``          the same for logins, new channels and links; for files
``setting_changes``, ``webhooks``  the same for settings; for webhooks
``bots``                           the same for bots
``threads``                        the same for following, resolving and reading threads
``group_conversations``            the same for group conversations
``imports``                        the same for users, channels and posts from another service
``bulk_deletion``, ``erasure``     the same for deleting a flood; for erasing a user
``gates``, ``level_changes``       the changes of the rules, by revision; the command that raises the board's level
``actor``, ``audit_log``           who issued a command; the record of what administrators and moderators did
``names``, ``mentions``            users by name and display name; whom a text mentions
``confusables``, ``lookalikes``    Unicode's skeletons (UTS 39); which names imitate each other
``chosen_text``                    what a new name, label or reaction may consist of
``legacy_mentions``                whom the posts mention that were stored without their mentions
``notifications``, ``links``       who is notified of a post; setup, invitation and reset links
``model``                          posts, files and streams
``streams``                        users and channels in memory
``validation``, ``permissions``    valid names and texts, checked before a command is proposed; who may do what
``settings``, ``setting_rules``    the declarations of all settings; how a setting is declared
``shares``                         each user's share of the board's limits
``settings_store``                 their current values
``attachments``, ``reactions``     how files and reactions are stored
``polls``                          how polls are stored and counted
``dedup``                          the deduplication window, which makes requests idempotent
``outcome``, ``rows``              the result of a command; the rows that it writes to the database
``hash_chain``                     the hash chain over the posts of a stream
``history``, ``search``            pagination; full-text search
``selections``                     the other queries of the search index: pins, files, threads and mentions
=================================  ==============================================================================================

The state depends only on the log: not on a clock, dictionary order, the database, or this Python version's Unicode tables
(``isprintable``, ``casefold``). It holds names, stream heads, settings and the deduplication window. Posts are only in the database.

Pitfalls:

- **A new rule also applies to old entries.** During an upgrade, one server may have applied an entry that another has not applied yet.
  So a command must have the same result in both versions. New behaviour needs a new command kind, payload or setting, or a
  new gate (``gates``), and must wait for its level (:mod:`bulletin.core.levels`).
- The digest covers the changed settings and all *outcomes*, including duplicates, which write no rows. Equal logs give equal digests, but equal tables may not.
- The size of the deduplication window decides which duplicates are detected, so it must be the same on all servers.
"""
