"""The subcommands of ``space`` that list spaces, and create and manage one."""

from collections.abc import Mapping, Sequence
from typing import Any

from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.guests import link_fields, say_what_link_opens
from bulletin.cli.last_teacher import warn_before_leaving_staff, warn_before_revocation
from bulletin.cli.lists.groups import TableChoice
from bulletin.cli.members import (
    Listed,
    check_nobody_left_out,
    lost_webhooks,
    read_list_from_stdin,
    report_revoked,
    reporting_demoted_bots,
    resolve_list,
    users_to_change,
)
from bulletin.cli.moderation import disclose_receipts
from bulletin.cli.output import format_time, name_list, shown_name, warn_of_early_expiry
from bulletin.cli.spaces.defaults import default_channels
from bulletin.cli.spaces.sync import Sync
from bulletin.cli.spaces.sync_plan import Removal
from bulletin.cli.unsent_posts import warn_before_removal
from bulletin.client.space_names import fetch_space_names
from bulletin.core.board.settings import ADMINISTRATOR, MEMBER, ROLE
from bulletin.core.errors import N_
from bulletin.core.operations.english import VALUES
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls
from bulletin.system import SYSTEM


def command(client: CommandRunner, *words: str) -> str:
    """Return a subcommand's command line, ready to be pasted into a shell."""
    return " ".join((client.options.runnable_command, *map(SYSTEM.quote, words)))


async def list_spaces(client: CommandRunner, **options: bool) -> None:
    show, spaces = client.show, await client.board.spaces(everything=options["all"])
    for each in spaces:
        details = [show.language.count("{number} member", "{number} members", each.member_count)]
        if each.archived:
            details.append(show.translate(N_("archived")))
        show.result(
            [f"{shown_name(each.title or each.name)}: {', '.join(details)}"],
            space=each.name,
            title=each.title or each.name,
            channels=each.channels,
            members=each.member_count,
            role=each.role or None,
            archived=each.archived,
        )
    if not spaces:
        show.notice(N_("You are in no space."))


def _show_people(client: CommandRunner, template: str, users: Sequence[str]) -> None:
    if users:
        client.show.say(template, users=name_list(users, len(users)))


async def show_space(client: CommandRunner, space: str) -> None:
    board, show = client.board, client.show
    roster, names = await board.space_members(space), await fetch_space_names(board)
    for found in await board.spaces([space]):
        names.add(found)
        show.say(
            N_("Channels: {channels}"),
            channels=name_list([*map(names.label, found.channels)], len(found.channels)),
        )
        if found.archived:
            show.say(N_("Archived: nobody can write."))
        _show_people(client, N_("Owners: {users}"), roster.owners)
        _show_people(client, N_("Moderators: {users}"), roster.moderators)
        _show_people(client, N_("Members: {users}"), roster.members)
        show.record(
            space=space,
            channels=found.channels,
            archived=found.archived,
            roles={user: VALUES[ROLE][role] for user, role in roster.roles.items()},
        )


async def create(client: CommandRunner, name: str) -> None:
    await client.board.create_space(name, default_channels(client.show.language))
    await show_space(client, name)
    message = N_("To get a link that joins it, run: {command}")
    client.show.notice(message, command=command(client, "link", name))


def _with_stdin(client: CommandRunner, words: Sequence[str]) -> Sequence[str]:
    return [read_list_from_stdin(client.show) + "\n"] if words == ("-",) else words


async def _people(
    client: CommandRunner,
    words: Sequence[str],
    *,
    removes: bool,
    only: Mapping[str, set[str]] | None = None,
    columns: Sequence[str] | None = None,
) -> Listed:
    listed = await resolve_list(client, words, removes=removes, choice=TableChoice(only or {}, columns or ()))
    if not listed.people:
        raise UserError(N_("The list names nobody. Give one person in each line."))
    return listed


