"""Issues the links with which imported authors choose their passwords, and saves them as CSV."""

import os
from functools import partial
from pathlib import Path
from typing import Final, TextIO

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.importer.writer import Writer
from bulletin.cli.admin.links import DEFAULT_PAGE_URL, warn_of_default_url
from bulletin.cli.output import warn_of_early_expiry
from bulletin.cli.spreadsheets import table_line
from bulletin.client.links import link_url, new_link_key
from bulletin.core.board.access.links import LinkKind
from bulletin.core.errors import N_
from bulletin.core.operations.people import CreateLink
from bulletin.core.operations.people_replies import LinkCreated
from bulletin.core.operations.table import OPERATOR
from bulletin.i18n import UserError

LINK_DAYS: Final = 14


async def write_links(admin: Admin, writer: Writer, names: list[str], page: str | None, path: Path) -> None:
    keys = {name: new_link_key() for name in names}
    created = await writer.require(
        CreateLink(OPERATOR, LinkKind.RESET, key, name, LINK_DAYS) for name, key in keys.items()
    )
    try:
        with _create_private(path) as file:
            for name, key in keys.items():
                url = link_url(page or DEFAULT_PAGE_URL, LinkKind.RESET, key)
                file.write(table_line((name, url), ",") + "\r\n")
    except OSError as error:
        template = N_("Cannot write {file}: {why}. Run the same command with another file for --links.")
        raise UserError(template, file=path, why=error.strerror) from None
    template = N_(
        "Reset links written to {file}: {number}. Give each only to its person. They expire in {days} days, "
        "and replace any earlier links of these people."
    )
    admin.show.say(template, file=path, number=len(keys), days=LINK_DAYS)
    if created and isinstance(created[0], LinkCreated):
        warn_of_early_expiry(admin.show, created[0].days_behind)
    if not page:
        warn_of_default_url(admin)


def _create_private(path: Path) -> TextIO:
    """Create a file that only its owner can read. The byte order mark tells spreadsheets its encoding."""
    return open(path, "x", encoding="utf-8-sig", newline="", opener=partial(os.open, mode=0o600))
