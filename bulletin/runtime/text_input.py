"""Decodes text that users supply through standard input, files and arguments.

chardet chooses among the UTF encodings and a list of code pages. A longer list reads more languages, but
misreads more short texts, so each kind of input has its own. ``python -m benchmarks.code_pages`` measures them.
"""

import io
import re
import sys
from collections.abc import Callable, Iterator, Sequence
from typing import Final, TextIO

from bulletin.core.errors import N_
from bulletin.core.limits import KIB, MESSAGE_BYTES_MAX
from bulletin.core.utf8 import normalize_line_breaks
from bulletin.runtime.errors import UsageError
from bulletin.system import SYSTEM

STDIN_BYTES_MAX: Final = 4 * MESSAGE_BYTES_MAX + 16
"""The maximum number of bytes to read from standard input.

It is about four times the message size limit, because a CRLF in UTF-16 shrinks from four bytes to one.
"""

_UNICODE: Final = ("ascii", "utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32")

NARROW: Final = ("cp1252",)
"""The code pages for passwords, names and other short texts."""

SPREADSHEETS: Final = (*NARROW, "cp850", "mac_roman")
"""The code pages in which a Western spreadsheet saves CSV: for Windows, DOS and the Mac."""

HTTP_POSTS: Final = (
    *NARROW,
    *("cp1251", "koi8-r", "cp866"),  # Cyrillic
    *("cp932", "euc-jp", "gb18030", "big5", "cp949"),  # Japanese, Chinese, Korean
)
"""The code pages for a post in a request. Others would garble short Portuguese, so a request must declare them."""

EXPORTS: Final = (
    *HTTP_POSTS,
    *("cp1250", "iso8859-2", "cp1254", "cp1257"),  # Central European, Turkish, Baltic
    *("cp1253", "cp1255", "cp1256", "cp874"),  # Greek, Hebrew, Arabic, Thai
)
"""The code pages for another chat's export, whose ASCII would make DOS and Mac look likely."""

PLAIN_POSTS: Final = (*EXPORTS, *SPREADSHEETS)
"""The code pages for a post with nothing around it."""

SENTENCE_BYTES_MIN: Final = 16
"""A shorter text shows no language, so it gets only the `NARROW` list."""

_CUT_LETTER: Final = re.compile(
    rb'(?<![^"=\n])[\x80-\xbf]{1,3}'
    rb'|(?:[\xc2-\xf4]|[\xe0-\xf4][\x80-\xbf]|[\xf0-\xf4][\x80-\xbf]{2})(?![^"&\r\n])'
)
"""Matches a UTF-8 letter's last bytes where a text begins, or its first bytes where a text ends.

A text may be a line, a string in JSON, or a value in a form.
"""

_CUTS_MAX: Final = 1000
"""Bounds the work for one post. It may have more than two cuts, because ``cut -b`` shortens every line."""

_SURROGATE: Final = re.compile("[\ud800-\udfff]")

_TERMINAL_SEQUENCE: Final = re.compile(
    r"\x1b(?:\[[0-?]*+[ -/]*+[@-~]|\][^\a\x1b]*+(?:\a|\x1b\\)|\(B)|[\b\x0e\x0f]"
)
"""Matches the colours, cursor movements and hyperlinks in a program's output."""


def detect_encoding(data: bytes, code_pages: Sequence[str] = NARROW, *, declared: str = "") -> str:
    """Return the likeliest encoding. It is UTF-8 for ASCII, and for binary data, which then fails to decode.

    :param code_pages: the candidates besides UTF and this system's code pages.
    :param declared: the code page that the sender names, which replaces all others.
    """
    import chardet  # noqa: PLC0415 - with its models, it takes 0.1 s and 30 MiB

    code_pages = code_pages if len(data) >= SENTENCE_BYTES_MIN else NARROW
    candidates = [declared] if declared else [*code_pages, *SYSTEM.legacy_encodings()]
    encoding = chardet.detect(
        data,
        include_encodings=[*_UNICODE, *candidates],
        no_match_encoding=candidates[0],
        max_bytes=len(data) + 1,
        prefer_superset=False,
    )["encoding"]
    return "utf-8" if encoding is None or encoding == "ascii" else encoding


def is_utf(encoding: str) -> bool:
    """Return whether a result of `detect_encoding` is certain, unlike the guess of a code page."""
    return encoding.lower().startswith("utf")


def normalize_text(text: str) -> str:
    """Remove a byte order mark, and replace all line breaks with line feeds."""
    return normalize_line_breaks(text.removeprefix("\ufeff").replace("\r\n", "\n").replace("\r", "\n"))


def decode(data: bytes, code_pages: Sequence[str] = NARROW, errors: str = "strict") -> str:
    """Decode bytes in their likeliest encoding, and normalize the text.

    :raises UnicodeDecodeError: the bytes are not text.
    """
    return normalize_text(data.decode(detect_encoding(data, code_pages), errors))


