"""Minimal clients that use only a ZeroMQ socket and MessagePack or JSON, as a third party would write them."""

import itertools
import json
import secrets
import time
from collections.abc import Callable
from typing import Any

import attrs
import msgpack
import zmq

TIMEOUT_SECONDS = 60.0
"""Timeout for a reply or publication. The protocol promises 5 s, but only on an idle machine."""

CONSECUTIVE_PUBLICATIONS = 6
"""Consecutive publications that show a subscription has reached all servers, which answer round-robin."""

REQ = "REQ"
BARE = "DEALER [body]"
DELIMITED = "DEALER [empty, body]"
FRAMINGS = (REQ, BARE, DELIMITED)

MSGPACK = "MessagePack"
JSON = "JSON"
ENCODINGS = (MSGPACK, JSON)

NATIVE = "native"
SERVICE = "service"
ENVELOPES = (NATIVE, SERVICE)

ENVELOPE_KEYS = {NATIVE: ("opcao", "dados"), SERVICE: ("service", "data")}


class UnansweredError(Exception):
    """A reply, publication or line of output did not arrive in time."""


@attrs.frozen
class WireFormat:
    """A combination of framing, encoding and envelope."""

    framing: str
    encoding: str
    envelope: str

    def __str__(self) -> str:
        return f"{self.framing}, {self.encoding}, {self.envelope}"

    def pack(self, value: object) -> bytes:
        return encode_body(value, self.encoding)


WIRE_FORMATS = tuple(itertools.starmap(WireFormat, itertools.product(FRAMINGS, ENCODINGS, ENVELOPES)))


def encode_body(value: object, encoding: str) -> bytes:
    """Encode a value. JSON output may contain NaN, as it does with many libraries."""
    return msgpack.packb(value) if encoding == MSGPACK else json.dumps(value).encode()


def decode_body(data: bytes) -> dict:
    """Decode a MessagePack or JSON body."""
    if data[:1] == b"{":
        return json.loads(data.decode("utf-8"))
    return msgpack.unpackb(data)


@attrs.frozen
class Reply:
    """A reply as raw bytes and as decoded outer and inner maps."""

    body: bytes
    outer: dict
    inner: dict

    def __getitem__(self, key: str) -> object:
        return self.inner[key]


def parse_reply(body: bytes) -> Reply:
    """Parse a reply in either envelope."""
    outer = decode_body(body)
    return Reply(body, outer, outer["dados"] if "dados" in outer else outer["data"])


class PlainClient:
    """A request socket that uses one wire format."""

    def __init__(
        self,
        context: zmq.Context,
        endpoint: str,
        wire_format: WireFormat,
        options: dict[int, int] | None = None,
    ):
        self.wire_format = wire_format
        self.socket = context.socket(zmq.REQ if wire_format.framing == REQ else zmq.DEALER)
        self.socket.linger = 0
        self.socket.rcvtimeo = self.socket.sndtimeo = int(1000 * TIMEOUT_SECONDS)
        for option, value in (options or {}).items():
            self.socket.set(option, value)
        self.socket.connect(endpoint)
        self.fixtures: dict[str, Any] = {}
        """Users, channels and posts that this client has created, cached for reuse by read-only checks."""

    def fixture(self, key: str, make: Callable[[], Any]) -> Any:
        """Return the fixture cached under this key, calling ``make`` to create it on first use."""
        if key not in self.fixtures:
            self.fixtures[key] = make()
        return self.fixtures[key]

    def send_body(self, *body: bytes) -> None:
        """Send raw body frames, preceded by the empty delimiter if the framing has one."""
        self.socket.send_multipart([b"", *body] if self.wire_format.framing == DELIMITED else list(body))

    def receive_body(self) -> bytes:
        """Return the body of the next reply, and assert that it has the same framing as the requests."""
        try:
            frames = self.socket.recv_multipart()
        except zmq.Again:
            raise UnansweredError(f"no reply within {TIMEOUT_SECONDS} s ({self.wire_format})") from None
        if self.wire_format.framing == DELIMITED:
            assert frames[0] == b"", f"the empty frame is missing: {frames!r}"
            frames = frames[1:]
        assert len(frames) == 1, f"one frame is expected: {frames!r}"
        return frames[0]

    def call_raw(self, *body: bytes) -> Reply:
        """Send raw body frames and return the reply."""
        self.send_body(*body)
        return parse_reply(self.receive_body())

    def request(self, name: object, fields: object, **outer: object) -> dict:
        """Build the envelope of a request from the operation's name, the inner map and extra outer fields."""
        name_key, inner_key = ENVELOPE_KEYS[self.wire_format.envelope]
        return {name_key: name, inner_key: fields, **outer}

    def call(self, name: object, fields: object = None, /, **outer: object) -> Reply:
        """Send a request and return the reply. Retry on ``tente_em`` if an id makes the request idempotent."""
        fields = {} if fields is None else fields
        body = self.wire_format.pack(self.request(name, fields, **outer))
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < deadline:
            reply = self.call_raw(body)
            if "tente_em" not in reply.inner or not isinstance(fields, dict) or "id" not in fields:
                return reply
            time.sleep(reply["tente_em"])
        raise UnansweredError(f"still told to retry after {TIMEOUT_SECONDS} s: {reply.inner}")

    def close(self) -> None:
        self.socket.close()


