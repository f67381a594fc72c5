"""``backup``, ``restore`` and ``rescue`` as commands: what they print, and their exit statuses."""

import io
import json
from pathlib import Path

from twisted.internet.defer import Deferred
from twisted.trial.unittest import TestCase

from bulletin.cli.admin import Options
from bulletin.cli.admin.program import Admin
from bulletin.cli.output import Console, Show
from bulletin.language import Language
from tests.storage.stores import SqliteHarness


class Terminal(io.BytesIO):
    def isatty(self):
        return True


class Commands(TestCase):
    def setUp(self):
        self.data = Path(self.mktemp())
        disk = SqliteHarness.hasty(self, self.data / "server2")
        scribe = disk.begin()
        disk.write(scribe.persist([scribe.channel("geral"), scribe.post("geral", "oi")]), scribe.apply())
        disk.stop()
        self.file = self.data / "board.backup"

    def start(self, *words):
        """Begin a command; what stops it, and its end."""
        options = Options({})
        options.parseOptions(["--json", *map(str, words)])
        self.out, self.err = io.BytesIO(), Terminal()
        show = Show(Console(self.out, self.err), Language(), options["json"])
        admin = Admin(options, show)
        admin.startService()
        return admin, admin.done

    async def run_command(self, *words):
        """Its status, and what it printed."""
        status = await self.start(*words)[1]
        return status, [json.loads(line) for line in self.out.getvalue().splitlines()]

    async def test_from_one_board_to_another(self):
        status, (made,) = await self.run_command("--data", self.data, "backup", self.file)
        self.assertEqual((status, made["file"], made["posts"]), (0, str(self.file.absolute()), 1))
        self.assertIn(b"100%", self.err.getvalue())
        new = self.data / "new"
        status, (restored,) = await self.run_command("--data", new, "restore", self.file)
        self.assertEqual((status, restored["posts"]), (0, 1))
        self.assertTrue((new / "server1" / "board.sqlite").exists())
        status, _ = await self.run_command("--data", new / "two", "restore", "--name", "two", self.file)
        self.assertEqual(status, 0)
        self.assertTrue((new / "two" / "board.sqlite").exists())

    async def test_rescue(self):
        status, (disk,) = await self.run_command("--data", self.data, "rescue")
        self.assertEqual((status, disk["best"], disk["posts"]), (1, True, 1), "nobody can be asked")
        status, (*_, made) = await self.run_command("--data", self.data, "rescue", "--yes")
        self.assertEqual((status, made["name"], len(made["aside"])), (0, "server-1", 1))
        new = self.data / "new"
        status, (*_, made) = await self.run_command("--data", new, "rescue", "--yes", self.data / "server2")
        self.assertEqual((status, made["directory"]), (0, str((new / "server1").absolute())))

    async def test_rescue_passes_over_what_is_not_whole(self):
        damaged = self.data / "server3" / "board.sqlite"
        damaged.parent.mkdir()
        damaged.write_bytes(b"gone")
        status, (disk, made) = await self.run_command("--data", self.data, "rescue", "--yes")
        self.assertEqual((status, disk["best"], len(made["aside"])), (0, True, 2))

    async def test_rescue_of_data_that_was_put_aside(self):
        """Most servers have begun anew, and what they had before is the best that there is."""
        server = self.data / "server2"
        server.rename(self.data / "damaged")
        server.mkdir()
        (self.data / "damaged").rename(server / "damaged")
        disk = SqliteHarness.hasty(self, server)
        disk.begin()
        disk.stop()
        status, (*_, made) = await self.run_command(
            "--data", self.data, "rescue", "--yes", server / "damaged"
        )
        self.assertEqual((status, made["directory"]), (0, str(server.absolute())))
        self.assertTrue((server / "board.sqlite").exists())

    async def test_nothing_to_rescue(self):
        disk = SqliteHarness.hasty(self, self.data / "new" / "server1")
        disk.begin()
        disk.stop()
        status, (disk,) = await self.run_command("--data", self.data / "new", "rescue", "--yes")
        self.assertEqual((status, disk["posts"]), (1, 0))
        self.assertTrue((self.data / "new" / "server1").exists())

    async def test_refused(self):
        for words in (
            ("--data", self.data / "nothing", "backup", self.file),
            ("--data", self.data, "backup", self.data / "nothing" / "file"),
            ("--data", self.data, "restore", self.data / "server2" / "board.sqlite"),
        ):
            self.assertEqual(await self.run_command(*words), (1, []))
            self.assertEqual(len(self.err.getvalue().splitlines()), 1)

    async def test_interrupted(self):
        """The thread clears up before the process ends."""
        admin, ended = self.start("--data", self.data, "backup", self.file)
        admin.stopService()
        self.assertEqual(await ended, 130)
        while list(self.data.glob("*.part*")):
            pause = Deferred()
            admin.reactor.callLater(0.01, pause.callback, None)
            await pause
        self.assertFalse(self.file.exists())
