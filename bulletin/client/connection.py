"""A role's connections to the board: sockets and a timer around a `Caller` and a `Reader`."""

import os
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, Final, TypeVar

import attrs
from twisted.internet.defer import Deferred, DeferredList
from twisted.internet.task import LoopingCall, deferLater

from bulletin.core.client.caller import TICK_SECONDS, Caller, Finished, Unreachable
from bulletin.core.client.reader import Event, Reader
from bulletin.core.client.streams import Stream
from bulletin.core.errors import ENGLISH, Code, Refusal
from bulletin.core.wire import publications
from bulletin.core.wire.publications import (
    CHANGES_TOPIC,
    HEADS_TOPIC,
    PRESENCE_TOPIC,
    topic_of,
)
from bulletin.core.wire.replies import Result
from bulletin.core.wire.requests import Query, Write, explained
from bulletin.language import N_
from bulletin.transport.bounds import Full
from bulletin.transport.curve import encrypted

if TYPE_CHECKING:
    from bulletin.runtime.service import Role
    from bulletin.transport.sockets import Dealer, Subscriber

SESSION_BYTES: Final = 8

BACKLOG: Final = 256
"""Requests that wait for a connection to one broker; what is above is sent again when its turn comes."""

IDLE_SECONDS: Final = 1.0
"""Seconds between two looks at the requests while there are none."""

NO_BOARD: Final = N_("The board does not answer. Check that it is running, and --broker.")

AnyResult = TypeVar("AnyResult", bound=Result)


class Refused(Exception):
    """The board refused a request; ``str`` says why, in English.

    :param refusal: the catalogue's.
    :param sentence: the board's own.
    :param name: that the refusal is about, if it is known.
    """

    def __init__(self, refusal: Refusal, sentence: str, name: str | None = None) -> None:
        unknown = refusal.code is Code.UNSPECIFIED and sentence
        super().__init__(sentence if unknown else refusal.sentence(ENGLISH))
        self.refusal = refusal
        self.sentence = sentence
        self.name = name


class NoAnswer(Exception):
    """Nobody answered in time.

    :param write: whether the request may have changed something.
    """

    def __init__(self, *, write: bool) -> None:
        super().__init__("The board did not answer in time.")
        self.write = write


def without_effect(refusal: Refusal) -> Refusal:
    """The refusal of a request that changes nothing, whatever became of it."""
    return attrs.evolve(refusal, definite=True)


@attrs.frozen
class Reach:
    """The endpoints of a board, and how long a client waits for it.

    :param brokers: endpoints of the brokers' clients' sides.
    :param proxies: endpoints of the proxies' subscribers' sides.
    :param timeout: seconds until a request must have been answered.
    :param token: what the user got for the password, or None.
    """

    brokers: tuple[str, ...]
    proxies: tuple[str, ...]
    timeout: float
    token: str | None = None


def reach_of(options: Mapping[str, Any], timeout: float) -> Reach:
    """The board that a client's options name: with its key, at the encrypted ports."""
    brokers, proxies = options["broker"], options["proxy"]
    if options["board-key"] is not None:
        brokers, proxies = tuple(map(encrypted, brokers)), tuple(map(encrypted, proxies))
    return Reach(brokers, proxies, timeout, options.get("token"))


