"""Clock synchronization by the Berkeley algorithm, with the reference as the master.

In each round, the reference asks every server for the time on its corrected clock and on its machine's wall
clock. The board's time follows the wall clocks if those of a majority agree. Each server is then told its
offset from the board's time.
"""

from collections.abc import Callable, Iterable
from math import inf
from statistics import median, median_high, median_low
from typing import TYPE_CHECKING, Final

import attrs

from bulletin.core.clocks import (
    AGREEMENT_SECONDS,
    BOOT_JUMP_SECONDS_MAX,
    BOOT_SECONDS,
    FREE_RUNNING_AFTER_SECONDS,
    JUMP_DELAY_SECONDS,
    LARGE_JUMP_SECONDS,
    ROUND_SECONDS,
    STEER_RATE_MAX,
    STEP_THRESHOLD_SECONDS,
    CorrectedClock,
    Instant,
    RoundResult,
    SyncState,
    largest_agreeing_group,
)
from bulletin.core.durations import format_duration
from bulletin.core.limits import MEMBERS_MAX
from bulletin.core.wire.reference import Adjustment, ClockRow, Probe, ProbeAnswer

if TYPE_CHECKING:
    from random import Random

ROUND_TIMEOUT_SECONDS: Final = 0.8
"""A round of clock synchronization ends after this long, even if some servers have not answered."""

ROUND_INTERVAL_SECONDS_MIN: Final = 1.0
"""Minimum interval between two rounds of clock synchronization."""

FIRST_ROUND_WAIT_SECONDS: Final = 3.0
"""How long the first round waits for all servers to appear.

A restarted reference must adopt the time of the running cluster, and some servers may not know that time.
"""

FIRST_TIME_ERROR_SECONDS_MAX: Final = 600.0
"""The board's time stays unset while the median of the machines' clocks is less certain than this.

A guess would pass for synchronized time: retention would delete posts by it, and clocks never step back from it.
"""

ROUNDING_ERROR_SECONDS: Final = 2e-6
"""The rounding error of a float that holds seconds since the epoch."""

Route = tuple[bytes, ...]


@attrs.frozen
class Participant:
    """A live server that takes part in clock synchronization.

    :param votes: whether its machine's wall clock counts towards the board's time.
    """

    name: str
    rank: int
    votes: bool


@attrs.frozen
class _RoundTrip:
    """A probe's round trip (Cristian 1989): the server read its clock between ``sent`` and ``received``."""

    answer: ProbeAnswer
    sent: float
    received: float
    at: float
    """When the answer was received, in monotonic seconds."""

    @property
    def offset(self) -> float:
        """How far the server's clock is ahead of the board's time."""
        return self.answer.time - (self.sent + self.received) / 2

    @property
    def error(self) -> float:
        """The maximum error of the measured clock offset: half the round-trip time, plus float rounding."""
        return (self.received - self.sent) / 2 + ROUNDING_ERROR_SECONDS

    @property
    def machine_offset(self) -> float:
        """How far the wall clock of the server's machine is ahead of the board's time.

        Our servers report both their corrected clock and their machine's clock. A third-party server reports
        a single clock, which then counts as its machine's.
        """
        machine = self.answer.machine
        return self.offset if machine is None else self.offset + machine - self.answer.time


@attrs.define
class _ServerClock:
    """The latest measurement of a server's clock, and its verdict, such as "outlier" or "silent"."""

    rank: int
    votes: bool
    trip: _RoundTrip | None = None
    standing: RoundResult | None = None


@attrs.frozen
class _Jump:
    """A large forward jump of the machines' clocks, which the board's time has not followed yet.

    :param seen_at: when it was first seen, in monotonic seconds.
    """

    seconds: float
    seen_at: float


@attrs.frozen
class Reading:
    """How far a server's clock, and its machine's wall clock, were ahead of the board's time in a round."""

    name: str
    clock: float
    machine: float


@attrs.frozen
class Round:
    """The readings of the voters in one round, and what the reference derived from them.

    :param median: how far the clocks that the board's time follows are ahead of it. None if too few agree.
    :param change: the seconds that were added to the board's time.
    """

    readings: tuple[Reading, ...]
    median: float | None
    change: float


