"""Simulates the clocks of a whole board, where the true error of every timestamp is known.

The shipped code of the reference and the servers exchanges real messages, over a network with delays, jitter and loss.  Each
machine's clock drifts by up to 200 ppm, and is wrong by seconds or corrected by NTP.  The reference dies and comes back, servers
restart and stand still, a machine's clock is set wrong, one server lies, one is slow.

    python -m bulletin.simulation.clocks --seeds 0:200 --minutes 30
"""

import sys
from collections import Counter
from collections.abc import Iterator
from functools import partial
from random import Random

import attrs

from bulletin.core.clocks import FAR_OFF, CorrectedClock, Instant, LamportClock, State
from bulletin.core.log.membership import FoundingDocument, Seat
from bulletin.core.reference.coordinator import Coordinator
from bulletin.core.reference.registration import Record
from bulletin.core.server.outlets import Notices
from bulletin.core.server.reference import Formation, Timekeeping
from bulletin.core.wire import reference as wire
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.reference import Addressed, Adjustment, Probe, ProbeAnswer, ReferenceRequest
from bulletin.simulation.command_line import Parser, carry_out, seed_range, whole
from bulletin.simulation.time import SimulatedTime

PROGRAM = "python -m bulletin.simulation.clocks"
WALL = 1.7e9
SERVER_TICK = 0.1
REFERENCE_TICK = 1.0
STAMPS_EVERY = 0.2
GRACE = 10.0
"""Clocks need not agree for this many seconds after the start of a server or of the reference."""
MINUTES_MAX = 7 * 24 * 60
NTP_ERROR = 0.01
FAR = 0.15
"""Seconds that the board's time may be from true time if NTP corrects the clocks of most machines."""
SLOW = 0.2
"""The delay in seconds between the reference and a slow server, each way."""
SHARE_INSIDE = 0.999
DISAGREEMENT_ON_A_LAN = 0.010
ROUNDING = 2e-6


@attrs.frozen
class Link:
    """Delays between the reference and one server, in seconds."""

    there: float
    back: float
    jitter: float
    loss: float

    def delay(self, rng: Random, *, there: bool) -> float | None:
        """Seconds that the next message takes in a direction, or None: it is lost."""
        if rng.random() < self.loss:
            return None
        return (self.there if there else self.back) + rng.expovariate(1.0 / self.jitter)


class Machine:
    """A machine's clocks: a monotonic one that drifts, and a wall clock that people set.

    :param ntp: whether the wall clock does not drift.
    """

    def __init__(self, time: SimulatedTime, rng: Random, offset: float, ppm: float, *, ntp: bool) -> None:
        self._time = time
        self._ntp = ntp
        self._rate = 1.0 + ppm * 1e-6
        self._booted = rng.uniform(10.0, 1e5)
        self.offset = offset

    @property
    def now(self) -> Instant:
        """The times of both clocks."""
        elapsed = self._time.now * self._rate
        return Instant(
            self._booted + elapsed, WALL + (self._time.now if self._ntp else elapsed) + self.offset
        )


