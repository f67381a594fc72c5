"""Adding and removing an address, and resetting a password through it."""

from bulletin.core.board.settings import AUDIT_LOG, EMAIL, MAILED_LINK
from bulletin.core.errors import Reason
from bulletin.core.server.mail import addresses, outbox
from bulletin.core.server.mail.gateway import Status
from tests.core.server.mail.case import MailCase
from tests.support.mail_gateway import REJECTED

ANA = "ana@school.invalid"
HOUR = 1 / 24


class AddressTests(MailCase):
    def test_address_needs_the_password_and_the_code_from_the_same_login(self):
        for password, code in ("", "campo_invalido"), ("wrong", "senha_errada"):
            self.assertEqual(self.ask_for_code(self.ana, ANA, password=password)["erro"], code)
        for _retry in range(2):
            self.ask_for_code(self.ana, " <ana@School.INVALID>\r\n", language="pt-BR", id="once")
        [mail] = self.mail.take()
        code, other = mail.content.code, self.token("ana", device="laptop")
        self.assertEqual((mail.address, mail.language, self.email(self.ana)["email"]), (ANA, "pt", ""))
        self.assert_reason(self.ask("confirm_email", token=other, code=code), Reason.EXPIRED_CODE)
        for guess in range(10):
            self.ask("confirm_email", token=self.ana, code=str(guess))
        self.refused("muitas_tentativas", "confirm_email", token=self.ana, codigo=code)
        self.cluster.run(60)
        self.done("confirm_email", token=self.ana, code=f" {code[:4]} {code[4:]}")
        self.assertEqual(
            [self.email(other)[key] for key in ("email", "summaries", "resets")], [ANA, True, False]
        )

    def test_codes_go_to_one_recipient_and_are_limited_by_account_and_mailbox(self):
        for text in (
            f"{ANA}\r\nBcc: b@x.invalid", f"{ANA},b@x.invalid", f"b@x.invalid <{ANA}>", f"b%x.invalid{ANA}",
            f"=?utf-8?q?b=0A?={ANA}", f"a\u2028{ANA}", "ana", "root@localhost", "a" * 250 + ANA,
        ):  # fmt: skip
            self.assert_reason(self.ask_for_code(self.ana, text), Reason.INVALID_EMAIL)
        for token, expected in (self.ana, 5), (self.root, 5), (self.token("bia"), 0):
            replies = [self.ask_for_code(token, f"Ana+{number}@school.invalid") for number in range(6)]
            self.assert_reason(replies[-1], Reason.TOO_MANY_CODES)
            self.assertEqual(len(self.mail.take()), expected)

    def test_only_the_days_unconfirmed_codes_count_towards_the_boards_limit(self):
        self.patch(addresses, "UNCONFIRMED_SENDING_MINUTES", 2 / self.mail.mails_per_minute)
        bia = self.token("bia")
        self.add_address(self.ana, ANA, resets=True)
        for token in self.ana, self.root:
            self.assertNotIn("erro", self.ask_for_code(token, "stranger@x.invalid"))
        self.assert_reason(self.ask_for_code(bia, "bia@school.invalid"), Reason.TOO_MANY_CODES)
        self.done("request_reset", which="ana")
        self.assertEqual(self.mail.take()[-1].address, ANA)
        self.patch(addresses, "DAY_SECONDS", 2)
        self.cluster.run(3)
        self.add_address(bia, "bia@school.invalid")

    def test_only_its_user_and_the_export_show_an_address_and_erasure_removes_it(self):
        self.add_address(self.ana, ANA, resets=True)
        self.done("request_reset", which="ana")
        self.assertEqual(self.done("grants", token=self.ana)["email"], ANA)
        for operation in "email", "settings", "people", "grants":
            for fields in {"token": self.root}, {"token": self.root, "user": "ana"}, {"user": "ana"}:
                self.assertNotIn(ANA, str(self.ask(operation, **fields)))
        export = str(self.operate("user_data", which="ana"))
        self.assertIn(ANA, export)
        self.assertNotIn(self.settings.mail.email_of("ana").key, export)
        while self.operate("erase_user", which="ana").get("more"):
            pass
        self.assertEqual([self.settings.by_subject(each) for each in (EMAIL, MAILED_LINK)], [{}, {}])

    def test_code_that_waits_for_the_mail_server_is_dropped_by_an_erasure(self):
        self.mail.status = Status.UNREACHABLE
        self.ask_for_code(self.ana, ANA)
        self.ask_for_code(self.root, "root@school.invalid")
        self.operate("erase_user", which="ana")
        self.mail.status = Status.ACCEPTED
        self.assertEqual([mail.address for mail in self.mail.take(5)], ["root@school.invalid"])

    def test_provider_supplies_only_trusted_addresses_and_undoes_no_choice(self):
        for number, (trusted, is_verified, expected) in enumerate((
            ("", True, ""), ("verified", False, ""), ("hool.invalid", True, ""),
            ("verified", True, ANA), ("x.invalid, @School.invalid", False, ANA),
        )):  # fmt: skip
            self.operate("mail_set", on=True, sso_addresses=trusted)
            token = self.join(str(number), f"user{number}", {"email": ANA, "email_verified": is_verified})
            self.assertEqual(self.email(token)["email"], expected, trusted)
        self.assert_reason(self.ask("email_options", token=token, resets=True), Reason.NO_RESET_BY_MAIL)
        for choice, expected in ({"summaries": False}, "new@school.invalid"), ({"remove": True}, ""):
            self.done("email_options", token=token, **choice)
            shown = self.email(self.sso("4", {"email": "new@school.invalid"})["token"])
            self.assertEqual((shown["email"], shown["summaries"]), (expected, False))

    def test_the_primary_subtag_of_any_language_is_stored(self):
        self.operate("mail_set", on=True, sso_addresses="verified")
        self.add_address(self.ana, ANA, language="es-MX")
        self.assertEqual(self.email(self.ana)["idioma"], "es")
        for language, stored in ("pt-PT", "pt"), ("ES", "es"):
            self.done("email_options", token=self.ana, language=language)
            self.assertEqual(self.email(self.ana)["idioma"], stored)
        claims = {"email": "user@school.invalid", "email_verified": True}
        self.assertEqual(self.email(self.join("1", "user", claims, language="es"))["idioma"], "es")

    def test_a_language_that_is_no_tag_means_english(self):
        self.add_address(self.ana, ANA)
        for language, stored in ("pt_BR", "pt"), ("ptBR", "en"), ("es", "es"), ("Estonian", "en"):
            self.done("email_options", token=self.ana, language=language)
            self.assertEqual(self.email(self.ana)["idioma"], stored, language)

    def test_unlinking_an_identity_stops_the_summaries_to_its_address(self):
        self.operate("mail_set", on=True, sso_addresses="verified")
        claims = {"email": "intruder@school.invalid", "email_verified": True}
        for user, unlink in (
            ("bia", lambda: self.done("end_logins", token=self.token("bia"), unlink_password="segredo")),
            ("caio", lambda: self.done("reset_password", **self.reset_link("caio"), password="segredo")),
        ):
            self.token(user)
            self.sso(user, claims, user=user, password="segredo")
            self.done("message", user="root", token=self.root, dst=user, message="private")
            unlink()
        self.join("dora", "dora", claims | {"email": "dora@school.invalid"})
        self.done("message", user="root", token=self.root, dst="dora", message="private")
        self.operate("mail_send")
        self.assertEqual([mail.address for mail in self.mail.take()], ["dora@school.invalid"])


