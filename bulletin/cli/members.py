"""Finds the people in a typed or pasted list; the ``group`` command; giving several people a role."""

from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from typing import Final, NamedTuple

import attrs

from bulletin.cli.last_teacher import warn_before_leaving_staff
from bulletin.cli.lists.groups import TableChoice, review_groups
from bulletin.cli.lists.options import as_argument
from bulletin.cli.lists.preview import notify_of_columns, notify_of_encodings
from bulletin.cli.output import CommandContext, Printer, name_list, shown_name
from bulletin.cli.parser import Argument, command
from bulletin.cli.unsent_posts import warn_before_removal
from bulletin.client.api import Board
from bulletin.client.connection import Refused
from bulletin.client.conversations import check_members
from bulletin.client.space_names import folded
from bulletin.core.board.access.permissions import rank_of
from bulletin.core.board.commands import Value
from bulletin.core.board.handlers.group_conversations import is_group_name
from bulletin.core.board.settings import MEMBER, MODERATOR, OWNER, ROLE
from bulletin.core.class_lists.groups import Choice, Group
from bulletin.core.class_lists.rows import numbered_lines
from bulletin.core.class_lists.table import SEPARATOR, ColumnUse
from bulletin.core.errors import N_, Code, Reason, Refusal
from bulletin.core.limits import NAME_BYTES_MAX
from bulletin.core.operations.directory import ClassListColumn, ClassListEntry, ClassListGroup, ClassListRead
from bulletin.core.operations.people_replies import Person
from bulletin.core.operations.replies import Webhook
from bulletin.core.operations.settings import SetSetting
from bulletin.i18n import UserError
from bulletin.runtime.option_types import FLAG, Option

PROBLEMS_SHOWN_MAX: Final = 20

KEEP_WEBHOOKS: Final = Option(
    "keep-webhooks", FLAG, N_("keep the webhooks of those who are removed or demoted")
)


class Listed(NamedTuple):
    """The people of a list, and the user names of those whom it calls teachers or assistants."""

    people: list[Person]
    staff: set[str]


def read_list_from_stdin(show: Printer) -> str:
    """Return the class list on standard input, however a spreadsheet has saved it."""
    from bulletin.cli.lists.files import read_list_file  # noqa: PLC0415 - most commands need no zipfile

    text, encoding = read_list_file("-")
    notify_of_encodings(show, {"-": encoding})
    return text


async def resolve_people(
    host: CommandContext, words: Sequence[str], *, removes: bool = False
) -> list[Person]:
    """Like `resolve_list`, for a command that has no options for tables."""
    return (await resolve_list(host, words, removes=removes)).people


async def resolve_list(
    host: CommandContext, words: Sequence[str], *, removes: bool = False, choice: TableChoice | None = None
) -> Listed:
    """Return the people whom the words name, once each. A word is a user name, a display name, or a class list.

    :param removes: whether these people will lose access, so that a table may list those who have left.
    :param choice: the command's options for a table, if it has any.
    :raises Refused: a name is nobody's.
    :raises UserError: an entry is uncertain, or several are wrong.
    """
    board = host.board
    names = (name for word in words if len(word) <= NAME_BYTES_MAX for name in (word, word.removeprefix("@")))
    people = await board.people_named(*dict.fromkeys(names))
    has_sso = (await board.about()).sso
    entries: list[ClassListEntry] = []
    groups: list[Group] = []
    for word in words:
        if word in people and has_sso:
            await _check_unclaimed(board, word)
        user = word if word in people else word.removeprefix("@")
        if user in people:
            entries.append(ClassListEntry(word, (user,)))
        else:
            only, named = choice or TableChoice()
            read = await board.preview_class_list(
                word, adding=not removes, name_columns=named, group_columns=list(only)
            )
            if read.name_columns:
                raise _name_columns_error(read.name_columns, has_option=choice is not None)
            of_table = list(map(_as_group, read.groups))
            notify_of_columns(host.show, ColumnUse(read.used, read.guessed, read.ignored), of_table)
            read = _choose_groups(host, read, of_table, choice)
            entries += _usable_entries(host, read, removes=removes)
            groups += of_table
    if choice:
        choice.check(groups)
    if problems := [entry for entry in entries if len(entry.users) != 1]:
        raise await _list_error(board, problems)
    users = dict.fromkeys(entry.users[0] for entry in entries)
    people |= await board.people_named(*(user for user in users if user not in people))
    staff = {entry.users[0] for entry in entries if entry.role}
    return Listed([people[user] for user in users if user in people], staff)


