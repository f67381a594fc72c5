"""Finds the encoding of an export's file, which may be too large for memory."""

from typing import Final

from bulletin.cli.archive import Archive
from bulletin.core.limits import KIB
from bulletin.runtime.text_input import EXPORTS, detect_encoding

_BLOCK_BYTES: Final = 32 * KIB


def file_encoding(archive: Archive, path: str) -> str:
    """Detect the encoding where the file first leaves ASCII. An editor may have saved it in a code page."""
    with archive.open(path) as file:
        block = file.read(_BLOCK_BYTES)
        while (following := file.read(_BLOCK_BYTES)) and block.isascii():
            block = following
    return detect_encoding(block + following, EXPORTS)
