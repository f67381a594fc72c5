"""Tests that the board's time follows the machines' wall clocks when people or NTP clients set them."""

from random import Random

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import CorrectedClock, Instant, RoundResult
from bulletin.core.reference.clock_sync import ClockRounds, Participant
from bulletin.core.server.cluster.clock_sync import ClockSync
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.wire.reference import Probe

WALL = 1.7e9
TRIP = 0.0002
MINUTE = 60.0
HOUR = 60 * MINUTE
DAY = 24 * HOUR
MONTH = 30 * DAY


class Machine:
    """A machine whose monotonic clock drifts, and whose wall clock is ``ahead`` seconds ahead of true time.

    :param ppm: the drift of the monotonic clock.
    """

    def __init__(self, world, ppm=0.0, ahead=0.0):
        self.world = world
        self.rate = 1.0 + ppm * 1e-6
        self.ahead = ahead
        self.booted_at = -1000.0

    @property
    def now(self):
        uptime = self.world.seconds * self.rate - self.booted_at
        return Instant(uptime, WALL + self.world.seconds + self.ahead)


class Server:
    def __init__(self, name, machine):
        self.name, self.machine = name, machine
        self.start()

    def start(self):
        now = self.machine.now
        self.clock = CorrectedClock(now)
        self.clock_sync = ClockSync(self.name, self.clock, Notices(), now)
        self.last_reading = None

    def check_clock(self, board_time):
        """Read the clock as if to stamp a post, and assert that it is monotonic and within its error bound."""
        if self.clock_sync.is_settled:
            self.clock.mark_in_use()
            now = self.machine.now
            time = self.clock.read(now)
            assert self.last_reading is None or time >= self.last_reading, f"{self.name} ran backwards"
            self.last_reading = time
            bound = self.clock.error_bound(now)
            assert bound is None or abs(time - board_time) <= bound + 2e-6, (
                f"{self.name}: {time - board_time} > {bound}"
            )


class MachinesCase(SynchronousTestCase):
    """Base class for tests with one server per argument of ``run_on``. The reference runs on the first machine."""

    def run_on(self, *machines):
        self.servers = [Server(f"s{number}", machine) for number, machine in enumerate(machines, 1)]
        self.away = set()
        self.start_reference()

    def setUp(self):
        self.seconds = 0.0
        self.random = Random(1)

    def start_reference(self):
        self.rounds = ClockRounds(self.random, lambda *_: None, self.servers[0].machine.now)

    def hold_round(self):
        alive = [server for server in self.servers if server not in self.away]
        by_route = {(server.name.encode(),): server for server in alive}
        for route, server in by_route.items():
            self.rounds.set_route(server.name, route)
        participants = [Participant(server.name, rank, True) for rank, server in enumerate(alive, 1)]
        reference = self.servers[0].machine
        self.rounds.tick(participants, len(self.servers), reference.now)
        while out := self.rounds.drain_outbox(reference.now):
            for route, message in out:
                server = by_route[route]
                if isinstance(message, Probe):
                    self.seconds += TRIP / 2
                    answer = server.clock_sync.answer_probe(message, server.machine.now)
                    self.seconds += TRIP / 2
                    self.rounds.handle_answer(answer, route, reference.now)
                else:
                    server.clock_sync.apply_adjustment(message, server.machine.now)

    def advance(self, seconds, step=2.0):
        until = self.seconds + seconds
        while self.seconds < until:
            self.seconds += step
            self.hold_round()
            for server in self.servers:
                server.check_clock(self.rounds.clock.target(self.servers[0].machine.now))

    def offsets(self):
        """Return each server's offset from true time."""
        return [server.clock.read(server.machine.now) - WALL - self.seconds for server in self.servers]

    def assert_offsets(self, *seconds, delta=0.01):
        for offset, expected in zip(self.offsets(), seconds, strict=True):
            self.assertLess(abs(offset - expected), delta)


