"""Builds the later board for a restore that follows the restore of an older backup.

For example, an operator restores Monday's backup on Friday, and then prefers Thursday's. The *first attempt*
is the board that was made from Monday's. It lacks the roles and passwords of Tuesday, although nobody has
revoked them, and it can't know that a post of Tuesday was deleted on Friday. So Thursday's backup is compared
with the *original* board, which the first restore has moved aside. From the first attempt, only the
restrictions that people made on it are added. The same holds for each further attempt, if the operator has
tried several older backups.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

import attrs

from bulletin.core.board.access.grants import grants_of
from bulletin.core.board.access.joinable import self_service_memberships
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.merges import Merge, merge_values
from bulletin.core.board.model import StreamKind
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
    CHANNEL_DAYS,
    CHANNEL_DAYS_FROM,
    EMAIL,
    ERASED,
    GRANTS_REVOKED,
    GUEST,
    HANDLE,
    IDENTITY_OWNER,
    IMPORTED_USER,
    IN_HANDLE,
    JOIN_LINK,
    LINK,
    LINKED_IDENTITY,
    MAY_INVITE,
    PASSWORD,
    PRIVATE,
    PRIVATE_DAYS,
    PRIVATE_DAYS_FROM,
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

LOCKED_SUFFIX: Final = b"locked by restore"
"""The suffix of the password verifier with which a restore locks an account.

It distinguishes a locked account from one whose password was set after the restore.
"""

_CHANGED_BY_ACTION: Final[Mapping[str, tuple[AnySetting, ...]]] = {
    BOT: (TOKEN,),
    CHANNEL_DAYS: (CHANNEL_DAYS, CHANNEL_DAYS_FROM),
    GUEST: (GUEST, ADMINISTRATOR, MAY_INVITE),
    IDENTITY_OWNER: (LINKED_IDENTITY,),
    LINK: (LINK, JOIN_LINK),
    PRIVATE_DAYS: (PRIVATE_DAYS, PRIVATE_DAYS_FROM),
    ROLE: (ROLE, BARRED),
    ROSTER_CHANGED: (ROLE, BARRED),
}
"""The settings that an action of the audit log may change.

