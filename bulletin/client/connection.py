"""A client's connection to a board: the sockets and the timer that drive a `Caller` and a `Reader`."""

import os
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, cast

import attrs
from twisted.internet.defer import Deferred, DeferredList, TimeoutError as WaitTimeout
from twisted.internet.task import LoopingCall, deferLater

from bulletin.client.activity import Activity
from bulletin.client.broker_pool import SWITCH_WARNING, BrokerPool
from bulletin.client.known_machines import KnownMachinesFile
from bulletin.client.request_window import RequestWindow, UploadWindow
from bulletin.client.web.address import is_web_address
from bulletin.core.client.caller import TICK_SECONDS, Caller, FinishedCall, Unreachable
from bulletin.core.client.reader import IDLE_POLL_SECONDS, Event, Reader
from bulletin.core.client.streams import Stream
from bulletin.core.client.wake_ups import WakeUps
from bulletin.core.errors import N_, Code, Reason, Refusal
from bulletin.core.languages import ENGLISH
from bulletin.core.operations.english import VALUES
from bulletin.core.operations.feed import ListChanges
from bulletin.core.operations.files import Upload
from bulletin.core.operations.replies import Reply
from bulletin.core.operations.request_codec import oversized_text_refusal, with_invalid_character
from bulletin.core.operations.table import Query, ReadLevel, Write
from bulletin.core.wire import publications
from bulletin.core.wire.publications import (
    CHANGES_TOPIC,
    HEADS_TOPIC,
    PRESENCE_TOPIC,
    topic_of,
)
from bulletin.i18n import UserError
from bulletin.runtime.private_files import state_folder
from bulletin.transport.curve import encrypted_endpoint
from bulletin.transport.endpoints import PROXY_PORT_OFFSET, is_loopback, is_port_above

if TYPE_CHECKING:
    from bulletin.client.web.events import WebEvents
    from bulletin.client.web.pool import WebPool
    from bulletin.runtime.service import Role
    from bulletin.transport.sockets import Subscriber

SESSION_BYTES: Final = 8

IDLE_TICK_SECONDS: Final = 1.0
"""The timer's interval while no request is pending and no stream is followed."""

WEB_IDLE_POLL_SECONDS: Final = 120.0
"""An event stream, unlike a proxy, loses no post while it is connected, so polls can be rare."""

ALL_TOPICS: Final = b""
"""The empty prefix, which subscribes to every topic."""

NO_ANSWER_MESSAGE: Final = N_(
    "The board does not answer. Check that it is running and that --broker is correct."
)


class Refused(Exception):
    """The board refused a request. ``str()`` gives the reason in English.

    :param refusal: the error code and its details.
    :param sentence: the error message that the board sent. It is empty if the client itself refuses.
    :param name: the user, channel or poll option that was refused, if known.
    """

    def __init__(self, refusal: Refusal, sentence: str = "", name: str | None = None) -> None:
        is_unknown_code = refusal.code is Code.UNSPECIFIED and sentence
        text = sentence if is_unknown_code else refusal.sentence(ENGLISH)
        english = VALUES["campo"].get(refusal.field or "", refusal.field)
        super().__init__(text.replace(f"field {refusal.field} ", f"field {english} "))
        self.refusal = refusal
        self.sentence = sentence
        self.name = name


class NoAnswer(Exception):
    """The board did not answer in time.

    :param write: whether the request was a write, which may still have taken effect.
    """

    def __init__(self, *, write: bool, why: str = "") -> None:
        super().__init__(why or "The board did not answer in time.")
        self.write = write


def as_definite(refusal: Refusal) -> Refusal:
    """Return a copy of a refusal, marked as guaranteeing that the request had no effect.

    The guarantee always holds for a read request, since reads change nothing.
    """
    return attrs.evolve(refusal, definite=True)


@attrs.frozen
class ConnectionSettings:
    """The endpoints of a board, with the client's timeout and token.

    :param brokers: the endpoints at which the brokers accept clients, or the URLs of web roles.
    :param proxies: the endpoints at which the proxies accept subscribers.
    :param timeout: the request timeout, in seconds.
    :param token: the token from a login with a password, or None.
    :param state: the folder in which to remember the addresses of the board's other machines, or None.
    :param addresses: the brokers as the user gave them, without the offset of the encrypted ports. They
        identify the board of a saved token or an export, so that these last when a board key is added.
    """

    brokers: tuple[str, ...]
    proxies: tuple[str, ...]
    timeout: float
    token: str | None = attrs.field(default=None, repr=False)
    state: Path | None = None
    addresses: tuple[str, ...] = attrs.Factory(lambda self: self.brokers, takes_self=True)

    @property
    def uses_web(self) -> bool:
        return is_web_address(self.brokers[0])


