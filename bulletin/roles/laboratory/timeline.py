"""Merges the events of all probes into what the page may see.

A request is drawn on its client's own line only if it is public: a login, a list of names, or a post in
a public channel. All other requests share the line ``others``, without the clocks that would identify them.
Anybody can claim any name, so a name is shown only once the board has accepted it.
"""

import json
from collections import deque
from collections.abc import Collection, Iterable
from heapq import merge
from itertools import count, islice, takewhile
from math import inf
from operator import itemgetter
from typing import Final

import attrs

from bulletin.roles.laboratory.descriptions import ELECTIONS, GROUPS, Describer, Event
from bulletin.roles.laboratory.lamport import LamportClocks
from bulletin.roles.laboratory.probe import CONNECTIONS_MAX, RING_EVENTS, remember

WEB: Final = "web"
OTHERS: Final = "others"

GROUP_EVENTS: Final = 2000
"""The number of events that are kept of each group. So a flood of posts doesn't displace an election."""

STORY: Final = "story"
"""The ring of faults and election results. A server without a quorum would fill theirs with pre-votes."""

CLIENTS_SHOWN: Final = 100

CLIENT_LATENCY_SECONDS: Final = 0.0001
"""The assumed time of a message between the broker and a client. Clients have no probe that could measure it."""

REPLY_WAIT_SECONDS: Final = 0.25
"""How long events are held back for the reply that confirms a request's user."""

UNCONFIRMED_USER: Final = "?"


@attrs.define
class _PublicRequest:
    """The user that a request claims, and what its reply has said about that."""

    user: str | None
    is_confirmed: bool
    is_answered: bool = False


