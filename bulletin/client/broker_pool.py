"""A client's connections to the configured brokers, and to those of the board's other machines.

Each broker is asked for the list of machines when it connects, and the one in use is asked again periodically.
A learned address may belong to another board by now, so it gets no request until it has named the same board.
A client that reaches the board through a tunnel learns no addresses, which would take it around the tunnel.

Configured brokers may belong to different boards, as after a rescue. The client stays with one board, and
switches only when a configured address names another board than it did before. So it never alternates.
"""

import socket
from collections.abc import Callable, Sequence
from functools import partial
from ipaddress import ip_address
from typing import TYPE_CHECKING, Final

import attrs

from bulletin.client.known_machines import KnownMachines, KnownMachinesFile
from bulletin.core.client.caller import Caller
from bulletin.core.errors import Refusal
from bulletin.core.wire.machines import MACHINES_REQUEST, MachineList, read_machines
from bulletin.transport.bounds import QueueFull
from bulletin.transport.curve import ENCRYPTED_PORT_OFFSET, encrypted_endpoint
from bulletin.transport.endpoints import (
    PROXY_PORT_OFFSET,
    EndpointError,
    default_proxy_endpoints,
    endpoint_at_offset,
    host_of,
    parse_endpoint,
)

if TYPE_CHECKING:
    from bulletin.runtime.service import Role
    from bulletin.transport.sockets import Dealer

BACKLOG_REQUESTS_MAX: Final = 256
"""Maximum requests queued for a disconnected broker. Any more are dropped, and retried later."""

REFRESH_INTERVAL_SECONDS: Final = 2.0

HEAD_START_SECONDS: Final = 0.25
"""How long a new client waits for the configured brokers to connect, before it turns to the remembered ones."""


@attrs.define
class _Link:
    """The connection to one broker.

    :param is_plain_loopback: whether it is unencrypted and goes to a loopback address.
    :param announced: the broker's list of machines, or None if it has sent none on this connection.
    """

    dealer: "Dealer"
    is_plain_loopback: bool
    is_up: bool = False
    announced: MachineList | None = None


