"""Opens event streams: ``/api/events`` and ``/api/updates`` for scripts, and ``/api/feed`` for the page."""

from collections.abc import Callable
from functools import partial
from typing import Any, Final

from bulletin.client.connection import ALL_TOPICS, BoardConnection
from bulletin.core.board.text import validation
from bulletin.core.codec import pack_json
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.bots import ListUpdates, valid_cursor
from bulletin.core.operations.feed import NAME_PREFIX
from bulletin.core.operations.replies import TOKEN_PREFIX
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire import publications
from bulletin.roles.rendering.renderer import Renderer
from bulletin.roles.web.api import call_operation, query_fields
from bulletin.roles.web.board_watch import BoardWatch
from bulletin.roles.web.cookies import bearer_token, delete_token_cookie
from bulletin.roles.web.downloads import user_and_token
from bulletin.roles.web.errors import HttpResponse, header
from bulletin.roles.web.events import Listener, ListenerEvents
from bulletin.roles.web.feed import ChangeFeed, Subscription
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.roles.web.presence import OnlineUsers
from bulletin.roles.web.readers import check_read_permission
from bulletin.roles.web.stream_reads import StreamReads
from bulletin.roles.web.streams import EventStream, OpenStreams, encode_event
from bulletin.roles.web.update_stream import UpdateStream

_TOKEN_LENGTH_MAX: Final = 128


