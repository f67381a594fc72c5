"""The inbox of a name without a password, on a board that is not open."""

from tests.core.server.case import PHOTO
from tests.core.server.set_up_case import SetUpBoardTestCase


class UnclaimedInboxTests(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.upload(PHOTO, **self.ana)
        self.done("message", **self.ana, to="caio", message="nota", files=[{"id": PHOTO, "name": "a.jpg"}])

    def readable_by(self, token):
        """Return the operations whose replies have the message."""
        requests = {
            "history": {"user": "caio"},
            "conversation": {"user": "caio", "with": "ana"},
            "partners": {"user": "caio"},
            "download": {"file": PHOTO},
        }
        replies = {
            name: self.ask("history" if name == "conversation" else name, **fields, token=token)
            for name, fields in requests.items()
        }
        return {name for name, reply in replies.items() if "nota" in str(reply) or "erro" not in reply}

    def test_only_an_open_board_shows_it_to_others(self):
        self.assertEqual(len(self.readable_by(None)), 4)
        self.assertIn("download", self.readable_by(self.bia["token"]))
        for policy in "contas", "convite":
            self.change(self.ana, "politica", policy)
            for token in None, self.bia["token"]:
                self.assertEqual(self.readable_by(token), set(), policy)

    def test_its_sender_still_reads_and_deletes_a_message(self):
        self.change(self.ana, "politica", "contas")
        self.assertEqual(self.texts(**self.ana, **{"with": "caio"}), ["nota"])
        self.done("delete", **self.ana, to="caio", seq=1)

    def test_a_listener_under_the_name_gets_channels_but_not_the_inbox(self):
        self.change(self.ana, "politica", "contas")
        cursor = self.done("changes", user="caio")["cursor"]
        self.done("edit", **self.ana, to="caio", seq=1, message="nota nova")
        self.say(self.ana, "para todos")
        changes = str(self.done("changes", user="caio", cursor=cursor))
        self.assertIn("para todos", changes)
        self.assertNotIn("nota nova", changes)

    def test_it_gets_no_message_until_it_has_a_password(self):
        for policy in "convite", "contas":
            self.change(self.ana, "politica", policy)
            self.refused("sem_senha", "message", **self.ana, to="caio", message="oi")
        self.done("create_link", **self.ana, kind="reset", which="caio", key="r" * 32)
        self.done("reset_password", user="caio", key="r" * 32, password="uma senha")
        self.done("message", **self.ana, to="caio", message="oi")
