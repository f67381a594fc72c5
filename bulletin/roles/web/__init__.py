"""``bulletin-web``: serves the board to browsers, and to scripts over HTTP.

The role is stateless. Several instances can run, and each can stop at any time: browsers reconnect and read
what they missed from the history.

- ``service.py`` starts the server, ``options.py`` has its options, and ``tls.py`` loads the certificate.
- ``routes.py`` maps paths to handlers, and ``api.py`` forwards operations to the board.
- ``http_channel.py`` parses requests, and ``body.py`` streams their bodies.
- ``uploads.py`` and ``downloads.py`` transfer attachments.
- ``webhooks.py`` accepts incoming webhooks, and ``slack`` converts their messages.
- ``events.py`` pushes server-sent events to browsers.
- ``origins.py`` checks ``Host`` and ``Origin`` (CORS), and ``cookies.py`` handles tokens and cookies.
- ``errors.py`` turns errors into HTTP responses.
- ``page`` contains the files that run in browsers.
"""

import re
import socket
from typing import TYPE_CHECKING, Any, ClassVar, Final

from bulletin.runtime.key_options import KEYS
from bulletin.runtime.options import (
    BROKER,
    FILE,
    HOST_PORT,
    HTTP,
    PROXY,
    Kind,
    Mistake,
    Option,
    RoleOptions,
    endpoint,
)
from bulletin.transport.endpoints import proxies_beside, shown

if TYPE_CHECKING:
    from bulletin.runtime.process import Process

__all__ = ["Options", "makeService"]

_ORIGIN: Final = re.compile(r"https?://([\w.-]+|\[[\da-f:]+\])(:\d+)?")


def _parse_hostnames(text: str) -> tuple[str, ...]:
    names = tuple(name.strip() for name in text.split(","))
    for name in names:
        if not name or set(name) & set("/:@ *"):
            raise Mistake(f"{text!r} must be host names without ports, separated by commas")
    return names


def _parse_origins(text: str) -> tuple[str, ...]:
    """Parse comma-separated origins into the form of the ``Origin`` header: no path and no default port."""
    origins = []
    for part in text.split(","):
        origin = part.strip().lower().removesuffix("/")
        if not _ORIGIN.fullmatch(origin):
            raise Mistake(
                f"{shown(part.strip())} is not the address of a web site, such as https://class.example.org"
            )
        origins.append(origin.removesuffix(":443" if origin.startswith("https") else ":80"))
    return tuple(origins)


HOSTNAMES: Final = Option(
    "hostnames",
    Kind(_parse_hostnames),
    "names under which browsers reach the page, such as board.example.org. Not needed for IP addresses, localhost, "
    "and this machine's own name",
)
ORIGINS: Final = Option(
    "origins",
    Kind(_parse_origins),
    "other web sites whose pages may use this board, such as https://class.example.org",
)
"""``--hostnames`` and ``--origins`` are shared by all commands that serve the web page."""


class Options(RoleOptions):
    """The options of ``bulletin-web``."""

    table: ClassVar = (
        Option(
            "listen",
            HOST_PORT,
            "HOST:PORT of the page; * as HOST serves other machines, too",
            "127.0.0.1:5559",
        ),
        BROKER,
        PROXY,
        Option(
            "reference",
            endpoint(listen=False),
            "the reference's address, for the page that shows the servers",
            "tcp://127.0.0.1:5560",
        ),
        HOSTNAMES,
        ORIGINS,
        Option("certificate", FILE, "a file with the certificate for HTTPS, in PEM format"),
        Option("key", FILE, "a file with the certificate's private key"),
        KEYS,
        HTTP,
    )

    tls: Any = None
    """The TLS context factory, or None to serve plain HTTP."""

    def check(self) -> None:
        if self["proxy"] is None:
            self["proxy"] = proxies_beside(self["broker"])
        self["board-key"] = self["keys"]
        self["hostnames"] = self["hostnames"] or ()
        # Also allow the page's own origins: behind a reverse proxy that rewrites ``Host``, they look like
        # another site.
        own = (f"{scheme}://{name}" for name in self["hostnames"] for scheme in ("http", "https"))
        self["origins"] = (*(self["origins"] or ()), *own)
        if (self["certificate"] is None) != (self["key"] is None):
            raise Mistake("--certificate and --key need each other")
        if self["certificate"] is not None:
            from bulletin.roles.web.tls import context_factory  # noqa: PLC0415 - only needed for HTTPS

            self.tls = context_factory(self["certificate"], self["key"])


def makeService(options: Options) -> "Process":
    """Create the twistd service for ``bulletin-web``."""
    from bulletin.client.connection import reach_of  # noqa: PLC0415 - not needed to parse options
    from bulletin.roles.web.origins import OriginCheck, local_hostnames  # noqa: PLC0415 - not needed to parse options
    from bulletin.roles.web.service import REQUEST_TIMEOUT_SECONDS, Web  # noqa: PLC0415 - not needed to parse options
    from bulletin.runtime.process import make_process_service  # noqa: PLC0415 - not needed to parse options

    origin_check = OriginCheck(
        (*options["hostnames"], *local_hostnames(socket.gethostname())), options["origins"]
    )
    web = Web(
        reach_of(options, REQUEST_TIMEOUT_SECONDS),
        options["listen"],
        origin_check,
        tls=options.tls,
        reference=options["reference"],
        keys=options["keys"],
        http=options["http"],
    )
    return make_process_service(web, options)
