"""Handlers for the commands that upload, attach and remove files."""

from typing import Final

import attrs

from bulletin.core.board.actor import Actor
from bulletin.core.board.attachments import StoredFile, file_stream_name, piece_count
from bulletin.core.board.commands import (
    PostExtras,
    UploadPiece,
)
from bulletin.core.board.model import StreamHead, StreamKind
from bulletin.core.board.rows import Row
from bulletin.core.board.settings import (
    DEFAULT_FILE_LIMITS,
    FILE,
    FILE_SIZE_LIMIT,
    SETTINGS_MAX,
    SHARED_QUOTA,
    USER_QUOTA,
)
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.streams import StreamIndex
from bulletin.core.errors import Code, Refusal

UPLOAD_IDLE_SECONDS: Final = 30.0
"""How long an unfinished upload must be idle before it may be deleted to make room for a new one.

Changing this value requires incrementing ``commands.REVISION``, because old log entries must keep their
results when they are replayed.
"""

DRAFT_IDLE_SECONDS: Final = 600.0
"""How long a fully uploaded file that no post uses is kept before a new upload may evict it.

This is long because the uploader may still be typing the post that will attach the file.
"""


class UploadHandlers:
    """Applies the commands that concern files. Each handler raises its refusal before it changes anything.

    :param rows: the list to which the rows to write are appended.
    """

    def __init__(self, streams: StreamIndex, settings: SettingsStore, rows: list[Row]) -> None:
        self._streams = streams
        self._settings = settings
        self._rows = rows

    def accept_piece(self, actor: Actor, file: str, piece: UploadPiece, position: int) -> StreamHead:
        """Validate a piece of an upload, and return the file's stream. The first piece creates the stream."""
        settings, name = self._settings, file_stream_name(file)
        stream = self._streams.by_name.get(name)
        if stream is not None:
            stored = settings.file(file)
            if (
                stored is None
                or (stored.owner, stored.size) != (actor.owner, piece.size)
                or piece.number > stream.seq + 1
            ):
                raise Refusal(Code.NO_SUCH_FILE, "arquivo")
            return stream
        if piece.number > 1:
            raise Refusal(Code.NO_SUCH_FILE, "arquivo")
        if piece.size > self._limit(FILE_SIZE_LIMIT):
            raise Refusal(Code.TOO_LARGE, "tamanho")
        space = self._limit(USER_QUOTA if actor.owner else SHARED_QUOTA)
        shortfall = settings.files.bytes_used[actor.owner] + piece.size - space
        evicted = self._choose_evictions(actor, shortfall) if shortfall > 0 and actor.revision >= 1 else []
        if shortfall > 0 and not evicted:
            raise Refusal(Code.NO_SPACE, "tamanho")
        if self._streams.is_full(StreamKind.FILE) or settings.size >= SETTINGS_MAX:
            raise Refusal(Code.FULL, "arquivo")
        for id_ in evicted:
            self.drop_file(id_)
        self._rows.append(self._streams.create(StreamKind.FILE, name, position))
        settings.set(FILE, file, "", StoredFile(actor.owner, piece.size, actor.time).pack())
        return self._streams.by_name[name]

    def _choose_evictions(self, actor: Actor, shortfall: int) -> list[str]:
        """Return the ids of the user's idle uploads that should be deleted to free ``shortfall`` bytes.

        Unfinished uploads are chosen before complete ones, and within each group the longest idle first. The
        list is empty if deleting all idle uploads would not free enough.
        """
        idle = []
        for id_ in self._settings.files.evictable.get(actor.owner, ()):
            stored, pieces = self._settings.file(id_), self._streams.by_name[file_stream_name(id_)]
            assert stored is not None
            is_complete = pieces.seq >= piece_count(stored.size)
            idle_at = pieces.received + (DRAFT_IDLE_SECONDS if is_complete else UPLOAD_IDLE_SECONDS)
            if idle_at <= actor.time:
                idle.append((is_complete, pieces.received, id_, stored.size))
        chosen = []
        for _, _, id_, size in sorted(idle):
            chosen.append(id_)
            shortfall -= size
            if shortfall <= 0:
                return chosen
        return []

    def cancel_upload(self, actor: Actor, file: str) -> None:
        """Remove a file that is not attached to a post. Do nothing if the file doesn't exist."""
        stored = self._settings.file(file)
        if stored is None:
            return
        if stored.stream or stored.owner != actor.owner:
            raise Refusal(Code.NO_SUCH_FILE, "arquivo")
        self.drop_file(file)

    def _limit(self, setting: str) -> int:
        return self._settings.get(setting) or DEFAULT_FILE_LIMITS[setting]

    def check_extras(self, actor: Actor, stream: StreamHead, extras: PostExtras) -> None:
        """Refuse a post that replies to a missing post, or attaches an unusable file.

        A file is unusable if it is missing, incomplete, already attached, or owned by another user.
        """
        if stream.kind is StreamKind.CHANNEL and extras.reply > stream.seq:
            raise Refusal(Code.NO_SUCH_POST, "responde")
        for id_, *_ in extras.files:
            stored = self._settings.file(id_)
            if (
                stored is None
                or stored.stream
                or stored.owner != actor.owner
                or self._streams.by_name[file_stream_name(id_)].seq < piece_count(stored.size)
            ):
                raise Refusal(Code.NO_SUCH_FILE, "arquivos")

    def attach(self, stream: str, seq: int, extras: PostExtras) -> None:
        for place, (id_, name, type_, width, height) in enumerate(extras.files):
            stored = self._settings.file(id_)
            assert stored is not None
            attached = attrs.evolve(
                stored, stream=stream, seq=seq, name=name, type=type_, width=width, height=height, index=place
            )
            self._settings.set(FILE, id_, "", attached.pack())

    def drop_file(self, id_: str) -> None:
        self._settings.set(FILE, id_, "", None)
        pieces = self._streams.by_name[file_stream_name(id_)]
        self._settings.mark_purged(pieces, pieces.seq)
