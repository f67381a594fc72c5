"""The commands ``rename``, ``page`` and ``limits``: the board's name, its public URL, and its limits."""

import re
from typing import Final
from urllib.parse import urlsplit

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.parser import Argument, command
from bulletin.client.options import TEXT
from bulletin.core.board.settings import (
    BOARD_NAME,
    CHANNEL_LIMIT,
    CHANNEL_SHARE,
    FILE_LIMIT,
    FILE_SIZE_LIMIT,
    GROUP_LIMIT,
    GUESSED,
    ITEM_LIMIT,
    ITEM_SHARE,
    OPEN,
    PAGE_URL,
    PAGE_URL_SOURCE,
    POLICY,
    RATE_EXEMPT,
    RATE_LIMITED,
    SHARED_QUOTA,
    TEACHER_QUOTA,
    USER_QUOTA,
    USER_SHARE,
)
from bulletin.core.errors import N_
from bulletin.core.limits import MIB, TEACHER_QUOTA_BYTES, USER_QUOTA_BYTES
from bulletin.roles.server.configured_settings import is_public_url
from bulletin.runtime.errors import UsageError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import Option, OptionType, choice, integer
from bulletin.transport.endpoints import quote_input


@command(
    "rename",
    N_("Changes the name that the web UI and exports show for the board."),
    Argument(N_("NAME"), "name"),
)
async def rename(admin: Admin, name: str) -> None:
    await admin.board.set(BOARD_NAME, name)
    current = (await admin.board.settings(mine=True))[BOARD_NAME]
    admin.show.say(
        N_("The board is now called {name}.") if current else N_("The board has no name now."), name=current
    )
    admin.show.record(name=current or None)


_AUTO: Final = "auto"


def _parse_url(text: str) -> str:
    if text.strip().lower() == _AUTO:
        return _AUTO
    parts = urlsplit(text)
    if parts.scheme not in {"http", "https"} or not parts.hostname or parts.query or parts.fragment:
        raise UsageError(
            N_("{given} is not a URL such as https://board.example.org"), given=quote_input(text)
        )
    return text.rstrip("/")


@command(
    "page",
    N_(
        "Invitations and other links begin with this URL. It follows the machine's address until you set "
        "one, such as https://board.example.org. With 'auto' as ADDRESS, it follows the machine again."
    ),
    Argument(N_("ADDRESS"), "address", OptionType(_parse_url), optional=True),
)
async def page(admin: Admin, address: str | None) -> None:
    was_open = (await admin.board.settings(mine=True))[POLICY] == OPEN
    if address == _AUTO:
        await admin.board.set(PAGE_URL_SOURCE, GUESSED)
        admin.show.say(
            N_("Within seconds, the URL will follow the machine, unless the board runs with --address.")
        )
    elif address is not None:
        await admin.board.set(PAGE_URL, address)
    current = (await admin.board.settings(mine=True))[PAGE_URL]
    admin.show.say(
        N_("The URL of the web UI is {address}") if current else N_("The URL of the web UI is not set."),
        address=current,
    )
    admin.show.record(page=current or None)
    if address not in (None, _AUTO) and is_public_url(current) and was_open:
        template = N_(
            "Other machines can reach this URL, so the board closes unless its access policy has been chosen. "
            "To choose open, accounts or invite, run: {command} POLICY"
        )
        admin.show.notice(template, command=admin.command("policy"))


_UNITS: Final = "KMGT"


def _parse_size(text: str) -> int:
    match = re.fullmatch(f"([1-9][0-9]{{0,8}})([{_UNITS}])(i?B)?", text.strip(), re.IGNORECASE)
    if match is None:
        raise UsageError(N_("{given} is not a size. Write it like 500M or 2G"), given=quote_input(text))
    return int(match[1]) << 10 * (_UNITS.find(match[2].upper()) + 1)


