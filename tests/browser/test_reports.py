"""A pupil reports a private message, and an administrator reviews it."""

from bulletin.torture.forked import run
from tests.browser.base import BrowserCase

TEXT, FILE = "<b>ninguém</b> gosta de você", "f" * 32


class ReportTests(BrowserCase):
    def test_private_message_is_reported_reviewed_and_deleted(self):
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
        ana.find("#question input").send_keys("todo dia")
        self.assertIn("diretora", ana.find("#question").text)
        ana.set_viewport(360, 740)
        self.check_screen(ana, "report")
        ana.confirm()

        head.find("#reports-open").click()
        card = head.find("#reports article").text
        self.assertEqual([text in card for text in (TEXT, "todo dia", "outro assunto")], [True, True, False])
        link = head.find("#reports article a").get_property("href")
        self.assertEqual(head.run("return fetch(arguments[0]).then((reply) => reply.text())", link), "abc")
        self.check_screen(head, "reports")
        head.find("#reports header button").click()
        head.set_viewport(360, 740)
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
