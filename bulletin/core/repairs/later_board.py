"""The state that a restore merges into the backup. It comes from the replaced board, the *later board*."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple, Self

import attrs

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.merges import Merge
from bulletin.core.board.model import Post, StreamHead, StreamKind
from bulletin.core.board.rows import SettingRow
from bulletin.core.board.settings import (
    AUDIT_LOG,
    BOT,
    BULK_DELETED,
    CREATED,
    DECLARED,
    IMPORTED_USER,
    TRUSTED_DATE,
)
from bulletin.core.board.state import BoardState

_CONSULTED: Final = frozenset({AUDIT_LOG, BOT, BULK_DELETED, CREATED, IMPORTED_USER})
"""These settings are not merged, but they show what has happened to a post, a channel or an account."""


class ChangedPost(NamedTuple):
    """A post that the later board has edited or deleted.

    :param chain: identifies the post. Its number doesn't, because numbers are used again after a restore.
    :param message: the current text, or None if the post is deleted.
    :param time: when it was edited.
    """

    stream: str
    seq: int
    chain: bytes
    message: str | None
    time: float
    mentions: tuple[str, ...] | None
    may_mention_all: bool | None

    @classmethod
    def of(cls, post: Post) -> Self:
        message, time = None if post.deleted else post.message, post.edited or 0.0
        return cls(post.stream, post.seq, post.chain, message, time, post.mentions, post.may_mention_all)


@attrs.frozen
class LaterBoard:
    """An extract of the later board. It is small, so that a restore never holds two whole boards in memory.

    :param time: when the board last recorded anything, in seconds since the epoch, or 0.
    :param streams: the users and channels, by name.
    :param settings: lacks the settings that are declared with `Merge.BACKUP`, which include the bulky ones.
        Of those, it has only `_CONSULTED`.
    """

    level: int
    time: float
    streams: Mapping[str, StreamHead]
    settings: BoardSettings
    changed_posts: Sequence[ChangedPost]

    @classmethod
    def extract(cls, board: BoardState, changed_posts: Iterable[ChangedPost]) -> Self:
        settings = BoardSettings(rows_of(board.settings), [])
        streams = {
            name: head for name, head in board.streams.by_name.items() if head.kind is not StreamKind.FILE
        }
        return cls(board.level, _latest_time(board), streams, settings, [*changed_posts])


def rows_of(settings: BoardSettings) -> Iterator[SettingRow]:
    """Return the values that a restore compares."""
    return (
        SettingRow(setting, subject, which, value)
        for setting, rule in DECLARED
        if rule.merge is not Merge.BACKUP or setting in _CONSULTED
        for subject, values in settings.by_subject(setting).items()
        for which, value in values.items()
    )


def _latest_time(board: BoardState) -> float:
    times = [head.received for head in board.streams.by_name.values()]
    times += [each.time for each in board.settings.get_all(AUDIT_LOG).values()]
    times += [each.time for each in board.settings.get_all(TRUSTED_DATE).values()]
    return max(times, default=0.0)
