"""Tests for the faults that restart a role with a different configuration."""

from pathlib import Path
from random import Random
from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.faults.reconfiguration import Clock, Forget, Move
from tests.torture.fake_role import FakeRole


class ReconfigurationTests(SynchronousTestCase):
    def setUp(self):
        self.folder = Path(self.mktemp())
        (self.folder / "reference").mkdir(parents=True)
        (self.folder / "reference" / "ranks").write_bytes(b"all that it knew")
        self.server = FakeRole("server1", self.folder)
        self.server.command = ["twistd", "--listen", "tcp://127.0.0.1:10006", "--expect", "3"]
        self.reference = FakeRole("reference", self.folder)
        board = SimpleNamespace(
            servers=[self.server], reference=self.reference, base=10_000, folder=self.folder
        )
        self.context = SimpleNamespace(board=board, held=set(), log_event=lambda _: None, copy=lambda _: None)

    def inject_and_undo(self, kind, role, seed=1):
        fault = kind(self.context, Random(seed), (role,))
        fault.begin()
        self.assertEqual((role.alive, self.context.held), (False, {role.name}))
        fault.end()
        self.assertEqual((role.alive, self.context.held), (True, set()))
        self.assertTrue(fault.has_recovered())

    def listen_address(self):
        return self.server.command[2]

    def test_move_fault_switches_a_server_to_its_spare_port_and_the_next_move_switches_it_back(self):
        self.inject_and_undo(Move, self.server)
        self.assertEqual(self.listen_address(), "tcp://127.0.0.1:10013")
        self.inject_and_undo(Move, self.server)
        self.assertEqual(self.listen_address(), "tcp://127.0.0.1:10006")

    def test_server_gets_a_new_clock_offset_and_drift_each_time(self):
        before = list(self.server.command)
        seen = set()
        for seed in range(10):
            self.inject_and_undo(Clock, self.server, seed)
            self.assertEqual(self.server.command[:5], before)
            self.assertEqual(self.server.command[5::2], ["--clock-offset", "--clock-drift"])
            seen.add(tuple(self.server.command[6::2]))
        self.assertGreater(len(seen), 3)

    def test_forget_fault_restarts_the_reference_with_its_data_directory_deleted(self):
        self.assertEqual(
            Forget.pick(self.context, Random(1), [self.reference, self.server], 0), (self.reference,)
        )
        self.assertIsNone(Forget.pick(self.context, Random(1), [self.server], 1))
        self.inject_and_undo(Forget, self.reference)
        self.assertFalse((self.folder / "reference").exists())
