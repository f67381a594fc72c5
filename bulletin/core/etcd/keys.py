"""The board's key layout in etcd, and the requests for etcd's JSON gateway, with Base64 keys and values.

::

    PREFIX/board                     the bootstrap document, and where the log starts
    PREFIX/log/SEEN/TICKET           a batch, which becomes one entry unless it is late;
                                     SEEN is the last index that its proposer knew, in hexadecimal
    PREFIX/head                      written with each batch, so its revision is that of the latest batch
    PREFIX/read                      written by each read barrier
    PREFIX/servers/MEMBER            a live server, attached to a lease
    PREFIX/known/NAME                a server that has run, until an administrator removes it
    PREFIX/numbers/NUMBER            the last server number that was reserved for a new machine
    PREFIX/fence/SEEN                batches with a lower SEEN were deleted, and are no longer accepted

Other programs may share the etcd cluster, so the board touches no other keys.
"""

from base64 import b64decode, b64encode
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Final

import msgpack

from bulletin.core.limits import DEDUP_WINDOW_OPERATIONS, KIB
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

PAGE_BATCHES_MIN: Final = 2
"""A page repeats the last batch of the previous one, so a smaller page would make no progress."""

PAGE_BYTES: Final = 512 * KIB
"""The target size of a page, which has to arrive within the request timeout."""

LATE_AFTER_ENTRIES: Final = DEDUP_WINDOW_OPERATIONS // ENTRY_COMMANDS_MAX
"""How many log entries may overtake a batch of commands on its way to etcd before it counts as *late*.

The count starts at the last entry that the sending server knew. All servers ignore late batches: etcd may
apply a write long after the sender has given up on it, when the commands may no longer be recognized as
duplicates and would be applied twice. Never change this number: all servers of a cluster must agree on it,
and logs outlive upgrades.
"""

BATCH_FORMAT: Final = 2
"""The version of the format in which batches of commands are written to etcd.

A server stops when it reads a batch with a higher version. In version 1, each command was preceded by a key.
"""

NEWER_VERSION_MESSAGE: Final = "A server of a newer version has written to etcd. Upgrade this server."

_KINDS: Final = frozenset(EntryKind)

Json = dict[str, Any]


