"""The web role's steps of single sign-on."""

import json
import re
from base64 import urlsafe_b64encode
from hashlib import sha256
from pathlib import Path
from unittest.mock import ANY
from urllib.parse import parse_qsl, urlsplit

from ruamel.yaml import YAML
from twisted.internet.defer import execute
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.identity_provider import Provider
from bulletin.core.board.settings import PROVIDER
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.roles.oidc.workers import Workers
from bulletin.roles.web import sso
from bulletin.roles.web.options import SSO_SECRET, Options
from tests.support.core_backed_board import BOARD_URL, CoreBoard
from tests.support.fake_browser import WebTestCase
from tests.support.http_provider import DISCOVERY, HttpProvider
from tests.support.id_tokens import CLIENT, TokenIssuer
from tests.support.memory_cluster import WALL


class CodeFlowTests(WebTestCase):
    make_board = CoreBoard

    def setUp(self):
        self.patch(Workers, "run", lambda _self, function: execute(function))
        super().setUp()
        self.provider, self.tokens = HttpProvider(self), TokenIssuer(lambda: WALL + self.board.time)
        self.board.fetch_keys = self.tokens.fetch_keys
        self.board.with_page().configure(
            PROVIDER, Provider(self.provider.issuer, CLIENT, "Escola", "openid", "", "", 7)
        )
        self.board.run(0.3)

    def post(self, step, cookie="", **fields):
        response = self.request(f"/api/sso_{step}", body=fields, Cookie=cookie)
        self.pass_time(0.1)
        return response

    def start(self, **fields):
        """Return the query for the provider, and the attempt's cookie."""
        response = self.post("start", **fields)
        cookie = re.search("Set-Cookie: ([^;]+);.*HttpOnly", response.head)[1]
        self.assertNotIn(cookie.partition("=")[2], response.body.decode())
        return dict(parse_qsl(urlsplit(response.json["url"]).query)), cookie

    def test_client_chooses_the_prompt_but_not_the_redirect(self):
        query, _ = self.start(prompt=True, redirect_uri="https://elsewhere.invalid/")
        self.assertEqual((query["prompt"], query["redirect_uri"]), ("login", f"{BOARD_URL}/"))
        self.assertEqual(query["max_age"], "60")
        self.assertFalse({"prompt", "max_age", "claims"} & self.start()[0].keys())

    def test_configured_claims_are_requested_for_the_id_token(self):
        self.provider.discovery["claims_parameter_supported"] = True
        self.board.configure(
            PROVIDER, Provider(self.provider.issuer, CLIENT, "Escola", "openid", "groups=a", "email", 7)
        )
        self.assertGreater(int(self.start()[0]["max_age"]), 0)
        requested = json.loads(self.start()[0]["claims"])["id_token"]
        self.assertEqual(requested, dict.fromkeys(["groups", "email", "email_verified"]))

    def test_provider_gets_a_standard_request_and_then_the_verifier_of_its_challenge(self):
        query, cookie = self.start()
        fixed = {
            "response_type": "code",
            "client_id": CLIENT,
            "scope": "openid",
            "code_challenge_method": "S256",
        }
        self.assertEqual(
            query, fixed | dict.fromkeys(("redirect_uri", "state", "nonce", "code_challenge"), ANY)
        )
        self.provider.responses["/token"] = 200, {"id_token": "t"}
        reply = self.post("exchange", cookie, state=query["state"], code="c", iss=self.provider.issuer).json
        (form,) = self.provider.exchanges
        challenge = urlsafe_b64encode(sha256(form["code_verifier"].encode()).digest()).decode().rstrip("=")
        self.assertEqual(
            (reply["id_token"], form["code"], form["redirect_uri"], challenge),
            ("t", "c", query["redirect_uri"], query["code_challenge"]),
        )

    def test_scopes_and_nested_claims_are_requested_but_no_address_without_mail(self):
        self.provider.discovery["claims_parameter_supported"] = True
        self.board.configure(
            PROVIDER,
            Provider(self.provider.issuer, CLIENT, "Escola", "openid profile email", "a.b.c=d", "", 7),
        )
        self.assertCountEqual(
            json.loads(self.start()[0]["claims"])["id_token"], ["name", "preferred_username", "a.b.c", "a"]
        )

    def test_steps_are_refused_while_busy_or_without_a_provider_or_a_board(self):
        query, cookie = self.start()

        def refusals():
            replies = [
                self.post(step, cookie, state=query["state"], code="c").json for step in ("start", "exchange")
            ]
            return [reply.get("motivo") or reply.get("erro") for reply in replies]

        self.patch(sso, "CALLS_MAX", 0)
        self.assertEqual(refusals(), [None, "sobrecarregado"])  # the discovery document is cached
        self.board.configure(PROVIDER, None)
        self.assertEqual(refusals(), [Reason.SSO_OFF.word] * 2)
        self.board.refuses = lambda _: Refusal(Code.DISK_FULL)
        self.assertEqual(refusals(), ["disco_cheio"] * 2)

    def test_code_is_exchanged_only_with_this_browsers_state_and_the_right_issuer(self):
        (query, cookie), (other, other_cookie) = self.start(), self.start()
        swapped = f"{cookie.split('=')[0]}={other_cookie.split('=')[1]}"
        attempts = [(cookie, state) for state in (other["state"], "", None, ["x"], "é")]
        for sent, state in (*attempts, ("", query["state"]), ("", ""), (swapped, query["state"])):
            for step in ("exchange", "finish"):
                reply = self.post(step, sent, state=state, code="c", id_token="t").json
                self.assertEqual(reply["motivo"], Reason.SSO_EXPIRED.word)
        self.assertEqual(
            self.post("exchange", cookie, state=query["state"], code="c", iss="other").status, 403
        )
        self.assertEqual(self.provider.exchanges, [])

    def test_failures_count_from_zero_by_step_and_cause(self):
        def failures():
            samples = [each for each in self.web.samples() if each.name == "web_sso_failures_total"]
            return {(each.labels["step"], each.labels["cause"]): each.value for each in samples}

        expected = failures()
        self.provider.responses[DISCOVERY] = (503, {})
        self.post("start")
        expected["discovery", "unavailable"] += 1
        self.provider.responses[DISCOVERY] = (200, self.provider.discovery)
        for status, cause in ((401, "client_rejected"), (500, "unavailable"), (400, "invalid_token")):
            self.provider.responses["/token"] = (status, {})
            query, cookie = self.start()
            self.post("exchange", cookie, state=query["state"], code="c")
            expected["exchange", cause] += 1
        self.assertEqual(failures(), expected)

    def test_login_replaces_the_secret_with_the_token_of_the_identitys_account(self):
        for fields in ({"user": "bia", "create": True}, {"user": "somebody else"}):
            query, cookie = self.start()
            id_token = self.tokens.sign(self.tokens.claims(query["nonce"], iss=self.provider.issuer))
            head = self.post("finish", cookie, state=query["state"], id_token=id_token, **fields).head
            self.assertIn(f"{cookie.split('=')[0]}=; Max-Age=0", head)
            login = re.search(r"bulletin-\w+=bib_\w+", head)[0]
            settings = self.request("/api/settings?user=bia", Cookie=login).json["settings"]
            self.assertTrue(settings["provider"]["linked"])


class ComposeTests(SynchronousTestCase):
    def test_only_the_web_role_gets_the_secret(self):
        services = YAML(typ="safe").load(Path(__file__).parents[3] / "docker-compose.yml")["services"]
        holders = [name for name, service in services.items() if SSO_SECRET.variable in str(service)]
        self.assertEqual(holders, ["web"])
        environment = {
            name: "s3cret"
            for name, value in services["web"]["environment"].items()
            if value == "${BULLETIN_SSO_SECRET:-}"
        }
        options = Options(environment)
        options.parseOptions(services["web"]["command"][1:])
        self.assertEqual(options["sso-secret"], "s3cret")
