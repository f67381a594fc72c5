"""Tests for the supervisor, with fake processes and a fake clock."""

import json
import os
import signal
from functools import partial
from itertools import count
from pathlib import Path
from select import select
from unittest.mock import ANY, AsyncMock, Mock

import attrs
from twisted.internet.defer import Deferred, fail, succeed
from twisted.internet.error import ConnectionRefusedError as Refused
from twisted.internet.task import Clock
from twisted.logger import capturedLogs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.settings import OPEN
from bulletin.core.operations.people import CreateLink, ShowAbout
from bulletin.core.operations.people_replies import About, LinkCreated
from bulletin.core.operations.replies import Noted, write
from bulletin.core.operations.request_codec import read
from bulletin.core.operations.settings import SetSetting
from bulletin.monitoring import http_client
from bulletin.monitoring.checks.disks import check_disk
from bulletin.monitoring.health import Health
from bulletin.roles import journald
from bulletin.roles.laboratory import laboratory
from bulletin.roles.machine.topology import Machine, Topology
from bulletin.roles.machine.topology_file import TOPOLOGY_FILE, save_topology
from bulletin.roles.supervisor import banner, service, setup_link
from bulletin.roles.supervisor.health_reports import HealthReports
from bulletin.roles.supervisor.layout import HEALTH_PORTS_FILE
from bulletin.roles.supervisor.readiness import UNREADY_WARNING_SECONDS
from bulletin.roles.supervisor.service import (
    BANNER_TIMEOUT_SECONDS,
    CHECK_INTERVAL_SECONDS,
    LOADING_GRACE_SECONDS,
    RESTART_DELAY_MAX_SECONDS,
    RESTART_DELAY_MIN_SECONDS,
    SHUTDOWN_TIMEOUT_SECONDS,
    STARTUP_CHECK_INTERVAL_SECONDS,
    WATCH_INTERVAL_SECONDS,
    Supervisor,
)
from bulletin.runtime import shutdown
from tests.roles.supervisor.sample_options import KEYS, board_options

ALL_READY = "All roles are ready now."
HTTP = 9000
SERVER1, SERVER2 = HTTP + 3, HTTP + 4


class FakeMachine(Clock):
    """A fake reactor that also tracks the fake processes by their health ports."""

    def __init__(self):
        super().__init__()
        self.pids = count(1000)
        self.processes = {}
        self.ends = {}
        self.error = None

    def addReader(self, reader):
        self.ends[reader.fileno()] = partial(reader.connectionLost, None)

    def process(self, args, kwargs=None):
        self.kwargs = kwargs
        return FakeProcess(self, *args)


class FakeProcess:
    """A fake process that runs until the test ends it."""

    exitcode = None

    def __init__(self, machine, _reactor, _name, argv, log):
        self.machine, self.argv, self.log, self.signals = machine, argv, log, []

    def start(self):
        if self.machine.error is not None:
            raise self.machine.error
        self.pid = self.sentinel = next(self.machine.pids)
        self.machine.processes[int(self.argv[-1].rpartition(":")[2])] = self

    def join(self):
        assert self.exitcode is not None

    def terminate(self):
        self.signals.append("TERM")

    def kill(self):
        self.signals.append("KILL")

    def end(self, exitcode=0):
        self.exitcode = exitcode
        self.machine.ends[self.sentinel]()


