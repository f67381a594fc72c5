"""The board tolerates harmless client quirks: odd clocks and timestamps, extra fields, empty maps."""

import json
import re
import time
import unicodedata
from pathlib import Path

from tests.interop.base import BoardTestCase
from tests.interop.operations import fetch_page
from tests.interop.plain_client import (
    DELIMITED,
    JSON,
    MSGPACK,
    NATIVE,
    REQ,
    SERVICE,
    PlainClient,
    WireFormat,
    parse_reply,
    unique_name,
)
from tests.interop.reply_checks import check_envelope, check_error, check_success

PAGE = Path(__file__).parents[2] / "docs/reference/protocol.md"

NAN = float("nan")
INFINITY = float("inf")

NON_INTEGER_CLOCKS = (
    None,
    NAN,
    INFINITY,
    -INFINITY,
    3.0,
    -1.5,
    1e300,
    "7",
    "",
    "agora",
    True,
    False,
    [],
    {"a": 1},
)
"""Non-integer values, which the board treats as a missing clock."""

OUT_OF_RANGE_CLOCKS = (-1, -(2**40), 2**53 + 1, 2**63, 2**64 - 1)
"""Out-of-range integers that fit in MessagePack. JSON allows even larger ones."""

FAR_CLOCKS = (2**30, 2**53)
"""Valid clocks that are too far ahead of the board's clock to be merged."""


class ClockTests(BoardTestCase):
    def _reply_clock(self, client: PlainClient, clock: object) -> int:
        reply = client.call("login", {"user": self.name, "clock": clock})
        check_success(reply, client.wire_format, "login", None, {"existente"})
        return reply["clock"]

    def setUp(self):
        super().setUp()
        self.name = unique_name("ana")

    def test_non_integer_clock_is_ignored(self):
        for client in self.clients():
            for clock in NON_INTEGER_CLOCKS:
                self.assertLess(self._reply_clock(client, clock), 2**30)

    def test_client_clock_far_ahead_does_not_advance_the_boards_clock(self):
        for client in self.clients():
            for clock in FAR_CLOCKS:
                self.assertLess(self._reply_clock(client, clock), 2**30)

    def test_client_clock_slightly_ahead_advances_the_boards_clock(self):
        for client in self.clients():
            near = self._reply_clock(client, None) + 1000
            self.assertGreater(self._reply_clock(client, near), near)

    def test_out_of_range_clock_is_refused_and_not_merged(self):
        for client in self.clients():
            wrong = (
                (*OUT_OF_RANGE_CLOCKS, 2**64, 10**60, -(10**60))
                if client.wire_format.encoding == JSON
                else OUT_OF_RANGE_CLOCKS
            )
            for clock in wrong:
                reply = client.call("login", {"user": self.name, "clock": clock})
                check_error(reply, client.wire_format, "login", "relogio_invalido", field="clock")
                self.assertIs(reply["definitivo"], True)
                self.assertLess(reply["clock"], 2**30)

    def test_top_level_clock_field_is_used_only_if_the_payload_has_no_clock(self):
        for client in self.clients():
            near = self._reply_clock(client, None) + 1000
            reply = client.call("login", {"user": self.name}, clock=near, timestamp=1.5)
            self.assertGreater(reply["clock"], near)
            near = reply["clock"] + 1000
            reply = client.call("login", {"user": self.name, "clock": 5}, clock=near)
            self.assertLess(reply["clock"], near)
            reply = client.call("login", {"user": self.name}, clock=-5)
            check_error(reply, client.wire_format, "login", "relogio_invalido")


