"""Keeps track of who is online, from the presence announcements that the servers publish or list."""

from collections.abc import Callable, Iterable
from typing import Final

from bulletin.core.operations.basics import PRESENCE_INTERVAL_SECONDS
from bulletin.roles.web.streams import STREAMS_MAX, encode_event

PRESENCE_TIMEOUT_SECONDS: Final = 3 * PRESENCE_INTERVAL_SECONDS
"""A user is shown as away after this long without a presence announcement."""

ONLINE_USERS_MAX: Final = 2 * STREAMS_MAX
"""Further users are not shown as online. Scripts get all names, and on an open board anybody can announce any name."""

PUSHED_USERS_MAX: Final = 100
"""With more users online, pages are told only their number, and poll for those whom they show."""


class OnlineUsers:
    """Produces the ``present`` events. An empty result means that there is nothing to tell.

    :param seconds: returns the monotonic time.
    """

    def __init__(self, seconds: Callable[[], float]) -> None:
        self._seconds: Final = seconds
        self._announced_at: Final[dict[str, float]] = {}
        self._arrived: Final[set[str]] = set()
        """The online users whom no event has named yet."""
        self._crowd = 0
        """The number of online users that pages were last told, or 0 while they get the names."""

    def among(self, users: Iterable[str]) -> list[str]:
        """Return those of some users who are online."""
        return [user for user in users if user in self._announced_at]

    def initial_page_event(self) -> bytes:
        """Return the event that replaces what a page knows."""
        here = [] if self._crowd else sorted(self._announced_at.keys() - self._arrived)
        return encode_event("present", {"here": here, "gone": [], "crowd": self._crowd})

    def page_event(self, change: bytes) -> bytes:
        """Return what pages get in place of the latest :meth:`change_event`."""
        count = len(self._announced_at)
        if not self._crowd and count <= PUSHED_USERS_MAX:
            return change
        # Pages use the number only to spread their requests, so it may be off by a quarter.
        if abs(count - self._crowd) <= self._crowd / 4:
            return b""
        self._crowd = count if count > PUSHED_USERS_MAX else 0
        return self.initial_page_event()

    def note(self, user: str) -> None:
        if user not in self._announced_at:
            if len(self._announced_at) >= ONLINE_USERS_MAX:
                return
            self._arrived.add(user)
        self._announced_at[user] = self._seconds()

    def initial_event(self) -> bytes:
        """Return the event for a new stream. Those who have just arrived follow in the next :meth:`change_event`."""
        here = sorted(self._announced_at.keys() - self._arrived)
        return encode_event("present", {"here": here, "gone": []}) if here else b""

    def change_event(self) -> bytes:
        """Return the event with the users who came online or went away since the last call."""
        oldest = self._seconds() - PRESENCE_TIMEOUT_SECONDS
        gone = [user for user, announced_at in self._announced_at.items() if announced_at < oldest]
        for user in gone:
            del self._announced_at[user]
        here = sorted(self._arrived)
        self._arrived.clear()
        return encode_event("present", {"here": here, "gone": gone}) if here or gone else b""
