"""Adds their mentions to the legacy posts that are read from the tables (see :mod:`bulletin.core.board.legacy_mentions`)."""

from hashlib import sha256
from typing import Any, Final

import apsw
import attrs
import msgpack

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.legacy_mentions import (
    NAME_SETTINGS,
    LegacyNames,
    is_unresolved,
    legacy_names,
    with_legacy_mentions,
)
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.reading.history import HistoryPage
from bulletin.core.board.rows import SettingRow
from bulletin.core.board.settings import FROZEN_STREAMS
from bulletin.core.board.text.names import NameIndex
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.store.records import decode_setting, decode_stream
from bulletin.storage.sql.tables import read_applied_state, transaction


class LegacyMentions:
    """Caches the names that legacy posts can mention. Only the connection's thread may use it."""

    def __init__(self, tables: apsw.Connection) -> None:
        self._tables: Final = tables
        self._names = NameIndex()
        self._applied: int | None = None
        """The log index at which the names were read."""
        self._is_frozen = False
        self.digest = b""
        """A hash of the names, which changes whenever :meth:`resolve` may give other results."""

    def refresh(self) -> None:
        """Read the names, unless the cached ones are frozen or current.

        :raises RowDamaged: a row is damaged.
        """
        if self._is_frozen:
            return
        with transaction(self._tables):
            applied = read_applied_state(self._tables).applied
            if applied == self._applied:
                return
            names, self._is_frozen = self._read_names()
        self._applied, digest = applied, sha256(msgpack.packb(attrs.astuple(names))).digest()
        if digest != self.digest:
            self._names, self.digest = names.index(), digest

    def resolve(self, post: Post) -> Post:
        """Return a post with its mentions, by the names of the last :meth:`refresh`."""
        return with_legacy_mentions(post, self._names) if is_unresolved(post) else post

    def resolve_page(self, page: HistoryPage) -> HistoryPage:
        """Return a page whose posts all have their mentions.

        :raises RowDamaged: a row is damaged.
        """
        if not any(map(is_unresolved, page.posts)):
            return page
        self.refresh()
        return attrs.evolve(page, posts=tuple(map(self.resolve, page.posts)))

    def _read_names(self) -> tuple[LegacyNames, bool]:
        """Return the names, and whether they are frozen."""
        stored = [row for setting in (FROZEN_STREAMS, *NAME_SETTINGS) for row in self._read_setting(setting)]
        settings = BoardSettings(stored, [])
        frozen_streams = settings.get(FROZEN_STREAMS)
        rows: Any = self._tables.execute(
            "SELECT number, body FROM streams WHERE number <= ? ORDER BY number",
            (CLOCK_MAX if frozen_streams is None else frozen_streams,),
        )
        streams = (decode_stream(number, body, None) for number, body in rows)
        users = (stream.name for stream in streams if stream.kind is StreamKind.INBOX)
        return legacy_names(users, settings), frozen_streams is not None

    def _read_setting(self, setting: str) -> list[SettingRow]:
        # A setting's keys begin with its name and a line feed, which is character 10.
        statement = "SELECT key, body FROM settings WHERE key >= ?1 || char(10) AND key < ?1 || char(11)"
        rows: Any = self._tables.execute(statement, (setting,))
        return [decode_setting(key, body) for key, body in rows]
