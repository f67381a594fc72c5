"""Clients that race each other to create, list and look up users and channels."""

from sys import intern
from typing import Final

import attrs

from bulletin.core.board.model import StreamKind
from tests.equipment.linearizability.names import Listing, Observation, Registration
from tests.equipment.torture.raw_client import RawClient, Reply
from tests.equipment.torture.recording import Recording
from tests.equipment.torture.workload_client import WorkloadClient

NAMES_MAX: Final = 500
"""The test clients cycle through this many user names, and as many channel names, when creating them."""

LOOKUP_DISTANCE: Final = 8
"""How far a looked-up name may be from the next name to be created.

Test names are numbered, and this is the maximum difference between the two numbers.
"""

FULL_LISTING_SHARE: Final = 0.1
"""The fraction of user or channel list requests that start at the beginning, not after a given name."""


@attrs.frozen
class NameOperations:
    """The protocol's operations and fields for either users or channels.

    :param kind: whether these are users or channels.
    :param register: the operation that creates a name.
    :param field: the field that holds the name.
    :param listing: the operation that lists the names.
    :param missing: the error code for a name that does not exist.
    :param prefix: the prefix of the names that registrars create.
    """

    kind: StreamKind
    register: str
    field: str
    listing: str
    missing: str
    prefix: str


USERS: Final = NameOperations(
    StreamKind.INBOX, "login", "user", "listar usuarios", "usuario_inexistente", "u"
)
CHANNELS: Final = NameOperations(
    StreamKind.CHANNEL, "cadastrar canal", "canal", "listar canais", "canal_inexistente", "c"
)


class Registrar(WorkloadClient):
    """A client that creates and looks up names. All registrars use the same names, so that they conflict.

    :param timeout: the seconds to wait for a reply.
    """

    def __init__(self, record: Recording, caller: RawClient, name: str, *, timeout: float) -> None:
        super().__init__(record, caller, name)
        self._timeout = timeout
        self._next = {USERS: 0, CHANNELS: 0}

    def step(self) -> None:
        operations = self.rng.choice((USERS, CHANNELS))
        self.rng.choice((self.register, self.list, self.look_up))(operations)
        self.record.stop.wait(self.rng.expovariate(4.0))

    def register(self, operations: NameOperations) -> None:
        """Register the next name."""
        name = f"{operations.prefix}{self._next[operations] % NAMES_MAX}"
        self._next[operations] += 1
        result = self.call(f"register {name}", operations.register, {operations.field: name}, self._timeout)
        calls = self.record.names[operations.kind].registrations
        if result.answer is not None:
            calls.append(registration(name, result.invoked, result.returned, result.answer))
        elif not self.record_failure(result).definite:
            calls.append(Registration(name, result.invoked))

    def list(self, operations: NameOperations) -> None:
        """Request a page of user or channel names, and record the reply.

        The page starts at the beginning, or after a name that was created recently or is about to be.
        """
        after = None if self.rng.random() < FULL_LISTING_SHARE else self._nearby_name(operations)
        fields = {} if after is None else {"desde": after}
        result = self.call(f"list after {after}", operations.listing, fields, self._timeout)
        if result.answer is None:
            self.record_failure(result)
        else:
            names = tuple(map(intern, result.answer["lista"]))
            listing = Listing(names, result.invoked, result.returned, after, result.answer["mais"])
            self.record.names[operations.kind].listings.append(listing)

    def look_up(self, operations: NameOperations) -> None:
        """Check whether a name exists."""
        name = self._nearby_name(operations)
        result = self.call(
            f"look for {name}", "listar historico", {operations.field: name, "limite": 1}, self._timeout
        )
        there = result.answer is not None
        if there or (result.reply is not None and result.reply["erro"] == operations.missing):
            sight = Observation(name, result.invoked, result.returned, there)
            self.record.names[operations.kind].sights.append(sight)
        else:
            self.record_failure(result)

    def _nearby_name(self, operations: NameOperations) -> str:
        at = self._next[operations] + self.rng.randint(-LOOKUP_DISTANCE, LOOKUP_DISTANCE)
        return f"{operations.prefix}{max(0, at) % NAMES_MAX}"


def registration(name: str, invoked: float, returned: float, answer: Reply) -> Registration:
    """Record a successful login or channel creation, including whether the name already existed."""
    return Registration(name, invoked, returned, answer["existente"])
