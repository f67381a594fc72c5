"""Tests of the push sender and the push relay over real sockets, with mock push services on loopback."""

import json
import os
import socket
import ssl
import subprocess
import time
from email.utils import formatdate
from http.client import HTTPSConnection
from pathlib import Path
from unittest.mock import Mock, call

from twisted.internet import reactor
from twisted.internet.address import IPv4Address
from twisted.internet.defer import Deferred, succeed
from twisted.internet.task import deferLater
from twisted.internet.testing import MemoryReactorClock, StringTransport
from twisted.internet.threads import deferToThread
from twisted.trial.unittest import SynchronousTestCase, TestCase

from bulletin.core.server.mail.gateway import DATA_TIMEOUT_SECONDS
from bulletin.core.server.push.gateway import NO_ANSWER, PushRequest
from bulletin.core.server.push.outbox import IN_FLIGHT_RESERVED, IN_FLIGHT_SHARED
from bulletin.core.server.push.services import Origin, PushServices
from bulletin.roles import outgoing_http, push_relay
from bulletin.roles.oidc.provider_http import discover
from bulletin.roles.oidc.workers import ProviderError
from bulletin.roles.server import push_sender
from bulletin.roles.server.push_crypto import generate_key
from bulletin.roles.server.push_gateway import WebPushGateway
from bulletin.roles.server.push_sender import PushSender, deliver
from bulletin.runtime.option_types import HOST_PORT
from bulletin.runtime.web_options import PUSH_ORIGINS
from tests.deployment import push_probe
from tests.support.http_provider import HttpProvider
from tests.support.memory_sockets import Sockets
from tests.support.metric_samples import values_of
from tests.support.optional import OPENSSL, require
from tests.support.push_service import MockPushService, PushHandler

NOTIFICATION = {"title": "bia", "body": "Olá 👋"}


class PushCase(TestCase):
    timeout = 60

    def start_service(self, **options):
        service = MockPushService(**options)
        self.addCleanup(service.close)
        self.private_key, service.board_key = generate_key()
        return service

    def request(self, service, device, topic=""):
        subscription = device.subscription
        endpoint = PushServices(PUSH_ORIGINS.parse(service.origin)).resolve(subscription["endpoint"])
        payload = json.dumps({"notification": NOTIFICATION}).encode()
        keys = subscription["keys"]
        return PushRequest(
            endpoint, keys["p256dh"], keys["auth"], payload, self.private_key, "https://board.test", topic
        )

    def make_certificate(self):
        require(OPENSSL)
        folder = Path(self.mktemp()).absolute()
        folder.mkdir()
        subprocess.run(["sh", "-c", push_probe.MAKE_CERTIFICATE], cwd=folder, check=True, capture_output=True)
        return folder / "push.pem", folder / "push.key"


class HangingUpHandler(PushHandler):
    """Closes each connection after its response, without announcing that."""

    def do_POST(self):
        super().do_POST()
        self.close_connection = True
        self.connection.shutdown(socket.SHUT_WR)
        self.server.hung_up = True


