"""Defines the board's SQLite schema, and reads and writes its rows.

::

    meta           compatible      the oldest version that may open the file
                   name            the server's name
                   origin          with 'recovered', 'inherited:…' and 'backed_up': see offline/provenance.py
    state          member          the server's id
                   founding        the bootstrap document
                   board           the applied state
                   anchor          index and term of the last applied log entry
                   anew            present until a new log has been created for these tables
    streams        number -> kind, name, position
    heads          number -> seq, chain, received      of the stream's last post; no row without posts
    posts          number · 2^40 + seq -> post         a stream's posts are adjacent
    removed        number -> seq, chain                of the newest post removed from the stream
    changed        post key                            edited and deleted posts, for the search index
    attachments    file id -> stream, seq              the post that has the attachment, for search
    pieces         post key -> hash                    the blob of each piece of a file; no hash while it is inline
    conversations  (inbox, sender, clock) -> seq       private messages
    operations     number -> a block of the deduplication window
    sessions       user -> the highest evicted number of each session
    settings       what, whose, which -> value

Except in ``meta``, ``changed``, ``attachments``, ``pieces`` and ``conversations``, a row is a key and a checksummed body
(:mod:`bulletin.core.store.records`).

Of a stream's removed posts only the newest one's hash is kept, because the remaining hash chain starts there.
An edited or deleted post keeps the hash of its original text in place of the salt.
"""

import json
from collections import defaultdict, deque
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import contextmanager
from itertools import groupby, starmap
from typing import Any, Final

import apsw
import attrs

from bulletin.core.board.content.attachments import referenced_hash
from bulletin.core.board.content.hash_chain import chain_start
from bulletin.core.board.dedup import block_of, check_blocks, last_evicted_block, pack_operations
from bulletin.core.board.model import Post, StreamHead, StreamKind
from bulletin.core.board.reading.search import searchable_text
from bulletin.core.board.rows import (
    AppliedState,
    EditRow,
    GroupedSettings,
    OperationBlock,
    OperationRow,
    PostRow,
    PurgeRow,
    SessionsRow,
    SettingRow,
    StoredState,
    StreamRow,
    WriteBatch,
)
from bulletin.core.board.setting_values import StoredFile
from bulletin.core.board.settings import FILE, Readable
from bulletin.core.log.membership import BOOTSTRAP_INDEX, BOOTSTRAP_TERM, BootstrapDocument
from bulletin.core.raft.write_ahead_log import WriteAheadLog
from bulletin.core.store.records import (
    SEQ_BITS,
    SEQ_MAX,
    RowDamaged,
    decode_applied_state,
    decode_bootstrap,
    decode_last_entry,
    decode_operations,
    decode_post,
    decode_posts,
    decode_removed,
    decode_row,
    decode_sessions,
    decode_setting,
    decode_stream,
    encode_applied_state,
    encode_bootstrap,
    encode_head,
    encode_last_entry,
    encode_operations,
    encode_post,
    encode_removed,
    encode_sessions,
    encode_setting,
    encode_stream,
    post_key,
    replace_post_text,
    sessions_key,
    setting_key,
    verify_chain,
)
from bulletin.core.store.settings_scan import decode_settings, verify_settings
from bulletin.storage.sql.bulk_insert import insert_rows

SCHEMA: Final = (
    "CREATE TABLE meta (key TEXT PRIMARY KEY, value ANY NOT NULL) STRICT, WITHOUT ROWID",
    "CREATE TABLE state (key TEXT PRIMARY KEY, body BLOB NOT NULL) STRICT, WITHOUT ROWID",
    "CREATE TABLE streams (number INTEGER PRIMARY KEY, body BLOB NOT NULL) STRICT",
    "CREATE TABLE heads (number INTEGER PRIMARY KEY, body BLOB NOT NULL) STRICT",
    "CREATE TABLE posts (key INTEGER PRIMARY KEY, body BLOB NOT NULL) STRICT",
    "CREATE TABLE removed (number INTEGER PRIMARY KEY, body BLOB NOT NULL) STRICT",
    "CREATE TABLE changed (key INTEGER PRIMARY KEY) STRICT",
    """CREATE TABLE attachments (
        id TEXT PRIMARY KEY, stream TEXT NOT NULL, seq INTEGER NOT NULL, UNIQUE (stream, seq, id)
    ) STRICT, WITHOUT ROWID""",
    "CREATE TABLE pieces (key INTEGER PRIMARY KEY, hash BLOB) STRICT",
    "CREATE INDEX pieces_by_hash ON pieces (hash)",
    """CREATE TABLE conversations (
        inbox INTEGER, sender TEXT, clock INTEGER, seq INTEGER NOT NULL, PRIMARY KEY (inbox, sender, clock)
    ) STRICT, WITHOUT ROWID""",
    "CREATE TABLE operations (number INTEGER PRIMARY KEY, body BLOB NOT NULL) STRICT",
    "CREATE TABLE sessions (key TEXT PRIMARY KEY, body BLOB NOT NULL) STRICT, WITHOUT ROWID",
    "CREATE TABLE settings (key TEXT PRIMARY KEY, body BLOB NOT NULL) STRICT, WITHOUT ROWID",
)


