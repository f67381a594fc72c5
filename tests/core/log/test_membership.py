"""Tests for membership changes and the encoding of a membership."""

import msgpack
from hypothesis import given, strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.membership import FoundingDocument, Roster, Seat

THREE = FoundingDocument(
    b"c" * 16, tuple(Seat(bytes([n]) * 16, f"s{n}", f"tcp://127.0.0.1:{n}", n) for n in (1, 2, 3))
)
NEW = Seat(b"n" * 16, "quatro", "tcp://10.0.0.4:5561", 4)


class MembershipTests(SynchronousTestCase):
    def test_learner_can_be_added_promoted_demoted_and_removed(self) -> None:
        initial = Roster.of(THREE)
        with_new = initial.with_server(NEW)
        self.assertEqual((with_new.voters, with_new.others), (THREE.members, (NEW,)))
        voting = with_new.with_server(NEW, votes=True)
        self.assertEqual((voting.voters, voting.others), ((*THREE.members, NEW), ()))
        self.assertTrue(voting.votes(NEW.member))
        self.assertEqual(voting.with_server(NEW), with_new)
        self.assertEqual(with_new.find(NEW.member), NEW)
        self.assertEqual(with_new.without(NEW.member), initial)

    def test_membership_survives_encoding_and_decoding(self) -> None:
        for membership in (Roster.of(THREE), Roster.of(THREE).with_server(NEW), Roster(())):
            self.assertEqual(Roster.decode(membership.encode()), membership)

    def test_duplicate_member_or_newer_format_is_rejected(self) -> None:
        twice = Roster((NEW,), (NEW,))
        later = msgpack.packb([2, *msgpack.unpackb(Roster.of(THREE).encode())[1:]])
        for data in (twice.encode(), later):
            self.assertRaises(ValueError, Roster.decode, data)

    @given(st.binary())
    def test_arbitrary_bytes_either_round_trip_or_raise_value_error(self, data: bytes) -> None:
        try:
            membership = Roster.decode(data)
        except ValueError:
            return
        self.assertEqual(membership.encode(), data)
