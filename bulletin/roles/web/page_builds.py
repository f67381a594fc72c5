"""Decides whether an open page must reload because the web role serves another *build* of it.

A page learns the web role's build from its event stream, and asks here if its own differs. During a rolling
upgrade, a load balancer may move it between old and new machines. So of two releases, all web roles prefer
the same: the newer one, unless no server runs it.
"""

from collections.abc import Callable
from math import inf
from typing import Final, Self

import attrs
from packaging.version import Version

from bulletin.client.cluster_status import ClusterStatus
from bulletin.core.codec import pack_json
from bulletin.core.errors import Code, Refusal
from bulletin.core.levels import FIRST_LEVEL
from bulletin.core.wire.reference import MembersReply
from bulletin.roles.web.api import query_fields
from bulletin.roles.web.errors import HttpResponse
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.runtime.version_order import version_order

MEMBERS_CACHE_SECONDS: Final = 2.0
"""All open pages may ask at once, so they share one reply of the reference."""


@attrs.frozen
class Build:
    """Identifies the page that a program serves.

    :param level: the program's newest level. It orders releases that were built without a version number.
    :param assets: the hash of the page's files.
    """

    level: int
    version: str
    assets: str

    def __str__(self) -> str:
        return f"{self.level}/{self.version}/{self.assets}"

    @classmethod
    def parse(cls, text: str) -> Self:
        try:
            level, version, assets = text.split("/")
            return cls(int(level), version, assets)
        except ValueError:
            raise Refusal(Code.INVALID_FIELD, "build") from None

    @property
    def release(self) -> tuple[int, Version]:
        """The sort key of the program's release."""
        return self.level, version_order(self.version)


def is_ahead_of_servers(page: Build, reply: MembersReply | None) -> bool:
    """Return whether every server is known to run an older release than a page's."""
    reports = [] if reply is None else [row.condition for row in reply.members]
    return bool(reports) and all(
        report is not None and (report.level or FIRST_LEVEL, version_order(report.version)) < page.release
        for report in reports
    )


class ReloadAdvice:
    """Answers ``GET /api/reload?build=…``.

    :param seconds: returns the monotonic time.
    """

    def __init__(self, served: Build, cluster: ClusterStatus, seconds: Callable[[], float]) -> None:
        self._served: Final = served
        self._cluster: Final = cluster
        self._seconds: Final = seconds
        self._members: MembersReply | None = None
        self._fetched_at = -inf

    async def serve(self, request: StreamingRequest) -> HttpResponse:
        page = Build.parse(dict(query_fields(request)).get("build", ""))
        must_reload = page != self._served
        if page.release != self._served.release:
            older, newer = sorted((page, self._served), key=lambda build: build.release)
            preferred = older if is_ahead_of_servers(newer, await self._fetch_members()) else newer
            must_reload = preferred == self._served
        return HttpResponse(200, pack_json({"reload": must_reload, "build": str(self._served)}) + b"\n")

    async def _fetch_members(self) -> MembersReply | None:
        if self._seconds() - self._fetched_at >= MEMBERS_CACHE_SECONDS:
            _, self._members = await self._cluster.fetch()
            self._fetched_at = self._seconds()
        return self._members
