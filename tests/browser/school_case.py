"""A base class for browser tests of a new school's board."""

import tempfile
from pathlib import Path

from tests.browser.base import BrowserCase
from tests.browser.driver import WebRole
from tests.browser.gestures import PASSWORD
from tests.browser.started_board import StartedBoard


class SchoolCase(BrowserCase):
    language = "en"
    start_options = ()

    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="bulletin-browser-"))
        self.page = StartedBoard(Path(folder), *self.start_options)
        self.addCleanup(self.page.stop)
        self.head = self.person("root", language=self.language)
        self.tokens = {}

    def write(self, user, operation, **fields):
        if user not in self.tokens:
            self.tokens[user] = WebRole.write(self.page, "login", user=user, password=PASSWORD)["token"]
        return WebRole.write(self.page, operation, user=user, token=self.tokens[user], **fields)
