"""Changes and describes a channel's settings, for the ``channel`` command and for the chat."""

import re
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any, Final, cast, get_args

from bulletin.cli.consequences import ASKING_SUBCOMMANDS, Question, question_for
from bulletin.cli.lists.groups import TableChoice
from bulletin.cli.members import reporting_demoted_bots, resolve_people, set_roles
from bulletin.cli.output import CommandContext, Printer, format_time, shown_name
from bulletin.cli.unsent_posts import warn_before_closing
from bulletin.client.api import Board
from bulletin.client.connection import NoAnswer, Refused
from bulletin.client.conversations import ChannelKind
from bulletin.client.space_names import title_with_space
from bulletin.core.board.commands import Value
from bulletin.core.board.handlers.periods import PeriodKind, days_kept
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ALL_MAY_MENTION_ALL,
    ANNOUNCEMENTS,
    ARCHIVED,
    GROUP,
    KEEP_DAYS,
    KEEP_POSTS,
    MEMBER,
    MODERATOR,
    MUTED,
    OWNER,
    PRIVATE,
    RECEIPTS_FROM,
    ROLE,
    THREADED,
    TITLE,
    TOPIC,
)
from bulletin.core.errors import N_
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations.periods import periods_in
from bulletin.i18n import Language, UserError
from bulletin.runtime.errors import UsageError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import FLAG, Option, integer
from bulletin.transport.endpoints import quote_input

DELETE_RECENT: Final = Option(
    "delete-recent",
    FLAG,
    N_(
        "when an administrator mutes or removes a user: delete their posts of the last 24 hours, in all channels"
    ),
)

RECEIPTS_NOTICE: Final = N_("The owners and moderators of {channel} can see how far each member has read it.")

BAN_SECONDS: Final = 10**10
"""The duration of a ban, which is the longest mute that the board accepts."""

_FIXED_VALUES: Final[dict[str, tuple[str, Value]]] = {
    "archive": (ARCHIVED, True),
    "unarchive": (ARCHIVED, None),
    "private": (PRIVATE, True),
    "public": (PRIVATE, None),
    "member": (ROLE, MEMBER),
    "moderator": (ROLE, MODERATOR),
    "owner": (ROLE, OWNER),
    "remove": (ROLE, None),
    "ban": (MUTED, BAN_SECONDS),
    "unmute": (MUTED, None),
    "unban": (MUTED, None),
}
"""The setting and the value of each subcommand that takes no value from the user."""

_MAY_MENTION_ALL: Final = {"everybody": True, "todos": True, "moderators": None, "moderadores": None}

_SECONDS_PER_UNIT: Final = {"s": 1, "m": 60, "min": 60, "h": 3600, "d": 86_400}


async def apply_subcommand(
    host: CommandContext,
    channel: str,
    change: str,
    values: Mapping[str, str],
    users: Sequence[str],
    choice: TableChoice | None = None,
    *,
    confirm: Callable[[Question], Awaitable[None]],
    keep_webhooks: bool = False,
) -> None:
    """Apply a subcommand of ``channel``.

    :param values: its arguments, by placeholder.
    :param users: those whom it applies to. For ``private``, the guests who stay.
    :param confirm: is called if there is something to ask, and raises unless the user agrees.
    """
    board = host.board
    if change in get_args(ChannelKind):
        await board.set_channel_kind(channel, cast("ChannelKind", change))
        return
    setting, value = setting_for(change, values)
    if setting == ARCHIVED and value:
        await warn_before_closing(host, channel)
    if setting == ROLE:
        async with reporting_demoted_bots(host, channel, value):
            await set_roles(host, channel, value, users, choice, keep_webhooks=keep_webhooks)
    elif change in ASKING_SUBCOMMANDS:
        kept = [person.name for person in await resolve_people(host, users)] if users else []
        question = await question_for(host, channel, setting, value, kept)
        for line in question.lines:
            host.show.print_notice(line)
        if question.lines:
            await confirm(question)
        await board.set(setting, value, channel=channel, keep_guests=kept)
    else:
        await board.set(setting, value, channel=channel, which=users[0] if users else "")
    if setting not in (KEEP_DAYS, KEEP_POSTS):
        return
    if await board.spaces([board.spelled(channel)]):
        message = N_(
            "This covers only the first channel of the space {space}. For all, use 'space {change}'."
        )
        host.show.notice(message, space=board.spelled(channel), change=change)