class Link:
    """A role's connections to the board.

    :param role: whose sockets, timers and clocks these are; its ``open`` calls :meth:`open`.
    :param reach: the board.
    :param random_bytes: in place of the system's randomness, in tests.
    """

    def __init__(
        self, role: "Role", reach: Reach, *, random_bytes: Callable[[int], bytes] = os.urandom
    ) -> None:
        self.reach = reach
        session = random_bytes(SESSION_BYTES).hex()
        self.caller = Caller(session, len(reach.brokers), reach.timeout, role.now, self._send)
        self.caller.token = reach.token
        self.call, self.clock = self.caller.call, self.caller.clock
        self.reader = Reader(self.caller, role.now, self._tell)
        self.exists = self.reader.exists
        self.heard: Callable[[Event], object] | None = None
        """Gets what happens in the streams; see :class:`~bulletin.core.client.reader.Reader`."""
        self.linked: Callable[[int | None, bool], object] | None = None
        """Gets a broker's number, or None for the proxies, and whether it is connected, when that changes."""
        self.wait: Callable[[Deferred[Any]], Awaitable[Any]] = lambda deferred: deferred
        """Makes a Deferred something that the user's coroutines can wait for."""
        self._role = role
        self._seen: Callable[[str], object] | None = None
        self._dealers: list[Dealer] = []
        self._subscriber: Subscriber | None = None
        self._timer: LoopingCall | None = None

    @property
    def closed(self) -> bool:
        """Whether `close` was called."""
        return self.caller.closed

    def open(
        self,
        *,
        heard: Callable[[Event], object] | None = None,
        linked: Callable[[int | None, bool], object] | None = None,
    ) -> None:
        """Connect to the brokers.

        :param heard: see :attr:`heard`; ``linked`` likewise.
        """
        self.heard, self.linked = heard, linked
        role = self._role
        for number, endpoint in enumerate(self.reach.brokers):
            dealer = role.sockets.Dealer(
                role.transport,
                connect=(endpoint,),
                received=partial(self.caller.receive, number),
                max_backlog=BACKLOG,
                linked=partial(self._linked, number),
            )
            self._dealers.append(role.watch(f"broker {number}", dealer))
        self._timer = role.every(IDLE_SECONDS, self._tick)

    def close(self) -> None:
        """Forget all requests.  The role closes the sockets."""
        self.caller.close()

    @property
    def wrong_key(self) -> bool:
        """Whether a broker has another key than this client, or only one of both has a key."""
        return any(dealer.locked_out for dealer in self._dealers)

    @property
    def has_sent(self) -> bool:
        """Whether any broker was there to take a request."""
        return any(dealer.counters.sent for dealer in self._dealers)

    async def ask(
        self,
        request: Write | Query,
        expected: type[AnyResult],
        *,
        id: str | None = None,  # noqa: A002 - the wire's own word
        token: str | None = None,
    ) -> AnyResult:
        """Make a request, and wait for its result.

        :param expected: the type of the result.
        :param id: see :meth:`~bulletin.core.client.caller.Caller.call`; ``token``, too.
        :raises Refused: the board refused it.
        :raises NoAnswer: no answer came in time.
        """
        answered: Deferred[Finished] = Deferred()
        self.call(request, answered.callback, id=id, token=token)
        finished = await self.wait(answered)
        outcome = finished.outcome
        write = isinstance(request, Write)
        if isinstance(outcome, Unreachable):
            raise NoAnswer(write=write)
        if isinstance(outcome, Refusal):
            outcome = explained(outcome, request)
            raise Refused(outcome if write else without_effect(outcome), finished.sentence)
        assert isinstance(outcome, expected), "the caller has seen to it"
        return outcome

    async def notify(self, requests: Sequence[Write], seconds: float, *, token: str | None = None) -> None:
        """Make requests whose outcomes don't matter, and wait until they are answered, but at most so many seconds."""
        if self.closed:
            return
        answers: list[Deferred[Finished]] = [Deferred() for _ in requests]
        for request, answer in zip(requests, answers, strict=True):
            self.call(request, answer.callback, token=token)
        timeout: Deferred[None] = deferLater(self._role.reactor, seconds)
        try:
            await self.wait(
                DeferredList([DeferredList(answers), timeout], fireOnOneCallback=True, consumeErrors=True)
            )
        finally:
            timeout.cancel()

    async def pause(self, seconds: float) -> None:
        await self.wait(deferLater(self._role.reactor, seconds))

    def follow(self, stream: Stream, *, since: int | None = None, last: int = 0) -> None:
        """Subscribe to a stream, then read its history: every post comes out once and in order.

        :param since: begin after this ``seq``.
        :param last: without that: begin with so many of the newest posts.
        """
        role = self._role
        if self._subscriber is None:
            subscriber = role.sockets.Subscriber(
                role.transport,
                connect=self.reach.proxies,
                received=self._published,
                linked=partial(self._linked, None),
            )
            self._subscriber = role.watch("publications", subscriber)
            self._subscriber.subscribe(HEADS_TOPIC)
            self._subscriber.subscribe(CHANGES_TOPIC)
        self._subscriber.subscribe(topic_of(stream.name))
        self.reader.follow(stream, since=since, last=last)

    def leave(self, stream: Stream) -> None:
        assert self._subscriber is not None
        self._subscriber.unsubscribe(topic_of(stream.name))
        self.reader.leave(stream)

    def hear_presence(self, seen: Callable[[str], object]) -> None:
        """Have a function called with the name of each user who is there; a stream must be followed already."""
        assert self._subscriber is not None
        self._seen = seen
        self._subscriber.subscribe(PRESENCE_TOPIC)

    def _published(self, topic: bytes, body: bytes) -> None:
        if topic != PRESENCE_TOPIC:
            self.reader.publication(topic, body)
            return
        with suppress(Refusal):  # as the reader does with what it can't read
            publication = publications.read(topic, body)
            if self._seen is not None and isinstance(publication, publications.Presence):
                self._seen(publication.user)

    def _tick(self) -> None:
        self.caller.tick()
        self.reader.tick()
        if self._timer is not None and not self.caller and not self.reader.streams:
            self._timer.interval = IDLE_SECONDS

    def _tell(self, event: Event) -> None:
        if self.heard is not None:
            self.heard(event)

    def _linked(self, broker: int | None, up: bool) -> None:
        if self.linked is not None:
            self.linked(broker, up)

    def _send(self, broker: int, body: bytes) -> None:
        if self._timer is not None and self._timer.interval == IDLE_SECONDS:
            self._timer.interval = TICK_SECONDS
            self._timer.reset()
        try:
            self._dealers[broker].send(body)
        except Full:
            # Counted there, and sent again in its turn.
            self._role.quiet.info("broker full", "A broker takes nothing at the moment.")
