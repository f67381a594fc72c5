"""Requests that change and show settings."""

from collections.abc import Iterable, Sequence
from typing import Annotated, Any, Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import Value, invite_hash
from bulletin.core.board.handlers import setting_changes
from bulletin.core.board.handlers.read_positions import GENERATION_MAX
from bulletin.core.board.outcome import Outcome
from bulletin.core.board.setting_rules import TRUE, Key, Scope
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ARCHIVED,
    BANNED,
    BOARD_NAME,
    DISPLAY_NAME,
    INVITE,
    KEEP_DAYS,
    KEEP_POSTS,
    MUTED,
    PRIVATE,
    QUIET_DAYS,
    QUIET_HOURS,
    RATE_LIMITED,
    READ_POSITION,
    REMOVED,
    ROLE,
    RULES,
    SPACE,
    SPACE_TITLE,
    TITLE,
    TOPIC,
)
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal, Subject
from bulletin.core.input_checks.chosen_text import check_label
from bulletin.core.input_checks.imitations import (
    ChannelName,
    NameUse,
    UserName,
    check_display_name,
    check_moved_title,
    check_title,
)
from bulletin.core.limits import CHANNEL_MEMBERS_MAX
from bulletin.core.notifications.quiet_hours import normalize_quiet_days, normalize_quiet_hours
from bulletin.core.operations import budgets
from bulletin.core.operations.replies import (
    Noted,
    SettingsShown,
)
from bulletin.core.operations.request_fields import (
    CHANNEL,
    KEEP_WEBHOOKS,
    MINE,
    ONLY_HIGHER,
    OPTIONAL_CHANNEL,
    OPTIONAL_USER,
    WHICH,
    is_true,
    number_field,
)
from bulletin.core.operations.table import (
    BACKGROUND_DELAY_SECONDS,
    Query,
    Write,
    operation,
)
from bulletin.core.operations.texts import normalize_secret, to_single_line
from bulletin.core.value_class import value
from bulletin.core.wire.fields import (
    Field,
    Fields,
    list_of,
)

_AUDIT_LIMIT_MAX: Final = 100_000


def _setting(raw: object, field: str) -> str:
    rule = RULES.get(raw) if isinstance(raw, str) else None
    if rule is None or not rule.is_settable:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return str(raw)


_SETTING: Final = Field("ajuste setting", _setting)
_VALUE: Final = Field("valor value", lambda raw, field: (raw, field), None)


_GENERATION: Final = number_field("geracao generation", 0, GENERATION_MAX)
_WHOLE_SPACE: Final = Field("espaco_inteiro whole_space", is_true, default=False)
_KEEP_GUESTS: Final = Field(
    "manter_visitantes keep_guests", list_of(validation.name, CHANNEL_MEMBERS_MAX), ()
)


def _read_value(what: str, fields: Fields) -> Any:
    """Return a setting's new value in its stored form, or None to remove the setting."""
    raw, field = _VALUE.read(fields) or (False, "")
    if raw is False:
        return None
    if RULES[what].values is TRUE:
        raw = is_true(raw, field) or None
    elif what == TOPIC and isinstance(raw, str):
        raw = to_single_line(raw)
    elif what in (BOARD_NAME, DISPLAY_NAME) and isinstance(raw, str):
        raw = " ".join(raw.split()) or None
    elif what == QUIET_HOURS:
        raw = normalize_quiet_hours(raw, field)
    elif what == QUIET_DAYS:
        raw = normalize_quiet_days(raw, field)
    return None if raw is None else RULES[what].values.check(raw, field)


def _read_set(fields: Fields) -> SetSetting:
    """Read a change of a setting, and validate its value. Fields that the setting doesn't use are ignored.

    Permissions are checked later, by the state machine.
    """
    what = _SETTING.read(fields)
    rule = RULES[what]
    raw = _read_value(what, fields)
    channel = which = ""
    if rule.of_channel:
        channel = OPTIONAL_CHANNEL.read(fields)
        if not channel and rule.scope is Scope.CHANNEL:
            CHANNEL.refuse_missing(fields)
    if rule.key is not Key.NONE or rule.scope is Scope.USER:
        which = WHICH.read(fields) or WHICH.refuse_missing(fields)
    elif what == DISPLAY_NAME:
        which = WHICH.read(fields)
    keeps_webhooks = what in (ADMINISTRATOR, BANNED, ROLE, SPACE) and KEEP_WEBHOOKS.read(fields)
    only_higher = what in (READ_POSITION, ROLE, MUTED) and raw is not None and ONLY_HIGHER.read(fields)
    generation = _GENERATION.read(fields) if what == READ_POSITION else None
    whole_space = what == ARCHIVED and _WHOLE_SPACE.read(fields)
    user = OPTIONAL_USER.read(fields)
    kept_guests = _KEEP_GUESTS.read(fields) if what == PRIVATE and raw else ()
    return SetSetting(
        user, what, channel, which, raw, keeps_webhooks, only_higher, generation, whole_space, kept_guests
    )


