"""Drive Chromium the way a user would: open a link, log in, read and post."""

import json
import shutil
import tempfile
import urllib.request
from importlib.resources import files
from pathlib import Path

from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException, WebDriverException
from selenium.webdriver.common.action_chains import ActionChains
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.remote.command import Command
from selenium.webdriver.remote.webelement import WebElement

from tests.browser import chromium, clicking
from tests.browser.expectation import Expectation
from tests.equipment.torture.cluster import RoleProcess
from tests.equipment.torture.waiting import until
from tests.support.optional import AXE_CORE

WAIT_TIMEOUT_SECONDS = 60.0

POLL_SECONDS = 0.1
"""Each poll costs the browser about 10 ms, which it then lacks for the work that the test waits for."""

CONFIRM = "#question footer button:not(.plain)"

INJECTED = Path(__file__).with_name("injected")
IS_DISPLAYED = files("selenium.webdriver.remote").joinpath("isDisplayed.js").read_text()
FIRST_DISPLAYED = """
    if (!window.isDisplayed) return false;
    return [...document.querySelectorAll(arguments[0])].find((each) => window.isDisplayed(each)) ?? null;
"""

FOCUS_FIELD = """
    const [field] = arguments;
    if (!['text', 'textarea', 'password', 'search'].includes(field.type) || field === document.activeElement) return;
    if (!field.checkVisibility({ opacityProperty: true, visibilityProperty: true }) || field.disabled) return;
    document.activeElement?.blur();
    field.focus();
    field.setSelectionRange(field.value.length, field.value.length);
"""


class WebRole:
    """Adds a web role to a board, and calls its HTTP API."""

    def __init__(self, board, port_offset=4, health_offset=28):
        self.address = f"http://127.0.0.1:{board.base + port_offset}"
        arguments = ["--listen", f"127.0.0.1:{board.base + port_offset}", "--broker", board.broker_endpoint]
        arguments += ["--proxy", board.proxy_endpoint, "--reference", board.reference.arguments[2]]
        self.role = RoleProcess("web", ["bulletin-web", *arguments], board.base + health_offset, board.folder)
        board.roles.append(self.role)

    def write(self, operation, **fields):
        body = json.dumps(fields).encode()
        headers = {"Content-Type": "application/json"}
        with urllib.request.urlopen(
            urllib.request.Request(f"{self.address}/api/{operation}", body, headers),
            timeout=WAIT_TIMEOUT_SECONDS,
        ) as response:
            return json.load(response)


def is_stale(error: WebDriverException) -> bool:
    """Return whether an element has left the page. During a reload, ChromeDriver reports that as a generic error."""
    is_reloading = "Node with given id does not belong to the document" in str(error)
    is_navigating = "nsIXPCComponents_Utils.evalInSandbox" in str(error)  # Firefox has dropped the window
    return is_reloading or is_navigating or isinstance(error, StaleElementReferenceException)


class LocatedElement(WebElement):
    """An element that is looked up again if the page replaces it before it is clicked, typed into or read."""

    def __init__(self, locate):
        element = locate()
        super().__init__(element.parent, element.id)
        self._locate = locate

    def _execute(self, command, params=None):
        try:
            return self._execute_once(command, params)
        except WebDriverException as error:
            if not is_stale(error):
                raise
            self._id = self._locate().id
            return self._execute_once(command, params)

    def _execute_once(self, command, params):
        if isinstance(self.parent, webdriver.Chrome):
            if command == Command.CLICK_ELEMENT:
                return clicking.click(self)
            if command == Command.SEND_KEYS_TO_ELEMENT:
                with chromium.shortcut_for(self.parent):
                    self.parent.execute_script(
                        FOCUS_FIELD, self
                    )  # ChromeDriver would run a dozen large scripts
        return super()._execute(command, params)


