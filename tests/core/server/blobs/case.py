"""A base class for tests of one part of the blob service, whose store, peers and clock the test controls."""

from collections import deque
from random import Random
from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.content.attachments import blob_hash
from bulletin.core.server.blobs.local import LocalBlobs
from bulletin.core.server.config import ServerConfig
from bulletin.core.server.reporting.counters import ServerCounters
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.store.blobs import BlobsUnavailable
from tests.core.server.fakes import at
from tests.equipment.simulation.blobs import SimulatedBlobs, SimulatedBlobStore

BLOBS = dict(sorted((blob_hash(data), data) for data in (b"blob %d" % number for number in range(12))))
HASHES = list(BLOBS)
SELF, NEAR, FAR = b"self", b"near", b"far"
CONFIG = ServerConfig("s1", "")


def blobs(hashes):
    return {hash_: BLOBS[hash_] for hash_ in hashes}


class BlobPartCase(SynchronousTestCase):
    """``users`` stands for the tables. Nothing reaches them or the disk before `finish_io`."""

    is_shared = False

    def setUp(self):
        self.now, self.io, self.sent, self.users = 1000.0, deque(), [], {}
        self.disk = SimulatedBlobs()
        self.disk.is_shared = self.is_shared
        store = SimpleNamespace(
            blobs=SimulatedBlobStore(self.disk, self.io.append),
            blob_users=lambda hashes, done: self.look_up(hashes, len(self.users), done),
            list_blobs=lambda after, limit, done: self.look_up(filter(after.__lt__, HASHES), limit, done),
        )
        self.context = SimpleNamespace(
            config=CONFIG,
            member=SELF,
            store=store,
            rng=Random(1),
            clock=lambda: at(self.now),
            dispatch=lambda function, *arguments: function(*arguments),
            notices=Notices(),
            counters=ServerCounters(),
            finished=[],
        )
        self.local = LocalBlobs(self.context)

    def look_up(self, hashes, limit, done):
        self.io.append(
            lambda: done(dict([(it, self.users[it]) for it in hashes if it in self.users][:limit]))
        )

    def send(self, peer, message):
        self.sent.append((peer, message))

    def take_sent(self):
        sent, self.sent = self.sent, []
        return sent

    def finish_io(self):
        while self.io:
            self.io.popleft()()

    def break_disk(self, method):
        """Make one operation of the disk fail, until ``restore`` is called on the result."""

        def fail(*_):
            raise BlobsUnavailable("The store is down.")

        return self.patch(self.disk, method, fail)
