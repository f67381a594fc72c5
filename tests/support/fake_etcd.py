"""An etcd in memory, as its JSON gateway has it: the few requests that :mod:`bulletin.core.etcd` makes."""

from base64 import b64decode, b64encode
from collections.abc import Callable
from itertools import count
from typing import Any

import attrs

from bulletin.core.etcd.keys import GRANT, KEEP, RANGE, TXN, Json

_NO_LEASE = {"error": "no lease", "message": "requested lease not found", "code": 5}


@attrs.define
class Key:
    """A key's latest version."""

    created: int
    modified: int
    value: bytes
    lease: str


@attrs.define
class _Lease:
    seconds: float
    ends_at: float


@attrs.frozen(eq=False)
class Watch:
    """Somebody follows keys from ``begin`` to ``end``."""

    begin: bytes
    end: bytes
    came: Callable[[Json], None]


class MemoryEtcd:
    """All members of an etcd: what one says, all say.

    :param now: monotonic seconds.
    """

    def __init__(self, now: Callable[[], float]) -> None:
        self._now = now
        self.revision = 1
        self.compacted = 0
        self.keys: dict[bytes, Key] = {}
        self.refuses = ""
        """Why it writes nothing, if it does not."""
        self.early = 0
        """So many revisions before the one that was asked for, a watch begins."""
        self._puts: list[tuple[int, bytes, Key]] = []
        self._leases: dict[str, _Lease] = {}
        self._numbers = count(7000)
        self._watches: list[Watch] = []

    def ask(self, path: str, body: Json) -> Json:
        """The answer to a request; watches have :meth:`watch`."""
        self._expire()
        if self.refuses and (path == GRANT or (path == TXN and "request_put" in str(body))):
            return {"error": self.refuses, "message": self.refuses, "code": 8}
        if path == TXN:
            return self._txn(body)
        answer: Json = {"header": self._header()}
        if path == RANGE:
            return {"error": "compacted", "code": 11} if int(body["revision"]) < self.compacted else answer
        if path == GRANT:
            lease = str(next(self._numbers))
            self._leases[lease] = _Lease(float(body["TTL"]), self._now() + float(body["TTL"]))
            return answer | {"ID": lease, "TTL": body["TTL"]}
        assert path == KEEP, path
        lease = body["ID"]
        held = self._leases.get(lease)
        if held is None:
            return {"result": answer | {"ID": lease}}
        held.ends_at = self._now() + held.seconds
        return {"result": answer | {"ID": lease, "TTL": str(int(held.seconds))}}

    def watch(self, body: Json, came: Callable[[Json], None]) -> Callable[[], None]:
        """Follow keys: ``came`` gets each answer.

        :returns: ends it.
        """
        self._expire()
        asked = body["create_request"]
        begin, end, revision = (
            b64decode(asked["key"]),
            b64decode(asked["range_end"]),
            int(asked["start_revision"]),
        )
        came({"result": {"header": self._header(), "created": True}})
        if revision <= self.compacted:
            came({"result": {"header": {}, "canceled": True, "compact_revision": str(self.compacted)}})
            return lambda: None
        past = [
            {"kv": _kv(name, key)}
            for at, name, key in self._puts
            if at >= revision - self.early and begin <= name < end
        ]
        if past:
            came({"result": {"header": self._header(), "events": past}})
        watch = Watch(begin, end, came)
        self._watches.append(watch)

        def over() -> None:
            if watch in self._watches:
                self._watches.remove(watch)

        return over

    def compact(self) -> None:
        """Forget all but the latest versions."""
        self.compacted = self.revision
        self._puts = []

    def under(self, prefix: bytes) -> list[bytes]:
        """The keys with a prefix."""
        return sorted(name for name in self.keys if name.startswith(prefix))

    def _header(self) -> Json:
        return {"revision": str(self.revision)}

    def _expire(self) -> None:
        for lease in [name for name, held in self._leases.items() if held.ends_at <= self._now()]:
            self._end(lease)

    def _end(self, lease: str) -> None:
        del self._leases[lease]
        gone = [name for name, key in self.keys.items() if key.lease == lease]
        self.revision += bool(gone)
        for name in gone:
            del self.keys[name]

    def _txn(self, body: Json) -> Json:
        good = all(self._holds(each) for each in body.get("compare", ()))
        actions = body.get("success" if good else "failure", ())
        lost = [
            each["request_put"].get("lease", "0")
            for each in actions
            if "request_put" in each and each["request_put"].get("lease", "0") not in {"0", *self._leases}
        ]
        if lost:
            return _NO_LEASE
        writes = any("request_put" in each or "request_delete_range" in each for each in actions)
        self.revision += writes
        events: list[tuple[bytes, Key]] = []
        responses = [self._act(each, events) for each in actions]
        for watch in list(self._watches):
            seen = [{"kv": _kv(name, key)} for name, key in events if watch.begin <= name < watch.end]
            if seen:
                watch.came({"result": {"header": self._header(), "events": seen}})
        answer: Json = {"header": self._header(), "responses": responses}
        return answer | {"succeeded": True} if good else answer

    def _holds(self, compare: Json) -> bool:
        key = self.keys.get(b64decode(compare["key"]))
        if compare["target"] == "CREATE":
            return (0 if key is None else key.created) == int(compare["create_revision"])
        return (0 if key is None else key.modified) == int(compare["mod_revision"])

    def _act(self, action: Json, events: list[tuple[bytes, Key]]) -> Json:
        ((kind, asked),) = action.items()
        name = b64decode(asked["key"])
        if kind == "request_put":
            before = self.keys.get(name)
            created = self.revision if before is None else before.created
            key = Key(created, self.revision, b64decode(asked["value"]), asked.get("lease", "0"))
            self.keys[name] = key
            self._puts.append((self.revision, name, key))
            events.append((name, key))
            return {"response_put": {"header": self._header()}}
        end = b64decode(asked["range_end"]) if "range_end" in asked else name + b"\0"
        found = sorted(each for each in self.keys if name <= each < end)
        if kind == "request_delete_range":
            for each in found:
                del self.keys[each]
            return {"response_delete_range": {"deleted": str(len(found))}}
        if "min_mod_revision" in asked:
            least = int(asked["min_mod_revision"])
            found = [each for each in found if self.keys[each].modified >= least]
        if asked.get("sort_target") == "MOD":
            found.sort(key=lambda each: self.keys[each].modified)
        limit = int(asked.get("limit", 0)) or len(found)
        kvs = [_kv(each, self.keys[each]) for each in found[:limit]]
        more = {"more": True} if len(found) > limit else {}
        return {"response_range": {"count": str(len(found)), **({"kvs": kvs} if kvs else {}), **more}}


def _kv(name: bytes, key: Key) -> dict[str, Any]:
    kv = {
        "key": b64encode(name).decode(),
        "create_revision": str(key.created),
        "mod_revision": str(key.modified),
    }
    return kv | ({"value": b64encode(key.value).decode()} if key.value else {})
