"""Prints the results of commands, as text or as JSON."""

import errno
import json
import re
from collections.abc import Iterable, Sequence
from contextlib import suppress
from datetime import UTC, datetime, tzinfo
from typing import IO, Any, Final, Protocol

import attrs

from bulletin import invocation
from bulletin.client.api import Board
from bulletin.client.attachments import text_with_attachments
from bulletin.client.connection import NoAnswer, Refused
from bulletin.client.space_names import SpaceNames
from bulletin.core.board.model import Poll
from bulletin.core.board.text.confusables import skeleton
from bulletin.core.clocks import Instant
from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.formatting.names import delimited, quoted
from bulletin.core.operations.people import ShowAbout
from bulletin.core.operations.replies import Posted
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire.publications import Published, to_flat_fields
from bulletin.i18n import Language
from bulletin.runtime.escape import escape_controls
from bulletin.system import SYSTEM

_LINE_ENDS: Final = re.compile("\r\n|\r|\n|\x85|\u2028|\u2029")

_CLEAR_LINE: Final = "\r\x1b[K"

CONTINUATION_PREFIX: Final = "    | "
"""The prefix of a post's continuation lines, which keeps its text from posing as another post."""

DETAIL_INDENT: Final = "    "
"""The prefix of the lines that the board adds below a post, such as its reactions."""

NAMES_LISTED_MAX: Final = 10

CULPRIT_CHARACTERS_MAX: Final = 64

BADGE: Final = "[admin]"
"""Marks an administrator's post, in both languages. It stands between the number and the time, where no name can."""


def shown_name(name: str) -> str:
    """Return a user's or channel's name for a line in which other words follow it."""
    return escape_controls(delimited(name))


def name_list(names: Sequence[str], most: int = NAMES_LISTED_MAX) -> str:
    """Return the first names with commas between them, followed by an ellipsis if there are more."""
    return ", ".join([*map(shown_name, names[:most]), *("…" if len(names) > most else "")])


def describe_poll(language: Language, poll: Poll) -> str:
    """Return how many have voted in a poll, and by which rules."""
    rules = (
        N_("Poll with several answers, {voters}. Everybody sees who voted for what.")
        if poll.multiple
        else N_("Poll with one answer, {voters}. Everybody sees who voted for what.")
    )
    voters = language.count("{number} voter", "{number} voters", poll.voters)
    text = language.translate(
        rules, voters=voters if poll.voters else language.translate(N_("no voters yet"))
    )
    return text + " " + language.translate(N_("Voting is closed.")) if poll.closed else text


def poll_results(language: Language, poll: Poll) -> list[tuple[str, str, list[str]]]:
    """Return each option of a poll, its number of votes in words, and its voters."""
    return [
        (
            option,
            language.count("{number} vote", "{number} votes", count)
            if count
            else language.translate(N_("no votes")),
            [user for user, choices in poll.votes if number in choices],
        )
        for number, (option, count) in enumerate(zip(poll.options, poll.counts, strict=False), 1)
    ]


def escaped_lines(text: str) -> list[str]:
    """Split a text into lines, expand tabs, and escape control characters."""
    return [escape_controls(line.replace("\t", "    ")) for line in _LINE_ENDS.split(text)]


def format_time(seconds: float, zone: tzinfo | None = None) -> str:
    """Format a Unix timestamp for display.

    :param zone: the time zone, or None for local time.
    """
    try:
        return datetime.fromtimestamp(seconds, tz=UTC).astimezone(zone).strftime("%Y-%m-%d %H:%M:%S")
    except OverflowError, ValueError, OSError:
        return f"{seconds:g}"