def _name_columns_error(columns: Sequence[ClassListColumn], *, has_option: bool) -> UserError:
    likely = [each for each in columns if each.likely] or columns
    template = (
        N_(
            "Nothing was changed, because it is unclear which columns hold the name: {headings}. "
            "Add this option, with only those that do: --columns {option}"
        )
        if has_option
        else N_(
            "Nothing was changed, because it is unclear which columns hold the name: {headings}. "
            "Give one name in each line, without other columns."
        )
    )
    headings = ", ".join(f"{each.heading} ({each.example})" for each in columns)
    option = ",".join(f"name={as_argument(each.heading)}" for each in likely)
    return UserError(template, headings=headings, option=option)


def _as_group(group: ClassListGroup) -> Group:
    choice = Choice.IN if group.chosen else Choice.ASK if group.unknown else Choice.OUT
    return Group(group.heading, group.value, group.rows, choice)


def _choose_groups(
    host: CommandContext, read: ClassListRead, groups: Sequence[Group], choice: TableChoice | None
) -> ClassListRead:
    """Print a class list's groups, and return it with only the chosen groups' entries."""
    review_groups(host.show, groups, choice)
    unchosen = (choice or TableChoice()).left_out(groups)
    rows = [*read.entries, *(attrs.evolve(each, status="") for each in read.left_out if each.groups)]
    entries = tuple(each for each in rows if unchosen.isdisjoint(each.groups))
    left_out = []
    for each in read.left_out:
        if not each.groups:
            left_out.append(each)
        elif group := next((groups[position] for position in each.groups if position in unchosen), None):
            left_out.append(attrs.evolve(each, status=group.label))
    return attrs.evolve(read, entries=entries, left_out=tuple(left_out))


def _usable_entries(host: CommandContext, read: ClassListRead, *, removes: bool) -> Sequence[ClassListEntry]:
    """Return the entries to act on, after naming the rows that are left out."""
    if unknown := list(dict.fromkeys(entry.status for entry in read.entries if entry.status)):
        template = N_(
            "Nothing was changed, because these statuses are unknown: {words}. "
            "Replace each with 'active' or 'inactive', or delete that column."
        )
        raise UserError(template, words=name_list(unknown))
    entries, left_out = read.entries, read.left_out
    if not left_out:
        return entries
    rows = "; ".join(f"{each.entry} ({each.status})" for each in left_out)
    if not removes:
        template = N_("Skipped because of their status or role. Any who are members stay so: {rows}")
        host.show.notice(template, rows=rows)
        return entries
    if entries:
        template = N_(
            "Nothing was changed, because the table has both active people and these others: {rows}. "
            "Keep only the rows to remove. To remove everybody, delete the status column."
        )
        raise UserError(template, rows=rows)
    return left_out


async def _check_unclaimed(board: Board, user: str) -> None:
    """Refuse a user name that is also another account's name at the identity provider."""
    if " " in user or SEPARATOR.search(user):
        return  # as a list, it would also match namesakes
    entries = await board.read_class_list(user)
    if others := [other for entry in entries for other in entry.users if other != user]:
        template = N_(
            "{name} is a user name, but also the single sign-on name of {other}. Write @{name} or @{other}."
        )
        raise UserError(template, name=user, other=others[0])


