"""Simulates clock synchronization across a cluster, where the true error of every timestamp is known.

The production code of the reference and the servers exchanges real messages over a network with delay, jitter
and loss. Each machine's clock drifts by up to 200 ppm, and is either off by seconds or disciplined by NTP.
The reference crashes and returns, servers restart and pause, a wall clock is set wrong, one server lies, and
one is slow.

    python -m tests.equipment.simulation.clocks --seeds 0:200 --minutes 30
"""

import sys
from collections import Counter
from collections.abc import Iterator
from functools import partial
from random import Random

import attrs

from bulletin.core.clocks import STEP_THRESHOLD_SECONDS, CorrectedClock, Instant, LamportClock, SyncState
from bulletin.core.log.membership import BootstrapDocument, Member
from bulletin.core.reference.coordinator import Coordinator
from bulletin.core.reference.registration import ReferenceRecord
from bulletin.core.server.cluster.bootstrap import Bootstrap
from bulletin.core.server.cluster.clock_sync import ClockSync
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.wire import reference as wire
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.reference import Adjustment, Probe, ProbeAnswer, ReferenceMessage, ReferenceRequest
from tests.equipment.simulation.cli_support import Parser, integer, run_main, seed_range
from tests.equipment.simulation.time import SimulatedTime

PROGRAM = "python -m tests.equipment.simulation.clocks"
START_WALL_TIME = 1.7e9
SERVER_TICK_SECONDS = 0.1
REFERENCE_TICK_SECONDS = 1.0
STAMP_INTERVAL_SECONDS = 0.2
GRACE_SECONDS = 10.0
"""Clocks may disagree for this long after a server or the reference starts."""
MINUTES_MAX = 7 * 24 * 60
NTP_ERROR_SECONDS = 0.01
OFFSET_MAX_SECONDS = 0.15
"""How far the cluster's agreed time may be from true time when most machines run NTP."""
SLOW_DELAY_SECONDS = 0.2
"""The one-way delay between the reference and a slow server."""
SHARE_INSIDE = 0.999
LAN_SPREAD_MAX_SECONDS = 0.010
ROUNDING_SECONDS = 2e-6


@attrs.frozen
class Link:
    """The link between the reference and one server. Delays are in seconds."""

    to_server: float
    to_reference: float
    jitter: float
    loss: float

    def delay(self, rng: Random, *, to_server: bool) -> float | None:
        """Return the delay of the next message in one direction, or None if it is lost."""
        if rng.random() < self.loss:
            return None
        return (self.to_server if to_server else self.to_reference) + rng.expovariate(1.0 / self.jitter)


class MachineClocks:
    """The two clocks of a machine: a drifting monotonic clock, and a wall clock that can be set.

    :param ntp: whether NTP keeps the wall clock from drifting.
    """

    def __init__(self, time: SimulatedTime, rng: Random, offset: float, ppm: float, *, ntp: bool) -> None:
        self._time = time
        self._ntp = ntp
        self._rate = 1.0 + ppm * 1e-6
        self._booted = rng.uniform(10.0, 1e5)
        self.offset = offset

    @property
    def now(self) -> Instant:
        elapsed = self._time.now * self._rate
        return Instant(
            self._booted + elapsed, START_WALL_TIME + (self._time.now if self._ntp else elapsed) + self.offset
        )


