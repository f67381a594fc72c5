"""Which servers must have a blob, and the leader's view of which servers have what."""

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Final

from bulletin.core.log.membership import Member, Membership
from bulletin.core.wire.peers import BlobReport

REPORT_SECONDS: Final = 0.5
"""A server reports at most this often."""

REPORT_REPEAT_SECONDS: Final = 2.0
"""An unchanged report is repeated this often."""

REPORT_VALID_SECONDS: Final = 2.5 * REPORT_REPEAT_SECONDS

KEEPERS_WITH_ETCD: Final = 3


def keepers_of(membership: Membership) -> Sequence[Member]:
    """Return the servers of which a majority must have a blob: the voters, or with etcd the oldest live servers."""
    return membership.voters or membership.members[:KEEPERS_WITH_ETCD]


def is_quorum(membership: Membership, servers: Iterable[bytes]) -> bool:
    keepers = {member.id for member in keepers_of(membership)}
    return len(keepers.intersection(servers)) > len(keepers) // 2


class Census:
    """The latest report of each server that is still reporting."""

    def __init__(self) -> None:
        self._reports: Final[dict[bytes, tuple[float, BlobReport]]] = {}
        self.foreign_claim = b""
        """The URL of the claim to the shared store while another copy of the board holds it, or empty."""

    def record(self, server: bytes, report: BlobReport, now: float) -> None:
        self._reports[server] = now, report

    def expire(self, now: float) -> None:
        for server in [each for each, (at, _) in self._reports.items() if now - at > REPORT_VALID_SECONDS]:
            del self._reports[server]

    def report_of(self, server: bytes) -> BlobReport | None:
        return self._reports[server][1] if server in self._reports else None

    def allows(self, before: Membership, after: Membership, index: int, responsive: set[bytes]) -> bool:
        """Return whether the voters may change without putting the files up to the log entry ``index`` at risk.

        A new voter, and a quorum of all voters, must have every blob that any responsive voter still has.
        """
        voters = {member.id for member in (*before.voters, *after.voters)} & responsive
        reports = {server: report for server, (_, report) in self._reports.items() if server in voters}
        complete = {
            server
            for server, report in reports.items()
            if report.settled >= index
            and (not report.lost or all(other.lost == report.lost for other in reports.values()))
        }
        promoted = {member.id for member in after.voters if not before.is_voter(member.id)}
        return promoted <= complete and is_quorum(after, complete)

    def at_risk(self, membership: Membership) -> dict[int, int]:
        """Return the files that have fewer complete copies than a quorum, by stream number, each with its copies.

        Servers that don't report count as having nothing, but only for files that another server lacks too.
        Reports list a limited number of files, so there may be more.
        """
        reports = [report for member in membership.members if (report := self.report_of(member.id))]
        lacking = Counter(file for report in reports for file in report.files)
        needed = len(keepers_of(membership)) // 2 + 1
        copies = {file: len(reports) - count for file, count in sorted(lacking.items())}
        return {file: count for file, count in copies.items() if count < needed}
