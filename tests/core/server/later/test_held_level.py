"""Tests of saved and scheduled posts while an upgrade is held at the last release's level."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.levels import SERVED_LEVEL
from tests.generated.board import CheckedBoard, Request


class HeldUpgradeTests(SynchronousTestCase):
    def test_new_fields_are_refused_and_the_requests_work_without_them(self):
        board = CheckedBoard(level=SERVED_LEVEL)
        board.do("ana", "login", password="um segredo")
        board.do("ana", "channel", channel="sala")
        board.do("ana", "publish", channel="sala", message="Quando?")
        reply = {"channel": "sala", "message": "Amanhã", "reply": 1, "at": board.cluster.now.wall + 3600}
        for operation, fields, new in (
            ("schedule", reply, {"keep_waiting": True}),
            ("save", {"channel": "sala", "seq": 1, "remove": True}, {"number": 1}),
        ):
            [answer] = board.send(Request("ana", operation, fields | new))
            self.assertEqual(answer["motivo"], "atualizacao_pendente")
            board.do("ana", operation, **fields)
