"""Runs one coroutine as a foreground process, which exits with the status that the coroutine returns."""

import os
from abc import abstractmethod
from collections.abc import Callable
from pathlib import Path
from threading import Thread
from typing import Any, ClassVar, Final, NoReturn

from twisted.application.service import Service
from twisted.internet.defer import CancelledError, Deferred
from twisted.logger import Logger

from bulletin import invocation
from bulletin.cli import resume_garbage_collection
from bulletin.cli.output import Console, Printer, crash_message
from bulletin.cli.parser import EXIT_INTERRUPTED, EXIT_OK, EXIT_REFUSED, EXIT_USAGE
from bulletin.core.errors import N_
from bulletin.core.input_checks.yes_no import YES_ANSWERS
from bulletin.i18n import Language, UserError
from bulletin.runtime import shutdown
from bulletin.runtime.clock import monotonic_reactor
from bulletin.runtime.service import Role, StartError
from bulletin.runtime.text_input import can_prompt
from bulletin.system import SYSTEM
from bulletin.system.shortages import shortage_behind

_log: Final = Logger()


def standard_console() -> Console:
    """Open file descriptors 1 and 2 directly, because twistd redirects ``sys.stdout`` and ``sys.stderr``."""
    # Occupy any standard descriptor that the shell has closed, or the next socket would get its number.
    while (descriptor := os.open(os.devnull, os.O_RDONLY)) <= 2:
        pass
    os.close(descriptor)
    return Console(
        os.fdopen(1, "wb", closefd=False), os.fdopen(2, "wb", closefd=False), SYSTEM.output_encoding()
    )


def _final_status(status: int, console: Console, language: Language) -> int:
    """Return ``status``, or ``EXIT_REFUSED`` if the job succeeded but its output could not be written.

    A broken pipe does not count as a failure to write.
    """
    error = console.write_error
    if status != EXIT_OK or error is None or SYSTEM.is_broken_pipe(error):
        return status
    _log.error("Cannot write the result: {why}", why=error)
    console.print_error(language.translate(N_("Cannot write the result: {why}"), why=error.strerror))
    return EXIT_REFUSED