class Person:
    """A user with an isolated context in the shared Chromium.

    :param language: the browser's preferred language.
    :param full_browser: whether the test needs a whole Chromium of its own: for a profile on disk, the
        installation of apps, permission for notifications, the back/forward cache, or tabs that are hidden
        while another is in front.
    """

    def __init__(self, page, name, language="pt-BR", size=(1200, 800), full_browser=False):
        self.full_browser = full_browser
        self.page = page
        self.name = name
        self.language, self.size = language, size
        self.profile = tempfile.mkdtemp(prefix="bulletin-browser-")
        self.start()

    def start(self):
        self.driver = self.start_browser(self.language)
        self.set_viewport(*self.size)
        self._track_work()

    def start_browser(self, language):
        """Start the browser and return its WebDriver."""
        return chromium.launch(self.profile, language) if self.full_browser else chromium.Context(language)

    def quit(self):
        self.driver.quit()
        shutil.rmtree(self.profile, ignore_errors=True)

    def inject(self, script):
        """Run a script at the start of each page that the current tab loads from now on."""
        self.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": script})

    def install_fake_clock(self):
        """From the next page on, the jobs of ``setInterval`` run only at a `tick`. Timeouts stay real."""
        self.inject((INJECTED / "clock.js").read_text())

    def tick(self, minutes=0):
        """Move the fake clock ahead, and run each periodic job once, such as the saving of read positions."""
        self.run("tickFakeClock(arguments[0])", 60 * minutes)

    def _track_work(self):
        if isinstance(self.driver, webdriver.Chrome):
            self.inject("".join((INJECTED / name).read_text() for name in ("idle.js", "usability.js")))

    def wait_until_idle(self):
        """Wait until no request and no redraw is pending. This needs Chromium."""
        self.wait_until(lambda: self.run("return isIdle()"), "an idle page")

    def expect(self, read):
        """Begin an assertion about the value that a function reads from the page."""
        return Expectation(self, read)

    def expect_text(self, selector):
        return self.expect(lambda: self.find(selector).text)

    def expect_value(self, selector):
        return self.expect(lambda: self.find(selector).get_property("value"))

    def expect_all(self, selector):
        return self.expect(lambda: self.find_all(selector))

    def set_viewport(self, width, height, dark=False, scale=1):
        """Set the viewport's size and colour scheme, and turn animations off."""
        command = self.driver.execute_cdp_cmd
        size = {"width": width, "height": height, "deviceScaleFactor": scale, "mobile": False}
        command("Emulation.setDeviceMetricsOverride", size)
        scheme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
        reduced_motion = {"name": "prefers-reduced-motion", "value": "reduce"}
        command("Emulation.setEmulatedMedia", {"features": [scheme, reduced_motion]})

    def find_all(self, selector):
        return self.run("return [...document.querySelectorAll(arguments[0])]", selector)

    def find(self, selector):
        """Wait for a visible element that matches the selector, and return the first one."""
        return LocatedElement(lambda: self.wait_until(lambda: self.first_visible(selector), selector))

    def first_visible(self, selector):
        """Return the first visible match, or None. Selenium would resend its large script for each match."""
        found = self.run(FIRST_DISPLAYED, selector)
        if found is False:
            return self.run(f"window.isDisplayed = ({IS_DISPLAYED});{FIRST_DISPLAYED}", selector)
        return found

    def wait_until(self, condition, description, every=POLL_SECONDS):
        def check():
            try:
                with chromium.shortcut_for(self.driver):
                    return condition()
            except WebDriverException as error:
                if not is_stale(error):
                    raise
                return None  # the page changed while the condition was evaluated

        def explain():
            awaited = description() if callable(description) else description
            return f"{self.name}: {awaited}. The page shows:\n{self.page_text()}\n{self.console_log()}"

        return until(check, explain, WAIT_TIMEOUT_SECONDS, every=every)

    def page_text(self):
        """Return the URL fragment and all visible text, for failure messages."""
        return self.run("return `${location.hash}\\n${document.body.innerText}`")

    def console_log(self):
        """Return the console's latest entries, which include failed requests, for failure messages."""
        if not hasattr(self.driver, "get_log"):
            return "This browser's driver cannot read the console."
        return "\n".join(
            ["The console:", *(entry["message"] for entry in self.driver.get_log("browser")[-30:])]
        )

    def run(self, script, *arguments):
        return self.driver.execute_script(script, *arguments)

    def accessibility_violations(self):
        """Run axe-core on the page, and return the offending elements for each violated rule.

        Without axe-core this skips the rest of the test, so ask ``self.can_use(AXE_CORE)`` first.
        """
        with chromium.shortcut_for(self.driver):
            if not self.run("return Boolean(window.axe)"):
                self.run(Path(AXE_CORE.path).read_text())
        violations = self.driver.execute_async_script(
            "axe.run({resultTypes: ['violations']}).then((found) => arguments[0](found.violations))"
        )
        return {rule["id"]: [node["target"] for node in rule["nodes"]] for rule in violations}

    def open(self, path="/"):
        self.driver.get(self.page.address + path)

    def open_tab(self) -> None:
        """Open an empty tab and switch to it, which hides the current one."""
        assert self.full_browser, "a shared browser never hides a tab: pass full_browser=True"
        self.driver.switch_to.new_window("tab")
        self._track_work()

    def open_window(self):
        """Open an empty window in the shared browser and switch to it. The current one stays visible."""
        self.driver.open_window()
        self.set_viewport(*self.size)
        self._track_work()

    def log_in(self, path="/"):
        self.open(path)
        self.find("#login-name").send_keys(self.name, Keys.ENTER)
        if (
            self.find("#side, #login-yes").get_attribute("id") == "login-yes"
        ):  # the name is already in use, so the page asks for confirmation
            self.find("#login-yes").click()
            self.find("#side")
        self.wait_for_channels()  # without a password, whatever is posted before that counts as read

    def wait_for_channels(self):
        self.wait_until(lambda: self.find_all("#lists:not([aria-busy])"), "the channels")

    def menu_entry(self, selector):
        """Open the menu on the avatar, and return one of its entries, from whichever submenu has it."""
        if self.find("#me").get_attribute("aria-expanded") == "false":
            self.find("#me").click()
        self.wait_until(lambda: self.find_all(selector), selector)
        leave = f"#submenus > [aria-expanded=true]:not(:has(+ div {selector}))"
        enter = f"#submenus > [aria-expanded=false]:has(+ div {selector})"
        for button in filter(self.find_all, (leave, enter)):
            self.find(button).click()
        return self.find(selector)

    def log_in_with_password(self, password, path="/"):
        self.open(path)
        self.find("#login-name").send_keys(self.name, Keys.ENTER)
        self.find("#login-password").send_keys(password, Keys.ENTER)
        self.find("#conversation")

    def confirm(self, waits=True):
        """Answer the open question with its main button, and wait until it closes or shows a refusal.

        The page may show the result while the question is still open and takes all input.
        A test that holds the request back passes ``waits=False``.
        """
        self.find(CONFIRM).click()
        if waits:
            self.wait_until_gone(f"{CONFIRM}:disabled")

    def press(self, *keys):
        """Send keys to whatever has the focus."""
        ActionChains(self.driver).send_keys(*keys).perform()

    def write_to(self, name):
        """Open the private conversation with somebody, through the sidebar's search field."""
        self.wait_for_channels()
        self.find("#filter").send_keys(name)
        self.find(f"#people [data-key='@{name}'] a").click()

    def paste(self, field, text):
        """Paste a text into an element, without the system's clipboard."""
        script = """
            const clipboardData = new DataTransfer();
            clipboardData.setData('text/plain', arguments[1]);
            arguments[0].focus();
            arguments[0].dispatchEvent(new ClipboardEvent('paste', { clipboardData, cancelable: true }));
        """
        self.run(script, field, text)

    def send_posts(self, *texts):
        field = self.find("#text")
        for text in texts:
            field.send_keys(text, Keys.ENTER)

    def post_actions(self, post):
        """Return the action names of a post's buttons."""
        script = "arguments[0].focus(); return [...arguments[0].querySelectorAll('.actions button')].map((each) => each.dataset.action)"
        return self.run(script, post)

    def press_action(self, post, action):
        """Press one of a post's buttons with the keyboard."""
        self.wait_until(lambda: action in self.post_actions(post), action)
        self.run("arguments[0].querySelector(`[data-action=${arguments[1]}]`).focus()", post, action)
        self.driver.switch_to.active_element.send_keys(Keys.ENTER)

    def post_texts(self):
        """Return the texts of the displayed posts that the board has acknowledged."""
        return self.run(
            "return [...document.querySelectorAll('.post:not(.waiting) .text')].map((each) => each.textContent)"
        )

    def post_numbers(self):
        """Return the sequence numbers of the displayed posts."""
        script = (
            "return [...document.querySelectorAll('.post:not(.waiting)')].map((each) => each.dataset.key)"
        )
        return [int(key.removeprefix("post ")) for key in self.run(script)]

    def console_errors(self):
        """Return the errors that the browser's console logged since the last call."""
        return [entry["message"] for entry in self.driver.get_log("browser") if entry["level"] == "SEVERE"]

    def wait_for_posts(self, texts):
        self.wait_until(lambda: set(texts) <= set(self.post_texts()), texts)

    def wait_until_gone(self, selector):
        self.wait_until(lambda: self.first_visible(selector) is None, f"no {selector}")

    def save_screenshot(self, path: Path):
        self.driver.save_screenshot(str(path))
