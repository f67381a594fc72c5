"""Keeps the URL of the web UI at this machine's address, unless somebody has chosen one."""

from collections.abc import Awaitable, Callable, Mapping
from typing import Any
from urllib.parse import urlsplit

from bulletin.core.board.settings import CHOSEN, GUESSED_PAGE_URL
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import OPERATOR
from bulletin.roles.machine.topology import Topology
from bulletin.roles.supervisor import banner
from bulletin.roles.supervisor.layout import HOST


def own_addresses(options: Mapping[str, Any], topology: Topology | None) -> list[str]:
    """Return the addresses at which other machines reach the page, best first."""
    if not options["open"]:
        return []
    # A machine without peers works at any address, so its recorded one may be outdated.
    is_current = topology is not None and bool(topology.peers or options.get("advertise"))
    advertised = [topology.own.host] if topology and is_current and topology.own.host != HOST else []
    return [*dict.fromkeys((*advertised, *banner.external_addresses()))]


def _host_of(url: str) -> str:
    return urlsplit(url).hostname or "localhost"


def _looks_guessed(url: str) -> bool:
    """Return whether a supervisor could have stored this URL. One from before level 23 has no source."""
    host = _host_of(url)
    is_address = ":" in host or host.replace(".", "").isdecimal()
    return urlsplit(url).scheme != "https" and (is_address or host == "localhost")


class PageUrlGuesser:
    """Replaces a guessed URL that no machine of the board serves any more.

    :param request: sends a request to the board with all permissions, and raises its refusal.
    """

    def __init__(
        self, options: Mapping[str, Any], request: Callable[[SetSetting], Awaitable[object]]
    ) -> None:
        self._options, self._request = options, request

    async def update(self, stored: str, source: str | None, topology: Topology | None) -> str:
        """Store a new guess if needed, given `PAGE_URL` and `PAGE_URL_SOURCE`. Return the resulting URL."""
        if source == CHOSEN or self._options.get("address"):  # the servers store --address themselves
            return stored
        if stored and source is None and not _looks_guessed(stored):
            return stored
        if (guess := self._guess(stored, topology)) != stored:
            await self._request(SetSetting(OPERATOR, GUESSED_PAGE_URL, value=guess))
        return guess

    def _guess(self, stored: str, topology: Topology | None) -> str:
        addresses, host = own_addresses(self._options, topology), _host_of(stored)
        best = self._url_at((*addresses, HOST)[0])
        if not stored or (addresses and host in (HOST, "localhost")):
            return best
        if topology is not None:
            peers = {each.host.strip("[]") for each in topology.peers if each.host != topology.own.host}
            if host in peers or not topology.is_oldest:
                return stored
        if not self._options["open"] or self._options.get("advertise"):
            return best
        # While the Wi-Fi is off, a VPN's address may be the only one. That guess must not outlast the outage.
        usable = banner.external_addresses(routed_only=True) or addresses
        return stored if not addresses or stored in map(self._url_at, usable) else best

    def _url_at(self, address: str) -> str:
        return f"http://{address}:{self._options['web-port']}"
