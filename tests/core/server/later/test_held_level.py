"""Tests of saved and scheduled posts, polls and handovers while an upgrade is held at the last release's level."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.levels import SERVED_LEVEL
from tests.generated.board import CheckedBoard, Request


class HeldUpgradeTests(SynchronousTestCase):
    def setUp(self):
        board = self.board = CheckedBoard(level=SERVED_LEVEL)
        for user in "ana", "bia":
            board.do(user, "login", password="um segredo")
        board.do("ana", "channel", channel="sala")
        board.do("bia", "poll", channel="sala", question="Quando?", options=["hoje", "nunca"])
        self.in_an_hour = board.cluster.now.wall + 3600

    def test_new_fields_are_refused_and_the_requests_work_without_them(self):
        board = self.board
        board.do("ana", "create_space", space="turma", members=["bia"])
        reply = {"channel": "sala", "message": "Amanhã", "reply": 1, "at": self.in_an_hour}
        weekly = {"weekly": True, "at": self.in_an_hour, "time_zone": "UTC"}
        number = board.do("ana", "schedule", channel="sala", message="Bom dia", **weekly)["number"]
        for operation, fields, new in (
            ("schedule", reply | weekly, {"weekdays": [1, 2]}),
            ("reschedule", {"number": number, **weekly}, {"weekdays": [1, 2]}),
            ("set", {"setting": "sossego", "value": None}, {"setting": "dias_de_sossego", "value": "67 UTC"}),
            ("schedule", reply, {"keep_waiting": True}),
            ("save", {"channel": "sala", "seq": 1, "remove": True}, {"number": 1}),
            ("set_roles", {"space": "turma", "remove": ["bia"]}, {"keep_links": True}),
        ):
            [answer] = board.send(Request("ana", operation, fields | new))
            self.assertEqual(answer["motivo"], "atualizacao_pendente")
            board.do("ana", operation, **fields)

    def test_staff_lock_no_poll(self):
        self.board.do("ana", "close_poll", channel="sala", seq=1)
        self.board.do("bia", "close_poll", channel="sala", seq=1, reopen=True)

    def test_edit_replaces_a_reminders_whole_text(self):
        number = self.board.do("ana", "remind", channel="sala", seq=1, at=self.in_an_hour)["number"]
        self.board.do("ana", "reschedule", number=number, message="Votar")
        self.assertEqual([each["message"] for each in self.board.do("ana", "later")["scheduled"]], ["Votar"])
