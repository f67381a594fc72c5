"""The setup of a board that strangers have used before."""

from urllib.error import HTTPError

from tests.browser.driver import WebRole
from tests.browser.gestures import PASSWORD, click, fill
from tests.browser.page_contents import wait_for_text
from tests.browser.school_case import SchoolCase

LOSE_CONNECTION_AFTER_SETUP = """
    const original = window.fetch;
    window.fetch = async (url, options) => {
        if (window.isCut) throw new TypeError('Failed to fetch');
        const response = await original(url, options);
        window.isCut = String(url).endsWith('api/setup');
        return response;
    };
"""

SCHOOL = {"finalidade": "escola", "contato": "professores", "limite_ritmo": True, "provas_dias": 185}


class SetupTests(SchoolCase):
    def setUp(self):
        super().setUp()
        self.link = self.page.setup_link()
        WebRole.write(self.page, "channel", channel="geral")
        WebRole.write(self.page, "create_webhook", channel="geral", name="ofertas", key="bib_" + "k" * 32)

    def fill_in(self, purpose):
        self.head.driver.get(self.link)
        fill(self.head, "#setup-board", "Escola Aurora")
        fill(self.head, "#setup-name", "root")
        fill(self.head, "#setup-password", PASSWORD)
        click(self.head, f"#setup [value={purpose}]")
        wait_for_text(self.head, "#earlier-webhooks", "ofertas")

    def webhooks(self):
        return [webhook["name"] for webhook in self.write("root", "webhooks")["webhooks"]]

    def assert_whole_school(self):
        settings = self.write("root", "settings")["settings"]
        self.assertEqual({name: settings[name] for name in SCHOOL}, SCHOOL)
        self.assertEqual((settings["anuncios"], self.webhooks()), (["geral"], []))

    def test_it_is_whole_although_the_connection_drops_after_its_first_request(self):
        self.fill_in("escola")
        self.check_screen(self.head, "setup-with-webhooks")
        self.head.run(LOSE_CONNECTION_AFTER_SETUP)
        click(self.head, "#setup > button")
        self.head.wait_until_gone("#setup")
        self.assert_whole_school()

    def test_pupils_earlier_channel_does_not_keep_the_contact_rule_off(self):
        self.write("bia", "login")
        self.write("eva", "channel", channel="secreto", private=True)
        self.write("eva", "set", channel="secreto", setting="papel", which="bia", value="membro")
        self.fill_in("escola")
        click(self.head, "#keep-accounts", "#setup > button")
        self.head.find("#needs-review")
        self.check_screen(self.head, "needs-review")
        self.assert_whole_school()

    def test_a_strangers_account_is_removed_only_by_choice(self):
        self.write("eva", "channel", channel="avisos")
        self.fill_in("equipe")
        wait_for_text(self.head, "#earlier-accounts", "eva")
        self.head.find("#setup:invalid")
        self.check_screen(self.head, "setup-with-accounts")
        click(self.head, "#remove-accounts", "#setup > button")
        self.head.wait_for_channels()
        self.assertEqual(self.write("root", "settings")["settings"]["adesao"], False)  # It has two channels.
        with self.assertRaises(HTTPError) as refused:
            self.write("eva", "publish", channel="avisos", message="oi")
        refused.exception.close()

    def test_a_new_team_joins_its_channels_and_everybody_is_in_the_first(self):
        self.fill_in("equipe")
        click(self.head, "#setup > button")
        self.head.find("#browse-open")
        self.assertEqual(self.write("root", "settings")["settings"]["para_todos"], ["geral"])

    def test_an_open_board_keeps_its_webhooks_and_is_promised_no_guests(self):
        self.fill_in("equipe")
        self.head.expect_text("#purposes").to_contain("guests")
        click(self.head, "#setup summary", "#setup [value=aberto]")
        self.head.expect_text("#purposes").not_to_contain("guests")
        self.head.wait_until_gone("#earlier-webhooks:not([hidden])")
        click(self.head, "#setup > button")
        self.head.wait_for_channels()
        self.assertEqual(self.webhooks(), ["ofertas"])
