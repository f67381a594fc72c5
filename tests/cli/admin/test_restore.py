"""Tests of which data ``restore`` compares a backup with, and of its preview and its question."""

import shutil
from contextlib import closing
from itertools import count
from pathlib import Path
from unittest import mock

import apsw
import attrs
from twisted.internet.defer import CancelledError

from bulletin.cli.admin.command_runner import Admin
from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.settings import BANNED
from bulletin.core.store.errors import StoreBusy
from bulletin.roles.supervisor.layout import save_layout
from bulletin.storage.disk.directory_lock import DirectoryLock
from bulletin.storage.offline.backup_merge import StoredPosts
from bulletin.storage.offline.offline_reader import find_server_directories, open_offline_data
from bulletin.storage.recovery.backup import back_up
from bulletin.storage.sql.log_replay import load_state_machine
from tests.cli.admin.offline_case import OfflineCommandCase
from tests.processes.shared_bugs import FAILING_COMMAND
from tests.storage.board_with_files import BoardWithFiles
from tests.storage.harness import SqliteHarness, ignore_progress
from tests.support.fake_s3 import FakeS3
from tests.support.fake_server_core import FakeServerCore


def removal(user, value=True):
    return lambda core: core.configure(SettingChange(BANNED, "", user, value))


def post(text):
    return lambda core: core.post("geral", text)


def deletion(seq):
    return lambda core: attrs.evolve(core.edit("geral", seq, ""), auth=AuthMethod.ADMINISTRATOR)


class RestoreCase(OfflineCommandCase):
    """The backup has a post by Ana, and the users Eva and Gil."""

    def setUp(self):
        self.data, self.file = Path(self.mktemp()).absolute(), Path(self.mktemp()).absolute()
        self.server, self._seeds = self.data / "server1", count(1)
        disk = SqliteHarness.unsynced(self, self.server)
        core = disk.begin()
        commands = core.channel("geral"), core.post("geral", "oi"), core.login("eva"), core.login("gil")
        disk.write(core.persist(commands), core.apply())
        disk.stop()
        save_layout(self.data, (3, 5555))
        self.back_up()

    def back_up(self, server=None):
        self.file.unlink(missing_ok=True)
        back_up(server or self.server, self.file, ignore_progress)

    def change(self, server, *changes, is_applied=True):
        """Add an entry for each change to a stopped server. Its tables get them only if ``is_applied``."""
        disk = SqliteHarness.unsynced(self, server)
        core = FakeServerCore(disk.start(), seed=next(self._seeds))  # The seed gives new request ids.
        core.last_index = disk.raft_log.last
        for change in changes:
            disk.write(core.persist([change(core)]), core.apply() if is_applied else None)
        disk.stop()

    def copy(self, target):
        return shutil.copytree(self.server, target)

    async def restore(self, *options, status=0):
        """Restore without a question, and return the JSON object, if there is one."""
        found, results = await self.run_command("--data", self.data, "restore", "--yes", *options, self.file)
        self.assertEqual(found, status, self.err.getvalue())
        return results[0] if results else None

    def removed(self):
        (server,) = find_server_directories(self.data)
        with open_offline_data(server) as stored:
            return sorted(load_state_machine(stored.connection).settings.get_all(BANNED))

    def texts(self):
        with open_offline_data(self.server) as stored:
            head = load_state_machine(stored.connection).streams.by_name["geral"]
            posts = StoredPosts(stored.connection)
            return [posts.find(head.number, seq).message for seq in range(1, head.seq + 1)]

    def directories(self):
        return sorted(path.name for path in self.data.glob("*/"))


