"""Sends one request without the reactor: before it starts, or from a thread."""

import errno
import time
from collections.abc import Generator, Mapping, Sequence
from contextlib import suppress

import zmq
from zmq.utils.monitor import recv_monitor_message

from bulletin.core.limits import FRAME_BYTES_MAX
from bulletin.transport.curve import SocketOptions


def ask(
    targets: Mapping[str, SocketOptions], frames: Sequence[bytes], *, ipv6: bool, timeout: float
) -> Generator[bytes | None]:
    """Send a request to several endpoints at once, and yield the last frame of each reply until the timeout.

    A peer that closes the connection during the handshake yields None. That is how a peer with another key reacts.
    Closing the generator destroys its ZeroMQ context, so the process may fork afterwards.

    :param targets: the endpoints, each with the options of its socket.
    """
    context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
    try:
        dealers: dict[zmq.Socket[bytes], zmq.Socket[bytes]] = {}
        for endpoint, options in targets.items():
            dealer = context.socket(zmq.DEALER)
            for option, value in (*options, (zmq.IPV6, ipv6), (zmq.MAXMSGSIZE, FRAME_BYTES_MAX)):
                dealer.set(option, value)
            events = zmq.EVENT_HANDSHAKE_SUCCEEDED | zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL
            dealers[dealer.get_monitor_socket(events)] = dealer
            dealer.connect(endpoint)
        sockets, deadline = [*dealers.values(), *dealers], time.monotonic() + timeout
        while (remaining := deadline - time.monotonic()) > 0:
            for socket in zmq.select(sockets, [], [], remaining)[0]:
                if socket not in dealers:
                    yield socket.recv_multipart()[-1]
                elif (event := recv_monitor_message(socket))["event"] == zmq.EVENT_HANDSHAKE_SUCCEEDED:
                    with suppress(zmq.Again):  # the connection has already ended
                        dealers[socket].send_multipart(frames, zmq.NOBLOCK)
                elif event["value"] in {errno.EPIPE, errno.ECONNRESET}:
                    yield None
    finally:
        context.destroy(0)
