"""Publishes posts and other events to subscribers, through the proxies.

Publications may get lost; the history has all posts.  Each post is published once, by the server that proposed it, unless that server dies.
Every :data:`BEACON` seconds, the leader publishes the *head* (the last ``seq``) of each stream that changed in the last :data:`RECENT`
seconds.  So a reader notices a lost publication within two seconds, even if it was the last one of its stream.  A new leader has applied
the same posts, and goes on with their heads.
"""

from typing import Final

from bulletin.core.board.outcome import Amended, Post, StreamKind
from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.wire.publications import (
    Changes,
    Election,
    Frames,
    Head,
    Presence,
    write,
    write_heads,
    write_post,
)

BEACON: Final = 1.0
"""Seconds between two head beacons."""

RECENT: Final = 5.0
"""Seconds for which the leader publishes a changed head."""

WITHOUT_LEADER: Final = 60.0
"""Seconds for which the other servers remember a changed head, so that the next leader publishes it once.  A change of leader takes less,
even with an etcd whose members are far apart."""

HEADS_MAX: Final = 16_384
"""Streams whose changes are remembered.  If there are more, those that changed longest ago are forgotten."""


class Publisher:
    """Gathers the publications of a turn.

    :param lamport: ticks for each of them.
    :param flat_only: publish posts without ``service`` and ``data``.
    """

    def __init__(self, lamport: LamportClock, *, flat_only: bool = False) -> None:
        self._lamport = lamport
        self._flat_only = flat_only
        self._heads: dict[str, tuple[StreamKind, int, float]] = {}
        """Kind, last ``seq`` and the time of the change by stream, the latest change last."""
        self._waiting: list[Frames] = []
        self._beacon_at = float("-inf")
        self._led = False
        self.published = 0
        """Posts that this server proposed, and published if anybody had subscribed."""
        self.wanted = True
        """Whether anybody has subscribed.  If not, nothing is published."""

    def changed(self, post: Post, now: Instant) -> None:
        """Note that a post was applied.  Every server calls this, not only the one that answers the client."""
        heads = self._heads
        heads.pop(post.stream, None)
        heads[post.stream] = (post.kind, post.seq, now.monotonic)
        if len(heads) > HEADS_MAX:
            del heads[next(iter(heads))]

    def publish(self, post: Post, now: Instant, *, secret: bool = False) -> None:
        """Publish a post that this server proposed.

        :param secret: not everybody may read it, so only its ``seq`` is published, and readers fetch it.
        """
        self.published += 1
        if not self.wanted:
            return
        if secret:
            head = Head(post.kind, post.stream, post.seq)
            self._waiting.extend(write_heads([head], self._lamport.tick(), now.wall))
        else:
            self._waiting.append(write_post(post, flat_only=self._flat_only))

    def present(self, user: str, now: Instant) -> None:
        if self.wanted:
            self._waiting.append(write(Presence(user, self._lamport.tick(), now.wall)))

    def amended(self, amended: Amended, now: Instant) -> None:
        if self.wanted:
            head = Head(amended.kind, amended.stream, amended.seq)
            self._waiting.append(write(Changes((head,), self._lamport.tick(), now.wall)))

    def settled(self, channel: str, now: Instant) -> None:
        if self.wanted:
            self._waiting.append(write(Changes((), self._lamport.tick(), now.wall, (channel,))))

    def elected(self, name: str, now: Instant) -> None:
        self._waiting.append(write(Election(name, self._lamport.tick(), now.wall)))

    def tick(self, now: Instant, *, leads: bool) -> None:
        """Publish the heads that changed lately, if this server leads and it is time."""
        if now.monotonic - self._beacon_at < BEACON:
            return
        self._beacon_at = now.monotonic
        remembered, self._led = RECENT if self._led else WITHOUT_LEADER, leads
        while self._heads:
            stream, (_, _, changed_at) = next(iter(self._heads.items()))
            if now.monotonic - changed_at < remembered:
                break
            del self._heads[stream]
        if leads and self._heads and self.wanted:
            heads = [Head(kind, stream, seq) for stream, (kind, seq, _) in self._heads.items()]
            self._waiting.extend(write_heads(heads, self._lamport.tick(), now.wall))

    def take(self) -> list[Frames]:
        """The publications to send now.  Their number is bounded by the answers of a turn, and by :data:`HEADS_MAX`."""
        if not self._waiting:
            return []
        taken, self._waiting = self._waiting, []
        return taken
