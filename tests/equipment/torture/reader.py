"""Reads the history: continuously during a campaign, and completely at its end."""

from collections.abc import Iterable, Iterator
from math import inf
from typing import Any, Final

from bulletin.core.board.model import StreamKind
from bulletin.core.client.streams import Stream
from tests.equipment.linearizability.streams import StoredPost, StreamRead
from tests.equipment.torture.raw_client import RawClient, Reply
from tests.equipment.torture.recording import Recording
from tests.equipment.torture.registrar import NameOperations
from tests.equipment.torture.workload_client import CallResult, WorkloadClient
from tests.equipment.torture.writer import text_digest, text_of, version_of

OLDER_SHARE: Final = 0.3
"""The share of reads that fetch an older page instead of the newest one."""

OLDER_POSTS: Final = 30
"""The maximum number of posts on an older page."""

READ_FIELDS: Final = {StreamKind.CHANNEL: "canal", StreamKind.INBOX: "user"}


class UnreadableError(Exception):
    """The history or a listing could not be read completely."""


class HistoryReader(WorkloadClient):
    """A client that reads the newest posts linearizably, and sometimes older ones, and verifies their texts.

    :param timeout: the seconds to wait for a reply.
    """

    def __init__(
        self, record: Recording, caller: RawClient, name: str, streams: tuple[Stream, ...], timeout: float
    ) -> None:
        super().__init__(record, caller, name)
        self.streams, self.timeout = streams, timeout
        self._heads: dict[str, int] = {}
        """The last sequence number seen in each stream."""

    def step(self) -> None:
        """Read one page."""
        stream = self.rng.choice(self.streams)
        if self.rng.random() < OLDER_SHARE:
            self.read_older(stream)
        else:
            self.read_newest(stream)
        self.record.stop.wait(self.rng.expovariate(20.0))

    def read_newest(self, stream: Stream) -> None:
        """Read the newest posts of a stream, and record the read for the linearizability check."""
        result = self._read(stream, {"limite": 3})
        if result.answer is not None:
            shown = tuple((post["seq"], post["id"]) for post in result.answer["messages"])
            head = max((seq for seq, _ in shown), default=0)
            self._heads[stream.name] = head
            self.record.reads.append(
                StreamRead(stream.name, result.invoked, result.returned, head, shown=shown)
            )

    def read_older(self, stream: Stream) -> None:
        """Read older posts, either linearizably or locally."""
        since = self.rng.randrange(1 + self._heads.get(stream.name, 0))
        level = self.rng.choice(("local", "linearizavel"))
        result = self._read(stream, {"limite": OLDER_POSTS, "desde": since, "leitura": level})
        if (
            result.answer is not None
            and result.answer["messages"]
            and result.answer["messages"][0]["seq"] != since + 1
        ):
            self.record.report_wrong_content(
                f"a page of {stream.name} after {since} starts at the wrong post"
            )

    def _read(self, stream: Stream, fields: dict[str, Any]) -> CallResult:
        fields = {READ_FIELDS[stream.kind]: stream.name, **fields}
        result = self.call(f"read {stream.name}", "listar historico", fields, self.timeout)
        if result.answer is None:
            self.record_failure(result)
        else:
            posts = result.answer["messages"]
            for wrong in check_page(stream.name, posts, self.record.ids):
                self.record.report_wrong_content(wrong)
            if fields.get("leitura") != "local":
                self._check_edits(stream.name, posts, result.invoked)
            self.record.pages += 1
        return result

    def _check_edits(self, stream: str, posts: list[Reply], invoked: float) -> None:
        """Check that a read reflects all edits that were acknowledged before it began."""
        for post in posts:
            change = self.record.changes.get((stream, post["seq"]))
            if change is not None and change.returned < invoked and version_of(post) < change.version:
                self.record.report_wrong_content(
                    f"a page has an older text of {stream} {post['seq']} than {change}"
                )


def check_page(stream: str, messages: list[Reply], ids: dict[tuple[str, int], str]) -> Iterator[str]:
    """Yield a violation for each post that differs from what was written or from what other clients saw.

    :param ids: the known post ids by stream and sequence number. This page's ids are added.
    """
    seqs = [post["seq"] for post in messages]
    if seqs and seqs != list(range(seqs[0], seqs[0] + len(seqs))):
        yield f"a page of {stream} has gaps: {seqs}"
    for post in messages:
        seq, id_ = post["seq"], post["id"]
        known = ids.setdefault((stream, seq), id_)
        if known != id_:
            yield f"a page has {id_} as {stream} {seq}, which was {known}"
        version = version_of(post)
        if version < inf and post["message"] != text_of(id_, version):
            yield f"a page has a text of {stream} {seq} ({id_}) that was never written"


def read_all_posts(caller: RawClient, stream: Stream, timeout: float = 10.0) -> Iterator[Reply]:
    """Yield every post of a stream in its wire format, fetching page by page.

    :raises UnreadableError: a page could not be read.
    """
    since, more = 0, True
    while more:
        fields = {READ_FIELDS[stream.kind]: stream.name, "desde": since, "limite": 500}
        reply = caller.call("listar historico", fields, timeout)
        if reply is None or reply["status"] != "sucesso":
            raise UnreadableError(f"the history of {stream.name} could not be read: {reply}")
        yield from reply["messages"]
        if reply["messages"]:
            since = reply["messages"][-1]["seq"]
        more = reply["mais"]


def read_full_history(
    caller: RawClient, streams: Iterable[Stream], timeout: float = 10.0
) -> list[StoredPost]:
    """Return every post of the streams.

    :raises UnreadableError: a page could not be read.
    """
    return [
        StoredPost(
            stream.name,
            post["seq"],
            post["id"],
            post["clock"],
            post["recebido"],
            None if version_of(post) else text_digest(post["message"]),
        )
        for stream in streams
        for post in read_all_posts(caller, stream, timeout)
    ]


def read_full_listing(caller: RawClient, operations: NameOperations, timeout: float = 10.0) -> list[str]:
    """Return all user names or all channel names, in the board's order.

    :raises UnreadableError: a part could not be read.
    """
    names: list[str] = []
    more = True
    while more:
        fields = {"desde": names[-1]} if names else {}
        reply = caller.call(operations.listing, fields, timeout)
        if reply is None or reply["status"] == "erro":
            raise UnreadableError(f"{operations.listing} returned {reply}")
        names += reply["lista"]
        more = reply["mais"]
    return names


def channel_streams(*names: str) -> tuple[Stream, ...]:
    """Return the streams for these channel names."""
    return tuple(Stream(StreamKind.CHANNEL, name) for name in names)
