"""Tests for the protocol's rules on which requests and fields are accepted, ignored or refused."""

import itertools
import json
import re

import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations.basics import (
    CreateChannel,
    History,
    ListChannels,
    ListUsers,
    Login,
    Publish,
    Search,
    Send,
)
from bulletin.core.operations.request_codec import read, starts_like_write
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import OPERATIONS_BY_NAME, Query, ReadLevel
from bulletin.core.wire.envelope import Dialect, Encoding, Header, encode_envelope
from bulletin.core.wire.publications import read_flat, to_flat_fields
from tests.core.wire.sample_posts import post, published

LINEARIZABLE, LOCAL = ReadLevel.LINEARIZABLE, ReadLevel.LOCAL
CHANNEL, INBOX = StreamKind.CHANNEL, StreamKind.INBOX
COMBINATIONS = [(dialect, encoding) for dialect in Dialect for encoding in Encoding]


def encode(encoding, outer):
    return msgpack.packb(outer) if encoding is Encoding.MSGPACK else json.dumps(outer).encode()


def page(kind, stream, partner=None, since=None, before=None, limit=50, level=LINEARIZABLE):
    return History(level, PageQuery(kind, stream, partner, since, before, limit))


class RequestsCase(SynchronousTestCase):
    def decode(self, name, fields, outer_fields=None):
        """Decode a request in both dialects and both encodings, check that the results agree, and return one."""
        incoming = []
        for dialect, encoding in COMBINATIONS:
            name_key, inner_key = dialect.value
            outer = {name_key: name, inner_key: fields, **(outer_fields or {})}
            one = read(encode(encoding, outer))
            self.assertEqual((one.header.dialect, one.header.encoding), (dialect, encoding))
            self.assertEqual(one.header.name, name)
            incoming.append(one)
        first = incoming[0]
        for one in incoming[1:]:
            self.assertEqual(
                (one.request, one.clock, one.timestamp, one.sent, one.header.id),
                (first.request, first.clock, first.timestamp, first.sent, first.header.id),
            )
        return first

    def assert_accepted(self, name, fields, request):
        self.assertEqual(self.decode(name, fields).request, request, (name, fields))

    def assert_refused(self, name, fields, code, field=None, reason=None, outer_fields=None):
        incoming = self.decode(name, fields, outer_fields)
        self.assertEqual(incoming.request, Refusal(code, field, reason), (name, fields))
        return incoming

    def assert_invalid(self, name, fields, field, reason):
        self.assert_refused(name, fields, Code.INVALID_FIELD, field, reason)


