"""A poll that bypasses ChromeDriver gets the same results."""

from pathlib import Path
from tempfile import TemporaryDirectory

from selenium.common.exceptions import JavascriptException, StaleElementReferenceException

from tests.browser.base import ScreenCase
from tests.browser.chromium import shortcut_for
from tests.browser.driver import Person

PAGE = "<button id=first>One</button><button id=second>Two</button>"
ECHO = "window.runs = (window.runs ?? 0) + 1; return [arguments[0], window.runs, Error().stack.includes('runScript')]"


class ShortcutTests(ScreenCase):
    def setUp(self):
        self.ana = Person(None, "ana")
        self.addCleanup(self.ana.quit)
        page = Path(self.enterContext(TemporaryDirectory()), "page.html")  # a data: URL can't reload itself
        page.write_text(PAGE)
        self.ana.driver.get(page.as_uri())

    def poll(self, script, *arguments):
        with shortcut_for(self.ana.driver):
            return self.ana.run(script, *arguments)

    def test_values_and_elements_pass_both_ways(self):
        value = {"elements": self.ana.find_all("button"), "others": ["ação\n'\"", 1.5, None, False]}
        self.assertEqual(self.poll(ECHO, value), [value, 1, True])
        self.assertEqual(self.poll("return second").text, "Two")
        for expression in (
            "undefined",
            "{ absent: undefined }",
            "await Promise.resolve([first, first])",
            "first.getBoundingClientRect()",
            "document.querySelectorAll('button')",
        ):
            self.assertEqual(self.poll(f"return {expression}"), self.ana.run(f"return {expression}"))

    def test_errors_and_stale_elements_are_reported(self):
        self.assertRaises(JavascriptException, self.poll, "return missing.value")
        first, second = self.ana.find_all("button")
        self.ana.run("first.remove()")
        self.assertRaises(StaleElementReferenceException, self.poll, ECHO, first)
        self.ana.driver.refresh()
        self.ana.find_all("button")
        self.assertRaises(StaleElementReferenceException, self.poll, ECHO, second)

    def test_click_waits_for_the_next_page_despite_a_warning_about_leaving(self):
        self.ana.run(
            "first.onclick = () => location.reload(); onbeforeunload = (event) => event.preventDefault()"
        )
        self.ana.find("#first").click()
        self.assertEqual(self.poll("return performance.getEntriesByType('navigation')[0].type"), "reload")
