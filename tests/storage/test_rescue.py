"""What is made of the disks of a board that has lost most of its servers."""

import shutil
from pathlib import Path

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.reference.registration import Record
from bulletin.language import Complaint
from bulletin.storage.backup import InUse, best_of, look, rescue
from bulletin.storage.filesystem import SystemFiles
from bulletin.storage.offline_reader import servers_in
from bulletin.storage.reference_state import RankStore
from tests.storage.stores import SqliteHarness


def silent(_what, _done, _whole):
    """Nobody looks at the progress."""


class RescueTests(SynchronousTestCase):
    def setUp(self):
        self.data = Path(self.mktemp())
        self.server("one", posts=4, applied=3)
        self.server("two", posts=9, applied=2)
        reference = RankStore(self.data / "reference")
        reference.open()
        reference.write(Record())
        reference.close()

    def server(self, name, posts, applied):
        """A stopped server, whose tables lack what its log has."""
        disk = SqliteHarness.hasty(self, self.data / name)
        scribe = disk.begin()
        disk.write(scribe.persist([scribe.channel("geral")]), scribe.apply())
        for number in range(posts):
            persist = scribe.persist([scribe.post("geral", f"{number}")])
            disk.write(persist, scribe.apply() if number < applied else None)
        disk.stop()

    def look(self):
        return [look(path) for path in servers_in(self.data)]

    def rescue(self):
        best = best_of(self.look())
        return rescue(best, best.directory, best.name, self.data, silent)

    def test_the_longest_log_is_best(self):
        one, two = self.look()
        self.assertEqual((one.contents.posts, two.contents.posts), (4, 9))
        self.assertIs(best_of([one, two]), two)
        later = attrs.evolve(one, end=(one.end[0] + 1, 1))
        self.assertIs(best_of([later, two]), later)

    def test_it_becomes_the_whole_board(self):
        aside = self.rescue()
        self.assertEqual({path.name for path in aside}, {"one.old", "two.old", "reference.old"})
        self.assertEqual(servers_in(self.data), [self.data / "two"])
        disk = SqliteHarness.hasty(self, self.data / "two")
        opened = disk.start()
        self.assertEqual([stream.seq for stream in opened.board.streams if stream.name == "geral"], [9])
        self.assertEqual(len(opened.document.members), 1)
        disk.stop()
        self.assertEqual(len(self.rescue()), 1)  # once more, though the first directory is still there

    def test_nothing_is_changed_when_it_fails(self):
        before = sorted(self.data.rglob("*"))
        self.patch(SystemFiles, "free", lambda _files, _directory: 1 << 20)
        self.assertRaises(Complaint, self.rescue)
        self.assertEqual(sorted(self.data.rglob("*")), before)

    def test_refused(self):
        one, two = self.look()
        other = attrs.evolve(one, document=attrs.evolve(one.document, cluster=bytes(16)))
        self.assertRaises(Complaint, best_of, [other, two])
        disk = SqliteHarness.hasty(self, self.data / "one")
        disk.start()
        self.assertRaises(InUse, look, self.data / "one")
        self.assertRaises(InUse, rescue, two, two.directory, "two", self.data, silent)
        disk.stop()

    def test_data_that_was_put_aside(self):
        """A backup must not fail because of it.  Who names the folder can still rescue it."""
        damaged = self.data / "one" / "damaged"
        shutil.copytree(self.data / "two", damaged)
        self.assertEqual(servers_in(self.data), [self.data / "one", self.data / "two"])
        self.assertEqual(servers_in(damaged), [damaged])

    def test_the_rest_of_a_damaged_log(self):
        """What stands before the damage counts, and the loss is known."""
        path = self.data / "two" / "log.1"
        data = path.read_bytes()
        end = len(data.rstrip(b"\0"))
        path.write_bytes(data[: end - 50] + b"?" + data[end - 49 :])
        disk = look(self.data / "two")
        self.assertEqual((disk.contents.posts, disk.lacks), (8, 1))