class OperationTests(RequestsCase):
    def test_login_is_accepted_under_all_its_names(self):
        for name in ("login", "register_user"):
            self.assert_accepted(name, {"user": "ana"}, Login("ana"))

    def test_list_users_is_accepted_under_all_its_names(self):
        for name in ("listar usuarios", "users", "listar"):
            self.assert_accepted(name, {}, ListUsers(LINEARIZABLE))
            self.assert_accepted(name, None, ListUsers(LINEARIZABLE))
            self.assert_accepted(name, "", ListUsers(LINEARIZABLE))
            self.assert_accepted(name, {"desde": "ana", "leitura": "local"}, ListUsers(LOCAL, "ana"))

    def test_create_channel_is_accepted_under_all_its_names(self):
        for name, field in itertools.product(
            ("cadastrar canal", "channel", "cadastrarCanal"), ("canal", "channel", "name")
        ):
            self.assert_accepted(name, {field: "geral"}, CreateChannel(user="", channel="geral"))
            self.assert_accepted(name, {field: "geral", "user": "ana"}, CreateChannel("ana", "geral"))

    def test_list_channels_is_accepted_under_all_its_names(self):
        for name in ("listar canais", "channels", "listarCanal", "list_channels"):
            self.assert_accepted(name, {}, ListChannels(LINEARIZABLE))
            self.assert_accepted(name, {"since": "geral"}, ListChannels(LINEARIZABLE, "geral"))

    def test_publish_is_accepted_under_all_its_names(self):
        for name, channel, message in itertools.product(
            ("publicar mensagem", "publish"), ("canal", "channel", "name"), ("message", "content")
        ):
            self.assert_accepted(
                name, {"user": "ana", channel: "geral", message: "olá\n"}, Publish("ana", "geral", "olá\n")
            )

    def test_login_checks_for_similar_user_names_only_if_the_conferir_field_is_true(self):
        for raw, careful in ((True, True), (False, False), (None, False), ("sim", True)):
            self.assert_accepted("login", {"user": "ana", "conferir": raw}, Login("ana", careful))

    def test_blank_text_is_refused_in_a_publish_request_but_decodes_in_an_already_stored_post(self):
        for text in (" ", "\n\t", "\u00a0", "\u200b\u2800"):
            fields = {"user": "ana", "canal": "geral", "message": text}
            self.assert_invalid("publish", fields, "message", Reason.EMPTY)
            stored = published(post(message=text))
            self.assertEqual(read_flat(to_flat_fields(stored)), stored)

    def test_private_message_is_accepted_under_all_its_names(self):
        for name, sender, receiver, message in itertools.product(
            ("enviar mensagens para um usuario especifico", "message"),
            ("user", "src", "from"),
            ("receptor", "dst", "to"),
            ("message", "content"),
        ):
            self.assert_accepted(
                name, {sender: "ana", receiver: "bia", message: "oi"}, Send("ana", "bia", "oi")
            )

    def test_refusal_of_an_unknown_operation_echoes_its_name(self):
        for name in ("apagar tudo", "LOGIN", "Login", " login", "opcao"):
            self.assert_refused(name, {}, Code.UNKNOWN_OPERATION)

    def test_malformed_operation_name_is_replaced_by_the_word_error_in_the_reply_header(self):
        for name in ("tudo OK", "x" * 65, 5, ["login"], {"login": 1}, True):
            incoming = read(msgpack.packb({"opcao": name, "dados": {"id": "7"}}))
            self.assertEqual(incoming.header, Header(Dialect.NATIVE, Encoding.MSGPACK, "error", "7"))
            self.assertEqual(incoming.request, Refusal(Code.UNKNOWN_OPERATION))

    def test_a_request_without_an_operation_is_refused(self):
        for outer, dialect, field, reason in (
            ({}, Dialect.SERVICE, "service", Reason.MISSING),
            ({"dados": {}}, Dialect.NATIVE, "opcao", Reason.MISSING),
            ({"data": {"user": "ana"}}, Dialect.SERVICE, "service", Reason.MISSING),
            ({"opcao": ""}, Dialect.NATIVE, "opcao", Reason.EMPTY),
            ({"service": None}, Dialect.SERVICE, "service", Reason.MISSING),
        ):
            for encoding in Encoding:
                incoming = read(encode(encoding, outer))
                self.assertEqual(incoming.header, Header(dialect, encoding, "error"))
                self.assertEqual(incoming.request, Refusal(Code.INVALID_FIELD, field, reason))

    def test_inner_value_that_is_not_a_map_is_refused(self):
        for dialect in Dialect:
            name_key, inner_key = dialect.value
            for inner in (1, [], "x", True):
                incoming = read(msgpack.packb({name_key: "login", inner_key: inner}))
                self.assertEqual(incoming.request, Refusal(Code.INVALID_FIELD, inner_key, Reason.WRONG_TYPE))
                self.assertEqual(incoming.header.name, "login")


def subclasses(cls):
    return [each for child in cls.__subclasses__() for each in (child, *subclasses(child))]


class QueryDetectionTests(SynchronousTestCase):
    def test_fast_path_tells_read_requests_from_writes_by_their_raw_bytes(self):
        queries = {cls.operation for cls in subclasses(Query) if hasattr(cls, "operation")}
        for dialect, encoding, name in itertools.product(Dialect, Encoding, OPERATIONS_BY_NAME):
            body = encode_envelope(Header(dialect, encoding, name), {"user": "ana"}, 1, 1.0)
            is_query = OPERATIONS_BY_NAME[name] in queries
            with self.subTest(name=name):
                self.assertEqual(starts_like_write(body), not is_query)


