"""Finds the blobs that this server lacks or that are damaged, and fetches them from its peers.

New rows are checked as they are written. In addition, a *scan* compares the tables with the list of stored blobs, and a
*scrub* reads every blob. Both work in small steps, so neither memory nor start time depends on the number of blobs.
"""

from collections.abc import Callable, Iterable, Sequence
from functools import partial
from hashlib import sha256
from itertools import islice
from typing import Final

import attrs

from bulletin.core.server.blobs.fetcher import Fetcher, Send
from bulletin.core.server.blobs.local import LocalBlobs
from bulletin.core.server.context import ServerContext
from bulletin.core.store.blobs import FIRST_HASH, LAST_HASH, Blobs, BlobsUnavailable, BlobUsers
from bulletin.core.wire.peers import REPORTED_FILES_MAX, BlobReport

SCAN_STEP_BLOBS: Final = 2048

SCRUB_STEP_BLOBS: Final = 8
"""A scrub takes one step per tick, which makes about 3 MB/s."""

PAUSE_SECONDS_MIN: Final = 60.0
PAUSE_FACTOR: Final = 20
"""After a scan or a scrub, the next one waits this many times as long as it took."""

SHARED_PAUSE_SECONDS_MIN: Final = 900.0
"""A shared store is scanned less often, because providers charge for each request."""

FETCH_BLOBS: Final = 32
"""The number of missing blobs that are fetched, and then stored together."""

RETRY_SECONDS: Final = 5.0
"""The pause before asking again for blobs that no peer had, and after the store has failed."""


@attrs.define
class _Sweep:
    """The progress of a recurring pass over all blobs, in the order of their hashes."""

    due_at: float
    pause_min: float
    after: bytes = FIRST_HASH
    is_busy: bool = False

    def advance(self, last: bytes, now: float) -> None:
        """Finish a step that went up to the hash ``last``."""
        self.is_busy, self.after = False, last
        if last == LAST_HASH:
            self.after = FIRST_HASH
            self.due_at = now + max(self.pause_min, PAUSE_FACTOR * (now - self.due_at))


