"""The board as a session needs it: with the names that are known, and patience while it can't be reached."""

from collections.abc import Awaitable, Callable, Coroutine
from contextlib import suppress
from typing import Any, Final, TypeVar

from twisted.internet.defer import CancelledError, Deferred, DeferredList
from twisted.logger import Logger

from bulletin.cli.chat.renderer import Voice
from bulletin.cli.outage_notice import Connection, passes
from bulletin.cli.output import failed
from bulletin.client.api import Board
from bulletin.client.connection import Link, NoAnswer, Refused, without_effect
from bulletin.client.suggestions import Names
from bulletin.core.client.caller import Unreachable
from bulletin.core.client.naming import tidy
from bulletin.core.errors import Code
from bulletin.language import N_, Complaint

T = TypeVar("T")

PAUSE: Final = 1.0
"""Seconds until the board is asked again for what a session can't do without."""

_log = Logger()


class SessionBoard(Board):
    """See above.

    :param link: to the board.
    :param show: speaks to the user.
    :param connection: tells a person about it.  None: the lines come from a script, which ends with the first one that gets no answer.
    :param exact: whether a new name may differ from an existing one in capitals only.
    """

    def __init__(self, link: Link, show: Voice, connection: Connection | None, *, exact: bool) -> None:
        super().__init__(link, show.user, careful=not exact)
        self.show = show
        self.connection = connection
        self.person = connection is not None
        """Whether a person types."""
        self.names = show.known
        self.unanswered = False
        """Whether a script's line got no answer."""

    def learn(self, refused: Refused) -> bool:
        """Correct only the user's own name: a correction lasts as long as the session, and a new user may take the name that was typed."""
        return refused.name == self._user and super().learn(refused)

    @property
    def away(self) -> bool:
        """Whether the board can't be reached at the moment."""
        return self.connection is not None and self.connection.fails()

    def heard_of(self, outcome: object) -> None:
        """Note whether the board can be reached, by the outcome of a request."""
        if self.connection is not None:
            self.connection.heard(outcome)

    async def insist(self, act: Callable[[], Awaitable[T]]) -> T:
        """Call a function that asks the board.  At a terminal, it is called again until the board can answer."""
        told = False
        while True:
            try:
                result = await act()
            except NoAnswer:
                if not self.person:
                    raise
                self.heard_of(Unreachable())
            except Refused as refused:
                refusal = refused.refusal
                if not (self.person and passes(refusal)):
                    self.heard_of(None)
                    raise
                if refusal.code is not Code.DISK_FULL:
                    self.heard_of(refusal)
                elif not told:  # reading works, so the connection isn't lost
                    told = True
                    why = self.show.reason(Refused(without_effect(refusal), ""))
                    self.show.notice(N_("{why} What you write waits until there is room."), why=why)
            else:
                self.heard_of(None)
                return result
            await self.link.pause(PAUSE)

    async def succeeds(self, act: Awaitable[object]) -> bool:
        """Wait for a command, and return whether it succeeded.  If not, the user is told why."""
        try:
            await act
        except Refused as refused:
            self.show.error(self.show.reason(refused))
        except NoAnswer:
            self.say_silence()
        except Complaint as complaint:
            self.show.complain(complaint)
        else:
            return True
        return False

    def say_silence(self) -> None:
        """Say that the board didn't answer.  A script ends then."""
        self.unanswered = not self.person
        self.show.error(N_("The board did not answer within {seconds:g} s."), seconds=self.link.reach.timeout)

    # Names and posts

    async def refresh(self) -> None:
        """Learn the names that are new."""
        channels, users = self.names.channels, self.names.users
        channels.listing(await self.channels(after=channels.listed))
        users.listing(await self.users(after=users.listed))

    async def try_refresh(self) -> None:
        """The same, where the known names will do."""
        with suppress(Refused, NoAnswer):
            await self.refresh()

    async def find(self, typed: str, known: Names) -> str:
        """The existing name that is meant; without one, the typed name.

        Somebody may have taken exactly the typed name a moment ago, so a similar one is not enough.
        """
        if typed not in known and not self.away:
            await self.try_refresh()
        return known.spelled(typed) or tidy(typed)

    async def find_user(self, typed: str) -> str:
        """The user who is meant.

        :raises Complaint: the board has no such user.
        """
        users = self.names.users
        name = await self.find(typed, users)
        if name in users:
            return name
        near = users.near(name)
        if near is None:
            raise Complaint(N_("There is no user {user}."), user=name)
        raise Complaint(N_("There is no user {user}. Do you mean {near}?"), user=name, near=near)

    # Coroutines

    def start(self, coroutine: Coroutine[Any, Any, None]) -> "Deferred[None]":
        """Run a coroutine in the background."""
        return Deferred.fromCoroutine(coroutine).addErrback(self._broken)

    async def within(self, seconds: float, ended: "Deferred[None]") -> bool:
        """Wait for something, but not longer than this; gives whether it has ended."""
        pause = self.start(self.link.pause(seconds))
        _, first = await DeferredList([ended, pause], fireOnOneCallback=True)
        return bool(first == 0)

    def _broken(self, failure: Any) -> None:
        if failure.check(CancelledError) is None:
            _log.failure("A part of the session failed", failure)
            self.show.error(failed(self.show.language))
