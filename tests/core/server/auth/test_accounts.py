"""Tests of passwords, tokens and sign-up policies on an in-memory board."""

import unicodedata
from copy import copy

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers.accounts import TOKENS_MAX
from bulletin.core.board.rows import SettingRow
from bulletin.core.board.settings import TOKEN
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.server.auth.passwords import derive_at_once, token_of
from tests.core.server.case import AWKWARD_CHANNEL, AccountsTestCase
from tests.support.board_size import on_three_servers
from tests.support.memory_cluster import MemoryCluster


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

    @on_three_servers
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

    @on_three_servers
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

    def test_failed_login_counts_once_even_if_several_password_variants_are_tried(self):
        cluster = MemoryCluster(8, size=1)
        cluster.form()
        for user, wrong in (
            ("ana", {}),
            ("bia", {"new_password": "outra"}),
            ("caio", {"new_password": "maçã"}),
        ):
            cluster.ask("login", user=user, password="segredo")
            codes = [cluster.ask("login", user=user, password=f"é{n}", **wrong)["erro"] for n in range(6)]
            allowed = 3 if wrong else 5  # the new password is a guess, too
            self.assertEqual(codes, ["senha_errada"] * allowed + ["muitas_tentativas"] * (6 - allowed))

    @on_three_servers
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

    def test_login_repeating_a_request_id_gets_a_different_token_on_another_device_or_an_hour_later(self):
        """Otherwise a login would revive a revoked token."""
        self.assertNotEqual(self.token("ana", id="1", device="celular"), self.token("ana", id="1"))
        key, login = bytes(range(64)), ("1", "celular", 90)
        self.assertEqual(token_of(key, *login, 7203.0), token_of(key, *login, 7200.0))
        self.assertNotEqual(token_of(key, *login, 7203.0), token_of(key, *login, 10_800.0))

    @on_three_servers
    def test_revoked_token_cannot_write_even_through_a_server_that_has_not_seen_the_revocation(self):
        """The server proposes the post, and the state machine refuses it."""
        lost, kept = self.token("ana"), self.token("ana")
        self.done("publish", user="ana", channel="geral", message="um", token=lost)
        self.cluster.settle()
        requests = [server.core.requests for server in self.cluster.servers]
        tokens = requests[0].board.settings.get_all(TOKEN, "ana").items()
        before = [SettingRow(TOKEN, "ana", which, value) for which, value in tokens]
        self.done("set", user="ana", setting="ficha", which=token_id(lost), token=kept)
        for each in requests:
            late = copy(each.board)
            late.settings = BoardSettings(before, [])
            self.patch(each, "board", late)
        self.refused("nao_autorizado", "publish", user="ana", channel="geral", message="dois", token=lost)
        self.refused("nao_autorizado", "delete", user="ana", channel="geral", seq=1, token=lost)
        self.done("publish", user="ana", channel="geral", message="três", token=kept)
        self.assertEqual(self.texts(channel="geral"), ["um", "três"])

    def test_unknown_token_is_refused_without_scanning_all_users(self):
        self.patch(StateMachine, "users", None)
        for service, data in (
            ("publish", {"channel": "geral", "message": "x"}),
            ("history", {"channel": "geral"}),
        ):
            self.refused("nao_autorizado", service, user="ana", token="bib_ninguem", **data)

    @on_three_servers
    def test_login_beyond_the_maximum_number_of_tokens_per_user_revokes_only_the_oldest_token(self):
        tokens = [self.token("ana") for _ in range(TOKENS_MAX)]
        self.done("login", user="ana", token=tokens[0])
        tokens.append(self.token("ana"))
        self.cluster.settle()
        self.refused("nao_autorizado", "login", user="ana", token=tokens[0])
        self.done("login", user="ana", token=tokens[1])

    @on_three_servers
    def test_first_of_two_concurrent_logins_sets_the_password_and_gets_a_valid_token(self):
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

    @on_three_servers
    def test_administrator_can_remove_and_set_passwords(self):
        token = self.token("ana")
        self.refused("sem_permissao", "set", user="bia", setting="senha", which="ana")
        self.assertEqual(self.administer("set", setting="senha", which="ana")["status"], "sucesso")
        self.cluster.settle()
        self.refused("nao_autorizado", "login", user="ana", token=token)
        self.done("login", user="ana")
        self.assertEqual(self.administer("login", user="bia", new_password="provisoria")["status"], "sucesso")
        self.token("bia", "provisoria")

    @on_three_servers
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

    @on_three_servers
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

    @on_three_servers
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
        self.refused("senha_errada", "login", user="bia", password="segredo")
        self.refused("convite_errado", "login", user="bia", password="segredo", invite="banana")
        token = self.token("bia", invite="abacaxi")
        self.done("publish", user="bia", channel="geral", message="oi", token=token)
        self.assertEqual(self.texts(channel="geral", token=token), ["oi"])
        self.assertEqual(
            self.done("settings", user="bia", token=token)["settings"]["canais"],
            {"geral": 1, AWKWARD_CHANNEL: 0},
        )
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
