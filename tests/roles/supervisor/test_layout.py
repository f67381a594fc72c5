from pathlib import Path
from types import SimpleNamespace

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.machine.topology import Machine, Port
from bulletin.roles.machine.topology_file import TOPOLOGY_FILE
from bulletin.roles.server.options import JOIN_ONLY
from bulletin.roles.supervisor.layout import LAYOUT_FILE, load_layout, plan_roles, required_ports, save_layout
from bulletin.runtime.errors import UsageError
from tests.roles.supervisor.sample_options import KEYS, board_options, roles_of


class LayoutTests(SynchronousTestCase):
    def test_roles_connect_to_the_ports_that_the_others_listen_on(self):
        roles = roles_of()
        self.assertEqual([*roles], ["broker", "proxy", "reference", "server1", "server2", "server3", "web"])
        self.assertEqual(
            " ".join(roles["server2"].argv()),
            "bulletin-server --name=server2 --listen=tcp://127.0.0.1:5562 --data=/data/server2 "
            "--reached-at=127.0.0.1 "
            "--broker=tcp://127.0.0.1:5556 --proxy=tcp://127.0.0.1:5557 --reference=tcp://127.0.0.1:5560 --expect=3 "
            "--keys=none --one-machine",
        )
        self.assertEqual(
            " ".join(roles["web"].argv()),
            "bulletin-web --listen=127.0.0.1:5559 "
            "--broker=tcp://127.0.0.1:5555 --proxy=tcp://127.0.0.1:5558 --reached-at=127.0.0.1 "
            "--reference=tcp://127.0.0.1:5560 --keys=none --one-machine",
        )
        *listening, web = [endpoint for role in roles.values() for _, endpoint in role.endpoints()]
        self.assertEqual(listening, [f"tcp://127.0.0.1:{port}" for port in required_ports(3, 5555)])
        self.assertEqual(web, "127.0.0.1:5559")

    def test_roles_of_a_machine_listen_for_the_others_and_join_their_board(self):
        options = board_options(keys=KEYS, join="10.0.0.1:5555", log=SimpleNamespace(url="etcd://e"))
        roles = {
            role.name: role.options for role in plan_roles(options, Machine("b", 4, "10.0.0.2", 5555, (5,)))
        }
        keys, reach = {"keys": "/data/keys"}, {"reached-at": "127.0.0.1"}
        machines = keys | {"machines": f"/data/{TOPOLOGY_FILE}"}
        self.assertEqual(
            roles,
            {
                "broker": {"clients": "tcp://127.0.0.1:5555", "servers": "tcp://*:5556"} | machines | reach,
                "proxy": {"publishers": "tcp://*:5557", "subscribers": "tcp://127.0.0.1:5558"} | keys | reach,
                "reference": {"listen": "tcp://*:5560", "data": "/data/reference"} | machines,
                "server5": {
                    "name": "server5",
                    "listen": "tcp://*:5562",
                    "advertise": "tcp://10.0.0.2:5562",
                    "data": "/data/server5",
                    "reached-at": "127.0.0.1",
                    "broker": "tcp://127.0.0.1:5556",
                    "proxy": "tcp://127.0.0.1:5557",
                    "reference": "tcp://127.0.0.1:5560",
                    "expect": str(JOIN_ONLY),
                    "log": "etcd://e",
                    **machines,
                },
                "web": {
                    name: text
                    for name, text in roles_of(keys=KEYS)["web"].options.items()
                    if name != "one-machine"
                },
                "machine": {
                    "joining": f"tcp://*:{5555 + Port.JOINING}",
                    "gossip": f"tcp://*:{5555 + Port.GOSSIP}",
                    "seed": "10.0.0.1:5555",
                }
                | machines,
            },
        )

    def test_each_option_is_passed_to_the_roles_that_need_it_and_to_no_other(self):
        for names, receivers in (
            ("closed-until-setup push-origins smtp mail-from mail-rate files", ["server1"]),
            ("trace hold-upgrade refuse-commands", ["server1"]),
            ("origins file-cache no-previews sso-secret", ["web"]),
            ("address", ["server1", "web"]),
        ):
            for name in names.split():
                roles = plan_roles(board_options(1) | {name: ("a", 2)})
                self.assertEqual(
                    [role.name for role in roles if f"--{name}=a,2" in role.argv()], receivers, name
                )

    def test_chunks_stay_paced_if_attachments_travel_to_a_bucket(self):
        roles = roles_of(files="s3://bucket")
        self.assertEqual([name for name, role in roles.items() if "one-machine" in role.options], [])

    def test_every_role_gets_the_key_file(self):
        roles = roles_of(keys=KEYS, encrypted_only=True)
        for role in roles.values():
            self.assertIn("--keys=/data/keys", role.argv())
            self.assertEqual("--encrypted-only" in role.argv(), role.name in {"broker", "proxy"})
        self.assertEqual(
            [endpoint for _, endpoint in roles["broker"].endpoints()],
            ["tcp://127.0.0.1:5655", "tcp://127.0.0.1:5556"],
        )
        self.assertEqual(required_ports(1, 5555, with_keys=True)[-2:], (5655, 5658))

    def test_internal_keys_add_no_port(self):
        roles = roles_of(keys=attrs.evolve(KEYS, is_internal=True))
        self.assertEqual(
            [[*role.endpoints()] for role in roles.values()],
            [[*role.endpoints()] for role in roles_of().values()],
        )

    def test_servers_learn_that_others_reach_the_board_unless_it_is_a_laboratory(self):
        for options in ({"open": True}, {"address": "https://board.example.org"}, {"hostnames": ("board",)}):
            for laboratory, host in ((False, "*"), (True, "127.0.0.1")):
                roles = roles_of(**options, laboratory=laboratory)
                for name in ("server1", "broker", "proxy", "web"):
                    self.assertEqual(roles[name].options["reached-at"], host)

    def test_clock_skew_applies_only_to_the_given_servers(self):
        roles = roles_of(clock_offset={2: -0.25}, clock_drift={2: 200.0})
        self.assertEqual(roles["server2"].argv()[-2:], ["--clock-offset=-0.25", "--clock-drift=200.0"])
        self.assertEqual(roles["server1"], roles_of()["server1"])

    def test_open_flag_binds_only_the_client_subscriber_and_web_ports_to_all_interfaces(self):
        argv = [word for role in roles_of(open=True).values() for word in role.argv() if "*:" in word]
        self.assertEqual(argv, ["--clients=tcp://*:5555", "--subscribers=tcp://*:5558", "--listen=*:5559"])

    def test_retain_seconds_is_passed_to_the_servers(self):
        self.assertIn("--retain-seconds=60", roles_of(retain_seconds=60)["server3"].argv())

    def test_no_push_is_passed_to_the_servers_as_a_flag(self):
        self.assertIn("--no-push", roles_of(no_push=True)["server3"].argv())
        self.assertNotIn("no-push", roles_of(no_push=False)["server3"].options)

    def test_hostnames_are_passed_to_the_web_role(self):
        self.assertIn(
            "--hostnames=a.example,b.example", roles_of(hostnames=("a.example", "b.example"))["web"].argv()
        )


class StoredLayoutTests(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(self.mktemp())
        self.directory.mkdir()

    def test_saved_layout_is_loaded_again(self):
        self.assertIsNone(load_layout(self.directory))
        save_layout(self.directory, (5, 7000))
        self.assertEqual(load_layout(self.directory), (5, 7000))

    def test_invalid_layout_file_is_named_in_the_error(self):
        for text in (
            *("", "[]", "{}", '{"servers": "many", "base_port": 1}', "\0"),
            *('{"servers": 0, "base_port": 5555}', '{"servers": 16, "base_port": 5555}'),
            *('{"servers": 3, "base_port": -5}', '{"servers": 3, "base_port": 65536}'),
        ):
            (self.directory / LAYOUT_FILE).write_text(text)
            self.assertIn(LAYOUT_FILE, str(self.assertRaises(UsageError, load_layout, self.directory)))
