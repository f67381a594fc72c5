"""Records the messages of one role in a ring, and offers them on the role's HTTP port."""

import json
from collections import deque
from collections.abc import Callable, Sequence
from hmac import compare_digest
from itertools import count
from typing import Any, Final

import attrs

from bulletin.core.errors import Code, Refusal
from bulletin.core.operations import replies, request_codec
from bulletin.core.reference.clock_sync import Round
from bulletin.core.wire.machines import MACHINES_REQUEST
from bulletin.roles.laboratory.client_check import REMEMBERED_MAX, ClientCheck
from bulletin.roles.laboratory.descriptions import CLOCKS, POSTS, Describer, Event
from bulletin.transport.connection import Connection
from bulletin.transport.tap import install_tap, is_from_req_socket

RING_EVENTS: Final = 4000

CONNECTIONS_MAX: Final = 1000
"""A probe remembers this many peers and clients, and forgets the oldest."""

Describe = Callable[[Sequence[bytes]], Event | None]
"""Describes a message from its frames, or returns None if the message is not recorded."""


@attrs.frozen
class Session:
    """What all processes of one laboratory share.

    :param secret: authorizes the buttons, and requests to the probes.
    :param now: returns the true time in seconds since the epoch, the same in every process.
    """

    secret: str
    describer: Describer
    now: Callable[[], float]

    def is_secret(self, given: object) -> bool:
        """Return whether a value is the laboratory's secret."""
        return isinstance(given, str) and given.isascii() and compare_digest(given, self.secret)

    def authorize(self, body: bytes) -> dict[str, Any] | None:
        """Return the fields of a JSON request if its field ``secret`` is right, and otherwise None."""
        try:
            fields = json.loads(body)
        except ValueError, RecursionError:
            return None
        return fields if isinstance(fields, dict) and self.is_secret(fields.get("secret")) else None


@attrs.frozen
class SocketTap:
    """Records the messages of one socket.

    :param peer: the process at the other end, if there is only one.
    """

    probe: Probe
    outgoing: Describe
    incoming: Describe
    peer: str | None = None

    def sending(self, parts: Sequence[bytes], send: Callable[[], object]) -> object:
        """Record a message after sending it, but with the time before, since it may arrive at once."""
        time = self.probe.session.now()
        result = send()
        self.record("send", parts, time)
        return result

    def receiving(self, parts: Sequence[bytes], deliver: Callable[[], object]) -> None:
        """Record a message, then deliver it."""
        self.record("receive", parts, self.probe.session.now())
        deliver()

    def record(self, type_: str, parts: Sequence[bytes], time: float) -> Event | None:
        """Record that a message was sent, received or lost, and return the event."""
        if parts[-1] == MACHINES_REQUEST:
            return (
                None  # a client's periodic question for other brokers; the answer doesn't decode as a reply
            )
        try:
            event = (self.outgoing if type_ == "send" else self.incoming)(parts)
        except Refusal, ValueError:
            return None  # a subscription, or a malformed message, which the role itself reports
        if event is None:
            return None
        event.pop("sender", None)
        if type_ == "send" and self.peer is not None:
            event["to"] = self.peer
        event |= {"type": type_, "message": self.probe.session.describer.key(parts[-1])}
        self.probe.record(event, time)
        return event


class Probe:
    """Records the events of a role.

    :param name: the role's name in the diagram.
    """

    def __init__(self, name: str, session: Session) -> None:
        self.name = name
        self.session = session
        self.describer = session.describer
        self._ring: deque[Event] = deque(maxlen=RING_EVENTS)

    def attach(self, name: str, connection: Connection) -> None:
        """Start to record one of the role's sockets, unless it is of no interest."""
        tap = self.tap_for(name, connection)
        if tap is not None:
            install_tap(connection, tap)

    def tap_for(self, name: str, connection: Connection) -> SocketTap | None:  # noqa: ARG002 - for subclasses
        """Return the tap for the socket with this name, or None."""
        return None

    def record(self, event: Event, time: float) -> None:
        """Add an event to the ring."""
        self._ring.append(event | {"time": round(time, 6), "process": self.name})

    def answer(self, body: bytes) -> bytes | None:
        """Answer ``POST /laboratory``: hand over the ring's events. Return None if the secret is wrong."""
        fields = self.session.authorize(body)
        if fields is None:
            return None
        report = self.report(fields) | {"events": [*self._ring]}
        self._ring.clear()
        return json.dumps(report).encode()

    def report(self, request: dict[str, Any]) -> dict[str, Any]:  # noqa: ARG002 - for subclasses
        """Carry out what the supervisor's request asks, and return the role's state."""
        return {}

    def publication(self, parts: Sequence[bytes]) -> Event:
        """Describe a publication from its two frames."""
        topic, body = parts
        return self.describer.publication(topic, body)


class ProxyProbe(Probe):
    """Records the proxy. Of its subscribers, only the web role is recorded."""

    def tap_for(self, name: str, connection: Connection) -> SocketTap:  # noqa: ARG002 - both sockets alike
        return SocketTap(self, self.publication, self.publication)


class WebProbe(Probe):
    """Records the web role, which is the client of all browsers."""

    def tap_for(self, name: str, connection: Connection) -> SocketTap | None:  # noqa: ARG002 - by name only
        if name.startswith("broker"):
            return SocketTap(
                self,
                lambda parts: self.describer.request(request_codec.read(parts[-1])),
                lambda parts: self.describer.reply(replies.read(parts[-1])) | {"claim": None},
                "broker",
            )
        return SocketTap(self, self.publication, self.publication) if name == "publications" else None


