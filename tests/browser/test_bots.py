"""A member adds and revokes a bot in the page."""

from urllib.error import HTTPError

from bulletin.cli.bots import SNIPPET_FILE
from tests.browser.base import BrowserCase


class BotTests(BrowserCase):
    def test_token_is_shown_once_and_works_until_it_is_revoked(self):
        self.page.write("channel", channel="geral")
        self.page.write("login", user="ana", password="segredo")
        ana = self.person("ana")
        ana.open()
        ana.find("#login-name").send_keys("ana\n")
        ana.find("input[type=password]").send_keys("segredo\n")
        ana.menu_entry("#open-bots").click()
        ana.find("#bot-name").send_keys("robo\n")
        token = ana.find("#bots .secret input").get_property("value")
        program = SNIPPET_FILE.read_text().format(arguments=f'"{self.page.address}", token="{token}"')
        ana.expect(lambda: ana.find("#bots pre").get_property("textContent")).to_equal(program.strip())
        ana.find("#bots .rows button")
        ana.find("#bots .secret .add button").click()
        ana.find("#bots header button").click()

        self.page.write("publish", token=token, channel="geral", message="oi")
        ana.find(".post .bot")
        ana.find(".post .who").click()
        ana.wait_until(lambda: "ana" in [each.text for each in ana.find_all("#person-card dd")], "the owner")
        ana.find("#person-card header button").click()

        ana.menu_entry("#open-bots").click()
        ana.find("#bots .rows button").click()
        self.assertNotIn(token, ana.driver.page_source)
        ana.run("document.querySelector('#question form').requestSubmit()")
        ana.wait_until_gone("#question[open]")
        self.assertEqual(self.assertRaises(HTTPError, self.page.write, "updates", token=token).code, 401)