def _show_dry_run(client: CommandRunner, users: Sequence[str], **fields: object) -> None:
    message = N_("People whom this would affect ({number}): {users}")
    client.show.say(message, number=len(users), users=name_list(users, len(users)) or "-")
    client.show.record(type="plan", users=users, **fields)
    client.show.say(N_("Nothing was changed."))


async def set_roles(
    role: str | None,
    client: CommandRunner,
    space: str,
    words: Sequence[str],
    *,
    dry_run: bool,
    keep_webhooks: bool = False,
    **choice: Any,
) -> None:
    board, show, words = client.board, client.show, _with_stdin(client, words)
    listed = await _people(client, words, removes=role is None, **choice)
    users = await users_to_change(client, space, role, words, listed)
    if role is None:
        await warn_before_removal(client, space, users)
    if role in (None, MEMBER):
        await warn_before_leaving_staff(show, board, space, users)
    webhooks = [] if keep_webhooks else await lost_webhooks(board, space, users, role)
    if dry_run:
        current = (await board.space_members(space)).roles
        changing = [user for user in users if current.get(user) != role]
        report_revoked(show, webhooks, dry_run=True)
        _show_dry_run(client, changing, space=space, role=role and VALUES[ROLE][role])
        return
    async with reporting_demoted_bots(client, space, role):
        result = await board.set_roles(space, dict.fromkeys(users, role), keep_webhooks=keep_webhooks)
    report_revoked(show, webhooks)
    show.say(N_("Changes to the roster: {number}"), number=result.changed)
    show.record(space=space, changed=result.changed, left_out=result.left_out)
    check_nobody_left_out(result.left_out)
    if result.changed and role is None and board.user not in users and await board.links(space):
        message = N_("They could still use a link with another account. To replace the links, run: {command}")
        show.notice(message, command=command(client, "link", "--replace", space))


async def create_link(client: CommandRunner, space: str, *, days: int | None, replace: bool) -> None:
    show, link = client.show, await client.board.create_join_link(space, days=days, replace=replace)
    show.result([escape_controls(link.address)], id=link.id, link=link.address, **link_fields(link.guests))
    if link.address.startswith("/"):
        show.notice(N_("The URL of the web UI is not set. Put it before this link."))
    elif SYSTEM.runs_servers:  # only there is the QR library installed
        from bulletin.roles.supervisor.banner import qr_code  # noqa: PLC0415

        if code := qr_code(link.address):
            show.line(code)
    warn_of_early_expiry(show, link.days_behind)
    checked = await client.board.check_link(link.key)
    time, provider = format_time(checked.expires), (await client.board.about()).sso
    if checked.creates_accounts or provider:
        say_what_link_opens(show, link.guests, (await fetch_space_names(client.board)).label)
    if checked.creates_accounts:
        show.notice(N_("Anybody who has this link can join until {time}."), time=time)
    elif provider:
        message = N_(
            "People who have an account, or whom the board admits through {provider}, can join until {time}. "
            "For anybody else, ask an administrator."
        )
        show.notice(message, provider=escape_controls(provider), time=time)
    else:
        message = N_(
            "People who have an account can join until {time}. For new accounts, ask an administrator."
        )
        show.notice(message, time=time)


async def list_links(client: CommandRunner, space: str) -> None:
    show, links = client.show, await client.board.links(space)
    for link in links:
        message = N_("{id}, by {user}, until {time}. Uses: {number}")
        show.say(
            message, id=link.id, user=link.creator or "-", time=format_time(link.expires), number=link.uses
        )
        show.record(id=link.id, creator=link.creator or None, expires=link.expires, uses=link.uses)
    if not links:
        show.notice(N_("There are no links."))
    elif any(link.creates_accounts for link in links):
        say_what_link_opens(show, links[0].guests, (await fetch_space_names(client.board)).label)


