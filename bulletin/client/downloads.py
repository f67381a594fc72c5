"""Saves downloaded files. File names come from the sender, so they are sanitized first."""

import re
from collections.abc import AsyncIterator, Callable
from contextlib import suppress
from itertools import count
from pathlib import Path
from typing import BinaryIO, Final

from bulletin.core.board.text.validation import BLANK_CHARACTERS
from bulletin.core.utf8 import decode_prefix
from bulletin.system import SYSTEM

NAME_BYTES_MAX: Final = 255
"""The longest file name that common file systems allow."""

EXTENSION_BYTES_MAX: Final = 32
"""A longer suffix is not treated as an extension, and may be truncated."""

_UNSAFE: Final = re.compile(
    rf"(?![ \xa0\u202f\u3000\u200c\u200d])[{BLANK_CHARACTERS}/\\\x00-\x1f\x7f-\x9f\ud800-\udfff]"
)
"""Matches path separators, and characters that control a terminal or disguise a name.

Spaces are allowed, and so are the joiners that emoji and some scripts need.
"""


def safe_name(name: str) -> str:
    """Sanitize a file name.

    The result can't leave its folder or pose as another name. It is not a hidden file, and a shell doesn't
    take it for an option or a home directory.
    """
    name = _UNSAFE.sub("_", name).strip()
    return f"_{name}" if not name or name.startswith((".", "-", "~")) else name


async def save(
    pieces: AsyncIterator[bytes], folder: Path, name: str, progress: Callable[[int], object] = lambda _: None
) -> Path:
    """Write a file under its sanitized name, and return its path.

    If the name is taken, a number is added, as in ``name (2).pdf``.

    :param progress: called with the number of bytes written so far.
    """
    file = _create_unique(folder, SYSTEM.valid_file_name(safe_name(name)))
    path = Path(file.name)
    try:
        with file:
            async for piece in pieces:
                file.write(piece)
                progress(file.tell())
    except BaseException:  # the file is closed by now, as Windows requires
        path.unlink()  # noqa: ASYNC240 - blocks only briefly
        raise
    return path


def _create_unique(folder: Path, name: str) -> BinaryIO:
    folder.mkdir(parents=True, exist_ok=True)
    bytes_max = min(NAME_BYTES_MAX, SYSTEM.file_name_bytes_max(folder))
    extension = Path(name).suffix
    if len(extension.encode()) > EXTENSION_BYTES_MAX:
        extension = ""
    for number in count(1):
        suffix = f" ({number}){extension}" if number > 1 else extension
        stem = decode_prefix(name.removesuffix(extension).encode(), bytes_max - len(suffix.encode()))
        path = folder / SYSTEM.valid_file_name(f"{stem}{suffix}")  # the cut may have left a final dot
        if not path.is_dir():  # Windows would raise PermissionError
            with suppress(FileExistsError):
                return path.open("xb")
    raise AssertionError
