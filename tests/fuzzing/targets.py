"""The table of fuzz targets: each decoder, the exceptions it may raise, and its round-trip properties.

For any bytes, a target must return a value or raise a documented exception. Encoding the value and decoding
it again must give an equal value. Canonical formats, such as those in the log, must reproduce the same bytes.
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
from bulletin.cli.chat import conversation_commands  # noqa: F401 - registers the commands
from bulletin.cli.chat.line_parser import parse_line
from bulletin.cli.chat.local_state import LocalState
from bulletin.cli.chat.slash_commands import COMMANDS  # importing this module registers the commands
from bulletin.core import codec
from bulletin.core.board import commands
from bulletin.core.board.model import StreamKind
from bulletin.core.errors import Refusal
from bulletin.core.limits import (
    FRAME_BYTES_MAX,
    ITEMS_MAX,
    MIB,
    NESTING_MAX,
    PUBLICATION_BYTES_MAX,
    REQUEST_BYTES_MAX,
)
from bulletin.core.log.membership import BootstrapDocument
from bulletin.core.operations import replies, request_codec
from bulletin.core.raft.write_ahead_log import LogDamaged, WriteAheadLog
from bulletin.core.reference.registration import RECORD_BYTES_MAX, ReferenceRecord
from bulletin.core.store import records
from bulletin.core.store.errors import StoreError
from bulletin.core.store.snapshots import SnapshotChunk
from bulletin.core.wire import peers, publications, reference, refusals, timestamps
from bulletin.core.wire.broker import TO_BROKER
from bulletin.core.wire.envelope import Envelope, decode_envelope
from bulletin.core.wire.publications import Election, Heads, Published
from bulletin.i18n import Language, UserError
from bulletin.roles import (
    bot as bot_command,
    broker as broker_command,
    proxy as proxy_command,
    reference as reference_command,
    server as server_command,
    supervisor as board_command,
)
from bulletin.roles.supervisor.layout import LAYOUT_FILE, load_layout, save_layout
from bulletin.runtime.errors import UsageError
from bulletin.storage.disk.directory_lock import DirectoryLock
from bulletin.storage.reference_state import FILE_NAME, ReferenceStore
from bulletin.transport.endpoints import EndpointError, parse_endpoint, parse_endpoints, parse_host_port
from tests.equipment.simulation.disk import SimulatedFiles
from tests.fuzzing import stateful_targets
from tests.fuzzing.stateful_targets import InvariantError


@attrs.frozen
class Target:
    """A decoder under test.

    :param decode: converts bytes to a value.
    :param refuses: the documented exceptions for invalid input.
    :param encode: the inverse of ``decode``, or None if there is none.
    :param canonical: whether each value has exactly one encoding.
    :param bytes_max: the size above which input is refused; None if the decoder never refuses, or if the size
        is limited elsewhere.
    """

    name: str
    decode: Callable[[bytes], Any]
    refuses: tuple[type[Exception], ...] = ()
    encode: Callable[[Any], bytes | None] | None = None
    canonical: bool = False
    bytes_max: int | None = None

    def feed(self, data: bytes) -> bool:
        """Decode the bytes, check the round trip, and return whether they were accepted.

        :raises Exception: any undocumented exception, which means that the decoder has a bug.
        """
        try:
            value = self.decode(data)
        except self.refuses:
            return False
        encoded = None if self.encode is None else self.encode(value)
        if encoded is None:
            return True
        if self.canonical and encoded != data:
            raise InvariantError(f"{data!r} is taken, and written as {encoded!r}")
        if repr(self.decode(encoded)) != repr(value):  # compare reprs, because NaN is not equal to itself
            raise InvariantError(f"{value!r} comes back as {self.decode(encoded)!r}")
        return True


# The codec and the client protocol.

assert COMMANDS, "lines are read with the commands that there are"

BOUNDS = {"bytes_max": REQUEST_BYTES_MAX, "nesting_max": NESTING_MAX, "items_max": ITEMS_MAX}


def _encode_msgpack(value: Any) -> bytes:
    return codec.pack(value)


def _encode_json(value: Any) -> bytes | None:
    """Encode a value, or return None for NaN and lone surrogates, which are read but never written."""
    try:
        return codec.pack_json(value)
    except ValueError:
        return None


def _request(body: bytes) -> Any:
    incoming = request_codec.read(body)
    return incoming.header, incoming.request


def _encode_request(decoded: tuple[Any, Any]) -> bytes | None:
    heading, request = decoded
    if isinstance(request, Refusal):
        return None
    if heading.name != request_codec.operation_of(request).name_in(heading.dialect):
        return None  # an alias, which our own client does not use
    return request_codec.write(
        request, clock=1, timestamp=1.5, id=heading.id, dialect=heading.dialect, encoding=heading.encoding
    )


def _reply(body: bytes) -> Any:
    received = replies.read(body)
    return received.header, received.result


def _encode_reply(decoded: tuple[Any, Any]) -> bytes:
    heading, result = decoded
    write = refusals.refuse if isinstance(result, Refusal) else replies.write
    return write(heading, result, 1, 1.5)


def _publication(data: bytes) -> Any:
    """Decode a publication from one byte with the topic's length, the topic, and the body."""
    end = 1 + data[0] if data else 0
    return publications.read(data[1:end], data[end:])


