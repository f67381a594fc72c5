"""Tests for replies: their fields in each dialect and encoding, and the keywords that clients search for."""

import itertools
import json
import re

import msgpack
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.outcome import Answer
from bulletin.core.board.reading.history import HistoryPage
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import basics as requests, request_codec
from bulletin.core.operations.replies import (
    ChannelCreated,
    ChannelNames,
    DecodedReply,
    FileRead,
    LoggedIn,
    Posted,
    PublishedPage,
    Receipt,
    UserNames,
    read,
    write,
)
from bulletin.core.operations.request_codec import result_of
from bulletin.core.operations.table import OPERATIONS_BY_NAME
from bulletin.core.wire.envelope import Dialect, Encoding, Header, fallback_header
from bulletin.core.wire.publications import to_flat_fields
from bulletin.core.wire.refusals import refuse
from tests.core.operations.sample_replies import EXAMPLES, RECEIPT, RESULTS
from tests.core.wire.sample_posts import INBOX, NAMES, POSTS, post, published
from tests.support.properties import given, settings

COMBINATIONS = [(dialect, encoding) for dialect in Dialect for encoding in Encoding]
PROPERTY_SETTINGS = settings(max_examples=150)


def decode(body):
    return json.loads(body) if body[:1] == b"{" else msgpack.unpackb(body)


class RepliesCase(SynchronousTestCase):
    def inner(self, name, result, dialect, encoding=Encoding.MSGPACK):
        """Encode a reply, check its common fields, and return the inner map without them."""
        header = Header(dialect, encoding, name)
        encode = refuse if isinstance(result, Refusal) else write
        body = encode(header, result, 9, 1.5)
        self.assertEqual(body[:1] == b"{", encoding is Encoding.JSON)
        outer = decode(body)
        name_key, inner_key = dialect.value
        inner = outer[inner_key]
        outer_fields = {} if dialect is Dialect.NATIVE else {"success": not isinstance(result, Refusal)}
        for key in ("users", "channels", "messages", "publications", "message"):
            if outer_fields and outer.get(key) is not None:
                outer_fields[key] = inner[key]
        self.assertEqual(
            outer, {name_key: name, inner_key: inner, "timestamp": 1.5, "clock": 9, **outer_fields}
        )
        self.assertEqual((inner.pop("timestamp"), inner.pop("clock")), (1.5, 9))
        return inner