@contextmanager
def transaction(connection: apsw.Connection) -> Iterator[None]:
    """Run the block in a transaction: commit on success, otherwise roll back and re-raise.

    On a full or failing disk SQLite rolls back by itself, and ``with connection:`` would then raise a second
    error.
    """
    connection.execute("BEGIN")
    try:
        yield
        connection.execute("COMMIT")
    except BaseException:
        if connection.in_transaction:
            connection.execute("ROLLBACK")
        raise


# Writing


def raise_format(connection: apsw.Connection, level: int) -> None:
    """Bring the tables to the format of a level, inside the transaction that stores that level.

    The format is in the file's header (``user_version``). Level 20 indexes private messages by sender.
    """
    if connection.pragma("user_version") < level:
        if level >= 20:
            connection.execute("CREATE INDEX IF NOT EXISTS sent_messages ON conversations (sender, inbox)")
        connection.execute("UPDATE meta SET value = ? WHERE key = 'compatible'", (level,))
        connection.pragma("user_version", level)


def write_bootstrap(connection: apsw.Connection, document: BootstrapDocument) -> None:
    """Store the bootstrap document in one transaction. It counts as log entry 1."""
    applied_state = attrs.evolve(
        StoredState.empty(document.users_max, document.channels_max).applied_state,
        applied=BOOTSTRAP_INDEX,
        level=document.level,
    )
    rows = (
        ("founding", encode_bootstrap(document)),
        ("board", encode_applied_state(applied_state)),
        ("anchor", encode_last_entry(BOOTSTRAP_INDEX, BOOTSTRAP_TERM)),
    )
    with transaction(connection):
        connection.executemany("INSERT OR REPLACE INTO state VALUES (?, ?)", rows)
        set_needs_new_raft_log(connection, needed=True)
        raise_format(connection, document.level)


def write_rows(
    connection: apsw.Connection, writes: Sequence[WriteBatch], term: int, window: int
) -> list[bytes]:
    """Store the rows of all batches, and the last batch's ``applied_state``, in one transaction.

    :param term: the term of the last log entry that the rows come from.
    :param window: how many recent operations to keep for duplicate detection.
    :returns: the hashes of the blobs whose last piece was removed.
    :raises RowDamaged: a row to be updated is damaged.
    """
    rows = _RowBatch()
    for applied in writes:
        for row in applied.rows:
            rows.add(row)
    applied_state = writes[-1].applied_state
    rows.state = [
        ("board", encode_applied_state(applied_state)),
        ("anchor", encode_last_entry(applied_state.applied, term)),
    ]
    with transaction(connection):
        raise_format(connection, applied_state.level)
        rows.write(connection)
        connection.execute(
            "DELETE FROM operations WHERE number <= ?", (last_evicted_block(applied_state.ordinal, window),)
        )
    return sorted(
        hash_
        for hash_ in rows.unnamed
        if not connection.execute("SELECT EXISTS (SELECT 1 FROM pieces WHERE hash = ?)", (hash_,)).get
    )


