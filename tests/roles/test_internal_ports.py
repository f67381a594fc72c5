"""Tests that no role opens an internal port to a network without a decision about keys."""

import os
from pathlib import Path
from unittest.mock import Mock

from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles import broker, proxy, reference, server, web
from bulletin.runtime import exposure
from bulletin.runtime.key_options import create_key_file
from tests.support.key_files import any_key_file

INTERNAL_PORTS = (
    (broker, "--servers={}"),
    (proxy, "--publishers={}"),
    (reference, "--listen={}"),
    (server, "--name=alfa --advertise=10.0.0.2 --listen={}"),
)


def parse(role, words, **environment):
    options = role.Options(environment)
    options.parseOptions(words.split())
    return options


class InternalPortTests(SynchronousTestCase):
    def test_port_on_a_network_is_refused_with_both_ways_out(self):
        keys = any_key_file(Path(self.mktemp()))
        for role, template in INTERNAL_PORTS:
            for host in ("*", "0.0.0.0", "[::]", "10.0.0.2", "board", "127.0.0.1,10.0.0.2"):
                words = template.format(host)
                refusal = str(self.assertRaises(usage.UsageError, parse, role, words, BULLETIN_KEYS=""))
                self.assertIn("--keys FILE", refusal)
                self.assertIn("--keys none", refusal)
                self.assertIsNone(parse(role, f"{words} --keys=none")["keys"])
                self.assertIsNone(parse(role, words, BULLETIN_KEYS="none")["keys"])
                self.assertEqual(parse(role, f"{words} --keys={keys.file}")["keys"].secret, keys.secret)

    def test_server_on_loopback_knows_that_another_role_lacks_keys(self):
        self.patch(exposure, "_announcements", announcements := [])
        port = 1024 + os.getpid() % 8000  # It only names the announcement.
        for (role, template), name in zip(INTERNAL_PORTS, ("broker", "proxy", "reference"), strict=False):
            self.patch(role, "make_process_service", Mock())
            self.patch(role, name.title(), Mock())
            options = parse(server, f"--name=alfa --{name}=127.0.0.1:{port}")
            for host, expected in ("127.0.0.1", False), ("*", True):
                role.makeService(parse(role, f"{template.format(host)}:{port} --keys=none"))
                self.assertIs(options.lacks_keys(), expected, name)
            while announcements:
                announcements.pop().close()

    def test_local_ports_and_client_ports_need_no_keys(self):
        for role, template in INTERNAL_PORTS:
            for host in ("127.0.0.1", "127.0.0.2", "localhost", "[::1]", "ipc://role.sock"):
                self.assertIsNone(parse(role, template.format(host))["keys"])
        for role, words in ((broker, "--clients=*"), (proxy, "--subscribers=*"), (web, "--listen=*:5559")):
            self.assertIsNone(parse(role, words)["keys"])

    def test_internal_keys_encrypt_no_client_port(self):
        keys = f"--keys={create_key_file(Path(self.mktemp()), is_internal=True).file}"
        for role in (broker, proxy):
            self.assertEqual(parse(role, keys)["encrypted"], ())
            self.assertRaises(usage.UsageError, parse, role, f"{keys} --encrypted-only")
        self.assertIsNone(parse(web, keys)["board-key"])
