"""Tests of the lifecycle of webhooks and legacy webhook tokens. Their permissions are tested in ``test_permissions``."""

from bulletin.core.board.commands import AuthMethod, token_id
from bulletin.core.board.handlers import webhooks
from bulletin.core.server.reading import webhook_queries
from bulletin.core.store.records import post_key
from bulletin.storage.sql.tables import read_posts
from tests.core.server.case import AccountsTestCase
from tests.support.board_size import on_three_servers

KEY, OTHER_KEY = "bib_" + "k" * 32, "bib_" + "o" * 32


class WebhookTestCase(AccountsTestCase):
    def setUp(self):
        super().setUp()
        self.owner = {"user": "ana", "token": self.token("ana"), "channel": "obras"}
        self.done("channel", **self.owner)
        self.done("set", setting="privado", value=True, **self.owner)

    def create(self, **fields):
        return self.done("create_webhook", **self.owner | {"name": "alertas", "key": KEY} | fields)["webhook"]

    def post(self, **fields):
        """Post through the webhook, and return the error code or None."""
        post = {"user": "alertas", "channel": "obras", "message": "caiu", "token": KEY}
        return self.ask("hook", **post | fields).get("erro")


class WebhookTests(WebhookTestCase):
    def test_webhook_can_post_until_it_is_revoked(self):
        id_ = self.create()
        self.assertIsNone(self.post())
        (post,) = self.done("history", **self.owner)["messages"]
        self.assertEqual((post["user"], post["message"]), ("alertas", "caiu"))
        listed = self.done("webhooks", **self.owner)
        (webhook,) = listed["webhooks"]
        shown = [webhook[field] for field in ("id", "channel", "name", "creator")]
        self.assertEqual(shown, [id_, "obras", "alertas", "ana"])
        self.assertNotIn(KEY, str(listed))
        self.done("revoke_webhook", webhook=id_, **self.owner)
        self.assertEqual(self.post(), "nao_autorizado")
        self.assertEqual(self.done("webhooks", **self.owner)["webhooks"], [])
        self.refused("gancho_inexistente", "revoke_webhook", webhook=id_, **self.owner)

    def test_user_who_takes_the_name_of_a_revoked_webhook_cannot_change_its_posts(self):
        self.done("set", setting="privado", value=None, **self.owner)
        id_ = self.create()
        self.post()
        self.done("revoke_webhook", webhook=id_, **self.owner)
        heir = {"user": "alertas", "token": self.token("alertas"), "channel": "obras", "seq": 1}
        self.refused("sem_permissao", "edit", message="tudo bem", **heir)
        self.refused("sem_permissao", "delete", **heir)
        self.done("delete", seq=1, **self.owner)

    def test_webhook_posts_are_marked_and_create_no_user(self):
        self.create()
        self.post()
        self.done("history", **self.owner)
        self.cluster.run(1)
        self.assertNotIn("alertas", self.done("users")["users"])
        server = self.cluster.leader
        (number,) = (head.number for head in server.replica.board.heads() if head.name == "obras")
        ((_, post),) = read_posts(server.disk.database, [post_key(number, 1)])
        self.assertIs(post.auth, AuthMethod.WEBHOOK)

    def test_webhook_key_is_valid_only_for_its_name_and_channel(self):
        self.create()
        self.create(key=OTHER_KEY, name="builds")
        for fields in ({"user": "builds"}, {"user": "bia"}, {"user": "ana"}, {"channel": "geral"}):
            self.assertEqual(self.post(**fields), "nao_autorizado", fields)

    def test_webhook_post_without_a_valid_token_is_refused_even_if_the_named_user_has_no_password(self):
        for token in (None, "x", "bib_made_up"):
            self.assertEqual(self.post(user="bia", channel="geral", token=token), "nao_autorizado")
        self.assertEqual(self.texts(channel="geral"), [])

    def test_webhook_is_deleted_with_its_channel(self):
        self.create()
        self.done("set", setting="removido", value=True, **self.owner)
        self.assertEqual(self.post(), "canal_inexistente")
        self.done("channel", **self.owner)
        self.assertEqual(self.post(), "nao_autorizado")
        self.done("login", user="alertas")

    @on_three_servers
    def test_webhook_survives_the_removal_of_its_creator_and_a_restart(self):
        self.create()
        self.administer("set", setting="senha", which="ana")
        self.cluster.run(1)
        for server in self.cluster.servers:
            server.disk.sync()
            server.kill()
        self.cluster.form()
        self.assertIsNone(self.post())
        self.refused("nome_em_uso", "login", user="alertas")
        self.cluster.settle()
        self.assertEqual(len(self.cluster.digests()), 1)

    def test_webhook_cannot_impersonate_an_account(self):
        for name, code in (
            ("ana", "nome_em_uso"),
            ("ana\u200b", "nome_parecido"),
            ("servers", "nome_reservado"),
        ):
            self.refused(code, "create_webhook", name=name, key=KEY, **self.owner)

    def test_user_cannot_take_a_webhooks_name_until_all_webhooks_with_that_name_are_revoked(self):
        first, second = self.create(), self.create(key=OTHER_KEY)
        self.done("revoke_webhook", webhook=first, **self.owner)
        self.refused("nome_em_uso", "login", user="alertas", password="minha")
        self.refused("nome_em_uso", "publish", user="alertas", channel="geral", message="falso")
        self.done("revoke_webhook", webhook=second, **self.owner)
        self.token("alertas")

    def test_removing_a_user_silences_a_webhook_of_that_name_unless_it_is_an_imported_bot(self):
        self.administer("import_user", user="alertas", source="slack-bot", verifier="01")
        for name, key, error in ("caio", OTHER_KEY, "usuario_removido"), ("alertas", KEY, None):
            self.create(name=name, key=key)
            self.administer("set", setting="banido", which=name, value=True)
            self.assertEqual(self.post(user=name, token=key), error)

    def test_webhook_cannot_take_the_name_of_an_imported_person_or_an_erased_bot(self):
        for name, source in ("gil", "slack"), ("alertas", "slack-bot"):
            self.administer("import_user", user=name, source=source, verifier="01")
        self.administer("erase_user", which="alertas")
        for name in "gil", "alertas":
            self.refused("nome_em_uso", "create_webhook", **self.owner, name=name, key=KEY)

    def test_webhook_may_have_the_name_of_its_channel(self):
        id_ = self.create(name="obras")
        self.assertIsNone(self.post(user="obras"))
        self.done("revoke_webhook", webhook=id_, **self.owner)
        self.assertEqual(self.post(user="obras"), "nao_autorizado")

    def test_webhook_can_be_muted_and_unmuted(self):
        id_ = self.create()
        self.done("set", setting="silenciado", which="alertas", value=60, **self.owner)
        self.assertEqual(self.post(), "silenciado")
        self.done("revoke_webhook", webhook=id_, **self.owner)
        self.done("set", setting="silenciado", which="alertas", **self.owner)
        self.create()
        self.assertIsNone(self.post())

    def test_retried_creation_does_not_restore_a_revoked_webhook(self):
        id_ = self.create(id="1")
        self.done("revoke_webhook", webhook=id_, **self.owner)
        self.assertEqual(self.create(id="1"), id_)
        self.assertEqual(self.post(), "nao_autorizado")

    def test_webhook_key_must_be_long_and_url_safe(self):
        for key in ("bib_curta", "k" * 36, KEY + "/", KEY + "\n", 7):
            self.refused("campo_invalido", "create_webhook", name="alertas", key=key, **self.owner)

    def test_number_of_webhooks_and_length_of_their_list_are_limited(self):
        self.patch(webhooks, "WEBHOOKS_MAX", 2)
        self.patch(webhook_queries, "WEBHOOKS_LISTED_MAX", 1)
        first, _ = self.create(), self.create(key=OTHER_KEY)
        self.refused("cheio", "create_webhook", name="alertas", key=KEY + "3", **self.owner)
        listed = self.administer("webhooks")
        self.assertEqual(([webhook["id"] for webhook in listed["webhooks"]], listed["more"]), ([first], True))


class LegacyTokenTests(WebhookTestCase):
    def test_administrator_can_list_and_revoke_a_legacy_webhook_token(self):
        token = self.token("alertas", device="webhook")
        self.assertIsNone(self.post(channel="geral", token=token))
        self.assertEqual(self.post(token=token), "sem_permissao")
        (listed,) = self.administer("webhooks")["webhooks"]
        self.assertEqual((listed["name"], listed["channel"]), ("alertas", ""))
        self.administer("revoke_webhook", webhook=listed["id"])
        self.assertEqual(self.post(channel="geral", token=token), "nao_autorizado")

    def test_ordinary_token_cannot_be_revoked_as_a_webhook(self):
        answer = self.administer("revoke_webhook", webhook=token_id(self.owner["token"]))
        self.assertEqual(answer["erro"], "gancho_inexistente")
        self.done("history", **self.owner)
