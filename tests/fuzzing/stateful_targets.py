"""Stateful fuzz targets: the board's state machine, the broker, the reference, a reader and a snapshot receiver.

A fuzzer input is split into steps (:func:`split_steps`). Where a target has several actions, a step's first
byte selects one and the rest is its payload. Limits are checked after each step. The invariants are one reply
to each request, increasing sequence numbers, and equal state on two replicas.
"""

from hashlib import sha256
from random import Random
from typing import Any

import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.board.state_machine import StateMachine, UnknownCommandError
from bulletin.core.broker import Dispatcher, QueueLimits
from bulletin.core.client.caller import FinishedCall, Unreachable
from bulletin.core.client.reader import BUFFERED_POSTS_MAX, Delivered, Event, Reader, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.errors import Refusal
from bulletin.core.log.interface import position_of
from bulletin.core.operations import replies
from bulletin.core.operations.replies import PublishedPage
from bulletin.core.reference.coordinator import Coordinator
from bulletin.core.reference.registration import NAMES_MAX, ReferenceRecord
from bulletin.core.store.snapshots import SnapshotAssembler, SnapshotChunk
from bulletin.core.wire import broker as broker_wire, reference as reference_wire
from bulletin.core.wire.reference import ProbeAnswer
from tests.core.board.command_builders import MemoryTables

STEPS_MAX = 64
TIME_STEPS_SECONDS = (0.0, 0.05, 0.7, 5.0, 70.0)
START_SECONDS = 1000.0


class InvariantError(AssertionError):
    """A target violated one of its invariants."""


def require(condition: object, message: str) -> None:
    """Raise :class:`InvariantError` unless the condition holds."""
    if not condition:
        raise InvariantError(message)


def split_steps(data: bytes) -> list[bytes]:
    """Split an input into steps, each prefixed with a two-byte length.

    The last step may be truncated, and empty steps are skipped.
    """
    steps: list[bytes] = []
    while data and len(steps) < STEPS_MAX:
        end = 2 + int.from_bytes(data[:2], "big")
        if data[2:end]:
            steps.append(data[2:end])
        data = data[end:]
    return steps


def join_steps(steps: list[bytes]) -> bytes:
    """Encode steps as one input; the inverse of :func:`split_steps`."""
    return b"".join(len(step).to_bytes(2, "big") + step for step in steps)


@attrs.define
class _FakeClock:
    """A clock that steps can advance."""

    seconds: float = START_SECONDS

    @property
    def now(self) -> Instant:
        return Instant(self.seconds, 1.7e9 + self.seconds)

    def advance(self, step: bytes) -> None:
        self.seconds += TIME_STEPS_SECONDS[sum(step) % len(TIME_STEPS_SECONDS)]


# The board.

WINDOW, USERS_MAX, CHANNELS_MAX = 4, 3, 2


def board(data: bytes) -> None:
    """Check that two replicas agree on outcomes and digests, though one is reloaded before each command."""
    live = StateMachine.empty(USERS_MAX, CHANNELS_MAX, WINDOW)
    tables = MemoryTables(USERS_MAX, CHANNELS_MAX, WINDOW)
    for index, step in enumerate(split_steps(data), 1):
        reloaded = StateMachine(tables.restored(), WINDOW)
        outcome = _apply(live, index, step)
        # Compare reprs, because a timestamp may be NaN, which is not equal to itself.
        require(
            repr(_apply(reloaded, index, step)) == repr(outcome), f"two boards differ at {index}: {outcome}"
        )
        if outcome is None:
            return
        live.finish_entry(index)
        reloaded.finish_entry(index)
        tables.write(live.write_batch([outcome]))
        require(
            live.applied_state() == reloaded.applied_state(), f"two boards have different digests at {index}"
        )


def _apply(machine: StateMachine, index: int, payload: bytes) -> Any:
    """Apply a command and return its outcome, or None if the payload is invalid and the board would halt."""
    try:
        return machine.apply(position_of(index, 1), 1, payload)
    except UnknownCommandError:
        return None


# The broker.

REQUESTS, SIZE = 8, 64 * 1024


def dispatcher(data: bytes) -> None:
    """Check that the broker replies exactly once to each client message, whatever the servers send."""
    time = _FakeClock()
    disconnected: set[bytes] = set()
    answers: list[bytes] = []

    def send_to_server(identity: bytes, frame: bytes) -> bool:
        broker_wire.TO_SERVER.decode(frame)
        return identity not in disconnected

    bounds = QueueLimits(REQUESTS, SIZE)
    machine = Dispatcher(b"prefix--", time.now, send_to_server, lambda _, body: answers.append(body), bounds)
    request_count = 0
    for step in split_steps(data):
        match step[0] % 7:
            case 0:
                machine.receive_from_client((step[1:2], b""), [step[2:]], time.now)
                request_count += 1
            case 1:
                machine.receive_from_client((step[1:2], b""), [step[2:]] * (len(step) % 4), time.now)
                request_count += 1
            case 2:
                machine.receive_from_server(step[1:2], step[2:], time.now)
            case 3:
                time.advance(step[1:])
                machine.tick(time.now)
            case 4:
                disconnected.add(step[1:2])
            case 5:
                disconnected.clear()
            case 6:
                machine.drain(time.now)
        machine.turn_ended()
        require(len(machine.pending) <= REQUESTS, f"{len(machine.pending)} requests are pending")
    for _ in range(200):
        time.seconds += 0.05
        machine.tick(time.now)
        machine.turn_ended()
    require(
        len(answers) == request_count,
        f"{request_count} messages of clients were answered {len(answers)} times",
    )


