"""A minimal ZeroMQ client written from the protocol documentation. It shares no code with the product."""

import secrets
import time
from typing import Any

import msgpack
import zmq

Reply = dict[str, Any]
"""The ``dados`` map of a reply."""

RECONNECT_MILLISECONDS = 50, 200
"""The initial and the maximum reconnect interval."""


def reconnecting_socket(
    context: zmq.Context[zmq.Socket[bytes]], kind: int, endpoint: str, **options: int
) -> zmq.Socket[bytes]:
    """Return a socket that keeps reconnecting, and that drops unsent messages when it is closed.

    :param options: libzmq socket options by their lowercase names. They are set before connecting, since most
        have no effect afterwards.
    """
    socket = context.socket(kind)
    for name, value in options.items():
        setattr(socket, name, value)
    socket.linger = 0
    socket.reconnect_ivl, socket.reconnect_ivl_max = RECONNECT_MILLISECONDS
    socket.connect(endpoint)
    return socket


class RawClient:
    """A blocking client that sends one request at a time, matches the reply by id, and can retry.

    :param endpoint: the broker's client endpoint.
    :param resend_after: the seconds without a reply after which the request is retried on a new socket, or
        None to never retry.
    """

    def __init__(
        self, context: zmq.Context[zmq.Socket[bytes]], endpoint: str, resend_after: float | None
    ) -> None:
        self.context = context
        self.endpoint = endpoint
        self.resend_after = resend_after
        self.socket = self._connect()

    def _connect(self) -> zmq.Socket[bytes]:
        return reconnecting_socket(self.context, zmq.DEALER, self.endpoint)

    def call(self, operation: str, fields: Reply, timeout: float) -> Reply | None:
        """Send a request and return the reply, or None if no reply arrives within ``timeout`` seconds.

        If the request had to be resent and the reply is a temporary refusal (it has ``tente_em``, "retry
        in"), the reply's ``definitivo`` field is set to False. This marks the outcome as unknown, since an
        earlier attempt may still take effect.
        """
        fields = {"id": secrets.token_hex(12), **fields, "timestamp": time.time(), "clock": 0}
        body = msgpack.packb({"opcao": operation, "dados": fields})
        deadline = time.monotonic() + timeout
        self.socket.send_multipart([b"", body])
        sent = time.monotonic()
        was_retried = False
        while (left := deadline - time.monotonic()) > 0:
            if self.socket.poll(int(min(left, 0.1) * 1000)):
                reply: Reply = msgpack.unpackb(self.socket.recv_multipart()[-1])["dados"]
                if reply.get("id") == fields["id"]:
                    if was_retried and "tente_em" in reply:
                        reply["definitivo"] = False
                    return reply
            elif self.resend_after is not None and time.monotonic() - sent > self.resend_after:
                self.socket.close()
                self.socket = self._connect()
                self.socket.send_multipart([b"", body])
                sent = time.monotonic()
                was_retried = True
        return None

    def close(self) -> None:
        self.socket.close()
