"""A journal on a disk in memory: what it has after a start, a power cut, and damage."""

from random import Random

from hypothesis import given, strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.raft.journal import Journal, JournalDamaged, pack
from bulletin.simulation.disk import SimulatedFiles

BEGIN = 7


class JournalTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.files = SimulatedFiles(lambda done: done(), file_bytes=400)
        self.journal = Journal(self.files)
        self.journal.begin(BEGIN, 2)

    def add(self, count: int, term: int = 3, size: int = 50) -> None:
        for _ in range(count):
            index = self.journal.last + 1
            self.journal.append(pack(index, term, f"{index}".encode().ljust(size, b".")))

    def entries(self, journal: Journal) -> list[tuple[int, bytes]]:
        return [
            (journal.term_of(index), journal.data(index)) for index in range(journal.first, journal.last + 1)
        ]

    def test_a_start_finds_everything(self) -> None:
        self.add(20)
        self.journal.save_vote(4, b"ana")
        again = Journal(self.files)
        self.assertEqual(self.entries(again), self.entries(self.journal))
        self.assertEqual((again.term, again.vote, again.first, again.last), (4, b"ana", 8, 27))
        self.assertEqual(again.term_of(BEGIN), 2)

    def test_an_entry_replaces_those_from_its_index_on(self) -> None:
        """Also those in earlier files."""
        self.add(20)
        self.journal.append(pack(10, 5, b"new"))
        self.assertEqual(self.journal.last, 10)
        self.add(9, term=5)
        self.assertEqual(self.entries(Journal(self.files)), self.entries(self.journal))
        self.journal.trim(19)
        self.journal.sync()
        self.assertGreater(self.journal.first, 8)
        self.assertEqual(self.entries(Journal(self.files)), self.entries(self.journal))

    def test_trimming_removes_whole_files(self) -> None:
        self.add(20)
        files = len(self.files.numbers())
        self.journal.trim(BEGIN)
        self.assertEqual(len(self.files.numbers()), files)
        self.journal.trim(20)
        self.journal.sync()
        self.assertLess(len(self.files.numbers()), files)
        self.assertTrue(8 < self.journal.first <= 21)

    def test_a_deleted_text_goes_with_its_file(self) -> None:
        self.add(2)
        self.journal.trim(9, erased=9)
        self.journal.sync()
        self.assertEqual(self.journal.first, 10)
        self.assertFalse(any(b"9..." in self.files.content(number) for number in self.files.numbers()))

    @given(st.integers(0, 2**32))
    def test_a_power_cut_after_trimming_takes_neither_term_nor_vote(self, seed: int) -> None:
        self.setUp()
        self.add(2)
        self.journal.save_vote(4, b"ana")
        self.files.sync_now()
        self.journal.trim(9, erased=9)
        self.files.lose_power(Random(seed))
        again = Journal(self.files)
        self.assertEqual((again.last, again.term, again.vote), (9, 4, b"ana"))

    def test_the_power_fails_while_files_are_removed(self) -> None:
        """The last one begins with an entry that replaced some of theirs."""
        for seed in range(20):
            self.setUp()
            self.add(20)
            self.journal.append(pack(10, 5, b"new"))
            self.journal.trim(9)
            self.journal.sync()
            self.files.lose_power(Random(seed))
            self.assertEqual(self.entries(Journal(self.files))[-1], (5, b"new"))

    def test_the_power_fails_between_a_new_file_and_the_entry_that_replaces_others(self) -> None:
        """The log must not keep the old entries: trimming would remove their files, since the new one goes on before them."""
        self.add(20)
        self.journal.append(pack(10, 5, b"new"))
        number = self.files.numbers()[-1]
        content = self.files.content(number)
        self.files.write(number, len(content) - len(pack(10, 5, b"new")), bytes(100))
        again = Journal(self.files)
        again.trim(9)
        again.sync()
        self.assertEqual((again.first, again.last), (10, 9))

    def test_the_log_begins_after_copied_tables(self) -> None:
        self.add(5)
        self.journal.save_vote(4, b"ana")
        self.journal.begin(100, 3)
        again = Journal(self.files)
        self.assertEqual((again.first, again.last, again.term, again.vote), (101, 100, 4, b"ana"))

    def test_damage_is_no_power_cut(self) -> None:
        self.add(3)
        (number,) = self.files.numbers()
        self.files.write(number, 150, b"X")
        self.assertRaises(JournalDamaged, Journal, self.files)
        self.assertRaises(JournalDamaged, lambda: self.entries(self.journal))

    def test_any_changed_bit_is_damage(self) -> None:
        """A record whose size has grown ends in the zeros of the file's unused part, as one that was not written to its end."""
        self.add(2)
        self.journal.save_vote(4, b"ana")
        (number,) = self.files.numbers()
        written = self.files.content(number)
        self.files.write(number, len(written), bytes(2000))
        for place, byte in enumerate(written):
            for bit in range(8):
                self.files.write(number, place, bytes([byte ^ 1 << bit]))
                self.assertRaises(JournalDamaged, Journal, self.files)
            self.files.write(number, place, bytes([byte]))

    @given(st.integers(0, 2**32))
    def test_a_power_cut_takes_only_what_was_not_synced(self, seed: int) -> None:
        """What is left is the beginning of what was written, and the log goes on from there."""
        self.setUp()
        rng = Random(seed)
        self.add(rng.randint(0, 6), size=rng.choice((5, 600, 2000)))
        self.files.sync_now()
        synced = self.journal.last
        if rng.random() < 0.3 and synced > BEGIN:
            self.journal.append(pack(rng.randint(BEGIN + 1, synced), 4, b"another"))
            synced = min(synced, self.journal.last - 1)
        self.add(rng.randint(0, 6), term=4, size=rng.choice((5, 600, 2000)))
        before = self.entries(self.journal)
        self.files.lose_power(rng)
        again = Journal(self.files)
        self.assertGreaterEqual(again.last, synced)
        kept = self.entries(again)
        self.assertEqual(kept[: synced - BEGIN], before[: synced - BEGIN])
        self.journal = again
        self.add(3, term=5)
        self.assertEqual(self.entries(Journal(self.files)), self.entries(again))
