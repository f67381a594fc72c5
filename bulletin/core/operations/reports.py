"""The operations that report a post, and that review reports."""

from collections.abc import Iterable, Sequence
from typing import Annotated, Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers import evidence, reports
from bulletin.core.board.model import File
from bulletin.core.board.outcome import Answer, Outcome
from bulletin.core.board.results import Routed
from bulletin.core.board.settings import EVIDENCE_DAYS_MAX
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import MORE, Noted, Reply
from bulletin.core.operations.request_fields import (
    OPTIONAL_CHANNEL,
    OPTIONAL_USER,
    SEQ,
    is_true,
    number_field,
)
from bulletin.core.operations.table import Query, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, TIMESTAMP, Field, Integer, fields_of, list_of, string
from bulletin.core.wire.publications import Published

REASON_BYTES_MAX: Final = 1000

_REASON_TEXT: Final = validation.Text(REASON_BYTES_MAX)
_TO_MODERATORS: Final = Field("aos_moderadores to_moderators", FLAG)
_TO_ADMINISTRATORS: Final = Field("aos_administradores to_administrators", is_true, default=False)
_FILES: Final = dict(fields_of(Published))["files"]


def _reason(raw: object, field: str) -> str:
    """Validate a reason, and return it as one line."""
    line = " ".join(string(raw, field).split())
    return line and _REASON_TEXT(line, field)


@value
class Reported(Reply):
    """Whether a report has gone to the channel's moderators, rather than to the administrators."""

    to_moderators: Annotated[bool, _TO_MODERATORS]


@operation("denunciar", "report", budget=budgets.WRITE)
@value
class ReportPost(Write[Reported]):
    """A request to report a post of ``channel`` or, without one, a private message to the user."""

    user: Annotated[str, Field("user", validation.name)]
    channel: Annotated[str, OPTIONAL_CHANNEL]
    seq: Annotated[int, SEQ]
    reason: Annotated[str, Field("razao reason", _reason, "")] = ""
    to_administrators: Annotated[bool, _TO_ADMINISTRATORS] = False

    def draft(self) -> Draft:
        post = reports.ReportedPost(not self.channel, self.seq, self.to_administrators)
        return reports.REPORT_POST.draft(self.channel or self.user, post, self.reason)

    def result(self, answer: Answer, _board: BoardState, /) -> Reported:
        return Reported(Routed.of(answer).to_moderators)


@value
class ReportAudience(Reply):
    """The prospective reviewers of a report.

    :param reviewers: the first of their names. Without any, the report would be refused.
    """

    to_moderators: Annotated[bool, _TO_MODERATORS]
    reviewers: Annotated[tuple[str, ...], Field("revisores reviewers", list_of(validation.name))]
    more: Annotated[bool, MORE] = False


@operation("conferir denuncia", "check_report", budget=budgets.LOOKUP)
@value
class CheckReport(Query[ReportAudience]):
    """A request for who would see the report of an author's post in ``channel``, or of a private message."""

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, OPTIONAL_CHANNEL]
    author: Annotated[str, Field("autor author", validation.name)]
    by_webhook: Annotated[bool, Field("por_gancho by_webhook", is_true, default=False)] = False
    to_administrators: Annotated[bool, _TO_ADMINISTRATORS] = False


@value
class Report:
    """An open or kept report, with the post as it was when it was reported.

    :param channel: empty for a private or group conversation, for which ``seq`` is 0.
    :param case: the same for all reports of one version of a post, which are closed together.
    :param accused: whom to mute: a bot's owner, a webhook's creator if known, or else the author.
    :param kept_until: when a kept report ends. It is 0 for an open one.
    :param space_title: the title of the channel's space. Like ``channel_title``, it is empty outside a space,
        and once the post has expired or its channel is deleted.
    """

    id: Annotated[int, Field("id", Integer(1, CLOCK_MAX))]
    case: Annotated[int, Field("caso case", Integer(1, CLOCK_MAX))]
    timestamp: Annotated[float, TIMESTAMP]
    reporter: Annotated[str, Field("denunciante reporter", validation.name)]
    reason: Annotated[str, Field("razao reason", string, "", always=True)]
    to_moderators: Annotated[bool, _TO_MODERATORS]
    channel: Annotated[str, Field("canal channel", validation.name, "", always=True)]
    seq: Annotated[int, Field("seq", Integer(0, CLOCK_MAX))]
    in_group: Annotated[bool, Field("em_grupo in_group", FLAG)]
    author: Annotated[str, Field("autor author", validation.name)]
    accused: Annotated[str, Field("acusado accused", validation.name)]
    by_webhook: Annotated[bool, Field("por_gancho by_webhook", FLAG)]
    posted_at: Annotated[float, Field("publicado_em posted_at", TIMESTAMP.check)]
    message: Annotated[str, Field("message", string, "", always=True)]
    files: Annotated[tuple[File, ...], _FILES] = ()
    kept_until: Annotated[float, Field("guardada_ate kept_until", TIMESTAMP.check, 0.0)] = 0.0
    space_title: Annotated[str, Field("space_title", validation.name, "")] = ""
    channel_title: Annotated[str, Field("channel_title", validation.name, "")] = ""


@value
class ReportList(Reply):
    """One page of reports, oldest first."""

    reports: Annotated[tuple[Report, ...], objects_field("reports", Report)]
    more: Annotated[bool, MORE] = False


@operation("listar denuncias", "reports", budget=budgets.NAMES)
@value
class ListReports(Query[ReportList]):
    """A request for the open reports that the user reviews.

    :param after: the id after which the page starts.
    """

    user: Annotated[str, OPTIONAL_USER] = ""
    after: Annotated[int, number_field("desde since", 0, CLOCK_MAX, 0)] = 0


@operation("fechar denuncia", "close_report", budget=budgets.WRITE)
@value
class CloseReport(Write[Noted]):
    """A request to dismiss a report or, with ``delete``, delete its post."""

    user: Annotated[str, OPTIONAL_USER]
    report: Annotated[int, number_field("denuncia report", 1, CLOCK_MAX, required=True)]
    deletes: Annotated[bool, Field("apagar delete", is_true, default=False)] = False

    def draft(self) -> Draft:
        return reports.CLOSE_REPORT.draft("", reports.Verdict(self.report, self.deletes))

    def changed_posts(self, outcome: Outcome, board: BoardState) -> Sequence[tuple[str, int]]:
        return board.edited_posts(outcome.rows)

    def cleanup_scope(self, settings: BoardSettings) -> Iterable[str] | None:
        report = settings.reports.by_id.get(self.report)
        return None if report is None else [report.queue]


@operation("listar provas", "kept_reports", budget=budgets.NAMES)
@value
class ListKeptReports(ListReports):
    """A request for the reports that are kept as evidence, as an administrator."""


@operation("guardar prova", "keep_report", budget=budgets.WRITE)
@value
class KeepReport(Write[Noted]):
    """A request to extend a kept report by ``days`` or, with 0, to discard it."""

    user: Annotated[str, OPTIONAL_USER]
    report: Annotated[int, number_field("denuncia report", 1, CLOCK_MAX, required=True)]
    days: Annotated[int, number_field("dias days", 0, EVIDENCE_DAYS_MAX, required=True)]

    def draft(self) -> Draft:
        return evidence.KEEP_REPORT.draft("", evidence.Extension(self.report, self.days))

    def cleanup_scope(self, _settings: BoardSettings) -> Iterable[str] | None:
        return []