class FieldTests(RequestsCase):
    def test_unknown_and_reserved_fields_are_ignored(self):
        reserved = "assunto responde edita expira rastro nivel em ficha"
        extra = {name: {"a": [1]} for name in (*reserved.split(), "x")}
        self.assert_accepted("login", {"user": "ana", **extra}, Login("ana"))

    def test_first_non_empty_alias_of_a_field_is_used(self):
        self.assert_accepted(
            "channel", {"name": "c", "channel": "b", "canal": "a"}, CreateChannel(user="", channel="a")
        )
        self.assert_accepted(
            "channel", {"name": "c", "channel": "", "canal": None}, CreateChannel(user="", channel="c")
        )
        self.assert_accepted(
            "message",
            {"user": "", "src": "ana", "receptor": None, "to": "bia", "message": "", "content": "oi"},
            Send("ana", "bia", "oi"),
        )

    def test_refusal_names_the_missing_field(self):
        self.assert_invalid("login", {}, "user", Reason.MISSING)
        self.assert_invalid("login", {"user": None}, "user", Reason.MISSING)
        self.assert_invalid("channel", {"user": "ana"}, "canal", Reason.MISSING)
        self.assert_invalid("publish", {"canal": "geral", "message": "oi"}, "user", Reason.MISSING)
        self.assert_invalid("publish", {"user": "ana", "message": "oi"}, "canal", Reason.MISSING)
        self.assert_invalid("publish", {"user": "ana", "channel": "geral"}, "message", Reason.MISSING)
        self.assert_invalid("message", {"dst": "bia", "message": "oi"}, "user", Reason.MISSING)
        self.assert_invalid("message", {"src": "ana", "message": "oi"}, "receptor", Reason.MISSING)
        self.assert_invalid("history", {}, "canal", Reason.MISSING)

    def test_error_for_an_empty_field_uses_the_same_field_name_as_the_request(self):
        self.assert_invalid("login", {"user": ""}, "user", Reason.EMPTY)
        self.assert_invalid("channel", {"name": ""}, "name", Reason.EMPTY)
        self.assert_invalid(
            "publish", {"user": "ana", "channel": "", "message": "oi"}, "channel", Reason.EMPTY
        )
        self.assert_invalid(
            "publish", {"user": "ana", "canal": "geral", "content": ""}, "content", Reason.EMPTY
        )

    def test_non_string_in_a_string_field_is_refused(self):
        for value in (1, 1.5, True, False, 0, [], ["ana"], {"a": 1}):
            self.assert_invalid("login", {"user": value}, "user", Reason.WRONG_TYPE)
            self.assert_invalid("channel", {"channel": value}, "channel", Reason.WRONG_TYPE)
            self.assert_invalid("channel", {"channel": "geral", "user": value}, "user", Reason.WRONG_TYPE)
            self.assert_invalid(
                "publish", {"user": "ana", "canal": "geral", "message": value}, "message", Reason.WRONG_TYPE
            )
            self.assert_invalid(
                "message", {"from": "ana", "to": value, "content": "x"}, "to", Reason.WRONG_TYPE
            )
            self.assert_invalid("history", {"canal": value, "user": "ana"}, "canal", Reason.WRONG_TYPE)

    def test_bytes_in_a_string_field_are_refused(self):
        incoming = read(msgpack.packb({"opcao": "login", "dados": {"user": b"ana"}}))
        self.assertEqual(incoming.request, Refusal(Code.INVALID_FIELD, "user", Reason.WRONG_TYPE))

    def test_error_for_invalid_unicode_says_which_field_contains_it(self):
        packed = b"\x82\xa5opcao\xa5login\xa5dados\x82\xa4user\xa2\xc3\x28\xa2id\xa17"
        text = b'{"opcao":"login","dados":{"user":"\xc3\x28","id":"7"}}'
        escaped = b'{"opcao":"login","dados":{"user":"\\ud800","id":"7"}}'
        for body in (packed, text, escaped):
            incoming = read(body)
            self.assertEqual(incoming.request, Refusal(Code.INVALID_FIELD, "user", Reason.NOT_UNICODE))
            self.assertEqual((incoming.header.name, incoming.header.id), ("login", "7"))

    def test_invalid_unicode_in_an_unknown_field_is_ignored(self):
        body = b"\x82\xa5opcao\xa5login\xa5dados\x82\xa4user\xa3ana\xa1x\xa1\xff"
        self.assertEqual(read(body).request, Login("ana"))

    def test_overlong_text_and_control_characters_are_refused(self):
        self.assert_invalid("login", {"user": "x" * 65}, "user", Reason.TOO_LONG)
        self.assert_invalid("login", {"user": "é" * 33}, "user", Reason.TOO_LONG)
        self.assert_invalid("login", {"user": "a\nb"}, "user", Reason.CONTROL_CHARACTER)
        self.assert_invalid("channel", {"name": "a\0b"}, "name", Reason.CONTROL_CHARACTER)
        long = {"user": "ana", "canal": "geral", "message": "x" * 65_537}
        self.assert_invalid("publish", long, "message", Reason.TOO_LONG)
        self.assert_invalid("publish", {**long, "message": "a\0b"}, "message", Reason.CONTROL_CHARACTER)
        self.assert_accepted(
            "publish", {**long, "message": "x" * 65_536}, Publish("ana", "geral", "x" * 65_536)
        )

    def test_only_vertical_tab_form_feed_and_nel_are_converted_to_line_feeds(self):
        """All other line breaks are stored unchanged, so that a retry across an upgrade has the same content."""
        post = {"user": "ana", "canal": "geral"}
        for sent, read_ in (
            ("a\vb\fc\x85d", "a\nb\nc\nd"),
            ("a\r\nb\rc\u2028d\u2029e", "a\r\nb\rc\u2028d\u2029e"),
        ):
            self.assert_accepted("publish", {**post, "message": sent}, Publish("ana", "geral", read_))
        self.assert_invalid("publish", {**post, "message": "\v\f"}, "message", Reason.EMPTY)
        self.assert_accepted(
            "search",
            {"texto": "a\vb"},
            Search(ReadLevel.LINEARIZABLE, user="", text="a\nb", channel=None, before=None, limit=50),
        )
        topic = {"user": "ana", "canal": "geral", "ajuste": "topico"}
        self.assert_accepted(
            "set",
            {**topic, "valor": "Aula 1\v\r\nRedes\n"},
            SetSetting("ana", "topico", "geral", value="Aula 1 Redes"),
        )

    def test_error_message_locates_the_invalid_character(self):
        post = {"user": "ana", "canal": "geral"}
        for fields, places in (
            ({**post, "message": "um\r\ndois\x0btr\x07s"}, ("U+0007", "3", "3")),
            ({**post, "message": "x", "canal": "ge\nral"}, ("U+000A", "1", "3")),
            ({**post, "message": "\x1b[0m"}, ("U+001B", "1", "1")),
        ):
            refusal = self.decode("publish", fields).request
            for language in ("en", "pt"):
                found = re.search(r"\((U\+\w+)\D+(\d+)\D+(\d+)\)", refusal.sentence(language))
                self.assertEqual(found.groups(), places)

    def test_reserved_names_are_refused_in_writes(self):
        for name in ("servers", "replication", "replicate", "replica"):
            for operation, fields, field in (
                ("login", {"user": name}, "user"),
                ("channel", {"channel": name}, "channel"),
                ("publish", {"user": "ana", "canal": name, "message": "x"}, "canal"),
                ("publish", {"user": name, "canal": "geral", "message": "x"}, "user"),
                ("message", {"src": name, "dst": "bia", "message": "x"}, "src"),
                ("message", {"src": "ana", "dst": name, "message": "x"}, "dst"),
            ):
                self.assert_refused(operation, fields, Code.RESERVED_NAME, field)


