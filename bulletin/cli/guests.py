"""Parses and prints a guest's end date, and describes the access that a link grants."""

from collections.abc import Callable
from datetime import date, datetime, time, timedelta
from typing import Any, Final

from bulletin.cli.output import Printer, format_time
from bulletin.core.errors import N_
from bulletin.core.operations.people_replies import GuestTerms, Person
from bulletin.runtime.errors import UsageError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import OptionType
from bulletin.transport.endpoints import quote_input

_YEARS: Final = range(2000, 2200)


def parse_last_day(text: str) -> float:
    """Return when a day ends in local time, in seconds since the epoch."""
    try:
        day = date.fromisoformat(text.strip())
    except ValueError:
        day = date.min
    if day.year not in _YEARS:
        raise UsageError(N_("{given} is not a date. Type it as YYYY-MM-DD"), given=quote_input(text))
    return datetime.combine(day + timedelta(days=1), time()).timestamp()


LAST_DAY: Final = OptionType(parse_last_day)


def format_end(until: float) -> str:
    """Show the last second of access, so that a last day appears as it was typed."""
    return format_time(until - 1)


def say_when_access_ends(show: Printer, until: float, now: float) -> None:
    """Tell a past date apart, since it may be a mistyped year."""
    if not until:
        show.say(N_("Their access has no end date."))
    elif until > now:
        show.say(N_("Their access ends at {time}."), time=format_end(until))
    else:
        show.say(N_("That date is past, so their access has ended. A later date restores it."))


def guest_status(show: Printer, person: Person, now: float) -> str:
    """Return a note for a list of people, which is empty for a member."""
    if not person.guest_until:
        return show.translate(N_("guest")) if person.is_guest else ""
    template = N_("guest until {time}") if person.guest_until > now else N_("guest, ended at {time}")
    return show.translate(template, time=format_end(person.guest_until))


def guest_fields(person: Person) -> dict[str, Any]:
    """Return what the JSON output adds for a guest."""
    is_marked = person.is_guest or person.guest_until
    return {"guest": person.is_guest, "guest_until": person.guest_until or None} if is_marked else {}


def link_fields(terms: GuestTerms | None) -> dict[str, Any]:
    """Return what the JSON output adds for a link that creates guests."""
    return {"guest": True, "channels": terms.channels, "guest_until": terms.until or None} if terms else {}


def say_what_link_opens(show: Printer, terms: GuestTerms | None, label: Callable[[str], str] = str) -> None:
    if terms is None:
        show.notice(N_("New accounts are members, who can read all public channels."))
        return
    if terms.channels:
        channels = escape_controls(", ".join(terms.titles or map(label, terms.channels)))
        show.notice(N_("New accounts are guests, who can read only: {channels}"), channels=channels)
    else:
        show.notice(N_("New accounts are guests, who can read no channel until its owner adds them."))
    if terms.until:
        show.notice(N_("Their access ends at {time}."), time=format_end(terms.until))
    if terms.sso_members:
        show.notice(
            N_("Users admitted by single sign-on are members instead, and can read all public channels.")
        )
