"""Which providers are usable, and what an operator learns about the others."""

import os
import socket
import ssl
import subprocess
from base64 import b64encode
from functools import partial
from pathlib import Path
from queue import Queue
from types import SimpleNamespace
from unittest.mock import Mock

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.errors import Reason
from bulletin.roles import outgoing_http
from bulletin.roles.oidc import id_tokens, provider_http
from bulletin.roles.oidc.provider_http import discover, exchange_code
from bulletin.roles.oidc.workers import ProviderError
from bulletin.roles.server import key_fetcher
from bulletin.runtime.option_types import HostPort
from tests.deployment.push_probe import HOST, MAKE_CERTIFICATE
from tests.support.http_provider import DISCOVERY, HttpProvider
from tests.support.optional import OPENSSL, require


class ProviderTests(SynchronousTestCase):
    def setUp(self):
        self.provider = HttpProvider(self)

    def test_issuer_is_compared_exactly(self):
        issuer = self.provider.discovery["issuer"] = f"{self.provider.issuer}/"
        self.assertEqual(discover(issuer).jwks_uri, f"{issuer}keys")
        self.assertIn(issuer, str(self.assertRaises(ProviderError, discover, self.provider.issuer)))

    def test_document_of_several_chunks_is_read_whole_up_to_the_limit(self):
        self.provider.discovery["padding"] = "x" * 70_000
        self.assertEqual(discover(self.provider.issuer).jwks_uri, self.provider.discovery["jwks_uri"])
        self.patch(provider_http, "RESPONSE_BYTES_MAX", 70_000)
        self.assertRaises(ProviderError, discover, self.provider.issuer)

    def test_servers_fetch_keys_in_a_thread_and_get_a_text_for_any_failure(self):
        results = Queue()
        fetch = key_fetcher.KeyFetcher(
            SimpleNamespace(callFromThread=lambda *call: results.put(partial(*call))), "relay"
        )
        self.patch(
            id_tokens,
            "fetch_verifier",
            verify := Mock(side_effect=["keys", ProviderError("down"), KeyError()]),
        )
        for expected in ("keys", "down", "Internal error."):
            fetch("issuer", done := Mock())
            results.get(timeout=60)()
            done.assert_called_once_with(expected)
        verify.assert_called_with("issuer", "relay")
        self.assertEqual(len(self.flushLoggedErrors(KeyError)), 1)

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

    def test_base64_secret_works_however_the_provider_reads_it(self):
        secret, provider = "a+b/c=", self.provider
        provider.responses["/token"] = 200, {"id_token": "t"}
        for wanted in ("board:a%2Bb%2Fc%3D", None), ("", secret), (f"board:{secret}", None):

            def reject_client(basic, form, wanted=wanted):
                if (basic, form.get("client_secret")) == wanted:
                    return None
                return (
                    (403, {"error": "unauthorized_client"}) if basic else (400, {"error": "invalid_request"})
                )

            provider.reject_client, discovery = reject_client, discover(provider.issuer)
            error = self.assertRaises(ProviderError, exchange_code, discovery, "board", "wrong", {})
            self.assertIs(error.reason, Reason.SSO_CLIENT_REJECTED)
            for _login in range(2):
                provider.exchanges.clear()
                self.assertEqual(exchange_code(discovery, "board", secret, {}), "t")
            self.assertEqual(len(provider.exchanges), 1)

    def test_expired_secret_is_told_from_a_used_code_and_an_outage(self):
        self.provider.discovery["token_endpoint_auth_methods_supported"] = ["client_secret_post"]
        for status, answer, reason in (
            (401, {"error": "invalid_client"}, Reason.SSO_CLIENT_REJECTED),
            (400, {"error": "invalid_grant"}, Reason.SSO_EXPIRED),
            (400, {"error": "invalid_request"}, Reason.SSO_INVALID_TOKEN),
            (200, {"id_token": "x" * 40_000}, Reason.SSO_INVALID_TOKEN),
            (403, {"error": "invalid_code"}, Reason.SSO_EXPIRED),
            (403, "unheard of", Reason.SSO_INVALID_TOKEN),
            (429, {}, Reason.SSO_UNAVAILABLE),
            (503, "down", Reason.SSO_UNAVAILABLE),
        ):
            self.provider.responses["/token"] = status, answer
            error = self.assertRaises(
                ProviderError, exchange_code, discover(self.provider.issuer), "board", "s", {}
            )
            self.assertEqual((error.reason, self.provider.exchanges[0]["client_secret"]), (reason, "s"))


class ProxyTests(SynchronousTestCase):
    """The site resolves no outside name. One server is both its proxy and the provider behind that."""

    issuer = f"https://{HOST}"

    def setUp(self):
        self.provider = HttpProvider(self)
        self.proxy = f"127.0.0.1:{self.provider.server_port}"
        self.patch(os, "environ", {"PATH": os.environ["PATH"], "HTTPS_PROXY": self.proxy})
        resolve = socket.getaddrinfo

        def resolve_only_loopback(host, *arguments):
            if host != "127.0.0.1":
                raise socket.gaierror(f"{host} is unknown here")
            return resolve(host, *arguments)

        self.patch(socket, "getaddrinfo", resolve_only_loopback)

    def allow_tunnels(self):
        require(OPENSSL)
        folder = Path(self.mktemp()).absolute()
        folder.mkdir()
        subprocess.run(["sh", "-c", MAKE_CERTIFICATE], cwd=folder, check=True, capture_output=True)
        self.provider.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.provider.tls.load_cert_chain(folder / "push.pem", folder / "push.key")
        trusting = ssl.create_default_context(cafile=folder / "push.pem")
        self.patch(outgoing_http, "_tls_context", lambda: trusting)

    def failure(self, relay=None):
        return str(self.assertRaises(ProviderError, discover, self.issuer, relay))

    def test_discovery_and_exchange_pass_through_a_proxy_with_a_password(self):
        self.allow_tunnels()
        os.environ["HTTPS_PROXY"] = f"http://board:p%40ss@{self.proxy}/"
        for name, url in self.provider.discovery.items():
            self.provider.discovery[name] = url.replace(self.provider.issuer, self.issuer)
        self.provider.responses["/token"] = 200, {"id_token": "t"}
        self.assertEqual(exchange_code(discover(self.issuer), "board", "s", {}), "t")
        credentials = f"Basic {b64encode(b'board:p@ss').decode()}"
        self.assertEqual(self.provider.tunnels, [(f"{HOST}:443", credentials)] * 2)

    def test_no_proxy_and_loopback_bypass_it(self):
        os.environ["NO_PROXY"] = f"other.invalid,{HOST}"
        self.assertIn("unknown here", self.failure())
        discover(self.provider.issuer)
        self.assertEqual(self.provider.tunnels, [])

    def test_relay_comes_first(self):
        relay = HttpProvider(self)
        self.failure(HostPort("127.0.0.1", relay.server_port))
        self.assertEqual((relay.tunnels, self.provider.tunnels), ([(f"{HOST}:443", None)], []))

    def test_refusing_or_unusable_proxy_is_named_without_its_password(self):
        for proxy in (f"http://{{}}@{self.proxy}", f"socks5://{{}}@{self.proxy}", "{}@127.0.0.1:port"):
            os.environ["HTTPS_PROXY"] = proxy.format("board:s3cret")
            failure = self.failure()
            self.assertIn("HTTPS_PROXY", failure)
            self.assertNotIn("s3cret", failure)
        self.assertEqual(len(self.provider.tunnels), 1)
