"""Finds the backups in a directory that no other one supersedes. Their names play no part."""

from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from pathlib import Path
from typing import Any, Final

import apsw
import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.errors import N_
from bulletin.core.log.lineage import Relation, compare
from bulletin.core.log.membership import RECOVERED_EPOCH
from bulletin.core.store.records import RowDamaged, RowUnreadable, decode_head, decode_stream
from bulletin.i18n import UserError
from bulletin.storage.offline.backup_file import (
    is_failed,
    may_be_incomplete,
    read_backup_history,
    reading_backup,
)
from bulletin.storage.offline.offline_errors import report_io_errors
from bulletin.storage.offline.offline_reader import open_immutable
from bulletin.storage.offline.provenance import Provenance, read_provenance
from bulletin.storage.recovery.backup import PARTIAL_SUFFIX
from bulletin.storage.recovery.backup_directory import BACKUP_SUFFIX, MARKER_FILE, may_be_backup
from bulletin.storage.sql.migrations import last_entry
from bulletin.storage.sql.tables import read_bootstrap_document

CHECKSUM_BYTES_MAX: Final = 4096


@attrs.frozen
class Backup:
    """The metadata stored in a backup.

    :param end: the term and the index of its last entry.
    :param last_post: the time of its newest post, or 0.
    :param is_recovered: whether its board was restored or rescued. Formats before 19 don't record that.
    :param is_empty: whether it has neither users nor channels, like a board that has lost its data.
    """

    file: Path
    cluster: bytes
    provenance: Provenance
    end: tuple[int, int]
    last_post: float
    is_recovered: bool
    is_empty: bool
    is_complete: bool


@attrs.frozen
class BackupComparison:
    """The outcome of comparing a directory's backups.

    :param candidates: the backups that no other one supersedes, oldest first.
    :param abandoned: the newest backup of a board that a recovery has replaced, if any.
    :param unreadable: the error of each file that could not be compared, or that failed its verification.
    """

    candidates: Sequence[Backup]
    abandoned: Backup | None
    unreadable: Mapping[Path, UserError]
    newest_may_be_unreadable: bool


def compare_backups(directory: Path) -> BackupComparison:
    """Compare all backups in a directory.

    :raises UserError: the directory can't be read.
    """
    backups, unreadable = [], {}
    with report_io_errors(directory):
        for file in sorted(directory.iterdir()):
            try:
                with report_io_errors(file):
                    if not _is_unrelated(file):
                        _refuse_if_failed(file)
                        backups.append(describe_backup(file))
            except UserError as error:
                unreadable[file] = error
        # Backups with equal contents supersede each other. In this order, the latest of them remains.
        backups.sort(key=lambda each: (each.provenance.backed_up, each.end, each.cluster))
        candidates: list[Backup] = []
        for backup in backups:
            candidates = [each for each in candidates if not _supersedes(backup, each)]
            if not any(_supersedes(each, backup) for each in candidates):
                candidates.append(backup)
        clusters = {each.cluster for each in candidates}
        abandoned = (each for each in reversed(backups) if each.cluster not in clusters and not each.is_empty)
        readable = {each.file for each in backups}
        # A compressed or encrypted copy next to its original holds nothing new.
        suspects = (file for file in unreadable if file.with_suffix("") not in readable)
        may_be_newer = any(all(_may_be_newer(file, each) for each in candidates) for file in suspects)
        return BackupComparison(candidates, next(abandoned, None), unreadable, may_be_newer)


def _refuse_if_failed(file: Path) -> None:
    with reading_backup(file) as backup:
        if is_failed(backup.connection):
            template = N_(
                "{file} failed its verification when it was made. It is used only if you specify it."
            )
            raise UserError(template, file=file)


def _is_unrelated(file: Path) -> bool:
    """Return whether a file can't be a backup, not even a renamed one that is compressed or damaged."""
    if not file.is_file() or file.name == MARKER_FILE or BACKUP_SUFFIX + PARTIAL_SUFFIX in file.name:
        return True
    if file.name.startswith(".") or file.suffix in {BACKUP_SUFFIX, PARTIAL_SUFFIX}:
        return not may_be_backup(file)
    with file.open("rb") as opened:
        start = opened.read(CHECKSUM_BYTES_MAX)
    is_text = bool(start) and b"\0" not in start
    # A long text that is named after a backup may be its ASCII-armored form.
    return is_text and (len(start) < CHECKSUM_BYTES_MAX or not may_be_backup(file))


def describe_backup(file: Path) -> Backup:
    with reading_backup(file) as backup:
        tables = backup.connection
        history = read_backup_history(tables)
        for number in history.heads if history.committed else ():
            history.committed_head(number)  # raises if the last post is damaged
        heads: Any = tables.execute("SELECT number, body FROM heads")
        return Backup(
            file,
            history.cluster,
            read_provenance(tables, history.cluster),
            history.end,
            last_post=max((decode_head(*row)[2] for row in heads), default=0),
            is_recovered=backup.document.epoch == RECOVERED_EPOCH,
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
    is_as_complete = one.is_complete or not other.is_complete
    if one.cluster != other.cluster:
        return is_as_complete and _was_recovered_after(one, other) and _have_common_origin(one, other)
    with reading_backup(one.file) as first, reading_backup(other.file) as second:
        relation = compare(read_backup_history(first.connection), read_backup_history(second.connection))
    match relation:
        case Relation.SAME:
            return is_as_complete
        case Relation.FORKED:  # a board that was set back has got its newest data again
            is_later = one.provenance.backed_up > other.provenance.backed_up
            return is_later and one.is_complete and not other.is_complete
        case _:
            return one.end > other.end


def _was_recovered_after(one: Backup, other: Backup) -> bool:
    """Order the backups of two clusters, whose terms and indexes are not comparable."""
    other_time = max(other.provenance.backed_up, other.provenance.recovered)
    if one.provenance.recovered or other_time:
        return one.provenance.recovered > other_time
    # Versions before 1.0 recorded neither time. A later post shows that the other board may have gone on.
    is_successor = bool(one.provenance.backed_up) or (one.is_recovered and not other.is_recovered)
    return is_successor and one.last_post >= other.last_post


def _have_common_origin(one: Backup, other: Backup) -> bool:
    if one.provenance.origin == other.provenance.origin:
        return True
    # After a recovery by a version before 1.0, only the posts' hash chains show the origin.
    return not _first_and_last_hashes(one).isdisjoint(_first_and_last_hashes(other))


def _first_and_last_hashes(backup: Backup) -> set[bytes]:
    with reading_backup(backup.file) as opened:
        history = read_backup_history(opened.connection)
        first = (history.chain_at(number, 1) for number in history.heads)
        return {*filter(None, first), *(chain for _, chain in history.heads.values())}


def _may_be_newer(file: Path, backup: Backup) -> bool:
    """Return whether an unreadable file may be a later backup than this one."""
    if backup.is_empty:
        return True
    time = backup.provenance.backed_up
    with suppress(apsw.Error, OSError, RowDamaged, RowUnreadable), closing(open_immutable(file)) as tables:
        tables.pragma("writable_schema", True)  # lets SQLite read the start of a truncated file
        # Versions before 1.0 record no time, and after a rollback their backups are the newer ones.
        if file_time := read_provenance(tables, b"").backed_up:
            return file_time >= time
        if (document := read_bootstrap_document(tables)) is not None and document.cluster == backup.cluster:
            index, term = last_entry(tables)
            return (term, index) > backup.end
    return file.stat().st_mtime_ns >= (time or backup.file.stat().st_mtime_ns)
