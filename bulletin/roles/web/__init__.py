"""``bulletin-web``: the board in a browser, and for scripts that use HTTP.

It keeps no data.  Several may run, and each may end at any moment: browsers connect again, and read from the history what they missed.

- ``pages.py`` has the table of paths, and ``api.py`` the operations of the board.
- ``channel.py`` reads requests, and ``body.py`` streams their bodies.  ``files.py`` has downloads, and ``uploads.py`` uploads.
- ``hooks.py`` takes webhooks, whose messages ``slack`` converts.
- ``live.py`` tells browsers what happens.
- ``door.py`` decides who may use it, and ``refusals.py`` has the words and statuses for what can't be done.
- ``page`` has the files that run in browsers.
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

_SITE: Final = re.compile(r"https?://([\w.-]+|\[[\da-f:]+\])(:\d+)?")


def _names(text: str) -> tuple[str, ...]:
    names = tuple(name.strip() for name in text.split(","))
    for name in names:
        if not name or set(name) & set("/:@ *"):
            raise Mistake(f"{text!r} must be host names without ports, separated by commas")
    return names


def _origins(text: str) -> tuple[str, ...]:
    """Sites, as browsers write them in the header ``Origin``: without a path, and without the usual port."""
    origins = []
    for given in text.split(","):
        site = given.strip().lower().removesuffix("/")
        if not _SITE.fullmatch(site):
            raise Mistake(
                f"{shown(given.strip())} is not the address of a web site, such as https://class.example.org"
            )
        origins.append(site.removesuffix(":443" if site.startswith("https") else ":80"))
    return tuple(origins)


HOSTNAMES: Final = Option(
    "hostnames",
    Kind(_names),
    "names under which browsers reach the page, such as board.example.org. Not needed for IP addresses, localhost, "
    "and this machine's own name",
)
ORIGINS: Final = Option(
    "origins",
    Kind(_origins),
    "other web sites whose pages may use this board, such as https://class.example.org",
)
"""These two are for all commands that start the page."""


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
    """Encrypts connections; None: they are not encrypted."""

    def check(self) -> None:
        if self["proxy"] is None:
            self["proxy"] = proxies_beside(self["broker"])
        self["board-key"] = self["keys"]
        self["hostnames"] = self["hostnames"] or ()
        # A reverse proxy that doesn't pass on ``Host`` makes the page's own address look like another site's.
        own = (f"{scheme}://{name}" for name in self["hostnames"] for scheme in ("http", "https"))
        self["origins"] = (*(self["origins"] or ()), *own)
        if (self["certificate"] is None) != (self["key"] is None):
            raise Mistake("--certificate and --key need each other")
        if self["certificate"] is not None:
            from bulletin.roles.web.tls import context_factory  # noqa: PLC0415 - only for those who use it

            self.tls = context_factory(self["certificate"], self["key"])


def makeService(options: Options) -> "Process":
    """The service of one web role."""
    from bulletin.client.connection import reach_of  # noqa: PLC0415 - names only until it is run
    from bulletin.roles.web.origins import Door, names_of  # noqa: PLC0415 - names only until it is run
    from bulletin.roles.web.service import CALL_SECONDS, Web  # noqa: PLC0415 - names only until it is run
    from bulletin.runtime.process import in_process  # noqa: PLC0415 - names only until it is run

    door = Door((*options["hostnames"], *names_of(socket.gethostname())), options["origins"])
    web = Web(
        reach_of(options, CALL_SECONDS),
        options["listen"],
        door,
        tls=options.tls,
        reference=options["reference"],
        keys=options["keys"],
        http=options["http"],
    )
    return in_process(web, options)