class SuccessTests(RepliesCase):
    def expect(self, operation, fields):
        """Assert the reply's fields for every name of an operation, in both dialects and both encodings."""
        for name, (dialect, encoding) in itertools.product(OPERATIONS_BY_NAME[operation].names, COMBINATIONS):
            inner = self.inner(name, RESULTS[operation], dialect, encoding)
            status = inner.pop("status")
            short = {"publish", "message", "listar", "listarCanal", "cadastrarCanal"}
            self.assertEqual(status, "OK" if dialect is Dialect.SERVICE and name in short else "sucesso")
            message = inner.pop("msg", None)
            self.assertEqual(message is not None, dialect is Dialect.NATIVE)
            self.assertEqual(inner, fields(name))

    def test_login_reply_says_whether_the_user_existed(self):
        self.expect("login", lambda name: {"existente": True})

    def test_create_channel_reply_says_whether_the_channel_existed(self):
        self.expect("channel", lambda name: {"existente": False})

    def test_user_list_is_sent_under_all_its_aliases(self):
        names = ["ana", "bia"]
        self.expect("users", lambda name: {"users": names, "lista": names, "mais": False, "more": False})

    def test_channel_list_is_sent_under_all_its_aliases_and_includes_last_seqs(self):
        names = ["geral", "segredo"]
        lists = {"channels": names, "users": names, "lista": names, "seqs": [7, None]}
        self.expect("channels", lambda name: {**lists, "mais": True, "more": True})

    def test_post_reply_has_id_seq_and_receipt(self):
        fields = {
            "id": "k:1",
            "seq": 5,
            "recibo": {"indice": 7, "termo": 2, "hash": bytes(range(32)).hex()},
        }
        self.expect("publish", lambda name: fields)
        self.expect("message", lambda name: fields)

    def test_history_reply_has_a_publications_field_only_for_legacy_operation_names(self):
        items = [to_flat_fields(post()), to_flat_fields(post(INBOX))]

        def fields(name):
            also = {"publications": items} if name in ("history_channel", "history_messages") else {}
            return {"messages": items, "mais": True, "more": True, **also}

        self.expect("history", fields)

    def test_posts_in_a_history_reply_are_not_wrapped_in_service_and_data_keys(self):
        inner = self.inner("history", HistoryPage((post(),), more=False), Dialect.SERVICE)
        self.assertNotIn("service", inner["messages"][0])
        self.assertNotIn("data", inner["messages"][0])

    def test_success_reply_echoes_the_request_id(self):
        for (name, result), (dialect, encoding) in itertools.product(RESULTS.items(), COMBINATIONS):
            body = write(Header(dialect, encoding, name, "k:1"), result, 9, 1.5)
            self.assertEqual(decode(body)[dialect.value[1]]["id"], "k:1")

    def test_lists_of_up_to_100_items_are_also_copied_to_the_top_level_of_the_reply(self):
        """An old client reads lists at the top level, but copying longer ones would be too costly for other clients."""
        page = HistoryPage((post(),) * 100, more=False)
        longer = HistoryPage((post(),) * 101, more=False)
        for name, key, short, long in (
            ("users", "users", UserNames(("ana",) * 100), UserNames(("ana",) * 101)),
            ("channels", "channels", ChannelNames(("geral",)), ChannelNames(("geral",) * 101)),
            ("history_channel", "messages", page, longer),
        ):
            outer = decode(write(Header(Dialect.SERVICE, Encoding.JSON, name), short, 9, 1.5))
            self.assertEqual((outer["success"], outer[key]), (True, outer["data"][key]))
            outer = decode(write(Header(Dialect.SERVICE, Encoding.JSON, name), long, 9, 1.5))
            self.assertNotIn(key, outer)

    def test_json_history_contains_each_post_only_once(self):
        """Clients without a JSON library extract posts from the raw text."""
        page = HistoryPage((post(),), more=False)
        self.assertEqual(
            write(Header(Dialect.SERVICE, Encoding.JSON, "history"), page, 9, 1.5).count(b'"seq":'), 1
        )

    def test_success_reply_never_contains_the_word_erro(self):
        for (name, result), (dialect, encoding) in itertools.product(RESULTS.items(), COMBINATIONS):
            self.assertNotIn(b"erro", write(Header(dialect, encoding, name), result, 9, 1.5))


