"""Who may use the board over HTTP: names of this machine, other web sites, and tokens.

- ``Host``: another site's name may lead to this machine (DNS rebinding), but a browser still sends that name.  An IP address can't be
  changed like that, so each one is good.
- ``Origin``: browsers send it with everything that a page of another site posts or reads here.  Programs such as curl send none.
- Tokens are in a header, or in a cookie that scripts of the page can't read.  There is one cookie for each user, because each tab may have
  its own; and for each board, because browsers send cookies to all ports of a host.  Behind a proxy, boards may differ in their paths only:
  the cookie has the path of the request, such as ``/class-a/api``.
"""

import ipaddress
import re
from collections.abc import Iterable
from hashlib import blake2b
from typing import Any, Final
from urllib.parse import urlsplit

from bulletin.core.limits import TOKEN_DAYS
from bulletin.roles.web.errors import (
    NO_HOST,
    OTHER_SITE,
    PAGE_IN_A_FILE,
    UNKNOWN_HOST,
    Reply,
    header,
    refuse,
)

_ENDINGS: Final = ("local", "lan", "home", "home.arpa", "internal", "localdomain", "fritz.box")
"""What routers add to the names of the machines in their network.  No other site can have a name that ends like this."""

_SHARED: Final = {
    "Access-Control-Allow-Methods": "GET, POST",
    "Access-Control-Allow-Headers": "Authorization, Content-Type",
    "Access-Control-Expose-Headers": "Retry-After",
    "Access-Control-Max-Age": "3600",
}
"""What browsers ask before a page of another site may use the board.  Cookies are for the board's own page alone."""

_READ: Final = re.compile(rb"(bulletin-read\d*)=([\w.%&=+*-]{1,3800})")
_BEARER: Final = "bearer "
_DAY: Final = 86_400


def names_of(machine: str) -> tuple[str, ...]:
    """The names under which others in the local network reach a machine."""
    short = machine.partition(".")[0]
    return tuple(dict.fromkeys((machine, short, *(f"{short}.{ending}" for ending in _ENDINGS))))


def name_in(host: str) -> str | None:
    """The name or address in ``HOST`` or ``HOST:PORT``; None if it is neither."""
    try:
        parts = urlsplit(f"//{host}")
        _ = parts.port  # raises if it is no number
    except ValueError:
        return None
    if parts.netloc != host or "@" in host or not parts.hostname:
        return None
    return parts.hostname.removesuffix(".")


class Door:
    """Judges requests by their headers.

    :param names: host names of the page, besides ``localhost`` and every IP address.
    :param origins: other sites whose pages may use the board, such as ``https://class.example.org``.
    """

    def __init__(self, names: Iterable[str], origins: Iterable[str] = ()) -> None:
        self._names = {"localhost", *(name.lower().removesuffix(".") for name in names)}
        self._origins = frozenset(origins)

    def admit(self, request: Any, *, shared: bool) -> Reply | None:
        """Let a request in, or return the response with which it ends.

        :param shared: the answer is the same for everybody, so any page may have it.
        """
        host, origin = header(request, "host") or "", header(request, "origin")
        name = name_in(host)
        if name is None:
            return refuse(request, NO_HOST)
        if not (name in self._names or name.endswith(".localhost") or _is_address(name)):
            return refuse(request, UNKNOWN_HOST, name=name)
        request.setHeader("vary", "Origin")
        if origin in self._origins:
            request.setHeader("access-control-allow-origin", origin)
            for field, text in _SHARED.items():
                request.setHeader(field, text)
            return Reply(204) if request.method == b"OPTIONS" else None
        if (
            shared
            or origin is None
            or origin.lower() in {f"http://{host}".lower(), f"https://{host}".lower()}
        ):
            return None
        if origin == "null":
            return refuse(request, PAGE_IN_A_FILE)
        return refuse(request, OTHER_SITE, origin=origin)


def _is_address(name: str) -> bool:
    try:
        ipaddress.ip_address(name)
    except ValueError:
        return False
    return True


def _cookie(request: Any, user: str) -> str:
    place = f"{header(request, 'host')} {user}".encode(errors="backslashreplace")
    return f"bulletin-{blake2b(place, digest_size=12).hexdigest()}"


def given_token(request: Any) -> str | None:
    """The token in ``Authorization``, or None."""
    given = header(request, "authorization") or ""
    return given[len(_BEARER) :].strip() if given.lower().startswith(_BEARER) else None


def kept_token(request: Any, user: str) -> str | None:
    """The token that the browser keeps for a user, or None.  One in ``Authorization`` takes its place."""
    if given_token(request):
        return None
    beginning = _cookie(request, user) + "="
    sent = (part.strip() for part in (header(request, "cookie") or "").split(";"))
    # The first one has the longest path.  Earlier versions gave all cookies the path "/".
    return next((part.removeprefix(beginning) for part in sent if part.startswith(beginning)), None)


def keep(request: Any, user: str, token: str) -> None:
    """Have the browser send a token with all further requests of this user; an empty one: none any more."""
    _set(request, _cookie(request, user), token, httpOnly=True)
    if not token:
        _set(request, _cookie(request, user), "", path="/", httpOnly=True)  # see kept_token


def remember(request: Any, cookie: bytes) -> bool:
    """Have the browser keep what somebody without a password has read there.

    Safari deletes what scripts keep after seven days without a visit, but not a cookie from the server.

    :param cookie: ``NAME=VALUE``.
    :returns: whether it is a cookie for this.
    """
    match = _READ.fullmatch(cookie)
    if match:
        _set(request, match[1].decode(), match[2].decode())
    return match is not None


def _set(request: Any, name: str, value: str, **attributes: Any) -> None:
    secure = request.isSecure() or (header(request, "origin") or "").startswith("https:")
    age = TOKEN_DAYS * _DAY if value else 0
    request.addCookie(name, value, max_age=str(age), secure=secure, sameSite="strict", **attributes)
