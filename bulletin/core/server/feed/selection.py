"""Picks the changes that one reply describes. Describing them takes the reactor's time, so their number is limited."""

from collections import Counter
from functools import cache
from typing import Final

from bulletin.core.board.state_machine import StateMachine
from bulletin.core.server.feed.audience import Listeners, Strangers
from bulletin.core.server.feed.journal import Change, Kind

POST_CHANGES_MAX: Final = 1000
"""The maximum number of edits, reactions and votes in channels. The channels with the most are reported as stale instead."""

_OF_USERS: Final = Kind.READ, Kind.THREAD, Kind.ACCOUNT
_OF_POSTS: Final = Kind.REACTION, Kind.VOTE, Kind.EDIT, Kind.MESSAGE
_OF_PEOPLE: Final = Kind.JOINED, Kind.PERSON, Kind.ENROLLED, Kind.ADMINISTRATOR
_OF_STREAMS: Final = *_OF_POSTS, Kind.CHANNEL, Kind.CREATED, Kind.LISTING, Kind.WITHDRAWN


def is_unpublished(change: Change, strangers: Strangers) -> bool:
    """Return whether subscribers have got only a wake-up for a change."""
    if change.kind in _OF_STREAMS:
        return not strangers.hear_of_stream(change.name)
    if change.kind in _OF_PEOPLE:
        return not strangers.hear_of_person(change.name)
    return change.kind in (Kind.ACCOUNT, Kind.REPORT)


def select_changes(
    board: StateMachine, changes: list[Change], listeners: Listeners
) -> tuple[list[Change], list[str]]:
    """Return the changes that may concern a listener, and the channels whose posts have too many of them."""

    @cache
    def is_readable(name: str) -> bool:
        return board.has_channel(name) and listeners.of_channel(name) != ()

    selected: list[Change] = []
    counts: Counter[str] = Counter()
    for change in changes:
        kind, name, _, sender = change
        if kind in _OF_USERS:
            is_wanted = name in listeners
        elif kind is Kind.CHANNEL:
            is_wanted = is_readable(name)
        elif kind not in _OF_POSTS:
            is_wanted = kind is not Kind.ENROLLED or bool(listeners.guests)
        elif is_wanted := is_readable(name):
            counts[name] += 1
        else:
            is_wanted = board.has_inbox(name) and (name in listeners or sender in listeners or not sender)
        if is_wanted:
            selected.append(change)
    stale: dict[str, None] = {}
    total = counts.total()
    for channel, count in counts.most_common():
        if total <= POST_CHANGES_MAX:
            break
        stale[channel], total = None, total - count
    return [one for one in selected if one.name not in stale or one.kind not in _OF_POSTS], list(stale)