class TimeTests(BoardTestCase):
    def _stored_time(self, client: PlainClient, inner: dict, **outer: object) -> tuple[float, object]:
        """Publish a post and return its stored ``timestamp`` and ``enviado`` fields."""
        channel = self.channel(client)
        reply = client.call("publish", {"user": "ana", "canal": channel, "message": "Oi", **inner}, **outer)
        check_success(reply, client.wire_format, "publish", None, {"id", "seq", "recibo"})
        ((post,), _) = fetch_page(client, "history", {"canal": channel})
        return post["timestamp"], post.get("enviado")

    def test_timestamp_is_accepted_as_seconds_milliseconds_or_iso_8601(self):
        moment = 1764000000.5
        for client in self.clients():
            for field in ("timestamp", "time"):
                self.assertEqual(self._stored_time(client, {field: moment}), (moment, None))
                self.assertEqual(self._stored_time(client, {field: 1764000000}), (1764000000.0, 1764000000))
                self.assertEqual(self._stored_time(client, {field: 1764000000500}), (moment, 1764000000500))
                self.assertEqual(
                    self._stored_time(client, {field: 1764000000500.0}), (moment, 1764000000500.0)
                )
                for text in (
                    "2025-11-24T16:00:00.500000Z",
                    "2025-11-24T16:00:00.500+00:00",
                    "2025-11-24T16:00:00.500",
                    "2025-11-24 16:00:00.500",
                    "2025-11-24T13:00:00.500-03:00",
                ):
                    self.assertEqual(self._stored_time(client, {field: text}), (moment, text))
            self.assertEqual(self._stored_time(client, {}, timestamp=moment), (moment, None))
            self.assertEqual(self._stored_time(client, {"timestamp": moment}, timestamp=5.5), (moment, None))

    def test_invalid_timestamp_is_replaced_by_the_boards_time(self):
        for client in self.clients():
            for value in (None, "ontem", "", NAN, INFINITY, -1e300, True, [1], {"a": 1}, 10**18):
                stored, sent = self._stored_time(client, {"timestamp": value})
                self.assertApproximates(stored, time.time(), 60)
                self.assertIsNone(sent)
            self.assertApproximates(self._stored_time(client, {})[0], time.time(), 60)


