"""``doctor``, ``backup``, ``rescue`` and ``restore`` on data with a failing command or an unreadable row."""

import io
import json
import re
import shutil
from contextlib import closing
from pathlib import Path

import apsw
import attrs
from twisted.trial.unittest import TestCase

from bulletin.cli import foreground_job
from bulletin.cli.admin import Options
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.output import Console, Printer
from bulletin.core.board.failures import CommandFailure
from bulletin.core.board.handlers.dates import GRACE_SECONDS, remaining_grace
from bulletin.core.board.handlers.setting_changes import SettingChange
from bulletin.core.board.handlers.trash import TRASH, TrashScope
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import (
    AUDIT_LOG,
    BANNED,
    BARRED,
    FILE,
    LOGIN_CUTOFF,
    PUSH,
    REMOVED,
    RESTRICTING,
    THREAD_READ,
    TOPIC,
    TRUSTED_DATE,
)
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code
from bulletin.core.log.interface import position_of
from bulletin.core.log.membership import Membership
from bulletin.core.repairs.dropping import LOG_CUT, ROWS_DROPPED, is_disposable
from bulletin.core.repairs.merging import BACKUP_MERGED
from bulletin.core.store.errors import StoreError
from bulletin.core.store.records import decode_post, encode_row
from bulletin.i18n import Language
from bulletin.storage.disk.failure_records import FailureRecords
from bulletin.storage.disk.log_reader import read_entry
from bulletin.storage.disk.server_directory import ServerDirectory
from bulletin.storage.offline.offline_reader import find_server_directories
from bulletin.storage.recovery import rescue
from tests.processes.shared_bugs import FAILING_COMMAND, UNREADABLE_ROW
from tests.storage.harness import SqliteHarness
from tests.support.fake_server_core import FakeServerCore


class RepairTestCase(TestCase):
    """Its board has one server, with one post in its tables."""

    peer_ids = ()

    def setUp(self):
        self.data = Path(self.mktemp()).absolute()
        self.backups = self.data.with_name("backups")
        self.disk = SqliteHarness.unsynced(self, self.data / "server1")
        self.disk.peer_ids = self.peer_ids
        self.core = core = self.disk.begin()
        self.disk.write(core.persist([core.channel("geral"), core.post("geral", "oi")]), core.apply())

    async def run_admin(self, status, *words, as_json=False):
        """Run a command, check its exit status, and return its standard output."""
        options, out, err = Options({}), io.BytesIO(), io.BytesIO()
        options.parseOptions([*["--json"] * as_json, "--data", *map(str, (self.data, *words))])
        admin = Admin(options, Printer(Console(out, err), Language(), as_json))
        admin.startService()
        self.assertEqual(await admin.done, status, err.getvalue())
        self.output = (out.getvalue() + err.getvalue()).decode()
        return out.getvalue()

    async def admin(self, status, *words):
        """Run a command, check its exit status, and return its JSON objects merged into one."""
        lines = (await self.run_admin(status, *words, as_json=True)).splitlines()
        return {key: value for line in lines for key, value in json.loads(line).items()}

    def recovered(self):
        (server,) = find_server_directories(self.data)
        disk = SqliteHarness.unsynced(self, server)
        opened = disk.start()
        disk.stop()
        return opened

    def assert_recovered(self, posts, *audited):
        board = self.recovered().board
        entries = board.settings.get_all(AUDIT_LOG).values()
        repairs = [(each.action, each.whom, each.value) for each in entries if each.action != TOPIC]
        self.assertEqual((board.last_seq("geral"), repairs), (posts, [*audited]))

    def log_failing_command(self, *, was_new=True):
        """Stop the server with a log in which command 3.2 fails, between three sound posts."""
        core, disk = self.core, self.disk
        self.commands = [core.post("geral", text) for text in ("before", "BOOM", "after", "last")]
        disk.write(core.persist(self.commands[:3]))
        disk.write(core.persist(self.commands[3:]))
        self.entries = [read_entry(disk.raft_log, index) for index in (3, 4)]
        self.failure = CommandFailure(position_of(3, 2), "publish", "KeyError", was_new)
        disk.store.record_failure(self.failure, [])
        disk.stop()
        self.enterContext(FAILING_COMMAND.planted())


