"""A network in which each role has its own namespace, with a router that can cut or slow links.

The router is this process's namespace (see :mod:`tests.equipment.torture.capabilities`), so this process always reaches
every role. A cut silently drops packets in one direction: ``(a, b)`` is the traffic from ``a`` to ``b``. A
slow link is routed through a device of :mod:`tests.equipment.torture.slow_link`.

The namespaces disappear with this process, since the processes that hold them exit too.
"""

import subprocess
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import attrs

from tests.equipment.torture import slow_link
from tests.equipment.torture.waiting import until

NETWORK: Final = "10.99"
CUT_PRIORITY: Final = 100
SLOW_PRIORITY: Final = 200
RETURN_PRIORITY: Final = 150
"""The priority of the routing rule for packets that come back from a slow link's device.

The rule applies after those for cuts and before those for slow links, so no packet is delayed twice.
"""


@attrs.define(eq=False)
class SlowRoute:
    """The network links whose packets are currently routed through one device that delays them."""

    device: str
    table: int
    links: list[tuple[str, str]]
    process: subprocess.Popen[bytes]


class CutCounts:
    """Reference counts of cut links, since several faults may cut the same link."""

    def __init__(self) -> None:
        self._counts: Counter[tuple[str, str]] = Counter()

    def add(self, links: Sequence[tuple[str, str]]) -> list[tuple[str, str]]:
        """Count one more cut of each link, and return the links that were not cut before."""
        newly_cut = [link for link in dict.fromkeys(links) if not self._counts[link]]
        self._counts.update(links)
        return newly_cut

    def remove(self, links: Sequence[tuple[str, str]]) -> list[tuple[str, str]]:
        """Count one cut less of each link, and return the links that are no longer cut."""
        self._counts.subtract(links)
        return [link for link in dict.fromkeys(links) if not self._counts[link]]


def ip(*lines: str, prefix: Sequence[str] = ()) -> None:
    """Run ``ip`` commands as one batch.

    :param prefix: the command that enters another namespace.
    :raises subprocess.CalledProcessError: a command failed.
    """
    subprocess.run(
        [*prefix, "ip", "-batch", "-"],
        input="".join(line + "\n" for line in lines).encode(),
        check=True,
        capture_output=True,
    )


class NamespaceNetwork:
    """The network namespaces of a cluster's roles, each created on first use."""

    def __init__(self) -> None:
        self._holders: dict[str, subprocess.Popen[bytes]] = {}
        self._numbers: dict[str, int] = {}
        self._address_changes: Counter[str] = Counter()
        self._slow: list[SlowRoute] = []
        self._cuts = CutCounts()
        self._tables = 1000
        for setting, value in (
            ("ip_forward", "1"),
            ("conf/all/rp_filter", "0"),
            ("conf/default/rp_filter", "0"),
        ):
            Path(f"/proc/sys/net/ipv4/{setting}").write_text(value)
        ip("link set lo up")

    # The tests.equipment.torture.cluster.Hosts interface

    def address(self, role: str) -> str:
        """Return the address of a role's host."""
        return f"{self._subnet(role)}.{2 + self._address_changes[role] % 250}"

    def prefix(self, role: str) -> Sequence[str]:
        """Return the prefix that runs a command in the role's namespace."""
        return ("nsenter", f"--net=/proc/{self._host(role).pid}/ns/net", "--")

    def _host(self, role: str) -> subprocess.Popen[bytes]:
        holder = self._holders.get(role)
        if holder is not None:
            return holder
        number = self._numbers[role] = len(self._numbers) + 1
        # The holder exits when its input closes, which happens however this process ends.
        holder = subprocess.Popen(
            ["unshare", "--net", "cat"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL
        )
        self._holders[role] = holder
        own = Path("/proc/self/ns/net").readlink()
        until(lambda: Path(f"/proc/{holder.pid}/ns/net").readlink() != own, f"the namespace of {role}")
        until(lambda: Path(f"/proc/{holder.pid}/comm").read_text() == "cat\n", f"the holder of {role}")
        interface = f"host{number}"
        ip(
            f"link add {interface} type veth peer name eth0 netns {holder.pid}",
            f"address add {NETWORK}.{number}.1/24 dev {interface}",
            f"link set {interface} up",
        )
        self._configure(role)
        return holder

    def _subnet(self, role: str) -> str:
        """Return the first three bytes of the addresses that a role's host can have."""
        self._host(role)
        return f"{NETWORK}.{self._numbers[role]}"

    def _configure(self, role: str) -> None:
        ip(
            "link set lo up",
            "address flush dev eth0",
            f"address add {self.address(role)}/24 dev eth0",
            "link set eth0 up",
            f"route replace default via {self._subnet(role)}.1",
            prefix=self.prefix(role),
        )

    def change_address(self, role: str) -> None:
        """Give a role's host a new address. Its links stay cut or slow."""
        self._address_changes[role] += 1
        self._configure(role)

    # Link faults

    def cut(self, links: Sequence[tuple[str, str]]) -> None:
        """Drop all packets on each ``(sender, receiver)`` link. A link that is cut twice must be healed twice."""
        cut = self._cuts.add(links)
        ip(*(f"rule add {self._selector(link)} blackhole priority {CUT_PRIORITY}" for link in cut))

    def heal(self, links: Sequence[tuple[str, str]]) -> None:
        """Undo :meth:`cut` for the same links."""
        restored = self._cuts.remove(links)
        ip(*(f"rule delete {self._selector(link)} blackhole priority {CUT_PRIORITY}" for link in restored))

    def slow(self, links: Sequence[tuple[str, str]], quality: slow_link.Quality) -> SlowRoute:
        """Make links slow and unreliable."""
        self._tables += 1
        device = f"slow{self._tables}"
        process = slow_link.start(device, quality)
        slow = SlowRoute(device, self._tables, list(links), process)
        until(lambda: device in devices(), f"the device {device}")
        ip(
            f"link set {device} up",
            f"route add default dev {device} table {slow.table}",
            f"rule add iif {device} lookup main priority {RETURN_PRIORITY}",
            *(
                f"rule add {self._selector(link)} lookup {slow.table} priority {SLOW_PRIORITY}"
                for link in links
            ),
        )
        self._slow.append(slow)
        return slow

    def restore_speed(self, slow: SlowRoute) -> None:
        """Undo :meth:`slow`. Packets in flight are lost."""
        self._slow.remove(slow)
        ip(
            *(
                f"rule delete {self._selector(link)} lookup {slow.table} priority {SLOW_PRIORITY}"
                for link in slow.links
            ),
            f"rule delete iif {slow.device} lookup main priority {RETURN_PRIORITY}",
        )
        slow.process.kill()
        slow.process.wait()

    def _selector(self, link: tuple[str, str]) -> str:
        return f"from {self._subnet(link[0])}.0/24 to {self._subnet(link[1])}.0/24"

    def close(self) -> None:
        """End the processes that hold the namespaces."""
        for slow in self._slow[:]:
            self.restore_speed(slow)
        for holder in self._holders.values():
            holder.kill()
            holder.wait()


def devices() -> set[str]:
    """Return the names of the network devices in this namespace."""
    lines = Path("/proc/self/net/dev").read_text().splitlines()[2:]
    return {line.partition(":")[0].strip() for line in lines}
