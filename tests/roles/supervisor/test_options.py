import errno
import os
import re
import shutil
import socket
import subprocess
import sys
from contextlib import chdir, closing
from pathlib import Path
from subprocess import PIPE
from unittest.mock import Mock, patch

import attrs
from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.reference.registration import ReferenceRecord
from bulletin.roles.machine.invitations import Admitted, Rejected, Rejection, Secret, invite
from bulletin.roles.machine.topology import Machine, Topology
from bulletin.roles.machine.topology_file import load_topology, save_topology, update_topology
from bulletin.roles.supervisor import join, options as board_options
from bulletin.roles.supervisor.layout import (
    LAYOUT_FILE,
    load_layout,
    plan_roles,
    required_ports,
    save_layout,
)
from bulletin.roles.supervisor.options import BASE_PORT_MAX, Options
from bulletin.runtime import shutdown
from bulletin.runtime.reservations import is_port_free
from bulletin.storage.disk import filesystem
from bulletin.storage.disk.directory_lock import lock_file
from bulletin.storage.recovery.rescue import inspect_server, rescue
from bulletin.storage.reference_state import ReferenceStore
from tests.equipment.torture.cluster import free_base_port
from tests.storage.harness import SqliteHarness
from tests.support.command_process import TWISTD
from tests.support.key_files import any_key_file
from tests.support.optional import IP, NAMESPACES, UNSHARE, require

TIMEOUT_SECONDS = 60


