"""Records when a user gets access to a channel, or joins it, which is where their unread posts begin.

It is kept apart from the read position, because joining is not reading.
"""

from collections.abc import Iterable
from functools import lru_cache
from typing import Final

from bulletin.core.board.access.permissions import needs_role
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.read_positions import Position
from bulletin.core.board.setting_values import Arrival
from bulletin.core.board.settings import ARRIVAL, READ_GENERATION, ROLE
from bulletin.core.board.state import BoardState
from bulletin.core.limits import SPACE_CHANNELS_MAX

NEWCOMER_ANNOUNCEMENTS: Final = 5
"""The number of posts from before a user joined that are unread in each announcement channel."""

_shared_arrival: Final = lru_cache(maxsize=2 * SPACE_CHANNELS_MAX)(Arrival)
"""Hundreds of people who are enrolled together have equal arrivals, so they share the objects."""


def record_arrivals(board: BoardState, actor: Actor, channels: Iterable[str], user: str) -> None:
    """Record that a user has just become a member. In a channel without posts, nothing is stored."""
    if actor.revision < Gate.ARRIVALS:
        return
    _record(board, [channel for channel in channels if needs_role(board.settings, user, channel)], user)


def record_promotion(board: BoardState, user: str) -> None:
    """Record that a former guest can read the other public channels from now on."""
    settings = board.settings
    opened = settings.channels.readable_by(user).difference(settings.roles.channels_of(user))
    _record(board, sorted(opened), user)


def record_join(board: BoardState, channel: str, user: str) -> None:
    """Record that a user is in a joinable channel from now on."""
    if seq := board.last_seq(channel):
        generation = board.settings.get(READ_GENERATION, user, channel) or 0
        board.settings.set(ARRIVAL, channel, user, _shared_arrival(seq, generation, keeps_mentions=True))


def _record(board: BoardState, channels: Iterable[str], user: str) -> None:
    settings = board.settings
    generations = settings.get_all(READ_GENERATION, user)
    for channel in channels:
        if seq := board.last_seq(channel):
            settings.set(ARRIVAL, channel, user, _shared_arrival(seq, generations.get(channel, 0)))


def drop_departed(settings: BoardSettings) -> None:
    """Delete the arrivals of those who left or lost access in the current command, whatever removed their role."""
    removed = {
        (row.subject, row.which) for row in settings.added_or_removed if row.setting == ROLE and not row.value
    }
    for roster, user in sorted(removed):
        has_ended = needs_role(settings, user, roster) or arrival_of(settings, roster, user).keeps_mentions
        if has_ended and not settings.roles.role_in(roster, user):
            for channel in settings.spaces.sharing_roster(roster):
                settings.discard(ARRIVAL, channel, user)


def arrival_of(settings: BoardSettings, channel: str, user: str) -> Arrival:
    return settings.get(ARRIVAL, channel, user) or Arrival()


def arrivals_in(settings: BoardSettings, channels: Iterable[str], user: str) -> dict[str, int]:
    """Return the ``seq`` of a user's arrival in each of these channels that had posts by then."""
    stored = settings.by_subject(ARRIVAL)
    return {name: stored[name][user].seq for name in channels if user in stored.get(name, ())}


def newcomer_backlog(settings: BoardSettings, channel: str) -> int:
    """Return how many of a channel's earlier posts are unread for somebody who joins."""
    return NEWCOMER_ANNOUNCEMENTS if settings.channels.is_for_announcements(channel) else 0


def starting_position(settings: BoardSettings, channel: str, user: str) -> Position:
    """Return the position that an arrival implies.

    It outranks one from an earlier membership, but not a later "mark as unread".
    """
    arrival = arrival_of(settings, channel, user)
    return Position(arrival.generation, max(0, arrival.seq - newcomer_backlog(settings, channel)))
