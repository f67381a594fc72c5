"""``bulletin-proxy``: forwards new posts from the servers to subscribed clients. It stores nothing."""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, ClassVar, Final

from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import Sample, counters, gauge
from bulletin.runtime.exposure import REACHED_AT
from bulletin.runtime.key_options import ENCRYPTED_ONLY, KEYS, ServingOptions
from bulletin.runtime.options import HTTP, listening
from bulletin.runtime.process import Process, make_process_service
from bulletin.runtime.service import Role

if TYPE_CHECKING:
    from bulletin.transport.sockets import BackXPub, FrontXSub

_COUNTER_HELP: Final = {"cut": "Clients disconnected for having too many subscriptions."}


class Options(ServingOptions):
    """The options of ``bulletin-proxy``."""

    client_endpoints_option = "subscribers"
    internal_endpoints_option = "publishers"
    purpose = (
        "Passes new posts from the servers to the clients that subscribe to them. Clients and servers "
        "connect to it. On one machine, it needs no options."
    )
    example = "--subscribers 127.0.0.1:6558"
    table = (
        listening("publishers", "servers", 5557),
        listening("subscribers", "clients", 5558),
        REACHED_AT,
        KEYS,
        ENCRYPTED_ONLY,
        HTTP,
    )


class Proxy(Role):
    """Forwards publications from the servers' socket to the subscribers' socket."""

    label: ClassVar[str] = "proxy"

    def __init__(self, options: Mapping[str, Any], **arguments: Any) -> None:
        super().__init__(http=options["http"], keys=options["keys"], **arguments)
        self._options = options

    def open(self) -> None:
        """Listen for subscribers first, so that the first published message can be forwarded."""
        options, sockets = self._options, self.sockets
        back = sockets.BackXPub(self.transport, listen=options["subscribers"], subscribed=self._subscribed)
        self.back: BackXPub = self.watch("subscribers", back)
        if options["encrypted"]:
            back.listen_encrypted(options["encrypted"])
        front = sockets.FrontXSub(
            self.transport, listen=options["publishers"], received=back.forward, wanted=False
        )
        self.front: FrontXSub = self.watch("publishers", front)

    def _subscribed(self, wanted: bool) -> None:
        """Tell the servers whether any client is subscribed. They publish nothing while none is."""
        self.front.set_subscribed(wanted)

    def health(self) -> Health:
        return Health(True, "Ready.") if self.running else Health(False, "The proxy is stopping.")

    def samples(self) -> Iterable[Sample]:
        back = self.back
        slow = "Clients that read too slowly, and miss posts."
        yield gauge("proxy_subscribers", "Clients with a subscription.", back.subscribers)
        yield gauge("proxy_subscriptions", "Subscriptions of all clients.", back.topics)
        yield gauge("proxy_slow_subscribers", slow, back.slow_subscribers())
        yield from counters("proxy", back.counters, _COUNTER_HELP)


def makeService(options: Options) -> Process:
    """Create the twistd service for ``bulletin-proxy``."""
    options.announce_exposure()
    return make_process_service(Proxy(options), options)
