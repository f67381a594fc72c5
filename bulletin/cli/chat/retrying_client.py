"""The chat session's client, which caches names and retries while the board is unreachable."""

from collections.abc import Awaitable, Callable, Coroutine, Iterable, Set as AbstractSet
from contextlib import suppress
from typing import Any, Final

from twisted.internet.defer import CancelledError, Deferred, DeferredList
from twisted.logger import Logger

from bulletin.cli.chat.renderer import Renderer
from bulletin.cli.outage_notice import OutageMonitor, is_transient
from bulletin.cli.output import crash_message
from bulletin.client.api import Board
from bulletin.client.connection import BoardConnection, NoAnswer, Refused, as_definite
from bulletin.client.space_names import fetch_space_names
from bulletin.client.suggestions import KnownNames
from bulletin.core.board.text import validation
from bulletin.core.client.caller import Unreachable
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.operations.basics import ListChannels
from bulletin.core.operations.directory import FindPeople, PeopleFound
from bulletin.core.operations.people_replies import People
from bulletin.core.operations.replies import PublishedPage, Reply
from bulletin.core.operations.table import Query, ReadLevel, Write
from bulletin.core.operations.threads import ThreadList
from bulletin.i18n import UserError

RETRY_DELAY_SECONDS: Final = 1.0
"""The pause before a failed request to the board is retried, if the chat session needs its result."""

LOOKUP_WAIT_SECONDS: Final = 0.5
"""How long a post waits for its author's display name."""

MATCHES_MAX: Final = 100

_log = Logger()


