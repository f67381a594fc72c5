"""Learns the origin of the URL that ``bulletin page`` has set, so that the board accepts its own links."""

from collections.abc import Callable
from typing import Final
from urllib.parse import urlsplit

from twisted.internet.defer import Deferred

from bulletin.client.connection import BoardConnection, NoAnswer, Refused
from bulletin.core.operations.people import ShowAbout
from bulletin.core.operations.table import ReadLevel
from bulletin.core.server.push.services import Origin

REFRESH_SECONDS: Final = 10.0
"""A request that uses the cached origin refreshes it in the background, at most this often."""


class PageOrigin:
    """Caches that origin. The board is asked only about requests that the role's options don't allow.

    :param seconds: returns the monotonic time.
    """

    def __init__(self, link: BoardConnection, seconds: Callable[[], float]) -> None:
        self._link, self._seconds = link, seconds
        self._origin: Origin | None = None
        self._has_answered = False
        self._asked_at = self._paused_until = 0.0

    async def matches(self, is_expected: Callable[[Origin], bool]) -> bool:
        """Return whether the origin is the one that a request names. Ask the board before saying no.

        :raises Refused: like `NoAnswer`, if the board is unavailable and has never answered.
        """
        # A local read works without a quorum. A linearizable one sees a URL that was set just now.
        for level in (ReadLevel.LOCAL, ReadLevel.LINEARIZABLE):
            if self._origin is None or not is_expected(self._origin):
                await self._fetch(level)
        if self._seconds() - self._asked_at >= REFRESH_SECONDS:
            Deferred.fromCoroutine(self._fetch(ReadLevel.LOCAL))
        return self._origin is not None and is_expected(self._origin)

    async def _fetch(self, level: ReadLevel) -> None:
        if self._seconds() < self._paused_until:
            return
        self._asked_at = self._seconds()
        try:
            about = await self._link.ask(ShowAbout(level))
        except (Refused, NoAnswer) as error:
            is_outage = isinstance(error, NoAnswer) or error.refusal.retry_after is not None
            if is_outage and not self._has_answered:
                raise  # clients retry after this error, but would give up after a 421
            # During an outage, the cache decides, so that refused requests don't pile up.
            self._paused_until = self._seconds() + REFRESH_SECONDS
            return
        self._has_answered = True
        self._origin = _origin_of(about.page_url)


def _origin_of(url: str) -> Origin | None:
    """Return a URL's origin as browsers spell it, or None if it has none."""
    try:
        parts = urlsplit(url)
        host, port = (parts.hostname or "").removesuffix(".").encode("idna").decode(), parts.port
    except ValueError:
        return None
    if not host or parts.scheme not in {"http", "https"}:
        return None
    return Origin(parts.scheme, host, port or (443 if parts.scheme == "https" else 80))
