"""Seed inputs for each target, one of each kind. The fuzzer starts from them, and every test run replays them."""

import hashlib
from collections.abc import Iterable, Iterator
from functools import cache
from pathlib import Path
from typing import Any

from attrs import evolve

from bulletin.core import codec
from bulletin.core.board import commands
from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.dedup import operation_record, pack_operations, pack_sessions
from bulletin.core.board.gates import REVISION
from bulletin.core.board.model import StreamKind
from bulletin.core.board.outcome import Answer
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.rows import AppliedState, OperationRow, SessionsRow
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.log.membership import BootstrapDocument, Member
from bulletin.core.operations import (
    basics as requests,
    channels,
    erasure,
    files as file_requests,
    imports,
    people,
    polls,
    push,
    replies,
    request_codec,
    settings,
    table,
    threads,
    webhooks,
)
from bulletin.core.operations.table import ReadLevel
from bulletin.core.raft.write_ahead_log import WriteAheadLog, pack_record
from bulletin.core.reference.registration import ReferenceRecord
from bulletin.core.store import records
from bulletin.core.store.snapshots import SnapshotChunk
from bulletin.core.wire import broker, peers, publications, reference, refusals
from bulletin.core.wire.envelope import Header
from bulletin.core.wire.publications import Head
from bulletin.storage.reference_state import _MAGIC
from tests.core.board.command_builders import create, login, publish, send
from tests.core.board.sample_commands import PAYLOADS, POST
from tests.core.operations.sample_replies import RESULTS
from tests.core.wire.sample_posts import post, published
from tests.core.wire.sample_reference_messages import COMBINATIONS, REPLIES, REQUESTS, reference_message
from tests.equipment.simulation.disk import SimulatedFiles
from tests.fuzzing.stateful_targets import join_steps
from tests.fuzzing.targets import publication_frames

CORPUS = Path(__file__).parent / "corpus"

