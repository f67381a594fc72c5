"""The base classes of the browser tests."""

import os
import tempfile
from pathlib import Path

from tests.browser.driver import Person, WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.support.board_size import server_count
from tests.support.optional import AXE_CORE, CHROMEDRIVER, CHROMIUM, PartialCase, skip_reason

IS_DOWNLOADED = "return arguments[0].complete && arguments[0].currentSrc.startsWith('http')"
"""Whether a picture has replaced its placeholder."""

STORED = """
    const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const found = [{ ...localStorage }, { ...sessionStorage }];
    for (const { name } of await indexedDB.databases()) {
        const database = await done(indexedDB.open(name));
        for (const table of database.objectStoreNames) {
            found.push(await done(database.transaction(table).objectStore(table).getAll()));
        }
    }
    for (const name of await caches.keys()) found.push((await (await caches.open(name)).keys()).map(({ url }) => url));
    return JSON.stringify(found, (_, value) => (value instanceof Map ? [...value] : value instanceof Blob ? 'a blob' : value));
"""
"""Everything that the page keeps in the browser, as one text."""

SAVE_NOW = """
    Object.defineProperty(document, 'hidden', { value: true, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'));
    delete document.hidden;
    document.dispatchEvent(new Event('visibilitychange'));
"""
"""Hides the page for a moment. The page then saves its offline copy at once, instead of after ten seconds."""

LOOK = "return [innerWidth, innerHeight, matchMedia('(prefers-color-scheme: dark)').matches]"


class ScreenCase(PartialCase):
    """A test that looks at screens in Chromium."""

    skip = skip_reason(CHROMIUM, CHROMEDRIVER)
    timeout = 300

    def check_screen(self, person, name):
        """Check that the focus isn't lost and that the screen works at 400 % zoom, and run axe-core.

        axe-core is slow, so only one test should check a screen in a given theme and size.
        If ``$SCREENSHOTS`` names a folder, save the screen there, light and dark.
        """
        self.assertEqual(person.run("return usabilityProblems()"), [], name)
        if folder := os.environ.get("SCREENSHOTS"):
            width, height, is_dark = person.run(LOOK)
            for dark in (not is_dark, is_dark):
                person.set_viewport(width, height, dark)
                person.save_screenshot(
                    Path(folder, f"{width}x{height}-{name}-{'dark' if dark else 'light'}.png")
                )
        if self.can_use(AXE_CORE):
            self.assertEqual(person.accessibility_violations(), {}, name)


class BrowserCase(ScreenCase):
    """Starts a board with a web role for each test. It has one server, unless marked `on_three_servers`."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-browser-")
        self.addCleanup(folder.cleanup)
        self.board = ProcessCluster(Path(folder.name), server_count(self))
        self.addCleanup(self.board.destroy)
        self.page = WebRole(self.board)
        self.board.start()

    def person(self, name, **options):
        person = Person(self.page, name, **options)
        self.addCleanup(person.quit)
        return person
