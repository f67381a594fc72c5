from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.membership import BootstrapDocument, Member
from bulletin.core.reference.registration import NAMES_MAX, ReferenceRecord
from tests.support.properties import given, settings

CLUSTER = bytes(range(16))


def member(name, rank):
    return Member(name.encode().ljust(16), name, f"tcp://{name}:1", rank)


def document(*members):
    return BootstrapDocument(CLUSTER, tuple(members)).encode()


class RecordTests(SynchronousTestCase):
    def test_record_survives_encoding_and_decoding(self):
        for record in (
            ReferenceRecord(),
            ReferenceRecord((("a", 1), ("é", 9))),
            ReferenceRecord((("a", 1),), document(member("a", 1)), CLUSTER),
            ReferenceRecord((), None, CLUSTER),
        ):
            self.assertEqual(ReferenceRecord.decode(record.encode()), record)

    def test_saved_state_with_the_maximum_number_of_servers_and_names_can_be_decoded(self):
        members = [Member(b"%016d" % n, f"{n:064}", "e" * 256, n) for n in range(1, 65)]
        pairs = tuple((f"{n:064}", n) for n in range(1, NAMES_MAX + 1))
        record = ReferenceRecord(pairs, document(*members), CLUSTER)
        self.assertEqual(ReferenceRecord.decode(record.encode()), record)

    @settings(max_examples=200)
    @given(st.integers(0, 200), st.integers(1, 255), st.booleans())
    def test_damaged_record_raises_only_value_error(self, offset, flip, truncate):
        data = bytearray(ReferenceRecord((("a", 1), ("b", 2)), document(member("a", 1)), CLUSTER).encode())
        offset %= len(data)
        data[offset] ^= flip
        try:
            ReferenceRecord.decode(bytes(data[:offset] if truncate else data))
        except ValueError:
            return
        self.assertFalse(truncate)
