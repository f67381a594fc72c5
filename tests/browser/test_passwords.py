"""Tests of choosing a password in the page and logging in with it."""

import unicodedata

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.gestures import fill
from tests.equipment.torture.forked import run

OVERLOADED = """
    const ask = fetch;
    let refusals = 2;
    fetch = async (path, request) => {
        if (!request?.body?.includes('password') || !refusals) return ask(path, request);
        refusals -= 1;
        return new Response('{"erro": "sobrecarregado", "tente_em": 0.5}', { status: 503 });
    };
"""
"""Makes the first two requests with a password fail as if the board were overloaded."""

HOLD_LOGIN = """
    const send = fetch;
    const released = new Promise((resolve) => (window.releaseLogin = resolve));
    fetch = async (path, request) => {
        if (/api.(login|settings)/.test(path)) await released;
        return send(path, request);
    };
"""
"""Delays logins, and the check whether a name has a password, until the test calls ``releaseLogin()``."""

FAIL_LOGIN = """
    const send = fetch;
    window.isDown = true;
    fetch = async (path, request) => {
        if (!isDown || !/api.login/.test(path)) return send(path, request);
        window.lastFailedName = JSON.parse(request.body).user;
        throw new TypeError('Failed to fetch');
    };
"""
"""Makes logins fail as without a network, until the test clears ``isDown``."""


