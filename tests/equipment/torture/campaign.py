"""One torture campaign: it starts a cluster, applies load and faults, and checks the results."""

import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from random import Random
from subprocess import TimeoutExpired
from time import monotonic
from typing import Any, Final

import attrs

from bulletin.core.board.model import StreamKind
from tests.equipment.linearizability.streams import StoredPost
from tests.equipment.torture import final_checks, registrar
from tests.equipment.torture.capabilities import Capabilities, compile_library, mount, unmount
from tests.equipment.torture.cluster import NotReadyError, ProcessCluster
from tests.equipment.torture.etcd import EtcdCluster
from tests.equipment.torture.faults import KINDS
from tests.equipment.torture.faults.base import FaultContext, copy_directory
from tests.equipment.torture.faults.processes import SHORT_RETAIN_SECONDS
from tests.equipment.torture.faults.reconfiguration import CLOCK_DRIFTS_PPM, CLOCK_OFFSETS_SECONDS, set_option
from tests.equipment.torture.final_checks import Spans
from tests.equipment.torture.machine_lag import StallDetector
from tests.equipment.torture.monitor import Monitor, check_logs
from tests.equipment.torture.nemesis import Nemesis
from tests.equipment.torture.network import NamespaceNetwork
from tests.equipment.torture.reader import UnreadableError, read_full_history, read_full_listing
from tests.equipment.torture.recording import Recording
from tests.equipment.torture.scheduler import Fates, check_fates
from tests.equipment.torture.waiting import WaitTimeoutError, until
from tests.equipment.torture.workload import JOIN_TIMEOUT_SECONDS, Workload, WorkloadError

STEP_SECONDS: Final = 0.1

SETTLE_TIMEOUT_SECONDS: Final = 90.0
"""How long servers may take to converge, and subscribers to catch up, after the last fault."""

DISK_SIZE_MIB: Final = 1024
"""The size of each server's private file system."""

RETAIN_CHOICES: Final = (None, None, 20, 200, 2000)
"""The values of ``--retain`` from which the seed picks one. None stands for the servers' default."""


@attrs.frozen
class Plan:
    """The settings of a campaign.

    :param seconds: how long faults are injected.
    :param seed: determines the sequence of faults.
    :param servers: the number of servers.
    :param kinds: the names of the faults to inject, all of which are possible on this machine.
    :param folder: a new directory for data and logs.
    :param retain: the number of log entries that servers keep, or None to let the seed decide.
    :param capabilities: what this machine can do.
    :param etcd: whether the log is in etcd.
    """

    seconds: float
    seed: int
    servers: int
    kinds: tuple[str, ...]
    folder: Path
    retain: int | None
    capabilities: Capabilities
    etcd: bool = False


@attrs.frozen
class CampaignResult:
    """The result of a campaign.

    :param statistics: the statistics that are printed as the last line.
    :param violations: a description of each violation.
    """

    statistics: dict[str, Any]
    violations: list[str]


