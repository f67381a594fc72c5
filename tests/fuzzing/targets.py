"""The decoders, what each may refuse with, and what must hold of what comes out of it.

A target is fed any bytes.  What it owes: a value, or one of the documented exceptions.  A value that is encoded again is
decoded to an equal one; of what has one form only, such as what stands in the log, the bytes must be the same.
"""

import contextlib
import io
import os
import tempfile
import zlib
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from unittest.mock import Mock, patch

import attrs
from twisted.python import usage

from bulletin.cli import service as client_command
from bulletin.cli.chat.line_parser import understand
from bulletin.cli.chat.local_state import State
from bulletin.cli.chat.slash_commands import COMMANDS
from bulletin.core import codec
from bulletin.core.board import commands
from bulletin.core.board.outcome import StreamKind
from bulletin.core.errors import Refusal
from bulletin.core.limits import (
    FRAME_BYTES_MAX,
    ITEMS_MAX,
    MIB,
    NESTING_MAX,
    PUBLICATION_BYTES_MAX,
    REQUEST_BYTES_MAX,
)
from bulletin.core.log.membership import FoundingDocument
from bulletin.core.raft.journal import Journal, JournalDamaged
from bulletin.core.reference.registration import RECORD_BYTES_MAX, Record
from bulletin.core.store import records
from bulletin.core.store.interface import StoreError
from bulletin.core.store.snapshots import Piece
from bulletin.core.wire import peers, publications, reference, replies, requests, texts
from bulletin.core.wire.broker import TO_BROKER
from bulletin.core.wire.envelope import Envelope, open_envelope
from bulletin.core.wire.publications import Election, Heads, Published
from bulletin.language import Complaint, Language
from bulletin.roles import (
    bot as bot_command,
    broker as broker_command,
    proxy as proxy_command,
    reference as reference_command,
    server as server_command,
)
from bulletin.roles.supervisor import service as board_command
from bulletin.roles.supervisor.layout import REMEMBERED, recall, remember
from bulletin.runtime.options import Mistake
from bulletin.simulation.disk import SimulatedFiles
from bulletin.storage.directory import DirectoryLock
from bulletin.storage.reference_state import FILE_NAME, RankStore
from bulletin.transport.endpoints import EndpointError, parse_endpoint, parse_endpoints, parse_host_port
from tests.fuzzing import machines
from tests.fuzzing.machines import BrokenError


@attrs.frozen
class Target:
    """One decoder.

    :param decode: from bytes to a value.
    :param refuses: the exceptions that are documented for what is none.
    :param encode: the way back; None where there is none.
    :param one_form: whether each value has one encoding only.
    :param bytes_max: what it takes at most: more is refused; None: it never refuses, or what it takes is bounded elsewhere.
    """

    name: str
    decode: Callable[[bytes], Any]
    refuses: tuple[type[Exception], ...] = ()
    encode: Callable[[Any], bytes | None] | None = None
    one_form: bool = False
    bytes_max: int | None = None

    def feed(self, data: bytes) -> bool:
        """Whether the bytes were a value.

        :raises Exception: any that is not documented: the decoder is broken.
        """
        try:
            value = self.decode(data)
        except self.refuses:
            return False
        again = None if self.encode is None else self.encode(value)
        if again is None:
            return True
        if self.one_form and again != data:
            raise BrokenError(f"{data!r} is taken, and written as {again!r}")
        if repr(self.decode(again)) != repr(value):  # NaN is not equal to itself, and looks it
            raise BrokenError(f"{value!r} comes back as {self.decode(again)!r}")
        return True


# The codec, and what clients say and hear.

assert COMMANDS, "lines are read with the commands that there are"

BOUNDS = {"bytes_max": REQUEST_BYTES_MAX, "nesting_max": NESTING_MAX, "items_max": ITEMS_MAX}


def _pack_again(value: Any) -> bytes:
    return codec.pack(value)


def _json_again(value: Any) -> bytes | None:
    """JSON has no NaN and no lone surrogates, but texts that call themselves JSON do."""
    try:
        return codec.pack_json(value)
    except ValueError:
        return None


def _request(body: bytes) -> Any:
    incoming = requests.read(body)
    return incoming.heading, incoming.request


def _request_again(read: tuple[Any, Any]) -> bytes | None:
    heading, request = read
    if isinstance(request, Refusal):
        return None
    if heading.name != requests.operation_of(request).name_in(heading.dialect):
        return None  # an alias, which our own client does not use
    return requests.write(
        request, clock=1, timestamp=1.5, id=heading.id, dialect=heading.dialect, encoding=heading.encoding
    )


def _reply(body: bytes) -> Any:
    received = replies.read(body)
    return received.heading, received.result


