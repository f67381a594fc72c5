"""Tests what the page keeps of a private conversation after the other person is erased."""

from tests.browser.base import BrowserCase
from tests.equipment.torture.forked import run


class ErasureTests(BrowserCase):
    def test_own_messages_stay_readable(self):
        write = self.page.write
        tokens = {user: write("login", user=user, password="segredos")["token"] for user in ("ana", "bia")}
        write("channel", channel="geral")
        for user, dst, text in (("ana", "bia", "minha"), ("bia", "ana", "dela")):
            write("message", user=user, token=tokens[user], dst=dst, message=text)
        ana = self.person("ana")
        ana.log_in_with_password("segredos", "/#@bia")
        ana.wait_for_posts(["minha", "dela"])
        erased = run("bulletin-admin", "--data", self.board.folder, "users", "bia", "erase", "--yes")
        self.assertEqual(erased.returncode, 0, erased.stderr)
        ana.find('a[href*="erased"]')
        ana.wait_for_posts(["minha"])
        self.assertNotRegex(ana.page_text(), r"\b(bia|dela)\b")
        ana.expect_text("body").not_to_contain("erased")
        self.check_screen(ana, "erased")
        ana.set_viewport(390, 760)
        ana.driver.refresh()
        ana.wait_for_posts(["minha"])
        ana.find("#only-reads")
        self.check_screen(ana, "erased")
