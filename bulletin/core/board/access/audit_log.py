"""The audit log, which records what administrators and moderators do. It is stored as a setting."""

from collections import Counter
from collections.abc import Container, Mapping
from typing import Any, Final

from bulletin.core.board.actor import Actor
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import Gate
from bulletin.core.board.settings import AUDIT_LOG, DISPLAY_NAME, PINNED
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.text.validation import ERASED_NAME

AUDIT_LOG_ENTRIES_MAX: Final = 1000
"""Maximum number of entries in the audit log."""

_BATCH_INTERVAL_SECONDS_MAX: Final = 60

_BY_ADMINISTRATOR: Final = "+"
"""The suffix of an entry's key if its user was an administrator at the time."""


def audit(settings: SettingsStore, actor: Actor, *entry: Any) -> None:
    """Add an entry to the audit log.

    If the log is full, the oldest entry of the user with the most entries is evicted. Otherwise one busy
    user could push out everybody else's entries. What a user did as an administrator is counted separately, so that
    they can't push it out after a demotion.

    :param entry: the values of the last four :data:`~bulletin.core.board.settings.AUDIT_ENTRY_FIELDS`.
    """
    entries = settings.get_all(AUDIT_LOG)
    if len(entries) >= AUDIT_LOG_ENTRIES_MAX:
        settings.set(AUDIT_LOG, "", _audit_entry_to_evict(settings, entries), None)
    by = _logged_name(actor)
    suffix = (
        _BY_ADMINISTRATOR
        if actor.revision >= Gate.AUDIT_MARKS_ADMINISTRATORS and settings.is_administrator(by)
        else ""
    )
    settings.set(AUDIT_LOG, "", f"{actor.clock:014x}{suffix}", [actor.time, by, *entry])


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
    holders = {
        key: (settings.account_of(by), key.endswith(_BY_ADMINISTRATOR))
        for key, (_, by, *_) in entries.items()
    }
    counts = Counter(holders.values())
    busiest = max(counts, key=lambda holder: (counts[holder], holder))
    return min(key for key, holder in holders.items() if holder == busiest)
