"""Tests of how a client learns, remembers and uses the other machines of a board."""

from pathlib import Path

from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase
from twisted.web.test.requesthelper import DummyRequest

from bulletin.cli.client_options import Options
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.output import Printer
from bulletin.client.broker_pool import HEAD_START_SECONDS, REFRESH_INTERVAL_SECONDS, SWITCH_DELAY_SECONDS
from bulletin.client.connection import BoardConnection, ConnectionSettings
from bulletin.core.client.caller import RESEND_TIMEOUT_SECONDS, TICK_SECONDS
from bulletin.core.clocks import Instant
from bulletin.core.operations.basics import ListChannels
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire.machines import MACHINES_REQUEST, MachineList, write_machines
from bulletin.roles.web.health import serve_health
from bulletin.runtime.service import Role
from bulletin.transport.endpoints import default_proxy_endpoints
from tests.support.fake_board import CapturedConsole
from tests.support.memory_sockets import Socket, Sockets

ONE, TWO, THREE = BROKERS = tuple(f"tcp://10.0.0.{number}:5555" for number in (1, 2, 3))
NAMED = "tcp://board.example.org:5555"


class LinkedSocket(Socket):
    def __init__(self, transport, *, linked, **arguments):
        super().__init__(transport, **arguments)
        self.linked = linked


