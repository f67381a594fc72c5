"""Which names a board makes, and which it proposes."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.settings import MUTED, TOPIC
from bulletin.core.board.state_machine import Board
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.server.similar_names import misspelt
from bulletin.core.wire.requests import CreateChannel, Login, Publish, Send, Set
from tests.core.board.scripts import Driver, create, login


class NamingTests(SynchronousTestCase):
    def setUp(self):
        self.board = Board.empty(9, 9)
        Driver(self.board).entry(login("1", "josé"), login("2", "maria"), create("3", "geral"))

    def refused(self, request):
        return misspelt(self.board, request)

    def test_looks_the_same(self):
        """No write makes such a name, whoever asks."""
        for name, known in (("jose\u0301", "josé"), ("maria ", "maria")):
            refusal = Refusal(Code.SIMILAR_NAME, "user", similar=known)
            for request in (Login(name), Publish(name, "geral", "oi"), Send(name, "maria", "oi")):
                self.assertEqual(self.refused(request), refusal)
        self.assertEqual(
            self.refused(CreateChannel("maria", "geral\u200b")),
            Refusal(Code.SIMILAR_NAME, "canal", similar="geral"),
        )

    def test_capitals(self):
        """Only who asks for it is told."""
        for made, field, known in (
            (lambda careful: Login("Maria", careful), "user", "maria"),
            (lambda careful: Publish("Maria", "geral", "oi", careful), "user", "maria"),
            (lambda careful: CreateChannel("", "Geral", careful), "canal", "geral"),
        ):
            self.assertIsNone(self.refused(made(False)))
            self.assertEqual(self.refused(made(True)), Refusal(Code.SIMILAR_NAME, field, similar=known))

    def test_nothing(self):
        refusal = Refusal(Code.INVALID_FIELD, "canal", Reason.EMPTY)
        self.assertEqual(self.refused(CreateChannel("", "\u200b")), refusal)

    def test_others(self):
        """What exists is used, and what is new is made."""
        for name in ("maria", "josé", "mario"):
            self.assertIsNone(self.refused(Login(name, careful=True)))

    def test_a_missing_receiver(self):
        """Who asks for it is told which one was probably meant."""
        for request, refusal in (
            (Publish("maria", "GERAL", "oi", True), Refusal(Code.NO_SUCH_CHANNEL, "canal", similar="geral")),
            (
                Send("maria", "jose\u0301", "oi", True),
                Refusal(Code.NO_SUCH_USER, "receptor", similar="josé"),
            ),
            (Publish("maria", "GERAL", "oi"), None),
            (Publish("maria", "redes", "oi", True), None),
            (Send("maria", "josé", "oi", True), None),
            (Set("maria", MUTED, "geral", "José", 9), Refusal(Code.NO_SUCH_USER, "qual", similar="josé")),
            (Set("maria", TOPIC, "GERAL", "", "x"), Refusal(Code.NO_SUCH_CHANNEL, "canal", similar="geral")),
            (Set("maria", MUTED, "geral", "ana", 9), None),
            (Set("maria", MUTED, "geral", "josé", 9), None),
        ):
            self.assertEqual(self.refused(request), refusal)
