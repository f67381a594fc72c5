"""The chat session's client, which caches names and retries while the board is unreachable."""

from collections.abc import Awaitable, Callable, Coroutine
from contextlib import suppress
from typing import Any, Final, TypeVar

from twisted.internet.defer import CancelledError, Deferred, DeferredList
from twisted.logger import Logger

from bulletin.cli.chat.renderer import Renderer
from bulletin.cli.outage_notice import OutageMonitor, is_transient
from bulletin.cli.output import crash_message
from bulletin.client.api import Board
from bulletin.client.connection import BoardConnection, NoAnswer, Refused, as_definite
from bulletin.client.suggestions import KnownNames
from bulletin.core.client.caller import Unreachable
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_, Code
from bulletin.i18n import UserError

T = TypeVar("T")

RETRY_DELAY_SECONDS: Final = 1.0
"""The pause before a failed request to the board is retried, if the chat session needs its result."""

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
        super().__init__(link, renderer.user, careful=not exact)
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

    async def retry(self, request: Callable[[], Awaitable[T]]) -> T:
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
                elif not reported_disk_full:  # reads still work, so this is not an outage
                    reported_disk_full = True
                    reason = self.renderer.explain(Refused(as_definite(refusal), ""))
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

    async def refresh_names(self) -> None:
        """Add the channels and users created since the last refresh to the name cache."""
        channels, users = self.names.channels, self.names.users
        channels.add_page(await self.channels(after=channels.cursor))
        users.add_page(await self.users(after=users.cursor))

    async def try_refresh_names(self) -> None:
        """Refresh the name cache, ignoring failures."""
        with suppress(Refused, NoAnswer):
            await self.refresh_names()

    async def resolve_name(self, typed: str, known: KnownNames) -> str:
        """Return the existing name that the typed one refers to, or the typed name if there is none.

        The cache is refreshed unless it has an exact match, because that name may have just been registered.
        """
        if typed not in known and not self.is_unreachable:
            await self.try_refresh_names()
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
        near = users.closest(name)
        if near is None:
            raise UserError(N_("There is no user {user}."), user=name)
        raise UserError(N_("There is no user {user}. Did you mean {near}?"), user=name, near=near)

    # Coroutines

    def start(self, coroutine: Coroutine[Any, Any, Any]) -> "Deferred[None]":
        """Run a coroutine in the background, and report unexpected failures."""
        return Deferred.fromCoroutine(coroutine).addErrback(self._on_failure)

    async def wait_at_most(self, seconds: float, deferred: "Deferred[None]") -> bool:
        """Wait at most ``seconds`` for a Deferred, and return whether it fired in time."""
        timer = self.start(self.link.sleep(seconds))
        _, first = await DeferredList([deferred, timer], fireOnOneCallback=True)
        return bool(first == 0)

    def _on_failure(self, failure: Any) -> None:
        if failure.check(CancelledError) is None:
            _log.failure("Unexpected error in the chat session", failure)
            self.renderer.error(crash_message(self.renderer.language))
