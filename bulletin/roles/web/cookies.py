"""Reads tokens from requests, and sets the web role's cookies.

A token arrives in the ``Authorization`` header or in an HttpOnly cookie. There is one cookie per user,
so that the page can revoke the previous user's, and per board, because browsers send cookies to all ports of a host.
Behind a proxy, boards may differ only by path, so the cookie is scoped to the request's path, such as
``/class-a/api``.

A second cookie holds the device key of the user's last login. It outlives a logout.
The page itself sets a third, which names its current user, because the address of a file names nobody.
"""

import re
from hashlib import blake2b
from typing import Any, Final
from urllib.parse import unquote

from twisted.web.server import Request

from bulletin.core.limits import TOKEN_DAYS_DEFAULT
from bulletin.core.operations.replies import LoggedIn
from bulletin.i18n import Language
from bulletin.roles.web.errors import LANGUAGE_COOKIE, header

_READ_POSITIONS_COOKIE: Final = re.compile(rb"(bulletin-read\d*)=([\w.%&=+*-]{1,3800})")
_BEARER: Final = "bearer "
_SECONDS_PER_DAY: Final = 86_400
_SSO_ATTEMPT_DAYS: Final = 30 * 60 / _SECONDS_PER_DAY
_DEVICE_SUFFIX: Final = "-device"

_LOGIN_COOKIE: Final = re.compile(rf"\b(bulletin-[0-9a-f]{{24}}(?:{_DEVICE_SUFFIX})?)=")
_USER_COOKIE: Final = re.compile(r"(?:^|;)\s*bulletin-user(\d*)=([^;\s]*)")

LOGIN_COOKIES_MAX: Final = 40
"""Each person who uses a shared browser leaves two cookies, and nginx refuses a header above 8 KiB."""

_COOKIE_DAYS_MAX: Final = 400
"""Browsers keep no cookie for longer."""


def _token_cookie_name(request: Request, user: str) -> str:
    scope = f"{header(request, 'host')} {user}".encode(errors="backslashreplace")
    return f"bulletin-{blake2b(scope, digest_size=12).hexdigest()}"


def bearer_token(request: Request) -> str | None:
    """Return the bearer token in the ``Authorization`` header, or None."""
    authorization = header(request, "authorization") or ""
    return authorization[len(_BEARER) :].strip() if authorization.lower().startswith(_BEARER) else None


def cookie_token(request: Request, user: str) -> str | None:
    """Return the token in a user's cookie, or None if there is none or a bearer token overrides it."""
    if bearer_token(request):
        return None
    return _read_cookie(request, _token_cookie_name(request, user))


def cookie_user(request: Request) -> str | None:
    """Return the page's current user, an empty text if it has none, or None if the browser doesn't say.

    Each port of a host has its own cookie. If a reverse proxy has replaced the port in ``Host``, the user
    who has a token for this board is the best match.
    """
    own_port = (header(request, "host") or "").rpartition("]")[2].partition(":")[2]
    cookies = [(port, unquote(name)) for port, name in _USER_COOKIE.findall(header(request, "cookie") or "")]
    cookies.sort(key=lambda cookie: (cookie[0] != own_port, cookie_token(request, cookie[1]) is None))
    return cookies[0][1] if cookies else None


def cookie_device_key(request: Request, user: str) -> str | None:
    return _read_cookie(request, _token_cookie_name(request, user) + _DEVICE_SUFFIX)


def store_login(request: Request, user: str, login: LoggedIn, *, shared: bool) -> None:
    """Set a login's cookies. A shared computer gets a session cookie, and does not become a known device."""
    _expire_oldest_logins(request)
    name = _token_cookie_name(request, user)
    _set_cookie(request, name, login.token, None if shared else TOKEN_DAYS_DEFAULT, httpOnly=True)
    if shared or login.device_key:  # Single sign-on has none, and must not delete the password's.
        device_key = "" if shared else login.device_key
        _set_cookie(request, name + _DEVICE_SUFFIX, device_key, _COOKIE_DAYS_MAX, httpOnly=True)


def renew_token_cookie(request: Request, user: str, token: str) -> None:
    _set_cookie(request, _token_cookie_name(request, user), token, TOKEN_DAYS_DEFAULT, httpOnly=True)


def cookie_sso_secret(request: Request, state: str) -> str | None:
    return _read_cookie(request, _sso_cookie_name(request, state))


def set_sso_secret_cookie(request: Request, state: str, secret: str) -> None:
    """Store the secret of a single sign-on attempt, or delete it if it is empty."""
    _set_cookie(request, _sso_cookie_name(request, state), secret, _SSO_ATTEMPT_DAYS, httpOnly=True)


def _sso_cookie_name(request: Request, state: str) -> str:
    """Give each attempt its own cookie, since several tabs may log in at once."""
    return _token_cookie_name(request, state).replace("-", "-sso-")


def _expire_oldest_logins(request: Request) -> None:
    """Delete two more cookies than a login adds, if there are too many. Browsers send the oldest first.

    Deleting all the surplus at once could exceed a reverse proxy's limit on the headers of a response.
    """
    for name in _LOGIN_COOKIE.findall(header(request, "cookie") or "")[:-LOGIN_COOKIES_MAX][:4]:
        _set_cookie(request, name, "", httpOnly=True)


def _read_cookie(request: Request, name: str) -> str | None:
    prefix = f"{name}="
    cookies = (part.strip() for part in (header(request, "cookie") or "").split(";"))
    # Browsers send the cookie with the longest path first. A board at a shorter path has the same names.
    return next((part.removeprefix(prefix) for part in cookies if part.startswith(prefix)), None)


def delete_token_cookie(request: Request, user: str) -> None:
    _set_cookie(request, _token_cookie_name(request, user), "", httpOnly=True)


def set_read_positions_cookie(request: Request, cookie: bytes) -> bool:
    """Set the cookie that records how far a user without a password has read.

    The server sets the cookie because Safari deletes whatever scripts store after seven days without a visit.

    :param cookie: the cookie as ``NAME=VALUE``.
    :returns: whether it was a valid read-positions cookie. Anything else is not set.
    """
    match = _READ_POSITIONS_COOKIE.fullmatch(cookie)
    if match:
        _set_cookie(request, match[1].decode(), match[2].decode())
    return match is not None


def set_language_cookie(request: Request, language: Language) -> None:
    """Keep the device's choice of language. The cookie is lax, so that it also counts for a link in a mail."""
    _set_cookie(request, LANGUAGE_COOKIE, language.code, _COOKIE_DAYS_MAX, sameSite="lax", httpOnly=True)


def _set_cookie(
    request: Request, name: str, value: str, days: float | None = TOKEN_DAYS_DEFAULT, **attributes: Any
) -> None:
    secure = request.isSecure() or (header(request, "origin") or "").startswith("https:")
    age = None if days is None else str(round(days * _SECONDS_PER_DAY) if value else 0)
    request.addCookie(name, value, max_age=age, secure=secure, **{"sameSite": "strict"} | attributes)
