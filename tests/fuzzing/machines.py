"""What is fed with many inputs, one after the other: the value machines behind the ports, and the state machine.

An input of a fuzzer is cut into pieces (:func:`pieces_of`); a piece's first byte says what happens, the rest is what comes.
After each of them the bounds are looked at, and at the end what each machine owes: one answer to each request, one rising
sequence of posts, the same state on two boards.
"""

from hashlib import sha256
from random import Random
from typing import Any

import attrs

from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.state_machine import Board, CannotApply
from bulletin.core.broker import Bounds, Dispatcher
from bulletin.core.client.caller import Finished, Unreachable
from bulletin.core.client.reader import WAITING_MAX, Delivered, Event, Reader, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.errors import Refusal
from bulletin.core.log.interface import position_of
from bulletin.core.reference.coordinator import Coordinator
from bulletin.core.reference.registration import NAMES_MAX, Record
from bulletin.core.store.snapshots import Incoming, Piece
from bulletin.core.wire import broker as broker_wire, reference as reference_wire, replies
from bulletin.core.wire.reference import ProbeAnswer
from bulletin.core.wire.replies import PublishedPage
from tests.core.board.scripts import Tables

PIECES_MAX = 64
SECONDS = (0.0, 0.05, 0.7, 5.0, 70.0)
START = 1000.0


class BrokenError(AssertionError):
    """What came out is not what was promised."""


def owed(holds: object, what: str) -> None:
    """Raise :class:`BrokenError` unless it holds."""
    if not holds:
        raise BrokenError(what)


def pieces_of(data: bytes) -> list[bytes]:
    """Inputs in one: before each its length in two bytes; the last may be cut, and empty ones count for nothing."""
    pieces: list[bytes] = []
    while data and len(pieces) < PIECES_MAX:
        end = 2 + int.from_bytes(data[:2], "big")
        if data[2:end]:
            pieces.append(data[2:end])
        data = data[end:]
    return pieces


def join(pieces: list[bytes]) -> bytes:
    """The input that stands for several."""
    return b"".join(len(piece).to_bytes(2, "big") + piece for piece in pieces)


@attrs.define
class _Time:
    """The time, which a piece may let pass."""

    seconds: float = START

    @property
    def now(self) -> Instant:
        return Instant(self.seconds, 1.7e9 + self.seconds)

    def pass_by(self, piece: bytes) -> None:
        self.seconds += SECONDS[sum(piece) % len(SECONDS)]


# The board.

WINDOW, USERS_MAX, CHANNELS_MAX = 4, 3, 2


def board(data: bytes) -> None:
    """Two boards, one of them made anew from its rows before each command: the same outcomes, the same digests."""
    one = Board.empty(USERS_MAX, CHANNELS_MAX, WINDOW)
    tables = Tables(USERS_MAX, CHANNELS_MAX, WINDOW)
    for index, piece in enumerate(pieces_of(data), 1):
        two = Board(tables.restored(), WINDOW)
        outcome = _applied(one, index, piece)
        # By their texts, since a time may be NaN, which equals nothing.
        owed(repr(_applied(two, index, piece)) == repr(outcome), f"two boards differ at {index}: {outcome}")
        if outcome is None:
            return
        one.applied_entry(index)
        two.applied_entry(index)
        tables.write(one.applied([outcome]))
        owed(one.marks() == two.marks(), f"two boards have different digests at {index}")


def _applied(machine: Board, index: int, payload: bytes) -> Any:
    """What came of it; None: it is no operation, and the board stands still."""
    try:
        return machine.apply(position_of(index, 1), 1, payload)
    except CannotApply:
        return None


# The broker.

REQUESTS, SIZE = 8, 64 * 1024


def dispatcher(data: bytes) -> None:
    """A broker: every message of a client's is answered once, whatever servers say."""
    time = _Time()
    gone: set[bytes] = set()
    answers: list[bytes] = []

    def sent(identity: bytes, frame: bytes) -> bool:
        broker_wire.TO_SERVER.decode(frame)
        return identity not in gone

    bounds = Bounds(REQUESTS, SIZE)
    machine = Dispatcher(b"prefix--", time.now, sent, lambda _, body: answers.append(body), bounds)
    asked = 0
    for piece in pieces_of(data):
        match piece[0] % 7:
            case 0:
                machine.client((piece[1:2], b""), [piece[2:]], time.now)
                asked += 1
            case 1:
                machine.client((piece[1:2], b""), [piece[2:]] * (len(piece) % 4), time.now)
                asked += 1
            case 2:
                machine.server(piece[1:2], piece[2:], time.now)
            case 3:
                time.pass_by(piece[1:])
                machine.tick(time.now)
            case 4:
                gone.add(piece[1:2])
            case 5:
                gone.clear()
            case 6:
                machine.drain(time.now)
        machine.turn_ended()
        owed(len(machine.pending) <= REQUESTS, f"{len(machine.pending)} requests are pending")
    for _ in range(200):
        time.seconds += 0.05
        machine.tick(time.now)
        machine.turn_ended()
    owed(len(answers) == asked, f"{asked} messages of clients were answered {len(answers)} times")


