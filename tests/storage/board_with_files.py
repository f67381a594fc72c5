"""A server's store to which tests attach files."""

import time
from base64 import b64encode
from hashlib import md5
from pathlib import Path
from random import Random

import attrs

from bulletin.core.board.content.attachments import file_stream_name, referenced_hash, split_pieces
from bulletin.core.board.handlers.uploads import UploadPiece
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.limits import PIECE_BYTES
from bulletin.storage.disk.environment import StoreEnvironment
from bulletin.storage.recovery.restore import restore
from bulletin.storage.store import SqliteStore, StoreTuning
from tests.equipment.linearizability.command_kinds import CommandKind
from tests.storage.harness import SqliteHarness, ignore_progress
from tests.support.unsynced_files import UnsyncedFiles


def contents_of(name):
    """Return the contents of the test file with this name, which has two pieces."""
    return Random(name).randbytes(PIECE_BYTES + 5)


def _id_of(name):
    return md5(name.encode(), usedforsecurity=False).hexdigest()


class BoardWithFiles(SqliteHarness):
    """A store that is closed when the test ends."""

    def __init__(self, case, bucket=None):
        super().__init__(case, files=UnsyncedFiles())
        self.directory = self.directory.absolute()
        self.bucket = bucket
        self.monotonic = time.monotonic
        case.addCleanup(lambda: self.raft_log and self.store and self.stop())

    @classmethod
    def new(cls, case, *names):
        board = cls(case)
        board.core = board.begin()
        board.commit(board.core.channel("geral"))
        for name in names:
            board.attach(name)
        return board

    @classmethod
    def restored(cls, case, file, bucket=None):
        """Restore a backup, and start its server. ``missing`` is what the restore has reported."""
        board = cls(case, bucket)
        board.missing = restore(
            Path(file), board.directory, "server-1", ignore_progress, bucket
        ).missing_files
        board.start()
        return board

    def make(self):
        return SqliteStore(
            self.directory,
            "server-1",
            call_from_thread=self.loop.call_from_thread,
            failed=self.failures.append,
            tuning=StoreTuning(**self.tuning),
            environment=StoreEnvironment(self.files, monotonic=self.monotonic),
            bucket=self.bucket,
        )

    def start(self):
        self.raft_log = None
        return super().start()

    def commit(self, *commands):
        assert self.write(self.core.persist(commands), self.core.apply())

    def attach(self, name):
        """Post a file. Its pieces are logged inline, so the store itself turns them into local blobs."""
        data, (empty, post) = contents_of(name), self.core.post_with_file("geral", "oi", _id_of(name), name)
        uploads = (
            attrs.evolve(
                self.core.post(empty.target, b64encode(piece).decode()),
                kind=CommandKind.UPLOAD,
                payload=UploadPiece(number, len(data)).pack(),
            )
            for number, piece in enumerate(split_pieces(data), 1)
        )
        self.commit(*uploads, post)

    def delete(self, seq):
        self.commit(self.core.edit("geral", seq, ""))

    def blobs(self, operation):
        """Run an operation in the store's blob thread."""
        return self.call(self.store.blobs.run, lambda blobs: [operation(blobs)])

    def has(self, name):
        """Return whether the store has a file whole."""
        page = self.page(PageQuery(StreamKind.FILE, file_stream_name(_id_of(name)), None, 0, None, 50))
        hashes = [referenced_hash(post.message) for post in page.posts]
        (found,) = self.blobs(lambda blobs: blobs.get(hashes))
        return b"".join(found.get(hash_, b"") for hash_ in hashes) == contents_of(name)
