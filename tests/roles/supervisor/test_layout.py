from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.supervisor.layout import REMEMBERED, lay_out, ports, recall, remember
from bulletin.runtime.options import Mistake
from bulletin.transport.curve import Keys

KEYS = Keys(b"public", b"secret", Path("/data/keys"))


def given(servers=3, **changed):
    """The options of ``bulletin-board``."""
    return {
        "data": Path("/data"),
        "servers": servers,
        "base-port": 5555,
        "web-port": 5559,
        "open": False,
        "encrypted-only": False,
        **dict.fromkeys(
            ("http-base-port", "hostnames", "origins", "keys", "log", "clock-offset", "clock-drift")
        ),
        **{name.replace("_", "-"): value for name, value in changed.items()},
    }


def roles_of(**changed):
    return {role.name: role for role in lay_out(given(**changed))}


class LayoutTests(SynchronousTestCase):
    def test_every_role_listens_where_the_others_look(self):
        roles = roles_of()
        self.assertEqual([*roles], ["broker", "proxy", "reference", "server1", "server2", "server3", "web"])
        self.assertEqual(
            " ".join(roles["server2"].words()),
            "bulletin-server --name=server2 --listen=tcp://127.0.0.1:5562 --data=/data/server2 "
            "--broker=tcp://127.0.0.1:5556 --proxy=tcp://127.0.0.1:5557 --reference=tcp://127.0.0.1:5560 --expect=3",
        )
        self.assertEqual(
            " ".join(roles["web"].words()),
            "bulletin-web --listen=127.0.0.1:5559 "
            "--broker=tcp://127.0.0.1:5555 --proxy=tcp://127.0.0.1:5558 --reference=tcp://127.0.0.1:5560",
        )
        *listening, web = [endpoint for role in roles.values() for _, endpoint in role.endpoints()]
        self.assertEqual(listening, [f"tcp://127.0.0.1:{port}" for port in ports(3, 5555)])
        self.assertEqual(web, "127.0.0.1:5559")

    def test_every_role_gets_the_keys(self):
        roles = roles_of(keys=KEYS, encrypted_only=True)
        for role in roles.values():
            self.assertIn("--keys=/data/keys", role.words())
            self.assertEqual("--encrypted-only" in role.words(), role.name in {"broker", "proxy"})
        self.assertEqual(
            [endpoint for _, endpoint in roles["broker"].endpoints()],
            ["tcp://127.0.0.1:5655", "tcp://127.0.0.1:5556"],
        )
        self.assertEqual(ports(1, 5555, with_keys=True)[-2:], (5655, 5658))

    def test_some_servers_have_wrong_clocks(self):
        roles = roles_of(clock_offset={2: -0.25}, clock_drift={2: 200.0})
        self.assertEqual(roles["server2"].words()[-2:], ["--clock-offset=-0.25", "--clock-drift=200.0"])
        self.assertEqual(roles["server1"], roles_of()["server1"])

    def test_an_open_board_serves_clients_everywhere_and_its_own_roles_here_alone(self):
        words = [word for role in roles_of(open=True).values() for word in role.words() if "*" in word]
        self.assertEqual(words, ["--clients=tcp://*:5555", "--subscribers=tcp://*:5558", "--listen=*:5559"])

    def test_names_for_browsers(self):
        self.assertIn(
            "--hostnames=a.example,b.example", roles_of(hostnames=("a.example", "b.example"))["web"].words()
        )


class RememberTests(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(self.mktemp())
        self.directory.mkdir()

    def test_what_was_founded_is_remembered(self):
        self.assertIsNone(recall(self.directory))
        remember(self.directory, (5, 7000))
        self.assertEqual(recall(self.directory), (5, 7000))

    def test_what_cannot_be_read_says_what_to_do(self):
        for text in (
            *("", "[]", "{}", '{"servers": "many", "base_port": 1}', "\0"),
            *('{"servers": 0, "base_port": 5555}', '{"servers": 16, "base_port": 5555}'),
            *('{"servers": 3, "base_port": -5}', '{"servers": 3, "base_port": 65536}'),
        ):
            (self.directory / REMEMBERED).write_text(text)
            self.assertIn(REMEMBERED, str(self.assertRaises(Mistake, recall, self.directory)))
