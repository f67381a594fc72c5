"""Runs the rendering workers: starts each on demand, and kills it when it hangs or has been idle."""

import fcntl
import json
import os
import signal
import sys
from base64 import b64decode
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any, Final

from twisted.internet.defer import Deferred
from twisted.internet.error import ProcessExitedAlready
from twisted.internet.protocol import ProcessProtocol
from twisted.logger import Logger
from twisted.python.failure import Failure

COMMAND: Final = sys.executable, "-P", "-m", "bulletin.roles.rendering.worker"
PICTURE_COMMAND: Final = sys.executable, "-P", "-m", "bulletin.roles.rendering.picture_worker"

REPLY_TIMEOUT_SECONDS: Final = 20.0
"""For a worker that is blocked. A busy one reaches its own limit of CPU time much sooner."""

IDLE_SECONDS: Final = 600.0

PIPE_BYTES: Final = 1024 * 1024
"""One turn of the reactor fills the pipe once. With the default 64 KiB, a large picture needs 256 turns."""

FAILURES_TO_REPORT: Final = 2
"""A worker counts as failing after this many failed jobs in a row."""

_NO_RESULT: Final = b"null"

_log = Logger()


class WorkerFailed(Exception):
    """The worker could not start, or died for a reason other than its input."""


class _Child(ProcessProtocol):
    """One run of the worker."""

    transport: Any

    def __init__(self, reactor: Any, command: Sequence[str]) -> None:
        self.is_alive = True
        self.has_crashed = False
        self._output = self._errors = b""
        self._reply: Deferred[bytes] | None = None
        # The role's environment may hold secrets.
        environment = {key: text for key, text in os.environ.items() if key.startswith(("PYTHON", "LD_"))}
        environment["PYTHONPATH"] = os.pathsep.join(sys.path)
        reactor.spawnProcess(self, command[0], command, environment)
        pipe = self.transport.pipes[0]
        pipe.SEND_LIMIT = PIPE_BYTES
        with suppress(PermissionError):  # the system's limit is lower, which only costs time
            fcntl.fcntl(pipe.fileno(), fcntl.F_SETPIPE_SZ, PIPE_BYTES)
        self._timer: Final = reactor.callLater(IDLE_SECONDS, self.kill)

    def ask(self, job: bytes) -> Deferred[bytes]:
        self._reply = Deferred()
        self._timer.reset(REPLY_TIMEOUT_SECONDS)
        self.transport.write(job)
        return self._reply

    def kill(self) -> None:
        self.is_alive = False
        if self._timer.active():
            self._timer.cancel()
        with suppress(ProcessExitedAlready):
            self.transport.signalProcess("KILL")

    def outReceived(self, data: bytes) -> None:
        self._output += data
        if data.endswith(b"\n") and self._reply is not None and self.is_alive:
            reply, line, self._reply, self._output = self._reply, self._output[:-1], None, b""
            self._timer.reset(IDLE_SECONDS)
            reply.callback(line)

    def errReceived(self, data: bytes) -> None:
        self._errors = (self._errors + data)[-1000:]

    def processEnded(self, reason: Failure) -> None:
        self.kill()
        if self._reply is None:
            return
        number = getattr(reason.value, "signal", None)
        self.has_crashed = number == signal.SIGSEGV  # usually an input that overflows the stack
        if self.has_crashed or number == signal.SIGPROF:  # the limit of CPU time
            self._reply.callback(_NO_RESULT)
        else:
            self._reply.errback(WorkerFailed(self._errors.decode(errors="replace") or str(reason.value)))


class _Worker:
    """Runs one job at a time in a child process.

    :param reactor: returns the reactor, which a role has only once it has started.
    """

    def __init__(self, reactor: Callable[[], Any]) -> None:
        self._reactor: Final = reactor
        self._child: _Child | None = None
        self._failures = 0

    @property
    def is_failing(self) -> bool:
        return self._failures >= FAILURES_TO_REPORT

    def stop(self) -> None:
        if self._child is not None:
            self._child.kill()

    async def _ask(self, command: Sequence[str], job: bytes) -> bytes:
        try:
            child = self._running_child(command)
            reply = await child.ask(job)
        except WorkerFailed:  # the caller logs it
            self._failures += 1
            raise
        self._failures = self._failures + 1 if child.has_crashed else 0
        if self._failures == FAILURES_TO_REPORT:
            _log.error("The worker {name} keeps crashing with a segmentation fault", name=command[-1])
        return reply

    def _running_child(self, command: Sequence[str]) -> _Child:
        if self._child is None or not self._child.is_alive:
            try:
                self._child = _Child(self._reactor(), command)
            except OSError as error:
                raise WorkerFailed(str(error)) from error
        return self._child


class WorkerProcess(_Worker):
    """The worker for formulas and code."""

    async def render(self, language: str, source: str) -> bytes:
        """Return the result as JSON, which is ``null`` if the source is invalid or exceeds a limit.

        :raises WorkerFailed: a retry may succeed.
        """
        return await self._ask(COMMAND, json.dumps([language, source]).encode() + b"\n")


class PictureProcess(_Worker):
    """The worker for previews. It is a second process, so that formulas never wait for pictures."""

    async def scale(self, pieces: Sequence[bytes], box: tuple[int, int]) -> bytes:
        """Return a preview that fits into the box, or no bytes if the picture has none.

        :raises WorkerFailed: a retry may succeed.
        """
        header = b"%d %d %d\n" % (*box, sum(map(len, pieces)))
        reply = await self._ask(PICTURE_COMMAND, b"".join((header, *pieces)))
        return b"" if reply == _NO_RESULT else b64decode(reply)
