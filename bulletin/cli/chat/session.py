"""The chat session, which logs in, resumes the previous session, and executes input lines in order."""

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path
from secrets import token_hex
from typing import Final

from twisted.internet.defer import Deferred, succeed
from twisted.logger import Logger

from bulletin.cli.arguments import CHANNEL
from bulletin.cli.chat.contact_warning import ContactWarning
from bulletin.cli.chat.draft_warning import DraftWarning
from bulletin.cli.chat.first_channel import obvious_channel
from bulletin.cli.chat.groups import Groups
from bulletin.cli.chat.line_parser import (
    Completion,
    ParsedCommand,
    complete,
    name_at_cursor,
    parse_line,
    quote_name,
    split_pasted,
    with_emoji,
)
from bulletin.cli.chat.local_state import LocalState, QueuedRequest
from bulletin.cli.chat.outbox import Outbox
from bulletin.cli.chat.people import People
from bulletin.cli.chat.presence import Presence
from bulletin.cli.chat.renderer import Renderer, Row, Style
from bulletin.cli.chat.retrying_client import RetryingClient
from bulletin.cli.chat.servers import ServerTable
from bulletin.cli.chat.subscriptions import Subscriptions
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.login import LoginPrompt
from bulletin.cli.outage_notice import OutageMonitor
from bulletin.cli.output import load_page_url, shown_name
from bulletin.cli.plaintext import PlaintextGuard
from bulletin.client.config import TokenFile, account_key
from bulletin.client.connection import NoAnswer, Refused
from bulletin.core.errors import N_
from bulletin.core.input_checks.yes_no import YES_ANSWERS
from bulletin.core.operations.basics import ListChannels
from bulletin.core.operations.replies import LoggedIn
from bulletin.core.operations.table import ReadLevel
from bulletin.core.utf8 import normalize_line_breaks
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.private_files import state_folder

SAVE_STATE_INTERVAL_SECONDS: Final = 5.0
"""How often the read positions are saved to disk."""

SAVE_POSITIONS_INTERVAL_SECONDS: Final = 10.0
"""How often the read positions are sent to the board."""

LOAD_SETTINGS_INTERVAL_SECONDS: Final = 60.0
"""How often the user's settings are fetched, for missed group posts and for threads followed on other devices."""

PENDING_ROWS_MAX: Final = 3
"""The maximum number of unsent messages shown above the prompt."""

_log = Logger()


