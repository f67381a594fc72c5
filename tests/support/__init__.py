"""Fakes that several test packages share, each named for what it replaces, and the optional dependencies.

::

    a board, for clients       fake_board, core_backed_board
    the real core in memory    memory_cluster, memory_etcd_cluster
    a role's surroundings      fake_broker_peers, fake_server_core, memory_sockets, memory_transport
    users                      fake_browser, fake_terminal, command_test_case, command_process
    other services             fake_etcd, fake_s3, push_service
    disks                      simulated_disk/, unsynced_files
    examples and checks        *_cases, causality, busy_week, preferences, declared_replies
    what this machine has      optional
"""
