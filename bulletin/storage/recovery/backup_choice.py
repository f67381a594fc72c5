"""Finds the backups in a directory that no other one supersedes. File names play no part."""

from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

import apsw
import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.log.lineage import Relation, compare
from bulletin.core.store.records import decode_stream
from bulletin.i18n import UserError
from bulletin.storage.offline.backup_file import (
    has_database_header,
    may_be_incomplete,
    read_backup_history,
    reading_backup,
)
from bulletin.storage.offline.offline_errors import report_io_errors
from bulletin.storage.offline.offline_reader import open_immutable
from bulletin.storage.offline.provenance import Provenance, read_provenance
from bulletin.storage.recovery.backup_directory import BACKUP_SUFFIX, may_be_backup


@attrs.frozen
class Backup:
    """What a backup says of itself.

    :param end: the term and the index of its last entry.
    :param is_empty: whether it has neither users nor channels, like a board that has lost its data.
    """

    file: Path
    cluster: bytes
    provenance: Provenance
    end: tuple[int, int]
    has_posts: bool
    is_empty: bool
    is_complete: bool


@attrs.frozen
class Survey:
    """The choice is clear if there is one candidate, and no doubt.

    :param candidates: the backups that no other one supersedes, oldest first.
    :param unreadable: the error of each file that could not be compared.
    :param is_in_doubt: whether a damaged backup may be newer than the candidates.
    """

    candidates: Sequence[Backup]
    unreadable: Mapping[Path, UserError]
    is_in_doubt: bool


def survey_backups(directory: Path) -> Survey:
    """Compare all backups in a directory.

    :raises UserError: the directory can't be read.
    """
    backups, unreadable = [], {}
    with report_io_errors(directory):
        for file in sorted(directory.iterdir()):
            try:
                with report_io_errors(file):
                    if may_be_backup(file):
                        backups.append(describe_backup(file))
            except UserError as error:
                unreadable[file] = error
        candidates: list[Backup] = []
        for backup in sorted(backups, key=lambda each: (each.provenance.backed_up, each.end, each.cluster)):
            candidates = [each for each in candidates if not _supersedes(backup, each)]
            if not any(_supersedes(each, backup) for each in candidates):
                candidates.append(backup)
        newest = max((each.provenance.backed_up for each in candidates if not each.is_empty), default=0)
        return Survey(candidates, unreadable, any(_may_be_newer(file, newest) for file in unreadable))


def describe_backup(file: Path) -> Backup:
    with reading_backup(file) as backup:
        tables = backup.connection
        history = read_backup_history(tables)
        for number in history.heads if history.committed else ():
            history.committed_head(number)  # raises if the last post is damaged
        return Backup(
            file,
            history.cluster,
            read_provenance(tables, history.cluster),
            history.end,
            has_posts=bool(history.heads),
            is_empty=tables.execute("SELECT 1 FROM streams LIMIT 1").get is None,
            is_complete=not may_be_incomplete(tables),
        )


def count_posts(file: Path) -> int:
    """Return the number of posts, as ``backup`` reported it. The streams of attachments don't count."""
    with reading_backup(file) as backup:
        query = "SELECT number, streams.body, heads.body FROM streams JOIN heads USING (number)"
        rows: Any = backup.connection.execute(query)
        streams = (decode_stream(*row) for row in rows)
        return sum(each.seq for each in streams if each.kind in {StreamKind.CHANNEL, StreamKind.INBOX})


def _supersedes(one: Backup, other: Backup) -> bool:
    """Return whether ``one`` has all that ``other`` has, apart from what the operator has since given up."""
    if one.is_empty or other.is_empty:
        return other.is_empty
    own, others = one.provenance, other.provenance
    if one.cluster != other.cluster:
        if own.origin == others.origin:
            return own.recovered > max(others.backed_up, others.recovered)
        # Earlier versions recorded no recovery, so only the posts' hash chains can show one.
        return other.has_posts and _compare(one, other) in {Relation.SAME, Relation.DESCENDANT}
    match _compare(one, other):
        case Relation.SAME:
            return one.is_complete or not other.is_complete
        case Relation.FORKED:  # a board that was set back has got its newest data again
            return one.is_complete and not other.is_complete and own.backed_up > others.backed_up
        case _:
            return one.end > other.end


def _compare(one: Backup, other: Backup) -> Relation:
    """Compare two backups' histories, whatever their cluster ids."""
    with reading_backup(one.file) as first, reading_backup(other.file) as second:
        history = read_backup_history(second.connection)
        if one.cluster != other.cluster:  # a recovery keeps the uncommitted entries too
            history = attrs.evolve(history, cluster=one.cluster, committed=history.index)
        return compare(read_backup_history(first.connection), history)


def _may_be_newer(file: Path, time: int) -> bool:
    """Return whether an unreadable file may be a backup that was made after a time."""
    with suppress(apsw.Error, OSError):  # then only the file's own time is left
        if file.suffix != BACKUP_SUFFIX and not has_database_header(file):
            return False  # a checksum or an archive
        with closing(open_immutable(file)) as tables:
            tables.pragma("writable_schema", True)  # lets SQLite read the start of a truncated file
            return read_provenance(tables, b"").backed_up >= time
    return file.stat().st_mtime_ns >= time
