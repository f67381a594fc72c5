"""Answers the queries about reports of posts."""

from operator import attrgetter
from typing import Final

from bulletin.core.board.access.reviewers import Reviewers, kept_reports_for, reports_for, route_report
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.content.attachments import held_stream_name
from bulletin.core.board.handlers.reports import named_channel
from bulletin.core.board.reading.history import take_within_size
from bulletin.core.board.settings import SPACE_TITLE, TITLE
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.subjects.reports import KeptReport, OpenReport
from bulletin.core.limits import KIB
from bulletin.core.operations.reports import (
    CheckReport,
    ListKeptReports,
    ListReports,
    Report,
    ReportAudience,
    ReportList,
)
from bulletin.core.server.reading.read_access import Askers, check_channel, forbidden, resolves
from bulletin.core.server.request_steps import Request

NAMED_REVIEWERS_MAX: Final = 10

REPORT_PAGE_BYTES_MAX: Final = 200 * KIB
"""About 50 reports of short posts."""


@resolves(CheckReport, Askers.MEMBERS_AND_GUESTS)
def _check_report(board: StateMachine, request: Request, query: CheckReport) -> ReportAudience:
    if query.channel:
        check_channel(board, request, query.channel)
    queue, accused = route_report(
        board,
        query.channel,
        query.author,
        request.time,
        by_webhook=query.by_webhook,
        to_administrators=query.to_administrators,
    )
    names = sorted(Reviewers(board.settings, request.time).of(queue, accused))
    return ReportAudience(bool(queue), tuple(names[:NAMED_REVIEWERS_MAX]), len(names) > NAMED_REVIEWERS_MAX)


@resolves(ListKeptReports, Askers.MEMBERS_AND_GUESTS)
@resolves(ListReports, Askers.MEMBERS_AND_GUESTS)
def _list_reports(board: StateMachine, request: Request, query: ListReports) -> ReportList:
    if not request.user:
        raise forbidden(request)
    find = kept_reports_for if isinstance(query, ListKeptReports) else reports_for
    visible: list[OpenReport | KeptReport] = sorted(
        find(board.settings, request.user, request.time), key=attrgetter("id")
    )
    cases = {_version(report): report.id for report in reversed(visible)}
    remaining = [report for report in visible if report.id > query.after]
    page, more = take_within_size(remaining, attrgetter("size"), REPORT_PAGE_BYTES_MAX)
    reviewers = Reviewers(board.settings, request.time)
    return ReportList(tuple(_describe(board, reviewers, each, cases[_version(each)]) for each in page), more)


def _version(report: OpenReport | KeptReport) -> tuple[str, int, str]:
    return *report.post, report.stored.text


def _titles(settings: BoardSettings, channel: str, seq: int) -> tuple[str, str]:
    """Return the titles of a post's space and channel. Other private channels' titles are for members."""
    space = settings.spaces.roster_of(channel)
    # After a purge, another class may have taken the channel's name.
    if not settings.spaces.is_space(space) or seq <= settings.posts.purged_seq(channel):
        return "", ""
    return settings.get(SPACE_TITLE, space) or space, settings.get(TITLE, channel) or channel


def _describe(
    board: StateMachine, reviewers: Reviewers, report: OpenReport | KeptReport, case: int
) -> Report:
    settings, (stream, seq), channel = board.settings, report.post, named_channel(board, report)
    space_title, channel_title = _titles(settings, channel, seq)
    return Report(
        id=report.id,
        case=case,
        timestamp=report.stored.time,
        reporter=report.stored.reporter,
        reason=report.stored.reason,
        to_moderators=bool(reviewers.current_queue(report.queue, report.accused)),
        channel=channel,
        seq=seq if channel else 0,
        in_group=settings.groups.is_group(stream),
        author=report.stored.author,
        accused=report.accused.account or report.stored.author,
        by_webhook=report.stored.by_webhook,
        posted_at=report.stored.posted_at,
        message=report.stored.text,
        files=settings.files.files_at(stream, seq) or settings.files.files_at(held_stream_name(stream), seq),
        kept_until=report.stored.kept_until if isinstance(report, KeptReport) else 0.0,
        space_title=space_title,
        channel_title=channel_title,
    )
