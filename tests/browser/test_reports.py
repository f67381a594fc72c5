"""A pupil reports a private message and a post, and an administrator reviews them."""

from tests.browser.base import BrowserCase
from tests.equipment.torture.forked import run

TEXT, FILE = "<b>ninguém</b> gosta de você", "f" * 32


class ReportTests(BrowserCase):
    def test_private_message_and_escalated_post_reach_the_administrator(self):
        write = self.page.write
        write("channel", channel="geral")
        for user in ("ana", "diretora"):
            write("login", user=user, password="segredo")
        appointed = run("bulletin-admin", "--data", self.board.folder, "users", "diretora", "admin")
        self.assertEqual(appointed.returncode, 0, appointed.stderr)
        write("upload", user="bia", file=FILE, size=3, part=1, data="YWJj")
        write("message", user="bia", dst="ana", message="outro assunto")
        write("message", user="bia", dst="ana", message=TEXT, files=[{"id": FILE, "name": "montagem.txt"}])
        head, ana = self.person("diretora"), self.person("ana")
        head.log_in_with_password("segredo")
        ana.log_in_with_password("segredo", "/#@bia")
        ana.wait_for_posts(["outro assunto", TEXT])
        ana.press_action(ana.find_all(".post")[-1], "report")
        ana.find("#question input[maxlength]").send_keys("todo dia")
        ana.expect_text("#question").to_contain("diretora")
        ana.set_viewport(360, 740)
        self.check_screen(ana, "report")
        ana.confirm()

        head.find("#reports-open").click()
        card = head.find("#reports article").text
        self.assertEqual([text in card for text in (TEXT, "todo dia", "outro assunto")], [True, True, False])
        link = head.find("#reports article a").get_property("href")
        self.assertEqual(head.run("return fetch(arguments[0]).then((reply) => reply.text())", link), "abc")
        head.expect_all("#reports .context").to_be_absent()
        self.check_screen(head, "reports")
        head.find("#reports header button").click()
        head.set_viewport(360, 740)
        head.driver.get("about:blank")
        head.open("/#/reports")  # as a push does
        head.find("#reports [data-action=mute]").click()
        head.confirm()
        head.wait_until_gone("#question[open]")
        self.assertIn("bia", write("settings")["settings"]["silenciado"])
        self.check_screen(head, "reports")
        head.find("#reports [data-action=delete]").click()
        head.confirm()
        head.wait_until_gone("#reports article")
        ana.wait_until(lambda: TEXT not in ana.page_text(), "the deletion")

        owner, blocker = (
            {"user": user, "token": write("login", user=user, password="segredo")["token"]}
            for user in ("caio", "diretora")
        )
        write("set", setting="bloqueado", which="ana", value=True, **blocker)
        write("set", setting="provas_dias", value=185, **blocker)
        write("channel", channel="sala", **owner)
        write("publish", user="eva", channel="sala", message=TEXT)
        ana.set_viewport(1200, 740)
        ana.open("/#sala")
        ana.wait_for_posts([TEXT])
        ana.press_action(ana.find(".post"), "report")
        ana.find("#question input[maxlength]").send_keys("todo dia")
        ana.expect_text("#question").to_contain("caio")
        ana.expect_text("#question").to_contain("185")
        ana.find("#question [type=checkbox]").click()
        ana.expect_text("#question").to_contain("diretora")
        ana.find("#also-block").click()
        ana.set_viewport(360, 740)
        self.check_screen(ana, "report-bypass")
        ana.confirm()
        ana.find(".folded-post")
        head.expect_text("#reports article").not_to_contain("todo dia")
        head.find("#reports summary").click()
        head.expect_text("#reports article").to_contain("todo dia")
        self.check_screen(head, "reports-blocked")
        head.find("#reports .context").click()
        head.expect_text(".post.found").to_contain(TEXT)

        head.open("/#/reports")
        head.find("#reports [data-action=delete]").click()
        head.confirm()
        head.wait_until_gone("#reports article")
        head.find("#reports .lists:not([hidden]) [aria-pressed=false]").click()
        head.expect_text("#reports article").to_contain(TEXT)
        self.check_screen(head, "reports-kept")
        end = head.find("#reports article [role=status]").text
        head.find("#reports [data-action=extend]").click()
        head.confirm()
        head.expect_text("#reports article").not_to_contain(end)
        head.find("#reports [data-action=discard]").click()
        head.confirm()
        head.wait_until_gone("#reports article")