@attrs.frozen
class RoundsStatus:
    """The status of clock synchronization, for metrics.

    :param early: the number of rounds that were held early because a server requested one.
    :param refused: the number of answers that were late or unsolicited.
    :param standings: the number of servers with each result in the latest round.
    :param spread: the largest difference between clocks that agree with the board's time.
    :param correction: how far the board's time is ahead of this machine's wall clock.
    :param left: the correction that this process's clock has yet to apply.
    """

    rounds: int
    early: int
    refused: int
    standings: dict[RoundResult, int]
    spread: float | None
    correction: float
    left: float
    state: SyncState


class ClockRounds:
    """Runs the rounds of clock synchronization, and maintains the board's time.

    :param rng: randomizes the first round's number, so that answers from before a restart are not accepted.
    :param log: logs a message. It is called with a key for rate limiting, and the message.
    """

    def __init__(self, rng: Random, log: Callable[[str, str], object], now: Instant) -> None:
        self.clock = CorrectedClock(now)
        """The reference's own clock, which is corrected gradually.

        The board's time is this clock's reading plus the part of the correction that is not applied yet.
        """
        self.latest: Round | None = None
        self.jump_delay = JUMP_DELAY_SECONDS
        self._jump: _Jump | None = None
        self._log = log
        self._source = rng.getrandbits(48)
        self._round = rng.getrandbits(48)
        self._routes: dict[str, Route] = {}
        self._servers: dict[str, _ServerClock] = {}
        self._to_probe: list[str] = []
        """The servers that have yet to be probed in this round."""
        self._probes_in_flight: dict[str, tuple[Route, float]] = {}
        """The unanswered requests for a clock reading, by server name: the route and the time of sending."""
        self._trips: dict[str, _RoundTrip] = {}
        """The completed round trips of this round."""
        self._outbox: list[tuple[Route, Adjustment]] = []
        self._is_requested = False
        self._started_at = self._steered_at = now.monotonic
        self._first_heard_at: float | None = None
        self._expected = 1
        self._rounds = self._early = self._refused = 0

    def set_route(self, name: str, route: Route) -> None:
        self._routes[name] = route

    def request_round(self, name: str, route: Route) -> bool:
        """Schedule an early round of clock synchronization at a server's request.

        Return False, and schedule nothing, if that server is not registered on the connection ``route``.
        """
        if self._routes.get(name) != route:
            return False
        self._is_requested = True
        return True

    def tick(self, participants: Iterable[Participant], expected: int, now: Instant) -> None:
        """End the current synchronization round if it has timed out, or start the next one if it is due."""
        self._expected = expected
        if self._to_probe or self._probes_in_flight:
            if now.monotonic - self._started_at >= ROUND_TIMEOUT_SECONDS:
                self._end_round(now)
            return
        alive = {
            participant.name: participant for participant in participants if participant.name in self._routes
        }
        self._routes = {name: route for name, route in self._routes.items() if name in alive}
        for name in [name for name in self._servers if name not in alive]:
            if self._servers[name].votes and len(self._servers) <= MEMBERS_MAX:
                self._record_result(name, RoundResult.SILENT)
            else:
                del self._servers[name]
        if self._is_due(sum(participant.votes for participant in alive.values()), now):
            self._start_round(alive.values(), now)

    def handle_answer(self, answer: ProbeAnswer, route: Route, now: Instant) -> None:
        probed_route, sent = self._probes_in_flight.get(answer.user, ((), 0.0))
        if probed_route != route or answer.round != self._round or answer.number != 1:
            self._refused += 1
            return
        del self._probes_in_flight[answer.user]
        self._trips[answer.user] = _RoundTrip(answer, sent, self.clock.target(now), now.monotonic)
        if not self._probes_in_flight:
            self._end_round(now)

    def drain_outbox(self, now: Instant) -> list[tuple[Route, Probe | Adjustment]]:
        """Return the messages to send. Send them at once, because each probe's round trip is timed from now."""
        messages: list[tuple[Route, Probe | Adjustment]] = [*self._outbox]
        self._outbox.clear()
        for name in self._to_probe:
            self._probes_in_flight[name] = self._routes[name], self.clock.target(now)
            messages.append((self._routes[name], Probe(self._round, 1)))
        self._to_probe.clear()
        return messages

    def _is_due(self, voters: int, now: Instant) -> bool:
        if self._rounds:
            since = now.monotonic - self._started_at
            return since >= ROUND_SECONDS or (self._is_requested and since >= ROUND_INTERVAL_SECONDS_MIN)
        if not voters:
            return False
        if self._first_heard_at is None:
            self._first_heard_at = now.monotonic
        return voters >= self._expected or now.monotonic - self._first_heard_at >= FIRST_ROUND_WAIT_SECONDS

    def _start_round(self, alive: Iterable[Participant], now: Instant) -> None:
        self._early += self._rounds > 0 and now.monotonic - self._started_at < ROUND_SECONDS
        self._is_requested = False
        self._started_at = now.monotonic
        self._round += 1
        voters_first = sorted(alive, key=lambda participant: (not participant.votes, participant.rank))
        for participant in voters_first[:MEMBERS_MAX]:
            server = self._servers.setdefault(
                participant.name, _ServerClock(participant.rank, participant.votes)
            )
            server.rank, server.votes = participant.rank, participant.votes
            self._to_probe.append(participant.name)

    def _end_round(self, now: Instant) -> None:
        trips, self._trips = self._trips, {}
        for name in (*self._to_probe, *self._probes_in_flight):
            self._record_result(name, RoundResult.SLOW)  # it is alive, since its heartbeats arrive
        self._to_probe, self._probes_in_flight = [], {}
        self._rounds += 1
        if trips:
            self._correct(trips, now)

    def _correct(self, trips: dict[str, _RoundTrip], now: Instant) -> None:
        """Adjust the board's time from this round's measurements, and send each server its clock correction."""
        is_first = self.clock.state(now) is SyncState.NEVER
        votes = {name: trip for name, trip in trips.items() if self._servers[name].votes}
        agreed = (self._first_offset if is_first else self._agreed_offset)([*votes.values()])
        for name, trip in trips.items():
            self._servers[name].trip = trip
        if agreed is None and is_first:
            self._log(
                "no board time", "The board's time is not set yet: too few servers' machines agree on it."
            )
            return
        change = 0.0 if agreed is None else self._delay_jump(agreed, votes.values(), now, is_first=is_first)
        if not is_first:
            change = self._limit_rate(change, now)
        self.clock.steer(change, now)
        readings = tuple(Reading(name, trip.offset, trip.machine_offset) for name, trip in votes.items())
        self.latest = Round(readings, agreed, change)
        self._steered_at = now.monotonic
        self._source += is_first or abs(change) > STEP_THRESHOLD_SECONDS
        self._send_adjustments(trips, change, is_first=is_first)

    def _limit_rate(self, change: float, now: Instant) -> float:
        """Return the part of a small change that is made in this round. A large one is logged, and made at once."""
        if abs(change) <= STEP_THRESHOLD_SECONDS:
            limit = STEER_RATE_MAX * (now.monotonic - self._steered_at)
            return min(max(change, -limit), limit)
        self._log(
            "board time",
            f"The board's time is {format_duration(abs(change))} {'behind' if change > 0 else 'ahead of'} "
            "the clocks of most machines. "
            + (
                "It is being stepped forward."
                if change > 0
                else "All clocks will run slower until it is correct."
            ),
        )
        return change

    def _send_adjustments(self, trips: dict[str, _RoundTrip], change: float, *, is_first: bool) -> None:
        """Send each server its difference from the board's time, which has just moved by ``change``."""
        delayed_jump = 0.0 if self._jump is None else self._jump.seconds
        for name, trip in trips.items():
            ahead = trip.offset - change
            adjustment = Adjustment(trip.answer.time, -ahead, trip.error, self._source, delayed_jump)
            self._outbox.append((self._routes[name], adjustment))
            # Small adjustments of the board's time must not count against a server's clock.
            offset = ahead if is_first else trip.offset
            self._record_result(
                name, RoundResult.COUNTED if abs(offset) <= AGREEMENT_SECONDS else RoundResult.OUTLIER, offset
            )

    def _delay_jump(
        self, agreed: float, trips: Iterable[_RoundTrip], now: Instant, *, is_first: bool
    ) -> float:
        """Return the seconds to add to the board's time: ``agreed``, unless that is a recent large jump."""
        running = [trip.offset for trip in trips if trip.answer.state is not SyncState.NEVER]
        # The jump is measured from the servers' clocks. They are ahead of the board's time while they slew
        # back, and a return to the time that they still show needs no delay.
        if is_first:
            shown = median_low(running) if running else agreed
        else:
            shown = max(0.0, median_low(running or [0.0]))
        seconds = agreed - shown
        # A jump from before this reference started is no correction of its machine's boot time.
        is_booting = now.monotonic < BOOT_SECONDS and not is_first and self._jump is None
        if seconds > (BOOT_JUMP_SECONDS_MAX if is_booting else LARGE_JUMP_SECONDS):
            if self._jump is None or abs(seconds - self._jump.seconds) > LARGE_JUMP_SECONDS:
                self._jump = _Jump(seconds, now.monotonic)
            if (left := self._jump.seen_at + self.jump_delay - now.monotonic) > 0:
                self._log(
                    "date jump",
                    f"The clocks of most machines have jumped {seconds / 86_400:.0f} days ahead. If that is "
                    f"wrong, correct them. The board's time will follow them in {left / 60:.0f} min.",
                )
                return shown if is_first else 0.0
        self._jump = None
        return agreed

    def _agreed_offset(self, trips: list[_RoundTrip]) -> float | None:
        """Return the seconds to add to the board's time, or None if too few of this round's clocks agree."""
        agreed = largest_agreeing_group([trip.machine_offset for trip in trips])
        return median(agreed) if 2 * len(agreed) > self._expected else None

    def _first_offset(self, trips: list[_RoundTrip]) -> float | None:
        """Like `_agreed_offset`, while the board's time is not set. Servers that already have one count first."""
        running = largest_agreeing_group(
            [trip.offset for trip in trips if trip.answer.state is not SyncState.NEVER]
        )
        if len(running) > 1:  # a single server may be wrong
            return median(running)
        if (agreed := self._agreed_offset(trips)) is not None:
            return agreed
        machines = [trip.machine_offset for trip in trips]
        # The median of all machines lies between these, whatever the clocks of the missing ones show.
        missing = self._expected - len(machines)
        low, high = median_low(machines + missing * [-inf]), median_high(machines + missing * [inf])
        if high - low > FIRST_TIME_ERROR_SECONDS_MAX:
            return None
        own = median(largest_agreeing_group([0.0, *machines]))
        return own if abs(own - low) <= FIRST_TIME_ERROR_SECONDS_MAX else low

    def _record_result(self, name: str, standing: RoundResult, offset: float = 0.0) -> None:
        """Record this round's verdict on a server's clock, such as "outlier", and log a change of verdict."""
        server = self._servers[name]
        previous, server.standing = server.standing, standing
        if previous is standing or (previous is None and standing is RoundResult.COUNTED):
            return
        messages = {
            RoundResult.COUNTED: "is synchronized again.",
            RoundResult.OUTLIER: f"is {format_duration(abs(offset), 3)} {'ahead of' if offset > 0 else 'behind'} "
            "the others. It is being corrected. Run an NTP client on its machine.",
            RoundResult.SLOW: "cannot be checked: the server answers too slowly. Check its CPU load and the network to it.",
            RoundResult.SILENT: "cannot be checked: the server does not answer.",
        }
        self._log(f"clock {standing.name} {name}", f"The clock of {name} {messages[standing]}")

    def rows(self, now: Instant) -> tuple[ClockRow, ...]:
        by_rank = sorted(self._servers.items(), key=lambda item: (item[1].rank, item[0]))
        return tuple(_row(name, server, now) for name, server in by_rank)

    def status(self, now: Instant) -> RoundsStatus:
        servers = self._servers.values()
        counted = [
            server.trip.offset for server in servers if server.trip and server.standing is RoundResult.COUNTED
        ]
        return RoundsStatus(
            rounds=self._rounds,
            early=self._early,
            refused=self._refused,
            standings={
                standing: sum(server.standing is standing for server in servers) for standing in RoundResult
            },
            spread=max(counted) - min(counted) if counted else None,
            correction=self.clock.target(now) - now.wall,
            left=self.clock.remaining_correction(now),
            state=self.clock.state(now),
        )


def _row(name: str, server: _ServerClock, now: Instant) -> ClockRow:
    trip = server.trip
    if trip is None:
        return ClockRow(name, server.rank, standing=server.standing)
    answer, age = trip.answer, now.monotonic - trip.at
    return ClockRow(
        name,
        server.rank,
        offset=trip.offset,
        error=trip.error,
        bound=answer.bound,
        left=answer.left,
        ppm=answer.ppm,
        trip=trip.received - trip.sent,
        age=age,
        state=SyncState.FREE
        if answer.state is SyncState.IN_STEP and age >= FREE_RUNNING_AFTER_SECONDS
        else answer.state,
        standing=server.standing,
        machine=trip.machine_offset,
    )
