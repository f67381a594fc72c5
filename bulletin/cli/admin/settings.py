"""``page``, ``limits`` and ``webhooks``: the address with which links begin, how much space files may take, and which programs can post."""

import re
from typing import Final
from urllib.parse import urlsplit

from bulletin.cli.admin.control_client import ask, settings_of
from bulletin.cli.admin.program import Admin, command
from bulletin.cli.output import moment
from bulletin.cli.parser import TEXT, Argument
from bulletin.core.board.settings import FILE_MAX, OPEN_SPACE, OWN_SPACE, PAGE
from bulletin.core.limits import MIB
from bulletin.core.wire.replies import WebhookList
from bulletin.core.wire.requests import ListWebhooks, ReadLevel, RevokeWebhook, Set
from bulletin.language import N_
from bulletin.runtime.options import Kind, Mistake, Option, choice
from bulletin.transport.endpoints import shown


def _address(text: str) -> str:
    parts = urlsplit(text)
    if parts.scheme not in {"http", "https"} or not parts.hostname or parts.query or parts.fragment:
        raise Mistake(N_("{given} is not an address such as https://board.example.org"), given=shown(text))
    return text.rstrip("/")


@command(
    "page",
    N_("show or change the address of the page for browsers"),
    N_(
        "Links to files and for webhooks begin with this address. bulletin-board sets its own one at each start, until you choose one with a "
        "name, such as https://board.example.org."
    ),
    Argument(N_("ADDRESS"), "address", Kind(_address), optional=True),
)
async def page(admin: Admin, address: str | None) -> None:
    if address is not None:
        await ask(admin, Set("", PAGE, "", "", address))
    now = (await settings_of(admin))[PAGE]
    admin.show.say(
        N_("The address of the page is {address}") if now else N_("The page has no address yet."), address=now
    )
    admin.show.record(page=now or None)


_UNITS: Final = "KMGT"


def _size(text: str) -> int:
    found = re.fullmatch(f"([1-9][0-9]{{0,8}})([{_UNITS}])(i?B)?", text.strip(), re.IGNORECASE)
    if found is None:
        raise Mistake(N_("{given} is not a size. Write it like 500M or 2G"), given=shown(text))
    return int(found[1]) << 10 * (_UNITS.find(found[2].upper()) + 1)


_LIMITS: Final = {
    "file-max": (FILE_MAX, N_("a file")),
    "account-space": (OWN_SPACE, N_("all files of a name with a password")),
    "open-space": (OPEN_SPACE, N_("all files of all other names together")),
}
"""The options, with their settings and what they limit."""


@command(
    "limits",
    N_("show or change how much space files may take"),
    N_(
        "Shows the limits of files, or changes those that you give, such as --file-max 500M. Files that are there already stay."
    ),
    options=tuple(Option(name, Kind(_size), phrase) for name, (_, phrase) in _LIMITS.items()),
)
async def limits(admin: Admin, **given: int | None) -> None:
    for name, (setting, _) in _LIMITS.items():
        size = given[name.replace("-", "_")]
        if size is not None:
            await ask(admin, Set("", setting, "", "", size))
    now = await settings_of(admin)
    say = admin.show.language.say
    rows = [(say(phrase), f"{now[setting] / MIB:g} MiB") for setting, phrase in _LIMITS.values()]
    admin.table((N_("limit of"), N_("size")), rows)
    admin.show.record(**{name.replace("-", "_"): now[setting] for name, (setting, _) in _LIMITS.items()})


@command(
    "webhooks",
    N_("list the webhooks of all channels, or revoke one"),
    N_(
        "Lists the addresses at which other programs can post. One without a channel is a legacy webhook of an earlier version: it posts "
        "wherever its name may. webhooks revoke ID revokes one permanently."
    ),
    Argument(N_("ACTION"), "action", choice("revoke"), optional=True),
    Argument("ID", "id_", optional=True),
    options=(Option("channel", TEXT, N_("only the webhooks of this channel")),),
)
async def webhooks(admin: Admin, action: str | None, id_: str | None, channel: str | None) -> None:
    if action is not None and not id_:
        raise Mistake(N_("revoke needs the ID of a webhook"))
    listed = await ask(admin, ListWebhooks(ReadLevel.LINEARIZABLE, "", channel or ""))
    assert isinstance(listed, WebhookList)
    if id_:
        await _revoke(admin, listed, id_.strip().lower(), channel or "")
        return
    for webhook in listed.webhooks:
        admin.show.record(
            id=webhook.id,
            channel=webhook.channel or None,
            name=webhook.name,
            creator=webhook.creator or None,
            created=webhook.created,
        )
    if not listed.webhooks:
        admin.show.say(N_("There are no webhooks."))
        return
    rows = [
        (webhook.id, webhook.channel or "-", webhook.name, webhook.creator or "-", moment(webhook.created))
        for webhook in listed.webhooks
    ]
    admin.table(("ID", N_("channel"), N_("name"), N_("created by"), N_("created")), rows)
    if listed.more:
        admin.show.say(N_("There are more webhooks. List those of one channel with --channel."))


async def _revoke(admin: Admin, listed: WebhookList, id_: str, channel: str) -> None:
    # One key can be in several channels.  A list that was cut off may lack the webhook; then the board decides.
    channels = [webhook.channel for webhook in listed.webhooks if webhook.id == id_] or [channel]
    for place in channels:
        await ask(admin, RevokeWebhook("", place, id_))
    admin.show.say(N_("The webhook is revoked. Its address no longer works."))
    admin.show.record(revoked=id_)
