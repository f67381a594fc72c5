"""The topology: the machines of a board, with their addresses and servers.

Copies of the topology converge in whatever order they are merged. Only a machine itself changes its record, and
raises the record's version when it does. The set of removed machines only grows.

Server numbers, votes and pins are decided in the log. A machine is listed as removed only after the log has taken
its votes. Gossip spreads that, because the log no longer reaches such a machine.
"""

import json
from collections.abc import Iterable
from enum import IntEnum, StrEnum
from typing import Annotated, Any, Final, Self

import attrs

from bulletin.core.board.text.validation import Text
from bulletin.core.codec import unpack_json
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import MIB, NAME_BYTES_MAX
from bulletin.core.log.membership import ID_BYTES
from bulletin.core.server.cluster.placement import MachineLayout
from bulletin.core.wire.fields import (
    Field,
    Integer,
    Octets,
    OneOf,
    from_fields,
    list_of,
    object_list_field,
    of_type,
    string,
    to_fields,
)
from bulletin.transport.endpoints import TCP, WEB_PORT_OFFSET, EndpointError, parse_host_port

DEFAULT_BASE_PORT: Final = 5555

MACHINES_MAX: Final = 15
"""A board has at most this many machines at a time."""

RECORDS_MAX: Final = 1000
"""The topology holds at most this many records, including those of removed machines."""

_NAME: Final = Text(NAME_BYTES_MAX)
_NUMBER: Final = Integer(1, 2**31)


class Port(IntEnum):
    """The offsets of a machine's ports from its base port."""

    CLIENTS = 0
    SERVERS = 1
    PUBLISHERS = 2
    SUBSCRIBERS = 3
    WEB = WEB_PORT_OFFSET
    REFERENCE = 5
    FIRST_SERVER = 6
    JOINING = 101
    GOSSIP = 102


BASE_PORT_MAX: Final = 65_535 - 103
"""The highest base port that leaves room for the encrypted ports."""


class Stage(StrEnum):
    """Whether a new machine has caught up, and has got its vote if one is due."""

    JOINING = "joining"
    MOVING = "moving"
    """Storage format 11 recorded this step of joining."""
    SETTLED = "settled"


def server_name(number: int) -> str:
    return f"server{number}"


def check_host(raw: object, field: str) -> str:
    """Validate a host name or an IP address in a message."""
    try:
        return parse_host_port(f"{string(raw, field)}:1", listen=False)[0]
    except EndpointError:
        raise Refusal(Code.INVALID_FIELD, field) from None


def _names(raw: object, field: str) -> frozenset[str]:
    return frozenset(list_of(_NAME)(raw, field))


def decode_json(data: bytes) -> dict[str, Any]:
    """Decode a JSON object within the limits of the agents' files and messages.

    :raises Refusal: the bytes are not such an object.
    """
    return of_type(dict, unpack_json(data, bytes_max=MIB, nesting_max=6, items_max=64 * RECORDS_MAX), "")


@attrs.frozen
class Machine:
    """One machine of a board.

    :param id: a random id, which the machine chose when it joined.
    :param number: the number of its first server. Machines that were invited later have higher numbers.
    :param servers: the numbers of the servers that it runs.
    :param retired: the numbers of the servers that it has stopped, because their votes went to other machines.
    :param replaces: the ids of the machines that were listed at its address when it joined.
    :param invitation: the hash of the secret with which it joined, if that is known.
    :param donors: the other machines' servers that it made retire, which only storage format 11 recorded.
    """

    id: Annotated[str, Field("id", _NAME)]
    number: Annotated[int, Field("number", _NUMBER)]
    host: Annotated[str, Field("host", check_host)]
    base_port: Annotated[int, Field("base_port", Integer(1, BASE_PORT_MAX))]
    servers: Annotated[tuple[int, ...], Field("servers", list_of(_NUMBER))]
    stage: Annotated[Stage, Field("stage", OneOf(Stage))] = Stage.JOINING
    version: Annotated[int, Field("version", _NUMBER)] = 1
    retired: Annotated[tuple[int, ...], Field("retired", list_of(_NUMBER), ())] = ()
    replaces: Annotated[tuple[str, ...], Field("replaces", list_of(_NAME), ())] = ()
    invitation: Annotated[str, Field("invitation", _NAME, "")] = ""
    donors: Annotated[tuple[str, ...], Field("donors", list_of(_NAME), ())] = ()

    @property
    def address(self) -> str:
        """The machine's address as people type it: the host, and the base port unless that is the default."""
        return self.host if self.base_port == DEFAULT_BASE_PORT else f"{self.host}:{self.base_port}"

    @property
    def server_names(self) -> tuple[str, ...]:
        return tuple(map(server_name, self.servers))

    def endpoint(self, port: Port) -> str:
        return f"{TCP}{self.host}:{self.base_port + port}"