class TrashTests(RepairTestCase):
    async def test_a_fresh_backups_trash_does_not_expire_right_after_the_restore(self):
        dated = self.core.configure(SettingChange(TRUSTED_DATE, "", "", True))
        trash = attrs.evolve(dated, id="trash", kind=TRASH.kind, target="geral", payload=TrashScope().pack())
        self.disk.write(self.core.persist([dated, trash]), self.core.apply())
        self.disk.stop()
        await self.admin(0, "backup", "--to", self.backups)
        await self.admin(0, "restore", "--yes", self.backups)
        settings = self.recovered().board.settings
        self.assertEqual(settings.trash.hidden, {"geral"})
        self.assertEqual(remaining_grace(settings, dated.time + 86_400), GRACE_SECONDS)


class FailingCommandTests(RepairTestCase):
    async def test_every_command_names_the_entry_without_its_text(self):
        self.log_failing_command()
        for words in ("doctor",), ("backup", "--to", self.backups), ("rescue", "--yes"):
            await self.admin(1, *words)
            self.assertIn("--cut 3.2", self.output)
            self.assertNotIn("BOOM", self.output)
        await self.admin(1, "restore", "--yes", self.backups)

    async def test_a_cut_keeps_the_earlier_commands_and_refuses_retries_of_the_others(self):
        self.log_failing_command()
        result = await self.admin(0, "rescue", "--yes", "--cut", "3.2")
        self.assertEqual([each["position"] for each in result["cut"]], ["3.2", "3.3", "4.1"])
        self.assertFalse(result["may_be_acknowledged"])
        self.assert_recovered(2, (LOG_CUT, "3.2", 3))
        core = FakeServerCore(self.recovered(), seed=1)
        core.persist([*self.commands, core.post("geral", "new")])
        core.apply()
        outcomes = [answer.code or answer.number for _, answer in core.answers]
        self.assertEqual(outcomes, [2, *[Code.FORBIDDEN.value.code] * 3, 3])

    async def test_a_cut_needs_the_failing_position_and_a_confirmation(self):
        self.log_failing_command(was_new=False)
        self.patch(foreground_job, "can_prompt", lambda: False)
        for words in ("3.1", "--yes"), ("3.3", "--yes"), ("3.2",):
            self.assertTrue((await self.admin(1, "rescue", "--cut", *words))["may_be_acknowledged"])
        self.assertEqual([*self.data.iterdir()], [self.disk.directory])

    async def test_with_etcd_the_records_replace_the_log_and_the_list_of_voters(self):
        self.core.board.store_membership(Membership((), ()).encode())
        self.disk.write(applied=self.core.apply())
        self.log_failing_command()
        (self.disk.directory / "log.1").unlink()
        for was_new, servers, is_doubtful in (
            (False, [], True),
            (True, ["server-1", "elsewhere"], True),
            (True, ["server-1"], False),
        ):
            failure = attrs.evolve(self.failure, was_new=was_new, servers=servers)
            FailureRecords(self.disk.directory).save_command(failure, self.entries)
            self.assertEqual((await self.admin(1, "rescue"))["may_be_acknowledged"], is_doubtful)
        await self.admin(0, "rescue", "--yes", "--cut", "3.2")
        self.assert_recovered(2, (LOG_CUT, "3.2", 3))

    async def test_a_command_that_cannot_be_decoded_can_be_cut(self):
        self.disk.write(self.core.persist([attrs.evolve(self.core.post("geral", "x"), kind=250)]))
        self.disk.store.record_failure(CommandFailure(position_of(3, 1), "unknown", "", was_new=True), [])
        self.disk.stop()
        await self.admin(0, "rescue", "--yes", "--cut", "3.1")
        self.assert_recovered(1, (LOG_CUT, "3.1", 1))

    async def test_tables_past_the_command_are_combined_with_the_longest_log(self):
        core, disk = self.core, self.disk
        disk.write(core.persist([core.post("geral", "BOOM")]))
        disk.stop()
        ahead = SqliteHarness.unsynced(self, shutil.copytree(disk.directory, self.data / "server2"))
        ahead.start()
        ahead.write(applied=core.apply())
        ahead.stop()
        disk.start()
        disk.write(core.persist([core.post("geral", "only in the longer log")]))
        disk.stop()
        with FAILING_COMMAND.planted():
            await self.admin(1, "rescue", "--yes", "--cut", "3.1")
            await self.admin(0, "rescue", "--yes")
        self.assert_recovered(3)


