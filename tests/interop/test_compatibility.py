"""The board keeps the behaviour that existing third-party clients rely on."""

import secrets
import time
from functools import partial

import msgpack
import zmq

from tests.equipment.torture.waiting import until
from tests.interop.base import BoardTestCase
from tests.interop.operations import fetch_page
from tests.interop.plain_client import (
    BARE,
    DELIMITED,
    FRAMINGS,
    JSON,
    MSGPACK,
    NATIVE,
    REQ,
    SERVICE,
    TIMEOUT_SECONDS,
    PlainClient,
    Subscriber,
    WireFormat,
    parse_reply,
    unique_name,
)
from tests.interop.reply_checks import check_envelope, check_error, check_success
from tests.interop.shared_board import WITHOUT_KEYS

RESERVED_FIELDS = ("assunto", "responde", "edita", "expira", "rastro", "nivel", "em", "senha", "ficha")

PAGE_DEFAULT = 50
PAGE_MAX = 500


class ReplyTests(BoardTestCase):
    def test_success_status_is_ok_or_sucesso_depending_on_the_operation_and_envelope(self):
        """``login`` never returns "OK", although one client expects it. Creating twice is no error."""
        for encoding in (MSGPACK, JSON):
            service, native = (
                self.client(WireFormat(REQ, encoding, envelope)) for envelope in (SERVICE, NATIVE)
            )
            user, channel = unique_name("ana"), unique_name("canal")
            requests = (
                ("login", {"user": user}, "sucesso"),
                ("register_user", {"user": user}, "sucesso"),
                ("channel", {"channel": channel}, "sucesso"),
                ("cadastrar canal", {"canal": channel}, "sucesso"),
                ("cadastrarCanal", {"canal": channel}, "OK"),
                ("users", {}, "sucesso"),
                ("listar usuarios", {}, "sucesso"),
                ("listar", {}, "OK"),
                ("channels", {}, "sucesso"),
                ("list_channels", {}, "sucesso"),
                ("listar canais", {}, "sucesso"),
                ("listarCanal", {}, "OK"),
                ("publish", {"user": user, "channel": channel, "message": "Oi"}, "OK"),
                ("publicar mensagem", {"user": user, "canal": channel, "message": "Oi"}, "sucesso"),
                ("message", {"src": user, "dst": user, "message": "Oi"}, "OK"),
                ("history", {"channel": channel}, "sucesso"),
            )
            for name, fields, word in requests:
                self.assertEqual(service.call(name, fields)["status"], word, name)
                self.assertEqual(native.call(name, fields)["status"], "sucesso", name)

    def test_reply_timestamps_are_float64(self):
        for envelope in (NATIVE, SERVICE):
            client = self.client(WireFormat(REQ, MSGPACK, envelope))
            for body in (
                client.call("login", {"user": unique_name("ana")}).body,
                client.call("login", {"user": 5}).body,
            ):
                self.assertEqual(body.count(b"\xa9timestamp\xcb"), 2, body)

    def test_every_reply_echoes_the_request_id(self):
        for client in self.clients():
            user, channel = self.user(client), self.channel(client)
            for name, fields in (
                ("users", {}),
                ("channels", {}),
                ("history", {"canal": channel}),
                ("history_messages", {"user": user}),
                ("login", {"user": user}),
                ("login", {"user": channel}),
                ("login", {"user": "replica"}),
                ("login", {"user": 5}),
                ("login", {"user": user, "clock": -1}),
                ("login", {"user": user, "replicado": True}),
                ("channel", {"channel": user}),
                ("publish", {"user": user, "canal": unique_name("nenhum"), "message": "Oi"}),
                ("message", {"src": user, "dst": unique_name("nada"), "message": "Oi"}),
                ("history", {"canal": unique_name("nenhum")}),
                ("apagar", {}),
                (None, {}),
            ):
                id_ = unique_name("id")
                self.assertEqual(client.call(name, {**fields, "id": id_})["id"], id_, (name, fields))

    def test_id_may_have_64_bytes_and_special_characters(self):
        for client in self.clients():
            for id_ in (secrets.token_hex(32), f"{secrets.token_hex(4)} é OK sucesso erro \"'\\/"):
                reply = client.call("login", {"user": unique_name("ana"), "id": id_})
                self.assertEqual((reply["status"], reply["id"]), ("sucesso", id_))

    def test_error_reply_to_an_undecodable_request_uses_the_framing_of_that_request(self):
        for framing in FRAMINGS:
            for encoding in (MSGPACK, JSON):
                client = self.client(WireFormat(framing, encoding, SERVICE))
                client.send_body(b"{" if encoding == JSON else b"\xc1")
                check_error(
                    parse_reply(client.receive_body()), client.wire_format, "error", "formato_invalido"
                )

    def test_both_framings_may_be_mixed_on_one_socket(self):
        socket = self.context.socket(zmq.DEALER)
        socket.rcvtimeo = int(1000 * TIMEOUT_SECONDS)
        socket.connect(self.board.broker_endpoint)
        body = WireFormat(DELIMITED, MSGPACK, SERVICE).pack(
            {"service": "login", "data": {"user": unique_name("ana")}}
        )
        for frames in ([body], [b"", body], [body]):
            socket.send_multipart(frames)
            self.assertEqual(len(socket.recv_multipart()), len(frames))


