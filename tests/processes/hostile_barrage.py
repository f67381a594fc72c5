"""Send a random mix of hostile messages to all ports, then check that the board still works.

Unlike the scripted attacks in `hostile_attacks`, a barrage is a random sequence of *volleys*. A volley is a
batch of messages of one kind sent to one port. Only floods wait for replies.

ZMTP heartbeat requests (``PING``) are left out on purpose, because they can make libzmq 4.3.5 abort the
process (docs/reference/guarantees.md).
"""

import contextlib
import socket
import time
from collections import Counter
from collections.abc import Callable, Iterator
from random import Random
from typing import Any

import attrs
import msgpack
import zmq

from tests.equipment.torture.cluster import RoleProcess
from tests.equipment.torture.monitor import memory_bytes
from tests.equipment.torture.raw_client import RawClient
from tests.fuzzing.seeds import corpus
from tests.processes import hostile_payloads as junk
from tests.processes.hostile_attacks import Arena, Port
from tests.processes.hostile_monitor import CHANNEL
from tests.processes.hostile_payloads import KIB, MIB
from tests.processes.hostile_zmtp import GREETING, LONG, MORE, RawPeer, command, frame, greetings, ready

SEEDS = {
    "clients": "request",
    "servers": "broker",
    "publishers": "publication",
    "subscribers": "publication",
    "reference": "reference_request",
    "peers": "peers",
}
"""The fuzzing target whose corpus has sample messages for each kind of port."""

REQUEST_PORTS = {"clients", "reference"}
"""Kinds of port that serve requests and expect an empty delimiter frame before the body."""

MAX_SLOWLORIS_CONNECTIONS = 40
"""The maximum number of slowloris connections across all monitoring ports."""

RECOVERY_TIMEOUT_SECONDS = 60.0
"""How long after the last hostile message the board may take to work normally again."""