class OneMachineTests(MachinesCase):
    def setUp(self):
        super().setUp()
        self.machine = Machine(self, ppm=-100.0)
        self.run_on(*3 * [self.machine])

    def test_board_time_stays_accurate_for_days_despite_drift(self):
        """A typical clock drifts by seconds a day, and NTP corrects only the wall clock."""
        self.advance(3 * DAY, step=60.0)
        self.assert_offsets(0.0, 0.0, 0.0)

    def test_board_time_follows_a_wall_clock_that_is_set_after_boot(self):
        """This happens on a Raspberry Pi, which has no real-time clock."""
        self.machine.ahead = -3 * DAY
        self.run_on(*3 * [self.machine])
        self.advance(MINUTE)
        self.assert_offsets(*3 * [-3 * DAY])
        self.machine.ahead = 0.0
        self.advance(10.0)
        self.assert_offsets(0.0, 0.0, 0.0)

    def test_server_clocks_slow_down_instead_of_jumping_back_when_the_system_time_is_set_back(self):
        """``check_clock`` asserts that no server's clock runs backwards."""
        self.advance(MINUTE)
        self.machine.ahead = -HOUR
        self.advance(10.0)
        self.assert_offsets(*3 * [-9.0], delta=2.0)
        status = self.rounds.status(self.machine.now)
        self.assertAlmostEqual(status.correction, 0.0, 2)  # the board's time is already correct
        self.assertLess(status.left, -HOUR / 2)
        self.advance(1.2 * HOUR)
        self.assert_offsets(*3 * [-HOUR])

    def test_wrong_year_that_is_corrected_within_an_hour_leaves_no_trace(self):
        self.advance(MINUTE)
        for years, seconds in (1, 50 * MINUTE), (0, MINUTE), (1, 50 * MINUTE), (2, 50 * MINUTE), (0, MINUTE):
            self.machine.ahead = years * 365 * DAY
            self.advance(seconds, step=MINUTE)
            self.assert_offsets(0.0, 0.0, 0.0, delta=1.0)

    def test_large_jump_is_followed_after_an_hour(self):
        self.advance(MINUTE)
        self.machine.ahead = MONTH
        self.advance(HOUR + 2 * MINUTE, step=MINUTE)
        self.assert_offsets(MONTH, MONTH, MONTH)

    def test_holidays_are_caught_up_at_once_after_a_boot_but_a_wrong_year_is_not(self):
        for at_boot, later in (-2 * MONTH, 0.0), (0.0, 365 * DAY):
            self.machine.booted_at, self.machine.ahead = self.seconds, at_boot
            self.run_on(*3 * [self.machine])
            self.advance(MINUTE)
            self.machine.ahead = later
            self.advance(10.0)
            self.assert_offsets(0.0, 0.0, 0.0)

    def test_return_from_a_date_in_the_past_is_not_delayed(self):
        for ahead in 0.0, -MONTH, 0.0:
            self.machine.ahead = ahead
            self.advance(10.0)
        self.assert_offsets(0.0, 0.0, 0.0)

    def test_one_running_server_protects_restarted_processes_from_a_large_jump(self):
        self.machine.booted_at = 0.0
        self.run_on(*3 * [self.machine])
        self.advance(10.0)
        self.machine.ahead = MONTH
        self.start_reference()
        for server in self.servers[1:]:
            server.start()
        self.advance(10.0)
        self.assert_offsets(0.0, 0.0, 0.0)

    def test_small_wall_clock_change_is_followed_slowly(self):
        self.advance(MINUTE)
        for ahead in (0.5, 0.0):
            before = self.offsets()
            self.machine.ahead = ahead
            self.advance(MINUTE)
            self.assert_offsets(*before, delta=0.05)
            self.advance(2 * HOUR)
            self.assert_offsets(ahead, ahead, ahead)


class TwoMachinesTests(MachinesCase):
    def setUp(self):
        super().setUp()
        self.one, self.two = Machine(self, ppm=50.0), Machine(self, ppm=-150.0)
        self.run_on(self.one, self.two)
        self.advance(MINUTE)

    def test_changing_one_of_two_wall_clocks_does_not_move_the_board_time(self):
        for machine in (self.one, self.two):
            for ahead in (MONTH, -MONTH, 0.0):
                machine.ahead = ahead
                self.advance(5 * MINUTE)
                self.assert_offsets(0.0, 0.0, delta=0.2)

    def test_board_time_follows_when_both_wall_clocks_are_set_ahead(self):
        self.one.ahead = self.two.ahead = DAY
        self.advance(10.0)
        self.assert_offsets(DAY, DAY)


