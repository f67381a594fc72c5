"""The messages between servers. One frame carries all messages of one turn for one peer.

A message is a tuple of its kind and the fields listed in :data:`KINDS`.
"""

from typing import Any, Final

import msgpack

from bulletin.core.board.hash_chain import HASH_BYTES
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.log.membership import ID_BYTES
from bulletin.core.value import value

NUMBER_MAX: Final = 2**63 - 1

Message = tuple[Any, ...]

KINDS: Final[dict[str, tuple[type, ...]]] = {
    # Raft. The first field is always the sender's term.
    "canvass": (int, int, int),  # Pre-vote request: the index and term of the sender's last entry
    "support": (int,),  # Pre-vote granted
    "candidate": (int, int, int),  # Vote request: the index and term of the sender's last entry
    "vote": (int,),  # Vote granted
    "append": (int, int, int, int, int, int, list),
    # AppendEntries: the index and term of the preceding entry; the commit index; the receiver's last
    # acknowledged index; the last index that no server needs any more; the new entries, as records
    "appended": (int, int),  # The sender has the leader's log on disk up to this index
    "refused": (int, int),  # The sender lacks the preceding entry: the last index that may match
    # The index and term after which the leader's log starts. A receiver without that entry needs a snapshot
    "far": (int, int, int),
    "lead": (int,),  # Leadership transfer to the receiver
    "outdated": (int,),  # The receiver's term is outdated
    "question": (int, int),  # ReadIndex request: a request number
    "confirm": (int, int),  # Leadership check for reads: a round number
    "confirmed": (int, int),  # The sender still follows this leader: the round number
    "answer": (int, int, int),  # ReadIndex reply: the request number, and the commit index
    # Requests forwarded to the leader, each with the broker's id, the attempt, the milliseconds left and the
    # client's body
    "requests": (list,),
    # Their replies, if the leader cannot reach the broker, each with the broker's id, the attempt, the result
    # and the body
    "replies": (list,),
    # Snapshot transfer: a request (the offset of the next chunk, and an index that the snapshot must cover),
    # and a chunk
    "copy": (int, int),
    "piece": (bytes,),
    # Administration: a membership query or change for the leader, and its answer, each with a request number
    "asked": (int, bytes),
    "ordered": (int, bytes),
    "told": (int, bytes),
}

_REQUEST: Final = [bytes, int, int, bytes]


@value
class Frame:
    """All messages of one turn from one server to another.

    :param should_step_down: whether the sender should not be the leader.
    :param entry: the index at which all servers compare their digests, or 0.
    :param digest: the sender's digest at that index.
    """

    cluster: bytes
    sender: bytes
    receiver: bytes
    clock: int
    should_step_down: bool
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
            frame.should_step_down,
            frame.entry,
            frame.digest,
            frame.messages,
        )
    )
    return packed


def decode(data: bytes) -> Frame:
    """Decode a frame.

    :raises ValueError: the bytes are not a valid frame.
    """
    try:
        fields = msgpack.unpackb(data, max_map_len=0, max_ext_len=0)
        cluster, sender, receiver, clock, should_step_down, entry, digest, messages = fields
        has_types = [*map(type, fields)] == [bytes, bytes, bytes, int, bool, int, bytes, list]
        has_sizes = [*map(len, (cluster, sender, receiver))] == [ID_BYTES] * 3
        is_valid = has_types and has_sizes and len(digest) in {0, HASH_BYTES}
        if not (is_valid and 0 <= clock <= CLOCK_MAX and 0 <= entry <= NUMBER_MAX):
            raise ValueError("wrong fields")
        for message in messages:
            _check(*message)
    except (TypeError, KeyError, msgpack.UnpackException) as error:
        raise ValueError(f"no frame: {error}") from error
    return Frame(cluster, sender, receiver, clock, should_step_down, entry, digest, messages)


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
