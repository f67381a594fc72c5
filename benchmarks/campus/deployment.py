"""The running board that the benchmark measures."""

import shutil
import tempfile
from collections import Counter
from contextlib import contextmanager
from pathlib import Path

import attrs

from benchmarks.campus.population import Population
from benchmarks.publish import cpu_seconds
from tests.equipment.torture.cluster import LOOPBACK, ProcessCluster, RoleProcess

_WEB_PORT_OFFSETS = (12, 14, 16)
_START_SECONDS_MAX = 600


@attrs.frozen
class Deployment:
    """Web roles on loopback, and the processes behind them unless somebody else has started those."""

    population: Population
    ports: list[int]
    cluster: ProcessCluster | None = None
    web_roles: list[RoleProcess] = attrs.Factory(list)

    @property
    def address(self) -> str:
        return f"http://{LOOPBACK}:{self.ports[0]}"

    def cpu(self) -> Counter[str]:
        """Return the CPU time of each running role."""
        roles = self.cluster.roles if self.cluster else ()
        return Counter({role.name: cpu_seconds(role.running.pid) for role in roles if role.alive})


def web_role(cluster: ProcessCluster, name: str, port: int) -> RoleProcess:
    arguments = ["bulletin-web", "--listen", f"{LOOPBACK}:{port}", "--broker", cluster.broker_endpoint]
    arguments += ["--proxy", cluster.proxy_endpoint, "--reference", cluster.reference.arguments[2]]
    return RoleProcess(name, arguments, port + 1, cluster.folder)


def peak_mib(role: RoleProcess) -> int:
    return peak_mib_of(role.running.pid)


def peak_mib_of(pid: int) -> int:
    status = Path(f"/proc/{pid}/status").read_text()
    return int(status.partition("VmHWM:")[2].split()[0]) // 1024


@contextmanager
def start_copy(filled: Path):
    """Run three servers and three web roles on a copy of a filled board, so that every run finds the same."""
    with tempfile.TemporaryDirectory(prefix="run-", dir=filled.parent) as folder:
        shutil.copytree(filled, folder, dirs_exist_ok=True)
        cluster, population = ProcessCluster(Path(folder)), Population.load(filled)
        ports = [cluster.base + offset for offset in _WEB_PORT_OFFSETS]
        web_roles = [web_role(cluster, f"web{number}", port) for number, port in enumerate(ports, 1)]
        cluster.roles += web_roles
        try:
            for role in cluster.roles:
                role.start()
            for role in cluster.roles:
                role.wait_ready(_START_SECONDS_MAX)
            deployment = Deployment(population, ports, cluster, web_roles)
            print(
                f"{population.people:,} people: a server starts in {max(deployment.cpu().values()):.1f} s of "
                f"CPU time, with {max(map(peak_mib, cluster.servers))} MiB"
            )
            yield deployment
        finally:
            cluster.destroy()