class HistoryTests(RequestsCase):
    NAMES = ("listar historico", "history", "history_channel", "history_messages")

    def test_history_selects_a_channel_an_inbox_or_a_conversation(self):
        for name in self.NAMES:
            for field in ("canal", "channel", "name"):
                self.assert_accepted(name, {field: "geral"}, page(CHANNEL, "geral"))
            self.assert_accepted(name, {"user": "ana"}, page(INBOX, "ana"))
            for field in ("com", "with"):
                self.assert_accepted(name, {"user": "ana", field: "bia"}, page(INBOX, "ana", "bia"))

    def test_history_request_with_both_channel_and_user_selects_the_channel(self):
        self.assert_accepted(
            "history", {"canal": "geral", "user": "ana", "com": "bia"}, page(CHANNEL, "geral")
        )
        self.assert_accepted("history", {"canal": "", "user": "ana"}, page(INBOX, "ana"))

    def test_history_accepts_portuguese_and_english_names_for_cursors_and_limit(self):
        for since, before, limit in (("desde", "antes", "limite"), ("since", "before", "limit")):
            self.assert_accepted("history", {"canal": "g", since: 7}, page(CHANNEL, "g", since=7))
            self.assert_accepted("history", {"canal": "g", since: 0}, page(CHANNEL, "g", since=0))
            self.assert_accepted("history", {"canal": "g", before: 7}, page(CHANNEL, "g", before=7))
            self.assert_accepted("history", {"canal": "g", limit: 7}, page(CHANNEL, "g", limit=7))
            self.assert_accepted(
                "history",
                {"canal": "g", since: 3, before: 9, limit: 1},
                page(CHANNEL, "g", since=3, before=9, limit=1),
            )

    def test_history_limit_defaults_to_50(self):
        for nothing in (None, ""):
            self.assert_accepted("history", {"canal": "g", "limite": nothing}, page(CHANNEL, "g", limit=50))

    def test_history_limit_and_cursor_are_clamped_to_their_maximum(self):
        for limit in (500, 501, 10**6, 2**63):
            self.assert_accepted("history", {"canal": "g", "limite": limit}, page(CHANNEL, "g", limit=500))
        for cursor in (CLOCK_MAX, CLOCK_MAX + 1, 2**64 - 1):
            self.assert_accepted(
                "history", {"canal": "g", "desde": cursor}, page(CHANNEL, "g", since=CLOCK_MAX)
            )

    def test_negative_cursor_or_limit_is_refused(self):
        for field in ("desde", "since", "antes", "before", "limite", "limit"):
            for value in (-1, -500, -(2**63)):
                self.assert_invalid("history", {"canal": "g", field: value}, field, Reason.OUT_OF_RANGE)
        self.assert_invalid("history", {"canal": "g", "limite": 0}, "limite", Reason.OUT_OF_RANGE)

    def test_limit_accepts_only_integers_and_whole_floats(self):
        self.assert_accepted("history", {"canal": "g", "limite": 7.0}, page(CHANNEL, "g", limit=7))
        for value in (7.5, "7", True, [], {}):
            self.assert_invalid("history", {"canal": "g", "limite": value}, "limite", Reason.WRONG_TYPE)
        for value in (float("nan"), float("inf")):
            body = msgpack.packb({"opcao": "listar historico", "dados": {"canal": "g", "limite": value}})
            self.assertEqual(read(body).request, Refusal(Code.INVALID_FIELD, "limite", Reason.WRONG_TYPE))

    def test_read_level_is_linearizable_unless_local_is_requested(self):
        for word in (None, "", "linearizavel"):
            self.assert_accepted("history", {"canal": "g", "leitura": word}, page(CHANNEL, "g"))
        self.assert_accepted("history", {"canal": "g", "leitura": "local"}, page(CHANNEL, "g", level=LOCAL))
        for word in ("LOCAL", "eventual", 1, [], True):
            self.assert_invalid("history", {"canal": "g", "leitura": word}, "leitura", Reason.UNKNOWN_VALUE)
            self.assert_invalid("listar", {"leitura": word}, "leitura", Reason.UNKNOWN_VALUE)

    def test_list_cursor_is_ignored_unless_it_is_a_string(self):
        for value in (None, "", 0, 7, [], True):
            self.assert_accepted("users", {"desde": value}, ListUsers(LINEARIZABLE))
        self.assert_invalid("users", {"desde": "x" * 65}, "desde", Reason.TOO_LONG)

    def test_history_can_be_requested_for_the_reserved_channel_name_servers(self):
        self.assert_accepted("history", {"canal": "servers"}, page(CHANNEL, "servers"))


