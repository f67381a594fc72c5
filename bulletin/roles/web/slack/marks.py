"""Marks the links, mentions and code of a message, and writes them so that the board reads them as such.

Slack says exactly what is a link, a mention or code. The board guesses that from the neighbouring characters,
which are known only when the post is complete. So the converter first builds a *marked* text, in which each
such piece stands between control characters: ``<!here>`` becomes ``MENTION + "@here" + END``. Then `to_post`
writes the board's markup. A sender can't forge a mark, because `clean` removes control characters.
"""

import re
from collections.abc import Callable
from itertools import starmap
from typing import Final

from bulletin.core.board.text.indentation import LIST_MARK
from bulletin.core.board.text.mentions import AT_SIGN, UNSPACED
from bulletin.core.board.text.names import NameIndex
from bulletin.core.formatting.emphasis import WORD, ends_in_italics
from bulletin.core.formatting.links import url_at, url_starts
from bulletin.core.formatting.mentions import find_mentions
from bulletin.core.limits import MENTIONS_MAX

URL, MENTION, CODE, FENCED, END, _QUIET_AT = "\x01\x02\x03\x04\x05\x06"

LINE_CONTENT: Final = re.compile(r"\S(?:.*\S)?")
"""Matches a line without its outer spaces. Inline markup must touch its words, and can't span lines."""

_MARKED: Final = re.compile(f"([{URL}-{FENCED}])([^{END}]*){END}")
_MENTION: Final = re.compile(f"{MENTION}([^|{END}]*)\\|?([^{END}]*){END}")
_HIDDEN: Final = str.maketrans(f"\n`@:~{MENTION}{END}", "\x0e\x0f\x10\x11\x12\x13\x14")
"""Inside a mark, swaps special characters for placeholders, so that the patterns for prose don't match there.

A line break becomes U+000E. `MENTION` and `END` are hidden too, because code may contain a marked mention.
"""
_SHOWN: Final = {hidden: shown for shown, hidden in _HIDDEN.items()}

_LINE_BREAK: Final = re.compile("\r\n|[\r\v\f\x85\u2028\u2029]")
_TERMINAL_CONTROL: Final = re.compile(r"\x1b\[[\d;?]*+[A-Za-z]|[\x00-\x08\x0e-\x1f\x7f-\x9f]")
"""Matches colour codes and other control characters, which build logs contain and the board refuses."""
_SURROGATE: Final = re.compile("[\ud800-\udfff]")
"""Matches a lone surrogate, which is left when a sender truncates its text in the middle of an emoji."""

_URL_OR_QUIET_AT: Final = re.compile(
    rf"(?:https?://|(?<![\w.@{_QUIET_AT}-])(?>[\w-]++\.)++[a-z]{{2,}}+/)"
    rf'(?>[^\s<>"`‵()]|\([^\s()]*+\))*+|({_QUIET_AT})(?=\S)'
)
"""Its group is an ``@`` that `quiet` has flagged. URLs match as a whole, so that their ``@`` stays intact."""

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
    """Return a text without the marks of its links and inline code."""
    return marked.translate(_SHOWN | dict.fromkeys(map(ord, URL + CODE + END)))


def inline_code(text: str) -> str:
    return LINE_CONTENT.sub(lambda content: mark(CODE, content[0]), text)


def quoted(text: str) -> str:
    return "\n".join(f"> {line}" for line in text.splitlines())


def quiet(marked: str) -> str:
    """Flag each bare ``@name`` in a marked text, so that `to_post` defuses it with an invisible character."""
    return AT_SIGN.sub(_QUIET_AT, marked)


def to_post(marked: str, name_of: Callable[[str], str | None] = lambda _: None) -> str:
    """Convert a marked text to the board's markup.

    A space is inserted where the board would read a link, a mention or code together with its neighbour.

    :param name_of: returns the mention for an id such as ``@U1`` or ``#C1``, if it knows one.
    """
    pieces = _MARKED.split(_without_false_code(marked))
    post = ["\n"]
    in_url = italic = False
    # The index in ``post`` after the last link or code. Only the text since then can change ``italic``.
    examined = 1
    for index in range(1, len(pieces), 3):
        prose, kind, hidden, after = pieces[index - 1 : index + 3]
        text = f"{kind}{hidden.translate(_SHOWN)}{END}"
        text = _MENTION.sub(lambda each: name_of(each[1]) or _label(*each.groups()), text).strip(kind + END)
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
    text = "".join((*post[1:], pieces[-1]))
    return _URL_OR_QUIET_AT.sub(lambda at: "@\u2060" if at[1] else at[0], text).replace(_QUIET_AT, "@")


def with_lost_mentions(marked: str) -> str:
    """Like `to_post`, but repeat in a first line the mentions that a quote or code would hide."""
    post, nobody = to_post(marked), NameIndex()  # Without names, the board lists every mention as unknown.
    found = find_mentions(post, nobody)
    wanted = starmap(_label, _MENTION.findall(marked.translate(_SHOWN))[:MENTIONS_MAX])
    lost = " ".join(
        mention
        for mention, own in {each: find_mentions(each, nobody) for each in wanted}.items()
        if own.everyone > found.everyone or {*own.unknown} - {*found.unknown}
    )
    return f"{lost}\n{post}" if lost else post


def _label(id_: str, label: str) -> str:
    return id_[0] + label.removeprefix(id_[0]) if label else id_


def _without_false_code(marked: str) -> str:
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
