"""The program around the commands: its options, how a command runs, and how it ends."""

import shlex
import time
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from threading import Event
from typing import Any, ClassVar, Final, TypeVar

import wcwidth
from twisted.internet.defer import CancelledError
from twisted.internet.threads import deferToThread

from bulletin.cli import parser as table
from bulletin.cli.foreground import Foreground, Job, standard_console
from bulletin.cli.output import Show
from bulletin.cli.parser import JSON, LANG, NO_ANSWER, REFUSED, Command, Program
from bulletin.core import invocation
from bulletin.core.store.errors import StoreError
from bulletin.language import N_, Complaint
from bulletin.runtime.escape import harmless
from bulletin.runtime.options import DIRECTORY, Option, real
from bulletin.storage.backup import Progress

SHOW_SECONDS: Final = 0.1
"""Between two signs of progress."""

_CLEAR: Final = "\r\x1b[K"

COMMANDS: Final[list[Command]] = []
"""The table, in the order of the help.

A row's coroutine gets the `Admin` that runs it, and is cancelled by an interruption.  It may raise ``Complaint`` or ``StoreError``
(status 1), and `NoAnswer` (status 3).
"""

command = partial(table.command, COMMANDS)

T = TypeVar("T")


class Options(Program):
    """The options of ``bulletin-admin``."""

    commands = COMMANDS
    table: ClassVar = (
        Option("data", DIRECTORY, N_("the directory of a server, or of a whole board"), "bulletin-data"),
        Option("timeout", real(0.1, 3600), N_("seconds to wait for an answer"), "5"),
        LANG,
        JSON,
    )
    about: ClassVar[str] = N_(
        "Run it on the machine of a server, as a user who can read the server's directory. "
        "Exit status: 0 done, 1 refused or something is wrong, 2 wrong usage, 3 no answer in time, 130 interrupted. "
        "COMMAND --help explains a command."
    )


class NoAnswer(Complaint):
    """No answer came in time. The sentence says from which role, and what to do."""


class Admin(Job):
    """Runs one command.

    :param options: the command line.
    """

    label = "command"
    program = invocation.ADMIN

    def __init__(self, options: Program, show: Show, **arguments: Any) -> None:
        super().__init__(show, **arguments)
        self.options = options

    async def run(self) -> int:
        try:
            return await self.options.run(self)
        except NoAnswer as complaint:
            self.show.notice(complaint.sentence, **complaint.values)
            return NO_ANSWER
        except StoreError as error:
            self.show.console.complain(str(error))
            return REFUSED

    # What commands use

    def command(self, *words: str) -> str:
        """Another command for the same data, as it is typed here."""
        return invocation.command(invocation.ADMIN, *map(shlex.quote, words), data=self.options["data"])

    def item(self, sentence: str, **values: object) -> None:
        """Show an item of a list."""
        self.show.line("- " + harmless(self.show.language.say(sentence, **values)))

    def table(self, headings: Sequence[str], rows: Iterable[Sequence[str]]) -> None:
        """Show a table.

        :param headings: marked for translation.
        """
        table = [[*map(self.show.language.say, headings)], *rows]
        widths = [max(map(wcwidth.wcswidth, column)) for column in zip(*table, strict=True)]
        for row in table:
            self.show.line(harmless("  ".join(map(wcwidth.ljust, row, widths)).rstrip()))

    async def in_thread(self, work: Callable[[Progress], T]) -> T:
        """Do long work in a thread, and show its progress on a terminal.

        :param work: gets a function that it calls with its progress.  After Ctrl-C that function raises ``InterruptedError``, and
            the work must clean up.
        """
        console, shown_at, stopped = self.show.console, 0.0, Event()

        def progress(what: str, done: int, whole: int) -> None:
            nonlocal shown_at
            if stopped.is_set():
                raise InterruptedError
            if console.err.isatty() and time.monotonic() - shown_at >= SHOW_SECONDS:
                shown_at = time.monotonic()
                share = min(done / whole, 1.0) if whole else 0.0
                console.complain(f"{_CLEAR}{self.show.language.say(what)} {share:.0%}", end="")

        try:
            return await deferToThread(work, progress)
        except CancelledError:
            stopped.set()  # the process ends when the thread has cleaned up
            raise
        finally:
            if shown_at:
                console.complain(_CLEAR, end="")


def makeService(options: Options) -> Foreground:
    """The service of one command, in the foreground like ``bulletin-client``."""
    admin = Admin(options, Show(standard_console(), options.language, options["json"]))
    return Foreground(admin, admin.done)
