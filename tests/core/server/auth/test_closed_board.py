"""What the refusals of an invite-only board tell a stranger, a member and a removed user."""

from bulletin.core.limits import MIB
from bulletin.core.operations.table import OPERATIONS_BY_NAME
from bulletin.core.server.auth.login import FAILED_INVITATIONS_MAX
from bulletin.core.server.auth.passwords import derive_at_once
from bulletin.core.server.auth.throttle import FAILED_GUESSES_MAX, LOCKOUT_SECONDS
from tests.core.server.access.outsiders import FIELDS, without_volatile_fields
from tests.core.server.auth.sso_case import SsoTestCase
from tests.core.server.set_up_case import OTHER_KEY, THIRD_KEY, SetUpBoardTestCase

NAMES = (
    *("nobody", "ana", "bia", "Bia", "Sofía Vega", "sofia vega", "caio", "robo"),
    *("rui", "Rui", "Rui Costa", "erased", "Erased", "geral"),
)
"""An unknown name, and the spellings of everything that has one."""


class ClosedBoardCase(SetUpBoardTestCase):
    """Has ``bia``, shown as Sofía Vega, and ``rui``, who was removed."""

    def setUp(self):
        super().setUp()
        self.rui = self.done("login", user="rui", password="segredo")
        self.change(self.bia, "apelido", "Sofía Vega")
        self.change({"token": self.rui["token"]}, "apelido", "Rui Costa")
        self.done("add_bot", **self.bia, name="robo", key=FIELDS["key"])
        self.token("erased")
        while self.administer("erase_user", which="erased").get("more"):
            pass
        self.change(self.ana, "politica", "convite")
        self.change(self.ana, "banido", True, which="rui")

    def assert_alike(self, replies, label=""):
        shown = {name: without_volatile_fields(reply) for name, reply in zip(NAMES, replies, strict=True)}
        self.assertEqual(shown, dict.fromkeys(NAMES, shown["nobody"]), label)

    def assert_same_for_all_names(self, operation, **fields):
        self.assert_alike([self.ask(operation, **{**fields, "user": name}) for name in NAMES], operation)


class StrangerTests(ClosedBoardCase):
    def test_wrong_passwords_get_one_refusal_also_after_a_lockout(self):
        self.done("create_space", **self.bia, space="7A")
        self.done("create_link", **self.bia, kind="join", space="7A", key=OTHER_KEY)
        for fields in (
            {},
            {"conferir": True},
            {"invite": "guess"},
            {"invite": OTHER_KEY, "conferir": True},
            {"device": "\u202eenohp"},
            {"device_key": "0" * 48},
            {"new_password": "another"},
            {"new_password": "another", "password": None},
        ):
            for number in range(FAILED_GUESSES_MAX + 1):
                self.assert_same_for_all_names("login", **{"password": f"guess {number}", **fields})
            self.cluster.run(LOCKOUT_SECONDS)

    def test_a_full_disk_does_not_tell_who_is_staff(self):
        server = self.cluster.leader
        server.input(server.core.update_disk_space, 60 * MIB, 0)
        self.cluster.run(3)
        self.assert_same_for_all_names("login", password="guess")
        self.assert_same_for_all_names("login")
        self.refused("disco_cheio", "login", user="bia", password="segredo")

    def test_simultaneous_guesses_get_one_refusal(self):
        self.cluster.derive = lambda *derivation: self.cluster.after(0.05, derive_at_once, *derivation)
        calls = [self.cluster.send("login", user="bia", password=f"guess {n}") for n in range(20)]
        self.cluster.until(lambda: all(call.reply for call in calls))
        self.assertEqual({call.data.get("motivo") for call in calls}, {"nome_ou_senha"})

    def test_guesses_of_the_invitation_code_count_under_any_name(self):
        self.change(self.ana, "convite", "turma")
        for number in range(FAILED_INVITATIONS_MAX):
            self.ask("login", user="bia", password="guess", invite=f"guess {number}")
        self.refused("muitas_tentativas", "login", user="eva", password="segredo", invite="turma")
        self.assert_same_for_all_names("login", password="guess", invite="turma")
        self.token("ana", invite="turma")

    def test_no_operation_tells_who_the_sender_is(self):
        target = {"channel": "geral", "seq": 1, "to": "ana", "which": "ana", "password": "guess"}
        for operation in OPERATIONS_BY_NAME:
            for token in None, "bib_" + "x" * 43:
                self.assert_same_for_all_names(operation, **FIELDS, **target, token=token)

    def test_a_reused_id_does_not_tell_whether_a_name_is_similar_to_another(self):
        for name in NAMES:
            self.ask("set", user="eva", setting="banido", which=name, value=True, id=name)
        self.assert_alike([self.ask("login", user="eva", id=name) for name in NAMES])

    def test_other_spellings_share_the_count_of_guesses(self):
        for name in ("bia", "Bia", "BIA", "Sofía Vega", "sofia vega"):
            self.ask("login", user=name, password=f"guess {name}", conferir=True)
        self.refused("senha_errada", "login", user="bia", password="segredo")
        self.cluster.run(LOCKOUT_SECONDS)
        self.token("bia")

    def test_the_right_password_leads_from_a_display_name_to_the_account(self):
        reply = self.ask("login", user="sofia vega", password="segredo", conferir=True)
        self.assertEqual((reply["erro"], reply["parecido"]), ("nome_parecido", "bia"))

    def test_a_known_device_is_told_of_its_lockout(self):
        for number in range(FAILED_GUESSES_MAX):
            self.refused("senha_errada", "login", **self.bia, password=f"guess {number}")
        self.refused("muitas_tentativas", "login", **self.bia, password="segredo")


