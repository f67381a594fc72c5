"""A real SMTP server on loopback, with TLS and a login. It keeps what it accepts, and delivers nothing."""

import asyncio
import email
import email.policy
import logging
import ssl
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from pathlib import Path
from threading import Thread

from aiosmtpd.smtp import SMTP, AuthResult
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

HOST, USER, PASSWORD = "127.0.0.1", "board@school.invalid", "smtp pa55word"

logging.getLogger("mail.log").setLevel(logging.CRITICAL)  # aiosmtpd logs every login and failed handshake.


def _write_certificate(path: Path) -> None:
    key, name, now = (
        ec.generate_private_key(ec.SECP256R1()),
        x509.Name.from_rfc4514_string("CN=mail"),
        datetime.now(UTC),
    )
    issuer = x509.Name.from_rfc4514_string("CN=an authority that the file lacks")
    builder = x509.CertificateBuilder(issuer, name, key.public_key(), 1)
    builder = builder.not_valid_before(now - timedelta(1)).not_valid_after(now + timedelta(1))
    builder = builder.add_extension(x509.SubjectAlternativeName([x509.IPAddress(ip_address(HOST))]), False)
    pem = serialization.Encoding.PEM
    private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    path.write_bytes(builder.sign(key, hashes.SHA256()).public_bytes(pem) + private)


def parse_mail(raw: bytes):
    return email.message_from_bytes(raw, policy=email.policy.default)


class SmtpServer:
    """Runs in a thread, from its creation until `stop`.

    :param tls: "starttls", "implicit" or None.
    """

    def __init__(self, folder: Path, tls="starttls"):
        self.certificate, self._tls = folder / f"smtp-{tls}.pem", tls
        _write_certificate(self.certificate)
        self._context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._context.load_cert_chain(self.certificate)
        self.password, self.port = PASSWORD, 0
        self.replies = {}
        """The replies to RCPT and DATA, in place of a success."""
        self.delays = {}
        """The seconds before the replies to EHLO, RCPT and DATA."""
        self.envelopes = []
        self.sessions = []
        self.excluded_mechanisms = []
        self.login_attempts = 0
        self.start()

    @property
    def url(self):
        scheme = "smtps" if self._tls == "implicit" else "smtp"
        return f"{scheme}://{USER}@{HOST}:{self.port}?ca={self.certificate}"

    @property
    def environment(self):
        """The variables with which a server of the board uses it."""
        return {
            "BULLETIN_SMTP": self.url,
            "BULLETIN_SMTP_PASSWORD": self.password,
            "BULLETIN_MAIL_FROM": f"Escola São José <{USER}>",
            "BULLETIN_MAIL_RATE": "1000000",
        }

    def texts(self):
        """Return the texts of the mails that have arrived."""
        return [parse_mail(each.content).get_content() for each in self.envelopes]

    def start(self):
        self._loop = loop = asyncio.new_event_loop()
        context = self._context if self._tls == "implicit" else None
        self._listener = loop.run_until_complete(
            loop.create_server(self._accept, HOST, self.port, ssl=context)
        )
        self.port = self._listener.sockets[0].getsockname()[1]
        self._thread = Thread(target=loop.run_forever, daemon=True)
        self._thread.start()

    def stop(self):
        """Stop listening, and cut the open connections."""
        if not self._loop.is_closed():
            asyncio.run_coroutine_threadsafe(self._abort(), self._loop).result()
            self._loop.call_soon_threadsafe(self._loop.stop)
            self._thread.join()
            self._loop.close()

    async def _abort(self):
        self._listener.close()
        for session in self.sessions:
            if session.transport is not None:
                session.transport.abort()
        tasks = asyncio.all_tasks() - {asyncio.current_task()}
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    def _accept(self):
        has_starttls = self._tls == "starttls"
        session = SMTP(
            self, hostname="mail.invalid", tls_context=self._context if has_starttls else None,
            authenticator=self._authenticate, auth_required=has_starttls, auth_require_tls=has_starttls,
            auth_exclude_mechanism=self.excluded_mechanisms,
        )  # fmt: skip
        self.sessions.append(session)
        return session

    def _authenticate(self, _server, _session, _envelope, _mechanism, login):
        self.login_attempts += 1
        return AuthResult(success=login == (USER.encode(), self.password.encode()), handled=False)

    async def handle_EHLO(self, _server, session, _envelope, hostname, responses):
        await asyncio.sleep(self.delays.get("EHLO", 0))
        session.host_name = hostname
        return responses

    async def handle_RCPT(self, _server, _session, envelope, address, _options):
        await asyncio.sleep(self.delays.get("RCPT", 0))
        envelope.rcpt_tos.append(address)
        return self.replies.get("RCPT", "250 OK")

    async def handle_DATA(self, _server, _session, envelope):
        if "DATA" not in self.replies:
            self.envelopes.append(envelope)
        await asyncio.sleep(self.delays.get("DATA", 0))
        return self.replies.get("DATA", "250 OK")
