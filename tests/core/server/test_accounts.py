"""Who is who, and who may do what: a whole board in memory."""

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
        """As whoever can open a server's directory."""
        replies = []
        body = json.dumps({"service": service, "data": data}).encode()
        server = self.cluster.leader
        server.input(server.core.ask, body, replies.append)
        self.cluster.until(lambda: replies)
        return json.loads(replies[0])["data"]


class PasswordTests(AccountsTestCase):
    def test_a_name_with_a_password_is_its_owners(self):
        token = self.token("ana")
        self.refused("nao_autorizado", "login", user="ana")
        self.refused("nao_autorizado", "publish", user="ana", channel="geral", message="eu não")
        self.refused("senha_errada", "login", user="ana", password="outra")
        for channel in ("geral", "outro"):  # the token matters first
            self.refused("nao_autorizado", "publish", user="bia", channel=channel, message="oi", token=token)
        self.refused(
            "nao_autorizado", "publish", user="ana", channel="geral", message="x", token=token[:-1] + "x"
        )
        self.done("publish", user="ana", channel="geral", message="sou eu", token=token)
        self.done("publish", user="bia", channel="geral", message="sem senha")
        self.done("login", user="ana", token=token)
        self.assertEqual(self.texts(channel="geral"), ["sou eu", "sem senha"])

    def test_a_new_password_takes_the_tokens_back(self):
        old = self.token("ana")
        other = self.token("ana", device="celular")
        new = self.token("ana", new_password="nova")
        self.cluster.settle()
        for token in (old, other):
            self.refused("nao_autorizado", "login", user="ana", token=token)
        self.done("login", user="ana", token=new)
        self.refused("senha_errada", "login", user="ana", password="segredo")
        self.token("ana", "nova")
        self.token("ana", new_password="nova")  # as if the first answer had been lost
        self.done("login", user="ana", token=new)
        self.refused("senha_errada", "login", user="ana", password="segredo", new_password="outra")

    def test_what_took_effect_before_the_token_ended_is_answered_so_again(self):
        token = self.token("ana")
        post = {"user": "ana", "channel": "geral", "message": "oi", "id": "1a:1", "token": token}
        first = self.done("publish", **post)
        self.token("ana", new_password="nova")
        self.assertEqual(self.done("publish", **post)["recibo"], first["recibo"])
        post["id"] = "1a:2"
        self.refused("nao_autorizado", "publish", **post)
        self.assertEqual(self.texts(channel="geral"), ["oi"])

    def test_accents_and_blanks_of_another_device(self):
        """They are the same in a password, whichever device chose it."""
        composed = "coração de leão"
        decomposed = unicodedata.normalize("NFD", composed)
        devices = (composed, decomposed, composed.replace(" ", "\xa0"), decomposed.replace(" ", "\u3000"))
        for user, chosen in zip(("ana", "bia", "caio", "davi"), devices, strict=True):
            self.token(user, chosen)
            for typed in devices:
                self.token(user, typed)
                self.token(user, typed, new_password=chosen)
            self.refused("senha_errada", "login", user=user, password="coracao de leao")

    def test_passwords_of_earlier_versions(self):
        """They were stored as the device had sent them."""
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

    def test_a_wrong_old_password_counts_once(self):
        """Like any other one, also if it has accents, or a new one comes with it."""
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

    def test_a_token_can_be_taken_back(self):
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

    def test_a_login_that_is_sent_again(self):
        """It is one device, whichever answer arrives, also if the first sending has set the password."""
        tokens = [self.token("ana", id="entrada") for _ in range(3)]
        self.assertEqual(len(set(tokens)), 1)
        self.assertNotIn(self.token("ana", id="outra"), tokens)
        self.assertNotEqual(self.token("ana"), self.token("ana"))
        self.assertNotIn(self.token("bia", id="entrada"), tokens)
        devices = self.done("settings", user="ana", token=tokens[0])["settings"]["ficha"]
        self.assertEqual(len(devices), 4)

    def test_an_id_for_all_logins(self):
        """It is another token for another device, and later: one that was ended stays so."""
        self.assertNotEqual(self.token("ana", id="1", device="celular"), self.token("ana", id="1"))
        key, login = bytes(range(64)), ("1", "celular", 90)
        self.assertEqual(token_of(key, *login, 7203.0), token_of(key, *login, 7200.0))
        self.assertNotEqual(token_of(key, *login, 7203.0), token_of(key, *login, 10_800.0))

    def test_a_server_that_heard_too_late_that_a_token_ended(self):
        """It lets the post through, and the log refuses it."""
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

    def test_a_token_that_nobody_knows(self):
        """It is refused, and no list of all users is made for that."""
        self.patch(Board, "users", None)
        for service, data in (
            ("publish", {"channel": "geral", "message": "x"}),
            ("history", {"channel": "geral"}),
        ):
            self.refused("nao_autorizado", service, user="ana", token="bib_ninguem", **data)

    def test_many_devices(self):
        """The oldest token goes for the 33rd, and no other."""
        tokens = [self.token("ana") for _ in range(TOKENS_MAX)]
        self.done("login", user="ana", token=tokens[0])
        tokens.append(self.token("ana"))
        self.cluster.settle()
        self.refused("nao_autorizado", "login", user="ana", token=tokens[0])
        self.done("login", user="ana", token=tokens[1])

    def test_two_passwords_at_the_same_time(self):
        """The first one counts, and its token stays good: a login that takes long is sent twice."""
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

    def test_too_many_wrong_passwords(self):
        self.token("ana")
        for _ in range(20):
            answer = self.ask("login", user="ana", password="x")
        self.assertEqual(answer["erro"], "muitas_tentativas")
        self.cluster.run(61)
        self.token("ana")

    def test_the_administrator_frees_a_name_and_sets_passwords(self):
        token = self.token("ana")
        self.refused("sem_permissao", "set", user="bia", setting="senha", which="ana")
        self.assertEqual(self.administer("set", setting="senha", which="ana")["status"], "sucesso")
        self.cluster.settle()
        self.refused("nao_autorizado", "login", user="ana", token=token)
        self.done("login", user="ana")
        self.assertEqual(self.administer("login", user="bia", new_password="provisoria")["status"], "sucesso")
        self.token("bia", "provisoria")

    def test_the_next_owner_of_a_free_name_has_no_rights(self):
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

    def test_a_name_without_a_password_has_no_rights(self):
        answer = self.administer("set", setting="administrador", which="ana", value=True)
        self.assertEqual(answer["erro"], "sem_senha")
        answer = self.administer("set", channel="geral", setting="papel", which="ana", value="membro")
        self.assertEqual(answer["erro"], "sem_senha")
        token = self.token("ana")
        self.refused("sem_permissao", "set", user="ana", setting="politica", value="contas", token=token)

    def test_administrators_see_who_has_a_password(self):
        self.assertNotIn("contas", self.administer("users"))
        ana, bia = self.token("ana"), self.token("bia")
        self.administer("set", setting="administrador", which="ana", value=True)
        self.cluster.settle()
        listed = self.administer("users")
        self.assertEqual((listed["contas"], listed["administradores"]), (["ana", "bia"], ["ana"]))
        self.assertEqual(self.done("users", user="ana", token=ana)["contas"], ["ana", "bia"])
        self.assertNotIn("contas", self.done("users", user="bia", token=bia))


