"""The model of reports: where they go, and who may see and close them.

It omits bots, webhooks and kept reports.
"""

from typing import Final

import attrs

from bulletin.core.errors import Code
from bulletin.core.operations.reports import ReportList
from tests.equipment.linearizability.account_model import Accounts

_OPEN_PER_ACCOUNT: Final = 20
_OPEN_WITHOUT_PASSWORD: Final = 100


@attrs.define
class ModelReport:
    """An open report.

    :param channel: the channel whose moderators it went to, or empty.
    :param asker: who wrote the post if it is anonymous, or else empty.
    """

    id: int
    post: tuple[str, int]
    author: str
    text: str
    reporter: str
    is_authenticated: bool
    reason: str
    channel: str
    asker: str = ""

    @property
    def accused(self) -> str:
        return self.asker or self.author


@attrs.define(eq=False)
class Reports:
    """The open reports, oldest first.

    :param time: the latest command's time, since that of a read is not in the log.
    """

    _accounts: Accounts
    time: float = 0.0
    _open: list[ModelReport] = attrs.Factory(list)

    def _moderators(self, report: ModelReport) -> set[str]:
        roles = self._accounts.of("papel", report.channel)
        moderators = {user for user, role in roles.items() if role in ("dono", "moderador")}
        if report.accused in moderators | self._accounts.administrators:
            return set()
        return {user for user in moderators if not self._accounts.has_ended(user, self.time)}

    def _reviewers(self, report: ModelReport) -> set[str]:
        return self._moderators(report) or self._accounts.administrators - {report.accused}

    def seen_by(self, user: str) -> list[ModelReport]:
        return [report for report in self._open if user in self._reviewers(report)]

    def holds(self, post: tuple[str, int]) -> bool:
        return any(report.post == post for report in self._open)

    def add(self, report: ModelReport, asker: str, *, has_copy: bool) -> Code | None:
        """Route and store a report, or return its refusal."""
        if not self._moderators(report):
            report.channel = ""
        is_own = report.author == report.reporter or (report.is_authenticated and asker == report.reporter)
        if is_own or not self._reviewers(report):
            return Code.FORBIDDEN
        used = sum(_quota_of(each) == _quota_of(report) for each in self._open)
        if used >= (_OPEN_PER_ACCOUNT if report.is_authenticated else _OPEN_WITHOUT_PASSWORD):
            return Code.FULL
        if not has_copy:
            return Code.TIMED_OUT
        report.asker = asker  # Only now, because the reporter must learn nothing from the routing.
        if _content_of(report) not in map(_content_of, self._open):
            self._open.append(report)
        return None

    def close(self, user: str, report: ModelReport) -> None:
        for each in self.seen_by(user):
            if (each.post, each.text) == (report.post, report.text):
                self._open.remove(each)

    def forget_channel(self, channel: str) -> None:
        for report in self._open:
            if report.channel == channel:
                report.channel = ""

    def compare(self, reader: str, page: ReportList) -> str | None:
        """Describe how a first page differs from what its reader may see, or return None."""
        actual = [(each.id, each.reporter, each.reason, each.author, each.message) for each in page.reports]
        expected = [(one.id, one.reporter, one.reason, one.author, one.text) for one in self.seen_by(reader)]
        is_right = actual == expected[: len(actual)] and page.more == (len(actual) < len(expected))
        return None if is_right else f"got {actual!s:.400}, expected {expected!s:.400}"


def _quota_of(report: ModelReport) -> tuple[str, bool]:
    return report.reporter if report.is_authenticated else "", bool(report.channel)


def _content_of(report: ModelReport) -> tuple[object, ...]:
    return report.post, report.text, report.reporter, report.reason, report.channel
