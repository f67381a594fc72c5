"""A channel that keeps no post for long."""

import sys

from bulletin.torture import cluster
from bulletin.torture.waiting import until
from tests.browser.people import PATIENCE
from tests.browser.test_chat import BrowserCase

SHORT_DAYS = """
from bulletin.core.server import retention
from twisted.scripts.twistd import run
retention.DAY = 5.0
retention.TRUSTED_AFTER = 0.0
run()
"""


class OldPostsTests(BrowserCase):
    def setUp(self):
        self.patch(cluster, "TWISTD", [sys.executable, "-c", SHORT_DAYS, "-n", "--pidfile="])
        super().setUp()

    def test_all_posts_are_gone(self):
        """The channel is empty, nothing in it is new, and the next post is seen. Nobody takes the board for another one."""
        token = self.page.write("login", user="bia", password="segredo")["token"]
        bia = {"user": "bia", "token": token}
        for channel in ("geral", "outro"):
            self.page.write("channel", channel=channel, **bia)
            self.page.write("publish", channel=channel, message="um", **bia)
        ana = self.person("ana")
        ana.log_in("/#geral")
        ana.sees(["um"])
        ana.find("#channels [href='#outro']").click()
        ana.find("#text")
        self.page.write("publish", channel="geral", message="dois", **bia)
        ana.until(lambda: ana.find("#channels [href='#geral'] .count").text == "1", "an unread post")
        marks = "return localStorage.getItem('bulletin / read/ana')"
        self.assertIn("#outro", ana.run(marks))
        self.page.write("set", channel="geral", setting="guardar_dias", value=1, **bia)
        until(
            lambda: not self.page.write("history", channel="geral")["messages"],
            "all posts are gone",
            PATIENCE,
        )

        self.page.role.kill()
        ana.find("#notice")
        ana.run("window.sameDocument = true")
        self.page.role.start()
        ana.until_gone("#notice")
        ana.until_gone("#channels [href='#geral'] .count")
        ana.find("#channels [href='#geral']").click()
        ana.until(lambda: ana.run("return location.hash") == "#geral" and not ana.texts(), "no posts")
        self.page.write("publish", channel="geral", message="três", **bia)
        ana.sees(["três"])
        self.assertEqual(ana.texts(), ["três"])
        self.assertTrue(ana.run("return window.sameDocument"), "the page began anew")
