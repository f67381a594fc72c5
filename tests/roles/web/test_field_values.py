"""Over HTTP, every value of every field is understood, refused, or listed in ``ignored``."""

from typing import get_args, get_origin
from urllib.parse import urlencode

from bulletin.client.operation_descriptions import wire_type
from bulletin.core.operations.table import OPERATIONS_BY_NAME
from bulletin.roles.web.json_schemas import Schemas
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import WebTestCase
from tests.support.operation_cases import FURTHER_FIELDS, AgreeableBoard, valid_fields

SPELLINGS = {
    True: ("true", "True", "TRUE", "1", "yes", "Y", "on", "Sim", 1, 1.0),
    False: ("false", "False", "0", "NO", "n", "off", "Não", "nao", 0),
}
NO_FLAGS = ("maybe", "None", 2, 0.5, [], [True], {})
WRONG_VALUES = (True, 7, 1.5, "seven", [[7]], {"seven": 7})

LISTS = {(str, ...): ["a", "b"], (int, ...): [1, 2], (str, str, str): ["a", "", "b"]}
"""An example of each type of list that a form can express."""


def every_field():
    """Yield an operation, a valid request for it, and a field's name and type. A shared field comes once."""
    seen = set()
    for operation in dict.fromkeys(OPERATIONS_BY_NAME.values()):
        if (name := operation.names[1]) == "hook":
            continue  # It has its own path and format.
        for attribute, field in operation.fields:
            if (name, field.english) == ("schedule", "anonymous"):
                continue  # It exists only to be refused.
            if (key := (field, name in FURTHER_FIELDS and name)) not in seen:
                seen.add(key)
                yield (
                    name,
                    valid_fields(operation),
                    field.english,
                    wire_type(operation.request, attribute, field),
                )


class EveryFieldTests(WebTestCase):
    make_board = AgreeableBoard

    def outcome(self, operation, valid, field, value):
        """Return the request that reaches the board, or how the sender learns that the value had no effect."""
        response = self.request(f"/api/{operation}", body=valid | {field: value})
        if response.status != 200:
            self.assertEqual((response.status, response.json["field"]), (400, field), (operation, value))
            return "refused"
        return "ignored" if field in response.json.get("ignored", ()) else self.board.seen[-1].request

    def test_flag_takes_every_spelling_and_refuses_the_rest(self):
        flags = [case for *case, kind in every_field() if kind is bool]
        self.assertGreater(len(flags), 40)
        for case in flags:
            if (yes := self.outcome(*case, value=True)) == "ignored":
                continue  # It belongs to another setting.
            if case[-1] != "binary":  # HTTP always sends base64.
                self.assertNotEqual(yes, self.outcome(*case, value=False), case)
            for meaning, spellings in SPELLINGS.items():
                expected = self.outcome(*case, meaning)
                for spelling in spellings:
                    self.assertEqual(self.outcome(*case, spelling), expected, (case, spelling))
            for value in NO_FLAGS:
                self.assertEqual(self.outcome(*case, value), "refused", (case, value))
            self.assertEqual(self.outcome(*case, ""), self.outcome(*case, None), case)

    def test_form_repeats_the_field_of_any_list(self):
        lists = [
            (*case, items)
            for *case, kind in every_field()
            if get_origin(kind) is tuple and (items := LISTS.get(get_args(kind)))
        ]
        self.assertGreater(len(lists), 15)
        needed = {
            "set": {"setting": "private", "value": True},
            "create_link": {"guest": True},
            "reschedule": {"at": 2_000_000_000, "time_zone": "UTC"},
        }
        words = {("set_profile", "remove"): ["about", "photo"]}  # This list takes only certain words.
        for operation, valid, field, any_items in lists:
            items = words.get((operation, field), any_items)
            fields = valid | needed.get(operation, {}) | {field: items}
            self.assertNotIn(self.outcome(operation, fields, field, items), ("refused", "ignored"), fields)
            as_json = self.board.seen[-1].request
            response = self.request(f"/api/{operation}", body=urlencode(fields, doseq=True).encode())
            self.assertEqual(response.status, 200, (operation, fields, response.body))
            self.assertEqual(self.board.seen[-1].request, as_json)

    def test_form_has_a_number_wherever_json_has(self):
        for operation, valid, field, kind in every_field():
            if kind in (int, float):
                form = urlencode(valid | {field: 1}, doseq=True).encode()
                reason = self.request(f"/api/{operation}", body=form).json.get("reason")
                self.assertNotEqual(reason, "wrong_type", (operation, field))

    def test_refusal_names_a_field_as_it_was_sent(self):
        post = {"user": "ana", "channel": "geral", "message": "oi"}
        for operation, field in ("publish", "careful"), ("history", "consistency"):
            response = self.request(f"/api/{operation}", body=post | {field: "maybe"})
            self.assertIn(field, response.json["message"])

    def test_missing_field_has_its_documented_name(self):
        response = self.request("/api/create_link", body={"key": "k" * 22})
        self.assertIn("field kind ", response.json["message"])

    def test_every_documented_word_is_accepted(self):
        for name, valid, field, _ in every_field():
            operation = OPERATIONS_BY_NAME[name]
            schema = Schemas().of_request(operation.request, operation.fields)["properties"][field]
            for word in (
                schema.get("enum", ()) if field not in ("setting", "kind") else ()
            ):  # They need more fields.
                self.assertNotEqual(self.outcome(name, valid, field, word), "refused", (name, field, word))
        report = OPERATIONS_BY_NAME["close_report"]
        self.assertNotIn("enum", Schemas().of_request(report.request, report.fields)["properties"]["report"])

    def test_value_of_a_wrong_type_is_refused_or_listed(self):
        for *case, kind in every_field():
            for value in WRONG_VALUES:
                is_right = type(value) is kind or (kind, type(value)) == (float, int)
                if not is_right and not (case[-1] == "value" and value == "seven"):
                    self.assertIn(self.outcome(*case, value), ("refused", "ignored"), (case, value))


