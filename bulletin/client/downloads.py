"""Saves downloaded files.  Their senders chose the names, so each name is made safe first."""

import os
import re
from collections.abc import AsyncIterator
from contextlib import suppress
from itertools import count
from pathlib import Path
from typing import BinaryIO, Final

from bulletin.core.board.validation import UNSEEN

NAME_BYTES_MAX: Final = 255
"""The longest name that common file systems take."""

EXTENSION_BYTES_MAX: Final = 32
"""A longer ending is no extension, and may be cut."""

_UNSAFE: Final = re.compile(
    rf"(?![ \xa0\u202f\u3000\u200c\u200d])[{UNSEEN}/\\\x00-\x1f\x7f-\x9f\ud800-\udfff]"
)
"""Path separators, and characters that control a terminal or disguise a name.  Spaces stay, and so do the joiners of emoji and of some scripts."""


def safe_name(name: str) -> str:
    """A name that stays in its folder, reads as what it is, and is neither hidden nor taken for an option or a home directory."""
    name = _UNSAFE.sub("_", name).strip()
    return f"_{name}" if not name or name.startswith((".", "-", "~")) else name


async def save(pieces: AsyncIterator[bytes], folder: Path, name: str) -> Path:
    """Write a file into a folder, under its safe name or, if that is taken, the next one such as ``name (2).pdf``."""
    with _create(folder, safe_name(name)) as file:
        path = Path(file.name)
        try:
            async for piece in pieces:
                file.write(piece)
        except BaseException:
            path.unlink()  # noqa: ASYNC240 - a moment
            raise
    return path


def _create(folder: Path, name: str) -> BinaryIO:
    folder.mkdir(parents=True, exist_ok=True)
    bytes_max = min(NAME_BYTES_MAX, os.pathconf(folder, "PC_NAME_MAX"))
    extension = Path(name).suffix
    if len(extension.encode()) > EXTENSION_BYTES_MAX:
        extension = ""
    for number in count(1):
        end = f" ({number}){extension}" if number > 1 else extension
        stem = name.removesuffix(extension).encode()[: bytes_max - len(end.encode())].decode(errors="ignore")
        with suppress(FileExistsError):
            return (folder / f"{stem}{end}").open("xb")
    raise AssertionError
