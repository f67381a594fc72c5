"""The commands ``people``, ``name`` and ``notify``, for display names and notification levels."""

from collections.abc import Mapping
from typing import Any, Final

from bulletin.cli.arguments import CHANNEL, NAME_WORDS
from bulletin.cli.guests import guest_fields, guest_status
from bulletin.cli.output import CommandContext
from bulletin.cli.parser import Argument, command
from bulletin.client.conversations import GROUPS
from bulletin.core.board.attention import NEW_THREADS, OUTSIDE
from bulletin.core.board.settings import (
    ANNOUNCEMENTS,
    DISPLAY_NAME,
    FOR_EVERYBODY,
    MUTED_CONVERSATION,
    NOTIFY,
    NOTIFY_ALL,
    NOTIFY_MENTIONS,
    NOTIFY_NONE,
)
from bulletin.core.errors import N_
from bulletin.core.formatting.names import delimited
from bulletin.core.operations.directory import FOUND_MAX
from bulletin.runtime.errors import UsageError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import OptionType
from bulletin.transport.endpoints import quote_input

LEVEL_NAMES: Final = {NOTIFY_ALL: "all", NOTIFY_MENTIONS: "mentions", NOTIFY_NONE: "none"}
"""The command-line name of each notification level, by its name on the wire, which is Portuguese."""

_LEVEL_DESCRIPTIONS: Final = {
    NEW_THREADS: N_("You are notified of mentions and new threads in {channel}, because you moderate it."),
    OUTSIDE: N_("You have not joined {channel}, so only mentions of your name and replies notify you."),
    NOTIFY_ALL: N_("all: you are notified of every post in {channel}."),
    NOTIFY_MENTIONS: N_("mentions: you are notified of mentions and replies in {channel}."),
    NOTIFY_NONE: N_("none: {channel} is muted."),
}


def _parse_level(text: str) -> str:
    typed = text.strip().lower().replace("çõ", "co")
    for level, name in LEVEL_NAMES.items():
        if typed in {level, name}:
            return level
    raise UsageError(N_("{given} is not a level. Choose all, mentions or none"), given=quote_input(text))


LEVEL: Final = Argument(N_("LEVEL"), "level", OptionType(_parse_level), optional=True)


def notification_levels(settings: Mapping[str, Any]) -> dict[str, str]:
    """Return the level of each conversation where it may differ from `NOTIFY_MENTIONS`.

    :param settings: the result of `Board.settings` without a channel.
    """
    notifying = (*settings.get(ANNOUNCEMENTS, ()), *settings.get(GROUPS, ()))
    moderated = dict.fromkeys(settings.get("fios_moderados", ()), NEW_THREADS)
    muted = dict.fromkeys(settings.get(MUTED_CONVERSATION, ()), NOTIFY_NONE)
    chosen = dict(settings.get(NOTIFY, {}))
    outside = [name for name in _unjoined_channels(settings) if chosen.get(name) in (None, NOTIFY_NONE)]
    return muted | moderated | dict.fromkeys(notifying, NOTIFY_ALL) | chosen | dict.fromkeys(outside, OUTSIDE)


def _unjoined_channels(settings: Mapping[str, Any]) -> set[str]:
    if "aderidos" not in settings:
        return set()
    return set(settings["canais"]).difference(
        settings["privados"], settings["aderidos"], settings[FOR_EVERYBODY]
    )


def with_display_name(user: str, display_name: str) -> str:
    """Return ``Ana Silva (ana)``, or only the user name if there is no other display name."""
    return delimited(user) if display_name in {"", user} else f"{delimited(display_name)} ({delimited(user)})"


@command(
    "notify",
    N_(
        "Shows or sets your notification level for a channel, on all your devices. all: every post. mentions: "
        "mentions and replies to you. none: the channel is muted. The default is mentions, or all in an "
        "announcement channel and a group conversation. By default, the owners and moderators of a threaded "
        "channel are also notified of new threads. With @USER for CHANNEL, none mutes that private "
        "conversation, and all unmutes it."
    ),
    CHANNEL,
    LEVEL,
    needs_user=True,
    covers_channel=True,
)
async def notify(host: CommandContext, channel: str, level: str | None) -> None:
    """Set the user's notification level for a channel if one is given, and print the current one."""
    if channel.startswith("@") and channel not in await host.board.channels(mine=True):
        await notify_of_messages(host, channel[1:], level)
        return
    await host.board.settings(channel)  # finds the board's spelling of the name
    channel = host.board.spelled(channel)
    if level is None:
        level = notification_levels(await host.board.settings(mine=True)).get(channel, NOTIFY_MENTIONS)
    else:
        await host.board.set_notifications(channel, level)
    host.show.say(_LEVEL_DESCRIPTIONS[level], channel=channel)
    host.show.record(channel=channel, level=LEVEL_NAMES.get(level, LEVEL_NAMES[NOTIFY_MENTIONS]))


async def notify_of_messages(host: CommandContext, user: str, level: str | None) -> None:
    """Like `notify`, for a private conversation."""
    if level == NOTIFY_MENTIONS:
        raise UsageError(N_("a private conversation has no mentions. Choose all or none"))
    if level is None:
        await host.board.person(user)  # refuses a wrong name, and finds the board's spelling
        levels = notification_levels(await host.board.settings(mine=True))
        level = levels.get(host.board.spelled(user), NOTIFY_ALL)
    else:
        await host.board.mute_conversation(user, remove=level == NOTIFY_ALL)
    host.show.say(_LEVEL_DESCRIPTIONS[level], channel=f"@{host.board.spelled(user)}")
    host.show.record(user=host.board.spelled(user), level=LEVEL_NAMES[level])


@command(
    "name",
    N_(
        "Shows or changes the name under which others see you. You keep your user name, password and posts. "
        "- removes the display name."
    ),
    NAME_WORDS,
    needs_user=True,
)
async def name(host: CommandContext, words: tuple[str, ...]) -> None:
    """Set the user's display name if one is given, and print the current one. ``-`` or a blank removes it."""
    board = host.board
    if words:
        text = " ".join(words).strip()
        await board.set_display_name(None if text in {"", "-"} else text)
    shown = (await board.settings(mine=True)).get(DISPLAY_NAME)
    message = N_("{user} is shown as {name}.") if shown else N_("{user} has no display name.")
    host.show.say(message, user=board.user, name=shown)
    host.show.record(user=board.user, display_name=shown or None)


@command(
    "people",
    N_("With NAME, lists up to 500 people in whose names a word begins like that."),
    Argument(N_("NAME"), "text", optional=True),
)
async def people(host: CommandContext, text: str | None = None) -> None:
    """Print all users, or those who match a text, with their display names and status."""
    for person in await (host.board.find_people(text, limit=FOUND_MAX) if text else host.board.people()):
        muted_until = person.muted_until if person.muted_until > host.now().wall else None
        notes = (
            (person.is_administrator, N_("administrator")),
            (not person.has_password, N_("no password")),
            (muted_until, N_("muted")),
            (person.is_removed, N_("removed")),
        )
        status = guest_status(host.show, person, host.now().wall)
        noted = ", ".join(
            filter(None, [status, *(host.show.translate(note) for applies, note in notes if applies)])
        )
        label = escape_controls(with_display_name(person.name, person.display_name))
        host.show.result(
            [f"{label}: {noted}" if noted else label],
            user=person.name,
            display_name=person.display_name or None,
            password=person.has_password,
            administrator=person.is_administrator,
            muted_until=muted_until,
            removed=person.is_removed,
            **guest_fields(person),
        )
