"""Files of posts: uploads piece by piece, and the lines that stand for files in a text."""

import re
from base64 import b64encode
from collections.abc import Awaitable, Callable, Iterable, Sequence
from typing import IO, Any, Final
from urllib.parse import quote

from bulletin.client.connection import Link
from bulletin.core.board.outcome import File
from bulletin.core.board.state import pieces_in
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.wire.requests import CancelUpload, Upload

CANCEL_TIMEOUT_SECONDS: Final = 1.0
"""Somebody who pressed Ctrl-C waits no longer.  If a cancellation is lost, the board removes the upload when it needs the space."""

Read = Callable[[int], Awaitable[bytes]]
"""Gives the next so many bytes of a file."""


async def upload(
    ask: Callable[[Upload], Awaitable[Any]],
    user: str,
    id_: str,
    read: Read,
    size: int,
    progress: Callable[[int], object] = lambda _: None,
) -> None:
    """Upload a file.

    :param ask: makes a request of the board, and repeats it if need be.
    :param progress: called with the number of bytes that the board has.
    """
    for number in range(1, pieces_in(size) + 1):
        await ask(Upload(user, id_, size, number, b64encode(await read(PIECE_BYTES)).decode()))
        progress(min(size, number * PIECE_BYTES))


def reader_of(file: IO[bytes]) -> Read:
    """Adapt a local file for `upload`."""

    async def read(size: int) -> bytes:
        return file.read(size)

    return read


async def cancel_uploads(link: Link, user: str, ids: Iterable[str], token: str | None = None) -> None:
    """Free the space of uploads that will never be posted."""
    await link.notify([CancelUpload(user, id_) for id_ in ids], CANCEL_TIMEOUT_SECONDS, token=token)


def line_of(page: str, id_: str, name: str) -> str:
    """A file in the text of its post, for clients that know no files.  Ours go by the post's list of files.

    :param page: the address of the page, or empty.
    """
    return f"{name} {page.rstrip('/')}/api/file/{id_}/{quote(name)}" if page else name


def split_file_lines(text: str, files: Sequence[File]) -> tuple[str, dict[str, str]]:
    """Split a post into the author's text and its trailing attachment lines, keyed by file id; see `line_of`."""
    lines = text.split("\n")
    found: dict[str, str] = {}
    while lines:
        unseen = (file for file in reversed(files) if file.id not in found)
        file = next((file for file in unseen if _stands_for(file, lines[-1])), None)
        if file is None:
            break
        found[file.id] = lines.pop()
    return "\n".join(lines), found


def _stands_for(file: File, line: str) -> bool:
    return re.fullmatch(rf"{re.escape(file.name)}( \S*/api/file/{re.escape(file.id)}/\S+)?", line) is not None


def size_of(size: float) -> str:
    """A size for a person."""
    for unit in ("B", "kB", "MB"):
        if size < 999.5:
            return f"{size:.3g} {unit}"
        size /= 1000
    return f"{size:.3g} GB"


def described(text: str, files: Sequence[File]) -> str:
    """The text of a post, then a line for each of its files: the name, the address if the text has it, and the size."""
    written, lines = split_file_lines(text, files)
    listed = (f"{lines.get(file.id, file.name)} ({size_of(file.size)})" for file in files)
    return "\n".join(filter(None, (written, *listed)))