class Server:
    """One server's clock, with the shipped code that corrects it."""

    honest = True

    def __init__(self, world: "World", number: int, machine: Machine, link: Link) -> None:
        self.world = world
        self.name = f"s{number}"
        self.member = bytes([number]) * 16
        self.machine = machine
        self.link = link
        self.life = 0
        self.started_at = 0.0
        self.paused_until = 0.0
        self.start()

    def start(self) -> None:
        """Start the process."""
        now = self.machine.now
        self.life += 1
        self.started_at = self.world.time.now
        self.clock = CorrectedClock(now)
        self.lamport = LamportClock()
        notices = Notices()
        self.keeping = Timekeeping(self.name, self.clock, notices, now)
        self.formation = Formation(
            self.name, f"tcp://{self.name}:1", self.member, 3, self.world.document, notices
        )
        self.adjusted_at = 0.0
        self.shown: float | None = None
        self.world.time.after(0.0, partial(self.tick, self.life))
        self.world.time.after(self.world.rng.random(), partial(self.stamp, self.life))

    def tick(self, life: int) -> None:
        """Do the regular work of the process."""
        if life != self.life:
            return
        time = self.world.time
        if time.now >= self.paused_until:
            now = self.machine.now
            request = self.formation.tick(now)
            if request is not None:
                self.send(self.formation.address(request, self.lamport.tick(), self.clock.read(now)))
            asked = self.keeping.tick(now, heard_at=self.formation.heard_at, beats=self.formation.beats)
            if asked is not None:
                self.ask(asked)
            if self.keeping.settled:
                self.clock.fix()
        time.after(SERVER_TICK, lambda: self.tick(life))

    def ask(self, request: ReferenceRequest) -> None:
        """Ask the reference something."""
        now = self.machine.now
        self.send(Addressed(request, Dialect.SERVICE, self.lamport.tick(), self.clock.read(now)))

    def send(self, request: Addressed) -> None:
        """Send the reference a message."""
        self.world.to_reference(self, wire.encode(request))

    def receive(self, frame: bytes, life: int) -> None:
        """Handle a message of the reference."""
        if life != self.life:
            return
        time = self.world.time
        if time.now < self.paused_until:
            time.after(self.paused_until - time.now, lambda: self.receive(frame, life))
            return
        reply = wire.decode_reply(frame)
        match reply.body:
            case Probe():
                self.ask(self.answer(self.keeping.probed(reply.body, self.machine.now)))
            case Adjustment():
                self.adjust(reply.body)
            case _:
                self.formation.receive(reply, self.machine.now)

    def answer(self, answer: ProbeAnswer) -> ProbeAnswer:
        """This server's answer to a probe: the truth."""
        return answer

    def adjust(self, adjustment: Adjustment) -> None:
        """Carry out an adjustment."""
        now = self.machine.now
        before = self.clock.read(now)
        self.keeping.adjusted(adjustment, now)
        jump = self.clock.read(now) - before
        assert self.shown is None or jump == 0.0 or jump > FAR_OFF, f"{self.name} jumped by {jump} s"
        self.adjusted_at = self.world.time.now

    def stamp(self, life: int) -> None:
        """Accept a post, and check its timestamp."""
        if life != self.life:
            return
        world = self.world
        if world.time.now >= self.paused_until and self.keeping.settled:
            world.exchange(self)
            self.look()
        world.time.after(world.rng.expovariate(1 / STAMPS_EVERY), lambda: self.stamp(life))

    def look(self) -> None:
        """Check the clock against the true time."""
        world, now = self.world, self.machine.now
        time, bound = self.clock.read(now), self.clock.bound(now)
        assert self.shown is None or time >= self.shown, f"{self.name} ran backwards"
        self.shown = time
        board = world.board_time()
        if board is None:
            return
        if bound is None:
            world.counts["never synchronised"] += 1
            return
        off = board - WALL - world.time.now
        assert not world.follows_ntp or abs(off) <= FAR, f"the board's time is {off} s off"
        world.counts["stamps"] += 1
        error = abs(time - board)
        if self.adjusted_at < world.lost_at:
            world.counts["by a time that was lost"] += 1
        elif error > bound + ROUNDING:
            world.counts["outside"] += 1
            world.worst = max(world.worst, error - bound)


class Liar(Server):
    """A server that sends a wrong time to the reference."""

    honest = False
    lie = 3600.0

    def answer(self, answer: ProbeAnswer) -> ProbeAnswer:
        """This server's answer to a probe: a lie."""
        time = self.machine.now.wall + self.lie
        return attrs.evolve(answer, time=time, bound=0.0, state=State.IN_STEP, machine=time)

    def look(self) -> None:
        """Do not check its timestamps."""


@attrs.frozen
class Options:
    """A run.

    :param seconds: how long.
    :param lan: whether the network is fast.
    """

    seconds: float
    lan: bool
    lies: tuple[float, ...]
    slow: bool
    outages: bool
    ntp: bool


