"""Base classes for tests that need an in-memory board with users and a channel."""

import json
from base64 import b64encode

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.content.attachments import piece_count
from bulletin.core.limits import PIECE_BYTES
from bulletin.storage.sql.log_replay import load_state_machine
from tests.support.board_size import server_count
from tests.support.memory_cluster import MemoryCluster

PHOTO, PLAN = "a" * 32, "0123456789abcdef" * 2
BYTES = bytes(range(256)) * 600  # This takes two pieces.

AWKWARD_USER, AWKWARD_CHANNEL = "ana Lúcia", "geral 1º Ciências"
"""Every `AccountsTestCase` has these. Cut at a blank, they name ana, geral, or the first post in geral."""


class BoardTestCase(SynchronousTestCase):
    retained = 65_536
    """The number of entries that the servers keep in their logs."""

    def cluster(self, seed: int = 1, **arguments) -> MemoryCluster:
        """Return a running board with the user "ana" and the channel "geral"."""
        cluster = MemoryCluster(seed, **{"retained": self.retained, **arguments})
        cluster.form()
        self.assertEqual(cluster.ask("login", user="ana")["status"], "sucesso")
        self.assertEqual(cluster.ask("channel", channel="geral")["status"], "sucesso")
        return cluster

    def publish(self, cluster: MemoryCluster, count: int, tag: str) -> None:
        """Publish ``count`` posts, and check that each is acknowledged."""
        for number in range(count):
            answer = cluster.ask(
                "publish", channel="geral", user="ana", message=f"{tag} {number}", id=f"{tag}{number}"
            )
            self.assertEqual(answer["status"], "OK", answer)


class CatchUpCase(BoardTestCase):
    def kill_follower(self, cluster):
        follower = next(server for server in cluster.alive if not server.is_leader)
        follower.kill()
        return follower

    def post_and_delete(self, cluster, text="a mistake"):
        seq = cluster.ask("publish", user="ana", canal="geral", message=text, segredo="s")["seq"]
        self.assertEqual(cluster.ask("delete", user="ana", canal="geral", seq=seq, segredo="s")["seq"], seq)

    def log_of(self, server):
        files = server.disk.files
        return b"".join(files.content(number) for number in files.numbers())


class AccountsTestCase(SynchronousTestCase):
    def setUp(self):
        self.cluster = MemoryCluster(7, size=server_count(self))
        self.cluster.form()
        self.addCleanup(self.check_that_the_board_loads)
        for user in ("ana", "bia", "caio", AWKWARD_USER):
            self.ask("login", user=user)
        for channel in ("geral", AWKWARD_CHANNEL):
            self.ask("channel", channel=channel)

    def check_that_the_board_loads(self):
        """A row that can be written but not read would otherwise show only at a real board's next start."""
        self.cluster.run(1)
        for server in self.cluster.alive[:1]:
            load_state_machine(server.disk.database)

    def ask(self, service, **data):
        return self.cluster.ask(service, **data)

    def token(self, user, password="segredo", **data):
        answer = self.ask("login", user=user, password=password, **data)
        self.assertEqual(answer["status"], "sucesso", answer)
        return answer["token"]

    def refused(self, code, service, **data):
        answer = self.ask(service, **data)
        self.assertEqual(answer.get("erro"), code, answer)

    def done(self, service, **data):
        answer = self.ask(service, **data)
        self.assertIn(answer["status"], ("OK", "sucesso"), answer)
        return answer

    def texts(self, **data):
        return [post["message"] for post in self.done("history", **data)["messages"]]

    def administer(self, service, **data):
        """Send a request as an administrator with access to the leader's data directory."""
        replies = []
        body = json.dumps({"service": service, "data": data}).encode()
        server = self.cluster.leader
        server.input(server.core.admin_request, body, replies.append)
        self.cluster.until(lambda: replies)
        return json.loads(replies[0])["data"]


class AttachmentTestCase(AccountsTestCase):
    def piece(self, file, number, data=BYTES, **fields):
        part = data[(number - 1) * PIECE_BYTES : number * PIECE_BYTES]
        return {
            "user": "ana",
            "file": file,
            "size": len(data),
            "part": number,
            "data": b64encode(part).decode(),
            **fields,
        }

    def upload(self, file, data=BYTES, **fields):
        for number in range(1, piece_count(len(data)) + 1):
            reply = self.done("upload", **self.piece(file, number, data, **fields))
            self.assertEqual(reply["partes"], number)

    def post(self, *files, **fields):
        named = [{"id": file, "name": f"{file[:4]}.jpg", "type": "image/jpeg"} for file in files]
        fields = {"user": "ana", "channel": "geral", "message": "olhem", **fields}
        return self.done("publish", **fields, files=named)["seq"]

    def page(self, **fields):
        return self.done("history", **{"channel": "geral", **fields})["messages"]