@attrs.frozen
class Topology:
    """One machine's copy of the topology.

    :param board: a random id that tells this board from others.
    :param own_id: the id of the machine that holds this copy.
    :param records: all machines that have ever joined, oldest first.
    :param removed: the ids of the machines that were removed.
    :param pinned: the pins of storage format 11. Later ones are in the log.
    :param cluster: the cluster id of the board's servers, or empty if a topology of format 11 hasn't learned it yet.
    """

    board: Annotated[str, Field("board", _NAME)]
    own_id: Annotated[str, Field("own", _NAME)]
    records: Annotated[tuple[Machine, ...], object_list_field("machines", Machine, RECORDS_MAX)]
    removed: Annotated[frozenset[str], Field("removed", _names, pack=sorted)] = frozenset()
    pinned: Annotated[frozenset[str], Field("pinned", _names, pack=sorted)] = frozenset()
    cluster: Annotated[bytes, Field("cluster", Octets(ID_BYTES, ID_BYTES), b"", pack=bytes.hex)] = b""

    @property
    def own(self) -> Machine:
        return next(machine for machine in self.records if machine.id == self.own_id)

    @property
    def machines(self) -> tuple[Machine, ...]:
        """The machines that have not been removed, oldest first."""
        return tuple(machine for machine in self.records if machine.id not in self.removed)

    @property
    def peers(self) -> tuple[Machine, ...]:
        """The other machines to connect to, oldest first. Of several with one address, only the newest counts."""
        newest = {machine.address: machine for machine in (*self.machines, self.own)}
        return tuple(each for each in self.machines if newest[each.address] is each and each is not self.own)

    @property
    def is_oldest(self) -> bool:
        """Whether this machine joined before all its peers."""
        return all(self.own.number < each.number for each in self.peers)

    @property
    def retired_servers(self) -> frozenset[str]:
        """The names of the servers that have handed over their vote, or whose machine was removed."""
        donors = {name for each in self.records if each.stage is Stage.SETTLED for name in each.donors}
        return frozenset(donors - self.pinned).union(
            server_name(number)
            for each in self.records
            for number in (*each.retired, *(each.servers if each.id in self.removed else ()))
        )

    @property
    def layout(self) -> MachineLayout:
        """The part of the topology by which the leader places the votes."""
        # A machine that was only listed there, and has moved on, is not replaced.
        taken = {(id_, each.address) for each in self.machines for id_ in each.replaces}
        replaced = self.removed.union(each.id for each in self.records if (each.id, each.address) in taken)
        return MachineLayout(
            tuple(each.server_names for each in self.machines),
            frozenset(name for each in self.records if each.id in replaced for name in each.server_names),
            self.pinned,
        )

    def is_same_board(self, other: Topology) -> bool:
        return other.board == self.board and len({self.cluster, other.cluster} - {b""}) <= 1

    def alone_in(self, board: str, cluster: bytes) -> Self:
        """Return the topology of a rescued machine, which is alone in a new board.

        :param board: an id that no board has had. If the old one came back, so would gossip, with these removals.
        """
        others = frozenset(each.id for each in self.records) - {self.own_id}
        alone = attrs.evolve(self, board=board, removed=others, pinned=frozenset(), cluster=cluster)
        return alone.with_own(stage=Stage.SETTLED)

    def machine_of(self, server: str) -> Machine | None:
        """Return the machine that runs the server with this name."""
        return next((machine for machine in self.machines if server in machine.server_names), None)

    def with_machine(self, machine: Machine) -> Self:
        """Return a copy that has this record, unless it already has the same or a later version."""
        return self.merge(attrs.evolve(self, records=(machine,)))

    def with_own(self, **changes: Any) -> Self:
        """Return a copy with changes to this machine's record."""
        changed = attrs.evolve(self.own, **changes)
        if changed == self.own:
            return self
        return self.with_machine(attrs.evolve(changed, version=changed.version + 1))

    def without(self, machines: Iterable[str]) -> Self:
        """Return a copy in which the machines with these ids are removed."""
        return attrs.evolve(self, removed=self.removed.union(machines))

    def merge(self, other: Topology) -> Self:
        """Return a copy that also has everything that another machine's copy knows."""
        by_version = sorted(
            (*other.records, *self.records), key=lambda machine: (machine.version, machine.host)
        )
        latest = {machine.id: machine for machine in by_version}
        return attrs.evolve(
            self,
            records=tuple(sorted(latest.values(), key=lambda machine: (machine.number, machine.id))),
            removed=self.removed | other.removed,
            pinned=self.pinned | other.pinned,
            cluster=self.cluster or other.cluster,
        )

    def encode(self) -> bytes:
        return json.dumps(to_fields(self), indent=2).encode() + b"\n"

    @classmethod
    def decode(cls, data: bytes) -> Self:
        """Decode and validate a topology.

        :raises Refusal: the bytes are not a valid topology.
        """
        topology = from_fields(cls, decode_json(data))
        if not any(machine.id == topology.own_id and machine.servers for machine in topology.records):
            raise Refusal(Code.INVALID_FIELD, "own")
        return topology
