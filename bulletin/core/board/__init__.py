"""The replicated state machine: the same log produces the same state on every server. It is independent of Raft.

::

    commands, command_rules     the commands in the log; how a kind of command is declared
    state_machine, gates        applies commands; the changes of its rules, by revision
    command_checks              what every command must pass before its handler runs
    contact_checks              applies the rule for who may write privately
    guest_checks                applies the rules for guests
    failures                    a command that raises
    state, streams, model       users, channels and posts
    settings                    declares everything else that is stored
    setting_rules               the terms of a declaration
    merges                      how a restore merges a backup's values with the later ones
    setting_values              the compound values
    mail_values                 those for e-mail
    identity_provider           those for single sign-on
    change_rules                how a subject declares the checks and effects of changing a setting
    settings_store              the table of current values
    board_settings              that table, with the lookups of all subjects
    setting_ends                removes the values that end with a channel, a post or a user's access
    interruptions               stops the scheduled posts that must no longer be sent
    batches                     bounds how much one command removes
    post_completion             adds reactions, attachments and the like to a stored post
    staff_posts                 records who wrote as a channel's staff
    personal_data               finds the settings that name a user, for export and erasure
    capacity                    the board-wide limits
    dedup, retries              make requests idempotent
    actor, results              who issued a command; what its handler returns
    outcome, rows               its stored answer; what it writes to the database
    attention                   whether a post is for a user, and notifies them
    legacy_mentions             the mentions of old posts, which store none
    legacy_reasons              the reasons of old refusals, which record none
    subjects/                   the lookups and indexes of the settings, with one module per subject
    compact/                    mappings that hold the bulkiest settings in little memory
    text/                       the rules for names and texts: validation, look-alikes and mentions
    content/                    how attachments, polls, reactions and the hash chain are stored
    reading/                    queries for posts: pages of history, searches and other selections
    access/                     permissions, quotas, invitation links and the audit log
    handlers/                   declares and applies the commands, with one module per subject

The state depends only on the log: not on a clock, dictionary order, the database, or this Python version's Unicode tables
(``isprintable``, ``casefold``). It holds names, stream heads, settings and the deduplication window. Posts are only in the database.

Some code here is not replicated, because no command's result depends on it. It may change without a level:

- the index of similar names (``text/names``, with ``lookalikes``, ``confusables`` and ``name_words``), which the
  state keeps current for :mod:`bulletin.core.input_checks`. Only ``has_everyone_word`` is replicated;
- the rule in ``attention``, which the state machine shares only constants with;
- the queries in ``reading/``. The state uses only ``seq_ranges``, ``staff_history`` and the size of a page.

Pitfalls:

- **A new rule also applies to old entries.** During an upgrade, one server may have applied an entry that another has not applied yet.
  So a command must have the same result in both versions. New behaviour needs a new command kind, payload or setting, or a
  new gate (``gates``), and must wait for its level (:mod:`bulletin.core.levels`).
- The digest covers the changed settings and all *outcomes*, including duplicates, which write no rows. Equal
  logs give equal digests, but equal tables may not.
- The size of the deduplication window decides which duplicates are detected, so it must be the same on all servers.
"""
