"""Reads a JSON list of objects one by one. Parsed at once, a file can take 30 times its size in memory."""

import io
import json
import re
from collections.abc import Iterator
from typing import Any, Final

from bulletin.cli.archive import Archive, damage_error
from bulletin.core.errors import N_
from bulletin.core.limits import MIB
from bulletin.i18n import UserError

OBJECT_LENGTH_MAX: Final = 4 * MIB

_DECODER: Final = json.JSONDecoder(strict=False)
_TOKEN: Final = re.compile(r"\S")
_LITERAL_LENGTH_MAX: Final = 12
"""The decoder reports a truncated literal or escape at its beginning, up to this far from the end."""


def read_objects(archive: Archive, path: str, encoding: str) -> Iterator[dict[str, Any]]:
    """Yield the objects of a file.

    :raises UserError: the file is damaged, is no list of objects, or has an object that is too large.
    """
    with archive.open(path) as file:
        try:
            yield from _Reader(io.TextIOWrapper(file, encoding), path).objects()
        except UserError:  # It is a ValueError too.
            raise
        except (ValueError, RecursionError) as error:
            # A decoder's line number would be that in the window.
            raise damage_error(path, getattr(error, "msg", str(error))) from None


class _Reader:
    """Moves a window of `OBJECT_LENGTH_MAX` characters over a file."""

    def __init__(self, file: io.TextIOBase, path: str) -> None:
        self._file: Final = file
        self._path: Final = path
        self._window = ""
        self._position = 0

    def objects(self) -> Iterator[dict[str, Any]]:
        self._require("[")
        self._position += 1
        has_next = not self._skip("]")
        while has_next:
            self._require("{")
            yield self._object()
            has_next = self._skip(",")
            if not (has_next or self._skip("]")):
                raise ValueError("Expecting ',' or ']'")
        if self._peek():
            raise ValueError("Extra data")

    def _advance(self) -> bool:
        """Begin the window at the current position, and return whether it has gained any text."""
        rest = self._window[self._position :]
        self._window, self._position = rest + self._file.read(OBJECT_LENGTH_MAX - len(rest)), 0
        return len(self._window) > len(rest)

    def _peek(self) -> str:
        """Skip blanks, and return the next character, or an empty string at the end of the file."""
        while not (token := _TOKEN.search(self._window, self._position)):
            self._position = len(self._window)
            if not self._advance():
                return ""
        self._position = token.start()
        return token[0]

    def _skip(self, character: str) -> bool:
        is_next = self._peek() == character
        self._position += is_next
        return is_next

    def _require(self, character: str) -> None:
        if not self._peek():
            raise ValueError("Expecting value")
        if self._peek() != character:
            raise UserError(
                N_("{file} is not a list of objects, as in an export from Slack."), file=self._path
            )

    def _object(self) -> Any:
        try:
            parsed, end = _DECODER.raw_decode(self._window, self._position)
        except json.JSONDecodeError as error:
            rest = len(self._window) - error.pos
            if self._advance():
                return self._object()
            is_cut = rest <= _LITERAL_LENGTH_MAX or error.msg.startswith("Unterminated")
            if not is_cut or len(self._window) < OBJECT_LENGTH_MAX:
                raise
            template = N_("{file} has an entry of more than {most} MiB. Remove it, or export again.")
            raise UserError(template, file=self._path, most=OBJECT_LENGTH_MAX // MIB) from None
        self._position = end
        return parsed