class PolicyTests(AccountsTestCase):
    def test_accounts(self):
        answer = self.administer("set", setting="politica", value="contas", channel="geral", which="ana")
        self.assertEqual(answer["status"], "sucesso")
        self.refused("nao_autorizado", "publish", user="bia", channel="geral", message="x")
        self.refused("nao_autorizado", "channel", channel="outro")
        token = self.token("bia")
        self.done("publish", user="bia", channel="geral", message="agora", token=token)
        self.assertEqual(self.texts(channel="geral"), ["agora"])

    def test_invitations(self):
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

    def test_an_invitation_with_accents(self):
        composed, decomposed = (unicodedata.normalize(form, "maçã") for form in ("NFC", "NFD"))
        self.administer("set", setting="politica", value="convite")
        for user, code, typed in (("bia", composed, decomposed), ("caio", decomposed, composed)):
            self.administer("set", setting="convite", value=code)
            self.token(user, invite=typed)

    def published(self):
        """Texts that everybody got."""
        return [
            server
            for server in self.cluster.servers
            if any(topic[0] for topic, _ in server.published if topic != b"servers")
        ]


class PrivacyTests(AccountsTestCase):
    def test_private_messages(self):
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

    def test_private_channels(self):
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

    def test_channels_that_are_new_to_somebody(self):
        """Those that came after him, and private ones of which he is a member, until he has read something there."""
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

    def test_delete_and_edit(self):
        self.refused("sem_permissao", "delete", user="bia", channel="geral", seq=2, token=self.bia)
        self.refused("sem_permissao", "delete", user="caio", channel="geral", seq=2)
        self.refused("mensagem_inexistente", "delete", user="ana", channel="geral", seq=4, token=self.ana)
        self.done("edit", user="ana", channel="geral", seq=1, message="UM", token=self.ana)
        self.done("delete", user="ana", channel="geral", seq=2, token=self.ana)
        self.refused(
            "mensagem_inexistente", "edit", user="ana", channel="geral", seq=2, message="x", token=self.ana
        )
        for _ in range(2):  # the first answer may have been lost
            self.done("delete", user="ana", channel="geral", seq=2, token=self.ana, id="apagar:1")
        one, two, three = self.done("history", channel="geral")["messages"]
        self.assertEqual((one["message"], "removida" in one), ("UM", False))
        self.assertGreater(one["editada"], 0)
        self.assertEqual((two["message"], two["deleted"], two["seq"]), ("(mensagem apagada)", True, 2))
        self.assertEqual((three["message"], "editada" in three), ("três", False))
        self.cluster.settle()
        self.assertEqual(len(self.cluster.digests()), 1)

    def test_an_edit_that_is_sent_again_has_the_first_answer(self):
        """Also if the post was deleted meanwhile."""
        ana = self.token("ana")
        self.done("publish", user="ana", channel="geral", message="um", token=ana)
        post = {"user": "ana", "channel": "geral", "seq": 1, "token": ana}
        self.done("edit", id="1a:1", message="dois", **post)
        self.done("delete", **post)
        self.done("edit", id="1a:1", message="dois", **post)
        self.refused("mensagem_inexistente", "edit", id="1a:2", message="dois", **post)
        self.assertEqual(self.texts(channel="geral")[0], "(mensagem apagada)")

    def test_a_private_message(self):
        self.done("message", src="ana", dst="bia", message="ops", token=self.ana)
        self.refused("sem_permissao", "delete", src="bia", dst="bia", seq=1, token=self.bia)
        self.done("delete", src="ana", dst="bia", seq=1, token=self.ana)
        self.assertEqual(self.texts(user="bia", token=self.bia), ["(mensagem apagada)"])

    def test_the_token_says_who_creates_a_channel(self):
        ana = self.token("ana")
        self.done("channel", channel="dela", token=ana)
        self.done("set", channel="dela", setting="topico", value="Tudo dela", token=ana)
        self.assertEqual(self.done("settings", channel="dela")["settings"]["papel"], {"ana": "dono"})

    def test_moderators(self):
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

    def test_a_full_board_can_still_be_administered(self):
        self.patch(changes, "SETTINGS_MAX", self.cluster.leader.replica.board.settings.size + 1)
        self.done("set", user="ana", setting="lido", which="geral", value=1, token=self.ana)
        self.refused("cheio", "set", user="ana", setting="lido", which="bia", value=1, token=self.ana)
        self.done("set", user="ana", setting="lido", which="geral", value=2, token=self.ana)
        self.assertEqual(self.administer("set", setting="politica", value="contas")["status"], "sucesso")

    def test_changes_are_told(self):
        """Once, and only those that took effect."""
        self.cluster.settle()
        for server in self.cluster.servers:
            server.published.clear()
        self.done("set", user="caio", channel="geral", setting="topico", value="Avisos")
        self.refused("sem_permissao", "set", user="caio", channel="geral", setting="privado", value=True)
        self.done("set", user="ana", setting="lido", which="geral", value=3, token=self.ana)
        told = [read(*frames) for server in self.cluster.servers for frames in server.published]
        changes = [(change.heads, change.settings) for change in told if isinstance(change, Changes)]
        self.assertEqual(changes, [((), ("geral",))])

    def test_topics_and_what_was_read(self):
        self.done("set", user="caio", channel="geral", setting="topico", value="Avisos")
        self.assertEqual(self.done("settings", channel="geral")["settings"]["topico"], "Avisos")
        self.done("set", user="ana", setting="lido", which="geral", value=3, token=self.ana)
        self.assertEqual(self.done("settings", user="ana", token=self.ana)["settings"]["lido"], {"geral": 3})
        self.assertNotIn("lido", self.done("settings", user="ana")["settings"])
        self.refused("sem_permissao", "set", user="caio", setting="lido", which="geral", value=3)


