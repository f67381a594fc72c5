"""A process that runs one coroutine in the foreground, and ends with what it returns: a command, or a session."""

import errno
import os
import re
import shlex
import sys
from abc import abstractmethod
from collections.abc import Awaitable, Callable, Sequence
from pathlib import Path
from threading import Thread
from typing import Any, ClassVar, Final, NoReturn, TypeVar

import attrs
from twisted.application.service import Service
from twisted.internet.defer import CancelledError, Deferred
from twisted.logger import Logger

from bulletin.cli.moderation import say_until
from bulletin.cli.outage_notice import not_there
from bulletin.cli.output import Console, Show, failed, in_doubt, refusal_words
from bulletin.cli.parser import DONE, INTERRUPTED, NO_ANSWER, REFUSED, WRONG_USAGE, Program
from bulletin.client.api import Board
from bulletin.client.connection import Link, NoAnswer, Refused, reach_of
from bulletin.core import invocation
from bulletin.core.errors import Code
from bulletin.core.limits import MIB
from bulletin.core.wire.replies import Posted
from bulletin.language import N_, Complaint, Language
from bulletin.runtime import shutdown
from bulletin.runtime.escape import harmless
from bulletin.runtime.service import Role, StartError, take_reactor
from bulletin.runtime.text_input import can_ask, locale_encoding

T = TypeVar("T")

SHOWN_BYTES: Final = 4 * MIB
"""The progress of a larger file is shown."""

_log: Final = Logger()


def standard_console() -> Console:
    """The process's real outputs: twistd makes ``sys.stdout`` and ``sys.stderr`` parts of its log."""
    # Where the shell closed an output, the next socket would get its number.
    while (descriptor := os.open(os.devnull, os.O_RDONLY)) <= 2:
        pass
    os.close(descriptor)
    return Console(os.fdopen(1, "wb", closefd=False), os.fdopen(2, "wb", closefd=False), locale_encoding())


def written(status: int, console: Console, language: Language) -> int:
    """The exit status: a result that could not be written is a failure, unless its reader has seen enough."""
    lost = console.lost
    if status != DONE or lost is None or lost.errno == errno.EPIPE:
        return status
    _log.error("Cannot write the result: {why}", why=lost)
    console.complain(language.say(N_("Cannot write the result: {why}"), why=lost.strerror))
    return REFUSED


class Job(Role):
    """Runs a coroutine; an interruption cancels it.

    :param show: for results and messages.
    :param arguments: see :class:`Role`.
    """

    label = "client"
    program: ClassVar[str] = invocation.CLIENT

    def __init__(self, show: Show, **arguments: Any) -> None:
        super().__init__(**arguments)
        self.show = show
        self.done: Deferred[int] = Deferred()
        """Fires with the exit status."""
        self.interrupted = INTERRUPTED
        """The exit status after an interruption."""
        self._running: Deferred[None] | None = None

    @abstractmethod
    async def run(self) -> int:
        """Do the work, and return the exit status.

        :raises Complaint: it can't be done; the user is told why.
        """

    def open(self) -> None:
        self._running = Deferred.fromCoroutine(self._run())

    def close(self) -> Deferred[None] | None:
        self.cancel()
        return self._running

    def cancel(self) -> None:
        """End the coroutine early."""
        if self._running is not None:
            self._running.cancel()

    def wait_in_thread(self, act: Callable[[], T]) -> Deferred[T]:
        """Call a function that may wait for ever.  Its thread ends with the process."""
        done: Deferred[T] = Deferred()
        Thread(target=lambda: self.reactor.callFromThread(done.callback, act()), daemon=True).start()
        return done

    async def read_line(self) -> bytes:
        """What a person types, up to the end of the line; empty after Ctrl-D."""
        # sys.stdin would be locked when the process ends.
        return await self.wait_in_thread(lambda: os.read(0, 4096))

    async def confirm(self, question: str, **values: object) -> None:
        """Ask the person at the terminal before something that can't be undone.

        :raises Complaint: the answer is not yes, or there is no terminal.
        """
        if not can_ask():
            raise Complaint(N_("This needs a confirmation, but there is no terminal. Add --yes."))
        self.show.notice(question, **values)
        if (await self.read_line()).strip().lower() not in {b"y", b"yes", b"s", b"sim"}:
            raise Complaint(N_("Nothing was changed."))

    async def _run(self) -> None:
        show = self.show
        try:
            status = await self.run()
        except CancelledError:
            status = self.interrupted
        except Complaint as complaint:
            show.notice(complaint.sentence, **complaint.values)
            status = REFUSED
        except Exception:  # noqa: BLE001 - logged and reported
            _log.failure("The command failed")
            show.console.complain(failed(show.language, self.program))
            status = REFUSED
        self.done.callback(written(status, show.console, show.language))


