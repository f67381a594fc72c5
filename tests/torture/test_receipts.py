"""Tests for checking receipts against stored posts, the deduplication window and each other."""

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.commands import IdScope
from bulletin.core.board.dedup import DedupWindow, operation_key, operation_record
from bulletin.core.board.outcome import Answer
from bulletin.core.log.interface import position_of
from tests.equipment.torture.disk_check import DiskContents, DiskPost
from tests.equipment.torture.receipts import check_term_order, mismatched_receipts
from tests.equipment.torture.recording import Receipt


def receipt(seq, index, term):
    return Receipt("ana", f"i{seq}", "geral", seq, index, term, bytes([seq]) * 32, 10 * seq + 2)


RECEIPTS = [receipt(1, 3, 1), receipt(2, 5, 2), receipt(3, 6, 2)]


def disk_with(receipts, window=100):
    """Return a disk that matches these receipts, with a deduplication window of the given size."""
    dedup_window = DedupWindow(window, 0, ())
    disk = DiskContents("server1", 6, dedup_window, len(receipts) > window)
    for one in receipts:
        answer = Answer("", "", one.id, False, one.seq, one.index, one.term, one.chain, one.clock - 2)
        key = operation_key(IdScope.USER, one.user, one.id)
        dedup_window.add(key, operation_record(bytes(8), answer, None))
        disk.posts[one.stream, one.seq] = DiskPost(
            one.chain, position_of(one.index, 1), one.id, one.clock - 2
        )
    return disk


class ReceiptsTests(SynchronousTestCase):
    def wrong(self, disk, receipts):
        return [message for _, message in mismatched_receipts(disk, receipts)]

    def test_correct_receipts_pass(self):
        self.assertEqual(self.wrong(disk_with(RECEIPTS), RECEIPTS), [])
        self.assertEqual(self.wrong(disk_with(RECEIPTS, window=1), RECEIPTS), [])
        self.assertEqual(check_term_order(RECEIPTS), [])

    def test_receipt_that_disagrees_with_the_stored_post_is_reported(self):
        for change, expected in (
            ({"seq": 4}, "server1 has nothing there"),
            ({"stream": "avisos"}, "server1 has nothing there"),
            ({"index": 99}, "at index 5, of i2"),
            ({"chain": bytes(32)}, f"server1 has hash {'02' * 32}"),
            ({"id": "i9"}, "of i2"),
            ({"clock": 20}, "clock 20, which does not come after the post's, 20 on server1"),
        ):
            forged = attrs.evolve(RECEIPTS[1], **change)
            (message,) = self.wrong(disk_with(RECEIPTS), [RECEIPTS[0], forged])
            self.assertIn(expected, message)
            self.assertIn(f"the receipt of {forged.stream} {forged.seq} ({forged.id}) says", message)

    def test_receipt_is_a_violation_if_the_server_would_answer_a_retry_with_a_different_raft_term(self):
        forged = attrs.evolve(RECEIPTS[1], term=1)
        (message,) = self.wrong(disk_with(RECEIPTS), [forged])
        self.assertIn("says term 1 at index 5; server1 would answer a retry with seq 2, term 2", message)

    def test_server_that_forgets_a_recent_operation_needed_to_detect_retries_is_a_violation(self):
        disk = disk_with(RECEIPTS[:2])
        extra = disk_with(RECEIPTS)
        disk.posts = extra.posts
        (message,) = self.wrong(disk, RECEIPTS)
        self.assertIn("(i3) says index 6; server1 lacks it in its deduplication window", message)
        disk.has_evicted = True
        self.assertEqual(len(self.wrong(disk, RECEIPTS)), 1)

    def test_wrong_raft_term_in_a_receipt_too_old_for_the_server_to_confirm_is_detected(self):
        """It is found by comparing receipts: terms must not decrease as the log index grows."""
        forged = attrs.evolve(RECEIPTS[0], term=9)
        disk = disk_with(RECEIPTS, window=2)
        self.assertEqual(self.wrong(disk, [forged, *RECEIPTS[1:]]), [])
        (message,) = check_term_order([*RECEIPTS[1:], forged])
        self.assertEqual(
            message,
            "the receipt of geral 1 (i1) says term 9 at index 3; the receipt of geral 2 (i2) says term 2 at index 5",
        )

    def test_receipts_with_different_raft_terms_for_the_same_log_index_are_a_violation(self):
        other = attrs.evolve(RECEIPTS[2], index=5, term=3)
        self.assertEqual(len(check_term_order([RECEIPTS[1], other])), 1)
