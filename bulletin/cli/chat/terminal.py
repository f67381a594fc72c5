"""A session's terminal, by prompt_toolkit, which no other module knows.

Posts are printed above the line that is being typed, all in one turn of the loop: the line is erased, the posts are printed, and the line is
drawn again.  Meanwhile the terminal stays raw (`RawInput`).  In line mode, as prompt_toolkit does it, what is typed in that moment would be
echoed among the posts.
"""

import asyncio
import contextlib
import os
import signal
from collections.abc import AsyncGenerator, Callable, Iterable
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, TextIO

import attrs
from prompt_toolkit import PromptSession
from prompt_toolkit.application import in_terminal, run_in_terminal
from prompt_toolkit.buffer import Buffer
from prompt_toolkit.completion import CompleteEvent, Completer, Completion, ConditionalCompleter
from prompt_toolkit.document import Document
from prompt_toolkit.enums import DEFAULT_BUFFER
from prompt_toolkit.filters import Condition, has_focus
from prompt_toolkit.formatted_text import FormattedText
from prompt_toolkit.history import FileHistory, History, InMemoryHistory
from prompt_toolkit.input import Input
from prompt_toolkit.input.vt100 import Vt100Input
from prompt_toolkit.key_binding import KeyBindings, KeyPressEvent
from prompt_toolkit.output import ColorDepth, Output
from prompt_toolkit.output.vt100 import Vt100_Output
from prompt_toolkit.renderer import print_formatted_text
from prompt_toolkit.styles import default_ui_style
from twisted.internet.defer import Deferred
from twisted.logger import Logger

from bulletin.cli.chat.renderer import Row, Style
from bulletin.language import N_, Language

if TYPE_CHECKING:
    from bulletin.cli.chat.session import Session

MOMENT: Final = 0.5
"""Seconds that Tab waits for new names."""

PROMPT: Final = "bold"

_log = Logger()


def make_screen(language: Language, encoding: str) -> "Screen":
    """The process's terminal."""
    typed = os.fdopen(0, encoding=encoding, closefd=False)
    seen = os.fdopen(1, "w", encoding=encoding, closefd=False)
    output = Vt100_Output.from_pty(seen, os.environ.get("TERM"), ColorDepth.from_env())
    output.enable_cpr = False  # the terminal's answer would come among what is typed
    return Screen(RawInput(typed), output, language)


class RawInput(Vt100Input):
    """A terminal that stays raw while something is printed."""

    def __init__(self, stdin: TextIO) -> None:
        super().__init__(stdin)
        self._suspended = False

    def cooked_mode(self) -> "contextlib.AbstractContextManager[None]":
        return super().cooked_mode() if self._suspended else contextlib.nullcontext()

    async def suspend(self) -> None:
        """Stop this process, as Ctrl-Z does, and leave the terminal to the shell."""
        self._suspended = True
        try:
            await run_in_terminal(lambda: os.kill(0, signal.SIGTSTP))
        finally:
            self._suspended = False


class KeptHistory(FileHistory):
    """What was typed, in a file.  If it can't be written, the session goes on."""

    def store_string(self, string: str) -> None:
        try:
            super().store_string(string)
        except (OSError, UnicodeError) as why:
            _log.warn("Cannot keep a line for the next session: {why}", why=why)


class SessionCompleter(Completer):
    """Completes commands and names.

    :param session: knows them.
    """

    def __init__(self, session: "Session") -> None:
        self._session = session
        self._asked: CompleteEvent | None = None

    def get_completions(self, document: Document, _event: CompleteEvent) -> Iterable[Completion]:
        return [Completion(*each) for each in self._session.completions(document.text_before_cursor)]

    async def get_completions_async(
        self, document: Document, complete_event: CompleteEvent
    ) -> AsyncGenerator[Completion, None]:
        # If the line is typed on meanwhile, prompt_toolkit asks again for the same Tab, which was not meant for the line as it is now.
        if complete_event is not self._asked:
            self._asked = complete_event
            looking = self._session.look_up(document.text_before_cursor)
            await asyncio.wait([looking.asFuture(asyncio.get_running_loop())], timeout=MOMENT)
            for each in self.get_completions(document, complete_event):
                yield each


@attrs.frozen
class _Secret:
    """A question whose answer is not shown.

    :param line: what was being typed before.
    """

    question: str
    answered: "Deferred[str]"
    line: Document


