from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from twisted.internet import reactor
from twisted.internet.defer import Deferred, succeed
from twisted.internet.endpoints import SSL4ClientEndpoint, connectProtocol
from twisted.internet.protocol import Factory, Protocol
from twisted.logger import capturedLogs
from twisted.protocols.policies import WrappingFactory
from twisted.trial.unittest import TestCase

from bulletin.cli.admin.health_check import check_roles
from bulletin.monitoring import http_client
from bulletin.monitoring.metrics import render_metrics
from bulletin.roles.web.tls import context_factory
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import HostPort
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import WALL_TIME, WebTestCase
from tests.support.optional import TLS, skip_reason

skip = skip_reason(TLS)
if not skip:
    from twisted.internet.ssl import Certificate, optionsForClientTLS

TIMEOUT_SECONDS = 20
NAME = "board.example.org"


class Browser(Protocol):
    """Records the protocol negotiated by ALPN when the first data arrives."""

    def __init__(self):
        self.negotiated = Deferred()

    def dataReceived(self, _):
        self.negotiated.callback(self.transport.negotiatedProtocol)


class Greeting(Protocol):
    def connectionMade(self):
        self.transport.write(b"hello")


def make_pair(folder, expires_at=None):
    """Create a self-signed certificate and its key, and return their paths."""
    folder = Path(folder)
    folder.mkdir()
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, NAME)])
    now = datetime.now(UTC)
    certificate = (
        x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number())
        .not_valid_before(datetime(2020, 1, 1, tzinfo=UTC))
        .not_valid_after(expires_at or now + timedelta(days=1))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(NAME)]), critical=False)
        .sign(key, hashes.SHA256())
    )
    files = folder / "fullchain.pem", folder / "privkey.pem"
    files[0].write_bytes(certificate.public_bytes(serialization.Encoding.PEM))
    files[1].write_bytes(
        key.private_bytes(
            serialization.Encoding.PEM,
            serialization.PrivateFormat.PKCS8,
            serialization.NoEncryption(),
        )
    )
    return files


class TlsTests(TestCase):
    async def test_browser_that_offers_http2_negotiates_http_1_1(self):
        """Browsers offer HTTP/2 first, and give up if the server selects no protocol."""
        certificate, key = make_pair(self.mktemp())
        factory = WrappingFactory(Factory.forProtocol(Greeting))
        port = reactor.listenSSL(0, factory, context_factory(certificate, key), interface="127.0.0.1")
        self.addCleanup(port.stopListening)
        trusted = Certificate.loadPEM(certificate.read_bytes())
        options = optionsForClientTLS(NAME, trustRoot=trusted, acceptableProtocols=[b"h2", b"http/1.1"])
        browser = Browser()
        await connectProtocol(SSL4ClientEndpoint(reactor, "127.0.0.1", port.getHost().port, options), browser)
        self.assertEqual(await browser.negotiated.addTimeout(TIMEOUT_SECONDS, reactor), b"http/1.1")
        browser.transport.abortConnection()

    def test_invalid_certificate_or_key_is_a_usage_error(self):
        (certificate, key), (_, other) = make_pair(self.mktemp()), make_pair(self.mktemp())
        missing = certificate.parent / "missing.pem"
        for files in ((certificate, other), (key, key), (certificate, certificate), (certificate, missing)):
            self.assertRaises(UsageError, context_factory, *files)


class ExpiryTests(WebTestCase):
    make_board = CoreBoard

    def setUp(self):
        expires_at = datetime.fromtimestamp(WALL_TIME, UTC) + timedelta(days=14, seconds=3)
        self.tls = context_factory(*make_pair(self.mktemp(), expires_at))
        self.log = self.enterContext(capturedLogs())
        super().setUp()

    def reminders(self):
        return [event for event in self.log if "certificate" in (event.get("log_format") or "")]

    def doctor_is_told(self):
        page = http_client.Response(200, (), render_metrics(self.web.samples()).decode())
        self.patch(http_client, "send_request", lambda *_, **__: succeed(page))
        admin = SimpleNamespace(reactor=None, options={"data": Path(self.mktemp()), "timeout": 1})
        (report,) = self.successResultOf(check_roles(admin, [HostPort("127.0.0.1", 9104)]))
        return report.is_certificate_expiring

    def test_administrators_doctor_and_the_log_are_warned_for_the_last_two_weeks(self):
        root, bia = ({"user": user, "token": self.board.account(user)} for user in ("root", "bia"))
        self.board.configure("administrador", True, "root")
        self.assertEqual(
            (self.request("/api/warnings", body=root).json["warnings"], self.reminders()), ([], [])
        )
        self.assertFalse(self.doctor_is_told())
        self.pass_time(4)
        self.assertTrue(self.doctor_is_told())
        warnings = self.request("/api/warnings", body=root).json["warnings"]
        self.assertEqual(warnings, [{"code": "certificate_expiring", "servers": []}])
        self.assertNotIn("warnings", self.request("/api/warnings", body=bia).json)
        self.reactor.advance(86_400)
        self.assertEqual(len(self.reminders()), 1)
