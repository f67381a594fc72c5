"""Tests for the write-ahead log on a simulated disk: restarts, power cuts and corruption."""

from random import Random

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.raft.write_ahead_log import LogDamaged, WriteAheadLog, pack_record
from tests.equipment.simulation.disk import SimulatedFiles
from tests.support.properties import given

START_INDEX = 7


class WriteAheadLogTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.files = SimulatedFiles(lambda done: done(), file_bytes=400)
        self.raft_log = WriteAheadLog(self.files)
        self.raft_log.reset(START_INDEX, 2)

    def add(self, count: int, term: int = 3, size: int = 50) -> None:
        for _ in range(count):
            index = self.raft_log.last + 1
            self.raft_log.append(pack_record(index, term, f"{index}".encode().ljust(size, b".")))

    def entries(self, raft_log: WriteAheadLog) -> list[tuple[int, bytes]]:
        return [
            (raft_log.term_of(index), raft_log.data(index))
            for index in range(raft_log.first, raft_log.last + 1)
        ]

    def test_reopened_log_has_all_entries_and_the_term_and_vote(self) -> None:
        self.add(20)
        self.raft_log.save_vote(4, b"ana")
        reopened = WriteAheadLog(self.files)
        self.assertEqual(self.entries(reopened), self.entries(self.raft_log))
        self.assertEqual((reopened.term, reopened.vote, reopened.first, reopened.last), (4, b"ana", 8, 27))
        self.assertEqual(reopened.term_of(START_INDEX), 2)

    def test_appended_entry_replaces_all_entries_from_its_index_on(self) -> None:
        """Entries in earlier files are replaced, too."""
        self.add(20)
        self.raft_log.append(pack_record(10, 5, b"new"))
        self.assertEqual(self.raft_log.last, 10)
        self.add(9, term=5)
        self.assertEqual(self.entries(WriteAheadLog(self.files)), self.entries(self.raft_log))
        self.raft_log.trim(19)
        self.raft_log.sync()
        self.assertGreater(self.raft_log.first, 8)
        self.assertEqual(self.entries(WriteAheadLog(self.files)), self.entries(self.raft_log))

    def test_trimming_removes_whole_files(self) -> None:
        self.add(20)
        files = len(self.files.numbers())
        self.raft_log.trim(START_INDEX)
        self.assertEqual(len(self.files.numbers()), files)
        self.raft_log.trim(20)
        self.raft_log.sync()
        self.assertLess(len(self.files.numbers()), files)
        self.assertTrue(8 < self.raft_log.first <= 21)

    def test_trimming_removes_even_the_newest_log_file_if_it_holds_the_text_of_a_deleted_post(self) -> None:
        self.add(2)
        self.raft_log.trim(9, erased=9)
        self.raft_log.sync()
        self.assertEqual(self.raft_log.first, 10)
        self.assertFalse(any(b"9..." in self.files.content(number) for number in self.files.numbers()))

    @given(st.integers(0, 2**32))
    def test_term_and_vote_survive_a_power_cut_after_trimming(self, seed: int) -> None:
        self.setUp()
        self.add(2)
        self.raft_log.save_vote(4, b"ana")
        self.files.sync_now()
        self.raft_log.trim(9, erased=9)
        self.files.lose_power(Random(seed))
        reopened = WriteAheadLog(self.files)
        self.assertEqual((reopened.last, reopened.term, reopened.vote), (9, 4, b"ana"))

    def test_last_entry_survives_a_power_cut_while_old_files_are_deleted(self) -> None:
        """The last file starts with an entry that replaced some entries of the deleted files."""
        for seed in range(20):
            self.setUp()
            self.add(20)
            self.raft_log.append(pack_record(10, 5, b"new"))
            self.raft_log.trim(9)
            self.raft_log.sync()
            self.files.lose_power(Random(seed))
            self.assertEqual(self.entries(WriteAheadLog(self.files))[-1], (5, b"new"))

    def test_truncated_entries_do_not_reappear_if_the_write_that_replaced_them_is_lost(self) -> None:
        """The new file continues from before the old entries, so trimming would delete their files."""
        self.add(20)
        self.raft_log.append(pack_record(10, 5, b"new"))
        number = self.files.numbers()[-1]
        content = self.files.content(number)
        self.files.write(number, len(content) - len(pack_record(10, 5, b"new")), bytes(100))
        reopened = WriteAheadLog(self.files)
        reopened.trim(9)
        reopened.sync()
        self.assertEqual((reopened.first, reopened.last), (10, 9))

    def test_reset_to_a_snapshot_index_keeps_the_term_and_vote(self) -> None:
        self.add(5)
        self.raft_log.save_vote(4, b"ana")
        self.raft_log.reset(100, 3)
        reopened = WriteAheadLog(self.files)
        self.assertEqual((reopened.first, reopened.last, reopened.term, reopened.vote), (101, 100, 4, b"ana"))

    def test_corrupt_byte_inside_the_log_raises_log_damaged_instead_of_passing_as_a_torn_write(
        self,
    ) -> None:
        self.add(3)
        (number,) = self.files.numbers()
        self.files.write(number, 150, b"X")
        self.assertRaises(LogDamaged, WriteAheadLog, self.files)
        self.assertNotIn(b"X", self.raft_log.data(START_INDEX + 1))  # recent entries are served from memory
        self.add(20)
        self.assertRaises(LogDamaged, lambda: self.entries(self.raft_log))

    def test_any_flipped_bit_is_detected(self) -> None:
        """A record whose size field has grown ends in the file's unused zeros, just like a torn record."""
        self.add(2)
        self.raft_log.save_vote(4, b"ana")
        (number,) = self.files.numbers()
        written = self.files.content(number)
        self.files.write(number, len(written), bytes(2000))
        for offset, byte in enumerate(written):
            for bit in range(8):
                self.files.write(number, offset, bytes([byte ^ 1 << bit]))
                self.assertRaises(LogDamaged, WriteAheadLog, self.files)
            self.files.write(number, offset, bytes([byte]))

    @given(st.integers(0, 2**32))
    def test_power_cut_loses_only_unsynced_entries(self, seed: int) -> None:
        """A prefix of the written entries survives, and the log can be appended to afterwards."""
        self.setUp()
        rng = Random(seed)
        self.add(rng.randint(0, 6), size=rng.choice((5, 600, 2000)))
        self.files.sync_now()
        synced = self.raft_log.last
        if rng.random() < 0.3 and synced > START_INDEX:
            self.raft_log.append(pack_record(rng.randint(START_INDEX + 1, synced), 4, b"another"))
            synced = min(synced, self.raft_log.last - 1)
        self.add(rng.randint(0, 6), term=4, size=rng.choice((5, 600, 2000)))
        before = self.entries(self.raft_log)
        self.files.lose_power(rng)
        reopened = WriteAheadLog(self.files)
        self.assertGreaterEqual(reopened.last, synced)
        kept = self.entries(reopened)
        self.assertEqual(kept[: synced - START_INDEX], before[: synced - START_INDEX])
        self.raft_log = reopened
        self.add(3, term=5)
        self.assertEqual(self.entries(WriteAheadLog(self.files)), self.entries(reopened))
