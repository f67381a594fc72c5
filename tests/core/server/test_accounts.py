"""Tests of authentication, permissions, moderation and retention on an in-memory board."""

import json
import unicodedata
from copy import copy

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board import changes
from bulletin.core.board.changes import TOKENS_MAX
from bulletin.core.board.commands import token_id
from bulletin.core.board.outcome import SettingRow
from bulletin.core.board.settings import TOKEN
from bulletin.core.board.state import Settings
from bulletin.core.board.state_machine import Board
from bulletin.core.server import retention
from bulletin.core.server.passwords import derive_at_once, token_of
from bulletin.core.wire.publications import Changes, read
from tests.support.memory_cluster import Cluster


class AccountsTestCase(SynchronousTestCase):
    def setUp(self):
        self.cluster = Cluster(7)
        self.cluster.form()
        for user in ("ana", "bia", "caio"):
            self.ask("login", user=user)
        self.ask("channel", channel="geral")

    def ask(self, service, **data):
        return self.cluster.ask(service, **data)

    def token(self, user, password="segredo", **data):
        answer = self.ask("login", user=user, password=password, **data)
        self.assertEqual(answer["status"], "sucesso", answer)
        return answer["token"]

    def refused(self, code, service, **data):
        answer = self.ask(service, **data)
        self.assertEqual(answer.get("erro"), code, answer)

    def done(self, service, **data):
        answer = self.ask(service, **data)
        self.assertIn(answer["status"], ("OK", "sucesso"), answer)
        return answer

    def texts(self, **data):
        return [post["message"] for post in self.done("history", **data)["messages"]]

    def administer(self, service, **data):
        """Send a request as an administrator with access to the leader's data directory."""
        replies = []
        body = json.dumps({"service": service, "data": data}).encode()
        server = self.cluster.leader
        server.input(server.core.ask, body, replies.append)
        self.cluster.until(lambda: replies)
        return json.loads(replies[0])["data"]