class SearchTests(AccountsTestCase):
    def found(self, text, **data):
        return [post["message"] for post in self.done("search", text=text, **data)["messages"]]

    def test_each_finds_what_he_may_read(self):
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
    def test_it_is_told_and_kept_nowhere(self):
        ana = self.token("ana")
        self.cluster.settle()
        for server in self.cluster.servers:
            server.published.clear()
        applied = self.cluster.leader.replica.applied
        self.refused("nao_autorizado", "present", user="ana")
        self.done("present", user="ana", token=ana)
        self.done("present", user="caio")
        told = [frames for server in self.cluster.servers for frames in server.published]
        self.assertEqual(sorted(read(*frames).user for frames in told), ["ana", "caio"])
        self.assertEqual(self.cluster.leader.replica.applied, applied)


class LogTests(AccountsTestCase):
    """Who did what."""

    def setUp(self):
        super().setUp()
        self.ana, self.bia = self.token("ana"), self.token("bia")

    def acts(self, *fields):
        """All acts; of each, these fields."""
        acts = self.administer("settings", log=True)["settings"]["registro"]
        return [tuple(act[field] for field in fields) for act in acts]

    def test_what_is_in_it(self):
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

    def test_what_is_not_in_it(self):
        """What people do with what is theirs, or under a name that anybody could claim."""
        self.done("publish", user="ana", channel="geral", message="um", token=self.ana)
        self.done("delete", user="ana", channel="geral", seq=1, token=self.ana)
        self.done("set", user="ana", setting="lido", which="geral", value=1, token=self.ana)
        self.done("set", user="caio", channel="geral", setting="topico", value="Avisos")
        self.assertEqual(self.acts("ajuste"), [])

    def test_who_may_read_it(self):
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

    def test_so_many_posts(self):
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

    def test_so_many_days(self):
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

    def test_many_channels(self):
        """One round is enough for all of them."""
        names = [f"canal {number}" for number in range(40)]
        for name in names:
            self.done("channel", channel=name)
            self.done("publish", user="caio", channel=name, message="um")
            self.done("publish", user="caio", channel=name, message="dois")
            self.administer("set", channel=name, setting="guardar_posts", value=1)
        self.cluster.run(2 * retention.LOOK_SECONDS)
        self.assertEqual([self.texts(channel=name) for name in names], [["dois"]] * len(names))

    def test_a_machine_whose_clock_is_a_year_ahead(self):
        self.patch(
            self.cluster.leader.core,
            "_now",
            lambda: attrs.evolve(self.cluster.now, wall=self.cluster.now.wall + 365 * retention.DAY),
        )
        self.keep("guardar_dias", 1)
        self.cluster.run(20)
        self.assertEqual(len(self.texts(channel="geral")), 12)

    def test_a_clock_that_is_a_month_ahead_until_ntp_corrects_it(self):
        """All run on one machine, so nothing contradicts its clock."""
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

    def test_nobody_removes_posts_past_the_log(self):
        answer = self.administer("set", channel="geral", setting="apagado_ate", value=5)
        self.assertEqual(answer["erro"], "campo_invalido")
