"""The commands that list users and channels, and create and change channels."""

from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any, Final

from bulletin.cli import members, moderation
from bulletin.cli.arguments import CHANNEL, LOCAL, REPEATED_TEXT
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.consequences import Question
from bulletin.cli.lists.groups import TableChoice
from bulletin.cli.lists.options import NAME_COLUMNS, ONLY
from bulletin.cli.members import KEEP_WEBHOOKS, read_list_from_stdin
from bulletin.cli.moderation import DELETE_RECENT
from bulletin.cli.parser import YES, Argument, Command, command, run_subcommand, subcommand
from bulletin.cli.post_warnings import warn_if_archived
from bulletin.cli.posting import _shows_warnings
from bulletin.cli.signs_of_use import name_with_title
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
        elif title := spaces.titles.get(channel):
            details["title"] = title
            line = name_with_title(client.show, channel, title) if is_terminal else line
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


async def _change(
    change: str,
    client: CommandRunner,
    channel: str,
    *,
    users: Sequence[str] = (),
    yes: bool = False,
    only: Mapping[str, set[str]] | None = None,
    columns: list[str] | None = None,
    keep_webhooks: bool = False,
    keep_guest: Sequence[str] | None = None,
    delete_recent: bool = False,
    **values: Any,
) -> None:
    if users == ("-",):
        users = [read_list_from_stdin(client.show) + "\n"]
    users = [values["USER"]] if "USER" in values else keep_guest or users
    if "TEXT" in values:
        values["TEXT"] = " ".join(values["TEXT"])
    author = await moderation.author_to_delete(client, change, users) if delete_recent else ""
    choice, confirm = TableChoice(only or {}, columns or ()), partial(_confirm, client, yes=yes)
    await moderation.apply_subcommand(
        client, channel, change, values, users, choice, confirm=confirm, keep_webhooks=keep_webhooks
    )
    if author:
        await moderation.delete_recent(client, author)
    await _show(client, channel, was_changed=True)


async def _show(client: CommandRunner, channel: str, *, was_changed: bool = False) -> None:
    try:
        settings = await client.board.settings(channel)
    except Refused as refused:
        if not was_changed or refused.refusal.code not in {Code.FORBIDDEN, Code.NO_SUCH_CHANNEL}:
            raise
        # An administrator has changed a private channel from outside, or a member has left it.
        # A group conversation is deleted when its last member leaves.
        client.show.say(N_("{channel} was changed. Only its members can see its settings."), channel=channel)
        client.show.record(channel=channel)
        return
    name, now = client.board.spelled(channel), client.now().wall
    board_settings = await client.board.settings(mine=True)
    lines = moderation.describe_channel(client.show.language, name, settings, board_settings, now)
    client.show.result(lines, channel=name, **settings)


_USER: Final = Argument(N_("USER"), "USER")
_USERS: Final = Argument(N_("USER"), "users", many=True)
_TEXT: Final = Argument(N_("TEXT"), "TEXT", many=True)
_NUMBER: Final = Argument(N_("NUMBER"), "NUMBER")
_ROLE_OPTIONS: Final = ONLY, NAME_COLUMNS, KEEP_WEBHOOKS
_KEEP_GUEST: Final = Option(
    "keep-guest", REPEATED_TEXT, N_("a guest who stays in the channel; repeat it for more"), yields=True
)


def _declare(name: str, summary: str, *parameters: Argument | Option, run: Any = None) -> Command:
    """Declare a subcommand of ``channel``, with its arguments and options. By default, it changes a setting."""
    arguments = (each for each in parameters if isinstance(each, Argument))
    options = tuple(each for each in parameters if isinstance(each, Option))
    run = run or partial(_change, name)
    return subcommand(name, run, summary, *arguments, options=options, ignores=(YES, *_ROLE_OPTIONS))


SUBCOMMANDS: Final = (
    _declare("show", N_("show the channel's topic, members and permissions"), run=_show),
    _declare("topic", N_("set the channel's topic; '' removes it"), _TEXT),
    _declare("title", N_("set the channel's display name; '' removes it"), _TEXT),
    _declare("archive", N_("make the channel read-only")),
    _declare("unarchive", N_("make the channel writable again")),
    _declare(
        "trash", N_("move the channel to the trash, where it stays for 30 days"), YES, run=trash.trash_channel
    ),
    _declare("delete", N_("permanently delete the channel with all its posts"), YES, run=_delete),
    _declare("private", N_("only members can read and write"), YES, _KEEP_GUEST),
    _declare("public", N_("everybody can read and write"), YES),
    _declare("announcements", N_("only owners, moderators and webhooks can post; everybody can react")),
    _declare("threads", N_("show only the first post of each thread, for questions or incidents")),
    _declare("discussion", N_("an ordinary channel again, neither for announcements nor threaded")),
    _declare(
        "mention-all", N_("choose who may use @all: everybody or moderators"), Argument(N_("WHO"), "WHO")
    ),
    _declare("member", N_("add users as members"), _USERS, *_ROLE_OPTIONS),
    _declare(
        "moderator",
        N_("make a user a moderator, who can delete posts, mute users and set the topic"),
        _USERS,
        *_ROLE_OPTIONS,
    ),
    _declare(
        "owner", N_("make a user an owner, who can also manage members and roles"), _USERS, ONLY, NAME_COLUMNS
    ),
    _declare("remove", N_("remove a user's membership or role"), _USERS, *_ROLE_OPTIONS, DELETE_RECENT),
    _declare(
        "mute",
        N_("mute a user for a time, such as 10m, 2h or 1d"),
        _USER,
        Argument(N_("TIME"), "TIME"),
        DELETE_RECENT,
    ),
    _declare("ban", N_("ban a user from posting"), _USER, DELETE_RECENT),
    _declare("unmute", N_("let a muted or banned user post again"), _USER),
    _declare("unban", N_("let a muted or banned user post again"), _USER),
    _declare(
        "keep-days", N_("permanently delete posts after this many days; 0 keeps all posts"), _NUMBER, YES
    ),
    _declare(
        "keep-posts",
        N_("keep only this many of the newest posts, and permanently delete the rest; 0 keeps all posts"),
        _NUMBER,
        YES,
    ),
)

command(
    "channel",
    N_(
        "Shows a channel's topic, members and permissions. With one of these commands, applies that change first."
    ),
    CHANNEL,
    children=SUBCOMMANDS,
)(run_subcommand)