class AcknowledgedCommandTests(RepairTestCase):
    """Entry 3 may have been acknowledged, and fails on replay."""

    def log(self, *commands):
        self.disk.write(self.core.persist(commands))
        self.disk.stop()
        self.enterContext(FAILING_COMMAND.planted())

    def ban(self, user):
        return self.core.configure(SettingChange(BANNED, "", user, True))

    async def cut(self, position="3.1"):
        """Return the dropped positions, and the texts of the recovered posts."""
        result = await self.admin(0, "rescue", "--yes", "--cut", position)
        with closing(apsw.Connection(str(self.disk.directory / "board.sqlite"))) as tables:
            rows = tables.execute("SELECT key, body FROM posts ORDER BY key")
            texts = [decode_post(StreamKind.CHANNEL, "geral", *row).message for row in rows]
        return [each["position"] for each in result["cut"]], texts

    async def assert_refused(self, culprit):
        await self.admin(1, "rescue", "--yes", "--cut", "3.1")
        self.assertIn(culprit, self.output)
        self.assertEqual([*self.data.iterdir()], [self.disk.directory])

    async def test_later_restrictions_and_posts_are_kept_with_their_numbers(self):
        post = self.core.post
        registering, refused = post("geral", "BOOM", "eva"), post("geral", "BOOM", "eva")
        later = post("geral", "secret"), post("geral", "kept"), self.core.edit("geral", 3, "")
        self.log(registering, registering, self.ban("eva"), refused, *later)
        self.assertEqual(await self.cut(), (["3.1", "3.4"], ["oi", "", "", "kept"]))
        self.assertTrue(self.recovered().board.settings.users.is_banned("eva"))

    async def test_a_dropped_post_loses_its_attachments(self):
        self.log(*self.core.post_with_file("geral", "BOOM", "a" * 32, "grades.txt"))
        await self.cut("3.2")
        self.assertIsNone(self.recovered().board.settings.get(FILE, "a" * 32))

    async def test_after_many_failures_the_rest_of_that_kind_is_cut(self):
        self.patch(rescue, "SINGLE_CUTS_MAX", 1)
        self.log(*(self.core.post("geral", text) for text in ("BOOM", "a", "BOOM", "b")), self.ban("ana"))
        self.assertEqual(await self.cut(), (["3.1", "3.3", "3.4"], ["oi", "", "a", "", ""]))

    async def test_a_failing_restriction_is_not_cut(self):
        self.log(self.core.post("geral", "BOOM"), self.ban("💣"))
        await self.assert_refused("3.2 (set:banido)")
        last_resort = await self.admin(1, "backup", "--to", self.backups)
        await self.admin(0, "restore", "--yes", last_resort["file"])
        self.assert_recovered(1, (BACKUP_MERGED, "", True))

    async def test_the_removal_of_a_push_subscription_is_not_cut(self):
        self.log(self.core.configure(SettingChange(PUSH, "ana", "💣", None)))
        await self.assert_refused("3.1 (set:push)")

    async def test_a_failing_stand_in_does_not_undo_a_later_restriction(self):
        self.log(self.core.post("geral", "a"), self.ban("ana"))
        self.patch(BoardState, "append", None)
        await self.assert_refused("3.1 (publish)")

    async def test_without_a_later_restriction_no_stand_in_is_needed(self):
        self.log(self.core.post("geral", "a"), self.core.post("geral", "b"))
        self.patch(BoardState, "append", None)
        self.assertEqual(await self.cut(), (["3.1", "3.2"], ["oi"]))

    async def test_commands_that_only_etcd_has_are_not_cut_unseen(self):
        self.log(self.core.post("geral", "BOOM"))
        failure = CommandFailure(position_of(3, 1), "publish", "KeyError", lacks_entries=True)
        FailureRecords(self.disk.directory).save_command(failure, [])
        await self.assert_refused("etcd")


