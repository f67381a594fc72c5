"""Records a server's messages, log, elections and clock, and applies the faults that need no signal."""

from collections import deque
from collections.abc import Callable, Sequence
from enum import StrEnum
from itertools import islice
from math import copysign
from typing import Any, Final

import attrs

from bulletin.core.board.access.permissions import is_private
from bulletin.core.clocks import AGREEMENT_SECONDS, SLEW_RATE
from bulletin.core.raft.state import RaftState
from bulletin.roles.laboratory.descriptions import ELECTIONS, POSTS, Event
from bulletin.roles.laboratory.probe import Probe, Session, SocketTap
from bulletin.roles.server.service import ServerRole
from bulletin.transport.connection import Connection
from bulletin.transport.tap import after_each_turn, send_late

DELAY_SECONDS: Final = 0.2
"""The delay of a slow server's messages: well below the election timeout, so that a slow leader stays."""

AHEAD_SECONDS: Final = 5.0
FAST_RATE: Final = 0.02
"""A fast clock gains this many seconds per second, a hundred times more than a real one."""

LOG_TAIL: Final = 8
"""A server's state has the terms of this many log entries."""

CHANNELS_MAX: Final = 500
"""Posts are shown with their sender in at most this many public channels."""


class Fault(StrEnum):
    """What can be wrong with a server."""

    KILLED = "killed"
    PAUSED = "paused"
    CUT = "cut"
    SLOW = "slow"
    AHEAD = "ahead"
    FAST = "fast"


class Skew:
    """The error of a server's uncorrected clock. When a fault is undone, the clock slews back.

    :param offset: the error that ``--clock-offset`` gave the clock, which is never undone.
    :param drift: the seconds per second that ``--clock-drift`` adds.
    """

    def __init__(self, now: float, offset: float = 0.0, drift: float = 0.0) -> None:
        self._started_at = self._at = now
        self._offset, self._drift = offset, drift
        self._error = 0.0
        self.is_ahead = self.is_fast = False

    def read(self, now: float) -> float:
        """Return how far the clock is ahead of the true time."""
        seconds, self._at = now - self._at, now
        excess = self._error - AHEAD_SECONDS * self.is_ahead
        if self.is_fast:
            self._error += FAST_RATE * seconds
        else:
            self._error -= copysign(min(abs(excess), SLEW_RATE * seconds), excess)
        return self._error + self._offset + self._drift * (now - self._started_at)

    def change(self, now: float, *, ahead: bool, fast: bool) -> float:
        """Switch the faults on or off, and return the seconds by which the clock jumps."""
        self.read(now)
        jump = AHEAD_SECONDS if ahead and not self.is_ahead else 0.0
        self._error += jump
        self.is_ahead, self.is_fast = ahead, fast
        return jump


def transitions(name: str, old: Event, new: Event, newer_from: int) -> list[Event]:
    """Return the events that lead from one state of a server's log to the next, in the order of their causes.

    :param newer_from: the first index whose entry is of a later term than the old log's last, or the next index.
    """
    elections: list[Event] = []
    is_new_term = new["term"] != old["term"]
    if old["leader"] == name != new["leader"]:
        elections.append({"kind": "deposed"})
    elif old["leader"] and not new["leader"] and not is_new_term:
        elections.append({"kind": "timeout", "other": old["leader"]})
    if new["vote"] and (is_new_term or not old["vote"]):
        is_own = new["vote"] == name
        elections.append({"kind": "candidate"} if is_own else {"kind": "voted", "other": new["vote"]})
    if new["leader"] and (is_new_term or new["leader"] != old["leader"]):
        is_own = new["leader"] == name
        elections.append({"kind": "elected"} if is_own else {"kind": "follows", "other": new["leader"]})
    if newer_from <= old["last"]:
        elections.append({"kind": "discarded", "entry": newer_from})
    steps = [
        {"kind": kind, "group": POSTS, "entry": new[field]}
        for kind, field in (("written", "last"), ("synced", "synced"), ("committed", "commit"))
        if new[field] > old[field]
    ]
    return [event | {"group": ELECTIONS, "term": new["term"]} for event in elections] + steps


@attrs.frozen
class _FaultyTap(SocketTap):
    """Records the messages of a server's socket, and delays or drops them.

    :param is_between_servers: whether the messages are lost while the server is cut off.
    """

    is_between_servers: bool = False

    @property
    def server(self) -> ServerProbe:
        assert isinstance(self.probe, ServerProbe)
        return self.probe

    def sending(self, parts: Sequence[bytes], send: Callable[[], object]) -> object:
        probe = self.server
        probe.observe()  # what led to this message comes before it
        if self.is_between_servers and Fault.CUT in probe.faults:
            event = self.record("send", parts, probe.session.now())
            if event is not None:
                probe.record(event | {"type": "lost"}, probe.session.now())
            return None
        if Fault.SLOW in probe.faults or probe.delayed:
            self.record("send", parts, probe.session.now())
            probe.delay(send)
            return None
        return SocketTap.sending(self, parts, send)

    def receiving(self, parts: Sequence[bytes], deliver: Callable[[], object]) -> None:
        probe = self.server
        is_lost = self.is_between_servers and Fault.CUT in probe.faults
        event = self.record("lost" if is_lost else "receive", parts, probe.session.now())
        if not is_lost:
            deliver()
            probe.observe()
        if event is not None and event["kind"] == "adjust":
            probe.clock_adjusted(-event["by"], event["margin"])


