"""Classifies the outcome of an HTTP request: the board answered, an intermediary refused, or nobody answered.

The page has the same rules in ``api/proxies.js``.
"""

import json
import os
import re
import ssl
import time
from contextlib import suppress
from email.utils import parsedate_to_datetime
from pathlib import Path
from typing import Any, Final

import attrs
from urllib3 import BaseHTTPResponse
from urllib3.exceptions import (
    HTTPError,
    NameResolutionError,
    ProtocolError,
    ProxyError,
    ReadTimeoutError,
    SSLError,
)

from bulletin.core.errors import N_
from bulletin.core.limits import MIB
from bulletin.core.operations.replies import SUCCESS, SUCCESS_SHORT
from bulletin.core.wire.refusals import ERROR
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls

RESPONSE_BYTES_MAX: Final = 32 * MIB
RETRY_AFTER_SECONDS_MAX: Final = 300.0

NETWORK_ERRORS: Final = (HTTPError, OSError)

_TOO_LARGE_STATUSES: Final = (413, 414, 431)
_UNKNOWN_HOST_STATUS: Final = 421

NO_ANSWER: Final = N_("The board does not answer at {address}. Check the address and your connection.")

_BAD_CERTIFICATE: Final = N_(
    "The certificate of {address} is not trusted ({detail}). Check the address. If the board has its own "
    "certificate authority, set SSL_CERT_FILE to that authority's certificate."
)
_NO_TLS: Final = N_("No encrypted connection to {address} could be made ({detail}). Check the address.")
_UNKNOWN_HOST: Final = N_("The host of {address} was not found. Check its spelling and your connection.")
_BAD_PROXY: Final = N_("The HTTP proxy does not connect to {address}. Check HTTPS_PROXY and NO_PROXY.")
_REDIRECT: Final = N_("{address} redirects to {detail}. If that is the board, use that address.")
_NO_AUTHORITY: Final = N_("SSL_CERT_FILE names {detail}, which does not exist. Correct the path.")
_UNAVAILABLE: Final = N_("The board at {address} is unavailable (HTTP status {detail}). Try again later.")
_NOT_A_BOARD: Final = N_(
    "{address} answers with HTTP status {detail}, and not as a board does. Check the address, or try again "
    "later."
)
_RATE_LIMITED: Final = N_(
    "A proxy in front of {address} limits the rate of requests (HTTP status {detail}). Try again later."
)
_PROXY_LOGIN: Final = N_(
    "A proxy in front of {address} denies access or asks for its own login (HTTP status {detail}), which "
    "only a browser can give. Ask the board's operator to let this program through."
)
_MAY_NEED_HTTPS: Final = N_("{address} does not answer plain HTTP as a board does. Try it with https://.")


@attrs.frozen
class BoardReply:
    """The board's own reply, which may be a refusal.

    :param board_seconds: how long the web role waited for it, from the ``Server-Timing`` header.
    """

    status: int
    fields: dict[str, Any]
    board_seconds: float | None = None


@attrs.frozen
class ProxyRefusal:
    """A proxy or firewall did not pass the request on.

    :param problem: the explanation, in case it refuses all requests.
    :param rejects_token: whether it is an error page in place of the board's own 401.
    """

    problem: UserError
    is_too_large: bool = False
    rejects_token: bool = False


@attrs.frozen
class NoReply:
    """The board was not reached, or its reply was lost. A retry may succeed.

    :param retry_after: the seconds for which a proxy wants no request.
    :param may_be_blocked: whether a firewall may have caused this because of the request's content.
    :param status: the HTTP status of an intermediary's response, if any.
    """

    problem: UserError
    may_have_arrived: bool = False
    retry_after: float = 0.0
    may_be_blocked: bool = False
    status: int | None = None


Answer = BoardReply | ProxyRefusal | NoReply