class ThreeMachinesTests(MachinesCase):
    def setUp(self):
        super().setUp()
        self.machines = [Machine(self, ppm) for ppm in (150.0, -20.0, 60.0)]
        self.run_on(*self.machines)
        self.advance(MINUTE)

    def test_server_clocks_stay_correct_when_one_machines_system_time_is_a_month_ahead(self):
        for wrong in self.machines:
            wrong.ahead = MONTH
            self.advance(10 * MINUTE)
            self.assert_offsets(0.0, 0.0, 0.0)
            wrong.ahead = 0.0

    def test_server_clocks_stay_correct_when_one_system_time_is_wrong_and_other_servers_are_down(self):
        self.machines[1].ahead = MONTH
        for away in (self.servers[:1], self.servers[2:], [self.servers[0], self.servers[2]]):
            self.away = set(away)
            self.advance(5 * MINUTE)
            self.assertLess(max(map(abs, self.offsets())), 0.2)

    def test_server_clocks_stay_correct_after_a_full_restart_with_one_machines_system_time_wrong(self):
        """The reference runs on the wrong machine, and reports only that machine's server as an outlier."""
        self.machines[0].ahead = MONTH
        self.run_on(*self.machines)
        while not self.rounds.status(self.machines[0].now).rounds:
            self.advance(0.5, step=0.5)
        standings = [row.standing for row in self.rounds.rows(self.machines[0].now)]
        self.assertEqual(standings, [RoundResult.OUTLIER, RoundResult.COUNTED, RoundResult.COUNTED])
        self.advance(10.0)
        self.assert_offsets(0.0, 0.0, 0.0)

    def test_wrong_machine_that_boots_first_does_not_set_the_board_time(self):
        for ahead in (MONTH, -MONTH):
            self.machines[0].ahead = ahead
            self.machines[2].ahead = 5.0  # without NTP, no two clocks agree closely
            self.run_on(*self.machines)
            for running in (1, 2):
                self.away = set(self.servers[running:])
                self.advance(20 * MINUTE)
                self.assertEqual({each.clock.error_bound(each.machine.now) for each in self.servers}, {None})
            self.assertLess(abs(self.rounds.rows(self.machines[0].now)[1].machine + ahead), 1.0)
            self.servers[0].clock.mark_in_use()  # the server has given up waiting
            self.away = set()
            self.advance(10.0)
            self.assert_offsets(0.0, 0.0, 0.0, delta=5.1)

    def test_two_machines_that_roughly_agree_set_the_board_time(self):
        self.machines[1].ahead = MINUTE
        self.run_on(*self.machines)
        self.away = {self.servers[2]}
        self.advance(10.0)
        self.assert_offsets(0.0, 0.0, 0.0)

    def test_restarted_reference_adopts_the_board_time(self):
        self.machines[0].ahead = MONTH
        self.advance(MINUTE)
        self.start_reference()
        self.advance(MINUTE)
        self.assert_offsets(0.0, 0.0, 0.0)

    def test_restarted_reference_follows_wall_clocks_that_were_set_while_it_was_down(self):
        for machine in self.machines:
            machine.ahead = DAY
        self.start_reference()
        self.advance(10.0)
        self.assert_offsets(DAY, DAY, DAY)

    def test_all_server_clocks_move_ahead_when_two_of_three_machines_set_their_system_time_ahead(self):
        for machine in self.machines[:2]:
            machine.ahead = 10 * MINUTE
        self.advance(10.0)
        self.assert_offsets(*3 * [10 * MINUTE])

    def test_restarted_server_adopts_the_board_time(self):
        self.machines[2].ahead = -HOUR
        self.servers[2].start()
        self.advance(5.0)
        self.assert_offsets(0.0, 0.0, 0.0)
