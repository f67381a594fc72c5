"""Runs the checks that a server shares with ``doctor``, and exports their findings as metrics.

The probe writes to etcd and S3, and may take seconds. So a scrape gets the cached findings, and starts a new
run in the background if one is due. A server that is never scraped runs none.
"""

from collections.abc import Callable, Iterable, Iterator
from math import inf
from pathlib import Path
from typing import TYPE_CHECKING, Final

from twisted.internet.defer import Deferred
from twisted.logger import Logger

from bulletin.core.clocks import Instant
from bulletin.core.server.cluster.membership_messages import Answer, ListServers, ServerList
from bulletin.core.server.server import ServerCore
from bulletin.monitoring.checks.attachments import check_attachments, check_bucket
from bulletin.monitoring.checks.backups import check_backups, read_record
from bulletin.monitoring.checks.dates import check_date, date_jump
from bulletin.monitoring.checks.disks import check_disk
from bulletin.monitoring.checks.etcd import check_etcd
from bulletin.monitoring.checks.limits import check_limits
from bulletin.monitoring.checks.mail import check_mail
from bulletin.monitoring.checks.moderation import check_reports
from bulletin.monitoring.checks.verdicts import Finding, Unchecked, Verdict
from bulletin.monitoring.metrics import Sample, gauge
from bulletin.roles.server.probes import describe_attachments, probe
from bulletin.storage.blobs.s3_bucket import Bucket

if TYPE_CHECKING:
    from bulletin.roles.server.etcd_admin import EtcdAdmin

INTERVAL_SECONDS: Final = 55.0
"""Just below Prometheus's default scrape interval, so that jitter doesn't skip a run."""

BUCKET_INTERVAL_SECONDS: Final = 900.0
"""A working S3 store is probed less often, because requests cost money and leave old versions behind.

The leader notices an outage sooner, when it renews its claim.
"""

_log = Logger()


class SelfCheck:
    """The checks of one server, and their latest findings.

    :param data: the server's directory.
    """

    def __init__(
        self,
        name: str,
        data: Path,
        core: ServerCore,
        now: Callable[[], Instant],
        *,
        etcd: EtcdAdmin | None,
        bucket: Bucket | None,
    ) -> None:
        self._name, self._data, self._core, self._now = name, data, core, now
        self._etcd, self._bucket = etcd, bucket
        self._problems: dict[str, set[tuple[str, str]]] = {}
        """For each check, the ``code`` and ``about`` of its findings when it last had input."""
        self._is_incomplete: dict[str, bool] = {}
        self._finished_at = now().monotonic
        self._due_at = self._bucket_due_at = -inf
        self._is_running = False

    def samples(self) -> Iterator[Sample]:
        now = self._now().monotonic
        if now >= self._due_at and not self._is_running:
            self._due_at = now + INTERVAL_SECONDS
            Deferred.fromCoroutine(self._refresh())
        age = self._now().monotonic - self._finished_at
        yield gauge(
            "checks_age_seconds", "Seconds since the server last finished its checks, or started.", age
        )
        for code, about in sorted(set().union(*self._problems.values())):
            yield gauge("problem", "1 for each finding, named as by 'doctor'.", 1, code=code, about=about)
        for name, is_incomplete in self._is_incomplete.items():
            yield gauge(
                "check_incomplete", "1 if the check's last run lacked input.", is_incomplete, check=name
            )

    async def _refresh(self) -> None:
        self._is_running = True
        try:
            await self._run_checks()
        except Exception:  # noqa: BLE001 - logged; the age of the findings raises an alert
            _log.failure("Internal error in the checks for alerts; please report it")
        else:
            self._finished_at = self._now().monotonic
        finally:
            self._is_running = False

    async def _run_checks(self) -> None:
        core, now = self._core, self._now()
        probed = await probe(core, self._etcd, self._bucket if now.monotonic >= self._bucket_due_at else None)
        if probed and not probed["files_failure"] and now.monotonic >= self._bucket_due_at:
            self._bucket_due_at = now.monotonic + BUCKET_INTERVAL_SECONDS
        listing = await self._list_servers()
        state = describe_attachments(listing, self._bucket)
        missing = [(row.name, row.files_missing) for row in listing.rows]
        self._record("backups", check_backups(read_record(self._data), now.wall))
        self._record("attachments", check_attachments(state, missing) if listing.rows else None)
        self._record("reports", check_reports(probed) if probed else None)
        self._record("date", check_date(probed) if probed else None)
        days_behind, free, used = core.clock_sync.days_behind, core.disk.free, core.disk.used
        self._record("date_jump", [date_jump(days_behind)] if days_behind else [])
        if free is not None and used is not None:
            self._record("disk", check_disk(self._name, free, used, uses_bucket=self._bucket is not None))
        replica = core.replica
        self._record("limits", check_limits(probed) if probed else None)
        self._record("mail", check_mail(core.mailer.status()) if replica else None)
        if self._bucket is not None:
            failure = probed.get("files_failure") or state["files_failure"]
            self._record("s3", check_bucket(self._name, failure) if probed or failure else None)
        if self._etcd is not None:
            self._record("etcd", check_etcd(probed) if probed else None)

    def _record(self, check: str, verdicts: Iterable[Verdict] | None) -> None:
        """Store a check's result. None means that it had no input, which must not resolve its alerts."""
        if verdicts is None:
            self._is_incomplete[check] = True
            return
        verdicts = list(verdicts)
        self._is_incomplete[check] = any(isinstance(each, Unchecked) for each in verdicts)
        self._problems[check] = {(each.code, each.about) for each in verdicts if isinstance(each, Finding)}

    async def _list_servers(self) -> ServerList:
        """Return the leader's list, or an empty one if no leader answers."""
        answered: Deferred[Answer] = Deferred()
        self._core.administer(ListServers(), answered.callback)
        answer = await answered
        return answer if isinstance(answer, ServerList) else ServerList(())
