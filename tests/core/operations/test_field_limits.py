"""Fields with a check of their own accept their extreme values, and refuse the next ones by name."""

import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.content.reactions import EMOJIS_MAX
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import replies
from bulletin.core.operations.feed import LISTENERS_MAX
from bulletin.core.operations.spaces import ROLES_PER_REQUEST_MAX
from bulletin.core.operations.table import OPERATIONS_BY_NAME
from bulletin.core.wire import broker
from bulletin.core.wire.fields import fields_of
from tests.core.server.case import PHOTO
from tests.core.server.fakes import decoded_request

KEY = "k" * 22
NAMES = [f"aluno {number}" for number in range(ROLES_PER_REQUEST_MAX + 1)]
EMOJIS = [chr(0x1F400 + number) for number in range(EMOJIS_MAX + 1)]
POST = {"channel": "geral", "message": "oi"}
PROVIDER = {"issuer": "https://login.invalid", "client_id": "board", "label": "Escola"}
ODD_VALUES = "", "\0", "\udc80", "x" * 5000, b"x", -1, 2**64, 0.5, True
"""Each is also tried in a list, and as the value in a map."""


def attached(media_type):
    return POST | {"files": [{"id": PHOTO, "name": "a", "type": media_type}]}


def imported(emojis):
    return POST | {"source": "slack", "number": 1, "reactions": {emoji: ["ana"] for emoji in emojis}}


class RequestTests(SynchronousTestCase):
    def test_last_valid_and_first_invalid_value(self):
        for service, valid, invalid, field, reason in (
            ("changes", {"listeners": "\n".join("t" * LISTENERS_MAX)}, {"listeners": "t\n" * LISTENERS_MAX}, "listeners", Reason.OUT_OF_RANGE),
            ("user_data", {"which": "ana", "cursor": ["a", "b c", ""]}, {"cursor": ["a", "b"]}, "cursor", Reason.OUT_OF_RANGE),
            ("user_data", {"which": "ana"}, {"cursor": ["a", "b", "\0"]}, "cursor", Reason.OUT_OF_RANGE),
            ("publish", attached("text/plain; charset=utf-8"), attached("text/plaín"), "type", Reason.UNKNOWN_VALUE),
            ("import_post", imported(EMOJIS[1:]), imported(EMOJIS), "reactions", Reason.OUT_OF_RANGE),
            ("create_link", {"kind": "invite", "key": KEY}, {"kind": "join"}, "espaco", Reason.MISSING),
            ("set", {"setting": "nome", "value": "Escola"}, {"setting": "topico"}, "canal", Reason.MISSING),
            ("set_roles", {"space": "turma", "members": NAMES[1:]}, {"owners": NAMES[:1]}, "membros", Reason.TOO_MANY_ITEMS),
            ("set_roles", {"space": "turma", "remove": NAMES[1:]}, {"remove": NAMES}, "membros", Reason.TOO_MANY_ITEMS),
            ("channel", {"channel": "sala", "threads": True}, {"announcements": True}, "fios", Reason.ONE_KIND),
            ("upload", {"file": PHOTO, "size": 1, "part": 1, "data": "eA=="}, {"data": "eHg="}, "dados", Reason.OUT_OF_RANGE),
            ("create_link", {"kind": "reset", "key": KEY, "which": "bia"}, {"teacher": True}, "professor", Reason.UNKNOWN_VALUE),
            ("sso_set", PROVIDER, {"client_id": None}, "client_id", Reason.MISSING),
            ("sso_set", PROVIDER, {"label": None}, "label", Reason.MISSING),
        ):  # fmt: skip
            self.assertNotIsInstance(decoded_request(service, user="ana", **valid).operation, Refusal)
            refusal = decoded_request(service, user="ana", **valid | invalid).operation
            self.assertEqual(refusal, Refusal(Code.INVALID_FIELD, field, reason), service)


class ValidatorTests(SynchronousTestCase):
    def test_every_field_refuses_odd_values_with_a_name_and_a_reason(self):
        schemas = [
            schema for each in OPERATIONS_BY_NAME.values() for schema in (each.fields, fields_of(each.result))
        ]
        fields = {id(field): field for schema in schemas for _, field in schema}.values()
        values = [each for odd in ODD_VALUES for each in (odd, [odd], {"1": odd})]
        for field in fields:
            for value in values:
                try:
                    field.read({field.names[0]: value})
                except Refusal as refusal:
                    is_named = refusal.field or refusal.code is Code.MALFORMED  # such as a whole post
                    self.assertTrue(is_named and refusal.reason, (field.names, value))

    def test_last_valid_and_first_invalid_value_of_a_reply(self):
        def changes(users, positions):
            return {
                "cursor": "a:1",
                "users": users,
                "complete": True,
                "deliveries": [{"events": [], "to": positions}],
            }

        def read(service, fields):
            return replies.read(
                msgpack.packb({"service": service, "data": {"status": "OK", **fields}})
            ).result

        everybody = changes(["ana", None], [0, LISTENERS_MAX - 1])
        for service, valid, invalid, field, reason in (
            ("changes", everybody, changes([1], []), "users", Reason.WRONG_TYPE),
            ("changes", everybody, changes([], [True]), "to", Reason.WRONG_TYPE),
            ("changes", everybody, changes([], [-1, 0]), "to", Reason.OUT_OF_RANGE),
            ("changes", everybody, changes([], [0, LISTENERS_MAX]), "to", Reason.OUT_OF_RANGE),
            (
                "channels",
                {"channels": ["a"], "mais": False, "seqs": [CLOCK_MAX]},
                {"seqs": [1, 2]},
                "seqs",
                Reason.OUT_OF_RANGE,
            ),
            ("login", {"existente": True, "token": "bib_abc"}, {"token": "abc"}, "token", Reason.WRONG_TYPE),
            (
                "login",
                {"existente": True, "token": "bib_abc"},
                {"token": "bib_é"},
                "token",
                Reason.WRONG_TYPE,
            ),
        ):
            read(service, valid)
            refusal = self.assertRaises(Refusal, read, service, valid | invalid)
            self.assertEqual(refusal, Refusal(Code.INVALID_FIELD, field, reason))

    def test_rows_between_broker_and_server_are_checked_in_each_column(self):
        check, id_ = broker.TupleList(broker.ForwardedRequest, 9), bytes(broker.ID_BYTES)
        rows = [[id_, 1, 0, b""], [id_, broker.ATTEMPT_MAX, 9, b"x"]]
        self.assertEqual(check(rows, "pedidos"), tuple(map(broker.ForwardedRequest._make, rows)))
        for reason, invalid in (
            (Reason.WRONG_TYPE, (None, [id_, 1, 0], [id_, True, 0, b""], [id_, 1, 0, ""])),
            (
                Reason.OUT_OF_RANGE,
                ([id_[1:], 1, 0, b""], [id_, 0, 0, b""], [id_, broker.ATTEMPT_MAX + 1, 0, b""]),
            ),
            (Reason.OUT_OF_RANGE, ([id_, 1, -1, b""], [id_, 1, 10, b""])),
        ):
            for row in invalid:
                refusal = self.assertRaises(Refusal, check, [*rows, row], "pedidos")
                self.assertEqual(refusal, Refusal(Code.INVALID_FIELD, "pedidos", reason), row)
