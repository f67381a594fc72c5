"""Tests of imported posts in the page, with the real command and control socket."""

from tests.browser.base import BrowserCase
from tests.equipment.torture.forked import run

CHAT = """\
25/12/2019 19:02 - Dora: @ana, qual é a sala?
26/12/2019 08:00 - Edu: A cinco
25/12/2019 23:59 - Dora: Enviada com atraso
"""


class ImportTests(BrowserCase):
    def test_history_has_its_dates_and_is_no_news(self):
        self.page.write("channel", channel="geral")
        ana = self.person("ana")
        ana.log_in("/#geral")
        chat = self.board.folder / "turma.txt"
        chat.write_text(CHAT)
        options = "--yes", "--public", "--timezone", "UTC"
        result = run("bulletin-admin", "--data", self.board.folder, "import", chat, *options)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.page.write("publish", channel="turma", user="bia", message="Chegamos")

        def wait_for_one_unread_post():
            ana.wait_until(
                lambda: ana.find("#channels [href='#turma'] .count").text == "1", "one unread post"
            )

        wait_for_one_unread_post()
        ana.driver.refresh()
        wait_for_one_unread_post()
        ana.find("#channels [href='#turma']").click()
        ana.wait_for_posts(["@ana, qual é a sala?", "A cinco", "Enviada com atraso", "Chegamos"])
        ana.expect(lambda: ana.find(".post time").get_attribute("datetime")).to_equal(
            "2019-12-25T19:02:00.000Z"
        )
        ana.expect(lambda: len(ana.find_all(".post .imported"))).to_equal(3)
        self.assertEqual(ana.console_errors(), [])
