"""Uploads of attachments, and the lines that represent attachments in the text of a post."""

import time
from base64 import b64decode
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Sequence
from typing import IO, Any, Final
from urllib.parse import quote

from bulletin.client.connection import BoardConnection, Refused
from bulletin.core.board.content.attachments import piece_count
from bulletin.core.board.model import File
from bulletin.core.errors import Reason
from bulletin.core.formatting.captions import split_attachment_lines
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.operations.files import Attachment, CancelUpload, Download, Upload
from bulletin.core.operations.replies import FileRead
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire.pacing import (
    CHUNK_PIECES_MAX,
    CLIENT_CHUNK_SECONDS_MAX,
    DOWNLOAD_PIECES,
    DOWNLOAD_PIECES_MAX,
    Pacer,
)

CANCEL_TIMEOUT_SECONDS: Final = 1.0
"""How long to wait for uploads to be cancelled, which delays the exit after Ctrl-C.

If a cancellation is lost, the board evicts the upload when it needs the space.
"""

ReadBytes = Callable[[int], Awaitable[bytes]]
"""A function that takes a byte count, and reads that many bytes from a file."""


async def upload(
    ask: Callable[[Upload], Awaitable[Any]],
    user: str,
    id_: str,
    read: ReadBytes,
    size: int,
    progress: Callable[[int], object] = lambda _: None,
    *,
    board_seconds: Callable[[], float | None] = lambda: None,
    is_local: bool = False,
) -> None:
    """Upload a file in binary chunks, which have as many pieces as the link carries without delaying posts.

    :param ask: sends a request to the board, with retries.
    :param progress: called with the number of bytes uploaded so far.
    :param board_seconds: returns the board's time for the latest chunk, if a web role has reported it.
    :param is_local: whether the whole board runs on this machine.
    """
    first = CHUNK_PIECES_MAX if is_local else 1
    pacer = Pacer(first, seconds_max=CLIENT_CHUNK_SECONDS_MAX, is_local=is_local)
    sent, unsent = 0, b""
    while sent < piece_count(size):
        pieces = min(pacer.begin(time.monotonic()), piece_count(size) - sent)
        # The reading is timed too, so a slow source gets small chunks, and its upload never looks idle.
        length = pieces * PIECE_BYTES
        if not unsent:
            unsent = await read(length)
        else:
            pieces = min(pieces, piece_count(len(unsent)))
        try:
            await ask(Upload(user, id_, size, sent + 1, unsent[:length]))
        except Refused as refused:
            if refused.refusal.reason is not Reason.PROXY_LIMIT or pieces == 1:
                raise
            pacer = Pacer(most=pieces // 2, seconds_max=CLIENT_CHUNK_SECONDS_MAX)
            continue
        unsent = unsent[length:]
        pacer.end(pieces, time.monotonic(), board_seconds())
        sent += pieces
        progress(min(size, sent * PIECE_BYTES))


class FileReader:
    """Fetches the pieces of one file, as many at a time as the link carries without delay.

    :param ask: sends a request to the board, with retries.
    :param is_local: whether the whole board runs on this machine.
    """

    def __init__(
        self,
        ask: Callable[[Download], Awaitable[FileRead]],
        user: str,
        id_: str,
        *,
        is_local: bool = False,
    ) -> None:
        self._ask: Final = ask
        self._user: Final = user
        self._id: Final = id_
        self._pacer: Final = Pacer(
            DOWNLOAD_PIECES_MAX if is_local else DOWNLOAD_PIECES,
            DOWNLOAD_PIECES_MAX,
            CLIENT_CHUNK_SECONDS_MAX,
            is_local=is_local,
        )
        self._level = ReadLevel.LINEARIZABLE

    async def read(self, since: int) -> FileRead:
        """Return the pieces that follow piece number ``since``."""
        limit = self._pacer.begin(time.monotonic())
        reply = await self._ask(Download(self._level, self._user, self._id, since, binary=True, limit=limit))
        if reply.pieces:
            self._pacer.end(len(reply.pieces), time.monotonic())
        self._level = ReadLevel.LOCAL  # The contents never change, so any server that knows the file will do.
        return reply


def pieces_of(reply: FileRead) -> list[bytes]:
    """Return the contents of a reply's pieces. Over HTTP they are in base64, even if bytes were requested."""
    return [piece if isinstance(piece, bytes) else b64decode(piece) for piece in reply.pieces]


async def download(
    ask: Callable[[Download], Awaitable[FileRead]], user: str, id_: str
) -> AsyncIterator[bytes]:
    """Yield the contents of a file, piece by piece.

    :param ask: sends a request to the board, with retries.
    """
    reader, since, more = FileReader(ask, user, id_), 0, True
    while more:
        reply = await reader.read(since)
        for piece in pieces_of(reply):
            yield piece
        since, more = since + len(reply.pieces), reply.more


def async_reader(file: IO[bytes]) -> ReadBytes:
    """Adapt a local file for `upload`."""

    async def read(size: int) -> bytes:
        return file.read(size)

    return read


async def cancel_uploads(
    link: BoardConnection, user: str, ids: Iterable[str], token: str | None = None
) -> None:
    """Free the space of uploads that will never be posted."""
    await link.send_best_effort([CancelUpload(user, id_) for id_ in ids], CANCEL_TIMEOUT_SECONDS, token=token)


def attachment_line(page: str, id_: str, name: str) -> str:
    """Return the line that represents an attachment in the text of a post.

    The line is for clients without support for attachments. Ours use the post's list of files.

    :param page: the URL of the board's web page, or empty if it is unknown.
    """
    return f"{name} {page.rstrip('/')}/api/file/{id_}/{quote(name)}" if page else name


def format_size(size: float) -> str:
    """Format a size in bytes for display, such as ``1.23 MB``."""
    for unit in ("B", "kB", "MB"):
        if size < 999.5:
            return f"{size:.3g} {unit}"
        size /= 1000
    return f"{size:.3g} GB"


def text_with_attachments(text: str, files: Sequence[File], page: str = "") -> str:
    """Return the text of a post, followed by a line for each attachment: name, URL, size and description.

    :param page: the current URL of the web page, if known. The text has the one from when it was posted.
    """
    body, lines = split_attachment_lines(text, files)
    if page:
        lines = {file.id: attachment_line(page, file.id, file.name) for file in files}
    file_lines = (
        with_description(f"{lines.get(file.id, file.name)} ({format_size(file.size)})", file)
        for file in files
    )
    return "\n".join(filter(None, (body, *file_lines)))


def with_description(label: str, file: File) -> str:
    """Return an attachment's label, followed on the same line by its description, if it has one."""
    return f"{label}: {' '.join(file.description.split())}" if file.description else label


def with_attachment_lines(text: str, files: Iterable[Attachment | File], page: str) -> str:
    return "\n".join(filter(None, (text, *(attachment_line(page, file.id, file.name) for file in files))))
