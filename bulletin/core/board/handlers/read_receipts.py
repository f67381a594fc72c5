"""Tracks the first post of a private announcement channel for which moderators get read receipts.

Clients tell the members while that setting exists, so it must never cover an earlier post.
"""

from collections.abc import Iterable

from bulletin.core.board.access.permissions import is_private
from bulletin.core.board.actor import Actor
from bulletin.core.board.gates import Gate
from bulletin.core.board.settings import ANNOUNCEMENTS, PRIVATE, RECEIPTS_FROM
from bulletin.core.board.state import BoardState


def follow_kind_changes(board: BoardState, actor: Actor) -> None:
    """Update the channels that the current command has created, or whose kind or privacy it has changed."""
    rows = board.settings.added_or_removed
    channels = {row.subject for row in rows if row.setting in (PRIVATE, ANNOUNCEMENTS)}
    if channels and actor.revision >= Gate.READ_RECEIPTS:
        update_receipts(board, channels)


def update_receipts(board: BoardState, channels: Iterable[str]) -> None:
    """Begin read receipts with the next post in private announcement channels, and end them in others."""
    settings = board.settings
    for channel in sorted(channels):
        qualifies = is_private(settings, channel) and settings.channels.is_for_announcements(channel)
        if qualifies != bool(settings.get(RECEIPTS_FROM, channel)):
            settings.set(RECEIPTS_FROM, channel, "", board.last_seq(channel) + 1 if qualifies else None)