class World:
    """A reference and its servers.

    :param seed: decides all that happens.
    :param seconds: for how long.
    """

    def __init__(self, seed: int, seconds: float) -> None:
        self.rng = rng = Random(seed)
        self.time = SimulatedTime()
        self.counts: Counter[str] = Counter()
        self.worst = 0.0
        self.disagreement = 0.0
        self.options = Options(
            seconds,
            lan=rng.random() < 0.6,
            lies=tuple(rng.choice([3600.0, -3600.0, 0.05, -0.09, 1e9]) for _ in range(rng.choice([0, 0, 1]))),
            slow=rng.random() < 0.3,
            outages=rng.random() < 0.7,
            ntp=rng.random() < 0.5,
        )
        self.machine = self._machine()
        self.record = Record()
        good = rng.choice([3, 3, 4])
        total = good + len(self.options.lies) + self.options.slow
        self.document = FoundingDocument(
            b"c" * 16,
            tuple(Seat(bytes([n]) * 16, f"s{n}", f"tcp://s{n}:1", n) for n in range(1, total + 1)),
        )
        self.coordinator: Coordinator | None = None
        self.board: CorrectedClock | None = None
        self.reference_started_at = 0.0
        self.lost_at = 0.0
        """When a reference began with a time of its own, since at most one honest server still knew the board's time."""
        self.servers = [Server(self, n, self._machine(), self._link()) for n in range(1, good + 1)]
        for lie in self.options.lies:
            liar = Liar(self, len(self.servers) + 1, self._machine(), self._link())
            liar.lie = lie
            self.servers.append(liar)
        if self.options.slow:
            slow = Link(SLOW, SLOW, 0.01, 0.0)
            self.servers.append(Server(self, len(self.servers) + 1, self._machine(), slow))
        self.set_by_people = rng.choice([self.machine, *(server.machine for server in self.servers)])
        wrong = len(self.options.lies) + any(server.machine is self.set_by_people for server in self.servers)
        self.follows_ntp = self.options.ntp and 2 * wrong < len(self.servers)
        self.by_route = {server.name.encode(): server for server in self.servers}
        self.start_reference()
        self._plan_faults()
        self._compare()

    def _machine(self) -> Machine:
        rng, ntp = self.rng, self.options.ntp
        offsets = [0.0, rng.gauss(0, 0.02), rng.uniform(-5, 5)]
        offset = rng.uniform(-NTP_ERROR, NTP_ERROR) if ntp else rng.choice(offsets)
        return Machine(self.time, rng, offset, rng.uniform(-200, 200), ntp=ntp)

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
        self.set_by_people.offset += self.rng.choice([-3600.0, 3600.0, 1.0])

    # The reference

    def start_reference(self) -> None:
        """Start a process of the reference."""
        self.reference_started_at = self.time.now
        self.coordinator = Coordinator(self.record, LamportClock(), self.rng, self.machine.now)
        self._reference_tick(self.coordinator)

    def _reference_tick(self, life: Coordinator) -> None:
        if life is not self.coordinator:
            return
        life.tick(self.machine.now)
        self._reference_turn(life)
        self.time.after(REFERENCE_TICK, lambda: self._reference_tick(life))

    def to_reference(self, server: Server, frame: bytes) -> None:
        """Send a message to the reference."""
        delay = server.link.delay(self.rng, there=False)
        if delay is None:
            return

        def arrive() -> None:
            life = self.coordinator
            if life is not None:
                life.receive((server.name.encode(),), [frame], self.machine.now)
                self._reference_turn(life)

        self.time.after(delay, arrive)

    def _reference_turn(self, life: Coordinator) -> None:
        ready = life.ready(self.machine.now)
        if ready.record is not None:
            self.record = ready.record
        for route, frame in ready.replies:
            server = self.by_route[route[0]]
            delay = server.link.delay(self.rng, there=True)
            if delay is not None:
                self.time.after(delay, partial(server.receive, frame, server.life))
        clock = life.rounds.clock
        if life is self.coordinator and clock.steps and self.board is not clock:
            self.board = clock
            settled = {row.name for row in life.rounds.rows(self.machine.now) if row.state is not State.NEVER}
            if sum(server.honest and server.name in settled for server in self.servers) < 2:
                # From here on, the board's time may be that of one machine, whose clock people may have set.
                self.lost_at = self.time.now
                self.counts["a time of its own"] += 1

    def board_time(self) -> float | None:
        """The time of the reference's corrected clock, which goes on while the reference is away."""
        return None if self.board is None else self.board.goal(self.machine.now)

    def exchange(self, server: Server) -> None:
        """Count the two messages of a post."""
        server.keeping.exchanged(2)

    # Agreement

    def _compare(self) -> None:
        """Measure the disagreement of the clocks that have been in step for a while."""
        self.time.after(0.5, self._compare)
        quiet = self.time.now - GRACE
        if self.coordinator is None or self.reference_started_at > quiet:
            return
        readings = [
            server.clock.read(server.machine.now)
            for server in self.servers
            if server.honest
            and server.link.there < SLOW
            and max(server.started_at, server.paused_until) < quiet
            and server.clock.state(server.machine.now) is State.IN_STEP
            and abs(server.clock.left(server.machine.now)) < ROUNDING
        ]
        if len(readings) > 1:
            self.counts["compared"] += 1
            self.disagreement = max(self.disagreement, max(readings) - min(readings))

    def run(self) -> None:
        """Run to the end; raises ``AssertionError`` if a promise is broken."""
        self.time.run_until(self.options.seconds)
        assert self.counts["stamps"] > 0, "nothing was stamped"
        assert self.inside >= SHARE_INSIDE, f"only {self.inside:.5f} of the times were within their bounds"
        if self.options.lan:
            assert self.disagreement <= DISAGREEMENT_ON_A_LAN, (
                f"the clocks are {self.disagreement:.4f} s apart"
            )

    @property
    def inside(self) -> float:
        """The share of timestamps that were within their error bounds."""
        return 1.0 - self.counts["outside"] / max(1, self.counts["stamps"])


