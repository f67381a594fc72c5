"""The base class of faults, and the scene that they act on."""

import re
import shutil
from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import ClassVar

import attrs

from bulletin.monitoring.control_socket import SOCKET
from bulletin.torture.abilities import Abilities
from bulletin.torture.cluster import Board, RoleProcess
from bulletin.torture.network import Network
from bulletin.torture.record import Late

READY = 200
"""The status of ``/readyz`` of a role that does its work."""


@attrs.frozen
class Conditions:
    """The conditions that decide which faults are possible.

    :param abilities: what this machine can do.
    :param servers: how many there are.
    :param etcd: whether the log is in etcd.
    """

    abilities: Abilities
    servers: int
    etcd: bool = False


@attrs.define(eq=False)
class Scene:
    """A board, and everything that faults need.

    :param board: the board.
    :param abilities: what this machine can do.
    :param network: the hosts of its roles, or None: all are on the loopback.
    :param say: writes a line into the campaign's log.
    :param broken: promises that were found broken, in words.
    :param held: roles that a fault has stopped, and that must not be started by others.
    :param may_end: roles that may end by themselves, with a pattern for the last line of their logs.
    :param late: calls made by faults that took longer than a board may take.
    """

    board: Board
    abilities: Abilities
    network: Network | None
    say: Callable[[str], None]
    broken: list[str] = attrs.Factory(list)
    late: list[Late] = attrs.Factory(list)
    held: set[str] = attrs.Factory(set)
    may_end: dict[str, "re.Pattern[str]"] = attrs.Factory(dict)

    def orders(self, server: RoleProcess) -> Path:
        """The file that tells a server's disk how to misbehave."""
        return self.board.folder / f"{server.name}.orders"

    def filler(self, server: RoleProcess) -> Path:
        """The file that fills a server's disk, if that is its own file system."""
        return self.board.data(server) / "filler"


def copy_directory(source: Path, target: Path) -> None:
    """Copy a server's directory, without what fills its disk."""
    shutil.copytree(source, target, ignore=shutil.ignore_patterns("filler", "lost+found", SOCKET))


class Fault:
    """Something that is broken for a while.

    The storm calls :meth:`begin`, then :meth:`end` when the time is up, then :meth:`over` until it returns True.  No other
    fault breaks the claimed roles meanwhile.

    :param scene: the board, and all that faults need.
    :param rng: for random choices.
    :param claims: the roles that :meth:`pick` has chosen.
    """

    kind: ClassVar[str]
    """Its name on the command line."""

    seconds: ClassVar[tuple[float, float]] = (0.5, 4.0)
    """The shortest and the longest duration."""

    alone: ClassVar[bool] = False
    """Whether no other fault may be active at the same time."""

    servers_min: ClassVar[int] = 3
    """The smallest board for it: with 3 servers, one may be broken.  1 if the fault breaks no server, or all."""

    etcd: ClassVar[bool | None] = None
    """Whether it is for boards whose log is in etcd, or for the others; None: for all."""

    weight: ClassVar[int] = 2
    """How often it comes, relative to other faults."""

    excuses: bool = False
    """Whether clients may see errors because of it."""

    delays: ClassVar[bool] = False
    """Whether answers may come later than promised because of it: the broker does not run, or links are slow."""

    def __init__(self, scene: Scene, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        self.scene = scene
        self.rng = rng
        self.claims = claims
        self.detail = ""
        """Further information for the log."""

    @classmethod
    def obstacle(cls, conditions: Conditions) -> str | None:
        """Why it cannot happen here, or None."""
        if cls.etcd not in {None, conditions.etcd}:
            return "it takes --log etcd" if cls.etcd else "with --log etcd, one server is enough"
        return None if conditions.servers >= cls.servers_min else "it takes three servers"

    @classmethod
    def pick(
        cls, scene: Scene, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        """Choose the roles to break; None: not now.

        :param free: the roles that are whole.
        :param budget: how many further servers may be broken.
        """
        servers = servers_of(scene, free)
        return (rng.choice(servers),) if budget and servers else None

    def begin(self) -> None:
        """Break it."""

    def end(self) -> None:
        """Repair it, except for what the board has to do by itself."""

    def over(self) -> bool:
        """Whether all is well again."""
        return all(role.get("/readyz")[0] == READY for role in self.claims)

    def __str__(self) -> str:
        names = " ".join(role.name for role in self.claims if role.name != self.kind)
        return " ".join(word for word in (self.kind, names, self.detail) if word)


def servers_of(scene: Scene, free: list[RoleProcess]) -> list[RoleProcess]:
    """The servers among some roles.  The leader is listed twice, so that it is chosen more often."""
    leader = scene.board.leader()
    servers = [role for role in free if role in scene.board.servers]
    return servers if leader is None or leader not in servers else [*servers, leader]
