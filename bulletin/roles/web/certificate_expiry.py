"""Warns before the web role's own certificate expires: in its log, its metrics and administrators' Home.

The servers find the board's other warnings, but they don't know this certificate.
"""

import json
from collections.abc import Awaitable, Callable
from datetime import datetime, timedelta
from typing import Final

import attrs
from twisted.logger import Logger

from bulletin.core.codec import pack_json
from bulletin.roles.web.errors import HttpResponse
from bulletin.roles.web.http_channel import StreamingRequest

NOTICE: Final = timedelta(days=14)
REMINDER_INTERVAL_SECONDS: Final = 86_400.0

_log = Logger()


@attrs.frozen
class CertificateExpiry:
    """The end of a certificate's validity.

    :param wall: returns the seconds since the epoch.
    """

    expires_at: datetime
    wall: Callable[[], float]

    @property
    def is_near(self) -> bool:
        return self.wall() >= (self.expires_at - NOTICE).timestamp()

    def remind(self) -> None:
        if self.is_near:
            _log.warn(
                "The HTTPS certificate is valid only until {end}. After that, browsers refuse the board. "
                "Renew the certificate, and then restart bulletin-web.",
                end=f"{self.expires_at:%F %H:%M %Z}",
            )

    async def add_warning(
        self, list_warnings: Callable[[StreamingRequest], Awaitable[HttpResponse]], request: StreamingRequest
    ) -> HttpResponse:
        """Answer the operation ``warnings``. The board has checked that an administrator asks."""
        response = await list_warnings(request)
        if response.status != 200 or not self.is_near:
            return response
        reply = json.loads(response.body)
        reply["warnings"].append({"code": "certificate_expiring", "servers": []})
        return attrs.evolve(response, body=pack_json(reply) + b"\n")
