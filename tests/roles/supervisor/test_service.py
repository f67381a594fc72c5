"""The supervisor, with processes that the test ends and a clock that it turns."""

import signal
from functools import partial
from itertools import count
from pathlib import Path

from twisted.internet.defer import Deferred, fail, succeed
from twisted.internet.error import ConnectionRefusedError as Refused
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.settings import PAGE
from bulletin.core.wire.replies import Noted, SettingsShown, write
from bulletin.core.wire.requests import Set, read
from bulletin.monitoring import http_client
from bulletin.roles.supervisor.service import (
    DELAY_MAX,
    FIRST_DELAY,
    KILL_AFTER,
    LOOK_OFTEN,
    LOOK_SELDOM,
    SCREEN_AFTER,
    UNREADY_AFTER,
    Board,
)
from tests.roles.supervisor.test_layout import given

ALL_READY = "All roles are ready now."
HTTP = 9000
SERVER1, SERVER2 = HTTP + 3, HTTP + 4


class Machine(Clock):
    """A reactor, and processes by their health ports."""

    def __init__(self):
        super().__init__()
        self.pids = count(1000)
        self.processes = {}
        self.ends = {}
        self.error = None

    def addReader(self, reader):
        self.ends[reader.fileno()] = partial(reader.connectionLost, None)

    def process(self, args):
        return Process(self, *args)


class Process:
    """A process that runs until the test ends it."""

    exitcode = None

    def __init__(self, machine, _reactor, _name, words, log):
        self.machine, self.words, self.log, self.signals = machine, words, log, []

    def start(self):
        if self.machine.error is not None:
            raise self.machine.error
        self.pid = self.sentinel = next(self.machine.pids)
        self.machine.processes[int(self.words[-1].rpartition(":")[2])] = self

    def join(self):
        assert self.exitcode is not None

    def terminate(self):
        self.signals.append("TERM")

    def kill(self):
        self.signals.append("KILL")

    def end(self, exitcode=0):
        self.exitcode = exitcode
        self.machine.ends[self.sentinel]()


