"""Validation of names, texts and operation ids, and detection of look-alike names.

The rules are strict, because accepted texts are stored permanently and sent to every reader. A refusal names
the field and the reason. Accepted texts are never trimmed, case-folded or normalised, so readers get exactly
what was written, and two names are equal only if their bytes are.

Servers may disagree about a rare character, because Unicode tables differ between Python versions. So nothing
here may influence how the log is applied.
"""

import re
import unicodedata
from collections.abc import Callable
from typing import Final

from bulletin.core.errors import Code, Reason, Refusal, Subject
from bulletin.core.limits import (
    FILE_NAME_BYTES_MAX,
    ID_BYTES_MAX,
    MESSAGE_BYTES_MAX,
    NAME_BYTES_MAX,
    SECRET_BYTES_MAX,
)
from bulletin.core.utf8 import decode_prefix

BLANK_CHARACTERS: Final = (
    r"\s\xad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f\u200b-\u200f\u202a-\u202e\u2060-\u206f\u2800\u3164\ufeff\uffa0"
    r"\ufff9-\ufffb\U0001bca0-\U0001bca3\U0001d173-\U0001d17a"
)
"""Whitespace and invisible characters, as the contents of a regular expression's character class."""

_VARIATION_SELECTORS: Final = r"\ufe00-\ufe0f\U000e0100-\U000e01ef"
"""Variation selectors, which choose a form of the preceding character, such as a black or a red heart."""

_INVISIBLE: Final = re.compile(rf"(?!\s)[{BLANK_CHARACTERS}{_VARIATION_SELECTORS}]")
_VISIBLE: Final = re.compile(f"[^{BLANK_CHARACTERS}{_VARIATION_SELECTORS}]")


NORMALIZED_CHARACTERS_MAX: Final = 512
"""Unicode normalization is quadratic in the marks on one letter, so it is applied to no more than this at a time."""


def compose_start(text: str) -> str:
    """Return a text whose first :data:`NORMALIZED_CHARACTERS_MAX` characters are in NFC."""
    return unicodedata.normalize("NFC", text[:NORMALIZED_CHARACTERS_MAX]) + text[NORMALIZED_CHARACTERS_MAX:]


def visible_form(name: str) -> str:
    """Return the form shared by all look-alikes of a name: NFC, without invisible characters or extra spaces."""
    visible = name if name.isascii() else _INVISIBLE.sub("", compose_start(name))
    return " ".join(visible.split())


def is_blank(text: str) -> bool:
    """Return whether a text has no visible character."""
    return _VISIBLE.search(text) is None


RESERVED_NAMES: Final = frozenset({"servers", "replication", "replicate", "replica"})
"""Names that no user or channel may have, because the board or existing clients use them as topics."""

ERASED_NAME: Final = "(erased)"
"""Stands for an erased user in deleted posts and in the audit log."""

ANONYMOUS_NAME: Final = "(anonymous)"
"""The pseudonym under which anonymous questions and their askers' follow-ups are stored."""

CONTROL: Final = re.compile("[\x00-\x1f\x7f-\x9f\ud800-\udfff]")
"""Matches control characters and surrogates. Unlike :meth:`str.isprintable`, it is the same in every Python version."""

CONTROL_IN_TEXT: Final = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\ud800-\udfff]")
"""Matches control characters and surrogates, except tab, line feed and carriage return."""


_COMPOSED: Final = re.compile(
    r"[\U0001f1e6-\U0001f1ff]{2}"
    rf"|.(?>[\u0300-\u036f\u20e3\U0001f3fb-\U0001f3ff\U000e0020-\U000e007f{_VARIATION_SELECTORS}]|\u200d.?)++"
)
"""Matches what users see as one character: a flag, a letter with combining accents, or a composed emoji."""


def check_length(text: str, bytes_max: int, field: str, subject: Subject | None = None) -> None:
    """Refuse a text with more than ``bytes_max`` bytes of UTF-8, and tell how many of its characters fit."""
    encoded = text[: bytes_max + 1].encode(errors="replace")
    if len(encoded) > bytes_max:
        fitting = len(decode_prefix(encoded, bytes_max))
        # The first code point that doesn't fit may belong to the character before it, which then doesn't count.
        fits = len(_COMPOSED.sub(".", text[: fitting + 1])) - 1
        raise Refusal(Code.INVALID_FIELD, field, Reason.TOO_LONG, subject=subject, fits=fits)


class Text:
    """A validator for strings.

    :param bytes_max: the maximum length in UTF-8 bytes.
    :param is_empty: returns whether a text counts as empty. The empty string is always refused.
    :param subject: what a refusal calls the text, if the field's name doesn't tell.
    """

    def __init__(
        self,
        bytes_max: int,
        is_empty: Callable[[str], bool] | None = None,
        forbidden: re.Pattern[str] = CONTROL,
        reserved: frozenset[str] = frozenset(),
        subject: Subject | None = None,
    ) -> None:
        self._subject = subject
        self.bytes_max = bytes_max
        self._is_empty = is_empty
        self.forbidden = forbidden
        self._reserved = reserved

    def __call__(self, value: object, field: str) -> str:
        """Validate a value, and return it.

        :param field: the name of the field that held the value, for the refusal.
        :raises Refusal: the value is invalid.
        """
        if not isinstance(value, str):
            raise Refusal(Code.INVALID_FIELD, field, Reason.MISSING if value is None else Reason.WRONG_TYPE)
        # Fast path: a printable string has no control characters and no lone surrogates.
        if not (value.isprintable() and len(value) * (1 if value.isascii() else 4) <= self.bytes_max):
            self._check_size_and_characters(value, field)
        if not value or (self._is_empty is not None and self._is_empty(value)):
            raise Refusal(Code.INVALID_FIELD, field, Reason.EMPTY, subject=self._subject)
        if value in self._reserved:
            raise Refusal(Code.RESERVED_NAME, field)
        return value

    def _check_size_and_characters(self, value: str, field: str) -> None:
        check_length(value, self.bytes_max, field, self._subject)
        try:
            value.encode()
        except UnicodeEncodeError:
            raise Refusal(Code.INVALID_FIELD, field, Reason.NOT_UNICODE, subject=self._subject) from None
        if self.forbidden.search(value):
            raise Refusal(Code.INVALID_FIELD, field, Reason.CONTROL_CHARACTER, subject=self._subject)


name: Final = Text(NAME_BYTES_MAX, str.isspace)
"""Validates a user or channel name in a read request. Reserved names are accepted."""

writable_name: Final = Text(NAME_BYTES_MAX, str.isspace, reserved=RESERVED_NAMES)
"""Validates a user or channel name in a write request. Reserved names are refused."""

message: Final = Text(MESSAGE_BYTES_MAX, forbidden=CONTROL_IN_TEXT)
"""Validates the text of a stored post."""

new_message: Final = Text(MESSAGE_BYTES_MAX, is_blank, CONTROL_IN_TEXT)
"""Validates the text of a new post, which must have a visible character."""

secret: Final = Text(SECRET_BYTES_MAX)
"""Validates a password or an invitation code."""

operation_id: Final = Text(ID_BYTES_MAX)
"""Validates the ``id`` that a client chose for its request."""

_file_name: Final = Text(FILE_NAME_BYTES_MAX, subject=Subject.FILE)


def file_name(value: object, field: str) -> str:
    """Validate a file name, which must not be a path, and return it.

    :raises Refusal: the name is invalid.
    """
    text = _file_name(value, field)
    if "/" in text or text in {".", ".."}:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return text
