"""The base class of faults, and the context in which they act."""

import re
import shutil
from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import ClassVar

import attrs

from bulletin.monitoring.control_socket import CONTROL_SOCKET_NAME
from tests.equipment.torture.capabilities import Capabilities
from tests.equipment.torture.cluster import ProcessCluster, RoleProcess
from tests.equipment.torture.network import NamespaceNetwork
from tests.equipment.torture.recording import LateCall

READY = 200
"""The HTTP status of ``/readyz`` when a role is ready."""


@attrs.frozen
class Conditions:
    """The conditions that decide which faults are possible.

    :param capabilities: what this machine can do.
    :param servers: the number of servers.
    :param etcd: whether the log is in etcd.
    """

    capabilities: Capabilities
    servers: int
    etcd: bool = False


@attrs.define(eq=False)
class FaultContext:
    """The cluster under test, and the state that faults share with their scheduler (the nemesis).

    A *role* is one process of the cluster, such as a server or a broker.

    :param board: the cluster.
    :param capabilities: what this machine can do.
    :param network: the roles' network namespaces, or None if all roles use the loopback interface.
    :param log_event: writes a line into the campaign's log.
    :param violations: descriptions of the violations found so far.
    :param held: roles that a fault has stopped, and that the nemesis must not restart.
    :param allowed_exits: roles that are allowed to exit, each with a pattern for the last line of its log.
    :param late: the requests that faults sent to check the cluster, and that were answered late.
    """

    board: ProcessCluster
    capabilities: Capabilities
    network: NamespaceNetwork | None
    log_event: Callable[[str], None]
    violations: list[str] = attrs.Factory(list)
    late: list[LateCall] = attrs.Factory(list)
    held: set[str] = attrs.Factory(set)
    allowed_exits: dict[str, re.Pattern[str]] = attrs.Factory(dict)

    def control_file(self, server: RoleProcess) -> Path:
        """Return the file that selects the fault mode of a server's disk."""
        return self.board.folder / f"{server.name}.orders"

    def filler(self, server: RoleProcess) -> Path:
        """Return the path of the file that is written to fill up a server's private file system."""
        return self.board.data(server) / "filler"


def copy_directory(source: Path, target: Path) -> None:
    """Copy a server's data directory, without the filler file and the control socket."""
    shutil.copytree(
        source, target, ignore=shutil.ignore_patterns("filler", "lost+found", CONTROL_SOCKET_NAME)
    )


class Fault:
    """A temporary fault that affects some of the cluster's processes.

    The fault scheduler (the nemesis) calls :meth:`begin`, then :meth:`end` when the time is up, and then
    :meth:`has_recovered` until it returns True. No other fault touches the same processes in the meantime.

    :param context: the cluster and the shared state.
    :param rng: the source of random choices.
    :param claims: the processes to affect, as chosen by :meth:`pick`.
    """

    kind: ClassVar[str]
    """The fault's name on the command line."""

    seconds: ClassVar[tuple[float, float]] = (0.5, 4.0)
    """The shortest and the longest duration."""

    is_exclusive: ClassVar[bool] = False
    """True if this fault must run alone, with no other fault active at the same time."""

    servers_min: ClassVar[int] = 3
    """The minimum number of servers that a cluster needs for this fault.

    It is 3 if the fault breaks a minority of the servers, and 1 if it breaks none or all of them.
    """

    etcd: ClassVar[bool | None] = None
    """True if the fault requires the log in etcd, False if it requires the built-in log, None if either works."""

    weight: ClassVar[int] = 2
    """How often this fault is chosen, relative to the others."""

    excuses_errors: bool = False
    """Whether clients may see errors during this fault."""

    excuses_delays: ClassVar[bool] = False
    """Whether replies may miss their deadline during this fault, as when the broker is down or links are slow."""

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        self.context = context
        self.rng = rng
        self.claims = claims
        self.detail = ""
        """Extra text for the campaign's log."""

    @classmethod
    def obstacle(cls, conditions: Conditions) -> str | None:
        """Return why this fault is impossible under the conditions, or None."""
        if cls.etcd not in {None, conditions.etcd}:
            return "needs --log etcd" if cls.etcd else "with --log etcd, one server is enough"
        return None if conditions.servers >= cls.servers_min else "needs three servers"

    @classmethod
    def pick(
        cls, context: FaultContext, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        """Choose the processes to break, or return None if the fault is not possible right now.

        :param free: the healthy processes to choose from.
        :param budget: how many more servers may be broken.
        """
        servers = weighted_servers(context, free)
        return (rng.choice(servers),) if budget and servers else None

    def begin(self) -> None:
        """Inject the fault."""

    def end(self) -> None:
        """Undo the fault, leaving to the cluster whatever it must recover by itself."""

    def has_recovered(self) -> bool:
        """Return whether all processes that this fault affected report ready on ``/readyz`` again."""
        return all(role.get("/readyz")[0] == READY for role in self.claims)

    def __str__(self) -> str:
        names = " ".join(role.name for role in self.claims if role.name != self.kind)
        return " ".join(word for word in (self.kind, names, self.detail) if word)


def weighted_servers(context: FaultContext, free: list[RoleProcess]) -> list[RoleProcess]:
    """Return the servers among some roles, with the leader listed twice so that it is chosen more often."""
    leader = context.board.leader()
    servers = [role for role in free if role in context.board.servers]
    return servers if leader is None or leader not in servers else [*servers, leader]
