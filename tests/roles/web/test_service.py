"""The web role at a real port."""

import socket
from pathlib import Path

from twisted.internet import reactor
from twisted.trial.unittest import SkipTest, TestCase

from bulletin.client.connection import Reach
from bulletin.roles.web.origins import Door
from bulletin.roles.web.routes import files
from bulletin.roles.web.service import CALL_SECONDS, SILENCE_SECONDS, Web
from bulletin.runtime.options import HostPort
from tests.support.fake_board import FakeBoard, MemorySockets


class Service(TestCase):
    def test_phones_that_fell_asleep(self):
        """The kernel ends connections on which nothing is acknowledged: they inherit this option."""
        if not hasattr(socket, "TCP_USER_TIMEOUT"):
            raise SkipTest("this system has no such option")
        web = Web(
            Reach(("tcp://127.0.0.1:5555",), ("tcp://127.0.0.1:5558",), CALL_SECONDS),
            HostPort("127.0.0.1", 0),
            Door(()),
            sockets=MemorySockets(FakeBoard()),
            reactor=reactor,
        )
        web.startService()
        self.addCleanup(web.stopService)
        patience = web._port.socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT)
        self.assertEqual(patience, 1000 * SILENCE_SECONDS)


class PageFiles(TestCase):
    def test_subfolders_are_served_without_type_declarations(self):
        page = Path(self.mktemp())
        (page / "media").mkdir(parents=True)
        for name in ("index.html", "media/photos.js", "media/types.d.ts"):
            (page / name).touch()
        self.assertEqual(set(files(page)), {"/", "/index.html", "/media/photos.js"})