class RequestTests(BoardTestCase):
    def test_messagepack_timestamp_extension_is_accepted(self):
        """Libraries encode JavaScript's Date and Go's time.Time as this extension type."""
        for wire_format in (WireFormat(REQ, MSGPACK, NATIVE), WireFormat(REQ, MSGPACK, SERVICE)):
            client, channel = self.client(wire_format), self.channel(self.client())
            moment = msgpack.Timestamp(1764000000, 500_000_000)
            fields = {"user": "ana", "canal": channel, "message": "Oi", "timestamp": moment}
            check_success(
                client.call("publish", fields), wire_format, "publish", None, {"id", "seq", "recibo"}
            )
            ((post,), _) = fetch_page(client, "history", {"canal": channel})
            self.assertEqual((post["timestamp"], post.get("enviado")), (1764000000.5, None))

    def test_unknown_messagepack_extension_is_ignored_in_time_fields_but_refused_in_the_user_field(self):
        client = self.client()
        fields = {
            "user": unique_name("ana"),
            "timestamp": msgpack.ExtType(7, b"x"),
            "clock": msgpack.ExtType(1, b""),
        }
        check_success(client.call("login", fields), client.wire_format, "login", None, {"existente"})
        reply = client.call("login", {"user": msgpack.ExtType(7, b"ana")})
        check_error(reply, client.wire_format, "login", "campo_invalido", field="user", reason="tipo")

    def test_reserved_fields_are_ignored(self):
        for client in self.clients():
            channel = self.channel(client)
            extra = dict.fromkeys(RESERVED_FIELDS, "qualquer coisa")
            reply = client.call("publish", {"user": "ana", "canal": channel, "message": "Oi", **extra})
            check_success(reply, client.wire_format, "publish", None, {"id", "seq", "recibo"})
            ((post,), _) = fetch_page(client, "history", {"canal": channel})
            self.assertEqual(set(post) & set(RESERVED_FIELDS), set())

    def test_names_and_messages_of_maximum_length_are_accepted(self):
        for client in self.clients():
            user, channel = ("é" * 28 + secrets.token_hex(4) for _ in range(2))
            self.assertEqual(len(user.encode()), 64)
            check_success(
                client.call("login", {"user": user}), client.wire_format, "login", None, {"existente"}
            )
            reply = client.call("channel", {"channel": channel})
            check_success(reply, client.wire_format, "channel", None, {"existente"})
            reply = client.call("publish", {"user": user, "canal": channel, "message": "é" * 32768})
            check_success(reply, client.wire_format, "publish", None, {"id", "seq", "recibo"})

    def test_posting_without_a_login_registers_the_user(self):
        for client in self.clients():
            channel, receiver = self.channel(client), self.user(client)
            poster, writer = unique_name("bia"), unique_name("caio")
            client.call("publish", {"user": poster, "canal": channel, "message": "Oi"})
            client.call("message", {"from": writer, "to": receiver, "content": "Oi"})
            users = client.call("users", {"desde": receiver})["users"]
            self.assertEqual([user for user in users if user in {poster, writer}], [poster, writer])

    def test_post_without_an_id_gets_a_generated_hexadecimal_id(self):
        for client in self.clients():
            channel = self.channel(client)
            reply = client.call("publish", {"user": "ana", "canal": channel, "message": "Oi"})
            ((post,), _) = fetch_page(client, "history", {"canal": channel})
            self.assertEqual(post["id"], reply["id"])
            self.assertRegex(post["id"], r"\A[0-9a-f]+\Z")


