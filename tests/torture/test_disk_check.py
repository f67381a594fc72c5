"""What the disks hold is read back whole, compared, and held against receipts."""

import shutil
from pathlib import Path
from types import SimpleNamespace

import apsw
import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.commands import encode
from bulletin.core.board.history import PageQuery
from bulletin.core.board.outcome import SettingRow, StreamKind
from bulletin.core.log.interface import encode_batch, index_of
from bulletin.core.store.records import encode_setting, setting_key
from bulletin.torture.disk_check import differences, read
from bulletin.torture.record import Change, Receipt
from bulletin.torture.verdict import Disks, disks
from tests.core.board.scripts import create, publish
from tests.storage.stores import SqliteHarness


class ShelvesTests(SynchronousTestCase):
    def setUp(self):
        harness = SqliteHarness(self)
        scribe = harness.begin()
        for commands in ([create("@0", "geral")], *([publish(text, "ana", "geral", text)] for text in "abc")):
            harness.write(scribe.persist(commands), scribe.apply())
        term = scribe.term
        scribe.term = term + 1
        commands = [publish("d", "ana", "geral", "d")]
        harness.write(scribe.persist(commands), scribe.apply())
        posts = harness.page(PageQuery(StreamKind.CHANNEL, "geral", None, None, None, 50)).posts
        harness.stop()
        self.receipts = [
            Receipt(
                "ana",
                post.id,
                "geral",
                post.seq,
                index_of(post.position),
                term + (post.id == "d"),
                post.chain,
                post.clock + 1,
            )
            for post in posts
        ]
        self.folder = Path(self.mktemp())
        servers = [SimpleNamespace(name=name) for name in ("server1", "server2")]
        for server in servers:
            shutil.copytree(harness.directory, self.folder / server.name)
        self.board = SimpleNamespace(servers=servers, data=lambda server: self.folder / server.name)

    def compared(self, receipts=()):
        return disks(self.board, receipts)

    def change(self, name, statement, *bindings):
        connection = apsw.Connection(str(self.folder / name / "board.sqlite"))
        connection.execute(statement, bindings)
        connection.close()

    def spoil_log(self, name):
        path = self.folder / name / "log.1"
        data = path.read_bytes()
        at = data.rindex(b"geral")
        path.write_bytes(data[:at] + b"G" + data[at + 1 :])

    def test_two_that_are_the_same(self):
        self.assertEqual(len(self.receipts), 4)
        self.assertEqual(self.compared(self.receipts), Disks(4, 2, []))

    def test_a_post_that_one_does_not_have(self):
        self.change("server2", "DELETE FROM posts WHERE key = (SELECT max(key) FROM posts)")
        broken = self.compared().broken
        self.assertIn("the database of server2 is damaged: the last post of geral", broken[0])
        self.assertIn("hold different posts, 1 in number, such as ('geral', 4)", broken[1])

    def test_a_row_that_was_changed(self):
        self.change(
            "server1",
            "UPDATE posts SET body = CAST(body || x'00' AS BLOB) WHERE key = (SELECT min(key) FROM posts)",
        )
        broken = self.compared().broken
        self.assertIn("the database of server1 cannot be read at the end: row", broken[0])

    def test_receipts_that_are_not_true(self):
        for change in ({"seq": 5}, {"index": 99}, {"chain": bytes(32)}, {"stream": "avisos"}, {"term": 9}):
            false = attrs.evolve(self.receipts[-1], **change)
            broken = self.compared([false]).broken
            self.assertEqual(len(broken), 1, change)
            self.assertIn(f"the receipt of {false.stream} {false.seq} (d) says", broken[0])

    def test_a_change_that_a_server_does_not_have(self):
        change = Change(1.0, float("inf"), "")
        broken = disks(self.board, (), {("geral", 2): change}).broken
        self.assertEqual(len(broken), 2)
        self.assertIn("server1 has None as the text of ('geral', 2)", broken[0])

    def test_settings_and_texts_that_only_one_has(self):
        row = SettingRow("topico", "geral", "", "Avisos")
        self.change("server2", "INSERT INTO settings VALUES (?, ?)", setting_key(row), encode_setting(row))
        broken = self.compared().broken
        self.assertIn("server2 and server1 have different settings, or changes of posts", broken)

    def test_terms_that_fall(self):
        false = attrs.evolve(self.receipts[0], term=9)
        broken = self.compared([false, *self.receipts[1:]]).broken
        self.assertEqual(len(broken), 2)
        self.assertIn("says term 9 at index 3; the receipt of geral 2 (b) says term", broken[0])

    def test_an_entry_that_is_not_what_was_written(self):
        self.spoil_log("server2")
        self.assertIn("the log of server2", self.compared().broken[0])

    def test_a_log_without_the_post_that_was_made_there(self):
        harness = SqliteHarness(self)
        scribe = harness.begin()
        harness.write(scribe.persist([create("@0", "geral")]), scribe.apply())
        made, logged = publish("a", "ana", "geral", "a"), publish("b", "ana", "geral", "a")
        harness.write(scribe.persist([made], body=encode_batch([encode(logged)])), scribe.apply())
        harness.stop()
        shelf = read(harness.directory, "server1")
        self.assertEqual(shelf.broken, ["the log of server1 has no post a where geral 1 was made"])

    def test_entries_that_differ(self):
        one, other = (read(self.folder / name, name) for name in ("server1", "server2"))
        self.assertEqual(differences(one, other), [])
        other.entries[4] = other.entries[5] = bytes(32)
        self.assertEqual(differences(one, other), ["server2 and server1 have different entries from 4 on"])
        one.entries = {5: one.entries[5]}  # the other one's log goes further back
        self.assertEqual(differences(one, other), ["server2 and server1 have different entries from 5 on"])