# The reference.


def coordinator(data: bytes) -> None:
    """Check that the reference replies to every request, and that its stored record can be read back."""
    time = _FakeClock()
    machine = Coordinator(ReferenceRecord(), LamportClock(), Random(1), time.now)
    request_count = reply_count = 0
    for step in split_steps(data):
        match step[0] % 3:
            case 0:
                machine.receive((step[1:2],), [step[2:]], time.now)
                request_count += not isinstance(reference_wire.read_request(step[2:]).body, ProbeAnswer)
            case 1:
                machine.receive((step[1:2],), [step[2:]] * (len(step) % 4), time.now)
                request_count += len(step) % 4 != 1 or not isinstance(
                    reference_wire.read_request(step[2:]).body, ProbeAnswer
                )
            case 2:
                time.advance(step[1:])
                machine.tick(time.now)
        if len(step) % 5:  # otherwise several requests arrive in one turn
            reply_count += _drain_replies(machine, time.now)
    reply_count += _drain_replies(machine, time.now)
    status = machine.status()
    require(status.names <= NAMES_MAX, f"{status.names} names")
    require(reply_count == request_count, f"{request_count} requests were answered {reply_count} times")


def _drain_replies(machine: Coordinator, now: Instant) -> int:
    ready = machine.ready(now)
    record = ready.record
    require(
        record is None or ReferenceRecord.decode(record.encode()) == record,
        "a record that does not come back",
    )
    replies = [reference_wire.decode_reply(frame).body for _, frame in ready.replies]
    return sum(type(body).__name__ not in {"Probe", "Adjustment"} for body in replies)


# A reader.

FOLLOWED = (Stream(StreamKind.CHANNEL, "geral"), Stream(StreamKind.INBOX, "bia"))


class _FakeCaller:
    """A caller that holds each page request until a step answers it."""

    closed = False

    def __init__(self) -> None:
        self.clock = LamportClock()
        self.pending: dict[Stream, Any] = {}

    def call(self, request: Any, then: Any) -> None:
        query = request.query
        self.pending[Stream(query.kind, query.stream)] = then


def reader(data: bytes) -> None:
    """Check that a reader delivers posts in increasing order and buffers a bounded number, in any schedule."""
    time = _FakeClock()
    caller = _FakeCaller()
    last: dict[Stream, int] = {}

    def on_event(event: Event) -> None:
        if isinstance(event, WasReset):
            last.pop(event.stream, None)
        elif isinstance(event, Delivered):
            require(event.post.seq > last.get(event.stream, 0), f"{event} after {last}")
            last[event.stream] = event.post.seq

    machine = Reader(caller, lambda: time.now, on_event)
    machine.follow(FOLLOWED[0], since=0)
    machine.follow(FOLLOWED[1], last=3)
    for step in split_steps(data):
        stream = FOLLOWED[step[0] & 1]
        match step[0] >> 1 & 3:
            case 0 | 1:
                end = 2 + (step[1] if len(step) > 1 else 0)
                machine.receive(step[2:end], step[end:])
            case 2 if stream in caller.pending:
                caller.pending.pop(stream)(FinishedCall(_outcome(step[1:])))
            case 3:
                time.advance(step[1:])
                machine.tick()
        for progress in machine.streams.values():
            require(len(progress.buffered) <= BUFFERED_POSTS_MAX, "too many posts wait")


def _outcome(body: bytes) -> PublishedPage | Refusal | Unreachable:
    try:
        result = replies.read(body).result
    except Refusal as refusal:
        return refusal
    return result if isinstance(result, PublishedPage | Refusal) else Unreachable()


# Snapshot transfer.


def incoming(data: bytes) -> None:
    """Check that a snapshot from an untrusted sender completes only with the declared size and hash."""
    written = bytearray()

    def write(part: bytes, offset: int) -> None:
        written[offset:] = part

    machine = SnapshotAssembler(write)
    for packed in split_steps(data):
        chunk = SnapshotChunk.decode(packed)
        wanted = machine.accept(chunk)
        require(wanted is None or wanted <= len(written), "a gap")
        if wanted is None:
            assert chunk is not None
            require(len(written) == chunk.size and sha256(written).digest() == chunk.hash, "another copy")
