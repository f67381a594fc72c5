"""Tests binding to ``ipc://`` paths and wildcard hosts."""

import errno
import socket
from pathlib import Path
from unittest.mock import Mock, call

import zmq
from twisted.trial.unittest import SynchronousTestCase

from bulletin.transport import binding
from bulletin.transport.endpoints import EndpointError
from tests.support.optional import IPV6, require

CONNECT_TIMEOUT_MILLISECONDS = 20_000


class PathTests(SynchronousTestCase):
    def test_regular_file_at_an_ipc_path_is_not_replaced(self):
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        path = Path(self.mktemp()[-60:].replace("/", "_"))
        path.write_text("precious")
        self.assertRaises(EndpointError, binding.bind, context.socket(zmq.ROUTER), f"ipc://{path}")
        self.assertEqual(path.read_text(), "precious")

    def test_path_below_a_file_is_refused(self):
        path = Path(self.mktemp())
        path.touch()
        error = self.assertRaises(EndpointError, binding.bind, Mock(), f"ipc://{path}/socket")
        self.assertIn(str(path), str(error))


class FallbackTests(SynchronousTestCase):
    def test_only_a_name_without_an_ipv4_address_is_bound_again_with_ipv6(self):
        for endpoint, number, is_bound in (
            ("tcp://mural.invalid:5", errno.ENODEV, True),
            ("tcp://mural.invalid:5", errno.EADDRINUSE, False),
            ("tcp://127.0.0.1:5", errno.ENODEV, False),
        ):
            listener = Mock(**{"bind.side_effect": [zmq.ZMQError(number), None]})
            listener.getsockopt_string.return_value = "tcp://[::1]:5\0"
            if is_bound:
                self.assertEqual(binding.bind(listener, endpoint), "tcp://[::1]:5")
                self.assertEqual(listener.mock_calls[2:4], [call.set(zmq.IPV6, 1), call.bind(endpoint)])
            else:
                self.assertIn(
                    endpoint, str(self.assertRaises(EndpointError, binding.bind, listener, endpoint))
                )

    def test_machine_without_ipv6_or_dns_still_gets_an_address_to_bind(self):
        for name in ("socket", "getaddrinfo"):
            self.patch(socket, name, Mock(side_effect=OSError))
        self.assertEqual(
            [binding.bind_address(host) for host in ("*", "mural.invalid")], ["", "mural.invalid"]
        )


class WildcardTests(SynchronousTestCase):
    """The host ``*`` stands for all IPv4 and IPv6 addresses of this machine."""

    def setUp(self):
        require(IPV6)

    def assert_reachable(self, port):
        for host in ("127.0.0.1", "::1"):
            socket.create_connection((host, port), CONNECT_TIMEOUT_MILLISECONDS / 1000).close()

    def test_zeromq_wildcard_bind_accepts_ipv4_and_ipv6(self):
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        role = context.socket(zmq.ROUTER)
        endpoint = binding.bind(role, "tcp://*:0")
        self.assertTrue(endpoint.startswith("tcp://*:"), endpoint)
        self.assert_reachable(int(endpoint.rpartition(":")[2]))

    def test_plain_socket_wildcard_bind_accepts_ipv4_and_ipv6(self):
        with socket.socket(socket.AF_INET6) as page:
            page.bind((binding.bind_address("*"), 0))
            page.listen()
            self.assert_reachable(page.getsockname()[1])

    def test_specific_host_maps_to_a_single_address(self):
        self.assertEqual(binding.bind_address("[::1]"), "::1")
        self.assertEqual(binding.bind_address("0.0.0.0"), "0.0.0.0")
        self.assertEqual(binding.bind_address("localhost"), "127.0.0.1")
        self.patch(socket, "getaddrinfo", lambda *_, **__: [(0, 0, 0, "", ("fd00::5", 0, 0, 0))])
        self.assertEqual(binding.bind_address("mural"), "fd00::5")
