"""The server's `PushGateway`. It loads `cryptography` and `ssl` on first use, which saves an unused board their memory."""

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any

from bulletin.core.server.push.gateway import PushRequest, PushResponse
from bulletin.core.server.push.outbox import IN_FLIGHT_RESERVED, IN_FLIGHT_SHARED
from bulletin.core.server.push.services import Origin, PushServices
from bulletin.i18n import Language
from bulletin.runtime.option_types import HostPort

if TYPE_CHECKING:
    from bulletin.roles.server.push_sender import PushSender


class WebPushGateway:
    """Implements :class:`bulletin.core.server.push.gateway.PushGateway`.

    :param extra_origins: the services to allow besides the known ones.
    :param relay: the HTTP proxy through which the push services are reached, or None.
    """

    def __init__(self, reactor: Any, extra_origins: Iterable[Origin], relay: HostPort | None) -> None:
        self._reactor, self._relay = reactor, relay
        self.services = PushServices(extra_origins)
        self._sender: PushSender | None = None

    def new_key(self) -> tuple[str, str]:
        from bulletin.roles.server.push_crypto import generate_key  # noqa: PLC0415 - see the module's docstring

        return generate_key()

    def is_device_key(self, p256dh: str, auth: str) -> bool:
        from bulletin.roles.server.push_crypto import is_device_key  # noqa: PLC0415 - see the module's docstring

        return is_device_key(p256dh, auth)

    def translator(self, language: str) -> Callable[[str], str]:
        return Language.choose([language]).look_up

    def send(self, request: PushRequest, done: Callable[[PushResponse], object]) -> None:
        if self._sender is None:
            from bulletin.roles.server.push_sender import PushSender  # noqa: PLC0415 - see the module's docstring

            threads_max = IN_FLIGHT_RESERVED * len(self.services) + IN_FLIGHT_SHARED
            self._sender = PushSender(self._reactor, threads_max, self._relay)
        self._sender.send(request, done)

    def close(self) -> None:
        if self._sender is not None:
            self._sender.close()