class ClockTests(RequestsCase):
    LOGIN = ("login", {"user": "ana"})

    def decode_with_clock(self, value, **outer_fields):
        return self.decode("login", {"user": "ana", "clock": value}, outer_fields)

    def test_integer_clock_is_accepted(self):
        for clock in (0, 1, CLOCK_MAX):
            incoming = self.decode_with_clock(clock)
            self.assertEqual((incoming.clock, incoming.request), (clock, Login("ana")))

    def test_non_integer_clock_is_ignored(self):
        for clock in (None, 1.0, 7.5, "7", "", "x", True, False, [], {}):
            incoming = self.decode_with_clock(clock)
            self.assertEqual((incoming.clock, incoming.request), (None, Login("ana")))
        incoming = self.decode("login", {"user": "ana"})
        self.assertEqual((incoming.clock, incoming.request), (None, Login("ana")))

    def test_nan_or_infinite_clock_is_ignored(self):
        for encoding in Encoding:
            for number in (float("nan"), float("inf"), -float("inf")):
                incoming = read(
                    encode(encoding, {"opcao": "login", "dados": {"user": "ana", "clock": number}})
                )
                self.assertEqual((incoming.clock, incoming.request), (None, Login("ana")))

    def test_out_of_range_lamport_clock_is_refused_and_left_out_of_the_decoded_request(self):
        for clock in (-1, CLOCK_MAX + 1, 2**63, 2**64 - 1, -(2**63)):
            incoming = self.decode_with_clock(clock)
            self.assertEqual(incoming.request, Refusal(Code.INVALID_CLOCK, "clock", Reason.OUT_OF_RANGE))
            self.assertIsNone(incoming.clock)

    def test_json_clock_beyond_64_bits_is_refused(self):
        for digits in (str(2**64), "-" + "9" * 30, "9" * 5000):
            body = b'{"opcao":"login","dados":{"user":"ana","clock":%s}}' % digits.encode()
            self.assertEqual(read(body).request.code, Code.INVALID_CLOCK)

    def test_top_level_clock_is_used_only_if_the_payload_has_none(self):
        self.assertEqual(self.decode(*self.LOGIN, {"clock": 7}).clock, 7)
        self.assertEqual(self.decode_with_clock(None, clock=7).clock, 7)
        self.assertEqual(self.decode_with_clock(5, clock=7).clock, 5)
        self.assertEqual(self.decode_with_clock(5, clock=-1).clock, 5)
        self.assert_refused(
            *self.LOGIN, Code.INVALID_CLOCK, "clock", Reason.OUT_OF_RANGE, outer_fields={"clock": 2**60}
        )

    def test_lamport_clock_is_decoded_even_from_a_request_that_is_refused(self):
        self.assertEqual(self.decode("apagar", {"clock": 7}).clock, 7)


