"""A reverse proxy on the loopback interface, and the table of ways in which it can misbehave."""

import time
from collections.abc import Callable
from contextlib import closing, suppress
from enum import Enum, auto
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from urllib.parse import urlsplit

import attrs

SUSPECT = "SELECT * FROM alunos"
RETRY_AFTER_SECONDS = 2


class Proxy(ThreadingHTTPServer):
    """Passes each request to `behave`, which by default forwards it to a web role."""

    request_queue_size = 64

    def __init__(self, target):
        super().__init__(("127.0.0.1", 0), Request)
        self.address = f"http://127.0.0.1:{self.server_port}"
        self.target_port = urlsplit(target).port
        self.use(Request.forward)
        Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def use(self, behave):
        self.requests = []
        """The head and body of each request since the behaviour changed."""
        self.suspect_times = []
        """When each request with `SUSPECT` came."""
        self.changed_at, self.behave = time.monotonic(), behave

    def stop(self):
        self.shutdown()
        self.server_close()


class Request(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        self.connected_at = time.monotonic()
        with suppress(OSError, HTTPException):  # either side has hung up
            super().handle()

    def do_POST(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.is_suspect = SUSPECT.encode() in self.body
        self.is_stream = self.headers.get("Accept") == "text/event-stream"
        self.server.requests.append(f"{self.requestline}\n{self.headers}".encode() + self.body)
        if self.is_suspect:
            self.server.suspect_times.append(time.monotonic())
        self.is_first_suspect = self.is_suspect and len(self.server.suspect_times) == 1
        self.server.behave(self)

    def do_GET(self):
        self.do_POST()

    def log_message(self, *_):
        """Keep the test's output clean."""

    def answer(self, status, headers=None, body=b"<h1>Proxy</h1>"):
        self.send_response(status)
        for header in {"Content-Type": "text/html", "Content-Length": len(body), **(headers or {})}.items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    def forward(self, instead=None):
        """Forward the request. Relay the response, or else call ``instead``."""
        with closing(HTTPConnection("127.0.0.1", self.server.target_port)) as upstream:
            upstream.request(self.command, self.path, self.body or None, dict(self.headers))
            response = upstream.getresponse()
            if instead:
                instead(self)
                return
            self.send_response_only(response.status)
            for name, value in response.getheaders():
                if name.lower() != "transfer-encoding":
                    self.send_header(name, value)
            if response.length is None:
                self.send_header("Connection", "close")
            self.end_headers()
            while chunk := response.read1():
                self.wfile.write(chunk)

    def hang_up(self):
        self.close_connection = True

    def stay_silent(self):
        self.rfile.read()  # until the client gives up
        self.hang_up()


def when(condition, behave):
    return lambda request: behave(request) if condition(request) else request.forward()


def answers(*response):
    return lambda request: request.answer(*response)


def firewall(behave):
    return when(lambda request: request.is_suspect, behave)


def once(behave):
    return when(lambda request: request.is_first_suspect, behave)


def on_streams(behave):
    return when(lambda request: request.is_stream, behave)


def after_forwarding(behave):
    return lambda request: request.forward(instead=behave)


def redirect(request):
    """Redirect to another origin, which is this proxy under another name."""
    request.answer(302, {"Location": f"http://localhost:{request.server.server_port}/sign-in"})


def retry_at_date(request):
    date = request.date_time_string(time.time() + RETRY_AFTER_SECONDS + 1)
    request.answer(503, {"Retry-After": date})


def send_only_headers(request):
    request.answer(200, {"Content-Type": "text/event-stream", "Content-Length": 1000}, b"")
    request.stay_silent()


class Outcome(Enum):
    """What a client must make of a post with `SUSPECT` and a harmless one after it."""

    RETURNED = auto()
    """The first is refused, and the second is posted."""
    HELD = auto()
    """Neither is refused or posted. The client names the cause, and posts both once the proxy lets it."""
    POSTED = auto()
    """Each is posted once."""
    POLLED = auto()
    """Each is posted once, and is shown without an event stream."""


@attrs.frozen
class Case:
    """A row of the table.

    :param cause: a part of the error message.
    :param pause: the least time between the first two attempts, in seconds.
    :param is_definite: whether a client can know that the refused post did not arrive.
    """

    name: str
    outcome: Outcome
    behave: Callable[[Request], None]
    cause: str = ""
    pause: float = 0
    is_definite: bool = True


_JSON = {"Content-Type": "application/json"}
_WAIT = {"Retry-After": RETRY_AFTER_SECONDS}

CASES = (
    Case("firewall 403", Outcome.RETURNED, firewall(answers(403)), "firewall"),
    Case("firewall JSON", Outcome.RETURNED, firewall(answers(406, _JSON, b'{"error": 1}')), "firewall"),
    Case("firewall page", Outcome.RETURNED, firewall(answers(200)), "firewall"),
    Case("firewall redirect", Outcome.RETURNED, firewall(redirect), "firewall"),
    Case("firewall hang-up", Outcome.RETURNED, firewall(Request.hang_up), "firewall", is_definite=False),
    Case("size limit", Outcome.RETURNED, firewall(answers(413)), "too large"),
    Case("login 401", Outcome.HELD, answers(401), "login"),
    Case("login 403", Outcome.HELD, answers(403), "login"),
    Case("login redirect", Outcome.HELD, redirect, "/sign-in"),
    Case("captive portal", Outcome.HELD, answers(200), "not as a board"),
    Case("JSON portal", Outcome.HELD, answers(200, _JSON, b'{"login": "needed"}'), "not as a board"),
    Case("single 403", Outcome.POSTED, once(answers(403))),
    Case("restart 404", Outcome.POSTED, once(answers(404))),
    Case("lost reply", Outcome.POSTED, once(after_forwarding(answers(504)))),
    Case("truncated reply", Outcome.POSTED, once(after_forwarding(answers(200, _JSON, b'{"sta')))),
    Case("hang-up", Outcome.POSTED, once(after_forwarding(Request.hang_up))),
    Case("rate limit", Outcome.POSTED, once(answers(429, _WAIT)), pause=RETRY_AFTER_SECONDS),
    Case("maintenance", Outcome.POSTED, once(retry_at_date), pause=RETRY_AFTER_SECONDS),
    Case("buffered stream", Outcome.POLLED, on_streams(Request.stay_silent)),
    Case("buffered body", Outcome.POLLED, on_streams(send_only_headers)),
    Case("blocked stream", Outcome.POLLED, on_streams(answers(403))),
)
