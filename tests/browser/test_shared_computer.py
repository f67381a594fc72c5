"""A shared computer's login, checked in the files of a real Chromium profile; and taking an account back."""

from secrets import token_hex

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.support.file_search import files_by_text

PASSWORD = "segredo longo"

BLOCK_POSTS = """
    const send = fetch;
    fetch = (path, request) => /api.(message|send|upload)/.test(path) ? new Promise(() => {}) : send(path, request);
"""


class SharedComputerTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.token = self.page.write("login", user="ana", password=PASSWORD)["token"]

    def use_and_close_browser(self, ana):
        """Read and write private messages. Return the files in which each kind of text has remained."""
        texts = {name: token_hex(8) for name in ("received", "sent", "unsent", "attachment", "draft")}
        self.page.write("message", src="bia", dst="ana", message=texts["received"])
        ana.log_in_with_password(PASSWORD)
        ana.write_to("bia")
        ana.driver.refresh()
        ana.wait_until(lambda: texts["received"] in ana.post_texts(), "the message, after a reload")
        ana.send_posts(texts["sent"])
        ana.wait_until(lambda: texts["sent"] in ana.post_texts(), "her own message")
        ana.run(BLOCK_POSTS)
        attachment = self.board.folder / "notes.txt"
        attachment.write_text(texts["attachment"])
        ana.find_all("#files")[0].send_keys(str(attachment))
        ana.find("#attached li")
        ana.send_posts(texts["unsent"])
        ana.wait_until_gone("#attached li")
        ana.find("#text").send_keys(texts["draft"])
        ana.run("history.pushState(null, '')")  # Chromium saves the form with the entry that it leaves.
        ana.open_tab()  # A hidden page saves its offline copy.
        ana.driver.quit()
        return files_by_text(ana.profile, texts)

    def test_shared_login_stores_no_text_and_ends_with_the_browser_or_when_idle(self):
        ana = self.person("ana", full_browser=True)
        ana.open()
        ana.find("#login .shared input").click()
        self.check_screen(ana, "shared-login")
        self.assertEqual(self.use_and_close_browser(ana), {})

        ana.start()
        ana.install_fake_clock()
        ana.open()
        ana.expect(lambda: ana.find("#login .shared input").is_selected()).to_be_true()
        ana.expect_value("#login-name").to_equal("")
        status = "return fetch('api/grants?user=ana').then((response) => response.status)"
        self.assertEqual(ana.run(status), 401)

        ana.log_in_with_password(PASSWORD)
        ana.wait_for_channels()
        ana.tick(minutes=29)
        ana.wait_until(self.was_extended, "the extension of the token")
        self.check_screen(ana, "idle")
        ana.find("#idle footer button").click()
        ana.tick(minutes=20)
        self.assertTrue(ana.first_visible("#chat"))
        ana.tick(minutes=11)
        ana.find("#login .shared input").click()
        ana.wait_until(lambda: ana.run(status) == 401, "the token's revocation")

        # The same search finds an ordinary login's texts.
        self.assertLessEqual({"received", "unsent", "draft"}, set(self.use_and_close_browser(ana)))

    def was_extended(self):
        tokens = self.page.write("settings", user="ana", token=self.token)["settings"]["token"].values()
        newest = max(tokens, key=lambda token: token["issued"])
        return 2400 < newest["expires"] - newest["issued"] < 3600

    def test_new_password_and_logout_everywhere_preselect_revoking(self):
        self.page.write("channel", token=self.token, channel="geral")
        self.page.write("add_bot", token=self.token, name="robo", key="bib_" + "r" * 32)
        self.page.write("create_webhook", token=self.token, channel="geral", name="ci", key="bib_" + "c" * 32)
        ana = self.person("ana")
        ana.log_in_with_password(PASSWORD)
        ana.menu_entry("#password").click()
        ana.press(PASSWORD, Keys.TAB, "outra senha", Keys.TAB, "outra senha", Keys.ENTER)
        ana.find("#question .choice label:last-child").click()
        ana.set_viewport(375, 667)
        self.check_screen(ana, "take-back")
        ana.confirm()
        ana.wait_until_gone("#question")
        self.assertEqual(self.grants_at_new_login(), ["ci"])

        ana.find("#menu").click()
        ana.menu_entry("#devices-open").click()
        self.check_screen(ana, "devices")
        ana.find("#log-out-everywhere").click()
        ana.find("#question .choice")
        self.check_screen(ana, "log-out-everywhere")
        ana.confirm()
        ana.find("#login .shared input").click()
        self.check_screen(ana, "shared-login")
        self.assertEqual(self.grants_at_new_login(), [])

    def grants_at_new_login(self):
        token = self.page.write("login", user="ana", password="outra senha")["token"]
        return [grant["name"] for grant in self.page.write("grants", token=token)["grants"]]
