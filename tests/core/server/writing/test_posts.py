"""Tests of editing, deleting, moderating, replying, reacting, searching and presence on an in-memory board."""

from bulletin.core.server.writing import post_inspection
from bulletin.core.wire.publications import ChangeNotice, read
from tests.core.server.case import AccountsTestCase, AttachmentTestCase
from tests.support.board_size import on_three_servers


class PostTests(AccountsTestCase):
    def setUp(self):
        super().setUp()
        self.ana, self.bia = self.token("ana"), self.token("bia")
        for text in ("um", "dois", "três"):
            self.done("publish", user="ana", channel="geral", message=text, token=self.ana)

    @on_three_servers
    def test_author_can_edit_and_delete_a_post_but_other_users_cannot(self):
        self.refused("sem_permissao", "delete", user="bia", channel="geral", seq=2, token=self.bia)
        self.refused("sem_permissao", "delete", user="caio", channel="geral", seq=2)
        self.refused("mensagem_inexistente", "delete", user="ana", channel="geral", seq=4, token=self.ana)
        self.done("edit", user="ana", channel="geral", seq=1, message="UM", token=self.ana)
        self.done("delete", user="ana", channel="geral", seq=2, token=self.ana)
        self.refused(
            "mensagem_inexistente", "edit", user="ana", channel="geral", seq=2, message="x", token=self.ana
        )
        for _ in range(2):  # The first reply may have been lost.
            self.done("delete", user="ana", channel="geral", seq=2, token=self.ana, id="apagar:1")
        one, two, three = self.done("history", channel="geral")["messages"]
        self.assertEqual((one["message"], "removida" in one), ("UM", False))
        self.assertGreater(one["editada"], 0)
        self.assertEqual((two["message"], two["deleted"], two["seq"]), ("(mensagem apagada)", True, 2))
        self.assertEqual((three["message"], "editada" in three), ("três", False))
        self.cluster.settle()
        self.assertEqual(len(self.cluster.digests()), 1)

    def test_retried_edit_succeeds_even_after_the_post_was_deleted(self):
        ana = self.token("ana")
        self.done("publish", user="ana", channel="geral", message="um", token=ana)
        post = {"user": "ana", "channel": "geral", "seq": 1, "token": ana}
        self.done("edit", id="1a:1", message="dois", **post)
        self.done("delete", **post)
        self.done("edit", id="1a:1", message="dois", **post)
        self.refused("mensagem_inexistente", "edit", id="1a:2", message="dois", **post)
        self.assertEqual(self.texts(channel="geral")[0], "(mensagem apagada)")

    def test_only_the_sender_can_delete_a_private_message(self):
        self.done("message", src="ana", dst="bia", message="ops", token=self.ana)
        self.refused("sem_permissao", "delete", src="bia", dst="bia", seq=1, token=self.bia)
        self.done("delete", src="ana", dst="bia", seq=1, token=self.ana)
        self.assertEqual(self.texts(user="bia", token=self.bia), ["(mensagem apagada)"])

    def test_authenticated_creator_of_a_channel_becomes_its_owner(self):
        ana = self.token("ana")
        self.done("channel", channel="dela", token=ana)
        self.done("set", channel="dela", setting="topico", value="Tudo dela", token=ana)
        self.assertEqual(self.done("settings", channel="dela")["settings"]["papel"], {"ana": "dono"})

    def test_moderator_can_mute_and_delete_but_cannot_mute_owners_or_administrators(self):
        self.refused(
            "sem_permissao",
            "set",
            user="bia",
            channel="geral",
            setting="silenciado",
            which="ana",
            value=9,
            token=self.bia,
        )
        self.administer("set", channel="geral", setting="papel", which="bia", value="moderador")
        self.done(
            "set", user="bia", channel="geral", setting="silenciado", which="ana", value=60, token=self.bia
        )
        self.refused("silenciado", "publish", user="ana", channel="geral", message="x", token=self.ana)
        self.done("delete", user="bia", channel="geral", seq=1, token=self.bia)
        for what, channel, value in (("papel", "geral", "dono"), ("administrador", "", True)):
            self.administer("set", channel=channel, setting=what, which="ana", value=value)
            mute = {"channel": "geral", "setting": "silenciado", "which": "ana", "value": 9}
            self.refused("sem_permissao", "set", user="bia", token=self.bia, **mute)
            self.administer("set", channel=channel, setting=what, which="ana", value=None)
        self.cluster.run(61)
        self.done("publish", user="ana", channel="geral", message="de volta", token=self.ana)

    def test_administrator_can_add_a_setting_even_if_the_board_stores_the_maximum_number_of_settings(self):
        size = self.cluster.leader.replica.board.settings.size + 2  # with the limit and its audit entry
        self.administer("set", setting="limite_itens", value=size + 1)
        self.done("set", user="ana", setting="lido", which="geral", value=1, token=self.ana)
        self.refused("cheio", "set", user="ana", setting="lido", which="bia", value=1, token=self.ana)
        self.done("set", user="ana", setting="lido", which="geral", value=2, token=self.ana)
        self.assertEqual(self.administer("set", setting="politica", value="contas")["status"], "sucesso")

    @on_three_servers
    def test_only_successful_channel_setting_changes_are_published(self):
        self.cluster.settle()
        for server in self.cluster.servers:
            server.published.clear()
        self.done("set", user="caio", channel="geral", setting="topico", value="Avisos")
        self.refused("sem_permissao", "set", user="caio", channel="geral", setting="privado", value=True)
        self.done("set", user="ana", setting="lido", which="geral", value=3, token=self.ana)
        publications = [read(*frames) for server in self.cluster.servers for frames in server.published]
        changes = [
            (change.heads, change.settings) for change in publications if isinstance(change, ChangeNotice)
        ]
        self.assertEqual(changes, [((), ("geral",))])

    def test_topic_is_public_but_read_positions_are_private(self):
        self.done("set", user="caio", channel="geral", setting="topico", value="Avisos")
        self.assertEqual(self.done("settings", channel="geral")["settings"]["topico"], "Avisos")
        self.done("set", user="ana", setting="lido", which="geral", value=3, token=self.ana)
        self.assertEqual(self.done("settings", user="ana", token=self.ana)["settings"]["lido"], {"geral": 3})
        self.assertNotIn("lido", self.done("settings", user="ana")["settings"])
        self.refused("sem_permissao", "set", user="caio", setting="lido", which="geral", value=3)


