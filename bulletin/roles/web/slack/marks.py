"""Marks the links, mentions and code of a message, and writes them so that the board reads them as such.

Slack says exactly what is a link, a mention or code. The board guesses that from the neighbouring characters,
which are known only when the post is complete. So the converter first builds a *marked* text, in which each
such piece stands between control characters: ``<!here>`` becomes ``MENTION + "@here" + END``. Then `write`
produces the board's markup. A sender can't forge a mark, because `clean` removes control characters.

Styles, labels, tables and literal signs have marks too, which ``post.py`` resolves.
"""

import re
from collections.abc import Callable, Iterator
from itertools import starmap
from typing import Final

from bulletin.core.board.text.indentation import LIST_MARK
from bulletin.core.board.text.mentions import AT_SIGN, UNSPACED
from bulletin.core.formatting.emphasis import WORD, ends_in_italics
from bulletin.core.formatting.links import url_at, url_starts
from bulletin.core.formatting.spans import prose_pieces

URL, TARGET, MENTION, CODE, FENCED, END, _QUIET_AT = "\x01\x02\x03\x04\x05\x06\x07"

LABEL: Final = "\x15"
"""Begins a link's label, which ends at the marked `TARGET`."""

CELL, TABLE_END = "\x16\x17"

BOLD, ITALIC, STRUCK = "\x18\x19\x1a"
"""Each of these stands before and after a run of text in one line."""

EMPHASIS: Final = {BOLD: "*", ITALIC: "_", STRUCK: "~~"}

SIGNS, LITERALS = "*_~$\\]", "\x91\x92\x93\x94\x95\x96"
"""The characters that may be inline markup on the board, and the placeholders of those that must not be."""

LINE_CONTENT: Final = re.compile(r"\S(?:.*\S)?")
"""Matches a line without its outer spaces. Inline markup must touch its words, and can't span lines."""

_MARKED: Final = re.compile(f"([{URL}-{FENCED}])([^{END}]*){END}")
_MENTION: Final = re.compile(f"{MENTION}([^|{END}]*)\\|?([^{END}]*){END}")
_HIDDEN: Final = str.maketrans(f"\n`@:~{MENTION}{END}", "\x0e\x0f\x10\x11\x12\x13\x14")
"""Inside a mark, swaps special characters for placeholders, so that the patterns for prose don't match there.

A line break becomes U+000E. `MENTION` and `END` are hidden too, because code may contain a marked mention.
"""
_SHOWN: Final = {hidden: shown for shown, hidden in _HIDDEN.items()}

_ANY_MARK: Final = re.compile(f"[{URL}-{END}{LABEL}-{STRUCK}\n]")
_COMPARABLE: Final = {
    **_SHOWN,
    **str.maketrans(LITERALS, SIGNS, URL + TARGET + CODE + END + LABEL),
    **{ord(style): sign for style, sign in EMPHASIS.items()},
}

_LINE_BREAK: Final = re.compile("\r\n|[\r\v\f\x85\u2028\u2029]")
_TERMINAL_CONTROL: Final = re.compile(r"\x1b\[[\d;?]*+[A-Za-z]|[\x00-\x08\x0e-\x1f\x7f-\x9f]")
"""Matches colour codes and other control characters, which build logs contain and the board refuses."""
_SURROGATE: Final = re.compile("[\ud800-\udfff]")
"""Matches a lone surrogate, which is left when a sender truncates its text in the middle of an emoji."""

_PATH_OR_QUIET_AT: Final = re.compile(
    rf'(?<![\w.@{_QUIET_AT}-])(?>[\w-]++\.)++[a-z]{{2,}}+/[^\s<>"]*+|({_QUIET_AT})(?=\S)'
)
"""Its group is an ``@`` that `quiet` has flagged. That in ``mastodon.social/@bia`` is no mention, and stays intact."""

_BEFORE_HOST: Final = re.compile(r"(?<=@\u2060)(?=[\w-]++(?>\.[\w-]++)++/)")
"""U+034F goes here. It counts as a letter, so ``@socket.io/adapter`` is still no link after it is defused.

A new link would also move the end of a path, and so expose an ``@`` that was left intact.
"""

_HARMLESS_OR_SIGN: Final = re.compile(
    rf"[{URL}-{FENCED}][^{END}]*+|(?<=[a-zA-Z0-9])[*_~](?=[a-zA-Z0-9])|(?<!\S)[*_~](?= )|([{re.escape(SIGNS)}])"
)
"""Its group is a sign that is not in a mark, inside a word, or between spaces."""

