"""A board with CURVE keys serves clients that know its public key and rejects everyone else."""

import json
import socket
import tempfile
from pathlib import Path

import zmq
from twisted.trial.unittest import SynchronousTestCase
from zmq.utils.monitor import recv_monitor_message

from bulletin.transport.curve import ENCRYPTED_PORT_OFFSET
from tests.equipment.torture.cluster import LOOPBACK, PORTS_PER_CLUSTER, ProcessCluster
from tests.equipment.torture.forked import run
from tests.equipment.torture.waiting import until

HANDSHAKE_FAILED = (
    zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL
    | zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL
    | zmq.EVENT_HANDSHAKE_FAILED_AUTH
)


def make_board(test, folder):
    """Return a board whose encrypted ports are also reserved against other test boards."""
    while True:
        board = ProcessCluster(folder)
        claim = socket.socket(type=socket.SOCK_DGRAM)
        test.addCleanup(claim.close)
        try:
            claim.bind(
                (LOOPBACK, board.base + ENCRYPTED_PORT_OFFSET // PORTS_PER_CLUSTER * PORTS_PER_CLUSTER)
            )
        except OSError:
            continue
        return board


class EncryptionTests(SynchronousTestCase):
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-keys-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.key = self.make_keys("keys")
        self.board = make_board(self, self.folder)
        self.addCleanup(self.board.destroy)
        for role in self.board.roles:
            role.environment["BULLETIN_KEYS"] = str(self.folder / "keys")
        for role in (self.board.broker, self.board.proxy):
            role.environment["BULLETIN_ENCRYPTED_ONLY"] = "yes"
        self.board.start()

    def make_keys(self, name):
        """Generate keys and return the public key."""
        result = run("bulletin-admin", "--json", "keys", str(self.folder / name))
        return json.loads(result.stdout)["public_key"]

    def client(self, *words, key=None):
        board = ("--broker", self.board.broker_endpoint, "--board-key", key or self.key, "--user", "ana")
        return run("bulletin-client", "--json", *board, *words)

    def can_connect(self, port, kind, **options):
        """Return whether a socket with these options completes the handshake at a port."""
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        peer = context.socket(kind)
        for name, value in options.items():
            peer.set(getattr(zmq, name), value)
        monitor = peer.get_monitor_socket(HANDSHAKE_FAILED | zmq.EVENT_HANDSHAKE_SUCCEEDED)
        peer.connect(f"tcp://{LOOPBACK}:{port}")
        self.assertTrue(monitor.poll(60_000))
        succeeded = recv_monitor_message(monitor)["event"] == zmq.EVENT_HANDSHAKE_SUCCEEDED
        peer.disable_monitor()
        return succeeded

    def test_encrypted_board_admits_only_clients_and_servers_with_the_right_keys(self):
        board, base = self.board, self.board.base
        self.assertEqual(self.client("create", "geral").returncode, 0)
        self.assertEqual(self.client("publish", "geral", "1").returncode, 0)
        server = board.servers[0]
        server.kill()
        self.assertEqual(self.client("publish", "geral", "2").returncode, 0)
        server.start()
        server.wait_ready()
        tail = self.client("tail", "geral", "--count", "2")
        self.assertEqual([json.loads(line)["message"] for line in tail.stdout.splitlines()], ["1", "2"])

        # Internal ports reject both a peer without keys and one that has only the board's public key.
        public, secret = zmq.curve_keypair()
        as_client = {
            "CURVE_SERVERKEY": self.key.encode(),
            "CURVE_PUBLICKEY": public,
            "CURVE_SECRETKEY": secret,
        }
        internal = {1: zmq.DEALER, 2: zmq.PUB, 5: zmq.DEALER, 6: zmq.DEALER, 7: zmq.DEALER, 8: zmq.DEALER}
        for offset, kind in internal.items():
            self.assertFalse(self.can_connect(base + offset, kind), offset)
            self.assertFalse(self.can_connect(base + offset, kind, **as_client), offset)
        for offset, kind in ((0, zmq.DEALER), (3, zmq.SUB)):
            self.assertRaises(ConnectionRefusedError, socket.create_connection, (LOOPBACK, base + offset))
            self.assertFalse(self.can_connect(base + offset + ENCRYPTED_PORT_OFFSET, kind))
            self.assertTrue(self.can_connect(base + offset + ENCRYPTED_PORT_OFFSET, kind, **as_client))

        other = self.make_keys("others")
        refused = self.client("history", "geral", key=other)
        self.assertEqual(refused.returncode, 3)
        self.assertIn("--board-key", refused.stderr)

        server.stop()
        server.environment["BULLETIN_KEYS"] = str(self.folder / "others")
        server.start()

        def first_finding():
            result = run("bulletin-admin", "--json", "--data", str(board.data(server)), "doctor")
            return [json.loads(line)["code"] for line in result.stdout.splitlines()][:1]

        until(lambda: first_finding() == ["wrong_key"], "the doctor sees the wrong keys")
        for role in (server, board.broker):
            self.assertIn("--keys", role.log.read_text())
        server.stop()
        server.environment["BULLETIN_KEYS"] = str(self.folder / "keys")
        server.start()
        server.wait_ready()
