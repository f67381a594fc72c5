"""Converts the data of earlier versions.

::

    version   4                 6, 7                       8        9
    log       in the database   journal.*, hard-state      log.*    log.*, with a watermark in each new file
    posts     a hash of each post stays for ever; new texts of edited posts are in ``amendments`` (6, 7)        posts change in place

Version 10 adds the table ``attachments``, and webhooks, which earlier versions cannot read in posts and in the log.

First the log is copied to the new files, and synced.  Then the tables are changed, in one transaction.  Finally, the old files are removed.
After an interruption, the next start begins again.
"""

import contextlib
import os
from typing import Any, Final

import apsw
import attrs
import msgpack

from bulletin.core.board.outcome import SettingRow
from bulletin.core.board.settings import FILE, GONE
from bulletin.core.limits import MIB
from bulletin.core.log.membership import FOUNDING_INDEX, FOUNDING_TERM
from bulletin.core.raft.journal import Journal, pack
from bulletin.core.store.records import (
    Damaged,
    amend_post,
    decode_head,
    decode_last,
    decode_marks,
    decode_setting,
    encode_last,
    encode_marks,
    post_key,
    unseal,
)
from bulletin.storage.database import OLDEST, seal_member
from bulletin.storage.legacy_log import HARD_STATE, OldLog, entry_of, hard_state, read_old_log
from bulletin.storage.server_directory import ServerDirectory
from bulletin.storage.tables import (
    COMPATIBLE,
    CREATE,
    VERSION,
    read_member,
    remove_posts,
    transaction,
    write_attachments,
)

_NEW: Final = {6: ("settings",), 8: ("removed", "changed"), 10: ("attachments",)}
"""New tables, by the version that introduced them."""

_READ_BYTES: Final = 16 * MIB


def old_log(
    connection: apsw.Connection, directory: ServerDirectory, *, salvage: bool = False
) -> OldLog | None:
    """The log as an earlier version stored it; None if there is no such log.

    :param salvage: return what is left of a log whose end is missing.
    :raises Damaged: the log is damaged, or its end is missing.
    """
    if connection.pragma("user_version") == OLDEST:
        log = hard_state(*unseal("state", "hard", _state(connection, "hard")))
        log.entries = {index: entry_of(row) for index, row in connection.execute("SELECT idx, body FROM log")}
        return log
    names = directory.files.names(directory.path)
    if HARD_STATE not in names or not any(name.startswith("journal.") for name in names):
        return None

    def read(name: str) -> bytes:
        file = directory.files.open(directory.path / name, os.O_RDONLY)
        data = b""
        try:
            while part := file.read(_READ_BYTES, len(data)):
                data += part
        finally:
            file.close()
        return data

    log = read_old_log(read, names)
    if not (log.is_whole or salvage):
        raise Damaged("the end of the log")
    return log


def take_over(log: OldLog, connection: apsw.Connection, journal: Journal) -> None:
    """Copy an old log to the journal: term, vote, and the entries that the tables lack.

    :raises Damaged: an entry is missing.
    """
    index, term = last_entry(connection)
    journal.begin(index, term)
    journal.save_vote(log.term, log.vote)
    while index < log.last:
        index += 1
        if index not in log.entries:
            raise Damaged(f"entry {index} of the log")
        journal.append(pack(index, *log.entries[index]))


def remove_old_log(directory: ServerDirectory) -> None:
    """Remove the old files: first ``hard-state``, since the others are ignored without it."""
    files, path = directory.files, directory.path
    with contextlib.suppress(FileNotFoundError):
        files.remove(path / HARD_STATE)
        files.sync(path)
    for name in files.names(path):
        if name.startswith("journal."):
            files.remove(path / name)


def last_entry(connection: apsw.Connection) -> tuple[int, int]:
    """Index and term of the last entry in the tables, of any version."""
    applied = decode_marks(_state(connection, "board")).applied
    if not applied:
        return FOUNDING_INDEX, FOUNDING_TERM
    body = _state(connection, "anchor")
    index, term = (0, 0) if body is None else decode_last(body)
    if index != applied:  # in version 4, this was where the log began
        term, _ = entry_of(connection.execute("SELECT body FROM log WHERE idx = ?", (applied,)).get)
    return applied, term


