"""Describes messages for the diagram. This is an allow-list: no field is recorded unless it is named here.

A message of an unknown kind is described as ``other``, or as an anonymous ``read`` or ``write``. No text,
password, token, recipient or request id is ever recorded. A channel is recorded as a keyed hash, which
:mod:`~bulletin.roles.laboratory.timeline` resolves only if the channel is public.
"""

from collections.abc import Iterable
from hashlib import blake2b
from typing import Any, Final

import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.errors import Refusal
from bulletin.core.log import messages as raft
from bulletin.core.operations import basics as requests, replies, request_codec, table
from bulletin.core.wire import broker, peers, publications, reference
from bulletin.core.wire.envelope import Header

Event = dict[str, Any]
"""An event, or a part of one, as a JSON object."""

POSTS, ELECTIONS, READS, CLOCKS, HEARTBEATS = GROUPS = ("posts", "elections", "reads", "clocks", "heartbeats")
"""The groups of events. The page shows the first two always, and the others on request."""

KEYS_MAX: Final = 16
"""A batch lists at most this many of its requests or replies."""

_RAFT_MESSAGES: Final[dict[type, tuple[str, str, tuple[str, ...]]]] = {
    raft.PreVoteRequest: ("preVote", ELECTIONS, ("term", "last_index", "last_term")),
    raft.PreVoteGranted: ("preVoteGranted", ELECTIONS, ("term",)),
    raft.VoteRequest: ("requestVote", ELECTIONS, ("term", "last_index", "last_term")),
    raft.VoteGranted: ("vote", ELECTIONS, ("term",)),
    raft.TimeoutNow: ("timeoutNow", ELECTIONS, ("term",)),
    raft.StaleTerm: ("staleTerm", ELECTIONS, ("term",)),
    raft.AppendRejected: ("rejected", POSTS, ("term",)),
    raft.LogTrimmed: ("snapshot", POSTS, ("term",)),
    raft.ReadIndexRequest: ("readIndex", READS, ("term",)),
    raft.ReadIndexReply: ("readIndexReply", READS, ("term", "commit")),
    raft.LeaderCheck: ("leaderCheck", READS, ("term",)),
    raft.LeaderConfirmed: ("leaderConfirmed", READS, ("term",)),
    peers.SnapshotRequest: ("snapshot", POSTS, ()),
    peers.SnapshotData: ("snapshot", POSTS, ()),
}
"""The kind, the group and the recorded fields of the messages between servers that need no logic."""

_OPEN_REQUESTS: Final = (requests.Login, requests.ListUsers, requests.ListChannels)
"""The requests that reveal nothing but their sender. A login with a password would reveal a wrong password."""


