"""Scripted attacks. Each connects only to 127.0.0.1 and is bounded in messages, bytes, connections and time.

An attack raises AssertionError if a required reply is missing. `hostile_monitor` checks that the roles stay
alive, limit their memory and serve other clients.

The function names are the attack names on the command line.
"""

import json
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from random import Random

import attrs
import msgpack
import zmq

from tests.equipment.torture.cluster import ProcessCluster, RoleProcess
from tests.processes import hostile_payloads as junk
from tests.processes.hostile_payloads import KIB, MIB
from tests.processes.hostile_zmtp import GREETING, MORE, RawPeer, frame, greetings, invalid_frames, ready

TIMEOUT_SECONDS = 60.0
"""Timeout for a required reply, which may be queued behind the attack's own flood on a busy machine."""


@attrs.frozen
class Port:
    """A listening port of a role.

    :param kind: the kind of peer that it is meant for; a key of `hostile_payloads.MAKERS`.
    :param role: the process that listens on it.
    :param socket: its label in the role's metrics.
    """

    kind: str
    number: int
    role: RoleProcess
    socket: str

    @property
    def endpoint(self) -> str:
        return f"tcp://127.0.0.1:{self.number}"

    def rejection_count(self) -> float:
        """Return the number of malformed messages and dropped connections that this socket has counted."""
        names = tuple(
            f'bulletin_socket_{what}_total{{socket="{self.socket}"}} ' for what in ("malformed", "cut")
        )
        lines = self.role.get("/metrics", 5.0)[1].splitlines()
        return sum(float(line.rpartition(" ")[2]) for line in lines if line.startswith(names))


def ports_of(board: ProcessCluster) -> list[Port]:
    """Return all ports of a board except the HTTP ones."""
    ports = [
        Port("clients", board.base, board.broker, "clients"),
        Port("servers", board.base + 1, board.broker, "servers"),
        Port("publishers", board.base + 2, board.proxy, "publishers"),
        Port("subscribers", board.base + 3, board.proxy, "subscribers"),
        Port("reference", board.base + 5, board.reference, "requests"),
    ]
    ports += [
        Port("peers", board.base + 6 + number, server, "peers") for number, server in enumerate(board.servers)
    ]
    return ports


class Arena:
    """The board under test, its ports and a ZeroMQ context for attacking them."""

    def __init__(self, board: ProcessCluster, context: zmq.Context) -> None:
        self.board = board
        self.context = context
        self.ports = ports_of(board)

    def port(self, kind: str) -> Port:
        return next(port for port in self.ports if port.kind == kind)

    def one_of_each_kind(self, rng: Random) -> list[Port]:
        """Return one port of each kind, choosing the server's peer port at random."""
        peers = [port for port in self.ports if port.kind == "peers"]
        return [port for port in self.ports if port.kind != "peers"] + [rng.choice(peers)]

    @contextmanager
    def socket(self, type_: int, endpoint: str, **options: int | bytes) -> Iterator[zmq.Socket]:
        socket = self.context.socket(type_)
        socket.linger = 0
        socket.sndtimeo = 5_000
        socket.rcvtimeo = int(1000 * TIMEOUT_SECONDS)
        for name, value in options.items():
            setattr(socket, name, value)
        socket.connect(endpoint)
        try:
            yield socket
        finally:
            socket.close()

    @contextmanager
    def connect_to(self, port: Port) -> Iterator[zmq.Socket | _RawSubscriber]:
        """Open a socket of the right type for sending to this port."""
        if port.kind == "subscribers":
            subscriber = _RawSubscriber(port)
            try:
                yield subscriber
            finally:
                subscriber.close()
            return
        if port.kind != "publishers":
            with self.socket(zmq.DEALER, port.endpoint) as socket:
                yield socket
            return
        # The proxy subscribes upstream only to topics that a client has subscribed to.
        with (
            self.socket(zmq.SUB, self.port("subscribers").endpoint, subscribe=b""),
            self.socket(zmq.XPUB, port.endpoint) as socket,
        ):
            socket.recv()  # wait for the proxy's subscription; until then messages are dropped
            yield socket