def _reply_again(read: tuple[Any, Any]) -> bytes:
    heading, result = read
    write = replies.refuse if isinstance(result, Refusal) else replies.write
    return write(heading, result, 1, 1.5)


def _publication(data: bytes) -> Any:
    """A byte for the topic's length, the topic, the body."""
    end = 1 + data[0] if data else 0
    return publications.read(data[1:end], data[end:])


def publication_frames(topic: bytes, body: bytes) -> bytes:
    """The input that stands for the two frames of a publication."""
    return bytes([len(topic)]) + topic + body


def _publication_again(publication: publications.Publication) -> bytes | None:
    match publication:
        case Published():
            return publication_frames(*publications.write_post(publication))
        case Heads(heads, clock, timestamp):
            chunks = list(publications.write_heads(heads, clock, timestamp))
            return publication_frames(*chunks[0]) if len(chunks) == 1 else None
        case Election(coordinator, clock, timestamp):
            return publication_frames(
                *publications.write(publications.Election(coordinator, clock, timestamp))
            )


def _envelope(body: bytes) -> Envelope:
    return open_envelope(body)


def _moment(data: bytes) -> float | None:
    seconds = texts.seconds_of(_typed(data))
    if seconds is not None:
        datetime.fromtimestamp(seconds, UTC)  # whoever shows it does that
    return seconds


# Between the roles.


def _reference_again(message: Any) -> bytes | None:
    return None if isinstance(message.body, Refusal) else reference.encode(message)


# What stands in the log and on the disks.


def _piece(data: bytes) -> Piece:
    piece = Piece.of(data)
    if piece is None:
        raise ValueError("no piece")
    return piece


def _sealed(table: str, key: int | str, decode: Callable[[bytes], Any]) -> Callable[[bytes], Any]:
    """A row's decoder behind its checksum, which no fuzzer gets through by itself."""

    def behind(data: bytes) -> Any:
        checksum = zlib.crc32(data, records._seed(table, key))
        return decode(checksum.to_bytes(4, "big") + data)

    return behind


def _file_of(name: str, read: Callable[[Path], Any]) -> Callable[[bytes], Any]:
    """A reader of a file, fed with what stands in it."""

    def decode(data: bytes) -> Any:
        with tempfile.TemporaryDirectory(prefix="bulletin-fuzz-") as folder:
            (Path(folder) / name).write_bytes(data)
            return read(Path(folder))

    return decode


def _written(name: str, write: Callable[[Path, Any], object]) -> Callable[[Any], bytes | None]:
    """What is in a file after something was written to it; None: there is none."""

    def encode(value: Any) -> bytes | None:
        with tempfile.TemporaryDirectory(prefix="bulletin-fuzz-") as folder:
            write(Path(folder), value)
            path = Path(folder) / name
            return path.read_bytes() if path.exists() else None

    return encode


def _state(folder: Path) -> State:
    return State(folder, "k")


def _ranks(folder: Path) -> Record:
    store = RankStore(folder)
    try:
        return store.open()
    finally:
        store.close()


def _write_ranks(folder: Path, record: Record) -> None:
    store = RankStore(folder)
    store.open()
    store.write(record)
    store.close()


# What a person types.


def _typed(data: bytes) -> str:
    return data.decode("utf-8", "surrogateescape")


def _endpoints(data: bytes) -> Any:
    text = _typed(data)
    for listen in (False, True):
        for parse in (parse_endpoint, parse_host_port):
            try:
                parse(text, listen=listen)
            except EndpointError as error:
                str(error)
    return parse_endpoints(text, listen=True)


_COMMANDS = (
    board_command,
    broker_command,
    proxy_command,
    reference_command,
    server_command,
    client_command,
    bot_command,
)


def _words(data: bytes) -> Any:
    """A command line: a byte that says which command, then its words, with zeros between them.  Nothing is made or locked."""
    words = [_typed(word) for word in data[1:].split(b"\0")]
    if not data or any(word.startswith("--data-p") for word in words):
        raise usage.UsageError("no command, or one that looks for a directory of its own")
    options = _COMMANDS[data[0] % len(_COMMANDS)].Options()
    with (
        patch.multiple(DirectoryLock, acquire=Mock(), release=Mock()),
        patch.object(Path, "mkdir"),
        patch.dict(os.environ),
        contextlib.redirect_stdout(io.StringIO()),
        contextlib.redirect_stderr(io.StringIO()),
    ):
        try:
            options.parseOptions(words if len(data) > 1 else [])
        except SystemExit as end:  # --help and --version
            if end.code not in {0, None}:
                raise usage.UsageError(str(end.code)) from None


