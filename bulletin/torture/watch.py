"""Checks all roles about once a second for what must never happen, even during faults."""

import re
import threading
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from bulletin.core.limits import MIB
from bulletin.torture.cluster import Board, RoleProcess, values_of

LOOK_SECONDS: Final = 1.0

MEMORY_MAX: Final = {
    "broker": 1024 * MIB,
    "proxy": 1024 * MIB,
    "reference": 512 * MIB,
    "server": 2048 * MIB,
    "etcd": 2048 * MIB,
}
"""Maximum resident bytes of a role, by its name without a number (docs/operating/systemd.md, deploy/systemd)."""

ALARMING: Final = re.compile(
    r"Traceback|Unhandled|AssertionError|could not be handled|Reading from a socket failed", re.IGNORECASE
)
"""Text that must not be in any log, even after faults."""

_DIGEST: Final = re.compile(r'bulletin_board_digest\{digest="([0-9a-f]+)"\} (\S+)')
_TERM: Final = re.compile(r"^bulletin_log_term (\S+)$", re.MULTILINE)
_LEADS: Final = 'bulletin_log_role{role="leader"} 1.0'


def memory(pid: int, key: str) -> int:
    """Bytes of ``VmRSS`` (now) or ``VmHWM`` (the peak) of a process; 0 if it has ended."""
    try:
        text = Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return 0
    match = re.search(rf"^{key}:\s+(\d+) kB", text, re.MULTILINE)
    return 1024 * int(match[1]) if match else 0


def above_their_bounds(peaks: Mapping[str, int]) -> list[str]:
    """Sentences about roles that needed more memory than they are documented to need.

    :param peaks: by role, the most resident bytes.
    """
    found = []
    for name, peak in peaks.items():
        bound = MEMORY_MAX[name.rstrip("0123456789")]
        if peak > bound:
            found.append(f"{name} had {peak // MIB} MiB; {bound // MIB} are allowed")
    return found


class Watch(threading.Thread):
    """Compares the servers' digests, counts leaders of a term, and measures memory."""

    def __init__(self, board: Board) -> None:
        super().__init__(name="watch", daemon=True)
        self.board = board
        self.stop = threading.Event()
        self.peaks: dict[str, int] = {}
        """The peak of resident bytes of each role."""
        self.compared = 0
        """How often two servers were seen at the same index."""
        self.broken: list[str] = []
        self._digests: dict[float, tuple[str, str]] = {}
        self._leaders: dict[float, str] = {}

    def run(self) -> None:
        """Check until told to stop."""
        try:
            while not self.stop.wait(LOOK_SECONDS):
                self.look()
        except BaseException as error:
            self._tell(f"the watch itself ended: {error!r}")
            raise

    def look(self) -> None:
        """Check once."""
        for role in self.board.roles:
            if role.process is not None:
                peak = max(self.peaks.get(role.name, 0), memory(role.process.pid, "VmHWM"))
                self.peaks[role.name] = peak
        for server in self.board.servers:
            self._look_at(server, server.get("/metrics", 0.5)[1])

    def _look_at(self, server: RoleProcess, page: str) -> None:
        found = _DIGEST.search(page)
        if found is not None:
            self._digest(server.name, found[1], float(found[2]))
        term = _TERM.search(page)
        # With etcd, leaders have no terms, and two for a moment do no harm.
        if term is not None and _LEADS in page and not self.board.log_members:
            first = self._leaders.setdefault(float(term[1]), server.name)
            if first != server.name:
                self._tell(f"{first} and {server.name} both led in term {term[1]}")

    def _digest(self, name: str, digest: str, index: float) -> None:
        other = self._digests.setdefault(index, (name, digest))
        if other[0] != name:
            self.compared += 1
            if other[1] != digest:
                self._tell(f"{other[0]} and {name} have different states at entry {index:.0f}")

    def _tell(self, sentence: str) -> None:
        if sentence not in self.broken:
            self.broken.append(sentence)

    def faults(self) -> list[str]:
        """All broken promises that were found."""
        return self.broken + above_their_bounds(self.peaks)

    def level(self) -> bool:
        """Whether all servers have the same index and digest, and have written all of it to their tables."""
        states = set()
        for server in self.board.servers:
            page = server.get("/metrics", 2.0)[1]
            self._look_at(server, page)
            found = _DIGEST.search(page)
            if found is None or values_of(page).get("bulletin_log_written") != float(found[2]):
                return False
            states.add(found[0])
        return len(states) == 1


def alarms(board: Board) -> list[str]:
    """Report text in logs that must not be there."""
    found = []
    for role in board.roles:
        text = role.log.read_text(errors="replace")
        alarm = ALARMING.search(text)
        if alarm:
            found.append(f"{role.name} logged: {text[max(0, alarm.start() - 200) : alarm.end() + 2000]}")
    return found
