"""``bulletin-admin``: commands for operators, on the machine of a server.

An administrator is a user who can read the server's directory, so there is no password.
"""

from bulletin.cli.admin import (
    backup,  # noqa: F401 - they fill the table
    doctor,  # noqa: F401 - they fill the table
    servers,  # noqa: F401 - they fill the table
    settings,  # noqa: F401 - they fill the table
    users,  # noqa: F401 - they fill the table
)
from bulletin.cli.admin.program import Options, makeService

__all__ = ["Options", "makeService"]