class LaterDataTests(RestoreCase):
    async def test_newest_server_counts_with_its_unapplied_log(self):
        self.change(self.server, removal("eva"))
        self.change(newest := self.copy(self.data / "server2"), removal("gil"), deletion(1), is_applied=False)
        result = await self.restore()
        self.assertEqual((self.removed(), self.texts()), (["eva", "gil"], [""]))
        self.assertEqual(result["compared_with"], str(newest))
        self.assertEqual(result["kept"]["removed"], {"count": 2, "names": ["eva", "gil"]})

    async def test_deletion_counts_if_the_tables_do_not_even_have_the_post(self):
        self.change(self.server, post("segredo"), is_applied=False)
        self.back_up()
        self.change(self.server, deletion(2), is_applied=False)
        await self.restore()
        self.assertEqual(self.texts(), ["oi", ""])

    async def test_unreadable_server_is_named_and_the_next_one_is_used(self):
        self.change(self.server, removal("eva"))
        self.change(damaged := self.copy(self.data / "server2"), removal("gil"))
        with closing(apsw.Connection(str(damaged / "board.sqlite"))) as tables:
            tables.execute("UPDATE settings SET body = zeroblob(length(body))")
        await self.restore()
        self.assertEqual(self.removed(), ["eva"])
        self.assertIn(bytes(damaged), self.err.getvalue())

    async def test_quarantined_data_counts_although_no_server_is_left(self):
        self.change(self.server, removal("eva"))
        moved = self.server.rename(self.mktemp())
        self.server.mkdir()
        moved.rename(self.server / "damaged")
        await self.restore()
        self.assertEqual(self.removed(), ["eva"])

    async def test_comparison_ends_at_a_failing_command_and_says_so(self):
        self.change(self.server, removal("eva"), post("BOOM"), removal("gil"), is_applied=False)
        with FAILING_COMMAND.planted():
            await self.restore()
        self.assertEqual(self.removed(), ["eva"])
        self.assertIn(b" 4.1 ", self.err.getvalue())

    async def test_data_that_is_older_than_the_backup_is_ignored(self):
        self.change(self.server, removal("eva"))
        self.change(ahead := self.copy(Path(self.mktemp())), removal("eva", None))
        self.back_up(ahead)
        self.assertNotIn("kept", await self.restore())
        self.assertEqual(self.removed(), [])

    async def test_conflicting_history_is_ignored(self):
        self.change(fork := self.copy(Path(self.mktemp())), post("terça"))
        self.change(self.server, post("quinta"), removal("eva"))
        self.back_up(fork)
        self.assertNotIn("kept", await self.restore())

    async def test_another_board_is_ignored(self):
        shutil.rmtree(self.server)
        with mock.patch("tests.support.fake_server_core.CLUSTER", b"another-cluster!"):
            disk = SqliteHarness.unsynced(self, self.server)
            disk.begin()
            disk.stop()
        self.change(self.server, lambda core: core.login("eva"), removal("eva"))
        self.assertNotIn("kept", await self.restore())

    async def test_standby_is_not_compared_with_a_backup_from_after_its_last_restore(self):
        original = self.copy(Path(self.mktemp()))
        await self.restore()
        self.change(self.server, removal("eva"))
        self.back_up(original)
        self.assertNotIn("kept", await self.restore())

    async def test_second_restore_keeps_the_restrictions_from_before_and_after_the_first(self):
        self.change(self.server, removal("eva"))
        await self.restore()
        self.change(self.server, removal("gil"))
        await self.restore()
        self.assertEqual(self.removed(), ["eva", "gil"])

    async def test_deletion_after_a_restore_spares_the_lost_post_that_had_the_same_number(self):
        monday = shutil.copy(self.file, self.mktemp())
        self.change(self.server, post("terça"))
        self.back_up()
        tuesday, self.file = self.file, monday
        await self.restore()
        self.change(self.server, post("quinta"), deletion(1), deletion(2))
        self.file = tuesday
        await self.restore()
        self.assertEqual(self.texts(), ["", "terça"])

    async def test_newer_backup_after_older_ones_is_compared_with_the_original_data(self):
        monday = Path(shutil.copy(self.file, self.mktemp()))
        self.change(self.server, post("segredo"))
        self.back_up()
        self.change(self.server, deletion(2))
        tuesday, self.file = self.file, monday
        await self.restore()
        self.back_up()  # The schedule backs up the first attempt, and the operator restores that by mistake.
        await self.restore()
        self.change(self.server, removal("eva"))
        self.file = tuesday
        result = await self.restore()
        self.assertEqual(result["compared_with"], str(self.data / "server1.old"))
        self.assertEqual((self.texts(), self.removed()), (["oi", ""], ["eva"]))

    async def test_newer_backup_without_the_original_data_keeps_the_restrictions_and_says_why(self):
        monday = shutil.copy(self.file, self.mktemp())
        self.change(self.server, post("terça"))
        self.back_up()
        tuesday, self.file = self.file, monday
        await self.restore()
        shutil.rmtree(self.data / "server1.old")
        self.change(self.server, removal("eva"))
        self.file = tuesday
        await self.restore()
        self.assertEqual(self.removed(), ["eva"])
        self.assertIn(b"--exactly", self.err.getvalue())


