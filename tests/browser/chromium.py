"""Starts Chromium: one browser that all people of a process share, or one with a profile on disk."""

import atexit
import tempfile
from contextlib import contextmanager
from functools import cache
from threading import RLock

from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.remote.command import Command
from selenium.webdriver.remote.switch_to import SwitchTo

from tests import IS_UNDER_TRIAL
from tests.browser.devtools import DevTools
from tests.browser.shortcut import Shortcut
from tests.equipment.torture.waiting import until
from tests.support.optional import CHROMEDRIVER, CHROMIUM, HEADLESS_SHELL

SWITCHES = (
    "no-sandbox",  # tests may run as root
    "disable-gpu",
    "disable-quic",
    "disable-dev-shm-usage",
    "disable-background-networking",
    "disable-component-update",
    "disable-sync",
    "no-first-run",
    "disable-extensions",
    "use-fake-device-for-media-stream",
    "use-fake-ui-for-media-stream",
    # These start renderers for the browser's own interface, which take a quarter of its startup time.
    "disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,SpareRendererForSitePerProcess",
)

THRIFTY_SWITCHES = (
    # Each frame and each request would pass through one more process.
    "in-process-gpu",
    "enable-features=NetworkServiceInProcess2",
    # A test's page is gone before optimized code pays for its compilation.
    "js-flags=--max-opt=1,--min-semi-space-size=16",
)
"""These save CPU time in the tests. A benchmark goes without them, to measure what users get."""


def launch(profile, language, *, is_shared=False):
    """Start a browser and return its WebDriver."""
    options = webdriver.ChromeOptions()
    if is_shared and HEADLESS_SHELL.found:
        options.binary_location = HEADLESS_SHELL.path
        options.set_capability("browserName", "chrome-headless-shell")
    else:
        options.binary_location = CHROMIUM.path
        options.add_argument("--headless=new")
    thrifty = THRIFTY_SWITCHES if IS_UNDER_TRIAL else ()
    for switch in (*SWITCHES, *thrifty, f"accept-lang={language}", f"user-data-dir={profile}"):
        options.add_argument(f"--{switch}")
    # ChromeDriver would mix the consoles of all contexts.
    options.set_capability("goog:loggingPrefs", {"browser": "OFF" if is_shared else "ALL"})
    return webdriver.Chrome(options, Service(CHROMEDRIVER.path))


class SharedBrowser:
    """One WebDriver session, whose current tab the contexts take turns to choose."""

    def __init__(self):
        profile = tempfile.TemporaryDirectory(prefix="bulletin-browser-", ignore_cleanup_errors=True)
        atexit.register(profile.cleanup)
        self.driver = launch(profile.name, "en", is_shared=True)
        atexit.register(self.driver.quit)
        self.user_agent = self.driver.execute_script("return navigator.userAgent")
        self.current_tab = None

    def is_alive(self):
        try:
            return bool(self.driver.window_handles)
        except WebDriverException:
            return False


_shared_browser = cache(SharedBrowser)
_turn = RLock()


class Context(webdriver.Chrome):
    """The WebDriver of an isolated context in the shared browser. It has its own cookies, storage and cache."""

    def __init__(self, language):
        with _turn:
            if not _shared_browser().is_alive():  # A crash must fail only one test.
                _shared_browser.cache_clear()
            self._shared = _shared_browser()
        vars(self).update(vars(self._shared.driver))  # joins the session, instead of starting one
        self._switch_to = SwitchTo(self)
        self._language = language
        self._devtools = DevTools(self.capabilities["goog:chromeOptions"]["debuggerAddress"])
        self._context = self._devtools.call("Target.createBrowserContext")
        self._shortcuts = {}
        self.takes_shortcut = False
        self.open_window()

    def open_window(self):
        """Open an empty window and switch to it. The others stay visible."""
        call = self._devtools.call
        self._tab = call("Target.createTarget", url="about:blank", newWindow=True, **self._context)[
            "targetId"
        ]
        shortcut = self._shortcuts[self._tab] = Shortcut(self, self._devtools, self._tab, self._wait_for_page)
        session = self._tab_session = shortcut.session
        call("Log.enable", session)
        call("Runtime.enable", session)
        call("Emulation.setFocusEmulationEnabled", session, enabled=True)
        identity = {"userAgent": self._shared.user_agent, "acceptLanguage": self._language}
        call("Emulation.setUserAgentOverride", session, **identity)

    def execute(self, driver_command, params=None):
        if driver_command == Command.SWITCH_TO_WINDOW:
            self._tab = params["handle"]
        with _turn:
            shortcut = self.takes_shortcut and self._shortcuts.get(self._tab)
            response = shortcut and shortcut.execute(driver_command, params)
            return response or self._execute_in_chromedriver(driver_command, params)

    def _wait_for_page(self):
        self._execute_in_chromedriver(Command.GET_TITLE, None)

    def _execute_in_chromedriver(self, driver_command, params):
        with _turn:
            if self._shared.current_tab != self._tab:
                super().execute(Command.SWITCH_TO_WINDOW, {"handle": self._tab})
                self._shared.current_tab = self._tab
            return super().execute(driver_command, params)

    def download_into(self, folder):
        behaviour = {"behavior": "allow", "downloadPath": str(folder)}
        self._devtools.call("Browser.setDownloadBehavior", **behaviour, **self._context)

    def trace(self, action, category):
        """Call a function, and return the newest window's trace events of a category."""
        call, events = self._devtools.call, self._devtools.events
        call("Tracing.start", self._tab_session, traceConfig={"includedCategories": [category]})
        action()
        call("Tracing.end", self._tab_session)
        until(lambda: call("Browser.getVersion") and _params(events, "Tracing.tracingComplete"), "the trace")
        trace = [entry for each in _params(events, "Tracing.dataCollected") for entry in each["value"]]
        events[:] = [event for event in events if not event["method"].startswith("Tracing.")]
        return trace

    def restyles(self, action):
        """Call a function, and return the number of elements in each of the newest window's restyles."""
        trace = self.trace(action, "devtools.timeline")
        updates = [entry["args"] for entry in trace if entry["name"] == "UpdateLayoutTree"]
        return [update.get("elementCount", 0) for update in updates]

    def get_log(self, _log_type):
        """Return this context's console entries since the last call, in ChromeDriver's format."""
        self._devtools.call("Browser.getVersion")
        events, self._devtools.events = self._devtools.events, []
        return [entry for event in events if (entry := _console_entry(event))]

    def quit(self):
        self._devtools.call("Target.disposeBrowserContext", **self._context)
        self._devtools.close()


@contextmanager
def shortcut_for(driver):
    """Let the scripts and mouse events of a block bypass ChromeDriver, if the driver is a `Context`."""
    outer = getattr(driver, "takes_shortcut", False)
    driver.takes_shortcut = True
    try:
        yield
    finally:
        driver.takes_shortcut = outer


def _params(events, method):
    return [event["params"] for event in events if event["method"] == method]


def _console_entry(event):
    match event["params"]:
        case {"entry": {"level": level, "text": text} as entry}:
            message = f"{entry.get('url', '')} - {text}"
        case {"exceptionDetails": details}:
            level, message = "error", details.get("exception", {}).get("description", details["text"])
        case {"type": level, "args": values}:
            message = " ".join(str(each.get("value", each.get("description"))) for each in values)
        case _:
            return None
    return {"level": "SEVERE" if level == "error" else level.upper(), "message": message}