class PasswordTests(AccountsTestCase):
    def test_user_with_a_password_can_act_only_with_a_valid_token(self):
        token = self.token("ana")
        self.refused("nao_autorizado", "login", user="ana")
        self.refused("nao_autorizado", "publish", user="ana", channel="geral", message="eu não")
        self.refused("senha_errada", "login", user="ana", password="outra")
        for channel in ("geral", "outro"):  # The token is checked before the channel.
            self.refused("nao_autorizado", "publish", user="bia", channel=channel, message="oi", token=token)
        self.refused(
            "nao_autorizado", "publish", user="ana", channel="geral", message="x", token=token[:-1] + "x"
        )
        self.done("publish", user="ana", channel="geral", message="sou eu", token=token)
        self.done("publish", user="bia", channel="geral", message="sem senha")
        self.done("login", user="ana", token=token)
        self.assertEqual(self.texts(channel="geral"), ["sou eu", "sem senha"])

    def test_password_change_revokes_existing_tokens(self):
        old = self.token("ana")
        other = self.token("ana", device="celular")
        new = self.token("ana", new_password="nova")
        self.cluster.settle()
        for token in (old, other):
            self.refused("nao_autorizado", "login", user="ana", token=token)
        self.done("login", user="ana", token=new)
        self.refused("senha_errada", "login", user="ana", password="segredo")
        self.token("ana", "nova")
        self.token("ana", new_password="nova")  # This is a retry after a lost reply.
        self.done("login", user="ana", token=new)
        self.refused("senha_errada", "login", user="ana", password="segredo", new_password="outra")

    def test_retry_with_a_revoked_token_gets_the_original_result(self):
        token = self.token("ana")
        post = {"user": "ana", "channel": "geral", "message": "oi", "id": "1a:1", "token": token}
        first = self.done("publish", **post)
        self.token("ana", new_password="nova")
        self.assertEqual(self.done("publish", **post)["recibo"], first["recibo"])
        post["id"] = "1a:2"
        self.refused("nao_autorizado", "publish", **post)
        self.assertEqual(self.texts(channel="geral"), ["oi"])

    def test_password_matches_across_unicode_forms_and_space_characters(self):
        composed = "coração de leão"
        decomposed = unicodedata.normalize("NFD", composed)
        devices = (composed, decomposed, composed.replace(" ", "\xa0"), decomposed.replace(" ", "\u3000"))
        for user, chosen in zip(("ana", "bia", "caio", "davi"), devices, strict=True):
            self.token(user, chosen)
            for typed in devices:
                self.token(user, typed)
                self.token(user, typed, new_password=chosen)
            self.refused("senha_errada", "login", user=user, password="coracao de leao")

    def test_unnormalized_passwords_from_earlier_versions_still_work(self):
        composed, decomposed = (unicodedata.normalize(form, "maçã") for form in ("NFC", "NFD"))
        devices = {"ana": composed, "bia": decomposed, "caio": "duas\xa0maçãs"}
        for user, chosen in devices.items():
            self.cluster.derive = lambda _, *arguments, sent=chosen: derive_at_once(sent.encode(), *arguments)
            self.token(user, chosen)
        self.cluster.derive = derive_at_once
        for user, typed in (*devices.items(), ("ana", decomposed), ("bia", composed)):
            self.token(user, typed)
        self.token("bia", composed, new_password="nova")
        self.cluster.settle()
        self.token("bia", "nova")

    def test_wrong_password_counts_as_one_failure_even_with_accents_or_a_new_password(self):
        cluster = Cluster(8, size=1)
        cluster.form()
        for user, wrong in (
            ("ana", {}),
            ("bia", {"new_password": "outra"}),
            ("caio", {"new_password": "maçã"}),
        ):
            cluster.ask("login", user=user, password="segredo")
            codes = [cluster.ask("login", user=user, password=f"é{n}", **wrong)["erro"] for n in range(6)]
            self.assertEqual(codes, ["senha_errada"] * 5 + ["muitas_tentativas"])

    def test_revoking_a_token_leaves_the_other_tokens_valid(self):
        lost = self.token("ana", device="celular")
        kept = self.token("ana")
        shown = self.done("settings", user="ana", token=kept)["settings"]["ficha"]
        ((id_, about),) = ((id_, about) for id_, about in shown.items() if not about["este"])
        self.assertEqual(about["aparelho"], "celular")
        self.refused("nao_autorizado", "set", user="ana", setting="ficha", which=id_, value=None)
        self.done("set", user="ana", setting="ficha", which=id_, token=kept)
        self.cluster.settle()
        self.refused("nao_autorizado", "login", user="ana", token=lost)
        self.done("login", user="ana", token=kept)

    def test_retried_login_returns_the_same_token(self):
        """This also holds if the first attempt set the password."""
        tokens = [self.token("ana", id="entrada") for _ in range(3)]
        self.assertEqual(len(set(tokens)), 1)
        self.assertNotIn(self.token("ana", id="outra"), tokens)
        self.assertNotEqual(self.token("ana"), self.token("ana"))
        self.assertNotIn(self.token("bia", id="entrada"), tokens)
        devices = self.done("settings", user="ana", token=tokens[0])["settings"]["ficha"]
        self.assertEqual(len(devices), 4)

    def test_reused_login_id_gives_a_new_token_on_another_device_or_an_hour_later(self):
        """Otherwise a login would revive a revoked token."""
        self.assertNotEqual(self.token("ana", id="1", device="celular"), self.token("ana", id="1"))
        key, login = bytes(range(64)), ("1", "celular", 90)
        self.assertEqual(token_of(key, *login, 7203.0), token_of(key, *login, 7200.0))
        self.assertNotEqual(token_of(key, *login, 7203.0), token_of(key, *login, 10_800.0))

    def test_revoked_token_is_refused_even_by_a_server_with_stale_state(self):
        """The server proposes the post, and the state machine refuses it."""
        lost, kept = self.token("ana"), self.token("ana")
        self.done("publish", user="ana", channel="geral", message="um", token=lost)
        self.cluster.settle()
        requests = [server.core.requests for server in self.cluster.servers]
        tokens = requests[0].board.settings.all_of(TOKEN, "ana").items()
        before = [SettingRow(TOKEN, "ana", which, value) for which, value in tokens]
        self.done("set", user="ana", setting="ficha", which=token_id(lost), token=kept)
        for each in requests:
            late = copy(each.board)
            late.settings = Settings(before, [])
            self.patch(each, "board", late)
        self.refused("nao_autorizado", "publish", user="ana", channel="geral", message="dois", token=lost)
        self.refused("nao_autorizado", "delete", user="ana", channel="geral", seq=1, token=lost)
        self.done("publish", user="ana", channel="geral", message="três", token=kept)
        self.assertEqual(self.texts(channel="geral"), ["um", "três"])

    def test_unknown_token_is_refused_without_listing_all_users(self):
        self.patch(Board, "users", None)
        for service, data in (
            ("publish", {"channel": "geral", "message": "x"}),
            ("history", {"channel": "geral"}),
        ):
            self.refused("nao_autorizado", service, user="ana", token="bib_ninguem", **data)

    def test_token_beyond_the_limit_evicts_only_the_oldest(self):
        tokens = [self.token("ana") for _ in range(TOKENS_MAX)]
        self.done("login", user="ana", token=tokens[0])
        tokens.append(self.token("ana"))
        self.cluster.settle()
        self.refused("nao_autorizado", "login", user="ana", token=tokens[0])
        self.done("login", user="ana", token=tokens[1])

    def test_first_of_two_concurrent_passwords_wins_and_keeps_its_token(self):
        keys = []
        self.cluster.derive = lambda *arguments: keys.append(arguments)
        logins = [
            self.cluster.send("login", user="ana", password=password) for password in ("minha", "outra")
        ]
        self.cluster.until(lambda: len(keys) == 2)
        derive_at_once(*keys.pop(0))
        self.cluster.until(lambda: any(login.answered_at is not None for login in logins))
        self.cluster.settle()
        while keys:
            derive_at_once(*keys.pop(0))
            self.cluster.run(0.5)
        answers = sorted((login.data for login in logins), key=lambda answer: answer["status"])
        self.assertEqual(answers[0]["erro"], "senha_errada")
        self.done("login", user="ana", token=answers[1]["token"])

    def test_too_many_wrong_passwords_lock_the_user_out_for_a_minute(self):
        self.token("ana")
        for _ in range(20):
            answer = self.ask("login", user="ana", password="x")
        self.assertEqual(answer["erro"], "muitas_tentativas")
        self.cluster.run(61)
        self.token("ana")

    def test_administrator_can_remove_and_set_passwords(self):
        token = self.token("ana")
        self.refused("sem_permissao", "set", user="bia", setting="senha", which="ana")
        self.assertEqual(self.administer("set", setting="senha", which="ana")["status"], "sucesso")
        self.cluster.settle()
        self.refused("nao_autorizado", "login", user="ana", token=token)
        self.done("login", user="ana")
        self.assertEqual(self.administer("login", user="bia", new_password="provisoria")["status"], "sucesso")
        self.token("bia", "provisoria")

    def test_next_owner_of_a_released_name_inherits_no_permissions(self):
        token = self.token("ana")
        self.done("channel", user="ana", channel="chefia", token=token)
        self.done("set", user="ana", channel="chefia", setting="privado", value=True, token=token)
        self.done("set", user="ana", setting="lido", which="bia", value=1, token=token)
        self.administer("set", setting="administrador", which="ana", value=True)
        self.administer("set", setting="senha", which="ana")
        self.cluster.settle()
        token = self.token("ana", "de outra pessoa")
        settings = self.done("settings", user="ana", token=token)["settings"]
        self.assertEqual((settings["administrador"], settings["lido"]), (False, {}))
        self.refused("sem_permissao", "set", user="ana", setting="politica", value="contas", token=token)
        self.refused("sem_permissao", "history", user="ana", channel="chefia", token=token)

    def test_user_without_a_password_cannot_be_given_a_role(self):
        answer = self.administer("set", setting="administrador", which="ana", value=True)
        self.assertEqual(answer["erro"], "sem_senha")
        answer = self.administer("set", channel="geral", setting="papel", which="ana", value="membro")
        self.assertEqual(answer["erro"], "sem_senha")
        token = self.token("ana")
        self.refused("sem_permissao", "set", user="ana", setting="politica", value="contas", token=token)

    def test_only_administrators_see_who_has_a_password(self):
        self.assertNotIn("contas", self.administer("users"))
        ana, bia = self.token("ana"), self.token("bia")
        self.administer("set", setting="administrador", which="ana", value=True)
        self.cluster.settle()
        listed = self.administer("users")
        self.assertEqual((listed["contas"], listed["administradores"]), (["ana", "bia"], ["ana"]))
        self.assertEqual(self.done("users", user="ana", token=ana)["contas"], ["ana", "bia"])
        self.assertNotIn("contas", self.done("users", user="bia", token=bia))


