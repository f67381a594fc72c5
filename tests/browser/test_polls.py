"""A class votes on a date."""

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.test_channel import texts, wait_for_texts
from tests.support.optional import AXE_CORE

REQUESTS = "const count = performance.getEntriesByType('resource').length; performance.clearResourceTimings(); return count"


class PollTests(BrowserCase):
    def check_screen(self, person, name):
        if self.can_use(AXE_CORE):
            self.assertEqual(person.accessibility_violations(), {}, name)

    def create_poll(self, person, question, *options, multiple=False):
        person.find("#new-poll").click()
        person.driver.switch_to.active_element.send_keys(question)
        for option in options:
            person.driver.switch_to.active_element.send_keys(Keys.ENTER)
            person.driver.switch_to.active_element.send_keys(option)
        if multiple:
            person.find("#question .tick input").click()
        self.check_screen(person, "new poll")
        person.find("#question footer button:last-child").click()

    def test_class_votes_in_an_announcement_channel_and_sees_live_counts(self):
        marta = {
            "user": "marta",
            "token": self.page.write("login", user="marta", password="segredo1")["token"],
        }
        self.page.write("channel", **marta, channel="avisos", announcements=True)
        teacher, student = self.person("marta"), self.person("ana", size=(390, 760))
        teacher.open("/#avisos")
        teacher.find("#login-name").send_keys("marta", Keys.ENTER)
        teacher.find("#login-password").send_keys("segredo1", Keys.ENTER)
        student.open("/#avisos")
        student.find("#login-name").send_keys("ana", Keys.ENTER)

        self.create_poll(teacher, "Quando fazemos a prova?", "sexta", "sexta")
        teacher.wait_until(lambda: texts(teacher, "#question .error") != [""], "the refusal of equal options")
        teacher.find_all(".poll-options input")[1].send_keys(
            " que vem, <b>depois</b> do feriado", Keys.ENTER, "sábado"
        )
        teacher.find("#question footer button:last-child").click()
        wait_for_texts(
            student, ".poll .option bdi", ["sexta", "sexta que vem, <b>depois</b> do feriado", "sábado"]
        )
        wait_for_texts(teacher, ".poll .count", ["0", "0", "0"])
        self.assertNotIn("edit", teacher.post_actions(teacher.find(".post")))

        options = student.find_all(".poll .option")
        options[0].click()
        options[2].send_keys(Keys.ENTER)
        wait_for_texts(teacher, ".poll .count", ["0", "0", "1"])
        student.run(REQUESTS)
        for user, option in (("bia", 3), ("caio", 1), ("dora", 3)):
            self.page.write("vote", user=user, channel="avisos", seq=1, options=[option])
        wait_for_texts(student, ".poll .count", ["1", "0", "3"])
        self.assertEqual(
            (student.run(REQUESTS), student.run("return document.activeElement.ariaPressed")), (0, "true")
        )
        self.check_screen(student, "poll")
        student.find(".poll footer button").click()
        wait_for_texts(student, ".poll-voters li", ["caio", "ana", "bia", "dora"])
        self.check_screen(student, "votes")
        student.find("#poll-votes header button").click()
        student.find(".poll [aria-pressed=true]").click()
        wait_for_texts(teacher, ".poll .count", ["1", "0", "2"])

        self.create_poll(teacher, "Quais temas revisamos?", "Raft", "Relógios", multiple=True)
        student.find(".poll.multiple")
        student.run("document.querySelectorAll('.multiple .option').forEach((option) => option.click())")
        wait_for_texts(teacher, ".multiple .count", ["1", "1"])
        self.assertEqual(student.console_errors(), [])
