"""Finds the later board when a restore follows one of an older backup.

For example, an operator restores Monday's backup on Friday, and then prefers Thursday's. The *first attempt* is
the board that was made from Monday's. It lacks the roles and passwords of Tuesday, although nobody has revoked
them, and it can't know that a post of Tuesday was deleted on Friday. So Thursday's backup is compared with the
*original* board, which the first restore has moved aside. The first attempt adds only what was done on it.
"""

from collections.abc import Container, Iterable, Iterator, Mapping
from typing import Final

import attrs

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.merges import Merge, merge_values
from bulletin.core.board.personal_data import Address
from bulletin.core.board.setting_rules import Key
from bulletin.core.board.setting_values import AuditEntry
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    AUDIT_LOG,
    BANNED,
    BARRED,
    BLOCKED,
    BOT,
    DELETING,
    ERASED,
    GUEST,
    JOIN_LINK,
    LINK,
    MAY_INVITE,
    PASSWORD,
    REMOVED,
    ROLE,
    ROSTER_CHANGED,
    RULES,
    TOKEN,
    TRASHED,
    AnySetting,
    any_setting,
)
from bulletin.core.repairs.later_board import ChangedPost, LaterBoard, rows_of

_CHANGED_BY_ACTION: Final[Mapping[str, tuple[AnySetting, ...]]] = {
    BOT: (TOKEN,),
    GUEST: (GUEST, ADMINISTRATOR, MAY_INVITE),
    LINK: (LINK, JOIN_LINK),
    REMOVED: (REMOVED, DELETING),
    ROLE: (ROLE, BARRED),
    ROSTER_CHANGED: (ROLE, BARRED),
}
"""Any other action of the audit log changes only the setting that has its name."""

_MARKS: Final = frozenset({DELETING, ERASED, REMOVED, TRASHED})
"""These are declared with `Merge.BY_STEP`, and restrict if either board has them."""


def add_first_attempt(original: LaterBoard, attempt: LaterBoard) -> LaterBoard:
    """Return the original board, with the restrictions that were made on the first attempt."""
    settings, later = BoardSettings(rows_of(original.settings), []), attempt.settings
    # The audit log tells the values that somebody has changed from those that the older backup merely lacked.
    addresses = {
        address
        for entry in later.get_all(AUDIT_LOG).values()
        if entry.time > original.time
        for address in _changed_by(entry, settings, later)
    }
    for setting in BANNED, BLOCKED, ERASED:
        addresses.update(_addresses(setting, later.by_subject(setting), later))
    for setting, subject, which in sorted(addresses):
        merge = Merge.EITHER if setting in _MARKS else RULES[setting].merge
        merged = merge_values(
            merge, settings.get(setting, subject, which), later.get(setting, subject, which)
        )
        settings.set(setting, subject, which, merged)
    changed_passwords = {subject for setting, subject, _ in addresses if setting == PASSWORD}
    _end_logins(settings, later, original.time, changed_passwords)
    return attrs.evolve(
        original,
        level=max(original.level, attempt.level),
        time=max(original.time, attempt.time),
        streams={**attempt.streams, **original.streams},
        settings=settings,
        changed_posts=_latest_changes(original, attempt),
    )


def _addresses(setting: AnySetting, subjects: Iterable[str], *boards: BoardSettings) -> Iterator[Address]:
    for subject in subjects:
        yield from ((setting, subject, which) for each in boards for which in each.get_all(setting, subject))


def _changed_by(entry: AuditEntry, *boards: BoardSettings) -> Iterator[Address]:
    """Yield the values that an entry's action may have changed."""
    own = [any_setting(entry.action)] if entry.action in RULES else []
    for setting in _CHANGED_BY_ACTION.get(entry.action, own):
        rule = RULES[setting]
        subject = entry.whom if rule.of_user else entry.channel
        if rule.key is Key.USER and entry.whom:
            yield setting, subject, entry.whom
        else:
            yield from _addresses(setting, [subject], *boards)


def _end_logins(
    settings: BoardSettings, attempt: BoardSettings, replaced_at: float, changed_passwords: Container[str]
) -> None:
    """End the logins that the first attempt has ended, and lock the accounts whose password it has changed.

    The audit log lacks what people do themselves. But a login that the attempt lacks has ended if it is older
    than something that the attempt has inherited. And whoever changes a password logs in with it.

    :param changed_passwords: the users whose password an administrator has set or removed.
    """
    logins = attempt.by_subject(TOKEN)
    times = [token.issued_at for tokens in logins.values() for token in tokens.values()]
    times += [entry.time for entry in attempt.get_all(AUDIT_LOG).values()]
    inherited_until = max((each for each in times if each <= replaced_at), default=0.0)
    for user in sorted(settings.by_subject(PASSWORD)):
        tokens = logins.get(user, {})
        has_logged_in = any(each.issued_at > replaced_at for each in tokens.values())
        is_locked = user in changed_passwords or (
            has_logged_in and attempt.get(PASSWORD, user) != settings.get(PASSWORD, user)
        )
        if is_locked:
            settings.set(PASSWORD, user, "", b"changed")  # It differs from the backup's, whichever that is.
        for id_, token in sorted(settings.get_all(TOKEN, user).items()):
            if is_locked or (token.issued_at <= inherited_until and id_ not in tokens):
                settings.set(TOKEN, user, id_, None)


def _latest_changes(*boards: LaterBoard) -> list[ChangedPost]:
    """Return one change for each post: its deletion, or else its last edit."""
    changes = sorted(
        (post for board in boards for post in board.changed_posts),
        key=lambda post: (post.message is None, post.time),
    )
    return [*{(post.stream, post.seq, post.chain): post for post in changes}.values()]