class SenderTests(PushCase):
    def setUp(self):
        self.sender = PushSender(reactor, 2)
        self.addCleanup(self.sender.close)

    def send(self, service, device, topic=""):
        answered = Deferred()
        self.sender.send(self.request(service, device, topic), answered.callback)
        return answered

    async def test_device_can_decrypt_what_a_strict_service_accepts(self):
        service = self.start_service()
        for device in (service.new_device(), service.new_device()):
            self.assertEqual((await self.send(service, device)).status, 201)
            self.assertEqual(device.notifications.get_nowait(), NOTIFICATION)

    async def test_topic_is_the_same_only_for_one_conversation_on_one_device(self):
        service = self.start_service()
        phone, laptop = service.new_device(), service.new_device()
        for device, topic in (
            (phone, "#três"),
            (phone, "#três"),
            (phone, "@bia"),
            (phone, ""),
            (laptop, "#três"),
        ):
            self.assertEqual((await self.send(service, device, topic)).status, 201)
        first, second, private, none = phone.topics
        self.assertEqual((second, none), (first, None))
        self.assertEqual(len({first, private, *laptop.topics}), 3)

    async def test_redirect_is_not_followed(self):
        elsewhere, service = self.start_service(), self.start_service()
        device = service.new_device()
        for status in (301, 302, 303, 307, 308):
            device.answers.append((status, {"Location": f"{elsewhere.origin}/push"}))
            self.assertEqual((await self.send(service, device)).status, status)
        self.assertEqual(elsewhere.requests, [])

    async def test_retry_after_is_read_as_seconds_or_as_a_date(self):
        service = self.start_service()
        device = service.new_device()
        for text, seconds in (
            ("7", 7),
            (formatdate(time.time() + 600, usegmt=True), 600),
            ("soon", 0),
            ("-1", 0),
            ("9" * 5000, 0),
            ("Fri, 31 Dec 99999999999 23:59:59 GMT", 0),
        ):
            device.answers.append((429, {"Retry-After": text}))
            self.assertApproximates((await self.send(service, device)).retry_after, seconds, seconds / 10)

    async def test_connection_that_the_service_has_closed_is_replaced(self):
        service = self.start_service(handler=HangingUpHandler)
        device = service.new_device()
        await self.send(service, device)
        while not hasattr(service, "hung_up"):
            await deferLater(reactor, 0.01)
        self.assertEqual((await self.send(service, device)).status, 201)

    async def test_internal_error_is_logged_and_counts_as_no_answer(self):
        self.patch(push_sender, "deliver", Mock(side_effect=KeyError))
        service = self.start_service()
        self.assertEqual((await self.send(service, service.new_device())).status, NO_ANSWER)
        self.assertEqual(len(self.flushLoggedErrors(KeyError)), 1)

    def test_gateway_has_one_sender_with_a_thread_for_each_push_in_flight(self):
        self.patch(push_sender, "PushSender", sender := Mock())
        gateway = WebPushGateway(reactor, (), "relay")
        gateway.close()
        for request in "ab":
            gateway.send(request, print)
        gateway.close()
        threads = IN_FLIGHT_RESERVED * len(gateway.services) + IN_FLIGHT_SHARED
        self.assertEqual(
            sender.mock_calls,
            [
                call(reactor, threads, "relay"),
                call().send("a", print),
                call().send("b", print),
                call().close(),
            ],
        )

    async def test_untrusted_certificate_gets_no_push(self):
        service = self.start_service(certificate=self.make_certificate())
        response = await self.send(service, service.new_device())
        self.assertEqual((response.status, service.requests), (NO_ANSWER, []))
        self.assertIn("CERTIFICATE_VERIFY_FAILED", response.detail)


class RelayTests(PushCase):
    def setUp(self):
        self.certificate = self.make_certificate()
        self.service = self.start_service(certificate=self.certificate)
        options = push_relay.Options({})
        origins = "--push-origins", self.service.origin, "--sso-origins", push_probe.ORIGIN
        options.parseOptions(["--listen", "127.0.0.1:0", *origins])
        self.relay = push_relay.PushRelay(options)
        self.relay.startService()
        self.addCleanup(self.stop_relay)

    async def stop_relay(self):
        while self.relay.connections:
            await deferLater(reactor, 0.01)
        await self.relay.stopService()

    def send_through_relay(self, service, device):
        context = ssl.create_default_context(cafile=self.certificate[0])
        context.check_hostname = False  # the certificate names no loopback address
        connection = HTTPSConnection(dict(self.relay.endpoints())["listen"], timeout=30, context=context)
        connection.set_tunnel("127.0.0.1", service.server_port)
        return deferToThread(deliver, connection, self.request(service, device)).addBoth(
            lambda result: connection.close() or result
        )

    async def test_push_passes_through_to_an_allowed_service(self):
        device = self.service.new_device()
        self.assertEqual((await self.send_through_relay(self.service, device)).status, 201)
        self.assertEqual(device.notifications.get_nowait(), NOTIFICATION)

    def test_only_the_named_origin_of_a_login_provider_is_allowed(self):
        options = push_relay.Options({"BULLETIN_SSO_ORIGINS": "https://login.invalid"})
        options.parseOptions([])
        origins = [Origin("https", "login.invalid", port) for port in (443, 8443)]
        self.assertEqual(list(map(push_relay.PushRelay(options).allows, origins)), [True, False])
        self.assertFalse(self.relay.allows(origins[0]))

    async def test_provider_is_reached_through_the_sites_proxy(self):
        proxy, connect = HttpProvider(self), push_relay.HostnameEndpoint
        proxy.discovery |= {
            name: url.replace(proxy.issuer, push_probe.ORIGIN) for name, url in proxy.discovery.items()
        }

        def connect_only_to_loopback(reactor, host, *arguments):
            self.assertEqual(host, "127.0.0.1")
            return connect(reactor, host, *arguments)

        self.patch(push_relay, "HostnameEndpoint", connect_only_to_loopback)
        self.patch(os, "environ", {"HTTPS_PROXY": f"a:b@127.0.0.1:{proxy.server_port}"})
        trusting = ssl.create_default_context(cafile=self.certificate[0])
        self.patch(outgoing_http, "_tls_context", lambda: trusting)
        arguments = discover, push_probe.ORIGIN, HOST_PORT.parse(dict(self.relay.endpoints())["listen"])
        refusal = str(await self.assertFailure(deferToThread(*arguments), ProviderError))
        self.assertIn("403", refusal)
        self.assertNotIn("BULLETIN_SSO_ORIGINS", refusal)
        proxy.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        proxy.tls.load_cert_chain(*self.certificate)
        self.assertEqual((await deferToThread(*arguments)).jwks_uri, f"{push_probe.ORIGIN}/keys")
        self.assertEqual(proxy.tunnels[-1], (f"{push_probe.HOST}:{push_probe.PORT}", "Basic YTpi"))
        unlisted = deferToThread(discover, "https://other.invalid", arguments[-1])
        self.assertIn("BULLETIN_SSO_ORIGINS", str(await self.assertFailure(unlisted, ProviderError)))
        os.environ["HTTPS_PROXY"] = "socks5://127.0.0.1"
        self.assertIn("HTTPS_PROXY", str(await self.assertFailure(deferToThread(*arguments), ProviderError)))

    async def test_other_destinations_are_refused(self):
        other = self.start_service(certificate=self.certificate)
        response = await self.send_through_relay(other, other.new_device())
        self.assertEqual((response.status, other.requests), (NO_ANSWER, []))
        self.assertIn("403", response.detail)

    async def test_dead_service_is_reported(self):
        self.service.close()
        response = await self.send_through_relay(self.service, self.service.new_device())
        self.assertIn("502", response.detail)


