"""Tests of the check that a data directory belongs to the server that opens it."""

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.rows import StoredState
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.log.membership import BootstrapDocument, Member, Membership
from bulletin.core.server.cluster.identity import check_identity
from bulletin.core.store.interface import OpenedStore

OWN, OTHER = b"a" * 16, b"b" * 16
DOCUMENT = BootstrapDocument(
    b"c" * 16, (Member(OWN, "s1", "tcp://127.0.0.1:1", 1), Member(OTHER, "s2", "tcp://127.0.0.1:2", 2))
)
BOARD = StoredState.empty(9, 9)
OPENED = OpenedStore(OWN, DOCUMENT, StateMachine(BOARD))


class IdentityTests(SynchronousTestCase):
    def test_server_may_open_its_own_directory(self):
        self.assertIsNone(check_identity(OPENED, "s1"))

    def test_any_server_may_open_an_empty_directory(self):
        self.assertIsNone(check_identity(OpenedStore(OWN, None, None), "s7"))

    def test_directory_of_another_server_is_refused(self):
        self.assertIn("'s1'", check_identity(OPENED, "s2"))

    def test_data_directory_of_a_server_added_later_cannot_be_opened_under_another_server_name(self):
        joined = Membership.initial(DOCUMENT).with_member(Member(b"n" * 16, "s3", "tcp://127.0.0.1:3", 3))
        applied_state = attrs.evolve(BOARD.applied_state, membership=joined.encode())
        opened = OpenedStore(
            b"n" * 16, DOCUMENT, StateMachine(attrs.evolve(BOARD, applied_state=applied_state))
        )
        self.assertIsNone(check_identity(opened, "s3"))
        self.assertIn("'s3'", check_identity(opened, "s1"))
