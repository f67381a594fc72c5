"""Tests that private texts leak neither from lagging tables nor through the hints in refusals."""

from bulletin.core.server.reading import read_access
from tests.core.server.case import PHOTO, AccountsTestCase, AttachmentTestCase
from tests.support.board_size import on_three_servers


class PrivateChannelCase(AttachmentTestCase):
    def setUp(self):
        super().setUp()
        self.owner = {"user": "ana", "token": self.token("ana"), "channel": "chefia"}
        self.done("channel", **self.owner)
        self.set("privado", True)

    def set(self, setting, value, **fields):
        self.done("set", setting=setting, value=value, **self.owner, **fields)


@on_three_servers
class LaggingTablesTests(PrivateChannelCase):
    def setUp(self):
        super().setUp()
        self.upload(PHOTO, b"x", token=self.owner["token"])
        self.post(PHOTO, message="cofre 4711", **self.owner)
        self.cluster.run(1)

    def assert_never_shown(self, **reader):
        """Check that no local read from any server shows the text, for longer than the tables lag."""
        end = self.cluster.time + 0.6
        while self.cluster.time < end:
            calls = [
                self.cluster.send(operation, leitura="local", **fields, **reader)
                for operation, fields in (
                    ("search", {"text": "cofre"}),
                    ("search", {"text": "cofre", "channel": "chefia"}),
                    ("history", {"channel": "chefia"}),
                    ("download", {"file": PHOTO}),
                )
                for _ in self.cluster.servers
            ]
            self.cluster.until(lambda calls=calls: all(call.reply for call in calls))
            for call in calls:
                self.assertNotIn("cofre", str(call.data.get("messages")))
                self.assertNotIn("partes", call.data)

    def test_local_read_never_shows_posts_of_a_deleted_private_channel(self):
        self.set("removido", True)
        self.assert_never_shown()

    def test_local_read_never_shows_posts_of_a_deleted_private_channel_after_its_name_is_reused(self):
        self.set("removido", True)
        self.done("channel", channel="chefia")
        self.assert_never_shown()

    def test_local_read_never_shows_a_post_deleted_before_its_channel_became_public(self):
        self.done("delete", seq=1, **self.owner)
        self.set("privado", None)
        self.assert_never_shown()

    def test_local_read_never_shows_a_new_member_the_old_text_of_an_edited_post(self):
        bia = self.token("bia")
        self.done("publish", message="cofre 0815", **self.owner)
        self.done("delete", seq=1, **self.owner)
        self.cluster.run(1)
        self.done("edit", seq=2, message="nada", **self.owner)
        self.set("papel", "membro", which="bia")
        self.assert_never_shown(token=bia)

    def test_search_is_refused_if_its_channel_becomes_private_meanwhile(self):
        self.set("privado", None)
        held = []
        for server in self.cluster.servers:
            self.patch(server.store, "search", lambda *job, store=server.store: held.append((store, job)))
        search = self.cluster.send("search", text="senha", channel=self.owner["channel"])
        self.cluster.until(lambda: held)
        self.set("privado", True)
        self.cluster.run(0.2)
        store, job = held[0]
        type(store).search(store, *job)
        self.cluster.until(lambda: search.reply)
        self.assertEqual(search.data["erro"], "nao_autorizado")

    def test_search_omits_posts_of_a_channel_that_was_made_private_and_deleted_during_the_search(self):
        self.owner["channel"] = "breve"
        self.done("channel", **self.owner)
        held = []
        for server in self.cluster.servers:
            self.patch(
                server.store, "search", lambda *arguments, store=server.store: held.append((store, arguments))
            )
        search = self.cluster.send("search", text="senha")
        self.cluster.until(lambda: held)
        store, (query, done) = held[0]
        self.set("privado", True)
        self.done("publish", message="senha 1234", **self.owner)
        self.cluster.run(0.5)
        pages = []
        type(store).search(store, query, pages.append)
        self.set("removido", True)
        self.cluster.settle()
        self.assertEqual([post.message for post in pages[0].posts], ["senha 1234"])
        store.search = type(store).search.__get__(store)
        done(pages[0])
        self.cluster.until(lambda: search.reply)
        self.assertEqual(search.data["messages"], [])


class HintTests(PrivateChannelCase):
    def test_only_members_see_the_title_and_archived_state_of_a_private_channel(self):
        self.set("titulo", "Demissões")
        self.set("arquivado", True)
        listed = self.done("channels", token=self.owner["token"])
        self.assertEqual((listed["titulos"], listed["arquivados"]), ({"chefia": "Demissões"}, ["chefia"]))
        for token in (None, self.token("bia")):
            self.assertFalse(
                {"titulos", "titles", "arquivados", "archived"} & set(self.done("channels", token=token))
            )

    def test_refusal_tells_only_members_that_a_private_channel_is_archived(self):
        author = self.owner | {"user": "caio", "token": self.token("caio")}  # who could still delete the post
        self.set("papel", "membro", which="caio")
        self.done("publish", message="oi", **author)
        self.set("arquivado", True)
        stranger = self.owner | {"user": "bia", "token": self.token("bia")}
        for operation in ("publish", "edit", "delete", "react"):
            for caller, reason in ((self.owner, "arquivado"), (stranger, None)):
                answer = self.ask(operation, message="x", seq=1, emoji="👍", **caller)
                self.assertEqual((answer["erro"], answer.get("motivo")), ("sem_permissao", reason), operation)

    def test_outsider_who_guesses_a_private_channels_title_is_not_told_the_channels_name(self):
        self.set("titulo", "Demissões")
        guess = {"channel": "Demissões", "message": "oi", "text": "oi", "conferir": True}
        for operation in ("history", "search", "settings", "publish", "channel", "webhooks"):
            self.assertNotIn("chefia", str(self.ask(operation, user="bia", **guess)), operation)
            self.assertNotIn(
                "chefia", str(self.ask(operation, user="ana", token="bib_made_up", **guess)), operation
            )
        self.assertEqual(self.ask("history", **self.owner | guess)["parecido"], "chefia")


class ResolverTests(AccountsTestCase):
    def test_posts_that_a_resolver_selects_by_mistake_are_not_shown_to_an_outsider(self):
        ana = {"user": "ana", "token": self.token("ana")}
        self.done("channel", channel="sala", **ana)
        self.done("set", ajuste="privado", channel="sala", value=True, **ana)
        self.done("publish", channel="sala", message="segredo", **ana)
        self.done("pin", channel="sala", seq=1, **ana)
        self.patch(read_access, "check_channel", lambda *_: None)
        for reader, count in ((ana, 1), ({"user": "bia"}, 0)):
            self.assertEqual(len(self.done("pins", channel="sala", **reader)["messages"]), count)
