"""Keeps compaction from trimming the log entries that peers still need. Each such claim is called a hold."""

from typing import Final

from bulletin.core.limits import LOG_RETENTION_SECONDS


class Holds:
    """Tracks which log entries each peer still needs, to keep them from being compacted.

    A peer's entries are no longer kept once it has been inactive for ``seconds``.
    """

    def __init__(self, seconds: float = LOG_RETENTION_SECONDS) -> None:
        self._seconds: Final = seconds
        self._holds: dict[bytes, tuple[int, float]] = {}

    def hold(self, peer: bytes, index: int, active_at: float) -> None:
        """Keep the log entries after ``index`` from being compacted, because a peer still needs them.

        This replaces any index that was recorded for that peer before.
        """
        self._holds[peer] = index, active_at + self._seconds

    def release(self, peer: bytes) -> None:
        self._holds.pop(peer, None)

    def clear(self) -> None:
        self._holds.clear()

    def limit(self, index: int, now: float) -> int:
        """Return the highest index, at most ``index``, up to which the log may be trimmed."""
        self._holds = {peer: hold for peer, hold in self._holds.items() if now < hold[1]}
        return min([index, *(held for held, _ in self._holds.values())])
