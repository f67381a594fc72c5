"""The roster: who takes part, and its bytes."""

import msgpack
from hypothesis import given, strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.membership import FoundingDocument, Roster, Seat

THREE = FoundingDocument(
    b"c" * 16, tuple(Seat(bytes([n]) * 16, f"s{n}", f"tcp://127.0.0.1:{n}", n) for n in (1, 2, 3))
)
NEW = Seat(b"n" * 16, "quatro", "tcp://10.0.0.4:5561", 4)


class RosterTests(SynchronousTestCase):
    def test_changes(self) -> None:
        """A server comes without a vote, gets one, loses it, and goes."""
        founders = Roster.of(THREE)
        with_new = founders.with_server(NEW)
        self.assertEqual((with_new.voters, with_new.others), (THREE.members, (NEW,)))
        voting = with_new.with_server(NEW, votes=True)
        self.assertEqual((voting.voters, voting.others), ((*THREE.members, NEW), ()))
        self.assertTrue(voting.votes(NEW.member))
        self.assertEqual(voting.with_server(NEW), with_new)
        self.assertEqual(with_new.find(NEW.member), NEW)
        self.assertEqual(with_new.without(NEW.member), founders)

    def test_bytes(self) -> None:
        """What is encoded is decoded."""
        for roster in (Roster.of(THREE), Roster.of(THREE).with_server(NEW), Roster(())):
            self.assertEqual(Roster.decode(roster.encode()), roster)

    def test_refused(self) -> None:
        """One with a server twice, and one of a later version."""
        twice = Roster((NEW,), (NEW,))
        later = msgpack.packb([2, *msgpack.unpackb(Roster.of(THREE).encode())[1:]])
        for data in (twice.encode(), later):
            self.assertRaises(ValueError, Roster.decode, data)

    @given(st.binary())
    def test_any_bytes(self, data: bytes) -> None:
        """Whatever the bytes are, it is a roster that has just these, or a ValueError."""
        try:
            roster = Roster.decode(data)
        except ValueError:
            return
        self.assertEqual(roster.encode(), data)
