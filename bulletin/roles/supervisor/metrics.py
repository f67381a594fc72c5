"""Serves the metrics of all of a machine's roles at one address, ``--metrics``."""

from collections.abc import Callable, Sequence
from typing import Any, Final

from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.error import CannotListenError
from twisted.logger import Logger
from twisted.web.server import NOT_DONE_YET

from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import gauge, merge_metrics, render_metrics
from bulletin.monitoring.site import MonitoringResource, make_bounded_site
from bulletin.roles.supervisor.child import Child
from bulletin.runtime.option_types import HostPort

_UP_HELP: Final = "1 if the role answered the supervisor's scrape."

_log = Logger()


class MachineMetrics:
    """Scrapes the roles for each request, and adds the label ``process`` to their samples.

    :param warn: reports a problem to the operator.
    """

    def __init__(
        self,
        reactor: Any,
        address: HostPort,
        children: Callable[[], Sequence[Child]],
        health: Callable[[], Health],
        warn: Callable[[str], object],
    ) -> None:
        self._reactor, self._address, self._children, self._warn = reactor, address, children, warn
        self._site = make_bounded_site(MonitoringResource(health, self._render), reactor)
        self._port: Any = None
        self._has_warned = False
        self._waiting: list[Any] = []

    def listen(self) -> None:
        """Listen, unless it does so already. A failure can be retried, and must not stop the board."""
        if self._port is not None:
            return
        address = self._address
        try:
            self._port = self._reactor.listenTCP(address.port, self._site, interface=address.interface)
        except CannotListenError as error:
            if not self._has_warned:
                self._has_warned = True
                self._warn(
                    f"Cannot serve metrics at {address}: {error.socketError}. The board runs, and keeps "
                    "trying. Free that port, or change --metrics (BULLETIN_METRICS)."
                )

    def close(self) -> None:
        if self._port is not None:
            self._port.stopListening()

    def _render(self, request: Any) -> int:
        # Concurrent requests share one scrape, or they could use up the connections for health checks.
        self._waiting.append(request)
        if len(self._waiting) == 1:
            Deferred.fromCoroutine(self._respond())
        return NOT_DONE_YET

    async def _respond(self) -> None:
        try:
            status, body = 200, await self._scrape()
        except Exception:  # noqa: BLE001 - logged; the clients must still get a response
            _log.failure("Internal error while collecting metrics; please report it")
            status, body = 500, b"Internal error. See the board's log.\n"
        waiting, self._waiting = self._waiting, []
        for request in waiting:
            if request.channel is not None:  # None once the client has disconnected
                request.setResponseCode(status)
                request.setHeader("content-length", str(len(body)))
                request.write(body)
                request.finish()

    async def _scrape(self) -> bytes:
        children = [child for child in self._children() if not child.is_dismissed]
        scrapes = [Deferred.fromCoroutine(child.fetch_metrics(self._reactor)) for child in children]
        names = [child.role.name for child in children]
        pages = [*zip(names, await gatherResults(scrapes, consumeErrors=True), strict=True)]
        own = render_metrics(gauge("process_up", _UP_HELP, bool(page), process=name) for name, page in pages)
        return merge_metrics("process", [("supervisor", own.decode()), *pages])