@operation("ajustar", "set", budget=budgets.WRITE, read=_read_set)
@value
class SetSetting(Write[Noted]):
    """A request to change a setting (see :mod:`bulletin.core.board.settings`).

    :param channel: the channel that the setting belongs to, or empty.
    :param value: the new value, or None to remove the setting.
    :param keeps_webhooks: whether the users whom the change removes or demotes keep their webhooks.
    :param only_higher: whether a read position, a role or a mute stays if the new one is lower.
    :param generation: of a read position. The higher pair of generation and value stays.
    :param whole_space: confirms that archiving a space's first channel is meant for all its channels.
    :param kept_guests: the guests who stay in a public channel that becomes private. The others are removed.
    """

    user: Annotated[str, OPTIONAL_USER]
    what: Annotated[str, _SETTING]
    channel: Annotated[str, OPTIONAL_CHANNEL] = ""
    which: Annotated[str, WHICH] = ""
    value: Annotated[Value, _VALUE] = None
    keeps_webhooks: Annotated[bool, KEEP_WEBHOOKS] = False
    only_higher: Annotated[bool, ONLY_HIGHER] = False
    generation: Annotated[int | None, _GENERATION] = None
    whole_space: Annotated[bool, _WHOLE_SPACE] = False
    kept_guests: Annotated[tuple[str, ...], _KEEP_GUESTS] = ()

    def first_level(self) -> int:
        return 27 if self.kept_guests else RULES[self.what].first_level

    def commit_delay(self) -> float:
        return BACKGROUND_DELAY_SECONDS if self.what == READ_POSITION else 0.0

    def draft(self) -> Draft:
        what, subject, which, new = self.what, self.channel, self.which, self.value
        if what == INVITE and isinstance(new, str):
            new = invite_hash(normalize_secret(new))
        if what == DISPLAY_NAME:
            subject, which = which or self.user, ""
        elif RULES[what].scope is Scope.OWN:
            subject = self.user
        elif RULES[what].scope is Scope.USER:
            subject, which = which, ""
        return setting_changes.draft_change(
            what,
            subject,
            which,
            new,
            keeps_webhooks=self.keeps_webhooks,
            only_higher=self.only_higher,
            generation=self.generation,
            whole_space=self.whole_space,
            kept_guests=self.kept_guests,
        )

    def named_space(self) -> str:
        return str(self.value)

    def names(self) -> Sequence[NameUse]:
        key = RULES[self.what].key
        if key is Key.CHANNEL:
            return [ChannelName(self.which, "qual")] if self.value else []
        place = [ChannelName(self.channel, "canal")] if self.channel else []
        return [*place, UserName(self.which, "qual")] if key is Key.USER else place

    def is_careful(self) -> bool:
        return True

    def check_texts(self, board: BoardState) -> Refusal | None:
        if self.what == SPACE:
            return check_moved_title(board, self.user, self.channel, str(self.value or ""))
        if not isinstance(self.value, str):
            return None
        if self.what == DISPLAY_NAME:
            return check_display_name(board, self.which or self.user, self.value, self.user)
        if self.what in (TITLE, SPACE_TITLE):
            return check_title(board, self.channel, self.value, of_space=self.what == SPACE_TITLE)
        return check_label(self.value, "valor", Subject.TOPIC) if self.what == TOPIC else None

    def changed_channels(self, _outcome: Outcome, board: BoardState) -> Sequence[str]:
        if board.settings.trash.is_deleting(self.channel):
            return []  # The last batch announces it, so that subscribers find the channel gone.
        return board.settings.spaces.channels_affected(self.what, self.channel) if self.channel else []

    def cleanup_scope(self, _settings: BoardSettings) -> Iterable[str] | None:
        stops_floods = self.what in (MUTED, BANNED, REMOVED, KEEP_DAYS, KEEP_POSTS, RATE_LIMITED)
        return [self.channel] if stops_floods else None


@operation("ajustes", "settings", budget=budgets.LOOKUP)
@value
class ShowSettings(Query[SettingsShown]):
    """A request for a channel's settings, or for those of the board and the user if ``channel`` is empty.

    :param audit_log: whether to return only the audit log, which is for administrators.
    :param mine: whether to leave out the private channels that the user may not read.
    :param brief: whether a large channel's other ordinary members are only counted.
    :param limit: how many of the audit log's newest entries to return, or 0 for all.
    """

    user: Annotated[str, OPTIONAL_USER] = ""
    channel: Annotated[str, OPTIONAL_CHANNEL] = ""
    audit_log: Annotated[bool, Field("registro log", is_true, default=False)] = False
    mine: Annotated[bool, MINE] = False
    brief: Annotated[bool, Field("breve brief", is_true, default=False)] = False
    limit: Annotated[int, number_field("limite limit", 0, _AUDIT_LIMIT_MAX, 0)] = 0
