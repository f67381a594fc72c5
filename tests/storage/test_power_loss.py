"""Tests that acknowledged data survives a power loss at any moment."""

import tarfile
from pathlib import Path
from random import Random

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.store.errors import StoreError
from bulletin.storage.disk.log_reader import read_entry
from bulletin.storage.sql.log_replay import apply_entry
from tests.storage.harness import SimulatedHarness
from tests.support.fake_server_core import FakeServerCore
from tests.support.simulated_disk.power_loss import everything, nothing, some


def replayed_state(opened):
    """Return the applied state after replaying the log on top of the tables that a store loaded."""
    board = opened.board
    for index in range(opened.board.applied_state().applied + 1, opened.raft_log.last + 1):
        apply_entry(board, read_entry(opened.raft_log, index))
    return board.applied_state()


class PowerLossTests(SynchronousTestCase):
    VARIANTS = (nothing, everything, some(Random(1)))

    def check_every_crash_point(self, disk, work, verify):
        """Run ``work``, then restart and ``verify`` the store for a power loss before each of its disk operations.

        Every policy in ``VARIANTS`` is tried at each point. Return the number of disk images checked.
        """
        images = []
        disk.disk.watch = lambda path, what: images.extend(
            (disk.disk.image(keep), f"before operation {len(images)}, a {what} of {path}", self.acknowledged)
            for keep in self.VARIANTS
        )
        work()
        disk.disk.watch = lambda _path, _what: None
        self.assertEqual(disk.failures, [])
        for image, where, acknowledged in images:
            harness = SimulatedHarness(image, disk.window)
            try:
                verify(harness, harness.start(), where, acknowledged)
            except StoreError as error:
                raise self.failureException(f"{where}: {error}") from error
            harness.stop()
            self.assertEqual(harness.failures, [], where)
        return len(images)

    acknowledged = 0

    def running_server(self):
        """Return a running server with a user, a channel and a post, and its fake core."""
        disk = SimulatedHarness()
        core = disk.begin()
        commands = [core.login("ana"), core.channel("geral"), core.post("geral", "olá")]
        disk.write(core.persist(commands), core.apply())
        return disk, core

    def test_acknowledged_writes_survive_a_power_loss(self):
        """Every acknowledged entry is in the log or the tables, and the log continues where the tables end."""
        disk, core = self.running_server()
        boards = {core.last_index: core.board.applied_state()}
        self.acknowledged = core.last_index

        def work():
            for number in range(12):
                record = core.persist([core.post("geral", f"{number} " * 300)])
                disk.write(record)
                self.acknowledged = core.last_index
                applied = core.apply()
                boards[core.last_index] = core.board.applied_state()
                if number % 3:
                    disk.write(None, applied)
                else:
                    disk.store.write(applied, 1, lambda: None)
                if number % 4 == 3:
                    disk.raft_log.trim(disk.call(disk.store.sync))

        def verify(_harness, opened, where, acknowledged):
            self.assertEqual(opened.notes, (), where)
            self.assertGreaterEqual(opened.raft_log.last, acknowledged, where)
            self.assertEqual(replayed_state(opened), boards[opened.raft_log.last], where)

        self.assertGreater(self.check_every_crash_point(disk, work, verify), 60)

    def test_bootstrap_is_atomic_under_power_loss(self):
        disk = SimulatedHarness()
        member = disk.start().member

        def verify(harness, opened, where, _acknowledged):
            self.assertEqual(opened.member, member, where)
            opened = harness.bootstrap(member) if opened.document is None else opened
            self.assertEqual((opened.raft_log.last, opened.board.applied_state().applied), (1, 1), where)

        self.assertGreater(self.check_every_crash_point(disk, lambda: disk.bootstrap(member), verify), 20)

    def test_snapshot_installation_is_atomic_under_power_loss(self):
        """The server has either the old tables with their log, or the new tables with a log that continues them."""
        source, source_core = self.running_server()
        disk, core = self.running_server()
        for text in "abc":
            source.write(source_core.persist([source_core.post("geral", text)]), source_core.apply())
        boards = {
            core.last_index: core.board.applied_state(),
            source_core.last_index: source_core.board.applied_state(),
        }
        offset = 0
        while offset is not None:
            offset = disk.call(
                disk.store.accept_snapshot_chunk, source.call(source.store.read_snapshot_chunk, offset)
            )

        def verify(harness, opened, where, _acknowledged):
            self.assertEqual(replayed_state(opened), boards[opened.raft_log.last], where)
            core = FakeServerCore(opened)
            self.assertTrue(harness.write(core.persist([core.post("geral", "x")]), core.apply()))

        self.assertGreater(
            self.check_every_crash_point(disk, lambda: disk.call(disk.store.install_snapshot), verify), 20
        )

    def test_migration_survives_a_power_loss_at_any_point(self):
        for version, last, term, digest in (
            (4, 16, 3, None),
            (6, 24, 1, "c1566623950bbb8a"),
            (7, 24, 1, "86df442cce3e7ed7"),
        ):
            disk = SimulatedHarness(window=40)
            with tarfile.open(Path(__file__).with_name(f"version-{version}.tar.xz")) as stored:
                for member in stored:
                    disk.disk.put(disk.path(member.name), stored.extractfile(member).read())

            def verify(_harness, opened, where, _acknowledged, last=last, term=term, digest=digest):
                self.assertEqual(opened.notes, (), where)
                self.assertEqual((opened.raft_log.last, opened.raft_log.term), (last, term), where)
                if digest is not None:
                    self.assertEqual(replayed_state(opened).digest.hex()[:16], digest, where)

            self.assertGreater(self.check_every_crash_point(disk, disk.start, verify), 60)

    def test_moving_damaged_files_aside_resumes_at_the_next_start_after_a_power_loss(self):
        """All damaged files are moved, whenever the power fails, and the server starts empty."""
        disk, _ = self.running_server()
        disk.stop()
        disk.disk.put(disk.path("damage"), b"a post")
        before = {path for path in disk.disk.files() if "lock" not in path and "sqlite-" not in path}

        def verify(harness, opened, where, _acknowledged):
            self.assertIsNone(opened.board, where)
            moved = {path.replace("damaged/", "") for path in harness.disk.files() if "damaged" in path}
            self.assertLessEqual(before, moved, where)

        self.assertGreater(self.check_every_crash_point(disk, disk.start, verify), 60)
