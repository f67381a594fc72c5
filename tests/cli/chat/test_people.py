"""The chat keeps names and settings current with few requests."""

from bulletin.core.wire.publications import ChangeNotice, write
from tests.cli.chat.test_unread import UnreadTestCase


class ChangeNoticeTests(UnreadTestCase):
    def setUp(self):
        super().setUp()
        self.ana = {"user": "ana", "token": self.board.account("ana")}
        self.board.do("channel", **self.bia, channel="geral")
        self.begin()
        self.answer("a password")

    def announce(self, **changes):
        self.sockets.publish(write(ChangeNotice((), 1, 0.0, **changes)))
        self.pass_time(0.1)

    def rename(self, name):
        self.board.do("set", **self.bia, setting="apelido", value=name)
        self.announce(people=("bia",))

    def test_burst_costs_few_requests_and_loses_no_change(self):
        requests = []
        self.board.refuses = requests.append
        for number in range(50):
            self.announce(people=(f"aluno{number}",), settings=("geral",))
        self.rename("Beatriz")
        self.pass_time(6)
        self.assertEqual(self.session.board.names.display_names["bia"], "Beatriz")
        self.assertLess(len(requests), 15)

    def test_change_after_a_quiet_time_applies_at_once(self):
        for name in ("Beatriz", "Bia Lima"):
            self.rename(name)
            self.assertEqual(self.session.board.names.display_names["bia"], name)
            self.pass_time(11)

    def test_own_change_does_not_wait_for_those_of_others(self):
        self.rename("Beatriz")
        self.board.do("set", **self.ana, setting="avisos", which="geral", value="nada")
        self.announce(people=("ana",))
        self.assertEqual(self.session.show.notification_levels["geral"], "nada")
