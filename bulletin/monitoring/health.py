"""The readiness status that a role reports at ``/readyz``."""

from typing import Final

import attrs

LEADER_HEADER: Final = "x-leader: yes"
"""The header that the leader adds to its ``/readyz`` response."""


@attrs.frozen
class Health:
    """A role's readiness, as reported at ``/readyz``.

    :param reason: a one-line message that says why the role is not ready, or what it is doing.
    :param is_leader: whether the role is a server and the current leader.
    """

    ready: bool
    reason: str = "Ready."
    is_leader: bool = False
