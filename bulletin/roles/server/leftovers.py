"""Finds the prefixes in etcd and S3 that a recovered board has left behind. It deletes nothing."""

import re
from base64 import b64decode
from collections.abc import Sequence
from contextlib import suppress
from enum import StrEnum
from itertools import islice
from typing import TYPE_CHECKING, Final

import attrs
from twisted.internet.threads import deferToThread

from bulletin.core.etcd.keys import TXN_PATH, EtcdKeys, kvs_of, log_start_of
from bulletin.core.etcd.requests import RequestFailed
from bulletin.core.log.interface import LogMismatch
from bulletin.core.log.membership import BootstrapDocument
from bulletin.core.server.blobs.claim import RENEWAL_SECONDS, START_DELAY_SECONDS
from bulletin.core.store.blobs import BlobsUnavailable
from bulletin.i18n import UserError
from bulletin.roles.server.options import LOG, EtcdAddress
from bulletin.storage.blobs.s3_address import S3Address
from bulletin.storage.blobs.s3_bucket import Bucket
from bulletin.storage.offline.provenance import are_related

if TYPE_CHECKING:
    from bulletin.roles.server.etcd_admin import EtcdAdmin
    from bulletin.roles.server.service import ServerRole

CLAIM_AGE_MAX_SECONDS: Final = RENEWAL_SECONDS + START_DELAY_SECONDS
"""A board that runs, even through a restart, has renewed its claim to S3 within this time."""

SAMPLE_OBJECTS: Final = 1000
"""A folder's last use is judged by one page of its listing."""


class PrefixState(StrEnum):
    """What is known about the prefix of a related board."""

    UNUSED = "unused"
    IN_USE = "in use"
    """Used now or since the recovery, for example by the original, if this board is a rehearsal."""
    NESTED = "nested"
    """Unused, but deleting all of ``NAME/`` would also destroy a board such as ``NAME/2``."""
    UNKNOWN = "unknown"
    """This server has no access to it."""
    SAME_NAME = "same name"
    """The name in use, at another address, which may be an alias of the same etcd."""


async def find_leftovers(server: ServerRole, recorded: Sequence[str], age: float) -> dict[str, PrefixState]:
    """Return the response body of ``POST /leftovers``: the state of each prefix, by its URL.

    :param recorded: the URLs of the prefixes that the board's predecessors used.
    :param age: the seconds since the latest recovery.
    """
    if server.core is None or (document := server.core.bootstrap.document) is None:
        return {}
    logs, folders = [], []
    for url in recorded:
        with suppress(UserError):  # a damaged record names nothing that could be deleted
            if url.startswith("s3:"):
                folders.append(S3Address.parse(url, {}))
            else:
                logs.append(LOG.parse(url))
    in_etcd = await _search_etcd(server.etcd, logs, document.cluster)
    return in_etcd | await deferToThread(_search_bucket, server.bucket, folders, document.cluster, age)


async def _search_etcd(
    etcd: EtcdAdmin | None, recorded: Sequence[EtcdAddress], cluster: bytes
) -> dict[str, PrefixState]:
    if etcd is None:
        return {each.location: PrefixState.UNKNOWN for each in recorded}
    # Another address may lead to the same etcd, so a prefix of the keys in use is never offered for deletion.
    own, found = etcd.address, {}
    for each in recorded:
        if each.name != own.name:
            is_outer = own.name.startswith(f"{each.name}/")
            found[each.location] = PrefixState.NESTED if is_outer else PrefixState.UNKNOWN
        elif {*each.members}.isdisjoint(own.members):
            found[each.location] = PrefixState.SAME_NAME
    default = EtcdAddress("", ())  # earlier versions recorded no name
    for name in sorted({each.name for each in (*recorded, default)}):
        try:
            response = await etcd.request(TXN_PATH, EtcdKeys(name).poll())
            start = log_start_of(response, 2)
            is_related = start is not None and are_related(
                BootstrapDocument.decode(start.document).cluster, cluster
            )
            is_nested = is_related and await _has_nested_board(etcd, name)
        except RequestFailed, LogMismatch, ValueError:
            continue  # it stays unknown
        for each in recorded:
            if each.name == name and (is_related or {*each.members} & {*etcd.address.members}):
                found.pop(each.location, None)
        if is_related:
            unused = PrefixState.NESTED if is_nested else PrefixState.UNUSED
            state = PrefixState.IN_USE if kvs_of(response, 0) else unused
            found[attrs.evolve(etcd.address, name=name).location] = state
    return found


async def _has_nested_board(etcd: EtcdAdmin, name: str) -> bool:
    response = await etcd.request(TXN_PATH, EtcdKeys(name).list_all_but_log())
    return (
        sum(b64decode(kv["key"]).endswith(b"/board") for part in (0, 1) for kv in kvs_of(response, part)) > 1
    )


def _search_bucket(
    bucket: Bucket | None, recorded: Sequence[S3Address], cluster: bytes, age: float
) -> dict[str, PrefixState]:
    found, searched = {}, None
    if bucket is not None:
        with suppress(BlobsUnavailable):  # the recorded prefixes stay unknown
            for name in bucket.folders():
                is_related = re.fullmatch("[0-9a-f]{32}", name) and are_related(bytes.fromhex(name), cluster)
                # The claim sorts first. Some stores list empty folders.
                if is_related and (sample := [*islice(bucket.objects(f"{name}/"), SAMPLE_OBJECTS)]):
                    is_used = min(seconds for _, seconds in sample) < max(age, CLAIM_AGE_MAX_SECONDS)
                    url = str(attrs.evolve(bucket.address, folder=f"{bucket.address.folder}{name}/"))
                    found[url] = PrefixState.IN_USE if is_used else PrefixState.UNUSED
            searched = bucket.address.location, bucket.address.endpoint
    elsewhere = (each for each in recorded if (each.location.rpartition("/")[0], each.endpoint) != searched)
    return dict.fromkeys(map(str, elsewhere), PrefixState.UNKNOWN) | found