async def author_to_delete(host: CommandContext, change: str, users: Sequence[str]) -> str:
    """Return whose posts `DELETE_RECENT` deletes. Call it before the subcommand, so that a refusal changes nothing."""
    if change == "remove":  # which also takes lists and display names
        users = [person.name for person in await resolve_people(host, users, removes=True)]
    if len(users) != 1:
        raise UsageError(N_("--delete-recent works only when you mute, ban or remove one user"))
    if not (await host.board.settings(mine=True))[ADMINISTRATOR]:
        raise UserError(N_("Nothing was changed, because only administrators can use --delete-recent."))
    return users[0]


async def delete_recent(host: CommandContext, user: str) -> None:
    count = await host.board.delete_recent(user)
    report_deleted(host.show, host.board.spelled(user), count)


def report_deleted(show: Printer, user: str, count: int) -> None:
    """Print how many of a user's recent posts were deleted."""
    show.say(N_("Posts by {user} of the last 24 hours that were deleted: {number}"), user=user, number=count)
    show.record(type="deleted", user=user, deleted=count)


def setting_for(change: str, values: Mapping[str, str]) -> tuple[str, Value]:
    """Return the setting that a subcommand changes, and its new value; see :mod:`bulletin.core.board.settings`.

    :param values: the subcommand's arguments, by placeholder.
    """
    if change in _FIXED_VALUES:
        return _FIXED_VALUES[change]
    if change == "mute":
        return MUTED, parse_duration(values["TIME"])
    if change == "mention-all":
        if (who := values["WHO"].strip().lower()) not in _MAY_MENTION_ALL:
            raise UsageError(
                N_("{given} is not a choice. Type everybody or moderators"), given=quote_input(who)
            )
        return ALL_MAY_MENTION_ALL, _MAY_MENTION_ALL[who]
    if change in {"topic", "title"}:
        return TOPIC if change == "topic" else TITLE, values["TEXT"].strip() or None
    number = integer(0, CLOCK_MAX).parse(values["NUMBER"])
    return KEEP_DAYS if change == "keep-days" else KEEP_POSTS, number or None


def parse_duration(text: str) -> int:
    """Parse a duration such as ``10m`` or ``2h`` into seconds.

    :raises UsageError: the text is not a duration.
    """
    match = re.fullmatch(f"([1-9][0-9]{{0,4}})({'|'.join(_SECONDS_PER_UNIT)})", text.strip().lower())
    if match is None:
        raise UsageError(N_("{given} is not a duration such as 10m, 2h or 1d"), given=quote_input(text))
    return int(match[1]) * _SECONDS_PER_UNIT[match[2]]


async def disclose_receipts(host: CommandContext, channels: Sequence[str]) -> None:
    """Print a notice for each of these channels whose moderators get read receipts."""
    if len(channels) > 1:  # One request rules out nearly all of them.
        own = await host.board.settings(mine=True)
        candidates = set(own[ANNOUNCEMENTS]).intersection(own["privados"])
        channels = [channel for channel in channels if channel in candidates]
    for channel in channels:
        settings = await host.board.settings(channel)
        if settings.get(RECEIPTS_FROM):
            host.show.notice(RECEIPTS_NOTICE, channel=title_with_space(channel, settings) or channel)


