"""Adds one catalogue to a copy of the package, and checks that every part of the board then speaks it.

The pseudo-language writes each English text in Cyrillic letters, and a third longer. The board's own names and
posts are Greek. So any word in Latin letters is a text that bypasses the catalogue.
"""

import json
import os
import re
import shutil
import string
import subprocess
import sys
import tempfile
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import Request, urlopen

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.driver import WAIT_TIMEOUT_SECONDS, WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.waiting import until
from tests.support.push_service import MockPushService
from tests.support.smtp_server import SmtpServer, parse_mail
from tools import translations

LOCALE = "uk"
"""It has three plural forms, and the browser writes its dates in Cyrillic letters too."""
CYRILLIC = "абцдефгхійклмнопщрстувшжиз"
LETTERS = str.maketrans(string.ascii_letters, CYRILLIC + CYRILLIC.upper())
TEACHER, PUPIL, SPACE, PASSWORD = "Ελένη", "Νίκος", "Φυσική", "um segredo"

LATIN_WORDS = r"""
    const visible = [...document.body.querySelectorAll(':not(kbd, code, [lang])')].filter((each) => each.checkVisibility());
    const texts = visible.flatMap((each) => [
      ...[...each.childNodes].filter((node) => node instanceof Text).map((node) => node.data),
      ...['aria-label', 'title', 'placeholder', 'alt'].map((name) => each.getAttribute(name) ?? ''),
    ]);
    const withoutNames = (text) => text.replace(/BulletInBoard|https?:\S+|server\d+|\bms\b/g, '');
    return [document.title, ...texts].filter((text) => /[a-z]{2}/i.test(withoutNames(text)));
"""
IS_TOO_WIDE = "return document.documentElement.scrollWidth > innerWidth"


def pseudo_translation(english):
    pieces = re.split(r"(\{[^}]*\})", english)
    pieces[::2] = [re.sub("[аеіоу]", r"\g<0>\g<0>", piece.translate(LETTERS)) for piece in pieces[::2]]
    return "".join(pieces)


def add_pseudo_language(checkout):
    catalogue = translations.new_catalogue(LOCALE)
    for message in translations.read_catalogue(translations.catalogue_path(translations.COMPLETE_LOCALE)):
        if message.pluralizable:
            one, many = map(pseudo_translation, message.id)
            catalogue.add(message.id, (one, f"{many}ы", many))
        elif message.id:
            catalogue.add(message.id, pseudo_translation(message.id), context=message.context)
    path = translations.catalogue_path(LOCALE).relative_to(translations.PACKAGE.parent)
    translations.save_catalogue(checkout / path, catalogue)


