"""Replaces the HTTP connections of the client, so that a test gives each response."""

import json
from collections import deque
from concurrent.futures import Future
from io import BytesIO
from queue import SimpleQueue
from types import SimpleNamespace

import urllib3
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client.web import session

PLAIN, SECURE, SECOND = "http://127.0.0.1:1", "https://127.0.0.1:1", "https://127.0.0.1:2"
THREAD_SECONDS = 10


def response(status, body="<html>", **headers):
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    return urllib3.HTTPResponse(BytesIO(body.encode()), headers, status, preload_content=False)


def reply(http_status=200, **fields):
    """Return a response of the board itself."""
    fields = {"status": "OK" if http_status == 200 else "erro", "clock": 1, "timestamp": 1.0, **fields}
    return response(http_status, json.dumps(fields))


class WebCase(SynchronousTestCase):
    """Requests get the responses or exceptions in ``script``. Without any, they wait in ``waiting``."""

    def setUp(self):
        self.script, self.requests, self.waiting, self.drops = deque(), [], SimpleQueue(), []
        manager = SimpleNamespace(request=self.request, clear=lambda: self.drops.append(len(self.requests)))
        self.patch(urllib3, "PoolManager", lambda **_: manager)
        self.patch(session.ssl, "create_default_context", lambda: None)  # It takes long to load.

    def request(self, method, url, *, body, headers, redirect, preload_content):
        assert (redirect, preload_content) == (False, False)
        request = SimpleNamespace(method=method, url=url, body=body, headers=headers, answer=Future())
        self.requests.append(request)
        if self.script:
            request.answer.set_result(self.script.popleft())
        else:
            self.waiting.put(request)
        outcome = request.answer.result(THREAD_SECONDS)
        if isinstance(outcome, Exception):
            raise outcome
        return outcome

    def paths(self):
        return [request.url.partition("/api/")[2] for request in self.requests]