CHANNEL, INBOX = StreamKind.CHANNEL, StreamKind.INBOX
VALUE: dict[str, Any] = {"a": [None, True, -1, 2**63, 1.5, "é", [[]], {}], "b": "x" * 40}
DOCUMENT = BootstrapDocument(
    b"c" * 16, (Member(b"1" * 16, "a", "tcp://a:1", 1), Member(b"2" * 16, "b", "ipc:///b", 2))
)
MARKS = AppliedState(7, 9, 3, b"d" * 32)
FILE = "0f" * 16
FINDINGS = commands.Findings(thread=3, thread_authors=["bia"], posts=[["geral", 4]])
OUR_REQUESTS: tuple[table.Write | table.Query, ...] = (
    requests.Login("ana"),
    requests.CreateChannel(user="", channel="geral"),
    requests.CreateChannel("ana", "geral"),
    requests.Publish("ana", "geral", "olá\n"),
    requests.Send("ana", "bia", "oi"),
    requests.ListUsers(ReadLevel.LOCAL, "ana"),
    requests.ListChannels(ReadLevel.LINEARIZABLE),
    requests.History(ReadLevel.LOCAL, PageQuery(CHANNEL, "geral", None, 3, None, 50)),
    requests.History(ReadLevel.LINEARIZABLE, PageQuery(INBOX, "bia", "ana", None, 9, 500)),
    file_requests.Upload("ana", FILE, 3, 1, "b2zD"),
    requests.Publish(
        "ana", "geral", "oi", False, 3, (file_requests.Attachment(FILE, "a.png", "image/png", 2, 1),), "s"
    ),
    file_requests.Download(ReadLevel.LINEARIZABLE, "ana", FILE, 1),
    requests.React("ana", False, "geral", 3, "👍"),
    requests.EditPost("ana", True, "bia", 3, message="", secret="s"),
    settings.SetSetting("ana", "titulo", "geral", value="Geral"),
    file_requests.CancelUpload("ana", FILE),
    webhooks.CreateWebhook("ana", "geral", "alertas", "bib_" + FILE),
    webhooks.ListWebhooks(ReadLevel.LOCAL, "ana", "geral"),
    webhooks.RevokeWebhook("ana", "geral", FILE),
    webhooks.PublishByWebhook("alertas", "geral", "oi"),
    settings.SetSetting("ana", "apelido", which="bia", value="Bia Lima"),
    settings.SetSetting("ana", "avisos", which="geral", value="tudo"),
    imports.ImportUser("dora", FILE, b"\1"),
    imports.ImportChannel(user="", channel="antiga", source=FILE, total=2, topic="Provas", is_private=True),
    imports.ImportPost("dora", "antiga", FILE, 2, "oi", 1, (), (("👍", ("ana",)),)),
    imports.ListImports(ReadLevel.LOCAL, FILE),
    people.ShowAbout(ReadLevel.LOCAL),
    people.ListPeople(ReadLevel.LOCAL, "ana", "bia", "ana"),
    people.CreateLink("ana", LinkKind.RESET, FILE, "bia", 2),
    people.ListLinks(ReadLevel.LOCAL, "ana"),
    people.RevokeLink("ana", FILE),
    people.CheckLink(ReadLevel.LOCAL, FILE),
    people.ResetPassword("bia", FILE, "nova", "celular"),
    people.SetUp("ana", FILE, "segredo", device="", board_name="Turma 5", policy="convite", channel="avisos"),
    channels.PinPost("ana", "geral", 3, removes=True),
    channels.ListPins(ReadLevel.LOCAL, "ana", "geral"),
    channels.ListFiles(ReadLevel.LOCAL, "ana", "geral", 9, 5),
    channels.CountReplies(ReadLevel.LOCAL, "ana", "geral", 1, 9),
    channels.ShowThread(ReadLevel.LOCAL, "ana", "geral", 3, 4, 5),
    channels.ListMentions(ReadLevel.LOCAL, "ana", 9, 5),
    channels.CountUnread(ReadLevel.LOCAL, "ana"),
    channels.CheckMentions(ReadLevel.LOCAL, "ana", "geral", "@bia `@all`"),
    requests.CreateChannel("ana", "duvidas", threads=True),
    settings.SetSetting("ana", "mencao_todos", "geral", value=True),
    people.OpenGroup("ana", ("bia", "caio")),
    people.DeleteRecent("ana", "bia"),
    channels.ListLeftPosts(ReadLevel.LOCAL, "ana"),
    erasure.ListUserData(ReadLevel.LOCAL, "bia", ("lido", "bia", "geral")),
    erasure.ListUserPosts(ReadLevel.LOCAL, "bia", 7),
    erasure.AuditExport(user="", author="bia"),
    erasure.EraseUser(user="", author="bia", posts=(("geral", 1),)),
    polls.CreatePoll("ana", "geral", "Quando?", ("sexta", "sábado"), True, False, 3, "s"),
    polls.CastVote("ana", "geral", 3, (1, 2)),
    threads.ListThreads(ReadLevel.LOCAL, "ana", "geral", True, 9, 5),
    threads.ResolveThread("ana", "geral", 3, removes=True),
    threads.FollowThread("ana", "geral", 3),
    threads.MarkThread("ana", "geral", 3, 4, only_higher=True),
    push.SubscribePush("ana", push.Subscription("https://a.example/b", "k", "a"), "https://c.example", "pt"),
)
OUTBOX = b"""{"id": "k:1", "user": "ana", "channel": "geral", "message": "oi"}
{"id": "k:2", "user": "ana", "receiver": "bia", "message": "a\\nb"}
"""
REFUSALS = (
    Refusal(Code.INVALID_FIELD, "user", Reason.TOO_LONG),
    Refusal(Code.TIMED_OUT),
    Refusal(Code.NO_LEADER, definite=False),
)


@cache
def inputs() -> dict[str, list[bytes]]:
    """Return the seeds of each target, without duplicates."""
    return {name: list(dict.fromkeys(seeds)) for name, seeds in _build_seeds().items()}


