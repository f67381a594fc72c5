"""The commands that report a post, and that close a report.

The audit log records who closed a report, but never the reporter or the reason.
"""

from typing import Final

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.reviewers import Reviewers, route_report
from bulletin.core.board.access.shares import SHARES_WITHOUT_PASSWORD
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import BOARD, POST, Access, CommandRule, authenticated
from bulletin.core.board.commands import Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.evidence import check_may_dismiss, keep_reports
from bulletin.core.board.handlers.posts import clean_up_deleted_post, record_deletions
from bulletin.core.board.handlers.uploads import release_held_files
from bulletin.core.board.results import Routed
from bulletin.core.board.rows import EditRow
from bulletin.core.board.setting_values import StoredReport
from bulletin.core.board.settings import DELETED, DISMISSED, EVIDENCE_DAYS, REPORT, UPHELD
from bulletin.core.board.state import BoardState
from bulletin.core.board.subjects.audit import STAFFING
from bulletin.core.board.subjects.reports import KeptReport, OpenReport
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value

OPEN_REPORTS_MAX: Final = 20
"""An account can have this many open reports with moderators, and as many with administrators."""


@value
class ReportedPost(Payload):
    """The payload of a command that reports a post. The command's text is the reason."""

    inbox: bool
    seq: int
    to_administrators: bool = False


def _may_report(_settings: BoardSettings, actor: Actor, command: Command, post: ReportedPost) -> bool:
    return not post.inbox or command.target == actor.user


def _new_report(board: BoardState, actor: Actor, command: Command, post: ReportedPost) -> OpenReport:
    author, holder = actor.findings.author, board.settings.bots.account_of(actor.owner)
    text, posted_at, by_webhook = actor.findings.copy
    queue, accused = route_report(
        board,
        command.target,
        author,
        actor.time,
        by_webhook=by_webhook,
        to_administrators=post.to_administrators,
    )
    stored = StoredReport(
        reporter=actor.user, holder=holder, time=actor.time, reason=command.message,
        stream=command.target, seq=post.seq, author=author,
        text=text, posted_at=posted_at, by_webhook=by_webhook,
    )  # fmt: skip
    return OpenReport(queue, actor.position, accused, stored)


def _check_report(board: BoardState, actor: Actor, command: Command, post: ReportedPost) -> None:
    settings, index = board.settings, board.settings.reports
    report = _new_report(board, actor, command, post)
    if not board.has_user(report.stored.reporter):
        raise Refusal(Code.NO_SUCH_USER, "user")
    if settings.users.is_erased(report.stored.author):  # the erasure has overtaken this command
        raise Refusal(Code.NO_SUCH_POST, "seq")
    # Anybody can claim a name that has lost its password, and must not learn from the refusal who asked.
    asker = settings.anonymous.author_of(*report.post) if actor.owner else None
    if (asker or report.accused.account) == settings.bots.account_of(report.stored.reporter):
        raise Refusal(Code.FORBIDDEN, "seq", Reason.OWN_POST)
    if not Reviewers(settings, actor.time).of(report.queue, report.accused):
        raise Refusal(Code.FORBIDDEN, "seq", Reason.NO_REVIEWER)
    allowed = OPEN_REPORTS_MAX * (1 if report.stored.holder else SHARES_WITHOUT_PASSWORD)
    if index.counts[report.quota_key] >= allowed:
        raise Refusal(Code.FULL, "seq", Reason.TOO_MANY_REPORTS)
    if not index.has_room(report.queue):
        raise Refusal(Code.FULL, "seq", Reason.REPORTS_FULL)


def _content(report: OpenReport) -> tuple[str, ...]:
    return report.queue, report.stored.reporter, report.stored.text, report.stored.reason


