"""Tests for membership changes and the encoding of a membership."""

import msgpack
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.membership import BootstrapDocument, Member, Membership
from tests.support.properties import given

THREE = BootstrapDocument(
    b"c" * 16, tuple(Member(bytes([n]) * 16, f"s{n}", f"tcp://127.0.0.1:{n}", n) for n in (1, 2, 3))
)
NEW = Member(b"n" * 16, "quatro", "tcp://10.0.0.4:5561", 4)


class MembershipTests(SynchronousTestCase):
    def test_learner_can_be_added_promoted_demoted_and_removed(self) -> None:
        initial = Membership.initial(THREE)
        with_new = initial.with_member(NEW)
        self.assertEqual((with_new.voters, with_new.learners), (THREE.members, (NEW,)))
        voting = with_new.with_member(NEW, as_voter=True)
        self.assertEqual((voting.voters, voting.learners), ((*THREE.members, NEW), ()))
        self.assertTrue(voting.is_voter(NEW.id))
        self.assertEqual(voting.with_member(NEW), with_new)
        self.assertEqual(with_new.find(NEW.id), NEW)
        self.assertEqual(with_new.without(NEW.id), initial)

    def test_membership_survives_encoding_and_decoding(self) -> None:
        for membership in (
            Membership.initial(THREE),
            Membership.initial(THREE).with_member(NEW),
            Membership(()),
        ):
            self.assertEqual(Membership.decode(membership.encode()), membership)

    def test_decoding_rejects_a_duplicate_member_and_an_unknown_format_version(self) -> None:
        twice = Membership((NEW,), (NEW,))
        later = msgpack.packb([2, *msgpack.unpackb(Membership.initial(THREE).encode())[1:]])
        for data in (twice.encode(), later):
            self.assertRaises(ValueError, Membership.decode, data)

    @given(st.binary())
    def test_arbitrary_bytes_either_round_trip_or_raise_value_error(self, data: bytes) -> None:
        try:
            membership = Membership.decode(data)
        except ValueError:
            return
        self.assertEqual(membership.encode(), data)
