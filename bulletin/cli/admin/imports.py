"""The ``import`` command (see :mod:`bulletin.cli.admin.importer`)."""

import os
from collections.abc import Callable, Iterable
from datetime import UTC, datetime, tzinfo
from functools import partial
from pathlib import Path
from typing import Any, Final
from zoneinfo import ZoneInfo

import apsw
import attrs

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.importer import slack, whatsapp
from bulletin.cli.admin.importer.conflicts import show_conflicts
from bulletin.cli.admin.importer.model import Channel, Part, Person
from bulletin.cli.admin.importer.names import Namer, Renames
from bulletin.cli.admin.importer.names_file import read_names_file
from bulletin.cli.admin.importer.plan import Plan
from bulletin.cli.admin.importer.preview import show_preview
from bulletin.cli.admin.importer.reset_links import write_links
from bulletin.cli.admin.importer.rosters import Rosters
from bulletin.cli.admin.importer.target import Target, fetch_target, with_progress
from bulletin.cli.admin.importer.whatsapp_dates import DateOrder
from bulletin.cli.admin.importer.writer import Writer
from bulletin.cli.archive import Archive
from bulletin.cli.arguments import REPEATED_TEXT
from bulletin.cli.lists.preview import notify_of_encodings
from bulletin.cli.parser import EXIT_OK, EXIT_REFUSED, YES, Argument, command
from bulletin.cli.progress import Progress
from bulletin.core.board.settings import FILE_SIZE_LIMIT, PAGE_URL, VALUES_PER_SETTING_MAX
from bulletin.core.errors import N_
from bulletin.core.notifications.quiet_hours import find_zone
from bulletin.i18n import UserError
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import FILE, FLAG, NAME, Option, OptionType, choice
from bulletin.runtime.text_input import can_prompt
from bulletin.storage.import_spool import Spool
from bulletin.storage.offline.offline_copy import ProgressCallback
from bulletin.transport.endpoints import quote_input

_READING: Final = N_("Reading")

_ORDER_NAMES: Final = {
    DateOrder.DMY: N_("day/month/year"),
    DateOrder.MDY: N_("month/day/year"),
    DateOrder.YMD: N_("year/month/day"),
}

ReadChannels = Callable[[Plan, Callable[[int, int], object]], Iterable[Part]]
"""Takes the plan to fill and a progress callback, and returns the parts of an export."""


def _parse_export(text: str) -> Path:
    if not text:
        raise UsageError(N_("name the ZIP, the folder or the text file to import"))
    return Path(os.path.abspath(text))  # noqa: PTH100 - a link's name says more than its target's


def _parse_new_file(text: str) -> Path:
    path: Path = FILE.parse(text)
    if os.path.lexists(path):
        raise UsageError(N_("{given} exists. Choose a new file"), given=quote_input(text))
    return path


def _parse_zone(text: str) -> tzinfo:
    if name := find_zone(text):
        return ZoneInfo(name)
    raise UsageError(
        N_("{given} is no time zone. Use a name such as America/Sao_Paulo"), given=quote_input(text)
    )


@command(
    "import",
    N_(
        "Imports an export from Slack or a chat from WhatsApp into new channels. EXPORT is a ZIP, a folder or "
        "a text file. The command first shows what it will import, and asks. Posts keep their authors and "
        "dates, and notify nobody. New authors are locked until they get a reset link. After an "
        "interruption, run the same command again."
    ),
    Argument(N_("EXPORT"), "export", OptionType(_parse_export, path=True)),
    options=(
        Option("channel", NAME, N_("the name of the new channel, if the export has only one")),
        Option("names", FILE, N_("a file with lines OLD = NEW, which rename authors and #channels")),
        Option(
            "private",
            FLAG,
            N_("let only its members read each channel; the default for WhatsApp"),
            excludes=("public",),
        ),
        Option(
            "public",
            FLAG,
            N_("let the whole board read a WhatsApp chat; Slack's private channels stay private"),
        ),
        Option(
            "links",
            OptionType(_parse_new_file, path=True),
            N_("write a reset link for each locked author to this new CSV file"),
        ),
        Option(
            "timezone", OptionType(_parse_zone), N_("the time zone of a WhatsApp chat, if not this machine's")
        ),
        Option("date-order", choice(*DateOrder), N_("the order in a WhatsApp chat's dates: dmy, mdy or ymd")),
        Option("bring-back", REPEATED_TEXT, N_("import this deleted channel again; may be repeated")),
        Option("dry-run", FLAG, N_("only show what would be imported")),
        YES,
    ),
)
async def import_(admin: Admin, export: Path, **options: Any) -> int:
    try:
        return await _preview_and_import(admin, export, options)
    except MemoryError:
        template = N_("There is not enough memory to read {file}. Free some, or export a shorter period.")
        raise UserError(template, file=export) from None