class MapTests(BoardTestCase):
    def test_payload_may_be_empty_or_null_or_missing(self):
        for client in self.clients():
            name_key, _ = ("opcao", "dados") if client.wire_format.envelope == NATIVE else ("service", "data")
            keys = {"channels", "users", "lista", "mais", "more", "seqs"}
            for inner in ({}, None, ""):
                reply = client.call_raw(client.wire_format.pack(client.request("listar canais", inner)))
                check_success(reply, client.wire_format, "listar canais", None, keys)
            reply = client.call_raw(client.wire_format.pack({name_key: "listar canais"}))
            check_success(reply, client.wire_format, "listar canais", None, keys)

    def test_payload_that_is_not_a_map_is_refused(self):
        for client in self.clients():
            for inner in (5, "texto", [1, 2], True):
                reply = client.call_raw(client.wire_format.pack(client.request("listar canais", inner)))
                check_error(reply, client.wire_format, "listar canais", "campo_invalido", reason="tipo")

    def test_unknown_and_empty_fields_are_ignored(self):
        for client in self.clients():
            user = self.user(client)
            extra = {"cor": "azul", "canal": None, "channel": "", "assunto": {"a": [1, 2, {"b": None}]}}
            reply = client.call("login", {"user": user, **extra}, versao=3, id="fora")
            check_success(reply, client.wire_format, "login", None, {"existente"})
            channel = self.channel(client)
            fields = {
                "user": user,
                "canal": "",
                "channel": None,
                "name": channel,
                "message": "",
                "content": "Oi",
            }
            reply = client.call("publish", {**fields, "id": "", "leitura": ""})
            check_success(reply, client.wire_format, "publish", None, {"id", "seq", "recibo"})

    def test_canal_field_takes_precedence_over_its_aliases(self):
        client = self.client()
        first, second = self.channel(client), self.channel(client)
        client.call(
            "publish", {"user": "ana", "name": second, "channel": second, "canal": first, "message": "Oi"}
        )
        self.assertEqual(len(fetch_page(client, "history", {"canal": first})[0]), 1)
        self.assertEqual(len(fetch_page(client, "history", {"canal": second})[0]), 0)

    def test_request_with_both_service_and_opcao_keys_gets_a_reply_in_the_opcao_format(self):
        for encoding in (MSGPACK, JSON):
            wire_format = WireFormat(REQ, encoding, NATIVE)
            client = self.client(wire_format)
            user = self.user(client)
            both = {"service": "login", "data": {"user": user}, "opcao": "login", "dados": {"user": user}}
            check_success(client.call_raw(wire_format.pack(both)), wire_format, "login", None, {"existente"})

    def test_request_with_the_replicado_field_set_to_false_is_accepted(self):
        client = self.client()
        reply = client.call("login", {"user": self.user(client), "replicado": False}, replicado=False)
        check_success(reply, client.wire_format, "login", None, {"existente"})

    def test_message_text_is_stored_verbatim(self):
        texts = (
            "linha 1\nlinha 2\r\n\ttab",
            "👩‍👩‍👧 🎈",
            "e\u0301 é",
            " espaços ",
            "\u202ea",
            "a" * 65536,
            "é" * 32768,
        )
        for client in self.clients():
            channel = self.channel(client)
            for text in texts:
                client.call("publish", {"user": "ana", "canal": channel, "message": text})
            items, more = fetch_page(client, "history", {"canal": channel})
            self.assertEqual([item["message"] for item in items], list(texts))
            self.assertFalse(more)

    def test_message_of_only_invisible_characters_is_refused_as_empty(self):
        client = self.client()
        channel = self.channel(client)
        for text in (" ", "\r\n\t", "\u00a0\u3000", "\u200b\u202e"):
            reply = client.call("publish", {"user": "ana", "canal": channel, "message": text})
            check_error(reply, client.wire_format, "publish", "campo_invalido", field="message")
            self.assertEqual(reply["motivo"], "vazio")

    def test_lookalike_name_is_refused(self):
        """The error names the existing user. A difference in case is refused only with ``conferir``."""
        for client in self.clients():
            user = f"{unique_name('jos')}é"
            other = unicodedata.normalize("NFD", user)
            client.call("login", {"user": user})
            known = 0
            while known < 10:  # wait until every server has applied the registration
                reply = client.call("history", {"user": other, "leitura": "local"})
                check_error(reply, client.wire_format, "history", "usuario_inexistente")
                known = known + 1 if "parecido" in reply.inner else 0
            reply = client.call("login", {"user": other})
            check_error(reply, client.wire_format, "login", "nome_parecido", field="user")
            self.assertEqual((reply["parecido"], reply["definitivo"]), (user, True))
            reply = client.call("message", {"user": user, "dst": other, "message": "Oi"})
            self.assertEqual((reply["erro"], reply["parecido"]), ("usuario_inexistente", user))
            reply = client.call("login", {"user": user.upper(), "conferir": True})
            self.assertEqual((reply["erro"], reply["parecido"]), ("nome_parecido", user))
            reply = client.call("login", {"user": user.upper()})
            check_success(reply, client.wire_format, "login", None, {"existente"})

    def test_history_page_of_large_posts_holds_only_some_of_them_and_says_that_there_are_more(self):
        client = self.client()
        channel = self.channel(client)
        for _ in range(12):
            client.call("publish", {"user": "ana", "canal": channel, "message": "a" * 65536})
        newest, more = fetch_page(client, "history", {"canal": channel})
        self.assertTrue(more)
        self.assertEqual(newest[-1]["seq"], 12)
        self.assertLess(len(newest), 12)
        oldest, more = fetch_page(client, "history", {"canal": channel, "desde": 0})
        self.assertTrue(more)
        self.assertEqual(oldest[0]["seq"], 1)


