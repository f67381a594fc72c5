"""Runs polls and mouse events in a tab without ChromeDriver, for a fraction of the CPU time.

ChromeDriver surrounds each command with several round trips, to learn whether a page is loading.
The shortcut leaves everything unusual to ChromeDriver: a loading page, a stale element, or an error.
A script may therefore run twice, which is harmless for a poll.
"""

import json
from pathlib import Path

from selenium.webdriver.remote.command import Command

from tests.browser.devtools import DevToolsError

RUN_SCRIPT = Path(__file__).with_name("injected").joinpath("run-script.js").read_text()

ELEMENT_ID = "f.{frame}.d.{loaderId}.e.{backendNodeId}"
"""ChromeDriver's format, so that its commands accept the elements that a script has returned here."""

STARTED, STOPPED = "Page.frameStartedLoading", "Page.frameStoppedLoading"
NAVIGATION_EVENTS = ("Page.frameRequestedNavigation", STARTED, STOPPED)

OPTIONS = {"awaitPromise": True, "serializationOptions": {"serialization": "deep"}}


class Shortcut:
    """A DevTools session with one tab.

    :param wait_for_page: makes ChromeDriver accept a warning about leaving, and wait for the next page.
    """

    def __init__(self, driver, devtools, tab, wait_for_page):
        self._driver, self._devtools, self._tab, self._wait_for_page = driver, devtools, tab, wait_for_page
        self.session = devtools.call("Target.attachToTarget", targetId=tab, flatten=True)
        self._call("Page.enable")

    def execute(self, command, params):
        """Return the response to a WebDriver command, or None if ChromeDriver must execute it."""
        if command == "executeCdpCommand" and params["cmd"] == "Input.dispatchMouseEvent":
            return {"value": self._call(params["cmd"], **params["params"])}
        if command == Command.W3C_EXECUTE_SCRIPT:
            try:
                return {"value": self._run(params["script"], params["args"])}
            except DevToolsError:
                return None
        return None

    def _call(self, method, **params):
        """Return a command's result, once a navigation that has begun meanwhile is over."""
        progress = []

        def follow(event):
            if event["method"] in NAVIGATION_EVENTS and event["params"]["frameId"] == self._tab:
                progress.append(event["method"])
            elif event["method"] == "Page.javascriptDialogOpening":  # it holds the result back
                self._wait_for_page()

        result = self._devtools.call(method, self.session, follow, **params)
        if progress not in ([], [STOPPED]) and progress[-2:] != [STARTED, STOPPED]:
            self._wait_for_page()
        return result

    def _run(self, script, arguments):
        given = []

        def placeholder(element):
            given.append(element)
            return {"$element": len(given) - 1}

        parameters = json.dumps(json.dumps(arguments, default=placeholder))
        call = f"runScript(async function () {{\n{script}\n}}, {parameters}, given)"
        function = f"(...given) => {{ {RUN_SCRIPT} return {call}; }}"
        if handles := [*map(self._resolve, given)]:
            function = {"functionDeclaration": function, "arguments": handles, **handles[0]}
            reply = self._call("Runtime.callFunctionOn", **function, **OPTIONS)
        else:
            reply = self._call("Runtime.evaluate", expression=f"({function})()", **OPTIONS)
        if "exceptionDetails" in reply:
            raise DevToolsError(reply["exceptionDetails"])
        text, *nodes = (each["value"] for each in reply["result"]["deepSerializedValue"]["value"])
        returned = [self._driver.create_web_element(self._element_id(node)) for node in nodes]
        return json.loads(
            text, object_hook=lambda each: returned[each["$element"]] if "$element" in each else each
        )

    def _element_id(self, node):
        return ELEMENT_ID.format(frame=self._tab, **node)

    def _resolve(self, element):
        """Return an element's handle. Another page may use the same number for another node."""
        node = {"backendNodeId": int(element.id.rpartition(".")[2])}
        handle = self._call("DOM.resolveNode", **node)["object"]["objectId"]
        page = self._call("Page.getFrameTree")["frameTree"]["frame"]
        if element.id != self._element_id(page | node):
            raise DevToolsError("The element belongs to another page.")
        return {"objectId": handle}