Any other action changes only the setting of its name.
"""

_MARKS: Final = frozenset({ERASED, TRASHED})
"""These are declared with `Merge.BY_STEP`, and restrict if either board has them."""


def add_attempt(original: LaterBoard, attempt: LaterBoard, forked_at: float) -> LaterBoard:
    """Return the original board, with the restrictions that were made on an attempt.

    :param forked_at: when the attempt's backup was made. Up to then, both boards have the same history.
    """
    settings, later = BoardSettings(rows_of(original.settings), []), attempt.settings
    for name, head in original.streams.items():
        if head.kind is StreamKind.CHANNEL:
            settings.channels.classify(name)
    # A value may differ because somebody changed it on the attempt, or because the older backup lacked it.
    # Only a change leaves an entry in the audit log.
    entries = [each for each in later.get_all(AUDIT_LOG).values() if each.time > forked_at]
    addresses = {address for entry in entries for address in _changed_by(entry, settings, later)}
    # A name may be a user's on one board, and a channel's on the other.
    ambiguous = {
        name
        for name, head in attempt.streams.items()
        if original.streams.get(name, head).kind is not head.kind
    }
    locked = _changed_passwords(original, attempt) - ambiguous
    # A reset removes the e-mail address and the linked identity, since they may be an intruder's.
    addresses.update(_addresses(EMAIL, locked, settings), _addresses(LINKED_IDENTITY, locked, settings))
    for setting in BANNED, BLOCKED, ERASED:
        addresses.update(_addresses(setting, later.by_subject(setting), later))
    for setting, subject, which in sorted(each for each in addresses if ambiguous.isdisjoint(each[1:])):
        merge = Merge.EITHER if setting in _MARKS else RULES[setting].merge
        merged = merge_values(
            merge, settings.get(setting, subject, which), later.get(setting, subject, which)
        )
        settings.set(setting, subject, which, merged)
    for channel in sorted({each.channel for each in entries if each.action == REMOVED}):
        settings.set(REMOVED, channel, "", True)  # The attempt lacks this mark if the name is in use again.
    _add_imported_users(settings, original, attempt)
    for user in sorted(locked):
        # This differs from every real verifier, so the merge locks the account.
        settings.set(PASSWORD, user, "", b"changed")
    for user in sorted(settings.by_subject(TOKEN)):
        for id_, token in sorted(settings.get_all(TOKEN, user).items()):
            # The attempt has inherited the older logins, so it lacks one of them only if that has ended.
            if user in locked or (token.issued_at <= forked_at and later.get(TOKEN, user, id_) is None):
                settings.set(TOKEN, user, id_, None)
    return attrs.evolve(
        original,
        level=max(original.level, attempt.level),
        time=max(original.time, attempt.time),
        streams={**attempt.streams, **original.streams},
        settings=settings,
        changed_posts=_latest_changes(original, attempt),
    )


def _add_imported_users(settings: BoardSettings, original: LaterBoard, attempt: LaterBoard) -> None:
    """Mark the users whom only the attempt has imported, so that the merge keeps its guests and bots."""
    for user in sorted(attempt.settings.by_subject(IMPORTED_USER).keys() - original.streams.keys()):
        settings.set(IMPORTED_USER, user, "", attempt.settings.get(IMPORTED_USER, user))


def _addresses(setting: AnySetting, subjects: Iterable[str], *boards: BoardSettings) -> Iterator[Address]:
    for subject in subjects:
        yield from ((setting, subject, which) for each in boards for which in each.get_all(setting, subject))


def _changed_by(entry: AuditEntry, original: BoardSettings, attempt: BoardSettings) -> Iterator[Address]:
    """Yield the values that an entry's action may have changed."""
    own = [any_setting(entry.action)] if entry.action in RULES else []
    for setting in _CHANGED_BY_ACTION.get(entry.action, own):
        rule = RULES[setting]
        subject = entry.whom if rule.of_user else entry.channel
        if rule.key is Key.USER and entry.whom:
            yield setting, subject, entry.whom
        else:
            yield from _addresses(setting, [subject], original, attempt)
    if entry.action in (HANDLE, IN_HANDLE):  # These entries have the handle's name in place of a user's.
        for board in original, attempt:
            yield from ((IN_HANDLE, user, entry.whom) for user in board.handles.people_in(entry.whom))
    if entry.action == PRIVATE and entry.value:
        # The owner saw who stays in the channel. People who joined only on the original board must not.
        yield from _addresses(ROLE, [entry.channel], original, attempt)
    if entry.action == GUEST and entry.value:  # A new guest leaves these channels without further entries.
        yield from ((ROLE, channel, entry.whom) for channel in self_service_memberships(original, entry.whom))
    # These actions also revoke the bots' tokens, webhooks and links that a user has created.
    if entry.action in (BANNED, BOT, GRANTS_REVOKED, GUEST):
        user = entry.by if entry.action == GRANTS_REVOKED else entry.whom
        yield from (grant.address for grant in grants_of(original, user, 0.0))


def _changed_passwords(original: LaterBoard, attempt: LaterBoard) -> set[str]:
    """Return the users whose password was set, changed or removed on the attempt.

    A password that has changed only on the original board differs too. But then the first restore has locked
    the account, unless it is an imported one that was still unclaimed.
    """
    before, after = original.settings, attempt.settings
    return {
        user
        for user in {*before.by_subject(PASSWORD), *after.by_subject(PASSWORD)}
        if user in attempt.streams
        and (verifier := after.get(PASSWORD, user)) != before.get(PASSWORD, user)
        and not (verifier or b"").endswith(LOCKED_SUFFIX)
        and not after.users.is_unclaimed(user)
    }


def _latest_changes(*boards: LaterBoard) -> list[ChangedPost]:
    """Return one change for each post: its deletion, or else its last edit."""
    changes = sorted(
        (post for board in boards for post in board.changed_posts),
        key=lambda post: (post.message is None, post.time),
    )
    return [*{(post.stream, post.seq, post.chain): post for post in changes}.values()]
