"""HTTP error responses. Each has a status, an error code for programs and a translated message for people."""

import re
from html import escape
from typing import Any, Final

import attrs
from twisted.web.server import Request

from bulletin.client.connection import NoAnswer, Refused, as_definite
from bulletin.core.codec import pack_json
from bulletin.core.errors import N_, Code, Reason, Refusal
from bulletin.core.operations.english import documented_name, with_english_names
from bulletin.core.wire import refusals
from bulletin.core.wire.envelope import (
    NAMES_HEADER,
    UNREADABLE_OPERATION,
    WIRE_NAMES,
    Dialect,
    Encoding,
    Header,
)
from bulletin.i18n import Language

_STATUS_BY_CODE: Final = {
    Code.NO_SUCH_CHANNEL: 404,
    Code.NO_SUCH_USER: 404,
    Code.NO_SUCH_POST: 404,
    Code.NO_SUCH_FILE: 404,
    Code.NO_SUCH_WEBHOOK: 404,
    Code.UNKNOWN_OPERATION: 404,
    Code.NAME_IN_USE: 409,
    Code.SIMILAR_NAME: 409,
    Code.ID_REUSED: 409,
    Code.ID_EXPIRED: 409,
    Code.NO_PASSWORD: 409,
    Code.TOO_LARGE: 413,
    Code.FULL: 507,
    Code.SHARE_USED_UP: 507,
    Code.NO_SPACE: 507,
    Code.HASHING_FAILED: 500,
    Code.TIMED_OUT: 504,
    Code.NOT_AUTHORIZED: 401,
    Code.WRONG_PASSWORD: 403,
    Code.WRONG_INVITE: 403,
    Code.FORBIDDEN: 403,
    Code.MUTED: 403,
    Code.USER_REMOVED: 403,
    Code.INVALID_LINK: 403,
    Code.LAST_ADMINISTRATOR: 409,
    Code.TOO_MANY_TRIES: 429,
}
"""HTTP statuses by refusal code. Other refusals get 503 if they can be retried, and 400 otherwise."""

_UNPARSABLE_BODY: Final = N_(
    'The body is neither a JSON object, such as {"user": "ana"}, nor a form, such as user=ana. '
    "If the command line removes the quotes, put the JSON into a file: curl --data-binary @FILE"
)
_BODY_ERROR_MESSAGES: Final = {
    Reason.NOT_DECODABLE: _UNPARSABLE_BODY,
    Reason.NOT_A_MAP: _UNPARSABLE_BODY,
    Reason.NOT_UNICODE: N_(
        "The request is not in UTF-8. Save the JSON in a file as UTF-8, and send that: curl -d @FILE"
    ),
}


@attrs.frozen
class HttpResponse:
    """An HTTP response."""

    status: int
    body: bytes = b""
    type: str = "application/json"
    headers: dict[str, str] = attrs.Factory(dict)


@attrs.frozen
class HttpError:
    """An error that the web role reports itself, without contacting the board.

    :param template: the message, marked for translation: what happened, then what to do.
    """

    status: int
    code: Code
    template: str


BAD_REQUEST: Final = HttpError(
    400,
    Code.MALFORMED,
    N_("This is not a valid HTTP request. If the URL contains a space, replace it with %20."),
)
HEADERS_TOO_LARGE: Final = HttpError(
    431,
    Code.TOO_LARGE,
    N_("The URL and headers exceed 16 KiB. In a browser, delete this site's cookies."),
)
NOT_FOUND: Final = HttpError(
    404,
    Code.UNKNOWN_OPERATION,
    N_("Not found. The web UI is at /, and the API has paths such as /api/history."),
)
WRONG_METHOD: Final = HttpError(405, Code.UNKNOWN_OPERATION, N_("Method not allowed. Use {methods}."))
NO_HOST: Final = HttpError(
    421,
    Code.FORBIDDEN,
    N_("The request has no valid Host header. If there is a reverse proxy, it must pass this header on."),
)
UNKNOWN_HOST: Final = HttpError(
    421,
    Code.FORBIDDEN,
    N_(
        "This board does not accept the host name {name}. It may have moved. Ask the person who "
        "runs the board for its address, or to start it with this option: --hostnames {name}"
    ),
)
FORBIDDEN_ORIGIN: Final = HttpError(
    403,
    Code.FORBIDDEN,
    N_(
        "This board does not accept requests from pages at {origin}. If that is the board's own address, its reverse proxy "
        "must pass on the Host header. If it is another site, ask the person who runs the board to start it with this "
        "option: --origins {origin}"
    ),
)
FILE_ORIGIN: Final = HttpError(
    403,
    Code.FORBIDDEN,
    N_(
        "A page that was opened as a file cannot use the board. Serve it, for example with: python3 -m http.server. Then "
        "start the board with this option: --origins http://localhost:8000"
    ),
)
OTHER_BOARD: Final = HttpError(
    412, Code.FORBIDDEN, N_("The board was restored or replaced. Reload the page, and try again.")
)
INTERNAL_ERROR: Final = HttpError(
    500,
    Code.UNSPECIFIED,
    N_(
        "Internal server error. Please tell the person who runs the board; the details are in the web "
        "server's log."
    ),
)

