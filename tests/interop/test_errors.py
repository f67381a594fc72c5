"""Invalid requests get an error with code, field and reason, store nothing and never block a REQ socket."""

import json

import zmq

from tests.interop.base import BoardTestCase
from tests.interop.operations import fetch_page
from tests.interop.plain_client import (
    DELIMITED,
    JSON,
    MSGPACK,
    NATIVE,
    REQ,
    SERVICE,
    TIMEOUT_SECONDS,
    PlainClient,
    WireFormat,
    parse_reply,
    unique_name,
)
from tests.interop.reply_checks import check_error, check_success

MIB = 1024 * 1024

UNDECODABLE = (
    (b"", "formato_invalido"),
    (b"\xc1", "formato_invalido"),
    (b"\x00", "formato_invalido"),
    (b"lixo", "formato_invalido"),
    (b"{", "formato_invalido"),
    (b"{}x", "formato_invalido"),
    (b'{"service": "login", "data": {"user": "ana"}', "formato_invalido"),
    (b"[1, 2]", "formato_invalido"),
    (b"\x93\x01\x02\x03", "formato_invalido"),
    (b"\x82\xa5opcao\xa5login\xa5dados", "formato_invalido"),
    (b"\xdf\xff\xff\xff\xff", "formato_invalido"),
    (b"\xc6\xff\xff\xff\xffabc", "formato_invalido"),
    (b"\x81\xa5opcao\xc7\x02\x05a", "formato_invalido"),
    (b"\x81\xa5opcao\xc7\x05\xff12345", "formato_invalido"),
    (b"\x81" * 100 + b"\x01", None),
    (b'{"a":' * 5000 + b"1" + b"}" * 5000, "grande_demais"),
    (b'{"a":' + b"[" * 9 + b"]" * 9 + b"}", "grande_demais"),
    (b'{"a":[' + b"1," * 2000 + b"1]}", "grande_demais"),
    (b"\x81\xa1a\xdc\x07\xd0" + b"\x01" * 2000, "grande_demais"),
    (b"\x81\xa5dados\xc6\x00\x10\x00\x00" + bytes(MIB), "grande_demais"),
    (b"{" + b" " * MIB + b"}", "grande_demais"),
    (b"{" + b" " * (4 * MIB - 2), "grande_demais"),
)
"""Malformed bodies and their expected error codes. None accepts any code."""


