"""Tests that a copy of a board removes nothing from a shared store, and that the original goes on removing."""

from bulletin.core.board.handlers.uploads import CLAIM_TOKENS_MAX
from bulletin.core.server.blobs.claim import RENEWAL_SECONDS, RETRY_SECONDS, START_DELAY_SECONDS
from bulletin.core.server.cluster.membership_messages import ListServers, VoterChangeOutcome
from bulletin.core.store.blobs import BlobsUnavailable
from bulletin.simulation.blobs import SimulatedBlobs
from tests.core.server.blobs.test_blobs import HASHES, RESERVATION_SECONDS, BlobTestCase
from tests.core.server.case import PHOTO
from tests.support.memory_cluster import MemoryCluster
from tests.support.memory_etcd_cluster import EtcdCluster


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


class OriginalTests(ClaimCase):
    def test_next_leader_takes_the_claim_over_at_once(self):
        self.wait(START_DELAY_SECONDS)
        self.cluster.leader.kill()
        self.cluster.until(lambda: self.cluster.leader)
        self.assert_deletes()

    def test_claim_survives_a_crash_between_the_commit_and_the_write_of_a_token(self):
        def crash(_token):
            del self.store.write_claim
            self.cluster.after(0, self.stop, self.cluster)
            raise BlobsUnavailable

        self.store.write_claim = crash
        self.cluster.until(lambda: not self.cluster.alive, 2 * RENEWAL_SECONDS)
        self.cluster.form()
        self.boards.append(self.cluster)
        self.assert_deletes(START_DELAY_SECONDS + 5)


class EtcdTests(OriginalTests):
    make_cluster = EtcdCluster


class StoreTests(ClaimCase):
    def test_claim_survives_many_failed_writes(self):
        def refuse(_token):
            raise BlobsUnavailable

        self.store.write_claim = refuse
        self.wait(RENEWAL_SECONDS + (CLAIM_TOKENS_MAX + 2) * RETRY_SECONDS)
        del self.store.write_claim
        self.assert_deletes()

    def test_claim_survives_a_late_write_of_an_earlier_token(self):
        earlier = self.store.claim
        self.wait(2 * RENEWAL_SECONDS + 5)
        self.assertNotEqual(self.store.claim, earlier)
        self.store.claim = earlier
        self.assert_deletes(RENEWAL_SECONDS)

    def test_leader_that_has_lost_the_claim_stops_before_its_next_renewal(self):
        self.store.claim = "another board's"
        self.assert_fenced()


class CopyTests(ClaimCase):
    def test_copy_that_starts_at_once_deletes_nothing_and_the_original_goes_on(self):
        copy = self.begin(8, self.copy_disks())
        self.assert_fenced()
        self.assertEqual(sum(self.store.claim_url in event for event in copy.leader.events), 1)
        self.cluster = self.original
        self.assert_deletes()

    def test_copy_of_a_stopped_board_is_fenced_if_the_original_starts_first(self):
        self.stop(self.original)
        disks = self.copy_disks()
        self.original.form()
        self.boards.append(self.original)
        self.wait(5)
        self.begin(8, disks)
        self.assert_fenced()

    def test_server_that_is_added_to_a_copy_is_fenced_too(self):
        copy = self.begin(8, self.copy_disks())
        self.wait(START_DELAY_SECONDS)
        new = copy.add()
        copy.settle()
        self.assertEqual(self.change_vote(new.disk.member, 10), VoterChangeOutcome.DONE)
        for old in copy.servers[:3]:
            self.assertEqual(self.change_vote(old.disk.member, 10, votes=False), VoterChangeOutcome.DONE)
        copy.until(lambda: copy.leader is new)
        self.assert_fenced()

    def test_moved_board_deletes_after_its_start_delay(self):
        self.stop(self.original)
        self.begin(8, self.copy_disks())
        self.assert_deletes(START_DELAY_SECONDS + 5)

    def test_board_that_was_rolled_back_deletes_once_the_operator_has_removed_the_claim(self):
        disks = self.copy_disks()
        self.wait(RENEWAL_SECONDS)
        self.stop(self.original)
        self.begin(8, disks)
        self.assert_fenced()
        self.store.claim = None
        self.wait(RENEWAL_SECONDS + 5)
        self.assertEqual((self.store.contents, self.foreign_claim()), ({}, ""))
