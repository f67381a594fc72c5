"""Keeps the reports of a post that staff delete, so that their copy of it remains as evidence.

A kept report is stored apart from the open ones, so nothing that counts, lists or closes those sees it.
"""

from collections.abc import Set as AbstractSet
from typing import Final

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.contact import has_teacher_on_staff
from bulletin.core.board.access.reviewers import Reviewers
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import ChangeRule, SettingChange, on_change
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, authenticated
from bulletin.core.board.commands import Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.dates import DAY
from bulletin.core.board.handlers.uploads import release_held_files
from bulletin.core.board.setting_values import StoredEvidence
from bulletin.core.board.settings import EVIDENCE_DAYS, EVIDENCE_DAYS_MAX, KEPT_REPORT, REPORT
from bulletin.core.board.state import BoardState
from bulletin.core.board.subjects.audit import STAFFING
from bulletin.core.board.subjects.reports import KeptReport, OpenReport, split_report_key
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value


def keep_reports(board: BoardState, actor: Actor, stream: str, seq: int) -> None:
    """Keep one report of each version of a post that staff have deleted, if the board keeps any.

    Only the reports that the actor reviews are closed. Otherwise a moderator could take a report that has
    bypassed the moderators out of the administrators' queue. Without room for the copy, all stay open.
    """
    settings, index = board.settings, board.settings.reports
    days = settings.get(EVIDENCE_DAYS)
    if days is None:
        return
    reports = sorted(index.of_post(stream, seq), key=lambda each: not each.stored.reason)
    versions = {each.stored.text for each in index.kept.of_post(stream, seq)}
    for report in reports:
        is_accused = settings.bots.account_of(actor.user) in report.accused.names
        if report.stored.text not in versions and index.kept.has_room() and not is_accused:
            settings.set(KEPT_REPORT, "", report.key, _as_evidence(report, actor.time + days * DAY))
            versions.add(report.stored.text)
    for report in Reviewers(settings, actor.time).visible_to(actor.user, reports):
        if report.stored.text in versions:
            settings.set(REPORT, report.queue, report.key, None)


def check_may_dismiss(settings: BoardSettings, user: str, report: OpenReport) -> None:
    """Refuse to let a student assistant destroy a report's copy that the teacher may want to keep."""
    if (
        settings.contact_restriction
        and settings.get(EVIDENCE_DAYS) is not None
        and not settings.users.is_teacher(user)
        and has_teacher_on_staff(settings, report.queue)
    ):
        raise Refusal(Code.FORBIDDEN, "denuncia", Reason.TEACHERS_DISMISS)


def _as_evidence(report: OpenReport, kept_until: float) -> StoredEvidence:
    fields = report.stored._asdict() | {"kept_until": kept_until}
    return StoredEvidence._make(fields[name] for name in StoredEvidence._fields)


def _remove(board: BoardState, actor: Actor, report: KeptReport) -> None:
    board.settings.set(KEPT_REPORT, "", report.key, None)
    release_held_files(board, [report.post])
    board.note_erasure(actor)


@value
class Extension(Payload):
    """The payload of a command that adds days to a kept report's period or, with 0, discards the report."""

    report: int
    days: int


def _extend_or_discard(board: BoardState, actor: Actor, _command: Command, extension: Extension) -> None:
    settings = board.settings
    report = settings.reports.kept.by_id.get(extension.report)
    if report is None or not Reviewers(settings, actor.time).visible_to(actor.user, [report]):
        raise Refusal(Code.FORBIDDEN, "denuncia", Reason.NO_SUCH_REPORT)
    if extension.days:
        end = max(report.stored.kept_until, actor.time) + extension.days * DAY
        end = min(end, actor.time + EVIDENCE_DAYS_MAX * DAY)
        settings.set(KEPT_REPORT, "", report.key, report.stored._replace(kept_until=end))
    else:
        _remove(board, actor, report)
    # An accused administrator would learn of the report from the audit log.
    if not any(map(settings.users.is_administrator, report.accused.names)):
        audit(settings, actor, KEPT_REPORT, "", "", extension.days or None, section=STAFFING)


KEEP_REPORT: Final = CommandRule(
    kind=42, payload=Extension, handler=_extend_or_discard,
    applies_to=BOARD, needs=Access.NONE, who=authenticated, when_muted=True, for_guests=True,
)  # fmt: skip


def _remove_if_ended(board: BoardState, actor: Actor, change: SettingChange) -> None:
    stored = board.settings.get(KEPT_REPORT, "", change.which)
    if stored and stored.kept_until <= actor.time:  # An extension may have overtaken this command.
        _remove(board, actor, board.settings.reports.kept.by_id[split_report_key(change.which)[0]])


on_change(KEPT_REPORT, ChangeRule(handler=_remove_if_ended))


def permit_erasure(settings: BoardSettings, actor: Actor, names: AbstractSet[str], *, discards: bool) -> None:
    """Refuse an erasure that would destroy evidence or, if the operator ``discards`` it, audit that."""
    index = settings.reports
    involved = [(each.stored.author, *each.accused.names) for each in index.kept.by_id.values()]
    if actor.revision >= Gate.OPEN_REPORTS_PREVENT_ERASURE or settings.get(EVIDENCE_DAYS) is not None:
        # Open reports count as evidence too. Perhaps nobody has read one yet, and the operator can't see the
        # reports in moderators' queues.
        involved += [
            (each.stored.reporter, each.stored.author, *each.accused.names) for each in index.by_id.values()
        ]
    if not all(map(names.isdisjoint, involved)):
        if not discards:
            raise Refusal(Code.FORBIDDEN, "qual", Reason.HAS_EVIDENCE)
        audit(settings, actor, KEPT_REPORT, "", "", None, section=STAFFING)


def anonymize_reporters(settings: BoardSettings, names: AbstractSet[str]) -> None:
    """Remove these users' names and reasons from the kept reports that they have filed."""
    for key, stored in sorted(settings.get_all(KEPT_REPORT).items()):
        if stored.reporter in names:
            settings.set(KEPT_REPORT, "", key, stored._replace(reporter=ERASED_NAME, reason=""))
