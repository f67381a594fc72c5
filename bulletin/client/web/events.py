"""Turns the server-sent events of ``/api/events`` into publications. Like a proxy's, they are only hints."""

import json
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from itertools import cycle
from threading import Event, Thread
from typing import Any, Final
from urllib.parse import urlencode

from urllib3 import BaseHTTPResponse

from bulletin.client.web.answers import NETWORK_ERRORS, Answer, NoReply, classify_response
from bulletin.client.web.session import WebSession
from bulletin.core.board.model import StreamKind
from bulletin.core.errors import Refusal
from bulletin.core.limits import KIB, MIB
from bulletin.core.wire.publications import (
    ChangeNotice,
    Head,
    Heads,
    Presence,
    Publication,
    read_flat_or_placeholder,
)

RETRY_SECONDS_MIN: Final = 0.25
RETRY_SECONDS_MAX: Final = 5.0
LINE_BYTES_MAX: Final = 8 * MIB


class WebEvents:
    """Keeps one event stream open, at each address in turn.

    :param credentials: the user, which may be empty, and the token.
    :param call_from_thread: runs ``received`` and ``linked`` in the reactor's thread.
    """

    def __init__(
        self,
        addresses: Sequence[str],
        credentials: tuple[str, str | None],
        call_from_thread: Callable[..., object],
        received: Callable[[Publication], object],
        linked: Callable[[bool], object],
    ) -> None:
        self.credentials: Final = credentials
        self._sessions: Final = [WebSession(address) for address in addresses]
        self._call_from_thread, self._received, self._linked = call_from_thread, received, linked
        self._closed: Final = Event()
        self._response: BaseHTTPResponse | None = None
        self._pause = RETRY_SECONDS_MIN
        Thread(target=self._run, name="bulletin-events", daemon=True).start()

    def close(self) -> None:
        self._closed.set()
        if (response := self._response) is not None:
            with suppress(OSError, RuntimeError, ValueError):  # the stream has just ended
                response.shutdown()

    def _notify(self, callback: Callable[[Any], object], argument: object) -> None:
        self._call_from_thread(lambda: self._closed.is_set() or callback(argument))

    def _run(self) -> None:
        for session in cycle(self._sessions):
            failure = None
            # The client polls while the stream is down, and those requests report the cause.
            with suppress(*NETWORK_ERRORS, ValueError, LookupError, TypeError, Refusal):
                failure = session.address_failure() or self._listen(session)
            session.drop_connections()
            self._notify(self._linked, False)
            if self._closed.wait(
                max(self._pause, failure.retry_after if isinstance(failure, NoReply) else 0)
            ):
                return
            self._pause = min(2 * self._pause, RETRY_SECONDS_MAX)

    def _listen(self, session: WebSession) -> Answer | None:
        """Read one stream to its end. Return the answer if it is not a stream."""
        user, token = self.credentials
        path, converter = f"events?{urlencode({'user': user})}", _Converter(user)
        self._response = response = session.request(path, token, {"Accept": "text/event-stream"})
        try:
            if self._closed.is_set():
                return None
            if response.status != 200:
                return classify_response(session.address, response)
            for name, data in _read_events(response):
                if name == "heads":
                    self._pause = RETRY_SECONDS_MIN
                    self._notify(self._linked, True)
                for publication in converter.convert(name, data):
                    self._notify(self._received, publication)
        finally:
            self._response = None
            response.close()
        return None


def _read_events(response: BaseHTTPResponse) -> Iterator[tuple[str, Any]]:
    """Yield each event's name and data. The web role puts the data on one line."""
    name, rest = "", b""
    while len(rest) < LINE_BYTES_MAX and (chunk := response.read1(64 * KIB)):
        *lines, rest = (rest + chunk).split(b"\n")
        for line in lines:
            field, _, text = line.decode().partition(":")
            if field == "event":
                name = text.strip()
            elif field == "data":
                yield name, json.loads(text)


class _Converter:
    """Converts the events of one connection."""

    def __init__(self, user: str) -> None:
        self._user = user
        self._online: set[str] = set()

    def convert(self, name: str, data: dict[str, Any]) -> Iterator[Publication]:
        match name:
            case "heads":
                heads = [Head(StreamKind.CHANNEL, *head) for head in dict(data["channels"]).items()]
                inbox = [Head(StreamKind.INBOX, self._user, data["user"])] if "user" in data else []
                yield Heads((*heads, *inbox), 0, 0.0)
            case "post":
                post = read_flat_or_placeholder(data)
                yield post
                yield Heads((Head(post.kind, post.stream, post.seq),), 0, 0.0)
            case "changed":
                post = read_flat_or_placeholder(data)
                yield ChangeNotice((Head(post.kind, post.stream, post.seq),), 0, 0.0)
            case "channel":
                yield Heads((Head(StreamKind.CHANNEL, data["channel"], data["seq"]),), 0, 0.0)
            case "settings":
                yield ChangeNotice((), 0, 0.0, settings=(data["channel"],))
            case "board":
                yield ChangeNotice((), 0, 0.0, board=True)
            case "person":
                yield ChangeNotice((), 0, 0.0, people=(data["user"],))
            case "present" | "alive":  # Presence expires unless it is repeated.
                self._online = self._online.union(data.get("here", ())).difference(data.get("gone", ()))
                yield from (Presence(user, 0, 0.0) for user in data.get("here", self._online))
