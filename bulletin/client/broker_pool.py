"""A client's connections to the configured brokers, and to those of the board's other machines.

Each broker is asked for the list of machines when it connects, and the one in use is asked again periodically.
A learned address may belong to another board by now, so it gets no request until it has named the same board.
A client that reaches the board through a tunnel learns no addresses, which would take it around the tunnel.

Configured brokers may belong to different boards, as after a rescue. The client stays with one board. It
switches only when a configured address names another board than it did before, so it never alternates, and
only when no other broker still serves its own. It follows a machine that may have been reinstalled or rolled
back only when none of them even answers.
"""

import socket
from collections.abc import Callable, Sequence
from functools import partial
from ipaddress import ip_address
from typing import TYPE_CHECKING, Final

import attrs

from bulletin.client.known_machines import KnownMachines, KnownMachinesFile
from bulletin.core.client.caller import Caller
from bulletin.core.errors import N_, Refusal
from bulletin.core.wire.machines import MACHINES_REQUEST, MachineList, read_machines
from bulletin.transport.bounds import QueueFull
from bulletin.transport.curve import ENCRYPTED_PORT_OFFSET, encrypted_endpoint
from bulletin.transport.endpoints import (
    PROXY_PORT_OFFSET,
    EndpointError,
    default_proxy_endpoints,
    endpoint_at_offset,
    host_of,
    is_loopback,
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

SWITCH_DELAY_SECONDS: Final = 2.0
"""How long a client waits for the silent brokers of its board, before it switches to another board."""

SWITCH_WARNING: Final = N_(
    "The broker at {endpoint} no longer names the same board, and this client follows it. Unless "
    "the board was rescued or restored, set --broker to another of its machines: {brokers}"
)


@attrs.define
class _Link:
    """The connection to one broker.

    :param is_plain_loopback: whether it is unencrypted and goes to a loopback address.
    :param announced: the broker's list of machines, or None if it has sent none on this connection.
    :param has_withheld: whether requests were not sent, because the broker had yet to name this board.
    """

    dealer: Dealer
    is_plain_loopback: bool
    is_up: bool = False
    announced: MachineList | None = None
    has_withheld: bool = False


class BrokerPool:
    """Keeps a `Caller` supplied with brokers. The configured ones have the first numbers.

    :param memory: where to remember the machines between runs, if anywhere.
    :param linked: called with a broker's number when it becomes usable or unusable.
    :param proxies_changed: called with the endpoints of the other machines' proxies, and with those of the
        configured brokers that belong to another board.
    :param switched: called with the values of `SWITCH_WARNING` when the client leaves the machines it knew.
    :param label: names the sockets in the metrics.
    :param has_one_machine: whether no machine can join the board while this client runs.
    """

    def __init__(
        self,
        role: Role,
        caller: Caller,
        configured: Sequence[str],
        memory: KnownMachinesFile | None,
        linked: Callable[[int, bool], object],
        proxies_changed: Callable[[tuple[str, ...], tuple[str, ...]], object],
        switched: Callable[[str, str], object],
        label: str = "broker",
        *,
        has_one_machine: bool = False,
    ) -> None:
        self.uses_other_machines = True
        """While this is false, requests go only to the configured brokers."""
        self._label = label
        self._may_find_others = not has_one_machine or len(configured) > 1
        self._role = role
        self._caller = caller
        self._configured = range(len(configured))
        self._memory = memory
        self._linked = linked
        self._switched = switched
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
        self._unserved_since: float | None = None
        """Since when another board has been on offer while no broker serves this one."""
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

    @property
    def machine_count(self) -> int:
        """The number of the board's machines, or 0 if none of its brokers answers."""
        return max((len(each.brokers) or 1 for each in self._own_lists()), default=0)

    def _own_lists(self) -> list[MachineList]:
        lists = (link.announced for link in self._links.values())
        return [each for each in lists if each and self._is_own(each)]

    def send(self, broker: int, body: bytes) -> None:
        if broker not in self._links:
            return  # it was the last usable broker, and the caller retries
        if not (self.uses_other_machines or broker in self._configured or body is MACHINES_REQUEST):
            return  # the caller retries with the next broker
        if body is not MACHINES_REQUEST and not self._may_use(broker):
            self._links[broker].has_withheld = True
            return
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
        if self._unserved_since is not None:
            self._reconcile()
        elif self._verified:
            self._choose_brokers()
        if now - self._refreshed_at >= REFRESH_INTERVAL_SECONDS:
            self._refreshed_at = now
            is_in_doubt = bool(self._foreign) or any(
                link.announced and link.announced.is_leaderless for link in self._links.values()
            )
            for number, link in self._links.items():
                is_watched = self._may_find_others and number == self._caller.broker
                # A broker that has just started may not know its board yet.
                if link.announced is not None and (is_watched or not link.announced.board or is_in_doubt):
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
        self._links[number].announced = announced
        if self._is_own(announced) or self._decides_first_contact(number):
            self._adopt(number)
        elif number in self._configured and not self._offers_switch(number):
            self._record_board(number)
        self._reconcile()

    def _is_own(self, announced: MachineList | None) -> bool:
        """Return whether a broker is of this client's board.

        A snapshot of the first machine from before the others joined has the board's id, but no address of
        its own.
        """
        return (
            announced is not None
            and announced.board == self._machines.board
            and bool(announced.own or not self._machines.brokers)
        )

    def _may_use(self, number: int) -> bool:
        if self._machines.brokers:
            return self._is_own(self._links[number].announced)
        return not self._offers_switch(number)

    def _decides_first_contact(self, number: int) -> bool:
        """Until a board has answered a request, the broker that is listed first decides."""
        announced = self._links[number].announced
        return (
            len(self._named) > 1
            and number in self._configured
            and bool(announced and announced.board)
            and not self._has_used_board
            and not any(self._named[each] for each in self._endpoints[: number + 1])
        )

    def _offers_switch(self, number: int) -> bool:
        """Return whether a configured broker has changed to another board than this client's."""
        announced = self._links[number].announced
        if announced is None or not announced.board or self._is_own(announced):
            return False
        before = self._named[self._endpoints[number]]
        return (
            len(self._named) == 1
            or announced.board == self._machines.board
            or before not in {"", announced.board}
        )

    def _may_switch_to(self, number: int) -> bool:
        announced = self._links[number].announced
        if announced is None or not self._offers_switch(number):
            return False
        # A machine that is rescued or restored in place still announces its address. One that was reinstalled
        # or rolled back doesn't, and without its vote a mere reboot leaves the real board leaderless.
        if self._machines.brokers and not announced.own:
            return not self._own_lists()
        return all(each.is_leaderless for each in self._own_lists())

    def _switch_if_unserved(self) -> None:
        number, now = next(filter(self._may_switch_to, self._configured), None), self._role.now().monotonic
        if number is None:
            self._unserved_since = None
            return
        if self._unserved_since is None:
            self._unserved_since = now
        has_heard_all = all(link.announced for link in self._links.values())
        if has_heard_all or now - self._unserved_since >= SWITCH_DELAY_SECONDS:
            if self._machines.brokers:
                self._switched(self._endpoints[number], ", ".join(self._machines.brokers))
            self._unserved_since = None
            self._adopt(number)

    def _adopt(self, number: int) -> None:
        """Use the board and the machines that a broker has announced."""
        link = self._links[number]
        assert link.announced is not None
        machines = _usable(link.announced)
        if machines.brokers and link.is_plain_loopback and not _is_on_this_machine(link.announced.own):
            # This is a tunnel, such as ssh -L, and tokens must not leave it in plaintext.
            machines = MachineList(machines.board)
        # A board's last machine lists no brokers, but may be this client's only way to the board.
        learned = tuple(endpoint for endpoint, each in self._learned.items() if each == number)
        self._machines = attrs.evolve(machines, brokers=machines.brokers or learned)
        self._record_board(number)

    def _record_board(self, number: int) -> None:
        announced = self._links[number].announced
        if number in self._configured and len(self._named) > 1 and announced and announced.board:
            self._named[self._endpoints[number]] = announced.board
        self._remember()

    def _remember(self) -> None:
        named = tuple(self._named.values()) if len(self._named) > 1 else ()
        board, brokers = self._machines.board, self._machines.brokers
        known = KnownMachines(board, "", brokers, named=named) if brokers or named else KnownMachines()
        if self._memory is not None and known != self._saved:
            self._saved = known
            self._memory.save(known)

    def _reconcile(self) -> None:
        """Connect to the listed brokers that no configured address leads to, and disconnect from all others."""
        self._switch_if_unserved()
        announced_lists = (self._links[number].announced for number in self._configured)
        covered = {each.own for each in announced_lists if each and self._is_own(each)}
        wanted = [endpoint for endpoint in self._machines.brokers if endpoint not in covered]
        for endpoint in self._learned.keys() - wanted:
            self._links.pop(self._learned.pop(endpoint)).dealer.close()
        for endpoint in wanted:
            if endpoint not in self._learned:
                self._learned[endpoint] = self._connect(self._secured(endpoint))
        verified = {
            endpoint: number
            for endpoint, number in self._learned.items()
            if self._is_own(self._links[number].announced)
        }
        before, self._verified = {*self._verified.values()}, verified
        changed_board = {self._endpoints[each] for each in self._configured if self._offers_switch(each)}
        foreign = tuple(
            each
            for each, board in self._named.items()
            if each in changed_board or board not in {"", self._machines.board}
        )
        was_foreign, self._foreign = self._foreign, foreign
        for endpoint in set(foreign).difference(was_foreign):
            self._role.rate_limited_log.warn(
                "other board",
                "The broker at {endpoint} belongs to another board, so it is not used. Ask the operator to "
                "run 'doctor', and to stop one of the two boards.",
                endpoint=endpoint,
            )
        self._choose_brokers()
        changed = before ^ {*verified.values()}
        if changed or foreign != was_foreign:
            self._proxies_changed(default_proxy_endpoints(map(self._secured, verified)), foreign)
        for number in changed:
            self._linked(number, number not in before)
        for number, link in self._links.items():
            if link.has_withheld and self._may_use(number):
                link.has_withheld = False
                self._caller.resend_to(number)

    def _choose_brokers(self) -> None:
        """Give the caller the brokers to use. A disconnected one is skipped once another machine can stand in."""
        is_waiting = not self._verified or self._role.now().monotonic - self._opened_at < HEAD_START_SECONDS
        own = [number for number in self._configured if self._endpoints[number] not in self._foreign]
        configured = [number for number in own if is_waiting or self._links[number].is_up]
        if brokers := (*configured, *self._verified.values()):
            self._caller.use_brokers(brokers)

    def _secured(self, endpoint: str) -> str:
        return endpoint if self._role.keys is None else encrypted_endpoint(endpoint)


def _is_on_this_machine(endpoint: str) -> bool:
    """Return whether an endpoint has an IP address of this machine. A name is not resolved, since that blocks."""
    try:
        address = ip_address((host_of(endpoint) or "").strip("[]"))
        with socket.socket(socket.AF_INET6 if address.version == 6 else socket.AF_INET) as probe:
            probe.bind((str(address), 0))
    except ValueError, OSError:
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
