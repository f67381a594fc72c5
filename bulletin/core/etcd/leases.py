"""Which servers are there: each has a key with a lease, which etcd removes when the server is silent for long."""

from contextlib import suppress
from typing import Final

from bulletin.core.etcd.keys import (
    GRANT,
    KEEP,
    TXN,
    Beginning,
    beginning_of,
    head_of,
    present_in,
    revision_of,
)
from bulletin.core.etcd.requests import Line, Refused, Unanswered
from bulletin.core.log.membership import Roster, Seat

LOOK_SECONDS: Final = 1.0
"""How often etcd is asked who is there, which also shows that it answers."""

SILENCE: Final = 2.5
"""Seconds without an answer after which etcd counts as silent: enough to ask another member if one dies."""

LEASE_SECONDS: Final = 5
"""etcd removes the key of a killed server after this long, or later if its members have a long election timeout."""

COPIES: Final = -1
"""A server that copies another one's tables announces this in place of an entry."""


class Presence:
    """The servers that are there, this one among them."""

    seat: Seat
    """This server, as the others are to know it."""

    def __init__(self, line: Line) -> None:
        self._line = line
        self.trimmed = 0
        """The last entry that this server no longer needs, or :data:`COPIES`."""
        self.servers: dict[bytes, int] = {}
        """Each server's :attr:`trimmed`, the oldest server first, but those without data last."""
        self.roster = Roster(())
        """The servers, the oldest first.  None votes."""
        self.beginning: Beginning | None = None
        """How the log in etcd begins; None also if that is not known yet."""
        self.head = 0
        """The revision of the latest batch that is known to be in the log."""
        self.revision = 0
        """etcd's revision in its last answer to :meth:`look`."""
        self.refused = False
        """Whether etcd answers, but refuses writes."""
        self._lease: str | None = None
        self._said: tuple[Seat, int] | None = None

    @property
    def is_open(self) -> bool:
        """Whether the log takes writes, as far as is known."""
        is_silent = self._line.now - self._line.heard_at >= SILENCE
        return self.beginning is not None and not self.refused and not is_silent

    async def look(self) -> None:
        """Keep asking which servers are there, and how far the log is."""
        while True:
            await self._line.pause(LOOK_SECONDS if self.refused or self.seat.member in self.servers else 0)
            with suppress(Unanswered):
                answer = await self._line.ask(TXN, self._line.keys.look())
                self.revision = revision_of(answer)
                self.head = max(self.head, head_of(answer))
                self.beginning = beginning_of(answer, 2)
                present = present_in(answer, 0)
                ranked = sorted(present, key=lambda seat: present[seat] == COPIES)
                self.servers = {seat.member: present[seat] for seat in ranked}
                if (*present,) != self.roster.others:
                    self.roster = Roster((), (*present,))

    async def stay(self) -> None:
        """Keep this server's key in etcd, and its lease."""
        line = self._line
        while True:
            await line.pause(LOOK_SECONDS if self._said or self.refused else 0)
            try:
                if self._lease and "TTL" not in (await line.ask(KEEP, {"ID": self._lease}))["result"]:
                    self._lease = None  # it ran out
                if self._lease is None:
                    self._lease = (await line.ask(GRANT, {"TTL": str(LEASE_SECONDS), "ID": "0"}))["ID"]
                    self._said = None
                if self._said != (self.seat, self.trimmed):
                    said = self.seat, self.trimmed
                    await line.ask(TXN, line.keys.announce(*said, self._lease))
                    self._said, self.refused = said, False
            except Refused:
                self._said, self.refused = None, True
            except Unanswered:
                pass

    def doubt(self) -> None:
        """A write failed: write this server's key, to see whether etcd takes writes."""
        self._said = None
