"""Lets posts expire under the operator's periods without a jump of the date, which would end the logins."""

from contextlib import contextmanager
from unittest.mock import patch


@contextmanager
def expiring_at_once():
    """A period of 30 days that is set in this block has no wait, and purges posts after three seconds."""
    with (
        patch("bulletin.core.board.handlers.periods.WAIT_SECONDS", 0),
        patch("bulletin.core.server.period_scans.DAY", 0.1),
        patch("bulletin.core.server.dates.CLOCK_STABLE_SECONDS", 0),
    ):
        yield