class PolicyTests(AccountsTestCase):
    def test_accounts_policy_requires_a_token_for_writes(self):
        answer = self.administer("set", setting="politica", value="contas", channel="geral", which="ana")
        self.assertEqual(answer["status"], "sucesso")
        self.refused("nao_autorizado", "publish", user="bia", channel="geral", message="x")
        self.refused("nao_autorizado", "channel", channel="outro")
        token = self.token("bia")
        self.done("publish", user="bia", channel="geral", message="agora", token=token)
        self.assertEqual(self.texts(channel="geral"), ["agora"])

    def test_invite_policy_requires_an_invitation_to_read_or_register(self):
        self.administer("set", setting="politica", value="convite")
        self.administer("set", setting="convite", value="abacaxi")
        for service, data in (
            ("history", {"channel": "geral"}),
            ("users", {}),
            ("channels", {}),
            ("settings", {}),
        ):
            self.refused("nao_autorizado", service, **data)
        self.refused("convite_errado", "login", user="bia", password="segredo")
        self.refused("convite_errado", "login", user="bia", password="segredo", invite="banana")
        token = self.token("bia", invite="abacaxi")
        self.done("publish", user="bia", channel="geral", message="oi", token=token)
        self.assertEqual(self.texts(channel="geral", token=token), ["oi"])
        self.assertEqual(self.done("settings", user="bia", token=token)["settings"]["canais"], {"geral": 1})
        self.assertEqual(self.published(), [])

    def test_invitation_code_matches_across_unicode_forms(self):
        composed, decomposed = (unicodedata.normalize(form, "maçã") for form in ("NFC", "NFD"))
        self.administer("set", setting="politica", value="convite")
        for user, code, typed in (("bia", composed, decomposed), ("caio", decomposed, composed)):
            self.administer("set", setting="convite", value=code)
            self.token(user, invite=typed)

    def published(self):
        """Return the servers that have published the text of a post."""
        return [
            server
            for server in self.cluster.servers
            if any(topic[0] for topic, _ in server.published if topic != b"servers")
        ]


