"""A network in which each role is a host in its own namespace.  A router between them can cut links, or slow them down.

The router is this process's namespace (see :mod:`bulletin.torture.abilities`), so this process reaches every role, whatever
is cut.  A cut drops packets in the router, without an error to the sender, in one direction only: ``(a, b)`` is what ``a``
sends to ``b``.  A slow link leads through a device of :mod:`bulletin.torture.lag`, which delays packets and loses some.

The namespaces end with this process, since the processes that hold them do.
"""

import subprocess
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import attrs

from bulletin.torture import lag
from bulletin.torture.waiting import until

NETWORK: Final = "10.99"
CUT_PRIORITY: Final = 100
SLOW_PRIORITY: Final = 200
BACK_PRIORITY: Final = 150
"""Between cuts and slow links, so that packets from a slow link's device are not delayed again."""


@attrs.define(eq=False)
class Slow:
    """Links that are slow at the moment."""

    device: str
    table: int
    links: list[tuple[str, str]]
    process: "subprocess.Popen[bytes]"


class Cuts:
    """Counts how often each link was cut."""

    def __init__(self) -> None:
        self._times: Counter[tuple[str, str]] = Counter()

    def add(self, links: Sequence[tuple[str, str]]) -> list[tuple[str, str]]:
        """Cut links once more.  Returns those that were whole."""
        fresh = [link for link in dict.fromkeys(links) if not self._times[link]]
        self._times.update(links)
        return fresh

    def remove(self, links: Sequence[tuple[str, str]]) -> list[tuple[str, str]]:
        """Mend links once.  Returns those that are whole again."""
        self._times.subtract(links)
        return [link for link in dict.fromkeys(links) if not self._times[link]]


def ip(*lines: str) -> None:
    """Run commands of ``ip``, in order.

    :raises subprocess.CalledProcessError: one of them failed.
    """
    subprocess.run(
        ["ip", "-batch", "-"],
        input="".join(line + "\n" for line in lines).encode(),
        check=True,
        capture_output=True,
    )


class Network:
    """The namespaces of a board's roles.  Each is made when it is first needed."""

    def __init__(self) -> None:
        self._holders: dict[str, subprocess.Popen[bytes]] = {}
        self._numbers: dict[str, int] = {}
        self._slow: list[Slow] = []
        self._cuts = Cuts()
        self._tables = 1000
        for setting, value in (
            ("ip_forward", "1"),
            ("conf/all/rp_filter", "0"),
            ("conf/default/rp_filter", "0"),
        ):
            Path(f"/proc/sys/net/ipv4/{setting}").write_text(value)
        ip("link set lo up")

    # -- where roles run (bulletin.torture.cluster.Hosts) -----------------------------------------------------------

    def address(self, role: str) -> str:
        """The address of a role's host."""
        self._host(role)
        return f"{NETWORK}.{self._numbers[role]}.2"

    def prefix(self, role: str) -> Sequence[str]:
        """The command that enters the role's namespace."""
        return ("nsenter", f"--net=/proc/{self._host(role).pid}/ns/net", "--")

    def _host(self, role: str) -> "subprocess.Popen[bytes]":
        holder = self._holders.get(role)
        if holder is not None:
            return holder
        number = self._numbers[role] = len(self._numbers) + 1
        # It ends when its input is closed, which happens when this process ends, however it ends.
        holder = subprocess.Popen(
            ["unshare", "--net", "cat"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL
        )
        self._holders[role] = holder
        own = Path("/proc/self/ns/net").readlink()
        until(lambda: Path(f"/proc/{holder.pid}/ns/net").readlink() != own, f"the namespace of {role}")
        until(lambda: Path(f"/proc/{holder.pid}/comm").read_text() == "cat\n", f"the holder of {role}")
        card = f"host{number}"
        ip(
            f"link add {card} type veth peer name eth0 netns {holder.pid}",
            f"address add {NETWORK}.{number}.1/24 dev {card}",
            f"link set {card} up",
        )
        inside = [
            "link set lo up",
            f"address add {NETWORK}.{number}.2/24 dev eth0",
            "link set eth0 up",
            f"route add default via {NETWORK}.{number}.1",
        ]
        subprocess.run(
            ["nsenter", f"--net=/proc/{holder.pid}/ns/net", "--", "ip", "-batch", "-"],
            input="".join(line + "\n" for line in inside).encode(),
            check=True,
            capture_output=True,
        )
        return holder

    # -- what happens to links ------------------------------------------------------------------------------------

    def cut(self, links: Sequence[tuple[str, str]]) -> None:
        """Drop all packets from the first to the second role of each pair.  A link that is cut twice has to be mended twice."""
        cut = self._cuts.add(links)
        ip(*(f"rule add {self._between(link)} blackhole priority {CUT_PRIORITY}" for link in cut))

    def mend(self, links: Sequence[tuple[str, str]]) -> None:
        """Undo :meth:`cut` for the same links."""
        whole = self._cuts.remove(links)
        ip(*(f"rule delete {self._between(link)} blackhole priority {CUT_PRIORITY}" for link in whole))

    def slow(self, links: Sequence[tuple[str, str]], quality: lag.Quality) -> Slow:
        """Make links slow and unreliable."""
        self._tables += 1
        device = f"slow{self._tables}"
        process = lag.start(device, quality)
        slow = Slow(device, self._tables, list(links), process)
        until(lambda: device in devices(), f"the device {device}")
        ip(
            f"link set {device} up",
            f"route add default dev {device} table {slow.table}",
            f"rule add iif {device} lookup main priority {BACK_PRIORITY}",
            *(
                f"rule add {self._between(link)} lookup {slow.table} priority {SLOW_PRIORITY}"
                for link in links
            ),
        )
        self._slow.append(slow)
        return slow

    def hasten(self, slow: Slow) -> None:
        """Undo :meth:`slow`.  Packets on their way are lost."""
        self._slow.remove(slow)
        ip(
            *(
                f"rule delete {self._between(link)} lookup {slow.table} priority {SLOW_PRIORITY}"
                for link in slow.links
            ),
            f"rule delete iif {slow.device} lookup main priority {BACK_PRIORITY}",
        )
        slow.process.kill()
        slow.process.wait()

    def _between(self, link: tuple[str, str]) -> str:
        return f"from {self.address(link[0])} to {self.address(link[1])}"

    def close(self) -> None:
        """End the processes that hold the namespaces."""
        for slow in self._slow[:]:
            self.hasten(slow)
        for holder in self._holders.values():
            holder.kill()
            holder.wait()


def devices() -> set[str]:
    """The names of the network devices in this namespace."""
    lines = Path("/proc/self/net/dev").read_text().splitlines()[2:]
    return {line.partition(":")[0].strip() for line in lines}
