"""Tests that registrars record the replies about users and channels."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from tests.equipment.linearizability.names import Listing
from tests.equipment.torture.recording import Recording
from tests.equipment.torture.registrar import CHANNELS, NAMES_MAX, USERS, Registrar
from tests.torture.fake_caller import FakeCaller, refused


class RegistrarTests(SynchronousTestCase):
    def registrar(self, *replies):
        self.record = Recording()
        self.record.stop.set()  # skip the pause after each call
        self.caller = FakeCaller(*replies)
        return Registrar(self.record, self.caller, "n0", timeout=1.0)

    def test_attempt_to_register_a_name_is_recorded_unless_the_reply_says_it_had_no_effect(self):
        registrar = self.registrar(
            {"status": "sucesso", "existente": False},
            {"status": "sucesso", "existente": True},
            refused("tempo_esgotado", definite=False),
            refused("sem_lider", definite=True),
            None,
        )
        for _ in range(5):
            registrar.register(USERS)
        calls = self.record.names[StreamKind.INBOX].registrations
        self.assertEqual(
            [(call.name, call.existing, call.returned < float("inf")) for call in calls],
            [("u0", False, True), ("u1", True, True), ("u2", None, False), ("u4", None, False)],
        )
        self.assertEqual(self.caller.calls[0], ("login", {"user": "u0"}))
        self.assertEqual(len(self.record.failures), 3)
        self.assertEqual(self.record.names[StreamKind.CHANNEL].registrations, [])

    def test_registrar_reuses_the_first_name_after_the_maximum_number_of_names(self):
        registrar = self.registrar(*[{"status": "OK", "existente": False}] * (NAMES_MAX + 1))
        for _ in range(NAMES_MAX + 1):
            registrar.register(CHANNELS)
        names = [call.name for call in self.record.names[StreamKind.CHANNEL].registrations]
        self.assertEqual((len(set(names)), names[-1]), (NAMES_MAX, "c0"))

    def test_answered_listing_is_recorded_and_an_unanswered_one_is_a_failure(self):
        registrar = self.registrar({"status": "sucesso", "lista": ["c3", "c4"], "mais": True}, None)
        registrar.list(CHANNELS)
        registrar.list(CHANNELS)
        (listing,) = self.record.names[StreamKind.CHANNEL].listings
        after = self.caller.calls[0][1].get("desde")
        expected = Listing(("c3", "c4"), listing.invoked, listing.returned, after, more=True)
        self.assertEqual(listing, expected)
        self.assertEqual(len(self.record.failures), 1)

    def test_lookup_records_whether_the_name_exists(self):
        registrar = self.registrar(
            {"status": "sucesso", "messages": []},
            refused("usuario_inexistente", definite=True),
            refused("canal_inexistente", definite=True),
        )
        for _ in range(3):
            registrar.look_up(USERS)
        sights = self.record.names[StreamKind.INBOX].sights
        self.assertEqual([sight.there for sight in sights], [True, False])
        self.assertEqual([failure.code for failure in self.record.failures], ["canal_inexistente"])