class _RowBatch:
    """Collects the rows of one transaction, grouped by table."""

    def __init__(self) -> None:
        self.state: list[tuple[str, bytes]] = []
        self._streams: Final[list[tuple[int, bytes]]] = []
        self._posts: Final[list[tuple[int, bytes]]] = []
        self._conversations: Final[list[tuple[int, str, int, int]]] = []
        self._pieces: Final[list[tuple[int, bytes | None]]] = []
        self.unnamed: Final[set[bytes]] = set()
        """The hashes of the pieces that :meth:`write` has removed."""
        self._heads: Final[dict[int, Post]] = {}
        self._sessions: Final[dict[str, bytes]] = {}
        self._settings: Final[dict[str, bytes]] = {}
        self._files: Final[list[SettingRow]] = []
        self._operations: Final[list[OperationRow]] = []
        self._changes: Final[list[EditRow | PurgeRow]] = []

    def add(self, row: object) -> None:
        match row:
            case PostRow():
                number, post = row.number, row.post
                self._posts.append((post_key(number, post.seq), encode_post(number, post)))
                self._heads[number] = post
                if post.kind is StreamKind.INBOX:
                    self._conversations.append((number, post.user, post.clock, post.seq))
                elif post.kind is StreamKind.FILE:
                    self._pieces.append((post_key(number, post.seq), referenced_hash(post.message)))
            case OperationRow():
                self._operations.append(row)
            case SessionsRow():
                self._sessions[sessions_key(row.user)] = encode_sessions(row)
            case StreamRow():
                self._streams.append((row.number, encode_stream(row)))
            case SettingRow():
                self._settings[setting_key(row)] = encode_setting(row)
                if row.setting == FILE:
                    self._files.append(row)
            case EditRow() | PurgeRow():
                self._changes.append(row)

    def write(self, connection: apsw.Connection) -> None:
        for table, rows in (("streams", self._streams), ("posts", self._posts), ("pieces", self._pieces)):
            insert_rows(connection, f"INSERT INTO {table}", rows)
        if self._conversations:
            connection.executemany("INSERT INTO conversations VALUES (?, ?, ?, ?)", self._conversations)
        for change in self._changes:
            if isinstance(change, EditRow):
                _edit_post(connection, change)
            else:
                self.unnamed.update(remove_posts(connection, change.number, change.seq))
        write_attachments(connection, self._files)
        unset = [(key,) for key, body in self._settings.items() if not body]
        connection.executemany("DELETE FROM settings WHERE key = ?", unset)
        replaced: tuple[tuple[str, Iterable[tuple[int | str, bytes]]], ...] = (
            ("heads", [(number, encode_head(number, post)) for number, post in self._heads.items()]),
            ("operations", self._blocks(connection)),
            ("sessions", self._sessions.items()),
            ("settings", [(key, body) for key, body in self._settings.items() if body]),
            ("state", self.state),
        )
        for table, replacing in replaced:
            if replacing:
                connection.executemany(f"INSERT OR REPLACE INTO {table} VALUES (?, ?)", replacing)

    def _blocks(self, connection: apsw.Connection) -> list[tuple[int, bytes]]:
        """Pack this batch's operations into rows of the ``operations`` table, which detects duplicates.

        Return ``(block number, encoded block)`` for each new or extended row.
        """
        if not self._operations:
            return []
        number = block_of(self._operations[0].ordinal)
        body = connection.execute("SELECT body FROM operations WHERE number = ?", (number,)).get
        last = None if body is None else decode_operations(number, body)
        return [(block.number, encode_operations(block)) for block in pack_operations(last, self._operations)]


def write_attachments(connection: apsw.Connection, files: Iterable[SettingRow]) -> None:
    """Update the ``attachments`` table from the setting rows that describe uploaded files."""
    for row in files:
        if (stored := FILE.decode(row.value)) is None:
            connection.execute("DELETE FROM attachments WHERE id = ?", (row.subject,))
        elif stored.stream:
            connection.execute(
                "INSERT OR REPLACE INTO attachments VALUES (?, ?, ?)",
                (row.subject, stored.stream, stored.seq),
            )


def _edit_post(connection: apsw.Connection, row: EditRow) -> None:
    key = post_key(row.number, row.seq)
    body = connection.execute("SELECT body FROM posts WHERE key = ?", (key,)).get
    body = replace_post_text(key, body, row.message, row.time, row.mentions, row.may_mention_all)
    connection.execute("UPDATE posts SET body = ? WHERE key = ?", (body, key))
    connection.execute("INSERT OR IGNORE INTO changed VALUES (?)", (key,))