class Foreground(Service):
    """Runs a role as the process's only work.

    :param role: starts when the reactor runs: by then a signal is a clean end.
    :param done: fires with the exit status.
    :param reactor: in place of the global one, in tests.
    """

    def __init__(self, role: Role, done: Deferred[int], reactor: Any = None) -> None:
        self.reactor = reactor
        self.status = DONE
        self._role = role
        done.addCallback(self._ended)

    def startService(self) -> None:
        super().startService()
        self.reactor = self.reactor or take_reactor()
        shutdown.stop_on_signals(self.reactor, overdue=INTERRUPTED)
        self.reactor.addSystemEventTrigger("before", "shutdown", self._role.stopService)
        self.reactor.addSystemEventTrigger("after", "shutdown", self._leave)
        self.reactor.callWhenRunning(self._begin)

    def _begin(self) -> None:
        try:
            self._role.startService()
        except StartError:  # which has been said
            self._ended(WRONG_USAGE)

    def _ended(self, status: int) -> None:
        self.status = status
        self.reactor.callWhenRunning(shutdown.stop, self.reactor)

    def _leave(self) -> NoReturn:
        """End the process; twistd itself would end it with 0, or by the signal that stopped it."""
        os._exit(self.status)


ADVICE: Final = {
    Code.NO_SUCH_CHANNEL: N_("To list the channels, run: {channels}\nTo create this one, run: {create}"),
    Code.NO_SUCH_USER: N_("To list the users, run: {users}"),
    Code.NOT_AUTHORIZED: N_("To log in, run: {login} --password"),
    Code.WRONG_INVITE: N_("To log in with the code, run: {login} --invite CODE"),
    Code.NO_SUCH_POST: N_("To see the numbers of the posts, run: {history}"),
    Code.UNKNOWN_OPERATION: N_(
        "Its servers are older than this command. Ask the administrator to upgrade them."
    ),
    Code.NO_LEADER: N_("If this goes on, start the servers that have stopped."),
    Code.NO_SERVERS: N_("If this goes on, start the servers that have stopped."),
}
"""What to do after a refusal, where no other name is suggested.  ``{users}`` stands for the command ``users`` as it is typed here."""