@attrs.define
class Console:
    """The standard output and standard error of a process.

    :param out: the binary stream for results.
    :param err: the binary stream for errors and notices.
    :param encoding: the encoding of both streams. Characters that it lacks are escaped.
    :param write_error: the write error that has ended the output, or None.
    """

    out: IO[bytes]
    err: IO[bytes]
    encoding: str = "utf-8"
    write_error: OSError | None = None
    _has_status: bool = attrs.field(default=False, init=False)

    def show_status(self, text: str) -> None:
        """Show a line on standard error, which must be a terminal. Any later output replaces it."""
        self._has_status = False
        self.print_error(_CLEAR_LINE + text, end="")
        self._has_status = True

    def clear_status(self) -> None:
        if self._has_status:
            self._has_status = False
            self.print_error(_CLEAR_LINE, end="")

    def print_line(self, text: str) -> None:
        """Write a line to standard output, and flush it."""
        if self.write_error is not None:
            return
        self.clear_status()
        try:
            self.out.write(self._encode(text))
            self.out.flush()
        except OSError as error:
            self.write_error = error

    def print_error(self, text: str, end: str = "\n") -> None:
        """Write a line to standard error. A closed standard error is ignored."""
        self.clear_status()
        try:
            self.err.write(self._encode(text, end))
            self.err.flush()
        except OSError as error:
            if not SYSTEM.is_broken_pipe(error) and error.errno not in {errno.EBADF, errno.EIO}:
                self.write_error = error

    def is_hung_up(self) -> bool:
        """Return whether standard output is gone, because its pipe or terminal is closed or a write failed."""
        return self.write_error is not None or SYSTEM.is_hung_up(self.out.fileno())

    def _encode(self, text: str, end: str = "\n") -> bytes:
        return (text + end).encode(self.encoding, "backslashreplace")


