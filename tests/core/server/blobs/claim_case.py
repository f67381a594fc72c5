"""A base class for tests of attachments in a shared store."""

from bulletin.core.server.blobs.claim import RENEWAL_SECONDS, START_DELAY_SECONDS
from bulletin.core.server.cluster.membership_messages import ListServers
from tests.core.server.blobs.cluster_case import HASHES, RESERVATION_SECONDS, BlobTestCase
from tests.core.server.case import PHOTO
from tests.equipment.simulation.blobs import SimulatedBlobs
from tests.support.memory_cluster import MemoryCluster


class ClaimCase(BlobTestCase):
    """A board with one attachment in a shared store. Requests go to ``cluster``."""

    make_cluster = MemoryCluster

    def setUp(self):
        self.store = SimulatedBlobs()
        self.store.is_shared = True
        self.boards = []
        self.original = self.begin(7)
        self.done("channel", channel="geral")
        self.seq = self.attach(PHOTO)
        self.wait(1)

    def begin(self, seed, disks=()):
        self.cluster = cluster = self.make_cluster(seed)
        make_server = cluster.make_server

        def use_store(server):
            server.disk.blobs = self.store
            return server

        cluster.make_server = lambda *arguments: use_store(make_server(*arguments))
        for server, disk in zip(cluster.servers, disks, strict=False):
            server.disk = disk
        for server in cluster.servers:
            use_store(server)
        cluster.form()
        self.boards.append(cluster)
        return cluster

    def copy_disks(self):
        return [server.disk.copy() for server in self.original.servers]

    def wait(self, seconds):
        for _ in range(int(seconds)):
            for board in self.boards:
                board.run(1)

    def stop(self, board):
        for server in board.alive:
            server.kill()
        self.boards.remove(board)

    def assert_deletes(self, seconds=2 * RESERVATION_SECONDS):
        self.delete(self.seq)
        self.wait(seconds)
        self.assertEqual((self.store.contents, self.foreign_claim()), ({}, ""))

    def assert_fenced(self):
        self.delete(self.seq)
        self.wait(START_DELAY_SECONDS + RENEWAL_SECONDS)
        self.assertEqual((self.store.contents.keys(), self.foreign_claim()), (HASHES, self.store.claim_url))

    def foreign_claim(self):
        answers, follower = [], self.followers()[0]
        follower.input(follower.core.administer, ListServers(), answers.append)
        self.cluster.until(lambda: answers)
        return answers[0].foreign_claim.decode()
