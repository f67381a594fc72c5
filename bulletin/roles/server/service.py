"""The service of one server."""

import hashlib
import shutil
from collections.abc import Callable, Iterable
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial
from random import SystemRandom
from typing import TYPE_CHECKING, Any, Final

from twisted.internet.defer import Deferred
from twisted.logger import Logger
from twisted.python.failure import Failure

from bulletin.core.errors import Code, Refusal
from bulletin.core.etcd.backend import Etcd
from bulletin.core.limits import MIB
from bulletin.core.raft.node import TICK_SECONDS
from bulletin.core.server import server as core
from bulletin.core.server.membership import Answer, Outcome, Question, VoteSet
from bulletin.core.server.reference import identity_refusal
from bulletin.core.server.server import BROKEN
from bulletin.core.server.settings import ServerSettings
from bulletin.core.store.interface import Opened, Store, StoreError, StoreFull
from bulletin.core.wire.replies import refuse
from bulletin.core.wire.requests import read
from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import RecentMaximum, Sample, gauge
from bulletin.roles.server.links import Links
from bulletin.roles.server.metrics import disk_full, samples_of
from bulletin.roles.server.options import Options
from bulletin.runtime import shutdown
from bulletin.runtime.escape import harmless
from bulletin.runtime.options import version
from bulletin.runtime.service import Role, StartError
from bulletin.storage.store import Store as Disk, Tuning
from bulletin.transport.endpoints import EndpointError, with_port

if TYPE_CHECKING:
    from random import Random

    from bulletin.roles.server.etcd import EtcdClient

MEASURE_SECONDS: Final = 5.0
"""How often free space is measured, and how often a server looks for room if its disk is too full for a start."""

ROOM: Final = 8
"""A server takes no writes if its disk has less room than this, in times of ``--ballast``."""

_log = Logger()


def key_of(password: bytes, salt: bytes) -> bytes:
    """Derive a key from a password.  It takes a tenth of a second and 32 MiB.  Stored passwords depend on these numbers."""
    return hashlib.scrypt(password, salt=salt, n=2**15, r=8, p=1, maxmem=64 * MIB, dklen=64)


def _warn(note: str) -> None:
    _log.warn("{note}", note=note)


