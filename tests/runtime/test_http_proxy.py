"""Tests reading the proxy for outgoing requests from the environment."""

import os

from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime.http_proxy import UnusableProxyError, find_tunnel_proxy
from bulletin.runtime.option_types import HostPort


class TunnelProxyTests(SynchronousTestCase):
    def find(self, **environment):
        patch = self.patch(os, "environ", environment)
        try:
            return find_tunnel_proxy("push.invalid", 443)
        finally:
            patch.restore()

    def test_scheme_port_and_credentials_are_optional(self):
        self.assertEqual(self.find(HTTPS_PROXY="proxy.invalid"), (HostPort("proxy.invalid", 80), {}))
        proxy, headers = self.find(https_proxy="http://ana:a%40b@proxy.invalid:3128")
        self.assertEqual(
            (proxy, [*headers.values()]), (HostPort("proxy.invalid", 3128), ["Basic YW5hOmFAYg=="])
        )

    def test_connection_is_direct_without_a_proxy_for_that_scheme_and_host(self):
        self.assertEqual(self.find(HTTP_PROXY="proxy.invalid"), (None, {}))
        self.assertEqual(self.find(HTTPS_PROXY="proxy.invalid", NO_PROXY="push.invalid:443"), (None, {}))

    def test_unusable_proxy_is_refused_without_repeating_its_password(self):
        for url in "socks5://a:secret@proxy.invalid", "http://a:secret@proxy.invalid:port", "http://":
            message = str(self.assertRaises(UnusableProxyError, self.find, HTTPS_PROXY=url))
            self.assertEqual(("HTTPS_PROXY" in message, "secret" in message), (True, False))
