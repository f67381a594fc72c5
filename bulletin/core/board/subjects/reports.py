"""How open and kept reports of posts are stored, and an index of them.

A report's subject is its *queue*: the channel whose moderators review it, or empty for the administrators.
Its key has its id and the accused, so even the row that removes it says who may hear of that.
"""

from collections import Counter
from typing import Final, NamedTuple

from bulletin.core.board.setting_values import StoredEvidence, StoredReport
from bulletin.core.board.settings import KEPT_REPORT, REPORT
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.multimap import Multimap
from bulletin.core.board.text.validation import ANONYMOUS_NAME
from bulletin.core.limits import KIB, MIB

REPORTS_BYTES_MAX: Final = 32 * MIB
"""The memory limit of the administrators' queue, of all other queues together, and of the kept reports."""

_OVERHEAD_BYTES: Final = 4 * KIB
"""Counted for each report besides its copy, so that the size limit also bounds their number."""


class Accused(NamedTuple):
    """The accounts responsible for a reported post.

    :param account: its author, a bot's owner, or a webhook's creator. It is the pseudonym for an anonymous
        post, and empty if there are ``possible_creators``.
    :param asker: the real author of an anonymous post, whom no reply about the report may show.
    :param possible_creators: everybody who has created a webhook of the author's name in the channel, if
        several have. A post doesn't say which of those webhooks wrote it.
    """

    account: str = ""
    asker: str = ""
    possible_creators: tuple[str, ...] = ()

    @property
    def names(self) -> tuple[str, ...]:
        """Everybody who must not review the report."""
        return self.possible_creators or ((self.account, self.asker) if self.asker else (self.account,))

    def encode(self) -> str:
        """Return the form that a report's key has, which is that of `Place.KEY_SUFFIX`."""
        return "\n".join(self.names)

    @classmethod
    def decode(cls, stored: str) -> Accused:
        match stored.split("\n"):
            case [account]:
                return cls(account)
            case [account, asker] if account == ANONYMOUS_NAME:
                return cls(account, asker)
            case creators:
                return cls(possible_creators=tuple(creators))


class OpenReport(NamedTuple):
    """An open report, with the address under which it is stored.

    :param id: the log position of the command that created it.
    """

    queue: str
    id: int
    accused: Accused
    stored: StoredReport

    @property
    def key(self) -> str:
        return f"{self.id} {self.accused.encode()}"

    @property
    def post(self) -> tuple[str, int]:
        return self.stored.stream, self.stored.seq

    @property
    def size(self) -> int:
        return _OVERHEAD_BYTES + len(self.stored.text.encode())

    @property
    def quota_key(self) -> tuple[str, bool]:
        """Idle moderators must not keep anybody from reporting to administrators, so each has a quota."""
        return self.stored.holder, bool(self.queue)


class KeptReport(NamedTuple):
    """A kept report, which has the key and the id that it had while it was open."""

    key: str
    id: int
    accused: Accused
    stored: StoredEvidence
    queue: str = ""

    @property
    def post(self) -> tuple[str, int]:
        return self.stored.stream, self.stored.seq

    @property
    def size(self) -> int:
        return _OVERHEAD_BYTES + len(self.stored.text.encode())


def split_report_key(key: str) -> tuple[int, Accused]:
    """Return the id and the accused."""
    id_, _, accused = key.partition(" ")
    return int(id_), Accused.decode(accused)


class KeptIndex:
    """The kept reports, derived entirely from the settings."""

    def __init__(self, store: SettingsStore) -> None:
        self.by_id: Final[dict[int, KeptReport]] = {}
        self.by_post: Final[Multimap[tuple[str, int], int]] = Multimap()
        self.size = 0
        store.watch(KEPT_REPORT, self._index)

    def has_room(self) -> bool:
        return self.size < REPORTS_BYTES_MAX

    def _index(self, _subject: str, key: str, _old: object, stored: StoredEvidence | None) -> None:
        id_, accused = split_report_key(key)
        if old := self.by_id.pop(id_, None):
            self.by_post.remove(old.post, id_)
            self.size -= old.size
        if stored is not None:
            new = self.by_id[id_] = KeptReport(key, id_, accused, stored)
            self.by_post.add(new.post, id_)
            self.size += new.size

    def of_post(self, stream: str, seq: int) -> list[KeptReport]:
        return [self.by_id[id_] for id_ in sorted(self.by_post[stream, seq])]


class ReportIndex:
    """The open reports, derived entirely from the settings."""

    def __init__(self, store: SettingsStore) -> None:
        self.by_id: Final[dict[int, OpenReport]] = {}
        self.by_queue: Final[Multimap[str, int]] = Multimap()
        self.by_post: Final[Multimap[tuple[str, int], int]] = Multimap()
        self.counts: Final[Counter[tuple[str, bool]]] = Counter()
        """The number of reports by `OpenReport.quota_key`."""
        self._sizes: Final[Counter[bool]] = Counter()
        """By whether the reports are with moderators."""
        self.kept: Final = KeptIndex(store)
        store.watch(REPORT, self._index)

    @property
    def administrators_bytes(self) -> int:
        return self._sizes[False]

    def has_room(self, queue: str) -> bool:
        return self._sizes[bool(queue)] < REPORTS_BYTES_MAX

    def _index(self, queue: str, key: str, _old: object, stored: StoredReport | None) -> None:
        id_, accused = split_report_key(key)
        if old := self.by_id.pop(id_, None):
            self.by_queue.remove(old.queue, id_)
            self.by_post.remove(old.post, id_)
            self.counts[old.quota_key] -= 1
            self._sizes[bool(old.queue)] -= old.size
        if stored is not None:
            new = self.by_id[id_] = OpenReport(queue, id_, accused, stored)
            self.by_queue.add(new.queue, id_)
            self.by_post.add(new.post, id_)
            self.counts[new.quota_key] += 1
            self._sizes[bool(new.queue)] += new.size

    def in_queue(self, queue: str) -> list[OpenReport]:
        return [self.by_id[id_] for id_ in sorted(self.by_queue[queue])]

    def of_post(self, stream: str, seq: int) -> list[OpenReport]:
        return [self.by_id[id_] for id_ in sorted(self.by_post[stream, seq])]

    def open_and_kept(self, stream: str, seq: int) -> list[OpenReport | KeptReport]:
        """Return all reports that hold a copy of a post."""
        return [*self.of_post(stream, seq), *self.kept.of_post(stream, seq)]
