"""Tests for comparing the servers' disks with each other and with receipts."""

import shutil
from pathlib import Path
from types import SimpleNamespace

import apsw
import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.commands import encode
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.rows import SettingRow
from bulletin.core.log.interface import encode_batch, index_of
from bulletin.core.store.records import encode_setting, setting_key
from tests.core.board.command_builders import create, publish
from tests.equipment.torture.disk_check import differences, read_disk
from tests.equipment.torture.final_checks import DiskReport, check_disks
from tests.equipment.torture.recording import Change, Receipt
from tests.storage.harness import SqliteHarness


class DiskCheckTests(SynchronousTestCase):
    def setUp(self):
        harness = SqliteHarness(self)
        builder = harness.begin()
        for commands in ([create("@0", "geral")], *([publish(text, "ana", "geral", text)] for text in "abc")):
            harness.write(builder.persist(commands), builder.apply())
        term = builder.term
        builder.term = term + 1
        commands = [publish("d", "ana", "geral", "d")]
        harness.write(builder.persist(commands), builder.apply())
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

    def check(self, receipts=()):
        return check_disks(self.board, receipts)

    def change(self, name, statement, *bindings):
        connection = apsw.Connection(str(self.folder / name / "board.sqlite"))
        connection.execute(statement, bindings)
        connection.close()

    def corrupt_log(self, name):
        path = self.folder / name / "log.1"
        data = path.read_bytes()
        at = data.rindex(b"geral")
        path.write_bytes(data[:at] + b"G" + data[at + 1 :])

    def test_identical_disks_pass(self):
        self.assertEqual(len(self.receipts), 4)
        self.assertEqual(self.check(self.receipts), DiskReport(4, 2, []))

    def test_check_fails_if_a_post_is_missing_on_one_server(self):
        self.change("server2", "DELETE FROM posts WHERE key = (SELECT max(key) FROM posts)")
        violations = self.check().violations
        self.assertIn("the database of server2 is damaged: the last post of geral", violations[0])
        self.assertIn("have different posts: 1 differ, such as ('geral', 4)", violations[1])

    def test_check_fails_if_a_database_row_is_corrupt(self):
        self.change(
            "server1",
            "UPDATE posts SET body = CAST(body || x'00' AS BLOB) WHERE key = (SELECT min(key) FROM posts)",
        )
        violations = self.check().violations
        self.assertIn("the database of server1 cannot be read at the end: row", violations[0])

    def test_check_fails_if_the_acknowledgement_of_a_post_disagrees_with_the_disk(self):
        for change in ({"seq": 5}, {"index": 99}, {"chain": bytes(32)}, {"stream": "avisos"}, {"term": 9}):
            forged = attrs.evolve(self.receipts[-1], **change)
            violations = self.check([forged]).violations
            self.assertEqual(len(violations), 1, change)
            self.assertIn(f"the receipt of {forged.stream} {forged.seq} (d) says", violations[0])

    def test_check_fails_if_a_post_is_still_on_disk_after_its_deletion_was_acknowledged(self):
        change = Change(1.0, float("inf"), "")
        violations = check_disks(self.board, (), {("geral", 2): change}).violations
        self.assertEqual(len(violations), 2)
        self.assertIn("server1 has None as the text of ('geral', 2)", violations[0])

    def test_check_fails_if_a_setting_is_stored_on_only_one_server(self):
        row = SettingRow("topico", "geral", "", "Avisos")
        self.change("server2", "INSERT INTO settings VALUES (?, ?)", setting_key(row), encode_setting(row))
        violations = self.check().violations
        self.assertIn("server2 and server1 have different settings or edits", violations)

    def test_check_fails_if_a_later_post_was_acknowledged_with_a_lower_raft_term(self):
        forged = attrs.evolve(self.receipts[0], term=9)
        violations = self.check([forged, *self.receipts[1:]]).violations
        self.assertEqual(len(violations), 2)
        self.assertIn("says term 9 at index 3; the receipt of geral 2 (b) says term", violations[0])

    def test_corrupt_log_entry_is_reported(self):
        self.corrupt_log("server2")
        self.assertIn("the log of server2", self.check().violations[0])

    def test_check_fails_if_a_post_is_in_the_database_but_not_in_its_log_entry(self):
        harness = SqliteHarness(self)
        builder = harness.begin()
        harness.write(builder.persist([create("@0", "geral")]), builder.apply())
        applied, logged = publish("a", "ana", "geral", "a"), publish("b", "ana", "geral", "a")
        harness.write(builder.persist([applied], body=encode_batch([encode(logged)])), builder.apply())
        harness.stop()
        disk = read_disk(harness.directory, "server1")
        self.assertEqual(disk.violations, ["the log of server1 lacks post a at the position of geral 1"])

    def test_check_names_the_first_log_entry_that_differs_between_servers(self):
        one, other = (read_disk(self.folder / name, name) for name in ("server1", "server2"))
        self.assertEqual(differences(one, other), [])
        other.entries[4] = other.entries[5] = bytes(32)
        self.assertEqual(differences(one, other), ["server2 and server1 have different entries from 4 on"])
        one.entries = {5: one.entries[5]}  # the other one's log goes further back
        self.assertEqual(differences(one, other), ["server2 and server1 have different entries from 5 on"])
