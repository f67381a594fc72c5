"""The audit log, which records what administrators and moderators do. It is stored as a setting."""

from collections import Counter
from collections.abc import Container, Iterable, Mapping, Sequence
from itertools import islice
from typing import Final

from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import Gate
from bulletin.core.board.setting_values import AuditEntry
from bulletin.core.board.settings import (
    ANNOUNCEMENTS,
    APPROVED,
    ARCHIVED,
    AUDIT_LOG,
    DISPLAY_NAME,
    LINK,
    MAY_INVITE,
    MEMBER,
    MUTED,
    PINNED,
    PRIVATE,
    REMOVED,
    ROLE,
    ROSTER_CHANGED,
    SPACE_CREATED,
    SPACE_RESET,
    SPACE_TITLE,
    THREADED,
    TITLE,
    TOPIC,
    TRASHED,
)
from bulletin.core.board.subjects.audit import BY_ADMINISTRATOR, CLOCK_DIGITS, ENROLMENT, STAFFING, Section
from bulletin.core.board.text.validation import ERASED_NAME

AUDIT_LOG_ENTRIES_MAX: Final = 1000
"""Maximum number of entries in each section of the audit log."""

SIDE_EFFECTS_MAX: Final = 100
"""Maximum number of entries for one command's side effects, so that it can't flush a section."""

_BATCH_INTERVAL_SECONDS_MAX: Final = 60

_COURSE_SETTINGS: Final = frozenset({ANNOUNCEMENTS, ARCHIVED, PRIVATE, SPACE_TITLE, THREADED, TITLE, TOPIC})
"""Setting one of these is part of running a course, and counts as enrolment."""

_SPACE_ACTIONS: Final = frozenset({
    APPROVED, ARCHIVED, LINK, MUTED, REMOVED, ROLE, ROSTER_CHANGED, SPACE_CREATED, SPACE_RESET, SPACE_TITLE,
    TRASHED,
})  # fmt: skip
"""In a space's first channel, these apply to the whole space."""


def audit(
    settings: BoardSettings, actor: Actor, action: str, channel: str, whom: str, value: object,
    *, previous: object = None, section: str | None = None, part: str = ""
) -> None:  # fmt: skip
    """Add an entry to the audit log, and evict another if its section is full.

    :param previous: the value that the action has replaced.
    :param section: the mark of the entry's section, if the action doesn't imply it.
    :param part: digits that tell a command's entries in one section apart.
    """
    by = _logged_name(actor)
    suffix = (
        BY_ADMINISTRATOR
        if actor.revision >= Gate.AUDIT_MARKS_ADMINISTRATORS and settings.users.is_administrator(by)
        else ""
    )
    entry = AuditEntry(actor.time, by, action, channel, whom, value)
    has_sections = actor.revision >= Gate.AUDIT_SECTIONS
    mark = (section or _section_mark(settings, entry, previous)) if has_sections else ""
    key = f"{actor.clock:0{CLOCK_DIGITS}x}{part}{mark}{suffix}"
    if has_sections:
        peers = settings.audit.section_of(key, entry)
        while peers.size >= AUDIT_LOG_ENTRIES_MAX:
            settings.set(AUDIT_LOG, "", _next_to_evict(settings, peers, actor.revision), None)
    elif len(entries := settings.get_all(AUDIT_LOG)) >= AUDIT_LOG_ENTRIES_MAX:
        settings.set(AUDIT_LOG, "", _audit_entry_to_evict(settings, entries), None)
    settings.set(AUDIT_LOG, "", key, entry)


def audit_side_effects(
    settings: BoardSettings, actor: Actor, effects: Iterable[tuple[str, str, str, object]]
) -> None:
    """Log what a command did besides its main action. A command may call this only once.

    :param effects: the action, channel, user and value of each entry.
    """
    for number, effect in enumerate(islice(effects, SIDE_EFFECTS_MAX)):
        audit(settings, actor, *effect, part=f"{number:02}")