# The reference.


def coordinator(data: bytes) -> None:
    """A reference: every request is answered, and a restart reads what was stored."""
    time = _Time()
    machine = Coordinator(Record(), LamportClock(), Random(1), time.now)
    asked = answered = 0
    for piece in pieces_of(data):
        match piece[0] % 3:
            case 0:
                machine.receive((piece[1:2],), [piece[2:]], time.now)
                asked += not isinstance(reference_wire.read_request(piece[2:]).body, ProbeAnswer)
            case 1:
                machine.receive((piece[1:2],), [piece[2:]] * (len(piece) % 4), time.now)
                asked += len(piece) % 4 != 1 or not isinstance(
                    reference_wire.read_request(piece[2:]).body, ProbeAnswer
                )
            case 2:
                time.pass_by(piece[1:])
                machine.tick(time.now)
        if len(piece) % 5:  # else several come in one turn
            answered += _drained(machine, time.now)
    answered += _drained(machine, time.now)
    status = machine.status()
    owed(status.names <= NAMES_MAX, f"{status.names} names")
    owed(answered == asked, f"{asked} requests were answered {answered} times")


def _drained(machine: Coordinator, now: Instant) -> int:
    ready = machine.ready(now)
    record = ready.record
    owed(record is None or Record.decode(record.encode()) == record, "a record that does not come back")
    replies = [reference_wire.decode_reply(frame).body for _, frame in ready.replies]
    return sum(type(body).__name__ not in {"Probe", "Adjustment"} for body in replies)


# A reader.

FOLLOWED = (Stream(StreamKind.CHANNEL, "geral"), Stream(StreamKind.INBOX, "bia"))


class _Pages:
    """A caller whose pages come when the data says so."""

    closed = False

    def __init__(self) -> None:
        self.clock = LamportClock()
        self.asked: dict[Stream, Any] = {}

    def call(self, request: Any, then: Any) -> None:
        query = request.query
        self.asked[Stream(query.kind, query.stream)] = then


def reader(data: bytes) -> None:
    """A reader: publications, pages and silence in any order; what goes out rises, and what waits is bounded."""
    time = _Time()
    pages = _Pages()
    last: dict[Stream, int] = {}

    def heard(event: Event) -> None:
        if isinstance(event, WasReset):
            last.pop(event.stream, None)
        elif isinstance(event, Delivered):
            owed(event.post.seq > last.get(event.stream, 0), f"{event} after {last}")
            last[event.stream] = event.post.seq

    machine = Reader(pages, lambda: time.now, heard)
    machine.follow(FOLLOWED[0], since=0)
    machine.follow(FOLLOWED[1], last=3)
    for piece in pieces_of(data):
        stream = FOLLOWED[piece[0] & 1]
        match piece[0] >> 1 & 3:
            case 0 | 1:
                end = 2 + (piece[1] if len(piece) > 1 else 0)
                machine.publication(piece[2:end], piece[end:])
            case 2 if stream in pages.asked:
                pages.asked.pop(stream)(Finished(_outcome(piece[1:])))
            case 3:
                time.pass_by(piece[1:])
                machine.tick()
        for progress in machine.streams.values():
            owed(len(progress.waiting) <= WAITING_MAX, "too many posts wait")


def _outcome(body: bytes) -> PublishedPage | Refusal | Unreachable:
    try:
        result = replies.read(body).result
    except Refusal as refusal:
        return refusal
    return result if isinstance(result, PublishedPage | Refusal) else Unreachable()


# Another server's tables.


def incoming(data: bytes) -> None:
    """A copy from a server that says whatever it likes: what was written is as long as was said, and has the hash that was said."""
    written = bytearray()

    def write(part: bytes, offset: int) -> None:
        written[offset:] = part

    machine = Incoming(write)
    for packed in pieces_of(data):
        piece = Piece.of(packed)
        wanted = machine.take(piece)
        owed(wanted is None or wanted <= len(written), "a gap")
        if wanted is None:
            assert piece is not None
            owed(len(written) == piece.size and sha256(written).digest() == piece.hash, "another copy")
