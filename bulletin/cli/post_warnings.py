"""Warns that a mention reaches nobody, that a channel is archived, or that a private conversation is not private.

A warning is omitted if the board can't provide the facts, because the user's command has succeeded anyway.
"""

from contextlib import suppress
from typing import Final

from bulletin.cli.output import Printer
from bulletin.client.api import Board
from bulletin.client.connection import NoAnswer, Refused
from bulletin.core.board.settings import ARCHIVED
from bulletin.core.errors import N_

ALL_DENIED: Final = N_("Only moderators can notify everybody in {channel}. Mention people by name instead.")


async def warn_about_mentions(board: Board, show: Printer, channel: str, text: str) -> None:
    """Tell the author of a post which of its mentions notify nobody."""
    if "@" not in text or show.json:
        return
    with suppress(Refused, NoAnswer):
        report = await board.check_mentions(channel, text)
        if report.unknown:
            names = ", ".join(f"@{name}" for name in report.unknown)
            show.notice(N_("Nobody was notified by {names}: there is no such user."), names=names)
        if report.empty_handles:
            message = N_("Nobody was notified by {names}: none of its people can read {channel}.")
            names = ", ".join(f"@{name}" for name in report.empty_handles)
            show.notice(message, channel=board.spelled(channel), names=names)
        if report.unreachable:
            message = N_("Not notified, because they cannot read {channel}: {names}")
            show.notice(message, channel=board.spelled(channel), names=", ".join(report.unreachable))
        if report.all_denied:
            show.notice(ALL_DENIED, channel=board.spelled(channel))


async def warn_if_archived(board: Board, show: Printer, channel: str) -> None:
    """Tell a user who wanted to create a channel that an archived one has its name."""
    if show.json:
        return
    with suppress(Refused, NoAnswer):
        if (await board.settings(channel)).get(ARCHIVED):
            show.notice(
                N_(
                    "It is archived, so nobody can post there. Choose another name, or ask an owner to unarchive it."
                )
            )


async def warn_about_privacy(board: Board, show: Printer, partner: str | None, how_to_set: str) -> None:
    """Warn if the user, or the other side of a private conversation, has no password.

    :param how_to_set: the command with which the user sets a password.
    """
    if show.json:
        return
    with suppress(Refused, NoAnswer):
        if await _lacks_password(board, board.user):
            message = N_(
                "You have no password, so anybody can read the private messages to you. To set one: {command}"
            )
            show.notice(message, command=how_to_set)
        if partner and board.spelled(partner) != board.user and await _lacks_password(board, partner):
            message = N_("{user} has no password, so anybody can read the private messages to this name.")
            show.notice(message, user=board.spelled(partner))


async def _lacks_password(board: Board, user: str) -> bool:
    person = await board.person(user)
    return person is not None and not person.has_password
