"""What a session shows: posts, results and messages, on a terminal or on a script's outputs."""

import re
import zlib
from collections.abc import Callable, Iterable
from enum import StrEnum
from typing import Final, Protocol

import wcwidth
from twisted.internet.defer import Deferred

from bulletin.cli.chat.line_parser import by_name, quoted, usage, word_of
from bulletin.cli.chat.local_state import Waiting
from bulletin.cli.output import CONTINUED, Show, moment, paragraphs, refusal_words
from bulletin.client.connection import Refused
from bulletin.client.suggestions import Directory
from bulletin.core.board.outcome import StreamKind
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code
from bulletin.core.limits import USERS_MAX
from bulletin.core.wire.publications import Published
from bulletin.core.wire.requests import CreateChannel, Publish
from bulletin.language import N_, Complaint
from bulletin.runtime.escape import harmless
from bulletin.runtime.options import Mistake, whole

LINES_MAX: Final = 20
CHARACTERS_MAX: Final = 1500
"""Of one text on a terminal; the rest is shown on request."""

SUMMARY_CELLS: Final = 60

INDENT: Final = " " * len(CONTINUED)
"""Before the parts of a line that is too long for the terminal."""

_NO_CALLS: Final = re.compile(
    r"```.+?```|(?<![^\W_])(?<!`)`[^`\s](?:[^`\n]*[^`\s])?`(?!`)|^(?: {2}|\t)(?![ \t]*(?:-|\d+\.) )[^\n]+"
    r"|\b(?:https?://|www\.)[^\s<>\"]+",
    re.DOTALL | re.IGNORECASE | re.MULTILINE,
)
"""Code and links.  An ``@name`` in them is no mention.  The page has the same rule: see ``markup.js``."""


class Style(StrEnum):
    """How a piece of text looks, in prompt_toolkit's words."""

    TEXT = ""
    CHANNEL = "ansicyan bold"
    PRIVATE = "ansimagenta bold"
    DETAIL = "ansibrightblack"
    OWN = "ansigreen bold"
    NOTICE = "ansiyellow"
    ERROR = "ansired bold"
    WAITING = "ansibrightblack italic"


AUTHORS: Final = (
    *("ansiblue bold", "ansiyellow bold", "ansibrightblue bold"),
    *("ansibrightcyan bold", "ansibrightmagenta bold", "ansibrightred bold"),
)
"""The styles of other people's names."""

Row = tuple[tuple[str, str], ...]
"""A line of the output: pieces of text, each behind its style."""


class Screen(Protocol):
    """A terminal: see :mod:`bulletin.cli.chat.terminal`."""

    @property
    def width(self) -> int: ...
    def show(self, rows: Iterable[Row], *, calls: bool = False) -> None: ...
    def changed(self) -> None: ...
    def secret(self, question: str) -> "Deferred[str]": ...
    def reveal(self) -> None: ...
    def offer(self, line: str) -> None: ...


def plain(row: Row) -> str:
    """A line without its styles."""
    return "".join(text for _, text in row)


def shortened(text: str) -> str:
    """A text in one row, with an ellipsis if it's longer."""
    text = " ".join(paragraphs(text))
    if wcwidth.wcswidth(text) <= SUMMARY_CELLS:
        return text
    return wcwidth.clip(text, 0, SUMMARY_CELLS - 1) + "…"