class ClockServer:
    """One server's clock, with the production code that corrects it."""

    honest = True

    def __init__(self, cluster: ClockCluster, number: int, machine: MachineClocks, link: Link) -> None:
        self.cluster = cluster
        self.name = f"s{number}"
        self.member = bytes([number]) * 16
        self.machine = machine
        self.link = link
        self.incarnation = 0
        self.started_at = 0.0
        self.paused_until = 0.0
        self.start()

    def start(self) -> None:
        now = self.machine.now
        self.incarnation += 1
        self.started_at = self.cluster.time.now
        self.clock = CorrectedClock(now)
        self.lamport = LamportClock()
        notices = Notices()
        self.timekeeping = ClockSync(self.name, self.clock, notices, now)
        self.bootstrap = Bootstrap(
            self.name, f"tcp://{self.name}:1", self.member, 3, self.cluster.document, notices
        )
        self.adjusted_at = 0.0
        self.last_timestamp: float | None = None
        self.cluster.time.after(0.0, partial(self.tick, self.incarnation))
        self.cluster.time.after(self.cluster.rng.random(), partial(self.stamp, self.incarnation))

    def tick(self, incarnation: int) -> None:
        if incarnation != self.incarnation:
            return
        time = self.cluster.time
        if time.now >= self.paused_until:
            now = self.machine.now
            request = self.bootstrap.tick(now)
            if request is not None:
                self.send(self.bootstrap.wrap(request, self.lamport.tick(), self.clock.read(now)))
            sync_request = self.timekeeping.tick(
                now, heard_at=self.bootstrap.heard_at, is_recognized=self.bootstrap.is_recognized
            )
            if sync_request is not None:
                self.ask(sync_request)
            if self.timekeeping.is_settled:
                self.clock.mark_in_use()
        time.after(SERVER_TICK_SECONDS, lambda: self.tick(incarnation))

    def ask(self, request: ReferenceRequest) -> None:
        now = self.machine.now
        self.send(ReferenceMessage(request, Dialect.SERVICE, self.lamport.tick(), self.clock.read(now)))

    def send(self, request: ReferenceMessage) -> None:
        self.cluster.to_reference(self, wire.encode(request))

    def receive(self, frame: bytes, incarnation: int) -> None:
        if incarnation != self.incarnation:
            return
        time = self.cluster.time
        if time.now < self.paused_until:
            time.after(self.paused_until - time.now, lambda: self.receive(frame, incarnation))
            return
        reply = wire.decode_reply(frame)
        match reply.body:
            case Probe():
                self.ask(self.answer(self.timekeeping.answer_probe(reply.body, self.machine.now)))
            case Adjustment():
                self.adjust(reply.body)
            case _:
                self.bootstrap.receive(reply, self.machine.now)

    def answer(self, answer: ProbeAnswer) -> ProbeAnswer:
        """Return the reply to send when the reference asks for this server's time.

        An honest server returns ``answer`` unchanged; :class:`LyingServer` overrides this.
        """
        return answer

    def adjust(self, adjustment: Adjustment) -> None:
        now = self.machine.now
        before = self.clock.read(now)
        self.timekeeping.apply_adjustment(adjustment, now)
        jump = self.clock.read(now) - before
        assert self.last_timestamp is None or jump == 0.0 or jump > STEP_THRESHOLD_SECONDS, (
            f"{self.name} jumped by {jump} s"
        )
        self.adjusted_at = self.cluster.time.now

    def stamp(self, incarnation: int) -> None:
        """Simulate accepting a post, and check its timestamp."""
        if incarnation != self.incarnation:
            return
        cluster = self.cluster
        if cluster.time.now >= self.paused_until and self.timekeeping.is_settled:
            cluster.exchange(self)
            self.check_timestamp()
        cluster.time.after(
            cluster.rng.expovariate(1 / STAMP_INTERVAL_SECONDS), lambda: self.stamp(incarnation)
        )

    def check_timestamp(self) -> None:
        """Check that the clock never runs backwards, and count readings that exceed its error bound.

        The error is measured from the cluster's agreed time. With NTP, that time must also be near true time.
        """
        cluster, now = self.cluster, self.machine.now
        time, bound = self.clock.read(now), self.clock.error_bound(now)
        assert self.last_timestamp is None or time >= self.last_timestamp, (
            f"the clock of {self.name} ran backwards"
        )
        self.last_timestamp = time
        board = cluster.board_time()
        if board is None:
            return
        if bound is None:
            cluster.counts["never synchronised"] += 1
            return
        off = board - START_WALL_TIME - cluster.time.now
        assert not cluster.follows_ntp or abs(off) <= OFFSET_MAX_SECONDS, f"the board's time is {off} s off"
        cluster.counts["stamps"] += 1
        error = abs(time - board)
        if self.adjusted_at < cluster.lost_at:
            cluster.counts["by a time that was lost"] += 1
        elif error > bound + ROUNDING_SECONDS:
            cluster.counts["outside"] += 1
            cluster.worst = max(cluster.worst, error - bound)