class ResetTests(MailCase):
    def setUp(self):
        super().setUp()
        self.add_address(self.ana, ANA, resets=True)

    def keys(self, name="ana"):
        self.done("request_reset", which=name)
        return [mail.content.key for mail in self.mail.take()]

    def is_valid(self, key):
        return "erro" not in self.ask("check_link", key=key)

    def test_link_sets_a_password_once_and_keeps_the_address(self):
        [key] = self.keys("Ana")
        self.assertTrue(self.is_valid(key))
        self.assertEqual(self.holder(self.ana), "ana")
        self.assertEqual(self.sso("1", user="ana", key=key)["erro"], "link_invalido")
        self.refused("link_invalido", "reset_password", user="root", key=key, password="nova senha")
        for _retry in range(2):
            token = self.done("reset_password", user="ana", key=key, password="nova senha", id="once")[
                "token"
            ]
        self.refused("link_invalido", "reset_password", user="ana", key=key, password="outra senha")
        self.assertEqual((self.holder(self.ana), self.email(token)["email"]), (None, ANA))
        self.assertEqual(max(self.settings.get_all(AUDIT_LOG).items())[1].by, "ana")

    def test_form_takes_the_address_and_whatever_the_login_form_recognizes(self):
        self.done("set", token=self.ana, setting="apelido", value="Ana Conceição")
        names = " ANA ", "Ana Conceição", "ana  CONCEIÇÃO", "@ana", " @Ana Conceição"
        for typed in *names, ANA, f"Conceição, Ana <{ANA}>", " <Ana@School.INVALID> ":
            self.assertEqual(len(self.keys(typed)), 1, typed)
            self.assertEqual(self.keys(ANA), [], "all spellings share one limit")
            self.skip_days(1)
        self.assertEqual(self.keys("a.na@school.invalid") + self.keys("x" * 200 + ANA) + self.keys("@"), [])

    def test_shared_address_gets_a_link_for_each_account_that_still_allows_it(self):
        for user in "bia", "caio", "dora":
            self.add_address(token := self.token(user), ANA, resets=user != "caio")
        self.add_address(token, "dora@school.invalid", resets=True)
        self.done("request_reset", which=ANA)
        self.assertEqual([mail.content.user for mail in self.mail.take()], ["ana", "bia"])

    def reset_by_administrator(self, user="ana"):
        self.operate("login", user=user, new_password="segredo")
        return self.token(user)

    def is_paused(self, token):
        return bool(self.done("settings", token=token)["ajustes"]["resumos_pausados"])

    def summarized(self, user="ana"):
        self.done("message", user="root", token=self.root, dst=user, message="private")
        self.operate("mail_send")
        return [mail.address for mail in self.mail.take()]

    def test_administrators_reset_stops_all_mail_until_the_user_resumes_the_summaries(self):
        for reset in (
            lambda: self.done("reset_password", **self.reset_link("ana"), password="nova senha")["token"],
            self.reset_by_administrator,
        ):
            token = reset()
            self.assertEqual((self.email(token)["email"], self.is_paused(token)), (ANA, True))
            self.assertEqual((self.summarized(), self.keys()), ([], []))
            self.done("email_options", token=token, summaries=True)
            self.assertEqual((self.summarized(), self.keys(), self.is_paused(token)), ([ANA], [], False))

    def test_any_decision_ends_the_pause_and_an_unsubscribed_user_is_not_asked(self):
        for choice in {"summaries": False}, {"remove": True}:
            self.add_address(token := self.reset_by_administrator(), ANA)
            self.assertFalse(self.is_paused(token))
            self.done("email_options", token=self.reset_by_administrator(), **choice)
            self.assertFalse(self.is_paused(self.reset_by_administrator()))

    def test_providers_address_is_paused_too_until_the_next_identity_supplies_one(self):
        self.operate("mail_set", on=True, sso_addresses="school.invalid")
        self.join("1", "bia", {"email": "intruder@school.invalid"})
        token = self.reset_by_administrator("bia")
        self.assertEqual((self.summarized("bia"), self.is_paused(token)), ([], True))
        token = self.sso("2", {"email": "bia@school.invalid"}, user="bia", password="segredo")["token"]
        self.assertEqual((self.summarized("bia"), self.is_paused(token)), (["bia@school.invalid"], False))

    def test_answer_is_the_same_for_everybody_and_only_consent_sends_a_mail(self):
        bia = self.token("bia")
        self.add_address(bia, "bia@school.invalid")
        self.refused("senha_errada", "email_options", token=bia, resets=True, password="wrong")
        self.assert_reason(self.ask_for_code(self.root, ANA, resets=True), Reason.NO_RESET_BY_MAIL)
        self.operate("set", setting="politica", value="convite")
        replies = [
            self.ask("request_reset", which=name)
            for name in ("ana", "bia", "root", "nobody", ANA, "bia@school.invalid")
        ]
        self.assertEqual(len({str(reply | {"clock": 0, "timestamp": 0}) for reply in replies}), 1, replies)
        self.assertEqual([mail.address for mail in self.mail.take()], [ANA])

    def test_link_stops_working_when_the_account_changes(self):
        for number, change in enumerate((
            lambda user, _: self.operate("set", setting="administrador", which=user, value=True),
            lambda user, _: self.operate("set", setting="banido", which=user, value=True),
            lambda user, _: self.sso("1", user=user, password="segredo"),
            lambda user, _: self.token(user, new_password="nova senha"),
            lambda _, token: self.add_address(token, "new@school.invalid", resets=True),
            lambda _, token: self.done("email_options", token=token, resets=False),
            lambda _, token: self.done("end_logins", token=token, revoke=True),
            lambda *_: self.skip_days(HOUR),
            lambda *_: self.configure(required=True),
        )):  # fmt: skip
            token = self.token(user := f"user{number}")
            self.add_address(token, f"{user}@school.invalid", resets=True)
            [key] = self.keys(user)
            change(user, token)
            self.refused("link_invalido", "reset_password", user=user, key=key, password="roubada")

    def test_strangers_neither_flood_a_mailbox_nor_leave_it_without_a_valid_link(self):
        administrators, keys = self.reset_link("ana")["key"], []
        for _ in range(5):
            keys += self.keys() + self.keys()
            self.skip_days(4 * HOUR)
        self.assertEqual([*map(self.is_valid, (*keys, administrators))], [False, False, True, True])
        self.skip_days(4 * HOUR)
        self.assertEqual((self.is_valid(keys[-1]), len(self.keys())), (False, 1))

    def test_revoked_links_stay_invalid_and_count_towards_the_daily_limit(self):
        keys = []
        for _ in range(4):
            keys += self.keys()
            for resets in False, True:
                self.done("email_options", token=self.ana, resets=resets, password="segredo")
            self.skip_days(HOUR / 30)
        self.assertEqual([*map(self.is_valid, keys)], [False] * 3)

    def test_rejected_link_is_sent_again_only_on_request_even_if_it_is_the_days_last(self):
        self.patch(outbox, "REFUSAL_RETRY_SECONDS", 0.5)
        self.mail.status = REJECTED
        for _ in range(3):
            self.assertEqual(self.keys(), [])
            self.skip_days(2 * HOUR)
        self.mail.status = Status.ACCEPTED
        self.assertEqual(self.mail.take(), [])
        self.assertEqual([*map(self.is_valid, self.keys() + self.keys())], [True])

    def test_clicks_during_an_outage_give_one_mail_after_it(self):
        self.mail.status = Status.UNREACHABLE
        for _ in range(4):
            self.assertEqual(self.keys(), [])
            self.skip_days(HOUR / 30)
        self.mail.status = Status.ACCEPTED
        self.assertEqual([self.is_valid(mail.content.key) for mail in self.mail.take(30)], [True])
        self.assertEqual(len(self.keys()), 1)
