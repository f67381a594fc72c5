"""Property tests for requests: any bytes decode safely, and our own requests survive a round trip."""

import gc

import msgpack
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX, REQUEST_BYTES_MAX
from bulletin.core.operations.basics import (
    CreateChannel,
    History,
    ListChannels,
    ListUsers,
    Login,
    Publish,
    Send,
)
from bulletin.core.operations.request_codec import DecodedRequest, operation_of, read, write
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire.envelope import Dialect, Encoding, Header
from tests.support.properties import given, settings

COMBINATIONS = [(dialect, encoding) for dialect in Dialect for encoding in Encoding]
PROPERTY_SETTINGS = settings(max_examples=150)

NAMES = (
    st.text(st.characters(exclude_categories=["Cc", "Cs"]), min_size=1, max_size=15)
    .filter(str.strip)
    .map(lambda name: name + ".")
)
TEXTS = st.text(
    st.characters(exclude_categories=["Cc", "Cs"]) | st.sampled_from("\t\r\n"), min_size=1, max_size=40
).map(lambda text: text + ".")
LEVELS = st.sampled_from(ReadLevel)
CURSORS = st.none() | st.integers(0, CLOCK_MAX)
REQUESTS = st.one_of(
    st.builds(Login, NAMES, st.booleans()),
    st.builds(CreateChannel, st.just("") | NAMES, NAMES, st.booleans()),
    st.builds(Publish, NAMES, NAMES, TEXTS, st.booleans()),
    st.builds(Send, NAMES, NAMES, TEXTS, st.booleans()),
    st.builds(ListUsers, LEVELS, st.none() | NAMES),
    st.builds(ListChannels, LEVELS, st.none() | NAMES),
    st.builds(
        History,
        LEVELS,
        st.builds(
            PageQuery, st.just(StreamKind.CHANNEL), NAMES, st.none(), CURSORS, CURSORS, st.integers(1, 500)
        )
        | st.builds(
            PageQuery,
            st.just(StreamKind.INBOX),
            NAMES,
            st.none() | NAMES,
            CURSORS,
            CURSORS,
            st.integers(1, 500),
        ),
    ),
)
JUNK = st.recursive(
    st.none()
    | st.booleans()
    | st.integers(-(2**63), 2**64 - 1)
    | st.floats()
    | st.text(max_size=80)
    | st.binary(max_size=80),
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.text(max_size=6), inner, max_size=4),
    max_leaves=6,
)
FIELD_NAMES = st.sampled_from(
    [
        "user",
        "canal",
        "channel",
        "name",
        "message",
        "content",
        "src",
        "from",
        "receptor",
        "dst",
        "to",
        "com",
        "with",
        "desde",
        "since",
        "antes",
        "before",
        "limite",
        "limit",
        "leitura",
        "id",
        "clock",
        "timestamp",
        "time",
        "replicado",
    ]
)
BODIES = st.builds(
    lambda name_key, name, inner_key, inner, beside: msgpack.packb(
        {**beside, name_key: name, inner_key: inner}
    ),
    st.sampled_from(("opcao", "service")),
    st.sampled_from(("login", "users", "channel", "channels", "publish", "message", "history")) | JUNK,
    st.sampled_from(("dados", "data")),
    st.dictionaries(FIELD_NAMES, NAMES | JUNK, max_size=10) | JUNK,
    st.dictionaries(FIELD_NAMES, JUNK, max_size=3),
)


