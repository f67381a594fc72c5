"""The ``bot`` command, which adds, lists and revokes bot accounts."""

import json
from pathlib import Path
from typing import TYPE_CHECKING, Final

from bulletin.cli.parser import Argument, command
from bulletin.core.board.settings import BOTS_RESERVED
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_
from bulletin.runtime.errors import UsageError

if TYPE_CHECKING:
    from bulletin.cli.command_runner import CommandRunner

SNIPPET_FILE: Final = Path(__file__).with_name("bot_program.txt")
"""The page shows the same program (``features/bots/snippet.js``)."""


@command(
    "bot",
    N_(
        "'add NAME' creates a bot account, and prints a program with its token. 'list' shows your bots, and "
        "'revoke NAME' ends a token. Administrators can 'reserve' adding bots to themselves, and 'allow' it "
        "again."
    ),
    Argument(N_("ACTION"), "action", optional=True),
    Argument(N_("NAME"), "name", optional=True),
    needs_user=True,
)
async def bot(client: CommandRunner, action: str | None, name: str | None) -> None:
    board, show = client.board, client.show
    name = name if name is None or client.options["exact"] else normalize_name(name)
    match (action or "list").lower(), name:
        case "add", str():
            await _add(client, name)
        case "list", None:
            await _list(client)
        case "revoke", str():
            await board.revoke_bot(name)
            show.result([show.translate(N_("The bot's token was revoked."))], name=name)
        case "reserve", None:
            await board.set(BOTS_RESERVED, True)
            show.result([show.translate(N_("Only administrators can add bots now."))], reserved=True)
        case "allow", None:
            await board.set(BOTS_RESERVED, None)
            show.result([show.translate(N_("Every member can add bots now."))], reserved=False)
        case _:
            raise UsageError(N_("use one of: add NAME, list, revoke NAME, reserve, allow"))


async def _add(client: CommandRunner, name: str) -> None:
    show, keys = client.show, client.options["board-key"]
    token = await client.board.add_bot(name)
    arguments = f'{json.dumps(",".join(client.options["broker"]))}, token="{token}"'
    if keys is not None:
        arguments += f", board_key={json.dumps(keys.public.decode())}"
    snippet = SNIPPET_FILE.read_text().format(arguments=arguments)
    show.notice(
        N_("The bot was added. Its token is shown only now. Save this as bot.py, and run: python bot.py")
    )
    show.result(snippet.splitlines(), name=name, token=token, snippet=snippet)


async def _list(client: CommandRunner) -> None:
    show, bots = client.show, await client.board.bots()
    for each in bots:
        template = (
            N_("{name}, owned by {owner} (revoked)") if each.is_revoked else N_("{name}, owned by {owner}")
        )
        line = show.translate(template, name=each.name, owner=each.owner)
        show.result([line], name=each.name, owner=each.owner, revoked=each.is_revoked)
    if not bots:
        show.notice(N_("You have no bots."))