async def _preview_and_import(admin: Admin, export: Path, options: dict[str, Any]) -> int:
    links: Path | None = options["links"]
    names = options["names"] and read_names_file(options["names"])
    if names:
        notify_of_encodings(admin.show, {options["names"].name: names.encoding})
    archive = await admin.run_in_thread(lambda _: Archive(export))
    read, is_private = await _choose_reader(admin, archive, options)
    target = await fetch_target(admin)
    channel = options["channel"] and options["channel"].lstrip("#")
    namer = Namer(Renames(names), target.people, channel)
    plan = Plan(archive, Spool(), namer, target.settings[FILE_SIZE_LIMIT], is_private=is_private)
    await admin.run_in_thread(partial(_fill, plan, read, channel))
    bring_back = [name.lstrip("#") for name in options["bring_back"] or ()]
    target = await with_progress(admin, target, plan, bring_back)
    rosters = Rosters(plan, target)
    show_preview(admin, plan, target, rosters)
    if show_conflicts(admin, plan, target):
        return EXIT_REFUSED
    rosters.check_limit()
    target.check_limits(plan, admin.command("limits"))
    if links is not None and len(target.locked_authors(plan)) > VALUES_PER_SETTING_MAX:
        template = N_(
            "A board can have only {most} links at a time. Omit --links, and issue them one by one."
        )
        raise UserError(template, most=VALUES_PER_SETTING_MAX)
    if not options["dry_run"]:
        await _import(admin, plan, target, rosters, links, yes=options["yes"])
    return EXIT_OK


async def _choose_reader(
    admin: Admin, archive: Archive, options: dict[str, Any]
) -> tuple[ReadChannels, bool]:
    """Return the export's reader, and whether its channels become private. By default, they keep their audience."""
    root = slack.find_root(archive)
    if root is not None:
        return partial(_read_slack, root), options["private"]
    path = await admin.run_in_thread(lambda _: whatsapp.find_chat(archive))
    if path is None:
        template = N_(
            "{file} is no export: it has neither Slack's channels.json nor a WhatsApp chat, whose lines begin "
            "with a date and a time. Name the ZIP that Slack or WhatsApp made, or the folder that it unpacks to."
        )
        raise UserError(template, file=archive.path)
    chat, zone = whatsapp.WhatsAppChat(archive, path), options["timezone"]
    today = datetime.fromtimestamp(admin.now().wall, UTC).date()
    chosen = options["date_order"] and DateOrder(options["date_order"])
    orders = await admin.run_in_thread(
        lambda report: chat.date_orders(today, chosen, partial(report, _READING))
    )
    order = orders[0] if len(orders) == 1 else await _ask_date_order(admin, yes=options["yes"])
    admin.show.say(
        N_("Dates are read as {order}, in the time zone {zone}."),
        order=admin.show.translate(_ORDER_NAMES[order]),
        zone=str(zone or datetime.now().astimezone().tzname()),
    )
    name, members = whatsapp.channel_name(archive, path), frozenset(chat.members.keys)
    if chat.members.has_unknown_exporter_left:
        admin.show.notice(
            N_(
                "Warning: whoever exported this chat had left it, and WhatsApp doesn't say which author that is. "
                "Remove them from the channel before you give out the links."
            )
        )

    def read(plan: Plan, progress: Callable[[int, int], object]) -> Iterable[Part]:
        plan.encodings[path] = chat.encoding
        messages = chat.messages(order, zone, plan.namer, plan.omissions, progress)
        return [Part([Channel(name, messages, default_name=whatsapp.default_name(name), members=members)])]

    return read, not options["public"]


