"""The subcommands of ``space`` that end a term: they archive, trash or delete spaces, or limit them.

They keep no state, so an interrupted run is simply repeated. They have one request in flight at a time, so
other people's posts wait for at most one channel.
"""

from collections.abc import Iterator, Sequence

from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.last_teacher import warn_of_no_teacher
from bulletin.cli.moderation import setting_for
from bulletin.cli.progress import with_progress
from bulletin.cli.spaces.preview import show_spaces
from bulletin.cli.spaces.selection import is_pattern, select_spaces
from bulletin.cli.spaces.trash import offer_trash, say_how_to_restore, warn_of_trashed_channels
from bulletin.cli.unsent_posts import warn_before_closing
from bulletin.client.connection import Refused
from bulletin.core.board.settings import KEEP_POSTS, REMOVED
from bulletin.core.errors import N_, Code, Reason, Refusal
from bulletin.core.operations.space_replies import Space


def _preview(
    client: CommandRunner, spaces: Sequence[Space], *, marks_active: bool = True, warns: bool = True
) -> None:
    active = {each.name for each in spaces if marks_active and not each.archived}
    show_spaces(client, spaces, active=active, warns=warns)


def _each(client: CommandRunner, spaces: Sequence[Space]) -> Iterator[Space]:
    return with_progress(client.show, N_("Spaces"), spaces)


async def archive(
    client: CommandRunner, spaces: Sequence[str], *, archived: bool, yes: bool, dry_run: bool
) -> None:
    chosen = await select_spaces(client, spaces, archived=not archived, restores=not archived)
    if archived:
        await warn_before_closing(client, *(each.name for each in chosen))
    else:
        warn_of_no_teacher(client.show, [each.name for each in chosen if each.lacks_teacher])
    if dry_run or any(is_pattern(client, each) for each in spaces):
        _preview(client, chosen, marks_active=False, warns=archived)
        if not await client.approve_plan(yes=yes, dry_run=dry_run):
            return
    message = (
        N_("{space} is archived. Its members can still read and search it.")
        if archived
        else N_("{space} is active again.")
    )
    for space in (each.name for each in chosen):
        await client.board.archive_space(space, archived=archived)
        client.show.say(message, space=space)
        client.show.record(space=space, archived=archived)


async def set_retention(
    change: str, client: CommandRunner, spaces: Sequence[str], number: str, **flags: bool
) -> None:
    """Run ``keep-days`` or ``keep-posts`` on every channel of some spaces."""
    setting, limit = setting_for(change, {"NUMBER": number})
    chosen = await select_spaces(client, spaces, archived=True, restores=not limit)
    _preview(client, chosen, warns=bool(limit))
    client.show.say(N_("This replaces each channel's own limit, even a stricter one."))
    if limit:
        warning = (
            N_(
                "Each of their channels keeps only its newest posts ({number}). "
                "The others are deleted permanently."
            )
            if setting == KEEP_POSTS
            else N_("Their posts are deleted permanently after this many days: {number}.")
        )
        client.show.notice(warning, number=limit)
    if not await client.approve_plan(**flags):
        return
    for space in _each(client, chosen):
        for channel in space.channels:
            await client.board.set(setting, limit, channel=channel)
        client.show.record(type="retention", space=space.name, channels=space.channels, limit=limit)
    message = N_("Channels changed: {number}. A channel that is added later needs its own limit.")
    client.show.say(message, number=sum(len(each.channels) for each in chosen))


async def trash(client: CommandRunner, spaces: Sequence[str], *, yes: bool, dry_run: bool) -> None:
    chosen = await select_spaces(client, spaces, archived=True, skips_unknown=True, exact=yes)
    _preview(client, chosen)
    client.show.say(N_("Nobody can read a space in the trash. After 30 days, it is deleted permanently."))
    await warn_before_closing(client, *(each.name for each in chosen))
    if not await client.approve_plan(yes=yes, dry_run=dry_run):
        return
    for space in _each(client, chosen):
        await client.board.trash_space(space.name)
        client.show.record(type="trashed", space=space.name)
    client.show.say(N_("Spaces moved to the trash: {number}"), number=len(chosen))
    say_how_to_restore(client, "space", *spaces)


async def delete(client: CommandRunner, spaces: Sequence[str], *, yes: bool, dry_run: bool) -> None:
    board, chosen = client.board, await select_spaces(client, spaces, archived=True, skips_unknown=True)
    trashed = await board.trashed()
    protected = {each.space for each in trashed if not each.may_restore}
    # The board would refuse only after it had deleted the space's other channels.
    if any(each.name in protected for each in chosen):
        raise Refused(Refusal(Code.FORBIDDEN, "canal", Reason.TRASHED_BY_ADMINISTRATOR))
    _preview(client, chosen)
    client.show.notice(
        N_("This permanently deletes these spaces, with all their channels, posts and attachments.")
    )
    warn_of_trashed_channels(client, trashed, {each.name for each in chosen})
    if not yes:
        offer_trash(client, "space", "trash", *spaces)
    if not await client.approve_plan(yes=yes, dry_run=dry_run):
        return
    for space in _each(client, chosen):
        for channel in reversed(space.channels):  # The first one has the roster, and must go last.
            await board.set(REMOVED, True, channel=channel)
        client.show.record(type="deleted", space=space.name)
    client.show.say(N_("Spaces deleted: {number}"), number=len(chosen))
