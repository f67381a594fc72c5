"""Tests the Caddyfile of the Compose profile ``https`` on loopback, with pebble as the certificate authority."""

import contextlib
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path
from urllib.request import urlopen

from twisted.trial.unittest import SynchronousTestCase

from bulletin.monitoring.site import IDLE_TIMEOUT_SECONDS
from tests.deployment.docker_engine import ROOT, run, with_global_options
from tests.equipment.torture.cluster import free_base_port
from tests.equipment.torture.waiting import until
from tests.support.optional import CADDY, OPENSSL, PEBBLE, PEBBLE_DNS, skip_reason

HOST = "board.example.test"

CADDY_OPTIONS = """{{
    admin off
    http_port {http}
    https_port {https}
    default_bind 127.0.0.1
    skip_install_trust
    cert_issuer acme {{
        dir https://127.0.0.1:{acme}/dir
        trusted_roots pebble.pem
    }}
}}
"""
"""Keeps Caddy on loopback, and makes pebble its only issuer."""


class CaddyTests(SynchronousTestCase):
    skip = skip_reason(CADDY, PEBBLE, PEBBLE_DNS, OPENSSL)
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-caddy-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        shutil.copy(ROOT / "deploy/caddy/bulletin-options.caddy", self.folder)
        self.processes = {}
        self.base = free_base_port()
        names = ("http", "https", "acme", "management", "dns", "dns_management")
        self.ports = {name: self.base + 10 + offset for offset, name in enumerate(names)}
        self.address = f"https://{HOST}:{self.ports['https']}"

    def start(self, *command, **variables):
        """Start a program, and return the path of its output."""
        log = self.folder / f"{Path(command[0]).name}.log"
        environment = {name: text for name, text in os.environ.items() if not name.lower().endswith("_proxy")}
        home = dict.fromkeys(("HOME", "XDG_DATA_HOME", "XDG_CONFIG_HOME"), str(self.folder))
        with log.open("wb") as output:
            process = subprocess.Popen(
                command, cwd=self.folder, env=environment | home | variables, stdout=output, stderr=output
            )
        self.processes[log.stem] = process
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        return log

    def start_pebble(self):
        """Start the certificate authority and its DNS server. Return a TLS context that trusts only its root."""
        ports = self.ports
        run(
            *(
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-days",
                "2",
                "-subj",
                "/CN=pebble",
            ),
            *("-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "pebble.key", "-out", "pebble.pem"),
            folder=self.folder,
        )
        settings = {
            "listenAddress": f"127.0.0.1:{ports['acme']}",
            "managementListenAddress": f"127.0.0.1:{ports['management']}",
            "certificate": "pebble.pem",
            "privateKey": "pebble.key",
            "httpPort": ports["http"],
            "tlsPort": ports["https"],
        }
        (self.folder / "pebble.json").write_text(json.dumps({"pebble": settings}))
        dns = f"127.0.0.1:{ports['dns']}"
        self.start(
            *("pebble-challtestsrv", "-dns01", dns, "-management", f"127.0.0.1:{ports['dns_management']}"),
            *("-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6="),
        )
        self.start(
            "pebble",
            "-config",
            "pebble.json",
            "-dnsserver",
            dns,
            PEBBLE_VA_NOSLEEP="1",
            PEBBLE_WFE_NONCEREJECT="0",
        )
        trust_pebble = ssl.create_default_context(cafile=self.folder / "pebble.pem")

        def fetch_root():
            with (
                contextlib.suppress(OSError),
                urlopen(f"https://127.0.0.1:{ports['management']}/roots/0", context=trust_pebble) as response,
            ):
                return response.read().decode()

        return ssl.create_default_context(cadata=until(fetch_root, "pebble has started"))

    def connect(self):
        connection = HTTPSConnection(HOST, self.ports["https"], timeout=30)
        plain = socket.create_connection(("127.0.0.1", self.ports["https"]), 30)
        connection.sock = self.trust.wrap_socket(plain, server_hostname=HOST)
        return contextlib.closing(connection)

    def has_certificate(self):
        with contextlib.suppress(OSError), self.connect():
            return True

    def call(self, operation, **fields):
        """Call the API as the page does, and return the response and its JSON."""
        with self.connect() as connection:
            connection.request("POST", f"/api/{operation}", json.dumps(fields), {"Origin": self.address})
            response = connection.getresponse()
            answer = json.load(response)
        self.assertEqual(response.status, 200, answer)
        return response, answer

    def test_caddy_drops_idle_connections_before_the_web_role_does(self):
        manual = (ROOT / "docs/operating/https.md").read_text()
        (documented,) = re.findall(r"^board\.example\.org \{$.*?^\}$", manual, re.MULTILINE | re.DOTALL)
        for text in (documented, (ROOT / "deploy/caddy/Caddyfile").read_text()):
            (self.folder / "Caddyfile").write_text(text.replace("{$BULLETIN_ADDRESS}", HOST))
            adapted = subprocess.run(["caddy", "adapt"], cwd=self.folder, capture_output=True, check=True)
            (nanoseconds,) = re.findall(rb'"keep_alive":\{"idle_timeout":(\d+)', adapted.stdout)
            self.assertLess(int(nanoseconds) / 1e9, IDLE_TIMEOUT_SECONDS)

    def test_one_address_gives_a_certificate_and_all_links(self):
        twistd = Path(sys.executable).with_name("twistd")
        board = ("bulletin-board", "--servers", "1", "--base-port", str(self.base))
        output = self.start(twistd, "-n", *board, BULLETIN_ADDRESS=self.address)
        self.trust = self.start_pebble()
        site = (ROOT / "deploy/caddy/Caddyfile").read_text().replace("web:5559", f"127.0.0.1:{self.base + 4}")
        (self.folder / "Caddyfile").write_text(with_global_options(site, CADDY_OPTIONS.format(**self.ports)))
        caddy_log = self.start("caddy", "run", "--config", "Caddyfile", BULLETIN_ADDRESS=self.address)
        until(self.has_certificate, caddy_log.read_text)
        until(lambda: f"{self.address}/" in output.read_text(), output.read_text)
        opening = twistd, "bulletin-admin", "policy", "open"
        subprocess.run(opening, cwd=self.folder, capture_output=True, check=True)

        response, _ = self.call("login", user="ana", password="um segredo")
        self.assertIn("Secure", response.getheader("Set-Cookie"))
        self.assertIn("max-age", response.getheader("Strict-Transport-Security"))
        until(lambda: self.call("settings")[1]["settings"]["pagina"] == self.address, "the address is stored")
        self.call("channel", channel="geral")
        with self.connect() as connection:
            connection.request("GET", "/api/events?channel=geral")
            events = connection.getresponse()
            self.assertIn(b"retry", events.readline())  # Caddy doesn't buffer the stream
            self.processes["caddy"].terminate()
            self.processes["caddy"].wait(8)  # although the stream is open. Compose kills it after 10 s
        self.start("caddy", "run", "--config", "Caddyfile", BULLETIN_ADDRESS=self.address)
        until(self.has_certificate, caddy_log.read_text)

        with contextlib.closing(HTTPConnection("127.0.0.1", self.ports["http"], timeout=30)) as plain:
            plain.request("GET", "/", headers={"Host": HOST})
            self.assertTrue(plain.getresponse().getheader("Location").startswith(f"https://{HOST}"))

        self.processes["twistd"].terminate()
        self.processes["twistd"].wait()
        with self.connect() as connection:
            connection.request("GET", "/hooks/geral/ci/segredo?text=segredo", headers={"Referer": "/segredo"})
            self.assertEqual(connection.getresponse().status, 502)
        until(lambda: '"status":502' in caddy_log.read_text(), caddy_log.read_text)
        self.assertNotIn("segredo", caddy_log.read_text())
