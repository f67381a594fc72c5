"""``bulletin-admin``: the commands that operators run on a server's machine.

There is no password: anyone who can read the server's directory is an administrator.

The commands::

    backup, recovery                    ``backup``; ``restore`` and ``rescue``
    doctor, upgrade                     check a board; follow and finish a rolling upgrade
    storage, confirm_date               where the disk space goes; resumes expiry after a gap in the date
    expire                              how long private messages and the posts of all channels are kept
    servers, machines, keys             the membership; adding and removing machines; encryption keys
    users, personal_data, links         accounts; their export and erasure; setup and invitation links
    departures, departure_preview       removes or erases the people of a file; shows who they are
    removal_effects, open_invitations   what else a removal ends; replaces the invitations that they know
    contact, institution                who may write privately; the purpose, teachers and privacy notice
    policy, channel_policy, settings    who may join; who may create channels; name, URL and limits
    sso, mail                           single sign-on; e-mail
    webhooks, audit_log                 all webhooks; the audit log
    audit_sentences                     the audit log's sentences, shared with the web UI
    imports, importer/                  ``import``, and its readers for Slack and WhatsApp

What they build on::

    command_runner, control_client    runs a command; reaches the servers' control sockets
    control_connection, accounts      `Board` over those sockets; the lists of accounts
    default_board, waiting            finds the board without ``--data``; paces a command that polls
    cluster_view, health_check        collect the state of the servers, and of the other roles
    diagnosis/, busiest               what ``doctor`` says; the busiest accounts
    lockouts, sso_secret_probe        the locked accounts; checks a web role's client secret
    old_copies, leftovers             copies of the board on this machine; abandoned prefixes in etcd and S3
    tolerance, attachment_copies      which losses the board would survive
    backup_status                     the times of the last and the next backup
    restore_checks                    chooses and checks the backup before a restore changes anything
    restore_preview                   says which later changes a restore keeps
    recovery_steps, upgrade_steps     what the operator must do next
    repairs                           what a recovery leaves out to get past a bug
    votes                             asks the leader to change the membership
"""

from bulletin.cli.admin.command_runner import Options, makeService

__all__ = ["Options", "makeService"]
