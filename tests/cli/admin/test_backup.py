"""Tests of the output and exit status of ``backup``, ``restore`` and ``rescue``."""

import os
import shutil
import stat
import time
from contextlib import closing
from pathlib import Path
from unittest import mock

import apsw
import attrs
from twisted.internet.defer import Deferred, succeed

from bulletin.cli.admin import backup
from bulletin.cli.admin.backup_status import read_status
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.old_copies import say_old_copies
from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.gates import REVISION
from bulletin.core.board.handlers.periods import SET_PERIOD, PeriodChange
from bulletin.core.board.settings import PAGE_URL
from bulletin.core.limits import MIB
from bulletin.core.log.membership import Member, Membership
from bulletin.core.reference.registration import ReferenceRecord
from bulletin.monitoring.checks.backups import STATUS_FILE, check_backups
from bulletin.monitoring.control_socket import CONTROL_SOCKET_NAME
from bulletin.roles.machine.topology import Machine, Topology
from bulletin.roles.machine.topology_file import save_topology
from bulletin.roles.supervisor.layout import save_layout
from bulletin.storage.disk.directory_lock import DirectoryLock
from bulletin.storage.disk.filesystem import SystemFiles
from bulletin.storage.disk.upgrade_hold import remember_hold
from bulletin.storage.offline.offline_moves import find_moved_aside
from bulletin.storage.offline.offline_reader import find_server_directories
from bulletin.storage.recovery.backup_directory import back_up_to
from bulletin.storage.reference_state import ReferenceStore
from tests.cli.admin.offline_case import OfflineCommandCase
from tests.storage.board_with_files import BoardWithFiles
from tests.storage.harness import SqliteHarness
from tests.storage.recovery.written_servers import write_server


