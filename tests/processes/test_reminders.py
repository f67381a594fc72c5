"""A post's reminder on real processes, with a mock push service and a mail server on loopback."""

import json
import re
import tempfile
import time
from pathlib import Path
from urllib.request import urlopen

from twisted.trial.unittest import SynchronousTestCase

from tests.browser.driver import WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.forked import run
from tests.equipment.torture.waiting import until
from tests.support.push_service import MockPushService
from tests.support.smtp_server import SmtpServer, parse_mail

ADDRESS, PASSWORD = "ana@school.invalid", "um segredo"


class ReminderTests(SynchronousTestCase):
    timeout = 300

    def setUp(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulletin-reminder-")))
        self.service, self.smtp = MockPushService(), SmtpServer(folder)
        self.addCleanup(self.service.close)
        self.addCleanup(self.smtp.stop)
        self.board = ProcessCluster(folder, 1)
        self.addCleanup(self.board.destroy)
        self.web = WebRole(self.board)
        [server] = self.board.servers
        server.command += ["--push-origins", self.service.origin]
        server.environment |= self.smtp.environment | {"BULLETIN_ADDRESS": self.web.address}
        server.environment["BULLETIN_REACHED_AT"] = "127.0.0.1"  # keeps the board open
        self.board.start()
        with urlopen(f"{self.web.address}/api/push", timeout=60) as response:
            self.service.board_key = json.load(response)["key"]
        self.ana = {"user": "ana", "token": self.web.write("login", user="ana", password=PASSWORD)["token"]}

    def operate_mail(self, *words):
        run("bulletin-admin", "--data", self.board.folder, "mail", *words).check_returncode()

    def next_mail(self):
        until(lambda: self.smtp.envelopes, "a mail")
        envelope = self.smtp.envelopes.pop()
        self.assertEqual(envelope.rcpt_tos, [ADDRESS])
        return parse_mail(envelope.content).get_content()

    def test_reminder_is_pushed_and_counted_in_the_summary_without_the_posts_text(self):
        self.operate_mail("on", "--times", "-")
        self.web.write("set_email", **self.ana, email=ADDRESS, password=PASSWORD)
        self.web.write("confirm_email", **self.ana, code=re.search(r"\d{8}", self.next_mail())[0])
        device = self.service.new_device()
        self.web.write("push", **self.ana, subscription=device.subscription)
        self.web.write("channel", **self.ana, channel="geral")
        self.web.write("publish", **self.ana, channel="geral", message="The key is under the mat")

        self.web.write("remind", **self.ana, channel="geral", seq=1, message="Move it", at=time.time() + 3)
        self.assertRegex(device.notifications.get(timeout=60)["body"], r"^Move it\s.*#geral/1$")
        self.operate_mail("send")
        summary = self.next_mail()
        self.assertRegex(summary, r"(?i)private messages?\D*1|1 .*private message")
        self.assertNotIn("under the mat", summary)
