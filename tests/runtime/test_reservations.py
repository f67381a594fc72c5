"""Tests reserving ports and paths among processes."""

import socket
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime.reservations import is_port_free, is_port_reserved, reserve_path, reserve_port


class ReservationTests(SynchronousTestCase):
    def test_path_is_reserved_under_any_spelling_until_it_is_released(self):
        path = Path(self.mktemp())
        with reserve_path(path), reserve_path(path / "other"):
            self.assertIsNone(reserve_path(path.absolute()))
        reserve_path(path).close()

    def test_port_is_reserved_only_once_and_only_if_nobody_listens(self):
        with socket.socket() as listener:
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            listener.bind(("127.0.0.1", 0))
            port = listener.getsockname()[1]
            with reserve_port(port):
                self.assertEqual((reserve_port(port), is_port_reserved(port)), (None, True))
            listener.listen()
            self.assertEqual((reserve_port(port), is_port_reserved(port)), (None, False))
        self.assertFalse(is_port_free(65536))