class Inventory:
    """Tracks which blobs of the current tables are missing. A snapshot installation replaces it.

    :param written: the index of the last entry in the tables.
    :param on_surplus: called with stored blobs that the tables don't name.
    """

    def __init__(
        self,
        context: ServerContext,
        local: LocalBlobs,
        send: Send,
        written: int,
        on_surplus: Callable[[Iterable[bytes]], object],
    ) -> None:
        self._context: Final = context
        self._local: Final = local
        self._on_surplus: Final = on_surplus
        self.fetcher: Final = Fetcher(context, send)
        self._written = self._written_at_last_report = written
        self._missing: Final[BlobUsers] = {}
        self._unsettled: Final[dict[bytes, int]] = {}
        """The blobs that may be missing and have not been asked for, each with an index at which it was not yet needed."""
        self._lost: Final[dict[bytes, float]] = {}
        """The missing blobs that no peer has supplied, each with the time of the next attempt, earliest first."""
        now = context.clock().monotonic
        self._scan: Final = _Sweep(now, SHARED_PAUSE_SECONDS_MIN if local.is_shared else PAUSE_SECONDS_MIN)
        self._scrub: Final = _Sweep(now + PAUSE_SECONDS_MIN, PAUSE_SECONDS_MIN)
        self._scan_began_at = now
        self._scanned_as_of: float | None = None
        self._is_fetching = False
        self._fetch_at = now
        self._peers: Sequence[bytes] = ()
        self._in_transit: Callable[[], set[bytes]] = set
        self.is_closed = False

    # Inputs

    def on_written(self, index: int, added: BlobUsers, released: Iterable[bytes]) -> None:
        """Handle a write to the tables up to the entry ``index``.

        :param added: the blobs that new pieces name.
        :param released: the blobs that no piece names any longer.
        """
        before, self._written = self._written, index
        self.forget(released)
        if added and not self._local.is_shared:
            for hash_ in added:
                self._unsettled.setdefault(hash_, before)
            hashes = list(added)
            self._local.run(lambda blobs: blobs.present(hashes), partial(self._on_checked, added))

    def _on_checked(self, users: BlobUsers, found: set[bytes] | BlobsUnavailable) -> None:
        for hash_, files in users.items():
            if isinstance(found, BlobsUnavailable) or hash_ not in found or hash_ in self._missing:
                self._add_missing(hash_, files)
            else:
                self._unsettled.pop(hash_, None)

    def _add_missing(self, hash_: bytes, files: list[int]) -> None:
        self._missing[hash_] = sorted({*self._missing.get(hash_, ()), *files})
        if hash_ in self._lost:
            self._unsettled.pop(hash_, None)
        else:
            self._unsettled.setdefault(hash_, 0)

    def suspect(self, hashes: Sequence[bytes]) -> None:
        """Note that these blobs could not be read. They are fetched if a file has them."""

        def on_users(users: BlobUsers) -> None:
            self._local.run(lambda blobs: blobs.keep(list(users)), partial(self._on_verified, users))

        if not self.is_closed:
            self._context.store.blob_users(hashes, partial(self._context.dispatch, on_users))

    def _on_verified(self, users: BlobUsers, intact: set[bytes] | BlobsUnavailable) -> None:
        if not isinstance(intact, BlobsUnavailable):
            self.forget(intact)
            for hash_ in sorted(users.keys() - intact):
                self._add_missing(hash_, users[hash_])

    def forget(self, hashes: Iterable[bytes]) -> None:
        """Stop looking for blobs that are stored now, or no longer needed."""
        for hash_ in hashes:
            self._missing.pop(hash_, None)
            self._unsettled.pop(hash_, None)
            self._lost.pop(hash_, None)

    def tick(self, now: float, peers: Sequence[bytes], in_transit: Callable[[], set[bytes]]) -> None:
        """Continue the scan, the scrub and the fetches.

        :param peers: the peers to fetch from, in order of preference.
        :param in_transit: returns the blobs that are already on their way for another reason.
        """
        self._peers, self._in_transit = peers, in_transit
        self.fetcher.tick(now)
        if not self._scan.is_busy and now >= self._scan.due_at:
            self._step(self._scan, SCAN_STEP_BLOBS, self._compare)
        if not self._scrub.is_busy and now >= self._scrub.due_at and not self._local.is_shared:
            self._step(self._scrub, SCRUB_STEP_BLOBS, self._verify)
        self._fetch_next()

    # Scan and scrub

    def _step(self, sweep: _Sweep, limit: int, check: Callable[[BlobUsers, bytes], object]) -> None:
        def on_listed(users: BlobUsers) -> None:
            check(users, max(users) if len(users) == limit else LAST_HASH)

        sweep.is_busy = True
        self._context.store.list_blobs(sweep.after, limit, partial(self._context.dispatch, on_listed))

    def _compare(self, users: BlobUsers, last: bytes) -> None:
        after = self._scan.after
        if after == FIRST_HASH:
            self._scan_began_at = self._context.clock().monotonic

        def compare(blobs: Blobs) -> tuple[set[bytes], set[bytes]]:
            stored = blobs.between(after, last)
            surplus = stored - users.keys()
            return users.keys() - stored, surplus and surplus - blobs.recent(after, last)

        def on_compared(result: tuple[set[bytes], set[bytes]] | BlobsUnavailable) -> None:
            now = self._context.clock().monotonic
            if isinstance(result, BlobsUnavailable):
                self._scan.is_busy, self._scan.due_at = False, now + RETRY_SECONDS
                return
            missing, surplus = result
            for hash_ in sorted(missing):
                self._add_missing(hash_, users[hash_])
            self._on_surplus(sorted(surplus))
            self._scan.advance(last, now)
            if last == LAST_HASH:
                self._scanned_as_of = self._scan_began_at

        self._local.run(compare, on_compared)

    def _verify(self, users: BlobUsers, last: bytes) -> None:
        def on_read(intact: set[bytes] | BlobsUnavailable) -> None:
            if not isinstance(intact, BlobsUnavailable) and len(intact) < len(users):
                self.suspect(sorted(users.keys() - intact))
            self._scrub.advance(last, self._context.clock().monotonic)

        self._local.run(lambda blobs: set(blobs.get(list(users))), on_read)

    # Fetching

    def _fetch_next(self) -> None:
        now = self._context.clock().monotonic
        if self._is_fetching or self.is_closed or not self._missing or now < self._fetch_at:
            return
        in_transit = self._in_transit()
        new = (hash_ for hash_ in self._unsettled if hash_ in self._missing and hash_ not in in_transit)
        hashes = list(islice(new, FETCH_BLOBS))
        hashes = hashes or [hash_ for hash_, due in islice(self._lost.items(), FETCH_BLOBS) if due <= now]
        if hashes:
            self._is_fetching = True
            done = partial(self._context.dispatch, self._fetch_used, hashes)
            self._context.store.blob_users(hashes, done)

    def _fetch_used(self, hashes: list[bytes], users: BlobUsers) -> None:
        self.forget(hash_ for hash_ in hashes if hash_ not in users)  # Their files were deleted meanwhile.
        self._missing.update((hash_, files) for hash_, files in users.items() if hash_ in self._missing)
        self._local.run(lambda blobs: blobs.keep(list(users)), partial(self._fetch_absent, list(users)))

    def _fetch_absent(self, hashes: list[bytes], intact: set[bytes] | BlobsUnavailable) -> None:
        if not isinstance(intact, BlobsUnavailable):
            self.forget(intact)  # Perhaps an operator has put them back.
        absent = [hash_ for hash_ in hashes if hash_ in self._missing]
        self.fetcher.fetch(absent, self._peers, partial(self._on_fetched, absent))

    def _on_fetched(self, hashes: list[bytes], found: dict[bytes, bytes]) -> None:
        retry_at = self._context.clock().monotonic + RETRY_SECONDS
        for hash_ in hashes:
            if hash_ not in found and hash_ in self._missing:
                self._unsettled.pop(hash_, None)
                self._lost.pop(hash_, None)
                self._lost[hash_] = retry_at
        self._local.put(found, self._on_stored)

    def _on_stored(self, error: BlobsUnavailable | None) -> None:
        self._is_fetching = False
        if error is not None:
            self._fetch_at = self._context.clock().monotonic + RETRY_SECONDS
        self._fetch_next()

    # Status

    @property
    def missing_count(self) -> int:
        """The number of blobs that are known to be missing or damaged."""
        return len(self._missing)

    @property
    def scan_age(self) -> float | None:
        """The seconds since the last complete scan began, or None if there was none."""
        return None if self._scanned_as_of is None else self._context.clock().monotonic - self._scanned_as_of

    def report(self) -> BlobReport:
        """Return what the leader needs to know about this server's blobs.

        Files that are newer than the previous report don't count as incomplete yet.
        """
        known, self._written_at_last_report = self._written_at_last_report, self._written
        overdue = (files for hash_, files in self._missing.items() if self._unsettled.get(hash_, 0) < known)
        files = sorted({file for files in overdue for file in files})
        settled = 0 if self._scanned_as_of is None else min(self._unsettled.values(), default=self._written)
        lost = sha256(b"".join(sorted(self._lost))).digest() if self._lost else b""
        location = self._context.config.blob_location.encode()
        return BlobReport(settled, lost, len(files), location, files[:REPORTED_FILES_MAX])
