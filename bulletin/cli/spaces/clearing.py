"""The subcommands of ``space`` that end a term: they archive or delete spaces, or set their retention.

They keep no state, so an interrupted run is simply repeated. They have one request in flight at a time, so
other people's posts wait for at most one channel.
"""

from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from typing import Final

from twisted.internet.task import deferLater

from bulletin.cli.command_runner import HINTS, CommandRunner
from bulletin.cli.moderation import setting_for
from bulletin.cli.progress import with_progress
from bulletin.cli.space_names import folded
from bulletin.client.attachments import format_size
from bulletin.core.board.settings import ADMINISTRATOR, KEEP_POSTS, REMOVED
from bulletin.core.errors import N_, Code
from bulletin.core.wire.space_replies import Space
from bulletin.i18n import UserError

POSTS_AT_ONCE_MAX: Final = 5000
"""A channel is deleted in one command, which holds up all other writes. Retention shrinks larger ones first."""
POLL_SECONDS: Final = 1.0


def _patterns_among(client: CommandRunner, names: Sequence[str]) -> list[str]:
    """A space that is itself called ``*2026`` must not capture that pattern. It needs ``--exact``."""
    return [] if client.options["exact"] else [name for name in names if "*" in name]


async def _select(client: CommandRunner, names: Sequence[str], *, archived: bool) -> list[Space]:
    """Return the named spaces. A name with ``*`` is a pattern, which matches only archived or only active ones."""
    board = client.board
    patterns = _patterns_among(client, names)
    chosen = {each.name: each for each in await board.spaces(set(names).difference(patterns))}
    if chosen and not patterns:
        return list(chosen.values())
    is_administrator = (await board.settings(mine=True))[ADMINISTRATOR]
    managed = [
        each
        for each in await board.spaces(everything=is_administrator)
        if is_administrator or each.role == "owner"
    ]
    for pattern in patterns:
        glob = folded(pattern).replace("[", "[[]").replace("?", "[?]")
        # Titles don't match, since an owner can choose any.
        matches = [each for each in managed if fnmatchcase(folded(each.name), glob)]
        if not any(each.archived == archived for each in matches):
            message = (
                N_("No archived space matches {space}.")
                if archived
                else N_("No active space matches {space}.")
            )
            client.show.notice(message, space=pattern)
        chosen |= {each.name: each for each in matches if each.archived == archived}
    if not chosen:
        raise UserError(N_("Nothing was changed."))
    return list(chosen.values())


def _preview(client: CommandRunner, spaces: Sequence[Space]) -> None:
    show = client.show
    if not all(each.titles for each in spaces):  # The sizes are missing too.
        raise UserError(HINTS[Code.UNKNOWN_OPERATION])
    for each in spaces:
        message = N_("{space}: channels {channels}, members {members}, posts {posts}, attachments {size}")
        figures = {"channels": len(each.channels), "members": each.member_count, "posts": each.posts}
        label = each.name if each.archived else show.translate(N_("{space} (active)"), space=each.name)
        show.say(message, space=label, size=format_size(each.file_bytes), **figures)
        show.record(type="plan", space=each.name, file_bytes=each.file_bytes, **figures)
    posts, size = sum(each.posts for each in spaces), format_size(sum(each.file_bytes for each in spaces))
    show.say(
        N_("Spaces: {number}. Posts: {posts}. Attachments: {size}."),
        number=len(spaces),
        posts=posts,
        size=size,
    )


def _each(client: CommandRunner, spaces: Sequence[Space]) -> Iterator[Space]:
    return with_progress(client.show, N_("Spaces"), spaces)


async def archive(client: CommandRunner, *names: str, archived: bool, yes: bool) -> None:
    if _patterns_among(client, names):
        spaces = await _select(client, names, archived=not archived)
        _preview(client, spaces)
        if not yes:
            await client.confirm(N_("Continue? [y/N]"))
        names = tuple(each.name for each in spaces)
    message = (
        N_("{space} is archived. Its members can still read and search it.")
        if archived
        else N_("{space} is active again.")
    )
    for space in names:
        await client.board.archive_space(space, archived=archived)
        client.show.say(message, space=space)
        client.show.record(space=space, archived=archived)


async def set_retention(change: str, client: CommandRunner, *arguments: str, yes: bool) -> None:
    """Run ``keep-days`` or ``keep-posts`` on every channel of some spaces. The number is the last argument."""
    setting, limit = setting_for(change, {"NUMBER": arguments[-1]})
    spaces = await _select(client, arguments[:-1], archived=True)
    _preview(client, spaces)
    client.show.say(N_("This replaces each channel's own limit, even a stricter one."))
    if limit:
        warning = (
            N_(
                "Each of their channels keeps only its newest posts ({number}). The others are deleted permanently."
            )
            if setting == KEEP_POSTS
            else N_("Their posts are deleted permanently after this many days: {number}.")
        )
        await client.warn_and_confirm(warning, yes=yes, number=limit)
    elif not yes:
        await client.confirm(N_("Continue? [y/N]"))
    for space in _each(client, spaces):
        for channel in space.channels:
            await client.board.set(setting, limit, channel=channel)
        client.show.record(type="retention", space=space.name, channels=space.channels, limit=limit)
    message = N_("Channels changed: {number}. A channel that is added later needs its own limit.")
    client.show.say(message, number=sum(len(each.channels) for each in spaces))


async def delete(client: CommandRunner, *names: str, yes: bool) -> None:
    board, spaces = client.board, await _select(client, names, archived=True)
    _preview(client, spaces)
    warning = N_("This permanently deletes these spaces, with all their channels, posts and attachments.")
    await client.warn_and_confirm(warning, yes=yes)
    for space in _each(client, spaces):
        if space.posts > POSTS_AT_ONCE_MAX:
            await _shrink(client, space)
        for channel in reversed(space.channels):  # The first one has the roster, and must go last.
            await board.set(REMOVED, True, channel=channel)
        client.show.record(type="deleted", space=space.name)
    client.show.say(N_("Spaces deleted: {number}"), number=len(spaces))


async def _shrink(client: CommandRunner, space: Space) -> None:
    """Have the servers delete most of a space's posts in batches, and wait for that."""
    message = N_("{space} is large, so it first gets 'keep-posts 1'. That limit stays if you interrupt now.")
    client.show.notice(message, space=space.name)
    for channel in space.channels:
        await client.board.set(KEEP_POSTS, 1, channel=channel)
    while any(each.posts > POSTS_AT_ONCE_MAX for each in await client.board.spaces([space.name])):
        await deferLater(client.reactor, POLL_SECONDS)