def _next_to_evict(settings: BoardSettings, section: Section, revision: int) -> str:
    """Return the oldest entry of the busiest account's most frequent action.

    So a busy user pushes out nobody else's entries, and bulk work doesn't push out the user's rarer actions.
    """
    keys, entries = section.busiest_keys(), settings.get_all(AUDIT_LOG)
    if revision < Gate.AUDIT_EVICTS_BULK_FIRST:
        return keys[0]
    # Invitations are issued in bulk, and only their value tells them from reset links.
    actions = [(each.action, each.action == LINK and each.value) for each in map(entries.__getitem__, keys)]
    [(most_frequent, _)] = Counter(actions).most_common(1)  # In a tie, this is the one that occurs first.
    return keys[actions.index(most_frequent)]


def _section_mark(settings: BoardSettings, entry: AuditEntry, previous: object) -> str:
    if entry.action == MAY_INVITE:
        return STAFFING
    if entry.action != ROLE:
        return ENROLMENT if entry.action in _COURSE_SETTINGS and entry.value else ""
    if entry.value and settings.bots.account_of(entry.whom) == settings.bots.account_of(entry.by):
        return ""  # An administrator who joins a private channel can read it, which no roster may cover up.
    return ENROLMENT if {previous, entry.value} <= {None, MEMBER} else STAFFING


def audit_batch(settings: BoardSettings, actor: Actor, action: str, whom: str, count: int) -> None:
    """Log one batch of a bulk action. Consecutive batches share an entry, which has their total count."""
    entries = settings.get_all(AUDIT_LOG)
    if entries and actor.revision >= Gate.FLOOD_CLEANUP:
        key, latest = max(entries.items())
        is_recent = actor.time - latest.time <= _BATCH_INTERVAL_SECONDS_MAX
        is_alike = latest == latest._replace(by=_logged_name(actor), action=action, channel="", whom=whom)
        if is_recent and is_alike and isinstance(latest.value, int):
            count += latest.value
            settings.set(AUDIT_LOG, "", key, None)
    audit(settings, actor, action, "", whom, count)


def title_fields(settings: BoardSettings, entries: Sequence[AuditEntry]) -> list[dict[str, str]]:
    """Return the fields that name each entry's space, or its channel in a space.

    :param entries: the newest entries, oldest first.
    """
    spaces, titles = settings.spaces, []
    former: dict[str, str] = {}  # A space may be gone, or have taken a deleted channel's name.
    deleted: set[str] = set()  # Today's channel of such a name is another one.
    for entry in reversed(entries):
        name = entry.channel
        if entry.action == REMOVED:
            deleted.add(name)
        if entry.action in (TRASHED, REMOVED) and isinstance(entry.value, str):
            former[name] = entry.value
        title = former.get(name, spaces.space_label(name) if spaces.is_space(name) else "")
        space = spaces.space_of(name)
        if title and entry.action in _SPACE_ACTIONS:
            titles.append({"space_title": title})
        elif space and name not in deleted:
            channel_title = settings.get(TITLE, name) or name
            titles.append({"channel_title": channel_title, "in_space": spaces.space_label(space)})
        else:
            titles.append({})
        if entry.action == SPACE_CREATED:
            former[name] = ""
    return titles[::-1]


def _logged_name(actor: Actor) -> str:
    return "" if actor.auth is AuthMethod.ADMINISTRATOR else actor.user


def anonymize_entries(settings: BoardSettings, names: Container[str]) -> None:
    """Replace these users' names and display names in all entries."""
    for key, entry in sorted(settings.get_all(AUDIT_LOG).items()):
        anonymous = entry._replace(by=ERASED_NAME) if entry.by in names else entry
        if entry.whom in names and entry.action != PINNED:  # a pin has a post's number there
            value = ERASED_NAME if entry.action == DISPLAY_NAME and entry.value else entry.value
            anonymous = anonymous._replace(whom=ERASED_NAME, value=value)
        if anonymous != entry:
            settings.set(AUDIT_LOG, "", key, anonymous)


def _audit_entry_to_evict(settings: BoardSettings, entries: Mapping[str, AuditEntry]) -> str:
    """Choose from the whole log, as commands from before `Gate.AUDIT_SECTIONS` do."""
    holders = {
        key: (settings.bots.account_of(entry.by), key.endswith(BY_ADMINISTRATOR))
        for key, entry in entries.items()
    }
    counts = Counter(holders.values())
    busiest = max(counts, key=lambda holder: (counts[holder], holder))
    return min(key for key, holder in holders.items() if holder == busiest)