class ServerProbe(Probe):
    """Records a server.

    :param faults: the faults that the server has from its start.
    """

    def __init__(self, name: str, session: Session, role: ServerRole, faults: frozenset[Fault]) -> None:
        super().__init__(name, session)
        self.faults = faults
        self.delayed: deque[Callable[[], object]] = deque()
        self._role = role
        self._skew = Skew(session.now(), role.options["clock-offset"], role.options["clock-drift"] / 1e6)
        self._acknowledged: dict[bytes, int] = {}
        self._state: Event | None = None
        self._round: Event = {"rounds": 0, "before": None, "after": None, "margin": None}
        """The clock's error before and after the latest Berkeley round."""

    def tap_for(self, name: str, connection: Connection) -> SocketTap | None:
        describer = self.describer

        def peer_frame(parts: Sequence[bytes]) -> Event:
            return describer.between_servers(parts[-1], self._acknowledged)

        def by_body(describe: Callable[[bytes], Event]) -> Callable[[Sequence[bytes]], Event]:
            return lambda parts: describe(parts[-1])

        if name == "peers":
            after_each_turn(connection.factory, self.observe)
            return _FaultyTap(self, peer_frame, peer_frame, is_between_servers=True)
        if name.startswith("to-"):
            return _FaultyTap(self, peer_frame, peer_frame, name.removeprefix("to-"), is_between_servers=True)
        if name.startswith("broker"):
            return _FaultyTap(self, by_body(describer.to_broker), by_body(describer.to_server), "broker")
        if name == "reference":
            return _FaultyTap(self, by_body(describer.to_reference), by_body(describer.from_reference), name)
        if name == "publications":
            return _FaultyTap(self, self.publication, self.publication, "proxy")
        return None

    def record(self, event: Event, time: float) -> None:
        super().record(event | {"skew": round(self._skew.read(self.session.now()), 6) or None}, time)

    def delay(self, send: Callable[[], object]) -> None:
        """Send a message later, but before all messages that follow it."""
        self.delayed.append(send)
        seconds = DELAY_SECONDS if Fault.SLOW in self.faults else 0.0
        self._role.reactor.callLater(seconds, lambda: send_late(self.delayed.popleft()))

    def observe(self) -> None:
        """Record what has changed in the server's log since the last call."""
        old, new = self._state, self._log_state()
        if new is None or new == old:
            return
        self._state = new
        if old is None:
            return
        assert self._role.core is not None
        assert self._role.core.replica is not None
        log, newer_from = self._role.core.replica.log, new["last"] + 1
        if isinstance(log, RaftState) and old["terms"]:
            newer_from = log.raft_log.first_index_of_term(old["terms"][-1] + 1)
        for event in transitions(self.name, old, new, newer_from):
            self.record(event | {"type": "local", "state": new}, self.session.now())

    def _log_state(self) -> Event | None:
        core = self._role.core
        if core is None or core.replica is None or core.is_stopped:
            return None
        log, status = core.replica.log, core.replica.log.status()
        state: Event = {"term": log.term, "leader": core.leader, "vote": None, "terms": []}
        if isinstance(log, RaftState):  # with a log in etcd, the servers don't vote
            tail = range(max(status.first, status.last - LOG_TAIL + 1), status.last + 1)
            vote = core.replica.peers.name_of(log.raft_log.vote or None)
            state |= {"vote": vote, "terms": [log.raft_log.term_of(index) for index in tail]}
        return state | {"last": status.last, "synced": status.synced, "commit": status.commit}

    def clock_adjusted(self, offset: float, margin: float) -> None:
        """Record the result of a Berkeley round, and an event if the clock has become wrong or right."""
        was_wrong = abs(self._round["before"] or 0.0) > AGREEMENT_SECONDS
        self._round = {"rounds": self._round["rounds"] + 1, "before": offset, "after": None, "margin": margin}
        if was_wrong != (abs(offset) > AGREEMENT_SECONDS) and (was_wrong or abs(offset) > 2 * margin):
            event = {"kind": "clockRight" if was_wrong else "clockWrong", "by": offset}
            self.record(event | {"type": "local", "group": ELECTIONS}, self.session.now())

    def report(self, request: dict[str, Any]) -> dict[str, Any]:
        """Apply the faults in the request, and return the server's log, clock and public channels."""
        core, now = self._role.core, self._role.now()
        self.faults = frozenset(fault for fault in Fault if fault in request.get("faults", self.faults))
        if core is None or core.replica is None:
            return {}
        ahead, fast = Fault.AHEAD in self.faults, Fault.FAST in self.faults
        if (ahead, fast) != (self._skew.is_ahead, self._skew.is_fast):
            jump = self._skew.change(self.session.now(), ahead=ahead, fast=fast)
            core.time.disturb(now, jump, core.config.clock_drift_ppm + 1e6 * FAST_RATE * fast)
        offset = core.time.correction(now)
        if self._round["after"] is None and not core.time.remaining_correction(now):
            self._round["after"] = offset
        clock = self._round | {"offset": offset, "skew": self._skew.read(self.session.now())}
        board = core.replica.board
        names = islice(board.channels(None, 64 * CHANNELS_MAX)[0], CHANNELS_MAX)
        channels = [name for name in names if not is_private(board.settings, name)]
        return {"log": self._log_state(), "clock": clock, "channels": channels}
