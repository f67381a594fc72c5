"""Upgrade a running board from an earlier version, following docs/operating/upgrade.md."""

import tempfile
from pathlib import Path

import zmq
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.reader import channel_streams, read_full_history
from tests.equipment.torture.writer import text_digest
from tests.processes.first_release import RELEASED, check_out

TIMEOUT_SECONDS = 60.0


class UpgradeTests(SynchronousTestCase):
    timeout = 300

    def test_upgrade_from_the_released_version_keeps_all_posts(self):
        """All roles are stopped, then restarted with the current version."""
        folder = tempfile.TemporaryDirectory(prefix="bulletin-upgrade-")
        self.addCleanup(folder.cleanup)
        earlier = Path(folder.name) / "earlier"
        check_out(RELEASED, earlier)
        board = ProcessCluster(Path(folder.name) / "board")
        self.addCleanup(board.destroy)
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        caller = RawClient(context, board.broker_endpoint, 2.0)

        def call(operation, **fields):
            reply = caller.call(operation, {"user": "ana", "canal": "geral", **fields}, TIMEOUT_SECONDS)
            self.assertEqual((reply or {}).get("status"), "sucesso", reply)
            return reply

        for role in board.roles:
            role.environment["PYTHONPATH"] = str(earlier)
        board.start()
        call("cadastrar canal")
        for number in range(1, 10):
            call("publicar mensagem", message=str(number))
        self.assertEqual(set(board.stop().values()), {0})

        for role in board.roles:
            role.environment.clear()
        board.start()
        self.assertEqual(call("publicar mensagem", message="10")["seq"], 10)
        self.assertIn("ficha", call("login", senha="segredo"))
        texts = [post.text for post in read_full_history(caller, channel_streams("geral"))]
        self.assertEqual(texts, [text_digest(str(number)) for number in range(1, 11)])