def remove_posts(connection: apsw.Connection, number: int, seq: int) -> list[bytes]:
    """Remove a stream's posts up to and including ``seq``, keeping the chain hash of the last one.

    :returns: the hashes of the blobs that they named, if the stream is a file.
    """
    key, first = post_key(number, seq), post_key(number, 0)
    body = connection.execute("SELECT body FROM posts WHERE key = ?", (key,)).get
    if body is not None:
        chain = decode_post(StreamKind.CHANNEL, "", key, body).chain
        connection.execute(
            "INSERT OR REPLACE INTO removed VALUES (?, ?)", (number, encode_removed(number, seq, chain))
        )
    for table in ("posts", "changed"):
        connection.execute(f"DELETE FROM {table} WHERE key > ? AND key <= ?", (first, key))
    connection.execute("DELETE FROM conversations WHERE inbox = ? AND seq <= ?", (number, seq))
    pieces: Any = connection.execute(
        "DELETE FROM pieces WHERE key > ? AND key <= ? RETURNING hash", (first, key)
    )
    return [hash_ for (hash_,) in pieces if hash_ is not None]


# Matching the log to the tables


def set_needs_new_raft_log(connection: apsw.Connection, *, needed: bool) -> None:
    """Record whether this database's Raft log files have yet to be created.

    That is the case after a bootstrap, a restore or a snapshot. Otherwise a missing log counts as damage.
    """
    if needed:
        connection.execute("INSERT OR REPLACE INTO state VALUES ('anew', x'')")
    else:
        connection.execute("DELETE FROM state WHERE key = 'anew'")


def needs_new_raft_log(connection: apsw.Connection) -> bool:
    """Return whether this database's Raft log files have yet to be created, so their absence is no damage."""
    return read_state(connection, "anew") is not None


def log_continues_from(raft_log: WriteAheadLog, index: int, term: int) -> bool:
    """Return whether a log contains the entry with this index and term, or starts right after it."""
    return raft_log.first - 1 <= index <= raft_log.last and raft_log.term_of(index) == term


# Reading at startup


def read_state(connection: apsw.Connection, key: str) -> Any:
    return connection.execute("SELECT body FROM state WHERE key = ?", (key,)).get


def read_member(connection: apsw.Connection) -> bytes:
    """Return the id of the server that owns the tables.

    :raises RowDamaged: the row is damaged.
    """
    (member,) = decode_row("state", "member", read_state(connection, "member"))
    assert isinstance(member, bytes)
    return member


def read_applied_state(connection: apsw.Connection) -> AppliedState:
    """Return the board's applied state.

    :raises RowDamaged: the row is damaged.
    """
    return decode_applied_state(read_state(connection, "board"))


def read_bootstrap_document(connection: apsw.Connection) -> BootstrapDocument | None:
    """Return the bootstrap document, or None if the server has no data yet.

    :raises RowDamaged: the row is damaged.
    """
    body = read_state(connection, "founding")
    return None if body is None else decode_bootstrap(body)


def read_last_applied(connection: apsw.Connection) -> tuple[int, int]:
    """Return the index and term of the last log entry applied to the tables.

    :raises RowDamaged: the row is damaged.
    """
    index, term = decode_last_entry(read_state(connection, "anchor"))
    if index != read_applied_state(connection).applied:
        raise RowDamaged("row anchor of table state contradicts row board")
    return index, term


def read_board(
    connection: apsw.Connection,
    document: BootstrapDocument,
    applied_state: AppliedState,
    window: int,
    without: Collection[int | str] = (),
) -> StoredState:
    """Read everything that is needed to rebuild the state machine.

    The settings are read and verified lazily. Exhaust them before using the connection for a write.

    :param window: how many recent operations are kept for duplicate detection.
    :param without: the keys of settings to leave out.
    :raises RowDamaged: a row is damaged or missing.
    """
    streams = tuple(read_streams(connection))
    evicted = last_evicted_block(applied_state.ordinal, window)
    operations = tuple(_read_operations(connection, evicted))
    _check_operations(operations, applied_state.ordinal, evicted)
    sessions = tuple(starmap(decode_sessions, _rows(connection, "sessions")))
    rows = _raw_settings(connection) if has_settings(connection) else ()
    if without:
        rows = (row for row in rows if row[0].decode() not in without)
    settings = GroupedSettings(decode_settings(rows))
    return StoredState(
        applied_state, document.users_max, document.channels_max, streams, operations, sessions, settings
    )


