"""Which ID tokens a server accepts."""

import json
from base64 import urlsafe_b64encode

from joserfc import jwt
from joserfc.jwk import OctKey, RSAKey
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.identity_provider import Provider
from bulletin.core.errors import Reason
from bulletin.core.server.auth.provider_keys import InvalidIdTokenError, UnknownSignatureError
from bulletin.roles.oidc.id_tokens import IdTokenVerifier
from bulletin.roles.oidc.workers import ProviderError
from tests.support.id_tokens import CLIENT, ISSUER, TokenIssuer

NOW = 1_000_000
"""Far from this machine's time, which must not count."""


def segment(value):
    return urlsafe_b64encode(json.dumps(value).encode()).decode().rstrip("=")


class IdTokenTests(SynchronousTestCase):
    def setUp(self):
        self.issuer = TokenIssuer(lambda: NOW)
        self.verifier = IdTokenVerifier(self.issuer.jwks())

    def token(self, nonce="n", **claims):
        return self.issuer.sign(self.issuer.claims(nonce, **claims))

    def verify(self, token, issuer=ISSUER):
        return self.verifier.verify(token, Provider(issuer, CLIENT, "", "", "", "", 7), "n", NOW)

    def test_only_the_subject_is_needed_and_clocks_may_differ(self):
        audiences = {"aud": [CLIENT]}, {"aud": [CLIENT, "api"], "azp": CLIENT}
        for claims in ({}, {"iat": NOW + 110}, {"iat": NOW - 590, "exp": NOW - 110}, *audiences):
            self.assertEqual(self.verify(self.token(**claims))["sub"], "1")

    def test_wrong_or_missing_claims_are_refused(self):
        wrong = {
            "iss": (f"{ISSUER}/", ISSUER.removeprefix("https://"), [ISSUER]),
            "aud": ("other", f"{CLIENT}s", [CLIENT, "other"], []),
            "nonce": ("other", ["n"]),
            "sub": (1, ["1"]),
            "exp": (NOW - 130, "never"),
            "iat": (NOW - 610, NOW + 130, float("nan")),
        }
        cases = [{name: value} for name, values in wrong.items() for value in (None, "", *values)]
        for claims in (*cases, {"azp": "other"}, {"aud": "other", "azp": CLIENT}, {"nbf": NOW + 130}):
            with self.subTest(claims):
                self.assertRaises(InvalidIdTokenError, self.verify, self.token(**claims))

    def test_google_may_omit_the_scheme(self):
        claims = self.verify(self.token(iss="accounts.google.com"), "https://accounts.google.com")
        self.assertEqual(claims["sub"], "1")

    def test_only_entra_is_identified_by_the_object_id(self):
        entra = "https://login.microsoftonline.com/tenant/v2.0"
        self.assertEqual(self.verify(self.token(iss=entra, oid="o"), entra)["sub"], "o")
        self.assertRaises(InvalidIdTokenError, self.verify, self.token(iss=entra), entra)
        self.assertEqual(self.verify(self.token(oid="o"))["sub"], "1")

    def test_only_entras_backdating_is_corrected(self):
        entra, times = "https://login.microsoftonline.com/tenant/v2.0", {"iat": NOW - 300, "exp": NOW + 3600}
        self.assertEqual(self.verify(self.token(iss=entra, oid="o", **times), entra)["iat"], NOW)
        self.assertEqual(self.verify(self.token(**times))["iat"], NOW - 300)

    def test_rs256_works_with_a_long_header_and_beside_an_unusable_key(self):
        key = RSAKey.generate_key(2048, auto_kid=True)
        self.verifier = IdTokenVerifier(
            {"keys": [{"kty": "RSA"}, key.as_dict(private=False) | {"x5t": None}]}
        )
        header = {"alg": "RS256", "kid": key.kid, "x5c": ["A" * 2000]}
        self.assertEqual(self.verify(jwt.encode(header, self.issuer.claims("n"), key))["sub"], "1")

    def test_other_algorithms_are_refused_with_their_own_reason(self):
        claims = self.issuer.claims("n")
        symmetric = jwt.encode({"alg": "HS256", "kid": self.issuer.key.kid}, claims, OctKey.generate_key())
        for token in (symmetric, f"{segment({'alg': 'none'})}.{segment(claims)}."):
            self.assertIs(
                self.assertRaises(InvalidIdTokenError, self.verify, token).reason, Reason.SSO_ALGORITHM
            )

    def test_changed_claims_and_foreign_keys_are_refused(self):
        header, _, signature = self.token().split(".")
        changed = f"{header}.{segment(self.issuer.claims('n', sub='2'))}.{signature}"
        self.issuer.rotate()
        own_key = {"alg": "ES256", "jwk": self.issuer.key.as_dict(private=False)}
        for token in (changed, self.token(), jwt.encode(own_key, self.issuer.claims("n"), self.issuer.key)):
            self.assertRaises(UnknownSignatureError, self.verify, token)

    def test_malformed_tokens_are_refused(self):
        headers = [], 7, "alg", {"alg": []}, {"alg": "RS256"}, {"alg": "ES256", "kid": {}, "crit": 1}
        for token in ("", "..", "é.é.é", "a.b.c.d.e", *(f"{segment(each)}.e30.AA" for each in headers)):
            self.assertRaises(InvalidIdTokenError, self.verify, token)

    def test_key_set_needs_a_public_signing_key(self):
        for keys in (None, [], [7], [{"kty": "RSA"}], [OctKey.generate_key().as_dict(private=True)]):
            self.assertRaises(ProviderError, IdTokenVerifier, {"keys": keys})
