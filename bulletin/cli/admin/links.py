"""The commands ``setup`` and ``invite``, which issue links that are opened in a browser."""

from math import ceil
from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.guests import LAST_DAY, link_fields, say_what_link_opens
from bulletin.cli.output import format_time, warn_of_early_expiry
from bulletin.cli.parser import command
from bulletin.client.links import NewLink
from bulletin.client.options import TEXT
from bulletin.core.board.access.links import DEFAULT_DAYS, LinkKind
from bulletin.core.errors import N_
from bulletin.core.operations.people import LINK_DAYS_MAX
from bulletin.core.operations.people_replies import Link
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


def print_link(admin: Admin, link: NewLink) -> str:
    """Print a link's URL and return it. Only that goes to standard output, so that a script can capture it."""
    is_path = link.address.startswith("/")
    url = DEFAULT_PAGE_URL + link.address if is_path else link.address
    admin.show.result([url], id=link.id, link=url, **link_fields(link.guests))
    warn_of_early_expiry(admin.show, link.days_behind)
    if is_path:
        warn_of_default_url(admin)
    return url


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
    about = await admin.board.about()
    print_link(admin, await admin.board.create_setup_link())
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
            idle_with=("list", "revoke"),
        ),
        Option("teacher", FLAG, N_("invite one person, who becomes a teacher"), idle_with=("list", "revoke")),
        Option(
            "guest",
            FLAG,
            N_("invite guests, who read only the channels that they are added to"),
            excludes=("teacher",),
            idle_with=("list", "revoke"),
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
        await admin.board.revoke_link(id_)
        admin.show.result([admin.show.translate(N_("The link was revoked."))], revoked=id_)
    elif flags["list"]:
        await _list_links(admin)
    elif flags["teacher"]:
        print_link(admin, await admin.board.create_teacher_invitation(days))
        say_what_link_opens(admin.show, None)
        admin.show.notice(
            N_("The first person to accept this invitation becomes a teacher. Send it privately.")
        )
    else:
        if flags["guest"]:
            created = await admin.board.create_guest_invitation(channel or (), until=until, days=days)
        else:
            created = await admin.board.create_invitation(days)
        link = print_link(admin, created)
        say_what_link_opens(admin.show, created.guests)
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
    rows = []
    for link in await admin.board.links():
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