def connection_settings(options: Mapping[str, Any], timeout: float) -> ConnectionSettings:
    """Build the connection settings from parsed options. A board key selects the encrypted ports."""
    brokers, proxies = options["broker"], options["proxy"]
    if options["board-key"] is not None and not is_web_address(brokers[0]):
        brokers, proxies = tuple(map(encrypted_endpoint, brokers)), tuple(map(encrypted_endpoint, proxies))
    # Only a user's programs have a state folder. Services discover the machines again at each start.
    state = state_folder(getattr(options, "environment", os.environ)) if "user" in options else None
    return ConnectionSettings(brokers, proxies, timeout, options.get("token"), state, options["broker"])


class BoardConnection:
    """A connection to the brokers and proxies of a board.

    :param role: provides the sockets, timers and clocks. Its ``open`` must call :meth:`open`.
    :param settings: the board's endpoints, and the timeout.
    :param random_bytes: the source of the session id; tests replace it.
    """

    def __init__(
        self, role: Role, settings: ConnectionSettings, *, random_bytes: Callable[[int], bytes] = os.urandom
    ) -> None:
        self.settings = settings
        session = random_bytes(SESSION_BYTES).hex()
        self.caller = Caller(session, len(settings.brokers), settings.timeout, role.now, self._send)
        self.caller.token = settings.token
        self.call, self.clock = self.caller.call, self.caller.clock
        self.reader = Reader(self.caller, role.now, self._dispatch_event)
        self.exists = self.reader.note_head
        self._wake_ups = WakeUps(self.caller, self.reader, role.now, self._handle_publication, self._on_gap)
        self.on_event: Callable[[Event], object] | None = None
        """Called with each event of the followed streams; see :class:`~bulletin.core.client.reader.Reader`."""
        self.on_link_change: Callable[[int | None, bool], object] | None = None
        """Called on connect and disconnect, with the broker's index (None for the proxies) and the new state."""
        self.on_heads: Callable[[publications.Heads], object] | None = None
        self.on_change_notice: Callable[[publications.ChangeNotice], object] | None = None
        """Called with each change notice, while a stream is followed. Notices may be lost."""
        self.on_gap: Callable[[], object] | None = None
        """Called when heads and change notices were lost for certain."""
        self.proxies = settings.proxies
        """Configured proxies, except those beside another board's configured broker, else learned ones."""
        self.on_proxies_change: Callable[[], object] | None = None
        self.on_warning: Callable[..., object] | None = None
        """Shows the user a warning, given its template and values."""
        self.wait: Callable[[Deferred[Any]], Awaitable[Any]] = lambda deferred: deferred
        """The function that makes a Deferred awaitable by the application, e.g. as an asyncio future."""
        self.check_usable: Callable[[], object] = lambda: None
        """Raises an exception if the application must not use the connection here and now."""
        self.user: Callable[[], str] = lambda: ""
        """Returns the user whose private messages an event stream includes."""
        self.on_close: Final[set[Callable[[], object]]] = set()
        """Functions that release what lasts no longer than the connection."""
        self.has_one_machine = False
        """Whether the whole board is known to run on this machine. Only the web role is told that."""
        self.activity: Final = Activity()
        self._role = role
        self._label = "broker"
        self._upload_window = UploadWindow(lambda: role.now().monotonic)
        self._on_presence: Callable[[str], object] | None = None
        self._pool: BrokerPool | WebPool | None = None
        self._web_pool: WebPool | None = None
        self._web_events: WebEvents | None = None
        self._topics: dict[bytes, None] = {}
        self._learned_proxies: tuple[str, ...] = ()
        self._subscribers: dict[tuple[str, ...], Subscriber] = {}
        """One socket for the configured proxies and one for each learned proxy, by their endpoints."""
        self._connected_subscribers: set[tuple[str, ...]] = set()
        self._timer: LoopingCall | None = None

    @property
    def is_closed(self) -> bool:
        """Whether `close` has been called."""
        return self.caller.closed

    def open(
        self,
        *,
        on_event: Callable[[Event], object] | None = None,
        on_link_change: Callable[[int | None, bool], object] | None = None,
    ) -> None:
        """Connect to the brokers, and set the callbacks :attr:`on_event` and :attr:`on_link_change`."""
        self.on_event, self.on_link_change = on_event, on_link_change
        role, brokers, state = self._role, self.settings.brokers, self.settings.state
        if self.settings.uses_web:
            from bulletin.client.web.pool import WebPool  # noqa: PLC0415 - lazy, for a faster start

            self._pool = self._web_pool = WebPool(role, self.caller, brokers, self._on_link_changed)
        else:
            memory = None if state is None else KnownMachinesFile(state, brokers)
            self._pool = BrokerPool(
                role,
                self.caller,
                brokers,
                memory,
                self._on_link_changed,
                self._use_proxies,
                self._warn_of_switch,
                self._label,
                has_one_machine=self.has_one_machine,
            )
        self._timer = role.every(IDLE_TICK_SECONDS, self._tick)

    def _warn_of_switch(self, endpoint: str, brokers: str) -> None:
        self._role.rate_limited_log.warn("board changed", SWITCH_WARNING, endpoint=endpoint, brokers=brokers)
        if self.on_warning is not None:
            self.on_warning(SWITCH_WARNING, endpoint=endpoint, brokers=brokers)

    def open_beside(self, main: BoardConnection, label: str) -> None:
        """Connect as a second connection of the process, with the Lamport clock of its main one.

        Brokers and servers share their capacity between connections, so its requests don't wait behind the other's.

        :param label: names the sockets in the metrics.
        """
        self.clock = self.caller.clock = main.clock
        self._label, self.has_one_machine = label, main.has_one_machine
        self.open()

    @contextmanager
    def without_other_machines(self) -> Iterator[None]:
        """Send requests only to the configured brokers, and to none that the board has announced."""
        if not isinstance(pool := self._pool, BrokerPool):  # Over HTTP, a client learns of no others.
            yield
            return
        pool.uses_other_machines = False
        try:
            yield
        finally:
            pool.uses_other_machines = True

    def close(self) -> None:
        """Drop all pending requests. The role closes the sockets."""
        self.caller.close()
        while self.on_close:
            self.on_close.pop()()
        for part in (self._web_pool, self._web_events):
            if part is not None:
                part.close()

    @property
    def problem(self) -> UserError:
        """The likely reason that a request has timed out."""
        if self._web_pool is not None:
            return self._web_pool.problem
        return UserError(_unreachable_message(self), brokers=", ".join(self.settings.brokers))

    @property
    def has_wrong_key(self) -> bool:
        """Whether the handshake with a broker failed because the keys differ or only one side has a key."""
        return self._pool is not None and self._pool.has_wrong_key

    @property
    def is_connected(self) -> bool:
        """Whether any broker is connected."""
        return self._pool is not None and self._pool.is_connected

    @property
    def machine_count(self) -> int:
        """The number of the board's machines, or 0 if none of its brokers answers."""
        return self._pool.machine_count if isinstance(self._pool, BrokerPool) else 0

    @property
    def is_local(self) -> bool:
        """Whether all configured brokers are on the loopback interface."""
        return all(map(is_loopback, self.settings.brokers))

    @property
    def has_sent(self) -> bool:
        """Whether any request has been sent to a connected broker."""
        return self._pool is not None and self._pool.has_sent

    def chunk_seconds(self) -> float | None:
        """Return the board's time for the latest uploaded chunk, if a web role has reported it."""
        return None if self._web_pool is None else self._web_pool.chunk_seconds

    async def ask[R: Reply](
        self,
        request: Write[R] | Query[R],
        *,
        id: str | None = None,  # noqa: A002 - the protocol's field name
        token: str | None = None,
        retries_overload: bool = True,
    ) -> R:
        """Send a request and return its result.

        :param id: like ``token`` and ``retries_overload``, passed to :meth:`~bulletin.core.client.caller.Caller.call`.
        :raises Refused: the board refused the request.
        :raises NoAnswer: the request timed out.
        """
        self.check_usable()
        if refusal := oversized_text_refusal(request):
            raise Refused(refusal, refusal.sentence(ENGLISH))
        call = partial(self._call, request, id, token, retries_overload=retries_overload)
        window = self._window_for(request)
        finished = await (call() if window is None else self._call_in_window(window, token, call))
        outcome = finished.outcome
        write = isinstance(request, Write)
        if isinstance(outcome, Unreachable):
            raise NoAnswer(write=write, why=str(self.problem))
        if isinstance(outcome, Refusal):
            outcome = with_invalid_character(outcome, request)
            has_ended = outcome.says_access_ended
            if outcome.code is Code.NOT_AUTHORIZED and (token or self.caller.token) and not has_ended:
                outcome = attrs.evolve(outcome, reason=Reason.INVALID_TOKEN)  # servers ignore a malformed one
            raise Refused(outcome if write else as_definite(outcome), finished.message)
        return cast("R", outcome)  # Caller has checked its class

    async def token_holder(self, token: str | None = None) -> str:
        """Return the user of a token, by default of the connection's.

        :raises Refused: the token is invalid.
        """
        # Without a cursor, this only names its listener.
        user = (await self.ask(ListChanges(ReadLevel.LOCAL), token=token)).users[0]
        if not user:  # servers ignore what does not look like a token
            raise Refused(Refusal(Code.NOT_AUTHORIZED, reason=Reason.INVALID_TOKEN))
        return user

    async def _call(
        self, request: Write | Query, id_: str | None, token: str | None, **options: bool
    ) -> FinishedCall:
        answered: Deferred[FinishedCall] = Deferred()
        try:
            self.call(request, answered.callback, id=id_, token=token, **options)
        except TypeError as error:  # from the encoder
            raise TypeError(
                "An argument has the wrong type. Pass a str or a number, such as space.name, link.id, "
                "post.user or seconds."
            ) from error
        finished: FinishedCall = await self.wait(answered)
        return finished

    def _window_for(self, request: Write | Query) -> RequestWindow | None:
        return self._upload_window if isinstance(request, Upload) else None

    async def _call_in_window(
        self, window: RequestWindow, token: str | None, call: Callable[[], Awaitable[FinishedCall]]
    ) -> FinishedCall:
        turn = window.acquire(token)
        if not turn.called:
            try:
                await self.wait(turn.addTimeout(window.wait_seconds, self._role.reactor))
            except WaitTimeout:
                return FinishedCall(Refusal(Code.OVERLOADED))
        started = window.clock()
        try:
            return await call()
        finally:
            window.release(window.clock() - started, token)

    async def send_best_effort(
        self, requests: Sequence[Write], seconds: float, *, token: str | None = None
    ) -> None:
        """Send requests and ignore their outcomes. Wait for the replies, but at most ``seconds``."""
        if self.is_closed:
            return
        answers: list[Deferred[FinishedCall]] = [Deferred() for _ in requests]
        for request, answer in zip(requests, answers, strict=True):
            self.call(request, answer.callback, token=token)
        timeout: Deferred[None] = deferLater(self._role.reactor, seconds)
        try:
            await self.wait(
                DeferredList([DeferredList(answers), timeout], fireOnOneCallback=True, consumeErrors=True)
            )
        finally:
            timeout.cancel()

    async def sleep(self, seconds: float) -> None:
        await self.wait(deferLater(self._role.reactor, seconds))

    async def wait_for_activity(self, seen: int) -> None:
        """Wait until the board may have new posts.

        :param seen: the count of `activity` before the caller last looked.
        """
        self.check_usable()
        if ALL_TOPICS not in self._topics:
            self._subscribe(ALL_TOPICS)
        if self.activity.count == seen:
            is_lossless = self._web_events is not None and self._connected_subscribers
            seconds = WEB_IDLE_POLL_SECONDS if is_lossless else IDLE_POLL_SECONDS
            await self.wait(self.activity.next_sign(seconds, self._role.reactor))

    def follow(self, stream: Stream, *, since: int | None = None, last: int = 0) -> None:
        """Start delivering the posts of a channel or an inbox, each once and in order.

        This subscribes to new posts first, and then fetches the earlier ones from the history.

        :param since: start after the post with this sequence number.
        :param last: without ``since``, start with this many of the latest posts.
        """
        self.check_usable()
        self._subscribe(HEADS_TOPIC, CHANGES_TOPIC, topic_of(stream.name))
        self.reader.follow(stream, since=since, last=last)

    def unfollow(self, stream: Stream) -> None:
        topic = topic_of(stream.name)
        self._topics.pop(topic, None)
        for subscriber in self._subscribers.values():
            subscriber.unsubscribe(topic)
        self.reader.leave(stream)

    def subscribe_to_presence(self, seen: Callable[[str], object]) -> None:
        """Call ``seen`` with the user's name for each presence heartbeat. Call `follow` before this."""
        self._on_presence = seen
        self._subscribe(PRESENCE_TOPIC)

    def _subscribe(self, *topics: bytes) -> None:
        self._topics |= dict.fromkeys(topics)
        for subscriber in self._subscribers.values():
            for topic in topics:
                subscriber.subscribe(topic)
        self._connect_subscribers()

    def _use_proxies(self, learned: tuple[str, ...], foreign_brokers: tuple[str, ...]) -> None:
        before, self._learned_proxies = self.proxies, learned
        self.proxies = (
            tuple(
                proxy
                for proxy in self.settings.proxies
                if not any(is_port_above(proxy, broker, PROXY_PORT_OFFSET) for broker in foreign_brokers)
            )
            or learned
        )
        self._connect_subscribers()
        if self.proxies != before and self.on_proxies_change is not None:
            self.on_proxies_change()

    def _connect_subscribers(self) -> None:
        """Subscribe at the configured proxies and at the learned ones, as soon as there is anything to follow."""
        if self._web_pool is not None:
            self._connect_web_events()
            return
        role, learned = self._role, self._learned_proxies
        wanted = [self.proxies, *((endpoint,) for endpoint in learned)] if self._topics else []
        for endpoints in self._subscribers.keys() - wanted:
            self._subscribers.pop(endpoints).close()
            self._on_subscriber_linked(endpoints, up=False)
        for endpoints in wanted:
            if endpoints not in self._subscribers:
                subscriber = role.sockets.Subscriber(
                    role.transport,
                    connect=endpoints,
                    received=self._on_publication,
                    linked=partial(self._on_subscriber_linked, endpoints),
                )
                name = "publications" if endpoints == self.proxies else f"publications {endpoints[0]}"
                self._subscribers[endpoints] = role.watch(name, subscriber)
                for topic in self._topics:
                    subscriber.subscribe(topic)

    def _connect_web_events(self) -> None:
        """Open the event stream, or reopen it after a login or a logout."""
        from bulletin.client.web.events import WebEvents  # noqa: PLC0415 - lazy, for a faster start

        credentials, addresses = (self.user(), self.caller.token), self.settings.brokers
        if self._web_events is not None:
            if self._web_events.credentials == credentials or self.is_closed:
                return
            self._web_events.close()
        linked = partial(self._on_subscriber_linked, addresses)
        self._web_events = WebEvents(
            addresses, credentials, self._role.reactor.callFromThread, self._handle_publication, linked
        )

    def _on_subscriber_linked(self, endpoints: tuple[str, ...], up: bool) -> None:
        (self._connected_subscribers.add if up else self._connected_subscribers.discard)(endpoints)
        self._on_link_changed(None, bool(self._connected_subscribers))
        self.activity.wake()

    def _on_publication(self, topic: bytes, body: bytes) -> None:
        try:
            publication = publications.read(topic, body)
        except Refusal:
            return  # a format that this version does not know
        self._handle_publication(publication)
        self._wake_ups.handle_publication(publication)

    def _on_gap(self) -> None:
        if self.on_gap is not None:
            self.on_gap()

    def _handle_publication(self, publication: publications.Publication) -> None:
        self.reader.handle_publication(publication)
        if ALL_TOPICS in self._topics:
            self.activity.handle_publication(publication)
        if self._on_presence is not None and isinstance(publication, publications.Presence):
            self._on_presence(publication.user)
        elif self.on_change_notice is not None and isinstance(publication, publications.ChangeNotice):
            self.on_change_notice(publication)
        elif self.on_heads is not None and isinstance(publication, publications.Heads):
            self.on_heads(publication)

    def _tick(self) -> None:
        assert self._pool is not None
        self._pool.tick()
        if self._web_events is not None:
            self._connect_web_events()
        elif self._subscribers:
            self._wake_ups.tick()
        self.caller.tick()
        self.reader.tick()
        if self._timer is not None and not self.caller and not self.reader.streams:
            self._timer.interval = IDLE_TICK_SECONDS

    def _dispatch_event(self, event: Event) -> None:
        if self.on_event is not None:
            self.on_event(event)

    def _on_link_changed(self, broker: int | None, up: bool) -> None:
        if self.on_link_change is not None:
            self.on_link_change(broker, up)

    def _send(self, broker: int, body: bytes) -> None:
        if self._timer is not None and self._timer.interval == IDLE_TICK_SECONDS:
            self._timer.interval = TICK_SECONDS
            self._timer.reset()
        assert self._pool is not None, "the connection is not open"
        self._pool.send(broker, body)


def _unreachable_message(link: BoardConnection) -> str:
    """Return the likely reason that no broker has answered, as a template with the placeholder ``brokers``."""
    if link.has_sent:  # a broker without servers takes some seconds to report that
        return N_(
            "The board at {brokers} accepts connections but does not answer. Check that most of its servers are running, "
            "and that --broker is right."
        )
    if link.has_wrong_key:
        return N_(
            "The --board-key for {brokers} is missing or wrong. Ask the board's administrator, who can "
            "print it with the 'keys' command."
        )
    return N_(
        "The board does not answer at {brokers}. Check that it is running (for other machines, with --open), and that "
        "this is its address (--broker). If the board is encrypted, add --board-key. For a board on the "
        "internet, use its https:// address."
    )
