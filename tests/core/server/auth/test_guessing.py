"""Tests that every secret that a person can choose is throttled, and that guesses lock nobody else out."""

from random import Random

from bulletin.core.server.auth.invitation_codes import new_invitation_code
from bulletin.core.server.auth.key_derivation import PENDING_DERIVATIONS_MAX
from bulletin.core.server.auth.login import FAILED_INVITATIONS_MAX
from bulletin.core.server.auth.passwords import derive_at_once
from bulletin.core.server.auth.throttle import FAILED_GUESSES_MAX, LOCKOUT_SECONDS
from tests.core.server.case import AccountsTestCase
from tests.support.board_size import on_three_servers


class GuessingTests(AccountsTestCase):
    def setUp(self):
        super().setUp()
        self.login = self.done("login", user="ana", password="segredo")
        self.derived = 0

    def lock_ana(self, **fields):
        for number in range(FAILED_GUESSES_MAX):
            self.ask("login", user="ana", password=f"guess {number}", **fields)
        self.refused("muitas_tentativas", "login", user="ana", password="segredo", **fields)

    def derive_in(self, seconds):
        def derive(password, salt, done):
            self.derived += 1
            self.cluster.after(seconds, derive_at_once, password, salt, done)

        self.cluster.derive = derive

    def require_invitation(self, code):
        self.administer("set", ajuste="convite", value=code)
        self.administer("set", ajuste="politica", value="convite")

    def test_guesses_in_the_new_password_count_even_under_one_id(self):
        for number in range(FAILED_GUESSES_MAX):
            self.ask("login", user="ana", password="x", new_password=f"guess {number}", id="same")
        self.refused(
            "muitas_tentativas", "login", user="ana", password="x", new_password="segredo", id="same"
        )

    def test_retries_of_one_wrong_login_count_once(self):
        for _ in range(2 * FAILED_GUESSES_MAX):
            self.refused("senha_errada", "login", user="ana", password="typo", id="same")
        self.token("ana")

    @on_three_servers
    def test_concurrent_guesses_get_no_more_answers_than_consecutive_ones(self):
        self.derive_in(0.05)
        calls = [self.cluster.send("login", user="ana", password=f"guess {n}") for n in range(30)]
        self.cluster.run(6)
        errors = [call.data["erro"] for call in calls]
        self.assertLessEqual(errors.count("senha_errada"), FAILED_GUESSES_MAX)
        self.assertIn("muitas_tentativas", errors)

    def test_known_device_is_not_locked_out_by_others(self):
        self.lock_ana()
        self.token("ana", device_key=self.login["chave_aparelho"])
        self.token("ana", token=self.login["token"])
        for key in ("0" * 48, self.done("login", user="bia", password="segredo")["chave_aparelho"]):
            self.refused("muitas_tentativas", "login", user="ana", password="segredo", device_key=key)

    def test_known_device_is_throttled_too_and_is_forgotten_with_its_password(self):
        self.lock_ana(device_key=self.login["chave_aparelho"])
        self.token("ana", new_password="another one")
        self.cluster.run(LOCKOUT_SECONDS)
        for number in range(FAILED_GUESSES_MAX):
            self.ask("login", user="ana", password=f"guess {number}")
        key = self.login["chave_aparelho"]
        self.refused("muitas_tentativas", "login", user="ana", password="another one", device_key=key)

    def test_stranger_without_an_invitation_costs_no_key_derivation(self):
        self.require_invitation("turma")
        self.derive_in(0.1)
        for code, fields in ("senha_errada", {}), ("convite_errado", {"invite": "wrong"}):
            self.refused(code, "login", user="eva", password="segredo", **fields)
        self.assertEqual(self.derived, 0)

    @on_three_servers
    def test_flood_of_new_accounts_does_not_delay_a_member(self):
        self.derive_in(0.2)
        for number in range(2 * PENDING_DERIVATIONS_MAX):
            self.cluster.send("login", user=f"eva {number}", password="segredo")
        self.cluster.run(0.3)
        began = self.cluster.time
        self.token("ana", device="phone")
        self.token("ana", new_password="another one")
        self.assertLess(self.cluster.time - began, 1.5)

    def test_chosen_invitation_code_is_throttled_but_links_and_generated_codes_are_not(self):
        self.require_invitation("turma")
        link, generated = "k" * 22, new_invitation_code(Random(1).randbytes)
        self.administer("create_link", kind="invite", key=link)
        for number in range(FAILED_INVITATIONS_MAX):
            self.ask("login", user="eva", password="segredo", invite=f"guess {number}")
        self.refused("muitas_tentativas", "login", user="eva", password="segredo", invite="turma")
        self.token("davi", invite=link)
        self.require_invitation(generated)
        self.token("rui", invite=generated)

    def test_short_secret_of_a_post_is_throttled_but_a_long_one_cannot_be_locked(self):
        for secret, outcome in (("1234", "muitas_tentativas"), ("f" * 32, None)):
            seq = self.done("publish", user="caio", channel="geral", message="a", segredo=secret)["seq"]
            edit = {"user": "caio", "channel": "geral", "seq": seq, "message": "b"}
            for number in range(FAILED_GUESSES_MAX):
                self.refused("sem_permissao", "edit", **edit, segredo=str(number))
            self.assertEqual(self.ask("edit", **edit, segredo=secret).get("erro"), outcome)

    @on_three_servers
    def test_cached_key_does_not_tell_the_right_guess_from_those_refused_as_overloaded(self):
        self.cluster.derive = lambda *arguments: self.cluster.after(0.1, derive_at_once, *arguments)
        self.token("caio")
        guesses = [*(f"guess {number}" for number in range(60)), "segredo"]
        calls = [self.cluster.send("login", user="caio", password=guess) for guess in guesses]
        self.cluster.run(6)
        self.assertNotIn("token", calls[-1].data)
