"""A running board of an earlier version becomes one of this version, as docs/operating/upgrade.md says."""

import subprocess
import tempfile
from pathlib import Path

import zmq
from twisted.trial.unittest import SkipTest, SynchronousTestCase

from bulletin.torture.calls import Caller
from bulletin.torture.cluster import Board
from bulletin.torture.reader import channels, whole_history
from bulletin.torture.writer import text_digest

RELEASED = "93ae7fd"
PATIENCE = 60.0


def check_out(version, folder):
    """The code of an earlier version."""
    checkout = Path(__file__).parents[2]
    archive = subprocess.run(
        ["git", "-C", checkout, "archive", version, "bulletin", "twisted"], capture_output=True, check=False
    )
    if archive.returncode:
        raise SkipTest(f"needs a git checkout with the commit {version}")
    folder.mkdir()
    subprocess.run(["tar", "-xC", folder], input=archive.stdout, check=True)


class UpgradeTests(SynchronousTestCase):
    timeout = 300

    def test_from_the_released_version(self):
        """All roles stop, and start with today's version."""
        folder = tempfile.TemporaryDirectory(prefix="bulletin-upgrade-")
        self.addCleanup(folder.cleanup)
        earlier = Path(folder.name) / "earlier"
        check_out(RELEASED, earlier)
        board = Board(Path(folder.name) / "board")
        self.addCleanup(board.destroy)
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        caller = Caller(context, board.broker_endpoint, 2.0)

        def ask(operation, **fields):
            reply = caller.call(operation, {"user": "ana", "canal": "geral", **fields}, PATIENCE)
            self.assertEqual((reply or {}).get("status"), "sucesso", reply)
            return reply

        for role in board.roles:
            role.environment["PYTHONPATH"] = str(earlier)
        board.start()
        ask("cadastrar canal")
        for number in range(1, 10):
            ask("publicar mensagem", message=str(number))
        self.assertEqual(set(board.stop().values()), {0})

        for role in board.roles:
            role.environment.clear()
        board.start()
        self.assertEqual(ask("publicar mensagem", message="10")["seq"], 10)
        self.assertIn("ficha", ask("login", senha="segredo"))
        texts = [post.text for post in whole_history(caller, channels("geral"))]
        self.assertEqual(texts, [text_digest(str(number)) for number in range(1, 11)])
