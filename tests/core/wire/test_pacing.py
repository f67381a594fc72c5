"""Tests of the sizes that the pacer chooses for different links."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.limits import PIECE_BYTES
from bulletin.core.wire.pacing import CHUNK_PIECES_MAX, Pacer


def chunk_seconds(pacer, now, round_trip, mbit):
    """Send chunks over a link. Return the size and the duration of each."""
    chunks = []
    for _ in range(20):
        pieces = pacer.begin(now)
        seconds = round_trip + pieces * PIECE_BYTES * 8 / (mbit * 1e6)
        now += seconds
        pacer.end(pieces, now)
        chunks.append((pieces, seconds))
    return chunks


class PacerTests(SynchronousTestCase):
    def test_fast_link_gets_full_chunks_however_distant_it_is(self):
        for round_trip in (0.001, 0.5):
            self.assertEqual(chunk_seconds(Pacer(), 0.0, round_trip, 1000)[-1][0], CHUNK_PIECES_MAX)

    def test_busy_processor_does_not_shrink_local_chunks(self):
        pacer = Pacer(CHUNK_PIECES_MAX, seconds_max=0.5, is_local=True)
        pacer.end(pacer.begin(0.0), 0.01)
        self.assertEqual({pieces for pieces, _ in chunk_seconds(pacer, 0.01, 0.3, 1000)}, {CHUNK_PIECES_MAX})

    def test_slow_source_gets_small_local_chunks_from_the_second_on(self):
        pacer = Pacer(CHUNK_PIECES_MAX, seconds_max=0.5, is_local=True)
        self.assertEqual({pieces for pieces, _ in chunk_seconds(pacer, 0.0, 0.001, 0.5)[1:]}, {1})

    def test_no_chunk_blocks_a_link_of_10_mbit_for_long_even_if_it_was_fast_earlier(self):
        pacer = Pacer()
        chunk_seconds(pacer, 0.0, 0.001, 1000)
        self.assertLess(max(seconds for _, seconds in chunk_seconds(pacer, 60.0, 0.001, 10)), 0.2)

    def test_chunks_do_not_grow_on_a_link_that_others_have_already_filled(self):
        self.assertEqual({pieces for pieces, _ in chunk_seconds(Pacer(seconds_max=0.5), 0.0, 0.6, 10)}, {1})

    def test_time_at_the_board_lets_chunks_fill_a_slow_uplink_but_not_a_link_between_servers(self):
        for uplink_mbit, server_mbit, most in (20, 1000, 10), (5, 1000, 5), (0.2, 1000, 1), (100, 10, 2):
            pacer, now, sizes = Pacer(seconds_max=0.5), 0.0, []
            for _ in range(20):
                sizes.append(pacer.begin(now))
                megabits = sizes[-1] * 0.786
                now += 0.1 + megabits / uplink_mbit + megabits / server_mbit
                pacer.end(sizes[-1], now, megabits / server_mbit)
            self.assertEqual(max(sizes), most)
