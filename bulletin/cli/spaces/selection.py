"""Selects the spaces that a command's names and patterns mean."""

from collections.abc import Sequence
from fnmatch import fnmatchcase

from bulletin import invocation
from bulletin.cli.command_runner import CommandRunner
from bulletin.client.space_names import find_space, folded, visible_spaces
from bulletin.client.suggestions import closest_match
from bulletin.core.board.settings import ADMINISTRATOR
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_
from bulletin.core.wire.space_replies import Space
from bulletin.i18n import UserError


def is_pattern(client: CommandRunner, typed: str) -> bool:
    """A space that is itself called ``*2026`` must not capture that pattern. It needs ``--exact``."""
    return "*" in typed and not client.options["exact"]


def matches(pattern: str, name: str) -> bool:
    """Return whether a pattern matches a name, ignoring case and accents. Only ``*`` is special."""
    return fnmatchcase(folded(name), folded(normalize_name(pattern)).replace("[", "[[]").replace("?", "[?]"))


async def resolve_space(client: CommandRunner, typed: str, *, exact: bool = False) -> Space:
    """Return the space that a typed name or title means.

    :param exact: whether only its permanent name counts, with the same case and accents.
    :raises UserError: there is no such space.
    """
    typed = typed if client.options["exact"] else normalize_name(typed)
    if space := await find_space(client.board, typed, exact=exact or client.options["exact"]):
        return space
    spaces = await visible_spaces(client.board)
    names = {each.title: each.name for each in spaces} | {each.name: each.name for each in spaces}
    if near := closest_match(typed, names):
        message = (
            N_("No space has exactly the name {space}, which --yes requires. Did you mean {near}?")
            if exact
            else N_("You have no space {space}. Did you mean {near}?")
        )
        raise UserError(message, space=typed, near=names[near])
    message = N_("You have no space {space}. To list yours, run: {command}")
    raise UserError(message, space=typed, command=invocation.command(invocation.CLIENT, "space", "list"))


async def select_spaces(
    client: CommandRunner,
    words: Sequence[str],
    *,
    archived: bool,
    skips_unknown: bool = False,
    exact: bool = False,
) -> list[Space]:
    """Return the spaces that these names and patterns mean, once each.

    :param archived: whether a pattern matches only archived spaces, or only active ones.
    :param skips_unknown: whether to go on after an unknown name, which an interrupted run may have deleted.
    :param exact: as for `resolve_space`.
    :raises UserError: nothing was selected.
    """
    chosen = []
    patterns = [each for each in words if is_pattern(client, each)]
    for typed in (each for each in words if each not in patterns):
        try:
            chosen.append(await resolve_space(client, typed, exact=exact))
        except UserError as error:
            if not skips_unknown:
                raise
            client.show.notice(error.template, **error.values)
    if patterns:
        chosen += await _match_managed(client, patterns, archived=archived)
    if not chosen:
        raise UserError(N_("Nothing was changed."))
    return list({each.name: each for each in chosen}.values())


async def _match_managed(client: CommandRunner, patterns: Sequence[str], *, archived: bool) -> list[Space]:
    is_administrator = (await client.board.settings(mine=True))[ADMINISTRATOR]
    managed = [
        each
        for each in await client.board.spaces(everything=is_administrator)
        if (is_administrator or each.role == "owner") and each.archived == archived
    ]
    message = N_("No archived space matches {space}.") if archived else N_("No active space matches {space}.")
    chosen = []
    for pattern in patterns:
        # Titles don't match, since an owner can choose any.
        if not (found := [each for each in managed if matches(pattern, each.name)]):
            client.show.notice(message, space=pattern)
        chosen += found
    return chosen
