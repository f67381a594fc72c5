"""Paces a command that polls, so that it waits neither silently nor forever."""

from typing import Final

from twisted.internet.task import deferLater

from bulletin.cli.command_job import CommandJob
from bulletin.core.errors import N_
from bulletin.runtime.escape import escape_controls

POLL_INTERVAL_SECONDS: Final = 0.25

FIRST_NOTICE_SECONDS: Final = 3.0
NOTICE_INTERVAL_SECONDS: Final = 30.0


class Wait:
    """A wait that began when it was created.

    :param seconds: its timeout, which the caller may change.
    :param what: what is awaited, marked for translation.
    """

    def __init__(self, admin: CommandJob, seconds: float, what: str) -> None:
        self.seconds = seconds
        self._admin, self._what = admin, what
        self._began_at = admin.now().monotonic
        self._notice_due = FIRST_NOTICE_SECONDS

    async def pause(self, reason: str = "") -> bool:
        """Sleep until the next attempt and return True, or return False after the timeout.

        :param reason: why the last attempt failed, translated. It is printed with each notice.
        """
        show, elapsed = self._admin.show, self._admin.now().monotonic - self._began_at
        if elapsed >= self.seconds:
            return False
        if self._notice_due <= elapsed <= self.seconds - 1:
            self._notice_due = elapsed + NOTICE_INTERVAL_SECONDS
            if reason:
                show.console.print_error(escape_controls(reason))
            template = N_("Waiting up to {seconds} s more for {what}.")
            show.notice(template, seconds=round(self.seconds - elapsed), what=show.translate(self._what))
        await deferLater(self._admin.reactor, POLL_INTERVAL_SECONDS)
        return True
