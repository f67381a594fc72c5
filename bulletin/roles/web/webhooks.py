"""Incoming webhooks: ``POST /hooks/CHANNEL/NAME/TOKEN``.

Alertmanager, Grafana, Uptime Kuma, Gitea and Jenkins all send variants of Slack's format. They treat a post as
delivered only if the response body is ``ok``, some recognize Slack's error strings, and they retry only after
a 5xx status. GitHub, GitLab, Gitea and Forgejo send their own formats, and name the event in a header.
"""

from collections import OrderedDict
from collections.abc import Iterator
from functools import partial
from hashlib import sha256
from math import ceil
from typing import Final, NamedTuple
from urllib.parse import parse_qs, unquote

from twisted.internet.defer import Deferred
from twisted.internet.threads import deferToThread

from bulletin.client.connection import BoardConnection, NoAnswer, Refused
from bulletin.core.board.text.validation import is_blank
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import KIB, MESSAGE_BYTES_MAX, MIB, REQUEST_BYTES_MAX
from bulletin.core.operations.replies import TOKEN_PREFIX
from bulletin.core.operations.table import ReadLevel
from bulletin.core.operations.webhooks import CheckWebhook, PublishByWebhook
from bulletin.core.utf8 import decode_prefix
from bulletin.i18n import Language
from bulletin.roles.web.body import Body
from bulletin.roles.web.errors import HttpResponse, header
from bulletin.roles.web.forges import gitea, github, gitlab
from bulletin.roles.web.forges.activity import post_text
from bulletin.roles.web.forges.fields import Fields
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.roles.web.large_bodies import LargeBodies
from bulletin.roles.web.slack.message import webhook_text
from bulletin.roles.web.slack.payload import ITEMS_MAX, parse_payload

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

_REMEMBERED_CODES: Final = (Code.NO_SUCH_CHANNEL, Code.FORBIDDEN, Code.MUTED, Code.SHARE_USED_UP)
"""Refusals that the board repeats for the same request id, even after their cause is gone."""

_INLINE_BYTES_MAX: Final = 4 * KIB
"""Bodies above this size are converted in a thread, so that they do not block the reactor.

A megabyte takes seconds, so their key is checked first.
"""

DELIVERY_BYTES_MAX: Final = 4 * MIB
_DELIVERY_ITEMS_MAX: Final = 400_000
"""A forge may send more than others, since GitHub lists up to 2,048 commits of a push, with their files."""

_MESSAGE_FIELDS: Final = frozenset({"text", "blocks", "attachments", "content", "body", "title"})
"""A body with one of these is in a chat's format, which Gitea sends with the same headers as its own."""

_POSTED_IDS_MAX: Final = 10_000

_FENCE: Final = "```"


class _Sender(NamedTuple):
    """The metadata from a request's headers and query string.

    :param event: a forge's name for what has happened, or empty.
    :param delivery: the request's id, or empty.
    """

    content_type: str
    language: Language
    event: str
    is_gitlab: bool
    is_gitea: bool
    delivery: str


class _Message(NamedTuple):
    """A converted request.

    :param text: None for an event that is not worth a post.
    :param key: if not empty, only the first message with this key is posted.
    """

    text: str | None
    key: str = ""


