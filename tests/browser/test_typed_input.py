"""People type names, filters and texts that don't quite fit, and the page says what is wrong."""

import json
import tempfile
from pathlib import Path
from urllib.request import Request, urlopen

from selenium.webdriver import ActionChains
from selenium.webdriver.common.keys import Keys

from tests.browser.base import ScreenCase
from tests.browser.driver import WAIT_TIMEOUT_SECONDS, Person, WebRole
from tests.browser.gestures import fill
from tests.browser.page_contents import wait_for_text
from tests.browser.started_board import StartedBoard

MEMBER = "Vitória Conceição"
PASSWORD = "bolo de fubá"
INVITATION = "i" * 22
WEBHOOK_KEY = "bib_" + "k" * 32


class TypedInputTests(ScreenCase):
    language = "pt-BR"

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-browser-")
        self.addCleanup(folder.cleanup)
        self.board = StartedBoard(Path(folder.name))
        self.addCleanup(self.board.stop)
        key = self.board.setup_link().partition("=")[2]
        founder = {"user": MEMBER, "password": PASSWORD, "board_name": "Turma", "policy": "convite"}
        self.token = WebRole.write(self.board, "setup", key=key, **founder)["token"]
        self.person = Person(self.board, MEMBER, self.language)
        self.addCleanup(self.person.quit)

    def write(self, operation, **fields):
        return WebRole.write(self.board, operation, user=MEMBER, token=self.token, **fields)

    def refused_login(self, name, password):
        """Try to log in on a fresh page, and return all that the form then shows."""
        person = self.person
        person.open()
        wait_for_text(person, "#login-form h1", "Turma")
        fill(person, "#login-name", name)
        fill(person, "#login-password", password, Keys.ENTER)
        person.find("#login-invited")
        return person.find("#login-form").text

    def test_members_and_strangers_get_the_same_hint_and_can_use_an_invitation(self):
        person = self.person
        shown = {self.refused_login(*each) for each in ((MEMBER, "not this one"), ("vitoria", PASSWORD))}
        self.assertEqual(len(shown), 1)
        person.expect(lambda: person.find_all("#login-invite")[0].is_displayed()).to_be_absent()
        self.check_screen(self.person, "login")
        self.write("create_link", kind="invite", key=INVITATION)
        person.find("#login-invited").click()
        fill(person, "#login-invite", "expired", Keys.ENTER)
        person.find("#login-problem")
        self.check_screen(self.person, "login-invitation")
        self.write("create_link", kind="invite", key="t" * 22, teacher=True)
        fill(person, "#login-invite", f"{self.board.address}/#invite={'t' * 22}", Keys.ENTER)
        wait_for_text(person, "#me", "vitoria")
        self.assertEqual([each["name"] for each in self.write("teachers")["people"]], ["vitoria"])
        self.check_no_login_stays_hidden()

    def check_no_login_stays_hidden(self):
        """Neither somebody else's reset link nor cleared storage leaves a way in without the password."""
        person = self.person
        token = WebRole.write(self.board, "login", user="vitoria", password=PASSWORD)["token"]
        WebRole.write(self.board, "login", user="rui", password=PASSWORD, invite=INVITATION)
        self.write("create_link", kind="reset", key="r" * 22, which="rui")
        person.open("/#@rui")
        fill(person, "#text", "rascunho")
        person.open("/#reset=" + "r" * 22)
        fill(person, "#reset-password", PASSWORD, Keys.ENTER)
        wait_for_text(person, "#me", "rui")
        stored = "return JSON.stringify([{...localStorage}, {...sessionStorage}])"
        person.wait_until(lambda: "vitoria" not in person.run(stored), "nothing of hers is stored")
        settings = WebRole.write(self.board, "settings", user="vitoria", token=token)["settings"]
        self.assertEqual(len(settings["ficha"]), 1)  # the test's own login

        person.open("/icon.svg")
        person.run("localStorage.clear(); sessionStorage.clear(); localStorage['bulletin / visited'] = 'yes'")
        person.open()
        fill(person, "#login-name", "rui", Keys.ENTER)
        password = person.find("#login-password")
        person.wait_until(lambda: person.driver.switch_to.active_element == password, "asked for it")
        password.send_keys(PASSWORD, Keys.ENTER)
        wait_for_text(person, "#me", "rui")

    def test_webhooks_filters_channel_names_and_long_values(self):
        """The steps share one board and one browser."""
        for channel in ("geral", "festa", "dúvidas"):
            self.write("channel", channel=channel)
            self.write("publish", channel=channel, message=f"bolo de {channel}")
        self.write("set", channel="dúvidas", setting="arquivado", value=True)
        self.person.open("/#geral")
        fill(self.person, "#login-name", MEMBER)
        fill(self.person, "#login-password", PASSWORD, Keys.ENTER)
        self.check_webhook_posts_stand_apart()
        self.check_search_filters()
        self.check_existing_channel_names()
        self.check_unsaved_edit()
        self.check_partly_refused_settings()
        self.check_double_click()
        self.check_long_values()

    def check_webhook_posts_stand_apart(self):
        self.write("create_webhook", channel="geral", name="ci", key=WEBHOOK_KEY)
        for color, text in (("good", "Build 11"), ("#d00000", "Build 12")):
            body = json.dumps({"attachments": [{"color": color, "text": text}]}).encode()
            request = Request(f"{self.board.address}/hooks/geral/ci/{WEBHOOK_KEY}", body)
            urlopen(request, timeout=WAIT_TIMEOUT_SECONDS).close()
        self.person.wait_for_posts(["🟢 Build 11", "🔴 Build 12"])
        self.person.expect(
            lambda: [face.is_displayed() for face in self.person.find_all(".post > .face")]
        ).to_equal([True] * 3)
        self.check_screen(self.person, "webhooks")

    def check_search_filters(self):
        person = self.person
        person.find("#search-open").click()
        fill(person, "#search-text", "bolo de: vitoria em:geral em: festa", Keys.ENTER)
        person.wait_until(
            lambda: [hit.text for hit in person.find_all("#found .exact mark")] == ["bolo"] * 2, "two hits"
        )
        self.check_results_show_the_sought_word()
        fill(person, "#search-text", "-bolo", Keys.ENTER)
        wait_for_text(person, "#search-state", "aspas")
        fill(person, "#search-text", "bolo em:praia", Keys.ENTER)
        wait_for_text(person, "#search-state", "em:praia")
        self.check_screen(self.person, "search")
        person.run("arguments[0].value = 'é'.repeat(40000)", person.find("#search-text"))
        person.find("#search-text").send_keys(Keys.ENTER)
        wait_for_text(person, "#search-state", "768")
        person.find("#search > header button").click()

    def check_results_show_the_sought_word(self):
        person, opening = self.person, "Caros responsáveis, seguem os avisos desta semana. " * 4
        texts = f"{opening}\n\nO plano anual mudou.", f"{opening}https://example.org/7a/Plano%20Anual.pdf"
        for text in texts:
            self.write("publish", channel="geral", message=text)
        fill(person, "#search-text", "anual", Keys.ENTER)
        in_sight = """return [...document.querySelectorAll('#found .exact mark')].map((mark) =>
          mark.getBoundingClientRect().bottom <= mark.closest('.excerpt').getBoundingClientRect().bottom + 1)"""
        for width in 320, 1200:
            person.set_viewport(width, 800)
            person.expect(lambda: person.run(in_sight)).to_equal([True, True])

    def check_existing_channel_names(self):
        person = self.person
        person.find("#new-channel").click()
        fill(person, "#channel-name", "dúvidas", Keys.ENTER)
        person.find("#question .error")
        person.expect(lambda: person.run("return location.hash")).to_remain("#geral")
        self.check_screen(self.person, "archived")
        fill(person, "#channel-name", "festa", Keys.ENTER)
        person.find("#toast:not(:empty)")
        wait_for_text(person, "#title", "festa")
        self.check_screen(self.person, "existing")

    def check_unsaved_edit(self):
        person = self.person
        person.wait_for_posts(["bolo de festa"])
        person.find("#text").send_keys(Keys.UP, " junina")
        for button, text in ((".plain", "bolo de festa junina"), ("button:last-child", "")):
            person.press_action(person.find(".post"), "reply")
            person.find(f"#question footer {button}").click()
            person.wait_until_gone("#question")
            person.expect_value("#text").to_equal(text)
        person.find("#answering-cancel").click()

    def check_partly_refused_settings(self):
        """The title is saved before the topic is refused, and can still be changed back."""
        person = self.person
        person.find("#settings-open").click()
        person.run("arguments[0].value = 'x'.repeat(9000)", person.find("#settings-topic"))
        fill(person, "#settings-name", "baile", Keys.ENTER)
        person.find("#settings-form .error:not(:empty)")
        wait_for_text(person, "#title", "baile")
        person.find("#settings-topic").clear()
        fill(person, "#settings-name", "festa", Keys.ENTER)
        wait_for_text(person, "#title", "festa")
        person.wait_until_gone("#settings")

    def check_double_click(self):
        """The second click does not undo the first."""
        person = self.person
        ActionChains(person.driver).double_click(person.find("#new-channel")).perform()
        person.find("#channel-name").send_keys(Keys.ESCAPE)

    def check_long_values(self):
        """No field cuts a value short, and the board says how much of it fits."""
        person = self.person
        person.expect_all("[maxlength]").to_be_absent()
        person.find("#new-channel").click()
        fill(person, "#channel-name", "a" * 70, Keys.ENTER)
        wait_for_text(person, "#question .error", "64")
        self.check_screen(self.person, "long-name")
        person.press(Keys.ESCAPE)
        person.find("#discard-text .danger").click()
        person.set_viewport(390, 640)
        person.find("#settings-open").click()
        person.find("#settings-edit").click()
        fill(person, "#settings-name", "ã" * 40, Keys.ENTER)
        wait_for_text(person, "#settings-form .error", "32")
        script = """const {x, bottom} = arguments[0].getBoundingClientRect();
            return document.elementFromPoint(x + 5, bottom - 5) === arguments[0]"""
        person.expect(lambda: person.run(script, person.find("#settings-form .error"))).to_be_true()
        self.check_screen(self.person, "long-title")
        person.press(Keys.ESCAPE)
        person.find("#discard-text")
