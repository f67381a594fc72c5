"""``bulletin-board``: starts all roles of a board, restarts those that end, and tells the user."""

import json
import math
import signal
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from functools import partial
from multiprocessing import get_context
from secrets import token_hex
from typing import Any, Final
from urllib.parse import urlsplit

from twisted.application.service import Service
from twisted.internet.defer import Deferred, TimeoutError as LateError, gatherResults
from twisted.internet.error import ConnectError, ConnectionClosed, ConnectionDone
from twisted.internet.task import LoopingCall
from twisted.logger import Logger

from bulletin.core import invocation
from bulletin.core.board.settings import PAGE
from bulletin.core.errors import Refusal
from bulletin.core.limits import FRAME_BYTES_MAX
from bulletin.core.wire.envelope import Encoding
from bulletin.core.wire.replies import Result, SettingsShown, read
from bulletin.core.wire.requests import Query, ReadLevel, Set, ShowSettings, Write, write
from bulletin.monitoring import http_client
from bulletin.monitoring.health import LEADS, Health
from bulletin.roles.supervisor import banner, logs
from bulletin.roles.supervisor.fork import import_all, run
from bulletin.roles.supervisor.layout import HOST, PAGES, REMEMBERED, Role, free_port, is_free, lay_out
from bulletin.roles.supervisor.options import Options
from bulletin.runtime.escape import harmless
from bulletin.runtime.options import version
from bulletin.runtime.process import Process, in_process
from bulletin.runtime.service import take_reactor
from bulletin.storage.directory import lock_file
from bulletin.storage.server_directory import DAMAGED

__all__ = ["Board", "Options", "makeService"]

FIRST_DELAY: Final = 0.25
"""Seconds until a role that ended is restarted; doubled each time that it was not ready meanwhile."""

DELAY_MAX: Final = 30.0

LOOK_OFTEN: Final = 0.125
"""Seconds between two health checks until the screen is shown."""

LOOK_SELDOM: Final = 2.0

SCREEN_AFTER: Final = 7.0
"""Seconds after which the screen is shown even if some roles are not ready."""

UNREADY_AFTER: Final = 15.0
"""Seconds until the user hears that a role is not ready; an election takes less."""

KILL_AFTER: Final = 4.5
"""Seconds that a clean stop may take; then the remaining roles are killed."""

ANSWER_SECONDS: Final = 2.0

_log = Logger()


class Child:
    """A role and its process.  The reactor watches for the process's end.

    :param http_port: the port of its health page.
    :param ended: called with this object when the process has ended.
    """

    process: Any = None
    """See `multiprocessing.Process`; None while there is none."""
    health = Health(ready=False)
    last_well = 0.0
    """When it was last ready, or started; infinite if the user has heard since that it is not ready."""
    missed = False
    """Whether the user has heard that it ended, or is not ready."""
    delay = 0.0
    """Seconds until the latest restart."""

    def __init__(self, role: Role, http_port: int, ended: Callable[["Child"], object]) -> None:
        self.role = role
        self.http_port = http_port
        self.connectionLost = lambda _: ended(self)

    def __str__(self) -> str:
        return self.role.name if self.process is None else f"{self.role.name} (pid {self.process.pid})"

    def fileno(self) -> int:
        return int(self.process.sentinel)

    def logPrefix(self) -> str:
        return self.role.name

    def doRead(self) -> ConnectionDone:
        return ConnectionDone()

    async def look(self, reactor: Any) -> None:
        """Ask the process for its health."""
        process = self.process
        try:
            answer = await http_client.ask(reactor, (HOST, self.http_port), "GET /readyz", ANSWER_SECONDS)
            health = Health(answer.status == 200, harmless(answer.body.strip()), LEADS in answer.headers)
        except (ConnectError, ConnectionClosed, LateError):
            health = Health(ready=False, reason="It does not answer.")
        if self.process is process:
            self.health = health


def table(children: Iterable[Child]) -> list[str]:
    """The lines of the table of roles."""
    rows = [("role", "pid", "http", "endpoint", "")]
    for child in children:
        first = (child.role.name, str(child.process.pid if child.process else "-"), str(child.http_port))
        state = "leader" if child.health.leads else "" if child.health.ready else "not ready yet"
        for purpose, endpoint in child.role.endpoints():
            rows.append((*first, endpoint, ", ".join(filter(None, (purpose, state)))))
            first, state = ("", "", ""), ""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return ["  " + "  ".join(map(str.ljust, row, widths)).rstrip() for row in rows]