class _RawSubscriber:
    """A replacement for XSUB, which stores sent data in a trie so deep that libzmq crashes on close."""

    def __init__(self, port: Port) -> None:
        self.port = port
        self.peer: RawPeer | None = None

    def send_multipart(self, frames: tuple[bytes, ...]) -> None:
        if self.peer is None:
            self.peer = RawPeer(self.port.number)
            self.peer.handshake(self.port.kind)
        data = b"".join(frame(body, MORE) for body in frames[:-1]) + frame(frames[-1])
        if not self.peer.send(data):
            self.close()

    def poll(self, _milliseconds: int) -> int:
        return 0

    def close(self) -> None:
        if self.peer is not None:
            self.peer.close()
        self.peer = None


def _send(socket: zmq.Socket | _RawSubscriber, *frames: bytes) -> None:
    """Send a message, ignoring a timeout on a dropped or full connection."""
    try:
        socket.send_multipart(frames)
    except zmq.Again:
        return


def _receive_replies(socket: zmq.Socket, count: int) -> list[dict]:
    """Receive and decode `count` replies in either encoding."""
    replies = []
    for _ in range(count):
        try:
            body = socket.recv_multipart()[-1]
        except zmq.Again:
            raise AssertionError(f"{len(replies)} of {count} requests were answered") from None
        replies.append(_decode(body))
    return replies


def _decode(body: bytes) -> dict:
    return json.loads(body) if body[:1] == b"{" else msgpack.unpackb(body)


def _status(reply: dict) -> str:
    return reply.get("dados", reply.get("data"))["status"]


def _refusals(role: RoleProcess) -> float:
    """Return the sum of a role's counters for malformed messages, refusals and dropped connections."""
    lines = role.get("/metrics", 5.0)[1].splitlines()
    kinds = ("_malformed_total", "_refused_total", "_cut_total")
    return sum(
        float(line.rpartition(" ")[2])
        for line in lines
        if line.startswith("bulletin_") and any(kind in line for kind in kinds)
    )


def junk_bodies(arena: Arena, rng: Random) -> None:
    """Send undecodable, truncated, deeply nested, mistyped and forged bodies, which each role must count."""
    for port in arena.ports:
        make = junk.MAKERS[port.kind]
        before = _refusals(port.role)
        with arena.connect_to(port) as socket:
            for _ in range(120):
                if port.kind in {"publishers", "subscribers"}:
                    _send(socket, *(make(rng) for _ in range(rng.choice((1, 1, 2, 2, 3, 20)))))
                elif port.kind in {"clients", "reference"}:
                    _send(socket, b"", make(rng))
                else:
                    _send(socket, make(rng))
            if port.kind in {"clients", "reference"}:
                for reply in _receive_replies(socket, 120):
                    _status(reply)
            deadline = time.monotonic() + TIMEOUT_SECONDS
            while _refusals(port.role) == before:
                assert time.monotonic() < deadline, f"{port.role.name} counted nothing at its {port.socket}"
                time.sleep(0.02)


def odd_frames(arena: Arena, rng: Random) -> None:
    """Send extra frames, empty frames and long envelopes. Ports that serve requests must return an error."""
    body = msgpack.packb({"opcao": "listar canais", "dados": {}})
    shapes: list[tuple[bytes, ...]] = [
        (b"", body, body),
        (b"", b""),
        (b"", b"", body),
        (b"", b"", b""),
        (b"", body, b""),
        (b"a", b"b", b"", body),
        (b"", *[b"x"] * 30),
        (*[b"x"] * 30, b"", body),
        (b"",),
        (b"x" * 70_000, b"", body),
    ]
    for port in arena.ports:
        with arena.connect_to(port) as socket:
            for shape in shapes:
                _send(socket, *shape)
            for _ in range(40):
                _send(
                    socket,
                    *(rng.choice((b"", b"x", body, rng.randbytes(40))) for _ in range(rng.randrange(1, 25))),
                )
    for port in (arena.port("clients"), arena.port("reference")):
        with arena.connect_to(port) as socket:
            for shape in ((b"", body, body), (b"", b"", body), (b"", *[b"x"] * 30)):
                _send(socket, *shape)
                (reply,) = _receive_replies(socket, 1)
                assert _status(reply) == "erro", reply