class Screen:
    """A terminal."""

    def __init__(self, input_: Input, output: Output, language: Language) -> None:
        self._input = input_
        self._output = output
        self._language = language
        self._rows: list[Row] = []
        self._calls = False
        self._printing: asyncio.Task[None] | None = None
        self._running: asyncio.Future[Any] | None = None
        self._prompt: PromptSession[str] | None = None
        self._session: Session | None = None
        self._secret: _Secret | None = None
        self._interrupted = False

    @property
    def width(self) -> int:
        """Characters of a line."""
        return self._output.get_size().columns

    def show(self, rows: Iterable[Row], *, calls: bool = False) -> None:
        """Print lines above the one that is being typed, as soon as this turn has ended.

        :param calls: ring the bell.
        """
        self._rows.extend(rows)
        self._calls |= calls
        if self._rows and self._printing is None:
            self._printing = asyncio.ensure_future(self._print())

    def changed(self) -> None:
        """Draw the prompt again, or end if the session is over."""
        if self._prompt is not None and self._session is not None:
            app = self._prompt.app
            if self._session.over and app.is_running and not app.is_done:
                app.exit(result="")
            else:
                app.invalidate()

    def secret(self, question: str) -> "Deferred[str]":
        """Ask for a password in place of the prompt, until `reveal` is called; empty: the user would rather not."""
        assert self._prompt is not None
        line = self._prompt.default_buffer.document
        if self._secret is None:
            self._prompt.default_buffer.reset()
        else:  # what was typed meanwhile belongs to the answer
            line = self._secret.line
        self._secret = _Secret(question, Deferred(), line)
        self.changed()
        return self._secret.answered

    def reveal(self) -> None:
        """Go on with the line that was being typed before."""
        if self._prompt is not None and self._secret is not None:
            self._prompt.default_buffer.reset(self._secret.line)
            self._secret = None
            self.changed()

    def offer(self, line: str) -> None:
        """Put a line behind the prompt, unless another one has been begun."""
        if self._prompt is not None and not self._prompt.default_buffer.text:
            self._prompt.default_buffer.insert_text(line)

    async def _print(self) -> None:
        try:
            while self._rows:
                async with in_terminal():
                    rows, self._rows = self._rows, []
                    text = FormattedText([piece for row in rows for piece in (*row, ("", "\n"))])
                    print_formatted_text(self._output, text, default_ui_style())
                    if self._calls:
                        self._output.bell()
                        self._calls = False
                    self._output.flush()
        finally:
            self._printing = None

    async def ask(self, question: str, wrong: Callable[[str], str | None]) -> str | None:
        """Ask for something until it is right; None if the user would rather end.

        :param wrong: says what is wrong with an answer, or None.
        """
        asking: PromptSession[str] = PromptSession(
            FormattedText([(PROMPT, question)]),
            interrupt_exception=EOFError,  # a KeyboardInterrupt would end asyncio's loop
            input=self._input,
            output=self._output,
        )
        while True:
            try:
                answer = str(await self._run(asking.prompt_async(handle_sigint=False))).strip()
            except (EOFError, asyncio.CancelledError):
                return None
            complaint = wrong(answer)
            if complaint is None:
                return answer
            self.show([((Style.NOTICE, complaint),)])

    async def talk(self, session: "Session", history: Path | None) -> None:
        """Take lines until the session is over, the user ends it, or `stop` is called.

        :param history: where what was typed is kept; None: nowhere.
        """
        self._session = session
        kept: History = InMemoryHistory() if history is None else KeptHistory(str(history))
        is_secret = Condition(lambda: self._secret is not None)
        self._prompt = PromptSession(
            self._message,
            multiline=True,
            prompt_continuation=lambda width, _line, _wrapped: " " * width,
            history=kept,
            completer=ConditionalCompleter(SessionCompleter(session), ~is_secret),
            complete_while_typing=False,
            erase_when_done=True,
            is_password=is_secret,
            key_bindings=self._keys(),
            input=self._input,
            output=self._output,
        )
        buffer = self._prompt.default_buffer
        buffer.accept_handler = self._accept
        buffer.on_text_changed += self._edited
        try:
            await self._run(self._prompt.prompt_async(handle_sigint=False, set_exception_handler=False))
        except (EOFError, asyncio.CancelledError):
            return
        finally:
            self._prompt = self._secret = None

    async def stop(self) -> None:
        """End what runs, and give the terminal back as it was."""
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

    def _message(self) -> FormattedText:
        assert self._session is not None
        if self._secret is not None:
            return FormattedText([(PROMPT, f"{self._secret.question} ")])
        waiting = [piece for row in self._session.waiting() for piece in (*row, ("", "\n"))]
        return FormattedText([*waiting, (PROMPT, self._session.prompt)])

    def _accept(self, buffer: Buffer) -> bool:
        assert self._session is not None
        self._session.typed(buffer.text)
        return False

    def _edited(self, _buffer: Buffer) -> None:
        self._interrupted = False

    # Keys

    def _keys(self) -> KeyBindings:
        keys = KeyBindings()
        for bound, handler in (
            (("enter",), self._enter),
            (("escape", "enter"), lambda event: event.current_buffer.newline(copy_margin=False)),
            (("c-c",), self._interrupt),
            (("c-d",), self._delete_or_end),
            (("c-z",), self._suspend),
        ):
            keys.add(*bound, filter=has_focus(DEFAULT_BUFFER))(handler)
        return keys

    def _enter(self, event: KeyPressEvent) -> None:
        buffer = event.current_buffer
        if self._secret is not None:
            self._answer(buffer, buffer.text)
        elif buffer.complete_state is not None and buffer.complete_state.current_completion is not None:
            buffer.complete_state = None  # what was chosen stays in the line
        else:
            buffer.validate_and_handle()

    def _answer(self, buffer: Buffer, answer: str) -> None:
        assert self._secret is not None
        if not self._secret.answered.called:
            buffer.reset()
            self._secret.answered.callback(answer)

    def _interrupt(self, event: KeyPressEvent) -> None:
        """Clear the line; twice, end.  A question is not answered."""
        buffer = event.current_buffer
        if self._secret is not None:
            self._answer(buffer, "")
            return
        had, again = bool(buffer.text), self._interrupted
        buffer.reset()
        if again and not had:
            event.app.exit(exception=EOFError())
            return
        self._interrupted = True
        if not had:
            self.show([((Style.NOTICE, self._language.say(N_("Press Ctrl-C again to quit."))),)])

    def _delete_or_end(self, event: KeyPressEvent) -> None:
        if event.current_buffer.text:
            event.current_buffer.delete()
        elif self._secret is not None:
            self._answer(event.current_buffer, "")
        else:
            event.app.exit(exception=EOFError())

    def _suspend(self, event: KeyPressEvent) -> None:
        if isinstance(self._input, RawInput):
            event.app.create_background_task(self._input.suspend())
