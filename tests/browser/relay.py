"""A TCP relay between the browser and the web role, which a test can cut to simulate a network outage."""

import socket
from contextlib import suppress
from socketserver import BaseRequestHandler, ThreadingTCPServer
from threading import Lock, Thread
from urllib.parse import urlsplit


def _copy(source, target, count=lambda _size: None):
    with suppress(OSError):  # the relay was cut, or either side closed
        while data := source.recv(65536):
            count(len(data))
            target.sendall(data)
    _disconnect(target)


def _disconnect(connection):
    with suppress(OSError):  # it is closed already
        connection.shutdown(socket.SHUT_RDWR)


class Relay(ThreadingTCPServer):
    """Forwards connections to the web role. Pass it to a ``Person`` in place of the ``Page``."""

    daemon_threads = True
    request_queue_size = 64

    def __init__(self, page):
        super().__init__(("127.0.0.1", 0), BaseRequestHandler)
        self.address = f"http://127.0.0.1:{self.server_address[1]}"
        self._target = ("127.0.0.1", urlsplit(page.address).port)
        self._lock = Lock()
        self._connections = []
        self._is_cut = False
        self.bytes_received = 0
        """The number of bytes that the web role has sent."""
        Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, _address):
        with self._lock:
            if self._is_cut:
                return
            self._connections.append(request)
        with socket.create_connection(self._target) as upstream:
            Thread(target=_copy, args=(upstream, request, self._count), daemon=True).start()
            _copy(request, upstream)

    def _count(self, size):
        with self._lock:
            self.bytes_received += size

    def cut(self):
        """Close all connections, and reject new ones until :meth:`restore` is called."""
        with self._lock:
            self._is_cut = True
            while self._connections:
                _disconnect(self._connections.pop())

    def switch_to(self, page):
        """Send all further requests to another web role, as a load balancer may."""
        self.cut()
        self._target = ("127.0.0.1", urlsplit(page.address).port)
        self.restore()

    def restore(self):
        self._is_cut = False

    def stop(self):
        self.cut()
        self.shutdown()
        self.server_close()
