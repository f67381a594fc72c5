"""Uploads the attachments of a post, from disk or memory, so that a retry of the post resumes them."""

import asyncio
import errno
import os
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from hashlib import sha256
from io import BytesIO, IOBase, StringIO
from pathlib import Path
from typing import IO, Any, Final, TypedDict

from twisted.internet.defer import CancelledError

from bulletin.client.arguments import clean_text, wrong_type
from bulletin.client.attachments import cancel_uploads, format_size, upload
from bulletin.client.connection import BoardConnection, Refused
from bulletin.client.mistakes import log
from bulletin.client.outages import retry_in_handler
from bulletin.core.errors import N_, Code
from bulletin.core.limits import MIB
from bulletin.core.operations.files import UNKNOWN_TYPE, Attachment, Upload
from bulletin.core.operations.replies import PieceStored
from bulletin.runtime.media_types import guess_media_type
from bulletin.runtime.text_input import decode, has_invalid_bytes

UPLOAD_IDS_MAX: Final = 32
"""The maximum number of upload ids to try for one attachment.

An id cannot be used again once its upload has been cancelled or evicted by the board.
"""

Files = Sequence[str | Path | tuple[str, bytes | str | IO[Any]]]
"""Attachments as callers pass them: each is a path, or a name with the content."""

Descriptions = str | Sequence[str | None]
"""A text for each of the `Files`. A single file needs no list."""

Source = Path | tuple[str, bytes]

Progress = Callable[[str, int, int], object]

_EXPECTED: Final = "a list of paths or pairs, such as ['plano.pdf', ('notas.csv', data)]"


def sources_of(files: object) -> list[Source]:
    """Check a ``files`` argument. File objects are read now, because a retry needs their content again."""
    if not files:
        return []
    if isinstance(files, str | bytes | Mapping | IOBase) or not isinstance(files, Iterable):
        files = [files]
    return [_source_of(file) for file in files]


def _source_of(file: object) -> Source:
    match file:
        case str() | os.PathLike():
            return Path(file)
        case (str(name), content):
            if isinstance(content, BytesIO | StringIO):
                content = content.getvalue()  # after a write, its position is at the end
            elif hasattr(content, "read"):
                content = content.read()
            if not isinstance(content, str | bytes | bytearray | memoryview):
                raise wrong_type(f"the content of {name!r} as bytes, a str or an open file", content)
            return name, content.encode() if isinstance(content, str) else bytes(content)
    raise wrong_type(_EXPECTED, file)


def descriptions_of(descriptions: object, count: int) -> list[str]:
    """Check a ``descriptions`` argument for ``count`` files. Return a text for each file, which may be empty."""
    if not descriptions:
        return [""] * count
    texts = [descriptions] if isinstance(descriptions, str) else descriptions
    if not isinstance(texts, list | tuple) or not all(isinstance(text, str | None) for text in texts):
        raise wrong_type("the descriptions as a list of texts, in the order of the files", descriptions)
    if len(texts) != count:
        raise ValueError(f"Got {len(texts)} descriptions for {count} files. Pass '' for a file without one.")
    return [clean_text(text or "") for text in texts]


def is_final(refused: Refused) -> bool:
    """Return whether the request had no effect and a retry would be refused too."""
    return refused.refusal.definite and refused.refusal.retry_after is None


class PostUploader:
    """Uploads the attachments of one post.

    :param size_max: the board's limit for a file.
    """

    def __init__(
        self, link: BoardConnection, user: str, post_id: str, size_max: float, progress: Progress
    ) -> None:
        self._link: Final = link
        self._user: Final = user
        self._post_id: Final = post_id
        self._size_max: Final = size_max
        self._progress: Final = progress
        self._started: Final[dict[int, Attachment]] = {}
        self._quota_warning: PieceStored | None = None

    async def upload_all(self, sources: Sequence[Source]) -> tuple[Attachment, ...]:
        """Upload the files. A cancellation or a permanent failure frees their data; an outage keeps it."""
        try:
            for number, source in enumerate(sources):
                if isinstance(source, Path):
                    with source.open("rb") as file:
                        await self._upload(number, source.name, file, os.fstat(file.fileno()).st_size)
                else:
                    name, content = source
                    await self._upload(number, name, BytesIO(content), len(content))
        except (Refused, OSError, CancelledError, asyncio.CancelledError) as error:
            if not isinstance(error, Refused) or is_final(error):
                await cancel_uploads(self._link, self._user, (file.id for file in self._started.values()))
            raise
        if self._quota_warning is not None:
            _warn_of_quota(self._link.on_warning or _log_warning, self._quota_warning)
        return tuple(self._started.values())

    def _file_id(self, seed: str) -> str:
        return sha256(f"{self._user} {self._post_id} {seed}".encode()).hexdigest()[:32]

    async def _upload(self, number: int, name: str, file: IO[bytes], size: int) -> None:
        if has_invalid_bytes(name):
            name = decode_file_name(name.encode(errors="surrogateescape"))
        # The board refuses an oversized file at its first piece, so don't read all of it first.
        digest = await self._hash(file, size) if size <= self._size_max else ""
        for attempt in range(1, UPLOAD_IDS_MAX + 1):
            # A retry gets the same id, and so the stored pieces, only if it has the same content.
            id_ = self._file_id(f"{number} {digest} {attempt}")
            self._started[number] = Attachment(id_, name, guess_media_type(name) or UNKNOWN_TYPE)
            try:
                sent = await self._send(id_, name, file, size)
            except Refused as refused:
                if refused.refusal.code is not Code.NO_SUCH_FILE or attempt == UPLOAD_IDS_MAX:
                    raise
            else:
                if digest and sent != digest:
                    raise OSError(errno.EIO, "The file changed during its upload. Send it again", name)
                return

    async def _hash(self, file: IO[bytes], size: int) -> str:
        digest = sha256()
        for offset in range(0, size, MIB):
            if offset:
                await self._link.sleep(0)  # lets the event loop run
            digest.update(file.read(min(MIB, size - offset)))
        return digest.hexdigest()

    async def _send(self, id_: str, name: str, file: IO[bytes], size: int) -> str:
        """Send a file from its start, and return the hash of what was sent."""
        digest = sha256()

        async def read(count: int) -> bytes:
            digest.update(data := file.read(count))
            return data

        async def ask(request: Upload) -> None:
            stored = await retry_in_handler(self._link, partial(self._link.ask, request))
            if stored.quota:
                self._quota_warning = stored

        if file.seekable():
            file.seek(0)
        progress = partial(self._progress, name, size)
        await upload(ask, self._user, id_, read, size, progress, board_seconds=self._link.chunk_seconds)
        return digest.hexdigest()


def decode_file_name(raw: bytes) -> str:
    """Decode a file name, which may be in an older encoding."""
    return decode(raw, errors="replace")  # An odd letter in its name is no reason to keep a file back.


def _log_warning(template: str, **values: str) -> None:
    log.warning(template.format(**values))


def _warn_of_quota(warn: Callable[..., object], stored: PieceStored) -> None:
    template = N_(
        "Your attachments take {percent} of your space. Delete those that you don't need, or ask an "
        "administrator for more."
    )
    warn(template, percent=f"{stored.quota_used / stored.quota:.0%}")
    if stored.quota_in_trash:
        template = N_("The trash holds {size} of them, until it is emptied.")
        warn(template, size=format_size(stored.quota_in_trash))


class PostOptions(TypedDict, total=False):
    """The optional keyword arguments of `Board.publish` and `Board.send`."""

    id: str | None
    files: Files
    descriptions: Descriptions
    progress: Progress
