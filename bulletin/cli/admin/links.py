"""The commands ``setup`` and ``invite``, which issue links that are opened in a browser."""

from math import ceil
from typing import Any, Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import fetch_settings, send_request
from bulletin.cli.guests import LAST_DAY, link_fields, say_what_link_opens
from bulletin.cli.output import format_time, warn_of_early_expiry
from bulletin.cli.parser import command
from bulletin.client.links import link_url, new_link_key
from bulletin.client.options import TEXT
from bulletin.core.board.access.links import DEFAULT_DAYS, LinkKind
from bulletin.core.board.settings import PAGE_URL
from bulletin.core.errors import N_
from bulletin.core.operations.people import LINK_DAYS_MAX, CreateLink, ListLinks, RevokeLink, ShowAbout
from bulletin.core.operations.people_replies import About, Link, LinkCreated, LinkList
from bulletin.core.operations.table import ReadLevel
from bulletin.roles.supervisor.banner import qr_code
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import FLAG, Option, OptionType, integer

DEFAULT_PAGE_URL: Final = "http://127.0.0.1:5559"
"""The base of a link if the URL of the web UI is not set."""

_KIND_NAMES: Final = {
    LinkKind.SETUP: N_("setup"),
    LinkKind.INVITE: N_("invitation"),
    LinkKind.RESET: N_("reset"),
}


async def issue_link(
    admin: Admin, kind: LinkKind, *, user: str = "", days: int | None = None, **fields: Any
) -> str:
    """Issue a link and return it. Only the link goes to standard output, so that a script can capture it.

    :param user: whose password a reset link resets.
    :param days: for how long the link works; None for the default of its kind.
    :param fields: further fields of `CreateLink`.
    """
    page, key = (await fetch_settings(admin))[PAGE_URL], new_link_key()
    created = await send_request(admin, CreateLink("", kind, key, user, days, **fields))
    assert isinstance(created, LinkCreated)
    link = link_url(page or DEFAULT_PAGE_URL, kind, key)
    admin.show.result([link], id=created.id, link=link, **link_fields(created.guests))
    warn_of_early_expiry(admin.show, created.days_behind)
    if not page:
        warn_of_default_url(admin)
    if kind is LinkKind.INVITE:
        say_what_link_opens(admin.show, created.guests)
    return link


def warn_of_default_url(admin: Admin) -> None:
    admin.show.notice(
        N_(
            "The URL of the web UI is not set. If it is not {address}, replace that part of the link, "
            "and set it with: {command}"
        ),
        address=DEFAULT_PAGE_URL,
        command=admin.command("page", "https://board.example.org"),
    )


@command(
    "setup",
    N_(
        "Prints a link with which you name the board, choose who may join, and become its administrator. "
        "The link works once, expires after a day, and replaces any earlier setup link."
    ),
)
async def setup(admin: Admin) -> None:
    about = await send_request(admin, ShowAbout(ReadLevel.LINEARIZABLE))
    assert isinstance(about, About)
    await issue_link(admin, LinkKind.SETUP)
    admin.show.notice(N_("Whoever opens this link first becomes an administrator. It expires in a day."))
    if about.has_administrator:
        admin.show.notice(N_("The board already has an administrator, who will remain one."))


@command(
    "invite",
    N_(
        "Prints a link with which any number of people can create an account, even if the access policy "
        "is invite. At a terminal, it is also shown as a QR code."
    ),
    options=(
        Option(
            "days",
            integer(1, LINK_DAYS_MAX),
            N_("for how many days the link works"),
            str(DEFAULT_DAYS[LinkKind.INVITE]),
        ),
        Option("teacher", FLAG, N_("invite one person, who becomes a teacher")),
        Option(
            "guest",
            FLAG,
            N_("invite guests, who read only the channels that they are added to"),
            excludes=("teacher",),
        ),
        Option(
            "channel",
            OptionType(lambda text: [each.removeprefix("#") for each in text.split("\0")], repeatable=True),
            N_("with --guest: a public channel that they can read; repeat it for more"),
            needs="guest",
        ),
        Option(
            "until", LAST_DAY, N_("with --guest: the last day of their access, as YYYY-MM-DD"), needs="guest"
        ),
        Option(
            "list",
            FLAG,
            N_("show the setup, invitation and reset links that still work"),
            excludes=("revoke",),
        ),
        Option("revoke", TEXT, N_("revoke the link with this id (see --list)")),
    ),
)
async def invite(
    admin: Admin, days: int, revoke: str | None, channel: list[str] | None, until: float | None, **flags: bool
) -> None:
    if revoke is not None:
        id_ = revoke.strip().lower()
        await send_request(admin, RevokeLink("", id_))
        admin.show.result([admin.show.translate(N_("The link was revoked."))], revoked=id_)
    elif flags["list"]:
        await _list_links(admin)
    elif flags["teacher"]:
        await issue_link(admin, LinkKind.INVITE, days=days, for_teacher=True)
        admin.show.notice(
            N_("The first person to accept this invitation becomes a teacher. Send it privately.")
        )
    else:
        terms: dict[str, Any] = {
            "for_guests": flags["guest"],
            "channels": tuple(channel or ()),
            "guest_until": until or 0.0,
        }
        link = await issue_link(admin, LinkKind.INVITE, days=days, **terms)
        days = min(days, ceil((until - admin.now().wall) / 86_400)) if until else days
        if code := qr_code(link):
            admin.show.line(code)
        admin.show.notice(
            admin.show.language.count(
                "Anybody who has this link can join for {number} day.",
                "Anybody who has this link can join for {number} days.",
                days,
            )
        )


async def _list_links(admin: Admin) -> None:
    reply = await send_request(admin, ListLinks(ReadLevel.LINEARIZABLE, ""))
    assert isinstance(reply, LinkList)
    rows = []
    for link in reply.links:
        user, creator = link.which or None, link.creator or None
        mark = {"teacher": True} if link.for_teacher else link_fields(link.guests)
        admin.show.record(
            id=link.id, kind=link.kind, user=user, creator=creator, expires=link.expires, **mark
        )
        kind = N_("teacher") if link.for_teacher else N_("guest") if link.guests else _KIND_NAMES[link.kind]
        cells = user or "-", creator or "-", format_time(link.expires), _readable(admin, link)
        rows.append((link.id, admin.show.translate(kind), *cells))
    if rows:
        admin.show.table(("ID", N_("kind"), N_("user"), N_("created by"), N_("expires"), N_("opens")), rows)
    else:
        admin.show.say(N_("There are no links."))


def _readable(admin: Admin, link: Link) -> str:
    if link.guests is not None:
        return escape_controls(", ".join(link.guests.channels)) or "-"
    return admin.show.translate(N_("all public channels")) if link.kind is LinkKind.INVITE else "-"
