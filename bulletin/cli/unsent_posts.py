"""Warns before a change after which the user's own scheduled posts can't be sent. It refuses nothing.

A warning is omitted if the board can't provide the facts, for example to a user without a password.
"""

from collections.abc import Iterable
from contextlib import suppress

from bulletin.cli.output import CommandContext
from bulletin.client.api import Board
from bulletin.client.connection import NoAnswer, Refused
from bulletin.client.space_names import fetch_space_names, folded
from bulletin.core.board.settings import ANNOUNCEMENTS, GUEST, PRIVATE


async def warn_before_closing(host: CommandContext, *places: str) -> None:
    """Count the posts that wait for channels or spaces which the user is about to archive or trash."""
    with suppress(Refused, NoAnswer):
        _warn(host, await _count_waiting(host.board, places))


async def warn_before_removal(host: CommandContext, place: str, users: Iterable[str]) -> None:
    """Count the posts that wait for a channel or a space, if the user is among those who leave it."""
    board = host.board
    if folded(board.user) not in map(folded, users):
        return
    with suppress(Refused, NoAnswer):
        if (number := await _count_waiting(board, [place])) and await _needs_role(board, place):
            _warn(host, number)


async def _count_waiting(board: Board, places: Iterable[str]) -> int:
    channels = [
        post.channel for post in (await board.later()).scheduled if post.channel and not post.is_stopped
    ]
    if not channels:
        return 0
    wanted = {folded(board.spelled(place)) for place in places}
    in_spaces = (await fetch_space_names(board)).channels
    return sum(
        folded(channel) in wanted or (channel in in_spaces and folded(in_spaces[channel].space) in wanted)
        for channel in channels
    )


async def _needs_role(board: Board, channel: str) -> bool:
    """Return whether the user can post only with a role. An ordinary public channel takes any member's posts."""
    settings = await board.settings(channel)
    return bool(
        settings.get(PRIVATE) or settings.get(ANNOUNCEMENTS) or (await board.settings(mine=True)).get(GUEST)
    )


def _warn(host: CommandContext, number: int) -> None:
    if number:
        warning = host.show.language.count(
            "You have {number} scheduled post there, which will not be sent. Its text stays among your scheduled posts.",
            "You have {number} scheduled posts there, which will not be sent. Their texts stay among your scheduled posts.",
            number,
        )
        host.show.print_notice(warning)