def sizes(arena: Arena, rng: Random) -> None:
    """Send bodies of about 1, 4 and 8 MiB. The client port must reply up to 4 MiB, the reference up to 8."""
    for port in arena.one_of_each_kind(rng):
        for size in junk.SIZES:
            filler = rng.choice((b"\0", b"{", b"\x91", b"a")) * size
            with arena.connect_to(port) as socket:
                _send(socket, b"", filler)
                if (port.kind == "clients" and size <= 4 * MIB) or (
                    port.kind == "reference" and size <= 8 * MIB
                ):
                    assert _status(_receive_replies(socket, 1)[0]) == "erro", f"{size} bytes"
                else:
                    socket.poll(20)


def million_frames(arena: Arena, rng: Random) -> None:
    """Send one message of up to a million frames to each kind of port. The client port must reply.

    A socket reads such a message in slices, so the rest of its role keeps running. Other messages to the same
    socket have to wait.
    """
    for port in arena.one_of_each_kind(rng):
        before = port.rejection_count()
        peer = RawPeer(port.number)
        peer.handshake(port.kind)
        first = b"" if port.kind in {"clients", "reference"} else b"x"
        count = 1_000_000 if port.kind == "clients" else rng.choice((10_000, 100_000, 1_000_000))
        peer.send(frame(first, MORE) + frame(b"", MORE) * (count - 2) + frame(b""), timeout=TIMEOUT_SECONDS)
        if port.kind == "clients":
            peer.socket.settimeout(TIMEOUT_SECONDS)
            assert b"erro" in peer.socket.recv(4096)
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while port.rejection_count() == before:
            assert time.monotonic() < deadline, f"{port.role.name} did not count it at its {port.socket}"
            time.sleep(0.05)
        peer.close()


def unfinished(arena: Arena, rng: Random) -> None:
    """Send up to 24 MiB of a multipart message and never finish it."""
    for port in arena.one_of_each_kind(rng):
        peer = RawPeer(port.number)
        peer.handshake(port.kind)
        part = frame(bytes(100 if port.kind == "subscribers" else 512 * KIB), MORE)
        for _ in range(48):
            if not peer.send(part, timeout=1):
                break
        peer.close()


def _request(name: str, fields: dict) -> bytes:
    return msgpack.packb({"opcao": name, "dados": fields})


def replies_unread(arena: Arena, rng: Random) -> None:
    """Send 20,000 requests without reading any reply."""
    body = _request("listar canais", {})
    with arena.socket(zmq.DEALER, arena.port("clients").endpoint, rcvhwm=1, rcvbuf=4096) as socket:
        for _ in range(20_000):
            _send(socket, body)
    port = arena.port("reference")
    with arena.socket(zmq.DEALER, port.endpoint, rcvhwm=1, rcvbuf=4096) as socket:
        body = msgpack.packb({"service": "list", "data": {}})
        for _ in range(5_000):
            _send(socket, body)


def pages_unread(arena: Arena, rng: Random) -> None:
    """Request thousands of history pages of half a MiB each without reading any reply."""
    endpoint = arena.port("clients").endpoint
    with arena.socket(zmq.DEALER, endpoint) as socket:
        socket.send(_request("cadastrar canal", {"canal": "longo"}))
        socket.recv()
        for number in range(9):
            text = {"user": "ana", "canal": "longo", "message": "a" * 65_536, "id": f"longo-{number}"}
            socket.send(_request("publicar mensagem", text))
            socket.recv()
    body = _request("listar historico", {"canal": "longo", "leitura": "local"})
    with ExitStack() as stack:
        sockets = [
            stack.enter_context(arena.socket(zmq.DEALER, endpoint, rcvhwm=1, rcvbuf=4096)) for _ in range(3)
        ]
        end = time.monotonic() + 4
        for _ in range(3_000):
            if time.monotonic() > end:
                break
            for socket in sockets:
                _send(socket, body)
        time.sleep(max(0.0, end - time.monotonic()))


