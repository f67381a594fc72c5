import os
import socket
import subprocess
import sys
from pathlib import Path
from unittest import mock

from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase

from bulletin.i18n import UserError
from bulletin.roles.server import Options, options as server_options
from bulletin.roles.server.options import LOG, EtcdAddress, detect_advertised_endpoint
from bulletin.runtime.errors import UsageError
from bulletin.runtime.reservations import reserve_port
from tests.equipment.torture.cluster import free_base_port
from tests.support.key_files import any_key_file


class UnnamedServerTests(SynchronousTestCase):
    def setUp(self):
        folder = Path(self.mktemp())
        folder.mkdir()
        self.addCleanup(os.chdir, Path.cwd())
        os.chdir(folder)
        self.base = free_base_port()
        self.patch(server_options, "REFERENCE_PORT", self.base)
        self.patch(server_options, "FIRST_SERVER_PORT", self.base + 1)

    def start(self, **environment):
        options = Options(environment)
        self.addCleanup(options.release)
        options.parseOptions([])
        self.assertEqual(options["listen"], (options["advertise"],))
        return options["name"], int(options["advertise"].rpartition(":")[2])

    def test_each_server_takes_the_first_free_name_and_port(self):
        self.addCleanup(socket.create_server(("127.0.0.1", self.base + 2)).close)
        self.assertEqual(
            [self.start() for _ in range(3)],
            [("servidor-1", self.base + 1), ("servidor-2", self.base + 3), ("servidor-3", self.base + 4)],
        )

    def test_data_of_a_named_server_is_not_ignored(self):
        Path("bulletin-server-data").mkdir()
        self.assertIn("--name", str(self.assertRaises(usage.UsageError, self.start)))

    def test_explicit_port_is_kept(self):
        self.assertEqual(self.start(BULLETIN_LISTEN="127.0.0.1:5561"), ("servidor-1", 5561))

    def test_server_does_not_join_a_supervised_board_by_accident(self):
        self.addCleanup(reserve_port(self.base).close)
        self.assertRaises(usage.UsageError, self.start)
        self.assertEqual(list(Path().iterdir()), [])


class OptionsTests(SynchronousTestCase):
    def parse(self, *arguments, environment=None):
        options = Options({"BULLETIN_KEYS": "none"} if environment is None else environment)
        options.parseOptions([*arguments, "--data", self.data])
        return options

    def setUp(self):
        self.data = self.mktemp()

    def usage_error(self, *arguments):
        return str(self.assertRaises(usage.UsageError, self.parse, *arguments))

    def test_defaults_use_localhost_and_expect_three_servers(self):
        options = self.parse("--name", "alfa", "--listen", "tcp://127.0.0.1:0", "--advertise", "tcp://a:1")
        self.assertEqual(options["broker"], ("tcp://127.0.0.1:5556",))
        self.assertEqual(options["proxy"], ("tcp://127.0.0.1:5557",))
        self.assertEqual(options["reference"], "tcp://127.0.0.1:5560")
        self.assertEqual((options["expect"], options["publications"]), (3, "full"))
        self.assertEqual((options["clock-offset"], options["clock-drift"]), (0.0, 0.0))
        self.assertEqual(options["data"], Path(self.data).absolute())

    def test_listen_endpoint_is_advertised_by_default(self):
        options = self.parse("--name", "alfa", "--listen", "ipc://alfa.sock")
        self.assertEqual(options["advertise"], "ipc://alfa.sock")

    def test_wildcard_listen_endpoint_requires_advertise(self):
        for wildcard in ("tcp://*:0", "tcp://0.0.0.0:0", "tcp://[::]:0"):
            self.assertIn("--advertise", self.usage_error("--name", "alfa", "--listen", wildcard))
        self.parse("--name", "alfa", "--listen", "tcp://*:0", "--advertise", "tcp://host:5561")

    def test_advertise_without_a_port_uses_the_listening_port(self):
        """Port 0 is a placeholder for the port of ``--listen``, which may be chosen at startup."""
        for text, endpoint in (("10.0.0.7", "tcp://10.0.0.7:0"), ("10.0.0.7:1", "tcp://10.0.0.7:1")):
            options = self.parse("--name", "alfa", "--listen", "tcp://*:0", "--advertise", text)
            self.assertEqual(options["advertise"], endpoint)
        self.assertIn("--advertise: ", self.usage_error("--name", "alfa", "--advertise", "*"))

    def test_board_is_exposed_unless_clients_reach_it_only_on_loopback(self):
        network = "--listen=10.0.0.2"
        for words, expected in (
            ("", False),
            ("--listen=localhost", False),
            ("--listen=[::1]", False),
            ("--listen=ipc://alfa.sock", False),
            (network, True),
            ("--listen=127.0.0.1,10.0.0.2", True),
            ("--address=board.example.org", True),
            ("--broker=10.0.0.2", True),
            (f"{network} --reached-at=127.0.0.55", False),
            (f"{network} --reached-at=[::1]", False),
            *(
                (f"--reached-at={each}", True)
                for each in ("*", "0.0.0.0", "10.0.0.1", "http://localhost:8080")
            ),
        ):
            self.assertEqual(self.parse("--name=alfa", *words.split())["exposed"], expected, words)

    def test_only_a_server_with_keys_none_lacks_keys_wherever_it_listens(self):
        keys = any_key_file(Path(self.mktemp())).file
        for words, expected in (
            ("", False),
            (f"--listen=10.0.0.2 --keys={keys}", False),
            ("--keys=none", True),
            ("--listen=10.0.0.2 --keys=none", True),
        ):
            options = self.parse("--name=alfa", *words.split(), environment={})
            self.assertEqual(options["keys"] is None, expected, words)

    def test_data_directory_requires_a_name(self):
        self.assertIn("--name", self.usage_error("--listen", "tcp://127.0.0.1:0"))

    def test_advertise_auto_uses_the_detected_address(self):
        self.patch(server_options, "detect_advertised_endpoint", lambda listen: "tcp://10.0.0.7:0")
        options = self.parse("--name", "alfa", "--listen", "tcp://*:0", "--advertise", "auto")
        self.assertEqual(options["advertise"], "tcp://10.0.0.7:0")

    def test_data_pool_assigns_a_name_and_a_directory(self):
        pool = self.mktemp()
        names = []
        for _ in range(2):
            options = Options({"BULLETIN_DATA_POOL": pool})
            options.parseOptions(["--listen", "tcp://127.0.0.1:0"])
            self.addCleanup(options.place.release)
            names.append(options["name"])
            self.assertEqual(options["data"], Path(pool).absolute() / options["name"])
        self.assertEqual(names, ["servidor-1", "servidor-2"])

    def test_data_pool_cannot_be_combined_with_name_or_data(self):
        for mixed in (["--name", "alfa"], ["--data", "data"]):
            options = Options({})
            arguments = ["--listen", "tcp://127.0.0.1:0", "--data-pool", self.mktemp(), *mixed]
            error = self.assertRaises(usage.UsageError, options.parseOptions, arguments)
            self.assertIn(mixed[0], str(error))

    def test_unusable_data_pool_is_a_usage_error(self):
        file = Path(self.mktemp())
        file.touch()
        options = Options({})
        arguments = ["--listen", "tcp://127.0.0.1:0", "--data-pool", str(file / "pool")]
        error = self.assertRaises(usage.UsageError, options.parseOptions, arguments)
        self.assertIn("cannot be used", str(error))

    def test_options_are_read_from_the_environment(self):
        options = self.parse(
            environment={
                "BULLETIN_NAME": "beta",
                "BULLETIN_LISTEN": "ipc://beta.sock",
                "BULLETIN_BROKER": "tcp://a:1,tcp://b:2",
                "BULLETIN_CLOCK_OFFSET": "-2.5",
            }
        )
        self.assertEqual((options["name"], options["advertise"]), ("beta", "ipc://beta.sock"))
        self.assertEqual((options["broker"], options["clock-offset"]), (("tcp://a:1", "tcp://b:2"), -2.5))

    def test_importing_the_server_module_installs_no_reactor(self):
        code = (
            "import sys, bulletin.roles.server;"
            "print({'twisted.internet.reactor', 'txzmq'} & set(sys.modules))"
        )
        printed = subprocess.run([sys.executable, "-c", code], capture_output=True, check=True, text=True)
        self.assertEqual(printed.stdout, "set()\n")


