"""The ``trash`` command, and the steps that other commands take around trashing and permanent deletion."""

from collections.abc import Awaitable, Callable, Container, Sequence
from typing import Final

import attrs

from bulletin import invocation
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.last_teacher import warn_of_no_teacher
from bulletin.cli.output import describe_refusal
from bulletin.cli.parser import (
    DRY_RUN,
    EXIT_OK,
    EXIT_REFUSED,
    YES,
    Argument,
    command,
    run_subcommand,
    subcommand,
)
from bulletin.cli.progress import with_progress
from bulletin.cli.signs_of_use import format_date
from bulletin.cli.spaces.preview import label_of, show_spaces
from bulletin.cli.spaces.selection import select_trashed
from bulletin.cli.unsent_posts import warn_before_closing
from bulletin.client.connection import Refused
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_, Code
from bulletin.core.operations.trash import TrashedItem
from bulletin.i18n import UserError
from bulletin.system import SYSTEM

_NAMES: Final = Argument(N_("NAME"), "words", many=True)


def client_command(*words: str) -> str:
    """Return a command line that can be pasted into a shell."""
    return invocation.command(invocation.CLIENT, *map(SYSTEM.quote, words))


def say_how_to_restore(client: CommandRunner, parent: str, *names: str) -> None:
    """Print the command that undoes a trashing. ``parent`` is ``space`` or ``trash``."""
    exact = ["--exact"] if client.options["exact"] else []
    message = N_("To undo this within 30 days, run: {command}")
    undo = client_command(parent, "restore", *exact, *names)
    client.show.say(message, command=undo)


def offer_trash(client: CommandRunner, *words: str) -> None:
    """Before asking about a permanent deletion, offer the trash."""
    if client.link.caller.token:
        message = N_("To be able to undo it for 30 days, run this instead: {command}")
        exact = ["--exact"] if client.options["exact"] else []
        client.show.notice(message, command=client_command(*words, *exact))


def warn_of_trashed_channels(
    client: CommandRunner, trashed: Sequence[TrashedItem], spaces: Container[str]
) -> None:
    """Name the channels that a deletion of these spaces takes out of the trash. No preview counts them."""
    message = N_("{channel} is in the trash, and is deleted permanently with its space. Posts: {posts}.")
    for each in trashed:
        if each.space in spaces:
            client.show.notice(message, channel=label_of(client.show, each), posts=each.posts)


async def trash_channel(client: CommandRunner, channel: str, *, yes: bool) -> None:
    """Run ``channel NAME trash``. ``channel`` is the typed name, or the channel that a typed path means."""
    show, typed = client.show, client.options.arguments[0]
    place = show.spaces.channels.get(channel)
    exact_names = {channel, f"{place.space}/{place.title}"} if place else {channel}
    if yes and exact_names.isdisjoint((typed, normalize_name(typed))):
        raise UserError(N_("Nothing was changed, because --yes needs the exact name: {name}"), name=channel)
    await warn_before_closing(client, channel)
    if not yes:
        await client.confirm(N_("Move {channel} to the trash? [y/N]"), channel=channel)
    await client.board.trash_channel(channel)
    show.say(N_("{channel} is in the trash."), channel=channel)
    show.record(type="trashed", channel=channel)
    say_how_to_restore(client, "trash", channel)


def _describe_expiry(client: CommandRunner, item: TrashedItem) -> str:
    if item.deleting:
        return client.show.translate(N_("being deleted"))
    if item.postponed_days:
        return client.show.language.count(
            "deletion postponed until the board has run for {number} more day without a long break",
            "deletion postponed until the board has run for {number} more days without a long break",
            item.postponed_days,
        )
    return client.show.translate(N_("kept until {date}"), date=format_date(item.expires_at))


