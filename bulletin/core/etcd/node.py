"""A server's log, if etcd has it.  It takes the place of :class:`bulletin.core.raft.node.Node`.

All batches in etcd are committed, and its revisions give their order.  Each server numbers them by itself, so all have the same entries.
"""

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from math import inf
from typing import Final

from bulletin.core import invocation
from bulletin.core.etcd.keys import (
    TXN,
    WATCH,
    Batch,
    Beginning,
    Json,
    batches_of,
    beginning_of,
    head_of,
    kvs_of,
    revision_of,
)
from bulletin.core.etcd.leases import COPIES, Presence
from bulletin.core.etcd.requests import Line, Unanswered
from bulletin.core.limits import LOG_BUDGET_BYTES, MIB, RETAIN_SECONDS
from bulletin.core.log.holds import Holds
from bulletin.core.log.interface import Entry, EntryKind, Follower, LogLost, Status, is_full
from bulletin.core.log.membership import FoundingDocument, Roster

BEHIND_SECONDS: Final = 1.0
"""If a watch has not brought a known batch after this long, it has ended silently."""

UNTAKEN_BYTES: Final = 32 * MIB
"""If more bytes wait to be applied, this server stops reading for a while."""

WRITES_MAX: Final = 8
"""Batches that are written at once."""

BUDGET_BYTES: Final = 64 * MIB
"""The most that etcd keeps for absent or slow servers.  Its default quota is 2 GiB, old versions of keys included."""

KEY_BYTES: Final = 128
"""Approximate overhead of an entry in etcd."""

TRIM_ENTRIES_MAX: Final = 16_384
"""Entries that one request removes from etcd, which serves no writes meanwhile."""

TRIM_RETRY_SECONDS: Final = 1.0
"""Pause between two such requests.  One may get lost, and its effect is seen only at the next poll."""

SILENT_SECONDS: Final = 0.6
"""If the leader is silent for this long, the next server takes its place; …"""

TURN_SECONDS: Final = 0.4
"""… and each further one waits for this much longer."""

STALL_SECONDS: Final = 20.0
"""If the tables were not synced for this long, the disk does not answer."""

NOT_ALONE: Final = (
    "This board has no log in etcd yet, and other servers of it have votes, too. To move it there, make a backup, restore it on one server,"
    " and start that one with --log."
)

OTHER_BOARD: Final = (
    "etcd has the log of another board there. Check --log and --data. For a second board in one etcd, or a restored one, add a name to"
    " --log, such as etcd://HOST:2379/NAME."
)


def old_etcd() -> str:
    """What to do if etcd has an older state than this server."""
    return (
        "etcd has lost entries that this server has, as after the restoration of a backup. Stop all servers. Make a new board from their"
        f" data with '{invocation.command(invocation.ADMIN, 'rescue')}', and start it with another name in --log, such as"
        " etcd://HOST:2379/NAME."
    )


def gone() -> str:
    """What to do if etcd has no log."""
    return (
        "The log of this board is not in etcd. Check --log. If somebody has deleted it, stop all servers, and make a new board from their"
        f" data with '{invocation.command(invocation.ADMIN, 'rescue')}'."
    )


