"""TLS for connections to etcd, with the standard library.

Twisted's own TLS needs pyOpenSSL, which is optional, and fails under systemd's ``MemoryDenyWriteExecute``.
"""

import ssl
from collections.abc import Iterable, Mapping
from functools import lru_cache
from pathlib import Path
from typing import Any, Final, NoReturn

from twisted.internet.protocol import connectionDone
from twisted.protocols.policies import ProtocolWrapper, WrappingFactory
from twisted.python.failure import Failure

from bulletin.runtime.errors import UsageError

_RECORD_BYTES: Final = 16_384

_PEM_LABELS: Final = {"ca": "CERTIFICATE", "cert": "CERTIFICATE", "key": "PRIVATE KEY"}


def client_context(files: Mapping[str, Path]) -> ssl.SSLContext:
    """Return the context for the ``ca``, ``cert`` and ``key`` of ``--log``. Changed files are reloaded.

    :raises UsageError: a file is unusable.
    """
    try:
        return _load(tuple((kind, path, path.stat().st_ctime_ns) for kind, path in files.items()))
    except OSError as error:
        template = "cannot read {file}, which --log names: {why}"
        raise UsageError(template, file=error.filename, why=error.strerror) from None


@lru_cache(maxsize=1)
def _load(versions: tuple[tuple[str, Path, int], ...]) -> ssl.SSLContext:
    files = {kind: path for kind, path, _ in versions}
    for kind, path in files.items():
        if f"{_PEM_LABELS[kind]}-----".encode() not in path.read_bytes():
            template = (
                "{kind}={file} has no {label} in PEM format. Convert it if it is DER, PKCS #12 or UTF-16"
            )
            raise UsageError(template, kind=kind, file=path, label=_PEM_LABELS[kind].lower())

    def refuse_passphrase() -> NoReturn:
        raise UsageError("key={file} is encrypted. Decrypt it with 'openssl pkey'", file=files["key"])

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # like etcdctl, accept an intermediate CA as anchor
    context.hostname_checks_common_name = False
    try:
        if "ca" in files:
            context.load_verify_locations(files["ca"])
        else:
            context.load_default_certs()
    except ssl.SSLError as error:
        raise UsageError("cannot use ca={ca}: {why}", why=_describe(error), **files) from None
    try:
        if "cert" in files:
            context.load_cert_chain(files["cert"], files["key"], refuse_passphrase)
    except ssl.SSLError as error:
        template = (
            "cannot use cert={cert} with key={key}: {why}. The key must be that of the file's first "
            "certificate, and an RSA key needs 2048 bits"
        )
        raise UsageError(template, why=_describe(error), **files) from None
    return context


def _describe(error: ssl.SSLError) -> str:
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"certificate verify failed: {error.verify_message}"
    return (error.reason or "invalid data").lower().replace("_", " ")


class _TlsProtocol(ProtocolWrapper):
    """Encrypts a client's connection. Its writes are buffered until the handshake is complete."""

    def __init__(self, factory: Any, wrapped: Any, context: ssl.SSLContext, host: str) -> None:
        super().__init__(factory, wrapped)
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = context.wrap_bio(self._incoming, self._outgoing, server_hostname=host)
        self._unsent = bytearray()
        self._failure: Failure | None = None

    def write(self, data: bytes) -> None:
        self._unsent += data
        self._pump()

    def writeSequence(self, data: Iterable[bytes]) -> None:
        self.write(b"".join(data))

    def dataReceived(self, data: bytes) -> None:
        self._incoming.write(data)
        self._pump()

    def _pump(self) -> None:
        received, is_open = bytearray(), False
        try:
            self._tls.do_handshake()
            while self._unsent:
                del self._unsent[: self._tls.write(self._unsent)]
            while record := self._tls.read(_RECORD_BYTES):
                received += record
        except ssl.SSLWantReadError:
            is_open = True
        except ssl.SSLError as error:
            self._failure = self._failure or Failure(ConnectionError(_describe(error)))
        super().write(self._outgoing.read())
        if received:
            super().dataReceived(bytes(received))
        if not is_open:
            self.abortConnection()

    def connectionLost(self, reason: Failure = connectionDone) -> None:
        super().connectionLost(self._failure or reason)


class TlsEndpoint:
    """Adds TLS to a client endpoint, and verifies that the server's certificate is valid for ``host``."""

    def __init__(self, endpoint: Any, context: ssl.SSLContext, host: str) -> None:
        self._endpoint, self._context, self._host = endpoint, context, host

    def connect(self, factory: Any) -> Any:
        wrapping: Any = WrappingFactory(factory)
        wrapping.noisy = False
        wrapping.protocol = lambda _, wrapped: _TlsProtocol(wrapping, wrapped, self._context, self._host)
        return self._endpoint.connect(wrapping).addCallback(lambda tls: tls.wrappedProtocol)
