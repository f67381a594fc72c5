"""The ``bot`` command, which adds, lists and revokes bot accounts."""

import json
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from bulletin.cli.parser import Argument, command, run_subcommand, subcommand
from bulletin.core.board.settings import BOTS_RESERVED
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_

if TYPE_CHECKING:
    from bulletin.cli.command_runner import CommandRunner

SNIPPET_FILE: Final = Path(__file__).with_name("bot_program.txt")
"""The page shows the same program (``features/bots/snippet.js``)."""

_NAME: Final = Argument(N_("NAME"), "name")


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


async def _revoke(client: CommandRunner, name: str) -> None:
    await client.board.revoke_bot(name)
    client.show.result([client.show.translate(N_("The bot's token was revoked."))], name=name)


async def _reserve(client: CommandRunner, *, reserved: bool) -> None:
    await client.board.set(BOTS_RESERVED, reserved or None)
    message = (
        N_("Only administrators can add bots now.") if reserved else N_("Every member can add bots now.")
    )
    client.show.result([client.show.translate(message)], reserved=reserved)


@command(
    "bot",
    "",
    children=(
        subcommand("list", _list, N_("list your bots"), aliases=("",)),
        subcommand("add", _add, N_("create a bot account, and print a program with its token"), _NAME),
        subcommand("revoke", _revoke, N_("revoke a bot's token"), _NAME),
        subcommand("reserve", partial(_reserve, reserved=True), N_("let only administrators add bots")),
        subcommand("allow", partial(_reserve, reserved=False), N_("let every member add bots")),
    ),
    needs_user=True,
)
async def bot(client: CommandRunner, **parameters: Any) -> int | None:
    if "name" in parameters and not client.options["exact"]:
        parameters["name"] = normalize_name(parameters["name"])
    return await run_subcommand(client, **parameters)
