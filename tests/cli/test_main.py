"""The short command as a real process, and whose command each name is."""

import json
import shlex
import signal

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin import Options as AdminOptions
from bulletin.cli.main import START, Options, parted
from tests.cli.test_foreground import Commands

FORGET = "import os; os.environ.pop('BULLETIN_BROKER'); "


class Finding(SynchronousTestCase):
    def test_every_command_has_a_name_of_its_own(self):
        names = [
            START,
            *(command.short for program in (Options, AdminOptions) for command in program.commands),
        ]
        self.assertEqual(len(set(names)), len(names))

    def test_the_name_of_the_command(self):
        for typed, expected in (
            ("start --open", ([], "start", ["--open"])),
            ("publish geral POST", ([], "publish", ["geral", "POST"])),
            ("--user start ' Read' geral", (["--user", "start"], "read", ["geral"])),
            ("--data x servers --json", (["--data", "x"], "servers", ["--json"])),
            ("--nope start", (["--nope", "start"], "", [])),
            ("--help", (["--help"], "", [])),
        ):
            self.assertEqual(parted(shlex.split(typed)), expected, typed)


class Processes(Commands):
    program = "import sys; from bulletin.cli.main import main; sys.argv[0] = 'bulletin'; main()"
    words = ()

    async def test_a_board_is_remembered(self):
        """And who one is there; without an address, it is shown."""
        self.board.channels = ["geral"]
        typed = self.router.endpoint.upper() + "/ "
        self.assertEqual((await self.end(self.begin("connect", typed, "--user", "ana", before=FORGET)))[0], 0)
        posted = await self.end(self.begin("post", "geral", "oi", before=FORGET))
        self.assertEqual((posted[0], posted[2]), (0, []))
        (post,) = next(iter(self.board.posts.values()))
        self.assertEqual((post.user, post.message), ("ana", "oi"))
        status, (shown,), _ = await self.end(self.begin("--json", "connect", before=FORGET))
        shown = json.loads(shown)
        self.assertEqual((status, shown["broker"], shown["user"]), (0, self.router.endpoint, "ana"))

    async def test_options_before_the_command(self):
        """``connect`` takes them like the other commands."""
        for words in (["--broker", self.router.endpoint, "connect"], ["--user", "bia", "connect"]):
            self.assertEqual((await self.end(self.begin(*words, before=FORGET)))[0], 0)
        _, (shown,), _ = await self.end(self.begin("--json", "connect", before=FORGET))
        shown = json.loads(shown)
        self.assertEqual((shown["broker"], shown["user"]), (self.router.endpoint, "bia"))

    async def test_a_board_that_does_not_answer_is_not_remembered(self):
        run = self.begin("connect", "127.0.0.1:1", "--timeout", "0.5", before=FORGET)
        self.assertEqual((await self.end(run))[0], 3)
        _, (shown,), _ = await self.end(self.begin("connect", "--json", before=FORGET))
        self.assertIsNone(json.loads(shown)["broker"])

    async def test_ctrl_c(self):
        self.board.write("geral", "um")
        tail = self.begin("tail", "geral")
        await self.until(lambda: tail.lines)
        tail.transport.signalProcess(signal.SIGINT)
        self.assertEqual((await self.end(tail))[::2], (0, []))

    async def test_the_command_that_settles_a_post_is_a_short_one(self):
        self.patch(self.router, "send_to", lambda *_: None)
        run = self.begin("--user", "ana", "post", "--timeout", "0.5", "geral", "it's me")
        status, _, complaints = await self.end(run)
        self.assertEqual(status, 3)
        again = shlex.split("bulletin " + "\n".join(complaints).rpartition("bulletin ")[2])
        id_ = self.board.seen[0].heading.id
        self.assertEqual(
            again,
            ["bulletin", "--user", "ana", "post", "--id", id_, "--timeout", "0.5", "geral", "it's me"],
        )
