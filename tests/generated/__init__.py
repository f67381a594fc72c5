"""The generated test: every operation and setting, on real SQLite tables that are reloaded and compared.

To cover a new operation or setting, add one successful request to `script`. The rest follows from that
example and from the declarations; see ``docs/internals/testing.md``.

A seed first plays the script on one server with SQLite in memory. Then it sends about 1,500 variations of the
examples, some of them simultaneously. It adds retries, clock jumps, power cuts and upgrades. CI also races each
change to a post with that post's removal, and fills lists to their real limits. The checks are:

- Each command: a refusal or a retry stores nothing, and no setting is stored before its level.
- Each row: the loader reads it back unchanged. The simulation and all other boards in memory check this too.
- Each reply and publication: a client can decode it.
- Every few requests: a board that is loaded from the tables equals the running one, including its indexes. It
  then follows the log, and must keep the same digest. At the newest level, the invariants hold too.
- At the end, unless the seed has shrunk the deduplication window: a backup restores to the same board, and a
  rebuilt search index finds the same posts. Earlier backups are restored over the board, and then allow only
  what both the backup and the board do.

`test_names` plays the script with its own short names, and with the awkward ones that the seeds use. The results
must be equal.

::

    script       one successful example of every operation and setting
    cast         awkward names for the script's people and channels, which `test_names` compares with short ones
    full_lists   requests that fill lists to their real limits
    generator    varies the examples: their senders, and their targets on the current board
    values       awkward values and exact limits, found by asking a field's own validation
    races        requests that arrive while their target is being removed
    board        a server in memory, which checks every command, reply and publication
    invariants   what must hold between the settings and the posts
    comparison   compares two state machines, with their derived indexes
    restoring    rebuilds the search index, backs up and restores, on real files
    merging      restores an earlier backup over the board, and checks who may do what
    campaign     the run of one seed
    bugs         planted bugs, which the test must find
    school       three ordinary school years, which `test_year` checks
    aged_board   saves the board of those years, for a visit with a browser
"""
