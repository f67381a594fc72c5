"""Tries out what a server depends on, for ``doctor``. An idle server would not notice a failure."""

from typing import Any

from twisted.internet.defer import Deferred
from twisted.internet.threads import deferToThread

from bulletin.core.server.admission.capacity import measure_limits
from bulletin.core.store.blobs import BlobsUnavailable
from bulletin.roles.server.service import ServerRole
from bulletin.storage.blobs.s3_bucket import Bucket


async def probe(server: ServerRole) -> dict[str, Any]:
    """Return the response body of ``POST /probe``, which is empty while the server has no data.

    ``limits`` is the result of `measure_limits`. ``etcd`` maps each member in ``--log`` to the reason why it
    serves no linearizable read, or to None. ``etcd_space`` maps it to its database's size and quota in bytes.
    ``known_servers`` names those that have run with this etcd, and were not removed. Unknown values are None.
    ``files_failure`` is as in ``GET /state``. ``files_scan_age`` is `Inventory.scan_age`.
    """
    core = server.core
    if core is None or core.replica is None or (document := core.bootstrap.document) is None:
        return {}
    limits = measure_limits(core.replica.board, document.users_max)
    etcd = None if server.etcd is None else Deferred.fromCoroutine(server.etcd.probe())
    failure = None
    if server.bucket is not None:
        failure = await deferToThread(_use_bucket, server.bucket, document.cluster)
    return {
        "limits": limits,
        **({"etcd": {}} if etcd is None else await etcd),
        "files_failure": failure,
        "files_scan_age": core.blobs.inventory.scan_age,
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