class PageTests(BoardTestCase):
    def setUp(self):
        super().setUp()
        self.dealer = self.client(WireFormat(DELIMITED, MSGPACK, NATIVE))
        self.long_channel = self.channel(self.dealer)
        for _ in range(PAGE_MAX + 10):
            fields = {"user": "ana", "canal": self.long_channel, "message": "Oi"}
            self.dealer.send_body(self.dealer.wire_format.pack(self.dealer.request("publish", fields)))
        for _ in range(PAGE_MAX + 10):
            self.assertEqual(parse_reply(self.dealer.receive_body())["status"], "sucesso")

    def test_history_page_has_50_posts_by_default_and_500_at_most(self):
        last = PAGE_MAX + 10
        for request, first, count in (
            ({}, last - PAGE_DEFAULT + 1, PAGE_DEFAULT),
            ({"desde": 0}, 1, PAGE_DEFAULT),
            ({"antes": 100}, 50, PAGE_DEFAULT),
            ({"limite": 500}, 11, PAGE_MAX),
            ({"limite": 501, "desde": 0}, 1, PAGE_MAX),
            ({"limit": 2**53, "since": 3}, 4, PAGE_MAX),
        ):
            items, more = fetch_page(self.dealer, "history", {"canal": self.long_channel, **request})
            self.assertEqual([item["seq"] for item in items], list(range(first, first + count)))
            self.assertTrue(more)


class PublicationTests(BoardTestCase):
    def test_publication_is_messagepack_even_for_a_json_request(self):
        """Some subscribers expect JSON, but they tolerate MessagePack."""
        client = self.client(WireFormat(REQ, JSON, SERVICE))
        channel = self.channel(client)
        subscriber = self.subscriber(channel)
        client.call("publish", {"user": "ana", "channel": channel, "message": "Oi"})
        topic, body = b"", b""
        while topic != channel.encode():
            topic, body = subscriber.socket.recv_multipart()
        self.assertEqual(body[0] & 0xF0, 0x80, "a small map")
        self.assertEqual(msgpack.unpackb(body)["message"], "Oi")

    def test_private_message_is_published_with_type_user(self):
        client = self.client()
        receiver = self.user(client)
        subscriber = self.subscriber(receiver)
        client.call("message", {"src": "ana", "dst": receiver, "message": "Oi"})
        self.assertEqual(subscriber.next_on_topic(receiver.encode())["type"], "user")

    def test_only_posts_are_published_under_channel_and_user_topics(self):
        """Some subscribers crash on anything else. Other topics are ``servers`` or start with NUL."""
        client = self.client()
        channel, receiver = self.channel(client), self.user(client)
        subscriber = Subscriber(self.context, self.board.proxy_endpoint, b"")
        subscriber.follow(
            channel, lambda name: client.call("publish", {"user": "ana", "canal": name, "message": "já?"})
        )
        others = unique_name("canal")
        client.call("login", {"user": unique_name("bia")})
        client.call("channel", {"channel": others})
        for _ in range(10):
            client.call("publish", {"user": "ana", "canal": others, "message": "Oi"})
            client.call("message", {"src": "ana", "dst": receiver, "message": "Oi"})
        beacons, posts = 0, 0
        deadline = time.monotonic() + TIMEOUT_SECONDS
        enough = 5  # out of 20, because delivery is best effort
        while (beacons < 3 or posts < enough) and time.monotonic() < deadline:
            topic, value = subscriber.next()
            if topic[:1] == b"\0":
                beacons += 1
            elif topic != b"servers":
                posts += 1
                self.assertIn(value["type"], {"channel", "user"})
                self.assertEqual(value["topic"], topic.decode())
                self.assertIn("message", value)
        self.assertGreaterEqual(beacons, 3)
        self.assertGreaterEqual(posts, enough)