_CODE_BLOCK: Final = re.compile(
    rf"(^[> \t]*+)?({FENCED}[^{END}\x0e]*+\x0e[^{END}]*+{END})(?:[ \t]++(?=(.?)))?", re.MULTILINE
)
"""Matches marked code of several lines, with the quote marks and spaces around it."""
_INDENTED: Final = re.compile(rf"^([ \t]*+)({LIST_MARK}.*(?:\n+\1[ \t].*)*)|^[ \t]+", re.MULTILINE)
"""Matches a list item with the lines that are nested in it, or else a line's indentation."""
_LINE_WITH_BACKTICKS: Final = re.compile(
    rf"^(?:.*?```|(?>.*?(?<![a-zA-Z0-9`])`(?![`\s])).*?(?:(?<=\S)`|[{CODE}{FENCED}])).*", re.MULTILINE
)
"""Matches a line in which a backtick may begin code."""

_UNSAFE_IN_URL: Final = re.compile(r"(\A.*?//[^/?#]*)|[^\w!#-'*-/:;=?@~]|[.,;:!?'*~]\Z", re.ASCII)
"""Matches a URL's scheme and host, which can't be escaped, or a character at which the board may end it."""
_IN_WORD: Final = re.compile(rf"(?!{UNSPACED.pattern})[{WORD}]")
_CONTINUES_NAME: Final = re.compile(r"(?:[.-]|_*+)[^\W_]")


def clean(text: str) -> str:
    """Return a text of the source without the characters that a post can't have."""
    return _SURROGATE.sub("\ufffd", _TERMINAL_CONTROL.sub("", _LINE_BREAK.sub("\n", text)))


def mark(kind: str, text: str) -> str:
    """Mark a text as a ``URL``, inline ``CODE``, ``FENCED`` code, or a ``MENTION`` such as ``@U1|ana``."""
    return kind + text.translate(_HIDDEN) + END if text.strip() else text


def comparable(marked: str) -> str:
    """Return a text without the marks of its links and inline code, and with its styles as in ``mrkdwn``."""
    return marked.translate(_COMPARABLE)


def labelled(label: str, url: str) -> str:
    """Mark a link with a label. On the board, a label is one line without code, mentions or other links."""
    if _ANY_MARK.search(label):
        return f"{label} ({mark(URL, url)})"
    return LINE_CONTENT.sub(lambda words: LABEL + words[0] + mark(TARGET, url), label)


def styled(marked: str, styles: str) -> str:
    """Mark each line of a text with any of `BOLD`, `ITALIC` and `STRUCK`."""
    return LINE_CONTENT.sub(rf"{styles}\g<0>{styles[::-1]}", marked)


def literal(marked: str, signs: str = SIGNS) -> str:
    """Flag the signs in a marked text, so that the board shows them instead of taking them for markup."""
    flags = {sign: LITERALS[SIGNS.index(sign)] for sign in signs}
    return _HARMLESS_OR_SIGN.sub(lambda match: flags.get(match[1], match[0]), marked)


def table(rows: list[list[str]]) -> str:
    """Mark a table whose first row is its header."""
    if not any(cell.strip() for row in rows for cell in row):
        return ""
    # A pipe gets a backslash, which a formula would keep.
    rows = [[literal(cell, "$\\") if "|" in cell else cell for cell in row] for row in rows]
    width = max(map(len, rows))
    header = rows[0] + [""] * (width - len(rows[0]))
    lines = (f"{CELL} {f' {CELL} '.join(row)} {CELL}" for row in (header, ["---"] * width, *rows[1:]))
    return "".join(re.sub(f"[\n\x0e{TABLE_END}]", " ", line) + "\n" for line in lines) + TABLE_END


def mentions_in(marked: str) -> Iterator[str]:
    """Return the marked mentions, including those in code."""
    return starmap(_label, _MENTION.findall(marked.translate(_SHOWN)))


def inline_code(text: str) -> str:
    return LINE_CONTENT.sub(lambda content: mark(CODE, content[0]), text)


def quoted(text: str) -> str:
    return "\n".join(f"> {line}" for line in text.splitlines())


def quiet(marked: str) -> str:
    """Flag each bare ``@name`` in a marked text, so that `write` defuses it with an invisible character."""
    return AT_SIGN.sub(_QUIET_AT, marked)


