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

import attrs
from twisted.internet.defer import Deferred
from twisted.internet.threads import deferToThread

from bulletin.client.connection import BoardConnection, NoAnswer, Refused
from bulletin.core.board.commands import token_id
from bulletin.core.board.text.validation import is_blank
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import KIB, MESSAGE_BYTES_MAX, MIB, REQUEST_BYTES_MAX
from bulletin.core.operations.replies import TOKEN_PREFIX
from bulletin.core.operations.table import ReadLevel
from bulletin.core.operations.webhooks import CheckWebhook, PublishByWebhook
from bulletin.core.utf8 import decode_prefix
from bulletin.i18n import Language
from bulletin.roles.web.body import BUFFER_BYTES, Body
from bulletin.roles.web.errors import HttpResponse, header
from bulletin.roles.web.forges import gitea, github, gitlab
from bulletin.roles.web.forges.activity import post_text
from bulletin.roles.web.forges.fields import Fields
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.roles.web.slack.message import webhook_text
from bulletin.roles.web.slack.payload import ITEMS_MAX, parse_payload
from bulletin.roles.web.webhook_turns import Turns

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

So are all of a forge's deliveries, because a thousand may arrive at once.
"""

DELIVERY_BYTES_MAX: Final = 4 * MIB
_DELIVERY_ITEMS_MAX: Final = 400_000
"""A forge may send more than others, since GitHub lists up to 2,048 commits of a push, with their files."""

_MESSAGE_FIELDS: Final = frozenset({"text", "blocks", "attachments", "content", "body", "title"})
"""A body with one of these fields is a chat message, such as Slack's, and not a forge's event.

The headers don't tell, because Gitea sends the same ones with both formats.
"""

LARGE_READS_EACH: Final = 2
LARGE_READS_TOTAL: Final = 16
"""How many bodies that exceed a connection's buffer are read at once. The other senders have to wait."""

CONVERSIONS_EACH: Final = 1
CONVERSIONS_TOTAL: Final = 4
"""How many bodies are converted in threads at once. Decoded, a body may take ten times its size."""

FORGE_POSTS_EACH: Final = 16
"""How many of a forge's events are sent to the board at once. Everybody's posts share that connection."""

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
        self._large_reads: Final = Turns(LARGE_READS_EACH, LARGE_READS_TOTAL)
        self._conversions: Final = Turns(CONVERSIONS_EACH, CONVERSIONS_TOTAL)
        self._forge_posts: Final = Turns(FORGE_POSTS_EACH)
        self._same_event: Final = Turns(1)
        """Makes repeated deliveries of one event wait for each other.

        They have the same request id, and the connection refuses an id while it is in use.
        """
        self._checks: Final[dict[CheckWebhook, list[Deferred[object]]]] = {}
        """The checks in progress, each with the requests that wait for it."""
        self._known_keys: Final[set[str]] = set()
        """The ids of the keys that have passed a check."""
        self._posted_ids: Final = OrderedDict[str, None]()
        """The request ids of the latest posts, by which a repeated delivery is recognized.

        The board's reply doesn't tell, because it answers a repeated request just like the first one.
        """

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
        post = PublishByWebhook(name, channel, text, from_forge=bool(sender.event))
        if not post.from_forge:
            await self._post(post, key, token)
            return _text_response(200, "ok")  # To a tool made for Slack, any other word is a failure.
        # A forge doesn't retry, so its events wait for their turn, even if it has hung up.
        async with self._forge_posts.take(token, len(text)), self._same_event.take(f"{token} {key}", 0):
            return _text_response(200, "ok" if await self._post(post, key, token) else "ignored")

    async def _post(self, post: PublishByWebhook, key: str, token: str) -> bool:
        """Publish a message of any length, and return whether it is new."""
        is_new = False
        for number, part in enumerate(split_into_posts(post.message)):
            # Request ids are scoped to the name, which several webhooks may share, so include the token.
            id_ = sha256(f"{token} {post.channel} {key} {number}".encode()).hexdigest() if key else None
            try:
                await _publish(self._link, attrs.evolve(post, message=part), id_, token)
            except Refused as error:
                if error.refusal.code is not Code.ID_REUSED or not post.from_forge:
                    raise
                return False  # This event was already posted, with a different text.
            is_new |= id_ is None or self._remember(id_)
        return is_new

    async def _read(self, body: Body, sender: _Sender, channel: str, token: str) -> _Message:
        """Read a body, and convert it to the text of a post."""
        limit = DELIVERY_BYTES_MAX if sender.event else REQUEST_BYTES_MAX
        if (body.length or 0) > limit:
            raise Refusal(Code.TOO_LARGE)
        if not sender.event and body.length is not None and body.length <= _INLINE_BYTES_MAX:
            return _convert(sender, await body.read_all(limit))
        # Check the key before the costly steps. Otherwise a request with a wrong URL could use up their
        # turns. It would also seem to succeed if its event is one that is ignored.
        await self._check_key(CheckWebhook(ReadLevel.LINEARIZABLE, channel, token))
        if await body.fits_into_buffer():
            return await self._convert_in_thread(sender, await body.read_all(limit), token)
        async with self._large_reads.take(token, BUFFER_BYTES):
            return await self._convert_in_thread(sender, await body.read_all(limit), token)

    async def _convert_in_thread(self, sender: _Sender, body: bytes, token: str) -> _Message:
        async with self._conversions.take(token, len(body)):
            message: _Message = await deferToThread(partial(_convert, sender, body))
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
        try:
            await answer
        except (Refused, NoAnswer) as error:
            # Anybody can overload the checks by sending wrong keys. So a key that has passed before may go on
            # after a temporary failure. That is safe, because the board checks the key again with the post.
            is_temporary = isinstance(error, NoAnswer) or error.refusal.retry_after is not None
            if not is_temporary or token_id(check.key) not in self._known_keys:
                raise
        self._known_keys.add(token_id(check.key))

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