class AdvertiseAutoTests(SynchronousTestCase):
    def setUp(self):
        self.patch(socket, "gethostname", lambda: "caixa")

    def test_wildcard_host_is_replaced_by_the_address_of_the_host_name(self):
        self.patch(socket, "gethostbyname", {"caixa": "172.18.0.5"}.get)
        self.assertEqual(detect_advertised_endpoint("tcp://*:5561"), "tcp://172.18.0.5:5561")
        self.assertEqual(detect_advertised_endpoint("tcp://0.0.0.0:0"), "tcp://172.18.0.5:0")
        for listen in ("tcp://10.0.0.1:5561", "tcp://127.0.0.1:0", "tcp://servidor:1", "ipc://peers"):
            self.assertEqual(detect_advertised_endpoint(listen), listen)

    def test_loopback_or_unresolvable_host_name_is_a_usage_error(self):
        for resolver in (mock.Mock(return_value="127.0.1.1"), mock.Mock(side_effect=socket.gaierror)):
            self.patch(socket, "gethostbyname", resolver)
            self.assertIn(
                "'caixa'", str(self.assertRaises(UsageError, detect_advertised_endpoint, "tcp://*:1"))
            )


class EtcdUrlTests(SynchronousTestCase):
    def test_valid_etcd_urls_are_parsed(self):
        files = {"ca": Path("/ca.crt"), "cert": Path("/a.crt"), "key": Path("/a.key")}
        for text, members, more in (
            ("etcd://db", ["db:2379"], {}),
            ("etcd://10.0.0.1:2379,10.0.0.2:4001", ["10.0.0.1:2379", "10.0.0.2:4001"], {}),
            ("etcd://[::1],[::2]:3/", ["[::1]:2379", "[::2]:3"], {}),
            ("etcd://db/school/a", ["db:2379"], {"name": "school/a"}),
            (
                "etcds://ana:p%40ss@db/x?ca=/ca.crt&cert=/a.crt&key=/a.key",
                ["db:2379"],
                {"name": "x", "encrypted": True, "user": "ana", "password": "p@ss", "files": files},
            ),
        ):
            self.assertEqual(LOG.parse(text), EtcdAddress(text, tuple(members), **more))

    def test_invalid_etcd_urls_are_rejected(self):
        for text in (
            *("db:2379", "http://db:2379", "etcd://", "etcd://db:x", "etcd://db/a b", "etcd://db?ca=/ca"),
            *("etcds://db?cart=/ca", "etcds://db?cert=/c"),
        ):
            self.assertRaises(UserError, LOG.parse, text)

    def test_etcd_password_is_hidden_in_errors_and_repr(self):
        texts = ("https://ana:secret@db", "etcd://ana:secret@db:99999")
        for text in (*texts, "etcd://a:secret/1@db", "etcd://a:secret#1@db", "etcd://a:secret?1@db"):
            with self.assertRaises(UserError) as caught:
                LOG.parse(text)
            self.assertNotIn("secret", str(caught.exception))
        self.assertNotIn("secret", repr(LOG.parse("etcd://ana:secret@db")))
