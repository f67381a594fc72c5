"""The commands that list users and channels, and create and change channels."""

from collections.abc import Mapping
from functools import partial

from bulletin.cli import (
    members,
    moderation,
)
from bulletin.cli.arguments import CHANNEL, LOCAL
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.consequences import Question
from bulletin.cli.lists.groups import TableChoice
from bulletin.cli.lists.options import NAME_COLUMNS, ONLY
from bulletin.cli.members import read_list_from_stdin
from bulletin.cli.parser import YES, Argument, command
from bulletin.cli.post_warnings import warn_if_archived
from bulletin.cli.posting import _shows_warnings
from bulletin.cli.spaces import trash
from bulletin.client.connection import Refused
from bulletin.core.board.settings import ANNOUNCEMENTS, PRIVATE, REMOVED, THREADED
from bulletin.core.errors import N_, Code
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import FLAG, Option


@command(
    "users",
    "",
    options=(LOCAL,),
    too_many_arguments=N_("this command only lists the users. To manage them, use: {admin}"),
)
async def users(client: CommandRunner, *, local: bool) -> None:
    for user in await client.board.users(local=local):
        client.show.result([escape_controls(user)], user=user)


@command("channels", "", options=(LOCAL,), lists_channels=True)
async def channels(client: CommandRunner, *, local: bool) -> None:
    # Scripts read each line as a channel's name, and get every name that the board lists for the user.
    is_terminal = client.show.console.out.isatty()
    names = await client.board.channels(local=local, mine=is_terminal and not client.show.json)
    groups, spaces = await client.board.groups(local=local), client.show.spaces
    for channel in names:
        line = (
            members.channel_label(spaces.label(channel), groups) if is_terminal else escape_controls(channel)
        )
        details: dict[str, object] = {"members": groups[channel]} if channel in groups else {}
        if place := spaces.channels.get(channel):
            details |= {"space": place.space, "title": place.title}
        client.show.result([line], channel=channel, **details)


@command(
    "create",
    "",
    CHANNEL,
    options=(
        Option("private", FLAG, N_("only members can read and write")),
        Option(
            "announcements", FLAG, N_("only owners, moderators and webhooks can post; everybody can react")
        ),
        Option("threads", FLAG, N_("show only the first post of each thread, for questions or incidents")),
    ),
)
async def create(client: CommandRunner, channel: str, **kind: bool) -> None:
    is_new = await client.board.create(channel, **kind)
    if not is_new and any(kind.values()):
        await _require_kind(client, channel, kind)
    name = client.board.spelled(channel)
    message = N_("Channel {channel} created.") if is_new else N_("Channel {channel} already exists.")
    client.show.say(message, channel=escape_controls(name))
    client.show.record(channel=name, existente=not is_new)
    if not is_new and _shows_warnings(client):
        await warn_if_archived(client.board, client.show, channel)


async def _require_kind(client: CommandRunner, channel: str, kind: Mapping[str, bool]) -> None:
    """Fail if an existing channel is not of the kind that was asked for, so that nobody posts secrets in it."""
    settings = await client.board.settings(channel)
    setting_by_option = {"private": PRIVATE, "announcements": ANNOUNCEMENTS, "threads": THREADED}
    if any(kind[option] and not settings.get(setting) for option, setting in setting_by_option.items()):
        raise UserError(
            N_("{channel} already exists as another kind of channel. Choose another name."), channel=channel
        )


async def _delete(client: CommandRunner, channel: str, *, yes: bool) -> None:
    client.show.notice(N_("This permanently deletes {channel} and all its posts."), channel=channel)
    if not yes:
        if client.link.caller.token:  # Deleting a space's first channel deletes the space.
            trash.warn_of_trashed_channels(client, await client.board.trashed(), [channel])
            is_space = await client.board.spaces([channel])
            words = ("space", "trash", channel) if is_space else ("channel", channel, "trash")
            trash.offer_trash(client, *words)
        await client.confirm(N_("Continue? [y/N]"))
    await client.board.set(REMOVED, True, channel=channel)
    client.show.say(N_("{channel} was deleted."), channel=channel)
    client.show.record(channel=channel, removido=True)


async def _confirm(client: CommandRunner, question: Question, *, yes: bool) -> None:
    if question.drops_guests:
        client.show.notice(N_("To keep one of them, use --keep-guest with their name."))
    if not yes and (question.stops_scripts or client.can_ask):
        await client.confirm(N_("Continue? [y/N]"))


@command(
    "channel",
    N_(
        "Shows a channel's topic, members and permissions. With one of these commands, applies that change first."
    ),
    CHANNEL,
    Argument(N_("COMMAND"), "words", optional=True, many=True),
    options=(YES, ONLY, NAME_COLUMNS, members.KEEP_WEBHOOKS, moderation.KEEP_GUEST, moderation.DELETE_RECENT),
    actions=moderation.CHANNEL_ACTIONS,
)
async def channel(
    client: CommandRunner,
    channel: str,
    words: tuple[str, ...],
    *,
    yes: bool,
    only: Mapping[str, set[str]] | None,
    columns: list[str] | None,
    keep_webhooks: bool,
    keep_guest: tuple[str, ...] | None,
    delete_recent: bool,
) -> None:
    change, values, users = moderation.parse_subcommand(words, client.options) if words else ("", {}, [])
    if users == ["-"] and not values:
        users = [read_list_from_stdin(client.show) + "\n"]
    if change == "private":
        users = list(keep_guest or ())
    author = await moderation.author_to_delete(client, change, users) if delete_recent else ""
    if change in {"trash", "delete"}:
        await (trash.trash_channel if change == "trash" else _delete)(client, channel, yes=yes)
        return
    if change:
        choice = TableChoice(only or {}, columns or ())
        confirm = partial(_confirm, client, yes=yes)
        await moderation.apply_subcommand(
            client, channel, change, values, users, choice, confirm=confirm, keep_webhooks=keep_webhooks
        )
        if author:
            await moderation.delete_recent(client, author)
    try:
        settings = await client.board.settings(channel)
    except Refused as refused:
        if not words or refused.refusal.code not in {Code.FORBIDDEN, Code.NO_SUCH_CHANNEL}:
            raise
        # An administrator has changed a private channel from outside, or a member has left it.
        # A group conversation is deleted when its last member leaves.
        client.show.say(N_("{channel} was changed. Only its members can see its settings."), channel=channel)
        client.show.record(channel=channel)
        return
    name, now = client.board.spelled(channel), client.now().wall
    lines = moderation.describe_channel(client.show.language, name, settings, now)
    client.show.result(lines, channel=name, **settings)
