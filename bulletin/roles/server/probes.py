"""Tries out what a server depends on, for ``doctor``. An idle server would not notice a failure."""

from typing import Any, Final

from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.threads import deferToThread

from bulletin.core.etcd.keys import TXN_PATH, EtcdKeys, Json
from bulletin.core.etcd.requests import EtcdRequest
from bulletin.core.server.admission.capacity import measure_limits
from bulletin.core.store.blobs import BlobsUnavailable
from bulletin.roles.server.service import ServerRole
from bulletin.storage.blobs.s3_bucket import Bucket

ETCD_TIMEOUT_SECONDS: Final = 3.0


async def probe(server: ServerRole) -> dict[str, Any]:
    """Return the response body of ``POST /probe``, which is empty while the server has no data.

    ``limits`` is the result of `measure_limits`. ``etcd`` maps each member in ``--log`` to the reason why it
    serves no linearizable read, or to None. ``files_failure`` is as in ``GET /state``. ``files_scan_age`` is
    `Inventory.scan_age`.
    """
    core = server.core
    if core is None or core.replica is None or (document := core.bootstrap.document) is None:
        return {}
    limits = measure_limits(core.replica.board, document.users_max)
    members = () if server.options["log"] is None else server.options["log"].members
    reads = gatherResults([Deferred.fromCoroutine(_read_etcd(server, each)) for each in range(len(members))])
    failure = None
    if server.bucket is not None:
        failure = await deferToThread(_use_bucket, server.bucket, document.cluster)
    return {
        "limits": limits,
        "etcd": dict(zip(members, await reads, strict=True)),
        "files_failure": failure,
        "files_scan_age": core.blobs.inventory.scan_age,
    }


async def _read_etcd(server: ServerRole, member: int) -> str | None:
    from bulletin.roles.server.etcd_client import EtcdClient  # noqa: PLC0415 - Twisted's HTTP client is large

    address = server.options["log"]
    answered: Deferred[Json | str] = Deferred()
    answered.addTimeout(ETCD_TIMEOUT_SECONDS, server.reactor, lambda *_: "no answer")
    client = EtcdClient(server.reactor, address)
    client.answered = lambda _, response: None if answered.called else answered.callback(response)
    client.send(EtcdRequest(member, TXN_PATH, EtcdKeys(address.name).poll()))
    response = await answered
    server.reactor.callLater(0, client.close)  # once the connection is back in its pool
    if isinstance(response, str):
        return response
    return str(response.get("message")) if "error" in response else None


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
