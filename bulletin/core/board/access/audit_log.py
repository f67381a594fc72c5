"""The audit log, which records what administrators and moderators do. It is stored as a setting."""

from collections import Counter
from collections.abc import Container, Mapping
from typing import Any, Final

from bulletin.core.board.actor import Actor
from bulletin.core.board.audit_index import BY_ADMINISTRATOR, CLOCK_DIGITS, ENROLMENT, STAFFING
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import Gate
from bulletin.core.board.settings import (
    ANNOUNCEMENTS,
    ARCHIVED,
    AUDIT_LOG,
    DISPLAY_NAME,
    MAY_INVITE,
    MEMBER,
    PINNED,
    PRIVATE,
    ROLE,
    SPACE_TITLE,
    THREADED,
    TITLE,
    TOPIC,
)
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.text.validation import ERASED_NAME

AUDIT_LOG_ENTRIES_MAX: Final = 1000
"""Maximum number of entries in each section of the audit log."""

_BATCH_INTERVAL_SECONDS_MAX: Final = 60

_COURSE_SETTINGS: Final = frozenset({ANNOUNCEMENTS, ARCHIVED, PRIVATE, SPACE_TITLE, THREADED, TITLE, TOPIC})
"""Setting one of these is part of running a course, and counts as enrolment."""


def audit(
    settings: SettingsStore, actor: Actor, *entry: Any, previous: object = None, section: str | None = None
) -> None:
    """Add an entry to the audit log.

    If its section is full, the oldest entry of the account with the most entries there is evicted.
    Otherwise one busy user could push out everybody else's entries.

    :param entry: the values of the last four :data:`~bulletin.core.board.settings.AUDIT_ENTRY_FIELDS`.
    :param previous: the value that the action has replaced.
    :param section: the mark of the entry's section, if the action doesn't imply it.
    """
    by = _logged_name(actor)
    suffix = (
        BY_ADMINISTRATOR
        if actor.revision >= Gate.AUDIT_MARKS_ADMINISTRATORS and settings.is_administrator(by)
        else ""
    )
    has_sections = actor.revision >= Gate.AUDIT_SECTIONS
    mark = (section or _section_mark(settings, by, entry, previous)) if has_sections else ""
    key, stored = f"{actor.clock:0{CLOCK_DIGITS}x}{mark}{suffix}", [actor.time, by, *entry]
    if has_sections:
        peers = settings.audit_index.section_of(key, stored)
        while peers.size >= AUDIT_LOG_ENTRIES_MAX:
            settings.set(AUDIT_LOG, "", peers.next_to_evict(), None)
    elif len(entries := settings.get_all(AUDIT_LOG)) >= AUDIT_LOG_ENTRIES_MAX:
        settings.set(AUDIT_LOG, "", _audit_entry_to_evict(settings, entries), None)
    settings.set(AUDIT_LOG, "", key, stored)


def _section_mark(settings: SettingsStore, by: str, entry: tuple[Any, ...], previous: object) -> str:
    action, _channel, whom, value = entry
    if action == MAY_INVITE:
        return STAFFING
    if action != ROLE:
        return ENROLMENT if action in _COURSE_SETTINGS and value else ""
    if value and settings.account_of(whom) == settings.account_of(by):
        return ""  # An administrator who joins a private channel can read it, which no roster may cover up.
    return ENROLMENT if {previous, value} <= {None, MEMBER} else STAFFING


def audit_batch(settings: SettingsStore, actor: Actor, action: str, whom: str, count: int) -> None:
    """Log one batch of a bulk action. Consecutive batches share an entry, which has their total count."""
    entries = settings.get_all(AUDIT_LOG)
    if entries and actor.revision >= Gate.FLOOD_CLEANUP:
        latest = max(entries)
        time, *what, total = entries[latest]
        is_recent = actor.time - time <= _BATCH_INTERVAL_SECONDS_MAX
        if is_recent and what == [_logged_name(actor), action, "", whom]:
            count += total
            settings.set(AUDIT_LOG, "", latest, None)
    audit(settings, actor, action, "", whom, count)


def _logged_name(actor: Actor) -> str:
    return "" if actor.auth is AuthMethod.ADMINISTRATOR else actor.user


def anonymize_entries(settings: SettingsStore, names: Container[str]) -> None:
    """Replace these users' names and display names in all entries."""
    for key, entry in sorted(settings.get_all(AUDIT_LOG).items()):
        time, by, action, channel, whom, value = entry
        if whom in names and action != PINNED:  # a pin has a post's number there
            whom, value = ERASED_NAME, ERASED_NAME if action == DISPLAY_NAME and value else value
        anonymous = [time, ERASED_NAME if by in names else by, action, channel, whom, value]
        if anonymous != entry:
            settings.set(AUDIT_LOG, "", key, anonymous)


def _audit_entry_to_evict(settings: SettingsStore, entries: Mapping[str, Any]) -> str:
    """Choose from the whole log, as commands from before `Gate.AUDIT_SECTIONS` do."""
    holders = {
        key: (settings.account_of(by), key.endswith(BY_ADMINISTRATOR)) for key, (_, by, *_) in entries.items()
    }
    counts = Counter(holders.values())
    busiest = max(counts, key=lambda holder: (counts[holder], holder))
    return min(key for key, holder in holders.items() if holder == busiest)
