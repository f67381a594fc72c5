"""Tests against a real etcd that requires client certificates and limits a user to the board's keys."""

import http.client
import json
import ssl
import subprocess
from base64 import b64encode
from pathlib import Path

from twisted.internet import reactor
from twisted.internet.defer import Deferred
from twisted.trial.unittest import TestCase

from bulletin.core.etcd.error_hints import hint_for
from bulletin.core.etcd.keys import TXN_PATH, EtcdKeys
from bulletin.core.etcd.requests import EtcdRequest
from bulletin.roles.server.etcd_client import EtcdClient
from bulletin.roles.server.options import LOG, check_certificates
from bulletin.runtime.errors import UsageError
from tests.equipment.torture.cluster import free_base_port
from tests.equipment.torture.waiting import until
from tests.support.optional import ETCD, OPENSSL, skip_reason

skip = skip_reason(ETCD, OPENSSL)

REQUEST = "openssl req -newkey rsa:2048 -nodes -subj /O={0} -keyout {0}.key -out {0}.csr"
SIGN = "openssl x509 -req -in {0}.csr -CA ca.crt -CAkey ca.key -CAcreateserial -days 2 -extfile names -out {0}.crt"


class EtcdTlsTests(TestCase):
    def setUp(self):
        self.folder = Path(self.mktemp()).absolute()
        self.folder.mkdir()
        (self.folder / "names").write_text("subjectAltName=IP:127.0.0.1\nauthorityKeyIdentifier=keyid")
        self.run_all(
            "openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=ca -addext keyUsage=keyCertSign -keyout ca.key -out ca.crt"
        )
        for name in ("etcd", "board"):
            self.run_all(REQUEST.format(name), SIGN.format(name))
        self.port = free_base_port()
        own, peers = (
            f"{kind}://127.0.0.1:{port}" for kind, port in (("https", self.port), ("http", self.port + 1))
        )
        etcd = subprocess.Popen(
            [
                *(
                    "etcd",
                    "--data-dir",
                    self.folder / "data",
                    "--client-cert-auth",
                    "--trusted-ca-file",
                    "ca.crt",
                ),
                *("--cert-file", "etcd.crt", "--key-file", "etcd.key"),
                *("--listen-client-urls", own, "--advertise-client-urls", own),
                *("--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers),
                *("--initial-cluster", f"default={peers}"),
            ],
            cwd=self.folder,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        self.addCleanup(etcd.wait)
        self.addCleanup(etcd.kill)
        self.context = ssl.create_default_context(cafile=self.folder / "ca.crt")
        self.context.load_cert_chain(self.folder / "board.crt", self.folder / "board.key")
        until(self.is_up, "etcd answers", 60.0)
        board = {"key": b64encode(b"school/").decode(), "range_end": b64encode(b"school0").decode()}
        for path, body in (
            ("user/add", {"name": "root", "password": "root"}),
            ("user/grant", {"user": "root", "role": "root"}),
            ("user/add", {"name": "board", "password": "p@ss/word"}),
            ("role/add", {"name": "board"}),
            ("role/grant", {"name": "board", "perm": {"permType": "READWRITE", **board}}),
            ("user/grant", {"user": "board", "role": "board"}),
            ("enable", {}),
        ):
            self.post(f"/v3/auth/{path}", body)

    def run_all(self, *commands):
        for command in commands:
            subprocess.run(command.split(), check=True, cwd=self.folder, capture_output=True)

    def post(self, path, body):
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, context=self.context, timeout=10)
        try:
            connection.request("POST", path, json.dumps(body))
            return connection.getresponse().status
        finally:
            connection.close()

    def is_up(self):
        try:
            return self.post("/v3/kv/range", {"key": "eA=="}) == 200
        except OSError:
            return False

    async def send(self, name, account="board:p%40ss%2Fword@", host="127.0.0.1", **files):
        files = "&".join(f"{kind}={self.folder}/{file}" for kind, file in (FILES | files).items())
        address = LOG.parse(f"etcds://{account}{host}:{self.port}/{name}?{files}")
        client = EtcdClient(reactor, address)
        response = Deferred()
        client.answered = lambda ask, answer: response.callback(answer)
        client.send(EtcdRequest(0, TXN_PATH, EtcdKeys(name).barrier(), None))
        try:
            return await response
        finally:
            client.close()
            closed = Deferred()
            reactor.callLater(0.1, closed.callback, None)
            await closed

    async def test_user_needs_the_right_password_and_can_write_only_its_own_prefix(self):
        self.assertTrue((await self.send("school"))["succeeded"])
        self.assertIn("permission denied", (await self.send("other"))["message"])
        self.assertIn("login", await self.send("school", "board:wrong@"))

    def issue(self, name, subject, issuer):
        self.run_all(
            f"openssl req -x509 -newkey ed25519 -nodes -subj {subject} -CA {issuer}.crt -CAkey {issuer}.key "
            f"-keyout {name}.key -out {name}.crt"
        )

    async def test_chains_and_renewals_work_and_refused_certificates_name_the_cause(self):
        self.issue("board", "/CN=board", "ca")
        self.assertIn("common name", hint_for(await self.send("school"), ""))
        self.issue("department", "/CN=department", "ca")
        self.issue("board", "/O=board", "department")
        self.assertIn("intermediate", hint_for(await self.send("school"), ""))
        with (self.folder / "board.crt").open("a", encoding="utf-8", newline="\r\n") as chain:
            chain.write("Computação\n" + (self.folder / "department.crt").read_text())
        self.assertTrue((await self.send("school"))["succeeded"])
        self.assertTrue((await self.send("school", ca="etcd.crt"))["succeeded"])
        self.assertIn("verify failed", await self.send("school", ca="department.crt"))
        self.assertIn("mismatch", await self.send("school", host="localhost"))

    def test_missing_invalid_or_mismatched_pem_files_are_usage_errors(self):
        self.run_all("openssl pkey -in board.key -aes128 -passout pass:secret -out encrypted.key")
        for files in (
            "cert=board.crt&key=encrypted.key",
            "ca=names",
            "cert=names&key=names",
            "ca=missing",
            "cert=board.crt&key=etcd.key",
        ):
            address = LOG.parse(f"etcds://db?{files.replace('=', f'={self.folder}/')}")
            self.assertRaises(UsageError, check_certificates, address)


FILES = {"ca": "ca.crt", "cert": "board.crt", "key": "board.key"}