class PrivacyTests(AccountsTestCase):
    def test_private_messages_are_readable_only_by_sender_and_receiver(self):
        bia = self.token("bia")
        for server in self.cluster.servers:
            server.published.clear()
        self.done("message", src="ana", dst="bia", message="só para você")
        topics = [topic for server in self.cluster.servers for topic, _ in server.published]
        self.assertNotIn(b"bia", topics)
        self.assertIn(b"\0heads", topics)
        self.refused("nao_autorizado", "history", user="bia")
        caio = self.token("caio")
        self.refused("sem_permissao", "history", user="bia", token=caio)
        self.assertEqual(self.texts(user="bia", com="ana", token=caio), [])
        self.assertEqual(self.texts(user="bia", token=bia), ["só para você"])
        self.done("message", src="bia", dst="ana", message="resposta", token=bia)
        self.assertEqual(self.texts(user="ana", com="bia"), ["resposta"])
        self.assertEqual(self.texts(user="bia", com="ana", token=bia), ["só para você", "resposta"])
        ana = self.token("ana")
        self.assertEqual(self.texts(user="ana", com="bia", token=ana), ["só para você", "resposta"])

    def test_private_channel_is_accessible_only_to_its_members(self):
        ana, bia, caio = (self.token(user) for user in ("ana", "bia", "caio"))
        self.done("channel", user="ana", channel="chefia", token=ana)
        self.refused(
            "sem_permissao", "set", user="bia", channel="chefia", setting="privado", value=True, token=bia
        )
        self.done("set", user="ana", channel="chefia", setting="privado", value=True, token=ana)
        self.done(
            "set", user="ana", channel="chefia", setting="papel", which="bia", value="membro", token=ana
        )
        self.done("publish", user="bia", channel="chefia", message="aqui", token=bia)
        self.assertEqual(self.texts(channel="chefia", token=ana), ["aqui"])
        self.refused("sem_permissao", "history", channel="chefia", token=caio)
        self.refused("nao_autorizado", "history", channel="chefia")
        self.refused("sem_permissao", "publish", user="caio", channel="chefia", message="x", token=caio)
        for user, token, shown in (
            ("ana", ana, {"chefia": 1}),
            ("bia", bia, {"chefia": 1}),
            ("caio", caio, {}),
        ):
            settings = self.done("settings", user=user, token=token)["settings"]
            self.assertEqual((settings["canais"], settings["privados"]), (shown, ["chefia"]))
            numbers = self.done("channels", user=user, token=token)
            self.assertEqual(
                (numbers["channels"], numbers["seqs"]), (["geral", "chefia"], [0, shown.get("chefia")])
            )
        self.assertEqual(self.done("channels")["seqs"], [0, None])
        self.done("set", user="bia", channel="chefia", setting="papel", which="bia", token=bia)
        self.refused("sem_permissao", "history", channel="chefia", token=bia)
        self.refused("sem_permissao", "edit", user="bia", channel="chefia", seq=1, message="x", token=bia)

    def test_newer_channels_and_own_private_channels_are_listed_as_new_until_read(self):
        ana, bia = self.token("ana"), self.token("bia")
        for channel, member in (("chefia", "bia"), ("turma", "caio")):
            self.done("channel", user="ana", channel=channel, token=ana)
            self.done("set", user="ana", channel=channel, setting="privado", value=True, token=ana)
            self.token(member)
            self.done(
                "set", user="ana", channel=channel, setting="papel", which=member, value="membro", token=ana
            )
        dora = self.token("dora")
        self.done("channel", channel="prova")

        def new(user, token):
            return sorted(self.done("settings", user=user, token=token)["settings"]["novos"])

        self.assertEqual(new("bia", bia), ["chefia", "geral", "prova"])
        self.assertEqual(new("dora", dora), ["prova"])
        self.done("set", user="bia", setting="lido", which="prova", value=0, token=bia)
        self.assertEqual(new("bia", bia), ["chefia", "geral"])


