"""The power fails at any moment, and whatever was acknowledged is there."""

import tarfile
from pathlib import Path
from random import Random

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.history import PageQuery
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.state_machine import Board
from bulletin.core.store.interface import StoreError
from bulletin.storage.offline_reader import apply, entry_of
from tests.storage.stores import SimulatedHarness
from tests.support.fake_server_core import Scribe
from tests.support.simulated_disk.keeping import everything, nothing, some

GENERAL = PageQuery(StreamKind.CHANNEL, "geral", None, None, None, 50)


def board_of(opened, window=131_072):
    """The board of a start: that of the tables, and all entries of the log after them."""
    board = Board(opened.board, window)
    for index in range(opened.board.marks.applied + 1, opened.journal.last + 1):
        apply(board, entry_of(opened.journal, index))
    return board.marks()


class PowerLossTests(SynchronousTestCase):
    VARIANTS = (nothing, everything, some(Random(1)))

    def each_moment(self, disk, work, look):
        """Have something done, and look at what a start finds, for each moment of it, and for each of several cuts."""
        found = []
        disk.disk.watch = lambda path, what: found.extend(
            (disk.disk.image(keep), f"before operation {len(found)}, a {what} of {path}", self.acknowledged)
            for keep in self.VARIANTS
        )
        work()
        disk.disk.watch = lambda _path, _what: None
        self.assertEqual(disk.failures, [])
        for image, where, acknowledged in found:
            harness = SimulatedHarness(image, disk.window)
            try:
                look(harness, harness.start(), where, acknowledged)
            except StoreError as error:
                raise self.failureException(f"{where}: {error}") from error
            harness.stop()
            self.assertEqual(harness.failures, [], where)
        return len(found)

    acknowledged = 0

    def served(self):
        """A server with a bit of everything, and its scribe."""
        disk = SimulatedHarness()
        scribe = disk.begin()
        commands = [scribe.login("ana"), scribe.channel("geral"), scribe.post("geral", "olá")]
        disk.write(scribe.persist(commands), scribe.apply())
        return disk, scribe

    def test_writes(self):
        """Every acknowledged entry is in the log or in the tables, and the two go on from each other."""
        disk, scribe = self.served()
        boards = {scribe.last_index: scribe.board.marks()}
        self.acknowledged = scribe.last_index

        def work():
            for number in range(12):
                record = scribe.persist([scribe.post("geral", f"{number} " * 300)])
                disk.write(record)
                self.acknowledged = scribe.last_index
                applied = scribe.apply()
                boards[scribe.last_index] = scribe.board.marks()
                if number % 3:
                    disk.write(None, applied)
                else:
                    disk.store.write(applied, 1, lambda: None)
                if number % 4 == 3:
                    disk.journal.trim(disk.ask(disk.store.sync))

        def look(_harness, opened, where, acknowledged):
            self.assertEqual(opened.notes, (), where)
            self.assertGreaterEqual(opened.journal.last, acknowledged, where)
            self.assertEqual(board_of(opened), boards[opened.journal.last], where)

        self.assertGreater(self.each_moment(disk, work, look), 60)

    def test_a_founding(self):
        disk = SimulatedHarness()
        member = disk.start().member

        def look(harness, opened, where, _acknowledged):
            self.assertEqual(opened.member, member, where)
            opened = harness.found(member) if opened.document is None else opened
            self.assertEqual((opened.journal.last, opened.board.marks.applied), (1, 1), where)

        self.assertGreater(self.each_moment(disk, lambda: disk.found(member), look), 20)

    def test_a_copy_that_takes_the_place_of_the_tables(self):
        """The server has the old tables and their log, or the new ones and a log that goes on from them."""
        source, theirs = self.served()
        disk, scribe = self.served()
        for text in "abc":
            source.write(theirs.persist([theirs.post("geral", text)]), theirs.apply())
        boards = {scribe.last_index: scribe.board.marks(), theirs.last_index: theirs.board.marks()}
        wanted = 0
        while wanted is not None:
            wanted = disk.ask(disk.store.take, source.ask(source.store.copy, wanted))

        def look(harness, opened, where, _acknowledged):
            self.assertEqual(board_of(opened), boards[opened.journal.last], where)
            scribe = Scribe(opened)
            self.assertTrue(harness.write(scribe.persist([scribe.post("geral", "x")]), scribe.apply()))

        self.assertGreater(self.each_moment(disk, lambda: disk.ask(disk.store.install), look), 20)

    def test_upgrades(self):
        for version, last, term, digest in (
            (4, 16, 3, None),
            (6, 24, 1, "c1566623950bbb8a"),
            (7, 24, 1, "86df442cce3e7ed7"),
        ):
            disk = SimulatedHarness(window=40)
            with tarfile.open(Path(__file__).with_name(f"version-{version}.tar.xz")) as stored:
                for member in stored:
                    disk.disk.put(disk.path(member.name), stored.extractfile(member).read())

            def look(_harness, opened, where, _acknowledged, last=last, term=term, digest=digest):
                self.assertEqual(opened.notes, (), where)
                self.assertEqual((opened.journal.last, opened.journal.term), (last, term), where)
                if digest is not None:
                    self.assertEqual(board_of(opened, 40).digest.hex()[:16], digest, where)

            self.assertGreater(self.each_moment(disk, disk.start, look), 60)

    def test_damaged_data_is_moved_away(self):
        """All of it, whenever the power fails; and the server begins anew."""
        disk, _ = self.served()
        disk.stop()
        disk.disk.put(disk.path("damage"), b"a post")
        before = {path for path in disk.disk.files() if "lock" not in path and "sqlite-" not in path}

        def look(harness, opened, where, _acknowledged):
            self.assertIsNone(opened.board, where)
            moved = {path.replace("damaged/", "") for path in harness.disk.files() if "damaged" in path}
            self.assertLessEqual(before, moved, where)

        self.assertGreater(self.each_moment(disk, disk.start, look), 60)