@attrs.define
class Barrage:
    """Sends random volleys and counts the messages.

    :param sent: the number of messages sent, by kind.
    :param refused: the number of messages that could not be sent because the connection was dropped or full.
    """

    arena: Arena
    rng: Random
    sent: Counter[str] = attrs.Factory(Counter)
    refused: int = 0
    _peers: dict[int, RawPeer] = attrs.Factory(dict)
    _slow_connections: list[RawPeer] = attrs.Factory(list)
    _bodies: dict[str, list[bytes]] = attrs.Factory(dict)
    _handshake_step: int = 0

    @property
    def total(self) -> int:
        return self.sent.total()

    def send_volleys(self, count: int) -> Iterator[int]:
        """Send volleys until `count` messages are sent, yielding the running total after each."""
        kinds, weights = zip(*VOLLEYS.items(), strict=True)
        while self.total < count:
            (kind,) = self.rng.choices(kinds, weights)
            kind(self, self.rng.choice(self.arena.ports))
            yield self.total
        self.end()

    def end(self) -> None:
        for peer in (*self._peers.values(), *self._slow_connections):
            peer.close()
        self._peers.clear()
        self._slow_connections.clear()

    def tally(self, kind: str, count: int, was_sent: bool) -> None:
        if was_sent:
            self.sent[kind] += count
        else:
            self.refused += count

    # Connections

    def peer(self, port: Port) -> RawPeer:
        """Return an established connection that is reused across volleys, discarding its pending input."""
        peer = self._peers.get(port.number)
        if peer is not None:
            _drain(peer)
        if peer is None or peer.cut or self.rng.random() < 0.02:
            if peer is not None:
                peer.close()
            peer = self._peers[port.number] = RawPeer(port.number)
            peer.handshake(port.kind)
        return peer

    def send_messages(self, kind: str, port: Port, messages: list[tuple[bytes, ...]]) -> None:
        """Send several multipart messages to a port in one write."""
        data = bytearray()
        for frames in messages:
            for body in frames[:-1]:
                data += frame(body, MORE)
            data += frame(frames[-1])
        self.tally(kind, len(messages), self.peer(port).send(bytes(data)))

    # Volleys

    def invalid_greetings(self, port: Port) -> None:
        """Send other protocols and random bytes instead of a ZMTP greeting."""
        for beginning in self.rng.sample(greetings(self.rng), 4):
            self._connect_and_send("no ZMTP", port, beginning)

    def handshakes_broken_at_every_byte(self, port: Port) -> None:
        """Send handshakes that are truncated or corrupted at one byte, cycling through all positions."""
        handshake = GREETING + ready(port.kind)
        for _ in range(4):
            self._handshake_step += 1
            index = self._handshake_step // 2 % len(handshake)
            broken = bytearray(handshake)
            broken[index] ^= self.rng.randrange(1, 256)
            self._connect_and_send(
                "broken handshakes", port, bytes(broken) if self._handshake_step % 2 else handshake[:index]
            )

    def _connect_and_send(self, kind: str, port: Port, data: bytes) -> None:
        try:
            peer = RawPeer(port.number)
        except OSError:  # the port accepts no more connections for now
            self.refused += 1
            return
        self.tally(kind, 1, peer.send(data))
        peer.close()

    def garbage(self, port: Port) -> None:
        """Send invalid and nearly valid bodies."""
        make = junk.MAKERS[port.kind]
        bodies = [
            body if len(body) < 8 * KIB else body[: 8 * KIB] for body in (make(self.rng) for _ in range(100))
        ]
        self.send_messages("garbage", port, [self._wrap(port, body) for body in bodies])

    def changed_fields(self, port: Port) -> None:
        """Send valid messages with one field changed, removed or duplicated, or with corrupted bytes."""
        if port.kind not in self._bodies:
            self._bodies[port.kind] = corpus(SEEDS[port.kind])
        bodies = [mutate_body(self.rng, self.rng.choice(self._bodies[port.kind])) for _ in range(200)]
        self.send_messages("changed fields", port, [self._wrap(port, body) for body in bodies])

    def _wrap(self, port: Port, body: bytes) -> tuple[bytes, ...]:
        """Wrap a body in the frames that this kind of port expects."""
        if port.kind in REQUEST_PORTS:
            return b"", body
        if port.kind == "publishers":
            return body[1 : 1 + body[0] % 70] if body else b"", body
        if port.kind == "subscribers":
            return (b"\1" + body[:60],)
        return (body,)

    def odd_numbers_of_frames(self, port: Port) -> None:
        """Send messages of up to 300 frames, including empty frames and envelopes without a body."""
        parts = (b"", b"x", b"\0" * 20, msgpack.packb({"opcao": "login", "dados": {}}))
        messages = [
            tuple(self.rng.choice(parts) for _ in range(self.rng.choice((1, 2, 3, 5, 17, 33, 300))))
            for _ in range(40)
        ]
        if port.kind == "subscribers":
            messages = [frames[:1] for frames in messages]
        self.send_messages("odd numbers of frames", port, messages)

    def empty_and_huge(self, port: Port) -> None:
        """Send empty messages, messages around the size limits, and a header that claims a huge length."""
        self.send_messages("empty", port, [(b"",)] * 50)
        for size in (self.rng.choice((300, MIB, 4 * MIB)), self.rng.choice(junk.SIZES)):
            if port.kind == "subscribers":
                size //= 64 * KIB  # noqa: PLW2901 - there is nothing to send there but topics
            self.send_messages("huge", port, [self._wrap(port, bytes(size))])
        peer = self.peer(port)
        self.tally("huge", 1, peer.send(bytes([LONG]) + (2**63 - 1).to_bytes(8, "big") + b"x" * 100))

    def flood(self, port: Port) -> None:
        """Send a flood of valid messages and read the replies."""
        if port.kind not in FLOODS:
            return
        messages = [FLOODS[port.kind](self.rng, number) for number in range(250)]
        with self.arena.socket(
            zmq.XPUB if port.kind == "publishers" else zmq.DEALER, port.endpoint, sndtimeo=200, rcvtimeo=200
        ) as sender:
            if port.kind == "publishers":
                with contextlib.suppress(zmq.Again):
                    sender.recv()
            for frames in messages:
                try:
                    sender.send_multipart(frames)
                except zmq.Again:
                    self.refused += 1
                    break
                self.sent["floods"] += 1
            for _ in messages if port.kind in REQUEST_PORTS else ():
                try:
                    sender.recv_multipart()
                except zmq.Again:
                    break

    def subscriptions(self, port: Port) -> None:
        """Subscribe to and unsubscribe from real and random topics, by message and by ZMTP command."""
        port = self.arena.port("subscribers")
        data = bytearray()
        for _ in range(300):
            topic = self.rng.choice((b"", b"geral", CHANNEL.encode(), b"\0heads", self.rng.randbytes(8)))
            match self.rng.randrange(4):
                case 0:
                    data += frame(b"\1" + topic)
                case 1:
                    data += frame(b"\0" + topic)
                case 2:
                    data += command(b"SUBSCRIBE", topic)
                case _:
                    data += command(b"CANCEL", topic)
        self.tally("subscriptions", 300, self.peer(port).send(bytes(data)))

    def malformed_http(self, _port: Port) -> None:
        """Send garbage and partial requests to a monitoring port, and keep slowloris connections open."""
        role = self.rng.choice(self.arena.board.roles)
        for _ in range(4):
            with contextlib.suppress(OSError):
                peer = RawPeer(role.http_port)
                self.tally("HTTP", 1, peer.send(self.rng.choice(_HTTP)(self.rng), timeout=1))
                peer.close()
        with contextlib.suppress(OSError):
            self._slow_connections.append(RawPeer(role.http_port))
        if len(self._slow_connections) > MAX_SLOWLORIS_CONNECTIONS:
            self._slow_connections.pop(0).close()
        for connection in self._slow_connections:
            self.tally(
                "slow HTTP",
                1,
                not connection.cut and connection.send(self.rng.choice((b"G", b"a: b\r\n", b"\r", b" "))),
            )
        self._slow_connections = [connection for connection in self._slow_connections if not connection.cut]


