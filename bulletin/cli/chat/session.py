"""A session: its user, the channel that is written in, and the lines that are carried out."""

from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path
from secrets import token_hex
from typing import Final

from twisted.internet.defer import Deferred, succeed
from twisted.logger import Logger

from bulletin.cli.chat.line_parser import (
    Completion,
    Order,
    begun_name,
    complete,
    separate,
    understand,
)
from bulletin.cli.chat.local_state import State, directory, key
from bulletin.cli.chat.outbox import Outbox
from bulletin.cli.chat.reading import Presence, Reading
from bulletin.cli.chat.renderer import Row, Style, Voice
from bulletin.cli.chat.retrying_client import SessionBoard
from bulletin.cli.foreground import Client
from bulletin.cli.login import Entering
from bulletin.cli.outage_notice import Connection
from bulletin.client.connection import NoAnswer, Refused
from bulletin.core.wire.replies import LoggedIn
from bulletin.core.wire.texts import with_line_feeds
from bulletin.language import N_, Complaint
from bulletin.runtime.escape import harmless

REMEMBER: Final = 5.0
SAVE: Final = 10.0
"""Seconds between two times that a file, and the board, are told how far the user has read."""

WAITING_SHOWN: Final = 3
"""Unsent lines above the prompt."""

_log = Logger()