class MissingVoterTests(RepairTestCase):
    peer_ids = SqliteHarness.peer_ids

    async def test_a_missing_voter_may_have_acknowledged_the_command(self):
        self.log_failing_command()
        self.assertTrue((await self.admin(1, "rescue"))["may_be_acknowledged"])
        # One warning is about their later posts, and one about the command.
        self.assertEqual(self.output.count("server-2, server-3"), 2)


class UnreadableRowTests(RepairTestCase):
    def setUp(self):
        super().setUp()
        self.disk.stop()

    def store(self, key, value=(1,), table="settings"):
        with closing(apsw.Connection(str(self.disk.directory / "board.sqlite"))) as tables:
            tables.execute(f"REPLACE INTO {table} VALUES (?, ?)", (key, encode_row(table, key, (value,))))

    async def test_a_server_names_the_row_and_moves_nothing(self):
        self.store("topico\ngeral\n", "UNREADABLE")
        with UNREADABLE_ROW.planted():
            self.assertIn("topico/geral/", str(self.assertRaises(StoreError, self.disk.start)))
        self.assertEqual((await self.admin(1, "doctor"))["code"], "row_unreadable")
        self.assert_recovered(1)  # by a corrected version
        self.assertEqual(await self.admin(1, "doctor"), {})

    async def test_a_failed_backup_displaces_none_and_is_restored_only_by_name(self):
        nightly, row = ("backup", "--to", self.backups, "--keep", 1), "lido_fios/jos%C3%A9/geral%201"
        good = await self.admin(0, *nightly)
        self.store("lido_fios\njosé\ngeral 1")
        failed = await self.admin(1, *nightly)
        self.assertEqual((failed["failed"], failed["dropped"]), (True, []))
        self.assertIn(row, (await self.admin(1, "doctor"))["description"])
        await self.admin(1, "restore", "--yes", self.backups, "--drop-row", row)
        self.assertIn(good["file"], self.output)
        await self.admin(1, "restore", "--yes", failed["file"])
        restored = await self.admin(0, "restore", "--yes", failed["file"], "--drop-row", row)
        self.assertEqual(restored["dropped_rows"], [row])
        self.assert_recovered(1, (ROWS_DROPPED, THREAD_READ, 1))
        await self.admin(0, *nightly)
        await self.admin(0, "restore", "--yes", self.backups)

    async def test_a_rescue_drops_only_rows_that_are_named_and_unreadable(self):
        self.store("lido_fios\nana\na")
        self.store("lido_fios\nana\nb", (1, 2))
        self.store("lido_fios\nana\nc", {"a": 1})
        await self.admin(1, "rescue", "--yes", "--drop-row", "lido_fios/ana/a")
        await self.admin(0, "rescue", "--yes", "--drop-row", "lido_fios")
        self.assert_recovered(1, (ROWS_DROPPED, THREAD_READ, 2))
        self.assertEqual([*self.recovered().board.settings.get_all(THREAD_READ, "ana")], ["b"])

    async def test_a_rescue_names_the_dropped_row_or_says_that_there_was_none(self):
        async def notes_on_rows(*words):
            await self.run_admin(0, "rescue", "--yes", *words)
            return re.findall(r"(?m)^- .*\brow\b.*", self.output)

        self.store("lido_fios\nana\na")
        (dropped,) = await notes_on_rows("--drop-row", "lido_fios")
        self.assertIn("lido_fios/ana/a", dropped)
        self.assertEqual(len(await notes_on_rows("--drop-row", "lido_fios")), 1)
        self.assertEqual(await notes_on_rows(), [])

    async def test_no_row_of_e_mail_prevents_a_rescue(self):
        keys = "email\nana\n", "link_email\nana\na", "correio_config\n\n", "correio_rodada\n\n"
        for key in keys:
            self.store(key, {"a": 1})
        result = await self.admin(0, "rescue", "--yes", *(f"--drop-row={key.split()[0]}" for key in keys))
        self.assertEqual(len(result["dropped_rows"]), len(keys))

    async def test_a_row_that_only_the_log_has_is_found_and_dropped(self):
        self.disk.start()
        self.disk.write(
            self.core.persist([self.core.configure(SettingChange(TOPIC, "geral", "", "UNREADABLE"))])
        )
        self.disk.stop()
        with UNREADABLE_ROW.planted():
            await self.admin(1, "backup", "--to", self.backups)
            await self.admin(1, "rescue", "--yes")
            await self.admin(0, "rescue", "--yes", "--drop-row", "topico/geral/")
            self.assert_recovered(1, (ROWS_DROPPED, TOPIC, 1))

    async def test_a_row_from_the_log_is_dropped_together_with_a_later_failing_command(self):
        self.disk.start()
        topic = self.core.configure(SettingChange(TOPIC, "geral", "", "UNREADABLE"))
        for command in topic, self.core.post("geral", "BOOM"):
            self.disk.write(self.core.persist([command]))
        self.disk.stop()
        with UNREADABLE_ROW.planted(), FAILING_COMMAND.planted():
            result = await self.admin(0, "rescue", "--yes", "--drop-row", "topico", "--cut", "4.1")
        self.assertEqual(result["dropped_rows"], ["topico/geral/"])

    async def test_a_row_that_restricts_access_is_never_dropped(self):
        self.assertEqual([*filter(is_disposable, (*RESTRICTING, REMOVED, BARRED, LOGIN_CUTOFF))], [])
        self.store("removido\ngeral\n", {"a": 1})
        await self.admin(1, "rescue", "--yes", "--drop-row", "removido/geral/")
        self.assertIn("removido/geral/", self.output)

    async def test_unreadable_rows_of_other_tables_fail_a_backup_that_is_kept(self):
        for table, key in ("posts", 1 << 40 | 1), ("operations", 1), ("heads", 1):
            self.store(key, table=table)
            result = await self.admin(1, "backup", "--to", self.backups)
            self.assertIn(Path(result["file"]), self.backups.iterdir())
            self.assertIn(f"{table}/{key}", self.output)

    async def test_a_rescue_does_not_fall_back_to_a_server_that_lacks_posts(self):
        shutil.copytree(self.disk.directory, self.data / "server2")
        self.disk.start()
        self.disk.write(self.core.persist([self.core.post("geral", "newer")]), self.core.apply())
        self.disk.stop()
        self.store("lido_fios\nana\na")
        await self.admin(1, "rescue", "--yes")
        await self.admin(0, "rescue", "--yes", "--drop-row", "lido_fios/ana/a")
        self.assert_recovered(2, (ROWS_DROPPED, THREAD_READ, 1))

    async def test_a_rescue_finds_data_that_an_earlier_version_has_quarantined(self):
        self.store("apagadas_em_massa\ngeral\n", [[seq, seq] for seq in range(501)])
        ServerDirectory(self.disk.directory, self.disk.files).quarantine("a long array")
        self.assertIsNone(self.disk.start().board)
        self.disk.stop()
        await self.admin(0, "rescue", "--yes")
        self.assert_recovered(1)
