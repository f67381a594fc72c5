"""Renews a connection's login, so that it lasts while it is in use."""

import time
from typing import Final

from bulletin.client.config import Config
from bulletin.client.connection import BoardConnection
from bulletin.core.limits import TOKEN_RENEWAL_INTERVAL_SECONDS
from bulletin.core.operations.logins import ExtendLogin
from bulletin.runtime.service import Role

RENEWAL_TIMEOUT_SECONDS: Final = 2.0
CHECK_INTERVAL_SECONDS: Final = 3600.0


class LoginRenewal:
    """Renews a token weekly. For a token that is not saved, the first week begins with the connection.

    A failure is ignored: the login has many weeks left, and the next week brings another attempt.
    """

    def __init__(self, role: Role, link: BoardConnection, config: Config) -> None:
        self._role, self._link, self._config = role, link, config
        self._renewed_at = role.now().monotonic

    async def renew_if_due(self) -> None:
        """Also wait for the reply, since the process may be about to exit."""
        if self._begin_renewal():
            await self._link.send_best_effort([ExtendLogin(self._link.user())], RENEWAL_TIMEOUT_SECONDS)

    def start(self) -> None:
        """Renew in the background until the role stops."""

        def check() -> None:
            if self._begin_renewal():
                self._link.call(ExtendLogin(self._link.user()), lambda _outcome: None)

        self._role.every(CHECK_INTERVAL_SECONDS, check)

    def _begin_renewal(self) -> bool:
        """Return whether a renewal is due. If so, start the next week."""
        link, now = self._link, self._role.now().monotonic
        if not link.caller.token:
            return False
        saved = self._config.token_file(link.user(), link.settings.addresses)
        if saved.load() == link.caller.token:
            return saved.begin_renewal(time.time())
        if now - self._renewed_at < TOKEN_RENEWAL_INTERVAL_SECONDS:
            return False
        self._renewed_at = now
        return True