def _build_seeds() -> dict[str, Iterable[bytes]]:
    bodies = [*_requests(), b"", b"{", b"\x80", b"\xef\xbb\xbf {}", b'{"service":"users","data":null}']
    answer = Answer("", "", "p", False, 5, 7, 2, b"c" * 32, 9)
    return {
        "msgpack": [codec.pack(VALUE), codec.pack(b"\0" * 20), b"\xd6\xff\0\0\0\1", b"\xdd\xff\xff\xff\xff"],
        "msgpack_lenient": [codec.pack(VALUE), b"\xd6\xff\0\0\0\1", b"\xa2\xff\xfe", b"\xd4\5x"],
        "json": [codec.pack_json(VALUE), b'["\\ud800\\"\\\\", NaN, -Infinity, 1e999]', b"[" * 9],
        "json_lenient": [codec.pack_json(VALUE), b'{"a":"\xff"}'],
        "envelope": bodies,
        "moment": [
            b"2026-01-01T00:00:00Z",
            b"0001-01-01",
            b"9999-12-31T23:59:59.999999+00:00",
            b"20260101T0000-0330",
        ],
        "request": bodies,
        "reply": _replies(),
        "publication": _publications(),
        "broker": map(broker.TO_BROKER.encode, _to_broker()),
        "peers": [
            peers.encode(peers.Frame(b"c" * 16, b"a" * 16, b"b" * 16, 7, False, 2048, b"d" * 32, [message]))
            for message in _peer_messages()
        ],
        "reference_request": [
            reference.encode(reference_message(body, *form)) for body in REQUESTS for form in COMBINATIONS
        ],
        "reference_reply": [
            reference.encode(reference_message(body, *form, name="rank"))
            for body in (*REPLIES, *REFUSALS)
            for form in COMBINATIONS
        ],
        "journal": _raft_logs(),
        "command": [
            commands.encode(POST),
            commands.encode(evolve(POST, revision=REVISION, findings=FINDINGS.pack())),
            *(
                commands.encode(evolve(command, kind=kind, payload=payload.pack()))
                for command, kind, payload in PAYLOADS
            ),
        ],
        "founding": [DOCUMENT.encode()],
        "ranks_record": [ReferenceRecord().encode(), _record().encode()],
        "ranks_file": [_ranks_file(ReferenceRecord()), _ranks_file(_record())],
        "layout_file": [b'{"servers": 3, "base_port": 5555}\n'],
        "outbox_file": [OUTBOX],
        "seen_file": [
            b'{"inbox": 3, "channels": {"geral": 7}, "following": ["geral", "rust"]}',
            b'{"inbox": null, "channels": {}, "following": []}',
        ],
        "piece": [chunk.encode() for chunk in _snapshot_chunks()],
        "marks_row": [_without_checksum(records.encode_applied_state(MARKS))],
        "post_row": [
            _without_checksum(records.encode_post(1, post(seq=2, sent=sent)))
            for sent in (None, 17, 1.5, "2026")
        ],
        "head_row": [_without_checksum(records.encode_head(1, post()))],
        "operations_row": [
            _without_checksum(records.encode_operations(block))
            for block in pack_operations(
                None,
                [OperationRow(n, b"%016d" % n, operation_record(b"c" * 8, answer, None)) for n in (1, 2)],
            )
        ],
        "sessions_row": [
            _without_checksum(records.encode_sessions(SessionsRow("ana", pack_sessions([("a", 7, 9)]))))
        ],
        "founding_row": [_without_checksum(records.encode_bootstrap(DOCUMENT))],
        "line": [
            text.encode()
            for text in ("oi", "/sair", '/msg "ana b" olá', "//", "/entrar geral", "/historico 5", "/x")
        ],
        "endpoints": [
            b"tcp://127.0.0.1:5555",
            b"tcp://*:0,tcp://[::1]:1",
            b"ipc:///run/x",
            b"tcp://host.a:*",
        ],
        "command_line": _command_lines(),
        "board": _histories(),
        "dispatcher": _broker_scenarios(),
        "coordinator": _reference_scenarios(),
        "reader": _reader_scenarios(),
        "incoming": [join_steps([chunk.encode() for chunk in _snapshot_chunks()])],
    }