class QuestionTests(RestoreCase):
    def setUp(self):
        super().setUp()
        self.change(self.server, removal("eva"), removal("gil"))

    def assert_unchanged(self):
        self.assertEqual((self.directories(), self.removed()), (["server1"], ["eva", "gil"]))

    async def answer(self, ask):
        """Restore at a terminal, where ``ask`` answers the question. Return the exit status."""
        with (
            mock.patch("bulletin.cli.foreground_job.can_prompt", return_value=True),
            mock.patch.object(Admin, "ask_yes_or_no", side_effect=ask),
        ):
            return await self.start("--data", self.data, "restore", self.file, as_json=False)[1]

    async def test_preview_comes_before_the_question_during_which_the_board_cannot_start(self):
        def decline(_question):
            for word in b"eva, gil", b"--bring-back", b"--exactly":
                self.assertIn(word, self.err.getvalue())
            self.assertRaises(StoreBusy, DirectoryLock(self.server).acquire)
            return False

        self.assertEqual(await self.answer(decline), 1)
        self.assert_unchanged()
        self.assertEqual(await self.answer(lambda _question: True), 0)
        self.assertEqual((self.directories(), self.removed()), (["server1", "server1.old"], ["eva", "gil"]))

    async def test_declined_restore_leaves_no_attachments_in_the_bucket(self):
        s3, board = FakeS3(self), BoardWithFiles.new(self, "plan.pdf")
        board.stop()
        self.back_up(board.directory)
        self.change(board.directory, post("oi"))
        words = "--data", board.directory, "restore", "--name", "one", "--files", s3.address, self.file
        for options, status, blobs in ((), 1, 0), (("--yes",), 0, 2):
            self.assertEqual(
                ((await self.run_command(*words, *options))[0], len(s3.blobs())), (status, blobs)
            )

    async def test_interrupted_question_leaves_no_draft(self):
        self.assertEqual(await self.answer(CancelledError), 130)
        self.assert_unchanged()

    async def test_yes_prints_the_preview_on_standard_output(self):
        await self.start("--data", self.data, "restore", "--yes", self.file, as_json=False)[1]
        self.assertIn(b"eva, gil", self.out.getvalue())

    async def test_options_bring_back_one_person_or_everybody(self):
        await self.restore("--bring-back", "eva")
        self.assertEqual(self.removed(), ["gil"])
        await self.restore("--exactly")
        self.assertEqual(self.removed(), [])

    async def test_unknown_name_changes_nothing(self):
        await self.restore("--bring-back", "eva", "--bring-back", "evo", status=1)
        self.assertIn(b"evo", self.err.getvalue())
        self.assert_unchanged()

    async def test_failing_comparison_changes_nothing_and_names_the_way_around(self):
        for place in "repairs.merge_later_board", "later_data.history_after":
            with mock.patch(f"bulletin.storage.offline.{place}", side_effect=KeyError):
                await self.restore(status=1)
            self.assertIn(b"--exactly", self.err.getvalue())
            self.assert_unchanged()

    async def test_restore_that_is_interrupted_before_or_after_its_commit_can_be_repeated(self):
        for step in "cli.admin.recovery.commit_draft", "storage.recovery.replacement.move_aside":
            with mock.patch(f"bulletin.{step}", side_effect=CancelledError):
                await self.restore(status=130)
            await self.restore()
            self.assertEqual(self.removed(), ["eva", "gil"])
