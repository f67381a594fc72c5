"""The replicated state machine: the same log makes the same board on every server.  It knows nothing of Raft.

=================================  ==============================================================================================
``commands``                       the commands in the log
``board``, ``state``               applies them; users, channels and the values of settings
``changes``, ``rights``            applies changes of settings, webhooks, files and reactions; who may do what
``settings``                       the list of all settings, with their rules
``remembered``                     which operations were applied, so that each takes effect once
``outcome``                        the result of a command: an answer, a post to publish, rows for the tables; the hash chain of posts
``rules``                          valid names and texts; checked before anything goes into the log
``history``                        selects the posts of a page or a search
=================================  ==============================================================================================

The board's state depends on the log alone, not on a clock, the order of a dictionary, the database, or what this version of Python says
about a character (``isprintable``, ``casefold``).  It has names, heads, settings and remembered operations; posts are in the tables only.

Traps:

- **A new rule applies to old entries, too.**  During an upgrade, one server may have applied an entry that another still has to apply.
  So the same command must have the same result in both versions; new behaviour needs a new kind, detail or setting, or a
  new ``REVISION`` (``commands``).
- The digest covers the *outcomes*, also of repetitions, which write no rows.  So equal logs give equal digests; equal tables may not.
- The number of remembered operations decides which repetitions are recognised.  So it must be the same on all servers.
"""
