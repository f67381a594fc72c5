"""The part of the board tier's workload that reports posts and reviews the reports."""

from collections.abc import Sequence
from random import Random

from bulletin.core.operations.anonymous import AskAnonymously
from bulletin.core.operations.basics import EditPost, Publish, Send
from bulletin.core.operations.files import Download
from bulletin.core.operations.replies import Posted
from bulletin.core.operations.reports import CloseReport, ListReports, ReportList, ReportPost
from bulletin.core.operations.table import Query, ReadLevel, Write


def report_request(
    rng: Random, accounts: Sequence[str], recent: Sequence[tuple[Write | Query, object]]
) -> Write | Query:
    """Return a random request about reports. Some come from users who may not make them.

    :param recent: the latest requests of all clients, with their outcomes.
    """
    user = rng.choice(accounts)
    filings: list[Write | Query] = []
    reviews: list[Write | Query] = []
    for request, outcome in recent:
        match request, outcome:
            case Publish(_, channel, files=files), Posted(seq=seq):
                filings += [ReportPost(user, channel, seq, to_administrators=seq % 4 == 0)] * (
                    10 if files else 1
                )
            case AskAnonymously(_, channel), Posted(seq=seq):
                filings += [ReportPost(user, channel, seq)] * 10
            case Send(_, receiver), Posted(seq=seq):
                filings.append(ReportPost(receiver, channel="", seq=seq, reason="ofensa"))
            case ListReports(_, reviewer), ReportList(reports) if reports:
                report, actor = rng.choice(reports), rng.choice((reviewer, reviewer, user))
                reviews += [CloseReport(actor, report.id, deletes) for deletes in (False, True)]
                reviews += [Download(ReadLevel.LINEARIZABLE, actor, file.id) for file in report.files]
                if report.channel:
                    text = rng.choice(("", "outro"))
                    reviews.append(EditPost(report.author, False, report.channel, report.seq, text))
    listings: list[Write | Query] = [ListReports(ReadLevel.LINEARIZABLE, user)]
    return rng.choice(rng.choice((filings, listings, reviews)) or listings)