def flood(arena: Arena, rng: Random) -> None:
    """Post as fast as possible from two peers that also read the replies."""
    endpoint = arena.port("clients").endpoint
    with (
        arena.socket(zmq.DEALER, endpoint, sndtimeo=0) as one,
        arena.socket(zmq.DEALER, endpoint, sndtimeo=0) as two,
    ):
        one.send(_request("cadastrar canal", {"canal": "enchente"}))
        _receive_replies(one, 1)
        end = time.monotonic() + 2
        sent = dict.fromkeys((one, two), 0)
        received = dict.fromkeys((one, two), 0)
        while time.monotonic() < end:
            for socket in (one, two):
                for _ in range(50):
                    fields = {"user": "ana", "canal": "enchente", "message": "x" * 100}
                    try:
                        socket.send(_request("publicar mensagem", fields))
                    except zmq.Again:
                        break
                    sent[socket] += 1
                while socket.poll(0):
                    socket.recv()
                    received[socket] += 1
        for socket in (one, two):
            required = sent[socket] // 4 + 1  # the other replies may be dropped for a slow reader
            while received[socket] < sent[socket] and socket.poll(
                1000 * TIMEOUT_SECONDS if received[socket] < required else 1000
            ):
                socket.recv()
                received[socket] += 1
            assert received[socket] >= required, (
                f"{received[socket]} of {sent[socket]} requests were answered"
            )


def large_flood(arena: Arena, rng: Random) -> None:
    """Send a series of 1 MiB requests, then a series of oversized 4 MiB requests."""
    with arena.socket(zmq.DEALER, arena.port("clients").endpoint) as socket:
        valid_body = _request("login", {"user": "ana", "cor": "a" * (MIB - 200)})
        for body, count in ((valid_body, 80), (bytes(4 * MIB), 30)):
            for _ in range(count):
                _send(socket, body)
            for reply in _receive_replies(socket, count):
                _status(reply)


def no_zmtp(arena: Arena, rng: Random) -> None:
    """Send other protocols, and invalid ZMTP after a valid handshake."""
    for port in arena.one_of_each_kind(rng):
        for bytes_ in greetings(rng):
            peer = RawPeer(port.number)
            peer.send(bytes_)
            peer.close()
        for bytes_ in invalid_frames(rng, port.kind):
            peer = RawPeer(port.number)
            peer.handshake(port.kind)
            peer.send(bytes_)
            peer.close()


def half_open(arena: Arena, rng: Random) -> None:
    """Start handshakes and go silent. The roles must drop these connections, which they do after 5 s."""
    peers: list[RawPeer] = []
    first: list[RawPeer] = []
    try:
        for port in arena.one_of_each_kind(rng):
            port_peers = [RawPeer(port.number) for _ in range(60)]
            peers += port_peers
            first.append(port_peers[0])
            for peer in port_peers:
                peer.send((GREETING + ready(port.kind))[: rng.randrange(1, 64)])
        for peer in first:
            assert peer.wait_for_disconnect(TIMEOUT_SECONDS), "a connection without a handshake is not cut"
    finally:
        for peer in peers:
            peer.close()


def subscriptions(arena: Arena, rng: Random) -> None:
    """Add 100,000 subscriptions. An honest subscriber must still receive its topic."""
    endpoint = arena.port("subscribers").endpoint
    with arena.socket(zmq.SUB, endpoint) as honest, arena.socket(zmq.SUB, endpoint) as greedy:
        honest.subscribe(b"honesto")
        for number in range(60_000):
            greedy.subscribe(b"%d-%d" % (rng.randrange(10**9), number))
        peer = RawPeer(arena.port("subscribers").number)
        peer.handshake("subscribers")
        block = b"".join(frame(b"\x01" + rng.randbytes(60)) for _ in range(1000))
        for _ in range(40):
            peer.send(block)
        peer.close()
        assert honest.poll(1000 * TIMEOUT_SECONDS), "the honest subscriber hears nothing"
        topic, _ = honest.recv_multipart()
        assert topic == b"honesto", topic


def false_servers(arena: Arena, rng: Random) -> None:
    """Register fake servers with the broker that answer requests with garbage or not at all."""
    endpoint = arena.port("servers").endpoint
    sockets = []
    try:
        for number in range(30):
            socket = arena.context.socket(zmq.DEALER)
            socket.linger = 0
            socket.sndtimeo = 1000
            socket.connect(endpoint)
            sockets.append(socket)
            data = {"user": f"falso{number}", "sessao": rng.randrange(1, 2**63), "clock": 1, "timestamp": 1.5}
            _send(socket, msgpack.packb({"service": "ready", "data": data}))
        for _ in range(40):
            for socket in sockets:
                _send(socket, junk.random_server_frame(rng))
        for socket in sockets:
            for _ in range(50):
                if not socket.poll(0):
                    break
                socket.recv_multipart()
    finally:
        for socket in sockets:
            socket.close()