class PostTests(AccountsTestCase):
    def setUp(self):
        super().setUp()
        self.ana, self.bia = self.token("ana"), self.token("bia")
        for text in ("um", "dois", "três"):
            self.done("publish", user="ana", channel="geral", message=text, token=self.ana)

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

    def test_token_holder_becomes_the_owner_of_a_new_channel(self):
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

    def test_administrator_can_change_settings_when_the_settings_limit_is_reached(self):
        self.patch(changes, "SETTINGS_MAX", self.cluster.leader.replica.board.settings.size + 1)
        self.done("set", user="ana", setting="lido", which="geral", value=1, token=self.ana)
        self.refused("cheio", "set", user="ana", setting="lido", which="bia", value=1, token=self.ana)
        self.done("set", user="ana", setting="lido", which="geral", value=2, token=self.ana)
        self.assertEqual(self.administer("set", setting="politica", value="contas")["status"], "sucesso")

    def test_only_successful_channel_setting_changes_are_published(self):
        self.cluster.settle()
        for server in self.cluster.servers:
            server.published.clear()
        self.done("set", user="caio", channel="geral", setting="topico", value="Avisos")
        self.refused("sem_permissao", "set", user="caio", channel="geral", setting="privado", value=True)
        self.done("set", user="ana", setting="lido", which="geral", value=3, token=self.ana)
        publications = [read(*frames) for server in self.cluster.servers for frames in server.published]
        changes = [(change.heads, change.settings) for change in publications if isinstance(change, Changes)]
        self.assertEqual(changes, [((), ("geral",))])

    def test_topic_is_public_but_read_markers_are_private(self):
        self.done("set", user="caio", channel="geral", setting="topico", value="Avisos")
        self.assertEqual(self.done("settings", channel="geral")["settings"]["topico"], "Avisos")
        self.done("set", user="ana", setting="lido", which="geral", value=3, token=self.ana)
        self.assertEqual(self.done("settings", user="ana", token=self.ana)["settings"]["lido"], {"geral": 3})
        self.assertNotIn("lido", self.done("settings", user="ana")["settings"])
        self.refused("sem_permissao", "set", user="caio", setting="lido", which="geral", value=3)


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


