"""Tests the example page of docs/reference/http.md, served from another origin."""

import re
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Event, Thread

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.driver import WAIT_TIMEOUT_SECONDS

MANUAL = Path(__file__).parents[2] / "docs/reference/http.md"


class StaticHandler(BaseHTTPRequestHandler):
    """Sends the same response to every request."""

    def do_GET(self):
        self.send_response(self.server.status)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.end_headers()
        self.wfile.write(self.server.page)
        self.server.requested.set()

    def log_message(self, *_):
        pass


@contextmanager
def static_site(status, body, port=0):
    """Run a web server with a fixed response. Its ``requested`` event is set by the first request."""
    server = ThreadingHTTPServer(("127.0.0.1", port), StaticHandler)
    server.status, server.page, server.requested = status, body, Event()
    thread = Thread(target=server.serve_forever)
    thread.start()
    try:
        yield server
    finally:
        server.shutdown()
        thread.join()
        server.server_close()


class CrossOriginTests(BrowserCase):
    def test_example_page_from_the_docs_works_from_an_allowed_origin_and_reconnects(self):
        (text,) = re.findall(r"^```html\n(.*?)^```", MANUAL.read_text(), re.MULTILINE | re.DOTALL)
        address = self.page.address
        self.assertIn("http://127.0.0.1:5559", text)
        self.page.write("channel", channel="geral", user="ana")
        self.page.write("publish", user="bia", channel="geral", message="um")
        ana = self.person("ana")
        with static_site(200, text.replace("http://127.0.0.1:5559", address).encode()) as other:
            origin = f"http://localhost:{other.server_port}"
            ana.driver.get(origin)
            ana.wait_until(ana.console_errors, "the board refuses a site that is not allowed")
            self.assertEqual(self.lines(ana), [])
            self.page.role.environment["BULLETIN_ORIGINS"] = origin
            self.restart_web_role()
            ana.driver.refresh()
            self.wait_for_lines(ana, "bia: um")
            ana.find("input").send_keys("dois", Keys.ENTER)
            self.wait_for_lines(ana, "bia: um", "ana: dois")
            self.page.role.kill()
            with static_site(
                502, b"", int(address.rpartition(":")[2])
            ) as proxy:  # what a reverse proxy returns while the board is down
                self.assertTrue(proxy.requested.wait(WAIT_TIMEOUT_SECONDS))
            self.restart_web_role()
            self.page.write("publish", user="bia", channel="geral", message="três")
            self.wait_for_lines(ana, "bia: um", "ana: dois", "bia: três")

    def restart_web_role(self):
        role = self.page.role
        role.kill()
        role.start()
        role.wait_ready()

    def lines(self, person):
        return [line.text for line in person.find_all("li")]

    def wait_for_lines(self, person, *lines):
        person.wait_until(lambda: self.lines(person) == list(lines), lines)
