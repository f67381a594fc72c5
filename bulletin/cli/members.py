"""Finds the people in a typed or pasted list; the ``group`` command; giving several people a role."""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from bulletin.cli.output import CommandContext, name_list, shown_name
from bulletin.client.api import Board
from bulletin.client.connection import Refused
from bulletin.client.conversations import check_members
from bulletin.client.suggestions import NameCache
from bulletin.core.board.commands import Value
from bulletin.core.board.handlers.group_conversations import is_group_name
from bulletin.core.board.settings import MEMBER, ROLE
from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.wire.people_replies import Person
from bulletin.i18n import UserError
from bulletin.runtime.errors import UsageError

SEPARATORS: Final = re.compile("[,;\t\r\n]")
"""What stands between the names of a pasted list."""


async def find_people(board: Board, words: Sequence[str]) -> list[Person]:
    """Return the people whom the words name, once each. A word is a user name, a display name, or a list of them.

    :raises Refused: a name is nobody's.
    """
    people, cache = {person.name: person for person in await board.people()}, NameCache()
    for person in people.values():
        cache.set_display_name(person.name, person.display_name)

    def users_in(word: str) -> Iterator[str]:
        if word in people:
            yield word
            return
        rows = [row.strip() for row in word.splitlines() if row.strip()]
        cells = {row: [cell.strip() for cell in SEPARATORS.split(row) if cell.strip()] for row in rows}
        whole = {row: _user_of_row(cache, row, cells[row]) for row in rows}
        # Beside "Alves, Pedro", "Vieira, Beatriz" is one person too, even if both are somebody's user names.
        has_split_names = any(whole[row] and len(cells[row]) > 1 for row in rows)
        for row in rows:
            for typed in [row] if has_split_names and cells[row] else cells[row]:
                user = whole[row] or cache.find_user(typed)
                if user is None:
                    raise Refused(Refusal(Code.NO_SUCH_USER, "membros"), "", typed)
                yield user

    return [people[user] for user in dict.fromkeys(user for word in words for user in users_in(word))]


def _user_of_row(cache: NameCache, row: str, cells: list[str]) -> str | None:
    """Return the user whom a whole row names, perhaps with the surname first, or None.

    :raises UserError: the row can be read in several ways.
    """
    users = {
        user for name in (row, " ".join(cells), " ".join(cells[::-1])) if (user := cache.find_user(name))
    }
    parts = [user for cell in cells if (user := cache.find_user(cell))]
    if users and len(parts) == len(cells) and users.isdisjoint(parts):
        users.update(parts)
    if len(users) > 1:
        template = N_("{row} can mean several people: {names}. Give their user names as separate arguments.")
        raise UserError(template, row=row, names=", ".join(sorted(users)))
    return next(iter(users), None)


async def set_roles(board: Board, channel: str, role: Value, words: Sequence[str]) -> None:
    """Give a role to the people in a list, or with None remove theirs. If a name is wrong, nothing changes."""
    if len(words) == 1 and not SEPARATORS.search(words[0]):
        try:
            return await board.set(ROLE, role, channel=channel, which=words[0])
        except Refused as refused:
            if refused.refusal.code is not Code.NO_SUCH_USER:  # it may be a display name
                raise
    people = await find_people(board, words)
    if role is not None:
        check_members(people)
    # A class list includes the teacher, whom adding it must not demote.
    kept = await _users_with_roles(board, channel) if role == MEMBER and len(people) > 1 else ()
    # The user's own change comes last, because it may end their permission for the others.
    for person in sorted(people, key=lambda person: person.name == board.user):
        if person.name not in kept:
            await board.set(ROLE, role, channel=channel, which=person.name)
    return None


async def _users_with_roles(board: Board, channel: str) -> set[str]:
    try:
        return set((await board.settings(channel))[ROLE])
    except Refused as refused:
        if refused.refusal.code is not Code.FORBIDDEN:
            raise
        return set()  # administrators can manage a private channel without reading it


async def open_group(board: Board, words: Sequence[str]) -> str:
    """Return the channel of the user's group conversation with the people in a list."""
    return await board.group(*(person.name for person in await find_people(board, words)))


async def group(host: CommandContext, words: tuple[str, ...], *, leave: bool) -> None:
    """Print the channel of a group conversation, or leave it. Without names, list the user's groups."""
    if leave:
        await _leave_group(host, await _find_group(host.board, words))
    elif words:
        channel = await open_group(host.board, words)
        host.show.result([channel], channel=channel)
    else:
        groups = await host.board.groups()
        for channel, members in groups.items():
            host.show.result([channel_label(channel, groups)], channel=channel, members=members)
        if not groups:
            host.show.notice(N_("You are in no group conversation."))


def channel_label(channel: str, groups: Mapping[str, Sequence[str]]) -> str:
    """Return a channel's name, with its members if it is one of these group conversations."""
    members = groups.get(channel, ())
    return shown_name(channel) + (f" ({name_list(members, len(members))})" if members else "")


async def _leave_group(host: CommandContext, channel: str) -> None:
    await host.board.leave(channel)
    host.show.say(N_("You have left the group conversation, and can no longer read it."))
    host.show.record(channel=channel)


async def _find_group(board: Board, words: Sequence[str]) -> str:
    """Return the user's existing group conversation that has this channel, or these other members."""
    if not words:
        raise UsageError(N_("--leave needs the other members, or the name of the group's channel"))
    groups = await board.groups()
    if len(words) == 1 and words[0] in groups:
        return words[0]
    if len(words) == 1 and is_group_name(words[0]):
        raise UserError(N_("You are not in the group conversation {channel}."), channel=words[0])
    wanted = {board.user, *(person.name for person in await find_people(board, words))}
    match [channel for channel, members in groups.items() if set(members) == wanted]:
        case [channel]:
            return channel
        case []:
            raise UserError(N_("You have no group conversation with exactly these people."))
        case several:
            message = N_("These people have several group conversations. Name one of them: {channels}")
            raise UserError(message, channels=", ".join(several))