@attrs.define
class Printer:
    """Prints results on standard output, and everything else on standard error.

    Results are either translated text or, with ``--json``, one object per line with the protocol's field
    names.

    :param json: whether to print JSON instead of text.
    :param zone: the time zone for timestamps, or None for local time.
    :param spaces: gives the paths that text shows in place of the names of spaces' channels.
    :param page_url: the base of links to attachments, or empty.
    :param page_url_clock: the Lamport clock when that was fetched, or 0. Later posts keep their own links.
    """

    console: Console
    language: Language
    json: bool = False
    zone: tzinfo | None = None
    spaces: SpaceNames = attrs.Factory(SpaceNames)
    page_url: str = ""
    page_url_clock: int = 0

    def line(self, text: str) -> None:
        """Print a line, except in JSON mode."""
        if not self.json:
            self.console.print_line(text)

    def say(self, template: str, **values: object) -> None:
        """Translate and print a message, except in JSON mode.

        :param template: a template that is marked for translation.
        :param values: the values of its placeholders. Control characters in them are escaped.
        """
        self.line(self.translate(template, **values))

    def table(self, headings: Sequence[str], rows: Iterable[Sequence[str]]) -> None:
        """Print a table with aligned columns.

        :param headings: the column headings, marked for translation.
        """
        import wcwidth  # noqa: PLC0415 - slow to import, and most commands print no table

        table = [[*map(self.language.translate, headings)], *rows]
        widths = [max(map(wcwidth.wcswidth, column)) for column in zip(*table, strict=True)]
        for row in table:
            self.line(escape_controls("  ".join(map(wcwidth.ljust, row, widths, strict=True)).rstrip()))

    def record(self, **fields: Any) -> None:
        """Print an object, in JSON mode only."""
        if self.json:
            self.console.print_line(json.dumps(fields, allow_nan=False))

    def result(self, lines: Iterable[str], **fields: Any) -> None:
        """Print the lines in text mode, or the fields as an object in JSON mode."""
        for line in lines:
            self.line(line)
        self.record(**fields)

    def notice(self, template: str, **values: object) -> None:
        """Translate a message, and print it on standard error."""
        self.print_notice(self.translate(template, **values))

    def print_notice(self, text: str) -> None:
        """Like `notice`, for a text that is translated already."""
        self.console.print_error(text)

    def translate(self, template: str, **values: object) -> str:
        """Translate a message, and fill in its values with control characters escaped."""
        for name in values.keys() & {"channel", "stream"}:
            values[name] = self.spaces.label(str(values[name]))
        escaped = {
            name: escape_controls(value) if isinstance(value, str) else value
            for name, value in values.items()
        }
        return self.language.translate(template, **escaped)

    def posted(self, template: str, stream: str, posted: Posted, *, receipt: bool = False) -> None:
        """Print the confirmation of a post.

        :param template: a template with the placeholders ``stream`` and ``seq``.
        """
        auth = posted.receipt
        self.say(template, stream=escape_controls(stream), seq=posted.seq)
        if receipt:
            message = N_("Receipt: index {index}, term {term}, hash {hash}.")
            self.say(message, index=auth.index, term=auth.term, hash=auth.chain.hex())
        recibo = {"indice": auth.index, "termo": auth.term, "hash": auth.chain.hex()}
        self.record(id=posted.id, seq=posted.seq, recibo=recibo)

    def post(self, post: Published, *, stream: bool = False, revised: bool = False) -> None:
        """Print a post with its number, time, author and text.

        :param stream: whether to print the stream's name too, because several streams are mixed.
        :param revised: whether this is a change to an earlier post, which a bot must not mistake for a new
            one.
        """
        if self.json or not post.bulk_deleted:
            fields = {"type": "revised", "post": to_flat_fields(post)} if revised else to_flat_fields(post)
            self.result(self._post_lines(post, stream=stream), **fields)

    def suggest_post(self, post: Published) -> None:
        """Print a post on standard error, where a script doesn't take it for a result."""
        self.console.print_error("\n".join(self._post_lines(post, stream=True)))

    def _post_lines(self, post: Published, *, stream: bool) -> list[str]:
        first, *rest = escaped_lines(self.post_text(post))
        where = f"{shown_name(self.spaces.label(post.stream))} " if stream else ""
        reply_mark = f" ↩ {post.reply}" if post.reply else ""
        when = format_time(post.written, self.zone)
        badge = f" {label}" if (label := self.badge(post)) else " [bot]" if post.owner else ""
        return [
            f"{where}#{post.seq}{badge} {when} {shown_name(post.user)}{reply_mark}: {first}",
            *(CONTINUATION_PREFIX + line for line in rest),
            *self.detail_lines(post),
        ]

    def badge(self, post: Published) -> str:
        """Return the badge of a post's author, or an empty string."""
        if post.by_administrator:
            return BADGE
        return self.translate(N_("[teacher]")) if post.by_teacher else ""

    def detail_lines(self, post: Published) -> list[str]:
        """Return the lines below a post's text: a poll's result, the reactions, and whether the thread is resolved."""
        lines = []
        if post.poll is not None:
            for number, (option, votes, voters) in enumerate(poll_results(self.language, post.poll), 1):
                result = f"{votes}: {name_list(voters)}" if voters else votes
                # Parentheses in an option could pass for its result.
                shown = quoted(option) if "(" in skeleton(option) else option
                lines.append(f"{number}. {escape_controls(shown)} ({result})")
            lines.append(describe_poll(self.language, post.poll))
        lines += [
            f"{escape_controls(emoji)} {name_list(users, len(users))}" for emoji, users in post.reactions
        ]
        if post.resolved:
            lines.append(self.resolution(post))
        return [DETAIL_INDENT + line for line in lines]

    def resolution(self, post: Published) -> str:
        """Return the label of a resolved thread, with its accepted answer and who chose that."""
        if not post.accepted:
            return "✓ " + self.translate(N_("resolved"))
        message = {
            "staff": N_("resolved by answer #{seq}, confirmed by staff"),
            "asker": N_("resolved by answer #{seq}, accepted by the asker"),
        }.get(post.accepted_by, N_("resolved by answer #{seq}"))
        return "✓ " + self.translate(message, seq=post.accepted)

    def post_text(self, post: Published) -> str:
        """Return the text of a post with its attachments, marked if it was imported, edited or deleted."""
        page = self.page_url if post.clock <= self.page_url_clock else ""
        text = text_with_attachments(
            post.poll.question if post.poll else post.message or "", post.files, page
        )
        if "\t" in text:
            from bulletin.cli.pasted_tables import align_pasted_tables  # noqa: PLC0415 - slow, and rare

            text = align_pasted_tables(text)
        deleted, edited = self.language.translate(N_("(deleted)")), self.language.translate(N_("(edited)"))
        imported = self.language.translate(N_("(imported)"))
        if post.deleted:
            text = deleted
        elif text.strip() == deleted or text.rstrip().endswith((edited, imported)):
            text = f'"{text}"'  # The author wrote these words, not the board.
        if post.imported:
            text = f"{text} {imported}"
        return text if post.edited is None else f"{text} {edited}"

    def next_page_hint(self, option: str, cursor: int) -> None:
        """Tell the user which option to add to fetch the next page."""
        if self.json:
            self.record(type="more", **{option.removeprefix("--"): cursor})
        else:
            message = N_("There are more posts. To see them, add {option} {cursor}")
            self.notice(message, option=option, cursor=cursor)

    def refused(self, refusal: Refusal, words: str, id_: str | None = None) -> None:
        """Print a refusal on standard error and, in JSON mode, also as an ``erro`` object.

        :param words: the translated explanation; see `describe_refusal`.
        :param id_: the request id with which the command can be retried, if there is one.
        """
        fields = {} if refusal.definite or id_ is None else {"id": id_}
        if refusal.similar is not None:
            fields["parecido"] = refusal.similar
        self.record(type="erro", erro=refusal.word, description=words, definitivo=refusal.definite, **fields)
        self.console.print_error(words)


