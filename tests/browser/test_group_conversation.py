"""Three colleagues handle an incident in a group conversation and in a thread."""

import tempfile
from pathlib import Path

from selenium.webdriver.common.keys import Keys

from tests.browser.base import ScreenCase
from tests.browser.driver import Person, WebRole
from tests.browser.gestures import fill
from tests.browser.page_contents import wait_for_text
from tests.browser.started_board import StartedBoard

PASSWORD = "a long password"
DISPLAY_NAMES = {"ana": "Ana Lima", "vr": "Vitória Ramos", "caio": "Caio Lima"}


def texts(person, selector):
    return [each.get_attribute("textContent") for each in person.find_all(selector)]


class IncidentTests(ScreenCase):
    """Ana administers the board, and works on a computer. Vitória has a phone, and Caio a script."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-browser-")
        self.addCleanup(folder.cleanup)
        self.board = StartedBoard(Path(folder.name))
        self.addCleanup(self.board.stop)
        self.tokens = {}
        self.ana = Person(self.board, "ana", "en")
        self.addCleanup(self.ana.quit)
        self.phone = Person(self.board, "vr", size=(375, 700))
        self.addCleanup(self.phone.quit)

    def write(self, user, operation, **fields):
        if user not in self.tokens:
            self.tokens[user] = WebRole.write(self.board, "login", user=user, password=PASSWORD)["token"]
        return WebRole.write(self.board, operation, user=user, token=self.tokens[user], **fields)

    def test_three_colleagues_handle_an_incident(self):
        self.set_up_board()
        self.open_group()
        self.answer_on_the_phone()
        self.keep_a_post_for_later()
        self.clean_up_after_a_script()
        self.leave_group()
        self.close_the_incident_in_a_thread()
        for person in (self.ana, self.phone):
            self.assertEqual([error for error in person.console_errors() if "Error" in error], [])

    def set_up_board(self):
        ana, phone = self.ana, self.phone
        ana.driver.get(self.board.setup_link())
        fill(ana, "#setup-board", "Operations")
        fill(ana, "#setup-name", ana.name)
        ana.find("#setup [value=equipe]").click()
        ana.find("#setup summary").click()
        ana.find("#setup [value=aberto]").click()
        fill(ana, "#setup-password", PASSWORD, Keys.ENTER)
        ana.find("#text")
        [self.channel] = self.write("ana", "channels")["channels"]
        for user, shown in DISPLAY_NAMES.items():
            self.write(user, "set", setting="apelido", value=shown)
        WebRole.write(self.board, "login", user="monitor")
        phone.open()
        phone.find("#login-name").send_keys(phone.name, Keys.ENTER)
        phone.find("#login-password").send_keys(PASSWORD, Keys.ENTER)
        phone.find("#home")
        ana.expect(
            lambda: [person.find_all("#cluster-link")[0].get_property("hidden") for person in (ana, phone)]
        ).to_equal([False, True])

    def open_group(self):
        ana = self.ana
        ana.expect_all("#people li:not([data-key='@ana'])").to_be_absent()
        ana.find("#new-message-open").click()
        ana.find("#recipients").send_keys("vit")
        ana.find("#new-message [aria-selected=true][data-user=vr]")
        self.check_screen(ana, "suggestion")
        ana.find("#recipients").send_keys(Keys.ENTER)
        ana.paste(ana.find("#recipients"), "CAIO LIMA;\r\nmonitor\nLima\nZeca\n")
        ana.find("#new-message .report .unknown")
        ana.expect(
            lambda: [
                texts(ana, f"#new-message {kind} button") for kind in (".unknown", ".partial", ".left-out")
            ]
        ).to_equal([["Zeca"], ["Lima"], ["monitor"]])
        self.check_screen(ana, "pasted")
        ana.find("#recipients").send_keys(Keys.ENTER)
        ana.find("#group-open")
        self.group = ana.run("return location.hash.slice(1)")
        self.assertEqual(self.write("caio", "group", members=["ana", "vr"])["channel"], self.group)
        ana.expect_text("#title").to_equal("Caio and Vitória")
        self.phone.expect_all("#people .group").to_be_absent()

    def answer_on_the_phone(self):
        ana, phone = self.ana, self.phone
        ana.send_posts("Checkout returns 500. Can you both look?")
        ana.wait_for_posts(["Checkout returns 500. Can you both look?"])
        self.write("caio", "publish", channel=self.group, message="The disk of db-2 is full")
        phone.wait_until(lambda: phone.driver.title.startswith("(2) "), "both posts count")
        phone.find("#menu").click()
        phone.find("#people .calls")
        self.check_screen(phone, "sidebar")
        phone.find("#people a").click()
        phone.wait_for_posts(["The disk of db-2 is full"])
        phone.expect(lambda: phone.find("#text").get_attribute("placeholder")).not_to_contain(
            "Ana"
        )  # it would not fit
        phone.send_posts("Rotating the logs now")
        ana.wait_for_posts(["Rotating the logs now"])
        for person in (ana, phone):
            person.expect(
                lambda: person.run("return document.title + document.body.innerText")
            ).not_to_contain(self.group)
            person.expect(lambda: len(person.find_all("#channels li"))).to_equal(1)
        ana.expect(lambda: [each.is_displayed() for each in ana.find_all("#settings-open, #topic")]).to_equal(
            [False] * 2
        )
        ana.expect(
            lambda: {"pin", "delete"} & set(ana.post_actions(ana.find("[data-key='post 2']")))
        ).to_be_absent()

    def saved_position(self, user, conversation):
        return self.write(user, "settings")["settings"]["lido"].get(conversation)

    def keep_a_post_for_later(self):
        ana = self.ana
        ana.press_action(ana.find("[data-key='post 2']"), "markUnread")
        ana.wait_until(lambda: self.saved_position("ana", self.group) == 1, "the lower position")
        ana.driver.refresh()
        ana.find("#list .new + [data-key='post 2']")
        wait_for_text(ana, "#people .calls", "2")
        self.check_screen(ana, "unread")
        ana.find("#newest").click()
        ana.wait_until_gone("#people .calls")

    def clean_up_after_a_script(self):
        ana = self.ana
        for number in range(4):
            WebRole.write(
                self.board, "publish", user="monitor", channel=self.channel, message=f"500 #{number}"
            )
        WebRole.write(self.board, "message", user="monitor", dst="ana", message="500")
        ana.find("#people .calls")
        ana.find("#all-read").click()
        ana.confirm()
        ana.wait_until(
            lambda: [self.saved_position("ana", name) for name in (self.channel, "monitor")] == [4, 1],
            "everything is read",
        )
        ana.wait_until_gone("#side .count")
        ana.find("#channels a").click()
        ana.menu_entry("#open-people").click()
        ana.find("#people-list [data-key=monitor] button").click()
        ana.find("#mute-delete").click()
        self.check_screen(ana, "mute")
        ana.find("#mute").click()
        ana.confirm()
        wait_for_text(ana, "#delete-recent-help", "4 posts")
        self.check_screen(ana, "muted")
        ana.find("#admin > header button").click()
        ana.wait_until_gone(".post")
        self.check_screen(ana, "cleaned-up")

    def leave_group(self):
        ana, phone = self.ana, self.phone
        phone.find("#group-open").click()
        phone.expect(lambda: texts(phone, "#group li bdi")).to_equal(sorted(DISPLAY_NAMES.values()))
        self.check_screen(phone, "members")
        phone.find("#group-leave").click()
        phone.confirm()
        phone.find("#home")
        phone.wait_until(lambda: not phone.find_all("#people .group"), "the group is gone")
        ana.wait_until(lambda: texts(ana, "#people .group + bdi") == ["Caio and you"], "one member less")
        phone.find("#menu").click()
        phone.menu_entry("#open-left-posts").click()
        wait_for_text(phone, "#left-posts li", "Rotating the logs now")
        self.check_screen(phone, "left behind")
        phone.find("#left-posts li button").click()
        phone.confirm()
        phone.wait_until_gone("#left-posts li")
        self.assertNotIn("Rotating", str(self.write("ana", "history", channel=self.group)))
        phone.driver.refresh()

    def close_the_incident_in_a_thread(self):
        ana, phone = self.ana, self.phone
        here = {"channel": "incidents"}
        self.write("caio", "channel", threads=True, **here)
        self.write("caio", "publish", message="Checkout was down from 9:02 to 9:20", **here)
        phone.wait_until(lambda: len(phone.find_all("#channels li")) == 2, "the new channel")
        phone.run("location.hash = 'incidents'")
        phone.find("#threads li a").click()
        phone.wait_for_posts(["Checkout was down from 9:02 to 9:20"])
        phone.send_posts("The logs of db-2 now rotate daily")
        phone.wait_for_posts(["The logs of db-2 now rotate daily"])
        phone.find("#chain-back").click()
        phone.wait_until_gone("#scroller")
        ana.find("#channels a[href='#incidents']").click()
        ana.find("#threads li a").click()
        ana.wait_for_posts(["The logs of db-2 now rotate daily"])
        ana.send_posts("I have added an alert for the disk")
        phone.wait_until(
            lambda: phone.driver.title.startswith("(1) "), "a reply in a thread that she wrote in"
        )
        ana.find("#thread-resolve").click()
        phone.find("#threads .resolved")
        self.assertEqual(self.write("caio", "unread")["channels"][0]["mentions"], [2, 3])
