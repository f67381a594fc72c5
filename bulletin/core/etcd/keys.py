"""The board's keys in etcd, and the requests about them: JSON for etcd's gateway, with keys and values in Base64.

::

    PREFIX/board                     founding document, and where the log in etcd begins
    PREFIX/log/SEEN/TICKET           a batch: one entry, unless it is late; SEEN is the last entry that its proposer knew, in hexadecimal
    PREFIX/head                      written with each batch: its revision is the latest batch's
    PREFIX/read                      written by each read barrier
    PREFIX/servers/MEMBER            a server that is there, with a lease

Other programs use the same etcd, so the board touches nothing else.
"""

from base64 import b64decode, b64encode
from collections.abc import Iterable, Iterator
from typing import Any, Final

import msgpack

from bulletin.core.limits import OPERATIONS_REMEMBERED
from bulletin.core.log.interface import ENTRY_COMMANDS, EntryKind, LogLost
from bulletin.core.log.membership import Roster, Seat
from bulletin.core.value import value

TXN: Final = "/v3/kv/txn"
WATCH: Final = "/v3/watch"
GRANT: Final = "/v3/lease/grant"
KEEP: Final = "/v3/lease/keepalive"
RANGE: Final = "/v3/kv/range"

PAGE: Final = 256
"""Batches that are read at once."""

LATE: Final = OPERATIONS_REMEMBERED // ENTRY_COMMANDS
"""A batch is *late* if it comes this many entries after the last one that its proposer knew.  All servers ignore it.

etcd may carry out a write long after the server has given it up.  By then, the board may have forgotten the ids of its commands, and would
carry them out again.  All servers of a board need the same number, and logs outlive an upgrade: never change it.
"""

LEVEL: Final = 2
"""The format of new batches.  In level 1, each command has a key of its own.  A server stops at a batch of a higher level than its own."""

NEWER: Final = "A server of a newer version has written to the log in etcd. Upgrade this server."

_KINDS: Final = frozenset(EntryKind)

Json = dict[str, Any]


@value
class Beginning:
    """The value of the key ``board``.

    :param document: the founding document, as bytes.
    :param base: the term of the last entry before etcd had the log.  A later entry's term is this plus the revision of its batch.
    :param index: entries up to this one are not in etcd, or not any more.
    :param revision: etcd's revision when the key was last written; 0: it is not written yet.
    """

    document: bytes
    base: int
    index: int
    revision: int = 0

    def encode(self) -> bytes:
        """The key's value.  Its last field was a hash in earlier versions."""
        packed: bytes = msgpack.packb([1, self.document, self.base, self.index, b""])
        return packed


@value
class Batch:
    """A key under ``log/``.

    :param revision: etcd's revision when it was written.  It gives the order of the log.
    :param seen: the last entry that its proposer knew.
    """

    revision: int
    seen: int
    ticket: str
    kind: EntryKind
    body: bytes

    def is_late(self, last: int) -> bool:
        """Whether this batch is to be ignored if ``last`` is the entry before it: see :data:`LATE`."""
        return last - self.seen >= LATE