@attrs.frozen
class Describer:
    """Describes the messages of each protocol. A method raises `Refusal` or `ValueError` for an invalid message.

    :param salt: the key of all hashes. Visitors never get it, so they can't test guesses against a hash.
    """

    salt: bytes

    def key(self, data: bytes) -> str:
        """Return a short hash, by which two processes that saw the same bytes can be matched."""
        return blake2b(data, digest_size=6, key=self.salt).hexdigest()

    def request(self, decoded: request_codec.DecodedRequest) -> Event:
        """Describe a client's request. ``claim`` has what may be shown if the request turns out to be public."""
        operation, request = _operation_name(decoded.header), decoded.request
        event: Event = {
            "kind": "read" if _is_read(decoded.header) else "write",
            "group": _group_of([decoded.header]),
            "carried": decoded.clock,
        }
        claim = {"operation": operation, "user": getattr(request, "user", None) or None}
        if isinstance(request, _OPEN_REQUESTS):
            event["claim"] = claim
        elif isinstance(request, requests.Publish):
            event["claim"] = claim | {"channel": self.key(request.channel.encode())}
        return event

    def reply(self, decoded: replies.DecodedReply) -> Event:
        """Describe a reply to a client. ``claim`` has what may be shown if its request was public."""
        event: Event = {"kind": "reply", "group": _group_of([decoded.header]), "carried": decoded.clock}
        if isinstance(decoded.result, Refusal):
            event |= {"kind": "refusal", "claim": {"error": decoded.result.word}}
        elif isinstance(decoded.result, replies.Posted):
            event["claim"] = {"entry": decoded.result.receipt.index, "seq": decoded.result.seq}
        return event

    def to_server(self, frame: bytes) -> Event:
        """Describe a broker's message to a server."""
        message = broker.TO_SERVER.decode(frame)
        if isinstance(message, broker.Requests):
            return self._requests([each.body for each in message.requests]) | {"carried": message.clock}
        return {"kind": "heartbeat", "group": HEARTBEATS, "carried": message.clock}

    def to_broker(self, frame: bytes) -> Event:
        """Describe a server's message to a broker. ``sender`` is the server's name, if the message has it."""
        message = broker.TO_BROKER.decode(frame)
        if isinstance(message, broker.Replies):
            event = self._replies([each.body for each in message.replies]) | {"carried": message.clock}
            is_declined = all(each.result == broker.RETRY_ELSEWHERE for each in message.replies)
            return event | ({"kind": "declined"} if is_declined else {})
        event = {"kind": "heartbeat", "group": HEARTBEATS, "carried": message.clock}
        return event | ({"sender": message.name} if isinstance(message, broker.ServerHeartbeat) else {})

    def between_servers(self, frame: bytes, acknowledged: dict[bytes, int]) -> Event:
        """Describe a frame between servers by its most telling message.

        :param acknowledged: the last index that was acknowledged on each link. This method updates it.
        """
        decoded = peers.decode(frame)
        link = decoded.sender + decoded.receiver
        events = [self._peer_message(message, link, acknowledged) for message in decoded.messages]
        order = (ELECTIONS, POSTS, READS, HEARTBEATS)
        events.sort(key=lambda event: order.index(event["group"]))
        event: Event = {"kind": "heartbeat", "group": HEARTBEATS}
        for each in reversed(events):
            event |= each
        return event | {"carried": decoded.clock}

    def _peer_message(self, message: object, link: bytes, acknowledged: dict[bytes, int]) -> Event:
        match message:
            case raft.AppendEntries(term=term, prev_index=previous, records=records) if records:
                entries = {"first": previous + 1, "entry": previous + len(records)}
                return {"kind": "append", "group": POSTS, "term": term, **entries}
            case raft.AppendAccepted(term=term, match=match) if match != acknowledged.get(link):
                acknowledged[link] = match
                return {"kind": "accepted", "group": POSTS, "term": term, "entry": match}
            case raft.AppendEntries(term=term) | raft.AppendAccepted(term=term):
                return {"kind": "heartbeat", "group": HEARTBEATS, "term": term}
            case peers.ForwardedRequests(requests=rows):
                return self._requests([row[-1] for row in rows]) | {"kind": "forward"}
            case peers.ForwardedReplies(replies=rows):
                return self._replies([row[-1] for row in rows])
        kind, group, fields = _RAFT_MESSAGES.get(type(message), ("other", READS, ()))
        return {"kind": kind, "group": group} | {name: getattr(message, name) for name in fields}

    def _requests(self, bodies: list[bytes]) -> Event:
        listed = bodies[:KEYS_MAX]
        group = _group_of(request_codec.read(body).header for body in listed)
        return {"kind": "request", "group": group, "count": len(bodies), "keys": [*map(self.key, listed)]}

    def _replies(self, bodies: list[bytes]) -> Event:
        listed = bodies[:KEYS_MAX]
        group = _group_of(replies.read(body).header for body in listed)
        return {"kind": "reply", "group": group, "count": len(bodies), "keys": [*map(self.key, listed)]}

    def to_reference(self, frame: bytes) -> Event:
        """Describe a request to the reference. ``sender`` is the server's name, if the request has it."""
        message = reference.read_request(frame)
        return _reference_message(message) | {"sender": getattr(message.body, "user", None)}

    def from_reference(self, frame: bytes) -> Event:
        """Describe a message of the reference."""
        return _reference_message(reference.decode_reply(frame))

    def publication(self, topic: bytes, body: bytes) -> Event:
        """Describe a publication. ``claim`` has what may be shown if it is a post in a public channel."""
        message = publications.read(topic, body)
        event: Event = {"kind": "publication", "group": POSTS, "carried": message.clock}
        if isinstance(message, publications.Election):
            return event | {"kind": "announcement", "group": ELECTIONS}
        if not isinstance(message, publications.Published):
            return event | {"kind": "notice", "group": HEARTBEATS}
        if message.kind is StreamKind.CHANNEL:
            event["claim"] = {"channel": self.key(topic), "seq": message.seq}
        return event


def _reference_message(message: reference.ReferenceMessage) -> Event:
    event: Event = {"kind": "heartbeat", "group": HEARTBEATS, "carried": message.clock}
    match message.body:
        case reference.Probe():
            return event | {"kind": "probe", "group": CLOCKS}
        case reference.ProbeAnswer():
            return event | {"kind": "reading", "group": CLOCKS}
        case reference.Adjustment(difference=difference, error=error):
            return event | {"kind": "adjust", "group": CLOCKS, "by": difference, "margin": error}
        case reference.HeartbeatRequest() | reference.HeartbeatReply():
            return event
    return event | {"kind": "other"}


def _operation_name(header: Header) -> str | None:
    operation = table.OPERATIONS_BY_NAME.get(header.name)
    return None if operation is None else operation.names[1]


def _is_read(header: Header) -> bool:
    """Return whether an operation leaves the log unchanged."""
    operation = table.OPERATIONS_BY_NAME.get(header.name)
    return operation is not None and (operation.safe or operation.names[1] == "present")


def _group_of(headers: Iterable[Header]) -> str:
    return READS if all(map(_is_read, headers)) else POSTS
