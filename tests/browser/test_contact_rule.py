"""An administrator restricts private messages, while a pupil's page is open."""

from tests.browser.base import BrowserCase
from tests.equipment.torture.forked import run

PASSWORD = "segredos"


class ContactRuleTests(BrowserCase):
    def test_preview_approval_notice_and_suggestions(self):
        write = self.page.write
        prof, ana, bia, *_ = (
            {"user": user, "token": write("login", user=user, password=PASSWORD)["token"]}
            for user in ("prof", "ana", "bia", "caio", "davi")
        )
        run("bulletin-admin", "--data", self.board.folder, "users", "prof", "admin")
        write("set", **prof, setting="finalidade", value="escola")
        write("set", **prof, setting="politica", value="contas")
        write("create_space", **ana, space="turma", moderators=["prof"], members=["caio"])
        write("create_space", **ana, space="xadrez", members=["prof", "bia"])
        write("create_space", **ana, space="clube", members=["bia"])
        write("message", **ana, dst="bia", message="antes")
        write("message", **bia, dst="ana", message="oi")
        pupil, teacher = self.person("ana"), self.person("prof")
        pupil.log_in_with_password(PASSWORD, "/#@bia")
        pupil.find("#text").send_keys("rascunho")
        teacher.log_in_with_password(PASSWORD, "/#xadrez")

        teacher.menu_entry("#open-people").click()
        for selector in "#tab-board", "#contact [value=colegas]", "#contact button", "[value=turma]":
            teacher.find(selector).click()
        teacher.find(".withoutTeacher [value=clube]").click()
        self.check_screen(teacher, "contact-preview")
        teacher.confirm()
        teacher.wait_until_gone("#contact-preview")
        club = write("settings", **prof, channel="clube")["settings"]
        self.assertEqual((club["papel"]["prof"], club["aprovado"]), ("dono", False))
        teacher.find("#contact [value=colegas]:checked")
        teacher.find("#admin header button").click()
        teacher.find("#approve")
        self.check_screen(teacher, "contact-approve")
        teacher.find("#approve").click()
        teacher.confirm()
        teacher.wait_until_gone("#contact-notice")

        pupil.find(".only-reads #contact-notice")
        pupil.find("#new-message-open").click()
        offered = (
            "return [...document.querySelectorAll('#new-message [role=option]')].map(o => o.dataset.user)"
        )
        pupil.expect(lambda: sorted(pupil.run(offered))).to_equal(["caio", "prof"])
        pupil.find("#recipients").send_keys("davi")
        pupil.find("#new-message footer button").click()
        pupil.expect_text("#new-message .error").to_contain("davi")
        self.check_screen(pupil, "contact-out-of-reach")
        pupil.find("#new-message header button").click()
        pupil.find("#filter").send_keys("@")
        found = "return [...document.querySelectorAll('#people li')].map(row => row.dataset.key)"
        pupil.expect(lambda: pupil.run(found)).to_equal(
            ["@bia", "@caio", "@prof", "@ana"]
        )  # bia: an old message
        pupil.find("#filter").clear()
        write("set_roles", **prof, space="turma", members=["bia"])
        pupil.wait_until_gone("#contact-notice")
        pupil.expect_value("#text").to_equal("rascunho")

        write("set", **prof, setting="contato", value="professores")
        pupil.find("#contact-notice")
        pupil.run("location.hash = '#turma'")
        pupil.find("#space-open").click()
        pupil.find("#space-members .person[data-user=caio]").click()
        pupil.find("#card-restricted")
        pupil.find("#card-remove")
        refused = (
            "#card-write, #card-promote, #space-members .add, #space-members select:has([value=dono]), "
            "#create-invitation, #add-channel"
        )
        visible = f"return [...document.querySelectorAll('{refused}')].filter(e => e.checkVisibility())"
        pupil.expect(lambda: pupil.run(visible)).to_equal([])
        pupil.find("#person-card header button").click()
        for position, shown in (2, "#space-panel .caution"), (3, "#archive-space"):
            pupil.find(f"#space [role=tab]:nth-child({position})").click()
            pupil.find(shown)
            pupil.expect(lambda: pupil.run(visible)).to_equal([])