class BoardTests(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(self.mktemp()).absolute()
        self.directory.mkdir()
        self.machine = Machine()
        self.lines = []
        self.healths = {}
        self.page = ""
        self.patch(http_client, "ask", self.ask)
        options = given(servers=2) | {"data": self.directory, "http-base-port": HTTP}
        self.board = Board(options, self.machine.process, self.machine, self.lines.append)
        self.board.startService()
        self.addCleanup(self.stop)

    def ask(self, _reactor, where, _request, _seconds, body=b"", **_):
        if isinstance(where, Path):
            return self.administer(where, body)
        answer = self.healths.get(where[1])
        if isinstance(answer, Deferred):
            return answer
        return fail(Refused()) if answer is None else succeed(answer)

    def administer(self, server, body):
        """What a server's control socket does."""
        self.assertEqual(server, self.directory / "server2")
        asked = read(body)
        result = SettingsShown({PAGE: self.page})
        if isinstance(asked.request, Set):
            self.page, result = asked.request.value, Noted()
        return succeed(http_client.Answer(200, (), write(asked.heading, result, 0, 0.0).decode()))

    def stop(self):
        if self.board.running:
            stopped = self.board.stopService()
            for process in self.running():
                process.end()
            self.successResultOf(stopped)

    def running(self):
        return [process for process in self.machine.processes.values() if process.exitcode is None]

    def said(self, seconds=0.0):
        """What is told in that time."""
        self.lines.clear()
        self.machine.pump([LOOK_OFTEN] * int(seconds / LOOK_OFTEN))
        return "\n".join(self.lines)

    def become_ready(self, leader=SERVER2):
        for port in range(HTTP, HTTP + 6):
            headers = ("x-leader: yes",) if port == leader else ()
            self.healths[port] = http_client.Answer(200, headers, "Ready.")

    def be_unready(self, port, why):
        self.healths[port] = http_client.Answer(503, (), why)

    def test_the_screen_is_shown_when_all_are_ready(self):
        self.assertIn(str(self.directory), "\n".join(self.lines))
        self.assertEqual(self.said(1), "")
        self.become_ready()
        shown = self.said(LOOK_OFTEN)
        for part in (ALL_READY, "server2 is the leader", "http://127.0.0.1:5559/", "bulletin chat"):
            self.assertIn(part, shown)
        lines = [line.split() for line in shown.splitlines()]
        self.assertIn(["broker", "1000", "9000", "tcp://127.0.0.1:5555", "clients"], lines)
        self.assertIn(["tcp://127.0.0.1:5556", "servers"], lines)
        self.assertIn(["server2", "1004", "9004", "tcp://127.0.0.1:5562", "leader"], lines)
        self.assertEqual(self.said(60), "")
        self.assertEqual(self.board.health().ready, True)

    def test_the_screen_names_a_folder_of_damaged_data(self):
        """Its server is ready, but has no vote."""
        damaged = self.directory / "server2" / "damaged"
        damaged.mkdir(parents=True)
        self.become_ready()
        self.assertIn(str(damaged), self.said(LOOK_OFTEN))

    def test_an_early_screen_is_shown_again_when_all_are_ready(self):
        self.assertIn("bulletin chat", self.said(SCREEN_AFTER))
        self.assertNotIn(ALL_READY, "\n".join(self.lines))
        self.become_ready()
        self.assertIn(ALL_READY, self.said(LOOK_SELDOM))

    def test_a_role_that_dies_is_started_again(self):
        self.become_ready()
        self.said(LOOK_OFTEN)
        process = self.machine.processes[SERVER1]
        process.end(-signal.SIGKILL)
        self.assertIn(f"server1 (pid {process.pid})", self.lines[-1])
        self.assertFalse(self.board.health().ready)
        self.assertIn("server1 is ready again (pid 1006)", self.said(LOOK_SELDOM))

    def test_the_wait_doubles_until_the_role_is_ready(self):
        delays = []
        for _ in range(9):
            self.said()
            process = self.machine.processes[SERVER1]
            process.end(1)
            begun = self.machine.seconds()
            while self.machine.processes[SERVER1] is process:
                self.machine.advance(FIRST_DELAY)
            delays.append(self.machine.seconds() - begun)
        self.assertEqual(delays, [0.25, 0.5, 1, 2, 4, 8, 16, 30, 30])
        self.become_ready()
        self.said(LOOK_SELDOM)
        process = self.machine.processes[SERVER1]
        process.log.parent.mkdir()
        process.log.write_text("Traceback\nno \x1b[2Jdisk\n")
        process.end(1)
        self.assertIn("0.25 s", self.lines[-1])
        self.assertIn("status 1", self.lines[-1])
        self.assertIn("disk", self.lines[-1])
        self.assertNotIn("\x1b", self.lines[-1])

    def test_a_role_that_cannot_be_started_is_tried_again(self):
        self.machine.error = OSError(24, "Too many open files")
        self.machine.processes[HTTP].end()
        self.assertIn("Too many open files", self.said(FIRST_DELAY))
        self.machine.error = None
        self.said(1)
        self.assertEqual(len(self.running()), 6)

    def test_a_role_that_is_not_ready_is_told_once_and_so_is_its_return(self):
        self.become_ready()
        self.said(LOOK_OFTEN)
        self.be_unready(SERVER1, "It is full.")
        self.assertEqual(self.said(UNREADY_AFTER - LOOK_SELDOM), "", "an election is no news")
        self.assertIn("server1 (pid 1003) is not ready: It is full.", self.said(2 * LOOK_SELDOM))
        self.assertEqual(self.said(UNREADY_AFTER * 2), "")
        self.become_ready()
        self.assertIn("server1 is ready again (pid 1003)", self.said(LOOK_SELDOM))

    def test_an_answer_of_a_dead_process_does_not_count_for_the_next_one(self):
        self.become_ready()
        self.said(LOOK_OFTEN)
        ready, self.healths[SERVER1] = self.healths[SERVER1], Deferred()
        self.said(LOOK_SELDOM)
        self.machine.processes[SERVER1].end()
        self.said(FIRST_DELAY)
        self.healths[SERVER1].callback(ready)
        self.assertFalse(self.board.health().ready)

    def test_the_board_knows_the_address_of_its_page(self):
        """A name was an administrator's choice."""
        for before, after in (
            ("", "http://127.0.0.1:5559"),
            ("http://192.168.1.5:5559", "http://127.0.0.1:5559"),
            ("https://board.example.org", "https://board.example.org"),
        ):
            self.page = before
            self.become_ready()
            self.said(LOOK_OFTEN)
            self.assertEqual(self.page, after)
            self.stop()
            self.setUp()

    def test_another_leader(self):
        self.become_ready()
        self.said(LOOK_OFTEN)
        self.become_ready(SERVER1)
        self.assertEqual(self.said(LOOK_SELDOM), "server1 is the leader now.")

    def test_a_stop_ends_when_all_roles_have(self):
        stopped = self.board.stopService()
        slow, *others = self.running()
        for process in others:
            self.assertEqual(process.signals, ["TERM"])
            process.end()
        self.assertNoResult(stopped)
        self.said(KILL_AFTER)
        self.assertEqual(slow.signals, ["TERM", "KILL"])
        slow.end(-signal.SIGKILL)
        self.successResultOf(stopped)
        self.said(DELAY_MAX)
        self.assertEqual(self.running(), [])