_HTTP: tuple[Callable[[Random], bytes], ...] = (
    lambda rng: rng.randbytes(rng.choice((1, 300, 5000))),
    lambda rng: b"GET /" + b"a" * rng.choice((1, 10_000, 100_000)) + b" HTTP/1.1\r\n\r\n",
    lambda rng: b"GET /metrics HTTP/1.1\r\n" + b"a: b\r\n" * rng.choice((1, 1000)),
    lambda _: b"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 100000000\r\n\r\n" + b"x" * 5000,
    lambda _: b"GET /metrics HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffff\r\n",
    lambda _: b"GET /%00%ff/../../etc/passwd HTTP/9.9\r\n\r\n",
    lambda _: b"GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n" * 20,
)

VOLLEYS: dict[Callable[[Barrage, Port], None], int] = {
    Barrage.invalid_greetings: 10,
    Barrage.handshakes_broken_at_every_byte: 15,
    Barrage.garbage: 22,
    Barrage.changed_fields: 22,
    Barrage.odd_numbers_of_frames: 12,
    Barrage.empty_and_huge: 3,
    Barrage.flood: 10,
    Barrage.subscriptions: 5,
    Barrage.malformed_http: 4,
}
"""The relative weight of each volley."""


def _request(rng: Random, number: int) -> list[bytes]:
    fields: dict[str, Any] = {"canal": CHANNEL, "user": "enxurrada", "limite": 5}
    if number % 10 == 0:
        fields |= {"message": "x" * rng.choice((1, 100, 5000))}
        return [b"", msgpack.packb({"opcao": "publicar mensagem", "dados": fields})]
    name = rng.choice(("listar canais", "listar usuarios", "listar historico", "login"))
    return [b"", msgpack.packb({"opcao": name, "dados": fields})]


def _reference_request(rng: Random, _number: int) -> list[bytes]:
    name = rng.choice(("list", "clock", "clocks", "heartbeat"))
    return [b"", msgpack.packb({"service": name, "data": {"user": f"intruso{rng.randrange(20)}"}})]


def _ready(rng: Random, number: int) -> list[bytes]:
    data = {"user": f"falso{rng.randrange(9)}", "sessao": number + 1, "clock": number, "timestamp": 1.5}
    return [msgpack.packb({"service": rng.choice(("ready", "heartbeat", "disconnect")), "data": data})]


def _published(rng: Random, _number: int) -> list[bytes]:
    return [rng.choice((b"geral", b"nada", b"servers")), rng.randbytes(rng.choice((10, 1000)))]


FLOODS: dict[str, Callable[[Random, int], list[bytes]]] = {
    "clients": _request,
    "reference": _reference_request,
    "servers": _ready,
    "publishers": _published,
}


def _drain(peer: RawPeer) -> None:
    """Discard a peer's pending input, and note whether the connection was closed."""
    peer.socket.setblocking(False)
    try:
        while peer.socket.recv(256 * KIB):
            pass
        peer.cut = True
    except BlockingIOError:
        return
    except OSError:
        peer.cut = True


def mutate_body(rng: Random, body: bytes) -> bytes:
    """Mutate one value of a MessagePack body, or corrupt a few of its bytes."""
    if rng.random() < 0.7:
        with contextlib.suppress(ValueError, TypeError, OverflowError, msgpack.UnpackException):
            packed: bytes = msgpack.packb(_mutate_value(rng, msgpack.unpackb(body, strict_map_key=False)))
            return packed
    data = bytearray(body or b"\0")
    for _ in range(rng.randrange(1, 4)):
        data[rng.randrange(len(data))] = rng.randrange(256)
    return bytes(data[: rng.randrange(1, len(data) + 1)] if rng.random() < 0.3 else data)


