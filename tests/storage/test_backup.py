"""Backups and what is made of them, on real files."""

from hashlib import sha256
from pathlib import Path

import apsw
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.store.interface import StoreError
from bulletin.language import Complaint
from bulletin.storage import database, offline_reader
from bulletin.storage.backup import back_up, restore
from bulletin.storage.filesystem import SystemFiles
from tests.storage.stores import SqliteHarness
from tests.support.fake_server_core import CLUSTER, Scribe

TABLES = ("streams", "heads", "posts", "conversations", "operations", "sessions")


def silent(_what, _done, _whole):
    """Nobody looks at the progress."""


def tables(path, uri=""):
    """All rows that a board consists of."""
    connection = apsw.Connection(
        f"file:{path.absolute()}?{uri}", flags=apsw.SQLITE_OPEN_READWRITE | apsw.SQLITE_OPEN_URI
    )
    try:
        rows = {
            table: connection.execute(f"SELECT * FROM {table} ORDER BY 1, 2").fetchall() for table in TABLES
        }
        marks = "SELECT body FROM state WHERE key IN ('board', 'anchor') ORDER BY key"
        return rows | {"marks": connection.execute(marks).fetchall()}
    finally:
        connection.close()


class Case(SynchronousTestCase):
    def setUp(self):
        self.disk = SqliteHarness.hasty(self)
        self.scribe = self.disk.begin()
        self.place = Path(self.mktemp())
        self.place.mkdir()
        self.file = self.place / "a board.sqlite"
        self.write(self.scribe.login("ana"), self.scribe.login("rui"), self.scribe.channel("geral"))
        for number in range(30):
            self.write(
                self.scribe.post("geral", f"{number}"), self.scribe.send("rui", "olá", id_=f"a:{number}")
            )

    def write(self, *commands, applied=True):
        persist = self.scribe.persist(commands)
        self.disk.write(persist, self.scribe.apply() if applied else None)

    def back_up(self):
        return back_up(self.disk.directory, self.file, silent)

    def refused(self, function, *arguments):
        """What it says; whatever it began is gone."""
        before = sorted(self.place.rglob("*"))
        error = self.assertRaises(Complaint, function, *arguments)
        self.assertEqual(sorted(self.place.rglob("*")), before)
        return error


class NewestTests(SynchronousTestCase):
    def test_a_later_term_counts_before_a_longer_log(self):
        """A leader that was cut off goes on appending what is never committed, while the others elect another one."""
        data = Path(self.mktemp())
        for name, term, posts in (("cut-off", 2, 9), ("elected", 3, 2)):
            disk = SqliteHarness.hasty(self, data / name)
            scribe = disk.begin()
            disk.journal.save_vote(term, b"")
            scribe.term = term
            for number in range(posts):
                disk.write(scribe.persist([scribe.login(f"{number}")]))
            disk.stop()
        self.assertEqual(offline_reader.newest_server(data).name, "elected")


class RestoredTests(Case):
    def test_a_log_that_is_lost_later(self):
        """Only the first start makes the log."""
        self.back_up()
        self.disk.stop()
        restored = SqliteHarness.hasty(self, self.place / "new")
        restore(self.file, restored.directory, "server-1", silent)
        restored.start()
        restored.stop()
        for path in restored.directory.glob("log.*"):
            path.unlink()
        self.assertRaises(StoreError, restored.start)


