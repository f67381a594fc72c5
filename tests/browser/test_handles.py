"""Handles, and the question before ``@all``. ``unit/mentions.test.js`` has the rules that need no browser."""

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.equipment.torture.forked import run

PASSWORD = "segredos"


class HandleTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.accounts = {
            user: {"user": user, "token": self.page.write("login", user=user, password=PASSWORD)["token"]}
            for user in ("ana", "bia")
        }
        self.write("bia", "channel", channel="alerts")
        for number in range(21):
            self.page.write("login", user=f"colleague{number}")
        appointed = run("bulletin-admin", "--data", self.board.folder, "users", "ana", "admin")
        self.assertEqual(appointed.returncode, 0, appointed.stderr)
        self.write("ana", "set", setting="finalidade", value="equipe")

    def write(self, user, operation, **fields):
        return self.page.write(operation, **self.accounts[user], **fields)

    def test_handle_is_created_used_and_changed_and_a_crowd_needs_a_question(self):
        ana = self.person("ana", language="en")
        ana.log_in_with_password(PASSWORD, "/#alerts")
        ana.console_errors()  # The login has first tried the name without a password.
        ana.menu_entry("#open-board").click()
        ana.find("#handle-name").send_keys("@OnCall", Keys.ENTER)
        ana.find("#handle-picker").send_keys("bia,colleague0,")
        ana.expect_text("#handle .chips ul").to_contain("colleague0")
        ana.find("#handle footer button").click()
        ana.wait_until_gone("#handle[open]")
        ana.expect_text("#handles bdi").to_equal("@oncall")
        self.check_screen(ana, "handles")
        ana.press(Keys.ESCAPE)

        ana.find("#text").send_keys("@onc")
        ana.expect_text("#names [role=option] bdi").to_equal("oncall")
        ana.find("#text").send_keys(Keys.ENTER, "the disk is full", Keys.ENTER)
        ana.wait_for_posts(["@oncall the disk is full"])
        ana.set_viewport(390, 780)
        ana.find("#list b .handle").click()
        ana.expect_text("#handle .chips ul").to_contain("bia")
        ana.press(Keys.ESCAPE)  # Nothing was changed, so nothing asks about discarding it.
        ana.wait_until_gone("#handle[open]")
        ana.find("#list b .handle").click()
        ana.find("#handle .chips li button").click()
        ana.find("#handle-picker").send_keys("ana,")
        ana.expect_text("#handle .chips ul").to_contain("ana")
        self.check_screen(ana, "handle")
        ana.find("#handle footer button").click()
        ana.wait_until_gone("#handle[open]")
        self.write("bia", "publish", channel="alerts", message="@oncall again")
        ana.expect_text("#list mark .handle").to_equal("@oncall")

        ana.find("#text").send_keys("@here lunch")
        ana.find("#send").click()
        ana.expect_text("#question h2").to_equal("Notify 22 people?")
        self.check_screen(ana, "crowd-question")
        ana.press(Keys.ENTER)  # Cancel has the focus.
        ana.wait_until_gone("#question[open]")
        ana.expect_value("#text").to_equal("@here lunch")
        ana.find("#send").click()
        ana.confirm()
        ana.wait_for_posts(["@oncall the disk is full", "@oncall again", "@here lunch"])
        self.assertEqual(ana.console_errors(), [])
