"""The options of ``bulletin-web``."""

import re
from typing import Any, ClassVar, Final

from bulletin.core.server.push.services import split_url
from bulletin.runtime import exposure
from bulletin.runtime.errors import UsageError
from bulletin.runtime.exposure import REACHED_AT
from bulletin.runtime.key_options import KEYS, use_default_keys
from bulletin.runtime.option_types import FILE, FLAG, HOST_PORT, Option, OptionType, endpoint, integer
from bulletin.runtime.options import BROKER, HTTP, PROXY, ProgramOptions
from bulletin.runtime.web_options import ADDRESS, ONE_MACHINE
from bulletin.transport.curve import for_clients
from bulletin.transport.endpoints import (
    SERVERS_PORT_OFFSET,
    TCP,
    default_proxy_endpoints,
    endpoint_at_offset,
    is_loopback,
    is_on_network,
    quote_input,
)

_ORIGIN: Final = re.compile(r"https?://([\w.-]+|\[[\da-f:]+\])(:\d+)?")


def _parse_hostnames(text: str) -> tuple[str, ...]:
    names = tuple(name.strip() for name in text.split(","))
    for name in names:
        if not name or set(name) & set("/:@ *"):
            raise UsageError(f"{text!r} must be host names without ports, separated by commas")
    return names


def _parse_origins(text: str) -> tuple[str, ...]:
    """Parse comma-separated origins into the form of the ``Origin`` header: no path and no default port."""
    origins = []
    for part in text.split(","):
        origin = part.strip().lower().removesuffix("/")
        if not _ORIGIN.fullmatch(origin):
            raise UsageError(
                f"{quote_input(part.strip())} is not an origin such as https://class.example.org"
            )
        origins.append(origin.removesuffix(":443" if origin.startswith("https") else ":80"))
    return tuple(origins)


HOSTNAMES: Final = Option(
    "hostnames",
    OptionType(_parse_hostnames),
    "the host names by which browsers reach the web UI, such as board.example.org. Not needed for the host "
    "of --address or of the command 'page', IP addresses, localhost, and this machine's own name",
)
ORIGINS: Final = Option(
    "origins",
    OptionType(_parse_origins),
    "other origins allowed to call this board (CORS), such as https://class.example.org",
)
"""The ``--origins`` option, shared by all commands that serve the web page."""

SSO_SECRET: Final = Option(
    "sso-secret",
    OptionType(str.strip),
    "the board's client secret at the single sign-on provider; safer to set in the variable",
)

FILE_CACHE_MIB: Final = 256
FILE_CACHE: Final = Option(
    "file-cache",
    integer(1, 65_536),
    "the MiB of memory in which the web role caches attachments. A file may take half of it",
    str(FILE_CACHE_MIB),
)
NO_PREVIEWS: Final = Option(
    "no-previews", FLAG, "decode no pictures on the server; pages then load them whole"
)


class Options(ProgramOptions):
    """The options of ``bulletin-web``."""

    purpose = (
        "Serves the board to browsers, and to scripts over HTTP. It needs a running board's broker and "
        "proxy. On their machine, it needs no options."
    )
    example = "--listen 127.0.0.1:8080"
    table: ClassVar = (
        Option(
            "listen",
            HOST_PORT,
            "HOST:PORT of the web UI; use * as HOST to accept connections from other machines",
            "127.0.0.1:5559",
        ),
        BROKER,
        PROXY,
        Option(
            "reference",
            endpoint(listen=False),
            "the address of the reference service, for the cluster status page",
            "tcp://127.0.0.1:5560",
        ),
        ADDRESS,
        HOSTNAMES,
        ORIGINS,
        SSO_SECRET,
        FILE_CACHE,
        NO_PREVIEWS,
        ONE_MACHINE,
        Option("certificate", FILE, "a file with the certificate for HTTPS, in PEM format"),
        Option("key", FILE, "a file with the certificate's private key"),
        REACHED_AT,
        KEYS,
        HTTP,
    )

    tls: Any = None
    """The TLS context factory, or None to serve plain HTTP."""

    def announce_exposure(self) -> None:
        """If browsers connect from other machines, tell this machine's servers."""
        if exposure.is_exposed(self, [f"{TCP}{self['listen']}"]):
            brokers = filter(is_loopback, self["broker"])
            exposure.announce(
                exposure.EXPOSED,
                (endpoint_at_offset(each, SERVERS_PORT_OFFSET, "--broker") for each in brokers),
            )

    def check(self) -> None:
        if self["proxy"] is None:
            self["proxy"] = default_proxy_endpoints(self["broker"])
        # Only the status page needs keys, and this user's keys are of no use to a board on another machine.
        if not any(map(is_on_network, (*self["broker"], self["reference"]))):
            use_default_keys(self)
        self["board-key"] = for_clients(self["keys"])
        self["hostnames"] = self["hostnames"] or ()
        # Also allow the page's own origins: behind a reverse proxy that rewrites ``Host``, they look like
        # another site.
        own = (f"{scheme}://{name}" for name in self["hostnames"] for scheme in ("http", "https"))
        self["origins"] = (*(self["origins"] or ()), *own)
        if self["address"] is not None and (parts := split_url(self["address"])):
            self["hostnames"] += (parts[0].host,)
            self["origins"] += (str(parts[0]),)
        if (self["certificate"] is None) != (self["key"] is None):
            raise UsageError("use --certificate and --key together")
        if self["certificate"] is not None:
            from bulletin.roles.web.tls import context_factory  # noqa: PLC0415 - only needed for HTTPS

            self.tls = context_factory(self["certificate"], self["key"])
