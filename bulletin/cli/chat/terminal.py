"""The terminal of a chat session. Only this module and ``terminal_device`` use prompt_toolkit.

Posts are printed above the input line within one iteration of the event loop: the line is erased, the posts
are printed, and the line is redrawn. The terminal stays in raw mode throughout (`RawInput`). prompt_toolkit
would switch to cooked mode, and keys pressed at that moment would be echoed among the posts.
"""

import asyncio
import os
from collections.abc import AsyncGenerator, Callable, Iterable
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import attrs
from prompt_toolkit import PromptSession
from prompt_toolkit.application import in_terminal
from prompt_toolkit.buffer import Buffer
from prompt_toolkit.completion import CompleteEvent, Completer, Completion, ConditionalCompleter
from prompt_toolkit.document import Document
from prompt_toolkit.enums import DEFAULT_BUFFER
from prompt_toolkit.filters import Condition, has_focus
from prompt_toolkit.formatted_text import FormattedText
from prompt_toolkit.history import FileHistory, History, InMemoryHistory
from prompt_toolkit.input import Input
from prompt_toolkit.key_binding import KeyBindings, KeyPressEvent
from prompt_toolkit.keys import Keys
from prompt_toolkit.output import Output
from prompt_toolkit.renderer import print_formatted_text
from prompt_toolkit.styles import default_ui_style
from twisted.internet.defer import Deferred
from twisted.logger import Logger

from bulletin.cli.chat.pasting import LOOSE_ACCENT, MARK, repair
from bulletin.cli.chat.renderer import Row, Style
from bulletin.cli.chat.terminal_device import RawInput, open_output
from bulletin.core.errors import N_
from bulletin.i18n import Language

if TYPE_CHECKING:
    from bulletin.cli.chat.session import Session

COMPLETION_TIMEOUT_SECONDS: Final = 0.5
"""How long tab completion waits for the name cache to refresh."""

PROMPT_STYLE: Final = "bold"

_MARKED: Final = N_("Characters that could not be copied are marked with �. Compare them with the original.")
_LOOSE: Final = N_("Some accents were copied apart from their letters. Check the spelling.")

_log = Logger()


def open_terminal(language: Language, encoding: str) -> Terminal:
    """Create a `Terminal` on standard input and standard output."""
    stdin = os.fdopen(0, encoding=encoding, closefd=False)
    stdout = os.fdopen(1, "w", encoding=encoding, closefd=False)
    return Terminal(RawInput(stdin), open_output(stdout), language)


def _is_dropped_file(text: str) -> bool:
    """Return whether a pasted text is a file's path, which must stay exact."""
    path = text.strip(" \n'\"")
    return any(map(os.path.exists, (path, path.replace("\\", ""))))


class BestEffortHistory(FileHistory):
    """An input history in a file that logs write errors instead of raising them."""

    def store_string(self, string: str) -> None:
        try:
            super().store_string(string)
        except (OSError, UnicodeError) as error:
            _log.warn("Cannot save a line to the input history: {why}", why=error)


class SessionCompleter(Completer):
    """Completes commands and names.

    :param session: provides the completions.
    """

    def __init__(self, session: Session) -> None:
        self._session = session
        self._last_event: CompleteEvent | None = None

    def get_completions(self, document: Document, _event: CompleteEvent) -> Iterable[Completion]:
        return [Completion(*each) for each in self._session.completions(document.text_before_cursor)]

    async def get_completions_async(
        self, document: Document, complete_event: CompleteEvent
    ) -> AsyncGenerator[Completion]:
        # If the user keeps typing, prompt_toolkit repeats the call with the same event. That Tab was pressed
        # for the earlier text, so it is ignored.
        if complete_event is not self._last_event:
            self._last_event = complete_event
            refresh = self._session.refresh_completions(document.text_before_cursor)
            await asyncio.wait(
                [refresh.asFuture(asyncio.get_running_loop())], timeout=COMPLETION_TIMEOUT_SECONDS
            )
            for each in self.get_completions(document, complete_event):
                yield each


@attrs.frozen
class _SecretPrompt:
    """A pending prompt for hidden input.

    :param line: the input that the prompt interrupted, which is restored afterwards.
    """

    question: str
    answered: Deferred[str]
    line: Document
    is_hidden: bool


