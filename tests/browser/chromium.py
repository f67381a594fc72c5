"""Starts Chromium: one browser that all people of a process share, or one with a profile on disk."""

import atexit
import json
import tempfile
from functools import cache
from threading import RLock
from urllib.request import ProxyHandler, build_opener

import websocket
from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.remote.command import Command
from selenium.webdriver.remote.switch_to import SwitchTo

from tests.equipment.torture.waiting import until
from tests.support.optional import CHROMEDRIVER, CHROMIUM, HEADLESS_SHELL

DEVTOOLS_TIMEOUT_SECONDS = 60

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


def launch(profile, language, *, is_shared=False):
    """Start a browser and return its WebDriver."""
    options = webdriver.ChromeOptions()
    if is_shared and HEADLESS_SHELL.found:
        options.binary_location = HEADLESS_SHELL.path
        options.set_capability("browserName", "chrome-headless-shell")
    else:
        options.binary_location = CHROMIUM.path
        options.add_argument("--headless=new")
    for switch in (*SWITCHES, f"accept-lang={language}", f"user-data-dir={profile}"):
        options.add_argument(f"--{switch}")
    # ChromeDriver would mix the consoles of all contexts.
    options.set_capability("goog:loggingPrefs", {"browser": "OFF" if is_shared else "ALL"})
    return webdriver.Chrome(options, Service(CHROMEDRIVER.path))


class DevTools:
    """A connection to the browser itself. ChromeDriver passes DevTools commands only to tabs."""

    def __init__(self, address):
        with build_opener(ProxyHandler({})).open(f"http://{address}/json/version") as response:
            url = json.load(response)["webSocketDebuggerUrl"]
        self._socket = websocket.create_connection(
            url, DEVTOOLS_TIMEOUT_SECONDS, suppress_origin=True, http_no_proxy=["*"]
        )
        self.close = self._socket.shutdown
        self.events = []

    def call(self, method, session=None, **params):
        """Return a command's result, and collect the events that precede it."""
        self._socket.send(json.dumps({"id": 1, "method": method, "params": params, **(session or {})}))
        while "id" not in (message := json.loads(self._socket.recv())):
            self.events.append(message)
        assert "result" in message, (method, message)
        return message["result"]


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
        self.open_window()

    def open_window(self):
        """Open an empty window and switch to it. The others stay visible."""
        call = self._devtools.call
        self._tab = call("Target.createTarget", url="about:blank", newWindow=True, **self._context)[
            "targetId"
        ]
        session = self._tab_session = call("Target.attachToTarget", targetId=self._tab, flatten=True)
        call("Log.enable", session)
        call("Runtime.enable", session)
        call("Emulation.setFocusEmulationEnabled", session, enabled=True)
        identity = {"userAgent": self._shared.user_agent, "acceptLanguage": self._language}
        call("Emulation.setUserAgentOverride", session, **identity)

    def execute(self, driver_command, params=None):
        if driver_command == Command.SWITCH_TO_WINDOW:
            self._tab = params["handle"]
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
