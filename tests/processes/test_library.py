"""Run a program that uses ``bulletin.client`` against a real board."""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.cluster import ProcessCluster

BOT = """
import sys
from bulletin.client import run

async def main(board):
    await board.create("geral")
    await board.present()
    await board.publish("geral", "once", id="job 7")
    for post in (await board.history("geral", since=1)).posts:
        await board.edit("geral", post.seq, "after a restart")
    await board.edit("geral", (await board.publish("geral", "working")).seq, "done")
    print(*(post.message for post in (await board.history("geral")).posts), sep=",")

run(main, user="robo", broker=sys.argv[1], timeout="60")
"""


class LibraryTests(SynchronousTestCase):
    timeout = 300

    def test_passwordless_bot_can_edit_its_posts_only_from_the_machine_that_posted_them(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-library-")
        self.addCleanup(folder.cleanup)
        board = ProcessCluster(Path(folder.name), servers=1)
        self.addCleanup(board.destroy)
        board.start()

        def run_bot(machine):
            home = f"{folder.name}/{machine}"
            environment = os.environ | {"XDG_CONFIG_HOME": home, "XDG_STATE_HOME": home}
            command = (sys.executable, "-c", BOT, board.broker_endpoint)
            return subprocess.run(command, env=environment, capture_output=True, text=True, check=False)

        self.assertEqual(run_bot("a").stdout, "once,done\n")
        self.assertEqual(run_bot("a").stdout, "once,after a restart,done\n")
        # Another machine can repeat the post that has an explicit id, but cannot edit the other posts.
        self.assertRegex(run_bot("b").stderr, r"(?s) in edit\n.*Refused")
