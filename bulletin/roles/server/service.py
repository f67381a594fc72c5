"""The Twisted service that runs one server."""

import contextlib
import shutil
from collections.abc import Callable, Iterable
from functools import partial
from random import SystemRandom
from typing import TYPE_CHECKING, Any, Final

from twisted.internet.defer import Deferred
from twisted.logger import Logger

from bulletin import invocation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.etcd.backend import EtcdBackend
from bulletin.core.limits import MIB
from bulletin.core.operations.request_codec import read
from bulletin.core.raft.node import TICK_SECONDS
from bulletin.core.server import server as core
from bulletin.core.server.cluster.identity import check_identity
from bulletin.core.server.cluster.membership_messages import (
    Answer,
    Question,
    VoterChangeOutcome,
    VoterChangeReply,
)
from bulletin.core.server.config import ServerConfig
from bulletin.core.server.server import INTERNAL_ERROR, PUSH_GRACE_SECONDS
from bulletin.core.store.errors import StoreError, StoreFull
from bulletin.core.store.interface import OpenedStore, Store
from bulletin.core.wire.refusals import refuse
from bulletin.i18n import Language
from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import RecentMaximum, Sample, gauge
from bulletin.roles.server.configured_settings import ConfiguredSettings
from bulletin.roles.server.key_fetcher import KeyFetcher
from bulletin.roles.server.metrics import disk_full_sample, server_samples
from bulletin.roles.server.options import Options
from bulletin.roles.server.password_hashing import RECHECK_SECONDS, PasswordHasher, require_argon2id
from bulletin.roles.server.push_gateway import WebPushGateway
from bulletin.roles.server.self_check import SelfCheck
from bulletin.roles.server.sockets import ServerSockets
from bulletin.roles.server.summary import summarize_board
from bulletin.roles.server.warning_checks import ROLL_CALL_SECONDS, WarningChecks
from bulletin.runtime import shutdown
from bulletin.runtime.clock import suspended_seconds
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.garbage_collector import collect_everything
from bulletin.runtime.service import Role, StartError, waiting_for
from bulletin.runtime.version import installation_stamp, installed_version, version
from bulletin.storage.blobs.s3_bucket import Bucket
from bulletin.storage.disk.upgrade_hold import remember_hold
from bulletin.storage.prefixes import record_etcd_prefix
from bulletin.storage.store import SqliteStore, StoreTuning
from bulletin.transport.endpoints import EndpointError, with_bound_port

if TYPE_CHECKING:
    from random import Random

    from bulletin.roles.mail.gateway import SmtpGateway
    from bulletin.roles.server.etcd_admin import EtcdAdmin
    from bulletin.roles.server.etcd_client import EtcdClient

DISK_CHECK_INTERVAL_SECONDS: Final = 5.0
"""How often the installation and the data size are checked, and startup is retried on a full disk."""

FREE_SPACE_INTERVAL_SECONDS: Final = 0.2
"""A flood writes tens of megabytes a second, and must not use up the reserve between two measurements.

Each tick measures the free space, and so does the end of a disk job after this long.
"""

VERSION_INTERVAL_SECONDS: Final = 60.0
"""How often the installed version is read without a sign of an installation."""

FREE_SPACE_BALLAST_FACTOR: Final = 8
"""Writes are refused while free disk space is below this multiple of the reserved space (``--ballast``)."""

TRACE_HINT_INTERVAL_SECONDS: Final = 30.0

TRACE_HINTS: Final = 20
"""How often a server with ``--data-pool`` mentions ``--trace``: ``docker attach`` shows no earlier output."""

_log = Logger()


def _warn(note: str) -> None:
    _log.warn("{note}", note=note)


