"""End-to-end tests that run each role as a real process.

The modules ``test_*``, by subject::

    starting      daemon, roles_by_hand, encryption, etcd, s3
    failures      failover, faults, hostile
    membership    address_changes, changing_servers, machines
    operation     admin, backup, doctor, operator, upgrade, rolling_upgrade
    clients       library, programs, terminal, bots, team_scenario
    features      files, push, alertmanager

The other modules::

    campaigns    bots, changes, clocks, doctor_table, example_bots, hostile, https_bot,
                 machines, operator/,
                 rolling_upgrade
    helpers      hostile_*, library_uses, mixed_versions, roles_by_hand, seaweed, terminal

For randomized fault injection, see ``python -m tests.equipment.torture``.
"""
