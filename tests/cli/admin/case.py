"""Runs administration commands against a board in memory, through its servers' control resources."""

import json
import os
import stat
import tempfile
from io import BytesIO
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock
from urllib.parse import parse_qs

from twisted.internet.defer import Deferred, fail
from twisted.internet.error import ConnectError
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase
from twisted.web.test.requesthelper import DummyRequest

from bulletin.cli.admin import Options
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.waiting import POLL_INTERVAL_SECONDS
from bulletin.cli.output import Printer
from bulletin.monitoring import http_client
from bulletin.monitoring.control_socket import CONTROL_SOCKET_NAME
from bulletin.monitoring.health import Health
from bulletin.roles.server.control import _ControlResource
from bulletin.runtime.key_options import create_key_file
from bulletin.runtime.version import version
from bulletin.transport.bounds import SocketCounters
from tests.support.fake_board import CapturedConsole
from tests.support.memory_cluster import MemoryCluster
from tests.support.memory_sockets import Transport

ROLES = [
    {"role": role, "address": f"tcp://127.0.0.1:{port}", "connected": True, "wrong_key": False}
    for port, role in enumerate(("broker", "reference"), 1)
]


class AdminCase(SynchronousTestCase):
    """The data directory has only ``server1``. Further servers count as running elsewhere.

    :ivar requests: the method and path of each request to the control socket.
    """

    def start(self, size=1):
        self.cluster = MemoryCluster(7, size=size)
        for server in self.cluster.servers:
            server.name = server.name.replace("s", "server")
            server.settings["version"] = version()
        self.cluster.names = {server.name: server for server in self.cluster.servers}
        self.prepare(self.cluster)
        self.cluster.form()
        self.data = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulletin-admin-")))
        (self.data / "server1").mkdir()
        os.mknod(self.data / "server1" / CONTROL_SOCKET_NAME, stat.S_IFSOCK | 0o600)
        self.requests, self.keys = [], create_key_file(Path(self.mktemp()).absolute(), is_internal=True)
        self.patch(http_client, "send_request", self.send_request)

    def prepare(self, cluster):
        """Change the board before its servers start."""

    def send_request(self, _reactor, directory, line, _seconds, *, body=b"", bytes_max=None):
        server = self.cluster.names[directory.name]
        if not server.running:
            return fail(ConnectError())
        self.requests.append(line)
        request, answered = DummyRequest([]), Deferred()
        request.method, target = line.encode().split(b" ")
        request.path, _, query = target.partition(b"?")
        request.args, request.content = parse_qs(query), BytesIO(body)
        _ControlResource(self.role_of(server)).render(request)
        self.cluster.until(lambda: request.finished)
        answered.callback(
            http_client.Response(request.responseCode or 200, (), b"".join(request.written).decode())
        )
        return answered

    def role_of(self, server):
        reason = server.core.not_ready_reason()
        return SimpleNamespace(
            options=MagicMock(__getitem__=lambda _, key: {"name": server.name}[key]),
            core=server.core,
            administer=server.core.administer,
            handle_request=server.core.admin_request,
            health=lambda: Health(reason is None, reason or "Ready."),
            now=lambda: self.cluster.now,
            links=SimpleNamespace(connections=lambda: ROLES, other_boards=list),
            holds_upgrade=False,
            bucket=None,
            etcd=None,
            keys=self.keys,
        )

    def connect_to_reference(self, _transport, *, connect, received, max_backlog, keys):
        self.assertEqual(connect, (ROLES[1]["address"],))
        peer = SimpleNamespace(
            name="admin", input=lambda call: call(), core=SimpleNamespace(from_reference=received)
        )
        self.cluster.names[peer.name] = peer
        return SimpleNamespace(
            send=lambda frame: self.cluster.to_reference(peer, frame), counters=SocketCounters(), bound=()
        )

    def run_command(self, *words, status=0):
        """Run a command, and return all that it printed. ``seconds`` is its duration.

        :param status: the expected exit status, or None for any.
        """
        options, self.screen, statuses, clock = Options({}), CapturedConsole(), [], Clock()
        options.parseOptions(["--data", str(self.data), *words])
        admin = Admin(
            options,
            Printer(self.screen.console, options.language, options["json"]),
            sockets=SimpleNamespace(Transport=Transport, Dealer=self.connect_to_reference),
            reactor=clock,
            instant=lambda: self.cluster.now,
        )
        admin.done.addCallback(statuses.append)
        began = self.cluster.time
        admin.startService()
        while not statuses:
            self.cluster.until(lambda: statuses, POLL_INTERVAL_SECONDS, fail=False)
            clock.advance(POLL_INTERVAL_SECONDS)
        self.seconds = self.cluster.time - began
        printed = "\n".join(self.screen.lines + self.screen.stderr_lines)
        (self.status,) = statuses
        self.assertIn(status, (self.status, None), printed)
        self.assertNotIn("None", printed)
        return printed

    def records(self, *words, status=0):
        self.run_command("--json", *words, status=status)
        return [json.loads(line) for line in self.screen.lines]

    def assert_names(self, printed, *values):
        """Check that the values are printed in this order."""
        rest = printed
        for value in map(str, values):
            self.assertIn(value, rest, f"{value!r} is missing in {printed!r}")
            rest = rest.partition(value)[2]

    def done(self, service, **data):
        answer = self.cluster.ask(service, **data)
        self.assertIn(answer["status"], ("OK", "sucesso"), answer)
        return answer

    def account(self, user):
        """Register a user with a password, and return the fields that act as them."""
        return {"user": user, "token": self.done("login", user=user, password="segredos")["token"]}
