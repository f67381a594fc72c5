"""Authors find and delete their posts where they can no longer read or write."""

from bulletin.core.board.commands import token_id
from tests.core.server.set_up_case import SetUpBoardTestCase


class LeftPostsTests(SetUpBoardTestCase):
    def test_author_deletes_after_leaving_and_learns_nothing_else(self):
        self.token("dora")
        self.private_channel("notas", "bia")
        group = self.done("group", **self.ana, members=["bia", "dora"])["channel"]
        self.say(self.bia, "pública")
        self.done("message", **self.bia, dst="ana", message="privada")
        for channel in ("notas", group):
            self.say(self.bia, "minha", channel)
            self.say(self.ana, "alheia", channel)
            self.assertEqual(self.listed("left_posts", self.bia), [])
            self.change(self.bia, "papel", None, channel=channel, which="bia")
            self.done("react", **self.ana, channel=channel, seq=1, emoji="👍")
            [post] = self.done("left_posts", **self.bia)["messages"]
            self.assertEqual(
                (post["channel"], post["message"], post.get("reacoes")), (channel, "minha", None)
            )
            for seq in (2, 3):
                self.refused("sem_permissao", "delete", **self.bia, channel=channel, seq=seq)
            self.refused("sem_permissao", "edit", **self.bia, channel=channel, seq=1, message="outra")
            self.done("delete", **self.bia, channel=channel, seq=1)
            self.assertEqual(
                ["deleted" in post for post in self.page(**self.ana, channel=channel)], [True, False]
            )

    def test_name_of_a_revoked_webhook_does_not_inherit_its_posts(self):
        self.private_channel("notas")
        key = "bib_" + "k" * 32
        self.done("create_webhook", **self.ana, channel="notas", name="ci", key=key)
        self.done("hook", user="ci", token=key, channel="notas", message="segredo")
        self.done("revoke_webhook", **self.ana, channel="notas", webhook=token_id(key))
        heir = {"user": "ci", "token": self.token("ci")}
        self.assertEqual(self.listed("left_posts", heir), [])
        self.refused("sem_permissao", "delete", **heir, channel="notas", seq=1)
