"""Merges the later board into a copy of a backup's tables; see :mod:`bulletin.core.repairs.merging`."""

from collections.abc import Iterator
from contextlib import contextmanager
from secrets import token_bytes
from typing import Any, Final

import apsw
import attrs

from bulletin.core.board.failures import describe_cause
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.state import BoardState
from bulletin.core.errors import N_
from bulletin.core.repairs.merge_scope import BroughtBack, UnknownName, find_brought_back
from bulletin.core.repairs.second_attempt import LOCKED_SUFFIX
from bulletin.core.server.auth.passwords import ARGON2ID, SALT_BYTES, verifier_of
from bulletin.core.store.records import SEQ_MAX, RowDamaged, decode_posts, post_key
from bulletin.i18n import UserError
from bulletin.storage.sql.tables import read_posts, read_streams

_KEY_BYTES: Final = 64


@attrs.frozen
class StoredPosts:
    """Implements `BackupPosts` on the tables."""

    _tables: apsw.Connection

    def find(self, number: int, seq: int) -> Post | None:
        return next((post for _, post in read_posts(self._tables, [post_key(number, seq)])), None)

    def written_by(self, users: frozenset[str]) -> Iterator[tuple[str, int]]:
        """Find these users' posts by scanning the whole backup.

        The later board can't list them, because it lacks the posts of the channels that it has deleted.
        """
        streams = [*read_streams(self._tables)] if users else []
        for stream in (each for each in streams if each.kind is not StreamKind.FILE):
            keys = post_key(stream.number, 0), post_key(stream.number, SEQ_MAX)
            rows: Any = self._tables.execute("SELECT key, body FROM posts WHERE key BETWEEN ? AND ?", keys)
            for post in decode_posts(stream.kind, stream.name, rows):
                if post.user in users and not (post.deleted or post.by_webhook or post.anonymous):
                    yield stream.name, post.seq


def random_verifier() -> bytes:
    """Return a verifier that no password matches, but that takes as long to check as any other."""
    verifier = verifier_of(ARGON2ID + token_bytes(SALT_BYTES), token_bytes(_KEY_BYTES))
    return verifier[: -len(LOCKED_SUFFIX)] + LOCKED_SUFFIX


def look_up_names(board: BoardState, names: tuple[str, ...]) -> BroughtBack:
    """Look up the names of ``--bring-back`` in a backup.

    :raises UserError: one is unknown.
    """
    try:
        return find_brought_back(board, names)
    except UnknownName as error:
        template = N_(
            "The backup has no person, channel or space named {name}, so nothing was changed. Check the "
            "spelling, or use an older backup."
        )
        raise UserError(template, name=error.args[0]) from None


@contextmanager
def report_failed_comparison() -> Iterator[None]:
    """Convert a bug in the comparison into an error that says how to restore without it.

    A damaged backup, a failing disk and an interrupt have their own messages, so they pass.
    """
    try:
        yield
    except UserError, RowDamaged, apsw.Error, OSError:
        raise
    except Exception as error:
        template = N_(
            "The backup could not be compared with the board that it replaces ({cause}), so nothing was "
            "changed. Please report this bug. To restore without the comparison, add --exactly. That undoes all "
            "later removals, erasures and password changes."
        )
        raise UserError(template, cause=describe_cause(error)) from error
