"""The commands ``rename``, ``page`` and ``limits``: the board's name, its public URL, and the limits on attachments."""

import re
from typing import Final
from urllib.parse import urlsplit

from bulletin.cli.admin.command_runner import Admin, command
from bulletin.cli.admin.control_client import fetch_settings, send_request
from bulletin.cli.parser import Argument
from bulletin.core.board.settings import BOARD_NAME, FILE_SIZE_LIMIT, PAGE_URL, SHARED_QUOTA, USER_QUOTA
from bulletin.core.errors import N_
from bulletin.core.limits import MIB
from bulletin.core.wire.requests import SetSetting
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import Option, OptionType
from bulletin.transport.endpoints import quote_input


@command(
    "rename",
    N_("change the board's name"),
    N_("Changes the name that the web UI and exports show for the board."),
    Argument(N_("NAME"), "name"),
)
async def rename(admin: Admin, name: str) -> None:
    await send_request(admin, SetSetting("", BOARD_NAME, "", "", name))
    current = (await fetch_settings(admin))[BOARD_NAME]
    admin.show.say(
        N_("The board is now called {name}.") if current else N_("The board has no name now."), name=current
    )
    admin.show.record(name=current or None)


def _parse_url(text: str) -> str:
    parts = urlsplit(text)
    if parts.scheme not in {"http", "https"} or not parts.hostname or parts.query or parts.fragment:
        raise UsageError(
            N_("{given} is not a URL such as https://board.example.org"), given=quote_input(text)
        )
    return text.rstrip("/")


@command(
    "page",
    N_("show or set the URL of the web UI"),
    N_(
        "Links to attachments and webhooks begin with this URL. bulletin-board sets it automatically at "
        "each start, unless you set one with a host name, such as https://board.example.org."
    ),
    Argument(N_("ADDRESS"), "address", OptionType(_parse_url), optional=True),
)
async def page(admin: Admin, address: str | None) -> None:
    if address is not None:
        await send_request(admin, SetSetting("", PAGE_URL, "", "", address))
    current = (await fetch_settings(admin))[PAGE_URL]
    admin.show.say(
        N_("The URL of the web UI is {address}") if current else N_("The URL of the web UI is not set."),
        address=current,
    )
    admin.show.record(page=current or None)


_UNITS: Final = "KMGT"


def _parse_size(text: str) -> int:
    match = re.fullmatch(f"([1-9][0-9]{{0,8}})([{_UNITS}])(i?B)?", text.strip(), re.IGNORECASE)
    if match is None:
        raise UsageError(N_("{given} is not a size. Write it like 500M or 2G"), given=quote_input(text))
    return int(match[1]) << 10 * (_UNITS.find(match[2].upper()) + 1)


_LIMITS: Final = {
    "file-max": (FILE_SIZE_LIMIT, N_("maximum size of one attachment")),
    "account-space": (USER_QUOTA, N_("attachment quota of each user with a password")),
    "open-space": (SHARED_QUOTA, N_("attachment quota shared by all users without a password")),
}
"""The setting and the description of each option of ``limits``."""


@command(
    "limits",
    N_("show or set the size limits for attachments"),
    N_(
        "Shows the size limits for attachments, or sets the ones you specify, such as --file-max 500M. "
        "Existing files are kept."
    ),
    options=tuple(
        Option(name, OptionType(_parse_size), description) for name, (_, description) in _LIMITS.items()
    ),
)
async def limits(admin: Admin, **sizes: int | None) -> None:
    for name, (setting, _) in _LIMITS.items():
        size = sizes[name.replace("-", "_")]
        if size is not None:
            await send_request(admin, SetSetting("", setting, "", "", size))
    current = await fetch_settings(admin)
    say = admin.show.language.translate
    rows = [
        (say(description), f"{current[setting] / MIB:g} MiB") for setting, description in _LIMITS.values()
    ]
    admin.print_table((N_("limit"), N_("size")), rows)
    admin.show.record(**{name.replace("-", "_"): current[setting] for name, (setting, _) in _LIMITS.items()})