class EtcdNode:
    """See :class:`bulletin.core.log.interface.Log`, also for the methods that have no docstring here.

    :param member: this server's id.
    :param roster: of the board, when entry ``applied`` was applied.
    :param applied: the last entry in the tables, and
    :param term: its term.
    :param tell: sends a message to a server.  It may get lost.
    :param retain_seconds: how long etcd keeps the entries that an absent server lacks.
    """

    has_lost = False
    settled = True

    def __init__(
        self,
        line: Line,
        presence: Presence,
        member: bytes,
        document: FoundingDocument,
        roster: Roster,
        applied: int,
        term: int,
        tell: Callable[..., object],
        retain_seconds: float = RETAIN_SECONDS,
    ) -> None:
        self.commit = applied
        """The last entry that was read."""
        self.term = self._last_term = term
        self.leader: bytes | None = None
        self.source: bytes | None = None
        self.snapshot_index = 0
        self.holds: Final = Holds(retain_seconds)
        self._line, self._presence, self._tell = line, presence, tell
        self._member, self._document = member, document
        self._had_log = roster.voters
        """The voters of a board whose log is not in etcd yet."""
        self._heard: dict[bytes, float] = {}
        """When other servers have last answered this one."""
        self._last_leader: bytes | None = None
        self._led_at = line.now
        """When a leader was last heard."""
        self._lacks = False
        """Whether the log in etcd begins after the tables' last entry."""
        self._is_current = False
        """Whether all batches in etcd were read, and a watch brings new ones."""
        self._revision = 0
        """All batches up to this revision are read."""
        self._certain = 0
        """The revision of the barrier that this server wrote before it began to read.  It is unique to this server."""
        self._reached_at = 0.0
        """When this server last had all known batches."""
        self._untaken: deque[Entry] = deque()
        self._untaken_bytes = self._proposed = self._writes = 0
        self._barriers: list[Callable[[int], object]] = []
        """Barriers that the next request is for."""
        self._asked: list[Callable[[int], object]] = []
        self._head = inf
        """The barriers in ``_asked`` wait until this server has read up to this revision."""
        self._trimmed = 0
        """The last entry that this server no longer needs."""
        self._removed_at = -inf
        self._synced_at = line.now
        self._sizes: deque[int] = deque()
        """Bytes of the latest entries, as far as they were read since the start and may still be in etcd."""
        self._size = 0
        self._over_budget = 0
        """The last entry that is to be removed from etcd even if a server needs it."""
        line.run(self._read())

    @property
    def leads(self) -> bool:
        return self.leader == self._member

    @property
    def proven(self) -> bool:
        return self.leader is not None and self._is_current

    @property
    def roster(self) -> Roster:
        return self._presence.roster

    def seat(self, roster: Roster) -> bool:
        """Refuse: etcd lists the servers, and they have no votes."""
        del roster
        return False

    def hand_over(self, unfit: frozenset[bytes] = frozenset()) -> bool:
        able = [each for each, trimmed in self._others() if trimmed != COPIES and each not in unfit]
        if able and self.leads:
            self._tell(able[0], "lead", self.term)
        return bool(able)

    def followers(self) -> list[Follower]:
        others, now = self._others() if self.leads else [], self._line.now
        heard = {member: self._heard.setdefault(member, now) for member, _ in others}
        return [Follower(member, 0, heard[member], trimmed != COPIES) for member, trimmed in others]

    def _others(self) -> list[tuple[bytes, int]]:
        return [one for one in self._presence.servers.items() if one[0] != self._member]

    def status(self) -> Status:
        is_stalled = self._line.now - self._synced_at >= STALL_SECONDS
        return Status(self._trimmed + 1, self.commit, self.commit, self.commit, self._size, is_stalled)

    def tick(self) -> None:
        self._look_for_leader()
        self._presence.trimmed = COPIES if self._lacks else self._trimmed
        # A server that needs a snapshot gets its hold by requesting pieces.
        with_data = {member: trimmed for member, trimmed in self._others() if trimmed != COPIES}
        for member, trimmed in with_data.items():
            self.holds.hold(member, trimmed, self._line.now)
        if self._lacks:
            # The leader is preferred, since it trims etcd and so has to know of the transfer.
            self.source = self.leader if self.leader in with_data else next(iter(with_data), None)
        elif self._is_current:
            self._check()
            if self.leads:
                self._trim_etcd()
                if self.status().stalled:
                    self.hand_over()

    def link_changed(self, peer: bytes, is_up: bool) -> None:
        """Ignore the hint: without a pre-vote, one flapping link would depose the leader."""

    def _look_for_leader(self) -> None:
        """Become the leader if the board has none.  The server that has been there for longest comes first.

        Nothing depends on there being one leader only: the log has one order.  So servers that do not reach each other may have two.
        """
        servers, now = [*self._presence.servers], self._line.now
        if not self._presence.is_open or self._member not in servers:
            self.hand_over()  # others may reach etcd
            self.leader, self._led_at = None, now
        elif self.leads:
            for member, _ in self._others():
                self._tell(member, "confirm", self.term, 0)
        elif len(servers) == 1 or self._last_leader == self._member:
            self._lead()
        elif now - self._led_at >= SILENT_SECONDS:
            self.leader = None
            waiting = [member for member in servers if member != self._last_leader]
            if now - self._led_at >= SILENT_SECONDS + TURN_SECONDS * waiting.index(self._member):
                self._lead()

    def _lead(self) -> None:
        self.leader = self._last_leader = self._member
        self.term = max(self.term, self._last_term) + 1  # brokers hear of a new leader by its higher term
        self._presence.doubt()
        self._look_for_leader()

    def received(self, sender: bytes, kind: str, term: int, *fields: int) -> None:
        del fields
        if kind == "confirm":  # the sender leads
            self._tell(sender, "confirmed", term, 0)
            if (term, sender) >= (self.term, self.leader or b""):
                self.term, self._last_leader, self._led_at = term, sender, self._line.now
                self.leader = sender if self._presence.is_open else None
        elif kind == "confirmed":
            self._heard[sender] = self._line.now
        elif kind == "lead" and not self.leads and self._presence.is_open:
            self._lead()

    # Writing: new commands gather for the next batch while one is written.  Only full batches do not wait

    def propose(self, kind: EntryKind, body: bytes) -> str | None:
        if not self._is_current or self._writes >= (WRITES_MAX if is_full(body) else 1):
            return None
        self._writes += 1
        self._proposed += 1
        ticket = f"{self._certain:016x}{self._proposed:08x}"
        self._line.run(self._write(self._line.keys.write(self.commit, ticket, kind, body)))
        return ticket

    async def _write(self, batch: Json) -> None:
        """Write a batch.  Repeat that until etcd answers, or this server does not lead any more."""
        while self.leads:
            try:
                await self._line.ask(TXN, batch)
                break
            except Unanswered:
                self._presence.doubt()
                await self._line.pause()
        self._writes -= 1

    def barrier(self, done: Callable[[int], object]) -> None:
        self._barriers.append(done)

    def turn_ended(self) -> None:
        if self._barriers and not self._asked and self._is_current:
            self._asked, self._barriers, self._head = self._barriers, [], inf
            self._line.run(self._ask_barrier())

    async def _ask_barrier(self) -> None:
        """Ask for the latest batch, once for all barriers that gathered."""
        while self._head == inf:
            try:
                self._head = head_of(await self._line.ask(TXN, self._line.keys.barrier()))
            except Unanswered:
                self._presence.doubt()
                await self._line.pause()
        self._pass()

    def _pass(self) -> None:
        if self._head <= self._revision:
            asked, self._asked = self._asked, []
            for done in asked:
                done(self.commit)

    # Reading

    def take(self) -> Iterator[Entry]:
        while self._untaken:
            entry = self._untaken.popleft()
            self._untaken_bytes -= len(entry.body)
            yield entry

    async def _read(self) -> None:
        """Read the log, and begin anew if etcd does not answer."""
        while not self._lacks:
            await self._line.pause()
            if self._untaken_bytes < UNTAKEN_BYTES // 2:
                with suppress(Unanswered):
                    await self._read_on()
                self._is_current = False

    async def _read_on(self) -> None:
        """Read the batches that are there, then follow the log with a watch."""
        line, keys = self._line, self._line.keys
        answer = await line.ask(TXN, keys.barrier())
        beginning, self._certain = beginning_of(answer, 2), revision_of(answer)
        if beginning is None:  # only a board of one server may move its log to etcd
            if [one.member for one in self._had_log] != [self._member]:
                raise LogLost(NOT_ALONE if self._had_log else gone())
            await line.ask(TXN, keys.found(Beginning(self._document.encode(), self._last_term, self.commit)))
            return
        if FoundingDocument.decode(beginning.document).cluster != self._document.cluster:
            raise LogLost(OTHER_BOARD)
        self._had_log, base, has_more = (), beginning.base, True
        while has_more:
            # A page begins with the batch of the last entry, if that is from etcd.
            last = max(0, self._last_term - base)
            answer = await line.ask(TXN, keys.page(self.commit, last))
            beginning = beginning_of(answer, 0)
            if beginning is None or revision_of(answer) < self._certain:
                return  # such reads may be stale: see `Keys.barrier`
            if self.commit < beginning.index:
                self._lacks, self.snapshot_index = True, beginning.index
                return
            batches = list(batches_of(kvs_of(answer, 1)))
            if (last or self.commit > beginning.index) and [each.revision for each in batches[:1]] != [last]:
                raise LogLost(old_etcd())
            self._revision = last
            self._add(batches, base)
            has_more = answer["responses"][1]["response_range"].get("more", False)
        self._revision = revision_of(answer)
        self._is_current, self._reached_at = True, line.now
        watch = line.ask(WATCH, keys.watch(self._revision + 1))
        while True:
            self._pass()
            events = (await watch)["result"].get("events", ())
            self._add(batches_of(event["kv"] for event in events), base)

    def _add(self, batches: Iterable[Batch], base: int) -> None:
        for batch in batches:
            # Watches of etcd before 3.4.38, 3.5.22 and 3.6.2 may begin too early: github.com/etcd-io/etcd/issues/20221
            if batch.revision <= self._revision:
                continue
            self._revision = batch.revision
            if not batch.is_late(self.commit):
                self.commit, self._last_term = self.commit + 1, base + batch.revision
                entry = Entry(self.commit, self._last_term, batch.kind, batch.body, batch.ticket)
                self._untaken.append(entry)
                self._sizes.append(len(batch.body) + KEY_BYTES)
                self._untaken_bytes += len(batch.body)
                self._size += self._sizes[-1]

    def _check(self) -> None:
        """Begin to read anew if the watch lacks batches, the log is gone, or too much waits to be applied."""
        presence, now = self._presence, self._line.now
        if presence.head <= self._revision:
            self._reached_at = now
        if now - self._reached_at >= BEHIND_SECONDS:
            self._line.lose("the watch has ended")
        elif presence.beginning is None and presence.revision >= self._certain:
            self._line.lose("the log is gone")
        elif self._untaken_bytes > UNTAKEN_BYTES:
            self._line.lose("the disk of this server is too slow")

    # Trimming

    def trim(self, index: int, erased: int = 0, budget: int = LOG_BUDGET_BYTES) -> None:
        del erased, budget  # etcd keeps single batches, not files, and not on this server's disk
        self._synced_at = self._line.now
        self._trimmed = max(self._trimmed, index)
        unneeded = self.holds.limit(self._trimmed, self._line.now)
        while self._sizes and (oldest := self.commit - len(self._sizes) + 1) <= self._trimmed:
            if self._size > BUDGET_BYTES:
                self._over_budget = oldest
            elif oldest > unneeded:
                break
            self._size -= self._sizes.popleft()

    def _trim_etcd(self) -> None:
        """Remove the entries that no server needs, and those that exceed :data:`BUDGET_BYTES`."""
        beginning = self._presence.beginning
        if beginning is None:
            return
        index = max(self.holds.limit(self._trimmed, self._line.now), self._over_budget)
        index = min(index, beginning.index + TRIM_ENTRIES_MAX)
        if index > beginning.index and self._line.now - self._removed_at >= TRIM_RETRY_SECONDS:
            self._removed_at = self._line.now
            self._line.ask(TXN, self._line.keys.trim(beginning, index))