class OptionsTests(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(self.mktemp()).absolute()
        # The encrypted ports lie outside the reserved block, so another test's board may be using them.
        bases = iter(free_base_port, None)
        self.base = next(
            base for base in bases if all(map(is_port_free, required_ports(1, base, with_keys=True)))
        )
        self.stderr = []
        self.patch(shutdown, "print_error", self.stderr.append)

    def parse(self, *arguments, parent=None, environment=None):
        options = Options(environment or {})
        options.parent = parent
        options.parseOptions(["--data", str(self.directory), *map(str, arguments)])
        self.addCleanup(options.release)
        return options

    def parse_with_base_port(self, *arguments, **named):
        return self.parse("--base-port", self.base, *arguments, **named)

    def usage_error(self, *arguments):
        error = self.assertRaises(usage.UsageError, self.parse, *arguments)
        self.assertNotRegex(str(error), r"\n|\{[a-z_]+\}|\bNone\b")
        return str(error)

    def occupy_port(self, port):
        """Listen on a port as an unrelated program would, and return the port."""
        other = socket.create_server(("127.0.0.1", port))
        self.addCleanup(other.close)
        return other.getsockname()[1]

    def test_port_that_cannot_be_opened_is_not_said_to_be_in_use(self):
        bind = socket.socket.bind

        def forbid_ports(probe, address):
            if probe.family == socket.AF_INET and address[1]:
                raise PermissionError(errno.EACCES, "Permission denied")
            bind(probe, address)

        with patch.object(socket.socket, "bind", forbid_ports):
            self.assertIn("Permission denied", self.usage_error("--base-port", self.base))

    def test_machine_without_a_loopback_address_is_told_so(self):
        require(NAMESPACES, IP)
        words = sys.executable, "-c", TWISTD, "-n", "bulletin-board", "--data", str(self.directory)
        for prepare in ("true", "ip link set lo up && ip address delete 127.0.0.1/8 dev lo"):
            command = [*UNSHARE, "sh", "-c", f'{prepare} && exec "$@"', "sh", *words]
            done = subprocess.run(
                command, capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False
            )
            self.assertEqual((done.returncode, len(done.stderr.splitlines())), (1, 1), done.stderr)
            self.assertIn("127.0.0.1", done.stderr)

    def test_number_of_servers_and_base_port_are_stored_and_cannot_change(self):
        self.parse_with_base_port("--servers", 2).release()
        self.assertEqual(load_layout(self.directory), (2, self.base))
        self.assertIn(f"--servers 2 --base-port {self.base}", self.usage_error("--servers", 3))
        # An existing board must start without writing, since the disk may be full.
        self.patch(filesystem.SystemFiles, "open", lambda *_: self.fail("it writes"))
        options = self.parse()
        self.assertEqual((options["servers"], options["base-port"]), (2, self.base))

    def test_the_laboratory_refuses_a_log_in_etcd(self):
        self.assertIn("--laboratory", self.usage_error("--laboratory", "--log", "etcd://127.0.0.1:1"))

    def test_key_file_in_the_data_directory_is_used(self):
        self.assertIn(" keys", self.usage_error("--base-port", self.base, "--encrypted-only"))
        self.directory.mkdir(exist_ok=True)
        keys = any_key_file(self.directory / "keys")
        self.assertEqual(self.parse_with_base_port("--encrypted-only")["keys"], keys)

    def test_board_without_keys_creates_internal_ones_and_keeps_them(self):
        first = self.parse_with_base_port()
        first.release()
        self.assertTrue(first["keys"].is_internal)
        self.assertEqual(first["keys"].file.stat().st_mode & 0o777, 0o600)
        self.assertIn(" keys", self.usage_error("--encrypted-only"))
        self.assertEqual(self.parse()["keys"], first["keys"])

    def test_open_board_creates_keys_for_clients_too_and_keeps_them(self):
        self.parse_with_base_port().release()
        first = self.parse("--open", "--encrypted-only")
        first.release()
        self.assertEqual((first["keys"].is_internal, first["keys"].file.name), (False, "keys"))
        self.assertEqual(self.parse()["keys"], first["keys"])

    def test_operator_can_do_without_keys(self):
        self.assertIsNone(self.parse_with_base_port("--keys=none", "--open")["keys"])

    def test_clock_offset_option_maps_server_numbers_to_seconds_and_rejects_invalid_pairs(self):
        options = self.parse_with_base_port("--clock-offset", "2=5,3=-0.25")
        self.assertEqual(options["clock-offset"], {2: 5.0, 3: -0.25})
        options.release()
        for value in ("4=1", "5", "=5", "0=5", "x=5", "2=5,", "2=soon"):
            self.usage_error("--clock-offset", value)

    def test_etcd_certificates_are_loaded_while_parsing_options(self):
        self.assertIn("/nowhere", self.usage_error("--log", "etcds://127.0.0.1/board?ca=/nowhere"))

    def grow(self, *arguments):
        """Create a board with a topology, as ``add-machine`` leaves it, and return its keys."""
        self.parse_with_base_port(*arguments).release()
        own = Machine("own", 1, "127.0.0.1", self.base, (1,))
        save_topology(self.directory, Topology("board", own.id, (own,)))
        return any_key_file(self.directory / "keys")

    def test_board_on_several_machines_remembers_its_shared_options_until_they_are_given_again(self):
        self.grow("--open", "--hostnames=a.example", "--retain-seconds=9")
        self.parse("--hostnames=").release()
        options = self.parse()
        self.assertEqual((options["open"], options["hostnames"], options["retain-seconds"]), (True, None, 9))
        self.assertEqual(options["remembered"], ["open", "retain-seconds"])

    def test_metrics_address_is_remembered_until_it_is_cleared(self):
        self.grow("--metrics=127.0.0.1:9110")
        options = self.parse()
        options.release()
        self.assertEqual(options["metrics"].port, 9110)
        self.parse("--metrics=").release()
        self.assertIsNone(self.parse()["metrics"])

    def test_new_machine_does_not_inherit_the_metrics_address(self):
        keys, topology = self.grow(), load_topology(self.directory)
        self.directory = Path(self.mktemp()).absolute()
        reply = Admitted(topology, {"open": "yes", "metrics": "127.0.0.2:9110"}, keys.secret)
        self.patch(join, "exchange", lambda *_: reply)
        secret = Secret(keys.public, bytes(18)).encode()
        options = self.parse_with_base_port("--join", "127.0.0.1", "--secret", secret)
        self.assertEqual((options["open"], options["metrics"]), (True, None))

    def test_join_that_cannot_be_stored_names_the_directory_and_the_cause(self):
        keys, topology = self.grow(), load_topology(self.directory)
        self.directory = Path(self.mktemp()).absolute()
        self.patch(join, "exchange", lambda *_: Admitted(topology, {}, keys.secret))
        self.patch(join, "write_key_file", Mock(side_effect=OSError(28, "No space")))
        secret = Secret(keys.public, bytes(18)).encode()
        error = self.usage_error("--base-port", self.base, "--join", "127.0.0.1", "--secret", secret)
        self.assertIn(f"{self.directory}: No space", error)

    def test_inviting_machine_without_an_address_is_named_with_the_cause(self):
        self.patch(join, "socket", Mock(getaddrinfo=Mock(side_effect=socket.gaierror(-2, "Unknown name"))))
        error = self.usage_error("--base-port", self.base, "--join", "a.invalid", "--secret", "a" * 80)
        self.assertIn("a.invalid: Unknown name", error)

    def test_recovered_board_leaves_etcd_only_on_request(self):
        self.grow("--log=etcd://127.0.0.1:1/old")
        disk = SqliteHarness.unsynced(self, self.directory / "server1")
        disk.peer_ids = ()
        disk.begin()
        disk.stop()
        for log, name in (("etcd://127.0.0.1:1/new", "new"), ("", None)):
            save_topology(self.directory, attrs.evolve(load_topology(self.directory), cluster=b"o" * 16))
            for _ in range(2):
                self.assertIn("--log", self.usage_error())
            self.parse(f"--log={log}").release()
            options = self.parse()
            options.release()
            self.assertEqual(options["log"] and options["log"].name, name)

    def test_log_is_refused_and_not_remembered_if_the_board_has_several_voters(self):
        self.grow()
        disk = SqliteHarness.unsynced(self, self.directory / "server1")
        disk.peer_ids = (b"2" * 16, b"3" * 16)
        disk.begin()
        disk.stop()
        self.assertIn("--log", self.usage_error("--log", "etcd://127.0.0.1:1"))
        self.assertIsNone(self.parse()["log"])

    def test_remembered_certificates_are_found_from_another_directory(self):
        self.patch(board_options, "check_certificates", lambda _: None)
        with chdir(self.directory.parent):
            self.grow("--log", "etcds://ana:p%40@127.0.0.1:1/x?ca=a%40+b.crt")
        log = self.parse()["log"]
        self.assertEqual((log.password, log.files), ("p@", {"ca": self.directory.parent / "a@ b.crt"}))

    def test_variable_is_remembered_like_an_option(self):
        self.grow()
        self.parse(environment={"BULLETIN_RETAIN_SECONDS": "9"}).release()
        self.assertEqual(self.parse()["retain-seconds"], 9)

    def test_empty_variable_forgets_a_remembered_option(self):
        self.grow("--open", "--hostnames=a.example")
        self.parse(environment={"BULLETIN_OPEN": "", "BULLETIN_HOSTNAMES": ""}).release()
        options = self.parse()
        self.assertEqual((options["open"], options["hostnames"]), (False, None))

    def test_joined_machine_ignores_the_secret_that_it_used_but_refuses_any_other(self):
        key, address = self.grow().public, f"127.0.0.1:{self.base}"
        used, other = Secret(key, bytes(18)), Secret(key, b"x" * 18)
        self.assertIn("--data", self.usage_error("--join", address, "--secret", used.encode()))
        update_topology(self.directory, lambda topology: topology.with_own(invitation=used.digest))
        self.parse("--join", address, "--secret", used.encode()).release()
        self.assertIn("--data", self.usage_error("--join", address))
        for secret in (other.encode(), "a" * 80):
            self.assertIn("--data", self.usage_error("--join", address, "--secret", secret))

    def test_machine_that_joined_in_format_11_ignores_a_secret_unless_it_has_issued_it(self):
        key = self.grow().public
        update_topology(self.directory, lambda topology: topology.with_own(number=4, servers=(4,)))
        joining = ("--join", "127.0.0.1", "--secret", Secret(key, bytes(18)).encode())
        self.parse(*joining).release()
        self.parse(*joining, "--advertise", "127.0.0.2").release()
        issued = invite(self.directory, key, 5, expires=1e11)
        self.assertIn("--data", self.usage_error(*joining[:-1], issued.encode()))

    def test_machine_whose_server_has_a_new_cluster_is_alone_in_a_new_board(self):
        self.grow()
        peer = Machine("peer", 4, "127.0.0.2", 5555, (4,))
        update_topology(self.directory, lambda topology: topology.with_machine(peer))
        disk = SqliteHarness.unsynced(self, self.directory / "server1")
        disk.begin()
        disk.stop()
        self.parse().release()
        upgraded = load_topology(self.directory)
        self.assertEqual((upgraded.board, upgraded.peers), ("board", (peer,)))
        old = attrs.evolve(upgraded, cluster=b"o" * 16)
        save_topology(self.directory, old)
        options = self.parse()
        options.release()
        rescued = options.topology
        self.assertEqual((rescued.peers, rescued.cluster), ((), upgraded.cluster))
        self.assertFalse(rescued.is_same_board(old) or rescued.board == old.board)
        # Undoing the rescue must not bring back the old board's id, with the others listed as removed.
        save_topology(self.directory, attrs.evolve(rescued, cluster=b"n" * 16))
        self.assertNotIn(self.parse().topology.board, {old.board, upgraded.cluster.hex()})

    def test_undoing_rescues_brings_back_the_topology_and_the_references_cluster(self):
        self.grow()
        peer, server = Machine("peer", 4, "127.0.0.2", 5555, (4,)), self.directory / "server1"
        update_topology(self.directory, lambda topology: topology.with_machine(peer))
        disk = SqliteHarness.unsynced(self, server)
        disk.begin()
        disk.stop()
        self.parse().release()
        history = []
        for _ in range(2):
            (aside,), _ = rescue(inspect_server(server), server, "server1", self.directory, lambda *_: None)
            history.append((aside, load_topology(self.directory)))
            self.parse().release()
        with closing(ReferenceStore(self.directory / "reference")) as reference:
            reference.open()
            reference.write(ReferenceRecord(cluster=load_topology(self.directory).cluster))
        for aside, topology in history:
            shutil.rmtree(server)
            aside.rename(server)
            self.parse().release()
            self.assertEqual(load_topology(self.directory), topology)
            with closing(ReferenceStore(self.directory / "reference")) as reference:
                self.assertEqual(reference.open().cluster, topology.cluster)

    def test_directory_of_an_interrupted_recovery_does_not_become_a_new_board(self):
        for leftover in ("server1.rescued/board.sqlite", "server1/board.sqlite.new"):
            (self.directory / leftover).parent.mkdir(parents=True)
            (self.directory / leftover).touch()
            self.assertIn("interrupted", self.usage_error("--base-port", self.base))
            shutil.rmtree(self.directory)

    def test_machine_that_was_removed_during_an_interrupted_join_tries_again_as_a_new_one(self):
        ids = []

        def refuse(_inviter, _secret, request):
            ids.append(request.machine)
            return Rejected(Rejection.USED)

        self.directory.mkdir()
        (self.directory / join.JOINING_FILE).write_text("removed")
        self.patch(join, "exchange", refuse)
        for _ in range(2):
            self.usage_error("--base-port", self.base, "--join", "127.0.0.1", "--secret", "a" * 80)
        self.assertEqual([each == "removed" for each in ids], [True, False])

    def test_board_on_one_machine_is_open_only_while_it_is_started_so(self):
        self.parse_with_base_port("--open").release()
        self.assertFalse(self.parse()["open"])

    def test_directory_of_another_board_cannot_join(self):
        self.parse_with_base_port().release()
        self.assertIn("--data", self.usage_error("--join", "127.0.0.1", "--secret", "a" * 80))

    def test_contradictory_options_are_named_before_anything_is_sent(self):
        self.patch(join, "join", lambda *_: self.fail("The secret would be used up."))
        joining = "--join", "127.0.0.1", "--secret", "a" * 80
        for words, option in (
            (joining[:2], "--secret"),
            (joining[2:], "--join"),
            ((*joining, "--servers", 2), "--servers"),
            ((*joining, "--base-port", BASE_PORT_MAX + 1), str(BASE_PORT_MAX)),
            (("--smtp", "smtp://127.0.0.1"), "--mail-from"),
            (("--mail-from", "School <nobody>"), "nobody"),
        ):
            self.assertIn(option, self.usage_error(*words))

    def test_sender_of_mails_reaches_the_servers_as_it_was_meant(self):
        for given, passed in (
            ('"Our  School" <a@example.org>', "Our School <a@example.org>"),
            ("a@example.org", "<a@example.org>"),
            ("São José <a@example.org>", "São José <a@example.org>"),
        ):
            options = self.parse_with_base_port("--mail-from", given)
            self.assertIn(f"--mail-from={passed}", plan_roles(options)[3].argv())
            options.release()

    def test_unfinished_join_does_not_become_a_new_board(self):
        self.patch(join, "TIMEOUT_SECONDS", 0.0)
        self.usage_error("--base-port", self.base, "--join", f"127.0.0.1:{self.base}", "--secret", "a" * 80)
        self.assertIn("--join", self.usage_error())

    def test_data_directory_in_use_is_refused(self):
        self.parse_with_base_port()
        self.assertIn(str(self.directory), self.usage_error())

    def test_port_in_use_error_suggests_another_base_port_only_for_a_new_board(self):
        self.occupy_port(self.base + 6)
        message = self.usage_error("--base-port", self.base)
        self.assertIn(str(self.base + 6), message)
        self.assertIn("--base-port", message)
        self.directory.mkdir()
        save_layout(self.directory, (3, self.base))
        self.assertNotIn("--base-port", self.usage_error())

    def test_ports_are_reserved_while_a_board_is_starting(self):
        """The first board's roles are not listening yet, and a second board's servers would join it."""
        first = self.parse_with_base_port()
        self.directory = Path(self.mktemp()).absolute()
        suggested = re.search(r"--base-port (\d+)", self.usage_error("--base-port", self.base))[1]
        self.assertFalse(self.directory.exists())
        self.parse("--base-port", suggested).release()
        first.release()
        self.directory = Path(self.mktemp()).absolute()
        self.parse_with_base_port()

    def test_startup_waits_for_the_roles_of_a_killed_supervisor(self):
        """The old roles hold the ports and an inherited lock until they exit."""
        self.parse_with_base_port().release()
        lock = lock_file(self.directory / LAYOUT_FILE)
        os.set_inheritable(lock, True)
        role = subprocess.Popen(
            [sys.executable, "-S", "-E", "-c", "import sys; sys.stdin.read()"], stdin=PIPE, close_fds=False
        )
        self.addCleanup(role.communicate)
        os.close(lock)
        self.patch(shutdown, "print_error", lambda _: role.stdin.close())
        self.parse()
        self.assertEqual(role.wait(TIMEOUT_SECONDS), 0)

    def test_web_port_falls_back_to_a_free_port_unless_given_explicitly(self):
        options = self.parse_with_base_port()
        self.assertEqual(options["web-port"], self.base + 4)
        options.release()
        self.occupy_port(self.base + 4)
        options = self.parse()
        self.assertNotEqual(options["web-port"], self.base + 4)
        options.release()
        self.assertIn("--web-port", self.usage_error("--web-port", self.base + 4))

    def test_health_port_in_use_is_refused(self):
        for port in (self.occupy_port(0), self.base):
            message = self.usage_error("--base-port", self.base, "--http-base-port", port)
            self.assertIn(str(port), message)
            self.assertIn("--http-base-port", message)

    def test_metrics_never_take_the_port_of_a_role(self):
        for offset, is_served in ((0, False), (4, False), (20, True)):
            self.stderr.clear()
            options = self.parse_with_base_port("--metrics", f"*:{self.base + offset}")
            options.release()
            self.assertEqual((bool(options["metrics"]), not self.stderr), (is_served, is_served))

    def test_ports_above_65535_are_refused(self):
        self.assertIn("65535", self.usage_error("--base-port", 65530))
        self.assertIn("65535", self.usage_error("--base-port", self.base, "--http-base-port", 65531))
