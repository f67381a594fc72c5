"""Tests for the deduplication window: original answers, eviction, and storage in blocks."""

from attrs import evolve
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.dedup import (
    DedupWindow,
    SessionId,
    last_evicted_block,
    operation_count,
    operation_record,
    pack_operations,
)
from bulletin.core.board.outcome import Answer
from bulletin.core.board.rows import OperationRow
from tests.core.board.command_builders import key_of, operation, session_of

ANSWER = Answer("", "", "p", flag=False, number=3, index=4, term=5, chain=b"c" * 32, clock=6)


def add_operation(window, id_, user="ana"):
    """Add an operation, and return the session id of the one that it evicted, if any."""
    operation_id = operation(id_, user)
    return window.add(key_of(operation_id), record_of(operation_id))[1]


def record_of(operation_id):
    return operation_record(b"contents", evolve(ANSWER, id=operation_id.id), session_of(operation_id))


def has_operation(window, id_, user="ana"):
    operation_id = operation(id_, user)
    return window.find(key_of(operation_id), operation_id.id) is not None


class DedupWindowTests(SynchronousTestCase):
    def test_lookup_of_a_recorded_operation_returns_its_original_answer(self):
        refused = evolve(ANSWER, code="canal_inexistente", field="canal", number=0, chain=b"")
        existing = evolve(ANSWER, flag=True, number=0, chain=b"", clock=2**53)
        for answer in (ANSWER, refused, existing):
            with self.subTest(answer):
                window = DedupWindow(2, 0, ())
                for id_ in ("p", "a:1"):
                    operation_id = operation(id_, "ana")
                    key, original = key_of(operation_id), evolve(answer, id=id_)
                    window.add(key, operation_record(b"contents", original, session_of(operation_id)))
                    self.assertEqual(window.find(key, id_), (b"contents", original))

    def test_full_window_evicts_the_oldest_operation(self):
        window = DedupWindow(3, 0, ())
        for id_ in ("p", "q", "r"):
            add_operation(window, id_)
        self.assertTrue(has_operation(window, "p"))
        add_operation(window, "s")
        self.assertFalse(has_operation(window, "p"))
        self.assertTrue(all(has_operation(window, id_) for id_ in ("q", "r", "s")))
        self.assertEqual((len(window), window.ordinal), (3, 4))

    def test_adding_to_a_full_dedup_window_returns_the_client_session_of_the_evicted_operation(self):
        window = DedupWindow(1, 0, ())
        self.assertIsNone(add_operation(window, "a:1"))
        self.assertEqual(add_operation(window, "p", user="bia"), SessionId("ana", "a", 1))
        self.assertIsNone(add_operation(window, "@a:2"))
        self.assertIsNone(add_operation(window, "q"))

    def rows(self, first, last):
        operation_ids = [operation(f"a:{ordinal}", "ana") for ordinal in range(first, last + 1)]
        return [
            OperationRow(ordinal, key_of(operation_id), record_of(operation_id))
            for ordinal, operation_id in enumerate(operation_ids, first)
        ]

    def blocks(self, ordinal, batch_size=5):
        """Return the blocks for ``ordinal`` operations, written in transactions of ``batch_size`` as a store would."""
        blocks = {}
        last = None
        for first in range(1, ordinal + 1, batch_size):
            for block in pack_operations(last, self.rows(first, min(first + batch_size - 1, ordinal))):
                last = blocks[block.number] = block
        return [blocks[number] for number in sorted(blocks)]

    def test_operations_pack_into_the_same_blocks_however_many_are_packed_at_a_time(self):
        for ordinal in (1, 31, 32, 33, 100):
            for batch_size in (1, 32, 100):
                self.assertEqual(
                    self.blocks(ordinal, batch_size), self.blocks(ordinal), (ordinal, batch_size)
                )
        self.assertEqual([operation_count(block) for block in self.blocks(70)], [32, 32, 6])

    def test_dedup_window_restored_from_stored_blocks_has_the_same_operations_and_eviction_order(self):
        for size in (3, 32, 40):
            original = DedupWindow(size, 0, ())
            for ordinal in range(110):
                if ordinal:
                    add_operation(original, f"a:{ordinal}")
                blocks = self.blocks(ordinal)[max(0, last_evicted_block(ordinal, size) - 1) :]
                restored = DedupWindow(size, ordinal, blocks)
                self.assertEqual(len(restored), len(original))
                self.assertEqual(
                    [has_operation(restored, f"a:{n}") for n in range(ordinal + 2)],
                    [has_operation(original, f"a:{n}") for n in range(ordinal + 2)],
                )
                evicted = [add_operation(restored, f"b:{n}") for n in range(size)]
                first = max(1, ordinal - size + 1)
                self.assertEqual(
                    [session.number for session in evicted if session], list(range(first, ordinal + 1))
                )

    def test_dedup_window_restored_from_storage_keeps_only_the_latest_operation_with_a_reused_id(self):
        """The oldest block still holds the id's first use, which must be neither found nor evicted again."""
        original = DedupWindow(3, 0, ())
        last, rows = None, []
        for id_ in ("p", "q", "r", "s", "p", "t"):
            operation_id = operation(id_, "ana")
            rows.append(original.add(key_of(operation_id), record_of(operation_id))[0])
        (last,) = pack_operations(None, rows)
        restored = DedupWindow(3, 6, [last])
        for _ in range(2):
            for window in (original, restored):
                self.assertTrue(has_operation(window, "p"))
                add_operation(window, f"u{window.ordinal}")
        for window in (original, restored):
            add_operation(window, "v")
            self.assertFalse(has_operation(window, "p"))

    def test_restoring_from_missing_or_malformed_blocks_of_operations_raises_value_error(self):
        blocks = self.blocks(70)
        DedupWindow(40, 70, blocks[:1] + blocks[1:])
        last = blocks[-1]
        wrong = [
            blocks[:2],
            blocks[1:],
            [*blocks[:1], blocks[2]],
            [*blocks[:2], evolve(last, keys=last.keys[:-1])],
            [*blocks[:2], evolve(last, keys=last.keys[:-16])],
            [*blocks[:2], evolve(last, ends=last.ends[:-2])],
            [*blocks[:2], evolve(last, records=last.records + b"x")],
            [*blocks[:2], evolve(last, keys=last.keys[:16] * 6)],
            [*blocks[:2], evolve(last, keys=b"", ends=b"", records=b"")],
            [*self.blocks(60), last],
        ]
        for number, broken in enumerate(wrong):
            with self.subTest(number):
                self.assertRaises(ValueError, DedupWindow, 60, 70, broken)
        for ordinal in (69, 71):
            self.assertRaises(ValueError, DedupWindow, 60, ordinal, blocks)

    def test_packing_operations_that_are_not_numbered_consecutively_fails_an_assertion(self):
        (last,) = pack_operations(None, self.rows(1, 4))
        for first in (3, 4, 6):
            self.assertRaises(AssertionError, pack_operations, last, self.rows(first, first + 1))
        self.assertRaises(AssertionError, pack_operations, None, self.rows(2, 3))
