"""The machine agent: it gossips the topology, admits new machines, and follows the leader's decisions."""

import json
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import attrs
from twisted.internet.defer import Deferred, TimeoutError as DeferredTimeoutError
from twisted.internet.error import ConnectError, ConnectionClosed
from twisted.logger import Logger

from bulletin.core.errors import Refusal
from bulletin.core.limits import FRAME_BYTES_MAX
from bulletin.core.store.errors import StoreError
from bulletin.i18n import UserError
from bulletin.monitoring import http_client
from bulletin.monitoring.health import Health
from bulletin.roles.machine import following, invitations
from bulletin.roles.machine.invitations import JOIN_REPLIES, JOIN_REQUESTS, Rejected, Rejection
from bulletin.roles.machine.topology import Port, Topology
from bulletin.roles.machine.topology_file import load_topology, update_topology, watch_topology
from bulletin.runtime.service import Role, StartError
from bulletin.transport.bounds import CLIENT_PORT_BOUNDS, INTERNAL_BOUNDS, QueueFull
from bulletin.transport.endpoints import TCP

if TYPE_CHECKING:
    from bulletin.transport.sockets import Dealer, Router

GOSSIP_INTERVAL_SECONDS: Final = 1.0
"""The topology is sent to every other machine this often, and also whenever it changes."""

STEP_INTERVAL_SECONDS: Final = 0.5
REQUEST_TIMEOUT_SECONDS: Final = 2.0

_JOINING_BOUNDS: Final = attrs.evolve(
    CLIENT_PORT_BOUNDS, frame_bytes=invitations.REQUEST_BYTES_MAX, receive_high_water_mark=1
)

_log = Logger()


class Agent(Role):
    """Connects the topology's file to the other machines' agents and to this machine's server."""

    label = "machine agent"

    def __init__(self, options: Mapping[str, Any], **arguments: Any) -> None:
        super().__init__(http=options["http"], keys=options["keys"], **arguments)
        self._options = options
        self._directory: Path = options["machines"].parent
        self._peers: dict[str, Dealer] = {}
        self._step: Deferred[None] | None = None
        self._problem: str | None = None
        """Why the last change of the topology could not be stored, or None if it was."""

    def open(self) -> None:
        options, sockets = self._options, self.sockets
        topology = load_topology(self._directory)
        if topology is None:
            raise StartError(f"{options['machines']} is missing")
        self._topology = topology
        gossip = sockets.Router(
            self.transport, listen=options["gossip"], received=self._on_gossip, bounds=INTERNAL_BOUNDS
        )
        self._gossip: Router = self.watch("gossip", gossip)
        joining = sockets.Router(self.transport, received=self._on_join_request, bounds=_JOINING_BOUNDS)
        joining.listen_encrypted(options["joining"])
        self._joining: Router = self.watch("joining", joining)
        watch_topology(self, options["machines"], self._topology_changed)
        self.every(GOSSIP_INTERVAL_SECONDS, self._send_topology)
        self.every(STEP_INTERVAL_SECONDS, self._begin_step)

    def drain(self) -> None:
        """Pass on the latest topology: a command may just have removed this very machine."""
        self._update(lambda topology: topology)
        self._send_topology()

    def health(self) -> Health:
        return Health(self._problem is None, self._problem or "Ready.")

    # The topology

    def _update(self, change: Callable[[Topology], Topology]) -> None:
        try:
            topology = update_topology(self._directory, change)
        except (UserError, StoreError) as error:
            self._problem = str(error)
            self.rate_limited_log.warn("topology", "{problem}", problem=self._problem)
            return
        self._problem = None
        if topology != self._topology:
            self._topology_changed(topology)

    def _topology_changed(self, topology: Topology) -> None:
        self._topology = topology
        wanted = {machine.endpoint(Port.GOSSIP) for machine in topology.peers}
        if (seed := self._options["seed"]) is not None and len(topology.machines) > 1:
            wanted.add(f"{TCP}{seed.host}:{seed.port + Port.GOSSIP}")
        for endpoint in self._peers.keys() - wanted:
            self._peers.pop(endpoint).close()
        for endpoint in wanted - self._peers.keys():
            self._peers[endpoint] = self.sockets.Dealer(
                self.transport, connect=[endpoint], received=self._merge, max_backlog=1
            )
        self._send_topology()

    def _send_topology(self) -> None:
        data = self._topology.encode()
        for peer in self._peers.values():
            with suppress(QueueFull):  # the machine is down, and gets a later copy
                peer.send(data)

    def _on_gossip(self, envelope: tuple[bytes, ...], body: list[bytes]) -> None:
        # The reply is how a removed machine learns of its removal: nobody connects to it any more.
        if self._merge(body):
            self._gossip.send_to(envelope, self._topology.encode())

    def _merge(self, body: list[bytes]) -> bool:
        """Merge another machine's topology, and return whether it is a valid topology of this board."""
        try:
            other = Topology.decode(b"".join(body))
        except Refusal:
            other = None
        if other is None or not self._topology.is_same_board(other):
            message = "Ignored a list of machines from another board or version. For details, run 'doctor'."
            self.rate_limited_log.warn("foreign topology", message)
            return False
        if self._topology.merge(other) != self._topology:
            self._update(lambda topology: topology.merge(other))
        return True

    # Admitting machines

    def _on_join_request(self, envelope: tuple[bytes, ...], body: list[bytes]) -> None:
        assert self.keys is not None
        try:
            request = JOIN_REQUESTS.decode(b"".join(body))
            reply = invitations.admit(self._directory, request, self.keys, self.now().wall)
        except Refusal:
            reply = Rejected(Rejection.WRONG)
        except (UserError, StoreError) as error:
            self.rate_limited_log.warn("admit", "{problem}", problem=str(error))
            reply = Rejected(Rejection.FAILED)
        if isinstance(reply, Rejected):
            self.rate_limited_log.warn("rejected", "A machine may not join: {why}.", why=reply.reason.value)
        else:
            _log.info("The machine {address} was admitted.", address=reply.topology.own.address)
            self._update(lambda topology: topology)
        self._joining.send_to(envelope, JOIN_REPLIES.encode(reply))

    # Following the leader

    def _begin_step(self) -> None:
        if self._step is None and following.awaits_decisions(self._topology):
            self._step = Deferred.fromCoroutine(self._take_step())
            self._step.addErrback(lambda failure: _log.failure("Internal error; please report it", failure))
            self._step.addBoth(lambda _: setattr(self, "_step", None))

    async def _take_step(self) -> None:
        directory = self._directory / self._topology.own.server_names[0]
        try:
            response = await http_client.send_request(
                self.reactor, directory, "GET /state", REQUEST_TIMEOUT_SECONDS, bytes_max=FRAME_BYTES_MAX
            )
        except OSError, ConnectError, ConnectionClosed, DeferredTimeoutError:
            return  # the server is restarting
        state = json.loads(response.body)
        voters = {row["name"] for row in state["servers"] if row["votes"]}
        if not voters:
            reports = state["files_missing"]
            missing = {
                row["name"]: reports[row["member"]] for row in state["servers"] if row["member"] in reports
            }
            voters = {*following.needed_with_etcd(self._topology, missing)}
        follow = partial(following.follow, voters=voters, placed=state["placed"], pinned=state["pinned"])
        if self.running and state["ready"] and follow(self._topology) != self._topology:
            self._update(follow)
