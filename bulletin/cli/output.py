"""Shows the results of commands, to a person or to a program."""

import errno
import json
import re
import select
from collections.abc import Iterable
from datetime import UTC, datetime, tzinfo
from typing import IO, Any, Final, Protocol

import attrs

from bulletin.client.api import Board
from bulletin.client.attachments import described
from bulletin.core import invocation
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire.publications import Published, flat
from bulletin.core.wire.replies import Posted
from bulletin.language import N_, Language
from bulletin.runtime.escape import harmless

_LINE_ENDS: Final = re.compile("\r\n|\r|\n|\x85|\u2028|\u2029")

CONTINUED: Final = "    | "
"""In front of every line of a text but its first, so that no text can look like the next post."""


def paragraphs(text: str) -> list[str]:
    """The lines of a text, each harmless; a tab becomes blanks."""
    return [harmless(line.replace("\t", "    ")) for line in _LINE_ENDS.split(text)]


def moment(seconds: float, zone: tzinfo | None = None) -> str:
    """A time of the board for a person.

    :param zone: None: this machine's.
    """
    try:
        return datetime.fromtimestamp(seconds, tz=UTC).astimezone(zone).strftime("%Y-%m-%d %H:%M:%S")
    except (OverflowError, ValueError, OSError):
        return f"{seconds:g}"


@attrs.define
class Console:
    """The two outputs of a process.

    :param out: where results go; bytes.
    :param err: where complaints go; bytes.
    :param encoding: of both; what it lacks is written out.
    :param lost: why nothing can be written any more, or None.
    """

    out: IO[bytes]
    err: IO[bytes]
    encoding: str = "utf-8"
    lost: OSError | None = None

    def line(self, text: str) -> None:
        """A line of the result, at once."""
        if self.lost is not None:
            return
        try:
            self.out.write(self._bytes(text))
            self.out.flush()
        except OSError as error:
            self.lost = error

    def complain(self, text: str, end: str = "\n") -> None:
        """Write a line to standard error.  If nobody can read it there, that is no failure."""
        try:
            self.err.write(self._bytes(text, end))
            self.err.flush()
        except OSError as error:
            if error.errno not in {errno.EPIPE, errno.EBADF, errno.EIO}:
                self.lost = error

    def hung_up(self) -> bool:
        """Whether nobody reads the results any more: a pipe's reader has ended, or the terminal is closed."""
        watch = select.poll()
        watch.register(self.out.fileno(), 0)  # it reports errors and hang-ups alone
        return self.lost is not None or bool(watch.poll(0))

    def _bytes(self, text: str, end: str = "\n") -> bytes:
        return (text + end).encode(self.encoding, "backslashreplace")


