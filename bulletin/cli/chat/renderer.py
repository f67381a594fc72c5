"""Formats posts, results and notices for a terminal, or for a script's standard output and error."""

import zlib
from collections.abc import Callable, Container, Iterable
from enum import StrEnum
from typing import Any, Final, Protocol

import wcwidth
from twisted.internet.defer import Deferred

from bulletin.cli.chat.line_parser import commands_by_name, quote_name, slash_name, usage
from bulletin.cli.chat.local_state import QueuedRequest, text_of
from bulletin.cli.output import (
    CONTINUATION_PREFIX,
    DETAIL_INDENT,
    Printer,
    describe_refusal,
    escaped_lines,
    format_time,
    name_list,
    shown_name,
    with_culprit,
)
from bulletin.cli.profile import with_display_name
from bulletin.client.connection import Refused
from bulletin.client.suggestions import NameCache
from bulletin.core.board.attention import OUTSIDE, UNFOLLOWED, Viewer, is_reminder
from bulletin.core.board.model import StreamKind, post_key
from bulletin.core.board.settings import ANNOUNCEMENTS, NOTIFY_MENTIONS, PAUSE, QUIET_DAYS, QUIET_HOURS
from bulletin.core.clocks import Instant
from bulletin.core.errors import N_, Code
from bulletin.core.formatting.names import delimited
from bulletin.core.notifications.quiet_hours import covers_any
from bulletin.core.operations.basics import CreateChannel, Send
from bulletin.core.wire.publications import Published
from bulletin.i18n import UserError
from bulletin.runtime.errors import UsageError, as_sentence
from bulletin.runtime.escape import escape_controls

LINES_MAX: Final = 20
CHARACTERS_MAX: Final = 1500
"""At a terminal, a post is truncated to ``LINES_MAX`` lines and ``CHARACTERS_MAX`` characters.

The user can still ask for the full text.
"""

SUMMARY_WIDTH_MAX: Final = 60

GROUP_NAMES_MAX: Final = 4
"""How many members of a group conversation are named in the prompt and before its posts."""

INDENT: Final = " " * len(CONTINUATION_PREFIX)
"""The indent of wrapped lines."""


class Style(StrEnum):
    """A text style, in prompt_toolkit's syntax."""

    TEXT = ""
    CHANNEL = "ansicyan bold"
    PRIVATE = "ansimagenta bold"
    DETAIL = "ansibrightblack"
    BADGE = "ansigreen reverse bold"
    OWN = "ansigreen bold"
    NOTICE = "ansiyellow"
    ERROR = "ansired bold"
    WAITING = "ansibrightblack italic"


AUTHOR_STYLES: Final = (
    *("ansiblue bold", "ansiyellow bold", "ansibrightblue bold"),
    *("ansibrightcyan bold", "ansibrightmagenta bold", "ansibrightred bold"),
)
"""The styles for the names of other users."""

Row = tuple[tuple[str, str], ...]
"""A line of output, as pairs of style and text."""


class Screen(Protocol):
    """The terminal operations that the renderer needs. :mod:`bulletin.cli.chat.terminal` implements them."""

    @property
    def width(self) -> int: ...
    def show(self, rows: Iterable[Row], *, bell: bool = False) -> None: ...
    def redraw(self) -> None: ...
    def ask_secret(self, question: str, *, is_hidden: bool = True) -> Deferred[str]: ...
    def end_secret(self) -> None: ...
    def prefill(self, line: str) -> None: ...


def plain(row: Row) -> str:
    """Return the text of a row without its styles."""
    return "".join(text for _, text in row)


def one_line(text: str) -> str:
    """Return a text as a single line, truncated with an ellipsis if it is too long."""
    text = " ".join(escaped_lines(text))
    if wcwidth.wcswidth(text) <= SUMMARY_WIDTH_MAX:
        return text
    return wcwidth.clip(text, 0, SUMMARY_WIDTH_MAX - 1) + "…"


