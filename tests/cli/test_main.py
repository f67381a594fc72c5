"""Tests of the ``bulletin`` script: how it finds a command, and how it behaves as a real process."""

import json
import shlex
import signal
import subprocess
import sys

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.catalogue import GROUPS
from bulletin.cli.lazy_imports import is_short_command
from bulletin.cli.program import split_at_command
from tests.support.command_process import EAGER_IMPORTS, CommandProcessTestCase

UNSET_BROKER = "import os; os.environ.pop('BULLETIN_BROKER'); "


class DispatchTests(SynchronousTestCase):
    def test_command_names_are_unique_across_programs(self):
        names = [entry.name for group in GROUPS.values() for entry in group]
        self.assertEqual(len(set(names)), len(names))

    def test_command_name_is_found_among_the_options(self):
        for typed, expected in (
            ("start --open", ([], "start", ["--open"])),
            ("publish geral POST", ([], "publish", ["geral", "POST"])),
            ("--user start ' Read' geral", (["--user", "start"], "read", ["geral"])),
            ("--data x servers --json", (["--data", "x"], "servers", ["--json"])),
            ("--nope start", (["--nope", "start"], "", [])),
            ("--help", (["--help"], "", [])),
        ):
            self.assertEqual(split_at_command(shlex.split(typed)), expected, typed)

    def test_long_running_and_administration_commands_are_not_short(self):
        for typed in (
            "start",
            "--user ana ' Chat'",
            "interactive",
            "tail geral",
            "export",
            "--data x restore f",
        ):
            self.assertFalse(is_short_command(shlex.split(typed)), typed)
        self.assertTrue(is_short_command(["--user", "ana", "post", "geral", "start the chat"]))


class LoadingTests(SynchronousTestCase):
    def modules_loaded_by(self, *words):
        program = (
            "import atexit, sys; atexit.register(lambda: print(*sys.modules, file=sys.stderr));"
            "from bulletin.cli.main import main; main()"
        )
        ended = subprocess.run(
            [sys.executable, "-c", EAGER_IMPORTS + program, *words],
            capture_output=True,
            text=True,
            check=True,
        )
        return set(ended.stderr.split())

    def test_help_and_version_load_neither_the_client_nor_twisted(self):
        for option in ("--help", "-h", "help", "--version"):
            loaded = self.modules_loaded_by(option)
            self.assertEqual(loaded & {"bulletin.cli", "bulletin.client", "twisted", "zmq"}, {"bulletin.cli"})

    def test_command_loads_only_its_own_module(self):
        modules = {f"bulletin.cli.{name}" for name in ("posting", "login", "admin.links", "admin.backup")}
        self.assertEqual(self.modules_loaded_by("post", "--help") & modules, {"bulletin.cli.posting"})
        self.assertEqual(self.modules_loaded_by("invite", "--help") & modules, {"bulletin.cli.admin.links"})

    def test_post_loads_neither_the_reader_of_class_lists_nor_the_rules_for_formulas(self):
        unused = {"bulletin.core.class_lists.reader", "bulletin.core.formatting.formulas"}
        self.assertEqual(self.modules_loaded_by("post", "--help") & unused, set())

    def test_command_loads_neither_the_commands_for_moderators_nor_a_server(self):
        unused = {"bulletin.cli.moderation", "bulletin.core.server.replica", "wcwidth"}
        for command in ("post", "invite"):
            self.assertEqual(self.modules_loaded_by(command, "--help") & unused, set(), command)

    def test_imports_leave_the_table_of_confusable_characters_unloaded(self):
        program = (
            "import bulletin.cli.program, bulletin.cli.posting;"
            "from bulletin.core.board.text.confusables import load_prototypes;"
            "print(load_prototypes.cache_info().currsize)"
        )
        self.assertEqual(subprocess.check_output([sys.executable, "-c", program], text=True), "0\n")


class ScriptProcessTests(CommandProcessTestCase):
    program = "import sys; from bulletin.cli.main import main; sys.argv[0] = 'bulletin'; main()"
    words = ()

    async def test_connect_saves_the_board_and_user_for_later_commands(self):
        """Without an address, ``connect`` shows what is saved."""
        self.board.channels = ["geral"]
        typed = self.router.endpoint.upper() + "/ "
        self.assertEqual(
            (await self.end(self.begin("connect", typed, "--user", "ana", before=UNSET_BROKER)))[0], 0
        )
        posted = await self.end(self.begin("post", "geral", "oi", before=UNSET_BROKER))
        self.assertEqual((posted[0], posted[2]), (0, []))
        (post,) = next(iter(self.board.posts.values()))
        self.assertEqual((post.user, post.message), ("ana", "oi"))
        status, (shown,), _ = await self.end(self.begin("--json", "connect", before=UNSET_BROKER))
        shown = json.loads(shown)
        self.assertEqual((status, shown["broker"], shown["user"]), (0, self.router.endpoint, "ana"))

    async def test_options_may_precede_the_connect_command(self):
        for words in (["--broker", self.router.endpoint, "connect"], ["--user", "bia", "connect"]):
            self.assertEqual((await self.end(self.begin(*words, before=UNSET_BROKER)))[0], 0)
        _, (shown,), _ = await self.end(self.begin("--json", "connect", before=UNSET_BROKER))
        shown = json.loads(shown)
        self.assertEqual((shown["broker"], shown["user"]), (self.router.endpoint, "bia"))

    async def test_connect_does_not_save_an_unreachable_board(self):
        run = self.begin("connect", "127.0.0.1:1", "--timeout", "0.5", before=UNSET_BROKER)
        self.assertEqual((await self.end(run))[0], 3)
        _, (shown,), _ = await self.end(self.begin("connect", "--json", before=UNSET_BROKER))
        self.assertIsNone(json.loads(shown)["broker"])

    async def test_tail_exits_0_on_ctrl_c(self):
        self.board.write("geral", "um")
        tail = self.begin("tail", "geral")
        await self.until(lambda: tail.lines)
        tail.transport.signalProcess(signal.SIGINT)
        self.assertEqual((await self.end(tail))[::2], (0, []))

    async def test_retry_command_suggested_after_a_timeout_starts_with_bulletin_and_has_the_request_id(self):
        self.patch(self.router, "send_to", lambda *_: None)
        run = self.begin("--user", "ana", "post", "--timeout", "0.5", "geral", "it's me")
        status, _, errors = await self.end(run)
        self.assertEqual(status, 3)
        retry_command = shlex.split("bulletin " + "\n".join(errors).rpartition("bulletin ")[2])
        id_ = self.board.seen[0].header.id
        self.assertEqual(
            retry_command,
            ["bulletin", "--user", "ana", "post", "--id", id_, "--timeout", "0.5", "geral", "it's me"],
        )
