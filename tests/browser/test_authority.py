"""A pupil imitates her teacher, who then cleans up in the page."""

import tempfile
from pathlib import Path

from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.select import Select

from tests.browser.base import ScreenCase
from tests.browser.driver import CONFIRM, Person, WebRole
from tests.browser.gestures import fill
from tests.browser.page_contents import wait_for_text
from tests.browser.started_board import StartedBoard

PASSWORD = "chalk and talk"


class AuthorityTests(ScreenCase):
    language = "en"

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-browser-")
        self.addCleanup(folder.cleanup)
        self.board = StartedBoard(Path(folder.name))
        self.addCleanup(self.board.stop)
        self.teacher = Person(self.board, "prof", self.language, size=(375, 700))
        self.addCleanup(self.teacher.quit)
        self.tokens = {}

    def write(self, user, operation, **fields):
        if user not in self.tokens:
            self.tokens[user] = WebRole.write(self.board, "login", user=user, password=PASSWORD)["token"]
        return WebRole.write(self.board, operation, user=user, token=self.tokens[user], **fields)

    def test_badge_and_card_tell_the_teacher_from_an_imitator(self):
        self.set_up_board()
        self.compare_posts()
        self.clean_up_after_the_removal()
        self.confirm_losing_access()
        self.assertEqual([error for error in self.teacher.console_errors() if "Error" in error], [])

    def set_up_board(self):
        teacher = self.teacher
        teacher.driver.get(self.board.setup_link())
        fill(teacher, "#setup-board", "7B")
        fill(teacher, "#setup-name", teacher.name)
        teacher.find("#setup [value=universidade]").click()
        teacher.find("#setup summary").click()
        teacher.find("#setup [value=contas]").click()
        teacher.expect_value("#setup-channels").to_equal("sem_anuncios")
        fill(teacher, "#setup-password", PASSWORD, Keys.ENTER)
        teacher.find("#text")
        [self.channel] = self.write("prof", "channels")["channels"]

    def compare_posts(self):
        teacher = self.teacher
        for user, shown, text in (
            ("prof", "Profa. Márcia", "Exam on Monday"),
            ("eva", "Professora Márcia", "No exam!"),
        ):
            self.write(user, "set", setting="apelido", value=shown)
            self.write(user, "publish", channel=self.channel, message=text)
        teacher.wait_for_posts(["Exam on Monday", "No exam!"])
        teacher.expect(
            lambda: [len(teacher.find_all(f"[data-key='post {seq}'] .admin-badge")) for seq in (1, 2)]
        ).to_equal([1, 0])
        teacher.find(".who[data-user=prof]").click()
        teacher.find("#person-card .admin-badge")
        self.check_screen(self.teacher, "card")
        teacher.find("#person-card header button").click()
        teacher.wait_until_gone("#person-card")

    def remove_with_webhook(self):
        teacher = self.teacher
        teacher.find("#menu").click()
        teacher.menu_entry("#open-people").click()
        teacher.find("#people-list [data-key=eva] button").click()
        teacher.find("#remove-person").click()
        wait_for_text(teacher, "#removed-webhooks li", "alerts")
        self.check_screen(self.teacher, "removal")
        teacher.confirm()
        teacher.find("#person .badge.danger")
        self.assertEqual(self.write("prof", "webhooks")["webhooks"], [])
        teacher.driver.refresh()

    def clean_up_after_the_removal(self):
        teacher = self.teacher
        self.write("eva", "channel", channel="group", private=True)
        self.write("bia", "present")
        self.write("eva", "set", channel="group", setting="papel", which="bia", value="membro")
        self.write("eva", "create_webhook", channel="group", name="alerts", key="bib_" + "k" * 32)
        self.remove_with_webhook()
        teacher.find(".who[data-user=eva]").click()
        teacher.find("#person-card .error")
        teacher.expect_text("#person-card dd").to_equal("eva")
        teacher.find("#person-card header button").click()

        teacher.find("#menu").click()
        teacher.menu_entry("#open-people").click()
        teacher.find("#people-list [data-key=eva] button").click()
        teacher.find("#rename").click()
        fill(teacher, "#question input", "Eva S.")
        teacher.confirm()
        wait_for_text(teacher, "#person h3", "Eva S.")

        teacher.find("#tab-board").click()
        teacher.expect_value("#channel-policy").to_equal("sem_anuncios")
        Select(teacher.find("#channel-policy")).select_by_value("nenhum")
        teacher.find("#board-form .controls button").click()
        teacher.wait_until(lambda: teacher.find("#board-form .controls span").text, "the confirmation")
        self.assertEqual(self.write("bia", "settings")["settings"]["criar_canais"], "nenhum")
        teacher.find("#ownerless input").send_keys("bia\n")
        self.check_screen(self.teacher, "board")
        teacher.find("#ownerless form > button").click()
        teacher.wait_until_gone("#ownerless li")
        self.assertEqual(self.write("bia", "settings", channel="group")["settings"]["papel"], {"bia": "dono"})

    def settings_of(self, channel):
        return self.write("bia", "settings", channel=channel)["settings"]

    def open_settings(self, channel):
        self.teacher.run("location.hash = arguments[0]", channel)
        self.teacher.driver.refresh()
        wait_for_text(self.teacher, "#title", channel)
        self.teacher.find("#settings-open").click()
        self.teacher.find("#settings")

    def confirm_change(self, screen, is_changed):
        button = self.teacher.find(CONFIRM)
        self.check_screen(self.teacher, screen)
        self.assertFalse(is_changed())
        button.click()
        self.teacher.wait_until(is_changed, screen)

    def confirm_losing_access(self):
        teacher = self.teacher
        self.write("prof", "channel", channel="staff", private=True)
        self.write("prof", "set", channel="staff", setting="papel", which="bia", value="membro")
        self.open_settings("staff")
        teacher.find("#members li:not(:has(select)) button:not(.person)").click()
        self.confirm_change("last-owner", lambda: "prof" not in self.settings_of("staff")["papel"])

        self.write("prof", "set", setting="criar_canais", value=None)
        self.write("bia", "channel", channel="club")
        self.open_settings("club")
        teacher.find("#settings-private").click()
        teacher.find("#settings-form button:not([type])").click()
        self.confirm_change("lockout", lambda: self.settings_of("club").get("privado"))