class HubProbe(Probe):
    """Records a role to which all servers connect, and learns their names from their messages."""

    def __init__(self, name: str, session: Session) -> None:
        super().__init__(name, session)
        self._servers: dict[bytes, str] = {}

    def server_tap(self, outgoing: Callable[[bytes], Event], incoming: Callable[[bytes], Event]) -> SocketTap:
        """Return a tap for a ROUTER socket that records only the messages of servers."""

        def sent(parts: Sequence[bytes]) -> Event | None:
            server = self._servers.get(parts[0])
            return None if server is None else outgoing(parts[-1]) | {"to": server}

        def received(parts: Sequence[bytes]) -> Event | None:
            event = incoming(parts[-1])
            if event.get("sender"):
                remember(self._servers, parts[0], event["sender"], CONNECTIONS_MAX)
            return event if parts[0] in self._servers else None

        return SocketTap(self, sent, received)


class ReferenceProbe(HubProbe):
    """Records the reference, and its rounds of clock synchronization."""

    def __init__(self, name: str, session: Session, latest_round: Callable[[], Round | None]) -> None:
        super().__init__(name, session)
        self._latest_round = latest_round
        self._recorded: Round | None = None
        self._round: Event | None = None

    def record(self, event: Event, time: float) -> None:
        """Add an event to the ring, and before a round's first adjustment the round's result."""
        latest = self._latest_round()
        if event["kind"] == "adjust" and latest is not None and latest is not self._recorded:
            self._recorded, self._round = latest, attrs.asdict(latest) | {"time": time}
            super().record({"type": "local", "kind": "round", "group": CLOCKS, "round": self._round}, time)
        super().record(event, time)

    def report(self, request: dict[str, Any]) -> dict[str, Any]:  # noqa: ARG002 - it asks for nothing
        return {"round": self._round}

    def tap_for(self, name: str, connection: Connection) -> SocketTap | None:  # noqa: ARG002 - by name only
        describer = self.describer
        return (
            self.server_tap(describer.from_reference, describer.to_reference) if name == "requests" else None
        )


@attrs.define
class _Request:
    """A request that awaits its reply.

    :param identity: a hash of its user, token and id, or None if a reply would prove nothing about its user.
    """

    id: str | None
    key: str
    identity: str | None


@attrs.frozen
class _Client:
    """A client's connection to the broker.

    :param pending: the unanswered requests, oldest first.
    """

    number: int
    check: ClientCheck
    pending: deque[_Request] = attrs.Factory(lambda: deque(maxlen=REMEMBERED_MAX))


class BrokerProbe(HubProbe):
    """Records the broker, and checks its clients."""

    def __init__(self, name: str, session: Session) -> None:
        super().__init__(name, session)
        self._clients: dict[bytes, _Client] = {}
        self._numbers = count(1)
        self._accepted: dict[str, None] = {}
        """The identities of the latest requests that succeeded."""

    def tap_for(self, name: str, connection: Connection) -> SocketTap | None:
        if name == "clients":
            return SocketTap(self, self._reply, lambda parts: self._request(parts, connection))
        describer = self.describer
        return self.server_tap(describer.to_server, describer.to_broker) if name == "servers" else None

    def _request(self, parts: Sequence[bytes], connection: Connection) -> Event:
        client, request = self._clients.get(parts[0]), request_codec.read(parts[-1])
        # A routing id that the client chose, which can't begin with a zero byte, outlives a restart of the client.
        is_restart = not parts[0].startswith(b"\0") and request.clock == 1
        if client is None or is_restart:
            client = _Client(next(self._numbers), ClientCheck(awaits_replies=is_from_req_socket(connection)))
        remember(self._clients, parts[0], client, CONNECTIONS_MAX)
        event, id_ = self.describer.request(request), request.header.id
        user = event.get("claim", {}).get("user")
        identity = user and self.describer.key(ascii((user, request.token, id_)).encode())
        client.pending.append(_Request(id_, self.describer.key(parts[-1]), identity))
        alike = [each for each in client.pending if each.id == id_]
        if alike[0].identity != identity:  # replies may come in any order, and only their ids tell them apart
            for each in alike:
                each.identity = None
        self._report_finding(client, client.check.request(request, self.session.now()))
        return event | {"connection": client.number}

    def _reply(self, parts: Sequence[bytes]) -> Event | None:
        client, reply = self._clients.get(parts[0]), replies.read(parts[-1])
        if client is None:
            return None
        ids = reply.header.id, None  # the board makes up an id for a post that has none
        request = next((each for id_ in ids for each in client.pending if each.id == id_), None)
        if request is not None:
            client.pending.remove(request)
        self._report_finding(client, client.check.reply(reply, self.session.now()))
        link = {"connection": client.number, "answers": request and request.key}
        return self.describer.reply(reply) | link | {"confirms": self._confirms_user(request, reply)}

    def _confirms_user(self, request: _Request | None, reply: replies.DecodedReply) -> bool:
        """Return whether a reply shows that the client may use the name in its request."""
        if request is None or request.identity is None:
            return False
        if isinstance(reply.result, Refusal):
            # The board checks the id before the password, and also remembers the ids of refused requests.
            return reply.result.code is Code.ID_REUSED and request.identity in self._accepted
        remember(self._accepted, request.identity, None, RING_EVENTS)
        return True

    def _report_finding(self, client: _Client, finding: Event | None) -> None:
        if finding is not None:
            event = {"type": "finding", "group": POSTS, "connection": client.number, "finding": finding}
            self.record(event, self.session.now())


def remember(table: dict[Any, Any], key: object, value: object, size_max: int) -> None:
    """Store a value in a table that forgets its least recently stored key when it exceeds a size."""
    table.pop(key, None)
    table[key] = value
    if len(table) > size_max:
        del table[next(iter(table))]