class ReplyAndReactionTests(AttachmentTestCase):
    def test_reply_must_refer_to_an_existing_post(self):
        first = self.post()
        self.post(reply=first, message="sim")
        self.assertEqual([post.get("responde") for post in self.page()], [None, first])
        refused = {"user": "ana", "channel": "geral", "message": "?", "reply": 9}
        self.refused("mensagem_inexistente", "publish", **refused)

    def test_reactions_can_be_added_and_removed_until_the_post_is_deleted(self):
        seq = self.post()
        for user, emoji in (("bia", "👍"), ("ana", "❤️"), ("ana", "👍"), ("ana", "👍")):
            self.done("react", user=user, channel="geral", seq=seq, emoji=emoji)
        self.assertEqual(self.page()[0]["reacoes"], {"👍": ["bia", "ana"], "❤️": ["ana"]})
        self.done("react", user="bia", channel="geral", seq=seq, emoji="👍", remove=True)
        self.assertEqual(self.page()[0]["reacoes"], {"❤️": ["ana"], "👍": ["ana"]})
        self.refused("campo_invalido", "react", user="bia", channel="geral", seq=seq, emoji="ok")
        self.refused("mensagem_inexistente", "react", user="bia", channel="geral", seq=seq + 1, emoji="👍")
        for code in range(0x1F600, 0x1F600 + 18):
            self.done("react", user="bia", channel="geral", seq=seq, emoji=chr(code))
        self.refused("cheio", "react", user="bia", channel="geral", seq=seq, emoji="🎉")
        token = self.token("ana")
        self.done("delete", user="ana", channel="geral", seq=seq, token=token)
        self.assertNotIn("reacoes", self.page()[0])
        self.refused("mensagem_inexistente", "react", user="bia", channel="geral", seq=seq, emoji="👍")

    def test_emoji_with_and_without_the_unicode_variation_selector_counts_as_the_same_reaction(self):
        react = {"channel": "geral", "seq": self.post()}
        for user, emoji in (("ana", "👍"), ("ana", "👍\ufe0f"), ("bia", "\u2764"), ("ana", "\u2764\ufe0f")):
            self.done("react", user=user, emoji=emoji, **react)
        self.assertEqual(self.page()[0]["reacoes"], {"👍": ["ana"], "\u2764\ufe0f": ["bia", "ana"]})
        self.done("react", user="ana", emoji="👍\ufe0f", remove=True, **react)
        self.assertEqual(list(self.page()[0]["reacoes"]), ["\u2764\ufe0f"])

    def test_third_party_cannot_react_to_a_private_message(self):
        seq = self.done("message", user="ana", receptor="bia", message="oi")["seq"]
        self.done("react", user="bia", receptor="bia", seq=seq, emoji="👍")
        self.refused("sem_permissao", "react", user="caio", receptor="bia", seq=seq, emoji="👍")
        (post,) = self.page(channel="", user="ana", **{"with": "bia"})
        self.assertEqual(post["reacoes"], {"👍": ["bia"]})

    def test_author_can_change_a_post_with_its_secret_for_a_limited_time(self):
        seq = self.post(secret="do navegador")
        edit = {"user": "ana", "channel": "geral", "seq": seq, "message": "corrigido"}
        self.refused("sem_permissao", "edit", **edit)
        self.refused("sem_permissao", "edit", **edit, secret="outro")
        self.refused("sem_permissao", "edit", **{**edit, "user": "bia"}, secret="do navegador")
        self.done("edit", **edit, secret="do navegador")
        self.assertEqual(self.texts(channel="geral"), ["corrigido"])
        self.patch(post_inspection, "SECRET_VALID_SECONDS", 1.0)
        self.cluster.run(2)
        self.refused("sem_permissao", "delete", user="ana", channel="geral", seq=seq, secret="do navegador")


