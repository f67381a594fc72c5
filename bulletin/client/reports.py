"""The coroutines of `Board` that report posts and review reports."""

from bulletin.client.arguments import NUMBER_AFTER_POST, check_seq, locate
from bulletin.client.community import CommunityOperations
from bulletin.client.connection import Refused
from bulletin.core.board.model import StreamKind
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.reports import CloseReport, ListReports, Report, Reported, ReportPost
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire.publications import Published


class ReportOperations(CommunityOperations):
    """A base class of `bulletin.client.Board`, which implements the abstract members."""

    async def report(
        self,
        channel: str | Published,
        seq: int | str | None = None,
        *,
        reason: str = "",
        to_administrators: bool = False,
    ) -> Reported:
        """Report a post: ``report(post, reason)`` or ``report(channel, seq)``. The result says who reviews it.

        :param channel: a channel, or your own name for a private message to you.
        :param to_administrators: bypasses the channel's moderators.
        """
        if not isinstance(channel, str):
            if isinstance(seq, str) and not reason:
                reason = seq
            elif seq is not None:
                raise TypeError(NUMBER_AFTER_POST)
            stream, seq = locate(channel)
            if stream.kind is StreamKind.INBOX and stream.name != self.user:
                raise Refused(Refusal(Code.FORBIDDEN, "seq", Reason.OWN_POST))
            channel = stream.name
        if not channel:  # on the wire, that means the inbox, and would disclose a private message
            raise Refused(Refusal(Code.INVALID_FIELD, "canal", Reason.EMPTY))
        request = ReportPost(
            self.user, "" if channel == self.user else channel, check_seq(seq), reason, to_administrators
        )
        return await self.ask(request)

    async def reports(self) -> list[Report]:
        """Return the open reports that the user reviews, oldest first. `read_file` reads their files."""
        found: list[Report] = []
        while True:
            after = found[-1].id if found else 0
            page = await self.ask(ListReports(ReadLevel.LINEARIZABLE, self.user, after))
            found += page.reports
            if not (page.more and page.reports and found[-1].id > after):
                return found

    async def close_report(self, report: Report | int, *, delete: bool = False) -> None:
        """Dismiss a report, or ``delete`` its post. The other reports of its ``case`` are closed too."""
        id_ = report.id if isinstance(report, Report) else report
        await self.ask(CloseReport(self.user, id_, delete))