async def _list_error(board: Board, problems: list[ClassListEntry]) -> Refused | UserError:
    """Return the error for the entries of a list that choose nobody."""
    parts = {entry: entry.entry.split(", ") for entry in problems[:PROBLEMS_SHOWN_MAX]}
    known = await board.people_named(*(part for each in parts.values() for part in each))
    # In "ana,bia,zeca", bia is in doubt only because zeca is unknown.
    problems = [
        entry for entry in problems if entry.entry not in known or known[entry.entry].is_removed
    ] or problems
    first = problems[0]
    if len(problems) == 1 and first.users:
        template = N_("{row} can mean several people: {names}. Give their user names as separate arguments.")
        return UserError(template, row=first.entry, names=", ".join(sorted(first.users)))
    if len(problems) == 1:
        names = first.entry.split(", ")
        wrong = [name for name in names if name not in known or known[name].is_removed]
        if len(names) == 1 and not wrong:
            return _unconfirmed_error(known[first.entry])
        name = wrong[0] if len(wrong) == 1 else first.entry
        is_removed = name in known and known[name].is_removed
        return Refused(Refusal(Code.USER_REMOVED if is_removed else Code.NO_SUCH_USER, "membros"), name=name)
    rows = [f"{each.entry} ({', '.join(each.users)})" if each.users else each.entry for each in problems]
    template = N_(
        "Nothing was changed, because these entries are unknown or ambiguous: {rows}. "
        "Remove them, or give user names instead. A table needs a header, with a heading such as 'user'."
    )
    more = f" (+{len(rows) - PROBLEMS_SHOWN_MAX})" if len(rows) > PROBLEMS_SHOWN_MAX else ""
    return UserError(template, rows="; ".join(rows[:PROBLEMS_SHOWN_MAX]) + more)


def _unconfirmed_error(person: Person) -> UserError:
    if person.owner:
        template = N_("{name} is a bot of {owner}. Remove it from the list, and add it only if you trust it.")
        return UserError(template, name=person.name, owner=person.owner)
    template = N_(
        "The account {name} ({shown}) is not confirmed as the person in the list. "
        "Check whose it is before you give it as a separate argument."
    )
    return UserError(template, name=person.name, shown=person.display_name or person.name)


async def set_roles(
    host: CommandContext,
    channel: str,
    role: Value,
    words: Sequence[str],
    choice: TableChoice | None,
    *,
    keep_webhooks: bool = False,
) -> None:
    """Give a role to the people in a list, or with None remove theirs. If a name is wrong, nothing changes."""
    board = host.board
    if len(words) == 1 and not SEPARATOR.search(words[0]) and not (await board.about()).sso:
        await _warn_of_role_change(host, channel, role, words)
        try:
            return await _set_role(host, SetSetting(board.user, ROLE, channel, words[0], role, keep_webhooks))
        except Refused as refused:
            if refused.refusal.code is not Code.NO_SUCH_USER:  # it may be a display name
                raise
    listed = await resolve_list(host, words, removes=role is None, choice=choice)
    if not listed.people:
        raise UserError(N_("The list names nobody. Give one person in each line."))
    users = await users_to_change(host, channel, role, words, listed)
    await _warn_of_role_change(host, channel, role, users)
    # `users_to_change` can't see a private channel's roles from outside, so the board must also keep them.
    only_higher, left_out = _demotes_nobody(role, words, listed.people), []
    if only_higher and role == MEMBER and users and await _enrol_in_batches(board, channel, users):
        return None
    is_harmless = keep_webhooks or only_higher or await _revokes_nothing(board, channel, users, role)
    # The user's own change comes last, because it may end their permission for the others.
    for user in sorted(users, key=lambda user: user == board.user):
        change = SetSetting(board.user, ROLE, channel, user, role, keep_webhooks, only_higher)
        try:
            await (board.ask(change) if is_harmless else _set_role(host, change))
        except Refused as refused:
            if refused.refusal.reason is not Reason.UNREACHABLE:
                raise
            left_out.append(user)
    return check_nobody_left_out(left_out)


async def _enrol_in_batches(board: Board, channel: str, users: Sequence[str]) -> bool:
    """Add members in batches, and return whether that was possible.

    The board refuses batches for a group conversation, and for a channel in a space.
    """
    try:
        added = await board.set_roles(channel, dict.fromkeys(users, MEMBER))
    except Refused as refused:
        if refused.refusal.reason is not Reason.NOT_A_SPACE:
            raise
        return False
    check_nobody_left_out(added.left_out)
    return True


