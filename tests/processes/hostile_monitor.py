"""Check that a board under attack stays alive, bounds its logs and memory, and serves an honest client."""

import threading
import time
from pathlib import Path

import attrs
import zmq

from bulletin.core.limits import MIB
from tests.equipment.torture.cluster import ProcessCluster, RoleProcess
from tests.equipment.torture.monitor import ALARMING_LOG_PATTERN, memory_bytes
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.reader import channel_streams, read_full_history

MAX_RETAINED_BYTES = 160 * MIB
"""The resident memory that a role may retain after an attack.

It covers the bounded queues (docs/reference/protocol.md) and what the allocator keeps of them. After a message of a
million frames, the measured growth was between 0 and 121 MiB.
"""

MAX_PEAK_GROWTH_BYTES = 256 * MIB
"""The resident memory that a role may gain during an attack."""

LOG_BYTES_MAX = 64 * 1024
"""How much a role may log per `LOG_WINDOW_SECONDS` of an attack: a few lines of each kind."""

LOG_WINDOW_SECONDS = 30.0

CHANNEL = "honesto"
REPLY_TIMEOUT_SECONDS = 5.0
"""How long the honest client waits for a reply before it retries."""

POST_DEADLINE_SECONDS = 60.0
"""The time within which each honest post must be acknowledged, including retries."""


@attrs.define
class _Baseline:
    pid: int
    resident: int
    log_bytes: int


class RoleMonitor:
    """Compares the state of each role with a baseline taken at construction."""

    def __init__(self, board: ProcessCluster) -> None:
        self.board = board
        self.started_at = time.monotonic()
        self.before = {role.name: self._state(role) for role in board.roles}

    @staticmethod
    def _state(role: RoleProcess) -> _Baseline:
        pid = role.process.pid
        Path(f"/proc/{pid}/clear_refs").write_text("5")  # reset the peak resident size (VmHWM)
        return _Baseline(pid, memory_bytes(pid, "VmRSS"), role.log.stat().st_size)

    def growth(self, key: str) -> dict[str, int]:
        """Return each role's memory growth in bytes, by the given field of ``/proc/PID/status``."""
        return {
            name: memory_bytes(baseline.pid, key) - baseline.resident
            for name, baseline in self.before.items()
        }

    def health_faults(self) -> list[str]:
        """Return a fault for each role that died, is unhealthy, or logged too much or something alarming."""
        faults = []
        for role in self.board.roles:
            baseline = self.before[role.name]
            if role.process.pid != baseline.pid or role.process.poll() is not None:
                faults.append(f"{role.name} died: {role.process.poll()}")
                continue
            status, text = role.get("/healthz", REPLY_TIMEOUT_SECONDS)
            if status != 200:
                faults.append(f"{role.name} is not healthy: {status} {text.strip()}")
            faults += self._log_faults(role, baseline)
        return faults

    def faults(self) -> list[str]:
        """Return all health faults and all violations of the memory limits."""
        faults = self.health_faults()
        for key, limit, when in (
            ("VmHWM", MAX_PEAK_GROWTH_BYTES, "at most"),
            ("VmRSS", MAX_RETAINED_BYTES, "afterwards"),
        ):
            faults += [
                f"{name} grew by {grown // MIB} MiB {when}; {limit // MIB} are allowed"
                for name, grown in self.growth(key).items()
                if grown > limit
            ]
        return faults

    def _log_faults(self, role: RoleProcess, baseline: _Baseline) -> list[str]:
        faults = []
        allowed = LOG_BYTES_MAX * max(1.0, (time.monotonic() - self.started_at) / LOG_WINDOW_SECONDS)
        with role.log.open("rb") as log:
            log.seek(baseline.log_bytes)
            text = log.read(16 * MIB).decode(errors="replace")
        if len(text) > allowed:
            faults.append(f"{role.name} wrote {len(text)} bytes into its log")
        alarm = ALARMING_LOG_PATTERN.search(text)
        if alarm:
            faults.append(f"{role.name} logged: {text[max(0, alarm.start() - 200) : alarm.end() + 2000]}")
        return faults


class HonestClient(threading.Thread):
    """A client that sends one post at a time and retries with the same id, as docs/reference/protocol.md advises."""

    def __init__(self, context: zmq.Context, endpoint: str) -> None:
        super().__init__(name="honest", daemon=True)
        self.caller = RawClient(context, endpoint, None)
        self.stop = threading.Event()
        self.acknowledged: dict[str, int] = {}
        self.retries = 0
        self.slowest = 0.0
        self.errors: list[str] = []

    def prepare(self) -> None:
        """Create the channel that this client posts to."""
        if self._call_with_retries("cadastrar canal", {"canal": CHANNEL}) is None:
            raise AssertionError(f"there is no channel to post to: {self.errors}")

    def post(self) -> bool:
        """Publish one post and return whether it was acknowledged."""
        fields = {"canal": CHANNEL, "user": "honesta", "message": "Oi", "id": f"h{time.time_ns()}"}
        reply = self._call_with_retries("publicar mensagem", fields)
        if reply is not None:
            self.acknowledged[reply["id"]] = reply["seq"]
        return reply is not None

    def _call_with_retries(self, operation: str, fields: dict) -> dict | None:
        """Retry a request until it succeeds. On a final error or timeout, record the error and return None."""
        started_at = time.monotonic()
        while True:
            reply = self.caller.call(operation, fields, REPLY_TIMEOUT_SECONDS)
            waited = time.monotonic() - started_at
            self.slowest = max(self.slowest, waited)
            if reply is not None and reply["status"] == "sucesso":
                return reply
            if waited > POST_DEADLINE_SECONDS or (reply is not None and "tente_em" not in reply):
                what = "no answer" if reply is None else reply["erro"]
                self.errors.append(f"{what} after {waited:.2f} s")
                return None
            self.retries += 1
            if reply is not None:
                time.sleep(reply["tente_em"] / 4)

    def run(self) -> None:
        while not self.stop.is_set():
            self.post()
            self.stop.wait(0.1)

    def finish(self) -> None:
        self.stop.set()
        self.join(2 * POST_DEADLINE_SECONDS)
        assert not self.is_alive(), "the honest client hangs"

    def lost_posts(self) -> list[str]:
        """Return a fault for each acknowledged post that is not stored exactly once at its sequence number."""
        stored: dict[str, list[int]] = {}
        for post in read_full_history(self.caller, channel_streams(CHANNEL)):
            stored.setdefault(post.id, []).append(post.seq)
        return [
            f"{id_} was acknowledged at {seq} and is at {stored.get(id_)}"
            for id_, seq in self.acknowledged.items()
            if stored.get(id_) != [seq]
        ]
