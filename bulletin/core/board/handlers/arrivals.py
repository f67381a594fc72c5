"""Records when a user gets access to a private channel, which is where their unread posts begin.

It is kept apart from the read position, because joining is not reading.
"""

from collections.abc import Iterable
from typing import Final

from bulletin.core.board.access.permissions import is_private
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.read_positions import Position
from bulletin.core.board.setting_values import Arrival
from bulletin.core.board.settings import ARRIVAL, READ_GENERATION, ROLE
from bulletin.core.board.state import BoardState

NEWCOMER_ANNOUNCEMENTS: Final = 5
"""The number of posts from before a user joined that are unread in each announcement channel."""


def record_arrivals(board: BoardState, actor: Actor, channel: str, users: Iterable[str]) -> None:
    """Record that some users have just become members. In a channel without posts, nothing is stored."""
    settings, seq = board.settings, board.last_seq(channel)
    if seq and actor.revision >= Gate.ARRIVALS and is_private(settings, channel):
        for user in sorted(users):
            generation = settings.get(READ_GENERATION, user, channel) or 0
            settings.set(ARRIVAL, channel, user, Arrival(seq, generation))


def drop_departed(settings: BoardSettings) -> None:
    """Delete the arrivals of those who lost access in the current command, whatever removed their role."""
    removed = {
        (row.subject, row.which) for row in settings.added_or_removed if row.setting == ROLE and not row.value
    }
    for roster, user in sorted(removed):
        if is_private(settings, roster) and not settings.roles.role_in(roster, user):
            for channel in settings.spaces.sharing_roster(roster):
                settings.discard(ARRIVAL, channel, user)


def arrival_of(settings: BoardSettings, channel: str, user: str) -> Arrival:
    return settings.get(ARRIVAL, channel, user) or Arrival()


def newcomer_backlog(settings: BoardSettings, channel: str) -> int:
    """Return how many of a channel's earlier posts are unread for somebody who joins."""
    return NEWCOMER_ANNOUNCEMENTS if settings.channels.is_for_announcements(channel) else 0


def starting_position(settings: BoardSettings, channel: str, user: str) -> Position:
    """Return the position that an arrival implies.

    It outranks one from an earlier membership, but not a later "mark as unread".
    """
    arrival = arrival_of(settings, channel, user)
    return Position(arrival.generation, max(0, arrival.seq - newcomer_backlog(settings, channel)))