class NewLanguageTests(BrowserCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulletin-language-")))
        checkout = self.folder / "checkout"
        shutil.copytree(translations.PACKAGE, checkout / "bulletin")
        add_pseudo_language(checkout)
        self.environment = {"PYTHONPATH": str(checkout)}
        self.smtp, self.push = SmtpServer(self.folder), MockPushService()
        self.addCleanup(self.smtp.stop)
        self.addCleanup(self.push.close)
        self.board = ProcessCluster(self.folder, 1)
        self.addCleanup(self.board.destroy)
        self.page, server = WebRole(self.board), self.board.servers[0]
        server.command += ["--push-origins", self.push.origin]
        server.environment |= self.environment | self.smtp.environment
        server.environment["BULLETIN_ADDRESS"] = self.page.address
        server.environment["BULLETIN_REACHED_AT"] = "127.0.0.1"  # keeps the board open
        self.page.role.environment |= self.environment
        self.board.start()
        self.tokens = {
            user: self.page.write("login", user=user, password=PASSWORD)["token"] for user in (TEACHER, PUPIL)
        }

    def write(self, user, operation, **fields):
        return self.page.write(operation, user=user, token=self.tokens[user], **fields)

    def command(self, *words):
        environment = os.environ | self.environment | {"LC_ALL": "", "LC_MESSAGES": "", "LANG": "uk_UA.UTF-8"}
        environment |= {
            "XDG_CONFIG_HOME": str(self.folder / "config"),
            "BULLETIN_DATA": str(self.folder),
            "BULLETIN_BROKER": self.board.broker_endpoint,
            "BULLETIN_USER": TEACHER,
            "BULLETIN_TOKEN": self.tokens[TEACHER],
        }
        program = [sys.executable, "-c", "from bulletin.cli.main import main; main()", *words]
        result = subprocess.run(
            program, cwd=self.folder, env=environment, text=True, capture_output=True, check=False
        )
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def assert_translated(self, text, *names):
        self.assertRegex(text, "[а-я]")
        for name in ("BulletInBoard", self.page.address, *names):
            text = text.replace(name, "")
        self.assertNotRegex(text, "[A-Za-z]{2}")

    def check_language(self, person, selector):
        person.find(selector)
        person.wait_until_idle()
        person.expect(lambda: person.run(LATIN_WORDS)).to_equal([])
        self.assertFalse(person.run(IS_TOO_WIDE), selector)

    def test_one_catalogue_translates_every_part(self):
        self.command("user", TEACHER, "admin")
        self.command("space", "create", SPACE)
        self.write(TEACHER, "set", setting="finalidade", value="escola")
        self.write(TEACHER, "set_roles", space=SPACE, members=[PUPIL])
        self.check_refusal_and_files()
        self.check_mail_and_push()
        self.check_page()
        self.assert_translated(self.command("log"), "bulletin-admin")
        self.command("export", SPACE, "--to", "export")
        exported = (self.folder / "export/index.html").read_text()
        self.assertIn(f'lang="{LOCALE}"', exported)
        self.assert_translated(re.sub(r"(?s)<style.*</style>|<[^>]*>", "", exported), "UTC", "tcp")

    def check_refusal_and_files(self):
        def fetch(path):
            request = Request(self.page.address + path, headers={"Accept-Language": f"qq, {LOCALE};q=0.8"})
            return urlopen(request, timeout=WAIT_TIMEOUT_SECONDS)

        with self.assertRaises(HTTPError) as refusal:
            fetch("/api/history?channel=missing")
        self.assert_translated(json.load(refusal.exception)["message"])
        self.assert_translated(json.load(fetch("/manifest.json"))["description"])
        self.assertIn(pseudo_translation("A late message"), fetch("/worker.js").read().decode())

    def check_mail_and_push(self):
        self.command("mail", "on", "--times", "-")
        address = "pupil@school.invalid"
        self.write(PUPIL, "set_email", email=address, password=PASSWORD, language=LOCALE)
        until(lambda: self.smtp.envelopes, "a mail", WAIT_TIMEOUT_SECONDS)
        mail = parse_mail(self.smtp.envelopes.pop().content)
        self.assert_translated(f"{mail['Subject']} {mail.get_content()}", address)
        device = self.push.new_device()
        self.write(PUPIL, "push", subscription=device.subscription, language=f"{LOCALE}-UA")
        self.push.board_key = self.write(PUPIL, "push_key")["key"]
        self.write(PUPIL, "test_push")
        self.assert_translated(device.notifications.get(timeout=WAIT_TIMEOUT_SECONDS)["body"])

    def check_page(self):
        questions = self.write(TEACHER, "settings")["settings"]["fios"][0]
        self.write(TEACHER, "publish", channel=SPACE, message="Αύριο έχουμε διαγώνισμα")
        seq = self.write(PUPIL, "publish", channel=questions, message=f"@{TEACHER} Τι είναι η ορμή;")["seq"]
        for _ in range(2):
            self.write(PUPIL, "publish", channel=questions, message="Και η ενέργεια;", reply=seq)
        teacher = self.person(TEACHER, language=LOCALE, size=(375, 700))
        teacher.open()
        self.check_language(teacher, "#login-name")
        teacher.log_in_with_password(PASSWORD, f"/#{SPACE}")
        self.check_language(teacher, ".post")
        teacher.open(f"/#{questions}")
        few = pseudo_translation("{number} replies").format(number=2) + "ы"
        teacher.wait_until(lambda: few in teacher.page_text(), "the plural form for 2")
        self.check_language(teacher, ".card")
        teacher.find("a.card").click()
        self.check_language(teacher, ".post")
        teacher.open("/#@")
        self.check_language(teacher, "#home")
        teacher.find("#menu").click()
        self.check_language(teacher, "#side")
        for entry in teacher.find_all("#submenus > :not(#menu-language)"):
            self.assertNotRegex(entry.get_property("textContent"), "[A-Za-z]{2}")
        for entry in ("#password", "#open-bots", "#keys-open", "#open-trash", "#open-board"):
            teacher.press(Keys.ESCAPE)
            teacher.wait_until_gone("dialog[open]")
            teacher.set_viewport(1200, 800)
            teacher.menu_entry(entry).click()
            teacher.set_viewport(375, 700)
            self.check_language(teacher, "dialog[open]")
        for tab in teacher.find_all("dialog[open] [role=tab]"):
            tab.click()
            self.check_language(teacher, "dialog[open] [role=tabpanel]")
        teacher.open("/cluster")
        self.check_language(teacher, "main")