class JsonTests(BoardTestCase):
    """Requests may use any JSON formatting. Replies must suit clients that search them for keywords."""

    def test_json_whitespace_and_escapes_are_accepted(self):
        client = self.client(WireFormat(REQ, JSON, SERVICE))
        user = unique_name("ação")
        request = {"service": "login", "data": {"user": user}}
        for text in (
            json.dumps(request, indent=4),
            json.dumps(request, ensure_ascii=False),
            json.dumps(request, separators=(" , ", " : ")),
            json.dumps(request) + "\r\n",
        ):
            check_success(client.call_raw(text.encode()), client.wire_format, "login", None, {"existente"})
        users = client.call("users", {"desde": ""})
        self.assertIn(user.encode(), users.body)

    def test_reply_does_not_echo_status_keywords_from_the_request(self):
        """Some clients search the raw reply for "erro", "OK" or "sucesso" instead of parsing it."""
        for client in (
            self.client(WireFormat(REQ, JSON, SERVICE)),
            self.client(WireFormat(DELIMITED, JSON, NATIVE)),
        ):
            wrong, good = unique_name("erro"), unique_name("sucesso-OK")
            check_success(
                client.call("login", {"user": wrong}), client.wire_format, "login", None, {"existente"}
            )
            channel = unique_name("error")
            check_success(
                client.call("channel", {"channel": channel}),
                client.wire_format,
                "channel",
                None,
                {"existente"},
            )
            reply = client.call("publish", {"user": wrong, "canal": channel, "message": "erro, error"})
            check_success(reply, client.wire_format, "publish", None, {"id", "seq", "recibo"})
            reply = client.call("publish", {"user": good, "canal": good, "message": "OK, sucesso"})
            check_error(reply, client.wire_format, "publish", "canal_inexistente")
            reply = client.call("message", {"src": good, "dst": good + "2", "message": "OK, sucesso"})
            check_error(reply, client.wire_format, "message", "usuario_inexistente")

    def test_unknown_operation_name_is_not_echoed_if_it_is_a_status_word_too_long_or_multiline(self):
        client = self.client(WireFormat(REQ, JSON, SERVICE))
        for name in ("OK", "sucesso", "x" * 100, "a\nb"):
            check_error(client.call(name), client.wire_format, "error", "operacao_desconhecida")


def shape(value):
    """Reduce a reply to its keys and value types, keeping only the status and error code."""
    if isinstance(value, dict):
        return {key: value[key] if key in {"status", "erro"} else shape(value[key]) for key in value}
    return [shape(item) for item in value] if isinstance(value, list) else type(value)


class DocumentedExamplesTests(BoardTestCase):
    """The examples in docs/reference/protocol.md match a real board."""

    def test_documented_json_requests_get_replies_of_the_documented_shape(self):
        client = self.client(WireFormat(REQ, JSON, SERVICE))
        client.call("channel", {"channel": "geral"})
        examples = re.findall(r"^```json\n(.+)\n(.+)\n```$", PAGE.read_text(), re.MULTILINE)
        self.assertGreater(len(examples), 2)
        for request, reply in examples:
            self.assertEqual(
                shape(client.call_raw(request.encode()).outer), shape(json.loads(reply)), request
            )

    def test_documented_login_bytes_get_the_documented_reply(self):
        body = bytes.fromhex(
            "82 a5 6f 70 63 61 6f a5 6c 6f 67 69 6e a5 64 61"
            "64 6f 73 83 a4 75 73 65 72 a3 61 6e 61 a9 74 69"
            "6d 65 73 74 61 6d 70 cb 41 da 49 20 40 20 00 00"
            "a5 63 6c 6f 63 6b 07"
        )
        client = self.client(WireFormat(DELIMITED, MSGPACK, NATIVE))
        client.send_body(body)
        reply = client.receive_body()
        start = bytes.fromhex(
            "84 a5 6f 70 63 61 6f a5 6c 6f 67 69 6e a5 64 61"
            "64 6f 73 85 a6 73 74 61 74 75 73 a7 73 75 63 65"
            "73 73 6f a9 65 78 69 73 74 65 6e 74 65"
        )
        self.assertEqual(reply[: len(start)], start)
        check_success(parse_reply(reply), client.wire_format, "login", None, {"existente"})

    def test_documented_publish_request_gets_the_documented_reply(self):
        client = self.client(WireFormat(REQ, JSON, SERVICE))
        client.call("channel", {"channel": "geral"})
        id_ = f"{unique_name('a')[2:]}:1"
        body = (
            '{"service":"publish","data":{"user":"ana","channel":"geral","message":"Bom dia!","id":"'
            + id_
            + '","timestamp":1764000001.0,"clock":8}}'
        )
        reply = client.call_raw(body.encode())
        check_success(reply, client.wire_format, "publish", id_, {"id", "seq", "recibo"})
        self.assertTrue(
            reply.body.startswith(
                f'{{"service":"publish","data":{{"status":"OK","id":"{id_}","seq":'.encode()
            ),
            reply.body,
        )
        check_envelope(reply, client.wire_format, "publish")