async def _revokes_nothing(board: Board, channel: str, users: Sequence[str], role: Value) -> bool:
    """Ask once for a whole list, which usually spares two requests for each person."""
    try:
        return not await board.webhooks_revoked_by_removal(channel, *users, role=str(role) if role else None)
    except Refused:  # Some of the changes may still be permitted.
        return False


async def _set_role(host: CommandContext, change: SetSetting) -> None:
    """Change one role, and name the webhooks that this revokes."""
    keeps = change.keeps_webhooks or change.only_higher
    webhooks = [] if keeps else await lost_webhooks(host.board, change.channel, [change.which], change.value)
    await host.board.ask(change)
    report_revoked(host.show, webhooks)


async def lost_webhooks(board: Board, channel: str, users: Sequence[str], role: Value) -> list[Webhook]:
    """Return the webhooks that a new role, or None, would revoke. A single name may be spelled as typed."""
    if role == OWNER or not users:
        return []
    try:
        person = await board.person(users[0]) if len(users) == 1 else None
        names = [person.name] if person else users
        return await board.webhooks_revoked_by_removal(channel, *names, role=str(role) if role else None)
    except Refused as refused:
        if refused.refusal.retry_after is not None:
            raise
        return []  # The user only leaves, or the change is refused too, and says why.


def report_revoked(show: Printer, webhooks: Sequence[Webhook], *, dry_run: bool = False) -> None:
    """Name the webhooks that a change has revoked, or would revoke."""
    message = (
        N_("This would revoke the webhook {name} in {channel}, which {creator} created.")
        if dry_run
        else N_("Revoked the webhook {name} in {channel}, which {creator} created.")
    )
    for hook in webhooks:
        show.notice(message, name=hook.name, channel=hook.channel, creator=hook.creator)


def _demotes_nobody(role: Value, words: Sequence[str], people: Sequence[Person]) -> bool:
    """Return whether people keep their higher roles, because a class list usually includes the teacher.

    That holds for any list, even a header with one row, and for several names that are added as members.
    """
    is_list = len(people) > len(words) or any(len(list(numbered_lines(word))) > 1 for word in words)
    return role is not None and (is_list or (role == MEMBER and len(people) > 1))


async def users_to_change(
    host: CommandContext, channel: str, role: Value, words: Sequence[str], listed: Listed
) -> list[str]:
    """Return which of the people in ``words`` need the change, and print what the list doesn't show."""
    users = [each.name for each in listed.people]
    if role is None:
        return users
    check_members(listed.people)
    if not _demotes_nobody(role, words, listed.people):
        return users
    roles = await _visible_roles(host.board, channel)
    changing = [user for user in users if rank_of(roles.get(user)) < rank_of(role)]
    removed = await _removed_earlier(host.board, channel) if changing else ()
    for message, names in (
        (
            N_("These people were removed earlier, and will return: {names}"),
            [user for user in changing if user in removed and user not in roles],
        ),
        (
            N_(
                "The list calls these people teachers or assistants, but they become ordinary members: {names}. "
                "You can change their roles afterwards."
            ),
            [user for user in changing if user in listed.staff and role == MEMBER],
        ),
    ):
        if names:
            host.show.notice(message, names=name_list(names, len(names)))
    if higher := [user for user in users if rank_of(roles.get(user)) > rank_of(role)]:
        message = N_("These keep their higher role: {users}. To demote somebody, give only that name.")
        host.show.notice(message, users=name_list(higher, len(higher)))
    return changing


async def _removed_earlier(board: Board, channel: str) -> set[str]:
    """Return who was removed from a space. Other channels don't remember that."""
    return set((await board.space_members(channel)).removed) if await board.spaces([channel]) else set()