def _report(board: BoardState, actor: Actor, command: Command, post: ReportedPost) -> Routed:
    report = _new_report(board, actor, command, post)
    if asker := board.settings.anonymous.author_of(*report.post):
        # This keeps the asker from reviewing it. The reporter's answer depends only on the pseudonym.
        report = report._replace(accused=report.accused._replace(asker=asker))
    # A repetition succeeds silently. A refusal would tell anybody who claims a name what it has reported.
    if _content(report) not in map(_content, board.settings.reports.of_post(*report.post)):
        board.settings.set(REPORT, report.queue, report.key, report.stored)
    return Routed(to_moderators=bool(report.queue))


REPORT_POST: Final = CommandRule(
    kind=40, payload=ReportedPost, handler=_report, precheck=_check_report,
    applies_to=POST, needs=Access.READ, who=_may_report, when_muted=True,
)  # fmt: skip


@value
class Verdict(Payload):
    """The payload of a command that closes a report."""

    report: int
    deletes: bool = False


def _close(board: BoardState, actor: Actor, _command: Command, verdict: Verdict) -> None:
    """Close a report, and this reviewer's other reports of the same version of the post."""
    settings = board.settings
    report = settings.reports.by_id.get(verdict.report)
    of_post = settings.reports.of_post(*report.post) if report else ()
    visible = Reviewers(settings, actor.time).visible_to(actor.user, of_post)
    if report is None or report not in visible:
        raise Refusal(Code.FORBIDDEN, "denuncia", Reason.NO_SUCH_REPORT)
    is_muted = settings.roles.is_muted(actor.user, report.queue, actor.time)
    if is_muted and not settings.users.is_administrator(actor.user):
        raise Refusal(Code.MUTED, "user")
    if not verdict.deletes:
        check_may_dismiss(settings, actor.user, report)
    if verdict.deletes and settings.get(EVIDENCE_DAYS) is not None:
        keep_reports(board, actor, *report.post)
    else:
        for each in visible:
            if each.stored.text == report.stored.text:
                settings.set(REPORT, each.queue, each.key, None)
    if (
        verdict.deletes
        and not report.stored.is_deleted
        and report.stored.seq > settings.posts.purged_seq(report.stored.stream)
    ):
        _delete_post(board, actor, report)
    # An accused administrator would learn of the report from the audit log.
    is_secret = any(map(settings.users.is_administrator, report.accused.names))
    if actor.revision >= Gate.CLOSED_REPORTS_AUDITED and not is_secret:
        outcome = UPHELD if verdict.deletes else DISMISSED
        logged = outcome if actor.revision >= Gate.AUDIT_NAMES_OUTCOMES else True
        # A command has one entry in each section, and the deletion has taken the usual one.
        audit(settings, actor, REPORT, named_channel(board, report), "", logged, section=STAFFING)
    release_held_files(board, [report.post])
    board.note_erasure(actor)


def _delete_post(board: BoardState, actor: Actor, report: OpenReport) -> None:
    stream, seq = report.post
    # The feed takes the editor of a private message for its sender.
    editor = actor.user if board.has_channel(stream) else ""
    board.rows.append(EditRow(board.streams.by_name[stream].number, seq, "", editor, actor.time, None, False))
    clean_up_deleted_post(board, actor, stream, seq)
    record_deletions(board.settings, actor, stream, [seq])
    audit(board.settings, actor, DELETED, named_channel(board, report), report.stored.author, seq)


def named_channel(board: BoardState, report: OpenReport | KeptReport) -> str:
    """Return the channel of a reported post, or an empty string for a private or group conversation."""
    stream = report.stored.stream
    return "" if board.has_inbox(stream) or board.settings.groups.is_group(stream) else stream


CLOSE_REPORT: Final = CommandRule(
    kind=41, payload=Verdict, handler=_close,
    applies_to=BOARD, needs=Access.NONE, who=authenticated, when_muted=True, for_guests=True,
)  # fmt: skip


def escalate_reports(settings: BoardSettings, channel: str) -> None:
    """Move a deleted channel's reports to the administrators, so that its name's next owner gets none."""
    for report in settings.reports.in_queue(channel):
        settings.set(REPORT, channel, report.key, None)
        settings.set(REPORT, "", report.key, report.stored)
