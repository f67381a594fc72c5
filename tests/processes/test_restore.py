"""Restores a backup over a real board that has removed, erased and deleted since."""

import json
import tempfile
from base64 import b64encode
from pathlib import Path

import zmq
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.forked import run
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.waiting import until

TIMEOUT_SECONDS = 120.0
WORD = "xylophonequartz"
"""Only the erased person's post and attachment have this word."""


class RestoreTests(SynchronousTestCase):
    timeout = 600

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulletin-restore-")))
        self.file, self.board = self.folder / "board.backup", ProcessCluster(self.folder / "board")
        self.addCleanup(self.board.destroy)
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        self.client = RawClient(context, self.board.broker_endpoint, 2.0)

    def call(self, operation, **fields):
        """Return the first reply that is no temporary refusal, such as that of an overloaded server."""
        reply = {}

        def is_final():
            nonlocal reply
            reply = self.client.call(operation, fields, TIMEOUT_SECONDS)
            return "tente_em" not in reply

        until(is_final, f"a final reply to {operation}", TIMEOUT_SECONDS)
        return reply

    def do(self, operation, **fields):
        reply = self.call(operation, **fields)
        self.assertNotIn("erro", reply)
        return reply

    def admin(self, *words):
        result = run("bulletin-admin", "--data", self.board.folder, *words)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def restore(self, *options):
        """Kill the board, and restore the backup over it. Return the names that it has kept, by kind."""
        self.board.destroy()
        kept = json.loads(self.admin("--json", "restore", "--yes", *options, self.file))["kept"]
        return {kind: each["names"] for kind, each in kept.items() if each["count"]}

    def files_with_word(self):
        server = self.board.data(self.board.servers[0])
        return [path for path in server.rglob("*") if path.is_file() and WORD.encode() in path.read_bytes()]

    def test_nobody_returns_after_a_crash_until_the_operator_names_them(self):
        self.board.start()
        ana, bia, eva, gil = (
            {"user": name, "token": self.do("login", user=name, password="old secret")["token"]}
            for name in ("ana", "bia", "eva", "gil")
        )
        here, file = {"channel": "geral"}, "a" * 32
        self.do("channel", **ana, **here)
        self.do("upload", **gil, file=file, size=len(WORD), part=1, data=b64encode(WORD.encode()).decode())
        self.do("publish", **gil, **here, message=WORD, files=[{"id": file, "name": f"{WORD}.txt"}])
        self.admin("users", "ana", "admin")
        self.admin("backup", self.file)
        self.admin("users", "gil", "erase", "--yes")
        self.do("login", user="bia", password="old secret", new_password="new secret")
        self.do("set", **ana, setting="banido", which="eva", value=True)

        kept = self.restore()
        self.assertEqual(kept, {"erased": ["gil"], "removed": ["eva"], "locked": ["bia"], "logins": ["bia"]})
        self.assertEqual(self.files_with_word(), [])
        self.board.start()
        self.do("publish", **ana, **here, message="oi")
        for person in bia, eva, gil:
            self.assertIn("erro", self.call("publish", **person, **here, message="oi"))
            for password in "old secret", "new secret":
                self.assertIn("erro", self.call("login", user=person["user"], password=password))

        self.assertEqual(self.restore("--bring-back", "gil").keys(), {"removed", "locked", "logins"})
        self.assertEqual(len(self.files_with_word()), 2)
        self.board.start()
        self.do("download", **gil, file=file)
        self.assertIn("erro", self.call("publish", **eva, **here, message="oi"))