class Server(Role):
    """A server of the board: creates its store, core, sockets and timers, and closes them again.

    It is also the :class:`bulletin.core.server.outlets.Voice` of its core.

    :param rng: replaces the system's generator in tests.
    :param make_store: replaces the disk in tests.
    """

    label = "server"

    def __init__(
        self,
        options: Options,
        *,
        rng: "Random | None" = None,
        make_store: Callable[[Callable[..., object], Callable[[StoreError], object]], Store] | None = None,
        **arguments: Any,
    ) -> None:
        super().__init__(http=options["http"], keys=options["keys"], **arguments)
        self.options = options
        self._rng = rng or SystemRandom()
        self._make_store = make_store or self._disk
        self._passwords = ThreadPoolExecutor(2, "passwords")
        self._drained: Deferred[None] | None = None
        self._ticked = 0.0
        self._gap = RecentMaximum()
        self._store: Store | None = None
        self.core: core.Server | None = None
        self.links: Links | None = None
        self._etcd_client: EtcdClient | None = None
        self._full: str | None = None
        """Why the full disk prevents the start, or None."""
        self._looks: Any = None
        """The next look for room on it."""

    # For administrators

    def administer(self, question: Question, done: Callable[[Answer], object]) -> None:
        if self.core is None:
            done(VoteSet(Outcome.NO_LEADER))
        else:
            self.core.administer(question, done)

    def ask(self, body: bytes, done: Callable[[bytes], object]) -> None:
        if self.core is None or self.core.is_stopped:
            refusal = Refusal(Code.NO_SERVERS if self._full is None else Code.DISK_FULL)
            done(refuse(read(body).heading, refusal, 0, self.now().wall))
        else:
            self.core.ask(body, done)

    # From start to stop

    def open(self) -> None:
        """Open the disk, then the sockets.  If the disk is too full for that, wait for room."""
        store = self._make_store(self._from_thread, self._disk_failed)
        try:
            opened = store.open()
        except StoreFull as error:
            self._be_full(str(error))
            self._look_later()
            return
        except StoreError as error:
            raise StartError(str(error)) from None
        for note in opened.notes:
            _warn(note)
        self._full = None
        try:
            self._begin(store, opened)
        except BaseException:
            store.close(lambda: None)
            raise
        self._store = store

    def _be_full(self, full: str) -> None:
        if full != self._full:
            self._full = full
            _warn(full)

    def _look_later(self) -> None:
        if self._full is not None:  # else the service was stopped before the store was closed
            self._looks = self.reactor.callLater(MEASURE_SECONDS, self._open_late)

    def _open_late(self) -> None:
        self._looks = None
        try:
            self.open()
        except (StartError, EndpointError) as error:
            self.stop(f"{str(error).rstrip('.')}.")
        except Exception:  # noqa: BLE001 - logged; nobody would look for room any more
            self.broken()
            self.stop(BROKEN)

    def _begin(self, store: Store, opened: Opened) -> None:
        options, address = self.options, self.options["log"]
        foreign = identity_refusal(opened, options["name"], etcd=address is not None)
        if foreign is not None:
            raise StartError(foreign)
        etcd = None
        if address is not None:
            from bulletin.roles.server.etcd import EtcdClient  # noqa: PLC0415 - Twisted's client is large

            self._etcd_client = EtcdClient(self.reactor, address, options.etcd_tls)
            etcd = Etcd(address.name, address.members, self._rng, self._etcd_client.ask)
        settings = ServerSettings(
            name=options["name"],
            endpoint=options["advertise"],
            expect=options["expect"],
            brokers=len(options["broker"]),
            flat_publications=options["publications"] == "flat",
            clock_offset=options["clock-offset"],
            clock_drift_ppm=options["clock-drift"],
            retained=options["retain"],
            retain_seconds=options["retain-seconds"],
            low_room=ROOM * options["ballast"] * MIB,
            version=version(),
        )
        self.core = server = core.Server(
            settings,
            store,
            opened,
            rng=self._rng,
            soon=self._soon,
            now=self.now,
            voice=self,
            derive=self._derive,
            etcd=etcd,
        )
        if self._etcd_client is not None:
            self._etcd_client.answered = server.from_etcd
        server.links = self.links = links = Links(self, options, server)
        server.formation.endpoint = with_port(options["advertise"], links.router.endpoint)
        _log.info("The name of this server is {name}.", name=options["name"])
        self._ticked = self.now().monotonic
        self.every(MEASURE_SECONDS, self._measure)
        self.every(TICK_SECONDS, self._tick)

    def drain(self) -> Deferred[None] | None:
        """Hand over leadership, and answer the requests in progress."""
        if self.core is None or self.core.is_stopped:
            return None
        self.core.drain()
        self._drained = Deferred()
        return self._drained

    def close(self) -> Deferred[None] | None:
        self._full = None
        if self._looks is not None:
            self._looks.cancel()
        if self.core is not None:
            self.core.close()
        self._passwords.shutdown(wait=False, cancel_futures=True)
        if self._etcd_client is not None:
            self._etcd_client.close()
        store, self._store = self._store, None
        if store is None:
            return None
        closed: Deferred[None] = Deferred()
        store.close(lambda: closed.callback(None))
        return closed

    def health(self) -> Health:
        """Ready if requests from a broker would succeed, both reads and writes."""
        if self._full is not None:
            return Health(ready=False, reason=self._full)
        if self.core is None or self.core.is_stopped:
            return Health(ready=False, reason="The server is not running.")
        why_not = self.core.unready()
        if why_not is not None:
            return Health(ready=False, reason=why_not)
        assert self.core.replica is not None
        return Health(True, f"Ready; {self.core.leader} leads.", leads=self.core.replica.log.leads)

    def samples(self) -> Iterable[Sample]:
        now = self.now()
        if self.core is None or self._store is None:
            yield disk_full(full=self._full is not None)
            return
        yield from samples_of(self.core, self._store)
        blocked = "Longest time in the last 1 to 2 minutes for which the process was blocked."
        yield gauge("server_tick_gap_seconds", blocked, self._gap.at(now.monotonic))

    # What the core says to the operator

    def say(self, text: str, *, urgent: bool) -> None:
        (_log.warn if urgent else _log.info)("{text}", text=harmless(text))

    def malformed(self, whose: str) -> None:
        sentence = (
            "Dropped a message from {whose} that this version cannot read. Run the same version everywhere."
        )
        self.quiet.warn(f"malformed {whose}", sentence, whose=whose)

    def broken(self) -> None:
        _log.failure("Internal error")

    def stop(self, sentence: str) -> None:
        shutdown.fail(self.reactor, f"server: {sentence}")

    # Timers, threads and the disk

    def _tick(self) -> None:
        now = self.now().monotonic
        self._gap.add(now - self._ticked, now)
        self._ticked = now
        assert self.core is not None
        self.core.tick()
        if self._drained is not None and self.core.is_drained(self.now()):
            drained, self._drained = self._drained, None
            # The last answers leave in this turn of the reactor and the next.
            self.reactor.callLater(2 * TICK_SECONDS, drained.callback, None)

    def _measure(self) -> None:
        assert self.core is not None
        data = self.options["data"]
        try:
            used = sum(path.stat().st_size for path in data.iterdir())
            self.core.measured(shutil.disk_usage(data).free, used)
        except OSError:  # a file that was there a moment ago
            return

    def _derive(self, password: bytes, salt: bytes, done: Callable[[bytes | None], object]) -> None:
        def ended(key: Future[bytes]) -> None:
            if key.cancelled():
                return
            error = key.exception()
            if error is not None:
                self.reactor.callFromThread(_log.failure, "A password can't be checked", Failure(error))
            self.reactor.callFromThread(done, None if error else key.result())

        self._passwords.submit(key_of, password, salt).add_done_callback(ended)

    def _disk(self, call_from_thread: Callable[..., object], failed: Callable[[StoreError], object]) -> Store:
        options = self.options
        return Disk(
            options["data"],
            options["name"],
            call_from_thread=call_from_thread,
            failed=failed,
            tell=_warn,
            tuning=Tuning(reserve=2 * options["ballast"] * MIB),
            has_journal=options["log"] is None,
        )

    def _disk_failed(self, error: StoreError) -> None:
        if self.core is not None:  # else the store is being closed, and there is nothing to lose
            self.core.disk_failed(error)

    def _from_thread(self, function: Callable[..., object], *arguments: object) -> None:
        self.reactor.callFromThread(self.transport.turn, partial(function, *arguments))

    def _soon(self, turn: Callable[[], None]) -> Callable[[], object]:
        return self.transport.soon(turn)