async def _list(client: CommandRunner) -> None:
    show, items = client.show, await client.board.trashed()
    for each in items:
        parts = [
            show.translate(N_("space") if each.is_space else N_("channel")),
            show.language.count("{number} post", "{number} posts", each.posts),
            show.translate(N_("last post {date}"), date=format_date(each.last_post_at)),
            show.translate(
                N_("trashed {date} by {user}"), date=format_date(each.trashed_at), user=each.trashed_by or "-"
            ),
            _describe_expiry(client, each),
        ]
        if not each.may_restore:
            parts.append(show.translate(N_("only an administrator can restore it")))
        show.result([f"{label_of(show, each)}: {', '.join(parts)}"], **attrs.asdict(each))
    if not items:
        show.notice(N_("You have nothing in the trash."))


async def _apply_to_each(
    client: CommandRunner,
    items: Sequence[TrashedItem],
    action: Callable[[str], Awaitable[None]],
    outcome: str,
) -> int:
    """Return for how many items an action has succeeded. A refused item doesn't hold up the others."""
    show, done = client.show, 0
    for each in with_progress(show, N_("Trash"), items):
        try:
            await action(each.name)
        except Refused as refused:
            if refused.refusal.code not in (Code.FORBIDDEN, Code.FULL, Code.NO_SUCH_CHANNEL):
                raise
            why = describe_refusal(refused.refusal, show.language, sentence=refused.sentence)
            show.notice(N_("{space} was refused: {why}"), space=each.name, why=why)
            reason = refused.refusal.reason or refused.refusal.code
            show.record(type="refused", name=each.name, reason=reason.name.lower())
        else:
            done += 1
            show.record(type=outcome, name=each.name)
    return done


async def restore(
    client: CommandRunner, words: Sequence[str], *, yes: bool, dry_run: bool, only_spaces: bool = False
) -> int:
    items = await select_trashed(client, words, exact=yes, only_spaces=only_spaces, restores=True)
    show_spaces(client, items, warns=False)
    warn_of_no_teacher(client.show, [each.name for each in items if each.needs_teacher])
    message = N_("{name} has a limit of {number} days. Older posts are deleted once it is restored.")
    for each in items:
        if each.keep_days:
            client.show.notice(message, name=each.name, number=each.keep_days)
    if not await client.approve_plan(yes=yes, dry_run=dry_run):
        return EXIT_OK
    items.sort(key=lambda each: not each.is_space)  # A channel can't return to a trashed space.
    done = await _apply_to_each(client, items, client.board.restore, "restored")
    client.show.say(N_("Restored: {number} of {total}."), number=done, total=len(items))
    return EXIT_OK if done == len(items) else EXIT_REFUSED


async def _delete(client: CommandRunner, words: Sequence[str], *, yes: bool, dry_run: bool) -> int:
    items = await select_trashed(client, words, exact=yes)
    names = {each.name for each in items}
    items = [each for each in items if each.space not in names]  # These go with their space.
    show_spaces(client, items)
    client.show.notice(N_("This permanently deletes them, with all their posts and attachments."))
    if not await client.approve_plan(yes=yes, dry_run=dry_run):
        return EXIT_OK
    done = await _apply_to_each(client, items, client.board.delete_trashed, "deleted")
    client.show.say(N_("Permanently deleted: {number} of {total}."), number=done, total=len(items))
    return EXIT_OK if done == len(items) else EXIT_REFUSED


command(
    "trash",
    N_(
        "The commands 'space trash' and 'channel CHANNEL trash' move spaces and channels to the trash, "
        "where they stay for 30 days. Owners see their own, and administrators see all."
    ),
    children=(
        subcommand("list", _list, N_("list the spaces and channels in the trash")),
        subcommand(
            "restore",
            restore,
            N_("restore them with their posts and members"),
            _NAMES,
            description=N_(
                "Restores spaces and channels from the trash. "
                "NAME may be a pattern such as '*2026-1'. With --yes, a name must be exact."
            ),
            options=(DRY_RUN, YES),
        ),
        subcommand(
            "delete",
            _delete,
            N_("delete them permanently"),
            _NAMES,
            description=N_(
                "Permanently deletes spaces and channels that are in the trash. "
                "NAME may be a pattern such as '*2026-1'. With --yes, a name must be exact."
            ),
            options=(DRY_RUN, YES),
        ),
    ),
    needs_user=True,
)(run_subcommand)
