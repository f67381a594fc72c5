"""The base class of the browser tests, and a script that several of them inject."""

import os
import tempfile
from pathlib import Path

from bulletin.torture.cluster import ProcessCluster
from tests.browser.driver import Person, WebRole
from tests.support.optional import AXE_CORE, CHROMEDRIVER, CHROMIUM, PartialCase, skip_reason

IS_DOWNLOADED = "return arguments[0].complete && arguments[0].currentSrc.startsWith('http')"
"""Whether a picture has replaced its placeholder."""

MANUAL_TIMER = """
    const every = setInterval;
    const jobs = [];
    window.setInterval = (job, interval) => (interval === 30000 ? jobs.push(job) : every(job, interval));
    window.halfAMinutePasses = () => jobs.forEach((job) => job());
"""
"""Runs on demand what the page does every 30 s: it saves read positions, and retries pictures."""


class BrowserCase(PartialCase):
    """Starts a board with a web role for each test."""

    skip = skip_reason(CHROMIUM, CHROMEDRIVER)
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-browser-")
        self.addCleanup(folder.cleanup)
        self.board = ProcessCluster(Path(folder.name))
        self.addCleanup(self.board.destroy)
        self.page = WebRole(self.board)
        self.board.start()

    def person(self, name, **options):
        person = Person(self.page, name, **options)
        self.addCleanup(person.quit)
        return person

    def check_screen(self, person, name):
        """Run axe-core. If ``$SCREENSHOTS`` names a folder, save the screen there, light and dark."""
        if folder := os.environ.get("SCREENSHOTS"):
            size = person.run("return [innerWidth, innerHeight]")
            for scheme in ("dark", "light"):
                person.set_viewport(*size, dark=scheme == "dark")
                person.save_screenshot(Path(folder) / f"{size[0]}x{size[1]}-{name}-{scheme}.png")
        if self.can_use(AXE_CORE):
            self.assertEqual(person.accessibility_violations(), {}, name)