class LyingServer(ClockServer):
    """A server that reports a wrong time to the reference."""

    honest = False
    lie = 3600.0

    def answer(self, answer: ProbeAnswer) -> ProbeAnswer:
        """Replace the answer with a wrong time and a zero error bound."""
        time = self.machine.now.wall + self.lie
        return attrs.evolve(answer, time=time, bound=0.0, state=SyncState.IN_STEP, machine=time)

    def check_timestamp(self) -> None:
        """Skip the check, since a lying server's timestamps are not expected to be right."""


@attrs.frozen
class ClockOptions:
    """The parameters of a clock simulation.

    :param seconds: the simulated duration.
    :param lan: whether the network is fast.
    """

    seconds: float
    lan: bool
    lies: tuple[float, ...]
    slow: bool
    outages: bool
    ntp: bool


class ClockCluster:
    """One run of the clock simulation: a reference and its servers.

    :param seed: determines every random choice.
    :param seconds: the simulated duration.
    """

    def __init__(self, seed: int, seconds: float) -> None:
        self.rng = rng = Random(seed)
        self.time = SimulatedTime()
        self.counts: Counter[str] = Counter()
        self.worst = 0.0
        self.disagreement = 0.0
        self.options = ClockOptions(
            seconds,
            lan=rng.random() < 0.6,
            lies=tuple(rng.choice([3600.0, -3600.0, 0.05, -0.09, 1e9]) for _ in range(rng.choice([0, 0, 1]))),
            slow=rng.random() < 0.3,
            outages=rng.random() < 0.7,
            ntp=rng.random() < 0.5,
        )
        self.machine = self._machine()
        self.record = ReferenceRecord()
        good = rng.choice([3, 3, 4])
        total = good + len(self.options.lies) + self.options.slow
        self.document = BootstrapDocument(
            b"c" * 16,
            tuple(Member(bytes([n]) * 16, f"s{n}", f"tcp://s{n}:1", n) for n in range(1, total + 1)),
        )
        self.coordinator: Coordinator | None = None
        self.board: CorrectedClock | None = None
        self.reference_started_at = 0.0
        self.lost_at = 0.0
        """When the reference last restarted and could not recover the cluster's agreed time from the servers.

        This happens if fewer than two honest servers still have a synchronized clock.
        """
        self.servers = [ClockServer(self, n, self._machine(), self._link()) for n in range(1, good + 1)]
        for lie in self.options.lies:
            liar = LyingServer(self, len(self.servers) + 1, self._machine(), self._link())
            liar.lie = lie
            self.servers.append(liar)
        if self.options.slow:
            slow = Link(SLOW_DELAY_SECONDS, SLOW_DELAY_SECONDS, 0.01, 0.0)
            self.servers.append(ClockServer(self, len(self.servers) + 1, self._machine(), slow))
        self.misconfigured_machine = rng.choice([self.machine, *(server.machine for server in self.servers)])
        wrong = len(self.options.lies) + any(
            server.machine is self.misconfigured_machine for server in self.servers
        )
        self.follows_ntp = self.options.ntp and 2 * wrong < len(self.servers)
        self.by_route = {server.name.encode(): server for server in self.servers}
        self.start_reference()
        self._plan_faults()
        self._compare()

    def _machine(self) -> MachineClocks:
        rng, ntp = self.rng, self.options.ntp
        offsets = [0.0, rng.gauss(0, 0.02), rng.uniform(-5, 5)]
        offset = rng.uniform(-NTP_ERROR_SECONDS, NTP_ERROR_SECONDS) if ntp else rng.choice(offsets)
        return MachineClocks(self.time, rng, offset, rng.uniform(-200, 200), ntp=ntp)

    def _link(self) -> Link:
        rng = self.rng
        if self.options.lan:
            return Link(rng.uniform(1e-4, 5e-4), rng.uniform(1e-4, 5e-4), 3e-4, rng.choice([0.0, 0.02]))
        return Link(rng.uniform(1e-3, 0.06), rng.uniform(1e-3, 0.06), 5e-3, rng.choice([0.0, 0.05]))

    # Faults

    def _plan_faults(self) -> None:
        rng, at = self.rng, 30.0
        while self.options.outages and at < self.options.seconds:
            self.time.after(
                at, rng.choice([self._outage, self._restart, self._pause, self._set_a_wall_clock])
            )
            at += rng.expovariate(1 / 45.0)

    def _outage(self) -> None:
        if self.coordinator is not None:
            self.counts["outages"] += 1
            self.coordinator = None
            down = self.rng.choice([0.5, 5.0, self.rng.uniform(30, 240)])
            self.time.after(down, self.start_reference)

    def _restart(self) -> None:
        self.counts["restarts"] += 1
        self.rng.choice(self.servers).start()

    def _pause(self) -> None:
        self.counts["pauses"] += 1
        server = self.rng.choice(self.servers)
        server.paused_until = self.time.now + self.rng.choice([0.1, 1.0, 20.0])

    def _set_a_wall_clock(self) -> None:
        self.counts["wall clocks set"] += 1
        self.misconfigured_machine.offset += self.rng.choice([-3600.0, 3600.0, 1.0])

    # The reference

    def start_reference(self) -> None:
        self.reference_started_at = self.time.now
        self.coordinator = Coordinator(self.record, LamportClock(), self.rng, self.machine.now)
        self._reference_tick(self.coordinator)

    def _reference_tick(self, coordinator: Coordinator) -> None:
        if coordinator is not self.coordinator:
            return
        coordinator.tick(self.machine.now)
        self._reference_turn(coordinator)
        self.time.after(REFERENCE_TICK_SECONDS, lambda: self._reference_tick(coordinator))

    def to_reference(self, server: ClockServer, frame: bytes) -> None:
        delay = server.link.delay(self.rng, to_server=False)
        if delay is None:
            return

        def arrive() -> None:
            coordinator = self.coordinator
            if coordinator is not None:
                coordinator.receive((server.name.encode(),), [frame], self.machine.now)
                self._reference_turn(coordinator)

        self.time.after(delay, arrive)

    def _reference_turn(self, coordinator: Coordinator) -> None:
        ready = coordinator.ready(self.machine.now)
        if ready.record is not None:
            self.record = ready.record
        for route, frame in ready.replies:
            server = self.by_route[route[0]]
            delay = server.link.delay(self.rng, to_server=True)
            if delay is not None:
                self.time.after(delay, partial(server.receive, frame, server.incarnation))
        clock = coordinator.rounds.clock
        if coordinator is self.coordinator and clock.steps and self.board is not clock:
            self.board = clock
            settled = {
                row.name
                for row in coordinator.rounds.rows(self.machine.now)
                if row.state is not SyncState.NEVER
            }
            if sum(server.honest and server.name in settled for server in self.servers) < 2:
                # From now on, the board's time may follow a single machine, whose clock may be set wrong.
                self.lost_at = self.time.now
                self.counts["a time of its own"] += 1

    def board_time(self) -> float | None:
        """Return the cluster's agreed time, or None if the reference has not established one yet.

        This time keeps advancing while the reference is down.
        """
        return None if self.board is None else self.board.target(self.machine.now)

    def exchange(self, server: ClockServer) -> None:
        """Count two messages for the server, as if it had received a post and replied to it."""
        server.timekeeping.count_messages(2)

    # Agreement

    def _compare(self) -> None:
        """Record the largest difference between the clocks of honest, synchronized servers, twice a second.

        Servers that are slow, or that started or resumed within ``GRACE_SECONDS``, are left out.
        """
        self.time.after(0.5, self._compare)
        quiet = self.time.now - GRACE_SECONDS
        if self.coordinator is None or self.reference_started_at > quiet:
            return
        readings = [
            server.clock.read(server.machine.now)
            for server in self.servers
            if server.honest
            and server.link.to_server < SLOW_DELAY_SECONDS
            and max(server.started_at, server.paused_until) < quiet
            and server.clock.state(server.machine.now) is SyncState.IN_STEP
            and abs(server.clock.remaining_correction(server.machine.now)) < ROUNDING_SECONDS
        ]
        if len(readings) > 1:
            self.counts["compared"] += 1
            self.disagreement = max(self.disagreement, max(readings) - min(readings))

    def run(self) -> None:
        """Run to the end, and raise ``AssertionError`` if an invariant is violated."""
        self.time.run_until(self.options.seconds)
        assert self.counts["stamps"] > 0, "no timestamp was issued"
        assert self.share_inside >= SHARE_INSIDE, (
            f"only {self.share_inside:.5f} of the timestamps were within their error bounds"
        )
        if self.options.lan:
            assert self.disagreement <= LAN_SPREAD_MAX_SECONDS, (
                f"the clocks are {self.disagreement:.4f} s apart"
            )

    @property
    def share_inside(self) -> float:
        """The share of timestamps that were within their error bounds."""
        return 1.0 - self.counts["outside"] / max(1, self.counts["stamps"])