async def _warn_of_role_change(host: CommandContext, channel: str, role: Value, typed: Sequence[str]) -> None:
    """Warn of the user's scheduled posts if they leave, and of a class that loses its last teacher."""
    if role is None:
        await warn_before_removal(host, channel, typed)
    if role not in (None, MEMBER):
        return
    try:
        roles = await _visible_roles(host.board, channel)
    except Refused:  # A warning must not prevent a removal. If the change is refused too, that says why.
        return
    exact, inexact = roles.keys() & typed, {folded(name) for name in typed if name not in roles}
    staff = (user for user in roles if roles[user] != MEMBER)
    leaving = [user for user in staff if user in exact or folded(user) in inexact]
    await warn_before_leaving_staff(host.show, host.board, channel, leaving)


def check_nobody_left_out(names: Sequence[str]) -> None:
    """Raise an error that names the people whom a block kept from being added, without mentioning it."""
    if names:
        template = N_("Everybody was added except {names}. Ask an administrator to add them.")
        raise UserError(template, names=name_list(names, len(names)))


async def _visible_roles(board: Board, channel: str) -> Mapping[str, str]:
    try:
        return dict((await board.settings(channel))[ROLE])
    except Refused as refused:
        if refused.refusal.code is not Code.FORBIDDEN:
            raise
    # Administrators can manage a private channel without reading it. Only a space shows them its roster.
    space = board.spelled(channel)
    return (await board.space_members(space)).roles if await board.spaces([space]) else {}


@asynccontextmanager
async def reporting_demoted_bots(host: CommandContext, channel: str, role: Value) -> AsyncIterator[None]:
    """Around a command that gives people a role, name the bots that the board demotes with them."""
    before = await _visible_roles(host.board, channel) if role in (MEMBER, MODERATOR) else {}
    yield
    after = await _visible_roles(host.board, channel) if before else {}
    demoted = [user for user in after if rank_of(after[user]) < rank_of(before.get(user))]
    staff = [user for user in before if before[user] != MEMBER] if demoted else []
    bots = [name for name, each in (await host.board.people_named(*staff)).items() if each.owner in demoted]
    if lowered := [name for name in bots if name in demoted]:
        host.show.notice(N_("Their bots were demoted too: {users}"), users=name_list(lowered))


async def open_group(host: CommandContext, words: Sequence[str]) -> str:
    """Return the channel of the user's group conversation with the people in a list."""
    return await host.board.group(*(person.name for person in await resolve_people(host, words)))


@command(
    "group",
    N_(
        "Prints the channel of your conversation with these people, for post and read. The same people get the "
        "same channel again. Everybody needs a password. Without USER, lists your group conversations."
    ),
    Argument(N_("USER"), "words", optional=True, many=True),
    options=(
        Option(
            "leave", FLAG, N_("leave the conversation for good; USER may also be its channel"), needs="words"
        ),
    ),
    needs_user=True,
)
async def group(host: CommandContext, words: tuple[str, ...], *, leave: bool) -> None:
    """Print the channel of a group conversation, or leave it. Without names, list the user's groups."""
    if leave:
        await leave_group(host, channel := await _find_group(host, words))
        host.show.say(N_("You have left the group conversation, and can no longer read it."))
        host.show.record(channel=channel)
    elif words:
        channel = await open_group(host, words)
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


async def leave_group(host: CommandContext, channel: str) -> None:
    await warn_before_removal(host, channel, [host.board.user])
    await host.board.leave(channel)


async def _find_group(host: CommandContext, words: Sequence[str]) -> str:
    """Return the user's existing group conversation that has this channel, or these other members."""
    groups = await host.board.groups()
    if len(words) == 1 and words[0] in groups:
        return words[0]
    if len(words) == 1 and is_group_name(words[0]):
        raise UserError(N_("You are not in the group conversation {channel}."), channel=words[0])
    wanted = {host.board.user, *(person.name for person in await resolve_people(host, words))}
    match [channel for channel, members in groups.items() if set(members) == wanted]:
        case [channel]:
            return channel
        case []:
            raise UserError(N_("You have no group conversation with exactly these people."))
        case several:
            message = N_("These people have several group conversations. Name one of them: {channels}")
            raise UserError(message, channels=", ".join(several))
