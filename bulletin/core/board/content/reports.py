"""How open reports of posts are stored, and an index of them.

A report's subject is its *queue*: the channel whose moderators review it, or empty for the administrators.
Its key has its id and the accused account, so even the row that removes it says who may hear of that.
"""

from collections import Counter
from typing import Any, Final, NamedTuple

from bulletin.core.board.rows import SettingRow
from bulletin.core.limits import KIB, MIB

REPORTS_BYTES_MAX: Final = 32 * MIB
"""The size limit of the administrators' queue, and of all other queues together. They are kept in memory."""

_OVERHEAD_BYTES: Final = 4 * KIB
"""Counted for each report besides its copy, so that the size limit also bounds their number."""


class StoredReport(NamedTuple):
    """An open report, with the copy of its post. The first three fields are the address of the others.

    :param id: the log position of the command that created it.
    :param accused: the account behind the post: its author, a bot's owner, or a webhook's creator. A post doesn't
        say which of a channel's webhooks of one name wrote it, so all their creators are listed, one a line.
    :param holder: the account towards whose limit it counts; empty for all names without a password.
    :param is_deleted: whether the post has been deleted since.
    """

    queue: str
    id: int
    accused: str
    reporter: str
    author: str
    time: float
    reason: str
    stream: str
    seq: int
    holder: str
    text: str
    posted_at: float
    by_webhook: bool
    is_deleted: bool = False

    @property
    def key(self) -> str:
        return f"{self.id} {self.accused}"

    @property
    def size(self) -> int:
        return _OVERHEAD_BYTES + len(self.text.encode())

    @property
    def quota_key(self) -> tuple[str, bool]:
        """Idle moderators must not keep anybody from reporting to administrators, so each has a quota."""
        return self.holder, bool(self.queue)

    def pack(self) -> list[Any]:
        return list(self[3:])


def split_report_key(key: str) -> tuple[int, str]:
    """Return the id and the accused account."""
    id_, _, accused = key.partition(" ")
    return int(id_), accused


class ReportIndex:
    """The open reports, derived entirely from the settings."""

    def __init__(self) -> None:
        self.by_id: Final[dict[int, StoredReport]] = {}
        self.by_queue: Final[dict[str, set[int]]] = {}
        self.by_post: Final[dict[tuple[str, int], set[int]]] = {}
        self.counts: Final[Counter[tuple[str, bool]]] = Counter()
        """The number of reports by `StoredReport.quota_key`."""
        self._sizes: Final[Counter[bool]] = Counter()
        """By whether the reports are with moderators."""

    @property
    def administrators_bytes(self) -> int:
        return self._sizes[False]

    def has_room(self, queue: str) -> bool:
        return self._sizes[bool(queue)] < REPORTS_BYTES_MAX

    def put(self, row: SettingRow) -> None:
        id_, accused = split_report_key(row.which)
        if old := self.by_id.pop(id_, None):
            _discard(self.by_queue, old.queue, id_)
            _discard(self.by_post, (old.stream, old.seq), id_)
            self.counts[old.quota_key] -= 1
            self._sizes[bool(old.queue)] -= old.size
        if row.value is not None:
            new = self.by_id[id_] = StoredReport(row.subject, id_, accused, *row.value)
            self.by_queue.setdefault(new.queue, set()).add(id_)
            self.by_post.setdefault((new.stream, new.seq), set()).add(id_)
            self.counts[new.quota_key] += 1
            self._sizes[bool(new.queue)] += new.size

    def in_queue(self, queue: str) -> list[StoredReport]:
        return [self.by_id[id_] for id_ in sorted(self.by_queue.get(queue, ()))]

    def of_post(self, stream: str, seq: int) -> list[StoredReport]:
        return [self.by_id[id_] for id_ in sorted(self.by_post.get((stream, seq), ()))]


def _discard(index: dict[Any, set[int]], key: object, id_: int) -> None:
    index[key].remove(id_)
    if not index[key]:
        del index[key]
