"""The ``confirm-date`` command, which lets posts expire again after a long gap in the date."""

from datetime import date, datetime, time

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.parser import Argument, command
from bulletin.core.board.settings import CONFIRMED_DATE
from bulletin.core.errors import N_
from bulletin.runtime.errors import UsageError


@command(
    "confirm-date",
    N_(
        "Confirms that today is DATE, written as YYYY-MM-DD. After a gap of over 100 days, the board deletes "
        "nothing by age until you do this. Take the date from a calendar, not from this machine."
    ),
    Argument(N_("DATE"), "today"),
)
async def confirm_date(admin: Admin, today: str) -> None:
    try:
        noon = datetime.combine(date.fromisoformat(today.strip()), time(12)).timestamp()
    except ValueError:
        raise UsageError(N_("write today's date as YYYY-MM-DD, such as 2027-03-31")) from None
    await admin.board.set(CONFIRMED_DATE, noon)
    admin.show.say(N_("The date is confirmed. Retention limits apply."))
    admin.show.record(confirmed=True)
