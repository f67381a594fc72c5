"""Makes a server's database with any number of posts, through the real board and store."""

import os
import queue
import shutil
from itertools import count
from random import Random

from bulletin.core.board.commands import Command, Kind, Proof, Scope, encode
from bulletin.core.board.state_machine import Board
from bulletin.core.log.interface import EntryKind, encode_batch, position_of
from bulletin.core.log.membership import FoundingDocument, Seat
from bulletin.core.raft.journal import pack
from bulletin.storage import database
from bulletin.storage.log_files import NAME as LOG
from bulletin.storage.server_directory import DATABASE
from bulletin.storage.store import Store

USERS = 100
CHANNELS = 20
SESSION_OPERATIONS = 500
"""A client starts a new session after so many requests."""

TEXT = "x" * 100
UNDER_WAY = 64
RETAINED = 4096
"""Entries that the log keeps."""


class Loop:
    """A minimal reactor: it runs only the calls that threads hand over."""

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


class Filled:
    """One server's store, board and log, without the other servers.

    :param directory: the server's directory; if it is empty, a new cluster is founded.
    :param names: all servers of the cluster, this one first.
    """

    def __init__(self, directory, names=("server1",), tuning=None):
        self.loop = Loop()
        self.store = Store(
            directory, names[0], call_from_thread=self.loop.call_from_thread, failed=fail, tuning=tuning
        )
        opened = self.store.open()
        if opened.document is None:
            ids = [opened.member, *(os.urandom(16) for _ in names[1:])]
            members = tuple(
                Seat(member, name, "tcp://127.0.0.1:9", number)
                for number, (member, name) in enumerate(zip(ids, names, strict=True), 1)
            )
            document = FoundingDocument(os.urandom(16), members)
            opened = self.wait(lambda done: self.store.found(document, done))
        self.document = opened.document
        self.board = Board(opened.board)
        self.journal = opened.journal
        self._made = count(opened.board.marks.ordinal)
        self._random = Random(opened.board.marks.ordinal)
        self._under_way = 0

    def wait(self, ask):
        """Call ``ask`` with a callback, and wait for the callback's value."""
        done = []
        ask(done.append)
        self.loop.run(lambda: done)
        return done[0]

    def fill(self, posts, entry_posts=64):
        """Write posts until the database has ``posts`` of them, ``entry_posts`` in each log entry."""
        if not self.board.marks().ordinal:
            self.write([self._command(Kind.LOGIN, f"user{n}", "") for n in range(USERS)])
            self.write([self._command(Kind.CREATE_CHANNEL, "user0", f"channel{n}") for n in range(CHANNELS)])
        while self.posts < posts:
            self.write([self.post() for _ in range(min(entry_posts, posts - self.posts))])
        self.loop.run(lambda: not self._under_way)

    @property
    def posts(self):
        """How many posts the database has."""
        return self.board.marks().ordinal - USERS - CHANNELS

    def post(self):
        """A post by a random user: every tenth one is a private message."""
        number, random = next(self._made), self._random
        user = f"user{random.randrange(USERS)}"
        kind, target = Kind.PUBLISH, f"channel{random.randrange(CHANNELS)}"
        if number % 10 == 0:
            kind, target = Kind.SEND, f"user{random.randrange(USERS)}"
        return self._command(kind, user, target, self.text(number), number)

    def text(self, number):
        """Of a post."""
        return f"{number}:{TEXT}"

    def _command(self, kind, user, target, message="", number=0):
        session = number // (USERS * SESSION_OPERATIONS)
        return Command(
            kind,
            Scope.USER,
            f"{session:032x}:{number}" if number else f"{kind}-{user}-{target}",
            user,
            Proof.OPEN,
            target,
            message,
            1_700_000_000.25 + number,
            None,
            self.board.marks().clock + 1,
            1_700_000_000.5 + number,
            0.001,
            self._random.randbytes(16),
        )

    def write(self, commands):
        """Store and apply one log entry, and trim the log now and then; does not wait for the disk."""
        journal, payloads = self.journal, [encode(command) for command in commands]
        index, term = journal.last + 1, journal.term
        journal.append(pack(index, term, bytes([EntryKind.OPERATIONS]) + encode_batch(payloads)))
        outcomes = [
            self.board.apply(position_of(index, offset), term, payload)
            for offset, payload in enumerate(payloads, 1)
        ]
        self.board.applied_entry(index)
        applied = self.board.applied(outcomes)
        self._under_way += 1
        journal.when_synced(lambda: self.store.write(applied, term, self._stored))
        journal.sync()
        if index % RETAINED == 0:
            self.store.sync(lambda last: journal.trim(last - RETAINED))
        self.loop.run(lambda: self._under_way < UNDER_WAY)

    def _stored(self):
        self._under_way -= 1
        self.journal.sync()

    def close(self):
        """Close the store."""
        self.wait(lambda done: self.store.close(lambda: done(True)))


def copy_for(source, directory, member):
    """Copy a directory for another server; only the member id differs."""
    directory.mkdir(parents=True)
    for path in (source / DATABASE, *source.glob(f"{LOG}*")):
        shutil.copy(path, directory / path.name)
    connection = database.open_writer(directory / DATABASE)
    connection.execute("UPDATE state SET body = ? WHERE key = 'member'", (database.seal_member(member),))
    connection.wal_checkpoint()
    connection.close()
