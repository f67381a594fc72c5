"""Polls all roles once a second for invariants that must hold even during faults."""

import re
import threading
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from bulletin.core.limits import MIB
from tests.equipment.torture.cluster import ProcessCluster, RoleProcess, parse_metrics

POLL_SECONDS: Final = 1.0

MEMORY_MAX_BYTES: Final = {
    "broker": 1024 * MIB,
    "proxy": 1024 * MIB,
    "reference": 512 * MIB,
    "server": 2048 * MIB,
    "etcd": 2048 * MIB,
}
"""The memory limit of each kind of role, as documented and as set in deploy/systemd."""

ALARMING_LOG_PATTERN: Final = re.compile(
    r"Traceback|Unhandled|AssertionError|while handling a message|Reading from a socket failed", re.IGNORECASE
)
"""Matches text that must never appear in a log, even after faults."""

_DIGEST: Final = re.compile(r'bulletin_board_digest\{digest="([0-9a-f]+)"\} (\S+)')
_TERM: Final = re.compile(r"^bulletin_log_term (\S+)$", re.MULTILINE)
_LEADS: Final = 'bulletin_log_role{role="leader"} 1.0'


def memory_bytes(pid: int, key: str) -> int:
    """Return a process's ``VmRSS`` (current) or ``VmHWM`` (peak) in bytes, or 0 if it has exited."""
    try:
        text = Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return 0
    match = re.search(rf"^{key}:\s+(\d+) kB", text, re.MULTILINE)
    return 1024 * int(match[1]) if match else 0


def check_memory_limits(peaks: Mapping[str, int]) -> list[str]:
    """Return a violation for each role that exceeded its documented memory limit.

    :param peaks: the peak resident bytes of each role.
    """
    found = []
    for name, peak in peaks.items():
        bound = MEMORY_MAX_BYTES[name.rstrip("0123456789")]
        if peak > bound:
            found.append(f"{name} used {peak // MIB} MiB; the limit is {bound // MIB} MiB")
    return found


class Monitor(threading.Thread):
    """A thread that compares the servers' digests, checks for one leader per term, and tracks memory."""

    def __init__(self, board: ProcessCluster) -> None:
        super().__init__(name="watch", daemon=True)
        self.board = board
        self.stop = threading.Event()
        self.peaks: dict[str, int] = {}
        """The peak resident bytes of each role."""
        self.compared = 0
        """How often two servers were seen at the same log index, which allowed comparing their data digests."""
        self.violations: list[str] = []
        self._digests: dict[float, tuple[str, str]] = {}
        self._leaders: dict[float, str] = {}

    def run(self) -> None:
        try:
            while not self.stop.wait(POLL_SECONDS):
                self.sample()
        except BaseException as error:
            self._report(f"the monitor crashed: {error!r}")
            raise

    def sample(self) -> None:
        """Sample the memory of all roles and the metrics of all servers."""
        for role in self.board.roles:
            if role.process is not None:
                peak = max(self.peaks.get(role.name, 0), memory_bytes(role.process.pid, "VmHWM"))
                self.peaks[role.name] = peak
        for server in self.board.servers:
            self._check_metrics(server, server.get("/metrics", 0.5)[1])

    def _check_metrics(self, server: RoleProcess, page: str) -> None:
        found = _DIGEST.search(page)
        if found is not None:
            self._check_digest(server.name, found[1], float(found[2]))
        term = _TERM.search(page)
        # With etcd, leaders have no terms, and a brief overlap of two is harmless.
        if term is not None and _LEADS in page and not self.board.log_members:
            first = self._leaders.setdefault(float(term[1]), server.name)
            if first != server.name:
                self._report(f"{first} and {server.name} were both leader in term {term[1]}")

    def _check_digest(self, name: str, digest: str, index: float) -> None:
        other = self._digests.setdefault(index, (name, digest))
        if other[0] != name:
            self.compared += 1
            if other[1] != digest:
                self._report(f"{other[0]} and {name} have different states at entry {index:.0f}")

    def _report(self, message: str) -> None:
        if message not in self.violations:
            self.violations.append(message)

    def all_violations(self) -> list[str]:
        """Return the violations seen so far, including exceeded memory limits."""
        return self.violations + check_memory_limits(self.peaks)

    def has_converged(self) -> bool:
        """Return whether all servers report the same applied log index and the same hash of their data.

        Each server must also have written all entries up to that index to its database.
        """
        states = set()
        for server in self.board.servers:
            page = server.get("/metrics", 2.0)[1]
            self._check_metrics(server, page)
            found = _DIGEST.search(page)
            if found is None or parse_metrics(page).get("bulletin_log_written") != float(found[2]):
                return False
            states.add(found[0])
        return len(states) == 1


def check_logs(board: ProcessCluster) -> list[str]:
    """Return a violation for each log that contains a traceback or a similar alarm."""
    found = []
    for role in board.roles:
        text = role.log.read_text(errors="replace")
        alarm = ALARMING_LOG_PATTERN.search(text)
        if alarm:
            found.append(f"{role.name} logged: {text[max(0, alarm.start() - 200) : alarm.end() + 2000]}")
    return found