class Session:
    """One user's chat session: logs in, and executes the lines that the user enters.

    It implements the interfaces `CommandContext` and `PasswordPrompter`.

    :param client: provides the options, the connection and the timers.
    :param show: prints the output.
    :param outage_monitor: reports outages at a terminal, or None for a script.
    :param exact: whether a new name may differ from an existing one only in case.
    """

    def __init__(
        self, client: CommandRunner, show: Renderer, outage_monitor: OutageMonitor | None, *, exact: bool
    ) -> None:
        self.client = client
        self.show = show
        self.now = client.now
        self.board = client.board = RetryingClient(client.link, show, outage_monitor, exact=exact)
        self.board.secret = client.options.secret or token_hex()
        self.is_interactive = self.board.is_interactive
        self.guard = PlaintextGuard(client, show, self._ask_yes_or_no)
        self.login_prompt = LoginPrompt(self.board, self)
        folder = state_folder(client.options.environment)
        # The chat's stored files are named after the ports in use, which change when a board key is added.
        # The token's file is named after the addresses as the user gave them, so the login survives that.
        key = account_key(show.user, client.link.settings.brokers)
        self._state = LocalState(folder, key)
        self._token_file = TokenFile(folder, account_key(show.user, client.link.settings.addresses))
        if client.link.caller.token is None:
            client.link.caller.token = self._token_file.load()
        self.people = People(self.board)
        self.subscriptions = Subscriptions(self.board, self.people, self._state)
        self.outbox = Outbox(self.board, self.subscriptions, self.people, self._state, exact=exact)
        self._groups = Groups(self.board, self.people, self.subscriptions)
        self.servers = ServerTable(client, show)
        self._draft_warning = DraftWarning(self.board)
        self._contact_warning = ContactWarning(self.board)
        self.presence: Presence | None = None
        self.has_quit = False
        """Whether the user has quit."""
        self._input_queue: deque[str] = deque()
        self._draining: Deferred[None] = succeed(None)
        """Fires when all queued input has been executed."""
        self._has_chosen_channel = False
        """Whether the user has asked for a channel, even if that has failed."""
        self._join_failed = False
        """Whether the queued input was meant for a channel that could not be joined."""

    # Called by the terminal

    @property
    def prompt(self) -> str:
        name = self.outbox.channel
        channel = (
            ""
            if name is None
            else self.show.group_label(name) or f"@{shown_name(self.show.spaces.label(name))}"
        )
        return f"{escape_controls(self.board.user)}{channel}> "

    def pending_rows(self) -> list[Row]:
        """Return the rows that show the unsent messages, and any warning about the input line, above the prompt."""
        entries, mark = list(self.outbox.entries.values()), self.show.translate(N_("(waiting)"))
        shown = [f"{mark} {self.show.summary(entry.request)}" for entry in entries[:PENDING_ROWS_MAX]]
        if more := len(entries) - len(shown):
            shown.append(self.show.language.count("({number} more)", "({number} more)", more))
        warnings = self._contact_warning.rows() or self._draft_warning.rows()
        return [((Style.WAITING, text),) for text in shown] + warnings

    def on_input_changed(self, text: str) -> None:
        self._draft_warning.update(self.outbox.channel, text)
        self._contact_warning.update(self.outbox.channel, text)

    def completions(self, before: str) -> Iterator[Completion]:
        """Yield the completions for the text before the cursor, using the cached names."""
        return complete(before, self.board.names, self.show.language)

    def refresh_completions(self, before: str) -> Deferred[None]:
        """Refresh the name cache if the cursor is in a user or channel name."""
        if (name := name_at_cursor(before)) is None:
            return succeed(None)
        key, typed = name
        if key == CHANNEL.key:
            return self.board.start(self.board.load_own_channels())
        return self.board.start(self.board.load_matches(typed.removeprefix('"'), self.outbox.channel or ""))

    # Starting and ending

    async def start(self) -> None:
        """Log in, and resume the previous session. Input is accepted in the meantime.

        :raises Refused: the login fails.
        :raises NoAnswer: the board does not answer a script.
        """
        show, subscriptions = self.show, self.subscriptions
        self.outbox.adopt_unsent()
        if subscriptions.to_resume:
            self.outbox.set_channel(subscriptions.to_resume[-1])
        try:
            result = await self.board.retry(self.login_prompt.log_in)
        finally:
            self.end_secret()
        self.on_login(result)
        welcome = (
            N_("Welcome back, {user}.") if result.existing else N_("Welcome, {user}. You are registered.")
        )
        show.notice(welcome, user=self.board.user)
        if not result.existing and not show.is_authenticated and self.is_interactive:
            hint = N_("To keep others from using your name, set a password: {password}")
            show.notice(hint, password=show.command("password"))
        await self.board.retry(subscriptions.load_positions)
        await load_page_url(self.board, show)
        if self.is_interactive:
            self.client.link.on_change_notice = self.people.on_change_notice
            await self.people.load()
            await self.board.load_own_channels()
        await self.board.retry(partial(subscriptions.follow, None))
        for channel in tuple(subscriptions.to_resume):
            try:
                await self.board.retry(partial(subscriptions.follow, channel))
            except Refused as refused:
                show.error("{channel}: {why}", channel=channel, why=show.explain(refused))
                subscriptions.to_resume.remove(channel)
                if self.outbox.channel == channel:
                    self.outbox.set_channel(None)
        await self.board.retry(self.outbox.drop_stale)
        self.outbox.start()
        if self.is_interactive:
            await self._greet()

    async def _greet(self) -> None:
        """Start the timers, and show the unread counts and a hint on how to begin."""
        show, client = self.show, self.client
        self.presence = Presence(client)
        self._contact_warning.update(self.outbox.channel)
        client.every(SAVE_STATE_INTERVAL_SECONDS, self.save_state)
        client.every(
            SAVE_POSITIONS_INTERVAL_SECONDS, lambda: self.board.start(self.subscriptions.positions.save())
        )
        await self._groups.follow_unread(is_news=False)
        client.link.on_heads, client.link.on_gap = self._groups.on_heads, self._on_gap
        client.every(LOAD_SETTINGS_INTERVAL_SECONDS, lambda: self.board.start(self._groups.follow_unread()))
        news = [
            f"{show.spaces.label(name)} ({number})"
            for name, number in self.subscriptions.positions.last_counts().items()
            if name not in self.subscriptions.followed
        ]
        if news:
            show.notice(N_("New messages in: {channels}"), channels=", ".join(news))
        if self.outbox.channel is None:
            await self._offer_channels()

    def _on_gap(self) -> None:
        self.people.on_gap()
        self.board.start(self._groups.follow_unread())

    async def _offer_channels(self) -> None:
        """Join a channel if the choice is obvious, and otherwise list the channels."""
        show, channel = self.show, None
        if self.subscriptions.is_newcomer:  # anybody else has left their channels, or lost them
            with suppress(Refused, NoAnswer):  # the user can still choose one
                listed = await self.board.ask(ListChannels(ReadLevel.LINEARIZABLE, mine=True))
                channel = obvious_channel(listed, show.groups)
        show.notice(
            N_("Type {join} to choose a channel, or {help} for all commands."),
            join=show.usage("join"),
            help=show.command("help"),
        )
        if self._has_chosen_channel or self._input_queue:
            return  # what the user is typing may be meant for another channel
        if channel is None:
            self._queue_input([show.command("channels")])
        else:
            self._queue_input([f"{show.command('join')} {quote_name(channel)}"])

    def on_login(self, result: LoggedIn) -> None:
        """Adopt the logged-in user's name, and save a new token for the next session."""
        self.show.user = self.board.user  # the board's spelling
        self.show.is_authenticated = self.client.link.caller.token is not None
        if result.token:
            self._save_token(result.token)

    def forget_login(self) -> None:
        """Forget the token after a logout."""
        self.client.link.caller.token = None
        self.show.is_authenticated = False
        self._save_token("")

    def _save_token(self, token: str) -> None:
        try:
            self._token_file.save(token)
        except OSError as error:
            _log.warn("Cannot save the login for the next session: {why}", why=error)

    def history_file(self) -> Path | None:
        """Return the path of the input history, or None if it can't be created."""
        try:
            return self._state.history_file()
        except OSError as error:
            _log.warn("Cannot save the input history: {why}", why=error)
            return None

    def save_state(self) -> None:
        """Save the read positions and subscriptions for the next session."""
        try:
            self.subscriptions.save_state(self.outbox.channel)
        except OSError as error:
            _log.warn(
                "Cannot save which posts you have read, so the next session may show them again: {why}",
                why=error,
            )

    async def close(self, seconds: float) -> None:
        """End the session after executing queued input, flushing the outbox and saving the read positions.

        :param seconds: the timeout for each of these three steps.
        """
        if not self.board.is_unreachable:
            await self.board.wait_at_most(seconds, self._draining)
        await self.outbox.flush(seconds)
        for text in self._input_queue:
            self.show.report_unsent(text, N_("You quit before this line could be sent or run:"))
        self.subscriptions.mark_read()
        if not self.board.is_unreachable:
            await self.board.wait_at_most(seconds, self.board.start(self.subscriptions.positions.save()))

    # Input

    def submit(self, text: str) -> None:
        """Queue a typed line, or several pasted lines. Queued lines are executed one by one, in order."""
        self.subscriptions.mark_read()
        self._queue_input(split_pasted(normalize_line_breaks(text)))

    def _queue_input(self, lines: Iterable[str]) -> None:
        self._input_queue.extend(lines)
        if self._draining.called:
            self._draining = self.board.start(self._drain_input())

    async def _drain_input(self) -> None:
        try:
            while self._input_queue:
                await self.execute(self._input_queue.popleft())
        finally:
            self._join_failed = False

    async def execute(self, text: str) -> None:
        """Execute a line. In a script, also wait until its writes are acknowledged."""
        try:
            text.encode()
            parsed = parse_line(text, self.show.language)
            if self.is_interactive:  # a script's text is posted verbatim
                parsed = with_emoji(parsed)
        except UnicodeEncodeError:
            self.show.error(N_("That line is not valid UTF-8."))
        except UserError as error:
            self.show.echo(text)
            self.show.report_user_error(error)
        else:
            if isinstance(parsed, ParsedCommand):
                await self._run_command(parsed, text)
            elif parsed is not None:
                self.post(parsed)
        if self.is_interactive:
            self._contact_warning.update(self.outbox.channel)
        else:
            await self.outbox.drained

    def post(self, text: str, request: Callable[[str, str], QueuedRequest] | None = None) -> None:
        """Post a text, unless it was meant for a channel that could not be joined. See `Outbox.post`."""
        if self._join_failed and self.is_interactive:
            self.show.report_unsent(text, N_("Not posted, because you could not join the channel:"))
        else:
            self.outbox.post(text, request)

    async def _run_command(self, parsed: ParsedCommand, text: str) -> None:
        if parsed.command.echoed:
            self.show.echo(text)
        self._has_chosen_channel |= parsed.command.enters_channel
        succeeded = await self.board.run_and_report(parsed.command.run(self, **parsed.values))
        if parsed.command.enters_channel:
            self._join_failed = not succeeded
            if not succeeded and not self.is_interactive:
                self.outbox.set_channel(None)

    # The `PasswordPrompter` protocol

    async def ask_secret(self, template: str, *, is_optional: bool = False, **values: str) -> str:
        del is_optional  # a session accepts an empty answer to every question
        screen = self.show.screen
        return "" if screen is None else await screen.ask_secret(self.show.translate(template, **values))

    async def _ask_yes_or_no(self, question: str) -> bool:
        if (screen := self.show.screen) is None:
            return False
        answer = await screen.ask_secret(self.show.translate(question), is_hidden=False)
        return answer.strip().lower() in YES_ANSWERS

    def end_secret(self) -> None:
        """Return from the password prompt to normal input."""
        if self.show.screen is not None:
            self.show.screen.end_secret()

    def report_error(self, template: str, **values: object) -> None:
        self.show.error(template, **values)

    def report_refusal(self, refused: Refused) -> None:
        self.show.error(self.show.explain(refused))

    def report_progress(self, template: str, **values: object) -> None:
        self.show.notice(template, **values)
