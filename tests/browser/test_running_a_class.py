"""A teacher runs a class from the browser. The only command that anybody types is ``bulletin start``."""

import subprocess
import tempfile
from pathlib import Path

from selenium.webdriver.common.keys import Keys

from tests.browser.base import ScreenCase
from tests.browser.driver import Person
from tests.browser.gestures import fill
from tests.browser.page_contents import wait_for_text
from tests.browser.started_board import StartedBoard
from tests.support.optional import ZBARIMG

BOARD_NAME = "Class 7B <b>"
PUPIL = "João Pedro"


class ClassTests(ScreenCase):
    timeout = 600
    language = "en"

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-browser-")
        self.addCleanup(folder.cleanup)
        self.board = StartedBoard(Path(folder.name))
        self.addCleanup(self.board.stop)
        self.teacher = Person(self.board, "Marta", self.language)
        self.addCleanup(self.teacher.quit)
        self.pupil = Person(self.board, PUPIL, self.language)
        self.addCleanup(self.pupil.quit)
        self.keys = []

    def test_a_class_is_set_up_and_moderated_without_another_command(self):
        self.set_up_board()
        self.announce_and_pin()
        self.invite_pupil()
        self.reset_password()
        self.mute_troublemaker()
        self.change_display_name()
        self.remove_and_restore()
        self.open_board_to_anybody()
        self.check_privacy_notice()
        self.check_channel_wins_over_link()
        self.check_audit_log()
        self.check_keys_are_not_on_disk()

    def follow(self, person, link):
        """Open a link, and check that its key leaves the address bar."""
        key = link.partition("=")[2]
        self.keys.append(key)
        person.driver.get(link)
        person.wait_until(lambda: key not in person.driver.current_url, "an address without the key")

    def manage(self, name):
        self.teacher.menu_entry("#open-people").click()
        self.teacher.find(f"#people-list [data-key='{name}'] button").click()

    def close_dialog(self):
        self.teacher.find("#admin > header button").click()

    def log_in(self, name, password):
        fill(self.pupil, "#login-name", name)
        fill(self.pupil, "#login-password", password, Keys.ENTER)

    def set_up_board(self):
        teacher, link = self.teacher, self.board.setup_link()
        self.follow(teacher, link)
        teacher.find("#setup")
        teacher.driver.refresh()  # the link survives, although the address no longer has it
        fill(teacher, "#setup-board", BOARD_NAME)
        fill(teacher, "#setup-name", teacher.name)
        teacher.find("#setup [value=equipe]").click()
        self.check_screen(teacher, "setup")
        fill(teacher, "#setup-password", "short", Keys.ENTER)
        teacher.wait_until(lambda: teacher.find("#setup .error").text, "told that the password is too short")
        fill(teacher, "#setup-password", "chalk and talk", Keys.ENTER)
        teacher.find("#text")
        wait_for_text(teacher, "#board-name", BOARD_NAME)
        teacher.wait_until(lambda: BOARD_NAME in teacher.driver.title, "the board's name in the title")

        self.follow(self.pupil, link)
        self.pupil.find("#dead-link")
        self.check_screen(self.pupil, "dead-link")
        self.pupil.find("#dead-link button").click()
        wait_for_text(self.pupil, "#login-form h1", BOARD_NAME)

    def announce_and_pin(self):
        teacher = self.teacher
        teacher.find("#invite-shortcut")  # the account is loaded
        teacher.find("#new-channel").click()
        teacher.find("#channel-announcements").click()
        fill(teacher, "#channel-name", "notices", Keys.ENTER)
        wait_for_text(teacher, "#title", "notices")
        teacher.send_posts("The test is on Friday.")
        teacher.press_action(teacher.find(".post:not(.waiting)"), "pin")
        wait_for_text(teacher, "#pinned", "Friday")

    def invite_pupil(self):
        teacher, pupil = self.teacher, self.pupil
        teacher.menu_entry("#open-invite")
        self.check_screen(teacher, "menu")
        teacher.menu_entry("#open-invite").click()
        teacher.find("#create-invitation").click()
        link = teacher.find(".share input").get_attribute("value")
        teacher.find("#invitations li")
        self.check_screen(teacher, "invite")
        if self.can_use(ZBARIMG):
            picture = self.board.folder / "qr.png"
            teacher.find(".qr img").screenshot(str(picture))
            scanned = subprocess.run(
                ["zbarimg", "--quiet", "--raw", picture], capture_output=True, check=True
            )
            self.assertEqual(scanned.stdout.decode().strip(), link)

        self.follow(pupil, link)
        pupil.find("#login-password[required]")
        self.check_screen(pupil, "invited")
        self.log_in(PUPIL, "soon forgotten")
        pupil.find("#browse-offer button").click()  # On a team's board, people join their channels.
        pupil.find("#browse input").send_keys("notices")
        pupil.expect(lambda: len(pupil.find_all("#browse li"))).to_equal(1)
        pupil.find("#browse li button").click()
        pupil.expect_text("#browse li").to_contain("2 members")
        pupil.find("#browse li a").click()
        pupil.find("#channels [data-key='#notices'] a")
        wait_for_text(pupil, "#pinned", "Friday")
        pupil.find("#only-reads")
        pupil.menu_entry("#password")
        pupil.menu_entry("#leave")
        pupil.expect(lambda: pupil.find_all("#administration")[0].is_displayed()).to_be_absent()

        teacher.find("#invitations button").click()
        teacher.confirm()
        teacher.wait_until_gone(".share, #invitations")
        self.close_dialog()

    def reset_password(self):
        teacher, pupil = self.teacher, self.pupil
        pupil.menu_entry("#leave").click()
        self.log_in(PUPIL, "what was it?")
        pupil.wait_until(lambda: pupil.find("#login-problem").text, "told that the password is wrong")
        self.check_screen(pupil, "login")
        self.manage(PUPIL)
        teacher.find("#reset-link").click()
        link = teacher.find(".share input").get_attribute("value")
        self.check_screen(teacher, "person")
        self.close_dialog()
        self.follow(pupil, link)
        pupil.find("#reset")
        self.check_screen(pupil, "reset")
        fill(pupil, "#reset-password", "easy to remember", Keys.ENTER)
        wait_for_text(pupil, "#me", PUPIL)

    def mute_troublemaker(self):
        teacher, pupil = self.teacher, self.pupil
        self.manage(PUPIL)
        teacher.find("#mute").click()
        teacher.find("#person .badge.warning")
        pupil.write_to("Marta")
        pupil.send_posts("boring!")
        pupil.find("#notice.problem")
        pupil.expect(pupil.post_texts).to_be_absent()
        teacher.find("#all-people").click()
        teacher.find("#people-list .badge.warning")
        self.check_screen(teacher, "people")
        teacher.find(f"#people-list [data-key='{PUPIL}'] button").click()
        teacher.find("#mute").click()
        teacher.wait_until_gone("#person .badge.warning")
        self.close_dialog()
        fill(pupil, "#text", "Sorry.", Keys.ENTER)
        pupil.wait_for_posts(["Sorry."])

    def change_display_name(self):
        pupil = self.pupil
        pupil.menu_entry("#display-name").click()
        fill(pupil, "#question input", "MARTA", Keys.ENTER)
        pupil.wait_until(lambda: pupil.find("#question .error").text, "told that the name is taken")
        self.check_screen(pupil, "display-name")
        fill(pupil, "#question input", "Jota", Keys.ENTER)
        wait_for_text(pupil, "#me", "Jota")
        wait_for_text(pupil, ".post .who", "Jota")
        wait_for_text(self.teacher, "#people", "Jota")

    def remove_and_restore(self):
        teacher, pupil = self.teacher, self.pupil
        teacher.find(f"#people [data-key='@{PUPIL}'] a").click()
        self.manage(PUPIL)
        teacher.find("#appoint").click()
        teacher.confirm()
        pupil.find("#invite-shortcut")
        teacher.find("#remove-person").click()
        teacher.confirm()
        teacher.find("#person .badge.danger")
        self.log_in(PUPIL, "easy to remember")  # the pupil's page has logged out by itself
        pupil.wait_until(lambda: pupil.find("#login-problem").text, "told of the removal")
        self.assertEqual([error for error in pupil.console_errors() if "Uncaught" in error], [])
        wait_for_text(teacher, "#only-reads", "Jota")
        teacher.find("#remove-person").click()
        teacher.wait_until_gone("#person .badge")  # neither removed nor an administrator
        self.close_dialog()
        teacher.find("#text")

    def open_board_to_anybody(self):
        teacher, pupil = self.teacher, self.pupil
        teacher.menu_entry("#open-board").click()
        teacher.find("#board-form [value=aberto]").click()
        teacher.find("#board-form .caution")
        self.check_screen(teacher, "settings")
        teacher.find("#board-form button").click()
        teacher.wait_until_gone("#board-form .caution")
        self.close_dialog()

        pupil.open()
        fill(pupil, "#login-name", "Joao Pedro", Keys.ENTER)
        wait_for_text(pupil, "#login-question", PUPIL)
        pupil.find("#login-no").click()
        fill(pupil, "#login-name", "Bia", Keys.ENTER)

    def check_privacy_notice(self):
        teacher, bia = self.teacher, self.pupil
        bia.write_to("Marta")
        teacher.write_to("Bia")
        wait_for_text(teacher, "#privacy", "Bia")
        bia.find("#privacy")
        self.check_screen(bia, "privacy")
        bia.find("#privacy button").click()
        for field in bia.find_all("#question input[type=password]"):
            field.send_keys("only mine")
        bia.confirm()
        bia.wait_until_gone("#privacy")
        teacher.wait_until_gone("#privacy")

    def check_channel_wins_over_link(self):
        name = "setup=" + "x" * 24
        self.teacher.find("#new-channel").click()
        fill(self.teacher, "#channel-name", name, Keys.ENTER)
        wait_for_text(self.teacher, "#title", name)
        self.pupil.driver.get("about:blank")
        self.pupil.open(f"/#{name}")
        wait_for_text(self.pupil, "#title", name)

    def check_audit_log(self):
        teacher = self.teacher
        teacher.menu_entry("#open-people").click()
        teacher.find("#tab-people").send_keys(Keys.END)
        teacher.find("#audit-log li")
        self.check_screen(teacher, "audit-log")
        sentences = [each.text for each in teacher.find_all("#audit-log span")]
        about_pupil = {sentence for sentence in sentences if PUPIL in sentence and teacher.name in sentence}
        # A reset link was created and used; muted and unmuted; appointed; removed and restored.
        self.assertEqual(len(about_pupil), 7, sentences)

    def check_keys_are_not_on_disk(self):
        for path in (self.board.folder / "bulletin-data").rglob("*"):
            content = path.read_bytes() if path.is_file() else b""
            self.assertEqual([key for key in self.keys if key.encode() in content], [], path)
