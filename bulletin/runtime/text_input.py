"""Text that people bring, from standard input, files and arguments: one rule for all of it.

A byte order mark is no text, and tells UTF-8 from UTF-16.  Without one it is UTF-8, or else what the locale uses, or else what
older programs for Windows write.  Every
line break is a line feed.
"""

import codecs
import io
import locale
import os
import re
import sys
from collections.abc import Iterator
from typing import Final, TextIO

from bulletin.core.limits import KIB, MESSAGE_BYTES_MAX
from bulletin.core.wire.texts import with_line_feeds
from bulletin.language import N_
from bulletin.runtime.options import Mistake

STDIN_BYTES_MAX: Final = 4 * MESSAGE_BYTES_MAX + 16
"""Bytes that are read of a text: in UTF-16 a line end takes four."""

_UNLIKELY: Final = re.compile("[^\0-\x7fÀÁÂÃÇÉÊÍÓÔÕÚÜàáâãçéêíóôõúüñÑªº°§€«»‘’“”–—…]")
"""What the letters of other encodings become if they are read as Windows-1252."""

_UTF_16: Final = (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)


def decode(data: bytes) -> str:
    """The text of some bytes.

    :raises UnicodeDecodeError: they are none; its ``encoding`` is what they were taken for.
    """
    if data.startswith(_UTF_16):
        text = data.decode("utf-16")
    else:
        data = data.removeprefix(codecs.BOM_UTF8)
        try:
            text = data.decode()
        except UnicodeDecodeError:
            if locale_encoding() != "utf-8":
                text = data.decode(locale_encoding())
            else:
                text = data.decode("cp1252", "replace")
                if _UNLIKELY.search(text):  # another encoding: a guess would be posted
                    raise
    return with_line_feeds(text.replace("\r\n", "\n").replace("\r", "\n"))


def lines(file: io.BufferedReader) -> Iterator[str]:
    """The lines of a file or a pipe without their ends, each as soon as it is there.

    Bytes that are no text come as lone surrogates, as in Python's arguments.  After a CR alone a pipe's line comes with
    the next one, since an LF may follow.
    """
    wide = file.peek(2).startswith(_UTF_16)
    # Latin-1 keeps every byte as it is: each line may have another encoding, or a mark where files were put together.
    for line in io.TextIOWrapper(file, "utf-16" if wide else "latin-1", "replace"):
        data = line.removesuffix("\n").encode("utf-8" if wide else "latin-1")
        try:
            yield decode(data)
        except UnicodeDecodeError:
            yield data.decode(errors="surrogateescape")


def locale_encoding() -> str:
    """What a terminal of this locale writes and reads."""
    encoding = codecs.lookup(locale.getencoding()).name
    return "utf-8" if encoding == "ascii" else encoding


def can_ask() -> bool:
    """Whether a person can type an answer."""
    return sys.stdin is not None and not sys.stdin.closed and sys.stdin.isatty()


def is_terminal(file: TextIO | None) -> bool:
    """Whether a person can be at the other end of this, at a terminal that can place its cursor."""
    try:
        capable = os.environ.get("TERM", "").lower() not in {"", "dumb", "unknown"}
        return file is not None and file.isatty() and capable
    except ValueError:  # it is closed
        return False


def text_of(word: str) -> str:
    """The text to post: the word itself, or for ``-`` what standard input has.

    :raises Mistake: there is none, or the word asks for help: nothing that was posted can be taken back.
    """
    if word == "--help":
        raise Mistake(
            N_("--help would be posted here. For help, put it first. To post it, use - and standard input")
        )
    return standard_input() if word == "-" else word


def standard_input() -> str:
    """The text of standard input, without its last line end."""
    if sys.stdin is None:
        raise closed()
    data = sys.stdin.buffer.read(STDIN_BYTES_MAX)
    try:
        found = decode(data)
    except UnicodeDecodeError as error:
        raise Mistake(
            N_("standard input is not valid {encoding}. Save the text as UTF-8"),
            encoding=error.encoding.upper(),
        ) from None
    if len(data) == STDIN_BYTES_MAX or len(found.encode()) > MESSAGE_BYTES_MAX + 1:
        raise Mistake(N_("standard input is longer than {most} KiB"), most=MESSAGE_BYTES_MAX // KIB)
    return found.removesuffix("\n")


def closed() -> Mistake:
    """What to say where there is no standard input."""
    return Mistake(N_("standard input is closed"))
