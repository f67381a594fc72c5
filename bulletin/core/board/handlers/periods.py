"""The operator's two periods, after which private messages and the posts of all channels expire.

A new or shorter period takes effect only after a wait, so that no single slip destroys history.
The leader enforces them in :mod:`bulletin.core.server.period_scans`.
"""

from enum import StrEnum, auto
from typing import Final, NamedTuple

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, operator_only
from bulletin.core.board.commands import Command, Payload
from bulletin.core.board.handlers.dates import DAY
from bulletin.core.board.model import StreamHead, StreamKind
from bulletin.core.board.settings import CHANNEL_DAYS, CHANNEL_DAYS_FROM, PRIVATE_DAYS, PRIVATE_DAYS_FROM
from bulletin.core.board.state import BoardState
from bulletin.core.value_class import value

PERIOD_DAYS_MIN: Final = 30
PERIOD_DAYS_MAX: Final = 36_500

WAIT_SECONDS: Final = 7 * DAY
"""How long a new or shorter period waits. The handler uses this, so changing it needs a gate."""


class PeriodKind(StrEnum):
    """The posts that a period covers. The value is its word in requests and commands."""

    PRIVATE = auto()
    """Inboxes and group conversations."""
    CHANNELS = auto()


PERIOD_SETTINGS: Final = {
    PeriodKind.PRIVATE: (PRIVATE_DAYS, PRIVATE_DAYS_FROM),
    PeriodKind.CHANNELS: (CHANNEL_DAYS, CHANNEL_DAYS_FROM),
}


class Period(NamedTuple):
    """From the time ``start`` on, posts expire after ``days``."""

    days: int
    start: float


def period_of(settings: BoardSettings, kind: PeriodKind) -> Period | None:
    """Return a period, even if it has yet to take effect."""
    days, start = PERIOD_SETTINGS[kind]
    stored = settings.get(days)
    return None if stored is None else Period(stored, settings.get_all(start)[""])


def has_period(settings: BoardSettings) -> bool:
    return any(period_of(settings, kind) for kind in PeriodKind)


def period_kind_of(settings: BoardSettings, stream: StreamHead) -> PeriodKind:
    """Return the period that covers an inbox or a channel."""
    is_private = stream.kind is StreamKind.INBOX or settings.groups.is_group(stream.name)
    return PeriodKind.PRIVATE if is_private else PeriodKind.CHANNELS


def days_kept(own_days: int | None, period: Period | None, time: float) -> int | None:
    """Return the shorter of a channel's own limit and a period. A period counts once it has taken effect."""
    if period is None or time < period.start:
        return own_days
    return min(own_days or period.days, period.days)


def changed_period(current: Period | None, days: int, time: float) -> Period:
    """Return the period that applies after the operator sets ``days``.

    A new or shorter period starts after the wait. Any other keeps the current start, even if that is still
    ahead.
    """
    if current is None or days < current.days:
        return Period(days, time + WAIT_SECONDS)
    return Period(days, current.start)


@value
class PeriodChange(Payload):
    """The payload of a command that sets a period.

    :param kind: the value of a `PeriodKind`.
    :param days: None lets the posts stay.
    """

    kind: str
    days: int | None


def _set_period(board: BoardState, actor: Actor, _command: Command, change: PeriodChange) -> None:
    settings, kind = board.settings, PeriodKind(change.kind)
    current = period_of(settings, kind)
    new = None if change.days is None else changed_period(current, change.days, actor.time)
    if new != current:
        days, start = PERIOD_SETTINGS[kind]
        settings.set(days, "", "", change.days)
        settings.set(start, "", "", None if new is None else new.start)
        is_private = kind is PeriodKind.PRIVATE
        audit(settings, actor, PRIVATE_DAYS if is_private else CHANNEL_DAYS, "", "", change.days)


SET_PERIOD: Final = CommandRule(
    kind=121, payload=PeriodChange, handler=_set_period,
    applies_to=BOARD, needs=Access.NONE, who=operator_only, when_muted=True,
)  # fmt: skip
