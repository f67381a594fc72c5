"""Back up, restore and rescue a real board."""

import json
import tempfile
from pathlib import Path
from threading import Event, Thread

import zmq
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.cluster import ProcessCluster, parse_metrics
from tests.equipment.torture.forked import run
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.reader import channel_streams, read_all_posts
from tests.equipment.torture.waiting import until

TIMEOUT_SECONDS = 120.0
(GERAL,) = channel_streams("geral")


class BackupTests(SynchronousTestCase):
    timeout = 600

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-backup-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.context = zmq.Context()
        self.addCleanup(self.context.destroy, 0)
        self.acknowledged = 0

    def board(self, name):
        board = ProcessCluster(self.folder / name)
        self.addCleanup(board.destroy)
        return board

    def caller(self, board):
        return RawClient(self.context, board.broker_endpoint, 2.0)

    def admin(self, *words):
        result = run("bulletin-admin", "--data", *words)
        self.assertEqual((result.returncode, result.stderr), (0, ""))

    def post(self, caller):
        """Publish a post and record its sequence number."""
        reply = caller.call(
            "publicar mensagem", {"canal": "geral", "user": "ana", "message": "oi"}, TIMEOUT_SECONDS
        )
        self.assertEqual(reply["status"], "sucesso", reply)
        self.acknowledged = reply["seq"]

    def write_until(self, stop, board):
        caller = self.caller(board)
        while not stop.is_set():
            self.post(caller)
        caller.close()

    def posts(self, board):
        """Return all posts with all their protocol fields."""
        caller = self.caller(board)
        try:
            return list(read_all_posts(caller, GERAL, TIMEOUT_SECONDS))
        finally:
            caller.close()

    def test_backup_taken_during_writes_restores_every_acknowledged_post(self):
        old, new, file = self.board("old"), self.board("new"), self.folder / "board.backup"
        old.start()
        caller = self.caller(old)
        caller.call("cadastrar canal", {"canal": "geral"}, TIMEOUT_SECONDS)
        stop = Event()
        writer = Thread(target=self.write_until, args=(stop, old))
        writer.start()
        try:
            until(lambda: self.acknowledged >= 50, "there are some posts", TIMEOUT_SECONDS)
            before = self.acknowledged
            self.admin(old.folder, "backup", file)
        finally:
            stop.set()
            writer.join()

        self.admin(new.data(new.servers[0]), "restore", "--name", new.servers[0].name, file)
        new.start()  # the other servers join with empty directories
        posts = self.posts(new)
        self.assertGreaterEqual(len(posts), before)
        self.assertEqual(posts, self.posts(old)[: len(posts)])
        self.post(self.caller(new))
        self.assertEqual(self.acknowledged, len(posts) + 1)

        def count_voters():
            rows = run("bulletin-admin", "--json", "--data", new.folder, "servers").stdout.splitlines()
            return sum(json.loads(row)["votes"] for row in rows)

        until(lambda: count_voters() == 3, "the learners are promoted", TIMEOUT_SECONDS)

    def test_rescue_recovers_all_posts_from_one_surviving_disk(self):
        board = self.board("board")
        board.start()
        caller = self.caller(board)
        caller.call("cadastrar canal", {"canal": "geral"}, TIMEOUT_SECONDS)
        for _ in range(30):
            self.post(caller)
        posts, acknowledged = self.posts(board), self.acknowledged

        def metric(server, name):
            return parse_metrics(server.get("/metrics", TIMEOUT_SECONDS)[1])[f"bulletin_log_{name}"]

        # One server may receive log entries slightly later than the others.
        committed = max(metric(server, "commit") for server in board.servers)
        until(
            lambda: metric(board.servers[0], "synced") >= committed, "the disk has all posts", TIMEOUT_SECONDS
        )
        board.destroy()
        for server in board.servers[1:]:
            board.data(server).rename(self.folder / server.name)

        self.admin(board.folder, "rescue", "--yes")
        board.start()
        self.assertEqual(self.posts(board), posts)
        self.post(caller)
        self.assertEqual(self.acknowledged, acknowledged + 1)