def campaign(seeds: range, seconds: float) -> Iterator[World]:
    """Run the seeds; an error names the one that failed."""
    for seed in seeds:
        world = World(seed, seconds)
        try:
            world.run()
        except AssertionError as error:
            again = f"{PROGRAM} --seeds {seed}:{seed + 1} --minutes {seconds / 60:g}"
            raise AssertionError(f"seed {seed}: {error}; {world.options}\nrun it again: {again}") from error
        yield world


def main(words: list[str] | None = None) -> int:
    """Run the command.  Exit status: 0 all promises held, 1 one did not, 2 a mistake on the command line.

    :param words: the arguments; None: those of this process.
    """
    parser = Parser(PROGRAM, __doc__)
    parser.add_argument("--seeds", type=seed_range, default=range(20), metavar="FIRST:AFTER", help="0:20")
    parser.add_argument("--minutes", type=whole(1, MINUTES_MAX), default=10, help="each run's (10)")
    arguments = parser.parse_args(words)
    if not __debug__:
        print("The simulation checks by assertions. Run Python without -O.", file=sys.stderr)
        return 2
    counts: Counter[str] = Counter()
    worst = disagreement = 0.0
    try:
        for world in campaign(arguments.seeds, 60 * arguments.minutes):
            counts += world.counts
            worst = max(worst, world.worst)
            if world.options.lan:
                disagreement = max(disagreement, world.disagreement)
    except AssertionError as error:
        print(error)
        return 1
    inside = 1 - counts["outside"] / max(1, counts["stamps"])
    print(f"{len(arguments.seeds)} runs of {arguments.minutes:g} minutes: {dict(counts)}")
    print(f"within their bound: {100 * inside:.4f} %; the worst was {1000 * worst:.3f} ms outside")
    print(f"largest disagreement of clocks in step on a fast network: {1000 * disagreement:.3f} ms")
    return 0


if __name__ == "__main__":
    sys.exit(carry_out(main))
