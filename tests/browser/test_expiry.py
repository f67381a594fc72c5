"""Private messages expire on a real board, and then remain neither on its disk nor in a browser's profile."""

import os
import subprocess
import sys
from base64 import b64encode
from secrets import token_hex
from unittest.mock import patch

from tests.browser.base import SAVE_NOW, STORED, BrowserCase
from tests.browser.driver import WAIT_TIMEOUT_SECONDS
from tests.equipment.torture import cluster
from tests.equipment.torture.waiting import until
from tests.support.file_search import files_by_text

PASSWORD = "segredo longo"
MINUTES_PER_DAY = 1440

IMPATIENT_BOARD = """
import os, time
from bulletin.core.board.handlers import dates as date_rules, periods
from bulletin.core.server import dates, replica
from bulletin.storage.indexes import search
from twisted.scripts.twistd import run
periods.WAIT_SECONDS = dates.CLOCK_STABLE_SECONDS = search.PURGE_DELAY_SECONDS_MAX = 0.0
replica.TRIM_SECONDS = search.INDEX_INTERVAL_SECONDS = 1.0
date_rules.GAP_SECONDS = date_rules.DOUBTFUL_GAP_SECONDS
real_time, behind = time.time, 86_400 * int(os.environ["DAYS_BEHIND"])
time.time = lambda: real_time() - behind
run()
"""
"""Runs a role at an earlier date, and without the waits that `tests.core.server.test_periods` covers."""


class ExpiryTests(BrowserCase):
    def setUp(self):
        self.patch(cluster, "TWISTD", [sys.executable, "-c", IMPATIENT_BOARD, "-n", "--pidfile="])
        self.enterContext(patch.dict(os.environ, DAYS_BEHIND="40"))
        super().setUp()
        self.data = self.board.data(self.board.servers[0])
        self.tokens = {
            user: self.page.write("login", user=user, password=PASSWORD)["token"]
            for user in ("ana", "bia", "caio")
        }
        self.administer("user", "caio", "admin")

    def administer(self, *words):
        command = [sys.executable, "-c", "from bulletin.cli.main import main; main()", "--data", self.data]
        subprocess.run([*command, *words], check=True, capture_output=True)

    def act(self, user, operation, **fields):
        return self.page.write(operation, user=user, token=self.tokens[user], **fields)

    def send(self, text, attached=None):
        files = []
        if attached:
            files = [{"id": token_hex(16), "name": f"{attached}.txt", "type": "text/plain"}]
            data = b64encode(attached.encode()).decode()
            self.act("bia", "upload", file=files[0]["id"], size=len(attached), part=1, data=data)
        return self.act("bia", "message", dst="ana", message=text, files=files)["seq"]

    def test_only_a_reported_message_outlasts_the_period(self):
        expiring = {name: token_hex(8) for name in ("saved", "file", "group")}
        reported = {name: token_hex(8) for name in ("reported", "evidence")}
        self.act("ana", "save", dst="ana", seq=self.send(expiring["saved"], expiring["file"]))
        self.act("ana", "report", seq=self.send(reported["reported"], reported["evidence"]))
        group = self.act("bia", "group", members=["ana", "caio"])["channel"]
        self.act("bia", "publish", channel=group, message=expiring["group"])
        self.board.stop()
        os.environ["DAYS_BEHIND"] = "0"
        self.board.start()
        self.send("recent")

        ana = self.person("ana", full_browser=True)
        ana.install_fake_clock()
        ana.log_in_with_password(PASSWORD, "/#@bia")
        ana.wait_for_posts([expiring["saved"], reported["reported"], "recent"])
        ana.find("#search-open").click()
        ana.find("#search-text").send_keys(expiring["saved"])
        ana.find("#found li")
        ana.expect(lambda: ana.run(SAVE_NOW) or ana.run(STORED)).to_contain(expiring["saved"])
        self.assertEqual(files_by_text(self.data, expiring).keys(), expiring.keys())
        self.assertIn("saved", files_by_text(ana.profile, expiring))

        ana.tick(minutes=-MINUTES_PER_DAY)  # For the page, the period then begins tomorrow.
        self.administer("expire", "private", "30", "--yes")
        ana.expect_text("#expiry-notice").to_contain("30")
        self.check_screen(ana, "expiry-notice")
        until(lambda: len(self.act("ana", "history")["messages"]) == 1, "the purge", WAIT_TIMEOUT_SECONDS)
        ana.tick(minutes=MINUTES_PER_DAY)
        ana.wait_until_gone("#expiry-notice")
        ana.wait_until_gone("#found li")
        ana.expect(ana.post_texts).to_equal(["recent"])
        ana.expect_text("#list .beginning").to_contain("30")
        self.check_screen(ana, "expired")

        ana.run(SAVE_NOW)
        ana.wait_until(lambda: not files_by_text(ana.profile, expiring | reported), "a clean profile")
        ana.driver.quit()
        self.assertEqual(files_by_text(ana.profile, expiring | reported), {})
        until(lambda: not files_by_text(self.data, expiring), "the compaction", WAIT_TIMEOUT_SECONDS)
        self.assertEqual(files_by_text(self.data, reported).keys(), reported.keys())