class BackupTests(Case):
    def test_other_files_beside_the_log(self):
        (self.disk.directory / "log.1.bak").write_text("an operator's copy")
        self.assertEqual(self.back_up().posts, 60)
        self.disk.stop()

    def test_a_log_with_a_hole_is_refused(self):
        """The backup would lack acknowledged posts."""
        for text in ("first " * 300, "second"):
            self.write(self.scribe.post("geral", text), applied=False)
        self.disk.stop()
        log = self.disk.directory / "log.1"
        content = log.read_bytes()
        start = content.index(b"first") // 512 * 512 + 512
        log.write_bytes(content[:start] + bytes(512) + content[start + 512 :])
        self.refused(self.back_up)

    def test_a_running_server(self):
        contents = self.back_up()
        self.assertEqual(contents.posts, 60)
        self.assertEqual(contents.last, 1_700_000_000.5 + self.scribe.clock)
        self.assertEqual([path.name for path in self.place.iterdir()], [self.file.name])
        self.write(self.scribe.post("geral", "the server goes on"))
        self.assertEqual(self.disk.failures, [])
        self.disk.stop()

    def test_what_was_acknowledged_is_waited_for(self):
        """The tables follow the log, while the backup looks again."""
        self.write(self.scribe.post("geral", "acknowledged"), applied=False)

        def sleep(_seconds):
            self.disk.write(None, self.scribe.apply())

        self.patch(offline_reader.time, "sleep", sleep)
        self.assertEqual(self.back_up().posts, 61)
        self.disk.stop()

    def test_a_stopped_server_whose_log_has_more(self):
        """As after a power cut."""
        self.write(
            self.scribe.post("geral", "in the log"), self.scribe.send("ana", "olé", user="rui"), applied=False
        )
        self.disk.stop()
        before = self.digests()
        self.assertEqual(self.back_up().posts, 62)
        self.assertEqual(self.digests(), before)

    def digests(self):
        """Of the server's files, but for the index that every reader may make anew."""
        paths = [path for path in self.disk.directory.iterdir() if path.suffix != ".sqlite-shm"]
        return {path.name: sha256(path.read_bytes()).hexdigest() for path in paths}

    def test_refused(self):
        self.file.touch()
        self.refused(self.back_up)
        self.file.unlink()
        self.file.mkdir()
        self.refused(self.back_up)
        self.file.rmdir()
        self.patch(SystemFiles, "free", lambda _files, _directory: 1 << 20)
        self.assertIn("number", self.refused(self.back_up).values)
        self.disk.stop()

    def test_a_damaged_server(self):
        self.disk.stop()
        connection = database.open_writer(self.disk.directory / "board.sqlite")
        connection.execute("UPDATE posts SET body = zeroblob(9) WHERE key = (SELECT max(key) FROM posts)")
        connection.close()
        self.refused(self.back_up)

    def test_what_a_killed_backup_left(self):
        for suffix in (".part", ".part-wal", ".part-shm"):
            (self.place / (self.file.name + suffix)).write_bytes(b"half")
        self.back_up()
        self.assertEqual([path.name for path in self.place.iterdir()], [self.file.name])
        self.disk.stop()


class RestoreTests(Case):
    def setUp(self):
        super().setUp()
        self.back_up()
        self.disk.stop()
        self.new = self.place / "new" / "one"

    def restore(self):
        return restore(self.file, self.new, "one", silent)

    def test_everything_comes_out_the_same(self):
        self.restore()
        self.assertEqual(tables(self.new / "board.sqlite"), tables(self.disk.directory / "board.sqlite"))

    def test_the_new_board_goes_on(self):
        self.restore()
        disk = SqliteHarness.hasty(self, self.new)
        opened = disk.start()
        (member,) = opened.document.members
        self.assertEqual((member.member, member.name), (opened.member, "one"))
        self.assertNotEqual(opened.document.cluster, CLUSTER)
        self.assertEqual(opened.notes, ())
        scribe = Scribe(opened, seed=1)
        disk.write(scribe.persist([scribe.post("geral", "new")]), scribe.apply())
        self.assertEqual(scribe.answers[-1][1].seq, 31)
        disk.stop()
        self.assertEqual(disk.failures, [])

    def test_a_directory_with_data(self):
        self.restore()
        self.refused(self.restore)

    def test_other_files(self):
        whole = self.file.read_bytes()
        middle = len(whole) // 2
        row = whole.rindex(b"ana")
        damaged = whole[:row] + bytes(200) + whole[row + 200 :]
        for content in (
            b"",
            b"text",
            whole[:middle],
            damaged,
            (self.disk.directory / "board.sqlite").read_bytes(),
        ):
            self.file.write_bytes(content)
            self.refused(self.restore)
        self.file.unlink()
        self.refused(self.restore)
        self.file.mkdir()
        self.refused(self.restore)
