"""Tests of the page when the retention policy removes a channel's posts."""

import sys

from tests.browser.base import BrowserCase
from tests.browser.driver import WAIT_TIMEOUT_SECONDS
from tests.equipment.torture import cluster
from tests.equipment.torture.waiting import until

SHORT_DAYS = """
from bulletin.core.server import dates, retention
from twisted.scripts.twistd import run
retention.DAY = 5.0
dates.CLOCK_STABLE_SECONDS = 0.0
run()
"""


class RetentionTests(BrowserCase):
    def setUp(self):
        self.patch(cluster, "TWISTD", [sys.executable, "-c", SHORT_DAYS, "-n", "--pidfile="])
        super().setUp()

    def test_channel_stays_usable_after_all_its_posts_expire(self):
        """The channel is empty, has no unread posts and shows the next one. The page assumes no board reset."""
        token = self.page.write("login", user="bia", password="segredo")["token"]
        bia = {"user": "bia", "token": token}
        for channel in ("geral", "outro"):
            self.page.write("channel", channel=channel, **bia)
            self.page.write("publish", channel=channel, message="um", **bia)
        ana = self.person("ana")
        ana.log_in("/#geral")
        ana.wait_for_posts(["um"])
        ana.find("#channels [href='#outro']").click()
        ana.find("#text")
        self.page.write("publish", channel="geral", message="dois", **bia)
        ana.wait_until(lambda: ana.find("#channels [href='#geral'] .count").text == "1", "an unread post")
        marks = "return localStorage.getItem('bulletin / positions/ana')"
        ana.expect(lambda: ana.run(marks)).to_contain("#outro")
        self.page.write("set", channel="geral", setting="guardar_dias", value=1, **bia)
        until(
            lambda: not self.page.write("history", channel="geral")["messages"],
            "all posts are gone",
            WAIT_TIMEOUT_SECONDS,
        )

        self.page.role.kill()
        ana.find("#notice")
        ana.run("window.sameDocument = true")
        self.page.role.start()
        ana.wait_until_gone("#notice")
        ana.wait_until_gone("#channels [href='#geral'] .count")
        ana.find("#channels [href='#geral']").click()
        ana.wait_until(
            lambda: ana.run("return location.hash") == "#geral" and not ana.post_texts(), "no posts"
        )
        self.page.write("publish", channel="geral", message="três", **bia)
        ana.wait_for_posts(["três"])
        ana.expect(ana.post_texts).to_equal(["três"])
        self.assertTrue(ana.run("return window.sameDocument"), "the page began anew")