@attrs.define
class Show:
    """Shows results on standard output: sentences for a person, or one JSON object a line for a program, with the wire's names.

    All else goes to standard error.

    :param console: both outputs.
    :param language: of the sentences.
    :param json: whether a program reads the results.
    :param zone: of the times; None: this machine's.
    """

    console: Console
    language: Language
    json: bool = False
    zone: tzinfo | None = None

    def line(self, text: str) -> None:
        """Show a line, but not to a program."""
        if not self.json:
            self.console.line(text)

    def say(self, sentence: str, **values: object) -> None:
        """Show a sentence, but not to a program.

        :param sentence: marked for translation, here and below.
        :param values: for the sentence.  Control characters in them are escaped.
        """
        self.line(self.words(sentence, **values))

    def record(self, **fields: Any) -> None:
        """Show an object, but only to a program."""
        if self.json:
            self.console.line(json.dumps(fields, allow_nan=False))

    def result(self, lines: Iterable[str], **fields: Any) -> None:
        """Show lines to a person, or an object to a program."""
        for line in lines:
            self.line(line)
        self.record(**fields)

    def notice(self, sentence: str, **values: object) -> None:
        """Say something that is no result."""
        self.console.complain(self.words(sentence, **values))

    def words(self, sentence: str, **values: object) -> str:
        """A sentence in this language."""
        safe = {name: harmless(value) if isinstance(value, str) else value for name, value in values.items()}
        return self.language.say(sentence, **safe)

    def posted(self, sentence: str, stream: str, posted: Posted, *, receipt: bool = False) -> None:
        """Show what became of a post.

        :param sentence: with places ``stream`` and ``seq``.
        """
        got = posted.receipt
        self.say(sentence, stream=harmless(stream), seq=posted.seq)
        if receipt:
            certificate = N_("Receipt: index {index}, term {term}, hash {hash}.")
            self.say(certificate, index=got.index, term=got.term, hash=got.chain.hex())
        recibo = {"indice": got.index, "termo": got.term, "hash": got.chain.hex()}
        self.record(id=posted.id, seq=posted.seq, recibo=recibo)

    def post(self, post: Published, *, stream: bool = False, revised: bool = False) -> None:
        """Show a post: number, the board's time, author and text.

        :param stream: whether posts of several streams are mixed.
        :param revised: whether it was shown before, and has changed: a bot must not take it for a new one.
        """
        first, *rest = paragraphs(self.text(post))
        where = f"{harmless(post.stream)} " if stream else ""
        answers = f" ↩ {post.reply}" if post.reply else ""
        when = moment(post.received, self.zone)
        lines = [
            f"{where}#{post.seq} {when} {harmless(post.user)}{answers}: {first}",
            *(CONTINUED + line for line in rest),
            *(f"    {emoji} {harmless(', '.join(users))}" for emoji, users in post.reactions),
        ]
        self.result(lines, **({"type": "revised", "post": flat(post)} if revised else flat(post)))

    def text(self, post: Published) -> str:
        """A post's text and files, or what became of it."""
        text = described(post.message or "", post.files)
        if post.deleted:
            text = self.language.say(N_("(deleted)"))
        return text if post.edited is None else text + " " + self.language.say(N_("(edited)"))

    def more(self, option: str, cursor: int) -> None:
        """Say how to get the rest of a page."""
        if self.json:
            self.record(type="more", **{option.removeprefix("--"): cursor})
        else:
            sentence = N_("There are more posts. To see them, add {option} {cursor}")
            self.notice(sentence, option=option, cursor=cursor)

    def refused(self, refusal: Refusal, words: str, id_: str | None = None) -> None:
        """Show an ``erro`` reply; see the protocol for its fields.

        :param words: why, in this language; see `refusal_words`.
        :param id_: with which the command can be given again, if it can.
        """
        more = {} if refusal.definite or id_ is None else {"id": id_}
        if refusal.similar is not None:
            more["parecido"] = refusal.similar
        self.record(type="erro", erro=refusal.word, description=words, definitivo=refusal.definite, **more)
        self.console.complain(words)


class Host(Protocol):
    """Runs a command: a process of its own, or a session."""

    @property
    def board(self) -> Board: ...

    @property
    def show(self) -> Show: ...

    def now(self) -> Instant: ...

    def left(self) -> None: ...


def refusal_words(
    refusal: Refusal,
    sentence: str,
    language: Language,
    again: str | None = None,
    near: str | None = None,
) -> str:
    """Why something was refused: our sentence, or the board's for a code that we don't know; and what to do if it is in doubt.

    :param again: see `in_doubt`.
    :param near: the name that was probably meant, or None.
    """
    near = refusal.similar or near
    unknown = refusal.code is Code.UNSPECIFIED and sentence
    words = harmless(sentence) if unknown else attrs.evolve(refusal, similar=None).sentence(language.code)
    if refusal.code is Code.TIMED_OUT:  # the board's speaks of an id, which is said below where there is one
        words = language.say(N_("The board could not confirm it in time."))
    if near is not None:
        words += " " + language.say(N_("Do you mean {near}?"), near=harmless(near))
    if not refusal.definite:
        words += " " + in_doubt(language, again)
    return words


def failed(language: Language, program: str = invocation.CLIENT) -> str:
    """What to say after an error of the program itself."""
    again = invocation.command(program, "…", own="--logfile FILE")
    return language.say(N_("The command has failed. To see why, run it again as: {command}"), command=again)


ANOTHER_BOARD: Final = N_("This is a new board. Its posts are shown from the first one on.")


def in_doubt(language: Language, again: str | None) -> str:
    """What to do about a request that may have taken effect or not.

    :param again: the whole command that settles it; None: the same one as before.
    """
    if again is None:
        return language.say(N_("It may have taken effect. To be sure, run the same command again."))
    sentence = N_(
        "It may have been posted. To be sure, run this command (it is never posted twice): {command}"
    )
    # With a tab written out it would be another text, which the board refuses under this id.
    shown = re.sub(r"[^\t\n]+", lambda part: harmless(part[0]), again)
    return language.say(sentence, command=shown)
