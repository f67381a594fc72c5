"""``bulletin-client``: one command a process, for people and for scripts.

`commands.py` has the table of commands, and `board.py` a coroutine for each operation of the board.

Unlike the other roles, it stays in the foreground without ``-n``, and leaves neither pid file nor log.
"""

import attrs

from bulletin.cli.commands import INTERACTIVE, Options
from bulletin.cli.foreground import Client, Foreground, standard_console
from bulletin.cli.output import Show
from bulletin.cli.parser import WRONG_USAGE
from bulletin.runtime import shutdown

__all__ = ["Options", "makeService"]


def makeService(options: Options) -> Foreground:
    """The service of one command."""
    console = standard_console()
    if options.command is INTERACTIVE:
        from bulletin.cli.chat import service  # noqa: PLC0415 - few commands need it

        mistake = service.choose_reactor() if service.at_terminal() else None
        if mistake is not None:
            shutdown.say(options.language.say(mistake))
            raise SystemExit(WRONG_USAGE)
        options.command = attrs.evolve(INTERACTIVE, run=service.talk)
    client = Client(options, Show(console, options.language, options["json"]))
    return Foreground(client, client.done)