class Renderer(Printer):
    """Prints the output of a chat session.

    :param show: provides the console, the language and the time zone.
    :param user: the user's name.
    :param now: returns the current time.
    :param screen: the terminal, or None if a script reads the output.
    """

    def __init__(self, show: Printer, user: str, now: Callable[[], Instant], screen: Screen | None) -> None:
        super().__init__(show.console, show.language, zone=show.zone)
        self.now = now
        self.screen = screen
        self.user = user
        self.known_names = NameCache()
        """The cache of user and channel names."""
        self.shows_clocks = screen is None
        """Whether posts are shown with their Lamport clocks."""
        self.error_count = 0
        self.is_authenticated = False
        """Whether the user has logged in with a password."""
        self.ignored: set[str] = set()
        """Users whose messages are hidden."""
        self.last_own_post: Published | None = None
        """The user's most recent post among those that were shown."""
        self.notification_levels: dict[str, str] = {}
        """The user's notification level in each channel. In all others, mentions notify."""
        self.settings: dict[str, Any] = {}
        """The user's settings, for blocks and quiet hours."""
        self.groups: dict[str, list[str]] = {}
        """The members of the user's group conversations, by channel."""
        self.unfollowed: set[str] = set()
        """The `post_key` of each thread that the user has stopped following."""

        self._resolutions: dict[tuple[str, int], str] = {}
        self._last_revision: Published | None = None

    @property
    def width(self) -> int:
        """The width of the output, in columns."""
        return 80 if self.screen is None else self.screen.width

    def command(self, name: str) -> str:
        """Return the localized slash name of the command with this English name."""
        return slash_name(commands_by_name()[name], self.language)

    def usage(self, name: str) -> str:
        """Return the localized usage line of the command with this English name."""
        return usage(commands_by_name()[name], self.language)

    def line(self, text: str) -> None:
        self._print(self._rows(text, Style.NOTICE))

    def print_notice(self, text: str) -> None:
        self._print(self._rows(text, Style.NOTICE), is_notice=True)

    def error(self, template: str, **values: object) -> None:
        """Print an error, and count it for a script's exit status."""
        self.error_count += 1
        self._print(self._rows(self.translate(template, **values), Style.ERROR), is_notice=True)

    def redraw(self) -> None:
        """Redraw the prompt and the pending entries above it."""
        if self.screen is not None:
            self.screen.redraw()

    def echo(self, text: str) -> None:
        """Print a typed command, because the terminal erases the input line."""
        if self.screen is not None:
            self._print([((Style.DETAIL, escape_controls(text)),)])

    def report_user_error(self, error: UserError) -> None:
        """Print the message of a `UserError` as an error."""
        if isinstance(error, UsageError):
            self.error("{why}", why=as_sentence(self.language.translate_error(error)))
        else:
            self.error(error.template, **error.values)

    def report_unsent(self, text: str, template: str, **values: object) -> None:
        """Print why a text was not sent, followed by the text so that it can be copied."""
        self.error(template, **values)
        lines, is_complete = self._truncate(text)
        if text:
            shown = [*lines, *([] if is_complete else "…")]
            self._print([((Style.ERROR, CONTINUATION_PREFIX + line),) for line in shown], is_notice=True)

    def explain(self, refused: Refused, near: str | None = None) -> str:
        """Return why the board refused a request, and what to do about it.

        :param near: the name that was probably meant, or None.
        """
        refusal = refused.refusal
        needs_login = refusal.code is Code.NOT_AUTHORIZED or (
            refusal.code is Code.FORBIDDEN and not self.is_authenticated
        )
        if self.screen is None or not needs_login:
            return with_culprit(
                refused, describe_refusal(refusal, self.language, sentence=refused.sentence, near=near)
            )
        advice = (
            N_(
                "Your password was changed, or you were logged out from another device. To log in "
                "again, type {password}"
            )
            if self.is_authenticated
            else N_("You need a password to do this. To log in or to choose one, type {password}")
        )
        return self.translate(advice, password=self.command("password"))

    # Posts

    def suggest_post(self, post: Published) -> None:
        self.post(post)

    def post(
        self,
        post: Published,
        *,
        stream: bool = False,
        revised: bool = False,
        full: bool = False,
        new: bool = False,
    ) -> None:
        """Print a post with its channel, number, time and author, unless the author is ignored.

        :param full: whether to print a long text without truncating it.
        :param new: whether the post has just arrived, in which case it may ring the bell.
        """
        del stream  # a session always shows the stream
        if post.bulk_deleted or post.user in self.ignored or (revised and post == self._last_revision):
            return
        if revised:  # the user who changed a post is notified twice
            self._last_revision = post
        self._remember(post, new=new)
        viewer = self._viewer(post)
        is_ignored = viewer.ignores(post.user, post.stream)
        is_announcement = post.stream in self.settings.get(ANNOUNCEMENTS, ())
        if is_ignored and post.user != self.user and not (full or is_announcement):
            folded = self.translate(N_("post from a blocked person"))
            self._print(
                [
                    (
                        (
                            Style.DETAIL,
                            f"{self.group_label(post.stream) or shown_name(post.stream)} #{post.seq} ({folded})",
                        ),
                    )
                ]
            )
            return
        is_channel, is_for_user = post.kind is StreamKind.CHANNEL, self._names_user(post)
        partner = post.stream if post.user == self.user else post.user
        private = self.group_label(post.stream) if is_channel else f"@{shown_name(partner)}"
        where = (
            (Style.PRIVATE, private)
            if private
            else (Style.CHANNEL, shown_name(self.spaces.label(post.stream)))
        )
        clock = f" L{post.clock}" if self.shows_clocks else ""
        reply_mark = f" ↩ #{post.reply}" if post.reply else ""
        author_style = AUTHOR_STYLES[zlib.crc32(post.user.encode()) % len(AUTHOR_STYLES)]
        header: Row = (
            where,
            (Style.DETAIL, f" #{post.seq} "),
            *(((Style.BADGE, badge), (Style.DETAIL, " ")) if (badge := self.badge(post)) else ()),
            (Style.DETAIL, f"{self.format_timestamp(post.written)}{clock} "),
            (Style.OWN if post.user == self.user else author_style, escape_controls(self._author(post))),
            (Style.TEXT, f"{reply_mark}: "),
        )
        lines, is_complete = self._truncate(self.post_text(post), full=full)
        is_highlighted = is_for_user or (post.stream in self.groups and post.user != self.user)
        style = Style.PRIVATE if is_highlighted else Style.TEXT
        rows: list[Row] = []
        for line in lines:
            prefix: Row = ((Style.DETAIL, CONTINUATION_PREFIX),) if rows else header
            first, *others = self._wrap(line, wcwidth.wcswidth(plain(prefix)), INDENT)
            rows += [(*prefix, (style, first)), *(((style, other),) for other in others)]
        detail_style = style if post.poll else Style.DETAIL
        for line in self.detail_lines(post):
            first, *others = self._wrap(line.removeprefix(DETAIL_INDENT), len(DETAIL_INDENT), INDENT)
            rows += [((detail_style, part),) for part in (DETAIL_INDENT + first, *others)]
        if not is_complete:
            command = (
                f"{self.command('history')} {quote_name(post.stream)}"
                if is_channel
                else self.command("inbox")
            )
            hint = self.translate(N_("(too long; for the whole text, type {command})"), command=command)
            rows.append(((Style.DETAIL, CONTINUATION_PREFIX + hint),))
        self._print(rows, bell=new and not is_ignored and self._notifies(post, is_for_user=is_for_user))

    def needs_verdict(self, post: Published) -> bool:
        """Return whether only the board can tell if a shown post is for the user."""
        if not post.reply or post.imported or post.deleted or post.user in self.ignored:
            return False
        return not (self._names_user(post) or self._viewer(post).ignores(post.user, post.stream))

    def point_out(self, post: Published, *, new: bool) -> None:
        """Say that a shown reply is for the user. Ring the bell, unless it has rung for that post."""
        where = self.group_label(post.stream) or shown_name(self.spaces.label(post.stream))
        text = self.translate(N_("{where} #{seq} is a reply for you."), where=where, seq=post.seq)
        rings = self._notifies(post, is_for_user=True) and not self._notifies(post, is_for_user=False)
        self._print(self._rows(text, Style.PRIVATE), bell=new and rings)

    def _notifies(self, post: Published, *, is_for_user: bool) -> bool:
        conversation = post.stream if post.kind is StreamKind.CHANNEL else post.user
        return not post.imported and self._viewer(post).is_notified(
            self.notification_levels.get(conversation, NOTIFY_MENTIONS),
            is_addressed=is_for_user,
            is_reply=bool(post.reply),
            follows_after=UNFOLLOWED if post_key(post.stream, post.thread) in self.unfollowed else None,
        )

    def _viewer(self, post: Published) -> Viewer:
        """Return the attention rule's inputs for a post."""
        blocked = frozenset(self.settings.get("autores_bloqueados", ()))
        times = post.written, self.now().wall
        return Viewer(
            self.user,
            blocked=blocked | {post.user} if post.owner in blocked else blocked,
            blocked_webhooks=frozenset(map(tuple, self.settings.get("ganchos_bloqueados", ()))),
            is_quiet=min(times) < (self.settings.get(PAUSE) or 0)
            or any(covers_any(self.settings.get(period), times) for period in (QUIET_HOURS, QUIET_DAYS)),
        )

    def _remember(self, post: Published, *, new: bool) -> None:
        """Record what later posts and commands need to know about a post that is shown."""
        key, is_own = (post.stream, post.seq), post.user == self.user and not is_reminder(post)
        if is_own and (self.last_own_post is None or self.last_own_post.clock <= post.clock):
            self.last_own_post = post
        if post.resolved:
            self._resolutions[key] = self.resolution(post)
        else:
            self._resolutions.pop(key, None)
        if new and is_own:  # A reply makes its author follow the thread again.
            self.unfollowed.discard(post_key(post.stream, post.thread))

    def has_new_resolution(self, post: Published) -> bool:
        """Return whether a thread was resolved, confirmed or reopened since its first post was last shown."""
        current = self.resolution(post) if post.resolved else None
        return current != self._resolutions.get((post.stream, post.seq))

    def group_label(self, channel: str) -> str:
        """Return ``@ana, bia, caio`` for a group conversation. For other channels, and in a script, return nothing."""
        if channel not in self.groups or self.screen is None:
            return ""
        members = self.groups[channel]
        others = [each for name, each in self.groups.items() if name != channel]
        # No two groups may look the same, or the user would write to the wrong people.
        is_ambiguous = any(each[:GROUP_NAMES_MAX] == members[:GROUP_NAMES_MAX] for each in others)
        names = name_list(members, len(members) if is_ambiguous else GROUP_NAMES_MAX)
        return f"@{names} ({channel})" if members in others else f"@{names}"

    def translate(self, template: str, **values: object) -> str:
        """Like `Printer.translate`, but a ``channel`` or ``stream`` that is a group conversation is named by its members."""
        for name in values.keys() & {"channel", "stream"}:
            values[name] = self.group_label(str(values[name])) or values[name]
        return super().translate(template, **values)

    def label(self, user: str) -> str:
        """Return a user's name with the display name. A script gets only the name."""
        shown = "" if self.screen is None else self.known_names.display_names.get(user, "")
        return with_display_name(user, shown)

    def _author(self, post: Published) -> str:
        if not post.bot or self.screen is None:
            return self.label(post.user)
        tag = self.translate(N_("bot"))
        return f"{delimited(post.user)} [{tag}]"

    def format_timestamp(self, seconds: float) -> str:
        """Format a timestamp. At a terminal, omit the date if it is today."""
        time, now = format_time(seconds, self.zone), format_time(self.now().wall, self.zone)
        day = len("2026-01-01 ")
        return time[day:] if self.screen is not None and time[:day] == now[:day] else time

    def next_page_hint(self, option: str, cursor: int) -> None:
        """Print nothing, because slash commands have no paging options."""

    def summary(self, request: QueuedRequest) -> str:
        """Return a one-line summary of an unsent request."""
        if isinstance(request, CreateChannel):
            return f"{self.command('create')} {escape_controls(request.channel)}"
        where = (
            f"@{request.receiver}"
            if isinstance(request, Send)
            else self.group_label(request.channel) or delimited(self.spaces.label(request.channel))
        )
        return f"{escape_controls(where)}: {one_line(text_of(request))}"

    def print_columns(self, names: Iterable[str]) -> None:
        """Print names in as many columns as fit."""
        shown = [escape_controls(name) for name in names]
        column_width = max(map(wcwidth.wcswidth, shown), default=0) + 2
        column_count = max(1, self.width // column_width)
        for begin in range(0, len(shown), column_count):
            line = "".join(wcwidth.ljust(name, column_width) for name in shown[begin : begin + column_count])
            self._print([((Style.TEXT, line.rstrip()),)])

    def _print(self, rows: Iterable[Row], *, is_notice: bool = False, bell: bool = False) -> None:
        """Print rows to the terminal, or to a script's console.

        :param is_notice: whether a script gets them on standard error, because they are not a result.
        :param bell: whether to ring the terminal bell.
        """
        if self.screen is not None:
            self.screen.show(rows, bell=bell)
            return
        for row in rows:
            (self.console.print_error if is_notice else self.console.print_line)(plain(row))

    def _names_user(self, post: Published) -> bool:
        """Return whether a post is a private message to the user, or mentions them or everyone."""
        if post.imported:
            return False
        if post.user == self.user or post.kind is StreamKind.INBOX:
            return post.user != self.user or is_reminder(post)
        users, everyone = self._mentions(post)
        everyone = everyone and self.notification_levels.get(post.stream) != OUTSIDE
        return (everyone or self.user in users) and not self._viewer(post).ignores(post.user, post.stream)

    def _mentions(self, post: Published) -> tuple[Container[str], bool]:
        """Return whom a post mentions by name, and whether it mentions everyone."""
        return ((), False) if post.mentions is None else (post.mentions, post.may_mention_all)

    def _truncate(self, text: str, *, full: bool = False) -> tuple[list[str], bool]:
        """Return the lines of a text that a terminal shows, and whether they are the complete text."""
        if full or self.screen is None:
            return escaped_lines(text), True
        lines = escaped_lines(text[:CHARACTERS_MAX])
        return lines[:LINES_MAX], len(text) <= CHARACTERS_MAX and len(lines) <= LINES_MAX

    def _rows(self, text: str, style: str) -> list[Row]:
        return [((style, part),) for line in text.split("\n") for part in self._wrap(line)]

    def _wrap(self, line: str, offset: int = 0, indent: str = "") -> list[str]:
        """Wrap a line to the terminal's width. Long words such as URLs stay whole, so that they can be copied.

        :param offset: the number of columns already used in the first line.
        :param indent: the prefix of the following lines.
        """
        if self.screen is None:
            return [line]
        first, *others = wcwidth.wrap(
            line,
            self.width,
            initial_indent=" " * offset,
            subsequent_indent=indent,
            break_long_words=False,
            break_on_hyphens=False,
            line_break="ascii",
        ) or [" " * offset]
        return [first[offset:], *others]
