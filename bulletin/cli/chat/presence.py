"""Tracks which users are online, by means of periodic heartbeats."""

from typing import Final

from bulletin.cli.command_runner import CommandRunner
from bulletin.core.operations.basics import PRESENCE_INTERVAL_SECONDS, Present
from bulletin.core.operations.feed import ONLINE_SECONDS_MAX, ListChanges
from bulletin.core.operations.table import ReadLevel

PRESENCE_TIMEOUT_SECONDS: Final = 3 * PRESENCE_INTERVAL_SECONDS
"""A user without a heartbeat for this long is considered offline."""

GREETED_USERS_MAX: Final = 20
"""If fewer users than this are online, send our heartbeat early when a user appears, so that they see us."""

GREETING_DELAY_SECONDS: Final = 0.5
"""How soon our heartbeat is sent after a user appears.

The delay lets one heartbeat serve several newcomers.
"""


class Presence:
    """Tracks who is online by sending heartbeats for this user and listening to those of others.

    :param client: provides the connection and the timers.
    """

    def __init__(self, client: CommandRunner) -> None:
        self._client = client
        self._last_heard: dict[str, float] = {}
        self._next_heartbeat = 0.0
        client.link.subscribe_to_presence(self._on_heartbeat)
        client.every(GREETING_DELAY_SECONDS, self._tick)

    async def online_users(self) -> list[str]:
        """Return the users with a recent heartbeat, in alphabetical order."""
        link, users = self._client.link, {*self._last_heard, self._client.board.user}
        if link.caller.token:  # an invite-only board publishes no heartbeats
            users.update((await link.ask(ListChanges(ReadLevel.LOCAL, online=ONLINE_SECONDS_MAX))).online)
        return sorted(users, key=str.casefold)

    def _tick(self) -> None:
        now = self._client.now().monotonic
        self._last_heard = {
            user: when for user, when in self._last_heard.items() if now - when < PRESENCE_TIMEOUT_SECONDS
        }
        if now >= self._next_heartbeat:
            self._next_heartbeat = now + PRESENCE_INTERVAL_SECONDS
            # A failure is ignored, because the next heartbeat follows soon.
            self._client.link.call(Present(self._client.board.user), lambda _: None)

    def _on_heartbeat(self, user: str) -> None:
        now = self._client.now().monotonic
        is_new = user not in self._last_heard and user != self._client.board.user
        if is_new and len(self._last_heard) < GREETED_USERS_MAX:
            self._next_heartbeat = min(self._next_heartbeat, now + GREETING_DELAY_SECONDS)
        self._last_heard[user] = now
