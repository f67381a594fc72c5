"""Decides who reviews the report of a post. Reviewers follow the current roles.

They are never bots, or guests whose access has ended.
"""

from collections import Counter
from collections.abc import Iterable
from typing import Any, Final

from bulletin.core.board.access.contact import moderators_get_reports
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.settings import ADMINISTRATOR, ASKER, MODERATOR, OWNER
from bulletin.core.board.state import BoardState
from bulletin.core.board.subjects.reports import Accused, KeptReport, OpenReport
from bulletin.core.board.text.validation import ANONYMOUS_NAME

OVERDUE_DAYS: Final = 7

_STAFF_ROLES: Final = OWNER, MODERATOR


class Reviewers:
    """The reviewers at one moment. It reads each roster once, so don't keep it across a change."""

    def __init__(self, settings: BoardSettings, time: float) -> None:
        self._settings: Final = settings
        self._time: Final = time
        self._staff_by_queue: Final[dict[str, frozenset[str]]] = {}

    def current_queue(self, queue: str, accused: Accused) -> str:
        """Return ``queue``, or the administrators' if it has no other moderators or the accused is staff.

        A bot's role counts for its owner, who could otherwise appoint their own reviewers through it.
        """
        if not queue:
            return queue
        author = accused.asker or accused.account
        settings, moderators = self._settings, self._staff(queue)
        is_staff = settings.users.is_administrator(author) or any(
            settings.roles.role_in(queue, name) in _STAFF_ROLES for name in settings.bots.with_bots(author)
        )
        return queue if moderators and not is_staff else ""

    def of(self, queue: str, accused: Accused) -> frozenset[str]:
        """Return who reviews a queue's reports against this accused."""
        staff = self._staff(self.current_queue(queue, accused))
        accounts = accused.names
        return staff if staff.isdisjoint(accounts) else staff.difference(accounts)

    def visible_to[AnyReport: OpenReport | KeptReport](
        self, user: str, reports: Iterable[AnyReport]
    ) -> list[AnyReport]:
        """Return those of the reports that an authenticated user reviews."""
        return [report for report in reports if user in self.of(report.queue, report.accused)]

    def _staff(self, queue: str) -> frozenset[str]:
        if queue not in self._staff_by_queue:
            settings = self._settings
            staff = settings.roles.staff_of(queue) if queue else settings.get_all(ADMINISTRATOR)
            self._staff_by_queue[queue] = frozenset(
                user for user in staff if not settings.guests.has_ended(user, self._time)
            )
        return self._staff_by_queue[queue]


def route_report(
    board: BoardState, stream: str, author: str, time: float, *, by_webhook: bool, to_administrators: bool
) -> tuple[str, Accused]:
    """Return the queue and the accused for a new report of this author's post."""
    settings = board.settings
    is_anonymous = author == ANONYMOUS_NAME and stream in settings.by_subject(ASKER)
    # A webhook speaks for the channel's owners.
    if by_webhook or not (is_anonymous or board.has_user(author)):
        creators = {
            settings.bots.account_of(creator)
            for creator in settings.webhooks.creators[author]
            if creator and (stream, author) in settings.webhooks.ever_created[creator]
        }
        if len(creators) > 1:
            return "", Accused(possible_creators=tuple(sorted(creators)))
        return "", Accused(creators.pop() if creators else author)
    accused = Accused(settings.bots.account_of(author))
    is_channel = board.has_channel(stream) and not settings.groups.is_group(stream)
    to_administrators = to_administrators or not moderators_get_reports(settings, stream)
    # Administrators can't clear the moderators' queues, so they take the overflow.
    queue = stream if is_channel and not to_administrators and settings.reports.has_room(stream) else ""
    return Reviewers(settings, time).current_queue(queue, accused), accused


def neglected_reports(settings: BoardSettings, time: float) -> dict[str, Any]:
    """Count the reports that nobody can review, and the overdue ones of each queue, for the doctor."""
    reviewers, unreviewable, overdue = Reviewers(settings, time), 0, Counter[str]()
    for report in settings.reports.by_id.values():
        if not reviewers.of(report.queue, report.accused):
            unreviewable += 1
        elif time - report.stored.time > OVERDUE_DAYS * 86_400:
            overdue[reviewers.current_queue(report.queue, report.accused)] += 1
    return {"unreviewable": unreviewable, "overdue": dict(overdue)}


def reports_for(settings: BoardSettings, user: str, time: float) -> list[OpenReport]:
    """Return the open reports that an authenticated user reviews, in no fixed order."""
    index = settings.reports
    candidates: Iterable[OpenReport] = index.by_id.values()
    if index.by_id and not settings.users.is_administrator(user):
        queues = [
            each
            for each in settings.roles.channels_of(user)
            if settings.roles.role_in(each, user) in _STAFF_ROLES
        ]
        candidates = (report for queue in queues for report in index.in_queue(queue))
    return Reviewers(settings, time).visible_to(user, candidates)


def kept_reports_for(settings: BoardSettings, user: str, time: float) -> list[KeptReport]:
    """Return the kept reports that an authenticated user may see, in no fixed order."""
    if not settings.users.is_administrator(user):
        return []
    return Reviewers(settings, time).visible_to(user, settings.reports.kept.by_id.values())
