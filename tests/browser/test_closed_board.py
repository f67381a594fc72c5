"""What a closed board shows to visitors, and to the people whom it has removed."""

from urllib.error import HTTPError

from selenium.webdriver.common.keys import Keys

from tests.browser.driver import WebRole
from tests.browser.gestures import PASSWORD, click, fill, log_in
from tests.browser.page_contents import wait_for_text
from tests.browser.school_case import SchoolCase

REMOVED = "You were removed from this board"


class ClosedBoardCase(SchoolCase):
    def set_up(self, policy):
        key = self.page.setup_link().partition("#setup=")[2]
        WebRole.write(
            self.page, "setup", key=key, user="root", password=PASSWORD, board_name="Sul", policy=policy
        )

    def visitor(self, name):
        person = self.person(name, language=self.language)
        person.open()
        return person


class VisitorTests(ClosedBoardCase):
    start_options = ("--closed-until-setup",)

    def try_login(self, person, name, password):
        fill(person, "#login-name", name)
        fill(person, "#login-password", password, Keys.ENTER)

    def test_a_stranger_learns_how_to_go_on_and_nothing_about_people(self):
        self.page.setup_link()
        visitor = self.visitor("Sofía Vega")
        wait_for_text(visitor, "#login-form .muted", "bulletin policy open")
        self.check_screen(visitor, "closed-until-setup")
        self.set_up("convite")
        self.write("root", "create_link", kind="invite", key="k" * 22)
        WebRole.write(self.page, "login", user=visitor.name, password=PASSWORD, invite="k" * 22)

        visitor.driver.refresh()
        wait_for_text(visitor, "#login-form .muted", "ask for an invitation link")
        self.try_login(visitor, "sofia vega", "a wrong guess")
        wait_for_text(visitor, "#login-problem", "The name or the password is wrong")
        self.assertNotIn("Sofía", visitor.find("#login-form").text)
        self.check_screen(visitor, "not-let-in")
        self.try_login(visitor, "sofia vega", PASSWORD)
        click(visitor, "#login-yes")
        visitor.find("#chat")


class RemovedPersonTests(ClosedBoardCase):
    def remove_and_expect_notice(self, person):
        person.find("#text")
        self.write("root", "set", setting="banido", which=person.name, value=True)
        wait_for_text(person, "#login-problem", REMOVED)

    def test_her_open_page_tells_her(self):
        self.set_up("aberto")
        without_password = self.visitor("caio")
        fill(without_password, "#login-name", "caio", Keys.ENTER)
        self.remove_and_expect_notice(without_password)

        self.write("bia", "login")
        self.write("root", "set", setting="politica", value="convite")
        pupil = self.visitor("bia")
        log_in(pupil)
        self.remove_and_expect_notice(pupil)
        self.check_screen(pupil, "removed")


class RemovalTests(ClosedBoardCase):
    """``bia`` owns the class 7A with root, and has a webhook in it."""

    def setUp(self):
        super().setUp()
        self.set_up("contas")
        self.write("bia", "login")
        self.write("root", "set", setting="politica", value="convite")
        self.write("root", "create_space", space="7A", owners=["bia"])
        self.write("bia", "create_webhook", channel="7A", name="notas", key="bib_" + "w" * 32)
        self.write("root", "create_link", kind="join", space="7A", key="j" * 22)
        self.head.open()
        log_in(self.head)
        self.head.find("#invite-shortcut")

    def link_ids(self, **scope):
        return {link["id"] for link in self.write("root", "links", **scope)["links"]}

    def webhooks(self):
        return [webhook["name"] for webhook in self.write("root", "webhooks")["webhooks"]]

    def test_removal_from_the_board_replaces_her_invitations(self):
        head = self.head
        self.write("root", "create_link", kind="invite", key="i" * 22)
        self.write("root", "set", setting="convite", value="turma")
        self.write("bia", "add_bot", name="deployer", key="bib_" + "d" * 32)
        self.write("bia", "channel", channel="salaries", private=True)
        head.menu_entry("#open-people").click()
        click(head, "#people-list [data-key='bia'] button", "#remove-person")
        wait_for_text(head, "#removed-webhooks", "notas")
        wait_for_text(head, "#replaced-invitations", "7A")
        head.expect_text("#question").to_match("(?s)deployer.*salaries")
        self.check_screen(head, "remove-from-board")
        head.confirm()
        head.find("#new-invitations .share")
        self.check_screen(head, "new-invitations")
        links = head.run(
            "return [...document.querySelectorAll('#new-invitations input')].map((it) => it.value)"
        )
        self.assertEqual((len(links), self.webhooks()), (2, []))
        for number, link in enumerate(links):
            WebRole.write(
                self.page, "login", user=f"new {number}", password=PASSWORD, invite=link.partition("=")[2]
            )
        for old in "i" * 22, "j" * 22, "turma":
            with self.assertRaises(HTTPError) as refused:
                WebRole.write(self.page, "login", user="bia maria", password=PASSWORD, invite=old)
            refused.exception.close()

    def test_a_demotion_names_her_webhooks(self):
        head = self.head
        head.menu_entry("#open-people").click()
        click(head, "#tab-classes", "#class-rows button", "#space-members select [value=membro]")
        wait_for_text(head, "#removed-webhooks", "notas")
        self.check_screen(head, "demote")
        head.confirm()
        head.wait_until_gone("#removed-webhooks")
        self.assertEqual(self.webhooks(), [])

    def test_a_move_names_her_webhooks_and_keeps_them_on_request(self):
        head = self.head
        self.write("root", "create_space", space="7B")
        self.write("bia", "channel", channel="lab", private=True, threads=True)
        self.write("bia", "create_webhook", channel="lab", name="sensor", key="bib_" + "s" * 32)
        self.write("bia", "set", channel="lab", setting="papel", which="root", value="dono")
        click(head, "#channels a:has([data-kind='threads private'])", "#settings-open")
        click(head, "#settings-move", "#move-space [value='7B']")
        wait_for_text(head, "#removed-webhooks", "sensor")
        self.check_screen(head, "move-with-webhooks")
        click(head, "#keep-webhooks")
        head.confirm()
        head.wait_until_gone("#removed-webhooks")
        self.assertEqual(sorted(self.webhooks()), ["notas", "sensor"])

    def test_removal_from_a_class_names_her_webhooks_and_replaces_its_link(self):
        head, before = self.head, self.link_ids(space="7A")
        head.menu_entry("#open-people").click()
        click(head, "#tab-classes", "#class-rows button", "#space-members .icon.danger")
        wait_for_text(head, "#removed-webhooks", "notas")
        self.check_screen(head, "remove-from-class")
        click(head, "#keep-webhooks")
        head.confirm()
        head.find("#space .share")
        self.assertEqual(self.webhooks(), ["notas"])
        self.assertTrue(self.link_ids(space="7A").isdisjoint(before))
