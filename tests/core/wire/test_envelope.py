"""Tests for the envelope in both dialects and both encodings."""

import json

import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX, REQUEST_BYTES_MAX
from bulletin.core.wire.envelope import (
    Dialect,
    Encoding,
    Envelope,
    Header,
    decode_envelope,
    echoable_name,
    encode_envelope,
    fallback_header,
    parse_clock,
)

COMBINATIONS = [(dialect, encoding) for dialect in Dialect for encoding in Encoding]
ENCODERS = {Encoding.MSGPACK: msgpack.packb, Encoding.JSON: lambda outer: json.dumps(outer).encode()}


class DecodingTests(SynchronousTestCase):
    def decode_both(self, outer):
        """Decode an outer map from both encodings, check that the results agree, and return one."""
        packed, text = (decode_envelope(encode(outer)) for encode in ENCODERS.values())
        self.assertEqual((packed.encoding, text.encoding), (Encoding.MSGPACK, Encoding.JSON))
        self.assertEqual(
            (packed.dialect, packed.name, packed.inner, packed.outer),
            (text.dialect, text.name, text.inner, text.outer),
        )
        return packed

    def test_envelope_format_and_encoding_are_detected_from_the_bytes(self):
        for dialect, encoding in COMBINATIONS:
            name_key, inner_key = dialect.value
            outer = {name_key: "login", inner_key: {"user": "ana"}}
            self.assertEqual(
                decode_envelope(ENCODERS[encoding](outer)),
                Envelope(dialect, encoding, "login", {"user": "ana"}, outer),
            )

    def test_missing_null_or_empty_inner_map_is_read_as_empty(self):
        for outer in (
            {"opcao": "login"},
            {"opcao": "login", "dados": None},
            {"opcao": "login", "dados": ""},
            {"service": "login"},
            {"service": "login", "data": None},
            {"service": "login", "data": ""},
        ):
            self.assertEqual(self.decode_both(outer).inner, {})

    def test_payload_that_is_not_a_map_is_decoded_as_none(self):
        for inner in (1, [], [1], "x", True, 0, False):
            self.assertIsNone(self.decode_both({"opcao": "login", "dados": inner}).inner)

    def test_request_with_both_opcao_and_service_keys_is_read_from_opcao_and_dados(self):
        envelope = self.decode_both(
            {"service": "users", "opcao": "login", "data": {"a": 1}, "dados": {"b": 2}}
        )
        self.assertEqual(
            (envelope.dialect, envelope.name, envelope.inner), (Dialect.NATIVE, "login", {"b": 2})
        )

    def test_empty_opcao_key_is_ignored_if_the_service_key_names_an_operation(self):
        for empty in (None, ""):
            envelope = self.decode_both({"opcao": empty, "service": "users"})
            self.assertEqual((envelope.dialect, envelope.name), (Dialect.SERVICE, "users"))
            self.assertEqual(self.decode_both({"opcao": empty}).dialect, Dialect.NATIVE)
            self.assertEqual(self.decode_both({"service": empty}).dialect, Dialect.SERVICE)

    def test_request_with_the_opcao_key_may_put_its_payload_under_data_instead_of_dados(self):
        envelope = self.decode_both({"opcao": "login", "data": {"user": "ana"}})
        self.assertEqual((envelope.dialect, envelope.inner), (Dialect.NATIVE, {"user": "ana"}))

    def test_format_of_a_request_without_an_operation_is_detected_from_its_dados_or_data_key(self):
        for outer, dialect in (
            ({"dados": {}}, Dialect.NATIVE),
            ({"data": {}}, Dialect.SERVICE),
            ({}, Dialect.SERVICE),
            ({"x": 1}, Dialect.SERVICE),
        ):
            envelope = self.decode_both(outer)
            self.assertEqual((envelope.dialect, envelope.name), (dialect, None))

    def test_whitespace_and_bom_before_json_are_ignored(self):
        for before in (b" ", b"\n\t\r ", b"\xef\xbb\xbf", b"\xef\xbb\xbf\r\n"):
            envelope = decode_envelope(before + b'{"opcao":"login"}')
            self.assertEqual((envelope.encoding, envelope.name), (Encoding.JSON, "login"))

    def test_body_that_is_not_a_map_is_refused(self):
        for value in (None, 1, "login", [], ["opcao", "login"], True):
            refusal = self.assertRaises(Refusal, decode_envelope, msgpack.packb(value))
            self.assertEqual((refusal.code, refusal.reason), (Code.MALFORMED, Reason.NOT_A_MAP))

    def test_oversized_body_is_refused(self):
        refusal = self.assertRaises(Refusal, decode_envelope, b"{" + b" " * REQUEST_BYTES_MAX)
        self.assertEqual((refusal.code, refusal.reason), (Code.TOO_LARGE, Reason.TOO_MANY_BYTES))

    def test_an_unreadable_body_is_answered_in_json_if_it_begins_with_a_brace(self):
        for body, encoding in (
            (b"{", Encoding.JSON),
            (b"", Encoding.MSGPACK),
            (b"\xc1", Encoding.MSGPACK),
            (b" {", Encoding.MSGPACK),
            (b"[1]", Encoding.MSGPACK),
        ):
            self.assertEqual(fallback_header(body), Header(Dialect.SERVICE, encoding, "error"))


class EncodingTests(SynchronousTestCase):
    def test_clock_and_timestamp_are_in_both_inner_and_outer_map(self):
        for dialect, encoding in COMBINATIONS:
            body = encode_envelope(Header(dialect, encoding, "login"), {"user": "ana"}, 7, 1.5)
            name_key, inner_key = dialect.value
            outer = {
                name_key: "login",
                inner_key: {"user": "ana", "timestamp": 1.5, "clock": 7},
                "timestamp": 1.5,
                "clock": 7,
            }
            self.assertEqual(body[:1] == b"{", encoding is Encoding.JSON)
            self.assertEqual(
                decode_envelope(body), Envelope(dialect, encoding, "login", outer[inner_key], outer)
            )

    def test_timestamp_is_encoded_as_float64(self):
        body = encode_envelope(Header(Dialect.NATIVE, Encoding.MSGPACK, "login"), {}, 7, 2.0)
        self.assertEqual(body.count(b"\xa9timestamp\xcb\x40\x00\x00\x00\x00\x00\x00\x00"), 2)


class EchoedNameTests(SynchronousTestCase):
    def test_safe_operation_name_is_echoed_unchanged(self):
        for name in ("login", "enviar mensagens para um usuario especifico", "apagar canal", "olá", "x" * 64):
            self.assertEqual(echoable_name(name), name)

    def test_unsafe_operation_name_is_echoed_as_the_word_error(self):
        for name in (
            None,
            1,
            [],
            "",
            "OK",
            "TOKEN",
            "insucesso",
            "x" * 65,
            "a\nb",
            "a\0b",
            "\ud800",
            b"login",
        ):
            self.assertEqual(echoable_name(name), "error")


class ClockTests(SynchronousTestCase):
    def test_only_an_integer_is_read_as_a_clock(self):
        for value in (None, float("nan"), 1.0, "7", "", True, False, [], {}):
            self.assertIsNone(parse_clock(value))
        for value in (0, 1, CLOCK_MAX):
            self.assertEqual(parse_clock(value), value)

    def test_clock_out_of_range_is_refused(self):
        for value in (-1, CLOCK_MAX + 1, 2**64, -(2**63)):
            self.assertEqual(self.assertRaises(Refusal, parse_clock, value).code, Code.INVALID_CLOCK)
