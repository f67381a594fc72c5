"""Sizes the chunks in which files travel, so that they don't hold up heartbeats and posts on a slow link."""

from math import inf
from typing import Final

CHUNK_PIECES_MAX: Final = 10
"""The maximum number of pieces in an upload, or in a message between servers. They fit into a request of 1 MiB."""

DOWNLOAD_PIECES: Final = 3
"""The number of pieces in the reply to a download, unless the request has a limit."""

DOWNLOAD_PIECES_MAX: Final = 20

DELAY_TARGET_SECONDS: Final = 0.06
"""Chunks grow while they take at most this much longer than the fastest one, and shrink at twice as much."""

CLIENT_CHUNK_SECONDS_MAX: Final = 0.5
"""A client's chunks must stay well below the second after which a broker sends a request again."""

WEB_CHUNK_SECONDS_MAX: Final = 1.0
"""The limit for a chunk including its way to the web role. A little later, a `Caller` would send it again."""

IDLE_SECONDS: Final = 2.0
"""After a pause of this length, the speed of the link is unknown again."""


class Pacer:
    """Chooses the number of pieces for each chunk of a transfer that has one chunk in flight at a time.

    It judges the time that a chunk takes beyond the fastest one, so a distant but fast link gets large chunks.
    All times are in monotonic seconds.

    :param first: the size of a chunk while the link's speed is unknown.
    :param most: the maximum size of a chunk.
    :param seconds_max: chunks don't grow if they might then take longer than this, and shrink if they do.
    :param is_local: whether the chunks stay on one machine. A delay then means a busy processor, which smaller
        chunks would load even more, so only ``seconds_max`` counts.
    """

    def __init__(
        self,
        first: int = 1,
        most: int = CHUNK_PIECES_MAX,
        seconds_max: float = inf,
        *,
        is_local: bool = False,
    ) -> None:
        self._is_local: Final = is_local
        self._first: Final = first
        self._most: Final = most
        self._seconds_max: Final = seconds_max
        self._pieces = first
        self._fastest = inf
        self._sent_at = self._answered_at = -inf

    def begin(self, now: float) -> int:
        """Note that a chunk is sent now, and return how many pieces it may have."""
        if now - self._answered_at >= IDLE_SECONDS:
            self._pieces, self._fastest = self._first, inf
        self._sent_at = now
        return self._pieces

    def end(self, pieces: int, now: float, board_seconds: float | None = None) -> None:
        """Note that the chunk, which had this many pieces, has arrived.

        :param board_seconds: how long a web role waited for the board. If known, this time is judged, since
            the sender's own link delays nobody else.
        """
        total, self._answered_at = now - self._sent_at, now
        elapsed = total if board_seconds is None else board_seconds
        self._fastest = min(self._fastest, elapsed)
        delay = 0.0 if self._is_local else elapsed - self._fastest
        if self._is_local and elapsed > self._seconds_max:
            # The source is slow, and halving would follow it too late.
            self._pieces = max(1, int(pieces * self._seconds_max / elapsed))
        elif delay > 2 * DELAY_TARGET_SECONDS or elapsed > self._seconds_max:
            self._pieces = max(1, self._pieces // 2)
        elif delay <= DELAY_TARGET_SECONDS and pieces >= self._pieces and 2 * elapsed <= self._seconds_max:
            self._pieces = min(self._most, 2 * self._pieces)
        if board_seconds is not None and total * self._pieces > WEB_CHUNK_SECONDS_MAX * pieces:
            self._pieces = max(1, int(pieces * WEB_CHUNK_SECONDS_MAX / total))
