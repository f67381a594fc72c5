"""Tests that the nemesis stays within the cluster's fault tolerance and reports every failure."""

import re
from pathlib import Path
from types import SimpleNamespace

from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.faults.base import Fault
from tests.equipment.torture.nemesis import RECOVERY_TIMEOUT_SECONDS, Nemesis
from tests.torture.fake_role import FakeRole


class MinorityFault(Fault):
    kind = "shake"
    seconds = (1.0, 5.0)
    started = 0

    def begin(self):
        type(self).started += 1
        for role in self.claims:
            role.ready = False

    def end(self):
        for role in self.claims:
            role.ready = True


class ExclusiveFault(MinorityFault):
    kind = "quake"
    is_exclusive = True
    excuses_errors = excuses_delays = True

    @classmethod
    def pick(cls, context, rng, free, budget):
        assert len(free) == len(context.board.roles)
        return tuple(free)


class ExcusingFault(MinorityFault):
    kind = "noise"
    excuses_errors = True


class PermanentFault(MinorityFault):
    kind = "spoil"

    def end(self):
        """Leave the roles broken."""


class NemesisTests(SynchronousTestCase):
    def setUp(self):
        folder = Path(self.mktemp())
        folder.mkdir()
        self.servers = [FakeRole(f"server{number}", folder) for number in range(1, 6)]
        roles = [*self.servers, FakeRole("broker", folder)]
        board = SimpleNamespace(servers=self.servers, roles=roles, leader=lambda: self.servers[0])
        self.log_lines = []
        self.context = SimpleNamespace(
            board=board,
            log_event=self.log_lines.append,
            violations=[],
            held=set(),
            allowed_exits={},
            copies={},
        )
        self.clock = Clock()

    def make_nemesis(self, *kinds, seed=1):
        return Nemesis(self.context, {kind.kind: kind for kind in kinds}, seed, self.clock.seconds)

    def advance_by(self, nemesis, seconds, *, more=True, each=lambda: None):
        for _ in range(int(seconds * 10)):
            nemesis.step(more=more)
            each()
            self.clock.advance(0.1)

    def unready_count(self):
        return sum(not server.ready for server in self.servers)

    def test_at_most_a_minority_of_servers_is_broken_at_once(self):
        nemesis, seen = self.make_nemesis(MinorityFault), set()
        self.advance_by(nemesis, 300, each=lambda: seen.add(self.unready_count()))
        self.assertEqual(max(seen), 2)
        self.assertGreater(nemesis.counts["shake"], 50)
        self.assertEqual((nemesis.concurrent_max, self.context.violations), (2, []))

    def test_fault_that_must_run_alone_waits_until_all_roles_are_healthy(self):
        nemesis, seen = self.make_nemesis(MinorityFault, ExclusiveFault), set()
        self.advance_by(nemesis, 300, each=lambda: seen.add(self.unready_count()))
        self.assertEqual(seen, {0, 1, 2, 5})
        self.assertGreater(min(nemesis.counts.values()), 10)
        self.assertEqual(
            len(nemesis.excused),
            nemesis.counts["quake"] - (not nemesis.is_idle and self.unready_count() == 5),
        )

    def test_nemesis_records_the_periods_in_which_a_fault_may_cause_client_errors_or_delays(self):
        nemesis = self.make_nemesis(MinorityFault, ExclusiveFault)
        self.advance_by(nemesis, 100)
        self.assertGreater(len(nemesis.delayed), 5)
        self.assertEqual(nemesis.delayed, nemesis.excused)
        nemesis = self.make_nemesis(MinorityFault, ExcusingFault)
        self.advance_by(nemesis, 100)
        self.assertGreater(len(nemesis.excused), 5)
        self.assertEqual(nemesis.delayed, [])

    def test_same_seed_gives_the_same_faults(self):
        logs = []
        for _ in range(2):
            self.setUp()
            self.advance_by(self.make_nemesis(MinorityFault, ExclusiveFault, seed=9), 100)
            logs.append(self.log_lines)
        self.assertEqual(*logs)
        self.setUp()
        self.advance_by(self.make_nemesis(MinorityFault, ExclusiveFault, seed=10), 100)
        self.assertNotEqual(logs[0], self.log_lines)

    def test_active_faults_end_when_injection_stops(self):
        nemesis = self.make_nemesis(MinorityFault)
        self.advance_by(nemesis, 20)
        self.advance_by(nemesis, 0.5, more=False)
        self.assertTrue(nemesis.is_idle)
        self.assertEqual(self.unready_count(), 0)

    def test_server_that_does_not_recover_is_a_violation(self):
        nemesis = self.make_nemesis(PermanentFault)
        self.advance_by(nemesis, RECOVERY_TIMEOUT_SECONDS - 1)
        self.assertEqual(self.context.violations, [])
        self.advance_by(nemesis, 10)
        self.assertIn("within 90 s: server", self.context.violations[0])
        self.assertIn("Not yet.", self.context.violations[0])
        self.assertTrue(nemesis.has_violation)

    def test_unexpected_exit_is_a_violation_and_the_role_is_restarted(self):
        nemesis = self.make_nemesis(MinorityFault)
        self.servers[2].end(1, "server: it is broken.")
        nemesis.step(more=False)
        self.assertEqual(
            self.context.violations, ["server3 exited unexpectedly with status 1: server: it is broken."]
        )
        self.assertFalse(nemesis.is_idle)
        self.advance_by(nemesis, 2, more=False)
        self.assertTrue(self.servers[2].alive)
        self.assertTrue(nemesis.is_idle)

    def test_crash_that_an_injected_fault_explains_is_no_violation_and_the_role_is_restarted(self):
        self.context.allowed_exits["server3"] = re.compile("sync failed")
        nemesis = self.make_nemesis(MinorityFault)
        self.servers[2].end(1, "server: a sync failed.")
        self.advance_by(nemesis, 2, more=False)
        self.assertEqual((self.context.violations, self.servers[2].alive, nemesis.exit_count), ([], True, 1))
        self.assertEqual(len(nemesis.excused), 1)  # others may have been broken already
        self.servers[2].end(-11, "server: a sync failed.")
        nemesis.step(more=False)
        self.assertIn("status -11", self.context.violations[0])

    def test_same_seed_gives_the_same_faults_even_if_a_crashed_server_must_restart_first(self):
        logs = []
        for waits in (False, True):
            self.setUp()
            self.context.allowed_exits["server3"] = re.compile("sync failed")
            if waits:
                self.servers[2].end(1, "server: a sync failed.")
            self.advance_by(self.make_nemesis(ExclusiveFault, seed=9), 40)
            logs.append([message for message in self.log_lines if message.startswith("quake")][:3])
        self.assertEqual(*logs)

    def test_role_stopped_by_a_fault_is_not_restarted(self):
        self.context.held.add("server3")
        nemesis = self.make_nemesis(MinorityFault)
        self.servers[2].end(-9, "")
        self.advance_by(nemesis, 5, more=False)
        self.assertEqual((self.context.violations, self.servers[2].alive), ([], False))
