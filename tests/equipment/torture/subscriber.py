"""A subscriber that uses the production reader and records every post delivered to it."""

import secrets
import threading
import time
from random import Random
from typing import Final

import zmq

from bulletin.core.client.caller import TICK_SECONDS, Caller
from bulletin.core.client.reader import Delivered, Event, Reader, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.clocks import Instant
from bulletin.core.wire.publications import HEADS_TOPIC, topic_of
from tests.equipment.torture.raw_client import reconnecting_socket
from tests.equipment.torture.recording import Recording

CALL_TIMEOUT_SECONDS: Final = 5.0
"""The timeout for one history page, after which the reader retries."""

SESSION_SECONDS: Final = (3.0, 20.0)
"""The range of session lengths of a reconnecting subscriber."""

AWAY_SECONDS: Final = (0.0, 3.0)
"""The minimum and maximum time for which a subscriber stays disconnected before it reconnects."""

BATCH_MAX: Final = 500
"""The maximum number of publications that are read at once."""


class Subscriber(threading.Thread):
    """A thread that follows streams from their first posts.

    :param endpoints: the client endpoints of the broker and the proxy.
    :param reconnects: whether it periodically disconnects, and resumes with only the last sequence numbers.
    """

    def __init__(
        self,
        record: Recording,
        context: zmq.Context[zmq.Socket[bytes]],
        endpoints: tuple[str, str],
        name: str,
        streams: tuple[Stream, ...],
        *,
        reconnects: bool = False,
    ) -> None:
        super().__init__(name=name, daemon=True)
        self.stop = threading.Event()
        self.healed = 0
        """The number of posts that were fetched from the history instead of arriving as publications."""
        self._record = record
        self._shown = record.shown[name]
        self._streams = streams
        self._zmq_context = context  # Thread has its own `_context`
        self._endpoints = endpoints
        self._reconnects = reconnects
        self._rng = Random(name)
        self.sessions = 0
        """The number of times that this subscriber has connected."""
        self._connect()

    def _connect(self) -> None:
        self._broker = reconnecting_socket(self._zmq_context, zmq.DEALER, self._endpoints[0])
        self._proxy = reconnecting_socket(self._zmq_context, zmq.SUB, self._endpoints[1])
        for topic in (HEADS_TOPIC, *(topic_of(stream.name) for stream in self._streams)):
            self._proxy.subscribe(topic)
        self._caller = Caller(secrets.token_hex(8), 1, CALL_TIMEOUT_SECONDS, now, self._send)
        self._reader = Reader(self._caller, now, self._on_stream_event)

    def has_reached(self, heads: dict[str, int]) -> bool:
        """Return whether each stream in ``heads`` was delivered up to the given sequence number.

        This is called from another thread.
        """
        return all(len(self._shown[stream]) >= head for stream, head in heads.items())

    def run(self) -> None:
        try:
            while not self.stop.is_set():
                self._run_session()
        except BaseException as error:
            self._record.crashes.append(f"{self.name}: {error!r}")
            raise

    def _run_session(self) -> None:
        """Connect, follow the streams from the last delivered posts for a while, and then disconnect."""
        if self.sessions:
            self.stop.wait(self._rng.uniform(*AWAY_SECONDS))
            self._connect()
        self.sessions += 1
        try:
            self._follow(time.monotonic() + self._rng.uniform(*SESSION_SECONDS))
        finally:
            self._broker.close()
            self._proxy.close()

    def _follow(self, until: float) -> None:
        for stream in self._streams:
            shown = self._shown[stream.name]
            self._reader.follow(stream, since=shown[-1][0] if shown else 0)
        poller = zmq.Poller()
        poller.register(self._broker, zmq.POLLIN)
        poller.register(self._proxy, zmq.POLLIN)
        while not self.stop.is_set() and not (self._reconnects and time.monotonic() > until):
            ready = dict(poller.poll(int(TICK_SECONDS * 1000)))
            if self._broker in ready:
                self._caller.receive(0, self._broker.recv_multipart()[-1:])
            if self._proxy in ready:
                self._drain_publications()
            self._caller.tick()
            self._reader.tick()
        self.healed += self._reader.healed

    def _drain_publications(self) -> None:
        for _ in range(BATCH_MAX):
            try:
                parts = self._proxy.recv_multipart(zmq.NOBLOCK)
            except zmq.Again:
                return
            if len(parts) == 2:
                self._reader.receive(*parts)

    def _send(self, _broker: int, body: bytes) -> None:
        self._broker.send_multipart([b"", body])

    def _on_stream_event(self, event: Event) -> None:
        if isinstance(event, Delivered):
            self._shown[event.stream.name].append((event.post.seq, event.post.id))
        elif isinstance(event, WasReset):
            self._record.resets.append(
                f"{self.name} saw {event.stream.name} reset to {event.head} after reading to {event.cursor}"
            )


def now() -> Instant:
    """Return the monotonic and the wall-clock time as an ``Instant``."""
    return Instant(time.monotonic(), time.time())