def campaign(seeds: range, seconds: float) -> Iterator[ClockCluster]:
    """Run one simulation per seed, and yield each when it has finished.

    :raises AssertionError: a run violated an invariant. The message says how to reproduce it.
    """
    for seed in seeds:
        cluster = ClockCluster(seed, seconds)
        try:
            cluster.run()
        except AssertionError as error:
            command = f"{PROGRAM} --seeds {seed}:{seed + 1} --minutes {seconds / 60:g}"
            raise AssertionError(
                f"seed {seed}: {error}; {cluster.options}\nto reproduce: {command}"
            ) from error
        yield cluster


def main(argv: list[str] | None = None) -> int:
    """Run the command. Return 0 if all invariants held, 1 on a violation, and 2 on a usage error.

    :param argv: the arguments, or None for those of this process.
    """
    parser = Parser(PROGRAM, __doc__)
    parser.add_argument(
        "--seeds", type=seed_range, default=range(20), metavar="FIRST:AFTER", help="range of seeds (0:20)"
    )
    parser.add_argument(
        "--minutes", type=integer(1, MINUTES_MAX), default=10, help="simulated minutes per run (10)"
    )
    arguments = parser.parse_args(argv)
    if not __debug__:
        print("The simulation relies on assertions. Run Python without -O.", file=sys.stderr)
        return 2
    counts: Counter[str] = Counter()
    worst = disagreement = 0.0
    try:
        for cluster in campaign(arguments.seeds, 60 * arguments.minutes):
            counts += cluster.counts
            worst = max(worst, cluster.worst)
            if cluster.options.lan:
                disagreement = max(disagreement, cluster.disagreement)
    except AssertionError as error:
        print(error)
        return 1
    share_inside = 1 - counts["outside"] / max(1, counts["stamps"])
    print(f"{len(arguments.seeds)} runs of {arguments.minutes:g} minutes: {dict(counts)}")
    print(
        f"timestamps within their error bound: {100 * share_inside:.4f} %; the worst was {1000 * worst:.3f} ms outside"
    )
    print(f"largest spread of synchronized clocks on a fast network: {1000 * disagreement:.3f} ms")
    return 0


if __name__ == "__main__":
    sys.exit(run_main(main))
