"""Profiles on a team's board. ``unit/profiles.test.js`` has the rules that need no browser."""

from datetime import date, timedelta

from selenium.webdriver.common.keys import Keys

from tests.browser.gestures import PASSWORD, click, fill, log_in
from tests.browser.school_case import SchoolCase

INVITATION = "g" * 22
LAPTOP, PHONE = (1280, 720), (360, 700)
SET_VALUE = "arguments[0].value = arguments[1]"  # what must be typed into a date depends on the locale


class ProfileTests(SchoolCase):
    def setUp(self):
        super().setUp()
        key = self.page.setup_link().partition("=")[2]
        self.tokens["root"] = None  # nobody can log in before the setup
        board = {"board_name": "Acme", "policy": "convite", "purpose": "equipe", "channel": "general"}
        self.tokens["root"] = self.write("root", "setup", key=key, password=PASSWORD, **board)["token"]
        self.write("root", "create_link", kind="invite", key=INVITATION, guest=True, channels=["general"])
        self.tokens["omar"] = None
        self.write("omar", "login", password=PASSWORD, invite=INVITATION)

    def arrive(self, person, size):
        person.set_viewport(*size)
        person.open("/#general")
        log_in(person)
        person.wait_for_channels()
        return person

    def test_guest_writes_a_profile_which_a_colleague_sees_moderates_and_hides(self):
        omar = self.arrive(self.person("omar", language="en", size=PHONE), PHONE)
        head = self.arrive(self.head, LAPTOP)
        click(omar, "#menu")
        omar.menu_entry("#display-name").click()
        fill(omar, "#profile-fields label:nth-of-type(1) input", "Omar Haddad")
        fill(omar, "#profile-fields label:nth-of-type(2) input", "<b>Auditor</b>")
        click(omar, "#show-local-time")
        self.check_screen(omar, "edit-profile")
        omar.confirm()
        omar.menu_entry("#set-away").click()
        omar.run(SET_VALUE, omar.find("#last-day"), str(date.today() + timedelta(3)))
        fill(omar, "#profile-fields input:not([type])", "Ask Bia")
        self.check_screen(omar, "set-away")
        omar.confirm()

        def suggested_details():
            # An open list isn't redrawn when a profile arrives, which may take a second. A click renews it.
            head.find("#text").click()
            return [each.text for each in head.find_all("#names small")]

        head.find("#text").send_keys("@om")
        head.expect(suggested_details).to_equal(["Away · <b>Auditor</b>"])
        self.check_screen(head, "profile-suggestion")
        head.find("#text").send_keys(Keys.ENTER)
        head.expect_text("#mention-hint").to_match("Omar Haddad.* is away until .*day")
        self.check_screen(head, "absence-hint")
        head.write_to("omar")
        head.expect_text("#partner").to_match("Away until .* · Ask Bia · .* local time · <b>Auditor</b>")
        self.check_screen(head, "partner")
        click(head, "#partner")
        head.expect_text("#person-card dl").to_contain("Ask Bia")
        self.check_screen(head, "profile-card")
        click(head, "#card-manage", "#remove-details", "#question [value=about]")
        self.check_screen(head, "remove-details")
        head.confirm()
        head.expect_text("#partner").not_to_contain("Auditor")

        omar.menu_entry("#set-away").click()
        self.check_screen(omar, "change-absence")
        click(omar, "#come-back")
        omar.wait_until_gone("#question[open]")
        head.expect_text("#partner").to_match("^[^·]* local time$")
        click(head, "#tab-board", "#profiles")
        head.expect_text("#profiles").to_equal("Switch on")
        self.check_screen(head, "profiles-switch")
        head.wait_until_gone("#partner:not([hidden])")
        self.assertEqual(head.console_errors() + omar.console_errors(), [])