class Keys:
    """The keys of one board.

    :param prefix: what all of them begin with.
    """

    def __init__(self, prefix: str) -> None:
        self.prefix: Final = prefix

    def _key(self, name: str) -> str:
        return _encode(f"{self.prefix}/{name}".encode())

    def _range(self, name: str, **more: Any) -> Json:
        return {"request_range": {"key": self._key(name), **more}}

    def _put(self, name: str, content: bytes = b"", **more: Any) -> Json:
        return {"request_put": {"key": self._key(name), "value": _encode(content), **more}}

    def _absent(self, name: str) -> Json:
        return {"key": self._key(name), "target": "CREATE", "create_revision": "0"}

    # The log

    def found(self, beginning: Beginning) -> Json:
        """Begin the log in etcd.  If there is one already, read how it begins, and which servers are there.

        Its first entry is a roster without voters.  From that, each server's disk shows later that the log is in etcd.
        """
        mark = bytes((EntryKind.ROSTER, 1)) + Roster(()).encode()
        return {
            "compare": [self._absent("board")],
            "success": [
                self._put("board", beginning.encode()),
                self._put(f"log/{beginning.index:016x}/begin", mark),
                self._put("head"),
            ],
            "failure": [self._range("board"), self._range("servers/", range_end=self._key("servers0"))],
        }

    def write(self, seen: int, ticket: str, kind: EntryKind, body: bytes) -> Json:
        """Add a batch to the log, unless an earlier attempt did."""
        name = f"log/{seen:016x}/{ticket}"
        return {
            "compare": [self._absent(name)],
            "success": [self._put(name, bytes((kind, LEVEL)) + body), self._put("head")],
        }

    def barrier(self) -> Json:
        """Ask for the latest batch, and how the log begins.

        This is a write: etcd's linearizable reads are stale now and then in 3.4.20 to 3.4.41, 3.5.0 to 3.5.27 and 3.6.0 to 3.6.8.
        """
        return {"success": [self._put("read"), self._range("head"), self._range("board")]}

    def page(self, last: int, revision: int) -> Json:
        """Read how the log begins, and the next batches.

        :param last: the last entry that this server has.  Later ones have a SEEN above ``last - LATE``, or are late.
        :param revision: of the first batch to read.
        """
        some = self._range(
            f"log/{max(0, last - LATE):016x}/",
            range_end=self._key("log0"),
            min_mod_revision=str(revision),
            sort_target="MOD",
            sort_order="ASCEND",
            limit=str(PAGE),
        )
        return {"success": [self._range("board"), some]}

    def watch(self, revision: int) -> Json:
        """Follow the log from a revision on."""
        return {
            "create_request": {
                "key": self._key("log/"),
                "range_end": self._key("log0"),
                "start_revision": str(revision),
                "filters": ["NODELETE"],
                "fragment": True,
            }
        }

    def trim(self, known: Beginning, index: int) -> Json:
        """Remove the log up to an entry, unless its beginning has changed since ``known``."""
        moved = Beginning(known.document, known.base, index)
        gone = {"key": self._key("log/"), "range_end": self._key(f"log/{max(0, index - LATE):016x}/")}
        return {
            "compare": [{"key": self._key("board"), "target": "MOD", "mod_revision": str(known.revision)}],
            "success": [self._put("board", moved.encode()), {"request_delete_range": gone}],
        }

    def look_back(self, revision: int) -> Json:
        """Read a key as it was at a revision.  If that is compacted, the answer is an error."""
        return {"key": self._key("board"), "revision": str(revision)}

    # The servers

    def look(self) -> Json:
        """Ask which servers are there, for the latest batch, and how the log begins."""
        servers = self._range("servers/", range_end=self._key("servers0"))
        return {"success": [servers, self._range("head"), self._range("board")]}

    def announce(self, seat: Seat, trimmed: int, lease: str) -> Json:
        """Write the key that shows that a server is there."""
        packed = msgpack.packb([1, seat.member, seat.name, seat.endpoint, seat.rank, trimmed])
        return {"success": [self._put(f"servers/{seat.member.hex()}", packed, lease=lease)]}


def kvs_of(answer: Json, place: int) -> list[Json]:
    """The keys that one of a transaction's ranges found."""
    found: list[Json] = answer["responses"][place].get("response_range", {}).get("kvs", [])
    return found


def revision_of(answer: Json) -> int:
    """The revision of etcd at the time of an answer."""
    return int(answer["header"].get("revision", 0))


def beginning_of(answer: Json, place: int) -> Beginning | None:
    """The key ``board`` in an answer, or None: it is not there.

    :raises LogLost: it is of another version.
    """
    for kv in kvs_of(answer, place):
        match _unpack(b64decode(kv["value"])):
            case [1, bytes(document), int(base), int(index), bytes(_)]:
                return Beginning(document, base, index, int(kv["mod_revision"]))
        raise LogLost(NEWER)
    return None


def head_of(answer: Json) -> int:
    """The revision of the latest batch, or 0, by :meth:`Keys.barrier` or :meth:`Keys.look`."""
    return max((int(kv["mod_revision"]) for kv in kvs_of(answer, 1)), default=0)


def batches_of(kvs: Iterable[Json]) -> Iterator[Batch]:
    """Batches from their keys.

    :raises LogLost: one is of another version.
    """
    for kv in kvs:
        _, seen, ticket = b64decode(kv["key"]).decode().rsplit("/", 2)
        content = b64decode(kv["value"])
        if content[0] not in _KINDS or content[1] > LEVEL:
            raise LogLost(NEWER)
        yield Batch(int(kv["mod_revision"]), int(seen, 16), ticket, EntryKind(content[0]), content[2:])


def present_in(answer: Json, place: int) -> dict[Seat, int]:
    """The servers that are there, the oldest first, each with the last entry that it no longer needs.

    Servers of versions with another format are left out.
    """
    found = {}
    for kv in sorted(kvs_of(answer, place), key=lambda kv: int(kv["create_revision"])):
        match _unpack(b64decode(kv.get("value", ""))):
            case [1, bytes(member), str(name), str(endpoint), int(rank), int(trimmed)]:
                seat = Seat(member, name, endpoint, rank)
                if seat.plausible():
                    found[seat] = trimmed
    return found


def _encode(data: bytes) -> str:
    return b64encode(data).decode()


def _unpack(data: bytes) -> Any:
    try:
        return msgpack.unpackb(data, max_map_len=0, max_ext_len=0)
    except (ValueError, msgpack.UnpackException):
        return None
