"""Reads the readiness and version of other roles from their health and metrics pages."""

import json
import re
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Final

import attrs
from twisted.internet.defer import TimeoutError as DeferTimeoutError
from twisted.internet.error import ConnectError, ConnectionClosed

from bulletin.cli.admin.command_runner import Admin
from bulletin.core.limits import MIB
from bulletin.monitoring import http_client
from bulletin.roles.supervisor.layout import HEALTH_PORTS_FILE, HOST
from bulletin.runtime.option_types import HostPort

_VERSION: Final = re.compile(r'^bulletin_build_info\{version="([^"]*)"\}', re.MULTILINE)
_WEB_PORT: Final = re.compile(r'^bulletin_web_port\{scheme="(https?)"\} (\d+)', re.MULTILINE)
_FAILING_WORKER: Final = re.compile(r'^bulletin_web_worker_failing\{worker="(\w+)"\} 1', re.MULTILINE)


@attrs.frozen
class HealthReport:
    """The result of reading a role's health and metrics pages.

    :param name: the role's name, or its address if the name is unknown.
    :param problem: the reason that it gives for not being ready, or None.
    :param page_url: where a web role serves the page, without a reverse proxy. None for other roles.
    :param failing_workers: those of a web role's worker processes that keep failing.
    """

    name: str
    address: HostPort
    answers: bool = False
    problem: str | None = None
    version: str | None = None
    page_url: str | None = None
    failing_workers: tuple[str, ...] = ()
    is_certificate_expiring: bool = False


async def check_roles(admin: Admin, extra_addresses: Iterable[HostPort]) -> list[HealthReport]:
    """Check the health of the roles that ``bulletin-board`` started, and of those at ``extra_addresses``.

    ``bulletin-board`` records the ports of its roles in ``--data`` or in the parent directory.
    """
    data: Path = admin.options["data"]
    addresses = {str(address): address for address in extra_addresses}
    for directory in (data.parent, data):
        with suppress(OSError, ValueError, AttributeError):
            ports = json.loads((directory / HEALTH_PORTS_FILE).read_bytes())
            addresses |= {name: HostPort(HOST, port) for name, port in ports.items()}
    return [await _check_role(admin, name, address) for name, address in addresses.items()]


async def _check_role(admin: Admin, name: str, address: HostPort) -> HealthReport:
    endpoint, seconds = (address.host, address.port), admin.options["timeout"]
    try:
        ready = await http_client.send_request(admin.reactor, endpoint, "GET /readyz", seconds)
        metrics = await http_client.send_request(
            admin.reactor, endpoint, "GET /metrics", seconds, bytes_max=MIB
        )
    except ConnectError, ConnectionClosed, DeferTimeoutError:
        return HealthReport(name, address)
    version, web = _VERSION.search(metrics.body), _WEB_PORT.search(metrics.body)
    problem = None if ready.status == 200 else ready.body.strip()
    return HealthReport(
        name,
        address,
        answers=True,
        problem=problem,
        version=None if version is None else version[1],
        failing_workers=tuple(_FAILING_WORKER.findall(metrics.body)),
        is_certificate_expiring="\nbulletin_web_certificate_expiring 1" in metrics.body,
        page_url=None if web is None else f"{web[1]}://{HostPort(address.host, int(web[2]))}/",
    )