class ReferenceTests(BoardTestCase):
    """Tests of the reference role, as a third-party server would use it."""

    shared = WITHOUT_KEYS

    def setUp(self):
        super().setUp()
        self.endpoint = self.board.reference.arguments[2]
        self.name = unique_name("velho")

    def reference_clients(self) -> list[PlainClient]:
        wire_formats = [
            *self.wire_formats,
            WireFormat(BARE, MSGPACK, SERVICE),
            WireFormat(BARE, JSON, NATIVE),
        ]
        return [PlainClient(self.context, self.endpoint, wire_format) for wire_format in wire_formats]

    def test_reference_assigns_a_server_name_the_same_rank_number_in_every_wire_format(self):
        ranks = set()
        for client in self.reference_clients():
            for fields in ({"user": self.name}, {"user": self.name, "clock": 7, "timestamp": 1764000000.5}):
                reply = client.call("rank", fields)
                check_envelope(reply, client.wire_format, "rank")
                ranks.add(reply["rank"])
        self.assertEqual(len(ranks), 1)
        self.assertGreater(ranks.pop(), 3, "the board's own servers have the first ones")

    def test_list_returns_live_servers_with_rank_and_address(self):
        for client in self.reference_clients():
            client.call("rank", {"user": self.name, "endereco": "tcp://127.0.0.1:9"})
            reply = client.call("list")
            check_envelope(reply, client.wire_format, "list")
            rows = {row["name"]: row for row in reply["list"]}
            self.assertEqual(set(rows[self.name]), {"name", "rank", "endereco"})
            self.assertEqual(rows[self.name]["endereco"], "tcp://127.0.0.1:9")
            own = sorted(rows[name]["rank"] for name in ("server1", "server2", "server3"))
            self.assertEqual(own, [1, 2, 3])

    def test_reference_answers_a_heartbeat_with_unknown_until_the_sender_has_registered_for_a_rank(self):
        for number, client in enumerate(self.reference_clients()):
            name = f"{self.name}-{number}"
            self.assertEqual(client.call("heartbeat", {"user": name})["status"], "unknown")
            client.call("rank", {"user": name})
            reply = client.call("heartbeat", {"user": name})
            check_envelope(reply, client.wire_format, "heartbeat")
            self.assertEqual(reply["status"], "OK")

    def test_clock_request_returns_the_time_in_seconds(self):
        for client in self.reference_clients():
            for inner in ({}, None, ""):
                reply = client.call_raw(client.wire_format.pack(client.request("clock", inner)))
                check_envelope(reply, client.wire_format, "clock")
                self.assertApproximates(reply["time"], time.time(), 60)
                self.assertIs(type(reply["time"]), float)

    def test_members_request_reports_the_leader_and_each_servers_log_position(self):
        def agreed(client):
            """Return the reply if all members name one leader. Heartbeats may predate an election."""
            reply = client.call("members")
            views = {
                (row.get("termo"), row.get("coordinator"), row.get("confirmado", 0) > 0)
                for row in reply["members"]
            }
            return len(views) == 1 and all(views.pop()) and reply

        for client in self.reference_clients():
            reply = until(partial(agreed, client), "all servers name the same leader")
            check_envelope(reply, client.wire_format, "members")
            rows = reply["members"]
            self.assertEqual({row["name"] for row in rows}, {"server1", "server2", "server3"})
            for row in rows:
                self.assertLess(row["idade"], 3)
                self.assertGreater(row["batidas"], 0)
                self.assertTrue(0 < row["confirmado"] <= row["indice"])
                self.assertIs(row["vivo"], True)
                self.assertIn(row["coordinator"], {each["name"] for each in rows})

    def test_invalid_request_to_the_reference_gets_an_error_reply(self):
        for client in self.reference_clients():
            for name in ("election", "login", 5, None):
                self.assertEqual(client.call(name, {"user": self.name})["status"], "erro")
            self.assertEqual(client.call("rank", {"user": ""})["status"], "erro")
            self.assertEqual(client.call_raw(b"\xc1")["status"], "erro")
            self.assertEqual(client.call_raw(b"{")["status"], "erro")
            self.assertEqual(
                client.call("clock", {"clock": "tarde", "timestamp": "ontem"})["status"], "sucesso"
            )