class CommandContext(Protocol):
    """The context in which a command runs: a one-shot process or a chat session."""

    @property
    def board(self) -> Board: ...

    @property
    def show(self) -> Printer: ...

    def now(self) -> Instant: ...

    def forget_login(self) -> None: ...


def describe_refusal(
    refusal: Refusal,
    language: Language,
    *,
    sentence: str = "",
    again: str | None = None,
    near: str | None = None,
) -> str:
    """Return the translated explanation of a refusal, with advice if the outcome is unknown.

    :param sentence: the board's own message, which is used if the error code is unknown to this client.
    :param again: the command to retry with; see `unknown_outcome_advice`.
    :param near: the name that was probably meant, or None.
    """
    near = refusal.similar or near
    is_unknown_code = refusal.code is Code.UNSPECIFIED and sentence
    text = (
        escape_controls(sentence)
        if is_unknown_code
        else language.translate_refusal(attrs.evolve(refusal, similar=None))
    )
    if refusal.code is Code.TIMED_OUT:  # the standard message mentions an id, which not every command has
        text = language.translate(N_("The board did not confirm the request in time."))
    if near is not None:
        text += " " + language.translate(N_("Did you mean {near}?"), near=escape_controls(near))
    if not refusal.definite:
        text += " " + unknown_outcome_advice(language, again)
    return text


def with_culprit(refused: Refused, explanation: str) -> str:
    """Put the person or poll option that was refused before the explanation, since a command may name several."""
    name, refusal = refused.name, refused.refusal
    is_person = refusal.code in {Code.NO_SUCH_USER, Code.NO_PASSWORD, Code.USER_REMOVED}
    if not name or not (refusal.field == "opcoes" or (is_person and refusal.field in {"qual", "membros"})):
        return explanation
    shortened = name if len(name) <= CULPRIT_CHARACTERS_MAX else name[:CULPRIT_CHARACTERS_MAX] + "…"
    return f"{shown_name(shortened)}: {explanation}"


def crash_message(language: Language, program: str = invocation.CLIENT) -> str:
    """Return the message for an unexpected exception, which explains how to get a log."""
    rerun = invocation.command(program, "…", twistd_options="--logfile FILE")
    return language.translate(N_("The command failed. To see why, run: {command}"), command=rerun)


BOARD_RESET_NOTICE: Final = N_(
    "This is another board, or it was restored from a backup. Its history may differ from what you have seen."
)


def unknown_outcome_advice(language: Language, again: str | None) -> str:
    """Return the advice for a request that may or may not have taken effect.

    :param again: the full command that retries it safely, or None if the same command can be run again.
    """
    if again is None:
        return language.translate(
            N_("The request may have succeeded. To be sure, run the same command again.")
        )
    message = N_(
        "The message may have been posted. To be sure, run this command (it never posts twice): {command}"
    )
    # Keep tabs and newlines: escaping them would change the text, and the board would reject the id.
    escaped = re.sub(r"[^\t\n]+", lambda part: escape_controls(part[0]), again)
    return language.translate(message, command=escaped)


def warn_of_early_expiry(show: Printer, days_behind: int) -> None:
    """Tell the creator of a link if the board's date is behind that of its machines."""
    if days_behind:
        template = N_(
            "The board's date is {days} days behind its machine's, so new links may stop working within an "
            "hour. Create the link again after the board has been restarted, or in an hour."
        )
        show.notice(template, days=days_behind)


async def load_page_url(board: Board, show: Printer) -> None:
    """Fetch the board's current address, since old posts link to their attachments at an earlier one."""
    with suppress(Refused, NoAnswer):  # the links are then shown as they were posted
        show.page_url = (await board.link.ask(ShowAbout(ReadLevel.LOCAL))).page_url
    show.page_url_clock = board.link.clock.value


async def show_post(host: CommandContext, post: Published, **options: bool) -> None:
    """Print a post with current links to its attachments. `Printer.post` has the options."""
    if post.files and not host.show.page_url_clock and not host.show.json:
        await load_page_url(host.board, host.show)
    host.show.post(post, **options)
