"""A local etcd cluster whose members can be killed, paused and restarted."""

import http.client
import json
import os
import shutil
from pathlib import Path
from typing import Final

from tests.equipment.torture.cluster import Hosts, OneHost, RoleProcess, free_base_port

PROGRAM: Final = "etcd"

ETCD_MISSING: Final = "etcd is not installed (Debian: apt install etcd-server)"
"""The reason for skipping tests that need etcd."""

MEMBERS: Final = 3

_WATCHDOG_SCRIPT: Final = """
exec 3<&0
setpriv --pdeathsig KILL sh -c 'read _; kill -KILL $PPID' <&3 &
exec "$@"
"""
"""A shell wrapper that runs a program, and kills it when the other end of its standard input closes."""


def is_etcd_installed() -> bool:
    return shutil.which(PROGRAM) is not None


class EtcdMember(RoleProcess):
    """The process of one etcd member.

    :param number: the member's number, counted from 1.
    :param base: the cluster's first port. Each member uses two ports.
    """

    def __init__(self, number: int, base: int, folder: Path, hosts: Hosts, members: int) -> None:
        name = f"etcd{number}"
        super().__init__(name, [], base + 2 * number, folder, hosts)

        def peer(each: int) -> str:
            return f"http://{hosts.address(f'etcd{each}')}:{base + 2 * each + 1}"

        self.client = f"{self.address}:{self.http_port}"
        self.command = [
            *hosts.prefix(name),
            *("sh", "-c", _WATCHDOG_SCRIPT, "sh", PROGRAM, "--name", name, "--data-dir", str(folder / name)),
            *("--listen-client-urls", f"http://{self.client}"),
            *("--advertise-client-urls", f"http://{self.client}"),
            *("--listen-peer-urls", peer(number), "--initial-advertise-peer-urls", peer(number)),
            "--initial-cluster",
            ",".join(f"etcd{each}={peer(each)}" for each in range(1, members + 1)),
            *("--auto-compaction-retention", "1h", "--log-level", "warn"),
        ]
        # The roles' pipe cannot be reused: they made it non-blocking, and a shell cannot wait on that.
        self.stdin, self._lifeline = os.pipe()

    def get(self, path: str, timeout: float = 1.0) -> tuple[int, str]:
        """Fetch a path, mapping ``/readyz`` to etcd's ``/health``."""
        return super().get("/health" if path == "/readyz" else path, timeout)

    def is_leader(self) -> bool:
        """Return whether this member is etcd's leader."""
        connection = http.client.HTTPConnection(self.address.strip("[]"), self.http_port, timeout=1.0)
        try:
            connection.request("POST", "/v3/maintenance/status", "{}")
            status = json.loads(connection.getresponse().read())
        except OSError, http.client.HTTPException, ValueError:
            return False
        finally:
            connection.close()
        return bool(status.get("leader") == status.get("header", {}).get("member_id"))


class EtcdCluster:
    """A cluster of etcd members.

    :param folder: the directory for logs and data.
    :param hosts: where the members run; the default is the loopback interface.
    """

    def __init__(self, folder: Path, hosts: Hosts | None = None, members: int = MEMBERS) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        base = free_base_port()
        numbers = range(1, members + 1)
        self.members = [EtcdMember(each, base, folder, hosts or OneHost(), members) for each in numbers]

    @property
    def address(self) -> str:
        """The value for the servers' ``--log`` option."""
        return "etcd://" + ",".join(member.client for member in self.members)

    def leader(self) -> EtcdMember | None:
        """Return the member that is leader, if any."""
        return next((member for member in self.members if member.alive and member.is_leader()), None)