def _read_slack(root: str, plan: Plan, progress: Callable[[int, int], object]) -> Iterable[Part]:
    return slack.SlackExport(plan.archive, root, plan.omissions, plan.encodings, plan.namer, progress).parts()


async def _ask_date_order(admin: Admin, *, yes: bool) -> DateOrder:
    if can_prompt() and not yes:
        admin.show.notice(
            N_("The dates fit either order. Does the day (d) or the month (m) come first? [d/m]")
        )
        answer = (await admin.read_line()).strip().lower()[:1]
        if answer in {b"d", b"m"}:
            return DateOrder.DMY if answer == b"d" else DateOrder.MDY
    raise UserError(
        N_(
            "The dates fit either order. Add --date-order dmy if the day comes first, or --date-order mdy for the month."
        )
    )


def _fill(plan: Plan, read: ReadChannels, name: str | None, report: ProgressCallback) -> None:
    count = 0
    colleagues: list[Person] = []
    try:
        for part in read(plan, partial(report, _READING)):
            count += len(part.channels)
            if name is not None and count > 1:
                raise UserError(
                    N_("--channel needs an export with one channel. Rename several with --names.")
                )
            channels = [attrs.evolve(each, name=name or each.name) for each in part.channels]
            plan.add(channels, partial(report, N_("Sorting")))
            colleagues += part.colleagues
    except (apsw.FullError, apsw.IOError, apsw.CantOpenError) as error:
        template = N_(
            "Cannot write a temporary file ({why}). Free some space, or set TMPDIR to another directory."
        )
        raise UserError(template, why=str(error)) from None
    if count and not plan.channels:
        raise UserError(N_("The file of names skips every channel, so there is nothing to import."))
    if not plan.channels:
        raise UserError(N_("The export has no channel, so there is nothing to import."))
    plan.add_colleagues(colleagues)


async def _import(
    admin: Admin, plan: Plan, target: Target, rosters: Rosters, links: Path | None, *, yes: bool
) -> None:
    show, done = admin.show, [target.posts_done(channel) for channel in plan.channels]
    earlier = sum(filter(None, done))
    left = sum(channel.posts for channel in plan.channels) - earlier
    if earlier:
        show.say(N_("Posts that an earlier run has imported: {number}"), number=earlier)
    if (left or None in done) and not yes:
        await admin.confirm(
            show.language.count("Import {number} post? [y/N]", "Import {number} posts? [y/N]", left)
        )
    elif (new := len(target.new_authors(plan))) and not yes:
        await admin.confirm(
            show.language.count("Create {number} account? [y/N]", "Create {number} accounts? [y/N]", new)
        )
    with Progress(show.console) as progress:
        label = show.translate(N_("Importing"))
        writer = Writer(
            admin,
            plan,
            target,
            rosters,
            lambda done, total: progress.bar(label, done, total, f"{done} / {total}"),
        )
        await writer.write()
    summary = show.language.count("Imported {number} post.", "Imported {number} posts.", writer.written)
    show.result([summary], type="imported", posts=writer.written)
    # Read the board again: people may have been removed, or have chosen a password.
    target = await with_progress(admin, await fetch_target(admin), plan)
    names = sorted(author.name for author in target.locked_authors(plan))
    if links is not None:
        await write_links(admin, writer, names, target.settings[PAGE_URL], links)
    elif names:
        template = N_(
            "Locked authors: {number}. For a link with which each chooses a password, run the same command with "
            "--links FILE, or run: {command}"
        )
        show.say(template, number=len(names), command=admin.command("users", "NAME", "reset"))
