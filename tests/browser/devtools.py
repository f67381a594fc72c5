"""Speaks the DevTools protocol with Chromium."""

import json
from urllib.request import ProxyHandler, build_opener

import websocket

TIMEOUT_SECONDS = 60


class DevToolsError(Exception):
    """A command has failed."""


class DevTools:
    """A connection to the browser itself. ChromeDriver passes DevTools commands only to tabs."""

    def __init__(self, address):
        with build_opener(ProxyHandler({})).open(f"http://{address}/json/version") as response:
            url = json.load(response)["webSocketDebuggerUrl"]
        self._socket = websocket.create_connection(
            url,
            TIMEOUT_SECONDS,
            suppress_origin=True,
            http_no_proxy=["*"],
            skip_utf8_validation=True,  # it would loop over each byte in Python
        )
        self.close = self._socket.shutdown
        self.events = []
        self._last_id = 0

    def call(self, method, session=None, on_event=lambda _event: None, /, **params):
        """Return a command's result, and collect the events that precede it."""
        self._last_id += 1
        self._socket.send(
            json.dumps({"id": self._last_id, "method": method, "params": params, **(session or {})})
        )
        while (message := json.loads(self._socket.recv())).get("id") != self._last_id:
            if "id" not in message:  # or else it answers a call that has timed out
                self.events.append(message)
                on_event(message)
        if "result" not in message:
            raise DevToolsError(method, message)
        return message["result"]