class Job(Role):
    """A service that runs one coroutine, and cancels it when the process is interrupted.

    :param show: prints results and messages.
    :param arguments: passed to :class:`Role`.
    """

    label = "client"
    program: ClassVar[str] = invocation.CLIENT

    def __init__(self, show: Printer, **arguments: Any) -> None:
        super().__init__(**arguments)
        self.show = show
        self.done: Deferred[int] = Deferred()
        """Fires with the exit status."""
        self.interrupted_status = EXIT_INTERRUPTED
        """The exit status after an interruption."""
        self._running: Deferred[None] | None = None

    @abstractmethod
    async def run(self) -> int:
        """Do the work, and return the exit status.

        :raises UserError: the work failed for a reason that is shown to the user.
        """

    def open(self) -> None:
        self._running = Deferred.fromCoroutine(self._run())

    def close(self) -> Deferred[None] | None:
        self.cancel()
        return self._running

    def cancel(self) -> None:
        """Cancel the coroutine."""
        if self._running is not None:
            self._running.cancel()

    def wait_in_thread[T](self, function: Callable[[], T]) -> Deferred[T]:
        """Call a function that may block forever, in a daemon thread that doesn't delay the exit."""
        done: Deferred[T] = Deferred()
        Thread(target=lambda: self.reactor.callFromThread(done.callback, function()), daemon=True).start()
        return done

    async def read_line(self) -> bytes:
        """Read a line from the terminal. The result is empty after Ctrl-D."""
        # Bypass sys.stdin, whose lock the blocked thread would still hold when the process exits.
        # Unlike os.read, a raw file gets all of Unicode from a Windows console.
        terminal = os.fdopen(0, "rb", buffering=0, closefd=False)
        return await self.wait_in_thread(lambda: terminal.read(4096))

    async def ask_yes_or_no(self, question: str, **values: object) -> bool:
        self.show.notice(question, **values)
        return (await self.read_line()).decode(errors="replace").strip().lower() in YES_ANSWERS

    async def confirm(self, question: str, **values: object) -> None:
        """Ask for confirmation at the terminal before an irreversible action whose plan has been printed.

        :raises UserError: the user declined, or there is no terminal.
        """
        if not can_prompt():
            raise UserError(N_("This needs a confirmation, but there is no terminal. Add --yes."))
        if not await self.ask_yes_or_no(question, **values):
            raise UserError(N_("Nothing was changed."))

    async def warn_and_confirm(self, consequences: str, *, yes: bool, **values: object) -> None:
        """Print a drastic action's consequences on standard error, and ask unless ``--yes`` was given."""
        self.show.notice(consequences, **values)
        if not yes:
            await self.confirm(N_("Continue? [y/N]"))

    async def approve_plan(self, *, yes: bool, dry_run: bool) -> bool:
        """Return whether to carry out a printed plan, which a dry run doesn't. Without ``--yes``, ask first.

        :raises UserError: as `confirm` does.
        """
        if dry_run:
            self.show.say(N_("Nothing was changed."))
        elif not yes:
            await self.confirm(N_("Continue? [y/N]"))
        return not dry_run

    async def _run(self) -> None:
        show = self.show
        try:
            status = await self.run()
        except CancelledError:
            status = self.interrupted_status
        except UserError as error:
            show.notice(error.template, **error.values)
            status = EXIT_REFUSED
        except Exception as error:  # noqa: BLE001 - logged and reported
            _log.failure("The command failed")
            if why := shortage_behind(error):
                show.notice(N_("The command failed: {why}. Check the limits of the process."), why=why)
            elif directory := _directory_that_is_not_utf_8(error):
                template = N_("The path {file} is not UTF-8. Rename the part with the invalid name.")
                show.notice(template, file=directory)
            else:
                show.console.print_error(crash_message(show.language, self.program))
            status = EXIT_REFUSED
        self.done.callback(_final_status(status, show.console, show.language))


def _directory_that_is_not_utf_8(error: Exception) -> Path | None:
    """Return the directory of a database that APSW could not open, because it encodes paths as UTF-8."""
    if isinstance(error, UnicodeEncodeError) and error.encoding == "utf-8":
        path = Path(error.object)
        if path.is_absolute():  # APSW gets absolute paths, so any other text has failed for another reason
            return path.parent  # the user never typed the database's own name
    return None


class ForegroundService(Service):
    """Runs a role in the foreground, and exits the process with the role's status.

    :param role: started once the reactor runs, so that a signal always causes a clean shutdown.
    :param done: fires with the exit status.
    :param reactor: replaces the global reactor in tests.
    """

    def __init__(self, role: Role, done: Deferred[int], reactor: Any = None) -> None:
        self.reactor = reactor
        self.status = EXIT_OK
        self._role = role
        done.addCallback(self._on_done)

    def startService(self) -> None:
        resume_garbage_collection()
        super().startService()
        self.reactor = self.reactor or monotonic_reactor()
        shutdown.stop_on_signals(self.reactor, timeout_status=EXIT_INTERRUPTED)
        self.reactor.addSystemEventTrigger("before", "shutdown", self._role.stopService)
        self.reactor.addSystemEventTrigger("after", "shutdown", self._exit_process)
        self.reactor.callWhenRunning(self._start_role)

    def _start_role(self) -> None:
        try:
            self._role.startService()
        except StartError:  # the role has already printed the error
            self._on_done(EXIT_USAGE)

    def _on_done(self, status: int) -> None:
        self.status = status
        self.reactor.callWhenRunning(shutdown.stop, self.reactor)

    def _exit_process(self) -> NoReturn:
        """Exit with our status. Otherwise twistd would exit with 0, or by the signal that stopped it."""
        os._exit(self.status)
