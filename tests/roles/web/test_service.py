"""Tests for the web role's listening socket and static routes."""

import socket
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

from twisted.internet import reactor
from twisted.trial.unittest import TestCase

from bulletin.client.connection import ConnectionSettings
from bulletin.roles.web.origins import OriginCheck
from bulletin.roles.web.routes import static_routes
from bulletin.roles.web.service import PAGE_DIRECTORY, REQUEST_TIMEOUT_SECONDS, TCP_USER_TIMEOUT_SECONDS, Web
from bulletin.roles.web.static_files import load_page
from bulletin.runtime.option_types import HostPort
from tests.support.fake_board import FakeBoard, MemorySockets
from tests.support.fake_browser import WebTestCase


class ListeningSocketTests(TestCase):
    def test_listening_socket_has_a_tcp_user_timeout(self):
        """Accepted connections inherit the option, so the kernel drops those of sleeping phones."""
        web = Web(
            ConnectionSettings(("tcp://127.0.0.1:5555",), ("tcp://127.0.0.1:5558",), REQUEST_TIMEOUT_SECONDS),
            HostPort("127.0.0.1", 0),
            OriginCheck(()),
            sockets=MemorySockets(FakeBoard()),
            reactor=reactor,
        )
        web.startService()
        self.addCleanup(web.stopService)
        timeout_ms = web._port.socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT)
        self.assertEqual(timeout_ms, 1000 * TCP_USER_TIMEOUT_SECONDS)


class HealthTests(WebTestCase):
    def test_role_is_ready_while_the_board_answers_its_probes(self):
        self.assertTrue(self.web.probed_health().ready)
        self.sockets.silent.add("tcp://127.0.0.1:5555")
        for _ in range(60):
            health = self.web.probed_health()
            self.reactor.advance(1)
        self.assertEqual((health.ready, "--broker" in health.reason), (False, True))
        self.web.stopService()
        self.assertNotEqual(self.web.health().reason, health.reason)

    def test_streams_reconnect_when_the_board_names_other_proxies(self):
        stream, old = self.listen(), self.sockets.subscribers[-1]
        old.close, self.web.link.proxies = Mock(), ("tcp://other:5558",)
        self.web.link.on_proxies_change()
        self.assertEqual(
            (stream.closed, self.web.streams.subscriber.connected), (True, ("tcp://other:5558",))
        )
        old.close.assert_called_once_with()


class StaticRouteTests(TestCase):
    def test_static_routes_include_subfolders_but_omit_typescript_declaration_files(self):
        page = Path(self.mktemp())
        (page / "media").mkdir(parents=True)
        for name in ("index.html", "media/photos.js", "media/types.d.ts"):
            (page / name).touch()
        self.assertEqual(
            set(static_routes(load_page(page, laboratory=False))),
            {"/math.ttf", "/", "/index.html", "/media/photos.js"},
        )

    async def test_math_font_is_loaded_on_request(self):
        request = SimpleNamespace(path=b"/math.ttf", setETag=lambda _: None, getHeader=lambda _: None)
        routes = static_routes(load_page(PAGE_DIRECTORY, laboratory=False))
        self.assertIn(b"MATH", (await routes["/math.ttf"].handler(request)).body[:512])

    def test_page_changes_when_a_module_that_it_imports_indirectly_changes(self):
        request = SimpleNamespace(path=b"/", setETag=lambda _: None, getHeader=lambda _: None)
        bodies = []
        for source in ("old", "new", "old"):
            page = Path(self.mktemp())  # a process reads each directory once
            page.mkdir()
            (page / "index.html").write_text('<script type="module" src="start.js"></script>')
            (page / "start.js").write_text("import { first } from './first.js';\n")
            (page / "first.js").write_text("import { text } from './last.js';\nexport const first = text;\n")
            (page / "last.js").write_text(f"export const text = '{source}';\n")
            bodies.append(
                self.successResultOf(
                    static_routes(load_page(page, laboratory=False))["/"].handler(request)
                ).body
            )
        self.assertNotEqual(bodies[0], bodies[1])
        self.assertEqual(bodies[0], bodies[2])
