"""Tries out what a server depends on, for ``doctor`` and alerts. An idle server would miss a failure."""

from typing import TYPE_CHECKING, Any

import attrs
from twisted.internet.defer import Deferred
from twisted.internet.threads import deferToThread

from bulletin.core.board.access.reviewers import neglected_reports
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.handlers.dates import is_date_doubtful, remaining_grace
from bulletin.core.board.handlers.periods import PeriodKind, period_of
from bulletin.core.board.settings import TRUSTED_DATE
from bulletin.core.server.admission.capacity import measure_limits
from bulletin.core.server.cluster.membership_messages import ServerList
from bulletin.core.server.reading.staffing import classes_without_teacher
from bulletin.core.server.server import ServerCore
from bulletin.core.store.blobs import BlobsUnavailable
from bulletin.storage.blobs.s3_bucket import Bucket

if TYPE_CHECKING:
    from bulletin.roles.server.etcd_admin import EtcdAdmin


def describe_attachments(listing: ServerList, bucket: Bucket | None) -> dict[str, Any]:
    """Return the fields of ``GET /state`` that concern attachments."""
    files_failure = bucket.current_failure() if bucket else None
    return {
        "files_missing": {
            row.member.hex(): row.files_missing for row in listing.rows if row.files_missing >= 0
        },
        "files_locations": {
            row.name: row.files_location.decode(errors="replace")
            for row in listing.rows
            if row.files_missing >= 0
        },
        "foreign_claim": listing.foreign_claim.decode(errors="replace"),
        "files_failure": files_failure._asdict() if files_failure else None,
        "files_at_risk": listing.files_at_risk,
        "examples_at_risk": [attrs.asdict(file) for file in listing.examples],
    }


async def probe(core: ServerCore | None, etcd: EtcdAdmin | None, bucket: Bucket | None) -> dict[str, Any]:
    """Return the response body of ``POST /probe``, which is empty while the server has no data.

    ``limits`` is the result of `measure_limits`. ``etcd`` maps each member in ``--log`` to the reason why it
    serves no linearizable read, or to None. ``etcd_space`` maps it to its database's size and quota in bytes.
    ``known_servers`` names those that have run with this etcd, and were not removed. Unknown values are None.
    ``files_failure`` is as in ``GET /state``. ``files_scan_age`` is `Inventory.scan_age`.
    ``reports`` is the result of `neglected_reports`. ``unfinished_erasures`` has user names.
    ``classes_without_teacher`` has titles.
    ``doubtful_date`` has the times ``recorded`` and ``now`` while the date needs confirmation.
    ``waiting_periods`` is the result of `describe_waiting_periods`.
    """
    if core is None or core.replica is None or (document := core.bootstrap.document) is None:
        return {}
    limits = measure_limits(core.replica.board, document.users_max)
    reports = neglected_reports(core.replica.board.settings, core.time.read(core.now))
    erasures = core.replica.board.settings.users.unfinished_erasures()
    classes = classes_without_teacher(core.replica.board.settings)
    doubtful_date = describe_doubtful_date(core.replica.board.settings, core.time.read(core.now))
    waiting_periods = describe_waiting_periods(core.replica.board.settings, core.time.read(core.now))
    members = None if etcd is None else Deferred.fromCoroutine(etcd.probe())
    failure = None
    if bucket is not None:
        failure = await deferToThread(_use_bucket, bucket, document.cluster)
    return {
        "limits": limits,
        "reports": reports,
        "unfinished_erasures": erasures,
        "classes_without_teacher": classes,
        "doubtful_date": doubtful_date,
        "waiting_periods": waiting_periods,
        **({"etcd": {}} if members is None else await members),
        "files_failure": failure,
        "files_scan_age": core.blobs.inventory.scan_age,
    }


def describe_doubtful_date(settings: BoardSettings, time: float) -> dict[str, float] | None:
    stored = settings.get(TRUSTED_DATE)
    return {"recorded": stored.time, "now": time} if stored and is_date_doubtful(settings, time) else None


def describe_waiting_periods(settings: BoardSettings, time: float) -> dict[str, dict[str, float]]:
    """Return the ``days`` and the ``start`` of each period of ``expire`` that has yet to take effect.

    A period waits while it is new, and also after a gap in the date or a restore.
    """
    resumes_at = time + remaining_grace(settings, time)
    return {
        kind.value: {"days": period.days, "start": start}
        for kind in PeriodKind
        if (period := period_of(settings, kind)) and (start := max(period.start, resumes_at)) > time
    }


def _use_bucket(bucket: Bucket, cluster: bytes) -> dict[str, str] | None:
    """Write, read and delete an object, and return why that failed, if it did."""
    key = f"{cluster.hex()}/probe"
    try:
        bucket.put(key, b"probe")
        bucket.exists(key)
        bucket.delete(key)
    except BlobsUnavailable as error:
        failure = bucket.current_failure()
        return {"reason": str(error), "hint": ""} if failure is None else failure._asdict()
    return None
