"""A team switches joining on, and a colleague finds, joins and leaves channels."""

import secrets

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.equipment.torture.forked import run

PASSWORD = "segredo1"
PHONE = (360, 700)
SIDEBAR = "return [...document.querySelectorAll('#channels li')].map((row) => row.dataset.key)"


class JoiningTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.tokens = {
            user: self.page.write("login", user=user, password=PASSWORD)["token"]
            for user in ("ana", "bia", "caio", "gil", "ivo")
        }
        run("bulletin-admin", "--data", self.board.folder, "users", "bia", "admin").check_returncode()
        for channel in ("general", "design", "lunch", "sales"):
            self.act("caio", "channel", channel=channel)
        self.act("caio", "set", channel="sales", setting="topic", value="Offers and customers")
        self.tokens["helper"] = f"bib_{secrets.token_hex(16)}"
        self.act("ana", "add_bot", name="helper", key=self.tokens["helper"])
        for user in ("ana", "helper", "gil", "ivo", "caio"):
            self.act(user, "publish", channel="design", message="hello")
        for setting, fields in (
            ("purpose", {"value": "team"}),
            ("policy", {"value": "invite"}),
            ("guest", {"which": "gil", "value": True}),
            ("removed", {"which": "ivo", "value": True}),
        ):
            self.act("bia", "set", setting=setting, **fields)

    def act(self, user, operation, **fields):
        return self.page.write(operation, user=user, token=self.tokens[user], **fields)

    def log_in(self, name, **options):
        person = self.person(name, language="en", **options)
        person.log_in_with_password(PASSWORD)
        person.wait_for_channels()
        return person

    def members(self, channel):
        return sorted(self.act("bia", "settings", channel=channel)["settings"]["papel"])

    def expect_sidebar(self, person, *channels):
        person.expect(lambda: person.run(SIDEBAR)).to_equal([f"#{name}" for name in channels])

    def switch_on(self, bia):
        bia.menu_entry("#open-board").click()
        bia.find("#joining").click()
        bia.find("#for-everybody")
        self.check_screen(bia, "joining-switch")
        bia.confirm()
        bia.find("#joining-off")

    def browse(self, ana):
        ana.find("#browse-offer button").click()
        ana.find("#browse input").send_keys("customers")
        ana.expect(lambda: len(ana.find_all("#browse li"))).to_equal(1)
        ana.find("#browse li button").click()
        ana.expect_text("#browse li").to_contain("2 members")
        self.check_screen(ana, "browse-channels")
        ana.find("#browse li a").click()
        ana.wait_until_gone("#browse[open], #browse-offer:not([hidden])")

    def test_switching_browsing_joining_and_leaving(self):
        self.act("caio", "publish", channel="lunch", message="@ana pizza?")
        ana, bia = self.log_in("ana", size=PHONE), self.log_in("bia")
        self.switch_on(bia)
        self.assertEqual(self.members("design"), ["ana", "caio"])
        self.expect_sidebar(ana, "design", "general", "lunch")

        self.browse(ana)
        ana.open("/#lunch")
        ana.find("#join-bar")
        ana.expect_all("#level-open:not([hidden])").to_be_absent()
        self.check_screen(ana, "join-bar")
        ana.find("#join-channel").click()
        ana.find("#level-open")
        ana.find("#settings-open").click()
        ana.find("#members-names").send_keys("bia", Keys.ENTER)
        ana.find("#members .add > button").click()
        self.expect_sidebar(bia, "general", "lunch")
        ana.find("#settings header button").click()

        ana.open("/#design")
        ana.find("#level-open").click()
        ana.find("#leave-channel").click()
        ana.find("#join-channel:focus")
        ana.open("/#general")
        self.expect_sidebar(ana, "general", "lunch", "sales")

    def test_owner_is_asked_before_leaving_and_learns_who_stays(self):
        self.act("bia", "set", setting="joining", value=True)
        self.act("ana", "set_roles", space="sales", members=["ana"])
        caio = self.log_in("caio")
        caio.open("/#lunch")
        caio.find("#level-open").click()
        caio.find("#leave-channel").click()
        caio.expect_text("#question").to_contain("webhooks")
        caio.confirm()
        self.assertEqual(self.members("lunch"), [])

        caio.open("/#sales")
        caio.expect_text("#topic").to_contain("Offers")
        for control in ("#settings-open", "#settings-private", "#settings-form button:not([type=button])"):
            caio.find(control).click()
        caio.expect_text("#question").to_match(r"\bana\b")
