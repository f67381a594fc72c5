"""Which providers are usable, and what an operator learns about the others."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.errors import Reason
from bulletin.roles.oidc.provider_http import discover, exchange_code
from bulletin.roles.oidc.workers import ProviderError
from tests.support.http_provider import DISCOVERY, HttpProvider


class ProviderTests(SynchronousTestCase):
    def setUp(self):
        self.provider = HttpProvider(self)

    def test_issuer_is_compared_exactly(self):
        issuer = self.provider.discovery["issuer"] = f"{self.provider.issuer}/"
        self.assertEqual(discover(issuer).jwks_uri, f"{issuer}keys")
        self.assertIn(issuer, str(self.assertRaises(ProviderError, discover, self.provider.issuer)))

    def test_unusable_documents_are_explained(self):
        for status, change, hint in (
            (200, {"issuer": f"{self.provider.issuer}/{{tenantid}}/v2.0"}, "TENANT-ID"),
            (200, {"id_token_signing_alg_values_supported": ["HS256"]}, "RS256"),
            (200, {"code_challenge_methods_supported": ["plain"]}, "S256"),
            (200, {"authorization_endpoint": "javascript:alert(1)"}, "https"),
            (200, {"token_endpoint": "http://school.invalid/token"}, "https"),
            (302, {}, "302"),
        ):
            self.provider.responses[DISCOVERY] = status, self.provider.discovery | change
            self.assertIn(hint, str(self.assertRaises(ProviderError, discover, self.provider.issuer)))

    def test_providers_explanation_is_passed_on_without_the_secret(self):
        self.provider.responses["/token"] = 400, {"error_description": "AADSTS50146 for s3cret"}
        error = self.assertRaises(
            ProviderError, exchange_code, discover(self.provider.issuer), "board", "s3cret", {}
        )
        self.assertIn("AADSTS50146", str(error))
        self.assertNotIn("s3cret", str(error))

    def test_expired_secret_is_told_from_a_used_code_and_an_outage(self):
        self.provider.discovery["token_endpoint_auth_methods_supported"] = ["client_secret_post"]
        for status, answer, reason in (
            (401, {"error": "invalid_client"}, Reason.SSO_CLIENT_REJECTED),
            (400, {"error": "invalid_grant"}, Reason.SSO_EXPIRED),
            (400, {"error": "invalid_request"}, Reason.SSO_INVALID_TOKEN),
            (200, {"id_token": "x" * 40_000}, Reason.SSO_INVALID_TOKEN),
            (503, "down", Reason.SSO_UNAVAILABLE),
        ):
            self.provider.responses["/token"] = status, answer
            error = self.assertRaises(
                ProviderError, exchange_code, discover(self.provider.issuer), "board", "s", {}
            )
            self.assertEqual((error.reason, self.provider.exchanges[-1]["client_secret"]), (reason, "s"))