class RelayLimitTests(SynchronousTestCase):
    def setUp(self):
        self.clock, options = MemoryReactorClock(), push_relay.Options({})
        options.parseOptions(["--smtp=smtp://127.0.0.1:25", "--sso-origins=https://127.0.0.1:26"])
        self.relay = push_relay.PushRelay(options, reactor=self.clock, sockets=Sockets())
        self.relay.startService()

    def connect(self):
        protocol = self.clock.tcpServers[0][1].buildProtocol(IPv4Address("TCP", "127.0.0.1", 1))
        if protocol is not None:
            protocol.makeConnection(StringTransport())
        return protocol

    def test_idle_connections_end_surplus_ones_are_refused_and_the_rest_end_with_the_relay(self):
        self.patch(push_relay, "TUNNELS_MAX", 2)
        idle, active, surplus = (self.connect() for _ in range(3))
        self.clock.advance(push_relay.IDLE_TIMEOUT_SECONDS - 1)
        active.dataReceived(b"C")
        self.clock.advance(1)
        self.assertEqual(
            (idle.transport.disconnecting, active.transport.disconnecting, surplus), (True, False, None)
        )
        self.assertTrue(self.relay.health().ready)
        self.successResultOf(self.relay.stopService())
        self.assertEqual((active.transport.disconnecting, self.relay.health().ready), (True, False))

    def test_only_a_tunnel_to_the_mail_server_outlasts_the_scan_of_a_mail(self):
        self.patch(
            push_relay,
            "connectProtocol",
            lambda _, end: end.makeConnection(StringTransport()) or succeed(end),
        )
        self.patch(push_relay, "HostnameEndpoint", lambda *_: None)
        mail, provider = self.connect(), self.connect()
        mail.dataReceived(b"CONNECT 127.0.0.1:25 HTTP/1.1\r\n\r\n")
        provider.dataReceived(b"CONNECT 127.0.0.1:26 HTTP/1.1\r\n\r\n")
        self.assertEqual(self.relay.counts["opened"], 2)
        self.clock.advance(push_relay.IDLE_TIMEOUT_SECONDS)
        self.assertTrue(provider.transport.disconnecting)
        self.clock.advance(DATA_TIMEOUT_SECONDS - push_relay.IDLE_TIMEOUT_SECONDS)
        self.assertFalse(mail.transport.disconnecting)
        self.clock.advance(push_relay.IDLE_TIMEOUT_SECONDS)
        self.assertTrue(mail.transport.disconnecting)

    def test_endless_head_is_refused_and_counted(self):
        connection = self.connect()
        for data, answer in ((bytes(push_relay.HEAD_BYTES_MAX), b""), (b"x", b"HTTP/1.1 403")):
            connection.dataReceived(data)
            self.assertEqual(connection.transport.value()[:12], answer)
        counts = {result: count for (_, result), count in values_of(self.relay.samples()).items()}
        self.assertEqual(counts, {"opened": 0, "refused": 1, "failed": 0})
