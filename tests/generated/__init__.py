"""The generated test: every operation and setting, on real SQLite tables that are reloaded and compared.

To cover a new operation or setting, add one successful request to `script`. The rest follows from that
example and from the declarations; see ``docs/internals/testing.md``.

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
    campaign     the run of one seed
    bugs         planted bugs, which the test must find
    school       three ordinary school years, which `test_year` checks
    aged_board   saves the board of those years, for a visit with a browser
"""