class Session:
    """See above.  It is also a `Host` for the commands of shells, and asks for passwords (`Asks`).

    :param client: the process.
    :param show: speaks to the user.
    :param connection: see `SessionBoard`, also for ``exact``.
    """

    def __init__(self, client: Client, show: Voice, connection: Connection | None, *, exact: bool) -> None:
        self.client = client
        self.show = show
        self.now = client.now
        self.board = client.board = SessionBoard(client.link, show, connection, exact=exact)
        self.board.secret = client.options.secret or token_hex()
        self.person = self.board.person
        self.entering = Entering(self.board, self)
        files = directory(client.options.environment)
        self._state = State(files, key(show.user, client.link.reach.brokers))
        if client.link.caller.token is None:
            client.link.caller.token = self._state.token()
        self.reading = Reading(self.board, self._state)
        self.outbox = Outbox(self.board, self.reading, self._state, exact=exact)
        self.presence: Presence | None = None
        self.over = False
        """Whether the user has quit."""
        self._typed: deque[str] = deque()
        self._working: Deferred[None] = succeed(None)
        """Fires when the typed lines are carried out."""
        self._astray = False
        """Whether the lines that are typed already were meant for a channel that could not be entered."""

    # What the screen shows, and asks for

    @property
    def prompt(self) -> str:
        channel = "" if self.outbox.channel is None else f"@{harmless(self.outbox.channel)}"
        return f"{harmless(self.board.user)}{channel}> "

    def waiting(self) -> list[Row]:
        """The unsent lines, above the prompt."""
        lines, mark = list(self.outbox.lines.values()), self.show.words(N_("(waiting)"))
        shown = [f"{mark} {self.show.summary(line.request)}" for line in lines[:WAITING_SHOWN]]
        if more := len(lines) - len(shown):
            shown.append(self.show.language.count("({number} more)", "({number} more)", more))
        return [((Style.WAITING, text),) for text in shown]

    def completions(self, before: str) -> Iterator[Completion]:
        """What the word before the cursor could become, by the names that are known."""
        return complete(before, self.board.names, self.show.language)

    def look_up(self, before: str) -> "Deferred[None]":
        """Learn the new names, if one is being typed."""
        return succeed(None) if begun_name(before) is None else self.board.start(self.board.try_refresh())

    # Beginning and ending

    async def begin(self) -> None:
        """Log in, and go on where the last session stopped.  Lines can be typed meanwhile.

        :raises Refused: the user can't be logged in.
        :raises NoAnswer: a script gets no answer.
        """
        show, reading = self.show, self.reading
        self.outbox.take_over()
        if reading.earlier:
            self.outbox.enter(reading.earlier[-1])
        try:
            result = await self.board.insist(self.entering.log_in)
        finally:
            self.reveal()
        self.entered(result)
        welcome = (
            N_("Welcome back, {user}.") if result.existing else N_("Welcome, {user}. You are registered.")
        )
        show.notice(welcome, user=self.board.user)
        if not result.existing and not show.proven and self.person:
            offer = N_("To keep others from using your name, give it a password: {password}")
            show.notice(offer, password=show.command("password"))
        await self.board.insist(reading.learn)
        await self.board.insist(partial(reading.follow, None))
        for channel in tuple(reading.earlier):
            try:
                await self.board.insist(partial(reading.follow, channel))
            except Refused as refused:
                show.error("{channel}: {why}", channel=channel, why=show.reason(refused))
                reading.earlier.remove(channel)
                if self.outbox.channel == channel:
                    self.outbox.enter(None)
        await self.board.insist(self.outbox.give_back)
        self.outbox.open()
        if self.person:
            await self._greet()

    async def _greet(self) -> None:
        """Tell a person what is new, and what to do."""
        show, client = self.show, self.client
        self.presence = Presence(client)
        client.every(REMEMBER, self.remember)
        client.every(SAVE, lambda: self.board.start(self.reading.save()))
        with suppress(Refused, NoAnswer):
            await self.board.refresh()
            unread = (await self.reading.unread()).items()
            news = [f"{name} ({number})" for name, number in unread if name not in self.reading.followed]
            if news:
                show.notice(N_("New messages in: {channels}"), channels=", ".join(news))
        if self.outbox.channel is None:
            hint = N_("Type {join} to enter a channel, {channels} to list them, {help} for all commands.")
            join, help_ = show.usage("join"), show.command("help")
            show.notice(hint, join=join, channels=show.command("channels"), help=help_)

    def entered(self, result: LoggedIn) -> None:
        """Keep the token that a password gives for the next session."""
        self.show.user = self.board.user  # as the board spells it
        self.show.proven = self.client.link.caller.token is not None
        if result.token:
            self._keep_token(result.token)

    def left(self) -> None:
        """The user has logged out here."""
        self.client.link.caller.token = None
        self.show.proven = False
        self._keep_token("")

    def _keep_token(self, token: str) -> None:
        try:
            self._state.keep_token(token)
        except OSError as why:
            _log.warn("Cannot keep the login for the next session: {why}", why=why)

    def history(self) -> Path | None:
        """The file for what is typed, if there can be one."""
        try:
            return self._state.history()
        except OSError as why:
            _log.warn("Cannot keep what is typed for the next session: {why}", why=why)
            return None

    def remember(self) -> None:
        """Write down what the next session needs."""
        try:
            self.reading.remember(self.outbox.channel)
        except OSError as why:
            _log.warn("Cannot save how far was read: {why}", why=why)

    async def leave(self, seconds: float) -> None:
        """The user goes: give what was typed and read a moment to arrive."""
        if not self.board.away:
            await self.board.within(seconds, self._working)
        await self.outbox.settle(seconds)
        for text in self._typed:
            self.show.not_sent(text, N_("You left before this line was carried out:"))
        self.reading.seen()
        if not self.board.away:
            await self.board.within(seconds, self.board.start(self.reading.save()))

    # Lines

    def typed(self, text: str) -> None:
        """A person typed a line, or pasted several: they are carried out in order."""
        self.reading.seen()
        self._typed.extend(separate(with_line_feeds(text)))
        if self._working.called:
            self._working = self.board.start(self._work())

    async def _work(self) -> None:
        try:
            while self._typed:
                await self.carry_out(self._typed.popleft())
        finally:
            self._astray = False

    async def carry_out(self, text: str) -> None:
        """Carry out a line; a script's line to its end."""
        try:
            text.encode()
            order = understand(text, self.show.language)
        except UnicodeEncodeError:
            self.show.error(N_("That line is not valid UTF-8."))
        except Complaint as complaint:
            self.show.echo(text)
            self.show.complain(complaint)
        else:
            if isinstance(order, Order):
                await self._obey(order, text)
            elif order is not None:
                self.say(order)
        if not self.person:
            await self.outbox.sending

    def say(self, text: str) -> None:
        """Post a text, unless it was meant for a channel that could not be entered."""
        if self._astray and self.person:
            self.show.not_sent(text, N_("Not posted, because you could not enter the channel:"))
        else:
            self.outbox.say(text)

    async def _obey(self, order: Order, text: str) -> None:
        if order.command.echoed:
            self.show.echo(text)
        done = await self.board.succeeds(order.command.run(self, **order.values))
        if order.command.enters:
            self._astray = not done
            if not done and not self.person:
                self.outbox.enter(None)

    # Passwords; see `Asks`

    async def secret(self, sentence: str, **values: str) -> str:
        screen = self.show.screen
        return "" if screen is None else await screen.secret(self.show.words(sentence, **values))

    def reveal(self) -> None:
        """Show again what is typed."""
        if self.show.screen is not None:
            self.show.screen.reveal()

    def wrong(self, sentence: str, **values: object) -> None:
        self.show.error(sentence, **values)

    def refused(self, refused: Refused) -> None:
        self.show.error(self.show.reason(refused))

    def done(self, sentence: str, **values: object) -> None:
        self.show.notice(sentence, **values)
