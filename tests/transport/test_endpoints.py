"""Tests the parsing and validation of endpoints."""

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.transport.endpoints import (
    ENDPOINTS_MAX,
    EndpointError,
    has_host_name,
    host_of,
    is_wildcard,
    parse_endpoint,
    parse_endpoints,
    parse_host_port,
    with_bound_port,
)
from tests.support.properties import given, settings


class ValidEndpointTests(SynchronousTestCase):
    def test_ordinary_endpoints_are_valid_for_listening_and_connecting(self):
        for text in (
            "tcp://127.0.0.1:5555",
            "tcp://localhost:1",
            "tcp://a-b.example.org:65535",
            "tcp://broker_1:5555",
            "tcp://example.org.:5555",
            "tcp://[::1]:5555",
            "tcp://[fe80::1%eth0]:5555",
            "tcp://eth0:5555",
            "ipc:///run/bulletin/broker",
            "ipc://relative",
            "ipc://@abstract",
        ):
            for listen in (True, False):
                with self.subTest(text=text, listen=listen):
                    self.assertEqual(parse_endpoints(text, listen=listen), (text,))

    def test_wildcard_hosts_and_ports_are_valid_only_for_listening(self):
        for text, parsed in (
            ("tcp://*:5555", "tcp://*:5555"),
            ("tcp://0.0.0.0:5555", "tcp://0.0.0.0:5555"),
            ("tcp://[::]:5555", "tcp://[::]:5555"),
            ("tcp://127.0.0.1:0", "tcp://127.0.0.1:0"),
            ("tcp://127.0.0.1:*", "tcp://127.0.0.1:0"),
        ):
            with self.subTest(text=text):
                self.assertEqual(parse_endpoint(text, listen=True), parsed)
                self.assertRaises(EndpointError, parse_endpoint, text, listen=False)

    def test_list_is_split_at_commas_and_stripped(self):
        self.assertEqual(parse_endpoints(" tcp://a:1 ,tcp://b:1", listen=False), ("tcp://a:1", "tcp://b:1"))

    def test_port_0_may_be_listed_twice(self):
        """Each occurrence gets a different free port."""
        self.assertEqual(len(parse_endpoints("tcp://127.0.0.1:0,tcp://127.0.0.1:0", listen=True)), 2)

    def test_leading_zeros_are_removed_from_a_port(self):
        self.assertEqual(parse_endpoint("tcp://a:0080", listen=False), "tcp://a:80")


