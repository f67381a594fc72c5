"""Turns a marked text into a post, and checks the result with the board's own parser.

The board's markup has no escapes, and its marks take effect only beside certain characters. So each line is
written, read back, and simplified until it says what was meant. The words matter most: bold and italics are
dropped, struck text gets blanks around it, a link becomes ``label (URL)``, and a literal sign gets invisible
neighbours.
"""

import re
from collections.abc import Callable, Iterator
from itertools import groupby, islice
from operator import itemgetter
from typing import Final, NamedTuple

from bulletin.core.board.text.mentions import AT_SIGN, UNSPACED
from bulletin.core.board.text.names import NameIndex
from bulletin.core.formatting.blocks import Block, Kind
from bulletin.core.formatting.emphasis import WORD, find_marks
from bulletin.core.formatting.links import url_at, url_starts
from bulletin.core.formatting.mentions import find_mentions
from bulletin.core.formatting.spans import Span, spans
from bulletin.core.limits import MENTIONS_MAX
from bulletin.roles.web.slack.marks import (
    BOLD,
    CELL,
    EMPHASIS,
    END,
    LABEL,
    LITERALS,
    SIGNS,
    STRUCK,
    TABLE_END,
    TARGET,
    URL,
    literal,
    mentions_in,
    without_false_code,
    write,
)

_STYLES: Final = "".join(EMPHASIS)
_LINE_OR_CELL: Final = re.compile(f"[^\n{CELL}]+")
_NEEDS_CHECK: Final = re.compile(f"[{LABEL}{_STYLES}{LITERALS}]")
_LINK: Final = re.compile(f"{LABEL}([^{TARGET}]*){TARGET}([^{END}]*){END}")
_STYLE: Final = re.compile(f"([{_STYLES}])")
_LETTER: Final = re.compile(f"[{WORD}]")
_ROW: Final = re.compile(f"^{CELL}.*", re.MULTILINE)

_UNGUARDED: Final = str.maketrans(LITERALS, SIGNS)
_GUARDED: Final = {
    ord(flag): "\u2060" + "\u034f" * (sign == "$") + sign + "\u2060"
    for flag, sign in zip(LITERALS, SIGNS, strict=True)
}
"""Both characters are invisible. U+034F counts as a letter, after which no formula begins."""
_UNSEEN: Final = re.compile(r"[\s\u2060\u034f]+")

_EFFORT_BASE, _EFFORT_PER_CHARACTER, _EFFORT_MAX = 20_000, 10, 1_000_000
"""How many characters may be read back for one post. The lines after that are written in the plainest way."""
_EFFORT_PER_READING: Final = 100


class _Run(NamedTuple):
    """A style, the index of its first piece, and the index after its last one."""

    style: str
    start: int
    end: int


type _Marks = tuple[str, str]
"""The opening and the closing delimiter of a styled run of text."""


def to_post(marked: str, name_of: Callable[[str], str | None] = lambda _: None) -> str:
    """Convert a marked text to the board's markup.

    :param name_of: returns the mention for an id such as ``@U1`` or ``#C1``, if it knows one.
    """
    checker = _Checker(name_of, min(_EFFORT_BASE + _EFFORT_PER_CHARACTER * len(marked), _EFFORT_MAX))
    checked = _LINE_OR_CELL.sub(lambda line: checker.resolve(line[0]), without_false_code(marked))
    post = _ROW.sub(
        lambda row: row[0].replace("\\|", "\\\u2060|").replace("|", "\\|"), write(checked, name_of)
    )
    # Without a blank line, a table would take in a following line that has a pipe.
    return post.removesuffix(f"\n{TABLE_END}").replace(TABLE_END, "").replace(CELL, "|")


def with_lost_mentions(marked: str) -> str:
    """Like `to_post`, but repeat in a first line the mentions that a quote or code would hide."""
    post, nobody = to_post(marked), NameIndex()  # Without names, the board lists every mention as unknown.
    found = find_mentions(post, nobody)
    wanted = islice(mentions_in(marked), MENTIONS_MAX)
    lost = " ".join(
        mention
        for mention, own in {each: find_mentions(each, nobody) for each in wanted}.items()
        if own.everyone > found.everyone or {*own.unknown} - {*found.unknown}
    )
    return f"{lost}\n{post}" if lost else post


