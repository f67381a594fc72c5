r"""The description of the HTTP API, and its English names.

To fuzz it, run this against a board that you can throw away, with an administrator's token::

    pip install schemathesis
    st run http://127.0.0.1:5559/api/openapi.json -H "Authorization: Bearer $token" \
        --exclude-path /api/events --exclude-checks positive_data_acceptance,negative_data_rejection

The excluded checks expect the board to accept exactly what the schemas allow. But it tolerates empty values,
and has rules that they don't state, such as limits in bytes.
"""

import json
import re
from urllib.parse import urlencode, urljoin

from jsonschema import Draft202012Validator

from bulletin.core.codec import pack_json
from bulletin.core.operations.english import SETTINGS, with_english_names
from bulletin.core.operations.replies import fields_of_result
from bulletin.core.wire.envelope import Dialect, Encoding, Header
from tests.core.operations.sample_replies import RESULTS
from tests.core.server.case import PHOTO
from tests.roles.web.feed_case import FeedTestCase

KEYWORDS = {"$ref", "type", "description", "enum", "format", "pattern", "minimum", "minLength", "maxLength"}
KEYWORDS |= {"items", "properties", "additionalProperties", "required"}
TYPES = {"null", "boolean", "integer", "number", "string", "array", "object"}


class DescriptionTests(FeedTestCase):
    def setUp(self):
        super().setUp()
        self.document = self.request("/api/openapi.json").json

    def validate(self, described, data):
        schema = described["content"]["application/json"]["schema"]
        Draft202012Validator(schema | {"components": self.document["components"]}).validate(data)

    def call(self, name, status="200", **fields):
        """Call an operation as it is described, and check both bodies against the description."""
        path, bearer = f"/api/{name}", f"Bearer {self.ana['token']}"
        (method, described), *_ = self.document["paths"][path].items()
        if method == "post":
            self.validate(described["requestBody"], fields)
            response = self.request(path, body=fields, Authorization=bearer)
        else:
            self.assertLessEqual(fields.keys(), {each["name"] for each in described["parameters"]})
            response = self.request(f"{path}?{urlencode(fields)}", Authorization=bearer)
        self.assertEqual(str(response.status)[0], status[0], response.body)
        self.validate(described["responses"][status], response.json)
        return response.json

    def test_base_url_keeps_the_path_of_the_board_and_works_with_its_final_slash(self):
        (server,) = self.document["servers"]
        self.assertEqual(urljoin("/board/api/openapi.json", server["url"]), "/board/")
        self.assertEqual(self.request(urljoin("/api/openapi.json", server["url"]) + "/api/about").status, 200)

    def assert_is_schema(self, schema):
        """Validators ignore a misspelled keyword, so check for those."""
        self.assertLessEqual(schema.keys(), KEYWORDS)
        if "$ref" in schema:
            self.assertIn(
                schema["$ref"].removeprefix("#/components/schemas/"), self.document["components"]["schemas"]
            )
        kinds = schema.get("type", [])
        self.assertLessEqual({kinds} if isinstance(kinds, str) else {*kinds}, TYPES)
        self.assertLessEqual({*schema.get("required", ())}, schema.get("properties", {}).keys())
        inner = [schema[key] for key in ("items", "additionalProperties") if key in schema]
        for each in (*inner, *schema.get("properties", {}).values()):
            self.assert_is_schema(each)

    def test_document_has_the_structure_of_openapi(self):
        document, ids, schemas = self.document, [], [*self.document["components"]["schemas"].values()]
        self.assertEqual(document.keys(), {"openapi", "info", "servers", "security", "paths", "components"})
        self.assertEqual(
            (document["openapi"], document["info"].keys()), ("3.1.0", {"title", "version", "description"})
        )
        self.assertEqual(
            document["security"], [{name: [] for name in document["components"]["securitySchemes"]}, {}]
        )
        for path, methods in document["paths"].items():
            self.assertRegex(path, "^/api/[a-z_/{}]+$")
            self.assertLessEqual(methods.keys(), {"get", "post", "put"})
            for method in methods.values():
                parameters, body = method.pop("parameters", []), method.pop("requestBody", {"content": {}})
                self.assertEqual(
                    (method.keys(), method["responses"].keys()),
                    ({"operationId", "summary", "responses"}, {"200", "4XX", "5XX"}),
                )
                in_path = [each["name"] for each in parameters if each["in"] != "query" and each["required"]]
                self.assertEqual(in_path, re.findall(r"\{(\w+)", path))
                self.assertLessEqual({each["in"] for each in parameters}, {"path", "query"})
                contents = [each["content"] for each in (body, *method["responses"].values())]
                schemas += [each["schema"] for content in contents for each in content.values()]
                schemas += [each["schema"] for each in parameters]
                ids.append(method["operationId"])
        self.assertEqual(len(ids), len({each for each in ids if re.fullmatch("[a-z_]+", each)}))
        for schema in schemas:
            self.assert_is_schema(schema)

    def test_example_of_every_result_fits_its_schema(self):
        described = [name for name in RESULTS if f"/api/{name}" in self.document["paths"]]
        self.assertGreater(len(described), 50)
        for name in described:
            method, *_ = self.document["paths"][f"/api/{name}"].values()
            body = pack_json(
                with_english_names(
                    fields_of_result(Header(Dialect.SERVICE, Encoding.JSON, name), RESULTS[name])
                )
            )
            self.validate(method["responses"]["200"], json.loads(body))

    def test_what_is_sent_in_english_is_read_in_english(self):
        self.call("poll", channel="geral", question="?", options=["a", "b"])
        self.done("vote", token=self.token("nome"), channel="geral", seq=1, options=[2])
        self.call("upload", file=PHOTO, size=3, part=1, data="YWJj")
        self.call(
            "publish",
            channel="geral",
            message="oi",
            reply=1,
            files=[{"id": PHOTO, "name": "a", "type": "a/b"}],
        )
        poll, reply = self.call("history", channel="geral", consistency="linearizable")["messages"]
        self.assertEqual(poll["poll"]["votes"], {"nome": [2]})  # a user's name is no field
        self.assertEqual((reply["reply"], reply["responde"], reply["files"][0]["size"]), (1, 1, 3))
        binary = self.request("/api/download", body={"file": PHOTO, "binary": True})
        self.assertEqual(binary.json["parts"], ["YWJj"])
        typos = {"user": "caio", "channel": "geral", "message": "oi", "reply": "1", "reply_to": 1}
        self.assertEqual(self.request("/api/publish", body=typos).json["ignored"], ["reply", "reply_to"])
        self.call("changes", only_read="true")
        error = self.call("history", "4XX", channel="nenhum")
        self.assertEqual((error["error"], error["field"]), ("no_such_channel", "channel"))

    def test_settings_and_their_values_have_english_names(self):
        self.call("set", setting="role", channel="geral", which="bia", value="moderator")
        self.call("set", setting="topic", channel="geral", value="moderator")
        self.call("set", setting="policy", value="invite")
        channel, board = self.call("settings", channel="geral"), self.call("settings")
        self.assertEqual(channel["settings"]["role"], {"ana": "owner", "bia": "moderator"})
        self.assertEqual(channel["settings"]["topico"], "moderator")
        self.assertEqual((board["settings"]["politica"], self.call("about")["access"]), ("convite", "invite"))
        self.assertEqual({*channel["ajustes"], *board["ajustes"]} - SETTINGS.keys(), set())
        last = self.call("settings", log="true")["settings"]["log"][-1]
        self.assertEqual((last["setting"], last["value"]), ("policy", "invite"))