def classify_response(address: str, response: BaseHTTPResponse, *, may_be_unknown: bool = False) -> Answer:
    """Read and classify a response. This can raise `NETWORK_ERRORS`.

    :param may_be_unknown: whether the previous release lacks the operation. Otherwise, the URL's path is wrong.
    """
    status = response.status
    try:
        reply = json.loads(response.read(RESPONSE_BYTES_MAX))
    except ValueError, RecursionError:
        reply = None
    if not isinstance(reply, dict) or reply.get("status") not in (SUCCESS, SUCCESS_SHORT, ERROR):
        return _classify_foreign(address, response, is_json=reply is not None)
    if status == _UNKNOWN_HOST_STATUS:
        return NoReply(UserError(escape_controls(str(reply.get("description")))))
    if status == 404 and "id" not in reply and not may_be_unknown:
        return NoReply(not_a_board(address, status))
    timing = re.search(r"\bboard;dur=(\d{1,9})", response.headers.get("Server-Timing", ""))
    return BoardReply(status, reply, int(timing[1]) / 1000 if timing else None)


def _classify_foreign(address: str, response: BaseHTTPResponse, *, is_json: bool) -> ProxyRefusal | NoReply:
    status, pause = response.status, _retry_after(response)
    is_gateway_error = status >= 500 and status not in (501, 511)
    is_truncated = status < 300 and not is_json and "json" in response.headers.get("Content-Type", "")
    if location := response.get_redirect_location():
        problem = _problem(_REDIRECT, address, location.partition("?")[0].partition("/api/")[0])
    elif status == 400 and address.startswith("http:"):
        problem = _problem(_MAY_NEED_HTTPS, address)
    else:
        templates = {429: _RATE_LIMITED, 407: _BAD_PROXY} | dict.fromkeys((401, 403, 511), _PROXY_LOGIN)
        template = templates.get(status, _UNAVAILABLE if is_gateway_error else _NOT_A_BOARD)
        problem = _problem(template, address, status)
    # Some proxies answer 404 while the web role restarts.
    if is_gateway_error or is_truncated or pause or status in (404, 408, 425, 429):
        # nginx's rate limits answer 503 by default, and may not apply to the probe.
        may_be_blocked = not pause and status != 503 and (is_gateway_error or status == 404)
        return NoReply(problem, is_gateway_error or is_truncated, pause, may_be_blocked, status)
    rejects_token = status == 401 and response.headers.get("WWW-Authenticate") == "Bearer"
    return ProxyRefusal(problem, status in _TOO_LARGE_STATUSES, rejects_token)


def _retry_after(response: BaseHTTPResponse) -> float:
    """Return the seconds of a ``Retry-After`` header, or 0 if it is missing or malformed."""
    text, seconds = response.headers.get("Retry-After", "").strip(), 0.0
    with suppress(ValueError, OverflowError):
        if text.isdecimal():
            seconds = float(text)
        else:  # a date, by the proxy's clock
            sent = response.headers.get("Date")
            now = parsedate_to_datetime(sent).timestamp() if sent else time.time()
            seconds = parsedate_to_datetime(text).timestamp() - now
    return min(max(seconds, 0.0), RETRY_AFTER_SECONDS_MAX)


def classify_error(address: str, error: BaseException, *, may_need_https: bool = False) -> NoReply:
    """Classify one of `NETWORK_ERRORS`.

    :param may_need_https: whether the port may expect TLS, and would then hang up on plain HTTP.
    """
    if isinstance(error, SSLError):
        return NoReply(_explain_tls_error(address, error.args[0]))
    if isinstance(error, ProxyError):
        template = _BAD_PROXY
    elif isinstance(error, NameResolutionError):
        template = _UNKNOWN_HOST
    else:
        template = _MAY_NEED_HTTPS if may_need_https and isinstance(error, ProtocolError) else NO_ANSWER
    was_sent = isinstance(error, ProtocolError | ReadTimeoutError)
    return NoReply(_problem(template, address), may_have_arrived=was_sent, may_be_blocked=was_sent)


def _explain_tls_error(address: str, cause: object) -> UserError:
    if (file := os.environ.get("SSL_CERT_FILE")) and not Path(file).exists():
        return _problem(_NO_AUTHORITY, address, file)
    if isinstance(cause, ssl.SSLCertVerificationError):
        return _problem(_BAD_CERTIFICATE, address, getattr(cause, "verify_message", cause))
    return _problem(_NO_TLS, address, getattr(cause, "reason", None) or cause)


def not_a_board(address: str, status: int) -> UserError:
    return _problem(_NOT_A_BOARD, address, status)


def _problem(template: str, address: str, detail: object = "") -> UserError:
    return UserError(template, address=address, detail=escape_controls(str(detail)))
