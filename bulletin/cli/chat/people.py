"""Keeps a session's display names and the user's settings current, and warns of unprotected conversations."""

from contextlib import suppress
from typing import Any, Final

from bulletin.cli.chat.retrying_client import RetryingClient
from bulletin.cli.output import format_time
from bulletin.cli.post_warnings import warn_about_privacy
from bulletin.cli.profile import notification_levels
from bulletin.client.connection import NoAnswer, Refused
from bulletin.client.conversations import GROUPS
from bulletin.core.board.attention import UNFOLLOWED
from bulletin.core.board.handlers.periods import Period, PeriodKind
from bulletin.core.board.settings import FOLLOWING
from bulletin.core.errors import N_
from bulletin.core.operations.periods import periods_in
from bulletin.core.wire.publications import ChangeNotice

REFRESH_PAUSE_SECONDS: Final = 10.0
"""The minimum time between two fetches of what others have changed. Every terminal gets every change notice."""

NEAR_MAX: Final = 300

_PERIOD_NOTICES: Final = {
    PeriodKind.PRIVATE: N_(
        "From {date} on, private messages and group messages older than {days} days will be permanently "
        "deleted."
    ),
    PeriodKind.CHANNELS: N_(
        "From {date} on, posts in all channels older than {days} days will be permanently deleted."
    ),
}


class People:
    """Fetches what the renderer needs to know about users.

    Failures are ignored, because the chat works with plain user names too.
    """

    def __init__(self, board: RetryingClient) -> None:
        self._board = board
        self._renderer = board.renderer
        self._checked_partners: set[str] = set()
        self._stale_users: set[str] = set()
        self._has_stale_settings = False
        self._is_refreshing = False
        self._open_reports = 0
        self._announced_periods: set[tuple[PeriodKind, Period]] = set()

    async def load(self) -> None:
        """Fetch the display names of the people near the user, and the user's settings."""
        with suppress(Refused, NoAnswer):
            await self._board.search_users(near=True, limit=NEAR_MAX)
        await self.load_settings()

    async def load_settings(self) -> dict[str, Any]:
        """Fetch the user's notification levels, groups and followed threads. Return the settings, or nothing after a failure."""
        try:
            settings = await self._board.settings(mine=True)
        except Refused, NoAnswer:
            return {}
        self._renderer.notification_levels = notification_levels(settings)
        self._renderer.settings = settings
        self._renderer.groups = settings.get(GROUPS, {})
        following = settings.get(FOLLOWING, {})
        self._renderer.unfollowed = {thread for thread, after in following.items() if after == UNFOLLOWED}
        known, self._open_reports = self._open_reports, settings.get("denuncias", 0)
        if self._open_reports > known:
            command = self._renderer.command("reports")
            self._renderer.notice(N_("A post was reported. Review it with {command}."), command=command)
        self._announce_periods(settings)
        return settings

    def _announce_periods(self, settings: dict[str, Any]) -> None:
        """Announce, once in a session, each period for expiring posts that has yet to take effect."""
        for kind, period in periods_in(settings).items():
            if period.start > self._renderer.now().wall and (kind, period) not in self._announced_periods:
                self._announced_periods.add((kind, period))
                self._renderer.notice(_PERIOD_NOTICES[kind], days=period.days, date=format_time(period.start))

    def on_change_notice(self, notice: ChangeNotice) -> None:
        """Fetch again what the board has announced as changed."""
        if self._board.user in notice.people:
            self._board.start(self.refresh(self._board.user))
        changed = set(notice.people) - {self._board.user}
        self._stale_users |= changed & self._board.names.looked_up
        # The default level is different in an announcement channel, and the board may have a new period.
        if notice.settings or notice.board:
            self._has_stale_settings = True
        if not self._is_refreshing and (self._stale_users or self._has_stale_settings):
            self._board.start(self._refresh_stale())

    def on_gap(self) -> None:
        """Fetch everybody again who was looked up, since any of them may have changed."""
        self.on_change_notice(ChangeNotice((), 0, 0.0, people=tuple(self._board.names.looked_up)))

    async def _refresh_stale(self) -> None:
        self._is_refreshing = True
        try:
            while self._stale_users or self._has_stale_settings:
                users, self._stale_users = self._stale_users, set()
                needs_settings, self._has_stale_settings = self._has_stale_settings, False
                await self._fetch(users)
                if needs_settings:
                    await self.load_settings()
                await self._board.link.sleep(REFRESH_PAUSE_SECONDS)
        finally:
            self._is_refreshing = False

    async def _fetch(self, users: set[str]) -> None:
        """Fetch some users again. The client caches the replies."""
        with suppress(Refused, NoAnswer):
            for erased in users - (await self._board.people_named(*sorted(users))).keys():
                self._board.names.forget_user(erased)

    async def refresh(self, user: str) -> None:
        await self._fetch({user})
        if user == self._board.user:
            await self.load_settings()

    async def check_privacy(self, partner: str) -> None:
        """Warn, once in a session, if anybody can read a side of the conversation with this user."""
        if partner not in self._checked_partners:
            self._checked_partners.add(partner)
            await warn_about_privacy(self._board, self._renderer, partner, self._renderer.command("password"))
