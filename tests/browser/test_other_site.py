"""The page that docs/reference/http.md shows, on a site of its own."""

import re
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Event, Thread

from selenium.webdriver.common.keys import Keys

from tests.browser.people import PATIENCE
from tests.browser.test_chat import BrowserCase

MANUAL = Path(__file__).parents[2] / "docs/reference/http.md"


class Answer(BaseHTTPRequestHandler):
    """The same answer to each request."""

    def do_GET(self):
        self.send_response(self.server.status)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.end_headers()
        self.wfile.write(self.server.page)
        self.server.asked.set()

    def log_message(self, *_):
        pass


@contextmanager
def site(status, body, port=0):
    """A web server, and whether it was asked for anything."""
    server = ThreadingHTTPServer(("127.0.0.1", port), Answer)
    server.status, server.page, server.asked = status, body, Event()
    thread = Thread(target=server.serve_forever)
    thread.start()
    try:
        yield server
    finally:
        server.shutdown()
        thread.join()
        server.server_close()


class OtherSite(BrowserCase):
    def test_the_documented_page(self):
        (text,) = re.findall(r"^```html\n(.*?)^```", MANUAL.read_text(), re.MULTILINE | re.DOTALL)
        address = self.page.address
        self.assertIn("http://127.0.0.1:5559", text)
        self.page.write("channel", channel="geral", user="ana")
        self.page.write("publish", user="bia", channel="geral", message="um")
        ana = self.person("ana")
        with site(200, text.replace("http://127.0.0.1:5559", address).encode()) as other:
            origin = f"http://localhost:{other.server_port}"
            ana.driver.get(origin)
            ana.until(ana.complaints, "the board refuses a site that is not allowed")
            self.assertEqual(self.lines(ana), [])
            self.page.role.environment["BULLETIN_ORIGINS"] = origin
            self.restart()
            ana.driver.refresh()
            self.sees(ana, "bia: um")
            ana.find("input").send_keys("dois", Keys.ENTER)
            self.sees(ana, "bia: um", "ana: dois")
            self.page.role.kill()
            with site(
                502, b"", int(address.rpartition(":")[2])
            ) as proxy:  # as one says while the board is away
                self.assertTrue(proxy.asked.wait(PATIENCE))
            self.restart()
            self.page.write("publish", user="bia", channel="geral", message="três")
            self.sees(ana, "bia: um", "ana: dois", "bia: três")

    def restart(self):
        role = self.page.role
        role.kill()
        role.start()
        role.wait_ready()

    def lines(self, person):
        return [line.text for line in person.all("li")]

    def sees(self, person, *lines):
        person.until(lambda: self.lines(person) == list(lines), lines)
