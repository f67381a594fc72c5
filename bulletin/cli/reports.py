"""The commands ``report`` and ``reports``."""

from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Final

import attrs

from bulletin.cli.arguments import CHANNEL, NUMBER
from bulletin.cli.moderation import parse_duration
from bulletin.cli.output import CommandContext, Printer, format_time, shown_name
from bulletin.cli.parser import Argument, command, run_subcommand, subcommand
from bulletin.client.attachments import with_description
from bulletin.client.connection import Refused
from bulletin.client.downloads import save
from bulletin.client.space_names import fetch_space_names
from bulletin.core.board.settings import MUTED
from bulletin.core.board.text.validation import ANONYMOUS_NAME
from bulletin.core.errors import N_, Code, Reason, Refusal
from bulletin.core.formatting.captions import split_attachment_lines
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations.reports import Report
from bulletin.core.operations.settings import SetSetting
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import FLAG, Option, OptionType, integer

_ID: Final = Argument("ID", "id_", integer(1, CLOCK_MAX))


@command(
    "report",
    N_(
        "Sends a copy of a post, with your name and reason, to the channel's moderators. From a private or "
        "group conversation, a channel without moderators, or about a moderator, it goes to the "
        "administrators. The author is not told, but may guess. For a private message that you received, "
        "use your own name as CHANNEL."
    ),
    CHANNEL,
    NUMBER,
    Argument(N_("REASON"), "words", optional=True, many=True),
    options=(Option("to-admins", FLAG, N_("send it to the administrators instead of the moderators")),),
    needs_user=True,
)
async def report(
    host: CommandContext, channel: str, seq: int, words: Sequence[str] | None, *, to_admins: bool = False
) -> None:
    result = await host.board.report(channel, seq, reason=" ".join(words or ()), to_administrators=to_admins)
    host.show.say(
        N_("Reported. The channel's moderators will see this post, your name and your reason.")
        if result.to_moderators
        else N_("Reported. The administrators will see this post, your name and your reason.")
    )
    host.show.say(N_("The author is not told, but may guess who reported it."))
    host.show.record(type="reported", seq=seq, to_moderators=result.to_moderators)


async def _close(host: CommandContext, id_: int, *, deletes: bool) -> None:
    board, show = host.board, host.show
    await board.close_report(id_, delete=deletes)
    show.say(N_("The reported post was deleted.") if deletes else N_("The report was dismissed."))
    if deletes and any(each.id == id_ for each in await board.reports()):
        show.notice(N_("There is no room to keep the report, so it stays open. Tell an administrator."))
    show.record(type="report_closed", id=id_, deleted=deletes)


async def _mute(host: CommandContext, id_: int, seconds: int) -> None:
    board, found = host.board, await _find(host, id_)
    if found.accused == ANONYMOUS_NAME and not await board.people_named(found.accused):
        raise UserError(N_("This post is anonymous. To mute its author, open the report in the web UI."))
    channel = found.channel if found.to_moderators else ""
    mute = SetSetting(board.user, MUTED, channel, found.accused, seconds, only_higher=True)
    await board.ask(mute)
    await _confirm_mute(host, found.accused, channel)
    host.show.record(type="muted", user=found.accused, channel=channel, seconds=seconds)


async def _confirm_mute(host: CommandContext, user: str, channel: str) -> None:
    if channel and (in_space := (await fetch_space_names(host.board)).channels.get(channel)):
        message = N_("{user} is muted in all channels of {space}. The report stays open.")
        host.show.say(message, user=user, space=in_space.space_label)
    elif channel:
        host.show.say(N_("{user} is muted in {channel}. The report stays open."), user=user, channel=channel)
    else:
        host.show.say(N_("{user} is muted on the whole board. The report stays open."), user=user)


async def _find(host: CommandContext, id_: int) -> Report:
    for each in await host.board.reports():
        if each.id == id_:
            return each
    raise Refused(Refusal(Code.FORBIDDEN, "denuncia", Reason.NO_SUCH_REPORT))


async def _list(host: CommandContext) -> None:
    found, names = await host.board.reports(), await fetch_space_names(host.board)
    for each in found:
        lines = _describe(host.show, each, names.label(each.channel))
        host.show.result(lines, type="report", **attrs.asdict(each))
    if not found:
        host.show.say(N_("You have no reports to review."))


def _describe(show: Printer, found: Report, label: str) -> Iterator[str]:
    author = shown_name(found.author)
    conversation = N_("a group conversation") if found.in_group else N_("a private conversation")
    yield show.translate(
        N_("Report {id} by {reporter}: {author} wrote in {place}, {time}"),
        id=str(found.id),
        reporter=shown_name(found.reporter),
        author=show.translate(N_("the webhook {name}"), name=author) if found.by_webhook else author,
        place=f"{shown_name(label)} #{found.seq}" if found.channel else show.translate(conversation),
        time=format_time(found.posted_at),
    )
    if found.accused != found.author:
        yield "  " + show.translate(N_("Responsible: {user}"), user=shown_name(found.accused))
    caption, _ = split_attachment_lines(found.message, found.files)
    yield from (f"  > {escape_controls(line)}" for line in caption.splitlines())
    for file in found.files:
        yield "  " + show.translate(N_("Attachment: {name}"), name=with_description(file.name, file))
    if found.reason:
        yield "  " + show.translate(N_("Reason: {reason}"), reason=found.reason)


async def _download(host: CommandContext, id_: int) -> None:
    found = await _find(host, id_)
    if not found.files:
        raise UserError(N_("This post has no attachments."))
    for file in found.files:
        try:
            path = await save(host.board.read_file(file.id), Path(), file.name, lambda _size: None)
        except OSError as error:
            raise UserError(N_("Cannot write {file}: {why}"), file=file.name, why=error.strerror) from None
        host.show.result([escape_controls(str(path))], file=str(path), size=file.size)


command(
    "reports",
    "",
    children=(
        subcommand("list", _list, N_("list the open reports that you review")),
        subcommand("dismiss", partial(_close, deletes=False), N_("close a report, and keep its post"), _ID),
        subcommand("delete", partial(_close, deletes=True), N_("close a report, and delete its post"), _ID),
        subcommand(
            "mute",
            _mute,
            N_("mute the author for a time, such as 2h; the report stays open"),
            _ID,
            Argument(N_("TIME"), "seconds", OptionType(parse_duration)),
        ),
        subcommand("download", _download, N_("save the attachments of the reported post"), _ID),
    ),
    splits_words=True,
    needs_user=True,
    portuguese="denuncias",
)(run_subcommand)