class _Checker:
    """Resolves the marks for styles, labels and literal signs in the lines of one post."""

    def __init__(self, name_of: Callable[[str], str | None], effort: int) -> None:
        self._name_of = name_of
        self._effort = effort
        self._readings: dict[str, list[Span]] = {}

    def resolve(self, line: str) -> str:
        if not _NEEDS_CHECK.search(line):
            return line
        # Text between two prices would be read as a formula, in which the marks for struck text do nothing.
        if STRUCK in line:
            line = literal(line, "$\\")
        guarded = self._with_styles(self._with_labels(_guarded(line)))
        if self._effort <= 0 or (unguarded := line.translate(_UNGUARDED)) == line:
            return guarded
        unguarded = self._with_styles(self._with_labels(unguarded))
        return unguarded if self._look_alike(unguarded, guarded) else guarded

    def _read(self, line: str) -> list[Span]:
        """Return what the board shows for a line, or nothing if the effort is used up."""
        self._effort -= len(line)
        if self._effort <= 0:
            return []
        if line not in self._readings:
            self._effort -= _EFFORT_PER_READING
            self._readings[line] = spans(Block(Kind.TEXT, write(line, self._name_of)))
        return self._readings[line]

    def _look_alike(self, one: str, other: str, ignored: frozenset[str] = frozenset()) -> bool:
        """Return whether two lines show the same characters, links and styles, except the ignored styles."""

        def look(line: str) -> list[tuple[object, str]]:
            shown = (
                ((span.href, span.styles - ignored), text)
                for span in self._read(line)
                if (text := _UNSEEN.sub("", span.text))
            )
            return [(key, "".join(map(itemgetter(1), run))) for key, run in groupby(shown, itemgetter(0))]

        return look(one) == look(other) != []

    def _with_labels(self, line: str) -> str:
        def plain(link: re.Match[str]) -> str:
            return f"{link[1]} ({URL}{link[2]}{END})"

        def checked(link: re.Match[str]) -> str:
            written = f"[{link[1]}]({TARGET}{link[2]}{END})"
            found = [] if AT_SIGN.search(link[1]) else self._read(written)  # A label shows no mention.
            is_whole = found and found[-1].ends_label and len({span.href for span in found}) == 1
            return written if is_whole else plain(link)

        written = _LINK.sub(checked, line)
        wanted = written.count(TARGET)
        if wanted and sum(span.ends_label for span in self._read(_STYLE.sub("", written))) < wanted:
            return _LINK.sub(plain, line)
        return written

    def _with_styles(self, line: str) -> str:
        """Keep each style whose marks the board understands, and drop those whose marks would show as text.

        Struck text always keeps its style, because the text means something else without it.
        """
        plain = _STYLE.sub("", line)
        if plain == line or (self._effort <= 0 and STRUCK not in line):
            return plain
        pieces, styles = _pieces(line)
        # Scripts without spaces need none around a double star.
        signs = EMPHASIS | {BOLD: "**"} if UNSPACED.search(line) else EMPHASIS
        runs = list(_runs(pieces, styles))

        def written(chosen: dict[_Run, _Marks]) -> str:
            texts = pieces.copy()
            for run in runs:
                opening, closing = chosen.get(run, ("", ""))
                texts[run.start] = opening + texts[run.start]
                texts[run.end - 1] += closing
            return "".join(texts)

        def is_understood(chosen: dict[_Run, _Marks]) -> bool:
            return self._look_alike(written(chosen), plain, frozenset({"bold", "italic", "struck"}))

        usual = {run: (signs[run.style], signs[run.style]) for run in runs}
        if is_understood(usual):
            return written(usual)
        kept = {run: _stroke_marks(pieces, run) for run in runs if run.style == STRUCK}
        for run in reversed(runs):  # An inner mark may work only beside an outer one.
            if run not in kept and self._effort > 0 and is_understood(kept | {run: usual[run]}):
                kept[run] = usual[run]
        return written(kept)


def _stroke_marks(pieces: list[str], run: _Run) -> _Marks:
    """Return the plainest opening and closing marks that make the board strike through a run of text.

    Where ``~~`` alone doesn't work, a blank separates it from the neighbouring text. A mark must also touch a
    letter, and the invisible U+034F counts as one.
    """
    before = pieces[run.start - 1][-1] if run.start else ""
    after = pieces[run.end][0] if run.end < len(pieces) else ""
    text = "".join(pieces[run.start : run.end])
    openings = ("~~", " ~~", "~~\u034f", " ~~\u034f") if _LETTER.search(text) else ("~~\u034f", " ~~\u034f")
    closings = ("~~", "~~ ", "\u034f~~", "\u034f~~ ")
    return (
        next((each for each in openings if find_marks(f"{before}{each}{text[0]}x~~")), openings[-1]),
        next((each for each in closings if find_marks(f"~~x{text[-1]}{each}{after}")), closings[-1]),
    )


def _guarded(line: str) -> str:
    """Put invisible characters around the literal signs of a line, except in its URLs."""
    plain, end = line.translate(_UNGUARDED), 0
    pieces: list[str] = []
    for start in url_starts(plain) if plain != line else ():
        if start >= end:
            url = url_at(plain, start)
            pieces += line[end:start].translate(_GUARDED), url
            end = start + len(url)
    return "".join(pieces) + line[end:].translate(_GUARDED)


def _pieces(line: str) -> tuple[list[str], list[set[str]]]:
    """Split a line where its style changes. A space has the styles that both its neighbours have."""
    pieces: list[str] = []
    styles: list[set[str]] = []
    current: set[str] = set()
    for piece in filter(None, _STYLE.split(line)):
        if piece in EMPHASIS:
            current = current ^ {piece}
        else:
            pieces.append(piece)
            styles.append(current)
    for index in range(1, len(pieces) - 1):
        if pieces[index].isspace():
            styles[index] = styles[index - 1] & styles[index + 1]
    return pieces, styles


def _runs(pieces: list[str], styles: list[set[str]]) -> Iterator[_Run]:
    """Yield runs that nest properly, each before those that contain it."""
    stops = {style: [len(pieces)] * (len(pieces) + 1) for style in EMPHASIS}
    for index in reversed(range(len(pieces))):
        for style, stop in stops.items():
            stop[index] = stop[index + 1] if style in styles[index] else index
    opened: list[_Run] = []
    for index, piece in enumerate(pieces):
        wanted = [] if piece.isspace() else [style for style in EMPHASIS if style in styles[index]]
        for style in sorted(wanted, key=lambda style: -stops[style][index]):
            if all(run.style != style for run in opened):
                opened.append(_Run(style, index, min([stops[style][index], *(run.end for run in opened)])))
        while opened and opened[-1].end == index + 1:
            yield opened.pop()