class StreamRoutes:
    """Admits event streams, and passes the proxy's publications to the feed.

    :param poll_link: the connection for the change feed's polls alone, which visitors' requests can't fill.
    :param seconds: returns the monotonic time.
    :param call_later: schedules a function, like the reactor's ``callLater``.
    """

    subscriber: Any
    """The subscriber socket, which delivers publications to :meth:`publication_received`."""

    build_event: bytes
    """The event that names the page's build. It is repeated, since a page may have to postpone its reload."""

    def __init__(
        self,
        link: BoardConnection,
        poll_link: BoardConnection,
        seconds: Callable[[], float],
        call_later: Callable[..., Any],
        renderer: Renderer,
    ) -> None:
        self._link: Final = link
        self._reads: Final = StreamReads(link)
        self._online: Final = OnlineUsers(seconds)
        self.streams: Final = OpenStreams()
        self.board_watch: Final = BoardWatch(link, seconds, call_later)
        self.feed: Final = ChangeFeed(poll_link, seconds, call_later, renderer, self._online)
        self._listeners: Final[dict[ListenerEvents, Subscription]] = {}

    async def open_feed(self, request: StreamingRequest) -> None:
        user, token = _credentials(request)
        account = await self.feed.admit(token) if token else None
        is_stale = bool(token) and account is None and not bearer_token(request)
        if is_stale:
            token = ""  # the user may no longer have a password
        credential = token or NAME_PREFIX + user
        admitted = account if token else await self.feed.admit(credential)
        if admitted is None or user not in ("", admitted):
            raise Refusal(Code.NOT_AUTHORIZED)
        if is_stale:
            delete_token_cookie(request, user)
        stream = self._open(request, account or "")
        if stream is not None:
            is_member = admitted not in self.feed.guests
            self._subscribe(request, Subscription(credential, stream, sees_presence=is_member))
            stream.write(self._online.initial_page_event() if is_member else b"", self.build_event)

    async def identify_reader(self, request: StreamingRequest) -> tuple[str, str]:
        """Return a reader's group and name. Those without a token are one group, since names cost nothing.

        :raises Refusal: the visitor may not read the board.
        """
        user, token = _credentials(request)
        credential = token or NAME_PREFIX + user
        # Behind a load balancer, another web role may have the page's stream.
        if not self.feed.is_subscribed(credential, user if token else ""):
            admitted = await self.feed.admit(credential, is_urgent=False)
            if admitted is None:
                raise Refusal(Code.NOT_AUTHORIZED)
            user = admitted
        return f"account {user}" if token else "anonymous", user

    async def serve_online(self, request: StreamingRequest) -> HttpResponse:
        """Tell a page which of the users in the lines of ``names`` are online."""
        _, user = await self.identify_reader(request)
        names = [] if user in self.feed.guests else dict(query_fields(request)).get("names", "").split("\n")
        return HttpResponse(200, pack_json({"here": self._online.among(names)}) + b"\n")

    async def open_events(self, request: StreamingRequest) -> HttpResponse | None:
        user, token = _credentials(request)
        if await self.board_watch.is_closed_to_strangers():
            response = await check_read_permission(self._link, request, user)
            if response.status != 200:
                return response
        channels = frozenset(text for name, text in query_fields(request) if name == "channel")
        try:
            account, credential, user = await self._admit_listener(request, user, token, channels)
        except Refusal as refusal:
            if refusal.code is Code.NOT_AUTHORIZED or (token and not (user or channels)):
                raise  # it is not known whose inbox that includes
            # The other streams also open without a quorum. A later poll checks the credential.
            account, credential = "", token or NAME_PREFIX + user
        stream = self._open(request, account)
        if stream is not None:
            listener = Listener(token if credential == token else "", user, channels)
            is_member = not listener.token or (bool(account) and account not in self.feed.guests)
            subscription = Subscription(credential, stream, sees_presence=is_member)
            events = ListenerEvents(self._reads, stream, listener, partial(self._who_is_online, subscription))
            subscription.consumer = lambda batch: events.receive(batch, self.feed.clock)
            request.notifyFinish().addBoth(lambda _: self._listeners.pop(events))
            self._listeners[events] = subscription
            self._subscribe(request, subscription)
            subscription.consumer(None)
        return None

    def _who_is_online(self, subscription: Subscription) -> bytes:
        return self._online.initial_event() if subscription.sees_presence else b""

    async def _admit_listener(
        self, request: StreamingRequest, user: str, token: str, channels: frozenset[str]
    ) -> tuple[str, str, str]:
        """Return a listener's account, its credential for the feed, and the user whose inbox it gets."""
        account = await self.feed.admit(token) if token else None
        if account is None and token and (self.board_watch.requires_login or bearer_token(request)):
            raise Refusal(Code.NOT_AUTHORIZED, reason=Reason.INVALID_TOKEN)
        if account and user in {"", account}:
            return account, token, user if channels else account
        if user and await self.feed.admit(NAME_PREFIX + user) is not None:
            return account or "", NAME_PREFIX + user, user
        # Somebody else's protected inbox is left out.
        if account:
            return account, token, ""
        if await self.feed.admit(NAME_PREFIX) is None:
            raise Refusal(Code.NOT_AUTHORIZED)
        return "", NAME_PREFIX, ""

    async def serve_updates(self, request: StreamingRequest) -> HttpResponse | None:
        """Answer with one page of updates, or with a stream if the client accepts one."""
        user, token = _credentials(request)
        if bearer_token(request) and not token:
            raise Refusal(Code.NOT_AUTHORIZED, reason=Reason.INVALID_TOKEN)
        if request.method != b"GET" or "text/event-stream" not in (header(request, "accept") or ""):
            return await call_operation(self._link, "updates", request)
        cursor = header(request, "last-event-id") or dict(query_fields(request)).get("cursor", "")
        query = ListUpdates(ReadLevel.LINEARIZABLE, user, cursor and valid_cursor(cursor, "cursor"))
        first = await self._link.ask(query, token=token or None)
        stream = self._open(request, (token and await self.feed.admit(token)) or "")
        if stream is not None:
            updates = UpdateStream(self._reads, stream, query, token or None)
            self._subscribe(request, Subscription(token or NAME_PREFIX + user, stream, updates.receive))
            updates.start(first)
        return None

    def _open(self, request: StreamingRequest, account: str) -> EventStream | None:
        """Begin the response, unless the client has gone."""
        if request.channel is None:
            return None
        if not self.streams.make_room(account):
            raise Refusal(Code.OVERLOADED)
        stream = EventStream(request, account)
        self.streams.add(stream)
        self.subscriber.subscribe(ALL_TOPICS)
        request.notifyFinish().addBoth(lambda _: self._closed(stream))
        return stream

    def _subscribe(self, request: StreamingRequest, subscription: Subscription) -> None:
        request.notifyFinish().addBoth(lambda _: self.feed.remove(subscription))
        self.feed.add(subscription)

    def _closed(self, stream: EventStream) -> None:
        self.streams.remove(stream)
        if not self.streams:
            self.subscriber.unsubscribe(ALL_TOPICS)  # servers publish nothing while nobody is subscribed

    def close_all(self) -> None:
        """Close all streams. Their clients reconnect."""
        for stream in self.streams:
            self.streams.close(stream)

    def publication_received(self, topic: bytes, body: bytes) -> None:
        try:
            publication = publications.read(topic, body)
        except Refusal:
            return  # a format that this version does not know
        self._link.clock.receive(publication.clock)
        if isinstance(publication, publications.Presence):
            self._online.note(publication.user)
        self.feed.publication_received(publication)

    def broadcast_presence(self) -> None:
        if event := self._online.change_event():
            if page_event := self._online.page_event(event):
                self.feed.broadcast(page_event, is_presence=True)
            for listener, subscription in tuple(self._listeners.items()):
                if subscription.sees_presence:
                    listener.send_presence(event)

    def keep_alive(self) -> None:
        self.streams.broadcast(encode_event("alive", {}))
        self.feed.broadcast(self.build_event)


def _credentials(request: StreamingRequest) -> tuple[str, str]:
    """Return the user that a request names, and its token. Either may be empty."""
    user, token = user_and_token(request)
    if user:
        validation.name(user, "user")
    # One malformed token must not make the poll invalid that all listeners share.
    is_wellformed = token and token.startswith(TOKEN_PREFIX) and token.isascii() and token.isprintable()
    return user, token if token and is_wellformed and len(token) <= _TOKEN_LENGTH_MAX else ""