def publication_frames(topic: bytes, body: bytes) -> bytes:
    """Encode the two frames of a publication as one fuzzer input."""
    return bytes([len(topic)]) + topic + body


def _encode_publication(publication: publications.Publication) -> bytes | None:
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
    return decode_envelope(body)


def _timestamp(data: bytes) -> float | None:
    seconds = timestamps.parse_timestamp(_as_text(data))
    if seconds is not None:
        datetime.fromtimestamp(seconds, UTC)  # must not raise: clients do this to display it
    return seconds


# Messages between roles.


def _encode_reference(message: Any) -> bytes | None:
    return None if isinstance(message.body, Refusal) else reference.encode(message)


# The log and files on disk.


def _snapshot_chunk(data: bytes) -> SnapshotChunk:
    chunk = SnapshotChunk.decode(data)
    if chunk is None:
        raise ValueError("no piece")
    return chunk


def _with_checksum(table: str, key: int | str, decode: Callable[[bytes], Any]) -> Callable[[bytes], Any]:
    """Wrap a row decoder to prepend a valid checksum, which a fuzzer would never guess."""

    def decode_row(data: bytes) -> Any:
        checksum = zlib.crc32(data, records._seed(table, key))
        return decode(checksum.to_bytes(4, "big") + data)

    return decode_row


def _file_decoder(name: str, read: Callable[[Path], Any]) -> Callable[[bytes], Any]:
    """Return a decoder that writes its input to a file and calls ``read`` on the folder."""

    def decode(data: bytes) -> Any:
        with tempfile.TemporaryDirectory(prefix="bulletin-fuzz-") as folder:
            (Path(folder) / name).write_bytes(data)
            return read(Path(folder))

    return decode


def _file_encoder(name: str, write: Callable[[Path, Any], object]) -> Callable[[Any], bytes | None]:
    """Return an encoder that calls ``write`` and returns the file's content, or None if there is no file."""

    def encode(value: Any) -> bytes | None:
        with tempfile.TemporaryDirectory(prefix="bulletin-fuzz-") as folder:
            write(Path(folder), value)
            path = Path(folder) / name
            return path.read_bytes() if path.exists() else None

    return encode


def _state(folder: Path) -> LocalState:
    return LocalState(folder, "k")


def _ranks(folder: Path) -> ReferenceRecord:
    store = ReferenceStore(folder)
    try:
        return store.open()
    finally:
        store.close()


def _write_ranks(folder: Path, record: ReferenceRecord) -> None:
    store = ReferenceStore(folder)
    store.open()
    store.write(record)
    store.close()


# User input.


def _as_text(data: bytes) -> str:
    return data.decode("utf-8", "surrogateescape")


def _endpoints(data: bytes) -> Any:
    text = _as_text(data)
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


def _command_line(data: bytes) -> Any:
    """Parse a command line without creating or locking anything.

    The first byte selects the command, and the rest are its NUL-separated arguments.
    """
    words = [_as_text(word) for word in data[1:].split(b"\0")]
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


def _encode_command(command: commands.Command) -> bytes | None:
    """Encode a command, unless its payload is not bytes.

    The decoder does not check that type, because servers only read commands that servers wrote.
    """
    return commands.encode(command) if type(command.payload) is bytes else None


def _raft_log(data: bytes) -> list[bytes]:
    """Return all entries of a log whose only file holds ``data``."""
    files = SimulatedFiles(lambda done: done())
    files.create(1, len(data))
    files.write(1, 0, data)
    raft_log = WriteAheadLog(files)
    return [raft_log.data(index) for index in range(raft_log.first, raft_log.last + 1)]


CHANNEL, INBOX = StreamKind.CHANNEL, StreamKind.INBOX
_DAMAGED = (records.RowDamaged, records.RowUnreadable)