class Subscriber:
    """A plain SUB socket."""

    def __init__(self, context: zmq.Context, endpoint: str, *topics: bytes):
        self.socket = context.socket(zmq.SUB)
        self.socket.linger = 0
        self.socket.rcvtimeo = int(1000 * TIMEOUT_SECONDS)
        for topic in topics:
            self.socket.subscribe(topic)
        self.socket.connect(endpoint)

    def follow(self, channel: str, publish: Callable[[str], Reply]) -> None:
        """Subscribe to a channel and wait until publications arrive from every server.

        :param publish: a function that posts to the given channel and returns the reply.
        """
        self.socket.subscribe(channel.encode())
        deadline = time.monotonic() + TIMEOUT_SECONDS
        arrived = 0
        while time.monotonic() < deadline:
            arrived = arrived + 1 if self._receives_post(channel, publish(channel)["seq"]) else 0
            if arrived == CONSECUTIVE_PUBLICATIONS:
                return
        raise UnansweredError(
            f"no {CONSECUTIVE_PUBLICATIONS} publications of {channel} in a row within {TIMEOUT_SECONDS} s"
        )

    def _receives_post(self, channel: str, seq: int) -> bool:
        """Return whether the post with this ``seq`` arrives, discarding earlier publications."""
        while self.socket.poll(500):
            topic, body = self.socket.recv_multipart()
            if topic == channel.encode() and msgpack.unpackb(body)["seq"] == seq:
                return True
        return False

    def next(self, timeout: float = TIMEOUT_SECONDS) -> tuple[bytes, dict]:
        """Return the topic and decoded body of the next publication, which must have two frames."""
        if not self.socket.poll(1000 * timeout):
            raise UnansweredError(f"no publication within {timeout} s")
        frames = self.socket.recv_multipart()
        assert len(frames) == 2, frames
        return frames[0], msgpack.unpackb(frames[1])

    def next_on_topic(self, topic: bytes, timeout: float = TIMEOUT_SECONDS) -> dict:
        """Return the next publication with exactly this topic, discarding all others."""
        deadline = time.monotonic() + timeout
        while (remaining := deadline - time.monotonic()) > 0:
            received_topic, value = self.next(remaining)
            if received_topic == topic:
                return value
        raise UnansweredError(f"no publication of {topic!r} within {timeout} s")

    def close(self) -> None:
        self.socket.close()


def unique_name(prefix: str) -> str:
    """Return a unique name with this prefix."""
    return f"{prefix}-{secrets.token_hex(4)}"
