"""A server's use of etcd: it founds or joins the board there, has its log there, and tells the operator about problems."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Final

from bulletin.core.clocks import Instant
from bulletin.core.etcd.error_hints import advice_for
from bulletin.core.etcd.keys import RANGE, TXN, Beginning, Json, Keys, beginning_of, present_in
from bulletin.core.etcd.leases import COPIES, LOOK_SECONDS, Presence
from bulletin.core.etcd.node import EtcdNode
from bulletin.core.etcd.requests import Ask, Line, Unanswered
from bulletin.core.log.membership import FOUNDING_INDEX, FOUNDING_TERM, ID_BYTES, FoundingDocument, Seat

if TYPE_CHECKING:
    from random import Random

PLACES: Final = 2**16

HISTORY_SECONDS: Final = 4 * 3600.0
"""Versions older than this show that etcd is not compacted: with the usual ``--auto-compaction-retention=1h``, it removes them sooner."""

HISTORY: Final = (
    "etcd keeps all old versions of its keys, so it will be full one day, and the board will stand still. Have etcd forget them: start it"
    " with --auto-compaction-retention=1h"
)

NO_DATA: Final = (
    "etcd has only the latest part of this board's log, and no server that runs has the rest. Start one that has data. If all data is lost,"
    " restore a backup, or begin a new board; for both, add another name to --log, such as etcd://HOST:2379/NAME."
)

NAME_TAKEN: Final = (
    "The board in etcd has a running server of the same name, so this one can't join. For another server, choose another --name. For another"
    " board, add a name to --log, such as etcd://HOST:2379/NAME."
)

SAY_AFTER: Final = 3.0
"""Seconds without an answer after which the operator is told."""


class Etcd:
    """Makes the server's log, and founds the board if etcd has none.

    :param prefix: what all keys of the board begin with.
    :param members: the addresses of etcd's members, for the operator.
    :param rng: chooses the member of etcd to begin with, and the id of a new board.
    :param send: sends a request, without waiting.
    """

    def __init__(
        self, prefix: str, members: Sequence[str], rng: "Random", send: Callable[[Ask], None]
    ) -> None:
        self._members, self._send = members, send
        self._line = Line(Keys(prefix), rng.randrange(PLACES))
        self._id = rng.randbytes(ID_BYTES)
        self._presence = Presence(self._line)
        self.node: Final = partial(EtcdNode, self._line, self._presence)
        """Makes the log of a server that has data, from the other arguments of :class:`EtcdNode`."""
        self._has_begun = {True: False, False: False}
        """Whether the tasks of an empty server (True), and those of one with data (False), have begun."""
        self._is_taken = False
        self._advice: str | None = None
        self.document: bytes | None = None
        """The founding document, once an empty server has asked for it."""

    def tick(self, seat: Seat, now: Instant, *, empty: bool) -> None:
        """Handle a timer tick.

        :param seat: this server, as the others are to know it.
        :param empty: whether this server has no data yet.
        """
        line, presence = self._line, self._presence
        presence.seat = seat
        line.tick(now.monotonic)
        if not self._has_begun[empty]:
            self._has_begun[empty] = True
            for steps in (self._found,) if empty else (presence.look, presence.stay, self._watch_history):
                line.run(steps())

    async def _found(self) -> None:
        """Create the board, or join the one that is there, unless that has another server of this name."""
        seat = self._presence.seat
        document = FoundingDocument(self._id, (seat,)).encode()
        question = self._line.keys.found(Beginning(document, FOUNDING_TERM, FOUNDING_INDEX))
        while self.document is None:
            await self._line.pause(LOOK_SECONDS if self._is_taken else 0)  # a killed server is gone soon
            with suppress(Unanswered):
                answer = await self._line.ask(TXN, question)
                if answer.get("succeeded"):
                    self.document = document
                    return
                others = {one.name for one in present_in(answer, 1) if one.member != seat.member}
                self._is_taken = seat.name in others
                found = beginning_of(answer, 0)
                if found is not None and not self._is_taken:
                    self.document = found.document

    async def _watch_history(self) -> None:
        """On the oldest server, check now and then whether old versions in etcd are removed."""
        presence = self._presence
        while True:
            # Compaction up to a revision leaves that one, and nothing may have been written since.
            revision = presence.revision - 1
            await self._line.pause(HISTORY_SECONDS if revision > 0 else LOOK_SECONDS)
            if revision > 0 and next(iter(presence.servers), None) == presence.seat.member:
                with suppress(Unanswered):
                    await self._line.ask(RANGE, self._line.keys.look_back(revision))
                    self._advice = HISTORY

    def flush(self) -> None:
        """Send the requests that are due."""
        for ask in self._line.take():
            self._send(ask)

    def answered(self, ask: Ask, answer: Json | str, now: Instant) -> None:
        """See :meth:`Line.answered`."""
        self._line.answered(ask, answer, now.monotonic)

    def take_advice(self) -> str | None:
        """New advice about etcd for the operator, or None."""
        advice, self._advice = self._advice, None
        return advice

    def trouble(self, now: Instant) -> str | None:
        """Why the log in etcd can't be used, and what to do, or None: it can."""
        line, presence = self._line, self._presence
        if now.monotonic - line.heard_at < SAY_AFTER and not presence.refused:
            has_no_data = {*presence.servers.values()} == {COPIES}
            return NAME_TAKEN if self._is_taken else NO_DATA if has_no_data else None
        member = self._members[line.troubled % len(self._members)]
        said = line.trouble.rstrip(".")
        return f"This server can't use etcd at {member} ({said}). {advice_for(said, line.keys.prefix)}"