class ErrorTests(RepliesCase):
    def test_error_reply_has_code_message_field_and_reason(self):
        refusal = Refusal(Code.INVALID_FIELD, "user", Reason.EMPTY)
        message = refusal.sentence()
        fields = {
            "status": "erro",
            "erro": "campo_invalido",
            "description": message,
            "message": message,
            "definitivo": True,
            "campo": "user",
            "motivo": "vazio",
        }
        for encoding in Encoding:
            self.assertEqual(self.inner("login", refusal, Dialect.SERVICE, encoding), fields)
            self.assertEqual(
                self.inner("login", refusal, Dialect.NATIVE, encoding), {**fields, "msg": message}
            )

    def test_timeout_reply_says_that_the_outcome_is_unknown_and_when_to_retry(self):
        inner = self.inner("publish", Refusal(Code.TIMED_OUT), Dialect.SERVICE)
        self.assertEqual((inner["definitivo"], inner["tente_em"]), (False, 1.0))
        inner = self.inner("publish", Refusal(Code.NO_SUCH_CHANNEL), Dialect.SERVICE)
        self.assertNotIn("tente_em", inner)

    def test_error_reply_suggests_a_similar_name(self):
        """In JSON, the suggestion is omitted if it contains a keyword that clients search for."""
        for name, (dialect, encoding) in itertools.product(("geral", "eBOOK", "o sucesso"), COMBINATIONS):
            refusal = Refusal(Code.NO_SUCH_CHANNEL, "canal", similar=name)
            body = refuse(Header(dialect, encoding, "publish"), refusal, 9, 1.5)
            shown = encoding is Encoding.MSGPACK or name == "geral"
            self.assertEqual(decode(body)[dialect.value[1]].get("parecido"), name if shown else None)
            self.assertEqual(read(body).result.similar, name if shown else None)

    def test_error_reply_echoes_the_request_id(self):
        for dialect, encoding in COMBINATIONS:
            body = refuse(Header(dialect, encoding, "login", "k:1"), Refusal(Code.FULL), 9, 1.5)
            self.assertEqual(decode(body)[dialect.value[1]]["id"], "k:1")

    def test_error_reply_never_contains_the_words_ok_or_sucesso(self):
        names = (*OPERATIONS_BY_NAME, "error", "apagar")
        refusals = [Refusal(code, "canal", reason) for code in Code for reason in (None, *Reason)]
        for refusal, (dialect, encoding) in itertools.product(refusals, COMBINATIONS):
            body = refuse(Header(dialect, encoding, "login"), refusal, 9, 1.5)
            self.assertNotIn(b"OK", body)
            self.assertNotIn(b"sucesso", body)
        for name, (dialect, encoding) in itertools.product(names, COMBINATIONS):
            body = refuse(Header(dialect, encoding, name), Refusal(Code.FULL), 9, 1.5)
            self.assertNotIn(b"OK", body)
            self.assertNotIn(b"sucesso", body)

    def test_undecodable_request_gets_an_error_reply_in_the_service_and_data_format(self):
        for body, encoding in ((b"{", Encoding.JSON), (b"\xc1", Encoding.MSGPACK), (b"", Encoding.MSGPACK)):
            reply = refuse(
                fallback_header(body), Refusal(Code.MALFORMED, reason=Reason.NOT_DECODABLE), 9, 1.5
            )
            self.assertEqual(reply[:1] == b"{", encoding is Encoding.JSON)
            outer = decode(reply)
            self.assertEqual((outer["service"], outer["data"]["status"]), ("error", "erro"))


class EchoTests(SynchronousTestCase):
    """Tests that replies don't echo the values that a client sent."""

    MARK = "Zq7sucessoOKerroZq7"

    def replies(self, outer):
        for encoding in Encoding:
            body = msgpack.packb(outer) if encoding is Encoding.MSGPACK else json.dumps(outer).encode()
            incoming = request_codec.read(body)
            request = incoming.request
            if isinstance(request, Refusal):
                yield refuse(incoming.header, request, 9, 1.5)
            else:
                for refusal in (Refusal(code, "canal") for code in Code):
                    yield refuse(incoming.header, refusal, 9, 1.5)
                name = incoming.header.name
                if not isinstance(RESULTS[name], UserNames | ChannelNames | HistoryPage):
                    yield write(incoming.header, RESULTS[name], 9, 1.5)

    def test_reply_echoes_no_field_value_of_the_request(self):
        mark = self.MARK
        fields = dict.fromkeys(("user", "canal", "receptor", "message", "com", "leitura", "x"), mark)
        for name_key, inner_key in (dialect.value for dialect in Dialect):
            for name in (*OPERATIONS_BY_NAME, mark):
                for outer in (
                    {name_key: name, inner_key: fields},
                    {name_key: name, inner_key: {**fields, "timestamp": mark, "clock": mark}},
                    {name_key: name, inner_key: {**fields, "user": mark * 4}},
                    {name_key: name, inner_key: {**fields, "message": [mark]}},
                    {name_key: name, inner_key: {**fields, "id": mark * 4}},
                    {name_key: name, inner_key: mark},
                    {name_key: name, inner_key: fields, "replicado": mark},
                ):
                    for reply in self.replies(outer):
                        self.assertNotIn(b"Zq7", reply)


