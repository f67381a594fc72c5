"""A base class for tests that run the client as a real process against a fake board on loopback."""

import os
import sys
import tempfile
from pathlib import Path

from twisted.internet import reactor
from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.protocol import ProcessProtocol

from bulletin.transport.sockets import Publisher, Router
from tests.support.fake_board import FakeBoard
from tests.transport.loopback import LoopbackTestCase

TWISTD = "import sys; from twisted.scripts.twistd import run; sys.argv[0] = 'twistd'; run()"

EAGER_IMPORTS = "import sys; sys.set_lazy_imports = lambda _mode: None; "
"""Makes ``bulletin`` load all that it would on Python 3.14, for tests of what it imports."""

ANY_PORT = "tcp://127.0.0.1:0"


class ChildProcess(ProcessProtocol):
    """Collects the output and the exit status of a child process."""

    def __init__(self):
        self.out = self.err = b""
        self.ended = Deferred()

    def outReceived(self, data):
        self.out += data

    def errReceived(self, data):
        self.err += data

    def processEnded(self, reason):
        self.status = reason.value.exitCode
        self.ended.callback(self)

    @property
    def lines(self):
        return self.out.decode().splitlines()

    @property
    def stderr_lines(self):
        return self.err.decode().splitlines()


class CommandProcessTestCase(LoopbackTestCase):
    """Runs commands as child processes, in a temporary directory that must stay empty."""

    timeout = 60
    program = TWISTD
    words = ("bulletin-client",)

    def setUp(self):
        super().setUp()
        self.board = FakeBoard()
        self.router = Router(self.transport, listen=[ANY_PORT], received=self.received)
        self.publisher = Publisher(self.transport, listen=[ANY_PORT])
        self.directory = Path(tempfile.mkdtemp())
        state = tempfile.TemporaryDirectory()
        self.addCleanup(state.cleanup)
        self.state = state.name
        self.running = []
        self.addCleanup(self.clean)

    def clean(self):
        for run in self.running:
            if not run.ended.called:
                run.transport.signalProcess("KILL")
        ended = gatherResults([run.ended for run in self.running])
        ended.addCallback(lambda _: self.directory.rmdir())  # fails if a command left a file behind
        return ended

    def received(self, envelope, body):
        self.router.send_to(envelope, self.board.answer(*body))

    def begin(
        self,
        *arguments,
        stdin=b"",
        twistd=(),
        out=None,
        terminal=None,
        before="",
        more=False,
    ):
        run = ChildProcess()
        environment = {name: value for name, value in os.environ.items() if not name.startswith("BULLETIN_")}
        environment |= {
            "BULLETIN_BROKER": self.router.endpoint,
            "BULLETIN_PROXY": self.publisher.endpoint,
            "XDG_STATE_HOME": self.state,
            "XDG_CONFIG_HOME": self.state,
            "LC_ALL": "C.UTF-8",
            "TERM": "xterm",
            "PYTHONPATH": os.pathsep.join(sys.path),
        }
        command = [sys.executable, "-c", before + self.program, *twistd, *self.words, *arguments]
        descriptors = {0: terminal or "w", 1: out or terminal or "r", 2: "r"}
        reactor.spawnProcess(
            run, sys.executable, command, environment, str(self.directory), childFDs=descriptors
        )
        self.running.append(run)
        if terminal is None:
            run.transport.write(stdin)
            if not more:
                run.transport.closeStdin()
        return run

    async def end(self, run):
        await run.ended
        return run.status, run.lines, run.stderr_lines


def read_available(descriptor):
    """Read what a non-blocking descriptor has available, which may be nothing."""
    try:
        return os.read(descriptor, 4096)
    except BlockingIOError:
        return b""