class BrokerPool:
    """Keeps a `Caller` supplied with brokers. The configured ones have the first numbers.

    :param memory: where to remember the machines between runs, if anywhere.
    :param linked: called with a broker's number when it becomes usable or unusable.
    :param proxies_changed: called with the endpoints of the other machines' proxies, and with those of the
        configured brokers that belong to another board.
    :param label: names the sockets in the metrics.
    """

    def __init__(
        self,
        role: "Role",
        caller: Caller,
        configured: Sequence[str],
        memory: KnownMachinesFile | None,
        linked: Callable[[int, bool], object],
        proxies_changed: Callable[[tuple[str, ...], tuple[str, ...]], object],
        label: str = "broker",
    ) -> None:
        self._label = label
        self._role = role
        self._caller = caller
        self._configured = range(len(configured))
        self._memory = memory
        self._linked = linked
        self._proxies_changed = proxies_changed
        self._links: dict[int, _Link] = {}
        self._learned: dict[str, int] = {}
        """The numbers of the connections to learned brokers, by their announced endpoints."""
        self._verified: dict[str, int] = {}
        """Those of the learned brokers that are connected and have named this board."""
        self._next_number = 0
        self._has_sent_to_learned = False
        self._opened_at = self._refreshed_at = role.now().monotonic
        self._endpoints = tuple(configured)
        self._saved = KnownMachines() if memory is None else memory.load()
        self._machines = _usable(self._saved)
        self._named = dict.fromkeys(sorted(configured), "")
        """The board that each configured endpoint named last."""
        self._named |= zip(sorted(self._named), self._saved.named, strict=False)
        self._has_used_board = any(self._saved.named)
        self._foreign: tuple[str, ...] = ()
        """The configured endpoints that belong to another board."""
        for endpoint in configured:
            self._connect(endpoint)
        self._reconcile()

    @property
    def has_wrong_key(self) -> bool:
        return any(self._links[number].dealer.locked_out for number in self._configured)

    @property
    def is_connected(self) -> bool:
        return any(link.is_up for link in self._links.values())

    @property
    def has_sent(self) -> bool:
        return self._has_sent_to_learned or any(
            self._links[each].dealer.counters.sent for each in self._configured
        )

    def send(self, broker: int, body: bytes) -> None:
        self._has_sent_to_learned |= broker not in self._configured and body is not MACHINES_REQUEST
        try:
            self._links[broker].dealer.send(body)
        except QueueFull:
            # The dealer counts the dropped request, and the caller retries it.
            self._role.rate_limited_log.info(
                "broker full",
                "A broker is not accepting requests at the moment. They are retried automatically. If "
                "this persists, check that broker and the network to it.",
            )

    def tick(self) -> None:
        now = self._role.now().monotonic
        if self._verified:
            self._choose_brokers()
        if now - self._refreshed_at >= REFRESH_INTERVAL_SECONDS:
            self._refreshed_at = now
            for number, link in self._links.items():
                # A broker that has just started may not know its board yet.
                if link.announced is not None and (number == self._caller.broker or not link.announced.board):
                    self.send(number, MACHINES_REQUEST)

    def _connect(self, endpoint: str) -> int:
        role, number = self._role, self._next_number
        self._next_number += 1
        dealer = role.sockets.Dealer(
            role.transport,
            connect=(endpoint,),
            received=partial(self._received, number),
            max_backlog=BACKLOG_REQUESTS_MAX,
            linked=partial(self._link_changed, number),
        )
        self._links[number] = _Link(
            role.watch(f"{self._label} {number}", dealer), role.keys is None and is_loopback(endpoint)
        )
        return number

    def _link_changed(self, number: int, up: bool) -> None:
        if (link := self._links.get(number)) is not None:
            link.is_up, link.announced = up, None
            if up:
                self.send(number, MACHINES_REQUEST)
            self._reconcile()
        if number in self._configured:
            self._linked(number, up)

    def _received(self, number: int, parts: list[bytes]) -> None:
        try:
            announced = read_machines(parts[0], MachineList)
        except Refusal:
            return  # like any other malformed reply
        if announced is None:
            self._has_used_board = any(self._named.values())
            self._caller.receive(number, parts)
            return
        link = self._links[number]
        link.announced, machines = announced, _usable(announced)
        if machines.brokers and link.is_plain_loopback and not _is_on_this_machine(announced.own):
            machines = MachineList(
                machines.board
            )  # a tunnel, such as ssh -L: tokens must not leave it in plaintext
        is_switch = number in self._configured and self._record_board(number, announced.board)
        if is_switch and self._machines.brokers and announced.board != self._machines.board:
            self._role.rate_limited_log.warn(
                "board changed",
                "The broker at {endpoint} no longer names the same board, and this client follows it. Unless the "
                "board was rescued or restored, set --broker to another of its machines: {brokers}",
                endpoint=self._endpoints[number],
                brokers=", ".join(self._machines.brokers),
            )
        if is_switch or announced.board == self._machines.board:
            self._machines = machines
        self._remember()
        self._reconcile()

    def _record_board(self, number: int, board: str) -> bool:
        """Record which board a configured broker has named, and return whether the client switches to that board."""
        if len(self._named) == 1 or not board:
            return len(self._named) == 1
        before, self._named[self._endpoints[number]] = self._named[self._endpoints[number]], board
        if before:
            return before != board
        # Until a board has answered a request, the broker that is listed first decides.
        return not (self._has_used_board or any(self._named[each] for each in self._endpoints[:number]))

    def _remember(self) -> None:
        named = tuple(self._named.values()) if len(self._named) > 1 else ()
        board, brokers = self._machines.board, self._machines.brokers
        known = KnownMachines(board, "", brokers, named) if brokers or named else KnownMachines()
        if self._memory is not None and known != self._saved:
            self._saved = known
            self._memory.save(known)

    def _reconcile(self) -> None:
        """Connect to the listed brokers that no configured address leads to, and disconnect from all others."""
        announced_lists = (self._links[number].announced for number in self._configured)
        covered = {each.own for each in announced_lists if each and each.board == self._machines.board}
        wanted = [endpoint for endpoint in self._machines.brokers if endpoint not in covered]
        for endpoint in self._learned.keys() - wanted:
            self._links.pop(self._learned.pop(endpoint)).dealer.close()
        for endpoint in wanted:
            if endpoint not in self._learned:
                self._learned[endpoint] = self._connect(self._secured(endpoint))
        verified = {
            endpoint: number
            for endpoint, number in self._learned.items()
            if (announced := self._links[number].announced) and announced.board == self._machines.board
        }
        before, self._verified = {*self._verified.values()}, verified
        foreign = tuple(
            each for each, board in self._named.items() if board not in {"", self._machines.board}
        )
        was_foreign, self._foreign = self._foreign, foreign
        for endpoint in set(foreign).difference(was_foreign):
            self._role.rate_limited_log.warn(
                "other board",
                "The broker at {endpoint} belongs to another board, so it is not used. To use that board, list only "
                "its brokers in --broker.",
                endpoint=endpoint,
            )
        self._choose_brokers()
        changed = before ^ {*verified.values()}
        if changed or foreign != was_foreign:
            self._proxies_changed(default_proxy_endpoints(map(self._secured, verified)), foreign)
        for number in changed:
            self._linked(number, number not in before)

    def _choose_brokers(self) -> None:
        """Give the caller the brokers to use. A disconnected one is skipped once another machine can stand in."""
        is_waiting = not self._verified or self._role.now().monotonic - self._opened_at < HEAD_START_SECONDS
        own = [number for number in self._configured if self._endpoints[number] not in self._foreign]
        configured = [number for number in own if is_waiting or self._links[number].is_up]
        if brokers := (*configured, *self._verified.values()):
            self._caller.use_brokers(brokers)

    def _secured(self, endpoint: str) -> str:
        return endpoint if self._role.keys is None else encrypted_endpoint(endpoint)


def is_loopback(endpoint: str) -> bool:
    """Return whether an endpoint is on the loopback interface."""
    host = (host_of(endpoint) or "").strip("[]").lower()
    try:
        return ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _is_on_this_machine(endpoint: str) -> bool:
    """Return whether an endpoint has an IP address of this machine. A name is not resolved, since that blocks."""
    try:
        address = ip_address((host_of(endpoint) or "").strip("[]"))
        with socket.socket(socket.AF_INET6 if address.version == 6 else socket.AF_INET) as probe:
            probe.bind((str(address), 0))
    except (ValueError, OSError):
        return False
    return True


def _usable(machines: MachineList) -> MachineList:
    """Return a list as it is remembered: without its sender, and without endpoints unless all are valid TCP ones."""
    try:
        for endpoint in machines.brokers:
            endpoint_at_offset(
                parse_endpoint(endpoint, listen=False), ENCRYPTED_PORT_OFFSET + PROXY_PORT_OFFSET, ""
            )
    except EndpointError:
        return MachineList(machines.board)
    return MachineList(machines.board, "", tuple(endpoint.strip() for endpoint in machines.brokers))