class AnswerTests(SynchronousTestCase):
    def answer(self, **changes):
        fields = {
            "code": "",
            "field": "",
            "id": "k:1",
            "flag": True,
            "number": 5,
            "index": 7,
            "term": 2,
            "chain": RECEIPT.chain,
            "clock": 9,
        }
        return Answer(**{**fields, **changes})

    def test_state_machine_answer_without_an_error_becomes_the_result_type_of_its_request(self):
        for request, result in (
            (requests.Login("ana"), LoggedIn(True)),
            (requests.CreateChannel(user="", channel="geral"), ChannelCreated(True)),
            (requests.Publish("ana", "geral", "oi"), Posted("k:1", 5, Receipt(7, 2, RECEIPT.chain))),
            (requests.Send("ana", "bia", "oi"), Posted("k:1", 5, Receipt(7, 2, RECEIPT.chain))),
        ):
            self.assertEqual(result_of(request, self.answer(), StateMachine.empty(9, 9)), result)

    def test_state_machine_answer_with_an_error_code_becomes_a_refusal_with_that_code(self):
        request = requests.Publish("ana", "geral", "oi")
        for code in Code:
            self.assertEqual(
                result_of(request, self.answer(code=code.value.code), StateMachine.empty(9, 9)), Refusal(code)
            )
        self.assertEqual(
            result_of(request, self.answer(code="nome_em_uso", field="user"), StateMachine.empty(9, 9)),
            Refusal(Code.NAME_IN_USE, "user"),
        )


class DecodingTests(SynchronousTestCase):
    def test_refusal_is_decoded_with_its_message(self):
        refusal = Refusal(Code.INVALID_FIELD, "user", Reason.EMPTY)
        for dialect, encoding in COMBINATIONS:
            header = Header(dialect, encoding, "login", "k:1")
            received = read(refuse(header, refusal, 9, 1.5))
            self.assertEqual(received, DecodedReply(header, 9, 1.5, refusal, refusal.sentence()))

    def test_decoded_refusal_takes_definite_from_the_reply_rather_than_from_its_error_code(self):
        for definite in (False, True):
            refusal = Refusal(Code.NO_LEADER, definite=definite)
            header = Header(Dialect.NATIVE, Encoding.MSGPACK, "login")
            self.assertEqual(read(refuse(header, refusal, 9, 1.5)).result, refusal)

    def test_unknown_error_code_is_decoded_as_unspecified(self):
        inner = {
            "status": "erro",
            "erro": "novidade",
            "description": "Novo.",
            "definitivo": True,
            "motivo": "novo",
        }
        received = read(msgpack.packb({"opcao": "login", "dados": inner}))
        self.assertEqual(received.result, Refusal(Code.UNSPECIFIED, definite=True))
        self.assertEqual(received.message, "Novo.")
        self.assertEqual((received.clock, received.timestamp), (None, None))

    def test_decoder_blanks_an_error_description_that_has_control_characters_or_is_no_string(self):
        for text in ("\x1b[2J", "a\nb", 5, None):
            inner = {
                "status": "erro",
                "erro": "cheio",
                "definitivo": True,
                "description": text,
                "campo": text,
            }
            received = read(msgpack.packb({"opcao": "login", "dados": inner}))
            self.assertEqual((received.message, received.result), ("", Refusal(Code.FULL)))

    def test_reply_with_invalid_utf8_anywhere_is_refused(self):
        for name, result in RESULTS.items():
            header = Header(Dialect.NATIVE, Encoding.MSGPACK, name)
            body = write(header, result, 9, 1.5)
            for word in re.finditer(rb"[a-z]{4,}", body):
                self.assertRaises(Refusal, read, body[: word.end() - 1] + b"\xff" + body[word.end() :])

    def test_malformed_reply_is_refused(self):
        good = decode(write(Header(Dialect.NATIVE, Encoding.MSGPACK, "publish"), RESULTS["publish"], 9, 1.5))
        for changes in (
            {"status": None},
            {"status": "talvez"},
            {"status": []},
            {"status": "erro"},
            {"id": 5},
            {"seq": "5"},
            {"seq": -1},
            {"seq": 2**60},
            {"recibo": None},
            {"recibo": {}},
            {"recibo": {"indice": 1, "termo": 1, "hash": "zz"}},
            {"recibo": {"indice": 1, "termo": 1, "hash": 5}},
            {"recibo": {"indice": True, "termo": 1, "hash": "00"}},
        ):
            body = msgpack.packb({**good, "dados": {**good["dados"], **changes}})
            self.assertRaises(Refusal, read, body)
        for outer in (
            {**good, "opcao": "apagar tudo"},
            {**good, "opcao": "ajustes"},
            {**good, "opcao": 5},
            {**good, "dados": []},
            {"opcao": "login", "dados": {"status": "sucesso", "existente": 1}},
            {"opcao": "listar", "dados": {"status": "sucesso", "lista": [5], "mais": False}},
            {"opcao": "listar", "dados": {"status": "sucesso", "lista": "ana", "mais": False}},
            {"opcao": "listar historico", "dados": {"status": "sucesso", "messages": [1], "mais": False}},
        ):
            self.assertRaises(Refusal, read, msgpack.packb(outer))

    def test_settings_with_unencodable_values_are_refused(self):
        for value in ('"\\ud800"', "99999999999999999999"):
            body = '{"service":"settings","data":{"status":"sucesso","ajustes":{"lido":{"a":%s}},"clock":1,"timestamp":1.5}}'
            self.assertRaises(Refusal, read, (body % value).encode())

    def test_file_name_with_invalid_utf_8_is_refused(self):
        body = write(Header(Dialect.SERVICE, Encoding.MSGPACK, "download"), EXAMPLES[FileRead], 9, 1.5)
        read(body)
        self.assertRaises(Refusal, read, body.replace(b"plano.pdf", b"plan\xd7.pdf"))

    def test_decoded_history_page_has_only_the_public_fields_of_each_post(self):
        header = Header(Dialect.NATIVE, Encoding.MSGPACK, "listar historico")
        received = read(write(header, HistoryPage((post(), post(INBOX)), more=True), 9, 1.5))
        self.assertEqual(
            received.result, PublishedPage((published(post()), published(post(INBOX))), more=True)
        )

    def test_list_of_100000_users_can_be_decoded(self):
        header = Header(Dialect.NATIVE, Encoding.MSGPACK, "listar usuarios")
        names = UserNames(tuple(f"{n:020}" for n in range(100_000)))
        self.assertEqual(read(write(header, names, 9, 1.5)).result, names)