class Board(Service):
    """All roles of a board.

    :param options: those of ``bulletin-board``.
    :param make_process: makes a `multiprocessing.Process` from ``args``, those of `run`.
    :param reactor: replaces the global reactor in tests.
    :param write: replaces the terminal in tests.
    """

    def __init__(
        self,
        options: Mapping[str, Any],
        make_process: Callable[..., Any],
        reactor: Any = None,
        write: Callable[[str], object] = banner.write,
    ) -> None:
        self._options = options
        self._make_process = make_process
        self._data = options["data"]
        self._reactor = reactor
        self._write = write
        self._leader: str | None = None
        self._shown: bool | None = None
        """Whether all roles were ready when the screen was shown; None: it was not shown yet."""

    def startService(self) -> None:
        """Start all roles."""
        super().startService()
        self._reactor = self._reactor or take_reactor()
        self._began = self._reactor.seconds()
        # Every role inherits this lock.  If this process is killed, the next start waits until all roles have released it.
        lock_file(self._data / REMEMBERED)
        self.say(f"Starting BulletInBoard {version()}. Its data is in {self._data}.")
        roles, first = lay_out(self._options), self._options["http-base-port"]
        self._children = [
            Child(role, free_port() if first is None else first + number, self._ended)
            for number, role in enumerate(roles)
        ]
        for child in self._children:
            self._start(child)
        self._looking = LoopingCall(lambda: Deferred.fromCoroutine(self._look()))
        self._looking.clock = self._reactor
        self._looking.start(LOOK_OFTEN, now=False).addErrback(
            partial(_log.failure, "The health checks ended")
        )

    def stopService(self) -> Deferred[None]:
        """Stop all roles; fires when all have ended."""
        super().stopService()
        self.say("Stopping the board …")
        if self._looking.running:
            self._looking.stop()
        for child in self._children:
            if child.process is not None:
                child.process.terminate()
        self._reactor.callLater(KILL_AFTER, self._kill)
        self._stopped: Deferred[None] = Deferred()
        self._finish()
        return self._stopped

    def _kill(self) -> None:
        for child in self._children:
            if child.process is not None:
                self.say(f"{child} did not stop in time, so it is killed.")
                child.process.kill()

    def _finish(self) -> None:
        """End the stop if no role runs."""
        if all(child.process is None for child in self._children):
            self.say("The board has stopped.")
            self._stopped.callback(None)

    def health(self) -> Health:
        """The state of all roles in one sentence."""
        ready, roles = sum(child.health.ready for child in self._children), len(self._children)
        leader = next((child.role.name for child in self._children if child.health.leads), None)
        leads = "There is no leader yet." if leader is None else f"{leader} is the leader."
        if leader is not None and ready == roles:
            return Health(True, f"{leads} All roles are ready now.")
        return Health(False, f"{ready} of {roles} roles are ready. {leads}")

    def say(self, text: str) -> None:
        """Print a text, and log it."""
        _log.info("{text}", text=text)
        self._write(text)

    def _start(self, child: Child) -> None:
        if not self.running:
            return
        if self._options["http-base-port"] is None and not is_free(child.http_port):
            child.http_port = free_port()
        child.last_well = self._reactor.seconds()
        words = *child.role.words(), f"--http={HOST}:{child.http_port}"
        log = logs.path_of(self._data, child.role.name)
        process = self._make_process(args=(self._reactor, child.role.name, words, log))
        try:
            process.start()
        except OSError as error:  # such as too many processes
            self._restart(child, f"could not be started: {error.strerror}")
            return
        child.process = process
        self._reactor.addReader(child)
        _log.info("{name} runs as pid {pid}", name=child.role.name, pid=child.process.pid)
        pages = {child.role.name: child.http_port for child in self._children}
        with suppress(OSError):  # the board runs without it
            (self._data / PAGES).write_text(json.dumps(pages))

    def _ended(self, child: Child) -> None:
        child.process.join()
        status = child.process.exitcode
        reason = f"exited with status {status}"
        if status < 0:
            reason = f"was ended by signal {-status} ({signal.strsignal(-status)})"
        elif status > 0:
            with suppress(OSError, IndexError):  # somebody has moved the log
                text = logs.path_of(self._data, child.role.name).read_text(errors="replace")
                reason += f": {harmless(text.splitlines()[-1].strip())}"
        self._restart(child, reason)

    def _restart(self, child: Child, reason: str) -> None:
        """Restart a role that has ended."""
        who = str(child)
        child.delay = FIRST_DELAY if child.health.ready else min(max(2 * child.delay, FIRST_DELAY), DELAY_MAX)
        child.process, child.health, child.missed = None, Health(ready=False), True
        if not self.running:
            self._finish()
            return
        if child.delay < DELAY_MAX:  # else the user has heard it often enough
            self.say(f"{who} {reason.removesuffix('.')}. It is restarted in {child.delay:g} s.")
        self._reactor.callLater(child.delay, self._start, child)

    async def _look(self) -> None:
        """Ask all roles for their health, and tell the user what has changed."""
        running = [child for child in self._children if child.process is not None]
        await gatherResults([Deferred.fromCoroutine(child.look(self._reactor)) for child in running])
        now, health = self._reactor.seconds(), self.health()
        if not self.running:
            return
        for child in self._children:
            if child.health.ready:
                if child.missed:
                    self.say(f"{child.role.name} is ready again (pid {child.process.pid}).")
                child.missed, child.last_well = False, now
            elif child.process is not None and now - child.last_well >= UNREADY_AFTER:
                self.say(f"{child} is not ready: {child.health.reason}")
                child.missed, child.last_well = True, math.inf
        # After an election there may be two for a moment.
        leading = [child.role.name for child in self._children if child.health.leads]
        if len(leading) == 1 and leading[0] != self._leader:
            self._leader = leading[0]
            if self._shown is not None:
                self.say(f"{self._leader} is the leader now.")
        if (health.ready and not self._shown) or (self._shown is None and now - self._began >= SCREEN_AFTER):
            self._shown = health.ready
            self._looking.interval = LOOK_SELDOM
            self._show(health)

    def _show(self, health: Health) -> None:
        addresses = banner.addresses() if self._options["open"] else []
        link = f"http://{(*addresses, HOST)[0]}:{self._options['web-port']}/"
        self.say("\n".join(["", *table(self._children), health.reason, f"Data and logs: {self._data}", ""]))
        for child in self._children:
            damaged = self._data / child.role.name / DAMAGED
            if damaged.exists():
                doctor = invocation.command(invocation.ADMIN, "doctor", data=self._data)
                self.say(
                    f"The data of {child.role.name} was damaged, and is in {damaged} now. See whether it needs a vote: {doctor}\n"
                )
        if addresses:  # else phones can't reach the board
            self._write(banner.qr_code(link))
        self.say(banner.next_steps(self._options, link, addresses))
        if health.ready:
            failed = partial(_log.failure, "The board does not know the address of its page")
            Deferred.fromCoroutine(self._tell_page(link.rstrip("/"))).addErrback(failed)

    async def _tell_page(self, link: str) -> None:
        """Have links to files begin with the address of this page, unless an administrator has chosen one with a name."""
        shown = await self._request(ShowSettings(ReadLevel.LINEARIZABLE, "", ""))
        assert isinstance(shown, SettingsShown)
        host = urlsplit(shown.settings[PAGE]).hostname or "localhost"
        is_address = ":" in host or host.replace(".", "").isdecimal()
        if shown.settings[PAGE] != link and (is_address or host == "localhost"):
            await self._request(Set("", PAGE, "", "", link))

    async def _request(self, request: Query | Write) -> Result:
        """Have the leader do something as an administrator.

        :raises Refusal: it does not.
        """
        body = write(request, clock=0, timestamp=time.time(), id=token_hex(16), encoding=Encoding.JSON)
        place = self._data / str(self._leader)
        answer = await http_client.ask(
            self._reactor, place, "POST /request", ANSWER_SECONDS, body=body, bytes_max=FRAME_BYTES_MAX
        )
        result = read(answer.body.encode()).result
        if isinstance(result, Refusal):
            raise result
        return result


def makeService(options: Options) -> Process:
    """The service of one board."""
    import_all()
    target = partial(run, options.release)
    return in_process(
        Board(options, partial(get_context("fork").Process, target=target, daemon=True)), options
    )
