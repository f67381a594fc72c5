"""Tests for the faults that fill a disk or make fsync fail."""

from pathlib import Path
from random import Random
from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.faults import disks
from tests.equipment.torture.faults.disks import Full, SyncFails, reports_full_disk
from tests.equipment.torture.waiting import WaitTimeoutError
from tests.torture.fake_role import FakeRole

FULL = "The disk is full: free 18 MiB there."


class FullTests(SynchronousTestCase):
    def setUp(self):
        folder = Path(self.mktemp())
        folder.mkdir()
        self.server = FakeRole("server1", folder)
        self.control_file = folder / "orders"
        self.context = SimpleNamespace(
            capabilities=SimpleNamespace(mounts="no right", disk_faults=None),
            control_file=lambda server: self.control_file,
            violations=[],
            allowed_exits={},
            log_event=lambda line: None,
        )
        self.waited = []
        self.patch(disks, "until", self.until)

    def until(self, condition, what, timeout):
        self.waited.append(timeout)
        if not condition():
            raise WaitTimeoutError(what)

    def inject(self, *, restarts):
        fault = Full(self.context, Random(1), (self.server,))
        fault._restarts = restarts
        fault.begin()
        self.assertEqual(self.control_file.read_text(), "enospc")
        self.server.ready, self.server.status_text = False, FULL
        return fault

    def test_full_disk_fault_restarts_the_server_only_if_its_restarts_flag_is_set(self):
        for restarts in (False, True):
            server, fault = self.server, self.inject(restarts=restarts)
            server.start = lambda server=server: setattr(server, "alive", True)
            fault.end()
            self.assertEqual((self.control_file.read_text(), self.context.violations), ("ok", []))
            self.assertEqual(len(self.waited), restarts)

    def test_full_disk_fault_records_a_violation_if_the_restarted_server_claims_to_be_ready(self):
        self.inject(restarts=True).end()  # a role is ready once it is started
        self.assertEqual(
            self.context.violations, ["server1 started on a full disk but does not report it: 200 Ready."]
        )

    def test_full_disk_fault_does_not_restart_a_server_that_has_not_yet_reported_the_full_disk(self):
        fault = self.inject(restarts=True)
        self.server.ready = True
        self.assertFalse(reports_full_disk(self.server))
        fault.end()
        self.assertEqual((self.server.starts, self.context.violations), (0, []))

    def test_fault_that_fills_a_majority_of_disks_injects_enospc_instead_of_really_filling_them(self):
        """On a really full file system, a server may keep writing inside its existing files."""
        self.context.capabilities.mounts = None
        fault = disks.FullMajority(self.context, Random(1), (self.server,))
        Full.begin(fault)
        self.assertEqual(self.control_file.read_text(), "enospc")
        fault.end()
        self.assertEqual(self.control_file.read_text(), "ok")

    def test_filling_one_disk_sometimes_restarts_its_server_but_filling_a_majority_never_does(self):
        drawn = {Full(self.context, Random(seed), (self.server,))._restarts for seed in range(20)}
        self.assertEqual(drawn, {False, True})
        majority = {disks.FullMajority(self.context, Random(seed), ())._restarts for seed in range(20)}
        self.assertEqual(majority, {False})


class WritingRole(FakeRole):
    """A fake server that reports a write counter in its metrics."""

    process, writes = "the first", 7

    def get(self, path, timeout=1.0):
        page = f"# HELP\nbulletin_server_disk_writes_total {self.writes}.0\n"
        return (200, page) if path == "/metrics" else super().get(path, timeout)


class SyncFailsTests(SynchronousTestCase):
    def setUp(self):
        self.patch(disks, "FSYNC_IN_FLIGHT_SECONDS", 0.0)
        folder = Path(self.mktemp())
        folder.mkdir()
        self.server = WritingRole("server1", folder)
        self.context = SimpleNamespace(
            control_file=lambda server: folder / "orders", violations=[], allowed_exits={}
        )
        self.fault = SyncFails(self.context, Random(1), (self.server,))
        self.fault.begin()
        self.assertEqual(self.context.allowed_exits, {"server1": disks.SYNC_FAILED})

    def violations_after_recovery(self):
        self.fault.end()
        self.assertTrue(self.fault.has_recovered())
        self.assertEqual(self.context.allowed_exits, {})
        return self.context.violations

    def test_server_that_keeps_writing_after_a_failed_fsync_is_a_violation(self):
        self.server.writes += 1
        self.assertEqual(
            self.violations_after_recovery(), ["server1 kept running although its fsync calls failed"]
        )

    def test_fsync_fault_records_no_violation_if_the_server_keeps_running_but_writes_nothing(self):
        self.assertEqual(self.violations_after_recovery(), [])

    def test_writes_by_a_server_that_restarted_after_a_failed_fsync_are_no_violation(self):
        self.server.process, self.server.writes = "the second", 20
        self.assertEqual(self.violations_after_recovery(), [])
