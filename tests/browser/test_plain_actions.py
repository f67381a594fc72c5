"""An action does what its words say, and no more. The screens are a phone's, in Spanish."""

from tests.browser.class_case import PASSWORD, ClassCase
from tests.browser.gestures import click, fill
from tests.browser.page_contents import card

SMALL_PHONE, ABOVE_KEYBOARD, KEY = (360, 664), (360, 380), "k" * 22
IS_ON_TOP = """
    const node = document.querySelector(arguments[0]);
    const { x, y, width, height } = node.getBoundingClientRect();
    return node.contains(document.elementFromPoint(x + width / 2, y + height / 2));
"""
# One script, because the confirmation soon goes. A hit test skips whatever is inert.
CONFIRM_UNDER_DRAWER = """
    document.querySelector('#question footer button:not(.plain)').click();
    await new Promise((resolve) => setTimeout(resolve));
    document.getElementById('conversation').inert = false;
"""
ROWS = """
    const buttons = [...document.querySelectorAll(`${arguments[0]} button`)].filter((each) => each.checkVisibility());
    return [buttons.length, new Set(buttons.map((each) => each.getBoundingClientRect().top)).size];
"""


class ActionTests(ClassCase):
    def phone(self, user):
        return self.enter(user, SMALL_PHONE, language="es")

    def check_one_row(self, person, selector, name):
        person.find(f"{selector} button")
        self.assertEqual(person.run(ROWS, selector), [2, 1])
        self.check_screen(person, name)

    def test_a_teacher_hands_over_her_class_and_the_next_pupil_on_a_device_joins(self):
        self.act("marta", "create_link", kind="join", key=KEY, space="Calculo")
        marta = self.phone("marta")
        leave = "#space-members .rows li:has([data-user=marta]) .danger"
        click(marta, "#space-open", leave)
        marta.find("#link-ends")
        self.check_one_row(marta, "#question footer", "link-ends")
        click(marta, "#question footer .plain")
        marta.find("#space-members .rows li:has([data-user=tiago]) option[value=dono]").click()
        marta.expect_text("#question").to_contain("anónima")
        marta.confirm()
        marta.wait_until_gone("#question[open]")
        click(marta, leave)
        marta.expect_text("#link-passes").to_contain("Tiago")
        marta.confirm()
        marta.wait_until_gone("#space[open]")

        tablet = self.phone("bia")
        tablet.open(f"/#join={KEY}")
        tablet.find("#not-me")
        self.check_screen(tablet, "not-me")
        click(tablet, "#not-me")
        tablet.expect_value("#login-name").to_equal("")
        fill(tablet, "#login-name", "caio")
        fill(tablet, "#login-password", PASSWORD, "\n")
        tablet.expect_text("#space-open").to_equal("Calculo")
        self.assertIn("caio", self.act("tiago", "space_members", space="Calculo")["members"])
        tablet.expect(lambda: tablet.run("return localStorage['read/bia'] ?? null")).to_equal(None)

    def test_moderation_asks_before_it_deletes_and_the_log_names_the_class(self):
        self.appoint("marta")
        self.act("marta", "set", setting="silenciado", which="jp", value=10**9)
        self.act("bia", "report", seq=1)
        self.act("bia", "publish", message="Uma dúvida")
        marta = self.phone("marta")
        mutes = self.act("marta", "settings")["settings"]["silenciado"]
        marta.open("/#/reports")
        click(marta, "#reports [data-action=mute]")
        self.check_one_row(marta, "#question footer", "mute-author")
        marta.confirm()
        marta.wait_until_gone("#question[open]")
        self.assertEqual(self.act("marta", "settings")["settings"]["silenciado"], mutes)
        click(marta, "#reports [data-action=dismiss]")
        marta.confirm()
        marta.wait_until_gone("#reports article")
        click(marta, "#reports header button")

        marta.open("/#Calculo")
        click(marta, "#space-open", "#space-muted-delete")
        fill(marta, "#space-muted-names", "bia,jp,")
        marta.find("#space-muted .chips li + li")
        self.check_screen(marta, "roster-mute")
        click(marta, "#space-muted .add > button")
        marta.find("#question .danger")
        self.assertEqual(self.act("marta", "settings")["settings"]["silenciado"]["jp"], mutes["jp"])
        self.assertFalse(self.act("marta", "history")["messages"][-1].get("deleted"))
        marta.confirm()
        marta.find("#space-muted-deleted:not(:empty)")
        click(marta, "#space header button", "#settings-open")
        marta.expect_text("#settings-delete").to_equal("Eliminar espacio")
        click(marta, "#settings-delete")
        self.check_one_row(marta, "#question footer", "trash-space")
        marta.confirm()
        marta.wait_until_gone("#question[open]")

        marta.set_viewport(1200, 800)
        marta.menu_entry("#open-board").click()
        click(marta, "#tab-audit")
        marta.expect_text("#audit-log li").to_contain("(espacio)")
        self.assertNotIn("#", marta.find("#audit-log li").text)
        self.check_screen(marta, "audit-log")

    def test_a_confirmation_shows_above_the_drawer(self):
        marta = self.phone("marta")
        click(marta, "#menu", "#all-read")
        marta.find("#question[open]")
        self.assertTrue(marta.run(CONFIRM_UNDER_DRAWER + IS_ON_TOP, "#toast"))
        marta.find("#side.open")

    def test_the_answers_of_a_banner_share_a_row(self):
        self.act("marta", "publish", message="Pode, sim.", reply=1)
        jp = self.phone("jp")
        click(jp, card(1))
        self.check_one_row(jp, "#prompt", "did-it-answer")
        jp.find("#text").send_keys("Obrigado")
        self.check_one_row(jp, "#send-as", "send-as")
        jp.set_viewport(*ABOVE_KEYBOARD)
        jp.expect(lambda: jp.run(IS_ON_TOP, "#send-solved")).to_equal(True)
        jp.set_viewport(*SMALL_PHONE)
        jp.open("/#geral")
        self.check_one_row(jp, "#notification-offer", "notification-offer")