class Voice(Show):
    """Speaks to the user of a session.

    :param show: the outputs and the language.
    :param user: the user's name.
    :param now: this process's clocks.
    :param screen: the terminal; None: a script reads the output.
    """

    def __init__(self, show: Show, user: str, now: Callable[[], Instant], screen: Screen | None) -> None:
        super().__init__(show.console, show.language, zone=show.zone)
        self.now = now
        self.screen = screen
        self.user = user
        self.known = Directory()
        """The names that are known."""
        self.clocks = screen is None
        """Whether posts are shown with their Lamport clocks."""
        self.errors = 0
        self.proven = False
        """Whether the user has logged in with a password."""
        self.ignored: set[str] = set()
        """Users whose messages are hidden."""
        self.mine: Published | None = None
        """The user's latest message, of those that were shown."""

        self._revised: Published | None = None

    @property
    def width(self) -> int:
        """Characters of a line."""
        return 80 if self.screen is None else self.screen.width

    def command(self, name: str) -> str:
        """How a command is typed, without its arguments.

        :param name: its English one, here and below.
        """
        return word_of(by_name()[name], self.language)

    def usage(self, name: str) -> str:
        """How a command is typed."""
        return usage(by_name()[name], self.language)

    def line(self, text: str) -> None:
        self._print(self._rows(text, Style.NOTICE))

    def notice(self, sentence: str, **values: object) -> None:
        self._print(self._rows(self.words(sentence, **values), Style.NOTICE), aside=True)

    def error(self, sentence: str, **values: object) -> None:
        """Say that something failed."""
        self.errors += 1
        self._print(self._rows(self.words(sentence, **values), Style.ERROR), aside=True)

    def redraw(self) -> None:
        """Draw the prompt again, and what waits above it."""
        if self.screen is not None:
            self.screen.changed()

    def echo(self, text: str) -> None:
        """Show a command that was typed: its line doesn't stay on the terminal."""
        if self.screen is not None:
            self._print([((Style.DETAIL, harmless(text)),)])

    def complain(self, complaint: Complaint) -> None:
        """Say what is wrong with a line."""
        if isinstance(complaint, Mistake):
            self.error("{why}", why=whole(self.language.tell(complaint)))
        else:
            self.error(complaint.sentence, **complaint.values)

    def not_sent(self, text: str, sentence: str, **values: object) -> None:
        """Say why a text was not sent, and show it, so that it can be copied."""
        self.error(sentence, **values)
        lines, whole = self._cut(text)
        if text:
            shown = [*lines, *([] if whole else "…")]
            self._print([((Style.ERROR, CONTINUED + line),) for line in shown], aside=True)

    def reason(self, refused: Refused, near: str | None = None) -> str:
        """Why the board refused something, and what to do.

        :param near: the name that was probably meant, or None.
        """
        refusal = refused.refusal
        unknown = refusal.code is Code.NOT_AUTHORIZED or (refusal.code is Code.FORBIDDEN and not self.proven)
        if self.screen is None or not unknown:
            return refusal_words(refusal, refused.sentence, self.language, near=near)
        advice = (
            N_(
                "Your password was changed, or another device ended this login. To log in again, type {password}"
            )
            if self.proven
            else N_(
                "Only a name with a password can do this. To log in with yours, or to choose one, type {password}"
            )
        )
        return self.words(advice, password=self.command("password"))

    # Posts

    def post(
        self,
        post: Published,
        *,
        stream: bool = False,
        revised: bool = False,
        whole: bool = False,
        new: bool = False,
    ) -> None:
        """Show a post with its channel, number, time and author, unless the author is ignored.

        :param whole: also a long text.
        :param new: it was written just now: ring the bell if it calls the user.
        """
        del stream  # it's always shown
        if post.user in self.ignored or (revised and post == self._revised):
            return
        if revised:  # the author of a change hears of it twice
            self._revised = post
        if post.user == self.user and (self.mine is None or self.mine.clock <= post.clock):
            self.mine = post
        channel, calls = post.kind is StreamKind.CHANNEL, self._calls(post)
        partner = post.stream if post.user == self.user else post.user
        where = (
            (Style.CHANNEL, harmless(post.stream)) if channel else (Style.PRIVATE, f"@{harmless(partner)}")
        )
        clock = f" L{post.clock}" if self.clocks else ""
        answers = f" ↩ #{post.reply}" if post.reply else ""
        author = AUTHORS[zlib.crc32(post.user.encode()) % len(AUTHORS)]
        head: Row = (
            where,
            (Style.DETAIL, f" #{post.seq} {self.time(post.received)}{clock} "),
            (Style.OWN if post.user == self.user else author, harmless(post.user)),
            (Style.TEXT, f"{answers}: "),
        )
        lines, uncut = self._cut(self.text(post), whole=whole)
        style = Style.PRIVATE if calls else Style.TEXT
        rows: list[Row] = []
        for line in lines:
            before: Row = ((Style.DETAIL, CONTINUED),) if rows else head
            first, *others = self._wrapped(line, wcwidth.wcswidth(plain(before)), INDENT)
            rows += [(*before, (style, first)), *(((style, other),) for other in others)]
        for emoji, users in post.reactions:
            rows.append(((Style.DETAIL, f"    {emoji} {harmless(', '.join(users))}"),))
        if not uncut:
            command = f"{self.command('history')} {quoted(post.stream)}" if channel else self.command("inbox")
            more = self.words(N_("(too long; for the whole text, type {command})"), command=command)
            rows.append(((Style.DETAIL, CONTINUED + more),))
        self._print(rows, calls=new and calls)

    def time(self, seconds: float) -> str:
        """A time of the board; on a terminal without the date if that's today."""
        time, now = moment(seconds, self.zone), moment(self.now().wall, self.zone)
        day = len("2026-01-01 ")
        return time[day:] if self.screen is not None and time[:day] == now[:day] else time

    def more(self, option: str, cursor: int) -> None:
        """Show nothing: a session's commands have no options."""

    def summary(self, request: Waiting) -> str:
        """An unsent line in one row."""
        if isinstance(request, CreateChannel):
            return f"{self.command('create')} {harmless(request.channel)}"
        where = request.channel if isinstance(request, Publish) else f"@{request.receiver}"
        return f"{harmless(where)}: {shortened(request.message)}"

    def columns(self, names: Iterable[str]) -> None:
        """Show names side by side."""
        shown = [harmless(name) for name in names]
        wide = max(map(wcwidth.wcswidth, shown), default=0) + 2
        across = max(1, self.width // wide)
        for begin in range(0, len(shown), across):
            line = "".join(wcwidth.ljust(name, wide) for name in shown[begin : begin + across])
            self._print([((Style.TEXT, line.rstrip()),)])

    def _print(self, rows: Iterable[Row], *, aside: bool = False, calls: bool = False) -> None:
        """Print lines.

        :param aside: they are no result: a script gets them on standard error.
        :param calls: ring the bell.
        """
        if self.screen is not None:
            self.screen.show(rows, calls=calls)
            return
        for row in rows:
            (self.console.complain if aside else self.console.line)(plain(row))

    def _calls(self, post: Published) -> bool:
        """Whether a post is meant for the user: a private message, or one with ``@`` and the name."""
        if post.user == self.user or post.kind is StreamKind.INBOX:
            return post.user != self.user
        text = _NO_CALLS.sub(" ", post.message or "")
        if f"@{self.user}".casefold() not in text.casefold():
            return False
        # "@ana maria" doesn't call ana if there is an ana maria.
        users = self.known.users.beginning(self.user, USERS_MAX)
        names = sorted({self.user, *users}, key=len, reverse=True)
        called = rf"(?<![^\W_])@({'|'.join(map(re.escape, names))})(?![^\W_])"
        return self.user.casefold() in map(str.casefold, re.findall(called, text, re.IGNORECASE))

    def _cut(self, text: str, *, whole: bool = False) -> tuple[list[str], bool]:
        """The lines of a text, as many as a terminal shows, and whether these are all."""
        if whole or self.screen is None:
            return paragraphs(text), True
        lines = paragraphs(text[:CHARACTERS_MAX])
        return lines[:LINES_MAX], len(text) <= CHARACTERS_MAX and len(lines) <= LINES_MAX

    def _rows(self, text: str, style: str) -> list[Row]:
        return [((style, part),) for line in text.split("\n") for part in self._wrapped(line)]

    def _wrapped(self, line: str, before: int = 0, indent: str = "") -> list[str]:
        """A line as several that fit the terminal.  A longer word, such as an address, stays whole, so that it can be copied.

        :param before: cells that are taken in the first one.
        :param indent: stands before the others.
        """
        if self.screen is None:
            return [line]
        first, *others = wcwidth.wrap(
            line,
            self.width,
            initial_indent=" " * before,
            subsequent_indent=indent,
            break_long_words=False,
            break_on_hyphens=False,
            line_break="ascii",
        ) or [" " * before]
        return [first[before:], *others]
