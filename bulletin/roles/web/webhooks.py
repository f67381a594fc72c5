"""Incoming webhooks in Slack's format: ``POST /hooks/CHANNEL/NAME/TOKEN``.

Alertmanager, Grafana, Uptime Kuma, Gitea and Jenkins all send variants of this format. They treat a post as
delivered only if the response body is ``ok``, some recognize Slack's error strings, and they retry only after
a 5xx status.
"""

from collections.abc import Iterator
from hashlib import sha256
from math import ceil
from typing import Final
from urllib.parse import unquote

from twisted.internet.threads import deferToThread

from bulletin.client.connection import BoardConnection, NoAnswer, Refused
from bulletin.core.board.text.validation import is_blank
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import KIB, MESSAGE_BYTES_MAX
from bulletin.core.operations.replies import TOKEN_PREFIX, Noted, Posted
from bulletin.core.operations.table import ReadLevel
from bulletin.core.operations.webhooks import CheckWebhook, PublishByWebhook
from bulletin.core.utf8 import decode_prefix
from bulletin.roles.web.errors import HttpResponse, header
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.roles.web.slack.message import webhook_text
from bulletin.roles.web.slack.payload import parse_payload

_SLACK_ERRORS: Final = {
    Code.NO_SUCH_CHANNEL: (404, "channel_not_found"),
    Code.NOT_AUTHORIZED: (403, "no_service"),
    Code.FORBIDDEN: (403, "channel_is_archived"),
    Code.MUTED: (403, "action_prohibited"),
    Code.TOO_LARGE: (413, "payload_too_large"),
}
"""Slack's HTTP status and error string for each refusal code."""

_VERSION_MISMATCH_CODES: Final = (Code.UNKNOWN_OPERATION, Code.UNSPECIFIED)
"""Error codes that a server may return when its version differs from the web service's.

They are treated as temporary errors, because versions differ during an upgrade.
"""

_INLINE_BYTES_MAX: Final = 16 * KIB
"""Bodies above this size are converted in a thread, so that they do not block the reactor.

A megabyte takes up to two seconds, so their key is checked first.
"""

_FENCE: Final = "```"


async def handle_webhook(link: BoardConnection, request: StreamingRequest) -> HttpResponse:
    """Convert a webhook request to one or more posts and publish them."""
    parts = [unquote(part) for part in request.path.decode("latin-1").split("/")[2:]]
    if len(parts) > 3 and not parts[-1]:
        parts.pop()  # some senders add a slash after the token
    if len(parts) > 3 and parts[-1].startswith(TOKEN_PREFIX):
        parts[:-2] = ["/".join(parts[:-2])]  # nginx decodes the slashes in a channel's name
    if len(parts) != 3:  # the URL was not copied correctly
        return _text_response(404, "no_service")
    channel, name, token = parts
    if not token.startswith(TOKEN_PREFIX):
        return _text_response(*_SLACK_ERRORS[Code.NOT_AUTHORIZED])
    try:
        text = await _convert(
            link, CheckWebhook(ReadLevel.LOCAL, channel, token), request.content.read(), request.content_type
        )
    except Refusal as refusal:
        return _slack_error_response(refusal)
    if is_blank(text):
        return _text_response(400, "no_text")
    # A retry with the same delivery id is idempotent.
    delivery = header(request, "x-github-delivery") or header(request, "x-gitea-delivery")
    try:
        for number, post in enumerate(split_into_posts(text)):
            # Request ids are scoped to the name, which several webhooks may share, so include the token.
            id_ = sha256(f"{token} {channel} {delivery} {number}".encode()).hexdigest() if delivery else None
            await link.ask(PublishByWebhook(name, channel, post), Posted, id=id_, token=token)
    except Refused as error:
        return _slack_error_response(error.refusal)
    except NoAnswer:
        return _slack_error_response(Refusal(Code.TIMED_OUT))
    return _text_response(200, "ok")


async def _convert(link: BoardConnection, check: CheckWebhook, body: bytes, content_type: str) -> str:
    def convert() -> str:
        return webhook_text(parse_payload(body, content_type))

    if len(body) <= _INLINE_BYTES_MAX:
        return convert()
    try:
        await link.ask(check, Noted)
    except NoAnswer:
        raise Refusal(Code.TIMED_OUT) from None
    except Refused as error:
        raise error.refusal from None
    return str(await deferToThread(convert))


def split_into_posts(text: str) -> Iterator[str]:
    """Split text into posts that fit the size limit, at line breaks where possible.

    A code block that is split is closed at the end of one post and reopened in the next.
    """
    rest = text.encode()
    while rest:
        post = rest
        if len(rest) > MESSAGE_BYTES_MAX:
            post = decode_prefix(rest, MESSAGE_BYTES_MAX - len(_FENCE) - 1).encode()
            # Split only in the second half, so that no post is much shorter than the limit.
            end = max(post.rfind(b"\n", len(post) // 2), 0) or max(post.rfind(b" ", len(post) // 2), 0)
            post = post[: end or None]
        rest = rest[len(post) :].removeprefix(b"\n")
        part = post.decode()
        if rest and part.count(_FENCE) % 2:
            part, rest = f"{part}\n{_FENCE}", f"{_FENCE}\n".encode() + rest
        if not is_blank(part):
            yield part


def _slack_error_response(refusal: Refusal) -> HttpResponse:
    if refusal.retry_after is None and refusal.code not in _VERSION_MISMATCH_CODES:
        return _text_response(*_SLACK_ERRORS.get(refusal.code, (400, "invalid_payload")))
    return HttpResponse(
        503, b"service_unavailable", "text/plain", {"Retry-After": str(ceil(refusal.retry_after or 1))}
    )


def _text_response(status: int, text: str) -> HttpResponse:
    return HttpResponse(status, text.encode(), "text/plain")