TUPLES = st.lists(NAMES, max_size=6).map(tuple)
CASES = st.one_of(
    st.tuples(st.just("login"), st.builds(LoggedIn, st.booleans())),
    st.tuples(st.just("channel"), st.builds(ChannelCreated, st.booleans())),
    st.tuples(st.just("users"), st.builds(UserNames, TUPLES, st.booleans())),
    st.tuples(st.just("channels"), st.builds(ChannelNames, TUPLES, st.booleans())),
    st.tuples(
        st.sampled_from(("publish", "message")),
        st.builds(
            Posted,
            st.just("k:1"),
            st.integers(1, CLOCK_MAX),
            st.builds(
                Receipt,
                st.integers(1, CLOCK_MAX),
                st.integers(1, CLOCK_MAX),
                st.binary(min_size=32, max_size=32),
            ),
        ),
    ),
    st.tuples(
        st.just("history"),
        st.builds(PublishedPage, st.lists(POSTS, max_size=4).map(tuple), st.booleans()),
    ),
)


class PropertyTests(SynchronousTestCase):
    @given(
        CASES, st.sampled_from(COMBINATIONS), st.integers(0, 3), st.integers(0, CLOCK_MAX), st.floats(0, 1e11)
    )
    @PROPERTY_SETTINGS
    def test_reply_survives_a_round_trip(self, case, combination, which, clock, timestamp):
        operation, result = case
        names = OPERATIONS_BY_NAME[operation].names
        header = Header(*combination, names[which % len(names)], "k:1")
        self.assertEqual(
            read(write(header, result, clock, timestamp)), DecodedReply(header, clock, timestamp, result)
        )

    @given(
        st.binary(max_size=80),
        CASES,
        st.sampled_from(COMBINATIONS),
        st.lists(st.tuples(st.integers(0, 10_000), st.integers(0, 255)), min_size=1, max_size=3),
    )
    @PROPERTY_SETTINGS
    def test_corrupted_reply_raises_only_refusals(self, junk, case, combination, edits):
        operation, result = case
        body = write(Header(*combination, operation, "k:1"), result, 9, 1.5)
        mutated = bytearray(body)
        for place, byte in edits:
            mutated[place % len(mutated)] = byte
        for one in (junk, b"{" + junk, bytes(mutated), body[: edits[0][0] % len(body)]):
            try:
                read(one)
            except Refusal as refusal:
                self.assertIsInstance(refusal.code, Code)
