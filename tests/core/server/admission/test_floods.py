"""Tests that one user's flood hides or displaces nothing of another's."""

from bulletin.core.board import change_rules
from bulletin.core.server.reading import people_queries
from tests.core.server.set_up_case import SetUpBoardTestCase


class FloodTests(SetUpBoardTestCase):
    def unread_messages(self):
        senders = self.done("unread", **self.bia, private=True)["channels"]
        return {sender["channel"]: sender["mentions"] for sender in senders}

    def test_each_senders_unread_messages_are_found(self):
        for who in [self.ana] * 4 + [self.caio] * 30:
            self.done("message", **who, dst="bia", message="oi")
        self.change(self.bia, "lido", 1, which="ana")
        self.done("delete", **self.ana, dst="bia", seq=2)
        self.done("edit", **self.ana, dst="bia", seq=3, message="olá")
        self.assertEqual(self.unread_messages(), {"ana": [3, 4], "caio": list(range(15, 35))})
        self.change(self.bia, "lido", 34, which="caio")
        self.assertEqual(self.unread_messages(), {"ana": [3, 4]})

    def test_senders_are_as_private_as_the_inbox(self):
        self.refused("nao_autorizado", "unread", user="bia", private=True)
        self.done("login", user="dora")
        self.change(self.ana, "banido", True, which="dora")
        self.refused("nao_autorizado", "unread", user="dora", private=True)

    def test_read_positions_in_deleted_channels_make_room(self):
        self.patch(change_rules, "VALUES_PER_SETTING_MAX", 2)
        for name in ("um", "dois", "tres"):
            self.done("channel", **self.ana, channel=name)
            self.change(self.bia, "lido", self.say(self.ana, "oi", name), which=name)
        self.change(self.ana, "removido", True, channel="dois")
        self.change(self.bia, "lido", 1, which="ana")
        self.assertCountEqual(self.done("settings", **self.bia)["settings"]["lido"], ["um", "tres", "ana"])

    def test_names_of_webhooks_leave_no_page_of_people_empty(self):
        self.patch(people_queries, "PEOPLE_BYTES_PER_PAGE", 1)
        for name in ("dora", "gancho", "edu"):
            self.done("login", user=name)
        self.done("create_webhook", **self.ana, channel="geral", name="gancho", key="bib_" + "a" * 32)
        self.assertEqual([one["name"] for one in self.done("people", since="dora")["people"]], ["edu"])
