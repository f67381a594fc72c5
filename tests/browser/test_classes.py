"""Follows ``docs/using/school.md`` through a term, as an administrator who is in no class."""

from selenium.webdriver.common.keys import Keys

from tests.browser.gestures import PASSWORD, click, fill
from tests.browser.page_contents import wait_for_texts
from tests.browser.school_case import SchoolCase

PHONE = (375, 667)
ROWS = "#class-rows bdi"
FAIL_ONCE = """
    const [space, original] = [arguments[0], window.fetch];
    window.fetch = (url, options) => {
        if (!`${url}`.includes('set_roles') || !options.body.includes(space)) return original(url, options);
        window.fetch = original;
        return Promise.reject(new TypeError('offline'));
    };
"""
HOLD_WRITES = """
    const original = window.fetch;
    const { promise, resolve } = Promise.withResolvers();
    window.fetch = async (url, options) => {
        if (`${url}`.endsWith('api/set')) {
            window.release = resolve;
            await promise;
        }
        return original(url, options);
    };
"""


class ClassesTests(SchoolCase):
    language = "pt-BR"

    def setUp(self):
        super().setUp()
        key = self.page.setup_link().partition("#setup=")[2]
        self.write("root", "setup", key=key, password=PASSWORD, board_name="Escola", policy="contas")
        for user in "rui", "ana", "bia", "moni":
            self.write(user, "settings")
        self.write("ana", "create_space", space="Clube", members=["bia"])
        # She is no teacher yet, so this class is approved only through its creator.
        self.write("marta", "create_space", space="Artes 7A", members=["ana", "bia"], moderators=["moni"])
        for user in "marta", "rui":
            self.write("root", "set", setting="convida", which=user, value=True)
        self.write("marta", "create_space", space="Física 7A", members=["ana", "bia"])
        self.write("rui", "create_space", space="Artes 7B", moderators=["ana"])
        self.write("rui", "create_space", space="Física 7B")
        self.write("root", "set", setting="finalidade", value="escola")
        self.write("root", "set", setting="contato", value="professores")

    def spaces(self, field, **selection):
        listed = self.write("root", "spaces", all=True, **selection)["spaces"]
        return {each["name"]: each.get(field) for each in listed}

    def confirm(self):
        self.head.confirm()
        self.head.wait_until_gone("#question[open]")

    def open_person(self, user):
        click(self.head, "#tab-people", f"#people-list [data-key={user}] button")

    def expect_warning(self, *titles):
        for title in titles:
            self.head.expect_text("#last-teacher").to_contain(title)
        self.head.press(Keys.ESCAPE)

    def test_administrator_runs_a_term(self):
        self.head.log_in_with_password(PASSWORD)
        self.head.menu_entry("#open-classes").click()
        wait_for_texts(self.head, ROWS, ["Artes 7A", "Artes 7B", "Física 7A", "Física 7B"])
        self.check_screen(self.head, "classes")
        self.see_warnings()
        self.replace_teacher()
        self.head.set_viewport(*PHONE)
        self.move_pupil()
        self.end_term()
        self.remove_last_teacher()
        self.assertEqual(self.spaces("role", member="root"), {})

    def see_warnings(self):
        head = self.head
        click(head, "#class-rows button", "#space-members li:first-child option[value=membro]")
        self.expect_warning("Artes 7A")
        click(head, "#space-members li:first-child .danger")
        self.expect_warning("Artes 7A")
        click(head, "#space > header button", "#tab-board", "#review-teachers")
        click(head, "#teacher-list [value=marta]", "#teacher-list [value=rui]", "#purpose-form button")
        self.expect_warning("Física 7A", "Física 7B")
        head.find("#admin > .error:not(:empty)")
        self.open_person("marta")
        for button in "#allow-inviting", "#remove-person":
            click(head, button)
            self.expect_warning("Artes 7A", "Física 7A")
            head.wait_until_idle()

    def replace_teacher(self):
        head = self.head
        click(head, "#person-classes", "#tick-all", "#hand-over", "#substitute [value=rui]")
        click(head, "#predecessor-leaves")
        head.find("#predecessor-links")
        self.write("marta", "create_link", kind="join", space="Física 7A", key="k" * 22)
        self.check_screen(head, "substitute")
        self.confirm()
        self.assertEqual(self.spaces("role", member="marta"), {})
        (link,) = self.write("rui", "links", space="Física 7A")["links"]
        self.assertEqual(link["creator"], "rui")
        self.write("rui", "revoke_link", space="Física 7A", link=link["id"])
        click(head, "#step-back", "#remove-person")
        head.find("#remove-delete")
        head.expect_all("#last-teacher").to_be_absent()
        self.confirm()
        click(head, "#tab-classes", "#class-group [value=unapproved]", "#tick-all", "#assign-teacher")
        click(head, "#substitute [value=rui]")
        self.confirm()
        self.assertEqual(list(self.spaces("teachers").values()), [["rui"]] * 5)
        self.assertEqual(
            list(self.spaces("approval").values()), ["stored", "stored", "none", "stored", "stored"]
        )

    def move_pupil(self):
        head, before = self.head, self.spaces("role", member="ana")
        self.open_person("ana")
        click(head, "#person-classes")
        fill(head, "#class-search", "7a")
        click(head, "#tick-all", "#move-person", "#tick-all", "#finish-move")
        head.run(FAIL_ONCE, "Física 7B")
        head.confirm()
        head.find("#question .error:not(:empty)")
        self.assertEqual(self.spaces("role", member="ana"), before)
        self.confirm()
        moved = {"Artes 7B": "moderator", "Clube": "owner", "Física 7B": "member"}
        self.assertEqual(self.spaces("role", member="ana"), moved)

    def end_term(self):
        head = self.head
        self.write("rui", "publish", channel="Física 7B", message="Prova amanhã")
        click(head, "#tab-classes", "#tick-all", "#archive-classes")
        wait_for_texts(head, ".class-preview li:has(strong) bdi", ["Física 7B"])
        self.confirm()
        click(head, "#class-group [value=archived]", "#class-rows [value='Física 7B']", "#reopen-classes")
        self.confirm()
        wait_for_texts(head, ROWS, ["Artes 7A", "Artes 7B", "Física 7A"])
        click(head, "#tick-all", "#trash-classes")
        self.write("rui", "set", channel="Artes 7B", setting="arquivado", whole_space=True)  # reopens it
        self.confirm()
        self.assertEqual(self.spaces("archived"), {"Artes 7B": False, "Clube": False, "Física 7B": False})

    def remove_last_teacher(self):
        head = self.head
        self.write("root", "set", setting="convida", which="moni", value=True)
        self.write("moni", "create_space", space="Música")
        self.open_person("rui")
        click(head, "#remove-person")
        self.confirm()
        click(head, "#admin > header button")
        head.open()  # Her next visit begins at Home, although she is in no class.
        head.expect_text("#home-classes bdi").to_equal("Artes 7B, Física 7B")
        click(head, "#home-classes button", "#tick-all", "#archive-classes")
        wait_for_texts(head, ".class-preview bdi", ["Física 7B", "Artes 7B"])
        self.confirm()
        click(head, "#admin > header button")
        head.wait_until_gone("#home-classes:not([hidden])")

    def test_substitute_gets_each_role_and_loses_none(self):
        self.write("root", "create_space", space="Docentes", members=["marta"])
        self.write("root", "create_space", space="Feira", moderators=["marta"], members=["rui"])
        self.write("rui", "set_roles", space="Física 7B", members=["marta"])
        self.head.log_in_with_password(PASSWORD)
        self.head.menu_entry("#open-people").click()
        self.open_person("marta")
        click(self.head, "#person-classes", "#tick-all", "#hand-over", "#substitute [value=rui]")
        self.confirm()
        self.head.expect_text("#class-status").to_contain("rui")
        roles = self.spaces("role", member="rui")
        self.assertEqual(
            [roles[name] for name in ("Docentes", "Feira", "Física 7A", "Física 7B")],
            ["member", "moderator", "owner", "owner"],
        )

    def test_pasted_list_offers_to_remove_the_members_who_have_left(self):
        self.write("marta", "set_roles", space="Física 7A", members=["moni"])
        self.write("marta", "create_link", kind="join", space="Física 7A", key="k" * 22)
        for user in "caio", "dora":
            self.write(user, "settings")
        marta = self.person("marta", size=PHONE)
        marta.log_in_with_password(PASSWORD, "/#Física 7A")
        click(marta, "#space-open")
        rows = "ana;Left/bia;Withdrawn/moni;Transferred/moni;Active/caio;Active/dora;Left".replace("/", "\n")
        marta.paste(marta.find("#space-members-names"), f"User;Status\n{rows}")
        marta.expect_text("#space-members .inactive").to_match(r": .dora \(Left\).$")
        marta.expect_text("#space-members .staying").to_match(r": .ana \(Left\); bia \(Withdrawn\). ")
        self.check_screen(marta, "staying-members")
        click(marta, ".remove-staying")
        wait_for_texts(marta, "#question .affected li", ["ana", "bia"])
        self.check_screen(marta, "remove-staying-members")
        marta.confirm()
        marta.find("#space .share")
        click(marta, "#space [role=tab]")
        marta.wait_until_gone("#space-members .staying")
        click(marta, "#space-members .add > button")
        marta.expect(lambda: self.write("marta", "space_members", space="Física 7A")["members"]).to_equal(
            ["caio", "moni"]
        )

    def test_back_closes_one_dialog_at_a_time_and_stops_a_batch(self):
        head = self.head
        head.log_in_with_password(PASSWORD)
        head.menu_entry("#open-people").click()
        click(head, "#tab-classes", "#tick-all", "#archive-classes")
        place = head.run("return location.hash")
        head.run(HOLD_WRITES)
        head.confirm(waits=False)
        head.expect(lambda: head.run("return Boolean(window.release)")).to_be_true()
        self.check_screen(head, "running-batch")
        head.driver.back()
        head.wait_until_gone("#question[open]")
        head.run("release()")
        head.expect_text("#class-status").to_contain("interrompeu")
        self.assertEqual(sum(self.spaces("archived").values()), 1)
        head.driver.back()
        head.wait_until_gone("dialog[open]")
        head.expect(lambda: head.run("return location.hash")).to_remain(place)

    def test_class_without_a_teacher_returns_with_a_warning(self):
        head = self.head
        self.write("rui", "set_roles", space="Artes 7B", members=["root"])
        self.write("rui", "set", channel="Artes 7B", setting="arquivado", value=True, whole_space=True)
        self.write("rui", "trash", channel="Física 7B", whole_space=True)
        self.write("root", "set", setting="banido", which="rui", value=True)
        head.log_in_with_password(PASSWORD)
        head.menu_entry("#open-trash").click()
        click(head, "#trash .restore")
        head.find("#last-teacher")
        self.check_screen(head, "restore-without-teacher")
        self.confirm()
        click(head, "#trash > header button")
        head.menu_entry("#open-classes").click()
        click(head, "#class-group [value=archived]", "#class-rows button")
        click(head, "#space [role=tab]:last-child", "#archive-space")
        head.find("#last-teacher")
        self.check_screen(head, "reopen-without-teacher")
        self.confirm()
        self.assertEqual(list(self.spaces("name", needing_teacher=True)), ["Artes 7B", "Física 7B"])

    def test_frozen_conversation_leads_to_another(self):
        group = self.write("ana", "group", members=["marta", "moni", "bia"])["channel"]
        self.write("ana", "publish", channel=group, message="Posso entregar depois?")
        self.write("marta", "set_roles", space="Artes 7A", remove=["moni"])
        teacher, pupil = self.person("marta"), self.person("ana", size=PHONE)
        teacher.log_in_with_password(PASSWORD, f"/#{group}")
        click(teacher, "#continue-elsewhere", "#question [value=ana]", "#question [value=moni]")
        teacher.confirm()
        teacher.find("#question .error:not(:empty)")
        self.check_screen(teacher, "continue-elsewhere")
        click(teacher, "#question [value=moni]", "#question [value=bia]")
        teacher.confirm()
        teacher.wait_for_posts([])
        teacher.send_posts("Pode")
        teacher.wait_for_posts(["Pode"])
        pupil.log_in_with_password(PASSWORD, f"/#{group}")
        pupil.wait_for_posts(["Posso entregar depois?"])
        click(pupil, "#continue-elsewhere")
        wait_for_texts(pupil, "#question bdi", ["marta"])
        pupil.confirm()
        pupil.expect(lambda: pupil.run("return location.hash")).to_equal("#@marta")