class Campaign:
    """Runs a cluster under load and faults, and checks it afterwards.

    :param plan: the campaign's settings.
    :param on_log: called with each line of the campaign's log.
    """

    def __init__(self, plan: Plan, on_log: Callable[[str], None]) -> None:
        self.plan = plan
        rng = Random(plan.seed)
        self._on_log = on_log
        self._started = monotonic()
        self._log = (plan.folder / "campaign.log").open("w")
        self.network = NamespaceNetwork() if plan.capabilities.network is None else None
        log = EtcdCluster(plan.folder, self.network) if plan.etcd else None
        # Keys would stop the floods of the internal ports at the handshake.
        self.board = ProcessCluster(plan.folder, plan.servers, hosts=self.network, log=log, has_keys=False)
        retained = rng.choice(RETAIN_CHOICES) if plan.retain is None else plan.retain
        self.retained = retained
        self.context = FaultContext(self.board, plan.capabilities, self.network, self.log_event)
        self._set_up_servers(rng, retained)
        self.nemesis = Nemesis(self.context, {kind: KINDS[kind] for kind in plan.kinds}, plan.seed)
        self.monitor = Monitor(self.board)
        self.stall_detector = StallDetector(plan.folder / "pulse")
        self._writers, self._rate = rng.randint(3, 8), rng.choice((3.0, 10.0, 30.0))
        self.workload: Workload | None = None
        self._names: dict[StreamKind, list[str]] = {}
        """The final listings of users and channels."""
        self._fates = Fates((), (), 0)
        self._disks_read = 0
        self._check_seconds = 0.0

    def log_event(self, message: str) -> None:
        """Append a line to the campaign's log, and pass it to ``on_log``."""
        line = f"{monotonic() - self._started:8.2f} s  {message}"
        self._log.write(line + "\n")
        self._log.flush()
        self._on_log(line)

    def _set_up_servers(self, rng: Random, retained: int | None) -> None:
        plan, library = self.plan, self.plan.folder / "disk.so"
        if plan.capabilities.disk_faults is None:
            compile_library(library)
        for server in self.board.servers:
            set_option(server, "--retain-seconds", str(SHORT_RETAIN_SECONDS))
            if retained is not None:
                set_option(server, "--retain", str(retained))
            if "clock" in plan.kinds:
                set_option(server, "--clock-offset", str(rng.choice(CLOCK_OFFSETS_SECONDS)))
                set_option(server, "--clock-drift", str(rng.choice(CLOCK_DRIFTS_PPM)))
            if plan.capabilities.disk_faults is None:
                control_file = self.context.control_file(server)
                server.environment |= {"LD_PRELOAD": str(library), "DISK_ORDERS": str(control_file)}
            if plan.capabilities.mounts is None and "full" in plan.kinds:
                mount(self.board.data(server), DISK_SIZE_MIB)

    # Running

    def run(self) -> CampaignResult:
        """Run the campaign and check its results."""
        try:
            stored = self._run_phases()
        except (NotReadyError, WaitTimeoutError, WorkloadError, UnreadableError, TimeoutExpired) as error:
            self.context.violations.append(str(error))
            stored = []
        check_started = monotonic()
        violations = self._check(stored)
        self._check_seconds = monotonic() - check_started
        for message in violations:
            self.log_event(f"VIOLATION: {message}")
        return CampaignResult(self._statistics(stored, violations), violations)

    def _run_phases(self) -> list[StoredPost]:
        """Start the cluster, inject and repair faults, and stop it. Return the final history."""
        board, nemesis, plan = self.board, self.nemesis, self.plan
        board.start()
        self.log_event(
            f"a cluster of {plan.servers} servers is up; log entries retained: {self.retained or 'default'}"
        )
        self.monitor.start()
        self.stall_detector.start()
        self.workload = workload = Workload(
            board,
            writers=self._writers,
            owners=2,
            readers=2,
            registrars=2,
            subscribers=2,
            schedules=True,
            resend_after=1.5,
            timeout=8.0,
            rate=self._rate,
        )
        workload.start()
        end = monotonic() + plan.seconds
        while not nemesis.has_violation and (monotonic() < end or not nemesis.is_idle):
            nemesis.step(more=monotonic() < end)
            time.sleep(STEP_SECONDS)
        self.log_event("fault injection has ended")
        workload.finish()
        if nemesis.has_violation:
            return []
        board.wait_ready()
        scheduler = workload.scheduler
        assert scheduler is not None
        is_settled = partial(scheduler.is_settled, workload.setup)
        until(is_settled, "all scheduled posts are sent or stopped", SETTLE_TIMEOUT_SECONDS, every=0.5)
        stored = read_full_history(workload.setup, workload.streams, 30.0)
        self._names = {
            operations.kind: read_full_listing(workload.setup, operations, 30.0)
            for operations in (registrar.USERS, registrar.CHANNELS)
        }
        if not workload.wait_for_subscribers(stored, SETTLE_TIMEOUT_SECONDS):
            self.log_event("the subscribers did not catch up")
        until(
            self.monitor.has_converged, "all servers have the same state", SETTLE_TIMEOUT_SECONDS, every=0.5
        )
        self._fates = scheduler.read_fates(workload.setup)
        self.context.violations += check_fates(scheduler.accepted, self._fates)
        for name, status in board.stop().items():
            if status:
                self.context.violations.append(f"{name} exited with status {status} on shutdown")
        return stored

    # Checking

    def _check(self, stored: list[StoredPost]) -> list[str]:
        """Run all final checks and return the violations."""
        violations = [*self.context.violations, *self.monitor.all_violations()]
        record = self.workload.record if self.workload is not None else Recording()
        violations += [*record.crashes, *record.resets, *self._unexplained(record)]
        if stored:
            anomalies = [
                *final_checks.check_histories(record, stored),
                *final_checks.check_listings(record, self._names),
            ]
            disks = final_checks.check_disks(self.board, record.receipts, record.changes)
            self._disks_read = disks.read
            violations += [*map(str, anomalies), *final_checks.check_pages(record, stored), *disks.violations]
            posts = len(stored) + len(self._fates.sent) + self._fates.notes
            if disks.posts != posts:
                violations.append(
                    f"the history has {posts} posts, but the first server's disk has {disks.posts}"
                )
        elif not violations:
            violations.append("nothing was written")
        violations += check_logs(self.board)
        return violations

    def _unexplained(self, record: Recording) -> list[str]:
        """Return the client errors and late replies that no fault explains."""
        nemesis, stall_detector, started = self.nemesis, self.stall_detector, self._started
        excused = Spans([*nemesis.excused, *stall_detector.late])
        delayed = Spans([*nemesis.delayed, *stall_detector.late])
        errors = final_checks.unexcused_errors(record.failures, excused)
        late = final_checks.unexcused_delays(
            [*record.late, *self.context.late], excused, delayed, stall_detector.lost
        )
        return [
            *(
                f"a client saw an error that no fault explains: {failure} at {failure.returned - started:.2f} s"
                for failure in errors
            ),
            *(f"a reply came too late: {call} at {call.returned - started:.2f} s" for call in late),
        ]

    def _statistics(self, stored: list[StoredPost], violations: list[str]) -> dict[str, Any]:
        record = self.workload.record if self.workload is not None else Recording()
        subscribers = self.workload.subscribers if self.workload is not None else []
        logs = [
            server.log.read_text(errors="replace") for server in self.board.servers if server.log.exists()
        ]
        return {
            "seed": self.plan.seed,
            "seconds": round(monotonic() - self._started),
            "servers": self.plan.servers,
            "retain": self.retained,
            "faults": sum(self.nemesis.counts.values()),
            "together": self.nemesis.concurrent_max,
            "kinds": {kind: count for kind, count in self.nemesis.counts.items() if count},
            "posts": len(record.receipts),
            "stored": len(stored),
            "sent_later": len(self._fates.sent),
            "stopped_later": sum(bool(post.get("stopped")) for post in self._fates.waiting),
            "changes": len(record.changes),
            "reads": len(record.reads),
            "pages": record.pages,
            "names": sum(map(len, self._names.values())),
            "listings": sum(len(calls.listings) for calls in record.names.values()),
            "late": len(record.late) + len(self.context.late),
            "followed": sum(len(shown) for streams in record.shown.values() for shown in streams.values()),
            "healed": sum(subscriber.healed for subscriber in subscribers),
            "errors": len(record.failures),
            "excused_s": round(Spans(self.nemesis.excused).seconds),
            "longest_pause_s": round(record.longest_pause(), 2) if record.acknowledged else None,
            "slowest_return_s": round(self.nemesis.slowest_recovery, 2),
            "machine_slow": len(self.stall_detector.late),
            "disks_read": self._disks_read,
            "judged_s": round(self._check_seconds, 2),
            "states_compared": self.monitor.compared,
            "took_over": sum(log.count("installed a snapshot") for log in logs),
            "ended_by_themselves": self.nemesis.exit_count,
            "peak_mib": {name: peak >> 20 for name, peak in self.monitor.peaks.items()},
            "broken": len(violations),
        }

    def save_data(self) -> None:
        """Copy the servers' data out of file systems that disappear with this process."""
        for server in self.board.servers:
            data = self.board.data(server)
            if data.is_mount():
                copy_directory(data, self.plan.folder / f"{server.name}.data")

    def close(self) -> None:
        """Stop all threads and processes, whatever state they are in."""
        self.monitor.stop.set()
        self.stall_detector.stop.set()
        for thread in (self.monitor, self.stall_detector):
            if thread.is_alive():
                thread.join(JOIN_TIMEOUT_SECONDS)
        if self.workload is not None:
            self.workload.close()
            self.workload.record.write(self.plan.folder)
        self.board.destroy()
        for server in self.board.servers:
            if self.board.data(server).is_mount():
                unmount(self.board.data(server))
        if self.network is not None:
            self.network.close()
        self._log.close()
