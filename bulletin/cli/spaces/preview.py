"""Shows the spaces, or the items of the trash, that a bulk command would change."""

from collections.abc import Container, Sequence

from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.output import Printer
from bulletin.cli.signs_of_use import (
    SignsOfUse,
    format_date,
    name_with_title,
    names_another_term,
    say_doubtful,
)
from bulletin.client.attachments import format_size
from bulletin.core.errors import N_
from bulletin.core.operations.space_replies import Space
from bulletin.core.operations.trash import TrashedItem


def path_of(item: TrashedItem) -> str:
    """Return ``SPACE/TITLE`` for a channel that was trashed without its space, or else an empty string."""
    return f"{item.space}/{item.title or item.name}" if item.space else ""


def signs_of(client: CommandRunner, item: Space | TrashedItem, *, is_active: bool = False) -> SignsOfUse:
    is_renamed = names_another_term(item.name, item.title)
    return SignsOfUse.of(item.last_post_at, client.now().wall, renamed=is_renamed, active=is_active)


def label_of(show: Printer, item: Space | TrashedItem) -> str:
    """Return the permanent name, with the current title or ``SPACE/TITLE``."""
    path = path_of(item) if isinstance(item, TrashedItem) else ""
    return name_with_title(show, item.name, path or item.title)


def show_spaces(
    client: CommandRunner,
    spaces: Sequence[Space | TrashedItem],
    *,
    active: Container[str] = (),
    warns: bool = True,
) -> None:
    """Print a row for each space, the doubtful ones first, and the totals.

    :param active: the spaces to mark because they are not archived.
    :param warns: whether to mark any. A change that brings spaces back needs no warning.
    """
    show, signs = client.show, {}
    for each in spaces:
        found = signs_of(client, each, is_active=each.name in active)
        signs[each.name] = found if warns else found._replace(doubts=())
    spaces = sorted(spaces, key=lambda each: signs[each.name].sort_key)
    for each in spaces:
        figures = {"channels": len(each.channels), "members": each.member_count, "posts": each.posts}
        line = show.translate(
            N_("last post {date}, channels {channels}, members {members}, posts {posts}, attachments {size}"),
            date=format_date(each.last_post_at),
            size=format_size(each.file_bytes),
            **figures,
        )
        show.result(
            [signs[each.name].mark(show, f"{label_of(show, each)}: {line}")],
            type="plan",
            **{"space" if isinstance(each, Space) else "name": each.name},
            title=each.title or each.name,
            file_bytes=each.file_bytes,
            **figures,
            **signs[each.name]._asdict(),
        )
    show.say(
        N_("Selected: {number}. Posts: {posts}. Attachments: {size}."),
        number=len(spaces),
        posts=sum(each.posts for each in spaces),
        size=format_size(sum(each.file_bytes for each in spaces)),
    )
    say_doubtful(show, [each.name for each in spaces if signs[each.name].doubts])