_SIZES: Final = {
    "file-max": (FILE_SIZE_LIMIT, N_("maximum size of one attachment")),
    "account-space": (USER_QUOTA, N_("attachment quota of each user with a password")),
    "teacher-space": (TEACHER_QUOTA, N_("attachment quota of each teacher and administrator")),
    "open-space": (SHARED_QUOTA, N_("attachment quota shared by all users without a password")),
}
_SHARES: Final = {
    "account-channels": (CHANNEL_SHARE, N_("channels and webhooks that one account may create")),
    "account-items": (ITEM_SHARE, N_("reactions, attachments and other items that one account may add")),
    "invitation-accounts": (USER_SHARE, N_("accounts that one invitation may create")),
}
_CAPACITY: Final = {
    "board-channels": (CHANNEL_LIMIT, N_("channels that the board may have, not counting archived ones")),
    "board-groups": (GROUP_LIMIT, N_("group conversations that the board may have")),
    "board-items": (ITEM_LIMIT, N_("reactions, roles and other items that the board may have")),
    "board-files": (FILE_LIMIT, N_("files that the board may ever receive")),
}
_LIMITS: Final = _SIZES | _SHARES | _CAPACITY
"""The setting and the description of each option of ``limits``."""


async def _keep_teacher_quota(admin: Admin, new_account_quota: int) -> None:
    """Store the teachers' larger quota, which follows the accounts' once only that one is set."""
    current = await admin.board.settings(mine=True)
    of_teachers = current[TEACHER_QUOTA]
    # With any other pair of values, the teachers' quota is stored already, or is the accounts'.
    has_defaults = (current[USER_QUOTA], of_teachers) == (USER_QUOTA_BYTES, TEACHER_QUOTA_BYTES)
    if has_defaults and new_account_quota < of_teachers:
        await admin.board.set(TEACHER_QUOTA, of_teachers)
        message = N_(
            "Teachers and administrators keep their {size} MiB. To change that, use --teacher-space."
        )
        admin.show.notice(message, size=f"{of_teachers / MIB:g}")


@command(
    "limits",
    N_(
        "Shows the size limits for attachments, the board's limits and each account's share of them, or "
        "sets the ones you specify, such as --file-max 500M. What exists is kept."
    ),
    options=(
        *(
            Option(name, OptionType(_parse_size) if name in _SIZES else integer(1, 10**9), description)
            for name, (_, description) in _LIMITS.items()
        ),
        Option("rate", choice("on", "off"), N_("on or off: the limit on each account's requests and bytes")),
        Option("exempt", TEXT, N_("exempt this bot or webhook from that limit")),
        Option("unexempt", TEXT, N_("end the exemption of this bot or webhook")),
    ),
)
async def limits(
    admin: Admin, rate: str | None, exempt: str | None, unexempt: str | None, **given: int | None
) -> None:
    if rate is not None:
        await admin.board.set(RATE_LIMITED, rate == "on")
    for user, value in ((exempt, True), (unexempt, None)):
        if user is not None:
            await admin.board.set(RATE_EXEMPT, value, which=user)
    if given["account_space"] and not given["teacher_space"]:
        # This comes first, because a command that is cut off must not leave the teachers' quota lowered.
        await _keep_teacher_quota(admin, given["account_space"])
    for name, (setting, _) in _LIMITS.items():
        limit = given[name.replace("-", "_")]
        if limit is not None:
            await admin.board.set(setting, limit)
    current = await admin.board.settings(mine=True)
    known = {name: current[setting] for name, (setting, _) in _LIMITS.items()}
    say = admin.show.language.translate
    rows = [
        (say(_LIMITS[name][1]), f"{limit / MIB:g} MiB" if name in _SIZES else str(limit))
        for name, limit in known.items()
    ]
    is_limited, exempted = bool(current.get(RATE_LIMITED)), sorted(current.get(RATE_EXEMPT, ()))
    rows.append((say(N_("rate limit")), "on" if is_limited else "off"))
    rows += [(say(N_("exempt from the rate limit")), escape_controls(name)) for name in exempted]
    admin.show.table((N_("limit"), N_("size")), rows)
    admin.show.record(
        rate=is_limited, exempt=exempted, **{name.replace("-", "_"): limit for name, limit in known.items()}
    )
