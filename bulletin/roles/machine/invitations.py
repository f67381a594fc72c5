"""One-time secrets, and the exchange in which a new machine trades one for the board's keys.

A secret is the board's public key followed by a random token. The new machine uses the key as the server key
of a CURVE connection, which authenticates the inviting machine and encrypts the exchange. It then sends the
token, which authenticates itself. The inviting machine stores only the token's hash.

A token is bound to the first machine id that presents it. That machine may present it again, so an interrupted
join can be repeated.
"""

import base64
import json
import re
from enum import StrEnum
from hashlib import sha256
from pathlib import Path
from secrets import token_bytes
from typing import Annotated, Any, Final, Self

import attrs

from bulletin.core.board.text.validation import Text
from bulletin.core.errors import N_, Refusal
from bulletin.core.levels import NEWEST_LEVEL, SERVED_LEVEL
from bulletin.core.limits import KIB, NAME_BYTES_MAX
from bulletin.core.wire.fields import (
    Field,
    Integer,
    MessageCodec,
    Octets,
    OneOf,
    Real,
    from_fields,
    object_list_field,
    of_type,
    string,
    to_fields,
)
from bulletin.i18n import UserError
from bulletin.roles.machine.topology import (
    BASE_PORT_MAX,
    MACHINES_MAX,
    RECORDS_MAX,
    Machine,
    Topology,
    check_host,
    decode_json,
)
from bulletin.roles.machine.topology_file import (
    load_shared_options,
    load_topology,
    locked,
    read_if_present,
    save_topology,
    write_private,
)
from bulletin.runtime.errors import UsageError
from bulletin.runtime.version import version
from bulletin.transport.curve import CurveKeys, key_from_bytes, key_to_bytes

INVITATIONS_FILE: Final = "invitations.json"

INVITATIONS_MAX: Final = 100
"""Only this many of the latest invitations are kept. Older secrets count as wrong."""

TOKEN_BYTES: Final = 18
"""With the key's 32 bytes, this makes 80 characters of Base32, which need no padding."""

REQUEST_BYTES_MAX: Final = KIB

_LEVELS: Final = " (levels "


@attrs.frozen
class Secret:
    """The value of ``--secret``.

    :param board_key: the board's public key, in Z85.
    """

    board_key: bytes
    token: bytes = attrs.field(repr=False)

    @property
    def digest(self) -> str:
        """The token's hash, under which its invitation is stored."""
        return sha256(self.token).hexdigest()

    def encode(self) -> str:
        return base64.b32encode(key_to_bytes(self.board_key) + self.token).decode().lower()

    @classmethod
    def parse(cls, text: str) -> Self:
        """Parse a secret, ignoring case, and the blanks and line breaks that copying may have added."""
        letters = re.sub(r"[\s\ufeff]", "", text).upper()
        if not re.fullmatch("[A-Z2-7]{80}", letters):  # do not echo the text: it may be nearly right
            raise UsageError("this is not a whole secret; copy all 80 characters that 'add-machine' printed")
        raw = base64.b32decode(letters)
        return cls(key_from_bytes(raw[:-TOKEN_BYTES]), raw[-TOKEN_BYTES:])


@attrs.frozen
class JoinRequest:
    """A new machine's request to join, with the address at which the others will reach it.

    :param version: see :func:`version_with_levels`.
    """

    token: Annotated[bytes, Field("token", Octets(TOKEN_BYTES, TOKEN_BYTES))] = attrs.field(repr=False)
    machine: Annotated[str, Field("machine", Text(NAME_BYTES_MAX))] = attrs.field()
    host: Annotated[str, Field("host", check_host)] = attrs.field()
    base_port: Annotated[int, Field("base_port", Integer(1, BASE_PORT_MAX))] = attrs.field()
    version: Annotated[str, Field("version", string)] = attrs.field()

    def supports(self, level: int) -> bool:
        return str(level) in re.findall("[0-9]+", self.version.partition(_LEVELS)[2])


def version_with_levels() -> str:
    """Describe this program for a join, with the levels at which it serves a board."""
    return f"{version()}{_LEVELS}{', '.join(map(str, range(SERVED_LEVEL, NEWEST_LEVEL + 1)))})"


@attrs.frozen
class Admitted:
    """Everything that a new machine needs: its copy of the topology, the shared options and the secret key."""

    topology: Annotated[
        Topology,
        Field("roster", lambda raw, field: Topology.decode(of_type(bytes, raw, field)), pack=Topology.encode),
    ]
    options: Annotated[dict[str, Any], Field("options", lambda raw, field: of_type(dict, raw, field))]
    secret_key: Annotated[bytes, Field("secret_key", Octets(40, 40))] = attrs.field(repr=False)


