"""The terms in which a subject's module declares what ``set`` checks and does for a setting.

A setting has at most one `ChangeRule`, so the order of its checks never depends on the order of imports.
A setting without one is stored and audited as its declaration says.
"""

from collections.abc import Callable, Sequence
from typing import Final, NamedTuple, Self

import attrs

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.permissions import has_admin_rights, role_of
from bulletin.core.board.access.shares import check_item_share
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.capacity import item_usage
from bulletin.core.board.commands import AuthMethod, Payload, Value
from bulletin.core.board.setting_rules import Audit, Writer
from bulletin.core.board.settings import (
    MODERATOR,
    OWNER,
    RULES,
    VALUES_PER_SETTING_MAX,
    AnySetting,
    any_setting,
)
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value as value_class


@value_class
class SettingChange(Payload):
    """The payload of a command that changes a setting (see :mod:`bulletin.core.board.settings`).

    :param value: the new value, or None to remove the setting.
    :param keeps_webhooks: whether the users whom the change removes or demotes keep their webhooks.
    :param only_higher: whether a stored number or role stays if the new one is lower.
    :param generation: the generation of a read position, or None if the client knows none.
    :param limits: for a removal of expired posts, the ``retention_limits`` under which they expired.
        It is None before `Gate.CONDITIONAL_EXPIRY`, and the removal is then unconditional.
    :param whole_space: confirms that archiving a space's first channel is meant for all its channels.
    :param kept_guests: the guests who stay in a public channel that becomes private.
    """

    setting: AnySetting = attrs.field(converter=any_setting)
    subject: str
    which: str
    value: Value
    keeps_webhooks: bool = False
    only_higher: bool = False
    generation: int | None = None
    limits: list[int | None] | None = attrs.field(default=None, hash=False)  # a list is unhashable
    whole_space: bool = False
    kept_guests: Sequence[str] = attrs.field(default=(), hash=False)

    @classmethod
    def unpack(cls, data: bytes) -> Self:
        """Decode the payload, and raise ``ValueError`` if this version doesn't know the setting."""
        change = super().unpack(data)
        if change.setting not in RULES or RULES[change.setting].writer is Writer.HANDLER:
            raise ValueError(f"unknown setting {change.setting!r}")
        return change


class ListLimit(NamedTuple):
    """How many values of a setting one subject may have, and the reason for refusing another."""

    length: int
    reason: Reason


def default_limit(_revision: int) -> ListLimit:
    return ListLimit(VALUES_PER_SETTING_MAX, Reason.TOO_MANY_NAMES)


def check_list_length(setting: str, length: int, revision: int, added: int = 1) -> None:
    """Refuse to add values of a setting to a subject that has ``length`` of them, beyond its limit."""
    limit = change_rule_of(setting).limit(revision)
    if limit is not None and length + added > limit.length:
        raise Refusal(Code.FULL, "ajuste", limit.reason)


def is_own_setting(_settings: BoardSettings, actor: Actor, change: SettingChange) -> bool:
    return change.subject == actor.user and actor.auth is not AuthMethod.UNAUTHENTICATED


def is_declared_writer(settings: BoardSettings, actor: Actor, change: SettingChange) -> bool:
    """Return whether the setting's `Writer` includes a user who is no administrator."""
    writer = RULES[change.setting].writer
    if writer is Writer.NAME:
        return change.subject == actor.user
    if writer is Writer.SELF:
        return is_own_setting(settings, actor, change)
    if writer is Writer.ADMINISTRATOR or not change.subject:
        return False
    role = role_of(settings, actor.user, actor.auth, change.subject)
    return role == OWNER or (role == MODERATOR and writer is Writer.MODERATOR)


