"""The board's key layout in etcd, and the requests for etcd's JSON gateway, with Base64 keys and values.

::

    PREFIX/board                     the bootstrap document, and where the log starts
    PREFIX/log/SEEN/TICKET           a batch, which becomes one entry unless it is late;
                                     SEEN is the last index that its proposer knew, in hexadecimal
    PREFIX/head                      written with each batch, so its revision is that of the latest batch
    PREFIX/read                      written by each read barrier
    PREFIX/servers/MEMBER            a live server, attached to a lease

Other programs may share the etcd cluster, so the board touches no other keys.
"""

from base64 import b64decode, b64encode
from collections.abc import Iterable, Iterator
from typing import Any, Final

import msgpack

from bulletin.core.limits import DEDUP_WINDOW_OPERATIONS
from bulletin.core.log.interface import ENTRY_COMMANDS_MAX, EntryKind, LogMismatch
from bulletin.core.log.membership import Member, Membership
from bulletin.core.value_class import value

TXN_PATH: Final = "/v3/kv/txn"
WATCH_PATH: Final = "/v3/watch"
LEASE_GRANT_PATH: Final = "/v3/lease/grant"
LEASE_KEEPALIVE_PATH: Final = "/v3/lease/keepalive"
RANGE_PATH: Final = "/v3/kv/range"

PAGE_BATCHES: Final = 256
"""Maximum number of batches read in one request."""

LATE_AFTER_ENTRIES: Final = DEDUP_WINDOW_OPERATIONS // ENTRY_COMMANDS_MAX
"""A batch is *late* if this many entries lie between it and the last entry that its proposer knew.

All servers ignore late batches. etcd may apply a write long after the server has given up on it. By then its
commands may have left the deduplication window, and would be applied again. Never change this number: all
servers of a cluster must agree on it, and logs outlive upgrades.
"""

BATCH_FORMAT: Final = 2
"""The format version of new batches. A server stops when it reads a batch of a newer format.

In format 1, each command was preceded by a key.
"""

NEWER_VERSION_MESSAGE: Final = (
    "A server of a newer version has written to the log in etcd. Upgrade this server."
)

_KINDS: Final = frozenset(EntryKind)

Json = dict[str, Any]


@value
class LogStart:
    """The value of the key ``board``, which says where the log in etcd starts.

    :param document: the encoded bootstrap document.
    :param base: the term of the last entry before the log moved to etcd. A later entry's term is this plus
        the revision of its batch.
    :param index: entries up to this index were never in etcd, or have been trimmed.
    :param revision: the etcd revision at which the key was last written, or 0 if it is not written yet.
    """

    document: bytes
    base: int
    index: int
    revision: int = 0

    def encode(self) -> bytes:
        """Encode the key's value. The empty last field held a hash in earlier versions."""
        packed: bytes = msgpack.packb([1, self.document, self.base, self.index, b""])
        return packed


@value
class Batch:
    """A batch of commands, stored as one key under ``log/``.

    :param revision: the etcd revision at which it was written, which determines its place in the log.
    :param seen: the last index that its proposer knew.
    """

    revision: int
    seen: int
    ticket: str
    kind: EntryKind
    body: bytes

    def is_late(self, last: int) -> bool:
        """Return whether this batch must be ignored if it follows entry ``last``; see :data:`LATE_AFTER_ENTRIES`."""
        return last - self.seen >= LATE_AFTER_ENTRIES