class PasswordTests(BrowserCase):
    def submit_passwords(self, person, *passwords):
        """Type the passwords into the dialog's fields, and submit it."""
        for field, password in zip(person.find_all("#question input[type=password]"), passwords, strict=True):
            field.clear()
            field.send_keys(password)
        person.find("#question footer button:last-child").click()

    def test_login_checks_password_length_normalizes_unicode_and_retries_on_overload(self):
        """A new password needs eight characters, but an existing one may be shorter. NFC and NFD both work."""
        composed, decomposed = (unicodedata.normalize(form, "corações") for form in ("NFC", "NFD"))
        ana = self.person("ana")
        ana.inject(OVERLOADED)
        ana.log_in()
        ana.menu_entry("#password").click()
        self.submit_passwords(ana, unicodedata.normalize("NFD", "coração"), decomposed)
        ana.wait_until(lambda: ana.find("#question .error").text, "told that it is too short")
        self.submit_passwords(ana, composed, decomposed)
        ana.wait_until_gone("#question")

        phone = self.person("phone", language="en")
        phone.inject(OVERLOADED)
        phone.open()
        phone.find("#login-name").send_keys("ana", Keys.ENTER)
        phone.find("#login-password").send_keys(decomposed, Keys.ENTER)
        phone.find("#nothing")

        run("bulletin-admin", "--data", self.board.folder, "policy", "accounts").check_returncode()
        phone.menu_entry("#leave").click()
        phone.find("#login-name").send_keys("bia", Keys.ENTER)
        phone.find("#login-password")
        prompt = phone.find("#login-problem").text
        phone.find("#login-password").send_keys("segredo", Keys.ENTER)
        phone.wait_until(lambda: phone.find("#login-problem").text != prompt, "told that it is too short")
        phone.find("#login-password").send_keys("segredos", Keys.ENTER)
        phone.find("#nothing")

        self.page.write("login", user="inês", password="curta")
        phone.menu_entry("#leave").click()
        phone.find("#login-name").send_keys(unicodedata.normalize("NFD", "inês"), Keys.ENTER)
        phone.find("#login-password").send_keys("curta", Keys.ENTER)
        phone.menu_entry("#password").click()
        self.submit_passwords(phone, "curta", "curtas", "curtas")
        phone.wait_until(lambda: phone.find("#question .error").text, "told that it is too short")
        self.submit_passwords(phone, "curta", "compridas", "compridas")
        phone.wait_until_gone("#question")

    def test_name_that_is_typed_while_another_is_being_checked_logs_in(self):
        self.page.write("login", user="ana", password="segredos")
        bia = self.person("bia")
        bia.inject(HOLD_LOGIN)
        bia.open()
        for early, late in (("bia" + Keys.ENTER, ""), ("bi", "a" + Keys.ENTER)):
            bia.find("#login-name").send_keys("ana", Keys.ENTER, Keys.ENTER)
            fill(bia, "#login-name", early)
            bia.run("releaseLogin()")
            if late:
                bia.wait_until_idle()
                bia.expect(lambda: bia.first_visible("#me")).to_be_absent()
                bia.press(late)
                bia.find("#login-yes").click()  # the name exists by now
            bia.expect_text("#me").to_contain("bia")
            bia.menu_entry("#leave").click()

    def test_password_that_is_typed_while_the_name_is_being_checked_is_kept(self):
        self.page.write("login", user="ana", password="segredos")
        run("bulletin-admin", "--data", self.board.folder, "policy", "accounts").check_returncode()
        ana = self.person("ana")
        ana.inject(HOLD_LOGIN)
        ana.open()
        for early, late in (("segredos" + Keys.ENTER, ""), ("segr", "edos" + Keys.ENTER)):
            ana.find("#login-name").send_keys("ana", Keys.ENTER)
            ana.find("#login-password").send_keys(early)
            if not late:
                ana.find("#login .shared input").click()
            ana.run("releaseLogin()")
            if late:
                ana.wait_until(lambda: ana.find("#login-button").is_enabled(), "the refusal")
                ana.driver.switch_to.active_element.send_keys(late)
            ana.menu_entry("#leave").click()

    def test_half_typed_password_is_not_submitted_by_an_earlier_enter(self):
        run("bulletin-admin", "--data", self.board.folder, "policy", "accounts").check_returncode()
        caio = self.person("caio")
        caio.inject(HOLD_LOGIN)
        caio.open()
        password = caio.find("#login-password")
        caio.find("#login-name").send_keys("caio", Keys.ENTER, Keys.ENTER)
        password.send_keys("cavalo-bate")
        caio.run("releaseLogin()")
        caio.wait_until_idle()
        caio.expect(lambda: caio.first_visible("#me")).to_be_absent()
        caio.press("ria" + Keys.ENTER)
        caio.expect_text("#me").to_contain("caio")
        self.assertTrue(self.page.write("login", user="caio", password="cavalo-bateria")["existente"])

    def test_late_objection_to_a_short_password_does_not_interrupt_typing(self):
        run("bulletin-admin", "--data", self.board.folder, "policy", "accounts").check_returncode()
        caio = self.person("caio")
        caio.inject(HOLD_LOGIN)
        caio.open()
        caio.find("#login-name").send_keys("caio")
        caio.find("#login-password").send_keys("cavalo", Keys.ENTER, "-")
        caio.run("releaseLogin()")
        caio.wait_until_idle()
        caio.press("bateria-azul" + Keys.ENTER)
        caio.expect_text("#me").to_contain("caio")
        self.assertTrue(self.page.write("login", user="caio", password="cavalo-bateria-azul")["existente"])

    def test_question_about_an_earlier_name_does_not_interrupt_typing(self):
        self.page.write("login", user="ana")
        for earlier_name, name in (("ana", "bia"), ("Ana", "rita")):
            person = self.person(name)
            person.inject(HOLD_LOGIN)
            person.open()
            person.find("#login-name").send_keys(earlier_name, Keys.ENTER)
            fill(person, "#login-name", name[:-1])
            person.run("releaseLogin()")
            person.wait_until_idle()
            person.press(name[-1] + Keys.ENTER)
            person.expect_text("#me").to_contain(name)

    def test_name_that_is_corrected_during_an_outage_replaces_the_mistyped_one(self):
        rita = self.person("rita")
        rita.inject(FAIL_LOGIN)
        rita.open()
        rita.find("#login-name").send_keys("rta", Keys.ENTER)
        rita.wait_until(lambda: rita.find("#login-problem").text, "the notice about retries")
        fill(rita, "#login-name", "rita", Keys.ENTER)
        rita.expect(lambda: rita.run("return lastFailedName")).to_equal("rita")
        rita.run("isDown = false")
        rita.expect_text("#me").to_contain("rita")
        self.assertFalse(self.page.write("login", user="rta").get("existente"))

    def test_notice_about_retries_goes_when_a_stale_refusal_ends_them(self):
        self.page.write("login", user="ana", password="segredos")
        rita = self.person("rita")
        rita.inject(FAIL_LOGIN)
        rita.open()
        rita.find("#login-name").send_keys("ana", Keys.ENTER)
        rita.wait_until(lambda: rita.find("#login-problem").text, "the notice about retries")
        fill(rita, "#login-name", "rita")
        rita.run("isDown = false")
        rita.wait_until(lambda: rita.find("#login-button").is_enabled(), "the refusal")
        self.assertEqual(rita.find_all("#login-problem")[0].text, "")
