"""Stores ``--address`` in the board's settings, where it is the base of links to attachments and webhooks."""

from secrets import token_hex

from bulletin.core.board.settings import PAGE_URL
from bulletin.core.server.server import ServerCore
from bulletin.core.wire.requests import SetSetting, write


class PageAddress:
    """Writes the address whenever this server leads and finds another one.

    Once it has seen the address stored, it stops, so that the ``page`` command holds until the next restart.
    """

    def __init__(self, address: str | None) -> None:
        self._address = address
        self._is_writing = False

    def tick(self, server: ServerCore) -> None:
        replica = server.replica
        if self._address is None or self._is_writing or replica is None or not replica.is_caught_up:
            return
        if replica.board.settings.get(PAGE_URL) == self._address:
            self._address = None
        elif replica.log.is_leader and not server.disk.is_full:
            self._is_writing = True
            request = SetSetting("", PAGE_URL, "", "", self._address)
            body = write(request, clock=0, timestamp=server.now.wall, id=token_hex(16))
            server.admin_request(body, self._on_reply)

    def _on_reply(self, _reply: bytes) -> None:
        self._is_writing = False  # the next tick tries again if the write has failed
