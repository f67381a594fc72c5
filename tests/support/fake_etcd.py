"""An in-memory etcd that implements the parts of the JSON gateway that :mod:`bulletin.core.etcd` uses."""

from base64 import b64decode, b64encode
from collections.abc import Callable
from itertools import count
from operator import eq, lt
from typing import Any

import attrs

from bulletin.core.etcd.keys import LEASE_GRANT_PATH, LEASE_KEEPALIVE_PATH, RANGE_PATH, TXN_PATH, Json

_NO_LEASE = {"error": "no lease", "message": "requested lease not found", "code": 5}


@attrs.define
class Key:
    """The latest version of a key."""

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
    """A watch on the keys from ``begin`` up to, but not including, ``end``."""

    begin: bytes
    end: bytes
    callback: Callable[[Json], None]


class MemoryEtcd:
    """A fake etcd cluster whose members all share one state.

    :param now: returns monotonic seconds.
    """

    def __init__(self, now: Callable[[], float]) -> None:
        self._now = now
        self.revision = 1
        self.compacted = 0
        self.keys: dict[bytes, Key] = {}
        self.write_error = ""
        """If not empty, every write fails with this error message."""
        self.watch_rewind = 0
        """The number of revisions by which a watch starts too early."""
        self._puts: list[tuple[int, bytes, Key]] = []
        self._leases: dict[str, _Lease] = {}
        self._numbers = count(7000)
        self._watches: list[Watch] = []

    def ask(self, path: str, body: Json) -> Json:
        """Return the response to a request. For a watch, use :meth:`watch`."""
        self._expire()
        if self.write_error and (
            path == LEASE_GRANT_PATH or (path == TXN_PATH and "request_put" in str(body))
        ):
            return {"error": self.write_error, "message": self.write_error, "code": 8}
        if path == TXN_PATH:
            return self._txn(body)
        response: Json = {"header": self._header()}
        if path == RANGE_PATH:
            return {"error": "compacted", "code": 11} if int(body["revision"]) < self.compacted else response
        if path == LEASE_GRANT_PATH:
            lease = str(next(self._numbers))
            self._leases[lease] = _Lease(float(body["TTL"]), self._now() + float(body["TTL"]))
            return response | {"ID": lease, "TTL": body["TTL"]}
        assert path == LEASE_KEEPALIVE_PATH, path
        lease = body["ID"]
        held = self._leases.get(lease)
        if held is None:
            return {"result": response | {"ID": lease}}
        held.ends_at = self._now() + held.seconds
        return {"result": response | {"ID": lease, "TTL": str(int(held.seconds))}}

    def watch(self, body: Json, callback: Callable[[Json], None]) -> Callable[[], None]:
        """Start a watch that passes each response to ``callback``, and return a function that cancels it."""
        self._expire()
        request = body["create_request"]
        begin, end, revision = (
            b64decode(request["key"]),
            b64decode(request["range_end"]),
            int(request["start_revision"]),
        )
        callback({"result": {"header": self._header(), "created": True}})
        if revision <= self.compacted:
            callback({"result": {"header": {}, "canceled": True, "compact_revision": str(self.compacted)}})
            return lambda: None
        past = [
            {"kv": _kv(name, key)}
            for at, name, key in self._puts
            if at >= revision - self.watch_rewind and begin <= name < end
        ]
        if past:
            callback({"result": {"header": self._header(), "events": past}})
        watch = Watch(begin, end, callback)
        self._watches.append(watch)

        def cancel() -> None:
            if watch in self._watches:
                self._watches.remove(watch)

        return cancel

    def compact(self) -> None:
        """Discard all but the latest version of each key."""
        self.compacted = self.revision
        self._puts = []

    def keys_with_prefix(self, prefix: bytes) -> list[bytes]:
        return sorted(name for name in self.keys if name.startswith(prefix))

    def _header(self) -> Json:
        return {"revision": str(self.revision)}

    def _expire(self) -> None:
        for lease in [name for name, held in self._leases.items() if held.ends_at <= self._now()]:
            self._revoke(lease)

    def _revoke(self, lease: str) -> None:
        del self._leases[lease]
        expired = [name for name, key in self.keys.items() if key.lease == lease]
        self.revision += bool(expired)
        for name in expired:
            del self.keys[name]

    def _txn(self, body: Json) -> Json:
        succeeded = all(self._compare(each) for each in body.get("compare", ()))
        actions = body.get("success" if succeeded else "failure", ())
        unknown_leases = [
            each["request_put"].get("lease", "0")
            for each in actions
            if "request_put" in each and each["request_put"].get("lease", "0") not in {"0", *self._leases}
        ]
        if unknown_leases:
            return _NO_LEASE
        writes = any("request_put" in each or "request_delete_range" in each for each in actions)
        self.revision += writes
        events: list[tuple[bytes, Key]] = []
        responses = [self._apply(each, events) for each in actions]
        for watch in list(self._watches):
            seen = [{"kv": _kv(name, key)} for name, key in events if watch.begin <= name < watch.end]
            if seen:
                watch.callback({"result": {"header": self._header(), "events": seen}})
        response: Json = {"header": self._header(), "responses": responses}
        return response | {"succeeded": True} if succeeded else response

    def _compare(self, compare: Json) -> bool:
        keys = [self.keys[name] for name in self._names_in(compare)] or [Key(0, 0, b"", "0")]
        holds = {"EQUAL": eq, "LESS": lt}[compare.get("result", "EQUAL")]
        if compare["target"] == "CREATE":
            return all(holds(key.created, int(compare["create_revision"])) for key in keys)
        return all(holds(key.modified, int(compare["mod_revision"])) for key in keys)

    def _names_in(self, request: Json) -> list[bytes]:
        name = b64decode(request["key"])
        if "range_end" not in request:
            return [name] if name in self.keys else []
        end = b64decode(request["range_end"])
        return sorted(each for each in self.keys if name <= each < end)

    def _apply(self, action: Json, events: list[tuple[bytes, Key]]) -> Json:
        ((kind, request),) = action.items()
        name = b64decode(request["key"])
        if kind == "request_put":
            before = self.keys.get(name)
            created = self.revision if before is None else before.created
            key = Key(created, self.revision, b64decode(request["value"]), request.get("lease", "0"))
            self.keys[name] = key
            self._puts.append((self.revision, name, key))
            events.append((name, key))
            return {"response_put": {"header": self._header()}}
        found = self._names_in(request)
        if kind == "request_delete_range":
            for each in found:
                del self.keys[each]
            return {"response_delete_range": {"deleted": str(len(found))}}
        if "min_mod_revision" in request:
            min_revision = int(request["min_mod_revision"])
            found = [each for each in found if self.keys[each].modified >= min_revision]
        if request.get("sort_target") == "MOD":
            found.sort(key=lambda each: self.keys[each].modified)
        limit = int(request.get("limit", 0)) or len(found)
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
