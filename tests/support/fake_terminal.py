"""A fake terminal, and a base class for tests that type into a chat session and check its output."""

import re
import tempfile
from pathlib import Path

from twisted.internet.defer import Deferred, succeed
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.chat import service, session as chat_session, terminal
from bulletin.cli.chat.renderer import Renderer, Style, plain
from bulletin.cli.client_options import Options
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.output import CONTINUATION_PREFIX, Printer
from bulletin.core.board.settings import PASSWORD, TOPIC
from bulletin.core.clocks import Instant
from bulletin.core.operations.basics import Present
from bulletin.core.operations.channel_replies import UnreadChannels
from bulletin.core.operations.channels import CountUnread
from bulletin.core.operations.replies import Noted, SettingsShown
from bulletin.core.operations.settings import SetSetting, ShowSettings
from tests.support.fake_board import WALL_TIME, CapturedConsole, FakeBoard, MemorySockets

BROKER = "tcp://127.0.0.1:1"
PROXY = "tcp://127.0.0.1:2"


class FakeTerminal:
    """A fake terminal that records errors, the unsent texts shown with them, and all other lines.

    :param names: the answers to the prompts for a user name.
    """

    width = 1000

    def __init__(self, *names):
        self.names = list(names)
        self.lines = []
        self.errors = []
        self.unsent_texts = []
        self.bells = 0
        self.questions = []
        self.pending_secret = None
        self.prefilled = []
        self.session = None
        self.prompt_closed = succeed(None)

    def ask(self, question, validate):
        return succeed(self.names.pop(0) if self.names else None)

    def read_lines(self, session, history):
        self.session = session
        self.prompt_closed = Deferred()
        return self.prompt_closed

    def stop(self):
        if not self.prompt_closed.called:
            self.prompt_closed.callback(None)
        return succeed(None)

    def show(self, rows, *, bell=False):
        self.bells += bell
        for row in rows:
            line = plain(row)
            if row[0][0] != Style.ERROR:
                self.lines.append(line)
            elif line.startswith(CONTINUATION_PREFIX):
                self.unsent_texts.append(line.removeprefix(CONTINUATION_PREFIX))
            else:
                self.errors.append(line)

    def redraw(self):
        if self.session is not None and self.session.has_quit:
            self.stop()

    def ask_secret(self, question, **_how):
        self.questions.append(question)
        self.pending_secret = Deferred()
        return self.pending_secret

    def end_secret(self):
        self.pending_secret = None

    def prefill(self, line):
        self.prefilled.append(line)


