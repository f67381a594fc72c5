"""Tests that the contents of files reach all servers, stay whole, and go away with their last post."""

import json

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.content.attachments import blob_hash, references_to
from bulletin.core.board.settings import FILE
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.server.blobs import inventory
from bulletin.core.server.cluster.membership_messages import (
    FileAtRisk,
    ListServers,
    VoterChangeOutcome,
)
from bulletin.core.wire.pacing import CHUNK_PIECES_MAX
from tests.core.server.blobs.cluster_case import DATA, HASHES, RESERVATION_SECONDS, BlobTestCase, blobs_of
from tests.core.server.case import PHOTO, PLAN
from tests.support.board_size import on_three_servers
from tests.support.memory_cluster import MemoryCluster
from tests.support.memory_etcd_cluster import EtcdCluster


class ScanAgeTests(BlobTestCase):
    def test_age_grows_until_the_next_scan(self):
        scanner = self.cluster.leader.core.blobs.inventory
        self.cluster.run(inventory.PAUSE_SECONDS_MIN - 10)
        self.assertGreater(scanner.scan_age, inventory.PAUSE_SECONDS_MIN - 11)
        self.cluster.run(11)
        self.assertLess(scanner.scan_age, 11)


@on_three_servers
class UploadTests(BlobTestCase):
    def test_log_and_tables_hold_only_hashes(self):
        self.attach(PHOTO)
        self.cluster.run(1)
        self.assertEqual(self.read(PHOTO), DATA)
        for server in self.cluster.servers:
            self.assertEqual(blobs_of(server).keys(), HASHES)
            self.assertLess(server.replica.log.status().size, PIECE_BYTES)
            self.assertLess(server.disk.database.execute("SELECT total(length(body)) FROM posts").get, 2000)

    def test_upload_is_acknowledged_only_when_a_quorum_has_stored_it(self):
        for follower in self.followers():
            follower.disk.blobs.is_full = True
        self.assertEqual(self.send(PHOTO)["erro"], "disco_cheio")
        self.post()  # Texts still fit.
        follower.disk.blobs.is_full = False
        self.assertEqual((self.send(PHOTO)["partes"], self.copies()), (3, 2))

    def test_series_of_uploads_goes_on_whichever_follower_dies(self):
        for number, follower in enumerate(self.followers()):
            for part in range(3):
                self.attach(f"{number}{part:031}", bytes([number, part]))
            follower.kill()
            self.attach(f"{number}{9:031}", bytes([number, 9]))
            self.cluster.start(follower)
            self.cluster.settle()

    def test_chunk_that_overlaps_stored_pieces_adds_only_the_new_ones(self):
        self.done("upload", **self.piece(PHOTO, 1, DATA))
        self.attach(PHOTO)
        self.assertEqual(self.read(PHOTO), DATA)

    def test_chunk_of_a_wrong_length_is_refused(self):
        too_many = bytes((CHUNK_PIECES_MAX + 1) * PIECE_BYTES)
        self.assertEqual(self.send(PHOTO, too_many)["erro"], "grande_demais")
        for data, size in ((DATA[:-1], len(DATA)), (DATA, len(DATA) - 1), (b"", 1)):
            self.assertEqual(self.send(PHOTO, data, size=size)["erro"], "campo_invalido")

    def test_caller_without_the_right_to_upload_gets_nothing_onto_the_disks(self):
        self.send(PLAN, b"earlier", id="first")
        token = self.token("ana")
        for _ in range(2):
            self.assertEqual(self.send(PHOTO, id="second")["erro"], "nao_autorizado")
        self.cluster.run(1)
        self.assertFalse(any(HASHES & blobs_of(server).keys() for server in self.cluster.servers))
        self.assertEqual(self.send(PLAN, b"earlier", id="first")["partes"], 1)
        self.assertEqual(self.send(PHOTO, token=token)["partes"], 3)

    def send_as_board_opens(self):
        """Upload a file while the command that permits it is in the log but not yet applied. Return the reply."""
        self.administer("set", setting="politica", value="contas")
        leader, replies = self.cluster.leader, []
        opening = json.dumps({"service": "set", "data": {"setting": "politica", "value": "aberto"}})
        leader.input(leader.core.admin_request, opening.encode(), replies.append)
        return self.send(PHOTO, id="first")

    def test_upload_that_is_permitted_meanwhile_succeeds(self):
        self.assertEqual(self.send_as_board_opens()["partes"], 3)
        self.post(PHOTO)
        self.assertEqual(self.read(PHOTO), DATA)

    def test_upload_that_is_permitted_meanwhile_but_not_stored_creates_no_file(self):
        for server in self.cluster.servers:
            server.disk.blobs.is_full = True
        self.assertEqual(self.send_as_board_opens()["status"], "erro")
        self.cluster.run(2)
        self.assertIsNone(self.cluster.leader.replica.board.settings.get(FILE, PHOTO))
        for server in self.cluster.servers:
            server.disk.blobs.is_full = False
        self.assertEqual(self.send(PHOTO, id="first")["partes"], 3)

    def test_knowing_a_hash_gives_no_access_to_its_blob(self):
        self.attach(PHOTO, b"secret")
        reference = references_to([blob_hash(b"secret")])
        self.assertEqual(self.send(PLAN, reference, size=6)["erro"], "campo_invalido")
        self.attach(PLAN, reference.encode())
        self.assertEqual(self.read(PLAN), reference.encode())


