"""What an operator's commands learn about logins on a board of ``bulletin start``."""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

import zmq
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.supervisor.layout import WEB_PORT_OFFSET
from tests.equipment.torture.cluster import free_base_port
from tests.equipment.torture.forked import run
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.waiting import until
from tests.support.http_provider import HttpProvider
from tests.support.id_tokens import CLIENT, TokenIssuer

SECRET, TIMEOUT_SECONDS = "the client's secret", 60.0


class StartedBoardTests(SynchronousTestCase):
    def setUp(self):
        self.data = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulletin-sso-")))
        self.base = free_base_port()
        options = "--data", str(self.data), "--servers", "1", "--base-port", str(self.base)
        board = subprocess.Popen(
            [Path(sys.executable).with_name("bulletin"), "start", *options],
            env=os.environ | {"BULLETIN_SSO_SECRET": SECRET},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
        )
        self.addCleanup(board.wait, TIMEOUT_SECONDS)
        self.addCleanup(board.terminate)
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        self.client = RawClient(context, f"tcp://127.0.0.1:{self.base}", 2.0)
        self.assertIn("token", self.log_in("segredo"))

    def log_in(self, password):
        return self.client.call("login", {"user": "bia", "password": password}, TIMEOUT_SECONDS)

    def admin(self, *words):
        return run("bulletin-admin", "--data", self.data, "--lang", "en", *words)

    def test_web_role_sends_the_secret_from_the_environment(self):
        provider = HttpProvider(self)
        provider.discovery["token_endpoint_auth_methods_supported"] = ["client_secret_post"]
        provider.responses["/keys"] = 200, TokenIssuer(lambda: 0).jwks()
        provider.responses["/token"] = 400, {"error": "invalid_grant"}
        page = f"http://127.0.0.1:{self.base + WEB_PORT_OFFSET}"
        for words in ("page", page), ("sso", "setup", provider.issuer, CLIENT):
            done = self.admin(*words)
            self.assertEqual(done.returncode, 0, done.stderr)
        until(lambda: self.admin("sso") and provider.exchanges, "the web role's request", TIMEOUT_SECONDS)
        self.assertEqual(provider.exchanges[0].get("client_secret"), SECRET)

    def test_doctor_names_locked_accounts(self):
        self.assertNotIn("Locked", self.admin("doctor").stdout)
        errors = [self.log_in(f"guess {number}")["erro"] for number in range(7)]
        self.assertIn("muitas_tentativas", errors)
        self.assertRegex(self.admin("doctor").stdout, r"Locked by wrong passwords.*: bia \(")
        in_json = self.admin("--json", "doctor")
        self.assertIn("bia (", in_json.stderr)
        self.assertNotIn("bia (", in_json.stdout)
