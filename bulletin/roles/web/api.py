"""Exposes the board's operations over HTTP, under the operation and field names that ZeroMQ clients use."""

import re
from collections.abc import Callable, Container, Sequence
from functools import partial
from typing import Any, Final
from urllib.parse import parse_qsl

import attrs

from bulletin.client.connection import BoardConnection, NoAnswer, Refused
from bulletin.client.plain_fields import COMMON_FIELDS, SECRET_FIELDS, convert_form, read_operation
from bulletin.core.codec import unpack_json
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import ITEMS_MAX, MESSAGE_BYTES_MAX, NESTING_MAX, REQUEST_BYTES_MAX
from bulletin.core.operations import replies
from bulletin.core.operations.basics import Login, PasswordLogin
from bulletin.core.operations.english import with_wire_names
from bulletin.core.operations.files import Upload
from bulletin.core.operations.logins import LoginExtended
from bulletin.core.operations.sso import SsoLogin, SsoResult
from bulletin.core.operations.table import OPERATIONS_BY_NAME, Write
from bulletin.roles.web.charsets import mend_post, request_encoding
from bulletin.roles.web.cookies import (
    bearer_token,
    cookie_device_key,
    cookie_token,
    delete_token_cookie,
    renew_token_cookie,
    store_login,
)
from bulletin.roles.web.errors import HttpResponse, json_body, refusal_response
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.runtime.text_input import HTTP_POSTS, NARROW, has_invalid_bytes, normalize_text

_FORM_START: Final = re.compile(r"[\w.-]+=")
"""Matches the start of a URL-encoded form."""

_EXAMINED_BYTES: Final = MESSAGE_BYTES_MAX
"""Detection blocks the reactor, and a MiB of control characters would take it half a second."""

_POST_FIELDS: Final = frozenset({"message", "text", "question"})
"""The attributes that make an operation's text long enough for any code page. None of them comes with a password."""

_DEVICE_KEY: Final = re.compile("[0-9a-f]{1,64}")
"""A damaged cookie must not make the login invalid."""


def _decode_all(parts: Sequence[bytes], content_type: str, code_pages: Sequence[str]) -> list[str]:
    """Decode texts that share one encoding."""
    # Only posts are mended, because a password must arrive unchanged. A body far beyond a post's limit is
    # refused anyway, and mending it would block the reactor.
    if code_pages is HTTP_POSTS and sum(map(len, parts)) <= 2 * _EXAMINED_BYTES:
        parts = mend_post(parts, content_type)
    sample = b"\n".join(parts)
    if len(sample) > _EXAMINED_BYTES:  # A cut character of UTF-8 would suggest a code page.
        sample = sample[:_EXAMINED_BYTES].rstrip(bytes(range(0x80, 0x100)))
    # Most requests are ASCII, and detection would add half to their cost.
    encoding = (
        "utf-8" if all(map(bytes.isascii, parts)) else request_encoding(sample, content_type, code_pages)
    )
    try:
        return [part.decode(encoding) for part in parts]
    except UnicodeDecodeError:
        raise Refusal(Code.MALFORMED, reason=Reason.NOT_UNICODE) from None


def parse_form(
    text: str, content_type: str = "", code_pages: Sequence[str] = NARROW
) -> list[tuple[str, str]]:
    """Parse a URL-encoded form or query string into name-value pairs. All its escapes have one encoding."""
    if text.count("&") >= ITEMS_MAX:
        raise Refusal(Code.MALFORMED, reason=Reason.TOO_MANY_ITEMS)
    pairs = parse_qsl(text, keep_blank_values=True, encoding="ascii", errors="surrogateescape")
    escaped = [each for pair in pairs for each in pair if has_invalid_bytes(each)]
    parts = [each.encode(errors="surrogateescape") for each in escaped]
    decoded = dict(zip(escaped, _decode_all(parts, content_type, code_pages), strict=True))
    return [(decoded.get(name, name), normalize_text(decoded.get(value, value))) for name, value in pairs]


def query_fields(request: StreamingRequest) -> list[tuple[str, str]]:
    """Return the name-value pairs in a request's query string."""
    return parse_form(request.uri.partition(b"?")[2].decode())


def fields_in_query(request: StreamingRequest, name: str) -> dict[str, Any]:
    """Return an operation's fields from the query string, except for tokens."""
    return convert_form(name, [pair for pair in query_fields(request) if pair[0] not in SECRET_FIELDS])


