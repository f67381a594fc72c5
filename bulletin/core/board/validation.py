"""What is a valid name, text or operation id, and which names look the same to a person.

The rules are strict, since accepted texts are stored for ever, and sent to every reader.  A refusal names the field
and the reason.  Accepted texts are not changed: nothing is trimmed, folded or normalised.  So readers get what was
written, and two names are the same only if their bytes are.

Servers may disagree about a rare character, since the tables of Unicode differ between versions of Python.  So nothing
here decides how the log is applied.
"""

import re
import unicodedata
from collections.abc import Callable
from typing import Final

from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import (
    FILE_NAME_BYTES_MAX,
    ID_BYTES_MAX,
    MESSAGE_BYTES_MAX,
    NAME_BYTES_MAX,
    SECRET_BYTES_MAX,
)

UNSEEN: Final = (
    r"\s\xad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f\u200b-\u200f\u202a-\u202e\u2060-\u206f\u2800\u3164\ufeff\uffa0"
    r"\ufff9-\ufffb\U0001bca0-\U0001bca3\U0001d173-\U0001d17a"
)
"""Blank and invisible characters, for a set in a regular expression."""

_SELECTORS: Final = r"\ufe00-\ufe0f\U000e0100-\U000e01ef"
"""They choose between two forms of the character before them, such as a black and a red heart."""

_INVISIBLE: Final = re.compile(rf"(?!\s)[{UNSEEN}{_SELECTORS}]")
_VISIBLE: Final = re.compile(f"[^{UNSEEN}{_SELECTORS}]")


def look(name: str) -> str:
    """A form that all names have in common that look the same: composed, without invisible characters, with single blanks."""
    visible = name if name.isascii() else _INVISIBLE.sub("", unicodedata.normalize("NFC", name))
    return " ".join(visible.split())


def is_blank(text: str) -> bool:
    """Whether a text has no visible character."""
    return _VISIBLE.search(text) is None


RESERVED_NAMES: Final = frozenset({"servers", "replication", "replicate", "replica"})
"""Topics and names that the board, or a client that was written for it, uses for something else."""

CONTROL: Final = re.compile("[\x00-\x1f\x7f-\x9f\ud800-\udfff]")
"""Control characters and surrogates.  :meth:`str.isprintable` would differ between versions of Python."""

CONTROL_IN_TEXT: Final = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\ud800-\udfff]")
"""The same, but for tab, line feed and carriage return."""


class Text:
    """The check of a string.

    :param bytes_max: maximum length in bytes of UTF-8.  An empty text is always refused.
    :param is_empty: tells whether another text counts as empty, too.
    """

    def __init__(
        self,
        bytes_max: int,
        is_empty: Callable[[str], bool] | None = None,
        forbidden: re.Pattern[str] = CONTROL,
        reserved: frozenset[str] = frozenset(),
    ) -> None:
        self.bytes_max = bytes_max
        self._is_empty = is_empty
        self._forbidden = forbidden
        self._reserved = reserved

    def __call__(self, given: object, field: str) -> str:
        """Check a value, and return it.

        :param field: the field that it came in, for the refusal.
        :raises Refusal: with the field and the reason.
        """
        if not isinstance(given, str):
            raise Refusal(Code.INVALID_FIELD, field, Reason.MISSING if given is None else Reason.WRONG_TYPE)
        # What is printable has neither control characters nor half a surrogate pair.
        if not (given.isprintable() and len(given) * (1 if given.isascii() else 4) <= self.bytes_max):
            self._look_closely(given, field)
        if not given or (self._is_empty is not None and self._is_empty(given)):
            raise Refusal(Code.INVALID_FIELD, field, Reason.EMPTY)
        if given in self._reserved:
            raise Refusal(Code.RESERVED_NAME, field)
        return given

    def _look_closely(self, given: str, field: str) -> None:
        if len(given) > self.bytes_max:
            raise Refusal(Code.INVALID_FIELD, field, Reason.TOO_LONG)
        try:
            size = len(given.encode())
        except UnicodeEncodeError:
            raise Refusal(Code.INVALID_FIELD, field, Reason.NOT_UNICODE) from None
        if size > self.bytes_max:
            raise Refusal(Code.INVALID_FIELD, field, Reason.TOO_LONG)
        if self._forbidden.search(given):
            raise Refusal(Code.INVALID_FIELD, field, Reason.CONTROL_CHARACTER)


name: Final = Text(NAME_BYTES_MAX, str.isspace)
"""The name of a user or a channel that the request only reads."""

own_name: Final = Text(NAME_BYTES_MAX, str.isspace, reserved=RESERVED_NAMES)
"""A name that the request would register, write under or write to."""

message: Final = Text(MESSAGE_BYTES_MAX, forbidden=CONTROL_IN_TEXT)
"""The text of a post."""

new_message: Final = Text(MESSAGE_BYTES_MAX, is_blank, CONTROL_IN_TEXT)
"""The text of a post that is yet to be stored."""

secret: Final = Text(SECRET_BYTES_MAX)
"""A password or an invitation code."""

operation_id: Final = Text(ID_BYTES_MAX)
"""A request's own ``id``."""

_file_name: Final = Text(FILE_NAME_BYTES_MAX)


def file_name(given: object, field: str) -> str:
    """A file's name: no path.

    :raises Refusal: with the field and the reason.
    """
    text = _file_name(given, field)
    if "/" in text or text in {".", ".."}:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return text