class Client(Job):
    """Runs one command.

    :param options: the command, and what was given for it.
    :param random_bytes: in place of the system's randomness, in tests.
    """

    def __init__(
        self,
        options: Program,
        show: Show,
        *,
        random_bytes: Callable[[int], bytes] = os.urandom,
        **arguments: Any,
    ) -> None:
        super().__init__(show, keys=options["board-key"], **arguments)
        self.options = options
        self.link = Link(self, reach_of(options, options["timeout"]), random_bytes=random_bytes)
        self.board = Board(self.link, options["user"] or "", careful=not options["exact"])
        self.board.secret = options.secret
        self._posting = False
        """Whether there is a post that may have been accepted or not."""

    def open(self) -> None:
        self.link.open(heard=lambda event: self.board.heard(event))  # noqa: PLW0108 - a session has another board
        super().open()

    async def run(self) -> int:
        try:
            return await self.options.run(self)
        except Refused as refused:
            await self._explain(refused)
            return REFUSED
        except NoAnswer as no_answer:
            self.show.notice(not_there(self.link), brokers=", ".join(self.link.reach.brokers))
            self._say_in_doubt(no_answer.write)
            return NO_ANSWER
        except CancelledError:
            self._say_in_doubt(self._posting)
            raise

    # What commands use

    async def post(
        self, send: Callable[..., Awaitable[Posted]], id_: str | None, files: Sequence[Path]
    ) -> Posted:
        """Post something.  If it fails, the user is told how to find out whether it was posted.

        :param send: posts it under an ``id``.
        :param id_: of an earlier try, or None.
        """
        self._posting = True
        try:
            more = {"files": files, "progress": self._progress} if files else {}
            return await send(id=id_, **more)
        except Refused as refused:
            refusal = refused.refusal
            if id_ is not None and refusal.retry_after is not None:
                # It speaks of this sending alone: the earlier try may have taken effect, or may yet.
                refused.refusal = attrs.evolve(refusal, definite=False)
            self._posting = not refused.refusal.definite
            raise

    def _progress(self, name: str, size: int, done: int) -> None:
        if size > SHOWN_BYTES and self.show.console.err.isatty():
            self.show.console.complain(f"\r{harmless(name)} {done / size:4.0%}", "\n" if done == size else "")

    def stay(self, interrupted: int = DONE) -> None:
        """Run until an interruption, or until nobody reads the output any more: that is a good end.

        :param interrupted: the exit status after an interruption.
        """
        self.interrupted = interrupted
        self.every(1.0, self._watch_output)

    def left(self) -> None:
        self.options.left(self.board.user)

    def _watch_output(self) -> None:
        if self.show.console.hung_up():
            self.interrupted = DONE
            self.cancel()

    # What went wrong

    def _say_in_doubt(self, write: bool) -> None:
        if write and self.link.has_sent:
            again = with_id(self.options, self.board.last_id) if self._posting else None
            self.show.console.complain(in_doubt(self.show.language, again))

    async def _explain(self, refused: Refused) -> None:
        show, refusal = self.show, refused.refusal
        near = await self.board.near(refused)
        id_ = self.board.last_id if self._posting else None
        again = None if id_ is None else with_id(self.options, id_)
        show.refused(refusal, refusal_words(refusal, refused.sentence, show.language, again, near), id_)
        if refusal.code is Code.FORBIDDEN and refusal.reason is None and self.link.caller.token is None:
            self._advise(N_("If you have a password, log in first: {login} --password"), refused)
        elif refusal.code is Code.MUTED:
            await say_until(self.board, show, self.options.given.get("channel") or "", self.now().wall)
        elif near is None and refusal.code in ADVICE:
            self._advise(ADVICE[refusal.code], refused)
        if refusal.code is Code.SIMILAR_NAME and not self.options["exact"]:
            show.notice(N_("To use the name as you typed it, add --exact."))

    def _advise(self, sentence: str, refused: Refused) -> None:
        """Show a sentence of `ADVICE`, its commands with the names that are known."""
        known = {"user": self.board.user, "channel": refused.name}
        typed, language = [*invocation.words(), *sys.argv[1:]], self.show.language
        before = typed[: -len(self.options.words) - 1]  # with the options that say which board
        commands = {}
        for place in re.findall(r"\{(\w+)\}", sentence):
            command = self.options.find(place)
            arguments = (
                shlex.quote(harmless(name)) if (name := known.get(each.key)) else each.shown(language)
                for each in command.arguments
                if not each.optional
            )
            commands[place] = " ".join((shlex.join(before), self.options.called(command), *arguments))
        self.show.notice(sentence, **commands)


def with_id(options: Program, id_: str) -> str:
    """This process's command, for a shell, with the id of its post: given again, it takes effect once."""
    typed = [*invocation.words(), *sys.argv[1:]]
    words, arguments, text = options.words, options.arguments, options.given["text"]
    before, own = typed[: -len(words)], words[: -len(arguments)]  # the text may be missing beside a file
    user = [] if options["user"] in typed else ["--user", options["user"]]
    again = [] if options["id"] else ["--id", id_]
    return shlex.join([*before, *user, *again, *own, arguments[0], text])
