"""Real boards with their attachments in SeaweedFS. The tests are skipped unless ``weed`` is on the path."""

import json
import os
import shutil
import signal
import tempfile
from base64 import b64encode
from pathlib import Path
from random import Random
from unittest import mock

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.limits import PIECE_BYTES
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.etcd import EtcdCluster
from tests.equipment.torture.forked import run
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.waiting import until
from tests.processes.changes import TIMEOUT_SECONDS, Operator
from tests.processes.seaweed import Seaweed
from tests.support.fake_s3 import CREDENTIALS, use_test_credentials
from tests.support.optional import ETCD, require

PIECES = 20


def contents_of(seq):
    return Random(seq).randbytes(PIECES * PIECE_BYTES - 5)


class S3Tests(SynchronousTestCase):
    timeout = 600

    def setUp(self):
        use_test_credentials(self)
        folder = tempfile.TemporaryDirectory(prefix="bulletin-s3-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.store = Seaweed(self.folder / "store")
        self.store.start()
        self.addCleanup(self.store.kill)
        self.store.create_bucket()

    def begin(self, log=None):
        self.operator = Operator(self.folder, log=log)
        self.addCleanup(self.operator.close)
        return self.operator.board

    def use_store(self, *servers):
        for server in servers:
            server.environment |= {"BULLETIN_FILES": str(self.store.address), **CREDENTIALS}

    def client(self, board, *words):
        result = run(
            "bulletin-client", "--broker", board.broker_endpoint, "--user", "ana", "--timeout", 60, *words
        )
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def log_in(self, board):
        with mock.patch.dict(os.environ, BULLETIN_PASSWORD="a long test password"):
            token = self.client(board, "login", "ana").strip()
        os.environ["BULLETIN_TOKEN"] = token  # use_test_credentials restores the environment

    def post(self, board, seq):
        (self.folder / "file").write_bytes(contents_of(seq))
        self.client(board, "publish", "--file", self.folder / "file", "geral", "oi")

    def assert_whole(self, board, *seqs):
        for seq in seqs:
            with tempfile.TemporaryDirectory() as folder:
                self.client(board, "download", "--to", folder, "geral", seq)
                self.assertTrue(Path(folder, "file").read_bytes() == contents_of(seq), seq)

    def switch(self, server):
        self.assertEqual(server.stop(), 0)
        self.use_store(server)
        server.start()
        server.wait_ready()

    def test_board_moves_to_the_store_one_server_at_a_time_and_its_restored_copy_is_separate(self):
        board = self.begin()
        board.start()
        self.log_in(board)
        self.client(board, "create", "geral")
        self.post(board, 1)
        self.switch(board.servers[0])
        self.post(board, 2)
        self.assert_whole(board, 1, 2)
        until(
            lambda: any("same --files" in each.log.read_text() for each in board.servers), "a warning", 30.0
        )
        doctor = run("bulletin-admin", "--data", board.data(board.servers[1]), "--json", "doctor")
        self.assertIn("files_locations", doctor.stdout)
        for server in board.servers[1:]:
            self.switch(server)
        until(lambda: not list(board.folder.glob("server*/files/*/*")), "the end of the move", 90.0)
        originals = self.store.blobs()
        self.assertEqual(len(originals), 2 * PIECES)

        backups, restored = self.folder / "backups", self.operator.restored
        self.operator.run(board.servers[1], "backup", "--to", str(backups))
        self.use_store(*restored.servers)
        self.operator.restore(backups)
        self.assert_whole(restored, 1, 2)
        until(lambda: len(self.store.blobs()) == 4 * PIECES, "the restored board's move", 60.0)
        self.client(restored, "delete", "geral", 1)
        until(lambda: len(self.store.blobs()) == 3 * PIECES, "the deletion", 60.0)
        self.assertLess(originals, self.store.blobs())
        self.assert_whole(board, 1, 2)

    def test_plain_copy_deletes_nothing_until_the_claim_that_the_doctor_names_is_removed(self):
        board, copy = (ProcessCluster(self.folder / name, servers=1) for name in ("board", "copy"))
        for each in (board, copy):
            self.addCleanup(each.destroy)
            self.use_store(*each.servers)
        board.start()
        self.log_in(board)
        self.client(board, "create", "geral")
        self.post(board, 1)
        self.post(board, 2)
        board.servers[0].running.send_signal(signal.SIGSTOP)  # as for a snapshot of its machine
        directories = (each.data(each.servers[0]) for each in (board, copy))
        shutil.copytree(*directories, ignore=shutil.ignore_patterns("control"))
        board.servers[0].running.send_signal(signal.SIGCONT)
        copy.start()
        self.client(copy, "delete", "geral", 1)
        self.client(board, "delete", "geral", 2)

        def claims(cluster):
            doctor = run("bulletin-admin", "--data", cluster.folder, "--json", "doctor")
            findings = map(json.loads, doctor.stdout.splitlines())
            return [each["description"].split()[-1] for each in findings if each["code"] == "files_claimed"]

        until(lambda: "/claim" in copy.servers[0].log.read_text(), "the copy's warning", 150.0)
        self.assertEqual((len(self.store.blobs()), claims(board)), (PIECES, []))
        self.assert_whole(board, 1)

        board.servers[0].kill()
        (url,) = claims(copy)
        self.store.bucket.delete(url.removeprefix(f"{self.store.address.location}/"))
        until(lambda: not self.store.blobs(), "the deletion", 120.0)
        self.assertEqual(claims(copy), [])

    def test_board_in_etcd_takes_text_posts_while_the_store_hangs_and_serves_files_from_its_last_server(self):
        require(ETCD)
        board = self.begin(EtcdCluster(self.folder))
        self.use_store(*board.servers)
        board.start()
        self.client(board, "create", "geral")
        self.post(board, 1)
        self.assertEqual((len(self.store.blobs()), list(board.folder.glob("server*/files/*"))), (PIECES, []))

        self.store.process.send_signal(signal.SIGSTOP)
        caller = RawClient(self.operator.context, board.broker_endpoint, 1.0)
        self.addCleanup(caller.close)
        piece = {
            "user": "ana",
            "arquivo": "ab" * 16,
            "tamanho": 1,
            "parte": 1,
            "dados": b64encode(b"x").decode(),
        }
        reply = caller.call("guardar arquivo", piece, 5.0)
        self.assertNotEqual(reply and reply["status"], "sucesso")
        reply = caller.call(
            "publicar mensagem", {"user": "ana", "canal": "geral", "message": "oi"}, TIMEOUT_SECONDS
        )
        self.assertEqual(reply["status"], "sucesso")
        leader = until(board.leader, "a leader")
        self.assertEqual(leader.stop(), 0)
        leader.start()
        leader.wait_ready()
        self.store.process.send_signal(signal.SIGCONT)

        self.post(board, 3)
        for server in board.servers:
            if server is not leader:
                server.kill()
        self.assert_whole(board, 1, 3)