class AuditLogTests(AccountsTestCase):
    def setUp(self):
        super().setUp()
        self.ana, self.bia = self.token("ana"), self.token("bia")

    def acts(self, *fields):
        """Return the given fields of every record in the audit log."""
        acts = self.administer("settings", log=True)["settings"]["registro"]
        return [tuple(act[field] for field in fields) for act in acts]

    def test_audit_log_records_moderation_and_administration(self):
        self.administer("set", channel="geral", setting="papel", which="bia", value="moderador")
        self.done("set", user="bia", channel="geral", setting="topico", value="Avisos", token=self.bia)
        for text in ("um", "dois", "três"):
            self.done("publish", user="ana", channel="geral", message=text, token=self.ana)
        self.done("delete", user="bia", channel="geral", seq=1, token=self.bia)
        self.refused("sem_permissao", "edit", user="bia", channel="geral", seq=2, message="x", token=self.bia)
        self.administer("login", user="caio", new_password="provisoria")
        self.assertEqual(
            self.acts("user", "ajuste", "canal", "qual", "valor"),
            [
                ("", "papel", "geral", "bia", "moderador"),
                ("bia", "topico", "geral", "", True),
                ("bia", "apagar", "geral", "ana", 1),
                ("", "senha", "", "caio", True),
            ],
        )

    def test_audit_log_omits_actions_on_own_data_and_by_unauthenticated_users(self):
        self.done("publish", user="ana", channel="geral", message="um", token=self.ana)
        self.done("delete", user="ana", channel="geral", seq=1, token=self.ana)
        self.done("set", user="ana", setting="lido", which="geral", value=1, token=self.ana)
        self.done("set", user="caio", channel="geral", setting="topico", value="Avisos")
        self.assertEqual(self.acts("ajuste"), [])

    def test_only_administrators_can_read_the_audit_log(self):
        self.refused("nao_autorizado", "settings", log=True)
        self.refused("sem_permissao", "settings", user="ana", log=True, token=self.ana)
        self.administer("set", setting="administrador", which="ana", value=True)
        self.assertEqual(
            len(self.done("settings", user="ana", log=True, token=self.ana)["settings"]["registro"]), 1
        )


