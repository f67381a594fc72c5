"""The global options of ``bulletin-admin``, and the job that runs a command and sets the exit status."""

import shlex
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from threading import Event
from typing import Any, ClassVar

from twisted.internet.defer import CancelledError
from twisted.internet.threads import deferToThread

from bulletin import invocation
from bulletin.cli.admin.control_client import UnavailableError
from bulletin.cli.admin.control_connection import ControlConnection
from bulletin.cli.admin.default_board import find_default_boards
from bulletin.cli.catalogue import ADMIN_ENTRIES
from bulletin.cli.command_job import CommandJob
from bulletin.cli.foreground_job import ForegroundService, standard_console
from bulletin.cli.output import Printer
from bulletin.cli.parser import EXIT_NO_ANSWER, EXIT_REFUSED, JSON, CommandParser
from bulletin.cli.progress import Progress
from bulletin.client.api import Board
from bulletin.client.options import LANG
from bulletin.core.errors import N_
from bulletin.core.operations.table import OPERATOR
from bulletin.core.store.errors import StoreError
from bulletin.i18n import UserError
from bulletin.roles.supervisor.layout import DEFAULT_DATA
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import DIRECTORY, Option, real
from bulletin.storage.offline.offline_copy import ProgressCallback


class Options(CommandParser):
    """The options of ``bulletin-admin``."""

    entries = ADMIN_ENTRIES
    table: ClassVar = (
        Option("data", DIRECTORY, N_("the data directory of a server or of a whole board"), DEFAULT_DATA),
        Option("timeout", real(0.1, 3600), N_("request timeout, in seconds"), "5"),
        LANG,
        JSON,
    )
    purpose: ClassVar[str] = N_("Manages a board's servers, users and data.")
    example: ClassVar[str] = "--data my-board doctor"
    epilog: ClassVar[str] = N_(
        "Run this on a server's machine, as a user who can read its data directory. Exit status: 0 "
        "success, 1 refused or problem found, 2 usage error, 3 timeout, 130 interrupted. See COMMAND "
        "--help for details."
    )

    boards: Sequence[Path] = ()
    """The boards in the working directory, unless ``--data`` was given."""

    def store_values(self, values: Mapping[str, str], table: Sequence[Option]) -> None:
        """Parse options. ``--data`` defaults to the board in the working directory, preferably a running one."""
        super().store_values(values, table)
        if "data" not in self.explicit:
            self.boards = find_default_boards()
            self["data"] = next(iter(self.boards), self["data"])


class Admin(CommandJob):
    """Runs one admin command.

    The command's coroutine receives this object, and is cancelled on an interrupt. It may raise `UserError`
    or `StoreError` (exit status 1), or `UnavailableError` (exit status 3).

    :param options: the parsed command line.
    """

    label = "command"
    program = invocation.ADMIN
    options: Options

    def __init__(self, options: Options, show: Printer, **arguments: Any) -> None:
        super().__init__(show, **arguments)
        self.options = options
        # Names are used exactly as typed. Correcting a spelling could remove or erase the wrong person.
        self.board = Board(ControlConnection(self), OPERATOR, careful=False)

    async def run(self) -> int:
        # "restore" has no default: the backup selects the board.
        if len(boards := self.options.boards) > 1 and self.options.command_name != "restore":
            template = N_(
                "There are several boards here. The default is the one in {directory}; --data selects another."
            )
            self.show.notice(template, directory=boards[0])
        try:
            return await self.options.run(self)
        except UnavailableError as error:
            self.show.notice(error.template, **error.values)
            return EXIT_NO_ANSWER
        except StoreError as error:
            self.show.console.print_error(str(error))
            return EXIT_REFUSED

    # Helpers for commands

    def command(self, *words: str) -> str:
        """Return the command line that runs another admin command on the same data directory."""
        return invocation.command(invocation.ADMIN, *map(shlex.quote, words), data=self.options["data"])

    def require_unambiguous_board(self) -> None:
        """Refuse to replace or erase data if ``--data`` was omitted, and could mean several boards."""
        if len(self.options.boards) > 1:
            choices = ", ".join(f"--data {each.name}" for each in self.options.boards)
            template = N_("Nothing was changed. Specify the board with one of these: {options}")
            raise UserError(template, options=choices)

    def print_item(self, template: str, **values: object) -> None:
        """Translate a message, and print it as a list item."""
        self.show.line("- " + escape_controls(self.show.language.translate(template, **values)))

    async def run_in_thread[T](self, work: Callable[[ProgressCallback], T]) -> T:
        """Run a long operation in a thread, and show its progress on a terminal.

        :param work: receives a progress callback. After Ctrl-C the callback raises ``InterruptedError``, and
            the operation must clean up.
        """
        stopped = Event()

        def report(label: str, done: int, total: int) -> None:
            if stopped.is_set():
                raise InterruptedError
            progress.bar(self.show.language.translate(label), done, total)

        with Progress(self.show.console) as progress:
            try:
                return await deferToThread(work, report)
            except CancelledError:
                stopped.set()  # the process exits once the thread has cleaned up
                raise


def makeService(options: Options) -> ForegroundService:
    """Create the service that runs one command in the foreground, like ``bulletin-client``."""
    admin = Admin(options, Printer(standard_console(), options.language, options["json"]))
    return ForegroundService(admin, admin.done)
