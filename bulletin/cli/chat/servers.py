"""Shows the servers as the reference knows them. Over HTTP, the web role asks the reference."""

from contextlib import suppress
from functools import cached_property, partial
from typing import Any, Final

from bulletin.cli.chat.renderer import Renderer
from bulletin.cli.clocks import default_reference, local_keys
from bulletin.cli.command_runner import CommandRunner
from bulletin.client.cluster_status import ClusterStatus
from bulletin.core.errors import N_
from bulletin.i18n import UserError

_HEADINGS: Final = (N_("server"), N_("rank"), N_("state"), N_("clock offset, ms"))


class ServerTable:
    """The table of ``/servers``. It needs no leader, so it also works during an outage."""

    def __init__(self, client: CommandRunner, show: Renderer) -> None:
        self._client = client
        self._show = show

    @cached_property
    def _reference(self) -> ClusterStatus:
        client = self._client
        endpoint = default_reference(client)
        return ClusterStatus(
            client, endpoint, client.link.clock, wait_for_connection=True, keys=local_keys(endpoint)
        )

    async def show(self) -> None:
        cluster = await self._fetch()
        offsets = {clock["name"]: clock["offset"] for clock in cluster["clocks"]}
        rows = []
        for server in cluster["servers"]:
            name, offset = server["name"], offsets.get(server["name"])
            if not server["alive"]:
                state, offset = N_("no answer"), None
            else:
                state = N_("leader") if name == cluster["leader"] else N_("running")
            milliseconds = "-" if offset is None else f"{1000 * offset:+.3f}"
            rows.append((name, str(server["rank"]), self._show.translate(state), milliseconds))
        self._show.table(_HEADINGS, rows)

    async def _fetch(self) -> dict[str, Any]:
        """Return the state in the form of ``/api/cluster``."""
        settings = self._client.link.settings
        if settings.uses_web:
            for address in settings.brokers:
                cluster = await self._client.wait_in_thread(partial(self._download, address))
                if cluster.get("reference"):
                    return cluster
        elif (cluster := await self._reference.state())["reference"]:
            return cluster
        if settings.uses_web or self._show.page_url:
            template = N_("The reference service does not answer here. Try again, or open {url}")
            page = settings.brokers[0] if settings.uses_web else self._show.page_url
            url = f"{page.rstrip('/')}/cluster"
            raise UserError(template, url=url)
        raise UserError(N_("The reference service does not answer. Check that it runs, and try again."))

    def _download(self, address: str) -> dict[str, Any]:
        """Return a web role's answer, or nothing after a failure. This blocks."""
        # urllib3 is slow to import, and only boards with a web address need it.
        from bulletin.client.web.answers import NETWORK_ERRORS  # noqa: PLC0415
        from bulletin.client.web.session import WebSession  # noqa: PLC0415

        session = WebSession(address)
        try:
            with suppress(ValueError, *NETWORK_ERRORS):
                if session.address_failure() is None:
                    answer = session.request("cluster", self._client.link.caller.token, {}).json()
                    return answer if isinstance(answer, dict) else {}
        finally:
            session.drop_connections()
        return {}
