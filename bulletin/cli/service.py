"""The twistd plugin ``bulletin-client``, which runs one command per process.

The commands are listed in `bulletin.cli.catalogue`. Unlike a role, the client stays in the foreground without
``-n``, and writes no pid file and no log.
"""

from bulletin.cli.client_options import Options
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.foreground_job import ForegroundService, standard_console
from bulletin.cli.output import Printer
from bulletin.cli.parser import EXIT_USAGE
from bulletin.client.reactor import install_asyncio_reactor
from bulletin.runtime import shutdown
from bulletin.runtime.text_input import at_terminal

__all__ = ["Options", "makeService"]


def makeService(options: Options) -> ForegroundService:
    """Create the service that runs the chosen command."""
    console = standard_console()
    assert options.command is not None, "the command line has been parsed"
    if options.command.short == "chat" and at_terminal() and (error := install_asyncio_reactor()):
        shutdown.print_error(options.language.translate(error))
        raise SystemExit(EXIT_USAGE)
    client = CommandRunner(options, Printer(console, options.language, options["json"]))
    return ForegroundService(client, client.done)