def _has_binary_body(request: StreamingRequest) -> bool:
    return request.content_type.partition(";")[0].strip().lower() == "application/octet-stream"


def request_fields(request: StreamingRequest, name: str) -> dict[str, Any]:
    """Return an operation's fields, from the body of a POST or else from the query string.

    A binary chunk of an upload has its data in the body, and the other fields in the query string. It needs
    both its media type and ``part`` in the query string, since a JSON object or a form may come with either.

    :raises Refusal: the body is too large, or neither a JSON object nor a form.
    """
    if request.method != b"POST":
        return fields_in_query(request, name)
    if OPERATIONS_BY_NAME[name] is Upload.operation and _has_binary_body(request):
        fields = fields_in_query(request, name)
        if "part" in fields or "parte" in fields:
            return fields | {"dados": request.content.read()}
    has_post = any(attribute in _POST_FIELDS for attribute, _ in OPERATIONS_BY_NAME[name].fields)
    code_pages = HTTP_POSTS if has_post else NARROW
    (body,) = _decode_all([request.content.read()], request.content_type, code_pages)
    text = normalize_text(body).strip()
    if _FORM_START.match(text):
        return convert_form(name, parse_form(text, request.content_type, code_pages))
    fields = unpack_json(
        text.encode() or b"{}", bytes_max=REQUEST_BYTES_MAX, nesting_max=NESTING_MAX, items_max=ITEMS_MAX
    )
    if not isinstance(fields, dict):
        raise Refusal(Code.MALFORMED, reason=Reason.NOT_A_MAP)
    return fields


def unused_parameters(request: StreamingRequest, used: Container[str]) -> set[str]:
    """Return the query parameters that are not in ``used``. A POST with a body, for example, uses none."""
    # Not `query_fields`, which refuses a value in an unknown encoding. Only the names matter here.
    query = request.uri.partition(b"?")[2].decode("latin-1")
    sent = {name for name, _ in parse_qsl(query) if name.isprintable()}
    return {name for name in sent - COMMON_FIELDS if name not in used}


async def call_operation(
    link: BoardConnection,
    name: str,
    request: StreamingRequest,
    fields: dict[str, Any] | None = None,
    *,
    on_login: Callable[[], object] = lambda: None,
) -> HttpResponse:
    """Send an operation to the board on behalf of the user it names, and return the HTTP response.

    A token that the board issues is stored in a cookie.

    :param fields: used instead of the fields in the HTTP request.
    :param on_login: called once a token is stored.
    """
    fields = with_wire_names(request_fields(request, name) if fields is None else fields)
    bearer = bearer_token(request)
    incoming, ignored = read_operation(name, fields, bearer)
    ignored |= unused_parameters(request, fields)
    board_request, header = incoming.request, incoming.header
    if isinstance(board_request, Refusal):
        return refusal_response(request, board_request, header.id)
    id_ = header.id if isinstance(board_request, Write) else None
    user = str(fields.get("user") or fields.get("src") or "")
    if isinstance(board_request, Login | PasswordLogin | SsoLogin) and board_request.device_key is None:
        key = cookie_device_key(request, user)
        board_request = attrs.evolve(
            board_request, device_key=key if key and _DEVICE_KEY.fullmatch(key) else None
        )
    from_cookie = cookie_token(request, user)
    # Pages retry by themselves. A refused read that waited here would only take the place of another.
    ask = partial(link.ask, board_request, id=id_, retries_overload=isinstance(board_request, Write))
    try:
        try:
            token = incoming.token or from_cookie or bearer
            result = await ask(token=token)
        except Refused as error:
            if from_cookie is None or error.refusal.code is not Code.NOT_AUTHORIZED:
                raise
            if error.refusal.says_access_ended:
                raise  # The token stays, so that the login form gets this reason too.
            delete_token_cookie(request, user)  # the token is stale; the user may no longer have a password
            result = await ask(token=incoming.token)
    except (Refused, NoAnswer) as error:
        return refusal_response(request, error, header.id)
    if isinstance(result, replies.LoggedIn) and result.token:
        user = result.user if isinstance(result, SsoResult) else user
        store_login(request, user, result, shared=getattr(board_request, "shared", False))
        on_login()
    elif isinstance(result, LoginExtended) and result.is_renewable and from_cookie and token == from_cookie:
        renew_token_cookie(request, user, from_cookie)
    return HttpResponse(200, json_body(request, replies.fields_of_result(header, result), sorted(ignored)))