class InvalidEndpointTests(SynchronousTestCase):
    def test_invalid_endpoint_gives_a_short_one_line_error(self):
        for text in (
            "",
            " ",
            "tcp://a:1,",
            "tcp://a:1,,tcp://b:1",
            "tcp://a:1,tcp://a:1",
            "tcp://a:1,tcp://a:01",
            "127.0.0.1:5555",
            "TCP://a:1",
            "udp://a:1",
            "inproc://a",
            "tcp://",
            "tcp://a",
            "tcp://:80",
            "tcp://a:",
            "tcp://a:x",
            "tcp://a:-1",
            "tcp://a:65536",
            "tcp://a:99999",
            "tcp://a:²",
            "tcp://a:1_0",
            "tcp://a: 1",
            "tcp://127.0.0.256:1",
            "tcp://127.1:1",
            "tcp://1:1",
            "tcp://::1:1",
            "tcp://[::1:1",
            "tcp://[127.0.0.1]:1",
            "tcp://[a]:1",
            "tcp://a b:1",
            "tcp://-a:1",
            "tcp://a..b:1",
            "tcp://a\nb:1",
            "tcp://127.0.0.1;eth0:1",
            "tcp://é:1",
            f"tcp://{'a' * 64}:1",
            f"tcp://{'a.' * 126}aa:1",
            f"ipc://{'a' * 300}",
            f"ipc://{'a' * 108}",
            f"ipc://{'é' * 54}",
            "ipc://",
            "ipc://*",
            "ipc://@",
            "ipc:///tmp/",
            "ipc://a\0b",
            "ipc://\udcff",
            ",".join(f"tcp://a:{port}" for port in range(1, ENDPOINTS_MAX + 2)),
        ):
            for listen in (True, False):
                with self.subTest(text=text[:60], listen=listen):
                    error = self.assertRaises(EndpointError, parse_endpoints, text, listen=listen)
                    self.assertNotIn("\n", str(error))
                    self.assertLess(len(str(error)), 250)

    def test_error_for_connecting_to_a_wildcard_quotes_the_endpoint(self):
        for text in (
            "tcp://*:1",
            "tcp://0.0.0.0:1",
            "tcp://[::]:1",
            "tcp://[0::0]:1",
            "tcp://a:0",
            "tcp://a:*",
        ):
            error = self.assertRaises(EndpointError, parse_endpoints, text, listen=False)
            self.assertIn(text, str(error))

    @settings(max_examples=300)
    @given(
        st.one_of(
            st.text(max_size=40),
            st.text("tcp:/i*@[]0123.,;%ab ", max_size=30).map("tcp://".__add__),
            st.text(max_size=20).map("ipc://".__add__),
        ),
        st.booleans(),
    )
    def test_arbitrary_text_either_parses_or_raises_endpoint_error(self, text, listen):
        try:
            endpoints = parse_endpoints(text, listen=listen)
        except EndpointError as error:
            self.assertEqual(len(str(error).splitlines()), 1)
        else:
            self.assertEqual(parse_endpoints(",".join(endpoints), listen=listen), endpoints)


class WildcardTests(SynchronousTestCase):
    def test_only_an_asterisk_or_an_all_zero_address_is_a_wildcard_host(self):
        for text in ("tcp://*:5561", "tcp://0.0.0.0:5561", "tcp://[::]:5561", "tcp://[0:0::0]:5561"):
            self.assertTrue(is_wildcard(text), text)
        for text in ("tcp://127.0.0.1:5561", "tcp://[::1]:5561", "ipc://x", "ipc://*:1", "tcp://a:1"):
            self.assertFalse(is_wildcard(text), text)


class HostPortTests(SynchronousTestCase):
    def test_host_port_pair_requires_both_parts_and_no_scheme(self):
        self.assertEqual(parse_host_port("127.0.0.1:8080", listen=True), ("127.0.0.1", 8080))
        self.assertEqual(parse_host_port("*:0", listen=True), ("*", 0))
        self.assertEqual(parse_host_port("[::1]:80", listen=True), ("[::1]", 80))
        for text in ("8080", ":8080", "a:x", "http://a:80", ""):
            self.assertRaises(EndpointError, parse_host_port, text, listen=True)


class EndpointPartTests(SynchronousTestCase):
    def test_port_0_is_replaced_by_the_bound_port(self):
        for endpoint, expected in (
            ("tcp://10.0.0.1:0", "tcp://10.0.0.1:4321"),
            ("tcp://[::1]:0", "tcp://[::1]:4321"),
            ("tcp://10.0.0.1:5561", "tcp://10.0.0.1:5561"),
            ("ipc://peers:0", "ipc://peers:0"),
        ):
            self.assertEqual(with_bound_port(endpoint, "tcp://0.0.0.0:4321"), expected)

    def test_host_names_are_distinguished_from_ip_addresses(self):
        for endpoint in ("tcp://servidor:1", "tcp://localhost:1", "tcp://a.example.:1"):
            self.assertTrue(has_host_name(endpoint), endpoint)
        for endpoint in ("tcp://10.0.0.1:1", "tcp://[::1]:1", "tcp://*:1", "ipc://servidor:1"):
            self.assertFalse(has_host_name(endpoint), endpoint)

    def test_host_is_extracted_only_from_tcp_endpoints(self):
        for endpoint, host in (("tcp://[::1]:5", "[::1]"), ("tcp://*:5", "*"), ("ipc://a:5", None)):
            self.assertEqual(host_of(endpoint), host)
