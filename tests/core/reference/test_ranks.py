from hypothesis import given, settings, strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.membership import FoundingDocument, Seat
from bulletin.core.reference.registration import NAMES_MAX, Record

CLUSTER = bytes(range(16))


def member(name, rank):
    return Seat(name.encode().ljust(16), name, f"tcp://{name}:1", rank)


def document(*members):
    return FoundingDocument(CLUSTER, tuple(members)).encode()


class RecordTests(SynchronousTestCase):
    def test_it_comes_back_as_it_went(self):
        for record in (
            Record(),
            Record((("a", 1), ("é", 9))),
            Record((("a", 1),), document(member("a", 1)), CLUSTER),
            Record((), None, CLUSTER),
        ):
            self.assertEqual(Record.decode(record.encode()), record)

    def test_the_largest_one_fits(self):
        members = [Seat(b"%016d" % n, f"{n:064}", "e" * 256, n) for n in range(1, 65)]
        pairs = tuple((f"{n:064}", n) for n in range(1, NAMES_MAX + 1))
        record = Record(pairs, document(*members), CLUSTER)
        self.assertEqual(Record.decode(record.encode()), record)

    @settings(deadline=None, max_examples=200, derandomize=True)
    @given(st.integers(0, 200), st.integers(1, 255), st.booleans())
    def test_damage_raises_one_exception(self, place, flip, cut):
        data = bytearray(Record((("a", 1), ("b", 2)), document(member("a", 1)), CLUSTER).encode())
        place %= len(data)
        data[place] ^= flip
        try:
            Record.decode(bytes(data[:place] if cut else data))
        except ValueError:
            return
        self.assertFalse(cut)
