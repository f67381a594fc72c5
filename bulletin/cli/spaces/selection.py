"""Selects the spaces, or the items of the trash, that a command's names and patterns mean."""

from collections.abc import Sequence
from fnmatch import fnmatchcase

from bulletin import invocation
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.spaces.preview import label_of, path_of, signs_of
from bulletin.client.space_names import (
    fetch_space_names,
    find_space,
    folded,
    unavailable_names,
    visible_spaces,
)
from bulletin.client.suggestions import closest_match
from bulletin.core.board.settings import ADMINISTRATOR
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_
from bulletin.core.operations.space_replies import Space
from bulletin.core.operations.trash import TrashedItem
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
    if any(each.name == typed for each in await client.board.trashed()):
        message = N_("{space} is in the trash. To restore or delete it, see: {command}")
        raise UserError(
            message, space=typed, command=invocation.command(invocation.CLIENT, "trash", "--help")
        )
    if await unavailable_names(client.board, [typed]):  # A suggestion would invite deleting the wrong one.
        raise UserError(N_("{space} was deleted, or you are not a member of it."), space=typed)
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
    restores: bool = False,
) -> list[Space]:
    """Return the spaces that these names and patterns mean, once each.

    :param archived: whether a pattern matches only archived spaces, or only active ones.
    :param skips_unknown: whether to go on after an unknown name, which an interrupted run may have deleted.
    :param exact: as for `resolve_space`.
    :param restores: as for `_combine`.
    :raises UserError: nothing was selected.
    """
    named = []
    patterns = [each for each in words if is_pattern(client, each)]
    for typed in (each for each in words if each not in patterns):
        try:
            named.append(await resolve_space(client, typed, exact=exact))
        except UserError as error:
            if not skips_unknown:
                raise
            client.show.notice(error.template, **error.values)
    matched = await _match_managed(client, patterns, archived=archived) if patterns else []
    return _combine(client, named, matched, restores=restores)


def _combine[T: (Space, TrashedItem)](
    client: CommandRunner, named: Sequence[T], matched: Sequence[T], *, restores: bool
) -> list[T]:
    """Add what patterns matched to what was named, but skip and name the matches that may still be in use.

    :param restores: whether the change only gives something back, and so harms no class that is in use.
    :raises UserError: nothing is left.
    """
    show, chosen, skipped = client.show, {each.name: each for each in named}, []
    message = N_("Skipped, because it may still be in use: {space} ({doubts}). To include it, give its name.")
    for each in {each.name: each for each in matched if each.name not in chosen}.values():
        if (signs := signs_of(client, each)).is_in_use and not restores:
            show.notice(message, space=label_of(show, each), doubts=signs.describe_doubts(show))
            skipped.append(each.name)
        else:
            chosen[each.name] = each
    if skipped:
        show.record(type="skipped", reason="in_use", names=skipped)
    if not chosen:
        raise UserError(N_("Nothing was changed."))
    return list(chosen.values())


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


async def select_trashed(
    client: CommandRunner,
    words: Sequence[str],
    *,
    exact: bool,
    only_spaces: bool = False,
    restores: bool = False,
) -> list[TrashedItem]:
    """Return the items of the trash that these names and patterns mean. Unknown ones are skipped.

    :param exact: whether to refuse titles, and names in another case or with other accents.
    :param restores: as for `_combine`.
    :raises UserError: nothing was selected.
    """
    items = [each for each in await client.board.trashed() if each.is_space or not only_spaces]
    named: list[TrashedItem] = []
    matched: list[TrashedItem] = []
    for typed in words:
        if is_pattern(client, typed):
            found = [each for each in items if matches(typed, each.name)]
        elif client.options["exact"]:
            found = [each for each in items if each.name == typed]
        else:
            found = await _find_trashed(client, items, normalize_name(typed), exact=exact)
        if not found:
            message = N_("Nothing in your trash matches {name}. To see the exact names, run: {command}")
            client.show.notice(message, name=typed, command=invocation.command(invocation.CLIENT, "trash"))
        (matched if is_pattern(client, typed) else named).extend(found)
    return _combine(client, named, matched, restores=restores)


async def _find_trashed(
    client: CommandRunner, items: Sequence[TrashedItem], typed: str, *, exact: bool
) -> list[TrashedItem]:
    found = [each for each in items if each.name == typed]
    if found or not typed or await unavailable_names(client.board, [typed]):
        return found
    found = [each for each in items if path_of(each) == typed]
    if not (found or exact):
        channel = (await fetch_space_names(client.board, typed)).resolve(typed) if "/" in typed else None
        found = [
            each
            for each in items
            if each.name == channel or folded(typed) in (folded(each.name), folded(each.title))
        ]
    if len(found) > 1:
        message = N_("Nothing was changed, because {name} is ambiguous. Use one of these names: {names}")
        raise UserError(message, name=typed, names=", ".join(each.name for each in found))
    return found