def read_streams(connection: apsw.Connection) -> Iterator[StreamHead]:
    """Yield the state of every stream, in order of creation.

    :raises RowDamaged: a row is damaged or missing.
    """
    rows: Any = connection.execute(
        "SELECT number, streams.body, heads.body FROM streams LEFT JOIN heads USING (number) ORDER BY number"
    )
    heads = 0
    for expected, (number, body, head) in enumerate(rows, 1):
        if number != expected:
            raise RowDamaged("invalid rows in table streams")
        heads += head is not None
        yield decode_stream(number, body, head)
    if heads != connection.execute("SELECT count(*) FROM heads").get:
        raise RowDamaged("invalid rows in table streams")


def read_setting[T](connection: apsw.Connection, setting: Readable[T], subject: str = "") -> T | None:
    """Return the value of a setting without a key.

    :raises RowDamaged: the row is damaged.
    """
    key = setting_key(SettingRow(setting, subject, "", None))
    body = connection.execute("SELECT body FROM settings WHERE key = ?", (key,)).get
    return None if body is None else setting.decode(decode_setting(key, body).value)


def _read_operations(connection: apsw.Connection, evicted: int) -> Iterator[OperationBlock]:
    blocks = _rows(connection, "operations")
    return (decode_operations(number, body) for number, body in blocks if number > evicted)


def _check_operations(blocks: Iterable[OperationBlock], ordinal: int, evicted: int) -> None:
    try:
        check_blocks(blocks, ordinal, evicted)
    except ValueError:
        raise RowDamaged("invalid rows in table operations") from None


def has_settings(connection: apsw.Connection) -> bool:
    """Return whether the table exists. Offline commands read old formats without migrating them."""
    return bool(connection.pragma("user_version") != 4)


def _raw_settings(connection: apsw.Connection) -> Any:
    return connection.execute("SELECT CAST(key AS BLOB), body FROM settings ORDER BY key")


def _rows(connection: apsw.Connection, table: str) -> Any:
    return connection.execute(f"SELECT * FROM {table} ORDER BY 1")


# Reading posts


def read_stream(connection: apsw.Connection, number: int) -> StreamHead | None:
    """Return the state of the stream with this number, or None if it does not exist.

    :raises RowDamaged: a row is damaged.
    """
    row: Any = connection.execute(
        "SELECT streams.body, heads.body FROM streams LEFT JOIN heads USING (number) WHERE number = ?",
        (number,),
    ).fetchone()
    return None if row is None else decode_stream(number, *row)


def read_removed(connection: apsw.Connection, number: int) -> tuple[int, bytes]:
    """Return the ``seq`` and ``chain`` of the newest post removed from a stream, or ``(0, b"")`` if there is none.

    :raises RowDamaged: the row is damaged.
    """
    body = connection.execute("SELECT body FROM removed WHERE number = ?", (number,)).get
    return decode_removed(number, body)


def read_posts(connection: apsw.Connection, keys: Iterable[int]) -> list[tuple[int, Post]]:
    """Return the key and post for each of the keys, in order, skipping removed posts.

    :raises RowDamaged: a row is damaged.
    """
    statement = "SELECT posts.key, body FROM json_each(?) CROSS JOIN posts ON posts.key = value"
    rows: Any = connection.execute(statement, (json.dumps(list(keys)),)).fetchall()
    streams: dict[int, StreamHead | None] = {}
    posts: list[Post] = []
    for number, run in groupby(rows, lambda row: row[0] >> SEQ_BITS):
        if number not in streams:
            streams[number] = read_stream(connection, number)
        stream = streams[number]
        if stream is None:
            raise RowDamaged(f"row {number} of table streams")
        posts += decode_posts(stream.kind, stream.name, run)
    return [(key, post) for (key, _), post in zip(rows, posts, strict=True)]


