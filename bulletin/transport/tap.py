"""Intercepts the messages of a socket, so that the laboratory can record, delay and drop them.

A tap replaces methods of one object. Sockets without a tap therefore pay nothing, not even a test.
"""

from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Protocol

import zmq

from bulletin.transport.bounds import QueueFull
from bulletin.transport.connection import Connection, Transport
from bulletin.transport.sockets import Dealer


class Tap(Protocol):
    """Decides what happens to each message of a socket."""

    def sending(self, parts: Sequence[bytes], send: Callable[[], object]) -> object:
        """Call ``send`` and return its result, or keep the message back and return None."""

    def receiving(self, parts: Sequence[bytes], deliver: Callable[[], object]) -> None:
        """Call ``deliver`` to pass the message to the role, or drop it."""


def install_tap(connection: Connection, tap: Tap) -> None:
    """Pass all further messages of a socket through a tap."""
    target: Any = connection
    # A dealer is tapped ahead of its backlog, where the role's later messages on other sockets overtake a message.
    method = "send" if isinstance(connection, Dealer) else "_send"
    send, deliver = getattr(target, method), target.messageReceived

    def sending(*parts: bytes, **options: bool) -> object:
        tracker = tap.sending(parts, partial(send, *parts, **options))
        return tracker or zmq.MessageTracker()  # a message that was kept back counts as sent

    setattr(target, method, sending)
    target.messageReceived = lambda parts: tap.receiving(parts, partial(deliver, parts))


def send_late(send: Callable[[], object]) -> None:
    """Send a message that a tap has kept back. It is lost if its peer has gone meanwhile."""
    with suppress(zmq.ZMQError, QueueFull):
        send()


def after_each_turn(transport: Transport, function: Callable[[], object]) -> None:
    """Call a function whenever the read loop has run, which includes timers and completed disk writes."""
    turn = transport.turn

    def turn_and_call(begin: Callable[[], object] | None = None) -> None:
        turn(begin)
        transport.call_guarded(function)

    transport.turn = turn_and_call  # type: ignore[method-assign]  # on this object only


def is_from_req_socket(connection: Connection) -> bool:
    """Return whether the message being handled came from a REQ socket, which awaits each reply before it sends again."""
    try:
        return bool(connection._frame.get("Socket-Type") == "REQ")  # noqa: SLF001 - only the frame knows its peer
    except zmq.ZMQError:  # ZMTP before version 3 has no metadata
        return False
