"""A plain ZeroMQ client, as docs/reference/protocol.md describes one: it shares nothing with the board but the wire."""

import secrets
import time
from typing import Any

import msgpack
import zmq

Reply = dict[str, Any]
"""The inner map of a reply."""

RECONNECT_MILLISECONDS = 50, 200
"""The first and the longest pause before a socket connects again."""


def patient_socket(
    context: "zmq.Context[zmq.Socket[bytes]]", kind: int, endpoint: str, **options: int
) -> "zmq.Socket[bytes]":
    """A socket that reconnects until it is closed, and then drops what was not sent.

    :param options: of libzmq, by their names in small letters.  They are set before the socket connects, since most have no effect later.
    """
    socket = context.socket(kind)
    for name, value in options.items():
        setattr(socket, name, value)
    socket.linger = 0
    socket.reconnect_ivl, socket.reconnect_ivl_max = RECONNECT_MILLISECONDS
    socket.connect(endpoint)
    return socket


class Caller:
    """A client like a REQ socket: it sends one request at a time, matches the reply by id, and can repeat the request.

    :param endpoint: the broker's, for clients.
    :param resend_after: seconds without an answer after which the request is repeated by a new socket; None: never.
    """

    def __init__(
        self, context: "zmq.Context[zmq.Socket[bytes]]", endpoint: str, resend_after: float | None
    ) -> None:
        self.context = context
        self.endpoint = endpoint
        self.resend_after = resend_after
        self.socket = self._connect()

    def _connect(self) -> "zmq.Socket[bytes]":
        return patient_socket(self.context, zmq.DEALER, self.endpoint)

    def call(self, operation: str, fields: Reply, patience: float) -> Reply | None:
        """The inner map of the reply, or None after ``patience`` seconds without one.

        After a repetition, a refusal with ``tente_em`` is not definite, since it concerns only one of the attempts.
        """
        fields = {"id": secrets.token_hex(12), **fields, "timestamp": time.time(), "clock": 0}
        body = msgpack.packb({"opcao": operation, "dados": fields})
        deadline = time.monotonic() + patience
        self.socket.send_multipart([b"", body])
        sent = time.monotonic()
        again = False
        while (left := deadline - time.monotonic()) > 0:
            if self.socket.poll(int(min(left, 0.1) * 1000)):
                reply: Reply = msgpack.unpackb(self.socket.recv_multipart()[-1])["dados"]
                if reply.get("id") == fields["id"]:
                    if again and "tente_em" in reply:
                        reply["definitivo"] = False
                    return reply
            elif self.resend_after is not None and time.monotonic() - sent > self.resend_after:
                self.socket.close()
                self.socket = self._connect()
                self.socket.send_multipart([b"", body])
                sent = time.monotonic()
                again = True
        return None

    def close(self) -> None:
        """Close its socket."""
        self.socket.close()