@on_three_servers
class RepairTests(BlobTestCase):
    def test_returning_server_fetches_exactly_what_it_missed(self):
        self.attach(PLAN, DATA[::-1])
        self.cluster.run(1)
        away = self.followers()[0]
        away.kill()
        self.attach(PHOTO)
        self.cluster.start(away)
        self.cluster.until(lambda: self.copies() == 3)
        self.assertEqual(away.core.counters.blob_bytes_fetched, len(DATA))

    def test_server_that_cannot_store_a_file_still_serves_it(self):
        full = self.followers()[0]
        full.disk.blobs.is_full = True
        self.attach(PHOTO)
        self.assertEqual((self.read(PHOTO, full), blobs_of(full)), (DATA, {}))

    def test_damaged_blob_is_never_served_and_is_repaired_by_a_read_or_by_the_scrub(self):
        self.attach(PHOTO)
        self.cluster.run(1)
        hash_, (read, unread) = min(HASHES), self.followers()
        intact = blobs_of(read)[hash_]
        blobs_of(read)[hash_] = blobs_of(unread)[hash_] = intact[::-1]
        self.assertEqual(self.read(PHOTO, read), DATA)
        self.assertEqual(blobs_of(read)[hash_], intact)
        self.cluster.until(lambda: blobs_of(unread)[hash_] == intact, 70)

    def test_leader_lists_the_files_with_too_few_copies_until_they_are_repaired(self):
        seq = self.attach(PHOTO)
        self.cluster.run(1)
        for follower in self.followers():
            follower.kill()
            blobs_of(follower).clear()
            follower.disk.blobs.is_full = True
            self.cluster.start(follower)
        self.cluster.run(4)
        listing = self.question(ListServers())
        self.assertEqual(listing.examples, (FileAtRisk("geral", seq, 1),))
        self.assertEqual(sorted(row.files_missing for row in listing.rows), [0, 1, 1])
        for server in self.cluster.servers:
            server.disk.blobs.is_full = False
        self.cluster.until(lambda: self.copies() == 3)
        self.cluster.run(1)
        self.assertEqual([row.files_missing for row in self.question(ListServers()).rows], [0, 0, 0])


@on_three_servers
class DeletionTests(BlobTestCase):
    def test_blob_stays_until_its_last_post_is_deleted(self):
        first, second = self.attach(PHOTO), self.attach(PLAN)
        self.delete(first)
        self.cluster.run(RESERVATION_SECONDS + 2)
        self.assertEqual((self.read(PLAN), self.copies()), (DATA, 3))
        away = self.followers()[0]
        away.kill()
        self.delete(second)
        self.cluster.until(lambda: not any(map(blobs_of, self.cluster.alive)), 2)
        self.cluster.start(away)
        self.cluster.until(lambda: not blobs_of(away))

    def test_blobs_of_a_refused_upload_are_removed(self):
        self.assertEqual(
            self.send(PHOTO, DATA, size=2 * len(DATA) - 100, part=3)["erro"], "arquivo_inexistente"
        )
        self.cluster.until(lambda: not any(map(blobs_of, self.cluster.servers)))

    def test_upload_survives_the_deletion_of_an_equal_file_at_any_moment(self):
        """The new upload starts at each of many moments while the servers collect the old file's blobs."""
        files = [(f"{number:032x}", bytes([number]) * 10) for number in range(40)]
        seqs = [self.attach(file, data) for file, data in files]
        self.cluster.run(RESERVATION_SECONDS + 1)
        for number, (seq, (_, data)) in enumerate(zip(seqs, files, strict=True)):
            self.delete(seq)
            self.cluster.run(0.025 * number)
            self.attach(f"f{number:031x}", data)
        self.cluster.run(2)
        for server in self.cluster.servers:
            self.assertEqual(sorted(blobs_of(server).values()), [data for _, data in files])

    def test_restarted_server_keeps_a_blob_that_it_promised_before_it_knew_the_upload(self):
        """It replays the deletion of an equal file first, and is cut off before it gets the new one."""
        seq = self.attach(PHOTO)
        self.cluster.run(1)
        promising, other = self.followers()
        other.disk.blobs.is_full = True
        blobs_of(other).clear()
        self.delete(seq)
        self.cluster.run(1)
        call = self.cluster.send("upload", user="ana", file=PLAN, size=len(DATA), part=1, data=DATA)
        leader = self.cluster.leader
        last = leader.replica.log.status().last
        self.cluster.until(lambda: leader.replica.log.status().last > last)
        promising.kill()
        self.cluster.until(lambda: call.ok)
        self.cluster.cut |= {frozenset((promising.name, each.name)) for each in (leader, other)}
        self.cluster.start(promising)
        self.cluster.run(RESERVATION_SECONDS + 5)
        self.assertEqual(blobs_of(promising).keys(), HASHES)


