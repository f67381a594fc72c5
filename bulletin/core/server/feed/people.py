"""The feed's events about people, for listeners that hold the whole list and for those that cache a part."""

from collections.abc import Iterator
from typing import Any, Final

from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import ERASED
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.server.feed.journal import Change, Kind
from bulletin.core.server.reading.people_queries import describe_person
from bulletin.core.wire.directory_requests import Profile
from bulletin.core.wire.fields import to_fields

SMALL_BOARD_PEOPLE: Final = 300
"""Up to this many people, a cache holds everybody. The page's ``state/directory.js`` agrees."""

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
    return set(filter(board.settings.is_erased, users))


def _count_people(board: StateMachine) -> int:
    """Return a lower bound of the number of listed people."""
    unlisted = len(board.settings.webhook_names) + len(board.settings.get_all(ERASED))
    return board.streams.count(StreamKind.INBOX) - unlisted


def _describe(board: StateMachine, name: str, time: float, *, is_compact: bool) -> dict[str, Any]:
    person = describe_person(board, name, time)
    return to_fields(Profile.of(person) if is_compact else person, aliases=True)


def people_events(
    board: StateMachine, changes: list[Change], time: float, *, is_cached: bool
) -> Iterator[dict[str, Any]]:
    """Yield the events for new, changed and erased people."""
    joined, changed = (
        [one.name for one in changes if one.kind is kind and board.has_user(one.name)]
        for kind in (Kind.JOINED, Kind.PERSON)
    )
    # The newcomers who make a board large are still described, so caches learn that they are partial.
    if is_cached and joined and _count_people(board) - len(joined) > SMALL_BOARD_PEOPLE:
        yield {"event": "joined", "people": [{"name": name} for name in joined]}
    else:
        changed = list(dict.fromkeys(joined + changed))
    if changed:
        people = [_describe(board, name, time, is_compact=is_cached) for name in changed]
        yield {"event": "people", "people": people}
    if is_cached and (erased := erased_users(board, changes)):
        yield {"event": "erased", "fingerprints": sorted(map(fingerprint, erased))}


def with_profiles(board: StateMachine, event: dict[str, Any], time: float) -> dict[str, Any]:
    """Add the people whom a post names to its event, so that its readers don't all look them up at once."""
    if "post" not in event or _count_people(board) <= SMALL_BOARD_PEOPLE:
        return event
    post = event["post"]
    named = post.get("user"), event.get("quoted", {}).get("user"), *post.get("mencoes", ())
    people = [
        _describe(board, name, time, is_compact=True)
        for name in dict.fromkeys(named[:POST_PROFILES_MAX])
        if name and board.names.is_listed(name)
    ]
    return event | {"people": people}