LANGUAGE_COOKIE: Final = "bulletin-language"
_LANGUAGE_RANGE: Final = re.compile(r"([^\s,;]+)(?:\s*;\s*q=(\d+(?:\.\d*)?))?", re.IGNORECASE | re.ASCII)

_ERROR_PAGE: Final = """<!doctype html>
<html lang="{language}">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>BulletInBoard</title>
<style>body {{ font: 1.1rem/1.5 system-ui, sans-serif; max-width: 36rem; margin: 15vh auto; padding: 0 1rem; overflow-wrap: anywhere }}</style>
<main><h1>BulletInBoard</h1>
{content}</main>
"""


def header(request: Request, name: str) -> str | None:
    """Return the value of a request header, or None if it is missing."""
    value = request.getHeader(name)
    return value.decode("latin-1") if isinstance(value, bytes) else value


def preferred_language(request: Request) -> Language:
    """Return the language that was chosen on the page, or else the board's best in ``Accept-Language``."""
    # Boards below different paths of one host each set the cookie, and browsers send this board's first.
    chosen = re.findall(rf"(?:^|;)\s*{LANGUAGE_COOKIE}=(\w+)", header(request, "cookie") or "")
    ranges = _LANGUAGE_RANGE.findall(header(request, "accept-language") or "")
    weighted = sorted(((float(weight or 1), tag) for tag, weight in ranges), key=lambda each: -each[0])
    return Language.choose([*chosen, *(tag for weight, tag in weighted if weight)])


def json_body(request: Request, fields: dict[str, Any], ignored: list[str]) -> bytes:
    """Encode a reply, with English names and the request's ignored fields unless the client declines them."""
    if header(request, NAMES_HEADER) != WIRE_NAMES:
        fields = with_english_names(fields) | ({"ignored": ignored} if ignored else {})
    return pack_json(fields) + b"\n"


def _error_json(refusal: Refusal, message: str, id_: str | None = None) -> bytes:
    header = Header(Dialect.SERVICE, Encoding.JSON, UNREADABLE_OPERATION, id_)
    return pack_json(with_english_names(refusals.fields_of_refusal(header, refusal, message))) + b"\n"


def error_response(request: Request, error: HttpError, **values: str) -> HttpResponse:
    """Return the response for one of the web role's own errors: HTML for browsers, JSON for other clients.

    :param values: fill the placeholders in the error's message.
    """
    language = preferred_language(request)
    message = language.translate(error.template, **values)
    headers = {"Allow": values["methods"]} if error is WRONG_METHOD else {}
    if "text/html" not in (header(request, "accept") or ""):
        return HttpResponse(error.status, _error_json(Refusal(error.code), message), headers=headers)
    headers["Content-Security-Policy"] = "default-src 'none'; style-src 'unsafe-inline'"
    return error_page(error.status, language, f"<p>{escape(message)}</p>", headers)


def error_page(status: int, language: Language, content: str, headers: dict[str, str]) -> HttpResponse:
    """Return a plain page for a browser. ``content`` is HTML."""
    page = _ERROR_PAGE.format(language=language.tag, content=content)
    return HttpResponse(status, page.encode(), "text/html; charset=utf-8", headers)


def unparsable_request_body(error: HttpError) -> bytes:
    """Return the JSON error body for a request that could not be parsed."""
    return _error_json(Refusal(error.code), error.template)


def refusal_response(
    request: Request, error: Refusal | Refused | NoAnswer, id_: str | None = None
) -> HttpResponse:
    """Return the response for a request that the board refused or did not answer.

    :param id_: the request's id, if it has one.
    """
    language, message = preferred_language(request), ""
    if isinstance(error, NoAnswer):
        refusal = Refusal(Code.TIMED_OUT)
        if not error.write:
            refusal = as_definite(refusal)
    elif isinstance(error, Refused):
        refusal, message = error.refusal, error.sentence
    else:
        refusal = error.as_value()
    if refusal.code is Code.MALFORMED and refusal.reason in _BODY_ERROR_MESSAGES:
        message = language.translate(_BODY_ERROR_MESSAGES[refusal.reason])
    elif refusal.code is not Code.UNSPECIFIED or not message:  # otherwise keep a newer server's message
        field = refusal.field and documented_name(refusal.field)
        message = language.translate_refusal(attrs.evolve(refusal, field=field))
    status = http_status(refusal)
    headers = {"WWW-Authenticate": "Bearer"} if status == 401 else {}
    if refusal.retry_after is not None:
        headers["Retry-After"] = str(max(1, round(refusal.retry_after)))
    return HttpResponse(status, _error_json(refusal, message, id_), headers=headers)


def http_status(refusal: Refusal) -> int:
    if refusal.reason is Reason.RATE_LIMITED:
        return 429
    return _STATUS_BY_CODE.get(refusal.code, 400 if refusal.retry_after is None else 503)
