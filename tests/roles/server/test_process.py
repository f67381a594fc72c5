"""Tests for a server in its own process, with real sockets, a real disk and plain ZeroMQ peers."""

import contextlib
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

import msgpack
import zmq
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.log.membership import BootstrapDocument, Member
from bulletin.core.wire import publications, reference as reference_wire
from bulletin.core.wire.broker import (
    TO_BROKER,
    TO_SERVER,
    BrokerHeartbeat,
    ForwardedRequest,
    Replies,
    Requests,
    ServerHeartbeat,
)
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.reference import RankReply, RankRequest, ReferenceMessage

TIMEOUT_MS = 20_000


class ProcessTests(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(tempfile.mkdtemp(prefix="bb"))  # short: a socket's path has 107 bytes at most
        self.addCleanup(shutil.rmtree, self.directory)
        self.context = zmq.Context()
        self.addCleanup(self.context.destroy, 0)
        self.broker = self.socket(zmq.ROUTER, "broker")
        self.reference = self.socket(zmq.ROUTER, "reference")
        self.proxy = self.socket(zmq.SUB, "proxy")
        self.proxy.subscribe(b"")
        self.session = 0
        self.number = 0

    def endpoint(self, name):
        return f"ipc://{self.directory}/{name}.sock"

    def socket(self, kind, name):
        socket = self.context.socket(kind)
        socket.linger = 0
        socket.rcvtimeo = TIMEOUT_MS
        socket.bind(self.endpoint(name))
        return socket

    def start(self, **changes):
        options = {
            "name": "alfa",
            "listen": self.endpoint("peers"),
            "data": str(self.directory / "data"),
            "broker": self.endpoint("broker"),
            "proxy": self.endpoint("proxy"),
            "reference": self.endpoint("reference"),
            "expect": "1",
            "keys": "none",  # the other roles are plain sockets
            **changes,
        }
        code = "from twisted.scripts.twistd import run; run()"
        arguments = ["-n", "--pidfile=", "bulletin-server"]
        arguments += [word for name, value in options.items() for word in (f"--{name}", value)]
        process = subprocess.Popen(
            [sys.executable, "-c", code, *arguments],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            cwd=self.directory,
            env={name: value for name, value in os.environ.items() if not name.startswith("BULLETIN_")},
        )
        self.addCleanup(self.kill, process)
        return process

    def kill(self, process):
        with contextlib.suppress(ProcessLookupError):
            process.kill()
        process.communicate()

    def bootstrap(self):
        """Answer the server's first request to the reference with a bootstrap document that lists it."""
        route, frame = self.reference.recv_multipart()
        request = reference_wire.read_request(frame)
        assert isinstance(request.body, RankRequest)
        document = request.body.document
        if document is None:
            member = Member(request.body.member, "alfa", request.body.endpoint, 1)
            document = BootstrapDocument(b"k" * 16, (member,), level=NEWEST_LEVEL).encode()
        reply = ReferenceMessage(RankReply(1, document), Dialect.SERVICE, 1, 1.0, request.nonce)
        self.reference.send_multipart([route, reference_wire.encode(reply)])

    def receive_at_broker(self, kind):
        """Wait for the next message of a given type at the broker."""
        while True:
            self.route, frame = self.broker.recv_multipart()
            message = TO_BROKER.decode(frame)
            if isinstance(message, kind):
                return message

    def receive_publication(self, kind):
        """Wait for the next publication of a given type. The socket subscribes only while it is being read."""
        while True:
            published = publications.read(*self.proxy.recv_multipart())
            if isinstance(published, kind):
                return published

    def connect_broker(self):
        while not (server_heartbeat := self.receive_at_broker(ServerHeartbeat)).accepts:
            pass
        self.session = server_heartbeat.session
        heartbeat = TO_SERVER.encode(BrokerHeartbeat(bytes(8), 1, 1.0))
        self.broker.send_multipart([self.route, heartbeat])

    def request(self, service, **data):
        self.number += 1
        body = msgpack.packb({"service": service, "data": data})
        request = ForwardedRequest(self.number.to_bytes(16, "big"), 1, 4000, body)
        frame = TO_SERVER.encode(Requests(self.session, (request,), 1, 1.0))
        self.broker.send_multipart([self.route, frame])
        (reply,) = self.receive_at_broker(Replies).replies
        assert reply.id == request.id
        return msgpack.unpackb(reply.body)["data"]

    def test_server_keeps_posts_after_sigkill_and_locks_its_directory_and_stops_cleanly(self):
        process = self.start()
        self.bootstrap()
        self.connect_broker()
        self.assertEqual(self.request("channel", canal="geral")["status"], "sucesso")
        posted = self.request("publish", user="ana", canal="geral", message="oi")
        self.assertEqual((posted["status"], posted["seq"]), ("OK", 1))
        self.assertEqual(
            self.receive_publication(publications.Heads).heads[0].seq, 1
        )  # proves that the subscription is active
        self.request("publish", user="ana", canal="geral", message="tchau")
        published = self.receive_publication(publications.Published)
        self.assertEqual((published.stream, published.message, published.seq), ("geral", "tchau", 2))

        process.send_signal(signal.SIGKILL)
        process.communicate()
        process = self.start()
        self.connect_broker()
        page = self.request("history", canal="geral")
        self.assertEqual([post["message"] for post in page["messages"]], ["oi", "tchau"])

        second = self.start()
        _, error = second.communicate(timeout=TIMEOUT_MS / 1000)
        self.assertEqual((second.returncode, error.count(b"\n")), (1, 1), error)
        self.assertIn(b"Another process is using", error)

        process.send_signal(signal.SIGTERM)
        while self.receive_at_broker(ServerHeartbeat).accepts:
            pass
        _, error = process.communicate(timeout=TIMEOUT_MS / 1000)
        self.assertEqual((process.returncode, error), (0, b""))

        other = self.start(name="beta")
        _, error = other.communicate(timeout=TIMEOUT_MS / 1000)
        self.assertEqual((other.returncode, error.count(b"\n")), (1, 1), error)
        self.assertIn(b"'alfa'", error)

    def test_server_exits_when_its_data_directory_is_removed(self):
        process = self.start()
        self.bootstrap()
        self.connect_broker()
        shutil.rmtree(self.directory / "data")
        _, error = process.communicate(timeout=TIMEOUT_MS / 1000)
        self.assertEqual((process.returncode, error.count(b"\n")), (1, 1), error)
        self.assertIn(bytes(self.directory / "data"), error)
        self.assertFalse((self.directory / "data").exists())