async def revoke(client: CommandRunner, space: str, link: str) -> None:
    link = link.strip().lower()
    await client.board.revoke_link(link, space)
    client.show.result([client.show.translate(N_("The link was revoked."))], revoked=link)


async def join(client: CommandRunner, link: str) -> None:
    joined = await client.board.join_space(link)
    names = await fetch_space_names(client.board)
    channels = name_list([*map(names.label, joined.channels)], len(joined.channels))
    client.show.say(N_("You are a member of: {channels}"), channels=channels)
    client.show.record(space=joined.space, channels=joined.channels)
    await disclose_receipts(client, joined.channels)


async def add_channel(
    client: CommandRunner, space: str, title: str, *, announcements: bool, threads: bool
) -> None:
    channel = await client.board.add_space_channel(
        space, title, "announcements" if announcements else "threads" if threads else "chat"
    )
    names = await fetch_space_names(client.board)
    client.show.say(N_("Channel {channel} created."), channel=names.label(channel))
    client.show.record(space=space, channel=channel)


async def move_in(
    client: CommandRunner, space: str, channel: str, *, yes: bool, dry_run: bool, keep_webhooks: bool
) -> None:
    effect = await client.board.check_move(channel, space)
    _show_people(client, N_("These will gain access, also to the earlier posts: {users}"), effect.gain)
    _show_people(client, N_("These will lose access: {users}"), effect.lose)
    _show_people(client, N_("These will be muted in the whole space: {users}"), effect.muted)
    webhooks = () if keep_webhooks else effect.webhooks
    report_revoked(client.show, webhooks, dry_run=True)
    client.show.record(type="plan", gain=effect.gain, lose=effect.lose, muted=effect.muted)
    if dry_run:
        client.show.say(N_("Nothing was changed."))
        return
    if not yes:
        await client.confirm(N_("Move {channel} into {space}? [y/N]"), channel=channel, space=space)
    await client.board.move_channel(channel, space, keep_webhooks=keep_webhooks)
    report_revoked(client.show, webhooks)
    await show_space(client, space)


async def move_out(client: CommandRunner, channel: str) -> None:
    await client.board.move_channel(channel, None)
    name = client.board.spelled(channel)
    client.show.say(N_("{name} is in no space now, and has its own roster."), name=name)
    client.show.record(channel=name, space=None)


async def rename(client: CommandRunner, space: str, title: str) -> None:
    await client.board.rename_space(space, title)
    await show_space(client, space)


async def allow_invites(
    client: CommandRunner, words: Sequence[str], *, allowed: bool, dry_run: bool, **choice: Any
) -> None:
    people, _ = await _people(client, _with_stdin(client, words), removes=not allowed, **choice)
    if not allowed and (await client.board.settings(mine=True))[ADMINISTRATOR]:
        leaving = [each.name for each in people if each.may_invite and not each.is_administrator]
        await warn_before_revocation(client.show, client.board, leaving)
    if dry_run:
        changing = [each.name for each in people if each.may_invite != allowed]
        _show_dry_run(client, changing, may_invite=allowed)
        return
    for person in people:
        await client.board.allow_inviting(person.name, allowed=allowed)
        message = (
            N_("{user} may invite new people.") if allowed else N_("{user} may no longer invite new people.")
        )
        client.show.say(message, user=person.name)
        client.show.record(user=person.name, may_invite=allowed)


async def sync(
    client: CommandRunner,
    file: str,
    *,
    adopt: bool,
    reset: bool,
    remove_missing: bool,
    remove_left: bool,
    **flags: Any,
) -> int:
    removal = Removal.MISSING if remove_missing else Removal.LEFT if remove_left else Removal.NOBODY
    words = flags.pop("map")
    job = Sync(
        client,
        adopts=adopt,
        resets=reset,
        removal=removal,
        appoints_teachers=flags.pop("teachers"),
        keeps_webhooks=flags.pop("keep_webhooks"),
    )
    return await job.run(file, words=words, **flags)