TARGETS = {
    target.name: target
    for target in (
        Target(
            "msgpack", lambda data: codec.unpack(data, **BOUNDS), (Refusal,), _encode_msgpack, bytes_max=MIB
        ),
        Target("msgpack_lenient", lambda data: codec.unpack(data, lenient=True, **BOUNDS), (Refusal,)),
        Target(
            "json", lambda data: codec.unpack_json(data, **BOUNDS), (Refusal,), _encode_json, bytes_max=MIB
        ),
        Target("json_lenient", lambda data: codec.unpack_json(data, lenient=True, **BOUNDS), (Refusal,)),
        Target("envelope", _envelope, (Refusal,), bytes_max=REQUEST_BYTES_MAX),
        Target("moment", _timestamp),
        Target("request", _request, (), _encode_request),
        Target("reply", _reply, (Refusal,), _encode_reply, bytes_max=FRAME_BYTES_MAX),
        Target(
            "publication",
            _publication,
            (Refusal,),
            _encode_publication,
            bytes_max=PUBLICATION_BYTES_MAX + 256,
        ),
        Target("broker", TO_BROKER.decode, (Refusal,), TO_BROKER.encode, bytes_max=FRAME_BYTES_MAX),
        Target("peers", peers.decode, (ValueError,), peers.encode, bytes_max=FRAME_BYTES_MAX),
        Target("reference_request", reference.read_request, (), _encode_reference),
        Target(
            "reference_reply",
            reference.decode_reply,
            (Refusal,),
            _encode_reference,
            bytes_max=reference.REPLY_BYTES_MAX,
        ),
        Target("command", commands.decode, (ValueError,), _encode_command),
        Target("journal", _raft_log, (LogDamaged,)),
        Target(
            "founding",
            BootstrapDocument.decode,
            (ValueError,),
            BootstrapDocument.encode,
            True,
            FRAME_BYTES_MAX,
        ),
        Target(
            "ranks_record",
            ReferenceRecord.decode,
            (ValueError,),
            ReferenceRecord.encode,
            True,
            RECORD_BYTES_MAX,
        ),
        Target(
            "ranks_file",
            _file_decoder(FILE_NAME, _ranks),
            (StoreError,),
            _file_encoder(FILE_NAME, _write_ranks),
        ),
        Target(
            "layout_file",
            _file_decoder(LAYOUT_FILE, load_layout),
            (UsageError,),
            _file_encoder(LAYOUT_FILE, save_layout),
        ),
        Target(
            "outbox_file",
            _file_decoder("outbox-k-old.json", lambda folder: _state(folder).adopt_outboxes("n")[0]),
            (),
            _file_encoder("outbox-k-s.json", lambda folder, lines: _state(folder).save_outbox("s", lines)),
        ),
        Target(
            "seen_file",
            _file_decoder("seen-k.json", lambda folder: _state(folder).load_read_state()),
            (),
            _file_encoder("seen-k.json", lambda folder, value: _state(folder).save_read_state(value)),
        ),
        Target("piece", _snapshot_chunk, (ValueError,), SnapshotChunk.encode, bytes_max=FRAME_BYTES_MAX),
        Target(
            "marks_row",
            _with_checksum("state", "board", records.decode_applied_state),
            _DAMAGED,
            lambda applied_state: records.encode_applied_state(applied_state)[4:],
        ),
        Target(
            "post_row",
            _with_checksum(
                "posts",
                records.post_key(1, 2),
                lambda body: records.decode_post(CHANNEL, "geral", records.post_key(1, 2), body),
            ),
            _DAMAGED,
        ),
        Target("head_row", _with_checksum("heads", 1, lambda body: records.decode_head(1, body)), _DAMAGED),
        Target(
            "operations_row",
            _with_checksum("operations", 1, lambda body: records.decode_operations(1, body)),
            _DAMAGED,
        ),
        Target(
            "sessions_row",
            _with_checksum("sessions", "@k", lambda body: records.decode_sessions("@k", body)),
            _DAMAGED,
        ),
        Target("founding_row", _with_checksum("state", "founding", records.decode_bootstrap), _DAMAGED),
        Target("line", lambda data: parse_line(_as_text(data), Language()), (UserError,)),
        Target("command_line", _command_line, (usage.UsageError,)),
        Target("endpoints", _endpoints, (EndpointError,), lambda found: ",".join(found).encode()),
        Target("board", stateful_targets.board),
        Target("dispatcher", stateful_targets.dispatcher),
        Target("coordinator", stateful_targets.coordinator),
        Target("reader", stateful_targets.reader),
        Target("incoming", stateful_targets.incoming),
    )
}