def with_attachments(connection: apsw.Connection, posts: Iterable[Post]) -> set[tuple[str, int]]:
    """Return the stream and ``seq`` of those of the posts that have attachments."""
    seqs: defaultdict[str, list[int]] = defaultdict(list)
    for post in posts:
        seqs[post.stream].append(post.seq)
    # The "+" makes SQLite scan the range, which is usually empty, instead of looking up each post.
    statement = """SELECT stream, seq FROM attachments
        WHERE stream = ? AND seq BETWEEN ? AND ? AND +seq IN (SELECT value FROM json_each(?))"""
    ranges = [(name, min(each), max(each), json.dumps(each)) for name, each in seqs.items()]
    rows: Any = connection.executemany(statement, ranges)
    return set(rows)


def read_searchable_text(connection: apsw.Connection, post: Post) -> str:
    """Return the text that search matches for a post, including its attachments' names and descriptions.

    :raises RowDamaged: a row is damaged.
    """
    files = read_attachments(connection, post)
    labels = [(id_, " ".join(filter(None, (file.name, file.description)))) for id_, file in files.items()]
    return searchable_text(post.message, labels)


def read_attachments(connection: apsw.Connection, post: Post) -> dict[str, StoredFile]:
    """Return a post's attachments by their ids.

    :raises RowDamaged: a row is damaged.
    """
    rows: Any = connection.execute(
        """SELECT key, body FROM attachments JOIN settings ON key = ? || char(10) || id || char(10)
        WHERE stream = ? AND seq = ?""",
        (FILE, post.stream, post.seq),
    )
    files = [decode_setting(key, body) for key, body in rows]
    return {file.subject: StoredFile(*file.value) for file in files}


def verify_tables(
    connection: apsw.Connection,
    window: int,
    progress: Callable[[int], object] = lambda _posts: None,
    *,
    skips_settings: bool = False,
) -> None:
    """Verify SQLite's file structure, every row's checksum and every stream's hash chain.

    The rows are streamed, so the memory doesn't grow with the board.
    Settings are not decoded; ``load_check`` does that.

    :param window: the size of the deduplication window, in operations.
    :param progress: called periodically with the number of posts verified so far.
    :param skips_settings: for a caller that decodes the settings, which also verifies their checksums.
    :raises RowDamaged: data is damaged or missing.
    """
    result = connection.execute("PRAGMA quick_check").get
    if result != "ok":
        raise RowDamaged(str(result))
    document, applied_state = read_bootstrap_document(connection), read_applied_state(connection)
    if document is None:
        raise RowDamaged("invalid bootstrap document")
    read_member(connection)
    read_last_applied(connection)
    evicted = last_evicted_block(applied_state.ordinal, window)
    _check_operations(_read_operations(connection, evicted), applied_state.ordinal, evicted)
    deque(starmap(decode_sessions, _rows(connection, "sessions")), maxlen=0)
    if not skips_settings:
        verify_settings(_raw_settings(connection))
    _verify_posts(connection, progress)


def _verify_posts(connection: apsw.Connection, progress: Callable[[int], object]) -> None:
    posts = private = pieces = 0
    for stream in read_streams(connection):
        seq, chain = read_removed(connection, stream.number)
        rows: Any = connection.execute(
            "SELECT key, body FROM posts WHERE key BETWEEN ? AND ? ORDER BY key",
            (post_key(stream.number, 0), post_key(stream.number, SEQ_MAX)),
        )
        texts = verify_chain(stream, seq, chain or chain_start(stream.kind, stream.name), rows)
        if stream.kind is StreamKind.FILE:
            for key, text in texts:
                _verify_piece(connection, key, text)
                pieces += 1
            continue
        for _ in texts:
            posts += 1
            if not posts % 10_000:
                progress(posts)
        if stream.kind is StreamKind.INBOX:
            private += stream.seq - seq
    for table, rows_expected in (("conversations", private), ("pieces", pieces)):
        if connection.execute(f"SELECT count(*) FROM {table}").get != rows_expected:
            raise RowDamaged(f"invalid rows in table {table}")


def _verify_piece(connection: apsw.Connection, key: int, text: str) -> None:
    """Check that the table ``pieces`` agrees with a piece of a file."""
    query = "SELECT 1 FROM pieces INDEXED BY pieces_by_hash WHERE hash IS ? AND key = ?"
    if connection.execute(query, (referenced_hash(text), key)).get is None:
        raise RowDamaged(f"row {key} of table pieces")
