"""Tells `Board.updates` when the board may have new posts."""

from typing import Any, Final

from twisted.internet.defer import Deferred

from bulletin.core.wire.publications import Heads, Publication, Published


class Activity:
    """Counts the signs of new posts, and wakes those who wait for one."""

    def __init__(self) -> None:
        self.count = 0
        self._heads: Final[dict[str, int]] = {}
        """The last announced post of each stream. Beacons repeat them."""
        self._waiting: Final[set[Deferred[None]]] = set()

    def handle_publication(self, publication: Publication) -> None:
        if isinstance(publication, Published | Heads):
            for head in publication.heads if isinstance(publication, Heads) else (publication,):
                if self._heads.get(head.stream) != head.seq:
                    self._heads[head.stream] = head.seq
                    self.wake()

    def wake(self) -> None:
        self.count += 1
        for waiting in tuple(self._waiting):
            if waiting in self._waiting:
                self._waiting.remove(waiting)
                waiting.callback(None)

    def next_sign(self, seconds_max: float, reactor: Any) -> Deferred[None]:
        """Return a Deferred that fires at the next sign, or after a timeout."""
        waiting: Deferred[None] = Deferred(self._waiting.discard)
        self._waiting.add(waiting)
        return waiting.addTimeout(seconds_max, reactor, lambda *_: None)
