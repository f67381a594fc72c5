"""Describes what a change of a channel would publish, delete or close, so that its owner can be asked first."""

from collections.abc import Collection, Iterator
from typing import Final, NamedTuple

from bulletin.cli.output import CommandContext, Printer, shown_name
from bulletin.client.connection import Refused
from bulletin.core.board.commands import Value
from bulletin.core.board.settings import KEEP_DAYS, KEEP_POSTS, PRIVATE
from bulletin.core.errors import N_, Code
from bulletin.core.operations.consequences import Consequences, PreviewChange
from bulletin.core.operations.table import ReadLevel

ASKING_SUBCOMMANDS: Final = ("private", "public", "keep-days", "keep-posts")
"""The subcommands of ``channel`` that may ask."""


class Question(NamedTuple):
    """The reasons to ask before a change. Without any ``lines``, there is nothing to ask.

    :param stops_scripts: whether a script must confirm too. It need not if the change only takes access away.
    :param drops_guests: whether the lines name guests whom the user could keep.
    """

    lines: list[str]
    stops_scripts: bool
    drops_guests: bool


async def question_for(
    host: CommandContext, channel: str, setting: str, value: Value, kept_guests: Collection[str]
) -> Question:
    """Return what to ask before one of the `ASKING_SUBCOMMANDS` gives a setting this value."""
    found = await _preview(host, channel, setting, value)
    dropped = [guest for guest in found.dropped_guests if guest not in kept_guests]
    lines = list(_describe(host.show, found, dropped))
    return Question(lines, found.publishes or found.deletes or bool(found.exposed_to_guests), bool(dropped))


async def _preview(host: CommandContext, channel: str, setting: str, value: Value) -> Consequences:
    if setting != PRIVATE and value is None:
        return Consequences()  # Removing a limit deletes nothing.
    limit = value if isinstance(value, int) else 0
    request = PreviewChange(
        ReadLevel.LINEARIZABLE,
        host.board.user,
        channel,
        private=bool(value) if setting == PRIVATE else None,
        keep_days=limit if setting == KEEP_DAYS else 0,
        keep_posts=limit if setting == KEEP_POSTS else 0,
    )
    try:
        return await host.board.ask(request)
    except Refused as refused:
        if refused.refusal.code is not Code.UNKNOWN_OPERATION:
            raise
        # A board at level 26 has no preview, so assume that posts are affected. At that level, no guest loses
        # access to a channel that becomes private.
        return Consequences(publishes=setting == PRIVATE and not value, deletes=setting != PRIVATE)


def _describe(show: Printer, found: Consequences, dropped_guests: Collection[str]) -> Iterator[str]:
    if found.published_posts:
        yield show.language.count(
            "Everybody on the board will be able to read the {number} earlier post, with its files.",
            "Everybody on the board will be able to read the {number} earlier posts, with their files.",
            found.published_posts,
        )
    elif found.publishes:
        yield show.translate(
            N_(
                "Everybody on the board will be able to read all its posts and files, including the earlier ones."
            )
        )
    if found.deleted_posts:
        yield show.language.count(
            "{number} older post will be permanently deleted, with its files.",
            "{number} older posts will be permanently deleted, with their files.",
            found.deleted_posts,
        )
    elif found.deletes:
        yield show.translate(N_("Older posts will be permanently deleted, with their files."))
    for template, users in (
        (N_("These people have joined the channel, and will keep it: {names}."), found.staying_members),
        (N_("These guests will see the names of all members: {names}."), found.exposed_to_guests),
        (N_("These guests will lose access: {names}."), dropped_guests),
    ):
        if users:
            yield show.translate(template, names=", ".join(map(shown_name, users)))
