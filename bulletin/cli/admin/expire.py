"""The ``expire`` command, which limits how long private messages and the posts of all channels are kept."""

from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.output import format_time
from bulletin.cli.parser import YES, Argument, command
from bulletin.core.board.handlers.dates import DAY
from bulletin.core.board.handlers.periods import PERIOD_DAYS_MAX, PERIOD_DAYS_MIN, Period, PeriodKind
from bulletin.core.errors import N_
from bulletin.core.operations.periods import PreviewPeriod, SetPeriod, periods_in
from bulletin.core.operations.table import OPERATOR, ReadLevel
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import OptionType, choice, integer
from bulletin.transport.endpoints import quote_input

_NEVER: Final = "never"

_LABELS: Final = {
    PeriodKind.PRIVATE: N_("Private messages and groups"),
    PeriodKind.CHANNELS: N_("Posts in all channels"),
}


def _parse_days(text: str) -> int | str:
    try:
        return text if text == _NEVER else int(integer(PERIOD_DAYS_MIN, PERIOD_DAYS_MAX).parse(text))
    except UsageError:
        template = N_("{given} is not a period. Type a number of days from {least} to {most}, or never")
        raise UsageError(
            template, given=quote_input(text), least=PERIOD_DAYS_MIN, most=PERIOD_DAYS_MAX
        ) from None


@command(
    "expire",
    N_(
        "Shows or sets after how many DAYS posts are permanently deleted: at least 30, or never. KIND is "
        "private, for private messages and groups, or channels, for a limit that owners can only shorten. A "
        "new or shorter period is announced to everybody, and deletes nothing for seven days."
    ),
    Argument(N_("KIND"), "kind", choice(*PeriodKind), optional=True),
    Argument(N_("DAYS"), "days", OptionType(_parse_days), optional=True),
    options=(YES,),
)
async def expire(admin: Admin, kind: str | None, days: int | str | None, *, yes: bool) -> None:
    kinds = [*PeriodKind] if kind is None else [PeriodKind(kind)]
    if days is not None:
        await _change(admin, kinds[0], days if isinstance(days, int) else None, yes=yes)
    periods = periods_in(await admin.board.settings(mine=True))
    for each in kinds:
        _show(admin, each, periods.get(each))


async def _change(admin: Admin, kind: PeriodKind, days: int | None, *, yes: bool) -> None:
    admin.require_unambiguous_board()
    current = periods_in(await admin.board.settings(mine=True)).get(kind)
    if days is not None and (current is None or days < current.days):
        await _confirm(admin, kind, days, current, yes=yes)
    await admin.board.ask(SetPeriod(OPERATOR, kind, days))


async def _confirm(admin: Admin, kind: PeriodKind, days: int, current: Period | None, *, yes: bool) -> None:
    page = await admin.board.ask(PreviewPeriod(ReadLevel.LINEARIZABLE, kind, days))
    count = page.deleted_posts
    while page.cursor:
        page = await admin.board.ask(PreviewPeriod(ReadLevel.LINEARIZABLE, kind, days, page.cursor))
        count += page.deleted_posts
    show = admin.show
    show.notice(
        N_("{label}: on {start}, the board will permanently delete {posts}, with all attachments."),
        label=show.translate(_LABELS[kind]),
        start=format_time(page.start),
        posts=show.language.count("{number} post", "{number} posts", count),
    )
    show.notice(
        N_("Posts since {time} stay, each until it is {days} days old."),
        time=format_time(page.start - days * DAY),
        days=days,
    )
    consequences = N_("Every member will see a notice. Until the deletion, you can cancel with: {command}")
    cancel = admin.command("expire", kind, _NEVER if current is None else str(current.days))
    await admin.warn_and_confirm(consequences, yes=yes, command=cancel)


def _show(admin: Admin, kind: PeriodKind, period: Period | None) -> None:
    label = admin.show.translate(_LABELS[kind])
    if period is None:
        admin.show.say(N_("{label}: no period is set."), label=label)
    else:
        template = N_("{label}: deleted after {days} days, from {start} on.")
        admin.show.say(template, label=label, days=period.days, start=format_time(period.start))
    days, start = period or (None, None)
    admin.show.record(kind=kind.value, days=days, start=start)