@on_three_servers
class VoteTests(BlobTestCase):
    def test_server_gets_a_vote_only_when_it_has_all_files(self):
        self.attach(PHOTO)
        new = self.cluster.add()
        new.disk.blobs.is_full = True
        self.cluster.settle()
        self.assertEqual(self.change_vote(new.disk.member, 6), VoterChangeOutcome.BEHIND)
        new.disk.blobs.is_full = False
        self.assertEqual(self.change_vote(new.disk.member, 10), VoterChangeOutcome.DONE)
        self.assertEqual(blobs_of(new).keys(), HASHES)

    def test_voter_keeps_its_vote_while_the_others_lack_a_quorum_of_copies(self):
        full, holder = self.followers()
        full.disk.blobs.is_full = True
        self.attach(PHOTO)
        self.assertEqual(self.change_vote(holder.disk.member, 6, votes=False), VoterChangeOutcome.BEHIND)
        self.assertEqual(self.change_vote(full.disk.member, 6, votes=False), VoterChangeOutcome.DONE)

    def test_blob_that_no_server_has_is_reported_and_does_not_block_a_promotion(self):
        seq = self.attach(PHOTO)
        self.cluster.run(1)
        for server in self.cluster.servers:
            del blobs_of(server)[min(HASHES)]
        new = self.cluster.add()
        self.cluster.settle()
        self.assertEqual(self.change_vote(new.disk.member, 10), VoterChangeOutcome.DONE)
        self.assertEqual(self.question(ListServers()).examples, (FileAtRisk("geral", seq, 0),))
        self.refused("tempo_esgotado", "download", file=PHOTO)

    def test_lost_profile_photo_is_reported_with_its_owner(self):
        ana = {"user": "ana", "token": self.token("ana")}
        for setting, value in ("politica", "convite"), ("perfis", "ligados"):
            self.administer("set", setting=setting, value=value)
        self.send(PHOTO, b"a face", **ana)
        self.done("set_profile", **ana, photo=PHOTO)
        self.cluster.run(1)
        for server in self.cluster.servers:
            server.kill()
            blobs_of(server).clear()
            self.cluster.start(server)
        self.cluster.run(10)
        self.assertEqual(self.question(ListServers()).examples, (FileAtRisk("ana", 0, 0),))


class SharedStoreTests(SynchronousTestCase):
    def test_scan_leaves_unknown_blobs_alone_while_another_copy_of_the_board_may_have_stored_them(self):
        (server,) = (cluster := MemoryCluster(7, size=1)).servers
        store, (old, new) = server.disk.blobs, sorted(HASHES)[:2]
        store.is_shared, store.recently_stored = True, {new}
        store.contents.update({old: b"", new: b""})
        self.patch(inventory, "SHARED_PAUSE_SECONDS_MIN", 5.0)
        cluster.form()
        cluster.until(lambda: old not in store.contents, 60)
        self.assertEqual(store.contents.keys(), {new})


class EtcdTests(BlobTestCase):
    def setUp(self):
        self.cluster = EtcdCluster(3)
        self.cluster.form()
        self.done("channel", channel="geral")

    def test_file_has_two_copies_unless_only_one_server_runs(self):
        first, second = self.followers()
        first.disk.blobs.is_full = second.disk.blobs.is_full = True
        self.assertEqual(self.send(PHOTO)["erro"], "disco_cheio")
        first.disk.blobs.is_full = False
        self.assertEqual((self.send(PHOTO)["partes"], self.copies()), (3, 2))
        first.kill()
        second.kill()
        self.cluster.until(lambda: len(self.cluster.leader.replica.membership.members) == 1)
        self.attach(PLAN, b"alone")
        self.cluster.start(first)
        self.cluster.until(lambda: b"alone" in blobs_of(first).values())
