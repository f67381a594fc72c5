"""Chromium, used as a person uses it: open a link, log in, read, write."""

import json
import shutil
import tempfile
import urllib.request
from pathlib import Path

from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from bulletin.torture.cluster import RoleProcess
from bulletin.torture.waiting import until

CHROMIUM = shutil.which("chromium")
DRIVER = shutil.which("chromedriver")
MISSING = None if CHROMIUM and DRIVER else "Debian's packages chromium and chromium-driver are not installed"

AXE = Path(__file__).parent / "node_modules/axe-core/axe.min.js"
"""``npm install`` in this directory brings it."""

PATIENCE = 60.0


class Page:
    """The role that serves the page, and requests to it as a script sends them."""

    def __init__(self, board):
        self.address = f"http://127.0.0.1:{board.base + 4}"
        arguments = ["--listen", f"127.0.0.1:{board.base + 4}", "--broker", board.broker_endpoint]
        arguments += ["--proxy", board.proxy_endpoint, "--reference", board.reference.arguments[2]]
        self.role = RoleProcess("web", ["bulletin-web", *arguments], board.base + 24 + 4, board.folder)
        board.roles.append(self.role)

    def write(self, operation, **fields):
        body = json.dumps(fields).encode()
        headers = {"Content-Type": "application/json"}
        with urllib.request.urlopen(
            urllib.request.Request(f"{self.address}/api/{operation}", body, headers), timeout=PATIENCE
        ) as answer:
            return json.load(answer)


class Person:
    """A browser of its own.

    :param language: of the browser.
    """

    def __init__(self, page, name, language="pt-BR", size=(1200, 800)):
        self.page = page
        self.name = name
        self.profile = tempfile.mkdtemp(prefix="bulletin-browser-")
        self.driver = self.browser(language)
        self.look(*size)

    def browser(self, language):
        """Starts it."""
        options = webdriver.ChromeOptions()
        options.binary_location = CHROMIUM
        for option in (
            "headless=new",
            "no-sandbox",  # tests may run as root
            "disable-gpu",
            "disable-quic",
            "disable-dev-shm-usage",
            "disable-background-networking",
            "disable-component-update",
            "disable-sync",
            "no-first-run",
            f"accept-lang={language}",
            f"user-data-dir={self.profile}",
        ):
            options.add_argument(f"--{option}")
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        return webdriver.Chrome(options, Service(DRIVER))

    def quit(self):
        self.driver.quit()
        shutil.rmtree(self.profile, ignore_errors=True)

    def look(self, width, height, dark=False, scale=1):
        """Through a window of this size, with this colour scheme."""
        command = self.driver.execute_cdp_cmd
        size = {"width": width, "height": height, "deviceScaleFactor": scale, "mobile": False}
        command("Emulation.setDeviceMetricsOverride", size)
        scheme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
        still = {"name": "prefers-reduced-motion", "value": "reduce"}
        command("Emulation.setEmulatedMedia", {"features": [scheme, still]})

    def all(self, selector):
        return self.driver.find_elements(By.CSS_SELECTOR, selector)

    def find(self, selector):
        """The first visible element that matches, as soon as there is one."""
        return self.until(
            lambda: next((each for each in self.all(selector) if each.is_displayed()), None), selector
        )

    def until(self, condition, what):
        def steadily():
            try:
                return condition()
            except StaleElementReferenceException:  # the page changed between two looks
                return None

        return until(steadily, lambda: f"{self.name}: {what}. The page shows:\n{self.everything()}", PATIENCE)

    def everything(self):
        """The address, and all texts on the page: what a person would see who wonders why nothing happens."""
        return self.run("return `${location.hash}\\n${document.body.innerText}`")

    def run(self, script, *arguments):
        return self.driver.execute_script(script, *arguments)

    def barriers(self):
        """What axe-core's rules find on the page as it is now: rules, and where each is broken."""
        if not self.run("return Boolean(window.axe)"):
            self.run(AXE.read_text())
        found = self.driver.execute_async_script(
            "axe.run({resultTypes: ['violations']}).then((found) => arguments[0](found.violations))"
        )
        return {rule["id"]: [node["target"] for node in rule["nodes"]] for rule in found}

    def open(self, path="/"):
        self.driver.get(self.page.address + path)

    def log_in(self, path="/"):
        self.open(path)
        self.find("#login-name").send_keys(self.name, Keys.ENTER)
        if (
            self.find("#side, #login-yes").get_attribute("id") == "login-yes"
        ):  # somebody wrote under this name
            self.find("#login-yes").click()
            self.find("#side")

    def say(self, *texts):
        field = self.find("#text")
        for text in texts:
            field.send_keys(text, Keys.ENTER)

    def offers(self, post):
        """The buttons of a post, by what they do."""
        script = "arguments[0].focus(); return [...arguments[0].querySelectorAll('.actions button')].map((each) => each.dataset.action)"
        return self.run(script, post)

    def act(self, post, action):
        """Presses a button of a post, with the keyboard."""
        self.until(lambda: action in self.offers(post), action)
        self.run("arguments[0].querySelector(`[data-action=${arguments[1]}]`).focus()", post, action)
        self.driver.switch_to.active_element.send_keys(Keys.ENTER)

    def texts(self):
        """The posts on the page that the board has."""
        return self.run(
            "return [...document.querySelectorAll('.post:not(.waiting) .text')].map((each) => each.textContent)"
        )

    def numbers(self):
        """The numbers of the posts on the page."""
        script = (
            "return [...document.querySelectorAll('.post:not(.waiting)')].map((each) => each.dataset.key)"
        )
        return [int(key.removeprefix("post ")) for key in self.run(script)]

    def complaints(self):
        """Errors in the browser's console."""
        return [entry["message"] for entry in self.driver.get_log("browser") if entry["level"] == "SEVERE"]

    def sees(self, texts):
        self.until(lambda: set(texts) <= set(self.texts()), texts)

    def until_gone(self, selector):
        self.until(lambda: not any(each.is_displayed() for each in self.all(selector)), f"no {selector}")

    def picture(self, path: Path):
        self.driver.save_screenshot(str(path))