class RetryingClient(Board):
    """A `Board` that caches names, retries during outages and reports failures to the user.

    :param link: the connection to the board.
    :param renderer: prints errors and notices.
    :param outage_monitor: reports outages at a terminal. It is None for a script, which ends at the first
        line that gets no answer.
    :param exact: whether a new name may differ from an existing one only in case.
    """

    def __init__(
        self, link: BoardConnection, renderer: Renderer, outage_monitor: OutageMonitor | None, *, exact: bool
    ) -> None:
        super().__init__(link, renderer.user, careful=not exact, paths=False)
        self.renderer = renderer
        self.outage_monitor = outage_monitor
        self.is_interactive = outage_monitor is not None
        """Whether the input comes from a terminal rather than a script."""
        self.names = renderer.known_names
        self.has_timed_out = False
        """Whether a script's request got no answer, which ends the script."""

    def learn(self, refused: Refused) -> bool:
        """Remember the spelling of a name that a refusal suggests, but only for the user's own name.

        A remembered spelling replaces the typed one for the whole session. For another user's name that could
        become wrong, because somebody may later register the name exactly as it was typed.
        """
        return refused.name == self._user and super().learn(refused)

    @property
    def is_unreachable(self) -> bool:
        """Whether the board is currently unreachable."""
        return self.outage_monitor is not None and self.outage_monitor.is_down()

    def record_outcome(self, outcome: object) -> None:
        """Pass a request's outcome to the monitor that tells the user about outages, if there is one."""
        if self.outage_monitor is not None:
            self.outage_monitor.record_outcome(outcome)

    async def retry[T](self, request: Callable[[], Awaitable[T]]) -> T:
        """Make a request. At a terminal, repeat it until it succeeds or is refused permanently."""
        reported_disk_full = False
        while True:
            try:
                result = await request()
            except NoAnswer:
                if not self.is_interactive:
                    raise
                self.record_outcome(Unreachable())
            except Refused as refused:
                refusal = refused.refusal
                if not (self.is_interactive and is_transient(refusal)):
                    self.record_outcome(None)
                    raise
                if refusal.code is not Code.DISK_FULL:
                    self.record_outcome(refusal)
                elif not reported_disk_full:  # the board is reachable, and the refusal says what is full
                    reported_disk_full = True
                    reason = self.renderer.explain(Refused(as_definite(refusal)))
                    self.renderer.notice(
                        N_("{why} Your messages will be sent once there is space."), why=reason
                    )
            else:
                self.record_outcome(None)
                return result
            await self.link.sleep(RETRY_DELAY_SECONDS)

    async def run_and_report(self, command: Awaitable[object]) -> bool:
        """Await a command, report its failure to the user, and return whether it succeeded."""
        try:
            await command
        except Refused as refused:
            near = await self.near(refused) if refused.refusal.field == "membros" else None
            self.renderer.error("{why}", why=self.renderer.explain(refused, near))
        except NoAnswer:
            self.report_timeout()
        except UserError as error:
            self.renderer.report_user_error(error)
        else:
            return True
        return False

    def report_timeout(self) -> None:
        """Report that the board did not answer, and make a script end."""
        self.has_timed_out = not self.is_interactive
        self.renderer.error(
            N_("The board did not answer within {seconds:g} s."), seconds=self.link.settings.timeout
        )

    # Names

    async def ask[R: Reply](
        self,
        request: Write[R] | Query[R],
        expected: type[R] | None = None,
        *,
        id: str | None = None,  # noqa: A002 - the wire's own word
    ) -> R:
        """Send a request. Cache the people in its result, and the authors of the posts in it."""
        result = await super().ask(request, expected, id=id)
        if isinstance(result, PeopleFound | People):
            for person in result.people:
                self.names.set_display_name(person.name, person.display_name, is_removed=person.is_removed)
        elif isinstance(result, PublishedPage | ThreadList):
            await self.load_display_names(post.user for post in result.posts)
        return result

    async def load_display_names(self, users: Iterable[str]) -> None:
        """Look up the users who are about to be shown for the first time. A slow board is not waited for."""
        missing = set(users) - self.names.looked_up
        if not missing or not self.is_interactive or self.is_unreachable:
            return
        self.names.looked_up |= missing
        # Not `wait_at_most`, which would swallow the cancellation of a subscription.
        done: Deferred[None] = Deferred()

        def finish(_result: None) -> None:
            if not done.called:
                done.callback(None)

        for step in (self._look_up(missing), self.link.sleep(LOOKUP_WAIT_SECONDS)):
            self.start(step).addCallback(finish)
        await done

    async def _look_up(self, users: AbstractSet[str]) -> None:
        try:
            await self.people_named(*sorted(users))
        except Refused, NoAnswer:
            self.names.looked_up -= users  # their next post retries

    async def refresh_channels(self) -> None:
        """Add the channels that the user may read to the name cache, and learn their spaces."""
        spaces = self.renderer.spaces = await fetch_space_names(self)
        self.names.channels.update(dict.fromkeys(spaces.readable))

    async def look_up_channel(self, typed: str) -> None:
        """Cache the channel that a typed name refers to, or else the readable ones, for a suggestion."""
        known = self.names.channels
        for name in dict.fromkeys(map(normalize_name, (typed, typed.lstrip("#@")))):
            with suppress(Refusal):  # no channel has an invalid name
                query = ListChannels(ReadLevel.LINEARIZABLE, which=validation.name(name, "qual"))
                known.update(dict.fromkeys((await self.ask(query)).names))
        if known.resolve(typed) is None:
            await self.load_own_channels()

    async def load_own_channels(self) -> None:
        """Like `refresh_channels`, but ignore failures."""
        with suppress(Refused, NoAnswer):
            await self.refresh_channels()

    async def search_users(self, **selector: Any) -> PeopleFound:
        """Add those whom a `FindPeople` selects to the name cache."""
        return await self.ask(FindPeople(ReadLevel.LINEARIZABLE, self.user, **selector))

    async def load_matches(self, typed: str, channel: str = "") -> None:
        """Cache the users who complete a typed name, with the board's ranking. Failures are ignored."""
        if self.is_unreachable:
            return
        with suppress(Refused, NoAnswer):
            found = await self.search_users(matching=typed, channel=channel, limit=MATCHES_MAX)
            self.names.ranked = typed, [person.name for person in found.people]

    async def resolve_name(self, typed: str, known: KnownNames) -> str:
        """Return the existing name that the typed one refers to, or the typed name if there is none.

        The board is asked unless the cache has an exact match, because the cache is incomplete.
        """
        if typed not in known and not self.is_unreachable:
            with suppress(Refused, NoAnswer):
                if known is not self.names.users:
                    await self.look_up_channel(typed)
                else:
                    await self.search_users(called=typed)
        name = known.resolve(typed)
        if name is None and known is self.names.users:
            name = self.names.user_shown_as(typed)
        return name or normalize_name(typed)

    async def resolve_user(self, typed: str) -> str:
        """Return the name of the user that the typed name refers to.

        :raises UserError: there is no such user.
        """
        users = self.names.users
        name = await self.resolve_name(typed, users)
        if name in users:
            return name
        if (await self.search_users(names=(name,))).people:
            return name  # the first lookup failed, which says nothing about the name
        near = await self._closest_user(name)
        if near is None:
            raise UserError(N_("There is no user {user}."), user=name)
        raise UserError(N_("There is no user {user}. Did you mean {near}?"), user=name, near=near)

    # Coroutines

    def start(self, coroutine: Coroutine[Any, Any, Any]) -> Deferred[None]:
        """Run a coroutine in the background, and report unexpected failures."""
        return Deferred.fromCoroutine(coroutine).addErrback(self._on_failure)

    async def wait_at_most(self, seconds: float, deferred: Deferred[None]) -> bool:
        """Wait at most ``seconds`` for a Deferred, and return whether it fired in time."""
        timer = self.start(self.link.sleep(seconds))
        _, first = await DeferredList([deferred, timer], fireOnOneCallback=True)
        return bool(first == 0)

    def _on_failure(self, failure: Any) -> None:
        if failure.check(CancelledError) is None:
            _log.failure("Unexpected error in the chat session", failure)
            self.renderer.error(crash_message(self.renderer.language))