class MeaningTests(WebTestCase):
    make_board = CoreBoard

    def setUp(self):
        super().setUp()
        self.token = self.board.account("ana")
        self.form("channel", channel="geral")

    def form(self, operation, **fields):
        body = urlencode(fields).encode()
        response = self.request(f"/api/{operation}", body=body, Authorization=f"Bearer {self.token}")
        self.assertEqual(response.status, 200, response.body)
        return response.json

    def test_form_that_python_wrote_makes_a_private_channel(self):
        self.assertNotIn("ignored", self.form("channel", channel="notas", private=True))
        self.assertIs(self.form("settings", channel="notas")["settings"]["private"], True)

    def test_boolean_setting_takes_the_spellings_of_a_flag(self):
        for value in (True, False):
            self.form("set", setting="archived", channel="geral", value=value)
            self.assertIs(self.form("settings", channel="geral")["settings"].get("archived", False), value)

    def test_whole_float_is_a_post_number(self):
        self.assertNotIn("ignored", self.form("publish", channel="geral", message="?"))
        self.form("publish", channel="geral", message="!", reply=1.0)
        self.board.do("publish", token=self.token, channel="geral", message="!!", reply=1.0)
        self.assertEqual([post.get("responde") for post in self.board.posts()], [None, 1, 1])

    def test_fields_without_effect_are_listed(self):
        post = {"channel": "geral", "message": "oi"}
        for operation, fields, ignored in (
            ("publish", post | {"reply": -1}, ["reply"]),
            ("publish", post | {"content": "olá", "timestamp": "ontem"}, ["content", "timestamp"]),
            ("history", {"channel": "geral", "with": "bia", "careful": True}, ["with"]),
            ("set", {"setting": "display_name", "value": "Ana", "channel": "geral"}, ["channel"]),
            ("search", {"text": "oi", "time_zone": "Brasília", "utc_offset": -180}, ["time_zone"]),
            ("create_space", {"space": "7a", "language": "qq"}, ["language"]),
            ("create_space", {"space": "7b", "language": "en-GB"}, None),
        ):
            self.assertEqual(self.form(operation, **fields).get("ignored"), ignored, fields)

    def test_query_parameters_without_effect_are_listed(self):
        post = {"token": self.token, "channel": "geral", "message": "oi"}
        self.assertEqual(
            self.request("/api/publish?reply=1&channel=geral", body=post).json["ignored"], ["reply"]
        )
        self.assertEqual(self.request("/api/history?channel=geral&token=x").json["ignored"], ["token"])