class BackupCommandTests(OfflineCommandCase):
    def setUp(self):
        self.data = Path(self.mktemp())
        disk = SqliteHarness.unsynced(self, self.data / "server2")
        builder = disk.begin()
        disk.write(builder.persist([builder.channel("geral"), builder.post("geral", "oi")]), builder.apply())
        disk.stop()
        self.file = self.data / "board.backup"

    async def test_copies_from_before_a_restore_are_named_but_rotating_backups_are_not(self):
        nightly, here = Path(self.mktemp()), ("--data", self.data)
        await self.run_command(*here, "backup", self.file)
        _, (old,) = await self.run_command(*here, "backup", "--to", nightly)
        _, (restored,) = await self.run_command(*here, "restore", nightly, "--yes")
        admin, done = self.start(*here, "backup", "--to", nightly, "--keep", 1)
        self.assertEqual(await done, 0)
        say_old_copies(admin)
        named = [line[2:] for line in self.err.getvalue().decode().splitlines() if line.startswith("- ")]
        self.assertCountEqual(named, [old["file"], str(self.file.absolute()), *restored["aside"]])
        admin, done = self.start(*here, "backup", self.mktemp())
        await done
        say_old_copies(admin)
        self.assertNotIn(f"- {Path(old['file']).parent}", self.err.getvalue().decode().splitlines())

    async def test_a_latin_1_directory_is_refused_for_a_backup_but_can_be_restored_from(self):
        folder = self.data / os.fsdecode("cópias".encode("latin-1"))
        folder.mkdir()
        self.assertEqual(await self.start("--data", self.data, "backup", folder / "b", as_json=False)[1], 1)
        self.assertIn(b"UTF-8", self.err.getvalue())
        self.flushLoggedErrors(UnicodeEncodeError)
        self.assertEqual([*folder.iterdir()], [])
        await self.run_command("--data", self.data, "backup", self.file)
        status, (restored,) = await self.run_command(
            "--data", self.mktemp(), "restore", shutil.copy(self.file, folder)
        )
        self.assertEqual((status, restored["posts"]), (0, 1))

    async def test_a_recovery_keeps_the_upgrade_on_hold(self):
        await self.run_command("--data", self.data, "backup", self.file)
        remember_hold(find_server_directories(self.data)[0], is_requested=True)
        for words in ("restore", self.file), ("rescue",):
            status, _ = await self.run_command("--data", self.data, *words, "--yes")
            (server,) = find_server_directories(self.data)
            self.assertEqual((status, remember_hold(server, is_requested=False)), (0, True))

    async def test_restore_creates_server1_under_the_data_directory_or_with_name_option_writes_directly_into_it(
        self,
    ):
        status, (result,) = await self.run_command("--data", self.data, "backup", self.file)
        self.assertEqual((status, result["file"], result["posts"]), (0, str(self.file.absolute()), 1))
        self.assertIn(b"100%", self.err.getvalue())
        new = self.data / "new"
        status, (restored,) = await self.run_command("--data", new, "restore", self.file)
        self.assertEqual((status, restored["posts"]), (0, 1))
        self.assertTrue((new / "server1" / "board.sqlite").exists())
        status, _ = await self.run_command("--data", new / "two", "restore", "--name", "two", self.file)
        self.assertEqual(status, 0)
        self.assertTrue((new / "two" / "board.sqlite").exists())

    async def test_restore_and_rescue_say_where_the_links_still_point(self):
        board, address = BoardWithFiles.new(self, "plan.pdf"), "https://velho.test"
        board.commit(board.core.configure(SettingChange(PAGE_URL, "", "", address)))
        board.stop()
        await self.run_command("--data", board.directory, "backup", self.file)
        for words in (("restore", self.file), ("rescue", "--yes", board.directory)):
            self.assertEqual(await self.start("--data", self.mktemp(), *words, as_json=False)[1], 0)
            self.assertIn(address, self.out.getvalue().decode())

    async def test_restore_warns_if_a_period_will_delete_posts_again(self):
        for days in None, 30:
            board, file = BoardWithFiles.new(self), self.mktemp()
            command = board.core.configure(SettingChange(PAGE_URL, "", "", None))
            payload = PeriodChange("private", days).pack()
            board.commit(attrs.evolve(command, kind=SET_PERIOD.kind, payload=payload))
            board.stop()
            await self.run_command("--data", board.directory, "backup", file)
            self.assertEqual(await self.start("--data", self.mktemp(), "restore", file, as_json=False)[1], 0)
            self.assertEqual(b" expire\n" in self.err.getvalue(), days is not None)

    async def test_restore_takes_the_newest_incremental_backup_and_fails_with_a_list_of_missing_files(self):
        board, backups = BoardWithFiles.new(self), self.data / "backups"
        back_up = ("--data", board.directory, "backup", "--to", backups, "--keep", "1")
        board.stop()
        _, (first,) = await self.run_command(*back_up)
        board.start()
        board.attach("plan.pdf")
        board.stop()
        status, (second,) = await self.run_command(*back_up)
        self.assertEqual((status, second["dropped"], second["missing"]), (0, [first["file"]], []))
        next(backups.glob("files/*/*")).unlink()
        status, (restored,) = await self.run_command("--data", self.data / "new", "restore", backups)
        self.assertEqual((status, restored["posts"], restored["missing"]), (1, 1, ["geral #1 plan.pdf"]))
        self.assertIn(b"geral #1 plan.pdf", self.err.getvalue())

    async def test_backup_without_a_quorum_fails_prunes_nothing_and_is_not_preferred(self):
        stale, backups = Path(self.mktemp()), self.data / "backups"
        write_server(self, stale, "a")
        current = write_server(self, Path(self.mktemp()), "abc")
        to = ("--timeout", "0.1", "backup", "--to", backups, "--keep", "1")
        _, (good,) = await self.run_command("--data", current, *to)
        running = DirectoryLock(stale)  # like a server that is cut off, it passes no barrier
        running.acquire()
        self.addCleanup(running.release)
        status, (result,) = await self.run_command("--data", stale, *to)
        self.assertEqual((status, result["may_be_incomplete"], result["dropped"]), (1, True, []))
        _, (restored,) = await self.run_command("--data", self.data / "a", "restore", backups)
        self.assertEqual((restored["posts"], restored["may_be_incomplete"]), (good["posts"], False))
        _, (restored,) = await self.run_command("--data", self.data / "b", "restore", result["file"])
        self.assertEqual((restored["posts"], restored["may_be_incomplete"]), (1, True))
        status, (again,) = await self.run_command("--data", self.data / "b", "backup", self.file)
        self.assertEqual((status, again["may_be_incomplete"]), (0, False))

    async def test_commands_refuse_a_directory_with_two_boards(self):
        await self.run_command("--data", self.data, "backup", self.file)
        await self.run_command("--data", self.data / "rehearsal", "restore", "--name", "one", self.file)
        for server in ("server2", "rehearsal"):
            os.mknod(self.data / server / CONTROL_SOCKET_NAME, stat.S_IFSOCK | 0o600)
        for words in (("backup", self.data / "second"), ("policy", "open"), ("servers",)):
            self.assertEqual(await self.run_command("--data", self.data, *words), (1, []))
            self.assertIn(b"rehearsal", self.err.getvalue())
        (self.data / "rehearsal").rename(self.data / "rehearsal.old")
        await self.run_command("--data", self.data, "servers")
        self.assertNotIn(b"rehearsal", self.err.getvalue())

    async def test_rehearsal_does_not_stand_in_for_an_unreadable_board(self):
        await self.run_command("--data", self.data, "backup", self.file)
        await self.run_command("--data", self.data / "new", "restore", self.file)
        (self.data / "server2" / "board.sqlite").write_bytes(b"gone")
        self.assertEqual(await self.run_command("--data", self.data, "backup", self.data / "second"), (1, []))

    async def test_backup_next_to_an_unreadable_server_is_complete_only_if_a_quorum_confirms_it(self):
        (self.data / "server1").mkdir()
        (self.data / "server1" / "board.sqlite").write_bytes(b"gone")
        words = ("--data", self.data, "backup", "--to", self.data / "backups")
        status, (result,) = await self.run_command(*words)
        self.assertEqual((status, result["posts"], result["may_be_incomplete"]), (1, 1, True))
        running = DirectoryLock(self.data / "server2")
        running.acquire()
        self.addCleanup(running.release)
        self.patch(backup, "has_current_tables", lambda *_: succeed(True))
        status, _ = await self.run_command(*words)
        self.assertEqual(status, 0)
        self.assertIn(b"server1", self.err.getvalue())

    async def test_backup_of_a_removed_machine_is_incomplete(self):
        machines = tuple(Machine(str(n), n, f"10.0.0.{n}", 5555, (n,)) for n in (1, 2))
        for removed, expected in (("1", (0, False)), ("2", (1, True))):
            save_topology(self.data, Topology("board", "2", machines, removed=frozenset({removed})))
            status, (result,) = await self.run_command("--data", self.data, "backup", self.data / removed)
            self.assertEqual((status, result["may_be_incomplete"]), expected)

    async def test_backup_of_a_stopped_machine_is_incomplete_if_the_board_has_others(self):
        """It may have been moved or replaced since it stopped."""
        machines = tuple(Machine(str(n), n, f"10.0.0.{n}", 5555, (n,)) for n in (1, 2))
        save_topology(self.data, Topology("board", "2", machines))
        status, (result,) = await self.run_command("--data", self.data, "backup", self.file)
        self.assertEqual((status, result["may_be_incomplete"]), (1, True))

    async def test_backup_of_a_stopped_server_is_incomplete_if_a_quorum_is_on_other_machines(self):
        voters = tuple(Member(bytes([n]) * 16, f"server{n}", f"tcp://10.0.0.{n}:5561", n) for n in (1, 2, 3))
        self.patch(backup, "read_membership", lambda _: Membership(voters))
        self.assertEqual((await self.run_command("--data", self.data, "backup", self.data / "a"))[0], 1)
        shutil.copytree(self.data / "server2", self.data / "server3")  # as in a pool that containers share
        self.assertEqual((await self.run_command("--data", self.data, "backup", self.data / "b"))[0], 0)

    async def test_restore_warns_of_undone_removals_before_it_asks_and_on_a_new_machine(self):
        await self.run_command("--data", self.data, "backup", self.file)
        for data, expected in ((self.data, 1), (self.data / "new", 0)):  # nobody confirms the first
            self.assertEqual(
                await self.start("--data", data, "restore", self.file, as_json=False)[1], expected
            )
            self.assertIn(b"removals, erasures, password changes", self.out.getvalue() + self.err.getvalue())

    async def test_restore_replaces_a_stopped_board_once_that_is_confirmed(self):
        await self.run_command("--data", self.data, "backup", self.file)
        save_layout(self.data, (3, 5555))
        words, running = ("--data", self.data, "restore", self.file), DirectoryLock(self.data)
        self.assertEqual(await self.run_command(*words), (1, []))
        running.acquire()
        self.assertEqual(await self.run_command(*words, "--yes"), (1, []))
        running.release()
        with mock.patch("bulletin.storage.recovery.replacement.move_aside", side_effect=OSError(5, "failed")):
            self.assertEqual(await self.run_command(*words, "--yes"), (1, []))
        status, (result,) = await self.run_command(*words, "--yes")
        self.assertEqual((status, result["posts"]), (0, 1))
        self.assertEqual(find_server_directories(self.data), [self.data / "server1"])
        self.assertTrue((self.data / "server2.old" / "board.sqlite").exists())

    async def test_restore_names_the_server_as_the_next_start_expects_it(self):
        await self.run_command("--data", self.data, "backup", self.file)
        save_layout(self.data, (1, 5555))
        save_topology(self.data, Topology("board", "2", (Machine("2", 2, "10.0.0.2", 5555, (2,)),)))
        for data, option, name in (
            (self.data, "--yes", "server2"),
            (self.mktemp(), "--into-pool", "servidor-1"),
        ):
            refused = await self.run_command("--data", data, "restore", option, "--name", "other", self.file)
            self.assertEqual(refused, (1, []))
            _, (result,) = await self.run_command("--data", data, "restore", option, self.file)
            self.assertEqual((result["name"], Path(result["directory"]).name), (name, name))

    async def test_restore_into_any_server_of_an_emptied_machine(self):
        await self.run_command("--data", self.data, "backup", self.file)
        server = Path(self.mktemp()) / "server2"
        server.mkdir(parents=True)
        save_layout(server.parent, (3, 5555))
        status, _ = await self.run_command("--data", server, "restore", "--name", "server2", self.file)
        self.assertEqual((status, find_server_directories(server.parent)), (0, [server]))

    async def test_restore_warns_if_three_servers_do_not_fit(self):
        await self.run_command("--data", self.data, "backup", self.file)
        for free, warns in ((1000 * MIB, False), (200 * MIB, True)):
            with mock.patch.object(SystemFiles, "free", return_value=free):
                status, _ = await self.run_command("--data", self.data, "restore", "--yes", self.file)
            self.assertEqual((status, b"too little room" in self.err.getvalue()), (0, warns))
        self.assertEqual(
            [each.name for each in find_moved_aside(self.data)], ["server2.old", "server2.old.old"]
        )

    async def test_damaged_backup_leaves_the_old_board_in_place(self):
        await self.run_command("--data", self.data, "backup", self.file)
        with closing(apsw.Connection(str(self.file))) as tables:
            tables.execute("UPDATE posts SET body = zeroblob(length(body))")
        self.assertEqual(await self.run_command("--data", self.data, "restore", "--yes", self.file), (1, []))
        self.assertEqual([path.name for path in self.data.glob("*/")], ["server2"])

    async def test_rescue_lets_the_operator_choose_between_forks(self):
        data = Path(self.mktemp())
        original = write_server(self, data / "one", "abcd")
        write_server(self, data / "two", "a", "x")
        status, disks = await self.run_command("--data", data, "rescue", "--yes")
        self.assertEqual(
            (status, [(disk["posts"], disk["best"]) for disk in disks]), (1, [(4, False), (2, False)])
        )
        status, (disk, result) = await self.run_command(
            "--data", data, "rescue", "--yes", "--prefer", original
        )
        self.assertEqual((status, disk["posts"], len(result["aside"])), (0, 4, 2))

    async def test_rescue_names_and_takes_the_newest_disk_of_a_fork(self):
        data = Path(self.mktemp())
        lagging = write_server(self, data / "behind", "ab")
        current = write_server(self, data / "current", "abcd")
        write_server(self, data / "fork", "a", "x")
        common = write_server(self, data / "common", "a")
        words = ("--data", data, "rescue", "--yes")
        for undecided in ((), ("--prefer", common)):
            self.assertEqual((await self.run_command(*words, *undecided))[0], 1)
            self.assertIn(bytes(current), self.err.getvalue())
        status, (*disks, _) = await self.run_command(*words, "--prefer", lagging)
        self.assertEqual((status, [disk["posts"] for disk in disks if disk["best"]]), (0, [4]))

    async def test_backup_of_stopped_servers_is_incomplete_only_if_they_have_forked(self):
        data = Path(self.mktemp())
        empty = SqliteHarness.unsynced(self, data / "empty")
        empty.start()
        empty.stop()
        current = write_server(self, data / "current", "abcd")
        for name, terms, expected in (("behind", ["ab"], (0, False)), ("fork", ["a", "x"], (1, True))):
            write_server(self, data / name, *terms)
            status, (result,) = await self.run_command("--data", data, "backup", self.data / name)
            self.assertEqual((status, result["may_be_incomplete"]), expected)
        self.assertIn(bytes(current), self.err.getvalue())

    async def test_summary_has_the_real_time_of_the_last_post_after_posts_under_a_wrong_date(self):
        now, future = 1.8e9, 1.9e9
        for is_applied in (True, False):
            disk = SqliteHarness.unsynced(self, Path(self.mktemp()))
            core = disk.begin()
            for name in ("geral", "quiet"):
                commands = [core.channel(name), attrs.evolve(core.post(name, "wrong"), time=future)]
                disk.write(core.persist(commands), core.apply())
            record = core.persist([attrs.evolve(core.post("geral", "right"), time=now, revision=REVISION)])
            disk.write(record, core.apply() if is_applied else None)
            disk.stop()
            for words in (("backup", self.mktemp()), ("rescue",)):
                _, (result,) = await self.run_command("--data", disk.directory, *words)
                self.assertEqual(result["last_received"], now)

    def findings_after(self, hours):
        return [each.code for each in check_backups(read_status(self.data), time.time() + hours * 3600)]

    async def test_only_a_schedule_makes_backups_overdue(self):
        scheduled = ("--data", self.data, "backup", "--to", self.data / "backups", "--scheduled")
        self.assertEqual(self.findings_after(1000), [])
        await self.run_command("--data", self.data, "backup", self.file)
        self.assertEqual(read_status(self.data).file, str(self.file.absolute()))
        self.assertEqual(self.findings_after(1000), [])
        _, (result,) = await self.run_command(*scheduled)
        self.assertEqual(read_status(self.data / "server2").file, result["file"])
        self.assertEqual((self.findings_after(26), self.findings_after(28)), ([], ["backup_overdue"]))
        self.assertEqual(await self.run_command("--data", self.data, "backup", "--unschedule"), (0, []))
        self.assertEqual((self.findings_after(1000), read_status(self.data).file), ([], result["file"]))

    async def test_failed_scheduled_backup_is_reported_at_once_until_one_succeeds(self):
        good, bad = ("--to", self.data / "backups"), ("--to", self.data / "unmounted" / "backups")
        for words, expected in (
            (bad, []),
            ((*bad, "--scheduled"), ["backup_failed"]),
            (good, []),
            ((*bad, "--scheduled"), ["backup_failed"]),
            (("--unschedule",), []),
        ):
            await self.run_command("--data", self.data, "backup", *words)
            self.assertEqual(self.findings_after(0), expected, words)

    async def test_manual_backup_that_lacks_attachments_is_reported(self):
        board = BoardWithFiles.new(self, "plan.pdf")
        board.stop()
        self.data = board.directory
        shutil.rmtree(self.data / "files")
        await self.run_command("--data", self.data, "backup", self.file)
        self.assertEqual(self.findings_after(0), ["backup_failed"])

    async def test_backup_takes_the_attachments_that_one_server_lacks_from_another(self):
        board, data = BoardWithFiles.new(self, "plan.pdf"), Path(self.mktemp())
        board.stop()
        for name in ("server1", "server2"):
            shutil.copytree(board.directory, data / name)
        for name in ("server1", "server2"):
            files = (data / name / "files").rename(data / "aside")
            for words in ([data / f"{name}.backup"], ["--to", data / f"of-{name}"]):
                self.assertEqual(
                    (await self.run_command("--data", data, "backup", *words))[1][0]["missing"], []
                )
            files.rename(data / name / "files")

    async def test_schedule_that_never_works_is_overdue_despite_manual_backups(self):
        status, _ = await self.run_command("--data", self.data, "backup", "--to", self.data, "--scheduled")
        self.assertEqual((status, read_status(self.data).succeeded), (1, None))
        await self.run_command("--data", self.data, "backup", self.file)
        self.assertEqual(self.findings_after(4), ["backup_overdue"])

    async def test_backup_succeeds_although_its_record_is_damaged_or_cannot_be_written(self):
        record, back_up = self.data / "server2" / STATUS_FILE, ("--data", self.data, "backup", "--to")
        for damage in (b"", b"\xff", b"[]", b'{"due": "soon"}'):
            record.write_bytes(damage)
            self.assertEqual(self.findings_after(1000), [])
        _, (result,) = await self.run_command(*back_up, self.data / "backups")
        self.assertEqual(read_status(self.data).file, result["file"])
        record.unlink()
        record.mkdir()
        status, _ = await self.run_command(*back_up, self.data / "backups")
        self.assertEqual(status, 0)
        self.assertIn(STATUS_FILE.encode(), self.err.getvalue())

    async def test_restore_passes_over_the_backups_of_a_board_that_has_started_over_empty(self):
        empty, backups = Path(self.mktemp()), self.data / "backups"
        disk = SqliteHarness.unsynced(self, Path(self.mktemp()))
        disk.begin()
        disk.stop()
        # The harness always uses the same cluster id, but a board that starts over has a new one.
        await self.run_command("--data", disk.directory, "backup", self.file)
        await self.run_command("--data", empty, "restore", self.file)
        for number, (data, posts) in enumerate(((empty, 0), (self.data, 1), (empty, 1), (empty, 1))):
            status, _ = await self.run_command("--data", data, "backup", "--to", backups, "--scheduled")
            self.assertEqual(status, 0)
            _, (restored,) = await self.run_command("--data", empty.parent / str(number), "restore", backups)
            self.assertEqual(restored["posts"], posts)

    async def test_restore_lists_the_candidates_among_forks(self):
        new, backups, files = Path(self.mktemp()), self.data / "backups", []
        for data in (self.data, write_server(self, Path(self.mktemp()), "abc")):
            _, (result,) = await self.run_command("--data", data, "backup", "--to", backups)
            files.append(result["file"])
        self.assertEqual(await self.run_command("--data", new, "restore", backups), (1, []))
        self.assertFalse(find_server_directories(new))
        for file in files:
            self.assertIn(file.encode(), self.err.getvalue())

    async def test_backup_without_its_attachments_replaces_a_board_only_on_request(self):
        board, backups = BoardWithFiles.new(self, "a.pdf"), Path(self.mktemp())
        back_up_to(board.directory, backups, lambda *_: None)
        shutil.rmtree(backups / "files")
        words = ("--data", self.data, "restore", "--into-pool", "--yes", backups)
        self.assertEqual(await self.run_command(*words), (1, []))
        self.assertIn(b"a.pdf", self.err.getvalue())
        self.assertEqual([*self.data.iterdir()], [self.data / "server2"])
        (self.data / "reference").mkdir()
        shutil.rmtree(self.data / "server2")
        self.assertEqual(await self.run_command(*words), (1, []), "the board has lost its databases")
        (self.data / "reference").rmdir()
        write_server(self, self.data / "server2", "a")
        status, (result,) = await self.run_command(*words, "--allow-missing")
        self.assertEqual((status, len(result["missing"])), (1, 1))

    async def enter_directory_with_pool(self):
        """Change to a directory in which the roles were started without options, and back that board up."""
        self.data = self.data.absolute()
        self.addCleanup(os.chdir, Path.cwd())
        os.chdir(self.data)
        shutil.copytree("server2", "bulletin-servers/servidor-1")
        with closing(ReferenceStore(Path("bulletin-reference-data"))) as reference:
            reference.open()
            reference.write(ReferenceRecord(cluster=b"c" * 16))
        await self.run_command("backup", "pool.backup")

    async def test_restore_replaces_the_only_board_and_its_reference(self):
        await self.enter_directory_with_pool()
        _, (result,) = await self.run_command("restore", "--yes", "pool.backup")
        aside = [Path(each).name for each in result["aside"]]
        self.assertEqual(aside, ["servidor-1.old", "bulletin-reference-data.old"])
        self.assertFalse(find_server_directories(Path("bulletin-data")))

    async def test_among_two_boards_only_the_backup_or_the_operator_chooses_what_is_replaced(self):
        await self.enter_directory_with_pool()
        await self.run_command("--data", "bulletin-data", "restore", "pool.backup")
        await self.run_command("backup", "other.backup")
        self.assertIn(b"bulletin-data", self.err.getvalue())
        _, (result,) = await self.run_command("restore", "--yes", "pool.backup")
        self.assertEqual(result["name"], "servidor-1")
        # Both boards now descend from that backup.
        for words in (
            "restore --yes pool.backup",
            "rescue --yes",
            "users ana erase --yes",
            "upgrade --finish",
            "webhooks revoke ab",
        ):
            self.assertEqual(await self.run_command(*words.split()), (1, []))
            self.assertIn(b"--data bulletin-servers", self.err.getvalue())

    async def test_added_server_is_no_second_board(self):
        await self.enter_directory_with_pool()
        shutil.copytree("server2", "bulletin-server-data")
        self.assertEqual((await self.run_command("rescue", "--yes"))[0], 0)

    async def test_key_file_goes_to_the_whole_board_and_does_not_hide_a_stopped_pool(self):
        await self.enter_directory_with_pool()
        await self.run_command("keys")
        self.assertTrue(any((self.data / "bulletin-data").iterdir()))
        self.assertEqual((await self.run_command("backup", "second.backup"))[0], 0)
        self.assertIn(b"bulletin-servers", self.err.getvalue())

    async def test_restore_warns_only_of_a_backup_of_another_board(self):
        await self.enter_directory_with_pool()
        await self.run_command("restore", "--yes", "pool.backup")
        self.assertNotIn(b"different board", self.err.getvalue())
        with closing(apsw.Connection("pool.backup")) as tables:
            tables.execute("INSERT INTO meta VALUES ('origin', ?)", (b"o" * 16,))
        await self.run_command("restore", "pool.backup")
        self.assertIn(b"different board", self.err.getvalue())

    async def test_restore_that_was_killed_can_be_repeated(self):
        await self.run_command("--data", self.data, "backup", self.file)
        draft = self.data / "new" / "server1" / "board.sqlite.new"
        draft.parent.mkdir(parents=True)
        draft.write_bytes(b"half")
        for ignored in ("lost+found", "1.old"):
            (self.data / "new" / ignored).mkdir()
        for expected in (0, 1):
            status, _ = await self.run_command("--data", self.data / "new", "restore", self.file)
            self.assertEqual(status, expected)

    async def test_keep_daily_spares_the_last_backup_of_each_day_however_many_follow(self):
        backups = self.data / "backups"
        words, files = ("--data", self.data, "backup", "--to", backups), []
        for number, day in enumerate(("01", "02", "09", "09", "10", "10", "10"), 1):
            _, (made,) = await self.run_command(*words)
            file = backups / made["file"]
            files.append(str(file.rename(file.with_name(f"{number:04}-2020-03-{day}T030000Z.backup"))))
        status, (made,) = await self.run_command(*words, "--keep", "3", "--keep-daily", "4")
        self.assertEqual((status, made["dropped"]), (0, [files[0], files[2], files[4]]))

    async def test_backup_needs_either_a_file_or_a_directory(self):
        for words in (
            (),
            ("--to", self.data / "backups", self.file),
            ("--keep", "1", self.file),
            ("--keep-daily", "1", "--to", self.data / "backups"),
            ("--unschedule", self.file),
        ):
            self.assertEqual(await self.run_command("--data", self.data, "backup", *words), (2, []))

    async def test_rescue_needs_confirmation_and_works_in_place_or_into_a_new_directory(self):
        status, (disk,) = await self.run_command("--data", self.data, "rescue")
        self.assertEqual(
            (status, disk["best"], disk["posts"]), (1, True, 1), "there is no terminal to confirm on"
        )
        status, (*_, result) = await self.run_command("--data", self.data, "rescue", "--yes")
        self.assertEqual((status, result["name"], len(result["aside"])), (0, "server-1", 1))
        new = self.data / "new"
        status, (*_, result) = await self.run_command("--data", new, "rescue", "--yes", self.data / "server2")
        self.assertEqual((status, result["directory"]), (0, str((new / "server1").absolute())))

    async def test_resumed_rescue_fails_with_a_list_of_missing_files(self):
        board = BoardWithFiles.new(self, "plan.pdf")
        board.stop()
        shutil.rmtree(board.directory / "files")
        words = ("--data", board.directory, "rescue", "--yes")
        with mock.patch("bulletin.storage.recovery.replacement.move_aside", side_effect=OSError(5, "failed")):
            await self.run_command(*words)
        status, (result,) = await self.run_command(*words)
        self.assertEqual((status, result["missing"]), (1, ["geral #1 plan.pdf"]))

    async def test_rescue_turns_to_the_next_server_if_a_post_of_the_best_is_damaged(self):
        damaged = shutil.copytree(self.data / "server2", self.data / "server1")
        with closing(apsw.Connection(str(damaged / "board.sqlite"))) as tables:
            tables.execute("UPDATE posts SET body = zeroblob(length(body))")
        status, (first, *_, result) = await self.run_command("--data", self.data, "rescue", "--yes")
        self.assertEqual((Path(first["directory"]).name, first["best"]), ("server1", True))
        self.assertEqual((status, Path(result["directory"]).name, len(result["aside"])), (0, "server2", 2))

    async def test_backup_turns_to_the_next_server_if_a_post_of_the_best_is_damaged(self):
        damaged = shutil.copytree(self.data / "server2", self.data / "server3")
        with closing(apsw.Connection(str(damaged / "board.sqlite"))) as tables:
            tables.execute("UPDATE posts SET body = zeroblob(length(body))")
        for words in ((self.file,), ("--to", self.data / "backups")):
            self.assertEqual(await self.run_command("--data", damaged, "backup", *words), (1, []))
            status, (result,) = await self.run_command("--data", self.data, "backup", *words)
            self.assertEqual((status, result["posts"], result["may_be_incomplete"]), (1, 1, True))
            self.assertIn(b"server3", self.err.getvalue())

    async def test_rescue_refuses_a_named_directory_without_a_server(self):
        (self.data / "empty").mkdir()
        for name in ("empty", "typo"):
            result = await self.run_command("--data", self.data, "rescue", "--yes", self.data / name)
            self.assertEqual(result, (1, []))

    async def test_rescue_counts_each_directory_and_each_voter_once(self):
        copy, counts = shutil.copytree(self.data / "server2", Path(self.mktemp())), []
        self.patch(Membership, "is_voter", lambda *_: True)
        self.patch(Admin, "print_item", lambda *_, **values: counts.append(values.get("here")))
        _, disks = await self.run_command("--data", self.data, "rescue", copy, self.data / "server2" / "..")
        self.assertEqual((len(disks), counts[-1]), (2, 1))

    async def test_rescue_replaces_an_unreadable_server_from_another_disk(self):
        server = self.data / "server2"
        disk = shutil.copytree(server, Path(self.mktemp()))
        (server / "board.sqlite").write_bytes(b"gone")
        status, _ = await self.run_command("--data", server, "rescue", "--yes", disk)
        self.assertEqual(status, 1, "the name is unknown")
        status, (_, result) = await self.run_command("--data", self.data, "rescue", "--yes", disk)
        self.assertEqual(
            (status, result["directory"], result["name"]), (0, str(server.absolute()), "server2")
        )

    async def test_rescue_keeps_a_linked_server_on_its_disk(self):
        link = self.data / "server2"
        disk = link.rename(self.mktemp()).resolve()
        link.symlink_to(disk)
        status, (_, result) = await self.run_command("--data", self.data, "rescue", "--yes")
        self.assertEqual((status, link.resolve(), len(result["aside"])), (0, disk, 1))
        self.assertTrue((disk / "data.old" / "board.sqlite").exists())
        self.assertTrue((disk / "board.sqlite").exists())

    async def test_rescue_from_one_server_of_a_supervisor_moves_the_others_aside(self):
        shutil.copytree(self.data / "server2", self.data / "server1")
        save_layout(self.data, (3, 5555))
        status, (_, result) = await self.run_command("--data", self.data / "server2", "rescue", "--yes")
        aside = [Path(each).name for each in result["aside"]]
        self.assertEqual((status, aside), (0, ["server1.old", "server2.old"]))

    async def test_rescue_skips_a_corrupt_database(self):
        damaged = self.data / "server3" / "board.sqlite"
        damaged.parent.mkdir()
        damaged.write_bytes(b"gone")
        status, (disk, result) = await self.run_command("--data", self.data, "rescue", "--yes")
        self.assertEqual((status, disk["best"], len(result["aside"])), (0, True, 2))

    async def test_rescue_can_recover_from_the_old_data_in_a_servers_damaged_subdirectory(self):
        """After most servers have restarted empty, their old data is the best that is left."""
        server = self.data / "server2"
        server.rename(self.data / "damaged")
        server.mkdir()
        (self.data / "damaged").rename(server / "damaged")
        disk = SqliteHarness.unsynced(self, server)
        disk.begin()
        disk.stop()
        status, (*_, result) = await self.run_command(
            "--data", self.data, "rescue", "--yes", server / "damaged"
        )
        self.assertEqual((status, result["directory"]), (0, str(server.absolute())))
        self.assertTrue((server / "board.sqlite").exists())

    async def test_rescue_changes_nothing_if_there_are_no_posts(self):
        disk = SqliteHarness.unsynced(self, self.data / "new" / "server1")
        disk.begin()
        disk.stop()
        status, (disk,) = await self.run_command("--data", self.data / "new", "rescue", "--yes")
        self.assertEqual((status, disk["posts"]), (1, 0))
        self.assertTrue((self.data / "new" / "server1").exists())

    async def test_invalid_paths_fail_with_a_one_line_error(self):
        for words in (
            ("--data", self.data / "nothing", "backup", self.file),
            ("--data", self.data, "backup", self.data / "nothing" / "file"),
            ("--data", self.data, "restore", self.data / "server2" / "board.sqlite"),
        ):
            self.assertEqual(await self.run_command(*words), (1, []))
            self.assertEqual(len(self.err.getvalue().splitlines()), 1)

    async def test_interrupted_backup_leaves_no_file(self):
        admin, ended = self.start("--data", self.data, "backup", self.file)
        admin.stopService()
        self.assertEqual(await ended, 130)
        while list(self.data.glob("*.part*")):
            pause = Deferred()
            admin.reactor.callLater(0.01, pause.callback, None)
            await pause
        self.assertFalse(self.file.exists())
