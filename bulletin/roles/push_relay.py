"""``bulletin-push``: lets isolated servers reach push services, the login provider and the mail server.

It is an HTTP proxy that supports only ``CONNECT``. TLS runs from the server to the service, so the relay sees
neither endpoints nor messages.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, ClassVar, Final

import attrs
from twisted.internet.defer import Deferred, maybeDeferred
from twisted.internet.endpoints import HostnameEndpoint, connectProtocol
from twisted.internet.protocol import Factory, Protocol
from twisted.protocols.policies import TimeoutMixin
from twisted.python.failure import Failure

from bulletin.core.server.mail.gateway import DATA_TIMEOUT_SECONDS
from bulletin.core.server.push.services import Origin, PushServices, split_url
from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import Sample, counter
from bulletin.roles.mail.options import SMTP
from bulletin.runtime.http_proxy import UnusableProxyError, find_tunnel_proxy
from bulletin.runtime.option_types import HOST_PORT, Option
from bulletin.runtime.options import HTTP, ProgramOptions
from bulletin.runtime.process import Process, make_process_service
from bulletin.runtime.service import Role
from bulletin.runtime.web_options import PUSH_ORIGINS

HEAD_BYTES_MAX: Final = 4096
CONNECT_TIMEOUT_SECONDS: Final = 8.0
"""Shorter than a server's timeout, so that the server learns the reason."""

IDLE_TIMEOUT_SECONDS: Final = 60.0
MAIL_IDLE_TIMEOUT_SECONDS: Final = DATA_TIMEOUT_SECONDS + IDLE_TIMEOUT_SECONDS
"""Longer than a server waits for the mail server, so that the server's own timeout decides."""

TUNNELS_MAX: Final = 1500
"""Leaves room for the idle connections of several servers. A tunnel takes two of the systemd unit's 4096 files."""

KNOWN_PROVIDER_HOSTS: Final = ("accounts.google.com", "www.googleapis.com", "login.microsoftonline.com")
"""Where Google and Microsoft publish their OpenID Connect documents and keys."""

_CONNECT: Final = re.compile(rb"CONNECT ([!-.0-~]+) HTTP/1\.[01]\r\n")


class Options(ProgramOptions):
    """The options of ``bulletin-push``."""

    purpose = (
        "Lets servers without internet access reach the push services, the single sign-on provider and the "
        "mail server. Such servers name it in --push-relay. Other boards don't need it."
    )
    example = "--listen 10.0.0.1:5554"
    table = (
        Option("listen", HOST_PORT, "HOST:PORT that the servers name in --push-relay", "127.0.0.1:5554"),
        PUSH_ORIGINS,
        attrs.evolve(
            PUSH_ORIGINS,
            name="sso-origins",
            doc="where the single sign-on provider publishes its discovery document and keys, such as "
            "https://login.example.edu. Not needed for Google and Microsoft",
        ),
        attrs.evolve(SMTP, doc="the servers' --smtp, whose host and port they may then reach"),
        HTTP,
    )


def _connect_request(origin: Origin, headers: dict[str, str]) -> bytes:
    target = f"[{origin.host}]:{origin.port}" if ":" in origin.host else f"{origin.host}:{origin.port}"
    fields = "".join(f"{name}: {value}\r\n" for name, value in {"Host": target, **headers}.items())
    return f"CONNECT {target} HTTP/1.1\r\n{fields}\r\n".encode()


class _End(Protocol):
    """One of the two connections of a tunnel. It copies its input to the other one."""

    transport: Any
    other: _End | None = None

    def join(self, other: _End) -> None:
        self.other = other
        other.transport.registerProducer(self.transport, True)

    def dataReceived(self, data: bytes) -> None:
        if self.other is not None:
            self.other.transport.write(data)

    def connectionLost(self, reason: Failure | None = None) -> None:  # noqa: ARG002 - Twisted's signature
        if self.other is not None:
            self.other.transport.unregisterProducer()
            self.other.transport.loseConnection()


