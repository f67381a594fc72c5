"""Keeps a session's display names and the user's settings current, and warns of unprotected conversations."""

from contextlib import suppress
from typing import Any, Final

from bulletin.cli.chat.retrying_client import RetryingClient
from bulletin.cli.post_warnings import warn_about_privacy
from bulletin.cli.profile import notification_levels
from bulletin.client.connection import NoAnswer, Refused
from bulletin.client.conversations import GROUPS
from bulletin.core.board.settings import FOLLOWING
from bulletin.core.wire.people_replies import Person
from bulletin.core.wire.publications import ChangeNotice

REFRESH_PAUSE_SECONDS: Final = 10.0
"""The minimum time between two fetches of what others have changed. Every terminal gets every change notice."""

SINGLE_FETCHES_MAX: Final = 10
"""If more users than this have changed, the whole list is fetched."""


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

    async def load(self) -> None:
        """Fetch all display names, and the user's settings."""
        with suppress(Refused, NoAnswer):
            for person in await self._board.people():
                self._learn(person)
        await self.load_settings()

    def _learn(self, person: Person) -> None:
        self._board.names.set_display_name(person.name, person.display_name, is_removed=person.is_removed)

    async def load_settings(self) -> dict[str, Any]:
        """Fetch the user's notification levels, groups and followed threads. Return the settings, or nothing after a failure."""
        try:
            settings = await self._board.settings()
        except (Refused, NoAnswer):
            return {}
        self._renderer.notification_levels = notification_levels(settings)
        self._renderer.groups = settings.get(GROUPS, {})
        self._renderer.following = settings.get(FOLLOWING, {})
        return settings

    def on_change_notice(self, notice: ChangeNotice) -> None:
        """Fetch again what the board has announced as changed."""
        if self._board.user in notice.people:
            self._board.start(self.refresh(self._board.user))
        self._stale_users |= set(notice.people) - {self._board.user}
        if notice.settings:  # the default level is different in an announcement channel
            self._has_stale_settings = True
        if not self._is_refreshing and (notice.people or notice.settings):
            self._board.start(self._refresh_stale())

    async def _refresh_stale(self) -> None:
        self._is_refreshing = True
        try:
            while self._stale_users or self._has_stale_settings:
                users, self._stale_users = self._stale_users, set()
                needs_settings, self._has_stale_settings = self._has_stale_settings, False
                if len(users) > SINGLE_FETCHES_MAX:
                    await self.load()
                else:
                    for user in users:
                        await self.refresh(user)
                    if needs_settings:
                        await self.load_settings()
                await self._board.link.sleep(REFRESH_PAUSE_SECONDS)
        finally:
            self._is_refreshing = False

    async def refresh(self, user: str) -> None:
        with suppress(Refused, NoAnswer):
            if person := await self._board.person(user):
                self._learn(person)
        if user == self._board.user:
            await self.load_settings()

    async def check_privacy(self, partner: str) -> None:
        """Warn, once in a session, if anybody can read a side of the conversation with this user."""
        if partner not in self._checked_partners:
            self._checked_partners.add(partner)
            await warn_about_privacy(self._board, self._renderer, partner, self._renderer.command("password"))