class ArbitraryInputTests(SynchronousTestCase):
    def assert_decodes_safely(self, body):
        """Assert the guarantees that ``read`` gives for any body."""
        incoming = read(body)
        self.assertIsInstance(incoming, DecodedRequest)
        header = incoming.header
        for text in (header.name, header.id or ""):
            self.assertTrue(text.isprintable() or text == header.id)
            self.assertLessEqual(len(text.encode("utf-8")), 256)
        self.assertTrue(incoming.clock is None or 0 <= incoming.clock <= CLOCK_MAX)
        if not isinstance(incoming.request, Refusal):
            clock, timestamp = incoming.clock or 0, incoming.timestamp or 0.0
            again = read(write(incoming.request, clock=clock, timestamp=timestamp, id=header.id))
            self.assertEqual(again.request, incoming.request)

    @given(st.binary(max_size=120) | st.binary(max_size=60).map(lambda junk: b"{" + junk))
    @PROPERTY_SETTINGS
    def test_arbitrary_bytes_yield_a_refusal_or_a_valid_request(self, body):
        self.assert_decodes_safely(body)

    @given(BODIES)
    @PROPERTY_SETTINGS
    def test_arbitrary_fields_yield_a_refusal_or_a_valid_request(self, body):
        self.assert_decodes_safely(body)

    @given(
        REQUESTS,
        st.sampled_from(COMBINATIONS),
        st.lists(st.tuples(st.integers(0, 10_000), st.integers(0, 255)), min_size=1, max_size=3),
        st.integers(0, 10_000),
    )
    @PROPERTY_SETTINGS
    def test_corrupted_request_yields_a_refusal_or_a_valid_request(self, request, combination, edits, size):
        dialect, encoding = combination
        body = bytearray(write(request, clock=1, timestamp=1.5, id="7", dialect=dialect, encoding=encoding))
        self.assert_decodes_safely(bytes(body[: size % len(body)]))
        for place, byte in edits:
            body[place % len(body)] = byte
        self.assert_decodes_safely(bytes(body))

    def test_pathological_bodies_are_refused(self):
        for body in (
            b"",
            b"\x00",
            b"{" * REQUEST_BYTES_MAX,
            b"[" * REQUEST_BYTES_MAX,
            b"\x91" * REQUEST_BYTES_MAX,
            b"\x81\xa0" * (REQUEST_BYTES_MAX // 2),
            b"\xdf\xff\xff\xff\xff",
            b'{"opcao":"login","dados":' * 40_000,
            b'{"opcao":' + b"9" * 1_000_000 + b"}",
            b"\0" * (REQUEST_BYTES_MAX + 1),
            b"{" + b" " * 3_000_000,
        ):
            self.assert_decodes_safely(body)
            self.assertIsInstance(read(body).request, Refusal)

    def test_oversized_body_is_refused_without_being_decoded(self):
        body = msgpack.packb({"opcao": "login", "dados": {"user": "x" * REQUEST_BYTES_MAX, "id": "7"}})
        incoming = read(body)
        self.assertEqual(incoming.header, Header(Dialect.SERVICE, Encoding.MSGPACK, "error"))
        self.assertEqual(incoming.request, Refusal(Code.TOO_LARGE, reason=Reason.TOO_MANY_BYTES))

    def test_decoding_an_invalid_request_leaves_no_reference_cycle_for_the_garbage_collector(self):
        bodies = (
            b"\xc1",
            b"\xa1",
            b"{",
            msgpack.packb({"opcao": "login", "dados": {"user": "\udcff"}}, unicode_errors="surrogateescape"),
        )
        gc.collect()
        gc.disable()
        try:
            for body in bodies:
                read(body)
            self.assertEqual(gc.collect(), 0)
        finally:
            gc.enable()


class RoundTripTests(SynchronousTestCase):
    @given(
        REQUESTS,
        st.sampled_from(COMBINATIONS),
        st.none() | NAMES,
        st.integers(0, CLOCK_MAX),
        st.floats(0, 1e11),
    )
    @PROPERTY_SETTINGS
    def test_request_survives_a_round_trip(self, request, combination, id_, clock, timestamp):
        dialect, encoding = combination
        body = write(request, clock=clock, timestamp=timestamp, id=id_, dialect=dialect, encoding=encoding)
        name = operation_of(request).name_in(dialect)
        header = Header(dialect, encoding, name, id_)
        self.assertEqual(read(body), DecodedRequest(header, clock, timestamp, None, request))

    def test_post_requests_encode_to_the_expected_json(self):
        body = write(Publish("ana", "geral", "olá"), clock=7, timestamp=1.5, encoding=Encoding.JSON)
        self.assertEqual(
            body.decode(),
            '{"opcao":"publicar mensagem","dados":{"user":"ana","canal":"geral","message":"olá",'
            '"timestamp":1.5,"clock":7},"timestamp":1.5,"clock":7}',
        )
        body = write(
            Send("ana", "bia", "oi"),
            clock=7,
            timestamp=1.5,
            id="k:1",
            dialect=Dialect.SERVICE,
            encoding=Encoding.JSON,
        )
        self.assertEqual(
            body.decode(),
            '{"service":"message","data":{"user":"ana","receptor":"bia","message":"oi","id":"k:1",'
            '"timestamp":1.5,"clock":7},"timestamp":1.5,"clock":7}',
        )