def _mutate_value(rng: Random, value: Any) -> Any:
    if isinstance(value, dict) and value and rng.random() < 0.85:
        key = rng.choice(list(value))
        if rng.random() < 0.1:
            return {name: each for name, each in value.items() if name != key}
        return {**value, key: _mutate_value(rng, value[key])}
    if isinstance(value, list) and value and rng.random() < 0.85:
        index = rng.randrange(len(value))
        if rng.random() < 0.1:
            return value[:index] + value[index + 1 :]
        if rng.random() < 0.1:
            return [*value, *value[index : index + 1] * rng.choice((1, 30))]
        return [*value[:index], _mutate_value(rng, value[index]), *value[index + 1 :]]
    return junk.random_value(rng, 1)


# Checks after the barrage


def peaks(roles: list[RoleProcess]) -> dict[str, int]:
    """Return each role's peak resident memory in bytes."""
    return {role.name: memory_bytes(role.process.pid, "VmHWM") for role in roles if role.process is not None}


def check_recovery(arena: Arena) -> list[str]:
    """Check posting, history, publications, clocks and monitoring pages, and return the failures."""
    failures: list[str] = []
    deadline = time.monotonic() + RECOVERY_TIMEOUT_SECONDS
    with arena.socket(zmq.SUB, arena.port("subscribers").endpoint) as reader:
        reader.subscribe(CHANNEL.encode())
        caller = RawClient(arena.context, arena.board.broker_endpoint, None)
        try:
            failures += _post_history_and_publication(caller, reader, deadline)
        finally:
            caller.close()
    with arena.socket(zmq.DEALER, arena.port("reference").endpoint) as asker:
        asker.send_multipart([b"", msgpack.packb({"service": "clocks", "data": {}})])
        try:
            clocks = msgpack.unpackb(asker.recv_multipart()[-1])["data"]["clocks"]
        except zmq.Again:
            clocks = []
        names = {row["name"] for row in clocks}
        missing = {server.name for server in arena.board.servers} - names
        if missing:
            failures.append(f"the clocks of {', '.join(sorted(missing))} are not told")
    for role in arena.board.roles:
        status, page = role.get("/metrics", 5.0)
        if status != 200 or "bulletin_" not in page:
            failures.append(f"{role.name} has no metrics: {status}")
        while (answer := role.get("/readyz", 5.0))[0] != 200 and time.monotonic() < deadline:
            time.sleep(0.2)
        if answer[0] != 200:
            failures.append(f"{role.name} is not ready: {answer[1].strip()}")
    return failures


def _post_history_and_publication(caller: RawClient, reader: Any, deadline: float) -> list[str]:
    failures = []
    posted: dict[str, Any] | None = None
    published_ids: set[str] = set()
    while time.monotonic() < deadline and (posted is None or posted["id"] not in published_ids):
        fields = {"canal": CHANNEL, "user": "honesta", "message": "Ainda?", "id": f"ainda{time.time_ns()}"}
        reply = caller.call("publicar mensagem", fields, 5.0)
        if reply is None or reply["status"] != "sucesso":
            time.sleep(0.2)
            continue
        posted = reply
        while reader.poll(1000):  # if the subscription has not reached the servers yet, post again
            with contextlib.suppress(ValueError, TypeError, AttributeError):
                published_ids.add(msgpack.unpackb(reader.recv_multipart()[1]).get("id"))
            if posted["id"] in published_ids:
                break
    if posted is None:
        return ["no post is acknowledged"]
    if posted["id"] not in published_ids:
        failures.append("a post is not published")
    page = caller.call("listar historico", {"canal": CHANNEL, "limite": 20}, 10.0)
    if page is None or posted["id"] not in {post["id"] for post in page.get("messages", ())}:
        failures.append("the history does not have a post that was acknowledged")
    return failures


def connections_refused(arena: Arena) -> list[str]:
    """Return a failure for each port that no longer accepts connections."""
    failures = []
    for port in arena.ports:
        try:
            socket.create_connection(("127.0.0.1", port.number), timeout=5).close()
        except OSError as error:
            failures.append(f"the port for {port.kind} of {port.role.name} takes no connection: {error}")
    return failures