class SessionTestCase(SynchronousTestCase):
    """Runs chat sessions against a board in memory, by default as the user ana at a terminal."""

    joins_obvious_channel = False
    """Most tests have one channel, and check what happens before they join it, or when they do."""

    def setUp(self):
        if not self.joins_obvious_channel:
            self.patch(chat_session, "obvious_channel", lambda *_: None)
        self.board = FakeBoard()
        self.board.canned = {
            ShowSettings: SettingsShown({PASSWORD: False, TOPIC: "", "privados": [], "novos": []}),
            SetSetting: Noted(),
            Present: Noted(),
            CountUnread: UnreadChannels(()),
        }
        self.sockets = MemorySockets(self.board)
        self.clock = Clock()
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.client = None
        self.connections = 0
        self.up = True
        self.notified_subscribers = []
        """The subscriber sockets whose initial connection state has been reported."""
        self.notices = []
        notice = Renderer.notice

        def record_notice(renderer, template, **values):
            self.notices.append(renderer.translate(template, **values))
            notice(renderer, template, **values)

        self.patch(Renderer, "notice", record_notice)
        self.patch(service, "from_asyncio", lambda awaited: awaited)
        self.addCleanup(self.stop_session)

    def random_bytes(self, size):
        """Return different bytes for each connection, so that session ids are unique."""
        self.connections += 1
        return self.connections.to_bytes(size, "big")

    def start(self, user, language="en", connected=True):
        """Start a client, replacing the previous one."""
        self.stop_session()
        self.sockets.dealers.clear()
        self.sockets.subscribers.clear()
        self.notices.clear()
        self.output = CapturedConsole()
        options = Options({"XDG_STATE_HOME": str(self.folder)})
        options.parseOptions(
            ["--broker", BROKER, "--proxy", PROXY, "--lang", language, "--user", user or "x", "interactive"]
        )
        options["user"] = user
        self.client = CommandRunner(
            options,
            Printer(self.output.console, options.language),
            random_bytes=self.random_bytes,
            sockets=self.sockets,
            reactor=self.clock,
            instant=lambda: Instant(self.clock.seconds(), WALL_TIME + self.clock.seconds()),
        )
        self.up = connected
        self.sockets.unreachable = set() if connected else {BROKER}
        self.client.startService()
        if connected:
            self.set_connected(True)

    def begin(self, user="ana", *names, language="en", connected=True):
        """Start a session at a terminal. ``names`` are the answers to its prompts for a user name."""
        self.screen = FakeTerminal(*names)
        self.patch(service, "at_terminal", lambda: True)
        self.patch(terminal, "open_terminal", lambda *_: self.screen)
        self.start(user, language, connected)
        self.pass_time(0.1)
        return self.screen.session

    def run_script(
        self, *lines, user="ana", language="en", seconds=1.0, on_line=lambda text: text, keep_open=False
    ):
        """Run a script, and return the exit status, or None if it is still running.

        :param keep_open: whether standard input stays open after the last line.
        """
        self.unread_input = list(lines)
        end = Deferred() if keep_open else succeed(None)
        self.patch(service, "at_terminal", lambda: False)
        self.patch(
            service,
            "standard_input",
            lambda _: lambda: succeed(on_line(self.unread_input.pop(0))) if self.unread_input else end,
        )
        self.start(user, language)
        self.pass_time(seconds)
        return self.status

    @property
    def status(self):
        """The exit status, or None while the client is running."""
        return self.client.done.result if self.client.done.called else None

    @property
    def session(self):
        return self.screen.session

    def stop_session(self):
        """End the session, as SIGTERM would."""
        if self.client is not None:
            self.successResultOf(self.client.stopService())

    def crash(self):
        """End the session without saving its state, as ``kill -9`` would."""
        self.session.save_state = lambda: None
        self.stop_session()

    def set_connected(self, up):
        """Connect or disconnect the broker and the proxy."""
        self.up = up
        self.sockets.unreachable = set() if up else {BROKER}
        for socket in [*self.sockets.dealers, *self.sockets.subscribers]:
            socket.linked(up)

    def pass_time(self, seconds):
        for _ in range(max(1, round(seconds / 0.05))):
            self.clock.advance(0.05)
            self.sockets.turn()
            for subscriber in self.sockets.subscribers:
                if subscriber not in self.notified_subscribers:
                    self.notified_subscribers.append(subscriber)
                    subscriber.linked(self.up)

    def type(self, *lines, seconds=0.1):
        """Type lines, and let the board answer."""
        for line in lines:
            self.session.submit(line)
        self.sockets.turn()
        self.pass_time(seconds)

    def answer(self, *secrets):
        """Answer password prompts, one for each secret."""
        for secret in secrets:
            self.screen.pending_secret.callback(secret)
            self.pass_time(0.1)

    @property
    def lines(self):
        return self.screen.lines

    @property
    def errors(self):
        return self.screen.errors

    @property
    def unsent_texts(self):
        return self.screen.unsent_texts

    def pending(self):
        """Return the pending lines that are shown above the prompt, without their positions."""
        return [plain(row).partition(" ")[2] for row in self.session.pending_rows()]

    def texts(self):
        """Return the texts of the posts that have been shown."""
        return [line.split(": ", 1)[1] for line in self.lines if re.search(r" #\d+ \d", line)]

    def publish(self, channel, *messages, user="bob"):
        """Post as another user, and deliver the publications."""
        self.sockets.publish(*self.board.write(channel, *messages, user=user))