def _command_again(command: commands.Command) -> bytes | None:
    """Servers read only what they have written.  So a detail of another type is taken."""
    return commands.encode(command) if type(command.detail) is bytes else None


def _journal(data: bytes) -> list[bytes]:
    """All entries of a log's only file."""
    files = SimulatedFiles(lambda done: done())
    files.create(1, len(data))
    files.write(1, 0, data)
    journal = Journal(files)
    return [journal.data(index) for index in range(journal.first, journal.last + 1)]


CHANNEL, INBOX = StreamKind.CHANNEL, StreamKind.INBOX
_DAMAGED = (records.Damaged,)

TARGETS = {
    target.name: target
    for target in (
        Target("msgpack", lambda data: codec.unpack(data, **BOUNDS), (Refusal,), _pack_again, bytes_max=MIB),
        Target("msgpack_lenient", lambda data: codec.unpack(data, lenient=True, **BOUNDS), (Refusal,)),
        Target(
            "json", lambda data: codec.unpack_json(data, **BOUNDS), (Refusal,), _json_again, bytes_max=MIB
        ),
        Target("json_lenient", lambda data: codec.unpack_json(data, lenient=True, **BOUNDS), (Refusal,)),
        Target("envelope", _envelope, (Refusal,), bytes_max=REQUEST_BYTES_MAX),
        Target("moment", _moment),
        Target("request", _request, (), _request_again),
        Target("reply", _reply, (Refusal,), _reply_again, bytes_max=FRAME_BYTES_MAX),
        Target(
            "publication", _publication, (Refusal,), _publication_again, bytes_max=PUBLICATION_BYTES_MAX + 256
        ),
        Target("broker", TO_BROKER.decode, (Refusal,), TO_BROKER.encode, bytes_max=FRAME_BYTES_MAX),
        Target("peers", peers.decode, (ValueError,), peers.encode, bytes_max=FRAME_BYTES_MAX),
        Target("reference_request", reference.read_request, (), _reference_again),
        Target(
            "reference_reply",
            reference.decode_reply,
            (Refusal,),
            _reference_again,
            bytes_max=reference.REPLY_BYTES_MAX,
        ),
        Target("command", commands.decode, (ValueError,), _command_again),
        Target("journal", _journal, (JournalDamaged,)),
        Target(
            "founding", FoundingDocument.decode, (ValueError,), FoundingDocument.encode, True, FRAME_BYTES_MAX
        ),
        Target("ranks_record", Record.decode, (ValueError,), Record.encode, True, RECORD_BYTES_MAX),
        Target("ranks_file", _file_of(FILE_NAME, _ranks), (StoreError,), _written(FILE_NAME, _write_ranks)),
        Target("layout_file", _file_of(REMEMBERED, recall), (Mistake,), _written(REMEMBERED, remember)),
        Target(
            "outbox_file",
            _file_of("outbox-k-old.json", lambda folder: _state(folder).take_over("n")[0]),
            (),
            _written("outbox-k-s.json", lambda folder, lines: _state(folder).keep("s", lines)),
        ),
        Target(
            "seen_file",
            _file_of("seen-k.json", lambda folder: _state(folder).seen()),
            (),
            _written("seen-k.json", lambda folder, value: _state(folder).remember(value)),
        ),
        Target("piece", _piece, (ValueError,), Piece.encode, bytes_max=FRAME_BYTES_MAX),
        Target(
            "marks_row",
            _sealed("state", "board", records.decode_marks),
            _DAMAGED,
            lambda marks: records.encode_marks(marks)[4:],
        ),
        Target(
            "post_row",
            _sealed(
                "posts",
                records.post_key(1, 2),
                lambda body: records.decode_post(CHANNEL, "geral", records.post_key(1, 2), body),
            ),
            _DAMAGED,
        ),
        Target("head_row", _sealed("heads", 1, lambda body: records.decode_head(1, body)), _DAMAGED),
        Target(
            "operations_row",
            _sealed("operations", 1, lambda body: records.decode_operations(1, body)),
            _DAMAGED,
        ),
        Target(
            "sessions_row",
            _sealed("sessions", "@k", lambda body: records.decode_sessions("@k", body)),
            _DAMAGED,
        ),
        Target("founding_row", _sealed("state", "founding", records.decode_founding), _DAMAGED),
        Target("line", lambda data: understand(_typed(data), Language()), (Complaint,)),
        Target("command_line", _words, (usage.UsageError,)),
        Target("endpoints", _endpoints, (EndpointError,), lambda found: ",".join(found).encode()),
        Target("board", machines.board),
        Target("dispatcher", machines.dispatcher),
        Target("coordinator", machines.coordinator),
        Target("reader", machines.reader),
        Target("incoming", machines.incoming),
    )
}