class Timeline:
    """The latest events of all processes, and the verdicts on the clients."""

    def __init__(self, describer: Describer) -> None:
        self._describer = describer
        self.count = 0
        """The number of events so far, which is also the number of the last one."""
        self._rings: dict[str, deque[tuple[int, bytes]]] = {
            group: deque(maxlen=GROUP_EVENTS) for group in (*GROUPS, STORY)
        }
        self._pending: list[Event] = []
        """The events that wait for the next poll, which may bring earlier ones of other processes."""
        self._lamport = LamportClocks()
        self._client_numbers = count(1)
        self._channels: dict[str, str] = {}
        self._web_requests: dict[str, None] = {}
        self._requests: dict[str, _PublicRequest] = {}
        """The recent requests that were public, by key."""
        self._clients: dict[int, Event] = {}
        """Each connection's ``process`` and ``name``, its number of public ``requests``, and its ``findings``."""

    def set_public_channels(self, names: Iterable[str]) -> None:
        """Set the channels whose requests may be shown with their sender."""
        self._channels = {self._describer.key(name.encode()): name for name in names}

    def forget_connections(self) -> None:
        """Forget the clients, because a restarted broker reuses connection numbers."""
        self._clients.clear()

    def add(self, events: Collection[Event], polled_at: float = inf) -> None:
        """Add the events of one poll. The web role's requests must not come later than the broker's receipts.

        :param polled_at: when the poll began. Only up to then have all processes reported.
        """
        for event in events:
            if event["process"] == WEB and event["type"] == "send":
                remember(self._web_requests, event["message"], None, RING_EVENTS)
        for event in sorted(events, key=itemgetter("time")):
            claim, connection = event.pop("claim", None), event.pop("connection", None)
            if connection is None:
                self._pending.append(event | (self._public(claim) or {}))
                continue
            client = self._clients.get(connection) or {
                "process": f"client{next(self._client_numbers)}",
                "name": None,
                "requests": 0,
                "findings": {},
            }
            remember(self._clients, connection, client, CONNECTIONS_MAX)
            if event["type"] == "finding":
                client["findings"].setdefault(event["finding"]["rule"], event["finding"])
            elif event["type"] == "receive":
                self._add_request(event, client, self._public(claim))
            else:
                self._add_reply(event, client, claim)
        pending = sorted(self._pending, key=itemgetter("time"))
        ready = [*takewhile(lambda event: self._is_ready(event, polled_at), pending)]
        self._pending = pending[len(ready) :]
        for event in ready:
            self.append(self._with_names(event))

    def _is_ready(self, event: Event, polled_at: float) -> bool:
        request = self._requests.get(event.get("message", ""))
        awaits_reply = event.get("user") and not (request and (request.is_confirmed or request.is_answered))
        return bool(
            event["time"] < polled_at - (REPLY_WAIT_SECONDS if awaits_reply else CLIENT_LATENCY_SECONDS)
        )

    def _with_names(self, event: Event) -> Event:
        """Give an event the names that are confirmed by now, and no others."""
        if client := event.pop("client", None):
            event["name"] = client["name"]
        request = self._requests.get(event.get("message", ""))
        if event.get("user") and not (request and request.is_confirmed):
            event["user"] = UNCONFIRMED_USER
        return event

    def _public(self, claim: Event | None) -> Event | None:
        """Return the fields that a probe has held back, or None if they are not known to be public."""
        if claim is None or "channel" not in claim:
            return claim
        name = self._channels.get(claim["channel"])
        return None if name is None else claim | {"channel": name}

    def _add_request(self, event: Event, client: Event, public: Event | None) -> None:
        if event["message"] in self._web_requests:
            client |= {"process": WEB, "name": None}
        if public is not None:
            event |= public
            request = _PublicRequest(public["user"], is_confirmed=public["user"] == client["name"])
            remember(self._requests, event["message"], request, RING_EVENTS)
        if client["process"] != WEB:
            if public is None:
                event["carried"] = None
            else:
                client["requests"] += 1
            sent = {"type": "send", "to": event["process"], "time": event["time"] - CLIENT_LATENCY_SECONDS}
            self._pending.append(event | sent | _client_end(client if public else None))
        self._pending.append(event)

    def _add_reply(self, event: Event, client: Event, claim: Event | None) -> None:
        request, confirms = self._requests.get(event["answers"]), event.pop("confirms")
        is_public = request is not None
        if request is not None:
            event |= claim or {}
            request.is_answered = True
            request.is_confirmed |= confirms
            if confirms and client["process"] != WEB:
                client["name"] = client["name"] or request.user
        if client["process"] == WEB:
            self._pending.append(event | {"to": WEB})
            return
        if not is_public:
            event["carried"] = None
        end = _client_end(client if is_public else None)
        self._pending.append(event | {"to": end["process"]})
        self._pending.append(
            event | end | {"type": "receive", "time": event["time"] + CLIENT_LATENCY_SECONDS}
        )

    def append(self, event: Event) -> None:
        """Make an event visible to the pages, with its number and its Lamport clock."""
        event = event | {"clock": self._lamport.advance(event)}
        self.count += 1
        fields = {name: value for name, value in event.items() if value is not None} | {"n": self.count}
        ring = STORY if (event["group"], event["type"]) == (ELECTIONS, "local") else event["group"]
        self._rings[ring].append((self.count, json.dumps(fields, separators=(",", ":")).encode()))

    def since(self, number: int, groups: Iterable[str], limit: int) -> tuple[bytes, int]:
        """Return the story and the groups' events after a number as a JSON array, and how many were left out.

        :param limit: only this many of the latest events of each group are returned.
        """
        chosen, skipped = [], 0
        for group in (*groups, STORY):
            newer = [*takewhile(lambda item: item[0] > number, reversed(self._rings[group]))]
            skipped += max(0, len(newer) - limit)
            chosen.append([*islice(newer, limit)][::-1])
        return b"[" + b",".join(text for _, text in merge(*chosen)) + b"]", skipped

    def verdicts(self) -> list[Event]:
        """Return the check of each name's newest connection, so that a corrected client starts afresh."""
        named = {client["name"]: client for _, client in sorted(self._clients.items()) if client["name"]}
        return [client | {"findings": [*client["findings"].values()]} for client in named.values()][
            -CLIENTS_SHOWN:
        ]


def _client_end(client: Event | None) -> Event:
    """Return the fields of an event on a client's line, or on the shared line if ``client`` is None."""
    line = {"process": OTHERS} if client is None else {"process": client["process"], "client": client}
    return line | {"inferred": True}