class SsoStrangerTests(SsoTestCase):
    def test_linking_with_wrong_passwords_reveals_no_account(self):
        self.operate("set", setting="politica", value="convite")
        for number in range(FAILED_GUESSES_MAX + 1):
            known, unknown = (
                without_volatile_fields(self.sso("1", user=name, password=f"guess {number}"))
                for name in ("root", "nobody")
            )
            self.assertEqual(known, unknown)
            self.assertEqual(known["erro"], "senha_errada")


class RemovedUserTests(ClosedBoardCase):
    def reasons(self):
        token, key = self.rui["token"], self.rui["device_key"]
        replies = (
            self.ask("login", user="rui", password="segredo"),
            self.ask("login", user="rui", password="segredo", invite=THIRD_KEY),
            self.ask("login", user="rui costa", password="segredo", conferir=True),
            self.ask("login", user="rui", password="typo", device_key=key),
            self.ask("login", user="rui", device_key=key),
            self.ask("login", user="rui", password="typo", token=token),
            self.ask("login", user="rui", token=token),
            self.ask("publish", token=token, channel="geral", message="oi"),
            self.ask("history", token=token, channel="geral"),
        )
        return [reply.get("motivo") for reply in replies]

    def test_her_password_token_and_device_key_each_get_the_reason(self):
        self.done("create_link", **self.ana, kind="invite", key=THIRD_KEY)
        for policy in "convite", "contas", "aberto":
            self.change(self.ana, "politica", policy)
            self.assertEqual(self.reasons(), ["removido_do_mural"] * 9, policy)

    def test_her_token_tells_nothing_about_others(self):
        self.change(self.ana, "banido", True, which="bia")
        replies = [self.ask("login", user=name, token=self.rui["token"]) for name in ("bia", "nobody")]
        self.assertEqual(*map(without_volatile_fields, replies))

    def test_her_token_stays_invalid_after_she_is_restored(self):
        self.change(self.ana, "banido", None, which="rui")
        self.assertNotIn("removido_do_mural", self.reasons())
        self.refused("nao_autorizado", "history", token=self.rui["token"], channel="geral")

    def test_an_erasure_forgets_her(self):
        while self.administer("erase_user", which="rui").get("more"):
            pass
        self.assertNotIn("removido_do_mural", self.reasons())