def mend_cut_letters(*parts: bytes) -> Sequence[bytes]:
    """Put U+FFFD for each letter that was cut in two at an end of a UTF-8 post, as ``tail -c`` does.

    Otherwise that one letter would make the whole post look like a code page. The bytes stay as they are
    unless the rest is UTF-8 and has an accent. For example, ``café`` in Windows-1252 also ends like a cut
    letter, but ``caf`` is no sign of UTF-8.

    :param parts: the texts of one post, which share an encoding.
    """
    whole = b"\n".join(parts)
    if _is_valid_utf_8(whole):
        return parts
    rest = _CUT_LETTER.sub(b"", whole, _CUTS_MAX)
    if rest.isascii() or not _is_valid_utf_8(rest):
        return parts
    return [_CUT_LETTER.sub("\ufffd".encode(), part) for part in parts]


def _is_valid_utf_8(data: bytes) -> bool:
    try:
        data.decode()
    except UnicodeDecodeError:
        return False
    return True


def decode_post(data: bytes, errors: str = "strict") -> str:
    """Like `decode`, for a post with nothing around it."""
    (mended,) = mend_cut_letters(data)
    return decode(mended, PLAIN_POSTS, errors)


def has_invalid_bytes(word: str) -> bool:
    """Return whether a text, such as an argument or a file's name, has bytes that Python left undecoded."""
    return bool(_SURROGATE.search(word))


def check_argument(word: str) -> str:
    """Return an argument or a variable that is not a path, normalized since a shell may take it from a file.

    :raises UsageError: it has invalid bytes.
    """
    if has_invalid_bytes(word):
        raise UsageError(
            N_("an argument is not valid {encoding} text. Check your terminal's character encoding"),
            encoding=sys.getfilesystemencoding().upper(),
        )
    return normalize_text(word)


def strip_terminal_sequences(text: str) -> str:
    """Remove the colours, cursor movements and hyperlinks from a program's output."""
    return _TERMINAL_SEQUENCE.sub("", text)


def read_lines(file: io.BufferedReader) -> Iterator[str]:
    """Yield the lines of a file or pipe without line endings, each as soon as it arrives.

    Undecodable bytes become lone surrogates, as in ``sys.argv``. A line from a pipe that ends in a lone CR is
    delayed until more input arrives, since an LF may follow.
    """
    encoding = detect_encoding(file.peek())
    if encoding.lower().startswith(("utf-16", "utf-32")):
        for line in io.TextIOWrapper(file, encoding, "replace"):
            yield normalize_text(line.removesuffix("\n"))
    else:
        # A pipe's first line says nothing about the others, so Latin-1 preserves the bytes of each.
        for line in io.TextIOWrapper(file, "latin-1"):
            yield decode_post(line.removesuffix("\n").encode("latin-1"), "surrogateescape")


def can_prompt() -> bool:
    """Return whether standard input is a terminal, so that the user can be prompted."""
    return sys.stdin is not None and not sys.stdin.closed and sys.stdin.isatty() and SYSTEM.is_interactive(0)


def is_terminal(file: TextIO | None) -> bool:
    """Return whether a file is a terminal that supports cursor movement."""
    try:
        return file is not None and file.isatty() and SYSTEM.moves_cursor(file.fileno())
    except ValueError:  # the file is closed
        return False


def text_from_argument(argument: str) -> str:
    """Return the text to post: the argument itself, or standard input if the argument is ``-``.

    :raises UsageError: standard input cannot be read, or the argument is ``--help``, which the user hardly meant
        to post.
    """
    if argument == "--help":
        raise UsageError(
            N_(
                "--help would be posted as text here. For help, put it before the arguments. To post "
                "it, use - and standard input"
            )
        )
    return read_standard_input() if argument == "-" else argument


def read_standard_input(decoder: Callable[[bytes], str] = decode_post) -> str:
    """Read and decode standard input, and strip its colours and its final line break."""
    if sys.stdin is None:
        raise stdin_closed_error()
    data = sys.stdin.buffer.read(STDIN_BYTES_MAX)
    try:
        text = strip_terminal_sequences(decoder(data))
    except UnicodeDecodeError:
        raise UsageError(N_("standard input is not text in a known encoding. Save it as UTF-8")) from None
    if len(data) == STDIN_BYTES_MAX or len(text.encode()) > MESSAGE_BYTES_MAX + 1:
        raise UsageError(
            N_("the text on standard input is longer than the limit of {most} KiB. Shorten it"),
            most=MESSAGE_BYTES_MAX // KIB,
        )
    return text.removesuffix("\n")


def stdin_closed_error() -> UsageError:
    """Return the error to raise when standard input is closed."""
    return UsageError(N_("standard input is closed, so there is no text to read"))


def at_terminal() -> bool:
    """Return whether both standard input and standard output are a terminal."""
    return is_terminal(sys.__stdin__) and is_terminal(sys.__stdout__)
