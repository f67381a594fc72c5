"""Tests that only the board's own roles can use its internal ports, unless the operator decides otherwise."""

import os
from concurrent.futures import ThreadPoolExecutor
from contextlib import chdir
from pathlib import Path
from threading import Barrier
from unittest import mock

from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.clocks import local_keys
from bulletin.roles import broker, proxy, reference, server, web
from bulletin.runtime import exposure
from bulletin.runtime.key_options import create_key_file, ensure_internal_keys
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

    def test_internal_keys_encrypt_no_client_port(self):
        keys = f"--keys={create_key_file(Path(self.mktemp()), is_internal=True).file}"
        for role in (broker, proxy):
            self.assertEqual(parse(role, keys)["encrypted"], ())
            self.assertRaises(usage.UsageError, parse, role, f"{keys} --encrypted-only")
        self.assertIsNone(parse(web, keys)["board-key"])


class DefaultKeyTests(SynchronousTestCase):
    def setUp(self):
        self.home = Path(self.mktemp()).absolute()
        self.file = self.home / "bulletin/internal-keys"
        self.enterContext(mock.patch.dict(os.environ, XDG_STATE_HOME=str(self.home)))

    def refusal(self):
        return str(self.assertRaises(usage.UsageError, parse, broker, ""))

    def test_roles_on_this_machine_share_a_private_file_that_encrypts_no_client_port(self):
        keys = parse(web, "--listen=*:5559")["keys"]
        self.assertEqual((keys.file, keys.is_internal), (self.file, True))
        self.assertEqual(
            [path.stat().st_mode & 0o777 for path in (self.file, self.file.parent)], [0o600, 0o700]
        )
        for role, template in INTERNAL_PORTS:
            for host in ("127.0.0.1", "127.0.0.2", "localhost", "[::1]", "ipc://role.sock"):
                self.assertEqual(parse(role, template.format(host))["keys"], keys)
        for role, words in ((broker, "--clients=*"), (proxy, "--subscribers=*")):
            options = parse(role, words)
            self.assertEqual((options["keys"], options["encrypted"]), (keys, ()))

    def test_roles_that_start_at_once_get_the_same_keys(self):
        barrier = Barrier(8)

        def start(_):
            barrier.wait()
            return ensure_internal_keys(self.file)

        with ThreadPoolExecutor(barrier.parties) as pool:
            self.assertEqual(len(set(pool.map(start, range(barrier.parties)))), 1)
        self.assertEqual(list(self.file.parent.iterdir()), [self.file])

    def test_no_file_is_created_where_it_would_not_be_used(self):
        other = any_key_file(Path(self.mktemp()))
        for role in (broker, proxy, reference, web):
            self.assertIsNone(parse(role, "--keys=none")["keys"])
            self.assertEqual(parse(role, f"--keys={other.file}")["keys"].secret, other.secret)
        self.assertIsNone(parse(web, "--broker=10.0.0.1")["keys"])
        self.assertRaises(usage.UsageError, parse, broker, "--servers=*")
        self.assertFalse(self.home.exists())

    def test_role_does_not_start_if_it_cannot_create_the_file(self):
        self.home.touch()
        self.assertIn(str(self.file), self.refusal())

    def test_file_that_is_damaged_or_known_to_another_user_is_refused(self):
        ensure_internal_keys(self.file)
        with mock.patch.object(os, "geteuid", return_value=os.geteuid() + 1):
            self.assertIn(str(self.file), self.refusal())
        for mode in (0o640, 0o604):
            self.file.chmod(mode)
            self.assertIn(str(self.file), self.refusal())
        self.file.chmod(0o600)
        self.file.write_text("")
        self.assertIn(str(self.file), self.refusal())

    def test_commands_find_the_keys_that_the_reference_at_a_port_uses(self):
        self.patch(exposure, "_announcements", announcements := [])
        self.addCleanup(lambda: [each.close() for each in announcements])
        self.patch(reference, "make_process_service", mock.Mock())
        self.patch(reference, "Reference", mock.Mock())
        shared = ensure_internal_keys(self.file)
        started = ensure_internal_keys(self.home / "work/data/internal-keys")
        (self.home / "work/project/keys").mkdir(parents=True)
        cases = (("", shared), (f"--keys={started.file}", started), ("--keys=none", None))
        for port, (words, expected) in enumerate(cases, 1024 + 3 * (os.getpid() % 2500)):
            endpoint = f"tcp://127.0.0.1:{port}"  # The port only names the announcement.
            reference.makeService(parse(reference, f"--listen={endpoint} {words}"))
            with chdir(self.home / "work"):
                found = local_keys(endpoint)
            self.assertEqual(found and found.secret, expected and expected.secret, words)