class ServerRole(Role):
    """Creates a server's store, core, sockets and timers, and closes them at shutdown.

    It also implements :class:`bulletin.core.server.interfaces.OperatorLog` for the core.

    :param rng: replaces the system's random generator in tests.
    :param make_store: replaces the disk store in tests.
    """

    label = "server"
    drain_timeout_seconds = PUSH_GRACE_SECONDS + 4 * TICK_SECONDS

    def __init__(
        self,
        options: Options,
        *,
        rng: Random | None = None,
        make_store: Callable[[Callable[..., object], Callable[[StoreError], object]], Store] | None = None,
        **arguments: Any,
    ) -> None:
        super().__init__(http=options["http"], keys=options["keys"], **arguments)
        self.options = options
        self._rng = rng or SystemRandom()
        self._make_store = make_store or self._make_disk_store
        self._passwords = PasswordHasher(self._call_from_thread)
        self._summary = ""
        self._drained: Deferred[None] | None = None
        self.configured_settings = ConfiguredSettings(options["address"], options.is_exposure_announced)
        self._push: WebPushGateway | None = None
        self._mail: SmtpGateway | None = None
        self._self_check: SelfCheck | None = None
        self.warning_checks: WarningChecks | None = None
        self._directory_bytes = 0
        self._measured_at = 0.0
        self._installation: object = None
        self._last_tick = 0.0
        self._tick_gap = RecentMaximum()
        self.holds_upgrade = False
        self.bucket: Bucket | None = None
        self._store: Store | None = None
        self.core: core.ServerCore | None = None
        self.links: ServerSockets | None = None
        self.etcd: EtcdAdmin | None = None
        self._unrecorded_etcd: EtcdBackend | None = None
        self._etcd_client: EtcdClient | None = None
        self._disk_full_reason: str | None = None
        """The error message while a full disk prevents startup, otherwise None."""
        self._open_retry: Any = None
        """The timer for the next attempt to open the store on a full disk."""

    # Requests from the control socket

    def administer(self, request: Question, done: Callable[[Answer], object]) -> None:
        if self.core is None:
            done(VoterChangeReply(VoterChangeOutcome.NO_LEADER))
        else:
            self.core.administer(request, done)

    def await_tables(self, done: Callable[[bool], object]) -> None:
        if self.core is None or self.core.is_stopped:
            done(False)
        else:
            self.core.await_tables(done)

    def handle_request(self, body: bytes, done: Callable[[bytes], object]) -> None:
        if self.core is None or self.core.is_stopped:
            refusal = Refusal(Code.NO_SERVERS if self._disk_full_reason is None else Code.DISK_FULL)
            done(refuse(read(body).header, refusal, 0, self.now().wall))
        else:
            self.core.admin_request(body, done)

    # Startup and shutdown

    def open(self) -> None:
        """Open the store, then the sockets. If the disk is too full for that, retry periodically."""
        require_argon2id()
        try:
            store = self._make_store(self._call_from_thread, self._disk_failed)
            opened = store.open()
        except StoreFull as error:
            self._report_disk_full(str(error))
            self._schedule_open_retry()
            return
        except StoreError as error:
            self._mark_failed()
            raise StartError(str(error)) from None
        for note in opened.notes:
            _warn(note)
        self._disk_full_reason = None
        try:
            self._start_core(store, opened)
        except BaseException:
            store.close(lambda: None)
            raise
        self._store = store

    def _report_disk_full(self, reason: str) -> None:
        if reason != self._disk_full_reason:
            self._disk_full_reason = reason
            _warn(reason)

    def _schedule_open_retry(self) -> None:
        if self._disk_full_reason is not None:  # None: the service was stopped in the meantime
            self._open_retry = self.reactor.callLater(DISK_CHECK_INTERVAL_SECONDS, self._retry_open)

    def _retry_open(self) -> None:
        self._open_retry = None
        try:
            self.open()
        except (StartError, EndpointError) as error:
            self.stop_with_error(f"{str(error).rstrip('.')}.")
        except Exception:  # noqa: BLE001 - logged; stop, since no further retry is scheduled
            self.log_exception()
            self.stop_with_error(INTERNAL_ERROR)

    def _start_core(self, store: Store, opened: OpenedStore) -> None:
        options, address = self.options, self.options["log"]
        mismatch = check_identity(opened, options["name"])
        if mismatch is not None:
            self._mark_failed()
            raise StartError(mismatch)
        try:
            self.holds_upgrade = remember_hold(options["data"], is_requested=options["hold-upgrade"])
        except OSError as error:
            raise StartError(f"--hold-upgrade could not be saved ({error}). Check the disk.") from None
        admin_command = invocation.command(invocation.ADMIN, data=options["data"])
        etcd = None
        if address is not None:
            from bulletin.roles.server.etcd_admin import EtcdAdmin  # noqa: PLC0415 - as below
            from bulletin.roles.server.etcd_client import EtcdClient  # noqa: PLC0415 - Twisted's HTTP client is large

            self.etcd = EtcdAdmin(self.reactor, address)
            self._etcd_client = EtcdClient(self.reactor, address)
            self._unrecorded_etcd = etcd = EtcdBackend(
                address.name, address.members, self._rng, self._etcd_client.send, admin_command
            )
        config = ServerConfig(
            name=options["name"],
            endpoint=options["advertise"],
            expect=options["expect"],
            brokers=len(options["broker"]),
            flat_publications=options["publications"] == "flat",
            clock_offset=options["clock-offset"],
            clock_drift_ppm=options["clock-drift"],
            retained=options["retain"],
            retain_seconds=options["retain-seconds"],
            free_bytes_min=FREE_SPACE_BALLAST_FACTOR * options["ballast"] * MIB,
            version=version(),
            blob_location="" if options["files"] is None else options["files"].location,
            admin_command=admin_command,
            requires_policy=options["closed-until-setup"] or options["exposed"],
            trace=options["trace"],
            holds_upgrade=self.holds_upgrade,
            has_one_machine=bool(options["one-machine"]),
            refused_commands=frozenset(options["refuse-commands"] or ()),
        )
        if refused := ", ".join(sorted(config.refused_commands)):
            _warn(f"These kinds of command are refused (--refuse-commands): {refused}")
        if not options["no-push"]:
            self._push = WebPushGateway(self.reactor, options["push-origins"] or (), options["push-relay"])
        if options["smtp"] is not None:
            from bulletin.roles.mail.gateway import SmtpGateway  # noqa: PLC0415 - saves other boards its memory

            self._mail = SmtpGateway(self.reactor, options, options.environment)
        self.core = server = core.ServerCore(
            config,
            store,
            opened,
            rng=self._rng,
            soon=self._soon,
            later=self._later,
            now=self.now,
            operator_log=self,
            derive=self._passwords.derive,
            etcd=etcd,
            push=self._push,
            mail=self._mail,
            fetch_keys=KeyFetcher(self.reactor, options["push-relay"]),
            suspended=suspended_seconds,
            translator=lambda language: Language.choose([language]).look_up,
        )
        self.warning_checks = WarningChecks(server, options["data"], self.etcd)
        server.warnings.find = self.warning_checks.for_administrators
        self._self_check = SelfCheck(
            options["name"], options["data"], server, self.now, etcd=self.etcd, bucket=self.bucket
        )
        if self._push is None:
            _log.info("Push notifications are switched off (--no-push).")
        if self._etcd_client is not None:
            self._etcd_client.answered = server.from_etcd
        server.transport = self.links = links = ServerSockets(self, options, server)
        server.bootstrap.endpoint = with_bound_port(options["advertise"], links.router.endpoint)
        _log.info("The name of this server is {name}.", name=options["name"])
        if not options["trace"]:
            self._log_trace_hint(1 if options["data-pool"] is None else TRACE_HINTS)
        self._last_tick = self.now().monotonic
        self.every(DISK_CHECK_INTERVAL_SECONDS, self._measure_directory)
        self.every(DISK_CHECK_INTERVAL_SECONDS, partial(self._read_installed_version, server))
        self.every(TICK_SECONDS, self._tick)
        self.every(ROLL_CALL_SECONDS, self.warning_checks.tick)
        self.every(RECHECK_SECONDS, self._passwords.recheck)

    def _log_trace_hint(self, times: int) -> None:
        remaining = iter(range(times, 0, -1))

        def log() -> None:
            if next(remaining, 0):
                _log.info("To log each request and clock round, start with --trace or BULLETIN_TRACE=1.")

        self.every(TRACE_HINT_INTERVAL_SECONDS, log)

    def drain(self) -> Deferred[None] | None:
        """Transfer leadership and finish the requests in progress."""
        if self.options.place is not None:
            self.options.place.mark_stopping()
        if self.core is None or self.core.is_stopped:
            return None
        self.core.drain()
        self._drained = Deferred()
        return self._drained

    def close(self) -> Deferred[None] | None:
        self._disk_full_reason = None
        if self._open_retry is not None:
            self._open_retry.cancel()
        if self.core is not None:
            if not self.core.is_stopped and self.core.router.in_progress:
                _warn("The server is stopping with unfinished requests. No acknowledged writes are lost.")
            self.core.close()
        if self._push is not None:
            self._push.close()
        if self._mail is not None:
            self._mail.close()
        if self._etcd_client is not None:
            self._etcd_client.close()
        store, self._store = self._store, None
        if store is None:
            return None
        closed: Deferred[None] = Deferred()
        store.close(lambda: closed.callback(None))
        return closed

    def free_state(self) -> None:
        """Free the state machine of this stopped server, to make room for another one in the process."""
        self.core = self.links = self._self_check = self.warning_checks = None
        collect_everything()

    def health(self) -> Health:
        """Return the server's readiness: it is ready if it could serve both reads and writes from a broker."""
        if self._disk_full_reason is not None:
            return Health(ready=False, reason=self._disk_full_reason)
        if self.core is None or self.core.is_stopped:
            return Health(ready=False, reason="The server is not running.")
        reason = self.core.not_ready_reason()
        if reason is not None:
            return Health(ready=False, reason=reason)
        assert self.core.replica is not None
        return Health(
            True, f"Ready; {self.core.leader} is the leader.", is_leader=self.core.replica.log.is_leader
        )

    def missing_roles(self) -> Iterable[str]:
        if self.links is not None:
            connected = {row["role"] for row in self.links.connections() if row["connected"]}
            for role in ("reference", "broker", "proxy"):
                if role not in connected:
                    yield waiting_for(role, f"--{role}")
        if self.core is None or self._etcd_client is not None:
            return
        if self.core.brokers.waiting_reason is Reason.TOO_FEW_SERVERS:
            yield waiting_for("server", "its --reference and --expect", is_new_board=True)
        elif self.core.replica is not None and self.core.leader is None:
            yield (
                "Waiting for a quorum. Start each stopped server with the same directory and options as "
                f"before: {invocation.role_command('server')}"
            )

    def samples(self) -> Iterable[Sample]:
        now = self.now()
        if self.core is None or self._store is None or self._self_check is None:
            yield disk_full_sample(full=self._disk_full_reason is not None)
            return
        yield from server_samples(self.core, self._store)
        yield from self._self_check.samples()
        blocked = "Longest event loop stall in the last 1 to 2 minutes, in seconds."
        yield gauge("server_tick_gap_seconds", blocked, self._tick_gap.value_at(now.monotonic))

    # Messages from the core to the operator

    def log_notice(self, text: str, *, urgent: bool) -> None:
        (_log.warn if urgent else _log.info)("{text}", text=escape_controls(text))

    def log_malformed(self, sender: str) -> None:
        message = (
            "Dropped a message from {sender} that this version cannot read. Run the same version everywhere."
        )
        self.rate_limited_log.warn(f"malformed {sender}", message, sender=sender)

    def log_exception(self) -> None:
        _log.failure("Internal error")

    def stop_with_error(self, message: str) -> None:
        self._mark_failed()
        shutdown.fail(self.reactor, f"server: {message}")

    def _mark_failed(self) -> None:
        if self.options.place is not None:
            self.options.place.mark_failed()

    # Timers, threads and the disk

    def _tick(self) -> None:
        now = self.now().monotonic
        self._tick_gap.add(now - self._last_tick, now)
        self._last_tick = now
        assert self.core is not None
        self._measure_free_space()
        self.core.reference.password_failure = self._passwords.failure
        self.core.tick()
        self.configured_settings.tick(self.core)
        self._record_etcd_prefix(self.core)
        self.summary_at_start()
        if self._drained is not None and self.core.is_drained(self.now()):
            drained, self._drained = self._drained, None
            # The last replies are sent in this reactor turn and the next.
            self.reactor.callLater(2 * TICK_SECONDS, drained.callback, None)

    def summary_at_start(self) -> str:
        """Return what the board held when this server became ready, or "" before that. Log it once."""
        replica = self.core.replica if self.core else None
        if not self._summary and replica is not None and self.health().ready:
            self._summary = summarize_board(replica.board)
            self.log_notice(self._summary, urgent=False)
        return self._summary

    def _record_etcd_prefix(self, server: core.ServerCore) -> None:
        """Record ``--log`` once it is known to be this board's, since a successor offers to delete it."""
        etcd, replica = self._unrecorded_etcd, server.replica
        if etcd is None or replica is None or not etcd.holds_log_of(replica.cluster):
            return
        self._unrecorded_etcd = None
        try:
            record_etcd_prefix(self.options["data"], self.options["log"].location)
        except OSError as error:  # a server must also run on a full disk
            _warn(f"Cannot record --log in the data directory ({error.strerror}). Check the disk.")

    def _measure_directory(self) -> None:
        with contextlib.suppress(OSError):  # a file was removed while the directory was being listed
            self._directory_bytes = sum(path.stat().st_size for path in self.options["data"].iterdir())

    def _read_installed_version(self, server: core.ServerCore) -> None:
        with contextlib.suppress(OSError):  # an installation is removing a directory; the next check follows
            installation = installation_stamp(), self.now().monotonic // VERSION_INTERVAL_SECONDS
            if installation != self._installation:
                server.update_installed_version(installed_version())
                self._installation = installation

    def _measure_free_space(self) -> None:
        assert self.core is not None
        self._measured_at = self.now().monotonic
        with contextlib.suppress(OSError):  # the store reports a failed disk
            self.core.update_disk_space(shutil.disk_usage(self.options["data"]).free, self._directory_bytes)

    def _make_disk_store(
        self, call_from_thread: Callable[..., object], failed: Callable[[StoreError], object]
    ) -> Store:
        options = self.options
        self.bucket = None if options["files"] is None else Bucket(options["files"], options.environment)
        return SqliteStore(
            options["data"],
            options["name"],
            call_from_thread=call_from_thread,
            failed=failed,
            notify=_warn,
            free_memory=collect_everything,
            tuning=StoreTuning(reserve=2 * options["ballast"] * MIB),
            has_raft_log=options["log"] is None,
            bucket=self.bucket,
        )

    def _disk_failed(self, error: StoreError) -> None:
        if self.core is not None:  # without a core, the store is being closed and no data is at risk
            self.core.disk_failed(error)

    def _call_from_thread(self, function: Callable[..., object], *arguments: object) -> None:
        self.reactor.callFromThread(self.transport.turn, partial(self._job_done, function, *arguments))

    def _job_done(self, function: Callable[..., object], *arguments: object) -> None:
        if self.core is not None and self.now().monotonic - self._measured_at >= FREE_SPACE_INTERVAL_SECONDS:
            self._measure_free_space()
        function(*arguments)

    def _later(self, seconds: float, function: Callable[[], None]) -> Callable[[], object]:
        call = self.reactor.callLater(seconds, function)
        return lambda: call.cancel() if call.active() else None

    def _soon(self, turn: Callable[[], None]) -> Callable[[], object]:
        return self.transport.soon(turn)
