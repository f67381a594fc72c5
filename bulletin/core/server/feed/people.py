"""The feed's events about people, for listeners that hold the whole list and for those that cache a part."""

from collections.abc import Container, Iterator
from functools import cache
from itertools import chain
from typing import Any, Final

from bulletin.core.board.access.guests import rosters_of, sees_all_members
from bulletin.core.board.access.permissions import may_read
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import ADMINISTRATOR, ERASED, READ_POSITION
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.operations.events import Event
from bulletin.core.server.feed.audience import Audience, Listeners
from bulletin.core.server.feed.journal import Change, Kind
from bulletin.core.server.reading.people_queries import describe_person, describe_profile
from bulletin.core.wire.fields import to_fields

SMALL_BOARD_PEOPLE: Final = 300
"""Up to this many people, a cache holds everybody. The page's ``state/directory.js`` agrees."""

ADDRESSED_PEOPLE_MAX: Final = 20
"""More changed people than this in one reply go to everybody, since each audience scans all listeners."""

POST_PROFILES_MAX: Final = 8
"""The maximum number of profiles that accompany a post. Listeners look up the others."""


def fingerprint(user: str) -> int:
    """Return the 32-bit FNV-1a hash of a name, which identifies an erased user to those who know the name."""
    digest = 0x811C9DC5
    for byte in user.encode():
        digest = (digest ^ byte) * 0x01000193 & 0xFFFFFFFF
    return digest


def erased_users(board: StateMachine, changes: list[Change]) -> set[str]:
    """Return the erased users whose account, reactions or votes are among some changes."""
    users = {one.name for one in changes if one.kind is Kind.PERSON}
    users.update(one.detail for one in changes if one.kind is Kind.VOTE)
    users.update(one.detail.partition(" ")[2] for one in changes if one.kind is Kind.REACTION)
    return set(filter(board.settings.users.is_erased, users))


def _count_people(board: StateMachine) -> int:
    """Return a lower bound of the number of listed people."""
    unlisted = len(board.settings.webhooks.names) + len(board.settings.get_all(ERASED))
    return board.streams.count(StreamKind.INBOX) - unlisted


def _describe(board: StateMachine, name: str, time: float, *, is_compact: bool) -> dict[str, Any]:
    describe = describe_profile if is_compact else describe_person
    return to_fields(describe(board, name, time), aliases=True)


def _neighbours(board: StateMachine, user: str, listeners: Listeners) -> set[int]:
    """Return the positions of a user, the administrators, and the members in the user's conversations."""
    settings = board.settings
    partners = settings.get_all(READ_POSITION, user)
    readers = (name for name in listeners.users if name and user in settings.get_all(READ_POSITION, name))
    users = chain((user, settings.bots.account_of(user)), settings.get_all(ADMINISTRATOR), partners, readers)
    positions = set(listeners.of_users(users))
    for audience in map(listeners.of_channel, settings.roles.channels_of(user)):
        positions.update(range(len(listeners.users)) if audience is None else audience)
    return positions.difference(listeners.of_guests)


def _seen_by_guests(
    board: StateMachine, changes: list[Change], listeners: Listeners
) -> list[tuple[Audience, list[str]]]:
    """Group the new, changed and newly enrolled people by the guests who see them."""
    settings, guests, kinds = board.settings, listeners.guests, (Kind.JOINED, Kind.PERSON, Kind.ENROLLED)
    names = dict.fromkeys(one.name for one in changes if one.kind in kinds) if guests else {}
    in_public = frozenset(guest for guest in guests if sees_all_members(settings, guest)) if names else guests
    in_roster = cache(lambda roster: guests & settings.roles.roles_in(roster).keys())
    groups: dict[frozenset[str], list[str]] = {}
    for name in filter(board.has_user, names):
        viewers = guests & settings.bots.with_bots(settings.bots.account_of(name))
        viewers = viewers.union(*map(in_roster, rosters_of(settings, name)))
        if name not in settings.guests.names:
            viewers |= guests if settings.users.is_administrator(name) else in_public
        groups.setdefault(viewers, []).append(name)
    return [(listeners.of_users(viewers), seen) for viewers, seen in groups.items() if viewers]


def people_events(
    board: StateMachine,
    changes: list[Change],
    listeners: Listeners,
    public_authors: Container[str],
    time: float,
    *,
    is_cached: bool,
) -> Iterator[tuple[Audience, Event]]:
    """Yield the events for new, changed and erased people, each with its audience."""

    def described(names: list[str]) -> Event:
        people = [_describe(board, name, time, is_compact=is_cached) for name in names]
        return {"event": "people", "people": people}

    def named(names: list[str]) -> Event:
        return {"event": "strangers", "people": [{"name": name} for name in names]}

    joined, changed, appointed = (
        [one.name for one in changes if one.kind is kind and board.has_user(one.name)]
        for kind in (Kind.JOINED, Kind.PERSON, Kind.ADMINISTRATOR)
    )
    # The newcomers who make a board large are still described, so caches learn that they are partial.
    is_partial = is_cached and _count_people(board) - len(joined) > SMALL_BOARD_PEOPLE
    if not is_partial:
        changed = list(dict.fromkeys(joined + changed))
    elif joined:
        yield listeners.of_members, named(joined)
    if is_partial and len(changed) <= ADDRESSED_PEOPLE_MAX:
        for name in changed:
            if name in public_authors or name in appointed or board.settings.users.is_administrator(name):
                yield listeners.of_members, described([name])
            else:
                near = _neighbours(board, name, listeners)
                yield tuple(sorted(near)), described([name])
                yield listeners.without(listeners.of_members, near), named([name])
    elif changed:
        yield listeners.of_members, described(changed)
    yield from (
        (audience, described(names)) for audience, names in _seen_by_guests(board, changes, listeners)
    )
    # Any page may show an erased name, such as in an old reaction, and must drop it at once.
    if is_cached and (erased := erased_users(board, changes)):
        yield None, {"event": "erased", "fingerprints": sorted(map(fingerprint, erased))}


def with_profiles(board: StateMachine, event: Event, time: float, described: dict[str, Any]) -> Event:
    """Add the people whom a post names to its event, so that its readers don't all look them up at once.

    :param described: caches the profiles across the events of one reply.
    """
    if event["event"] not in ("post", "edit") or _count_people(board) <= SMALL_BOARD_PEOPLE:
        return event
    post = event["post"]
    named = post.get("user"), event.get("quoted", {}).get("user"), *post.get("mencoes", ())
    if board.settings.guests.names:  # A guest among the readers may not see the others.
        named = tuple(name for name in named if name and _is_party(board, post, name))
    people = [
        described.get(name) or described.setdefault(name, _describe(board, name, time, is_compact=True))
        for name in dict.fromkeys(named[:POST_PROFILES_MAX])
        if name and board.names.is_listed(name)
    ]
    event["people"] = people
    return event


def _is_party(board: StateMachine, post: dict[str, Any], user: str) -> bool:
    return "channel" in post and may_read(
        board.settings, user, AuthMethod.TOKEN, StreamKind.CHANNEL, post["topic"]
    )
