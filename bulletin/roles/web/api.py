"""The board's operations over HTTP.  Names and fields are those of the service envelope."""

import re
from codecs import BOM_UTF16_LE
from typing import Any, Final
from urllib.parse import unquote_to_bytes

from bulletin.client.connection import Link, NoAnswer, Refused
from bulletin.core.codec import pack_json, unpack_json
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import ITEMS_MAX, NESTING_MAX, REQUEST_BYTES_MAX
from bulletin.core.wire import replies, requests
from bulletin.core.wire.envelope import Dialect, Encoding, Envelope
from bulletin.core.wire.requests import BY_NAME, Write
from bulletin.roles.web.errors import Reply, refused
from bulletin.roles.web.origins import given_token, keep, kept_token
from bulletin.runtime.text_input import decode

_FORM: Final = re.compile(r"[\w.-]+=")
"""How a form begins."""

_ANY_RESULT: Final[Any] = replies.Result

SECRETS: Final = frozenset({"ficha", "token"})
"""Fields that don't count in a query string: it gets into logs and histories."""


def _text(raw: bytes) -> str:
    """A text in UTF-8, or in what programs on Windows send.

    :raises Refusal: it has another encoding.
    """
    if b"\0" not in raw:
        raw = raw.removeprefix(BOM_UTF16_LE)  # ``curl -d @FILE`` removes the zeros of a file in UTF-16
    try:
        return decode(raw)
    except UnicodeDecodeError:
        raise Refusal(Code.MALFORMED, reason=Reason.NOT_UNICODE) from None


def form(text: str) -> list[tuple[str, str]]:
    """The fields of a form or a query string."""
    if text.count("&") >= ITEMS_MAX:
        raise Refusal(Code.MALFORMED, reason=Reason.TOO_MANY_ITEMS)
    pairs = (pair.replace("+", " ").partition("=") for pair in text.split("&") if pair)
    return [(_text(unquote_to_bytes(name)), _text(unquote_to_bytes(value))) for name, _, value in pairs]


def query(request: Any) -> list[tuple[str, str]]:
    """The fields in a request's address."""
    return form(request.uri.partition(b"?")[2].decode())


def _with_numbers(name: str, fields: list[tuple[str, str]]) -> dict[str, Any]:
    """Fields of a form, in which everything is a text."""
    numbers = BY_NAME[name].numbers
    return {
        field: int(text) if field in numbers and text.isdecimal() and len(text) < 17 else text
        for field, text in fields
    }


def _fields(request: Any, name: str) -> dict[str, Any]:
    """The fields of a request for an operation.

    :raises Refusal: they are too large, or neither JSON nor a form.
    """
    if request.method != b"POST":
        return _with_numbers(name, [pair for pair in query(request) if pair[0] not in SECRETS])
    text = _text(request.content.read()).strip()
    if _FORM.match(text):
        return _with_numbers(name, form(text))
    fields = unpack_json(
        text.encode() or b"{}", bytes_max=REQUEST_BYTES_MAX, nesting_max=NESTING_MAX, items_max=ITEMS_MAX
    )
    if not isinstance(fields, dict):
        raise Refusal(Code.MALFORMED, reason=Reason.NOT_A_MAP)
    return fields


async def operation(link: Link, name: str, request: Any, fields: dict[str, Any] | None = None) -> Reply:
    """Make a request of the board for the user whom it names.  The browser keeps the token.

    :param fields: in place of those in the HTTP request.
    """
    fields = _fields(request, name) if fields is None else fields
    incoming = requests.read_envelope(Envelope(Dialect.SERVICE, Encoding.JSON, name, fields, {}))
    asked, heading = incoming.request, incoming.heading
    if isinstance(asked, Refusal):
        return refused(request, asked, heading.id)
    id_ = heading.id if isinstance(asked, Write) else None
    user = str(fields.get("user") or fields.get("src") or "")
    kept = kept_token(request, user)
    try:
        try:
            token = incoming.token or kept or given_token(request)
            result = await link.ask(asked, _ANY_RESULT, id=id_, token=token)
        except Refused as error:
            if kept is None or error.refusal.code is not Code.NOT_AUTHORIZED:
                raise
            keep(request, user, "")  # it has ended; perhaps the name has no password any more
            result = await link.ask(asked, _ANY_RESULT, id=id_, token=incoming.token)
    except (Refused, NoAnswer) as error:
        return refused(request, error, heading.id)
    if isinstance(result, replies.LoggedIn) and result.token:
        keep(request, user, result.token)
    return Reply(200, pack_json(replies.fields_of_result(heading, result)) + b"\n")
