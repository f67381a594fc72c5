"""The ``unread`` command, which counts unread posts, and marks posts as read or unread; and ``seen``."""

import attrs

from bulletin.cli.arguments import CHANNEL, NUMBER
from bulletin.cli.finding import warn_if_incomplete
from bulletin.cli.members import channel_label
from bulletin.cli.moderation import disclose_receipts
from bulletin.cli.output import CommandContext, name_list
from bulletin.cli.parser import command
from bulletin.cli.profile import notification_levels
from bulletin.client.conversations import GROUPS
from bulletin.core.board.settings import NOTIFY_NONE
from bulletin.core.errors import N_
from bulletin.core.operations.channel_replies import Unread
from bulletin.core.wire.fields import to_fields
from bulletin.runtime.option_types import FLAG, Option


@command(
    "unread",
    N_(
        "Shows how many posts you have not read in each channel. With NUMBER, marks that post and the later ones "
        "as unread; for a private message that you received, use your own name as CHANNEL. Marking needs a password."
    ),
    attrs.evolve(CHANNEL, optional=True),
    attrs.evolve(NUMBER, optional=True),
    options=(
        Option(
            "clear",
            FLAG,
            N_("mark CHANNEL as read; without one, all channels and private messages"),
            excludes=("seq",),
        ),
    ),
    needs_user=True,
    lists_channels=True,
    covers_channel=True,
)
async def unread(host: CommandContext, channel: str | None, seq: int | None, *, clear: bool) -> None:
    """Mark a post as unread, or with ``clear`` everything as read. Otherwise print the unread counts."""
    if clear:
        await mark_read(host, channel)
    elif channel is not None and seq is not None:
        await mark_unread(host, channel, seq)
    else:
        await _print_counts(host, channel)


async def mark_read(host: CommandContext, channel: str | None = None) -> None:
    await disclose_receipts(host, await host.board.mark_read(channel))
    name = channel and host.board.spelled(channel)
    host.show.say(
        N_("{stream} is marked as read.") if name else N_("Everything is marked as read."), stream=name
    )
    host.show.record(channel=name)


async def mark_unread(host: CommandContext, channel: str, seq: int) -> None:
    await host.board.mark_unread(channel, seq)
    host.show.say(
        N_("Marked as unread from #{seq} on in {stream}."), seq=seq, stream=host.board.spelled(channel)
    )
    host.show.record(seq=seq)


@command(
    "seen",
    N_("Shows the moderators of a private announcement channel which members have not read up to a post."),
    CHANNEL,
    NUMBER,
    needs_user=True,
)
async def seen(host: CommandContext, channel: str, seq: int) -> None:
    show, receipts = host.show, await host.board.seen_by(channel, seq)
    show.say(
        N_("Seen by {number} of {total}."), number=receipts.seen, total=receipts.seen + len(receipts.unseen)
    )
    for template, users in (
        (N_("Not seen yet: {users}"), receipts.unseen),
        (N_("Joined or rejoined after this post, and not counted: {users}"), receipts.joined_later),
    ):
        if users:
            show.say(template, users=name_list(users, len(users)))
    show.record(**to_fields(receipts))


async def _print_counts(host: CommandContext, channel: str | None) -> None:
    board, show = host.board, host.show
    if channel is not None:
        await board.settings(channel)  # refuses a wrong name, and finds the board's spelling
    counted, settings = await board.unread_state(), await board.settings(mine=True)
    states = [each for each in counted.conversations or () if each.count and not each.private]
    if channel is None:
        levels = notification_levels(settings)
        states = [each for each in states if levels.get(each.name) != NOTIFY_NONE]
    else:
        states = [each for each in states if each.name == board.spelled(channel)]
    for state in sorted(states, key=lambda each: not each.mentions):
        totals = [show.language.count("{number} post", "{number} posts", state.count)]
        if state.mentions:
            totals.append(show.language.count("{number} mention", "{number} mentions", len(state.mentions)))
        label = channel_label(show.spaces.label(state.name), settings.get(GROUPS, {}))
        fields = to_fields(Unread(state.name, state.count, state.mentions), aliases=True)
        show.result([f"{label}: {', '.join(totals)}"], **fields, count=state.count)
    if not states:
        show.notice(N_("There are no unread posts in the channels."))
    warn_if_incomplete(show, counted)
