"""A TCP connection that sends at the end of the turn, without waiting for the reactor to find it writable.

A socket almost always has room. Asking the reactor costs two more system calls and a dispatch for each
write, which adds up when an event goes to a thousand streams.
"""

from typing import Any, Final

from twisted.internet import tcp

from bulletin.transport.connection import Transport


class EagerConnection(tcp.Server):
    """Leaves only full sockets, errors and closing to the reactor.

    :param turns: schedules the writes.
    """

    _has_output = _is_polled = False

    def __init__(self, turns: Transport, *arguments: Any) -> None:
        self._turns: Final = turns
        super().__init__(*arguments)

    def startWriting(self) -> None:
        self._has_output = True
        if self.disconnecting or self._turns.closed:
            self._poll()
        elif not self._is_polled:
            self._turns.soon(self._flush)

    def stopWriting(self) -> None:
        self._has_output = False
        if self._is_polled:
            self._is_polled = False
            super().stopWriting()

    def _flush(self) -> None:
        if self._has_output and not self._is_polled:
            # Only the reactor can drop the connection. Its own attempt will have the same result.
            must_close = self.disconnecting or self.doWrite()
            if must_close or self._has_output:
                self._poll()

    def _poll(self) -> None:
        self._is_polled = True
        super().startWriting()