class Rejection(StrEnum):
    """The reasons why a machine may not join."""

    WRONG = "wrong"
    USED = "used"
    EXPIRED = "expired"
    VERSION = "other version"
    FULL = "full"
    SAME_ADDRESS = "same address"
    FAILED = "failed"


@attrs.frozen
class Rejected:
    """The reply to a machine that may not join.

    :param version: the inviting machine's version, if that is the reason.
    """

    reason: Annotated[Rejection, Field("reason", OneOf(Rejection))]
    version: Annotated[str, Field("version", string, "")] = ""


JOIN_REQUESTS: Final = MessageCodec[JoinRequest]({"join": JoinRequest}, bytes_max=REQUEST_BYTES_MAX)
JOIN_REPLIES: Final = MessageCodec[Admitted | Rejected]({"admitted": Admitted, "rejected": Rejected})


@attrs.frozen
class _Invitation:
    """A stored invitation. ``number`` is that of the new server, or 0 if storage format 11 reserved none."""

    digest: Annotated[str, Field("digest", string)]
    expires: Annotated[float, Field("expires", Real(0.0, 1e12))]
    used_by: Annotated[str, Field("used_by", string, "")] = ""
    number: Annotated[int, Field("number", Integer(0, 2**31), 0)] = 0


@attrs.frozen
class _Invitations:
    invitations: Annotated[
        tuple[_Invitation, ...], object_list_field("invitations", _Invitation, INVITATIONS_MAX)
    ]


def invite(directory: Path, board_key: bytes, number: int, expires: float) -> Secret:
    """Store a new invitation, and return its secret.

    :param number: the number that the log has reserved for the new machine's server.
    :param expires: when the secret expires, in seconds since the epoch.
    """
    secret = Secret(board_key, token_bytes(TOKEN_BYTES))
    with locked(directory):
        _store(directory, _Invitation(secret.digest, expires, number=number))
    return secret


def was_issued_here(directory: Path, secret: Secret) -> bool:
    return secret.digest in _load(directory)


def admit(directory: Path, request: JoinRequest, keys: CurveKeys, now: float) -> Admitted | Rejected:
    """Redeem an invitation, and add the new machine to the topology.

    :raises UserError: a file cannot be read or written.
    """
    with locked(directory):
        topology, invitation = (
            load_topology(directory),
            _load(directory).get(sha256(request.token).hexdigest()),
        )
        if topology is None or invitation is None:
            return Rejected(Rejection.WRONG)
        number = invitation.number
        # A machine that joined over the loopback interface is on the inviting machine's host.
        host = topology.own.host if request.host == "127.0.0.1" else request.host
        machine = Machine(
            request.machine, number, host, request.base_port, (number,), invitation=invitation.digest
        )
        replaced = (each.id for each in topology.machines if each.address == machine.address)
        machine = attrs.evolve(machine, replaces=tuple(id_ for id_ in replaced if id_ != machine.id))
        if (reason := _reason_to_reject(topology, invitation, machine, now)) is not None:
            return Rejected(reason)
        if not request.supports(NEWEST_LEVEL):  # the board has that level, or may reach it at any moment
            return Rejected(Rejection.VERSION, version_with_levels())
        _store(directory, attrs.evolve(invitation, used_by=machine.id))
        if all(each.id != machine.id for each in topology.records):  # unless the join is repeated
            topology = topology.with_machine(machine)
        save_topology(directory, topology)
    assert keys.secret is not None
    return Admitted(attrs.evolve(topology, own_id=machine.id), load_shared_options(directory), keys.secret)


def _reason_to_reject(
    topology: Topology, invitation: _Invitation, new: Machine, now: float
) -> Rejection | None:
    is_known = any(machine.id == new.id for machine in topology.records)
    is_full = len(topology.machines) >= MACHINES_MAX or len(topology.records) >= RECORDS_MAX
    for applies, reason in (
        (invitation.used_by not in {"", new.id} or new.id in topology.removed, Rejection.USED),
        (now >= invitation.expires or not invitation.number, Rejection.EXPIRED),
        (new.address == topology.own.address, Rejection.SAME_ADDRESS),
        (is_full and not is_known, Rejection.FULL),
    ):
        if applies:
            return reason
    return None


def _load(directory: Path) -> dict[str, _Invitation]:
    path = directory / INVITATIONS_FILE
    if (data := read_if_present(path)) is None:
        return {}
    try:
        stored = from_fields(_Invitations, decode_json(data))
    except Refusal:
        raise UserError(N_("{file} cannot be read. Delete it, and try again."), file=path) from None
    return {invitation.digest: invitation for invitation in stored.invitations}


def _store(directory: Path, invitation: _Invitation) -> None:
    latest = tuple((_load(directory) | {invitation.digest: invitation}).values())[-INVITATIONS_MAX:]
    write_private(directory / INVITATIONS_FILE, json.dumps(to_fields(_Invitations(latest))).encode())
