"""Checks the ``Host`` and ``Origin`` headers of requests, and answers CORS preflights.

- ``Host`` protects against DNS rebinding: another site's name may resolve to this machine, but the browser
  still sends that name. IP addresses cannot be rebound, so all of them are allowed.
- ``Origin`` protects against cross-site requests: browsers send it when a page of another site posts or reads
  here. Programs such as curl do not send it.
"""

import ipaddress
import re
from collections.abc import Iterable
from hashlib import blake2b
from typing import Any, Final
from urllib.parse import urlsplit

from bulletin.core.limits import TOKEN_DAYS
from bulletin.roles.web.errors import (
    FILE_ORIGIN,
    FORBIDDEN_ORIGIN,
    NO_HOST,
    UNKNOWN_HOST,
    HttpResponse,
    error_response,
    header,
)

_LAN_SUFFIXES: Final = ("local", "lan", "home", "home.arpa", "internal", "localdomain", "fritz.box")
"""Domain suffixes that routers give to local machines. No outside site can have such a name."""

_CORS_HEADERS: Final = {
    "Access-Control-Allow-Methods": "GET, POST",
    "Access-Control-Allow-Headers": "Authorization, Content-Type",
    "Access-Control-Expose-Headers": "Retry-After",
    "Access-Control-Max-Age": "3600",
}
"""The CORS headers for allowed origins. Credentials are not allowed: only the board's own page uses cookies."""

_READ_POSITIONS_COOKIE: Final = re.compile(rb"(bulletin-read\d*)=([\w.%&=+*-]{1,3800})")
_BEARER: Final = "bearer "
_SECONDS_PER_DAY: Final = 86_400


def local_hostnames(machine: str) -> tuple[str, ...]:
    """Return the names under which a machine is reachable in the local network."""
    short = machine.partition(".")[0]
    return tuple(dict.fromkeys((machine, short, *(f"{short}.{suffix}" for suffix in _LAN_SUFFIXES))))


def parse_hostname(host: str) -> str | None:
    """Return the host part of ``HOST`` or ``HOST:PORT``, or None if the value is malformed."""
    try:
        parts = urlsplit(f"//{host}")
        _ = parts.port  # raises if the port is not a number
    except ValueError:
        return None
    if parts.netloc != host or "@" in host or not parts.hostname:
        return None
    return parts.hostname.removesuffix(".")


class OriginCheck:
    """Allows or rejects requests by their ``Host`` and ``Origin`` headers.

    :param names: the allowed host names, in addition to ``localhost`` and all IP addresses.
    :param origins: other sites whose pages may use the board, such as ``https://class.example.org``.
    """

    def __init__(self, names: Iterable[str], origins: Iterable[str] = ()) -> None:
        self._names = {"localhost", *(name.lower().removesuffix(".") for name in names)}
        self._origins = frozenset(origins)

    def check(self, request: Any, *, public: bool) -> HttpResponse | None:
        """Return None if the request may proceed, or else the error or preflight response to send.

        :param public: whether the resource is the same for all users, so that any origin may load it.
        """
        host, origin = header(request, "host") or "", header(request, "origin")
        name = parse_hostname(host)
        if name is None:
            return error_response(request, NO_HOST)
        if not (name in self._names or name.endswith(".localhost") or _is_ip_address(name)):
            return error_response(request, UNKNOWN_HOST, name=name)
        request.setHeader("vary", "Origin")
        if origin in self._origins:
            request.setHeader("access-control-allow-origin", origin)
            for field, text in _CORS_HEADERS.items():
                request.setHeader(field, text)
            return HttpResponse(204) if request.method == b"OPTIONS" else None
        if (
            public
            or origin is None
            or origin.lower() in {f"http://{host}".lower(), f"https://{host}".lower()}
        ):
            return None
        if origin == "null":
            return error_response(request, FILE_ORIGIN)
        return error_response(request, FORBIDDEN_ORIGIN, origin=origin)


def _is_ip_address(name: str) -> bool:
    try:
        ipaddress.ip_address(name)
    except ValueError:
        return False
    return True


def _token_cookie_name(request: Any, user: str) -> str:
    scope = f"{header(request, 'host')} {user}".encode(errors="backslashreplace")
    return f"bulletin-{blake2b(scope, digest_size=12).hexdigest()}"


def bearer_token(request: Any) -> str | None:
    """Return the bearer token in the ``Authorization`` header, or None."""
    authorization = header(request, "authorization") or ""
    return authorization[len(_BEARER) :].strip() if authorization.lower().startswith(_BEARER) else None


def cookie_token(request: Any, user: str) -> str | None:
    """Return the token in a user's cookie, or None if there is none or a bearer token overrides it."""
    if bearer_token(request):
        return None
    prefix = _token_cookie_name(request, user) + "="
    cookies = (part.strip() for part in (header(request, "cookie") or "").split(";"))
    # Browsers send the cookie with the longest path first. Earlier versions set all cookies with the path
    # "/".
    return next((part.removeprefix(prefix) for part in cookies if part.startswith(prefix)), None)


def set_token_cookie(request: Any, user: str, token: str) -> None:
    """Store a user's token in an HttpOnly cookie, or delete the cookie if the token is empty."""
    _set_cookie(request, _token_cookie_name(request, user), token, httpOnly=True)
    if not token:
        _set_cookie(
            request, _token_cookie_name(request, user), "", path="/", httpOnly=True
        )  # as set by earlier versions


def set_read_positions_cookie(request: Any, cookie: bytes) -> bool:
    """Store the read positions of a user without a password in a cookie.

    The server sets the cookie because Safari deletes whatever scripts store after seven days without a visit.

    :param cookie: the cookie as ``NAME=VALUE``.
    :returns: whether it was a valid read-positions cookie. Anything else is not set.
    """
    match = _READ_POSITIONS_COOKIE.fullmatch(cookie)
    if match:
        _set_cookie(request, match[1].decode(), match[2].decode())
    return match is not None


def _set_cookie(request: Any, name: str, value: str, **attributes: Any) -> None:
    secure = request.isSecure() or (header(request, "origin") or "").startswith("https:")
    age = TOKEN_DAYS * _SECONDS_PER_DAY if value else 0
    request.addCookie(name, value, max_age=str(age), secure=secure, sameSite="strict", **attributes)
