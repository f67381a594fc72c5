"""Tests of the refusal of lookalike names, and of the suggestions for misspelled ones."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.settings import MUTED, TOPIC
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.basics import CreateChannel, Login, Publish, Send
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import check_new_names
from tests.core.board.command_builders import Driver, create, login


class SimilarNameTests(SynchronousTestCase):
    def setUp(self):
        self.board = StateMachine.empty(9, 9)
        Driver(self.board).apply_entry(login("1", "josé"), login("2", "maria"), create("3", "geral"))

    def refused(self, request):
        return check_new_names(self.board, request)

    def test_lookalike_of_an_existing_name_is_always_refused(self):
        for name, known in (("jose\u0301", "josé"), ("maria ", "maria")):
            refusal = Refusal(Code.SIMILAR_NAME, "user", similar=known)
            for request in (Login(name), Publish(name, "geral", "oi"), Send(name, "maria", "oi")):
                self.assertEqual(self.refused(request), refusal)
        self.assertEqual(
            self.refused(CreateChannel("maria", "geral\u200b")),
            Refusal(Code.SIMILAR_NAME, "canal", similar="geral"),
        )

    def test_case_variant_of_an_existing_name_is_refused_only_if_the_request_sets_careful(self):
        for make_request, field, known in (
            (lambda careful: Login("Maria", careful), "user", "maria"),
            (lambda careful: Publish("Maria", "geral", "oi", careful), "user", "maria"),
            (lambda careful: CreateChannel(user="", channel="Geral", careful=careful), "canal", "geral"),
        ):
            self.assertIsNone(self.refused(make_request(False)))
            self.assertEqual(
                self.refused(make_request(True)), Refusal(Code.SIMILAR_NAME, field, similar=known)
            )

    def test_invisible_name_is_refused_as_empty(self):
        refusal = Refusal(Code.INVALID_FIELD, "canal", Reason.EMPTY)
        self.assertEqual(self.refused(CreateChannel(user="", channel="\u200b")), refusal)

    def test_existing_and_clearly_new_names_are_accepted(self):
        for name in ("maria", "josé", "mario"):
            self.assertIsNone(self.refused(Login(name, careful=True)))

    def test_refusal_of_a_misspelled_channel_or_user_suggests_the_name_if_the_request_sets_careful(self):
        for request, refusal in (
            (Publish("maria", "GERAL", "oi", True), Refusal(Code.NO_SUCH_CHANNEL, "canal", similar="geral")),
            (Send("maria", "jose\u0301", "oi", True), Refusal(Code.NO_SUCH_USER, "receptor", similar="josé")),
            (Publish("maria", "GERAL", "oi"), None),
            (Publish("maria", "redes", "oi", True), None),
            (Send("maria", "josé", "oi", True), None),
            (
                SetSetting("maria", MUTED, "geral", "José", 9),
                Refusal(Code.NO_SUCH_USER, "qual", similar="josé"),
            ),
            (
                SetSetting("maria", TOPIC, "GERAL", value="x"),
                Refusal(Code.NO_SUCH_CHANNEL, "canal", similar="geral"),
            ),
            (SetSetting("maria", MUTED, "geral", "ana", 9), None),
            (SetSetting("maria", MUTED, "geral", "josé", 9), None),
        ):
            self.assertEqual(self.refused(request), refusal)