class SearchTests(AccountsTestCase):
    def found(self, text, **data):
        return [post["message"] for post in self.done("search", text=text, **data)["messages"]]

    def test_search_returns_only_posts_that_the_user_may_read(self):
        ana, bia = self.token("ana"), self.token("bia")
        self.done("publish", user="caio", channel="geral", message="Reunião às três")
        self.done("channel", user="ana", channel="chefia", token=ana)
        self.done("set", user="ana", channel="chefia", setting="privado", value=True, token=ana)
        self.done("publish", user="ana", channel="chefia", message="a reunião secreta", token=ana)
        self.done("message", src="ana", dst="bia", message="reunião de dois", token=ana)
        self.assertEqual(self.found("REUNIAO"), ["Reunião às três"])
        self.assertEqual(self.found("reuni", user="bia", token=bia), ["reunião de dois", "Reunião às três"])
        self.assertEqual(
            self.found("reunião", user="ana", token=ana),
            ["reunião de dois", "a reunião secreta", "Reunião às três"],
        )
        self.assertEqual(self.found("reunião", channel="chefia", token=ana), ["a reunião secreta"])
        self.refused("sem_permissao", "search", text="reunião", channel="chefia", token=bia)
        self.refused("canal_inexistente", "search", text="reunião", channel="nenhum")
        self.done("delete", user="ana", channel="chefia", seq=1, token=ana)
        self.assertEqual(self.found("secreta", token=ana), [])


@on_three_servers
class PresenceTests(AccountsTestCase):
    def test_presence_is_published_without_a_log_entry(self):
        ana = self.token("ana")
        self.cluster.settle()
        for server in self.cluster.servers:
            server.published.clear()
        applied = self.cluster.leader.replica.applied
        self.refused("nao_autorizado", "present", user="ana")
        self.done("present", user="ana", token=ana)
        self.done("present", user="caio")
        publications = [frames for server in self.cluster.servers for frames in server.published]
        self.assertEqual(sorted(read(*frames).user for frames in publications), ["ana", "caio"])
        self.assertEqual(self.cluster.leader.replica.applied, applied)
