"""Builds a server's database with any number of posts, using the real state machine and store."""

import os
import queue
import shutil
from itertools import count
from random import Random

from bulletin.core.board.commands import AuthMethod, Command, IdScope, encode
from bulletin.core.levels import SERVED_LEVEL
from bulletin.core.log.interface import EntryKind, encode_batch, position_of
from bulletin.core.log.membership import BootstrapDocument, Member
from bulletin.core.raft.write_ahead_log import pack_record
from bulletin.storage.disk.log_files import LOG_FILE_PREFIX as LOG
from bulletin.storage.disk.server_directory import DATABASE_FILE
from bulletin.storage.sql import database
from bulletin.storage.store import SqliteStore
from tests.equipment.linearizability.command_kinds import CommandKind

USERS = 100
CHANNELS = 20
SESSION_OPERATIONS = 500
"""A client starts a new session after this many requests."""

TEXT = "x" * 100
PENDING_WRITES_MAX = 64
RETAINED_ENTRIES = 4096
"""The number of entries that remain in the log after a trim."""


class Loop:
    """A minimal reactor that only runs calls scheduled from other threads."""

    def __init__(self):
        self.calls = queue.SimpleQueue()

    def call_from_thread(self, function, *args):
        self.calls.put((function, args))

    def run(self, until):
        while not until():
            function, args = self.calls.get(timeout=60)
            function(*args)


def fail(error):
    raise error


class DatabaseFiller:
    """Fills one server's store, state machine and log directly, without the other servers.

    :param directory: the server's directory; if it is empty, a new cluster is bootstrapped.
    :param names: all servers of the cluster, this one first.
    """

    def __init__(self, directory, names=("server1",), tuning=None, level=SERVED_LEVEL):
        self.loop = Loop()
        self.store = SqliteStore(
            directory, names[0], call_from_thread=self.loop.call_from_thread, failed=fail, tuning=tuning
        )
        opened = self.store.open()
        if opened.document is None:
            ids = [opened.member, *(os.urandom(16) for _ in names[1:])]
            members = tuple(
                Member(member, name, "tcp://127.0.0.1:9", number)
                for number, (member, name) in enumerate(zip(ids, names, strict=True), 1)
            )
            document = BootstrapDocument(os.urandom(16), members, level=level)
            opened = self.wait(lambda done: self.store.bootstrap(document, done))
        self.document = opened.document
        self.board = opened.board
        self.raft_log = opened.raft_log
        self._post_numbers = count(opened.board.applied_state().ordinal)
        self._random = Random(opened.board.applied_state().ordinal)
        self._pending_writes = 0

    def wait(self, start):
        """Call ``start`` with a callback, and return the value that the callback receives."""
        done = []
        start(done.append)
        self.loop.run(lambda: done)
        return done[0]

    def fill(self, posts, entry_posts=64):
        """Write posts until the database has ``posts`` of them, ``entry_posts`` in each log entry."""
        if not self.board.applied_state().ordinal:
            self.write([self._command(CommandKind.LOGIN, f"user{n}", "") for n in range(USERS)])
            self.write(
                [self._command(CommandKind.CREATE_CHANNEL, "user0", f"channel{n}") for n in range(CHANNELS)]
            )
        while self.posts < posts:
            self.write([self.post() for _ in range(min(entry_posts, posts - self.posts))])
        self.loop.run(lambda: not self._pending_writes)

    @property
    def posts(self):
        """The number of posts in the database."""
        return self.board.applied_state().ordinal - USERS - CHANNELS

    def post(self):
        """Return a command for a post by a random user. Every tenth one is a private message."""
        number, random = next(self._post_numbers), self._random
        user = f"user{random.randrange(USERS)}"
        kind, target = CommandKind.PUBLISH, f"channel{random.randrange(CHANNELS)}"
        if number % 10 == 0:
            kind, target = CommandKind.SEND, f"user{random.randrange(USERS)}"
        return self._command(kind, user, target, self.text(number), number)

    def text(self, number):
        """Return the text of the post with this number."""
        return f"{number}:{TEXT}"

    def _command(self, kind, user, target, message="", number=0):
        session = number // (USERS * SESSION_OPERATIONS)
        return Command(
            kind,
            IdScope.USER,
            f"{session:032x}:{number}" if number else f"{kind}-{user}-{target}",
            user,
            AuthMethod.UNAUTHENTICATED,
            target,
            message,
            1_700_000_000.25 + number,
            None,
            self.board.applied_state().clock + 1,
            1_700_000_000.5 + number,
            0.001,
            self._random.randbytes(16),
        )

    def write(self, commands):
        """Store and apply one log entry without waiting for the disk, and trim the log periodically."""
        raft_log, payloads = self.raft_log, [encode(command) for command in commands]
        index, term = raft_log.last + 1, raft_log.term
        raft_log.append(pack_record(index, term, bytes([EntryKind.OPERATIONS]) + encode_batch(payloads)))
        outcomes = [
            self.board.apply(position_of(index, offset), term, payload)
            for offset, payload in enumerate(payloads, 1)
        ]
        self.board.finish_entry(index)
        applied = self.board.write_batch(outcomes)
        self._pending_writes += 1
        raft_log.when_synced(lambda: self.store.write(applied, term, self._stored))
        raft_log.sync()
        if index % RETAINED_ENTRIES == 0:
            self.store.sync(lambda last: raft_log.trim(last - RETAINED_ENTRIES))
        self.loop.run(lambda: self._pending_writes < PENDING_WRITES_MAX)
        return outcomes

    def _stored(self):
        self._pending_writes -= 1
        self.raft_log.sync()

    def close(self):
        self.wait(lambda done: self.store.close(lambda: done(True)))


def copy_server_directory(source, directory, member):
    """Copy a directory for another server; only the member id differs."""
    directory.mkdir(parents=True)
    for path in (source / DATABASE_FILE, *source.glob(f"{LOG}*")):
        shutil.copy(path, directory / path.name)
    connection = database.open_writer(directory / DATABASE_FILE)
    connection.execute("UPDATE state SET body = ? WHERE key = 'member'", (database.encode_member(member),))
    connection.wal_checkpoint()
    connection.close()