class RetentionTests(AccountsTestCase):
    def setUp(self):
        super().setUp()
        for number in range(12):
            self.done("publish", user="caio", channel="geral", message=str(number))

    def keep(self, setting, value):
        answer = self.administer("set", channel="geral", setting=setting, value=value)
        self.assertEqual(answer["status"], "sucesso")

    def test_count_limit_removes_the_oldest_posts(self):
        self.keep("guardar_posts", 5)
        self.cluster.until(lambda: len(self.texts(channel="geral")) == 5)
        self.assertEqual(self.texts(channel="geral", desde=0), ["7", "8", "9", "10", "11"])
        self.assertEqual(self.texts(channel="geral", antes=9), ["7"])
        self.refused(
            "mensagem_inexistente", "delete", user="ana", channel="geral", seq=3, token=self.token("ana")
        )
        self.done("publish", user="caio", channel="geral", message="12")
        self.cluster.until(lambda: self.texts(channel="geral")[0] == "8")
        self.cluster.settle()
        self.assertEqual(len(self.cluster.digests()), 1)

    def test_age_limit_removes_expired_posts(self):
        self.keep("guardar_dias", 1)
        self.cluster.run(6)
        self.assertEqual(len(self.texts(channel="geral")), 12)
        self.patch(retention, "DAY", 20.0)
        self.patch(retention, "TRUSTED_AFTER", 10.0)
        self.cluster.run(20)
        self.done("publish", user="caio", channel="geral", message="12")
        self.cluster.until(lambda: self.texts(channel="geral") == ["12"])
        self.cluster.until(lambda: self.texts(channel="geral") == [], 60)
        self.assertEqual(self.done("history", channel="geral")["apagado_ate"], 13)
        self.assertEqual(self.done("publish", user="caio", channel="geral", message="13")["seq"], 14)
        self.assertEqual(self.texts(channel="geral"), ["13"])
        self.cluster.settle()
        self.assertEqual(len(self.cluster.digests()), 1)

    def test_one_retention_scan_covers_all_channels(self):
        names = [f"canal {number}" for number in range(40)]
        for name in names:
            self.done("channel", channel=name)
            self.done("publish", user="caio", channel=name, message="um")
            self.done("publish", user="caio", channel=name, message="dois")
            self.administer("set", channel=name, setting="guardar_posts", value=1)
        self.cluster.run(2 * retention.SCAN_INTERVAL_SECONDS)
        self.assertEqual([self.texts(channel=name) for name in names], [["dois"]] * len(names))

    def test_leader_whose_clock_is_a_year_ahead_removes_no_posts(self):
        self.patch(
            self.cluster.leader.core,
            "_now",
            lambda: attrs.evolve(self.cluster.now, wall=self.cluster.now.wall + 365 * retention.DAY),
        )
        self.keep("guardar_dias", 1)
        self.cluster.run(20)
        self.assertEqual(len(self.texts(channel="geral")), 12)

    def test_temporary_clock_jump_of_a_month_removes_no_posts(self):
        """All processes run on one machine, so no other clock contradicts it."""
        self.patch(retention, "TRUSTED_AFTER", 20.0)
        self.keep("guardar_dias", 1)
        self.cluster.run(15)
        self.cluster.ahead = 30 * retention.DAY
        self.cluster.run(12)
        self.done("publish", user="caio", channel="geral", message="12")
        last = self.done("history", channel="geral")["messages"][-1]
        self.assertLess(abs(last["recebido"] - self.cluster.now.wall), 2.0)
        self.cluster.ahead = 0.0
        self.cluster.run(20)
        self.assertEqual(len(self.texts(channel="geral")), 13)

    def test_administrator_cannot_set_the_retention_cutoff_directly(self):
        answer = self.administer("set", channel="geral", setting="apagado_ate", value=5)
        self.assertEqual(answer["erro"], "campo_invalido")
