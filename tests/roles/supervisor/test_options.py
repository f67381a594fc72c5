import os
import re
import socket
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path
from subprocess import PIPE

from twisted.python import usage
from twisted.scripts.twistd import ServerOptions
from twisted.trial.unittest import SkipTest, SynchronousTestCase

from bulletin.roles.supervisor import logs
from bulletin.roles.supervisor.layout import REMEMBERED, recall, remember
from bulletin.roles.supervisor.options import Options
from bulletin.runtime import shutdown
from bulletin.runtime.key_options import create
from bulletin.storage import filesystem
from bulletin.storage.directory import lock_file
from bulletin.torture.cluster import free_base_port

PATIENCE = 60


class OptionsTests(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(self.mktemp()).absolute()
        self.base = free_base_port()
        self.told = []
        self.patch(shutdown, "say", self.told.append)

    def parse(self, *arguments, parent=None):
        options = Options({})
        options.parent = parent
        options.parseOptions(["--data", str(self.directory), *map(str, arguments)])
        self.addCleanup(options.release)
        return options

    def parse_here(self, *arguments, **named):
        return self.parse("--base-port", self.base, *arguments, **named)

    def refused(self, *arguments):
        error = self.assertRaises(usage.UsageError, self.parse, *arguments)
        self.assertNotIn("\n", str(error))
        return str(error)

    def listen(self, port):
        """Another program's socket."""
        other = socket.create_server(("127.0.0.1", port))
        self.addCleanup(other.close)
        return other.getsockname()[1]

    def test_a_board_keeps_its_number_of_servers_and_its_ports(self):
        self.parse_here("--servers", 2).release()
        self.assertEqual(recall(self.directory), (2, self.base))
        self.assertIn(f"--servers 2 --base-port {self.base}", self.refused("--servers", 3))
        # A full disk must not keep it from starting.
        self.patch(filesystem.SystemFiles, "open", lambda *_: self.fail("it writes"))
        options = self.parse()
        self.assertEqual((options["servers"], options["base-port"]), (2, self.base))

    def test_keys_in_the_directory_are_used(self):
        self.assertIn(" keys", self.refused("--base-port", self.base, "--encrypted-only"))
        self.directory.mkdir(exist_ok=True)
        keys = create(self.directory / "keys")
        self.assertEqual(self.parse_here("--encrypted-only")["keys"], keys)

    def test_wrong_clocks(self):
        options = self.parse_here("--clock-offset", "2=5,3=-0.25")
        self.assertEqual(options["clock-offset"], {2: 5.0, 3: -0.25})
        options.release()
        for given in ("4=1", "5", "=5", "0=5", "x=5", "2=5,", "2=soon"):
            self.refused("--clock-offset", given)

    def test_the_certificates_of_an_encrypted_etcd(self):
        """Roles find OpenSSL only if the board has needed it."""
        if find_spec("OpenSSL") is None:
            raise SkipTest("pip install '.[tls]'")
        self.assertIn("/nowhere", self.refused("--log", "etcds://127.0.0.1/board?ca=/nowhere"))

    def test_a_directory_in_use(self):
        self.parse_here()
        self.assertIn(str(self.directory), self.refused())

    def test_a_port_that_is_taken(self):
        self.listen(self.base + 6)
        said = self.refused("--base-port", self.base)
        self.assertIn(str(self.base + 6), said)
        self.assertIn("--base-port", said)
        self.directory.mkdir()
        remember(self.directory, (3, self.base))
        self.assertNotIn("--base-port", self.refused())

    def test_a_board_that_still_starts_has_its_ports(self):
        """Its roles do not listen yet; those of a second board would join it."""
        first = self.parse_here()
        self.directory = Path(self.mktemp()).absolute()
        suggested = re.search(r"--base-port (\d+)", self.refused("--base-port", self.base))[1]
        self.assertFalse(self.directory.exists())
        self.parse("--base-port", suggested).release()
        first.release()
        self.directory = Path(self.mktemp()).absolute()
        self.parse_here()

    def test_a_board_that_was_killed_has_roles_which_still_stop(self):
        """They hold its ports, and the lock that each of them inherited; both are free once they have ended."""
        self.parse_here().release()
        lock = lock_file(self.directory / REMEMBERED)
        os.set_inheritable(lock, True)
        role = subprocess.Popen(
            [sys.executable, "-S", "-E", "-c", "import sys; sys.stdin.read()"], stdin=PIPE, close_fds=False
        )
        self.addCleanup(role.communicate)
        os.close(lock)
        self.patch(shutdown, "say", lambda _: role.stdin.close())
        self.parse()
        self.assertEqual(role.wait(PATIENCE), 0)

    def test_the_port_of_the_page(self):
        options = self.parse_here()
        self.assertEqual(options["web-port"], self.base + 4)
        options.release()
        self.listen(self.base + 4)
        options = self.parse()
        self.assertNotEqual(options["web-port"], self.base + 4)
        options.release()
        self.assertIn("--web-port", self.refused("--web-port", self.base + 4))

    def test_ports_of_health_pages(self):
        for port in (self.listen(0), self.base):
            said = self.refused("--base-port", self.base, "--http-base-port", port)
            self.assertIn(str(port), said)
            self.assertIn("--http-base-port", said)

    def test_ports_beyond_the_last(self):
        self.assertIn("65535", self.refused("--base-port", 65530))
        self.assertIn("65535", self.refused("--base-port", self.base, "--http-base-port", 65531))

    def test_the_terminal_is_kept_for_messages(self):
        self.patch(os, "environ", os.environ.copy())
        for given, logger in (({}, "bulletin.roles.supervisor.logs.observer"), ({"logfile": "-"}, None)):
            twistd = ServerOptions()
            twistd.subCommand = "bulletin-board"
            twistd.update({"nodaemon": True, **given})
            self.parse_here(parent=twistd).release()
            self.assertEqual(twistd["logger"], logger)
        logs.observer()({"log_format": "a line", "log_time": 0.0})
        self.assertIn("a line", (self.directory / "logs" / "board.log").read_text())