def _command_lines() -> Iterator[bytes]:
    for number, line in enumerate(
        (
            "--servers 5 --base-port 6555 --data d",
            "--clients tcp://*:5555 --servers tcp://*:5556 --http 127.0.0.1:8080",
            "--publishers tcp://*:5557 --subscribers ipc:///run/x",
            "--listen tcp://*:5560 --data d",
            "--name s1 --listen tcp://*:5561 --data d --expect 3 --reference tcp://a:1,tcp://b:1",
            "--user ana publish geral texto",
            "--rate 5 --users 3",
        )
    ):
        yield bytes([number]) + b"\0".join(word.encode() for word in line.split())
    for line in (
        "history geral --since 3 --limit 5",
        "tail geral",
        "interactive",
        "--json users",
        "--lang pt channels",
        "create",
    ):
        yield b"\5" + b"\0".join(word.encode() for word in line.split())


def _requests() -> Iterator[bytes]:
    for dialect, encoding in COMBINATIONS:
        for request in OUR_REQUESTS:
            yield request_codec.write(
                request, clock=7, timestamp=1.5, id="a:7", dialect=dialect, encoding=encoding
            )


def _replies() -> Iterator[bytes]:
    for dialect, encoding in COMBINATIONS:
        for name in dict.fromkeys(
            operation.name_in(dialect) for operation in table.OPERATIONS_BY_NAME.values()
        ):
            yield replies.write(Header(dialect, encoding, name, "k:1"), RESULTS[name], 9, 1.5)
        for refusal in REFUSALS:
            yield refusals.refuse(Header(dialect, encoding, "error"), refusal, 9, 1.5)


def _publications() -> Iterator[bytes]:
    for kind in (CHANNEL, INBOX):
        for form in ({}, {"flat_only": True}):
            yield publication_frames(*publications.write_post(post(kind, sent="2026-01-01"), **form))
    for frames in publications.write_heads([Head(CHANNEL, "geral", 7), Head(INBOX, "ana", 1)], 9, 1.5):
        yield publication_frames(*frames)
    yield publication_frames(*publications.write(publications.Election("server1", 9, 1.5)))


def _raft_logs() -> list[bytes]:
    """Return log files: an intact one, one with a torn tail, and one padded with zeros."""
    files = SimulatedFiles(lambda done: done())
    raft_log = WriteAheadLog(files)
    raft_log.reset(7, 2)
    for index in range(8, 11):
        raft_log.append(pack_record(index, 3, b"entry"))
    raft_log.save_vote(4, b"a" * 16)
    (number,) = files.numbers()
    content = files.content(number)
    return [content, content[:-30] + bytes(30), content + bytes(100)]


def _peer_messages() -> Iterator[peers.PeerMessage]:
    """Yield one peer message of each kind."""
    example: dict[type, object] = {int: 7, bytes: b"body", bool: True}
    item = {"append": b"record", "blobs": b"piece", "offer": b"h" * 32, "fetch": b"h" * 32, "report": 7}
    for kind, types in peers.FIELD_TYPES.items():
        items: list[object] = [item.get(kind, [b"id", 1, 500, b"request"])]
        yield peers.KINDS[kind](*(items if each is list else example[each] for each in types))


def _snapshot_chunks() -> list[SnapshotChunk]:
    """Return a snapshot in two chunks."""
    data = b"x" * 9, b"y" * 5
    whole = b"".join(data)
    return [
        SnapshotChunk(b"c" * 16, 7, len(whole), hashlib.sha256(whole).digest(), offset, part)
        for offset, part in zip((0, 9), data, strict=True)
    ]


def _histories() -> Iterator[bytes]:
    ana = [
        login("a:1", "ana"),
        create("a:2", "geral", "ana"),
        publish("a:3", "ana", "geral"),
        publish("a:3", "ana", "geral"),
        publish("a:3", "ana", "geral", "another"),
        send("a:4", "ana", "ana"),
        publish("a:5", "ana", "geral"),
        publish("a:6", "ana", "geral"),
        publish("a:1", "ana", "geral"),
    ]
    full = [create(f"@0{number}", f"c{number}") for number in range(4)] + [
        login(f"p{n}", f"u{n}") for n in range(5)
    ]
    for history in (ana, full):
        yield join_steps([commands.encode(command) for command in history])
    yield join_steps([commands.encode(ana[0]), b"none"])