class BrokerPoolTests(SynchronousTestCase):
    def setUp(self):
        self.state, self.clock = Path(self.mktemp()), Clock()
        self.start_client()

    def start_client(self, *brokers, has_one_machine=False):
        brokers = brokers or (NAMED,)
        self.sockets = Sockets()
        self.sockets.Dealer = LinkedSocket
        role = Role(
            sockets=self.sockets, reactor=self.clock, instant=lambda: Instant(*[self.clock.seconds()] * 2)
        )
        role.startService()
        self.link = BoardConnection(
            role, ConnectionSettings(brokers, default_proxy_endpoints(brokers), 60.0, state=self.state)
        )
        self.link.has_one_machine = has_one_machine
        self.link.open()

    def open_sockets(self):
        return {socket.connect[0]: socket for socket in self.sockets.transport.sockets if socket.open}

    def connect(self, endpoint, machines=None):
        socket = self.open_sockets()[endpoint]
        socket.linked(True)
        self.assertEqual(socket.sent.pop(), (MACHINES_REQUEST,))
        own = ONE if endpoint == NAMED else endpoint
        socket.deliver(write_machines(machines or MachineList("board", own, BROKERS)))

    def call(self):
        self.link.call(ListChannels(ReadLevel.LOCAL, None), lambda _: None)

    def asked_within(self, seconds):
        """Let time pass, and return the brokers that have got the request."""
        self.clock.pump([TICK_SECONDS] * (round(seconds / TICK_SECONDS) + 1))
        sockets = self.open_sockets().items()
        return [endpoint for endpoint, socket in sockets if {*socket.sent} - {(MACHINES_REQUEST,)}]

    def test_silent_machine_is_not_tried_again_under_its_other_address(self):
        self.connect(NAMED)
        self.assertEqual([*self.open_sockets()], [NAMED, TWO, THREE])
        self.connect(TWO)
        self.call()
        self.assertEqual(self.asked_within(RESEND_TIMEOUT_SECONDS), [NAMED, TWO])

    def test_other_machines_get_no_request_while_they_are_excluded(self):
        self.connect(NAMED)
        self.connect(TWO)
        with self.link.without_other_machines():
            self.call()
            self.assertEqual(self.asked_within(10), [NAMED])
        self.assertEqual(self.asked_within(10), [NAMED, TWO])

    def test_new_client_uses_a_remembered_machine_soon_if_the_configured_one_is_down(self):
        self.connect(NAMED)
        self.start_client()
        self.call()
        self.connect(THREE)
        self.assertEqual(self.asked_within(0), [])
        self.assertEqual(self.asked_within(HEAD_START_SECONDS), [THREE])

    def test_remembered_address_of_another_board_gets_no_request(self):
        self.connect(NAMED)
        self.start_client()
        self.connect(TWO, MachineList("another", TWO, (TWO,)))
        self.connect(THREE, MachineList())
        self.call()
        self.assertEqual(self.asked_within(10), [])
        self.connect(NAMED)
        self.assertEqual(self.asked_within(0), [NAMED])

    def test_client_that_came_through_a_tunnel_does_not_bypass_it(self):
        remote = "tcp://192.0.2.1:5555"
        for tunnel in ("tcp://127.0.0.1:5555", "tcp://localhost:5555", "tcp://[::1]:5555"):
            self.start_client(tunnel)
            self.connect(tunnel, MachineList("board", remote, (remote, TWO)))
            self.assertEqual([*self.open_sockets()], [tunnel])

    def test_client_on_a_machine_of_the_board_learns_the_others(self):
        local, own = "tcp://localhost:5555", "tcp://127.0.0.1:5555"
        self.start_client(local)
        self.connect(local, MachineList("board", own, (own, TWO)))
        self.assertEqual([*self.open_sockets()], [local, TWO])

    def test_client_asks_again_and_forgets_machines_that_are_no_longer_listed(self):
        self.connect(NAMED)
        self.asked_within(REFRESH_INTERVAL_SECONDS)
        self.assertEqual(self.open_sockets()[NAMED].take(), [(MACHINES_REQUEST,)])
        self.open_sockets()[NAMED].deliver(write_machines(MachineList("board", ONE)))
        self.assertEqual([*self.open_sockets()], [NAMED])
        self.start_client()
        self.assertEqual([*self.open_sockets()], [NAMED])

    def test_role_of_a_board_with_one_machine_asks_only_until_the_broker_knows_its_board(self):
        self.start_client(has_one_machine=True)
        self.connect(NAMED, MachineList())
        socket = self.open_sockets()[NAMED]
        self.asked_within(REFRESH_INTERVAL_SECONDS)
        self.assertEqual(socket.take(), [(MACHINES_REQUEST,)])
        socket.deliver(write_machines(MachineList("board")))
        self.asked_within(3 * REFRESH_INTERVAL_SECONDS)
        self.assertEqual(socket.take(), [])

    def test_invalid_lists_and_a_damaged_cache_are_ignored(self):
        for endpoint in ("ipc:///run/socket", "tcp://*:1", "tcp://a:65535", "nonsense"):
            self.connect(NAMED, MachineList("board", ONE, (endpoint,)))
            self.assertEqual([*self.open_sockets()], [NAMED])
        self.connect(NAMED)
        (cache,) = self.state.iterdir()
        cache.write_bytes(cache.read_bytes()[:-3])
        self.start_client()
        self.assertEqual([*self.open_sockets()], [NAMED])

    def start_with_two_boards(self):
        self.start_client(ONE, THREE)
        self.connect(ONE, MachineList("old", is_leaderless=True))
        self.connect(THREE, MachineList("old"))
        self.connect(THREE, MachineList("rescued"))

    def test_client_follows_an_address_that_changes_its_board_and_never_returns_to_the_old_one(self):
        self.start_with_two_boards()
        self.connect(ONE, MachineList("old"))
        self.open_sockets()[THREE].linked(False)
        self.call()
        self.assertEqual(self.asked_within(10), [THREE])
        self.assertEqual(self.link.proxies, ("tcp://10.0.0.3:5558",))

    def test_next_command_stays_with_the_same_board_whichever_broker_answers_first(self):
        self.start_with_two_boards()
        self.start_client(ONE, THREE)
        self.call()
        self.connect(ONE, MachineList("old"))
        self.assertEqual(self.asked_within(10), [THREE])

    def test_at_the_first_contact_the_first_configured_broker_decides(self):
        for order in ((ONE, THREE), (THREE, ONE)):
            self.state = Path(self.mktemp())
            self.start_client(ONE, THREE)
            for endpoint in order:
                self.connect(endpoint, MachineList(f"board at {endpoint}"))
            self.call()
            self.assertEqual(self.asked_within(10), [ONE])

    def test_client_leaves_the_old_machines_once_they_no_longer_serve_its_board(self):
        self.connect(NAMED)
        self.connect(TWO, MachineList("board", TWO, BROKERS, is_leaderless=True))
        self.connect(NAMED, MachineList("rescued", ONE))
        self.call()
        self.assertNotIn(NAMED, self.asked_within(SWITCH_DELAY_SECONDS / 2))
        self.assertEqual(self.asked_within(SWITCH_DELAY_SECONDS), [NAMED])
        self.assertEqual([*self.open_sockets()], [NAMED])

    def test_client_does_not_follow_a_first_machine_that_was_reinstalled_or_rolled_back(self):
        self.connect(NAMED)
        for stray in (MachineList("empty"), MachineList("board"), MachineList()):
            self.start_client()
            self.call()
            self.connect(NAMED, stray)
            self.connect(ONE, stray)
            self.connect(TWO)
            self.assertEqual(self.asked_within(10), [TWO])
        self.connect(NAMED)  # it has joined again
        self.assertIn(NAMED, self.asked_within(20))

    def test_client_waits_out_a_lost_leader_instead_of_following_a_stray_machine(self):
        self.connect(NAMED)
        for stray in (MachineList("empty"), MachineList("board")):
            self.start_client()
            self.call()
            self.connect(NAMED, stray)
            self.connect(TWO, MachineList("board", TWO, BROKERS, is_leaderless=True))
            self.assertEqual(self.asked_within(20), [TWO])

    def test_command_warns_when_it_follows_its_address_because_all_known_machines_are_silent(self):
        options, screen = Options({"BULLETIN_BROKER": NAMED}), CapturedConsole()
        options.parseOptions(["channels"])
        command = CommandRunner(
            options,
            Printer(screen.console, options.language, False),
            sockets=self.sockets,
            reactor=self.clock,
            instant=lambda: Instant(*[self.clock.seconds()] * 2),
        )
        command.link.settings = self.link.settings
        self.connect(NAMED)
        command.startService()
        self.connect(NAMED, MachineList("restored"))
        self.assertEqual(self.asked_within(2 * SWITCH_DELAY_SECONDS), [NAMED])
        self.assertIn(", ".join(BROKERS), "".join(screen.stderr_lines))

    def test_client_stays_with_the_last_machine_of_its_board(self):
        self.connect(NAMED)
        self.connect(TWO)
        self.connect(NAMED, MachineList("empty"))
        self.connect(TWO, MachineList("board", TWO))
        self.call()
        self.assertEqual((self.asked_within(10), self.link.proxies), ([TWO], default_proxy_endpoints([TWO])))

    def test_health_url_needs_enough_machines_but_no_leader(self):
        request = DummyRequest([])
        request.args = {b"min_machines": [b"2"]}
        for machines, status in (
            (MachineList("board"), 503),
            (MachineList("board", ONE, BROKERS), 204),
            (MachineList("board", ONE, BROKERS, is_leaderless=True), 204),
        ):
            self.connect(NAMED, machines)
            self.assertEqual(self.successResultOf(serve_health(self.link, request)).status, status)

    def test_broker_that_appears_after_another_board_was_used_is_ignored(self):
        self.start_client(ONE, THREE)
        self.connect(THREE, MachineList("rescued"))
        self.start_client(ONE, THREE)
        self.connect(ONE, MachineList("old"))
        self.call()
        self.assertEqual(self.asked_within(10), [THREE])