class SupervisorTests(SynchronousTestCase):
    def setUp(self, topology=None, **overrides):
        self.directory = Path(self.mktemp()).absolute()
        self.directory.mkdir()
        self.machine = FakeMachine()
        self.lines = []
        self.healths = {}
        self.page = ""
        self.checks = {}
        self.has_administrator = True
        self.patch(banner, "is_terminal", lambda: False)
        self.patch(http_client, "send_request", self.ask)
        options = board_options(2, **{"data": self.directory, "http_base_port": HTTP} | overrides)
        if topology is not None:
            save_topology(self.directory, topology)
            options["keys"] = KEYS
        self.reports = HealthReports()
        self.addCleanup(self.reports.connectionLost, None)
        self.supervisor = Supervisor(
            options, self.machine.process, self.machine, self.lines.append, self.reports
        )
        self.supervisor.startService()
        self.addCleanup(self.stop)

    def ask(self, _reactor, where, request, _seconds, body=b"", **_):
        if request == "GET /summary":
            return succeed(http_client.Response(200, (), '"Found a board."'))
        if request == "GET /watch":
            state = {"page_url": self.page, "page_url_source": None, "checks": self.checks}
            return succeed(http_client.Response(200, (), json.dumps(state, default=attrs.asdict)))
        if isinstance(where, Path):
            return self.administer(where, body)
        response = self.healths.get(where[1])
        if isinstance(response, Deferred):
            return response
        return fail(Refused()) if response is None else succeed(response)

    def administer(self, server, body):
        """Answer a request as a server's control socket would."""
        self.assertEqual(server, self.directory / "server2")
        incoming = read(body)
        if isinstance(incoming.request, SetSetting):
            self.page, result = incoming.request.value, Noted()
        elif isinstance(incoming.request, ShowAbout):
            result = About("", OPEN, has_administrator=self.has_administrator)
        elif isinstance(incoming.request, CreateLink):
            result = LinkCreated("id")
        return succeed(http_client.Response(200, (), write(incoming.header, result, 0, 0.0).decode()))

    def stop(self):
        if self.supervisor.running:
            stopped = self.supervisor.stopService()
            for process in self.running():
                process.end()
            self.successResultOf(stopped)

    def start_with(self, topology=None, **options):
        self.stop()
        self.setUp(topology, **options)

    def running(self):
        return [process for process in self.machine.processes.values() if process.exitcode is None]

    def output_during(self, seconds=0.0):
        """Advance the clock and return what the supervisor prints meanwhile."""
        self.lines.clear()
        self.machine.pump([STARTUP_CHECK_INTERVAL_SECONDS] * int(seconds / STARTUP_CHECK_INTERVAL_SECONDS))
        return "\n".join(self.lines)

    def become_ready(self, leader=SERVER2):
        for port in range(HTTP, HTTP + 7):
            headers = ("x-leader: yes",) if port == leader else ()
            self.healths[port] = http_client.Response(200, headers, "Ready.")

    def become_unready(self, port, why):
        self.healths[port] = http_client.Response(503, (), why)

    def report(self, port, is_leader=False):
        self.reports.received(self.machine.processes[port].pid, Health(True, is_leader=is_leader), 0.0)

    def test_new_leader_is_printed_as_soon_as_it_reports_although_the_old_one_is_silent(self):
        self.become_ready()
        self.output_during(1)
        self.lines.clear()
        self.report(SERVER1, is_leader=True)
        self.assertEqual(self.lines, ["server1 is the leader now."])

    def test_paused_leader_is_not_printed_for_its_outdated_claim_when_it_resumes(self):
        self.become_ready()
        self.output_during(1)
        self.become_ready(SERVER1)
        del self.healths[SERVER2]
        self.assertEqual(self.output_during(2 * CHECK_INTERVAL_SECONDS), "server1 is the leader now.")
        self.lines.clear()
        for is_leader in (True, False):
            self.report(SERVER2, is_leader)
        self.assertEqual(self.lines, [])
        self.report(SERVER2, is_leader=True)
        self.assertEqual(self.lines, ["server2 is the leader now."])

    def test_role_is_asked_only_once_its_reports_have_ceased(self):
        self.become_ready()
        self.output_during(1)
        del self.healths[SERVER1]  # it would fail a check
        for _ in range(12):
            self.report(SERVER1)
            self.assertEqual(self.output_during(2), "")
        shown = self.output_during(UNREADY_WARNING_SECONDS + 2 * CHECK_INTERVAL_SECONDS)
        self.assertIn("server1 (pid 1003) is not ready", shown)

    def test_report_arrives_whole_but_without_control_characters(self):
        self.reports.received = received = Mock()
        for health in (Health(True, "Sé", is_leader=True), Health(False, "\x1b[2J")):
            self.reports.send(health)
        self.reports.doRead()
        (pid, first, age), (_, second, _) = (call.args for call in received.call_args_list)
        self.assertEqual(
            (pid, first, second), (os.getpid(), Health(True, "Sé", is_leader=True), Health(False, ANY))
        )
        self.assertTrue(0 <= age < 60 and second.reason.isprintable())

    def test_report_of_a_change_is_sent_at_once_and_a_repetition_every_second_time(self):
        received = []
        self.reports.received = lambda _pid, health, _age: received.append(health.reason)
        for reason in "aaabbbc":
            self.reports.send(Health(False, reason))
        self.reports.doRead()
        self.assertEqual("".join(received), "aabbc")

    def test_repeated_report_does_not_wake_the_supervisor_but_counts_at_its_next_check(self):
        self.become_ready()
        self.output_during(1)
        self.machine.processes[SERVER1].pid = os.getpid()
        del self.healths[SERVER1]  # it would fail a check
        self.reports.send(Health(True))
        self.assertEqual(select([self.reports], [], [], 0)[0], [self.reports])
        self.reports.doRead()
        for _ in range(20):
            self.reports.send(Health(True))
            self.assertEqual(select([self.reports], [], [], 0)[0], [])
            self.assertEqual(self.output_during(1), "")
        self.assertTrue(self.supervisor.health().ready)

    def test_banner_is_shown_when_all_roles_are_ready(self):
        self.assertIn(str(self.directory), "\n".join(self.lines))
        self.assertEqual(self.output_during(1), "")
        self.become_ready()
        shown = self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
        for part in (ALL_READY, "server2 is the leader", "http://127.0.0.1:5559/", "bulletin chat"):
            self.assertIn(part, shown)
        lines = [line.split() for line in shown.splitlines()]
        self.assertIn(["broker", "1000", "9000", "tcp://127.0.0.1:5555", "clients"], lines)
        self.assertIn(["tcp://127.0.0.1:5556", "servers"], lines)
        self.assertIn(["server2", "1004", "9004", "tcp://127.0.0.1:5562", "leader"], lines)
        self.assertEqual(self.output_during(60), "")
        self.assertEqual(self.supervisor.health().ready, True)

    def test_in_the_journal_the_banner_is_information_and_a_crash_is_a_warning(self):
        self.stop()
        self.patch(journald, "is_stdout", lambda: True)
        self.setUp()
        self.has_administrator = False
        self.become_ready()
        shown = self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
        self.assertIn("#setup=", shown)
        self.assertEqual({line[:3] for line in shown.splitlines()}, {"<6>"})
        self.machine.processes[SERVER1].end(-signal.SIGKILL)
        self.assertRegex(self.lines[-1], "^<4>server1 ")

    def test_closed_board_on_a_network_prints_the_command_with_its_key(self):
        async def announcement(_request, _page):
            return setup_link.Announcement("The setup link", is_closed=True)

        self.patch(setup_link, "announcement", announcement)
        self.patch(banner, "external_addresses", lambda **_: ["10.0.0.1"])
        self.start_with(open=True, keys=KEYS)
        self.become_ready()
        self.assertIn(" connect 10.0.0.1 --board-key public ", self.output_during(1))

    def test_setup_link_is_the_last_link_and_on_a_terminal_it_replaces_the_table(self):
        for is_terminal in (True, False):
            self.stop()
            self.setUp()
            self.has_administrator = False
            self.patch(banner, "is_terminal", lambda is_terminal=is_terminal: is_terminal)
            self.become_ready()
            with capturedLogs() as events:
                shown = self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
            self.assertRegex(shown.rpartition("http://")[2], "^127.0.0.1:5559/#setup=")
            self.assertEqual("tcp://127.0.0.1:5562" not in shown, is_terminal)
            self.assertEqual("\x1b" in shown, is_terminal)
            self.assertIn(ALL_READY, shown)
            self.assertIn("tcp://127.0.0.1:5562", repr(events))
            self.assertNotIn("#setup=", repr(events))

    def test_banner_shows_the_directory_that_holds_a_servers_damaged_data(self):
        """The server with the damaged data reports ready, but is no longer a voter."""
        damaged = self.directory / "server2" / "damaged"
        damaged.mkdir(parents=True)
        self.become_ready()
        self.assertIn(str(damaged), self.output_during(STARTUP_CHECK_INTERVAL_SECONDS))

    def test_startup_banner_is_shown_after_a_timeout_and_again_once_all_services_are_ready(self):
        self.assertIn("bulletin chat", self.output_during(BANNER_TIMEOUT_SECONDS))
        self.assertNotIn(ALL_READY, "\n".join(self.lines))
        self.become_ready()
        self.assertIn(ALL_READY, self.output_during(CHECK_INTERVAL_SECONDS))

    def test_role_that_dies_is_restarted(self):
        self.become_ready()
        self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
        process = self.machine.processes[SERVER1]
        process.end(-signal.SIGKILL)
        self.assertIn(f"server1 (pid {process.pid})", self.lines[-1])
        self.assertFalse(self.supervisor.health().ready)
        self.assertIn("server1 is ready again (pid 1006)", self.output_during(CHECK_INTERVAL_SECONDS))

    def test_restart_delay_doubles_until_the_role_is_ready(self):
        delays = []
        for _ in range(9):
            self.output_during()
            process = self.machine.processes[SERVER1]
            process.end(1)
            exited_at = self.machine.seconds()
            while self.machine.processes[SERVER1] is process:
                self.machine.advance(RESTART_DELAY_MIN_SECONDS)
            delays.append(self.machine.seconds() - exited_at)
        self.assertEqual(delays, [0.25, 0.5, 1, 2, 4, 8, 16, 30, 30])
        self.become_ready()
        self.output_during(CHECK_INTERVAL_SECONDS)
        process = self.machine.processes[SERVER1]
        process.log.parent.mkdir()
        process.log.write_text("Traceback\nno \x1b[2Jdisk\n")
        process.end(1)
        self.assertIn("0.25 s", self.lines[-1])
        self.assertIn("status 1", self.lines[-1])
        self.assertIn("disk", self.lines[-1])
        self.assertNotIn("\x1b", self.lines[-1])

    def test_failure_to_start_a_role_is_retried(self):
        self.machine.error = OSError(24, "Too many open files")
        self.machine.processes[HTTP].end()
        self.assertIn("Too many open files", self.output_during(RESTART_DELAY_MIN_SECONDS))
        self.machine.error = None
        self.output_during(1)
        self.assertEqual(len(self.running()), 6)

    def test_user_is_told_once_that_a_role_is_unready_and_once_that_it_recovered(self):
        self.become_ready()
        self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
        self.become_unready(SERVER1, "It is full.")
        self.assertEqual(
            self.output_during(UNREADY_WARNING_SECONDS - CHECK_INTERVAL_SECONDS), "", "an election is no news"
        )
        self.assertIn(
            "server1 (pid 1003) is not ready: It is full.", self.output_during(2 * CHECK_INTERVAL_SECONDS)
        )
        self.assertEqual(self.output_during(UNREADY_WARNING_SECONDS * 2), "")
        self.become_ready()
        self.assertIn("server1 is ready again (pid 1003)", self.output_during(CHECK_INTERVAL_SECONDS))

    def test_broker_is_not_blamed_while_no_server_is_ready(self):
        self.become_ready()
        self.output_during(CHECK_INTERVAL_SECONDS)
        for port in (HTTP, SERVER1, SERVER2, SERVER2 + 1):
            self.become_unready(port, "It is full.")
        shown = self.output_during(2 * UNREADY_WARNING_SECONDS)
        self.assertEqual(("server1" in shown, "broker" in shown), (True, False))
        self.become_ready()
        self.become_unready(HTTP, "It is stuck.")
        self.assertIn("broker", self.output_during(2 * UNREADY_WARNING_SECONDS))

    def test_election_after_a_suspend_is_no_news(self):
        self.become_ready()
        self.output_during(CHECK_INTERVAL_SECONDS)
        self.lines.clear()
        self.become_unready(SERVER2, "No leader.")
        self.machine.pump([7 * 86_400, CHECK_INTERVAL_SECONDS])
        self.become_ready(SERVER1)
        self.machine.pump([CHECK_INTERVAL_SECONDS] * 20)
        self.assertEqual(self.lines, [])

    def test_warning_is_printed_once_and_withdrawn_only_on_evidence(self):
        self.become_ready()
        self.output_during(CHECK_INTERVAL_SECONDS)
        low = [each for name in ("server1", "server2") for each in check_disk(name, 9, 1, uses_bucket=False)]
        for checks, pattern in (
            ({"disks": low}, "Warning for server1, server2: .*"),
            ({}, ""),
            ({"disks": low[:1]}, ""),
            ({"disks": low}, ""),
            ({"disks": []}, "Resolved: .*"),
        ):
            self.checks = checks
            self.assertRegex(self.output_during(3 * WATCH_INTERVAL_SECONDS), f"^{pattern}$")

    def test_loading_server_delays_the_warnings_but_not_forever(self):
        self.become_ready()
        del self.healths[SERVER1]
        self.become_unready(SERVER2, "No quorum.")
        self.assertNotIn(") is not ready", self.output_during(LOADING_GRACE_SECONDS))
        self.assertEqual(self.output_during(2 * UNREADY_WARNING_SECONDS).count(") is not ready"), 2)

    def test_role_that_has_answered_gets_no_time_to_load(self):
        self.become_ready()
        self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
        del self.healths[SERVER1]
        self.assertIn("server1 (pid 1003) is not ready", self.output_during(2 * UNREADY_WARNING_SECONDS))

    def test_late_health_response_of_a_dead_process_is_ignored(self):
        self.become_ready()
        self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
        ready, self.healths[SERVER1] = self.healths[SERVER1], Deferred()
        self.output_during(CHECK_INTERVAL_SECONDS)
        self.machine.processes[SERVER1].end()
        self.output_during(RESTART_DELAY_MIN_SECONDS)
        self.healths[SERVER1].callback(ready)
        self.assertFalse(self.supervisor.health().ready)

    def test_supervisor_updates_the_stored_web_page_url_unless_it_has_a_host_name_or_https(self):
        for before, after in (
            ("", "http://127.0.0.1:5559"),
            ("http://192.168.1.5:5559", "http://127.0.0.1:5559"),
            ("https://192.168.1.5", "https://192.168.1.5"),
            ("http://board.example.org", "http://board.example.org"),
            ("https://board.example.org", "https://board.example.org"),
        ):
            self.page = before
            self.become_ready()
            self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
            self.assertEqual(self.page, after)
            self.stop()
            self.setUp()

    def test_other_machines_and_their_removal_do_not_void_the_setup_link(self):
        pages = []

        async def announcement(_request, page):
            pages.append(page)
            return setup_link.Announcement()

        self.patch(setup_link, "announcement", announcement)
        for own, other, links in ((5, 1, 0), (1, 5, 1)):
            machines = Machine("own", own, "127.0.0.1", 5555, (1, 2)), Machine("b", other, "b", 5555, (3,))
            self.stop()
            self.setUp(Topology("board", "own", machines))
            self.become_ready()
            self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
            save_topology(self.directory, Topology("board", "own", machines, removed=frozenset("b")))
            self.assertIn("was removed", self.output_during(CHECK_INTERVAL_SECONDS))
            self.assertEqual(len(pages), links)

    def test_name_of_the_new_leader_is_printed_when_the_leader_changes(self):
        self.become_ready()
        self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
        self.become_ready(SERVER1)
        self.assertEqual(self.output_during(CHECK_INTERVAL_SECONDS), "server1 is the leader now.")

    def test_shutdown_waits_for_all_roles_and_kills_slow_ones(self):
        stopped = self.supervisor.stopService()
        slow, *others = self.running()
        for process in others:
            self.assertEqual(process.signals, ["TERM"])
            process.end()
        self.assertNoResult(stopped)
        self.output_during(SHUTDOWN_TIMEOUT_SECONDS)
        self.assertEqual(slow.signals, ["TERM", "KILL"])
        slow.end(-signal.SIGKILL)
        self.successResultOf(stopped)
        self.output_during(RESTART_DELAY_MAX_SECONDS)
        self.assertEqual(self.running(), [])

    def test_options_add_their_lines_to_the_banner(self):
        self.patch(banner, "qr_code", lambda link: f"QR {link}")
        for options, part in (
            ({"remembered": ["open", "log"]}, "--open, --log"),
            ({"hold_upgrade": True}, " upgrade\n"),
            ({"address": "https://board.example.org"}, "https://board.example.org/"),
            ({"address": "https://board.example.org"}, "QR https://board.example.org/"),
            ({"web_port": 7777}, "http://127.0.0.1:7777/"),
            ({}, "Found a board."),
        ):
            self.start_with(**options)
            self.become_ready()
            self.assertIn(part, "\n".join(self.lines) + self.output_during(STARTUP_CHECK_INTERVAL_SECONDS))

    def test_metrics_are_served_at_their_address_until_the_board_stops(self):
        self.patch(service, "MachineMetrics", metrics := Mock())
        self.start_with(metrics="address")
        reactor, address, children, health, warn = metrics.call_args.args
        self.assertEqual(
            (reactor, address, len(children()), health()),
            (self.machine, "address", 6, self.supervisor.health()),
        )
        warn("The port is taken.")
        self.assertEqual(self.lines[-1], "The port is taken.")
        self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
        self.stop()
        self.assertEqual([name for name, *_ in metrics.return_value.method_calls], ["listen", "close"])

    def test_laboratory_instruments_the_roles_and_decides_when_a_killed_one_starts(self):
        self.patch(laboratory, "Laboratory", make := Mock())
        lab = make.return_value
        lab.session.secret = "the-secret"
        self.start_with(laboratory=True)
        lab.start.assert_called_once_with(self.machine)
        self.assertEqual(
            (self.machine.kwargs, len(make.call_args.args[0]())), ({"instrument": lab.instrument}, 6)
        )
        self.become_ready()
        with capturedLogs() as events:
            self.assertIn("http://127.0.0.1:5559/laboratory#secret=the-secret", self.output_during(1))
        self.assertNotIn("the-secret", repr(events))
        self.machine.processes[SERVER1].end(-signal.SIGKILL)
        self.output_during(1)
        name, start = lab.keeps_down.call_args.args
        self.assertEqual((name, len(self.running())), ("server1", 5))
        start()
        self.assertEqual(len(self.running()), 6)
        self.stop()
        lab.stop.assert_called_once_with()

    def test_health_port_that_another_program_has_taken_is_replaced_and_recorded(self):
        self.patch(service, "free_port", count(HTTP).__next__)
        self.patch(service, "is_port_free", lambda port: port != SERVER1)
        self.start_with(http_base_port=None)
        self.assertEqual(
            json.loads((self.directory / HEALTH_PORTS_FILE).read_text()),
            {"broker": 9000, "proxy": 9001, "reference": 9002, "server1": 9006, "server2": 9004, "web": 9005},
        )
        self.assertIn("--name=server1", self.machine.processes[9006].argv)

    def test_roles_of_a_new_topology_start_once_all_old_ones_have_exited(self):
        self.start_with(keys=KEYS)
        machines = (Machine("own", 1, "10.0.0.1", 5555, (2,)),)
        save_topology(self.directory, Topology("board", "own", machines))
        old = self.running()
        self.output_during(2 * STARTUP_CHECK_INTERVAL_SECONDS)
        self.assertEqual([process.signals for process in old], [["TERM"]] * 6)
        for process in old:
            self.assertLessEqual({*self.running()}, {*old})
            process.end()
        ports = json.loads((self.directory / HEALTH_PORTS_FILE).read_text())
        self.assertEqual([*ports], ["broker", "proxy", "reference", "server2", "web", "machine"])
        self.assertEqual(len(self.running()), 6)

    def test_damaged_topology_changes_nothing_but_removal_of_this_machine_stops_it(self):
        self.patch(shutdown, "stop", stop := Mock())
        machines = Machine("own", 1, "127.0.0.1", 5555, (1, 2)), Machine("b", 2, "b", 5555, (3,))
        self.start_with(Topology("board", "own", machines))
        (self.directory / TOPOLOGY_FILE).write_text("{")
        with capturedLogs() as events:
            self.assertEqual(self.output_during(STARTUP_CHECK_INTERVAL_SECONDS), "")
        self.assertIn(TOPOLOGY_FILE, repr(events))
        stop.assert_not_called()
        save_topology(self.directory, Topology("board", "own", machines, removed=frozenset({"own"})))
        self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
        stop.assert_called_once_with(self.machine)

    def test_leader_on_another_machine_counts_only_if_there_are_others(self):
        machines = Machine("own", 1, "127.0.0.1", 5555, (1, 2)), Machine("b", 2, "b", 5555, (3,))
        self.patch(service.PageUrlGuesser, "update", AsyncMock(return_value=""))
        self.patch(setup_link, "announcement", AsyncMock(return_value=setup_link.Announcement()))
        for topology in (None, Topology("board", "own", machines)):
            self.start_with(topology)
            self.become_ready(leader=None)
            self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
            self.assertEqual(self.supervisor.health().ready, topology is not None)

    def test_new_address_of_links_is_printed_once_although_a_check_fails(self):
        urls = [Refused(), "http://127.0.0.1:5559", "http://10.0.0.9:5559", "http://10.0.0.9:5559"]
        self.patch(service.PageUrlGuesser, "update", AsyncMock(side_effect=urls))
        self.become_ready()
        self.output_during(STARTUP_CHECK_INTERVAL_SECONDS)
        shown = [self.output_during(WATCH_INTERVAL_SECONDS + CHECK_INTERVAL_SECONDS) for _ in range(3)]
        self.assertEqual([line.rpartition(" ")[2] for line in shown], ["", "http://10.0.0.9:5559", ""])