def foreign_peers(arena: Arena, rng: Random) -> None:
    """Send many frames from a foreign cluster to the peer ports, up to the largest accepted size."""
    for port in (port for port in arena.ports if port.kind == "peers"):
        with arena.connect_to(port) as socket:
            for _ in range(300):
                _send(socket, junk.random_peer_frame(rng))
            entries = [[number, 1, 1, b"x" * 50_000, bytes(32), 1, 1] for number in range(1, 100)]
            data = {
                "cluster": rng.randbytes(16),
                "grupo": 0,
                "de": rng.randbytes(16),
                "para": rng.randbytes(16),
                "mensagens": [[3, 1, 0, 0, bytes(32), entries, 1, 1]],
                "resumo": None,
                "clock": 5,
                "timestamp": time.time(),
            }
            large = msgpack.packb({"service": "replicate", "replicado": True, "data": data})
            for _ in range(5):
                _send(socket, large)
            socket.poll(50)


def false_ranks(arena: Arena, rng: Random) -> None:
    """Register hundreds of names at the reference, some with invalid bootstrap documents."""
    with arena.connect_to(arena.port("reference")) as socket:
        for number in range(200):
            data = {"user": f"intruso{number}", "endereco": "tcp://127.0.0.1:1", "membro": rng.randbytes(16)}
            if number % 3 == 0:
                data["documento"] = rng.randbytes(200)
            _send(socket, b"", msgpack.packb({"service": "rank", "data": data}))
            _send(socket, b"", msgpack.packb({"service": "heartbeat", "data": {"user": f"intruso{number}"}}))
        for reply in _receive_replies(socket, 400):
            _status(reply)


def false_publications(arena: Arena, rng: Random) -> None:
    """Publish large and malformed messages while a subscriber to all topics never reads."""
    endpoint = arena.port("subscribers").endpoint
    with (
        arena.socket(zmq.SUB, endpoint, rcvhwm=1, rcvbuf=4096) as slow,
        arena.connect_to(arena.port("publishers")) as socket,
    ):
        slow.subscribe(b"")
        for size in (100, 255 * KIB, 257 * KIB, 2 * MIB):
            body = rng.randbytes(size)
            for number in range(2_000 if size == 100 else 400 if size < 256 * KIB else 20):
                _send(
                    socket,
                    rng.choice((b"geral", b"", b"x" * 65, b"x" * 300, b"\0heads", b"%d" % number)),
                    body,
                )
        for count in (1, 3, 20):
            _send(socket, *[b"x"] * count)


def http(arena: Arena, rng: Random) -> None:
    """Send garbage and oversized requests to the monitoring ports, and hold idle connections."""
    for role in arena.board.roles:
        peers = [RawPeer(role.http_port) for _ in range(70)]
        for peer in peers[:8]:
            peer.send(rng.choice((b"GET ", b"\0" * 100, b"GET / HTTP/1.1\r\n", rng.randbytes(300))))
        peers[8].send(b"GET /" + b"a" * 100_000 + b" HTTP/1.1\r\n\r\n")
        peers[9].send(
            b"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 100000000\r\n\r\n" + bytes(MIB), timeout=1
        )
        peers[10].send(b"GET / HTTP/1.1\r\n" + b"a: b\r\n" * 100_000 + b"\r\n", timeout=1)
        for peer in peers:
            peer.close()


def scrapes(arena: Arena, rng: Random) -> None:
    """Request every role's metrics for 3 s, twenty pipelined requests at a time, over many connections."""
    requests = b"GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n" * 20
    end = time.monotonic() + 3
    while time.monotonic() < end:
        for role in arena.board.roles:
            peers = [RawPeer(role.http_port) for _ in range(5)]
            for peer in peers:
                peer.send(requests)
            for peer in peers:
                peer.close()


Attack = Callable[[Arena, Random], None]

ATTACKS: tuple[Attack, ...] = (
    junk_bodies,
    odd_frames,
    sizes,
    million_frames,
    unfinished,
    replies_unread,
    pages_unread,
    flood,
    large_flood,
    no_zmtp,
    half_open,
    subscriptions,
    false_servers,
    foreign_peers,
    false_ranks,
    false_publications,
    http,
    scrapes,
)