class Terminal:
    """An input prompt with output printed above it."""

    def __init__(self, input_: Input, output: Output, language: Language) -> None:
        self._input = input_
        self._output = output
        self._language = language
        self._rows: list[Row] = []
        self._bell = False
        self._printing: asyncio.Task[None] | None = None
        self._running: asyncio.Future[Any] | None = None
        self._prompt: PromptSession[str] | None = None
        self._session: Session | None = None
        self._secret: _SecretPrompt | None = None
        self._interrupted = False

    @property
    def width(self) -> int:
        """The width of the terminal, in columns."""
        return self._output.get_size().columns

    def show(self, rows: Iterable[Row], *, bell: bool = False) -> None:
        """Print rows above the input line in the next iteration of the event loop.

        :param bell: whether to ring the terminal bell.
        """
        self._rows.extend(rows)
        self._bell |= bell
        if self._rows and self._printing is None:
            self._printing = asyncio.ensure_future(self._print())

    def redraw(self) -> None:
        """Redraw the prompt, or exit it if the session has ended."""
        if self._prompt is not None and self._session is not None:
            app = self._prompt.app
            if self._session.has_quit and app.is_running and not app.is_done:
                app.exit(result="")
            else:
                app.invalidate()

    def ask_secret(self, question: str, *, is_hidden: bool = True) -> Deferred[str]:
        """Replace the prompt with a password prompt until `end_secret` is called.

        :param is_hidden: False shows what is typed, for a question about the password.
        :returns: a Deferred for the answer, which is empty if the user cancels.
        """
        assert self._prompt is not None
        line = self._prompt.default_buffer.document
        if self._secret is None:
            self._prompt.default_buffer.reset()
        else:  # keys typed between two prompts belong to the new answer
            line = self._secret.line
        self._secret = _SecretPrompt(question, Deferred(), line, is_hidden)
        self.redraw()
        return self._secret.answered

    def end_secret(self) -> None:
        """Leave the password prompt, and restore the input that it interrupted."""
        if self._prompt is not None and self._secret is not None:
            self._prompt.default_buffer.reset(self._secret.line)
            self._secret = None
            self.redraw()

    def prefill(self, line: str) -> None:
        """Put text into the input line for editing, unless the user has started typing."""
        if self._prompt is not None and not self._prompt.default_buffer.text:
            self._prompt.default_buffer.insert_text(line)

    async def _print(self) -> None:
        try:
            while self._rows:
                async with in_terminal():
                    rows, self._rows = self._rows, []
                    text = FormattedText([fragment for row in rows for fragment in (*row, ("", "\n"))])
                    print_formatted_text(self._output, text, default_ui_style())
                    if self._bell:
                        self._output.bell()
                        self._bell = False
                    self._output.flush()
        finally:
            self._printing = None

    async def ask(self, question: str, validate: Callable[[str], str | None]) -> str | None:
        """Prompt until the answer is valid, and return it. Return None if the user quits.

        :param validate: returns an error message for an invalid answer, or None.
        """
        prompt: PromptSession[str] = PromptSession(
            FormattedText([(PROMPT_STYLE, question)]),
            interrupt_exception=EOFError,  # a KeyboardInterrupt would end asyncio's loop
            input=self._input,
            output=self._output,
        )
        while True:
            try:
                answer = str(await self._run(prompt.prompt_async(handle_sigint=False))).strip()
            except EOFError, asyncio.CancelledError:
                return None
            error = validate(answer)
            if error is None:
                return answer
            self.show([((Style.NOTICE, error),)])

    async def read_lines(self, session: Session, history: Path | None) -> None:
        """Pass input to the session until it ends, the user quits, or `stop` is called.

        :param history: the file for the input history, or None to keep it in memory.
        """
        self._session = session
        input_history: History = InMemoryHistory() if history is None else BestEffortHistory(str(history))
        is_secret = Condition(lambda: self._secret is not None)
        self._prompt = PromptSession(
            self._prompt_text,
            multiline=True,
            prompt_continuation=lambda width, _line, _wrapped: " " * width,
            history=input_history,
            completer=ConditionalCompleter(SessionCompleter(session), ~is_secret),
            complete_while_typing=False,
            erase_when_done=True,
            is_password=Condition(lambda: self._secret is not None and self._secret.is_hidden),
            key_bindings=self._key_bindings(),
            input=self._input,
            output=self._output,
        )
        buffer = self._prompt.default_buffer
        buffer.accept_handler = self._accept
        buffer.on_text_changed += self._on_text_changed
        try:
            await self._run(self._prompt.prompt_async(handle_sigint=False, set_exception_handler=False))
        except EOFError, asyncio.CancelledError:
            return
        finally:
            self._prompt = self._secret = None

    async def stop(self) -> None:
        """Cancel the running prompt, finish printing, and restore the terminal."""
        if self._running is not None:
            self._running.cancel()
            await asyncio.wait([self._running])
        if self._printing is not None:
            await self._printing

    async def _run(self, coroutine: Any) -> Any:
        self._running = asyncio.ensure_future(coroutine)
        try:
            return await self._running
        finally:
            self._running = None

    def _prompt_text(self) -> FormattedText:
        assert self._session is not None
        if self._secret is not None:
            return FormattedText([(PROMPT_STYLE, f"{self._secret.question} ")])
        pending = [fragment for row in self._session.pending_rows() for fragment in (*row, ("", "\n"))]
        return FormattedText([*pending, (PROMPT_STYLE, self._session.prompt)])

    def _accept(self, buffer: Buffer) -> bool:
        assert self._session is not None
        self._session.submit(buffer.text)
        return False

    def _on_text_changed(self, buffer: Buffer) -> None:
        self._interrupted = False
        if self._session is not None and self._secret is None:
            self._session.on_input_changed(buffer.text)

    # Keys

    def _key_bindings(self) -> KeyBindings:
        keys = KeyBindings()
        for sequence, handler in (
            (("enter",), self._enter),
            (("escape", "enter"), lambda event: event.current_buffer.newline(copy_margin=False)),
            (("c-c",), self._interrupt),
            (("c-d",), self._delete_or_quit),
            (("c-z",), self._suspend),
            ((Keys.BracketedPaste,), self._paste),
        ):
            keys.add(*sequence, filter=has_focus(DEFAULT_BUFFER))(handler)
        return keys

    def _paste(self, event: KeyPressEvent) -> None:
        buffer = event.current_buffer
        text = event.data.replace("\r\n", "\n").replace("\r", "\n")
        if self._secret is None and not _is_dropped_file(text):
            text = repair(text, buffer.document.text_before_cursor)
            for notice, applies in (_MARKED, MARK in text), (_LOOSE, LOOSE_ACCENT.search(text)):
                if applies:
                    self.show([((Style.NOTICE, self._language.translate(notice)),)])
        buffer.insert_text(text)

    def _enter(self, event: KeyPressEvent) -> None:
        buffer = event.current_buffer
        if self._secret is not None:
            self._answer(buffer, buffer.text)
        elif buffer.complete_state is not None and buffer.complete_state.current_completion is not None:
            buffer.complete_state = None  # accept the completion without submitting the line
        else:
            buffer.validate_and_handle()

    def _answer(self, buffer: Buffer, answer: str) -> None:
        assert self._secret is not None
        if not self._secret.answered.called:
            buffer.reset()
            self._secret.answered.callback(answer)

    def _interrupt(self, event: KeyPressEvent) -> None:
        """Handle Ctrl-C: cancel a password prompt, or clear the line, or quit if it is pressed twice."""
        buffer = event.current_buffer
        if self._secret is not None:
            self._answer(buffer, "")
            return
        had_text, is_repeat = bool(buffer.text), self._interrupted
        buffer.reset()
        if is_repeat and not had_text:
            event.app.exit(exception=EOFError())
            return
        self._interrupted = True
        if not had_text:
            self.show([((Style.NOTICE, self._language.translate(N_("Press Ctrl-C again to quit."))),)])

    def _delete_or_quit(self, event: KeyPressEvent) -> None:
        if event.current_buffer.text:
            event.current_buffer.delete()
        elif self._secret is not None:
            self._answer(event.current_buffer, "")
        else:
            event.app.exit(exception=EOFError())

    def _suspend(self, event: KeyPressEvent) -> None:
        if isinstance(self._input, RawInput):
            event.app.create_background_task(self._input.suspend())
