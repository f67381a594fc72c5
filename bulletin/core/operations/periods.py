"""Requests of ``bulletin expire``, which only a server's control socket accepts."""

from collections.abc import Iterable, Mapping
from typing import Annotated, Any, Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers.periods import (
    PERIOD_DAYS_MAX,
    PERIOD_DAYS_MIN,
    PERIOD_SETTINGS,
    SET_PERIOD,
    Period,
    PeriodChange,
    PeriodKind,
)
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.replies import Noted, Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER, number_field
from bulletin.core.operations.table import Query, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, Integer, OneOf, Real

_KIND: Final = Field("tipo kind", OneOf(PeriodKind))
_DAYS: Final = Integer(PERIOD_DAYS_MIN, PERIOD_DAYS_MAX)
_CURSOR: Final = number_field("cursor", 0, CLOCK_MAX, 0)


def periods_in(settings: Mapping[str, Any]) -> dict[PeriodKind, Period]:
    """Return the periods that the reply of ``settings`` has."""
    return {
        kind: Period(settings[days], settings[start])
        for kind, (days, start) in PERIOD_SETTINGS.items()
        if settings.get(days)
    }


@operation("definir prazo", "set_period", budget=budgets.WRITE, first_level=27)
@value
class SetPeriod(Write[Noted]):
    """A request to set the days after which private messages, or the posts of all channels, expire.

    :param days: None lets them stay.
    """

    user: Annotated[str, OPTIONAL_USER]
    kind: Annotated[PeriodKind, _KIND]
    days: Annotated[int | None, Field("dias days", _DAYS, None)] = None

    def draft(self) -> Draft:
        return SET_PERIOD.draft("", PeriodChange(self.kind.value, self.days))

    def cleanup_scope(self, _settings: BoardSettings) -> Iterable[str] | None:
        # Accepted even on a full disk, since the operator may be legally obliged to stop the expiry.
        return []


@value
class PeriodPreview(Reply):
    """How many posts a period would delete when it takes effect, counted in some of the board's streams.

    :param start: when the period would take effect, in seconds since the epoch.
    :param cursor: 0 if the count is complete. Otherwise send it in another request, and add up the counts.
    """

    start: Annotated[float, Field("start", Real(0, CLOCK_MAX))]
    deleted_posts: Annotated[int, Field("deleted_posts", Integer(0, CLOCK_MAX))]
    cursor: Annotated[int, _CURSOR] = 0


@operation("prever prazo", "preview_period", budget=budgets.SCAN, first_level=27)
@value
class PreviewPeriod(Query[PeriodPreview]):
    """A request to count the posts that a period would delete once it takes effect. It changes nothing."""

    kind: Annotated[PeriodKind, _KIND]
    days: Annotated[int, Field("dias days", _DAYS)]
    cursor: Annotated[int, _CURSOR] = 0