class ErrorTests(BoardTestCase):
    def test_undecodable_body_gets_an_error_reply_with_the_definitivo_flag_set(self):
        for framing in (REQ, DELIMITED):
            client = self.client(WireFormat(framing, MSGPACK, SERVICE))
            for body, code in UNDECODABLE:
                reply = client.call_raw(body)
                encoding = JSON if body[:1] == b"{" else MSGPACK
                wire_format = WireFormat(framing, encoding, SERVICE)
                check_error(reply, wire_format, "error", code or reply["erro"])
                self.assertIs(reply["definitivo"], True)

    def test_request_with_several_body_frames_is_refused(self):
        for wire_format in (WireFormat(REQ, MSGPACK, SERVICE), WireFormat(DELIMITED, MSGPACK, SERVICE)):
            client = self.client(wire_format)
            body = wire_format.pack(client.request("users", {}))
            for frames in ((body, body), (body, b""), (b"", body), (body, *[b"x"] * 200)):
                reply = client.call_raw(*frames)
                self.assertEqual((reply["status"], reply["erro"]), ("erro", "formato_invalido"))
                self.assertEqual(reply["motivo"], "quadros")

    def test_connection_stays_usable_after_malformed_requests(self):
        client = self.client()
        user = self.user(client)
        for body, _ in UNDECODABLE:
            client.call_raw(body)
            check_success(
                client.call("login", {"user": user}), client.wire_format, "login", None, {"existente"}
            )

    def test_unknown_operation_is_refused(self):
        for client in self.clients():
            for name in ("remover", "LOGIN", "login ", "Listar usuarios"):
                check_error(client.call(name), client.wire_format, name, "operacao_desconhecida")
            for name in (5, ["login"], {"a": 1}, True):
                check_error(client.call(name), client.wire_format, "error", "operacao_desconhecida")
            for name in (None, ""):
                reply = client.call(name)
                self.assertEqual(reply["status"], "erro")

    def assert_invalid_field(
        self, client: PlainClient, name: str, fields: dict, field: str, reason: str
    ) -> None:
        id_ = unique_name("id")
        reply = client.call(name, {"id": id_, **fields})
        check_error(reply, client.wire_format, name, "campo_invalido", field=field, reason=reason)
        self.assertIs(reply["definitivo"], True)
        if "id" not in fields:
            self.assertEqual(reply["id"], id_)

    def test_error_for_an_invalid_field_names_the_field_and_the_reason(self):
        wrong = (
            ("tipo", (5, 1.5, True, ["ana"], {"a": "b"})),
            ("longo", ("a" * 65, "é" * 33)),
            ("controle", ("a\nb", "a\x00", "\x7f", "\x85")),
            ("vazio", ("",)),
            ("ausente", (None,)),
        )
        for client in self.clients():
            good = {"user": "ana", "canal": self.channel(client), "message": "Oi"}
            for reason, values in wrong:
                for value in values:
                    self.assert_invalid_field(client, "login", {"user": value}, "user", reason)
                    self.assert_invalid_field(client, "cadastrar canal", {"canal": value}, "canal", reason)
                    self.assert_invalid_field(client, "publish", {**good, "user": value}, "user", reason)
                    self.assert_invalid_field(client, "publish", {**good, "canal": value}, "canal", reason)
                    if reason not in {"longo", "controle"}:
                        self.assert_invalid_field(
                            client, "publish", {**good, "message": value}, "message", reason
                        )
            for reason, value in (("longo", "a" * 65537), ("longo", "é" * 32769), ("controle", "a\x00b")):
                self.assert_invalid_field(client, "publish", {**good, "message": value}, "message", reason)
            for value, reason in ((5, "tipo"), ("a" * 65, "longo"), ("a\nb", "controle")):
                self.assert_invalid_field(client, "publish", {**good, "id": value}, "id", reason)
            self.assertEqual(fetch_page(client, "history", {"canal": good["canal"]}), ([], False))

    def test_binary_value_is_refused_in_a_string_field(self):
        client = self.client(WireFormat(REQ, MSGPACK, NATIVE))
        self.assert_invalid_field(client, "login", {"user": b"ana"}, "user", "tipo")

    def test_invalid_unicode_is_refused(self):
        msgpack_client = self.client(WireFormat(REQ, MSGPACK, NATIVE))
        body = msgpack_client.wire_format.pack(msgpack_client.request("login", {"user": "XXXX"})).replace(
            b"XXXX", b"\xff\xfe\xc3\x28"
        )
        check_error(
            msgpack_client.call_raw(body),
            msgpack_client.wire_format,
            "login",
            "campo_invalido",
            field="user",
            reason="unicode",
        )
        json_client = self.client(WireFormat(REQ, JSON, SERVICE))
        for raw in (b"\xff\xfe", b"\\ud800", b"\xed\xa0\x80"):
            body = b'{"service":"login","data":{"user":"' + raw + b'"}}'
            check_error(
                json_client.call_raw(body),
                json_client.wire_format,
                "login",
                "campo_invalido",
                field="user",
                reason="unicode",
            )

    def test_invalid_paging_fields_are_refused(self):
        for client in self.clients():
            channel = self.channel(client)
            for name in ("desde", "since", "antes", "before", "limite", "limit"):
                for value in ("1", [1], 1.5, True):
                    self.assert_invalid_field(
                        client, "history", {"canal": channel, name: value}, name, "tipo"
                    )
                self.assert_invalid_field(client, "history", {"canal": channel, name: -1}, name, "intervalo")
            self.assert_invalid_field(
                client, "history", {"canal": channel, "limite": 0}, "limite", "intervalo"
            )
            self.assert_invalid_field(
                client, "history", {"canal": channel, "leitura": "forte"}, "leitura", "valor"
            )
            self.assert_invalid_field(client, "history", {}, "canal", "ausente")
            huge = client.call("history", {"canal": channel, "desde": 2**62})
            self.assertEqual((huge["status"], huge["messages"]), ("sucesso", []))

    def test_requests_with_an_unusable_user_or_channel_name_are_refused(self):
        for client in self.clients():
            channel, user = self.channel(client), self.user(client)
            wire_format = client.wire_format
            for name in ("servers", "replication", "replicate", "replica"):
                check_error(client.call("login", {"user": name}), wire_format, "login", "nome_reservado")
                check_error(
                    client.call("channel", {"channel": name}), wire_format, "channel", "nome_reservado"
                )
            check_error(client.call("login", {"user": channel}), wire_format, "login", "nome_em_uso")
            check_error(client.call("channel", {"channel": user}), wire_format, "channel", "nome_em_uso")
            reply = client.call("publish", {"user": channel, "canal": channel, "message": "Oi"})
            check_error(reply, wire_format, "publish", "nome_em_uso")
            for name in ("history", "history_channel"):
                check_error(
                    client.call(name, {"canal": unique_name("nenhum")}),
                    wire_format,
                    name,
                    "canal_inexistente",
                )
                check_error(
                    client.call(name, {"user": unique_name("nada")}), wire_format, name, "usuario_inexistente"
                )
            reply = client.call("message", {"src": "ana", "dst": unique_name("nada"), "message": "Oi"})
            check_error(reply, wire_format, "message", "usuario_inexistente")
            unknown_user, unknown_channel = unique_name("nada"), unique_name("nenhum")
            reply = client.call("publish", {"user": unknown_user, "canal": unknown_channel, "message": "Oi"})
            check_error(reply, wire_format, "publish", "canal_inexistente")
            self.assertNotIn(
                unknown_user, client.call("users", {"desde": user})["users"], "nothing was stored"
            )

    def test_client_request_that_sets_the_replicado_field_is_refused(self):
        for client in self.clients():
            unknown_user = unique_name("nada")
            for claim in (True, 1, "true", {"a": 1}):
                reply = client.call("login", {"user": unknown_user}, replicado=claim)
                check_error(reply, client.wire_format, "login", "replicado_proibido")
                reply = client.call("login", {"user": unknown_user, "replicado": claim})
                check_error(reply, client.wire_format, "login", "replicado_proibido")
            self.assertIs(client.call("login", {"user": unknown_user})["existente"], False)

    def test_request_is_accepted_below_the_size_limit_and_refused_above(self):
        for client in self.clients():
            fields = {"user": self.user(client), "cor": "a" * (MIB - 200)}
            check_success(client.call("login", fields), client.wire_format, "login", None, {"existente"})
            fields["cor"] = "a" * MIB
            reply = client.call("login", fields)
            self.assertEqual((reply["status"], reply["erro"]), ("erro", "grande_demais"))

    def test_oversized_frame_disconnects_only_its_sender(self):
        client = self.client(WireFormat(DELIMITED, MSGPACK, SERVICE))
        events = client.socket.get_monitor_socket(zmq.EVENT_DISCONNECTED)
        client.send_body(bytes(4 * MIB + 1))
        self.assertTrue(events.poll(1000 * TIMEOUT_SECONDS), "the connection was not cut")
        client.socket.disable_monitor()
        self.assertFalse(client.socket.poll(0))
        other = self.client()
        check_success(
            other.call("login", {"user": self.user(other)}), other.wire_format, "login", None, {"existente"}
        )

    def test_json_integer_with_100000_digits_gets_a_reply(self):
        client = self.client(WireFormat(REQ, JSON, SERVICE))
        body = b'{"service":"history","data":{"canal":"geral","limite":' + b"9" * 100_000 + b"}}"
        self.assertIn(reply_status(client, body), {"sucesso", "erro"})

    def test_last_value_of_a_duplicate_json_key_wins(self):
        client = self.client(WireFormat(REQ, JSON, SERVICE))
        user = self.user(client)
        body = json.dumps({"service": "login", "data": {"user": user}}).replace(
            '"user"', '"user": "outro", "user"'
        )
        check_success(client.call_raw(body.encode()), client.wire_format, "login", None, {"existente"})


def reply_status(client: PlainClient, body: bytes) -> object:
    client.send_body(body)
    return parse_reply(client.receive_body())["status"]
