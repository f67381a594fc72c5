"""A term on phones: a teacher who is no administrator runs three classes as spaces."""

import tempfile
from pathlib import Path

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.driver import WebRole
from tests.browser.gestures import PASSWORD, click, fill, log_in
from tests.browser.page_contents import wait_for_text, wait_for_texts
from tests.browser.started_board import StartedBoard

PHONE = (375, 667)
OPEN_TAB = "#spaces [aria-current] bdi, #space-tabs [aria-current] bdi"
IS_CUT = """
    const overflows = (each) => each.scrollWidth > each.clientWidth || each.scrollHeight > each.clientHeight;
    return [...document.querySelectorAll(arguments[0])].some(overflows);
"""


class TermTests(BrowserCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-browser-")
        self.addCleanup(folder.cleanup)
        self.page = StartedBoard(Path(folder.name))
        self.addCleanup(self.page.stop)
        self.teacher = self.person("marta", size=PHONE)
        self.pupil = self.person("bia", size=PHONE, language="en")
        self.tokens, self.links = {}, {}
        key = self.page.setup_link().partition("=")[2]
        self.register("root", "setup", key=key, board_name="Escola", policy="contas", channel="geral")
        self.register("marta")
        self.write("root", "set", setting="politica", value="convite")
        self.write("root", "set", setting="convida", which="marta", value=True)

    def register(self, user, operation="login", **fields):
        reply = WebRole.write(self.page, operation, user=user, password=PASSWORD, **fields)
        self.tokens[user] = reply["token"]

    def write(self, user, operation, **fields):
        return WebRole.write(self.page, operation, user=user, token=self.tokens[user], **fields)

    def open_space(self, space):
        click(self.teacher, "#menu", f".space[data-key='{space}'] a")
        wait_for_texts(self.teacher, "#space-open", [space])
        click(self.teacher, "#space-about")

    def close_space(self):
        click(self.teacher, "#space > header button")
        self.teacher.press(Keys.ESCAPE)  # closes the drawer below it

    def test_classes_are_created_joined_changed_and_archived(self):
        self.create_classes()
        self.join_by_link()
        self.move_channel_in()
        self.find_private_message()
        self.change_class()
        self.end_term()
        for person in (self.teacher, self.pupil):
            self.assertEqual([error for error in person.console_errors() if "Error" in error], [])

    def test_last_announcement_stays_unread_in_an_archived_space(self):
        pupil = self.pupil
        pupil.set_viewport(360, 740)
        self.write("marta", "create_space", space="7A")
        self.write("marta", "create_link", kind="join", space="7A", key="k" * 22)
        self.register("bia", invite="k" * 22)
        self.write("bia", "join_space", key="k" * 22)
        for message in ("Notas finais", "@todos Recuperação dia 5"):
            self.write("marta", "publish", channel="7A", message=message)
        self.write("marta", "publish", channel="7A-conversa", message="@bia Boas férias")
        self.write("marta", "set", channel="7A", setting="arquivado", value=True, whole_space=True)
        pupil.open("/#@")
        log_in(pupil)
        pupil.find("#home[aria-busy=false]")
        wait_for_texts(pupil, "#home li :is(.excerpt, .count:not([hidden]))", ["@bia Boas férias"])
        click(pupil, "#home li a")
        wait_for_texts(pupil, "#space-tabs .count:not([hidden])", ["2"])
        pupil.set_viewport(740, 360)  # the tabs get too thin for a count above their names
        count = pupil.find("#space-tabs .count:not([hidden])").rect
        name = pupil.find("#space-tabs a:has(.count:not([hidden])) bdi").rect
        self.assertGreaterEqual(count["x"], name["x"] + name["width"])
        pupil.set_viewport(360, 740)
        pupil.driver.back()
        click(pupil, "#menu", "#archive-toggle.prominent")
        wait_for_texts(pupil, "#archived-spaces .count, #elsewhere", ["2", "0"])
        self.check_screen(pupil, "archived-unread")
        click(pupil, "#archived-spaces a.unread")
        pupil.wait_until(lambda: not pupil.find_all("#side a.unread"), "everything read")

    def test_eight_classes_fit_on_a_phone_and_their_channels_are_tabs(self):
        teacher = self.teacher
        teacher.set_viewport(360, 700)
        for letter in "ABCDEFGH":
            self.write("root", "create_space", space=f"7{letter}", moderators=["marta"])
        self.write("root", "publish", channel="7H", message="Aula cancelada!")
        self.write("root", "create_link", kind="join", space="7A", key="k" * 22)
        self.register("bia", invite="k" * 22)
        self.write("bia", "join_space", key="k" * 22)
        self.write("bia", "publish", channel="7A-duvidas", message="Cai na prova?")
        teacher.open("/#7A")
        log_in(teacher)
        teacher.find("#space-tabs [aria-current]").send_keys(Keys.ARROW_RIGHT)
        teacher.press(Keys.ENTER)
        wait_for_texts(teacher, OPEN_TAB, ["7A", "Dúvidas"])
        teacher.find("#ask-title:focus").send_keys(Keys.ALT, Keys.ARROW_DOWN)
        wait_for_texts(teacher, OPEN_TAB, ["7A", "Conversa"])
        (row,) = teacher.find_all("#spaces [aria-current]")
        teacher.expect(lambda: row.get_property("hash")).to_remain("#7A-conversa")
        teacher.find("#text").send_keys("rascunho", Keys.ALT, Keys.ARROW_DOWN)
        wait_for_texts(teacher, OPEN_TAB, ["7B", "Avisos"])

        click(teacher, "#menu:has(#elsewhere:not([hidden]))")
        teacher.expect_text(".space[data-key='7A'] small").to_contain("1")
        row, lists = teacher.find(".space[data-key='7H'] .unread").rect, teacher.find("#lists").rect
        self.assertLessEqual(row["y"] + row["height"], lists["y"] + lists["height"])
        click(teacher, ".space[data-key='7A'] .draft")
        wait_for_texts(teacher, OPEN_TAB, ["7A", "Conversa"])
        click(teacher, "#menu")
        fill(teacher, "#filter", "duv 7c", Keys.ENTER)
        wait_for_texts(teacher, OPEN_TAB, ["7C", "Dúvidas"])

    def test_abandoned_join_link_can_be_declined(self):
        teacher = self.teacher
        teacher.set_viewport(360, 740)
        self.write("root", "create_space", space="7A")
        self.write("root", "create_link", kind="join", space="7A", key="k" * 22)
        teacher.open("/#join=" + "k" * 22)
        wait_for_text(teacher, "#login-form", "7A")
        teacher.open()
        teacher.find("#decline-join")
        self.check_screen(teacher, "space-invited")
        click(teacher, "#decline-join")
        teacher.wait_until_gone("#decline-join")
        log_in(teacher)
        teacher.wait_for_channels()
        self.assertNotIn("7A", self.write("marta", "settings", mine=True)["settings"]["canais"])

    def test_long_names_are_shown_in_full(self):
        teacher, title = self.teacher, "Língua Portuguesa 9º ano B - Manhã 2026"
        teacher.set_viewport(360, 740)
        self.write("root", "set", setting="politica", value="contas")
        for user, name in (("bia", "Maria Eduarda Lima de Albuquerque"), ("duda", "Maria Eduarda Souza")):
            self.register(user)
            self.write(user, "set", setting="apelido", value=name)
        self.write("marta", "create_space", space="9B")
        self.write("marta", "set", channel="9B", setting="titulo_espaco", value=title)
        for person, path in ((self.pupil, "/"), (teacher, "/#9B")):
            person.open(path)
            log_in(person)
            person.wait_for_channels()
        wait_for_texts(teacher, "#space-open", [title])
        self.check_screen(teacher, "space-long-title")
        is_title_cut = teacher.run(IS_CUT, "#space-open, #space-open *")
        click(teacher, "#space-open")
        fill(teacher, "#space-members .picker input", "maria")
        wait_for_text(teacher, "[role=option][data-user=bia]", "aqui agora")
        self.check_screen(teacher, "picker-long-names")
        self.assertEqual((is_title_cut, teacher.run(IS_CUT, "[role=option] bdi")), (False, False))

    def test_teacher_ticks_the_groups_of_a_pasted_table(self):
        teacher, chips = self.teacher, "#space-members .chips li"
        self.write("root", "set", setting="politica", value="contas")
        for user in "bia", "duda", "rui", "vera":
            self.register(user)
        self.write("marta", "create_space", space="9B")
        teacher.open("/#9B")
        log_in(teacher)
        click(teacher, "#space-open")
        field = teacher.find("#space-members .picker input")

        teacher.paste(
            field, "Login;Perfil;Turma\nbia;Aluno;A\nduda;Aluno;B\nrui;Responsável;A\nzeca;Responsável;B"
        )
        wait_for_texts(teacher, chips, ["bia", "duda"])
        wait_for_texts(teacher, ".row-groups label:has(:checked)", ["Aluno (2)", "A (2)", "B (2)"])
        self.check_screen(teacher, "picker-groups")
        _, guardians, _, class_b = teacher.find_all(".row-groups input")
        guardians.click()
        wait_for_texts(teacher, "#space-members .report .unknown button", ["zeca"])
        class_b.click()
        wait_for_texts(teacher, chips, ["bia", "rui"])
        wait_for_texts(teacher, "#space-members .report .unknown", [])

        teacher.paste(field, "Login;Papel\nduda;Aluna\nvera;Ouvinte")
        wait_for_texts(teacher, chips, ["bia", "rui", "duda"])
        click(
            teacher, ".row-groups input:not(:checked)", "#space-members .add:has(.row-groups input) > button"
        )
        teacher.wait_until_gone(".row-groups input")
        roster = self.write("marta", "space_members", space="9B")
        self.assertCountEqual(roster["members"], ["bia", "rui", "duda", "vera"])

        self.write("marta", "set_roles", space="9B", remove=["bia"])
        self.register("paco")
        teacher.wait_until_gone("#space-members .rows [data-user=bia]")
        teacher.paste(field, "Usuario;Rol\nbia;Alumna\npaco;Profesor\nmarta;Profesora")
        wait_for_texts(teacher, chips, ["bia", "paco"])
        wait_for_text(teacher, "#space-members .report .returning", "bia")
        wait_for_text(teacher, "#space-members .report .staff", "paco")
        self.check_screen(teacher, "picker-notes")

    def test_teacher_answers_two_questions_about_a_table_in_an_unknown_language(self):
        teacher, chips = self.teacher, "#space-members .chips li"
        self.write("root", "set", setting="politica", value="contas")
        for user, name in ("bia", "Marie Dupont"), ("duda", "Claire Dupont"), ("rui", "Luc Martin"):
            self.register(user)
            self.write(user, "set", setting="apelido", value=name)
        self.write("marta", "create_space", space="9B")
        teacher.open("/#9B")
        log_in(teacher)
        click(teacher, "#space-open")

        teacher.paste(
            teacher.find("#space-members .picker input"),
            "Nom;Prénom;Rôle;Date de sortie\nDupont;Marie;Élève;\nDupont;Claire;Mère;\nMartin;Luc;Élève;12/03/2026",
        )
        teacher.find(".name-columns input")
        surname, first_name, *_ = teacher.find_all(".name-columns input")
        self.check_screen(teacher, "picker-name-columns")
        surname.click()
        first_name.click()
        click(teacher, ".name-columns button")
        unticked = ".row-groups label:not(:has(:checked))"
        wait_for_texts(teacher, unticked, ["Élève (2)", "Mère (1)", "(vazio) (2)", "(outros) (1)"])
        wait_for_texts(teacher, chips, [])
        self.check_screen(teacher, "picker-unknown-groups")
        click(teacher, ".row-groups p button")
        wait_for_texts(teacher, chips, ["Marie Dupont", "Claire Dupont", "Luc Martin"])
        for box in teacher.find_all(".row-groups input")[1::2]:
            box.click()
        wait_for_texts(teacher, chips, ["Marie Dupont"])

    def create_classes(self):
        teacher = self.teacher
        teacher.open()
        log_in(teacher)
        for space in ("7A", "7B", "7C"):
            click(teacher, "#menu", "#new-space")
            fill(teacher, "#space-name", space)
            if space == "7A":
                self.check_screen(teacher, "space-new")
            teacher.confirm()
            click(teacher, "#create-invitation")
            self.links[space] = teacher.find(".share input").get_property("value")
            self.close_space()
        wait_for_texts(teacher, "#spaces li bdi", ["7A", "7B", "7C"])

    def join_by_link(self):
        pupil = self.pupil
        for user in ("zeca", "Álvaro"):
            self.register(user, invite=self.links["7A"].partition("=")[2])
        self.write("marta", "publish", channel="7A", message="A prova é sexta. Perguntem em #dúvidas")
        pupil.driver.get(self.links["7A"])
        wait_for_text(pupil, "#login-form", "7A")
        log_in(pupil)
        pupil.find(".post .channel")
        self.check_screen(pupil, "space-joined")
        click(pupil, ".post .channel")
        wait_for_texts(pupil, "#title, #space-open", ["#Dúvidas", "7A"])

    def move_channel_in(self):
        teacher = self.teacher
        self.write("marta", "channel", channel="lab", private=True, threads=True)
        self.write("marta", "set", channel="lab", setting="papel", which="root", value="membro")
        self.write("marta", "set", channel="lab", setting="silenciado", which="bia", value=600)
        click(teacher, "#menu", "#channels a:has([data-kind='threads private'])", "#settings-open")
        click(teacher, "#settings-move", "#move-space [value='7A']")
        wait_for_text(teacher, "#move-gain", "bia")
        wait_for_text(teacher, "#move-lose", "root")
        wait_for_text(teacher, "#move-muted", "bia")
        self.check_screen(teacher, "space-move")
        teacher.confirm()
        wait_for_texts(self.pupil, "#space-tabs bdi", ["Avisos", "Dúvidas", "lab", "Conversa"])
        self.write("marta", "set", channel="7A", setting="silenciado", which="bia")
        click(teacher, "#settings > header button")

    def find_private_message(self):
        teacher = self.teacher
        self.write("zeca", "message", to="marta", message="Posso entregar amanhã?")
        click(teacher, "#menu:has(#elsewhere:not([hidden]))")
        teacher.expect(lambda: len(teacher.find_all("#side :not(#notes) > li"))).to_equal(5)
        row, lists = teacher.find("#side [data-key='@zeca']").rect, teacher.find("#lists").rect
        self.assertTrue(0 <= row["y"] - lists["y"] <= lists["height"] - row["height"], (row, lists))
        self.check_screen(teacher, "space-sidebar")
        teacher.press(Keys.ESCAPE)

    def change_class(self):
        teacher, pupil = self.teacher, self.pupil
        self.open_space("7A")
        wait_for_texts(teacher, "#space-members .rows bdi", ["marta", "Álvaro", "bia", "zeca"])
        self.check_screen(teacher, "space-members")
        fill(teacher, "#space-members > input", "BI")
        wait_for_texts(teacher, "#space-members .rows bdi", ["bia"])
        click(teacher, "#space-members .person", "#card-remove")
        teacher.confirm()
        replacement = teacher.find(".share input").get_property("value")
        self.check_screen(teacher, "space-link")
        wait_for_texts(pupil, "#spaces li, #space-tabs li", [])

        pupil.driver.get(self.links["7A"])
        click(pupil, "#dead-link button")
        pupil.driver.get(replacement)
        click(pupil, "#join button", "#not-joined button")
        pupil.driver.get(self.links["7B"])
        click(pupil, "#join button")
        wait_for_texts(pupil, "#space-open, #spaces bdi", ["7B", "7B"])

    def end_term(self):
        teacher, pupil = self.teacher, self.pupil
        self.write("marta", "publish", channel="7B", message="Boas férias")
        self.close_space()
        self.open_space("7B")
        click(teacher, "#tab-settings", "#archive-space")
        teacher.confirm()
        wait_for_texts(teacher, "#spaces bdi", ["7A", "7C"])
        self.check_screen(teacher, "space-archived")
        pupil.find("#conversation.archived")
        click(pupil, "#search-open")
        fill(pupil, "#search-text", "ferias", Keys.ENTER)
        wait_for_text(pupil, "#found", "#Avisos · 7B")
        click(teacher, "#archive-space")
        wait_for_texts(pupil, "#spaces bdi, #space-tabs bdi", ["7B", "Avisos", "Dúvidas", "Conversa"])