def write(marked: str, name_of: Callable[[str], str | None]) -> str:
    """Convert the marks of links, mentions and code to the board's markup.

    A space is inserted where the board would read a link, a mention or code together with its neighbour.

    :param name_of: returns the mention for an id such as ``@U1`` or ``#C1``, if it knows one.
    """
    pieces = _MARKED.split(marked)
    post = ["\n"]
    in_url = italic = False
    # The index in ``post`` after the last link or code. Only the text since then can change ``italic``.
    examined = 1
    for index in range(1, len(pieces), 3):
        prose, kind, hidden, after = pieces[index - 1 : index + 3]
        text = f"{kind}{hidden.translate(_SHOWN)}{END}"
        text = _MENTION.sub(lambda each: name_of(each[1]) or _label(*each.groups()), text).strip(kind + END)
        if kind == TARGET:  # Its brackets separate it from its neighbours.
            post.append(prose)
            italic, examined = ends_in_italics("".join(post[examined:]), italic=italic), len(post) + 1
            post.append(_whole_url(text, italic=False))
            in_url = True
            continue
        word, before = f"x{prose}x".rsplit(maxsplit=1)[-1], (prose or post[-1])[-1]
        in_url = (in_url and len(word) > len(prose) + 1) or bool(url_starts(word))
        joins_before = in_url or before == "`" or (kind in (URL, MENTION) and before.isalnum())
        post.append(prose + " " * joins_before)
        if kind == MENTION:
            joins_after = _CONTINUES_NAME.match(after) is not None
        else:
            italic, examined = ends_in_italics("".join(post[examined:]), italic=italic), len(post) + 1
            joins_after = after.startswith("`")
        if kind == URL:
            text = _whole_url(text, italic=italic)
            joins_after = len(url_at(text + after.replace(_QUIET_AT, "@"), 0, italic=italic)) > len(text)
        elif kind != MENTION:
            text = _fenced(text, kind == FENCED or (not joins_before and _IN_WORD.match(before) is not None))
        post.append(text + " " * joins_after)
        in_url = kind == URL and not joins_after
    return _defused("".join((*post[1:], pieces[-1])))


def _defused(text: str) -> str:
    """Put an invisible character after each flagged ``@``, unless the board finds it in a link or in code."""
    plain, done = text.replace(_QUIET_AT, "@"), 0
    pieces: list[str] = []
    for start, end in prose_pieces(plain) if plain != text else ():
        prose = _PATH_OR_QUIET_AT.sub(lambda at: "@\u2060" if at[1] else at[0], text[start:end])
        pieces += plain[done:start], _BEFORE_HOST.sub("\u034f", prose).replace(_QUIET_AT, "@")
        done = end
    return "".join(pieces) + plain[done:]


def _label(id_: str, label: str) -> str:
    return id_[0] + label.removeprefix(id_[0]) if label else id_


def without_false_code(marked: str) -> str:
    """Remove indentation, except inside lists, and replace the backticks that could enclose something."""
    marked = _CODE_BLOCK.sub(_on_own_lines, marked)
    marked = _INDENTED.sub(lambda match: (match[2] or "").replace(f"\n{match[1]}", "\n"), marked)
    return _LINE_WITH_BACKTICKS.sub(lambda line: line[0].replace("`", "‵"), marked)


def _on_own_lines(match: re.Match[str]) -> str:
    """Put a code block on its own lines. If all are indented or quoted, as in Markdown, undo that."""
    prefix, code, following = match.groups()
    lines = code.removesuffix(END).split("\x0e")
    # The second line may be a language's name, which `without_language_labels` has moved there.
    if lines[-1] == prefix and all(line.startswith(prefix) or not line for line in lines[2:]):
        code = code.replace(f"\x0e{prefix}", "\x0e")
    return ("\n" if prefix is None else "") + str(code) + ("\n" if following else "")


def _whole_url(url: str, *, italic: bool) -> str:
    """Percent-encode a URL if the board would take only a part of it for the link."""
    if url_starts(url)[:1] != [0] or url_at(url, 0, italic=italic) == url:
        return url
    url = url.removesuffix("?") if url.count("?") == 1 else url  # As %3F, it would join the path.
    url = _UNSAFE_IN_URL.sub(lambda match: match[1] or f"%{match[0].encode().hex('%').upper()}", url)
    return url[:-1] + "%5F" if url.endswith("_") else url


def _fenced(code: str, is_long: bool) -> str:
    """Enclose code in more backticks than it contains.

    :param is_long: whether to use at least three. Inside a word, a single backtick begins no code.
    """
    code = code.replace("`" * 9, "‵" * 9)  # The longest fence has nine.
    longest = max(map(len, re.findall("`+", code)), default=0)
    fence = "`" * (max(3, longest + 1) if is_long or longest else 1)
    blank = "\n" if "\n" in code else " "
    return fence + blank * code.startswith("`") + code + blank * code.endswith("`") + fence