class _ServerEnd(_End, TimeoutMixin):
    """A server's connection, which begins with a ``CONNECT`` request."""

    def __init__(self, relay: PushRelay) -> None:
        self._relay = relay
        self._head: bytes | None = b""
        """The request so far, or None once it is complete."""
        self.callLater = relay.reactor.callLater  # type: ignore[method-assign]

    def connectionMade(self) -> None:
        self._relay.connections.add(self)
        self.setTimeout(IDLE_TIMEOUT_SECONDS)

    def dataReceived(self, data: bytes) -> None:
        self.resetTimeout()
        if self._head is None:
            super().dataReceived(data)
            return
        self._head += data
        if b"\r\n\r\n" in self._head or len(self._head) > HEAD_BYTES_MAX:
            match, self._head = _CONNECT.match(self._head), None
            parts = match and split_url(f"https://{match[1].decode()}")
            if parts and self._relay.allows(parts[0]):
                self._connect(parts[0])
            else:
                self._answer("refused", "403 The relay's --push-origins lacks this push service")

    def timeoutConnection(self) -> None:
        self.transport.abortConnection()

    def connectionLost(self, reason: Failure | None = None) -> None:
        self.setTimeout(None)
        self._relay.connections.discard(self)
        super().connectionLost(reason)

    def _connect(self, origin: Origin) -> None:
        if origin == self._relay.mail_server:
            self.setTimeout(MAIL_IDLE_TIMEOUT_SECONDS)
        try:
            proxy, headers = (None, {}) if origin.is_loopback else find_tunnel_proxy(origin.host, origin.port)
        except UnusableProxyError as error:
            self._answer("failed", f"502 The relay's {error}")
            return
        host, port = (proxy.host.strip("[]"), proxy.port) if proxy else (origin.host, origin.port)
        endpoint = HostnameEndpoint(self._relay.reactor, host, port, CONNECT_TIMEOUT_SECONDS)
        proxy_request = _connect_request(origin, headers) if proxy else b""
        connectProtocol(endpoint, _End()).addCallbacks(self._on_connected, self._on_failed, (proxy_request,))

    def _on_connected(self, service: _End, proxy_request: bytes) -> None:
        if self not in self._relay.connections:
            service.transport.loseConnection()
            return
        self.join(service)
        service.join(self)
        if proxy_request:
            self._relay.counts["opened"] += 1
            service.transport.write(proxy_request)  # The proxy's answer passes through to the server.
        else:
            self._answer("opened", "200 OK")

    def _on_failed(self, failure: Failure) -> None:
        self._answer(
            "failed", f"502 The relay cannot reach the push service ({type(failure.value).__name__})"
        )

    def _answer(self, result: str, status: str) -> None:
        self._relay.counts[result] += 1
        self.transport.write(f"HTTP/1.1 {status}\r\n\r\n".encode())
        if self.other is None:
            self.transport.loseConnection()


class PushRelay(Role):
    """Tunnels the servers' connections to the allowed push services."""

    label: ClassVar[str] = "push relay"

    def __init__(self, options: Mapping[str, Any], **arguments: Any) -> None:
        super().__init__(http=options["http"], **arguments)
        self._listen = options["listen"]
        self._port: Any = None
        self.services: Final = PushServices(options["push-origins"] or ())
        known = (Origin("https", host, 443) for host in KNOWN_PROVIDER_HOSTS)
        self.mail_server: Final[Origin | None] = options["smtp"].origin if options.get("smtp") else None
        self._providers: Final = frozenset((*known, self.mail_server, *(options["sso-origins"] or ())))
        self.connections: Final[set[_ServerEnd]] = set()
        self.counts: Final = Counter(opened=0, refused=0, failed=0)

    def allows(self, origin: Origin) -> bool:
        return origin in self._providers or self.services.name_of(origin) is not None

    def open(self) -> None:
        factory = Factory()
        factory.noisy = False
        factory.buildProtocol = self._accept  # type: ignore[method-assign, assignment]
        self._port = self.reactor.listenTCP(
            self._listen.port, factory, backlog=TUNNELS_MAX, interface=self._listen.interface
        )

    def _accept(self, _address: object) -> _ServerEnd | None:
        return _ServerEnd(self) if len(self.connections) < TUNNELS_MAX else None

    def endpoints(self) -> Iterator[tuple[str, str]]:
        yield from super().endpoints()
        if self._port is not None:
            yield "listen", f"{self._listen.host}:{self._port.getHost().port}"

    def close(self) -> Deferred[Any] | None:
        port, self._port = self._port, None
        for connection in list(self.connections):
            connection.transport.abortConnection()
        return None if port is None else maybeDeferred(port.stopListening)

    def health(self) -> Health:
        return Health(True, "Ready.") if self.running else Health(False, "The push relay is stopping.")

    def samples(self) -> Iterable[Sample]:
        help_ = "Connections that the servers asked for, by result."
        for result, count in self.counts.items():
            yield counter("push_relay_tunnels_total", help_, count, result=result)


def makeService(options: Options) -> Process:
    """Create the twistd service for ``bulletin-push``."""
    return make_process_service(PushRelay(options), options)