def store_value(board: BoardState, actor: Actor, change: SettingChange) -> None:
    """Store or remove a value. Refuse a new one for which there is no room."""
    settings, setting, subject, which = board.settings, change.setting, change.subject, change.which
    if change.value is None:
        settings.discard(setting, subject, which)
        return
    values = settings.get_all(setting, subject)
    obsolete = change_rule_of(setting).obsolete_keys(board, actor, change)
    if which not in values:
        check_list_length(setting, len(values) - len(obsolete), actor.revision)
        # Administrators are exempt from the limit, so that other users cannot lock them out by reaching it.
        if not has_admin_rights(settings, actor.user, actor.auth):
            item_usage(settings).check("ajuste")
        if which:  # a subject's single value is bounded, and may be how its owner deletes it
            check_item_share(settings, actor, "ajuste")
    settings.set(setting, subject, which, change.value)
    for key in obsolete:
        settings.set(setting, subject, key, None)


def audit_change(
    settings: BoardSettings, actor: Actor, change: SettingChange, previous: object = None
) -> None:
    """Add the audit entry that the setting's declaration asks for, if any."""
    rule = RULES[change.setting]
    if (
        rule.audit in (Audit.VALUE, Audit.REDACTED)
        and actor.auth is not AuthMethod.UNAUTHENTICATED
        and not settings.groups.is_group(change.subject)
    ):
        place = ("", change.subject) if rule.of_user else (change.subject, change.which)
        shown = change.value if rule.audit is Audit.VALUE else change.value is not None
        audit(settings, actor, change.setting, *place, shown, previous=previous)


def apply_change(board: BoardState, actor: Actor, change: SettingChange) -> None:
    """Store a value, run its setting's ``effect``, and audit the change."""
    previous = board.settings.get(change.setting, change.subject, change.which)
    store_value(board, actor, change)
    change_rule_of(change.setting).effect(board, actor, change, previous)
    if change.value is not None or previous is not None:
        audit_change(board.settings, actor, change, previous)


def with_end_time(actor: Actor, change: SettingChange) -> SettingChange:
    """Replace a duration in seconds by the time at which it ends."""
    if isinstance(change.value, int | float):
        return attrs.evolve(change, value=change.value + actor.time)
    return change


@attrs.frozen(kw_only=True)
class ChangeRule:
    """The checks and effects of one setting. They also get removals, whose ``value`` is None.

    :param takes_webhooks: whether, in this revision, a `Key.USER` may also be a webhook's name.
    :param is_leaving: whether the user only leaves a channel. That needs no role, and no mute prevents it.
    :param who: whether a user who is no administrator may make the change.
    :param check: refuses a permitted change. It must change nothing.
    :param handler: makes the change. One that doesn't call `apply_change` gets no effect and no audit entry.
    :param obsolete_keys: selects other values of the subject, which are removed when this one is stored.
    :param limit: returns a subject's limit in this revision, or None if there is none.
    :param effect: changes whatever depends on the stored value. It also gets the previous value, which may be
        the same. It must not refuse.
    """

    takes_webhooks: Callable[[int], bool] = lambda _: False
    is_leaving: Callable[[Actor, SettingChange], bool] = lambda *_: False
    who: Callable[[BoardSettings, Actor, SettingChange], bool] = is_declared_writer
    check: Callable[[BoardState, Actor, SettingChange], None] = lambda *_: None
    handler: Callable[[BoardState, Actor, SettingChange], None] = apply_change
    obsolete_keys: Callable[[BoardState, Actor, SettingChange], list[str]] = lambda *_: []
    limit: Callable[[int], ListLimit | None] = default_limit
    effect: Callable[[BoardState, Actor, SettingChange, object], None] = lambda *_: None


CHANGE_RULES: Final[dict[str, ChangeRule]] = {}
"""The rules by setting. Importing :mod:`bulletin.core.board.handlers.setting_changes` completes it."""

_DEFAULT_RULE: Final = ChangeRule()


def on_change(setting: AnySetting, rule: ChangeRule) -> None:
    """Register the rule of a setting."""
    if setting in CHANGE_RULES:
        raise ValueError(f"the setting {setting} already has a rule")
    if RULES[setting].writer is Writer.HANDLER:
        raise ValueError(f"`set` never changes the setting {setting}")
    CHANGE_RULES[setting] = rule


def change_rule_of(setting: str) -> ChangeRule:
    return CHANGE_RULES.get(setting, _DEFAULT_RULE)
