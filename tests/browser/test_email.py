"""E-mail from end to end: the operator's commands, the dialogs, and the links in mails that arrived."""

import json
import re
import tempfile
from pathlib import Path
from urllib.request import urlopen

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.driver import WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.forked import run
from tests.support.smtp_server import SmtpServer, parse_mail

ADDRESS, PASSWORD = "ana@school.invalid", "senha antiga"


class EmailTests(BrowserCase):
    def setUp(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulletin-browser-")))
        self.smtp = SmtpServer(folder)
        self.addCleanup(self.smtp.stop)
        self.board = ProcessCluster(folder, 1)
        self.addCleanup(self.board.destroy)
        self.page = WebRole(self.board)
        self.board.servers[0].environment |= self.smtp.environment | {"BULLETIN_ADDRESS": self.page.address}
        self.board.servers[0].environment["BULLETIN_REACHED_AT"] = "127.0.0.1"  # keeps the board open
        self.board.start()

    def mail_command(self, *words, status=0):
        result = run("bulletin-admin", "--data", self.board.folder, "--json", "mail", *words)
        self.assertEqual(result.returncode, status, result.stderr)
        return json.loads(result.stdout)

    def from_mail(self, person, pattern):
        person.wait_until(lambda: self.smtp.envelopes, "a mail")
        envelope = self.smtp.envelopes.pop()
        self.assertEqual(envelope.rcpt_tos, [ADDRESS])
        return re.search(pattern, parse_mail(envelope.content).get_content())[0]

    def test_address_summary_and_reset(self):
        self.page.write("login", user="ana", password=PASSWORD)
        ana = self.person("ana")
        ana.log_in_with_password(PASSWORD)
        self.assertTrue(ana.run("return document.getElementById('open-email').hidden"))
        self.smtp.replies = {"RCPT": "554 5.7.1 Relay access denied"}
        self.assertEqual(self.mail_command("test", ADDRESS, status=1)["result"], "refused")
        self.smtp.replies = {}
        self.assertEqual(self.mail_command("on", "--times", "-")["state"], "on")
        self.add_address(ana)
        self.unsubscribe(ana)
        phone = self.person("phone", language="en", size=(400, 760))
        self.resume_after_administrators_reset(self.person("tablet", size=(400, 760)))
        self.reset_password(phone)

    def add_address(self, ana):
        ana.menu_entry("#open-email").click()
        ana.find("#question [type=email]").send_keys(ADDRESS)
        self.check_screen(ana, "email-address")
        ana.find("#question [type=password]").send_keys(PASSWORD, Keys.ENTER)
        ana.find("#question [inputmode]").send_keys(Keys.ESCAPE)
        ana.wait_until_gone("#question")
        ana.menu_entry("#open-email").click()
        ana.find("#email-haveCode").click()
        ana.find("#question [inputmode]").send_keys(self.from_mail(ana, r"\d{8}"))
        self.check_screen(ana, "email-code")
        ana.press(Keys.ENTER)
        ana.wait_until_gone("#question")
        ana.menu_entry("#open-email").click()
        ana.find("#email-resets").click()
        self.check_screen(ana, "email-choices")
        ana.find("#question [type=password]").send_keys(PASSWORD, Keys.ENTER)
        ana.wait_until_gone("#question")

    def unsubscribe(self, ana):
        token = self.page.write("login", user="ana", password=PASSWORD)["token"]
        self.page.write("message", user="bia", dst="ana", message="oi")
        self.mail_command("send")
        link = self.from_mail(ana, r"http\S+/unsubscribe/\w+")
        ana.open(link.removeprefix(self.page.address))
        self.check_screen(ana, "email-unsubscribe")
        self.assertTrue(self.page.write("email", token=token)["summaries"])
        ana.find("form button").click()
        ana.wait_until(lambda: not self.page.write("email", token=token)["summaries"], "unsubscribed")
        self.page.write("email_options", token=token, summaries=True)
        urlopen(link, b"List-Unsubscribe=One-Click").close()
        self.assertFalse(self.page.write("email", token=token)["summaries"])

    def resume_after_administrators_reset(self, tablet):
        token = self.page.write("login", user="ana", password=PASSWORD)["token"]
        self.page.write("email_options", token=token, summaries=True)
        self.page.write("channel", token=token, channel="geral")
        self.page.write("create_webhook", token=token, channel="geral", name="ci", key="bib_" + "c" * 32)
        link = run("bulletin-admin", "--data", self.board.folder, "users", "ana", "reset").stdout
        tablet.open(re.search(r"/#reset=\S+", link)[0])
        tablet.find("#reset-password").send_keys(PASSWORD, Keys.ENTER)
        tablet.find("#question footer .danger").click()  # The review of her webhook comes first.
        tablet.find("#email-keepOff")
        tablet.open()  # She has not decided, so the next visit asks again.
        tablet.find("#email-keepOff")
        self.check_screen(tablet, "email-resume")
        tablet.find("#question footer button:last-child").click()
        tablet.wait_until_gone("#question")
        token = self.page.write("login", user="ana", password=PASSWORD)["token"]
        self.assertTrue(self.page.write("email", token=token)["summaries"])
        self.page.write("email_options", token=token, resets=True, password=PASSWORD)

    def reset_password(self, phone):
        phone.open()
        phone.find("#login-name").send_keys("ana", Keys.ENTER)
        phone.find("#login-forgot button").click()
        phone.find("#question input").clear()
        phone.find("#question input").send_keys(ADDRESS)
        self.check_screen(phone, "email-forgot")
        phone.press(Keys.ENTER)
        phone.open(self.from_mail(phone, r"/#reset=\w+"))
        phone.find("#reset-password").send_keys("senha nova", Keys.ENTER)
        phone.find("#remove-email").click()
        self.check_screen(phone, "email-take-back")
        phone.find("#question footer button:last-child").click()
        phone.wait_until_gone("#question")
        token = self.page.write("login", user="ana", password="senha nova")["token"]
        self.assertEqual(self.page.write("email", token=token)["email"], "")