class TimestampTests(RequestsCase):
    def decode_timestamp(self, fields, **outer_fields):
        incoming = self.decode("login", {"user": "ana", **fields}, outer_fields)
        self.assertEqual(incoming.request, Login("ana"))
        return incoming.timestamp, incoming.sent

    def test_float_timestamp_is_used_as_it_is(self):
        self.assertEqual(self.decode_timestamp({"timestamp": 1_700_000_000.25}), (1_700_000_000.25, None))

    def test_integer_millisecond_and_iso_timestamps_are_decoded_to_seconds_plus_the_original_value(self):
        for form, seconds in (
            (1_700_000_000, 1_700_000_000.0),
            (1_700_000_000_250, 1_700_000_000.25),
            (1_700_000_000_250.0, 1_700_000_000.25),
            ("2023-11-14T22:13:20Z", 1_700_000_000.0),
            ("2023-11-14T22:13:20", 1_700_000_000.0),
            ("2023-11-14T19:13:20-03:00", 1_700_000_000.0),
        ):
            for name in ("timestamp", "time"):
                self.assertEqual(self.decode_timestamp({name: form}), (seconds, form))

    def test_invalid_timestamp_is_ignored(self):
        for junk in (None, "", "agora", True, [], {"a": 1}, -1e300, 1e300, 2**63):
            self.assertEqual(self.decode_timestamp({"timestamp": junk}), (None, None))
        self.assertEqual(self.decode_timestamp({}), (None, None))
        for encoding in Encoding:
            for number in (float("nan"), float("inf")):
                outer = {"opcao": "login", "dados": {"user": "ana", "timestamp": number}}
                self.assertEqual(read(encode(encoding, outer)).request, Login("ana"))

    def test_top_level_timestamp_is_used_if_the_payload_has_no_valid_one(self):
        self.assertEqual(self.decode_timestamp({}, timestamp=1.5), (1.5, None))
        self.assertEqual(self.decode_timestamp({}, time=1.5), (1.5, None))
        self.assertEqual(self.decode_timestamp({"time": 2.5}, timestamp=1.5), (2.5, None))
        self.assertEqual(self.decode_timestamp({"timestamp": "agora"}, timestamp=1.5), (1.5, None))


