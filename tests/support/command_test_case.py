"""A base class for tests that run client commands in memory."""

import io
import sys

from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.client_options import Options
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.output import Printer
from bulletin.core.clocks import Instant
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_board import WALL_TIME, CapturedConsole, FakeBoard, MemorySockets


class CommandTestCase(SynchronousTestCase):
    """Runs client commands against a `FakeBoard`, on a fake clock."""

    def setUp(self):
        self.board = FakeBoard()
        self.sockets = MemorySockets(self.board)
        self.clock = Clock()
        self.statuses = []
        self.client = None
        self.session = 0
        self.environment = {}
        self.addCleanup(self.stop)
        confirm = CommandRunner.confirm

        def checked_confirm(client, question, **values):
            client.show.translate(question, **values)  # Without a terminal, nothing else would fill it in.
            return confirm(client, question, **values)

        self.patch(CommandRunner, "confirm", checked_confirm)

    def begin(self, *arguments, brokers="tcp://127.0.0.1:1", console=None):
        """Start a command, and let the board answer."""
        self.stop()
        self.sockets.dealers.clear()
        self.session += 1
        options = Options({"BULLETIN_USER": "ana", "BULLETIN_BROKER": brokers, **self.environment})
        options.parseOptions(arguments)
        self.screen = CapturedConsole()
        show = Printer(console or self.screen.console, options.language, options["json"])
        self.client = CommandRunner(
            options,
            show,
            random_bytes=lambda size: self.session.to_bytes(size, "big"),
            sockets=self.sockets,
            reactor=self.clock,
            instant=lambda: Instant(self.clock.seconds(), WALL_TIME + self.clock.seconds()),
        )
        self.client.done.addCallback(self.statuses.append)
        self.client.startService()
        self.sockets.turn()

    def stop(self):
        """Stop the running client, if any, and assert that it leaves no timers behind."""
        if self.client is not None:
            self.successResultOf(self.client.stopService())
            self.client = None
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def pass_time(self, seconds):
        for _ in range(round(seconds / 0.05)):
            self.clock.advance(0.05)
            self.sockets.turn()

    def run_command(self, *arguments, status=0, **options):
        """Run a command to completion, assert its exit status, and return its lines of output."""
        self.stop()
        self.statuses.clear()
        self.begin(*arguments, **options)
        self.assertEqual(self.statuses, [status])
        return self.screen.lines

    def set_stdin(self, text):
        """Replace standard input with a pipe that contains this text."""
        self.patch(sys, "stdin", io.TextIOWrapper(io.BytesIO(text.encode())))

    def last_request(self, kind):
        """Return the last request of this type that the board received."""
        return [incoming.request for incoming in self.board.seen if isinstance(incoming.request, kind)][-1]


class CoreCommandTestCase(CommandTestCase):
    """Runs client commands against a `CoreBoard`, with empty standard input."""

    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard()
        self.set_stdin("")

    def log_in(self, **data):
        """Give ana a password and the commands her token, and return her credentials."""
        token = self.environment["BULLETIN_TOKEN"] = self.board.account("ana", **data)
        return {"user": "ana", "token": token}
