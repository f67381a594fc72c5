"""Remembers whose summaries were refused, so that later rounds still cover their posts.

A user's *mark* is the Lamport clock after which posts have yet to be mailed.
"""

from itertools import islice
from typing import Final

from bulletin.core.board.handlers.mail_rounds import ADVANCE_MAIL_ROUND, RoundProgress
from bulletin.core.board.mail_values import MailRound
from bulletin.core.board.model import StreamHead
from bulletin.core.board.settings import MAIL_OWED
from bulletin.core.server.mail.context import MailContext

MARKS_PER_COMMAND_MAX: Final = 500


class Marks:
    """The stored marks, and one leader's unsaved changes to them. Users are their inboxes' numbers."""

    def __init__(self, mail: MailContext) -> None:
        self._mail = mail
        self._unsaved: Final[dict[int, int]] = {}
        """0 stands for a removal."""

    def users(self) -> set[int]:
        """Return the users who have a mark, even an obsolete one."""
        streams = self._mail.board.streams.by_name
        stored = {streams[user].number for user in self._mail.settings.by_subject(MAIL_OWED)}
        return {user for user in stored | self._unsaved.keys() if self._unsaved.get(user) != 0}

    def get(self, user: StreamHead) -> int | None:
        """Return a user's mark, unless it is obsolete because e-mail was switched off since.

        ``mail off`` leaves the marks in place, because removing thousands at once would stall servers.
        """
        settings = self._mail.settings
        clock = self._unsaved.get(user.number, settings.get(MAIL_OWED, user.name))
        return clock if clock and clock >= settings.mail.config.enabled_clock else None

    def put(self, user: StreamHead, clock: int) -> None:
        self._unsaved[user.number] = clock

    def remove(self, user: StreamHead) -> None:
        if user.number in self._unsaved or self._mail.settings.get(MAIL_OWED, user.name) is not None:
            self._unsaved[user.number] = 0

    def adopt_list(self, round_: MailRound) -> None:
        """Mark the users whom a leader below level 23 has listed as refused."""
        for user in round_.deferred:
            self._unsaved.setdefault(user, round_.after)

    async def save_with(self, cursor: MailRound) -> None:
        """Store the changed marks, and advance the round. The stored cursor never passes an unsaved mark."""
        is_complete = False
        while not is_complete:
            marks = tuple(islice(self._unsaved.items(), MARKS_PER_COMMAND_MAX))
            is_complete = len(marks) == len(self._unsaved)
            last = cursor.last if is_complete else 0  # No round ends at 0, so only the marks are stored.
            progress = RoundProgress(last, cursor.served, [], cursor.is_finished, marks)
            await self._mail.propose(ADVANCE_MAIL_ROUND.draft("", progress))
            for user, _ in marks:
                del self._unsaved[user]
