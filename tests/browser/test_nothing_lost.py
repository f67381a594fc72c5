"""What can't be had again stays on the screen: credentials, pasted lists and typed texts."""

from urllib.request import Request, urlopen

from selenium.webdriver.common.keys import Keys

from tests.browser.class_case import PHONE, ClassCase
from tests.browser.driver import CONFIRM
from tests.browser.gestures import click, fill

LOSE_NEXT_REPLY = """
    const [send, operation] = [fetch, arguments[0]];
    window.fetch = async (url, options) => {
        const response = await send(url, options);
        if (url !== `api/${operation}`) return response;
        window.fetch = send;
        throw new TypeError('Failed to fetch');
    };
"""
KEEP = "#discard-text .plain:not(.icon)"
ESCAPE_AS_BACK = "addEventListener('keydown', (event) => event.stopImmediatePropagation(), true)"
"""Android's Back asks the browser to close a dialog, as Esc does, but the page sees no key."""


class NothingLostTests(ClassCase):
    def secrets(self, person):
        return [each.get_property("value") for each in person.find_all(".secret input")]

    def check_credentials(self, person, area, operation):
        """Create two credentials, of which the second loses its reply. Revoke the first, and return the other."""
        name = f"{area} input[required]"
        fill(person, name, f"{operation}1", Keys.ENTER)
        person.expect(lambda: len(person.find_all(f"{area} .rows li"))).to_equal(1)
        (old,) = self.secrets(person)
        person.run(LOSE_NEXT_REPLY, operation)
        fill(person, name, f"{operation}2", Keys.ENTER)
        person.find(f"{area} .error:not(:empty)")
        person.wait_until_idle()
        person.find(name).send_keys(Keys.ENTER)
        person.expect(lambda: len(self.secrets(person))).to_equal(2)
        person.wait_until_idle()
        self.assertEqual(len(person.find_all(f"{area} .rows li")), 2)
        self.check_screen(person, operation)
        (new,) = set(self.secrets(person)) - {old}
        person.find(f"{area} .rows [aria-label*='{operation}1']").click()
        person.confirm()
        person.expect(lambda: self.secrets(person)).to_equal([new])
        return new

    def test_new_credentials_outlast_other_changes_and_a_retry_creates_no_second_one(self):
        marta = self.enter("marta", (1200, 800))
        click(marta, "#settings-open")
        url = self.check_credentials(marta, "#webhooks", "create_webhook")
        marta.find("#settings-topic").send_keys("Limites", Keys.ENTER)
        marta.find("#toast:not(:empty)")
        self.assertEqual(self.secrets(marta), [url])
        request = Request(url, b'{"text": "Room 12 is booked"}', {"Content-Type": "application/json"})
        urlopen(request).close()
        click(marta, "#settings header button", KEEP, "#search-open", KEEP)
        marta.run("document.activeElement.blur()")  # Esc also closes a panel from outside
        marta.press(Keys.ESCAPE)
        click(marta, KEEP)
        self.assertEqual(self.secrets(marta), [url])
        click(marta, ".secret input")
        marta.run("document.activeElement.select(); document.execCommand('copy')")  # as Ctrl+C does
        click(marta, "#settings header button")
        marta.expect(lambda: self.secrets(marta)).to_equal([])

        marta.menu_entry("#open-bots").click()
        self.page.write("updates", token=self.check_credentials(marta, "#bots", "add_bot"))
        for close in (marta.driver.back, lambda: marta.press(Keys.ESCAPE)):
            close()
            click(marta, KEEP)
        click(marta, "#bots header button")
        marta.find(KEEP)
        self.check_screen(marta, "uncopied-token")
        click(marta, KEEP, "#bots .secret .add button", "#bots header button")
        marta.wait_until_gone("#bots")

    def test_the_buttons_of_a_long_question_are_on_a_small_screen(self):
        marta = self.enter("marta", (360, 664), language="es")
        click(marta, "#menu", "#new-channel", "#space-instead")
        marta.find("#space-name")
        script = """
            const { x, y, width, height } = arguments[0].getBoundingClientRect();
            return document.elementFromPoint(x + width / 2, y + height - 2) === arguments[0];
        """
        marta.expect(lambda: marta.run(script, marta.find(CONFIRM))).to_equal(True)
        self.check_screen(marta, "long-question")
        fill(marta, "#space-name", "Calculo", Keys.ENTER)
        marta.expect(lambda: marta.run(script, marta.find("#question .error:not(:empty)"))).to_equal(True)

    def test_a_draft_in_an_archived_channel_can_be_read_and_discarded(self):
        bia = self.enter("bia", PHONE, language="es")
        bia.open("/#geral")
        bia.find("#conversation:not(.threaded) #text[placeholder*=geral]").send_keys("Até amanhã")
        bia.expect(lambda: bia.first_visible("#stranded-draft")).to_equal(None)
        self.act("marta", "set", channel="geral", setting="arquivado", value=True)
        bia.expect_text("#stranded-draft blockquote").to_equal("Até amanhã")
        bia.driver.refresh()
        bia.expect_text("#stranded-draft blockquote").to_equal("Até amanhã")
        self.check_screen(bia, "stranded-draft")
        click(bia, "#stranded-draft .danger")
        bia.wait_until_gone("#stranded-draft")
        self.act("marta", "set", channel="geral", setting="arquivado")
        bia.expect_value("#text").to_equal("")

    def test_escape_the_close_button_and_any_number_of_backs_keep_a_pasted_list(self):
        for user in ("caio", "duda"):
            self.page.write("login", user=user, password="segredo1")
        marta = self.enter("marta", PHONE)
        click(marta, "#space-open")
        marta.paste(marta.find("#space-members-names"), "caio\nduda")
        marta.expect(lambda: len(marta.find_all("#space .chips li"))).to_equal(2)
        click(marta, "#tab-links", "#tab-members", "#space-members-names")
        marta.press(Keys.ESCAPE)
        click(marta, KEEP, "#space > header button", KEEP)
        marta.run(ESCAPE_AS_BACK)
        for _ in range(6):
            marta.press(Keys.ESCAPE)
            marta.wait_until_idle()
            marta.expect(lambda: len(marta.find_all("#space[open] .chips li"))).to_equal(2)
        if not marta.find_all("#discard-text"):
            marta.press(Keys.ESCAPE)
        click(marta, "#discard-text .danger")
        marta.wait_until_gone("#space[open]")
