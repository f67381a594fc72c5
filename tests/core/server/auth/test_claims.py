"""What the board makes of the claims that providers really send."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.identity_provider import Provider
from bulletin.core.board.mail_values import MailConfig
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import NAME_BYTES_MAX
from bulletin.core.server.auth import sso_claims

PROVIDER = Provider("https://login.invalid", "board", "Escola", "openid", "", "", 30)
VERIFIED = {"email": "Ana@School.invalid", "email_verified": True}


class ClaimTests(SynchronousTestCase):
    def test_nested_claims_get_paths_down_to_a_limited_depth_and_a_claim_with_dots_wins(self):
        claims = sso_claims.flattened({"a": {"b": {"c": {"d": {"e": {"f": 1}}}}, "x": 2}, "a.x": 3})
        self.assertEqual((claims["a.b.c.d.e"], "a.b.c.d.e.f" in claims, claims["a.x"]), ({"f": 1}, False, 3))

    def test_name_claim_must_have_one_valid_value(self):
        for value, name in (
            ("Jose\u0301", "José"),
            (["ana"], "ana"),
            (2024001, "2024001"),
            (["ana", "bia"], ""),
            ({"ana": 1}, ""),
            ("x" * (NAME_BYTES_MAX + 1), ""),
            ("\u202eana", ""),
        ):
            self.assertEqual(sso_claims.claimed_name(PROVIDER._replace(name_claim="id"), {"id": value}), name)
        self.assertEqual(sso_claims.claimed_name(PROVIDER, {"": "ana"}), "")

    def test_address_must_be_verified_or_at_a_trusted_domain(self):
        verified, unverified = sso_claims.VERIFIED_BY_PROVIDER, VERIFIED | {"email_verified": "false"}
        for trusted, claims, is_taken in (
            (verified, VERIFIED, True),
            (verified, unverified, False),
            ("other.invalid,school.invalid", unverified, True),
            ("other.invalid", VERIFIED, False),
            (verified, VERIFIED | {"email": ["ana@school.invalid"]}, False),
            (verified, VERIFIED | {"email": "ana"}, False),
        ):
            address = sso_claims.claimed_address(MailConfig(sso_addresses=trusted), claims)
            self.assertEqual(address.lower(), "ana@school.invalid" * is_taken, (trusted, claims))

    def test_login_is_fresh_for_ten_minutes_or_if_the_provider_does_not_tell(self):
        for claims in {"auth_time": 400}, {"auth_time": "long ago"}, {}:
            sso_claims.check_fresh_login({"iat": 1000, **claims})
        for time, reason in (399.5, Reason.SSO_STALE_SESSION), (0, Reason.SSO_NO_LOGIN_TIME):
            refusal = self.assertRaises(
                Refusal, sso_claims.check_fresh_login, {"iat": 1000, "auth_time": time}
            )
            self.assertEqual(refusal, Refusal(Code.FORBIDDEN, "id_token", reason))

    def test_suggestion_is_the_first_free_name(self):
        ana, long = {"name": " Ana  Luz ", "preferred_username": "aluz@a@b"}, "é" * (NAME_BYTES_MAX // 2)
        for claims, taken, suggestion in (
            (ana, [], "Ana Luz"),
            (ana, ["Ana Luz"], "Ana Luz (aluz)"),
            (ana, ["Ana Luz", "Ana Luz (aluz)"], "Ana Luz 2"),
            ({"name": "Ana"}, ["Ana", "Ana 2"], "Ana 3"),
            ({"preferred_username": "aluz"}, ["aluz"], "aluz 2"),
            ({"name": "Dr. 123.456.789-09 - Xavier Luz", "preferred_username": "12345678"}, [], "Xavier Luz"),
            ({"name": long}, [long], f"{long[:-1]} 2"),
            ({"name": "\u202eAna"}, [], ""),
            ({}, [], ""),
        ):
            refusal_of = dict.fromkeys(taken, Refusal(Code.NAME_IN_USE)).get
            self.assertEqual(sso_claims.suggest_name(claims, refusal_of), suggestion)
