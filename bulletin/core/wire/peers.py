"""The messages between servers.  One frame has all messages of one turn for one server.

A message is a tuple of its kind, and the fields in :data:`KINDS`.
"""

from typing import Any, Final

import msgpack

from bulletin.core.board.outcome import HASH_BYTES
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.log.membership import ID_BYTES
from bulletin.core.value import value

NUMBER_MAX: Final = 2**63 - 1

Message = tuple[Any, ...]

KINDS: Final[dict[str, tuple[type, ...]]] = {
    # The log.  The first field is the sender's term.
    "canvass": (int, int, int),  # Pre-vote request: the sender's last entry, and its term
    "support": (int,),  # Pre-vote granted
    "candidate": (int, int, int),  # Vote request: the sender's last entry, and its term
    "vote": (int,),  # Vote granted
    "append": (int, int, int, int, int, int, list),
    # The entry before the new ones, its term; the last committed one; the receiver's last acknowledged one; the last one that no server
    # needs; the new entries, as records
    "appended": (int, int),  # The sender's disk has the leader's log up to this entry
    "refused": (int, int),  # The sender lacks the entry before. The last entry that may match
    "far": (
        int,
        int,
        int,
    ),  # The entry after which the leader's log begins, and its term. Lacking it takes a snapshot
    "lead": (int,),  # The receiver shall become the leader
    "outdated": (int,),  # The receiver's term is outdated
    "question": (int, int),  # Up to which entry must a read that begins now see? A number for the answer
    "confirm": (int, int),  # Does the receiver still follow this leader? A number for the answer
    "confirmed": (int, int),  # It does. The number
    "answer": (int, int, int),  # The question's number, and the last committed entry
    # Requests for the leader: each the broker's id, the attempt, milliseconds left, and the client's bytes
    "requests": (list,),
    # Replies to them, if the leader does not hear the broker: each the broker's id, the attempt, the result, and the bytes for the client
    "replies": (list,),
    # Snapshots: the offset of the piece that is wanted, and an entry that the snapshot must contain; a piece
    "copy": (int, int),
    "piece": (bytes,),
    # Administrators' questions about the servers, and their requests, for the leader: a number, and the question or the answer
    "asked": (int, bytes),
    "ordered": (int, bytes),
    "told": (int, bytes),
}

_REQUEST: Final = [bytes, int, int, bytes]


@value
class Frame:
    """All messages of a turn from one server to another.

    :param unfit: whether another server than the sender should lead.
    :param entry: an entry at which all servers compare their data, or 0.
    :param digest: of the sender's data at that entry.
    """

    cluster: bytes
    sender: bytes
    receiver: bytes
    clock: int
    unfit: bool
    entry: int
    digest: bytes
    messages: list[Message]


def encode(frame: Frame) -> bytes:
    packed: bytes = msgpack.packb(
        (
            frame.cluster,
            frame.sender,
            frame.receiver,
            frame.clock,
            frame.unfit,
            frame.entry,
            frame.digest,
            frame.messages,
        )
    )
    return packed


def decode(data: bytes) -> Frame:
    """A frame from its bytes.

    :raises ValueError: the bytes are no valid frame.
    """
    try:
        fields = msgpack.unpackb(data, max_map_len=0, max_ext_len=0)
        cluster, sender, receiver, clock, unfit, entry, digest, messages = fields
        has_types = [*map(type, fields)] == [bytes, bytes, bytes, int, bool, int, bytes, list]
        has_sizes = [*map(len, (cluster, sender, receiver))] == [ID_BYTES] * 3
        is_valid = has_types and has_sizes and len(digest) in {0, HASH_BYTES}
        if not (is_valid and 0 <= clock <= CLOCK_MAX and 0 <= entry <= NUMBER_MAX):
            raise ValueError("wrong fields")
        for message in messages:
            _check(*message)
    except (TypeError, KeyError, msgpack.UnpackException) as error:
        raise ValueError(f"no frame: {error}") from error
    return Frame(cluster, sender, receiver, clock, unfit, entry, digest, messages)


def _check(kind: str, *fields: Any) -> None:
    types = KINDS[kind]
    if tuple(map(type, fields)) != types:
        raise ValueError(f"wrong fields in {kind}")
    for field in fields:
        if type(field) is int and not 0 <= field <= NUMBER_MAX:
            raise ValueError(f"wrong number in {kind}")
    if types[-1] is list:
        for item in fields[-1]:
            if type(item) is not bytes if kind == "append" else [*map(type, item)] != _REQUEST:
                raise ValueError(f"wrong list in {kind}")
