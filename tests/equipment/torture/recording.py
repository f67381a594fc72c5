"""The recorded history of a campaign: everything that its clients sent and saw."""

import itertools
import json
import threading
from collections import defaultdict
from pathlib import Path
from typing import Final

import attrs

from bulletin.core.board.model import StreamKind
from tests.equipment.linearizability.names import Listing, Observation, Registration
from tests.equipment.linearizability.streams import PostCall, StreamRead

UNANSWERED: Final = "no answer"

REPLY_DEADLINE_SECONDS: Final = 5.0
"""The documented deadline for every reply (docs/reference/protocol.md)."""

CONTENT_VIOLATIONS_MAX: Final = 100
"""The maximum number of content violations that are kept."""


@attrs.frozen
class Failure:
    """A call that was refused or timed out.

    :param what: a label for reports.
    :param invoked: the monotonic time of the first attempt.
    :param returned: when the call was refused or given up.
    :param code: the error code, or :data:`UNANSWERED`.
    :param definite: whether the call is known to have had no effect.
    """

    what: str
    invoked: float
    returned: float
    code: str
    definite: bool

    def __str__(self) -> str:
        waited = self.returned - self.invoked
        if self.code == UNANSWERED:
            return f"{self.what}: {UNANSWERED} after {waited:.2f} s"
        return f"{self.what}: {self.code} definitivo={self.definite} after {waited:.2f} s"


@attrs.frozen
class LateCall:
    """A call that missed the reply deadline.

    :param what: a label for reports.
    :param invoked: the monotonic time of the first attempt.
    :param returned: when the reply arrived or the client gave up.
    :param code: the reply's status or error code, or :data:`UNANSWERED`.
    :param repeats: whether the client retries before the deadline. Such a client may miss a refusal of its
        first attempt, since only the reply to a request that took effect is sent again.
    """

    what: str
    invoked: float
    returned: float
    code: str
    repeats: bool

    def __str__(self) -> str:
        retried = " (retried)" if self.repeats else ""
        return f"{self.what}{retried} returned {self.code} after {self.returned - self.invoked:.2f} s"


@attrs.define(eq=False)
class NameCalls:
    """The recorded calls about users, or about channels. Threads only append to these lists."""

    registrations: list[Registration] = attrs.Factory(list)
    listings: list[Listing] = attrs.Factory(list)
    sights: list[Observation] = attrs.Factory(list)


@attrs.frozen
class Receipt:
    """A post's receipt (``recibo``), which proves that the board accepted it.

    :param user: the sender.
    :param id: the operation id.
    :param stream: the name of the channel or of the recipient.
    :param seq: the post's sequence number in its stream.
    :param index: the index of its log entry.
    :param term: the term of its log entry.
    :param chain: the stream's hash chain up to and including the post.
    :param clock: the logical clock of the acknowledgement, which is later than the post's.
    """

    user: str
    id: str
    stream: str
    seq: int
    index: int
    term: int
    chain: bytes
    clock: int


@attrs.frozen
class Change:
    """The latest edit or deletion that a test client requested for one of its posts.

    :param returned: when it was acknowledged, or infinity if its outcome is unknown.
    :param version: a number that grows with each edit of the post; infinity for a deletion.
    :param text: the new text, or an empty string for a deletion.
    """

    returned: float
    version: float
    text: str


class Recording:
    """Everything that the clients saw, and the event that stops them.

    Threads only append, so no lock is needed.
    """

    def __init__(self) -> None:
        self.posts: list[PostCall] = []
        self.reads: list[StreamRead] = []
        self.failures: list[Failure] = []
        self.late: list[LateCall] = []
        """The calls that missed the reply deadline, for whatever reason."""
        self.names = {kind: NameCalls() for kind in StreamKind}
        """The recorded calls that create, list or look up names: one record for users, one for channels."""
        self.receipts: list[Receipt] = []
        self.ids: dict[tuple[str, int], str] = {}
        """The id of the post at each stream and sequence number, as first seen by a client."""
        self.changes: dict[tuple[str, int], Change] = {}
        """The last edit or deletion of each changed post, by stream and sequence number."""
        self.pages = 0
        """The number of pages that were verified. It is approximate, since readers count without a lock."""
        self.wrong: list[str] = []
        """Descriptions of reads that returned something other than what was written.

        Only the first :data:`CONTENT_VIOLATIONS_MAX` are kept.
        """
        self.acknowledged: list[float] = []
        self.shown: defaultdict[str, defaultdict[str, list[tuple[int, str]]]] = defaultdict(
            lambda: defaultdict(list)
        )
        """The ``(seq, id)`` of each delivered post in order, by subscriber and stream."""
        self.resets: list[str] = []
        """One message for each time a subscriber was told that a stream had started over. Each fails the run."""
        self.crashes: list[str] = []
        """Reports of client threads that died with an exception."""
        self.stop = threading.Event()

    @property
    def errors(self) -> list[str]:
        """The failures as text."""
        return [str(failure) for failure in self.failures]

    def record_if_late(self, what: str, invoked: float, returned: float, code: str, *, repeats: bool) -> None:
        """Record a call if it missed the deadline. The arguments are those of :class:`LateCall`."""
        if returned - invoked > REPLY_DEADLINE_SECONDS:
            self.late.append(LateCall(what, invoked, returned, code, repeats))

    def report_wrong_content(self, message: str) -> None:
        """Record content that differs from what was written."""
        if len(self.wrong) < CONTENT_VIOLATIONS_MAX:
            self.wrong.append(message)

    def longest_pause(self) -> float:
        """Return the longest interval in which no client got an acknowledgement."""
        moments = sorted(self.acknowledged)
        return max((b - a for a, b in itertools.pairwise(moments)), default=float("inf"))

    def write(self, folder: Path) -> None:
        """Write the history to JSON Lines files, for debugging a failure."""
        lists = {
            "posts": [attrs.asdict(post) for post in self.posts],
            "reads": [attrs.asdict(read) for read in self.reads],
            "failures": [attrs.asdict(failure) for failure in self.failures],
            "late": [attrs.asdict(late) for late in self.late],
            **{
                f"{kind.name.lower()}-{field}": [attrs.asdict(call) for call in getattr(calls, field)]
                for kind, calls in self.names.items()
                for field in ("registrations", "listings", "sights")
            },
            "receipts": [{**attrs.asdict(it), "chain": it.chain.hex()} for it in self.receipts],
            "changes": [
                {"stream": stream, "seq": seq, **attrs.asdict(change)}
                for (stream, seq), change in self.changes.items()
            ],
            "shown": [
                {"reader": reader, "stream": stream, "shown": shown}
                for reader, streams in self.shown.items()
                for stream, shown in streams.items()
            ],
        }
        for name, items in lists.items():
            with (folder / f"{name}.jsonl").open("w") as file:
                file.writelines(json.dumps(item) + "\n" for item in items)