class IdTests(RequestsCase):
    def test_every_request_may_carry_an_id(self):
        for name in ("login", "users", "history", "apagar"):
            self.assertEqual(self.decode(name, {"id": "a" * 64}).header.id, "a" * 64)

    def test_null_or_empty_id_counts_as_missing(self):
        for nothing in (None, ""):
            incoming = self.decode("login", {"user": "ana", "id": nothing})
            self.assertEqual((incoming.header.id, incoming.request), (None, Login("ana")))

    def test_refused_request_keeps_its_id(self):
        for fields, outer_fields in (
            ({"id": "7", "clock": -1}, {}),
            ({"id": "7", "user": 5}, {}),
            ({"id": "7"}, {"replicado": True}),
        ):
            incoming = self.decode("login", fields, outer_fields)
            self.assertIsInstance(incoming.request, Refusal)
            self.assertEqual(incoming.header.id, "7")

    def test_invalid_id_is_refused_and_not_echoed(self):
        for value, reason in (
            ("x" * 65, Reason.TOO_LONG),
            ("é" * 33, Reason.TOO_LONG),
            ("a\nb", Reason.CONTROL_CHARACTER),
            (7, Reason.WRONG_TYPE),
            (True, Reason.WRONG_TYPE),
            ([], Reason.WRONG_TYPE),
        ):
            incoming = self.assert_refused(
                "login", {"user": "ana", "id": value}, Code.INVALID_FIELD, "id", reason
            )
            self.assertIsNone(incoming.header.id)

    def test_request_id_is_ignored_if_it_is_at_the_top_level_instead_of_in_the_payload(self):
        self.assertIsNone(self.decode("login", {"user": "ana"}, {"id": "7"}).header.id)


class TokenTests(RequestsCase):
    def test_malformed_token_is_ignored(self):
        """Clients of other boards send fields of the same name, and JSON can contain lone surrogates."""
        for raw, token in (("bib_ab", "bib_ab"), ("ab", None), ("bib_\ud800", None), (7, None), ([], None)):
            body = json.dumps({"service": "users", "data": {"token": raw}}).encode()
            self.assertEqual(read(body).token, token, raw)


class SettingTests(RequestsCase):
    def test_setting_with_an_unencodable_value_is_refused(self):
        """Lone surrogates and integers beyond 64 bits could not be written to the log."""
        for setting, which, raw in (
            ("convite", None, "\ud800"),
            ("topico", None, "\ud800"),
            ("lido", "geral", 2**64),
            ("silenciado", "bia", 2**64),
        ):
            data = {"user": "ana", "channel": "geral", "setting": setting, "which": which, "value": raw}
            request = read(json.dumps({"service": "set", "data": data}).encode()).request
            self.assertEqual(request, Refusal(Code.INVALID_FIELD, "value", Reason.UNKNOWN_VALUE), setting)


class ReplicationTests(RequestsCase):
    def test_client_request_that_sets_the_replicado_field_is_refused(self):
        for claim in (True, 1, "sim", "", 0, [], {}):
            self.assert_refused("login", {"user": "ana", "replicado": claim}, Code.REPLICATED_FORBIDDEN)
            self.assert_refused(
                "login", {"user": "ana"}, Code.REPLICATED_FORBIDDEN, outer_fields={"replicado": claim}
            )
        self.assert_refused("apagar", {"replicado": True}, Code.REPLICATED_FORBIDDEN)

    def test_request_with_a_false_or_null_replicated_flag_is_accepted(self):
        for claim in (False, None):
            self.assert_accepted("login", {"user": "ana", "replicado": claim}, Login("ana"))