def describe_channel(
    language: Language,
    channel: str,
    settings: Mapping[str, Any],
    board_settings: Mapping[str, Any],
    now: float,
) -> Iterator[str]:
    """Yield the lines that describe a channel's settings.

    :param settings: the result of `Board.settings` for the channel.
    :param board_settings: its result for the board, which has the operator's period for all channels.
    :param now: the current Unix time.
    """
    say = language.translate
    if settings.get(GROUP):
        yield say(
            N_("{channel}: a group conversation. Only its members can read and write."), channel=channel
        )
        yield say(N_("Members: {users}"), users=", ".join(map(shown_name, sorted(settings[ROLE]))))
        return
    topic = settings[TOPIC] or say(N_("no topic"))
    path = title_with_space(channel, settings)
    title = f" ({escape_controls(path)})" if path else ""
    yield f"{escape_controls(channel)}{title}: {escape_controls(topic)}"
    yield say(_describe_access(settings))
    if settings.get(RECEIPTS_FROM):
        yield say(RECEIPTS_NOTICE, channel=escape_controls(path or channel))
    if settings.get(THREADED):
        yield say(N_("Threaded: each post begins a thread, which can be marked as resolved."))
    if settings.get(ALL_MAY_MENTION_ALL):
        yield say(N_("Everybody can use @all."))
    if days := days_kept(settings.get(KEEP_DAYS), periods_in(board_settings).get(PeriodKind.CHANNELS), now):
        yield language.count(
            "Posts are deleted after {number} day.", "Posts are deleted after {number} days.", days
        )
    if posts := settings.get(KEEP_POSTS):
        yield language.count("Only the last post is kept.", "Only the last {number} posts are kept.", posts)
    if pins := settings.get("fixados"):
        yield say(N_("Pinned: {numbers}"), numbers=", ".join(f"#{seq}" for seq in pins))
    yield from _describe_people(language, settings, now)


def _describe_people(language: Language, settings: Mapping[str, Any], now: float) -> Iterator[str]:
    say = language.translate
    if OWNER not in settings[ROLE].values():
        yield say(N_("This channel has no owner. An administrator can assign one."))
    for role, message in (
        (OWNER, N_("Owners: {users}")),
        (MODERATOR, N_("Moderators: {users}")),
        (MEMBER, N_("Members: {users}")),
    ):
        users = ", ".join(shown_name(user) for user, user_role in settings[ROLE].items() if user_role == role)
        if users:
            yield say(message, users=users)
    if guests := settings.get("visitantes"):
        yield say(N_("Guests among them: {users}"), users=", ".join(map(shown_name, guests)))
    for user, until in settings[MUTED].items():
        if until > now + BAN_SECONDS / 2:
            yield say(N_("Banned: {user}"), user=escape_controls(user))
        elif until > now:
            yield say(N_("Muted until {time}: {user}"), time=format_time(until), user=escape_controls(user))


def _describe_access(settings: Mapping[str, Any]) -> str:
    if settings.get(ARCHIVED):
        return N_("Archived: nobody can write.")
    if settings.get(ANNOUNCEMENTS):
        return (
            N_("Private announcements: members can read and react, and only moderators can post.")
            if settings[PRIVATE]
            else N_("Announcements: everybody can read and react, and only moderators can post.")
        )
    if settings[PRIVATE]:
        return N_("Private: only members can read and write.")
    return N_("Public: everybody can read and write.")


async def report_mute_expiry(board: Board, show: Printer, channel: str, now: float) -> None:
    """Tell a muted user when the mute expires. Say nothing for a ban.

    :param channel: the channel that refused the post, or empty to check only the board-wide mute.
    :param now: the current Unix time.
    """
    until = 0.0
    with suppress(Refused, NoAnswer):
        for scope in dict.fromkeys(("", channel)):
            muted = (await board.settings(scope)).get(MUTED, {})
            until = max(until, muted.get(board.user, 0.0))
    if 0 < until < now + BAN_SECONDS / 2:
        show.notice(
            N_("You are muted until {time}. After that, you can post again."), time=format_time(until)
        )
