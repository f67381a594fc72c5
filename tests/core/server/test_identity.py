"""Tests of the check that a data directory belongs to the server that opens it."""

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.rows import RestoredBoard
from bulletin.core.log.membership import FoundingDocument, Roster, Seat
from bulletin.core.server.identity import identity_refusal
from bulletin.core.store.interface import Opened

OWN, OTHER = b"a" * 16, b"b" * 16
DOCUMENT = FoundingDocument(
    b"c" * 16, (Seat(OWN, "s1", "tcp://127.0.0.1:1", 1), Seat(OTHER, "s2", "tcp://127.0.0.1:2", 2))
)
BOARD = RestoredBoard.empty(9, 9)
OPENED = Opened(OWN, DOCUMENT, BOARD)


class IdentityTests(SynchronousTestCase):
    def test_server_may_open_its_own_directory(self):
        self.assertIsNone(identity_refusal(OPENED, "s1"))

    def test_any_server_may_open_an_empty_directory(self):
        self.assertIsNone(identity_refusal(Opened(OWN, None, None), "s7"))

    def test_directory_of_another_server_is_refused(self):
        self.assertIn("'s1'", identity_refusal(OPENED, "s2"))

    def test_directory_of_a_server_that_joined_later_is_checked_too(self):
        joined = Roster.of(DOCUMENT).with_server(Seat(b"n" * 16, "s3", "tcp://127.0.0.1:3", 3))
        marks = attrs.evolve(BOARD.marks, roster=joined.encode())
        opened = Opened(b"n" * 16, DOCUMENT, attrs.evolve(BOARD, marks=marks))
        self.assertIsNone(identity_refusal(opened, "s3"))
        self.assertIn("'s3'", identity_refusal(opened, "s1"))
