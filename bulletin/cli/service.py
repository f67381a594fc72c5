"""The twistd plugin ``bulletin-client``, which runs one command per process.

The commands are defined in `bulletin.cli.commands`. Unlike a role, the client stays in the foreground without
``-n``, and writes no pid file and no log.
"""

import attrs

from bulletin.cli.commands import INTERACTIVE, Options
from bulletin.cli.foreground import Client
from bulletin.cli.foreground_job import Foreground, standard_console
from bulletin.cli.output import Show
from bulletin.cli.parser import EXIT_USAGE
from bulletin.client.reactor import install_asyncio_reactor
from bulletin.runtime import shutdown

__all__ = ["Options", "makeService"]


def makeService(options: Options) -> Foreground:
    """Create the service that runs the chosen command."""
    console = standard_console()
    if options.command is INTERACTIVE:
        from bulletin.cli.chat import service  # noqa: PLC0415 - lazy, for a faster start

        error = install_asyncio_reactor() if service.at_terminal() else None
        if error is not None:
            shutdown.say(options.language.say(error))
            raise SystemExit(EXIT_USAGE)
        options.command = attrs.evolve(INTERACTIVE, run=service.talk)
    client = Client(options, Show(console, options.language, options["json"]))
    return Foreground(client, client.done)
