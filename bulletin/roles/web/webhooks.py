"""Incoming webhooks in Slack's format: ``POST /hooks/CHANNEL/NAME/TOKEN``.

Alertmanager, Grafana, Uptime Kuma, Gitea and Jenkins send this format, each in its own way.  They take a post for delivered only if the response
is ``ok``, some of them recognize Slack's words for errors, and they retry only after a status of 500 or more.
"""

from collections.abc import Iterator
from hashlib import sha256
from math import ceil
from typing import Any, Final
from urllib.parse import unquote

from twisted.internet.threads import deferToThread

from bulletin.client.connection import Link, NoAnswer, Refused
from bulletin.core.board.validation import is_blank
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import KIB, MESSAGE_BYTES_MAX
from bulletin.core.wire.replies import TOKEN_MARK, Posted
from bulletin.core.wire.requests import PublishByWebhook
from bulletin.roles.web.errors import Reply, header
from bulletin.roles.web.slack.message import text_of
from bulletin.roles.web.slack.payload import message_in

_WORDS: Final = {
    Code.NO_SUCH_CHANNEL: (404, "channel_not_found"),
    Code.NOT_AUTHORIZED: (403, "no_service"),
    Code.FORBIDDEN: (403, "channel_is_archived"),
    Code.MUTED: (403, "action_prohibited"),
    Code.TOO_LARGE: (413, "payload_too_large"),
}
"""What Slack says."""

_DURING_AN_UPGRADE: Final = (Code.UNKNOWN_OPERATION, Code.UNSPECIFIED)
"""Refusals of servers that are older or newer than this role."""

_INLINE_BYTES_MAX: Final = 16 * KIB
"""Larger bodies are converted in a thread: a megabyte of markup takes up to a second, and needs no valid token."""

_FENCE: Final = "```"


async def hook(link: Link, request: Any) -> Reply:
    """Post what a program reports."""
    parts = [unquote(part) for part in request.path.decode("latin-1").split("/")[2:]]
    if len(parts) != 3:  # a part of the address was not copied
        return _said(404, "no_service")
    channel, name, token = parts
    if not token.startswith(TOKEN_MARK):
        return _said(*_WORDS[Code.NOT_AUTHORIZED])
    try:
        text = await _convert(request.content.read(), request.content_type)
    except Refusal as refusal:
        return _refused(refusal)
    if is_blank(text):
        return _said(400, "no_text")
    # Gitea and GitHub number their deliveries, so that a repeated one is known.
    delivery = header(request, "x-github-delivery") or header(request, "x-gitea-delivery")
    try:
        for number, post in enumerate(split_into_posts(text)):
            # Ids belong to the name, which several webhooks may share.
            id_ = sha256(f"{token} {channel} {delivery} {number}".encode()).hexdigest() if delivery else None
            await link.ask(PublishByWebhook(name, channel, post), Posted, id=id_, token=token)
    except Refused as error:
        return _refused(error.refusal)
    except NoAnswer:
        return _refused(Refusal(Code.TIMED_OUT))
    return _said(200, "ok")


async def _convert(body: bytes, content_type: str) -> str:
    def convert() -> str:
        return text_of(message_in(body, content_type))

    return convert() if len(body) <= _INLINE_BYTES_MAX else str(await deferToThread(convert))


def split_into_posts(text: str) -> Iterator[str]:
    """Split a text that is too long for one post, at line ends where possible.  A code block goes on in the next post."""
    rest = text.encode()
    while rest:
        post = rest
        if len(rest) > MESSAGE_BYTES_MAX:
            post = rest[: MESSAGE_BYTES_MAX - len(_FENCE) - 1].decode(errors="ignore").encode()
            # Only in the second half, so that each post gets well ahead.
            end = max(post.rfind(b"\n", len(post) // 2), 0) or max(post.rfind(b" ", len(post) // 2), 0)
            post = post[: end or None]
        rest = rest[len(post) :].removeprefix(b"\n")
        said = post.decode()
        if rest and said.count(_FENCE) % 2:
            said, rest = f"{said}\n{_FENCE}", f"{_FENCE}\n".encode() + rest
        if not is_blank(said):
            yield said


def _refused(refusal: Refusal) -> Reply:
    if refusal.retry_after is None and refusal.code not in _DURING_AN_UPGRADE:
        return _said(*_WORDS.get(refusal.code, (400, "invalid_payload")))
    return Reply(
        503, b"service_unavailable", "text/plain", {"Retry-After": str(ceil(refusal.retry_after or 1))}
    )


def _said(status: int, word: str) -> Reply:
    return Reply(status, word.encode(), "text/plain")
