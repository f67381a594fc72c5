"""A lab with 30 channels shares its board with a course and a visitor."""

import secrets
import time
from datetime import date, timedelta

from selenium.webdriver.common.keys import Keys

from tests.browser.base import STORED
from tests.browser.gestures import PASSWORD, click, fill, log_in
from tests.browser.page_contents import wait_for_texts
from tests.browser.school_case import SchoolCase

LAPTOP, PHONE = (1280, 720), (360, 700)
SECRET = "Salaries rise in May"
OFFERED = (
    "return [...document.querySelectorAll('dialog[open] [role=option]')].map((each) => each.dataset.user)"
)
SET_VALUE = "arguments[0].value = arguments[1]"  # what must be typed into a date depends on the locale


class GuestTests(SchoolCase):
    def setUp(self):
        super().setUp()
        key = self.page.setup_link().partition("=")[2]
        self.tokens["root"] = None  # nobody can log in before the setup
        board = {"board_name": "Optics Lab", "policy": "convite", "purpose": "equipe", "channel": "general"}
        self.tokens["root"] = self.write("root", "setup", key=key, password=PASSWORD, **board)["token"]
        for number in range(29):
            self.write("root", "channel", channel=f"project-{number:02}")
        self.write("root", "publish", channel="general", message=SECRET)
        self.head.set_viewport(*LAPTOP)
        self.head.open("/#general")
        log_in(self.head)
        self.head.wait_for_posts([SECRET])

    def join(self, name, size, promise):
        """Create an account with the link that the head has on the screen."""
        person = self.person(name, language="en", size=size)
        person.driver.get(self.head.find(".share input").get_property("value"))
        person.expect_text("#login-form .muted").to_match(promise)
        self.check_screen(person, f"{name}-arrives")
        log_in(person)
        person.wait_for_channels()
        return person

    def manage(self, name, action):
        click(self.head, "#invite-shortcut", "#tab-people")
        fill(self.head, "#people-search", name)
        self.head.expect(lambda: len(self.head.find_all("#people-list li"))).to_equal(1)
        click(self.head, "#people-list button", action)

    def close_dialogs(self):
        self.head.wait_until_gone("#question[open]")
        self.head.press(Keys.ESCAPE)
        self.head.wait_until_gone("dialog[open]")

    def close_and_reopen(self, visitor):
        """The head makes the visitor's channel private, keeps her but not two other guests, and opens it again."""
        head, key = self.head, secrets.token_urlsafe()
        self.write("root", "create_link", kind="invite", key=key, guest=True, channels=["project-01"])
        for guest in "gil", "ivo":
            self.tokens[guest] = None
            self.write(guest, "login", password=PASSWORD, invite=key)
        self.write("root", "set", setting="apelido", which="gil", value="Gil Albuquerque")
        for text in "one", "two":
            self.write("root", "publish", channel="project-01", message=text)
        head.open("/#project-01")
        head.wait_for_posts(["one", "two"])
        click(head, "#settings-open", "#settings-private", "#settings-form footer button")
        head.expect_text("#kept-guests").to_contain("Gil Albuquerque")
        head.press(Keys.ESCAPE)
        head.wait_until_gone("#question[open], #settings-form[inert]")
        self.check_screen(head, "closing-cancelled")
        click(head, "#settings-form footer button", "#kept-guests [value=vera]")
        self.check_screen(head, "keep-guests")
        head.confirm()
        head.wait_until_gone("dialog[open]")
        self.assertEqual(
            self.write("root", "settings", channel="project-01")["settings"]["visitantes"], ["vera"]
        )
        visitor.find("#channels [href='#project-01'] svg")
        click(head, "#settings-open", "#settings-private", "#settings-form footer button")
        head.expect_text("#question").to_match(r"(?s) 2 .*vera")
        self.check_screen(head, "reopen")
        head.press(Keys.ENTER)  # A second Enter after the form's must not publish the past.
        head.wait_until_gone("#question[open], #settings-form[inert]")
        self.assertTrue(self.write("root", "settings", channel="project-01")["settings"]["privado"])
        click(head, "#settings-form footer button")
        head.confirm()
        head.wait_until_gone("dialog[open]")

    def test_course_link_creates_a_guest_who_becomes_a_member_and_back(self):
        head = self.head
        channels = [{"title": "News", "kind": "announcements"}, {"title": "Chat"}]
        chat = self.write("root", "create_space", space="Optics and Photonics 2027", channels=channels)[
            "channels"
        ][1]
        head.open(f"/#{chat}")
        click(head, "#space-about", "#tab-links")
        head.expect_text(".link-opens").to_contain("guests")
        click(head, "#create-invitation")
        head.expect_text("#invitations").to_contain("guests")
        self.check_screen(head, "course-link")
        student = self.join("sam", PHONE, "guest")
        self.close_dialogs()

        student.open(f"/#{chat}")
        student.send_posts("Hello")
        head.find(".post .guest-badge")
        student.expect_text("#guests-open").to_contain("1")
        self.check_screen(student, "course")
        click(head, "#guests-open")
        head.expect_text("#space-members .rows").to_contain("Guest")
        self.check_screen(head, "course-roster")
        self.close_dialogs()
        click(student, "#menu")
        student.find("#guest-note")
        student.expect_all("#channels a, #new-channel:not([hidden]), #open-bots:not([hidden])").to_be_absent()
        self.check_screen(student, "student-sidebar")

        self.manage("sam", "#membership")
        self.check_screen(head, "make-member")
        head.confirm()
        click(student, "#channels [href='#general']")
        student.wait_for_posts([SECRET])
        student.expect(lambda: student.run(STORED)).to_contain(SECRET)
        head.expect_text("#membership").to_contain("guest")
        old = self.write("root", "create_link", kind="invite", key=secrets.token_urlsafe())
        click(head, "#membership")
        head.find("#replaced-invitations :checked")
        self.check_screen(head, "make-guest")
        head.confirm()
        head.expect_text("#new-invitations .share").to_contain("members")
        (new,) = self.write("root", "links")["links"]
        self.assertNotEqual(new["id"], old["link"])
        student.expect_text("#nothing").to_contain("guest")
        student.expect(lambda: SECRET in student.run(STORED) + student.driver.page_source).to_equal(False)
        student.expect_all("#nothing button:not([hidden]), #channels a").to_be_absent()
        self.check_screen(student, "lost-channel")

    def test_guest_who_opens_another_invitation_learns_which_channels_stay_closed(self):
        def invitation(*channels):
            key = secrets.token_urlsafe()
            self.write("root", "create_link", kind="invite", key=key, guest=True, channels=channels)
            return key

        self.tokens["vera"] = None
        self.write("vera", "login", password=PASSWORD, invite=invitation("project-01"))
        link = f"/#invite={invitation('project-01', 'project-02')}"
        self.write("root", "set", channel="project-02", setting="titulo", value="Apollo")
        visitor = self.person("vera", language="en", size=PHONE)
        for needs_login in True, False:
            visitor.open(link)
            if needs_login:
                visitor.expect_text("#login-form .muted").to_contain("#project-01, #Apollo")
                log_in(visitor)
            visitor.expect_text("#existing-guest").to_contain("Apollo")
            visitor.expect_text("#existing-guest").not_to_contain("project-01")
            self.check_screen(visitor, "existing-guest")
            click(visitor, "#existing-guest button")
            visitor.expect(lambda: visitor.run("return location.hash")).to_equal("#project-01")
            visitor.wait_for_channels()

    def test_guest_without_channels_learns_why_and_that_a_members_invitation_changes_nothing(self):
        guests, members = secrets.token_urlsafe(), secrets.token_urlsafe()
        self.write("root", "create_link", kind="invite", key=guests, guest=True)
        self.write("root", "create_link", kind="invite", key=members)
        self.tokens["vera"] = None
        self.write("vera", "login", password=PASSWORD, invite=guests)
        visitor = self.person("vera", language="en", size=PHONE)
        visitor.open(f"/#invite={members}")
        log_in(visitor)
        visitor.expect_text("#existing-guest").to_contain("member")
        self.check_screen(visitor, "stays-guest")
        click(visitor, "#existing-guest button")
        visitor.expect_text("#home .empty").to_contain("guest")
        self.check_screen(visitor, "guest-without-channels")
        self.write("root", "set", channel="general", setting="papel", which="vera", value="membro")
        visitor.expect_text("#home .empty").to_contain("mentions")

    def test_everybody_sees_an_end_coming_and_nobody_is_offered_an_ended_guest(self):
        head, key, now = self.head, secrets.token_urlsafe(), int(time.time())
        self.write("root", "create_link", kind="invite", key=key, guest=True, channels=["general"])
        for guest, days in ("ada", 30), ("vera", 3), ("veit", -1):
            self.tokens[guest] = None
            self.tokens[guest] = self.write(guest, "login", password=PASSWORD, invite=key)["token"]
            self.write("root", "set", setting="visitante_ate", which=guest, value=now + days * 86_400)
        visitor = self.person("vera", language="en", size=PHONE)
        visitor.open("/#general")
        log_in(visitor)
        visitor.find("#guest-end-notice")
        self.check_screen(visitor, "end-is-near")
        click(visitor, "#guest-end-notice button", "#guests-open", "#members .rows .danger")
        visitor.expect_text("#question").to_contain("guest")
        self.check_screen(visitor, "guest-leaves")
        visitor.expect_all("#guest-end-notice").to_be_absent()

        fill(head, "#text", "@ve")
        wait_for_texts(head, "#names bdi", ["vera"])
        click(head, "#guests-open")
        head.expect_text("#members li:has([data-user=veit])").to_contain("ended")
        self.check_screen(head, "ended-in-roster")
        self.close_dialogs()
        click(head, "#new-message-open")
        fill(head, "#recipients", "ve")
        head.expect(lambda: head.run(OFFERED)).to_equal(["vera"])
        head.press("it,")
        head.expect_text("#new-message .report .left-out").to_contain("ended")
        self.check_screen(head, "ended-in-picker")
        self.close_dialogs()
        click(head, "#invite-shortcut", "#tab-people")
        wait_for_texts(head, "#people-list .names bdi", ["root", "vera", "ada", "veit"])
        head.expect_text("#people-list li:nth-child(2)").to_contain("soon")
        self.check_screen(head, "ends-soon")

    def test_link_that_creates_no_accounts_promises_none(self):
        members, join = secrets.token_urlsafe(), secrets.token_urlsafe()
        self.write("root", "create_link", kind="invite", key=members)
        self.tokens["ana"] = None
        self.tokens["ana"] = self.write("ana", "login", password=PASSWORD, invite=members)["token"]
        self.write("ana", "create_space", space="Journal Club")
        self.write("ana", "create_link", kind="join", space="Journal Club", key=join)
        newcomer = self.person("sam", language="en", size=PHONE)
        newcomer.open(f"/#join={join}")
        newcomer.expect_text("#login-form .muted").to_contain("Journal Club")
        newcomer.expect_text("#login-form .muted").not_to_contain("guest")

    def test_removal_replaces_a_guests_invitation_with_one_of_the_same_terms(self):
        head, key = self.head, secrets.token_urlsafe()
        terms = {"channels": ["project-01"], "guest_until": int(time.time()) + 10**7}
        old = self.write("root", "create_link", kind="invite", key=key, guest=True, **terms)
        self.tokens["vera"] = None
        self.write("vera", "login", password=PASSWORD, invite=key)
        kept = self.write(
            "root",
            "create_link",
            kind="invite",
            key=secrets.token_urlsafe(),
            guest=True,
            channels=["project-02"],
        )
        self.manage("vera", "#remove-person")
        head.expect_text("#replaced-invitations").to_contain("project-01")
        self.check_screen(head, "remove-guest")
        ticks = "[...document.querySelectorAll('#replaced-invitations label')]"
        head.run(f"{ticks}.find((tick) => tick.textContent.includes('project-02')).click()")
        head.confirm()
        head.expect_text("#new-invitations .share").to_contain("project-01")
        self.check_screen(head, "new-guest-link")
        links = {link["id"]: link for link in self.write("root", "links")["links"]}
        del links[kept["link"]]
        (new,) = links.values()
        self.assertNotEqual(new["id"], old["link"])
        self.assertEqual(new["guests"], old["guests"])

    def test_visitor_gets_two_channels_then_a_third_until_the_last_day(self):
        head, last_day = self.head, date.today() + timedelta(weeks=6)
        click(head, "#invite-shortcut")
        head.expect_text(".link-opens").to_contain("all public channels")
        self.check_screen(head, "invite")
        click(head, "#invite-guest", "[value=project-01]", "[value=project-02]")
        head.run(SET_VALUE, head.find("#guest-until"), last_day.isoformat())
        click(head, "#guest-form .controls button")
        head.expect_text(".share").to_match(f"project-01.*project-02.* {last_day.day}, ")
        self.check_screen(head, "guest-link")
        visitor = self.join("vera", LAPTOP, "project-01.*project-02")
        self.close_dialogs()
        wait_for_texts(visitor, "#channels bdi", ["project-01", "project-02"])
        visitor.expect_text("#guest-note").to_contain(f" {last_day.day}, ")
        self.check_screen(visitor, "visitor")

        head.set_viewport(*PHONE)
        click(head, "#settings-open", "#add-guest")
        fill(head, "#guest-names", "vera")
        self.check_screen(head, "add-guest")
        click(head, "#question [role=option]")
        head.confirm()
        head.expect_text("#members .rows").to_contain("Guest")
        self.check_screen(head, "channel-guests")
        head.driver.refresh()
        click(head, "#guests-open")
        head.find("#members .rows")
        click(visitor, "#channels [href='#general']")
        visitor.wait_for_posts([SECRET])
        click(head, "#members .rows .danger.icon")
        head.confirm()
        visitor.expect_text("#nothing").to_contain("guest")
        head.expect_all("#guests-open:not([hidden])").to_be_absent()
        self.close_dialogs()
        self.close_and_reopen(visitor)

        click(visitor, "#new-message-open")
        fill(visitor, "dialog[open] .picker input", "ROOT,")
        visitor.expect_text("dialog[open] .picker").to_contain("root")
        click(visitor, "dialog[open] footer button:last-child")
        visitor.send_posts("Thank you")
        visitor.wait_for_posts(["Thank you"])

        click(head, "#menu")
        self.manage("vera", "#guest-end")
        head.expect_value("#guest-until").to_equal(last_day.isoformat())
        self.check_screen(head, "end-date")
        head.confirm()
        head.wait_until_gone("#question[open]")  # or its date could overwrite the next one
        self.write("root", "set", setting="visitante_ate", which="vera", value=int(time.time()) - 1)
        visitor.expect_text("#login-problem").to_contain("guest has ended")
        visitor.expect(lambda: visitor.run(STORED)).not_to_contain("Thank you")
        self.check_screen(visitor, "ended")
        head.expect_text("#person .badges").to_contain("ended")
        head.expect_text("#person").to_match("project-01.*project-02")
        self.check_screen(head, "ended-guest")
