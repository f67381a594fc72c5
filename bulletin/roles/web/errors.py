"""Refusals over HTTP: a status, a code for programs, and a sentence for people."""

from html import escape
from typing import Any, Final

import attrs

from bulletin.client.connection import NoAnswer, Refused, without_effect
from bulletin.core.codec import pack_json
from bulletin.core.errors import ENGLISH, PORTUGUESE, Code, Reason, Refusal
from bulletin.core.wire import replies
from bulletin.core.wire.envelope import UNREADABLE, Dialect, Encoding, Heading
from bulletin.language import N_, Language

_STATUS: Final = {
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
    Code.NO_SPACE: 507,
    Code.TIMED_OUT: 504,
    Code.NOT_AUTHORIZED: 401,
    Code.WRONG_PASSWORD: 403,
    Code.WRONG_INVITE: 403,
    Code.FORBIDDEN: 403,
    Code.MUTED: 403,
    Code.TOO_MANY_TRIES: 429,
}
"""The board's refusals.  Others have 503 if the request may be sent again, else 400."""

_NO_FIELDS: Final = N_(
    'The body is neither a JSON object, such as {"user": "ana"}, nor a form, such as user=ana. '
    "If the command line removes the quotes, put the JSON into a file: curl -d @FILE"
)
_ABOUT_BODIES: Final = {
    Reason.NOT_DECODABLE: _NO_FIELDS,
    Reason.NOT_A_MAP: _NO_FIELDS,
    Reason.NOT_UNICODE: N_(
        "The request is not in UTF-8. Save the JSON in a file as UTF-8, and send that: curl -d @FILE"
    ),
}
_FIELDS: Final = {"canal": "channel", "receptor": "dst", "ajuste": "setting", "texto": "text"}
"""Names of fields in ``docs/reference/http.md``, where a refusal has another one."""


@attrs.frozen
class Reply:
    """An HTTP response."""

    status: int
    body: bytes = b""
    type: str = "application/json"
    headers: dict[str, str] = attrs.Factory(dict)


@attrs.frozen
class Problem:
    """A request that never reaches the board.

    :param sentence: what happened, then what to do; marked for translation.
    """

    status: int
    code: Code
    sentence: str


UNREADABLE_REQUEST: Final = Problem(
    400,
    Code.MALFORMED,
    N_("This is not a valid HTTP request. If there is a blank in the address, write %20 for it."),
)
TOO_LONG: Final = Problem(
    431,
    Code.TOO_LARGE,
    N_("The address and the headers are longer than 16 KiB. In a browser, delete the cookies of this site."),
)
NOT_FOUND: Final = Problem(
    404,
    Code.UNKNOWN_OPERATION,
    N_("There is nothing at this address. The page is at /. Programs use addresses such as /api/history."),
)
WRONG_METHOD: Final = Problem(
    405, Code.UNKNOWN_OPERATION, N_("This address needs another method: {methods}.")
)
NO_HOST: Final = Problem(
    421,
    Code.FORBIDDEN,
    N_("The request has no valid Host header. If there is a reverse proxy, it must pass this header on."),
)
UNKNOWN_HOST: Final = Problem(
    421,
    Code.FORBIDDEN,
    N_(
        "This board does not know the address {name}. Use its IP address, or ask the person who runs the board to start it "
        "with this option: --hostnames {name}"
    ),
)
OTHER_SITE: Final = Problem(
    403,
    Code.FORBIDDEN,
    N_(
        "This board does not accept requests from pages at {origin}. If that is the board's own address, its reverse proxy "
        "must pass on the Host header. If it is another site, ask the person who runs the board to start it with this "
        "option: --origins {origin}"
    ),
)
PAGE_IN_A_FILE: Final = Problem(
    403,
    Code.FORBIDDEN,
    N_(
        "A page that was opened as a file cannot use the board. Serve it, for example with: python3 -m http.server. Then "
        "start the board with this option: --origins http://localhost:8000"
    ),
)
FAILED: Final = Problem(
    500,
    Code.UNSPECIFIED,
    N_("The web server has failed. Its log says why. Please report that to the person who runs the board."),
)

_PAGE: Final = """<!doctype html>
<html lang="{language}">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>BulletInBoard</title>
<style>body {{ font: 1.1rem/1.5 system-ui, sans-serif; max-width: 36rem; margin: 15vh auto; padding: 0 1rem; overflow-wrap: anywhere }}</style>
<h1>BulletInBoard</h1>
<p>{sentence}</p>
"""


def header(request: Any, name: str) -> str | None:
    """A header's value, or None."""
    value = request.getHeader(name)
    return value.decode("latin-1") if isinstance(value, bytes) else value


def language_of(request: Any) -> str:
    """The first of our languages in ``Accept-Language``."""
    for part in (header(request, "accept-language") or "").lower().split(","):
        code = part.partition(";")[0].strip().partition("-")[0]
        if code in {ENGLISH, PORTUGUESE}:
            return code
    return ENGLISH


def _json(refusal: Refusal, sentence: str, id_: str | None = None) -> bytes:
    heading = Heading(Dialect.SERVICE, Encoding.JSON, UNREADABLE, id_)
    return pack_json(replies.fields_of_refusal(heading, refusal, sentence)) + b"\n"


def refuse(request: Any, problem: Problem, **values: str) -> Reply:
    """The response to a request that never reaches the board: a page for browsers, else JSON.

    :param values: for the places in the problem's sentence.
    """
    language = language_of(request)
    sentence = Language(language).say(problem.sentence, **values)
    headers = {"Allow": values["methods"]} if problem is WRONG_METHOD else {}
    if "text/html" not in (header(request, "accept") or ""):
        return Reply(problem.status, _json(Refusal(problem.code), sentence), headers=headers)
    headers["Content-Security-Policy"] = "default-src 'none'; style-src 'unsafe-inline'"
    page = _PAGE.format(language=language, sentence=escape(sentence))
    return Reply(problem.status, page.encode(), "text/html; charset=utf-8", headers)


def refuse_unread(problem: Problem) -> bytes:
    """The body of the response to a request that could not be read."""
    return _json(Refusal(problem.code), problem.sentence)


def refused(request: Any, error: Refusal | Refused | NoAnswer, id_: str | None = None) -> Reply:
    """The response to a request that the board has refused or not answered.

    :param id_: the request's, if it has one.
    """
    language, sentence = language_of(request), ""
    if isinstance(error, NoAnswer):
        refusal = Refusal(Code.TIMED_OUT)
        if not error.write:
            refusal = without_effect(refusal)
    elif isinstance(error, Refused):
        refusal, sentence = error.refusal, error.sentence
    else:
        refusal = error.as_value()
    if refusal.code is Code.MALFORMED and refusal.reason in _ABOUT_BODIES:
        sentence = Language(language).say(_ABOUT_BODIES[refusal.reason])
    elif refusal.code is not Code.UNSPECIFIED or not sentence:  # else the sentence of a newer board
        field = _FIELDS.get(refusal.field or "", refusal.field)
        sentence = attrs.evolve(refusal, field=field).sentence(language)
    status = _STATUS.get(refusal.code, 400 if refusal.retry_after is None else 503)
    headers = {"WWW-Authenticate": "Bearer"} if status == 401 else {}
    if refusal.retry_after is not None:
        headers["Retry-After"] = str(max(1, round(refusal.retry_after)))
    return Reply(status, _json(refusal, sentence, id_), headers=headers)
