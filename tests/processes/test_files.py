"""Attachments count in ``storage``, and survive a leader failure, a restore and a server replacement."""

import json
import os
import tempfile
from base64 import b64decode, b64encode
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.content.attachments import piece_count
from bulletin.core.limits import PIECE_BYTES
from tests.equipment.torture.forked import run
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.waiting import until
from tests.processes.changes import TIMEOUT_SECONDS, Operator

PIECES = 24
FILE = "0123456789abcdef" * 2


class FileTests(SynchronousTestCase):
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-files-")
        self.addCleanup(folder.cleanup)
        self.operator = Operator(Path(folder.name))
        self.addCleanup(self.operator.close)
        self.data = os.urandom(PIECES * PIECE_BYTES - 5)

    def call(self, board, operation, **fields):
        caller = RawClient(self.operator.context, board.broker_endpoint, 1.0)
        try:
            reply = caller.call(operation, fields, TIMEOUT_SECONDS)
        finally:
            caller.close()
        self.assertEqual(reply["status"], "sucesso", reply)
        return reply

    def read(self, board, **fields):
        data, received, more = b"", 0, True
        while more:
            reply = self.call(board, "ler arquivo", arquivo=FILE, desde=received, **fields)
            data += b"".join(map(b64decode, reply["partes"]))
            received, more = received + len(reply["partes"]), reply["mais"]
        return data

    def test_storage_names_the_largest_space_and_account(self):
        board = self.operator.board
        board.start()
        for user, size in ("ana", 10), ("bia", 300):
            token, file = self.call(board, "login", user=user, password="a password")["token"], f"{size:032}"
            self.call(board, "create_space", token=token, space=f"turma {user}")
            piece = b64encode(bytes(size)).decode()
            self.call(board, "guardar arquivo", token=token, arquivo=file, tamanho=size, parte=1, dados=piece)
            post = {"canal": f"turma {user}", "message": "foto", "arquivos": [{"id": file, "nome": "a.jpg"}]}
            self.call(board, "publicar mensagem", token=token, **post)
        shown = run("bulletin-admin", "--data", board.folder, "--json", "storage", "--top", "1")
        totals, space, account = map(json.loads, shown.stdout.splitlines())
        self.assertEqual([each["file_bytes"] for each in (totals, space, account)], [310, 300, 300])
        self.assertEqual((space["space"], space["posts"], account["user"]), ("turma bia", 1, "bia"))
        self.assertLess(totals["reusable_bytes"], totals["database_bytes"])

    def test_attachment_survives_failover_restore_and_server_replacement(self):
        operator = self.operator
        board = operator.board
        board.start()
        self.call(board, "cadastrar canal", canal="geral")
        size = len(self.data)
        self.assertEqual(piece_count(size), PIECES)
        for number in range(1, PIECES + 1):
            piece = b64encode(self.data[(number - 1) * PIECE_BYTES : number * PIECE_BYTES]).decode()
            self.call(
                board, "guardar arquivo", user="ana", arquivo=FILE, tamanho=size, parte=number, dados=piece
            )
            if number == PIECES // 2:
                killed = until(board.leader, "a leader")
                killed.kill()
        files = [{"id": FILE, "nome": "foto.jpg"}]
        self.call(board, "publicar mensagem", user="ana", canal="geral", message="foto", arquivos=files)
        killed.start()
        killed.wait_ready()
        self.assertEqual(self.read(board), self.data)

        backup = operator.folder / "backup"
        old = board.servers[0]
        operator.run(old, "backup", str(backup))
        operator.restore(backup)
        self.assertEqual(self.read(operator.restored), self.data)

        new = operator.replace(old)
        for server in board.servers:
            if server not in (old, new):
                server.kill()
        self.assertEqual(self.read(board, leitura="local"), self.data)