class Webhooks:
    """Serves the requests of all webhooks."""

    def __init__(self, link: BoardConnection) -> None:
        self._link: Final = link
        self._large_bodies: Final = LargeBodies()
        self._checks: Final[dict[CheckWebhook, list[Deferred[object]]]] = {}
        """The checks in progress, each with the requests that wait for it."""
        self._posted_ids: Final = OrderedDict[str, None]()
        """The ids of the latest posts. The board answers a repeated request just like the first one."""

    async def handle(self, request: StreamingRequest) -> HttpResponse:
        """Convert a webhook request to one or more posts and publish them."""
        parts = [unquote(part) for part in request.path.decode("latin-1").split("/")[2:]]
        if len(parts) > 3 and not parts[-1]:
            parts.pop()  # some senders add a slash after the token
        if len(parts) > 3 and parts[-1].startswith(TOKEN_PREFIX):
            parts[:-2] = ["/".join(parts[:-2])]  # nginx decodes the slashes in a channel's name
        if len(parts) != 3:  # the URL was not copied correctly
            return _text_response(404, "no_service")
        if not parts[2].startswith(TOKEN_PREFIX):
            return _text_response(*_SLACK_ERRORS[Code.NOT_AUTHORIZED])
        try:
            return await self._deliver(request, *parts)
        except Refusal as refusal:
            return _slack_error_response(refusal)
        except Refused as error:
            return _slack_error_response(error.refusal)
        except NoAnswer:
            return _slack_error_response(Refusal(Code.TIMED_OUT))

    async def _deliver(self, request: StreamingRequest, channel: str, name: str, token: str) -> HttpResponse:
        sender = _sender(request)
        text, key = await self._read(request.body, sender, channel, token)
        if text is None:
            return _text_response(200, "ignored")
        if is_blank(text):
            return _text_response(400, "no_text")
        is_forge, is_new = bool(sender.event), False
        for number, post in enumerate(split_into_posts(text)):
            # Request ids are scoped to the name, which several webhooks may share, so include the token.
            id_ = sha256(f"{token} {channel} {key} {number}".encode()).hexdigest() if key else None
            try:
                await _publish(self._link, PublishByWebhook(name, channel, post, is_forge), id_, token)
            except Refused as error:
                if error.refusal.code is not Code.ID_REUSED or not is_forge:
                    raise
                return _text_response(200, "ignored")  # The first message with this key had other words.
            is_new |= id_ is None or self._remember(id_)
        # Other senders take anything but "ok" for a failure.
        return _text_response(200, "ok" if is_new or not is_forge else "ignored")

    async def _read(self, body: Body, sender: _Sender, channel: str, token: str) -> _Message:
        """Read a body and convert it."""
        limit = DELIVERY_BYTES_MAX if sender.event else REQUEST_BYTES_MAX
        if (body.length or 0) > limit:
            raise Refusal(Code.TOO_LARGE)
        check = CheckWebhook(ReadLevel.LINEARIZABLE, channel, token)
        if body.length is None or body.length > _INLINE_BYTES_MAX:
            await self._check_key(check)
            async with self._large_bodies.place(token, body.length):
                converted: _Message = await deferToThread(
                    partial(_convert, sender, await body.read_all(limit))
                )
                return converted
        message = _convert(sender, await body.read_all(limit))
        if message.text is None:
            await self._check_key(check)  # A wrong or revoked URL must not look as if it worked.
        return message

    async def _check_key(self, check: CheckWebhook) -> None:
        """Check a webhook's key. Requests share a check, because a burst of reads would be refused."""

        def finish(outcome: object) -> None:
            for each in self._checks.pop(check):
                each.callback(outcome)  # A failure is raised in each request.

        answer: Deferred[object] = Deferred()
        waiting = self._checks.setdefault(check, [])
        waiting.append(answer)
        if len(waiting) == 1:
            Deferred.fromCoroutine(self._link.ask(check)).addBoth(finish)
        await answer

    def _remember(self, id_: str) -> bool:
        """Record a post's id, and return whether it is new."""
        is_new = id_ not in self._posted_ids
        self._posted_ids[id_] = None
        if len(self._posted_ids) > _POSTED_IDS_MAX:
            self._posted_ids.popitem(last=False)
        return is_new


async def _publish(link: BoardConnection, post: PublishByWebhook, id_: str | None, token: str) -> None:
    """Publish a post. After a refusal, somebody removes its cause and redelivers, which must post once."""
    for attempt in (id_, f"{id_[:32]}-again") if id_ else ():
        try:
            await link.ask(post, id=attempt, token=token)
        except Refused as error:
            if error.refusal.code not in _REMEMBERED_CODES:
                raise
        else:
            return
        # While the cause lasts, another attempt would only use up the next id.
        await link.ask(CheckWebhook(ReadLevel.LINEARIZABLE, post.channel, token, may_post=True))
    await link.ask(post, token=token)


def _sender(request: StreamingRequest) -> _Sender:
    def first(*names: str) -> str:
        return next(filter(None, (header(request, name) for name in names)), "")

    gitlab_event, gitea_event = first("x-gitlab-event"), first("x-forgejo-event", "x-gitea-event")
    return _Sender(
        request.content_type,
        Language.choose(parse_qs(request.uri.decode("latin-1").partition("?")[2]).get("lang", ())),
        event=gitlab_event or gitea_event or first("x-github-event"),
        is_gitlab=bool(gitlab_event),
        is_gitea=bool(gitea_event),
        delivery=first("idempotency-key") if gitlab_event else first("x-github-delivery", "x-gitea-delivery"),
    )


def _convert(sender: _Sender, body: bytes) -> _Message:
    payload = parse_payload(body, sender.content_type, _DELIVERY_ITEMS_MAX if sender.event else ITEMS_MAX)
    if not sender.event or _MESSAGE_FIELDS & payload.keys():
        if len(body) > REQUEST_BYTES_MAX:
            raise Refusal(Code.TOO_LARGE)
        return _Message(webhook_text(payload), sender.delivery)
    forge = gitlab if sender.is_gitlab else gitea if sender.is_gitea else github
    delivery = Fields(payload)
    origin, activity = forge.origin(delivery), forge.activity(sender.event, delivery)
    if activity is None or not origin.repository:
        return _Message(None)
    # Gitea and Forgejo give a redelivery a new id, and an older GitLab sends none. The body stays the same.
    key = activity.key or ("" if sender.is_gitea else sender.delivery) or sha256(body).hexdigest()
    return _Message(post_text(origin, activity, sender.language), key)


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