def member_of(connection: apsw.Connection) -> bytes:
    """The server's id in a database of any version."""
    if connection.pragma("user_version") != OLDEST:
        return read_member(connection)
    (hard,) = unseal("state", "hard", _state(connection, "hard"))
    return bytes(msgpack.unpackb(hard)[0])


def upgrade(connection: apsw.Connection) -> None:
    """Upgrade a database, or a copy of one, such as a backup.

    :raises Damaged: a row is damaged.
    """
    version: Any = connection.pragma("user_version")
    if version == VERSION:
        return
    with transaction(connection):
        if _state(connection, "founding") is not None:
            index, term = last_entry(connection)
            marks = attrs.evolve(decode_marks(_state(connection, "board")), applied=index)
            rows = ("anchor", encode_last(index, term)), ("board", encode_marks(marks))
            connection.executemany("INSERT OR REPLACE INTO state VALUES (?, ?)", rows)
        if version == OLDEST:
            member = seal_member(member_of(connection))
            connection.execute("INSERT INTO state VALUES ('member', ?)", (member,))
            connection.execute("DELETE FROM state WHERE key = 'hard'")
            for table in ("log", "terms", "incarnations"):
                connection.execute(f"DROP TABLE {table}")
        missing = {table for since, tables in _NEW.items() if version < since for table in tables}
        for statement in CREATE:
            if statement.split()[2] in missing:
                connection.execute(statement)
        if version < 8:
            _change_in_place(connection, amended=version >= min(_NEW))
        if version < 10:
            write_attachments(connection, _settings(connection, FILE))
        connection.execute("UPDATE meta SET value = ? WHERE key = 'compatible'", (COMPATIBLE,))
        connection.pragma("user_version", VERSION)


def _state(connection: apsw.Connection, key: str) -> Any:
    return connection.execute("SELECT body FROM state WHERE key = ?", (key,)).get


def _settings(connection: apsw.Connection, what: str) -> list[SettingRow]:
    rows: Any = connection.execute("SELECT key, body FROM settings WHERE key GLOB ?", (f"{what}\n*",))
    return [decode_setting(key, body) for key, body in rows]


def _change_in_place(connection: apsw.Connection, *, amended: bool) -> None:
    """Put changed texts into the posts' rows, and remove the rows of removed posts.

    :param amended: whether there are changed texts.
    """
    _drop_unfinished(connection)
    if amended:
        for setting in _settings(connection, GONE):
            remove_posts(connection, *setting.value)
        # The first text is gone already, and its hash is in place of the salt.
        rows: Any = connection.execute(
            "SELECT posts.key, posts.body, amendments.body FROM amendments JOIN posts USING (key)"
        )
        for key, body, amendment in rows.fetchall():
            message, _, time = unseal("amendments", key, amendment)
            connection.execute(
                "UPDATE posts SET body = ? WHERE key = ?", (amend_post(key, body, message, time), key)
            )
            connection.execute("INSERT INTO changed VALUES (?)", (key,))
        connection.execute("DROP TABLE amendments")
    connection.execute("ALTER TABLE conversations DROP COLUMN n")
    for table in ("incoming", "correspondents"):
        connection.execute(f"DROP TABLE {table}")


def _drop_unfinished(connection: apsw.Connection) -> None:
    """Remove what the server was copying from another one when it stopped: posts beyond the streams' ends."""
    streams: Any = connection.execute(
        "SELECT number, heads.body FROM streams LEFT JOIN heads USING (number)"
    ).fetchall()
    ends = [(number, 0 if head is None else decode_head(number, head)[0]) for number, head in streams]
    keys = [(post_key(number, seq), post_key(number + 1, 0)) for number, seq in ends]
    connection.executemany("DELETE FROM posts WHERE key > ? AND key < ?", keys)
    connection.execute("DELETE FROM posts WHERE key > ?", (post_key(len(ends) + 1, 0),))
    connection.executemany("DELETE FROM conversations WHERE inbox = ? AND seq > ?", ends)
    connection.execute("DELETE FROM conversations WHERE inbox > ?", (len(ends),))
