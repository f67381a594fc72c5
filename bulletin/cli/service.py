"""The twistd plugin ``bulletin-client``, which runs one command per process.

The commands are defined in `bulletin.cli.commands`. Unlike a role, the client stays in the foreground without
``-n``, and writes no pid file and no log.
"""

import attrs

from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.commands import INTERACTIVE, Options
from bulletin.cli.foreground_job import ForegroundService, standard_console
from bulletin.cli.output import Printer
from bulletin.cli.parser import EXIT_USAGE
from bulletin.client.reactor import install_asyncio_reactor
from bulletin.runtime import shutdown

__all__ = ["Options", "makeService"]


def makeService(options: Options) -> ForegroundService:
    """Create the service that runs the chosen command."""
    console = standard_console()
    if options.command is INTERACTIVE:
        from bulletin.cli.chat import service  # noqa: PLC0415 - lazy, for a faster start

        error = install_asyncio_reactor() if service.at_terminal() else None
        if error is not None:
            shutdown.print_error(options.language.translate(error))
            raise SystemExit(EXIT_USAGE)
        options.command = attrs.evolve(INTERACTIVE, run=service.run_session)
    client = CommandRunner(options, Printer(console, options.language, options["json"]))
    return ForegroundService(client, client.done)
