"""Servers can restart with different addresses, as containers do."""

import json
import tempfile
from pathlib import Path

import zmq
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.forked import run
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.reader import channel_streams, read_full_history
from tests.equipment.torture.waiting import until

TIMEOUT_SECONDS = 60.0


class AddressChangeTests(SynchronousTestCase):
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-moving-")
        self.addCleanup(folder.cleanup)
        self.board = ProcessCluster(Path(folder.name))
        self.addCleanup(self.board.destroy)
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        self.caller = RawClient(context, self.board.broker_endpoint, 2.0)

    def call(self, operation, **fields):
        reply = self.caller.call(operation, fields, TIMEOUT_SECONDS)
        self.assertIsNotNone(reply, operation)
        self.assertEqual(reply["status"], "sucesso", reply)
        return reply

    def move(self, server, host, offset):
        """Change the listening port and advertised host that a server uses from its next start."""
        port = self.board.base + offset
        listen = server.command.index("--listen")
        server.command[listen + 1] = f"tcp://127.0.0.1:{port}"
        if "--advertise" not in server.command:
            server.command += ["--advertise", ""]
        server.command[server.command.index("--advertise") + 1] = f"tcp://{host}:{port}"

    def post(self, number):
        self.assertEqual(
            self.call("publicar mensagem", canal="geral", user="ana", message="x")["seq"], number
        )

    def recorded_address(self, server):
        """Return the server's address as recorded in the membership."""
        done = run("bulletin-admin", "--data", self.board.folder, "--json", "servers")
        rows = map(json.loads, done.stdout.splitlines())
        return next(row["address"] for row in rows if row["name"] == server.name)

    def wait_for_leader(self):
        return until(self.board.leader, "somebody leads", TIMEOUT_SECONDS)

    def test_board_keeps_its_posts_when_servers_change_ports_and_hosts(self):
        board = self.board
        board.start()
        self.call("cadastrar canal", canal="geral")
        self.post(1)

        first, second, third = board.servers
        self.assertEqual(set(board.stop().values()), {0})
        self.move(first, "localhost", 7)  # the second server's old port
        self.move(second, "127.0.0.1", 6)  # the first server's old port
        self.move(third, "localhost", 9)
        board.start()
        self.post(2)

        leader = self.wait_for_leader()
        leader.kill()
        self.move(leader, "127.0.0.1", 10)  # while the others run
        leader.start()
        board.wait_ready()
        moved = leader.command[leader.command.index("--advertise") + 1]
        until(lambda: self.recorded_address(leader) == moved, "the log has the new address", TIMEOUT_SECONDS)
        self.post(3)

        board.reference.kill()
        for server in board.servers:
            server.kill()
        for server in board.servers:
            server.start()
        for server in board.servers:
            server.wait_ready()  # the reference is down, so peer addresses come from the log
        self.post(4)
        self.assertEqual(
            [post.seq for post in read_full_history(self.caller, channel_streams("geral"))], [1, 2, 3, 4]
        )
