"""``bulletin-admin``: the commands that operators run on a server's machine.

There is no password: anyone who can read the server's directory is an administrator.

``command_runner`` runs a command, ``control_client`` reaches the servers, and ``cluster_view`` and
``health_check`` collect their state. ``tolerance`` and ``attachment_copies`` describe which failures the board
would survive, ``upgrade_steps`` finds the next step of an upgrade, and ``votes`` changes the membership. The
other modules define the commands.
"""

# Importing a module registers its commands, so this order is the order of the help.
# isort: off
from bulletin.cli.admin import backup, recovery, keys, doctor, upgrade, servers, machines  # noqa: F401
from bulletin.cli.admin import settings  # noqa: F401
from bulletin.cli.admin import webhooks, links, users, policy, channel_policy, audit_log, imports  # noqa: F401

# isort: on
from bulletin.cli.admin.command_runner import Options, makeService

__all__ = ["Options", "makeService"]
