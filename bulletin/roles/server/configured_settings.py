"""Stores the board's settings that come from a server's options: its address, and its closing until setup."""

from collections.abc import Callable
from secrets import token_hex

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.settings import CHOSEN, GUESSED, INVITE_ONLY, PAGE_URL, PAGE_URL_SOURCE, POLICY
from bulletin.core.operations.request_codec import write
from bulletin.core.operations.settings import SetSetting
from bulletin.core.server.push.services import split_url
from bulletin.core.server.server import ServerCore


def is_public_url(url: str) -> bool:
    """Return whether other machines may open a URL of the web UI."""
    parts = split_url(url)
    return parts is None or not (parts[0].is_loopback or parts[0].host.endswith(".localhost"))


class ConfiguredSettings:
    """Writes these settings whenever this server leads and finds them missing.

    :param address: the base of links to attachments and webhooks. Once this server has seen it stored, it is no
        longer enforced, so that the ``page`` command holds until the next restart.
    :param is_exposure_announced: whether a role that started after this server has exposed the board.
    """

    def __init__(
        self, address: str | None, is_exposure_announced: Callable[[], bool] = lambda: False
    ) -> None:
        self._is_exposure_announced = is_exposure_announced
        self._address, self._has_address = address, address is not None
        self._is_writing = False

    def tick(self, server: ServerCore) -> None:
        replica = server.replica
        if self._is_writing or replica is None or not replica.is_caught_up:
            return
        settings = replica.board.settings
        if settings.get(PAGE_URL) == self._address and settings.get(PAGE_URL_SOURCE) != GUESSED:
            self._address = None
        if not replica.log.is_leader or server.disk.is_full:
            return
        # The address goes first: the server is ready once it has a policy, and links need the address then.
        if self._address is not None:
            self._write(server, PAGE_URL, self._address)
        elif settings.get(POLICY) is None and self._must_close(server, settings):
            self._write(server, POLICY, INVITE_ONLY)

    def _must_close(self, server: ServerCore, settings: BoardSettings) -> bool:
        return server.config.requires_policy or self._has_become_exposed(settings)

    def _has_become_exposed(self, settings: BoardSettings) -> bool:
        """Return whether other machines can reach the board in a way that this server's options don't show."""
        # The web role accepts the host of a chosen URL, which is all that a reverse proxy needs.
        is_chosen = not self._has_address and settings.get(PAGE_URL_SOURCE) == CHOSEN
        return (is_chosen and is_public_url(settings.get(PAGE_URL) or "")) or self._is_exposure_announced()

    def _write(self, server: ServerCore, setting: str, value: str) -> None:
        self._is_writing = True
        request = SetSetting(user="", what=setting, value=value)
        body = write(request, clock=0, timestamp=server.now.wall, id=token_hex(16))
        server.admin_request(body, self._on_reply)

    def _on_reply(self, _reply: bytes) -> None:
        self._is_writing = False  # the next tick tries again if the write has failed
