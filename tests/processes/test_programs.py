"""Programs and commands use a real board, over both transports."""

import json
import os
import re
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.browser.driver import WebRole
from tests.equipment.torture.cluster import ProcessCluster, free_base_port
from tests.equipment.torture.waiting import until
from tests.support.optional import CADDY, require

BULLETIN = ("-c", "from bulletin.cli.main import main; main()")


class ProgramTests(SynchronousTestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulletin-programs-")))
        self.environment = os.environ | dict.fromkeys(("XDG_CONFIG_HOME", "XDG_STATE_HOME"), str(self.folder))
        self.environment |= {"PYTHONPATH": str(Path(__file__).parents[2]), "BULLETIN_TIMEOUT": "30"}

    def start_board(self):
        self.board = ProcessCluster(self.folder, servers=1)
        self.addCleanup(self.board.destroy)
        self.web = WebRole(self.board)
        self.board.start()
        self.web.write("channel", channel="geral")

    def python(self, *words, status=0, **arguments):
        result = subprocess.run(
            [sys.executable, *words], cwd=self.folder, env=self.environment, capture_output=True, text=True,
            check=False, timeout=300, **arguments,
        )  # fmt: skip
        self.assertEqual(result.returncode, status, result.stderr)
        return result

    def test_library_works_in_every_kind_of_program(self):
        self.start_board()
        for address in (self.board.broker_endpoint, self.web.address):
            self.assertEqual(self.python("-m", "tests.processes.library_uses", address).stderr, "")

    def test_bot_answers_once_through_caddy_despite_kills(self):
        require(CADDY)
        self.assertIn("75 commands", self.python("-m", "tests.processes.https_bot", "--commands=75").stdout)

    def test_example_bots_finish_each_answer_once_despite_kills(self):
        self.assertIn("19 finished", self.python("-m", "tests.processes.example_bots", "--posts=20").stdout)

    def test_example_test_of_a_bot_passes(self):
        self.environment["TEST_PORT"] = str(free_base_port())
        examples = Path(__file__).parents[2] / "examples"
        self.assertIn("Ran 1 test", self.python("-m", "unittest", "discover", examples).stderr)

    def test_commands_and_the_printed_bot_need_only_the_web_port(self):
        self.start_board()

        def connect(*options):
            return json.loads(self.python(*BULLETIN, "--json", *options, "connect", self.web.address).stdout)

        self.assertEqual(connect()["broker"], self.board.broker_endpoint)
        self.web.role.stop()
        self.web = WebRole(self.board, 34)  # no broker is next to this port
        self.web.role.start()
        self.web.role.wait_ready()
        saved = connect("--token", self.web.write("login", user="ana", password="segredo")["token"])
        self.assertEqual((saved["broker"], saved["user"]), (self.web.address, "ana"))
        (self.folder / "bot.py").write_text(self.python(*BULLETIN, "bot", "add", "robo").stdout)
        bot = self.enterContext(
            subprocess.Popen(
                [sys.executable, "bot.py"], stdout=subprocess.DEVNULL, cwd=self.folder, env=self.environment
            )
        )
        self.addCleanup(bot.kill)
        until((self.folder / "bot.py.cursor").exists, "the bot has started")
        self.python(*BULLETIN, "post", "geral", "-", input="\x1b[1;32m!ping\x1b[0m\x1b[K\n")
        self.assertIn("pong", self.python(*BULLETIN, "tail", "--count=2", "geral").stdout)
        self.assertIn("pong", self.python(*BULLETIN, "chat", input="/join geral\ndo chat\n").stdout)
        self.python(*BULLETIN, "export", "--to", "copia")
        self.assertIn("do chat", "".join(path.read_text() for path in self.folder.glob("copia/**/*.jsonl")))
        self.environment["BULLETIN_TOKEN"] = self.web.write("login", user="bia", password="segredo")["token"]
        self.assertEqual(connect()["user"], "ana")
        del self.environment["BULLETIN_TOKEN"]
        cell = (self.folder / "bot.py").read_text().replace("serve(handle,", "serve(handle, wait=False,")
        self.python("-c", cell)  # As in a notebook, there is no __file__.
        self.assertTrue((self.folder / "robo.cursor").exists())
        without_token = re.sub(', token=".*"', "", (self.folder / "bot.py").read_text())
        self.assertIn("ValueError", self.python("-c", without_token, status=1).stderr)
        script = "from bulletin.client import run; run(lambda board: board.users(), {})"
        self.assertIn("acts as 'ana'", self.python("-c", script.format("token=None")).stderr)
        self.assertEqual(self.python("-c", script.format("")).stderr, "")
        self.python(*BULLETIN, "--user=robo", "inbox", status=1)
        wrong = self.python(*BULLETIN, "--timeout=2", "--broker", f"{self.web.address}/x", "users", status=3)
        self.assertIn("404", wrong.stderr)

    def test_loop_that_outlives_its_connection_leaves_the_cursor_file_alone(self):
        self.start_board()
        job = f"""
import asyncio
from bulletin.client import connect
async def main():
    async with connect(user="robo", broker={self.web.address!r}) as board:
        updates = board.updates(cursor_file="job.cursor", wait=False)
        post = await anext(updates, None)
    if post:
        try:
            await anext(updates)
        except RuntimeError:
            print(post.message)
asyncio.run(main())
"""
        self.python("-c", job)
        self.web.write("login", user="ana")
        self.web.write("publish", user="ana", channel="geral", message="!deploy")
        self.assertEqual([self.python("-c", job).stdout for _ in range(2)], ["!deploy\n"] * 2)

    def test_overlapping_runs_take_turns_at_a_cursor_file(self):
        self.start_board()
        job = f"""
import sys
from bulletin.client import run
async def main(board):
    async for post in board.updates(cursor_file="job.cursor", wait=False):
        break  # this must not lock out the next loop
    async for post in board.updates(cursor_file="job.cursor", wait="wait" in sys.argv):
        print(post.message, flush=True)
        sys.stdin.read()
run(main, user="robo", broker={self.web.address!r})
"""

        def start(program=job):
            process = subprocess.Popen(
                [sys.executable, "-c", program, "wait"], cwd=self.folder, env=self.environment, text=True,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            )  # fmt: skip
            self.addCleanup(self.enterContext(process).kill)
            deadline = threading.Timer(120, process.kill)  # ends a `readline` that would wait forever
            deadline.start()
            self.addCleanup(deadline.cancel)
            return process

        self.python("-c", job, input="")
        self.web.write("login", user="ana")
        self.web.write("publish", user="ana", channel="geral", message="!deploy")
        finished = start(job.replace("sys.stdin.read()", "break") + "print('idle', flush=True); input()")
        self.assertEqual([finished.stdout.readline() for _ in range(2)], ["!deploy\n", "idle\n"])
        first = start()
        self.assertEqual(first.stdout.readline(), "!deploy\n")
        self.assertEqual(self.python("-c", job, input="").stdout, "")
        second = start()
        self.assertIn("Leaving", second.stdout.readline())
        self.assertIn("Waiting", second.stdout.readline())
        first.kill()
        self.assertEqual(second.stdout.readline(), "!deploy\n")
