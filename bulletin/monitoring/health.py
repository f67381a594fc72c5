"""Whether a role can do its work."""

from typing import Final

import attrs

LEADS: Final = "x-leader: yes"
"""A header of the answer to ``/readyz``: this server leads."""


@attrs.frozen
class Health:
    """The answer to ``/readyz``.

    :param reason: one sentence: why the role is not ready, or what it is doing.
    """

    ready: bool
    reason: str = "Ready."
    leads: bool = False
