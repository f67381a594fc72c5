"""The exchange in which a client asks a broker for the addresses of the board's machines.

The broker answers by itself, so this works without a quorum and under every access policy. It recognizes the
request by its exact bytes, because it does not decode requests.
"""

from typing import Annotated, Final

from bulletin.core.board.text.validation import Text
from bulletin.core.codec import pack, unpack
from bulletin.core.limits import ENDPOINT_BYTES_MAX, KIB, MEMBERS_MAX, NAME_BYTES_MAX
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, from_fields, list_of, of_type, to_fields

MACHINES_REQUEST: Final = pack({"service": "machines"})

_REPLY_PREFIX: Final = b"\x82" + pack("service") + pack("machines") + pack("data")
"""The start of a map of two entries, up to the value of the second."""

_ENDPOINT: Final = Text(ENDPOINT_BYTES_MAX)


@value
class MachineList:
    """The brokers of a board. The endpoints are empty unless the board has several machines.

    :param board: a random id that tells this board from others, or empty if the broker doesn't know its board yet.
    :param own: the endpoint of the broker that answers.
    :param brokers: the endpoints of all brokers, including that one.
    :param is_leaderless: whether that broker has had no leader for longer than an election takes.
    """

    board: Annotated[str, Field("board", Text(NAME_BYTES_MAX), "")] = ""
    own: Annotated[str, Field("broker", _ENDPOINT, "", always=True)] = ""
    brokers: Annotated[
        tuple[str, ...], Field("brokers", list_of(_ENDPOINT, MEMBERS_MAX), (), always=True)
    ] = ()
    is_leaderless: Annotated[bool, Field("leaderless", FLAG, False)] = False


def write_machines(machines: MachineList) -> bytes:
    return _REPLY_PREFIX + pack(to_fields(machines))


def read_machines[AnyList: MachineList](body: bytes, cls: type[AnyList]) -> AnyList | None:
    """Decode a broker's list of machines, or return None if the body is some other reply.

    :raises Refusal: the list is invalid.
    """
    if not body.startswith(_REPLY_PREFIX):
        return None
    fields = unpack(body[len(_REPLY_PREFIX) :], bytes_max=64 * KIB, nesting_max=2, items_max=KIB)
    return from_fields(cls, of_type(dict, fields, "data"))