@value
class LogStart:
    """The value of the etcd key ``board``, which records where the log in etcd starts.

    :param document: the encoded bootstrap document, which describes the initial cluster.
    :param base: the Raft term of the last entry before the log moved to etcd. The term of each later entry is
        ``base`` plus the etcd revision (etcd's global write counter) at which the entry was written.
    :param index: entries up to this index were never in etcd, or have been deleted from it.
    :param revision: the etcd revision at which this key was last written, or 0 if it is not written yet.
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
    """Commands that a server wrote to etcd together, as one key under ``log/``.

    :param revision: the value of etcd's global write counter for this key. It orders the batches in the log.
    :param seen: the index of the last log entry that the server knew when it sent the batch.
    """

    revision: int
    seen: int
    ticket: str
    kind: EntryKind
    body: bytes

    def is_late(self, last: int) -> bool:
        """Return whether this batch reached etcd so late that it must be ignored; see :data:`LATE_AFTER_ENTRIES`.

        :param last: the index of the log entry just before this batch.
        """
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

    def _absent(self, name: str, **options: Any) -> Json:
        return {"key": self._key(name), "target": "CREATE", "create_revision": "0", **options}

    def _span(self, first: str, end: str) -> Json:
        return {"key": self._key(first), "range_end": self._key(end)}

    def folder(self, name: str) -> Json:
        """Build a range request for the keys below ``name/``."""
        return self._span(f"{name}/", f"{name}0")

    # The log

    def bootstrap(self, log_start: LogStart) -> Json:
        """Build an etcd transaction that creates the board's log, unless it already exists.

        If the log exists, the transaction instead reads where the log starts and which servers are live. The
        first entry of a new log is a Raft membership without voters. Storing that entry marks a server's data
        directory as belonging to a board whose log is in etcd.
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
        """Build a transaction that appends a batch, unless an earlier attempt did, or it is fenced off."""
        name = f"log/{seen:016x}/{ticket}"
        no_fence = self._absent(f"fence/{seen + 1:016x}", range_end=self._key("fence0"))
        return {
            "compare": [self._absent(name), no_fence],
            "success": [self._put(name, bytes((kind, BATCH_FORMAT)) + body), self._put("head")],
        }

    def barrier(self) -> Json:
        """Build the etcd transaction that precedes a linearizable read, to learn where the log ends and starts.

        It includes a write, because linearizable reads are occasionally stale in etcd 3.4.20 to 3.4.41, 3.5.0
        to 3.5.27 and 3.6.0 to 3.6.8.
        """
        return {"success": [self._put("read"), self._range("head"), self._range("board")]}

    def page(self, last: int, revision: int, limit: int) -> Json:
        """Build an etcd transaction that fetches the log's start position and the next page of command batches.

        A batch's key contains the last log index that its proposer knew. A batch takes effect only if it
        arrives within :data:`LATE_AFTER_ENTRIES` entries of that index, so lower keys can be skipped.

        :param last: the index of this server's last log entry.
        :param revision: the etcd revision (global write counter) of the first batch to read.
        :param limit: the maximum number of batches.
        """
        batches = self._range(
            f"log/{max(0, last - LATE_AFTER_ENTRIES):016x}/",
            range_end=self._key("log0"),
            min_mod_revision=str(revision),
            sort_target="MOD",
            sort_order="ASCEND",
            limit=str(limit),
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
        """Build an etcd transaction that discards the log entries up to ``index``.

        :param known: the start of the log as this server last read it. If that has changed, nothing is
            discarded.
        """
        new_start = LogStart(known.document, known.base, index)
        trimmed_range = self._span("log/", f"log/{max(0, index - LATE_AFTER_ENTRIES):016x}/")
        return {
            "compare": [{"key": self._key("board"), "target": "MOD", "mod_revision": str(known.revision)}],
            "success": [self._put("board", new_start.encode()), {"request_delete_range": trimmed_range}],
        }

    def delete_before(self, anchor: Batch) -> Json:
        """Build a transaction that deletes and fences off the batches with a lower ``seen`` than a trimmed one.

        It does nothing if one of them arrived after ``anchor``, because servers may still need that one.
        """
        batches, fence = self._span("log/", f"log/{anchor.seen:016x}/"), f"fence/{anchor.seen:016x}"
        return {
            "compare": [{**batches, "target": "MOD", "result": "LESS", "mod_revision": str(anchor.revision)}],
            "success": [
                {"request_delete_range": batches},
                {"request_delete_range": self._span("fence/", fence)},
                self._put(fence),
            ],
        }

    def read_at_revision(self, revision: int) -> Json:
        """Build a request that tests whether etcd still has its history back to ``revision``.

        The request reads a key as it was at that revision, which fails if etcd has compacted the revision
        away.
        """
        return {"key": self._key("board"), "revision": str(revision)}

    def list_all_but_log(self) -> Json:
        """Build a transaction that lists the keys below the prefix: those before ``log/``, and those after it."""
        after = {"key": self._key("log0"), "range_end": _encode(f"{self.prefix}0".encode())}
        return {
            "success": [
                {"request_range": span | {"keys_only": True}} for span in (self._span("", "log/"), after)
            ]
        }

    # The servers

    def poll(self) -> Json:
        """Build an etcd transaction that reads the live servers, the log's end and start, and the fence."""
        servers, fence = ({"request_range": self.folder(name)} for name in ("servers", "fence"))
        return {"success": [servers, self._range("head"), self._range("board"), fence]}

    def announce(self, member: Member, trimmed: int, lease: str) -> Json:
        """Build a transaction that registers a server as live, under its lease, and as known."""
        packed = msgpack.packb([1, member.id, member.name, member.endpoint, member.rank, trimmed])
        live = self._put(f"servers/{member.id.hex()}", packed, lease=lease)
        return {"success": [live, self._put(f"known/{member.name}", member.name.encode())]}

    def forget(self, name: str) -> Json:
        """Build a transaction that removes a server from the known ones."""
        return {"success": [{"request_delete_range": {"key": self._key(f"known/{name}")}}]}

    def reserve_number(self, number: int) -> Json:
        """Build a transaction that reserves a server number, unless it or a higher one is taken."""
        name = f"numbers/{number:016x}"
        return {
            "compare": [self._absent(name, range_end=self._key("numbers0"))],
            "success": [{"request_delete_range": self._span("numbers/", name)}, self._put(name)],
            "failure": [{"request_range": self.folder("numbers")}],
        }


def kvs_of(response: Json, position: int) -> list[Json]:
    """Return the key-value pairs that the range request at ``position`` of a transaction found."""
    kvs: list[Json] = response["responses"][position].get("response_range", {}).get("kvs", [])
    return kvs


def highest_number_in(response: Json, position: int) -> int:
    """Return the highest number with which a key of ``fence/`` or ``numbers/`` ends, or 0."""
    return max((int(b64decode(kv["key"])[-16:], 16) for kv in kvs_of(response, position)), default=0)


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
    """Return the etcd revision of the last write to the log, or 0 if there has been none.

    :param response: etcd's response to :meth:`EtcdKeys.barrier` or :meth:`EtcdKeys.poll`.
    """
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


def next_page_limit(page: Sequence[Batch]) -> int:
    """Return how many batches to request after this page.

    etcd limits a response only by its number of keys. Pages therefore start small and double, so a link that is
    too slow for :data:`PAGE_BYTES` still makes progress between timeouts.
    """
    fitting = PAGE_BYTES * len(page) // max(1, sum(len(batch.body) for batch in page))
    return max(PAGE_BATCHES_MIN, min(2 * len(page), fitting, PAGE_BATCHES))


def live_servers_in(response: Json, position: int) -> dict[Member, int]:
    """Return the live servers that an etcd response lists, in the order in which they registered.

    Each server comes with the log index up to which that server no longer needs the entries.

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
    except ValueError, msgpack.UnpackException:
        return None