class EtcdKeys:
    """Builds the etcd requests for one board.

    :param prefix: the prefix of all keys of this board.
    """

    def __init__(self, prefix: str) -> None:
        self.prefix: Final = prefix

    def _key(self, name: str) -> str:
        return _encode(f"{self.prefix}/{name}".encode())

    def _range(self, name: str, **options: Any) -> Json:
        return {"request_range": {"key": self._key(name), **options}}

    def _put(self, name: str, content: bytes = b"", **options: Any) -> Json:
        return {"request_put": {"key": self._key(name), "value": _encode(content), **options}}

    def _absent(self, name: str) -> Json:
        return {"key": self._key(name), "target": "CREATE", "create_revision": "0"}

    # The log

    def bootstrap(self, log_start: LogStart) -> Json:
        """Build a transaction that creates the log. If one exists, it reads the log's start and the live servers.

        The first entry is a membership without voters. Once a server has stored it, its data directory
        records that the log is in etcd.
        """
        first_entry = bytes((EntryKind.MEMBERSHIP, 1)) + Membership(()).encode()
        return {
            "compare": [self._absent("board")],
            "success": [
                self._put("board", log_start.encode()),
                self._put(f"log/{log_start.index:016x}/begin", first_entry),
                self._put("head"),
            ],
            "failure": [self._range("board"), self._range("servers/", range_end=self._key("servers0"))],
        }

    def write(self, seen: int, ticket: str, kind: EntryKind, body: bytes) -> Json:
        """Build a transaction that appends a batch, unless an earlier attempt already did."""
        name = f"log/{seen:016x}/{ticket}"
        return {
            "compare": [self._absent(name)],
            "success": [self._put(name, bytes((kind, BATCH_FORMAT)) + body), self._put("head")],
        }

    def barrier(self) -> Json:
        """Build a read barrier: a transaction that reads the latest batch's revision and the log's start.

        It includes a write, because linearizable reads are occasionally stale in etcd 3.4.20 to 3.4.41, 3.5.0
        to 3.5.27 and 3.6.0 to 3.6.8.
        """
        return {"success": [self._put("read"), self._range("head"), self._range("board")]}

    def page(self, last: int, revision: int) -> Json:
        """Build a transaction that reads the log's start and the next page of batches.

        :param last: the last index that this server has. Later batches have a SEEN above ``last - LATE_AFTER_ENTRIES``, or
            are late.
        :param revision: the revision of the first batch to read.
        """
        batches = self._range(
            f"log/{max(0, last - LATE_AFTER_ENTRIES):016x}/",
            range_end=self._key("log0"),
            min_mod_revision=str(revision),
            sort_target="MOD",
            sort_order="ASCEND",
            limit=str(PAGE_BATCHES),
        )
        return {"success": [self._range("board"), batches]}

    def watch(self, revision: int) -> Json:
        """Build a request that watches the log, starting at a revision."""
        return {
            "create_request": {
                "key": self._key("log/"),
                "range_end": self._key("log0"),
                "start_revision": str(revision),
                "filters": ["NODELETE"],
                "fragment": True,
            }
        }

    def trim(self, known: LogStart, index: int) -> Json:
        """Build a transaction that trims the log up to ``index``, if the log's start is still ``known``."""
        new_start = LogStart(known.document, known.base, index)
        trimmed_range = {
            "key": self._key("log/"),
            "range_end": self._key(f"log/{max(0, index - LATE_AFTER_ENTRIES):016x}/"),
        }
        return {
            "compare": [{"key": self._key("board"), "target": "MOD", "mod_revision": str(known.revision)}],
            "success": [self._put("board", new_start.encode()), {"request_delete_range": trimmed_range}],
        }

    def read_at_revision(self, revision: int) -> Json:
        """Build a request that reads a key at an old revision. It fails if that revision has been compacted."""
        return {"key": self._key("board"), "revision": str(revision)}

    # The servers

    def poll(self) -> Json:
        """Build a transaction that reads the live servers, the latest batch's revision and the log's start."""
        servers = self._range("servers/", range_end=self._key("servers0"))
        return {"success": [servers, self._range("head"), self._range("board")]}

    def announce(self, member: Member, trimmed: int, lease: str) -> Json:
        """Build a transaction that registers a server as live, under its lease."""
        packed = msgpack.packb([1, member.id, member.name, member.endpoint, member.rank, trimmed])
        return {"success": [self._put(f"servers/{member.id.hex()}", packed, lease=lease)]}


def kvs_of(response: Json, position: int) -> list[Json]:
    """Return the key-value pairs that the range request at ``position`` of a transaction found."""
    kvs: list[Json] = response["responses"][position].get("response_range", {}).get("kvs", [])
    return kvs


def revision_of(response: Json) -> int:
    """Return the etcd revision at which a response was produced."""
    return int(response["header"].get("revision", 0))


def log_start_of(response: Json, position: int) -> LogStart | None:
    """Return the value of the key ``board`` in a response, or None if the key does not exist.

    :raises LogMismatch: a newer version wrote the key.
    """
    for kv in kvs_of(response, position):
        match _unpack(b64decode(kv["value"])):
            case [1, bytes(document), int(base), int(index), bytes(_)]:
                return LogStart(document, base, index, int(kv["mod_revision"]))
        raise LogMismatch(NEWER_VERSION_MESSAGE)
    return None


def head_of(response: Json) -> int:
    """Return the latest batch's revision, or 0, from the response to a barrier or a poll."""
    return max((int(kv["mod_revision"]) for kv in kvs_of(response, 1)), default=0)


def batches_of(kvs: Iterable[Json]) -> Iterator[Batch]:
    """Decode batches from their key-value pairs.

    :raises LogMismatch: a newer version wrote one of them.
    """
    for kv in kvs:
        _, seen, ticket = b64decode(kv["key"]).decode().rsplit("/", 2)
        content = b64decode(kv["value"])
        if content[0] not in _KINDS or content[1] > BATCH_FORMAT:
            raise LogMismatch(NEWER_VERSION_MESSAGE)
        yield Batch(int(kv["mod_revision"]), int(seen, 16), ticket, EntryKind(content[0]), content[2:])


def live_servers_in(response: Json, position: int) -> dict[Member, int]:
    """Return the live servers, oldest first, each with the last index that it no longer needs.

    Servers whose keys have an unknown format are skipped.
    """
    members = {}
    for kv in sorted(kvs_of(response, position), key=lambda kv: int(kv["create_revision"])):
        match _unpack(b64decode(kv.get("value", ""))):
            case [1, bytes(member_id), str(name), str(endpoint), int(rank), int(trimmed)]:
                member = Member(member_id, name, endpoint, rank)
                if member.is_valid():
                    members[member] = trimmed
    return members


def _encode(data: bytes) -> str:
    return b64encode(data).decode()


def _unpack(data: bytes) -> Any:
    try:
        return msgpack.unpackb(data, max_map_len=0, max_ext_len=0)
    except (ValueError, msgpack.UnpackException):
        return None
