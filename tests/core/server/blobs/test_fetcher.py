"""Fetching blobs from peers that are slow, silent, or lack them."""

import attrs

from bulletin.core.server.blobs.fetcher import SUSPECT_SECONDS, TIMEOUT_SECONDS, Fetcher
from bulletin.core.wire.pacing import CHUNK_PIECES_MAX
from bulletin.core.wire.peers import BlobData
from tests.core.server.blobs.case import BLOBS, CONFIG, FAR, HASHES, NEAR, BlobPartCase, blobs


class FetcherTests(BlobPartCase):
    def setUp(self):
        super().setUp()
        self.fetcher, self.results = Fetcher(self.context, self.send), []

    def fetch(self, hashes, peers=(NEAR, FAR), **options):
        self.fetcher.fetch(hashes, peers, self.results.append, **options)

    def answer_all(self, holdings):
        """Answer each request from its peer's blobs, and return who was asked for what."""
        asked = []
        while self.sent:
            [(peer, request)] = self.take_sent()
            asked.append((peer, request.hashes))
            found = [BLOBS[each] for each in request.hashes if each in holdings[peer]]
            self.fetcher.on_data(peer, BlobData(request.number, found))
        return asked

    def wait(self, seconds):
        self.now += seconds
        self.fetcher.tick(self.now)
        return [peer for peer, _ in self.sent]

    def test_chunks_grow_on_a_fast_link(self):
        self.fetch(HASHES)
        self.assertEqual([len(hashes) for _, hashes in self.answer_all({NEAR: HASHES})], [1, 2, 4, 5])
        self.assertEqual((self.results, self.fetcher.wanted()), ([BLOBS], set()))
        self.assertEqual(self.context.counters.blob_bytes_fetched, sum(map(len, BLOBS.values())))

    def test_chunks_are_full_from_the_start_on_one_machine(self):
        self.context.config = attrs.evolve(CONFIG, has_one_machine=True)
        for count, sizes in (CHUNK_PIECES_MAX, []), (CHUNK_PIECES_MAX + 1, [1]):
            self.fetch(HASHES[:count])
            asked = self.answer_all({NEAR: HASHES})
            self.assertEqual([len(hashes) for _, hashes in asked], [CHUNK_PIECES_MAX, *sizes])
            self.assertEqual(self.results.pop(), blobs(HASHES[:count]))

    def test_next_peer_is_asked_only_for_what_is_still_missing(self):
        self.fetch(HASHES[:3])
        asked = self.answer_all({NEAR: HASHES[:1], FAR: HASHES[:2]})
        self.assertEqual([each for peer, hashes in asked if peer == FAR for each in hashes], HASHES[1:3])
        self.assertEqual(self.results, [blobs(HASHES[:2])])

    def test_callers_share_a_blob_and_get_no_other(self):
        self.fetch(HASHES[:2])
        self.fetch(HASHES[1:3])
        self.fetch(HASHES[3:4], [FAR])
        self.assertEqual(self.fetcher.wanted(), set(HASHES[:4]))
        asked = self.answer_all({NEAR: HASHES, FAR: HASHES})
        self.assertEqual(asked, [(NEAR, HASHES[:1]), (NEAR, HASHES[1:3]), (FAR, HASHES[3:4])])
        self.assertEqual(self.results, [blobs(HASHES[:2]), blobs(HASHES[1:3]), blobs(HASHES[3:4])])

    def test_one_peers_lack_does_not_count_for_another(self):
        self.fetch(HASHES[:1], [NEAR])
        self.fetch(HASHES[:1], [FAR])
        self.answer_all({NEAR: [], FAR: HASHES})
        self.assertEqual(self.results, [{}, blobs(HASHES[:1])])

    def test_stray_answers_and_damaged_blobs_are_ignored(self):
        self.fetch(HASHES[:1], [NEAR])
        [(_, request)], intact = self.take_sent(), BLOBS[HASHES[0]]
        self.fetcher.on_data(FAR, BlobData(request.number, [intact]))
        self.fetcher.on_data(NEAR, BlobData(request.number + 1, [intact]))
        self.fetcher.on_data(NEAR, BlobData(request.number, [intact[::-1]]))
        self.assertEqual(self.results, [{}])

    def test_silent_peer_is_given_up_and_asked_last_for_a_while(self):
        self.fetch(HASHES[:1])
        self.take_sent()
        self.assertEqual([self.wait(TIMEOUT_SECONDS - 0.25), self.wait(0.25)], [[], [FAR]])
        self.answer_all({FAR: HASHES})
        for seconds, peer in (SUSPECT_SECONDS - 0.25, FAR), (0.25, NEAR):
            self.wait(seconds)
            self.fetch(HASHES[:1])
            self.assertEqual(self.answer_all({peer: HASHES}), [(peer, HASHES[:1])])

    def test_silent_peer_is_trusted_again_once_it_answers(self):
        self.fetch(HASHES[:1], [NEAR])
        self.take_sent()
        self.wait(TIMEOUT_SECONDS)
        for peers in [NEAR], [NEAR, FAR]:
            self.fetch(HASHES[:1], peers)
            self.assertEqual(self.answer_all({NEAR: HASHES}), [(NEAR, HASHES[:1])])

    def test_caller_gets_nothing_at_its_deadline_or_without_peers(self):
        self.fetch(HASHES, deadline=self.now + 1)
        self.wait(0.75)
        self.assertEqual(self.results, [])
        self.wait(0.25)
        self.fetch(HASHES, [])
        self.assertEqual(self.results, [{}, {}])