def _to_broker() -> Iterator[broker.ToBroker]:
    first, second = (b"prefix--" + number.to_bytes(8, "big") for number in (1, 2))
    yield broker.ServerHeartbeat("s1", 7, True, 0, 3, 1.5)
    yield broker.ServerHeartbeat("s1", 7, False, 5, 4, 1.5)
    yield broker.Replies((broker.ForwardedReply(first, 1, broker.SUCCESS, b"reply"),), 9, 1.5)
    yield broker.Replies((broker.ForwardedReply(second, 1, broker.RETRY_ELSEWHERE, b""),), 9, 1.5)


def _broker_scenarios() -> Iterator[bytes]:
    ready, stops, reply, later = map(broker.TO_BROKER.encode, _to_broker())
    request = next(_requests())
    yield join_steps(
        [
            b"\2A" + ready,
            b"\0c" + request,
            b"\2A" + reply,
            b"\0d" + request,
            b"\2A" + later,
            b"\3\1",
            b"\2A" + stops,
        ]
    )
    yield join_steps(
        [b"\0c" + request, b"\2A" + ready, b"\4", b"\2A" + ready, b"\5", b"\1c" + request, b"\6", b"\3\2"]
    )
    yield join_steps([b"\0c" + request] * 12 + [b"\3\3"])


def _reference_scenarios() -> Iterator[bytes]:
    def request_step(body: Any) -> bytes:
        return b"\0r" + reference.encode(reference_message(body))

    names = [(f"s{number}", bytes([number]) * 16) for number in range(3)]
    ranks = [
        request_step(reference.RankRequest(name, f"tcp://{name}:1", member, None, 3))
        for name, member in names
    ]
    beats = [request_step(reference.HeartbeatRequest(name, member, None)) for name, member in names]
    yield join_steps([*ranks, *beats, b"\2\3", *beats, b"\2\1", *beats])
    document = reference.RankRequest("a", "tcp://a:1", b"1" * 16, DOCUMENT.encode(), None)
    yield join_steps(
        [
            request_step(document),
            *ranks,
            request_step(reference.HeartbeatRequest("a", b"1" * 16, DOCUMENT.cluster)),
            b"\2\2",
        ]
    )
    yield join_steps([request_step(body) for body in REQUESTS] + [b"\1r" + b"x" * 3])


def _reader_scenarios() -> Iterator[bytes]:
    def publication_step(seq: int, **changes: None) -> bytes:
        one = published(post(seq=seq, id=f"k:{seq}"), **changes)
        return b"\0" + publication_frames(*publications.write_post(one))

    def page(*seqs: int, more: bool = False) -> bytes:
        posts = tuple(published(post(seq=seq, id=f"k:{seq}")) for seq in seqs)
        heading = Header(*COMBINATIONS[0], "history")
        return b"\4" + replies.write(heading, replies.PublishedPage(posts, more), 9, 1.5)

    heads = [
        b"\0" + publication_frames(*frames)
        for frames in publications.write_heads([Head(CHANNEL, "geral", 5), Head(INBOX, "bia", 1)], 9, 1.5)
    ]
    tick = b"\6\1"
    yield join_steps(
        [
            page(1, 2),
            publication_step(4),
            publication_step(3),
            publication_step(3),
            tick,
            *heads,
            tick,
            page(5),
        ]
    )
    yield join_steps(
        [
            page(more=True),
            publication_step(2, message=None),
            tick,
            b"\4none",
            tick,
            page(1, 2, 2, 1),
            b"\6\4",
            page(),
        ]
    )


def _record() -> ReferenceRecord:
    return ReferenceRecord((("a", 1), ("b", 2)), DOCUMENT.encode(), DOCUMENT.cluster)


def _ranks_file(record: ReferenceRecord) -> bytes:
    body = record.encode()
    return _MAGIC + hashlib.sha256(body).digest() + body


def _without_checksum(sealed: bytes) -> bytes:
    """Strip a row's checksum; the target computes a valid one itself."""
    return sealed[4:]


def file_name(data: bytes) -> str:
    """Return the corpus file name for an input, derived from its hash."""
    return hashlib.sha256(data).hexdigest()[:12]


def corpus(name: str) -> list[bytes]:
    """Return the seeds of a target, followed by the inputs that are stored for it."""
    return [*inputs()[name], *(path.read_bytes() for path in sorted((CORPUS / name).glob("*")))]
