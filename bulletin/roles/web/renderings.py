"""Gives pages the renderings of formulas and code: on request, and on their streams after a new post.

A request from every open page would cost many times as much as the post itself. So the feed sends
`ANNOUNCEMENT` before such a post, and the pages wait for the ``rendered`` event.
"""

from collections.abc import Awaitable, Callable, Iterable, Iterator
from typing import Any, Final

from bulletin.core.codec import unpack_json
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.formatting.blocks import FENCE, Kind, blocks, fenced_length
from bulletin.core.formatting.spans import spans
from bulletin.core.limits import ITEMS_MAX, KIB, NESTING_MAX
from bulletin.roles.rendering.renderer import Renderer, Source
from bulletin.roles.web.errors import HttpResponse
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.roles.web.streams import EventStream, encode_event

SOURCES_MAX: Final = 100
BODY_BYTES_MAX: Final = 256 * KIB
RESPONSE_BYTES_MAX: Final = 512 * KIB

PUSHES_PER_POLL_MAX: Final = 16
PUSHED_BYTES_MAX: Final = 120 * KIB
"""Shared by the pushes of one poll. It is well below the unread bytes that a stream may have."""

SCANNED_CHARACTERS_MAX: Final = 8000
"""Bounds the parsing for one poll. Pages request whatever is not pushed."""

ANNOUNCEMENT: Final = encode_event("rendering", {})


async def serve_renderings(
    renderer: Renderer,
    identify: Callable[[StreamingRequest], Awaitable[tuple[str, str]]],
    request: StreamingRequest,
) -> HttpResponse:
    """Answer ``{"sources": [[language, source], …]}`` for a user who may read the board."""
    lane = ("requests", *await identify(request))  # one group, so that pushes get every other turn
    if request.channel is None:
        return HttpResponse(204)  # the client has disconnected, and its body is closed
    fields = unpack_json(
        request.content.read(), bytes_max=BODY_BYTES_MAX, nesting_max=NESTING_MAX, items_max=ITEMS_MAX
    )
    if not isinstance(fields, dict):
        raise Refusal(Code.MALFORMED, reason=Reason.NOT_A_MAP)
    sources = fields.get("sources")
    if not isinstance(sources, list):
        raise Refusal(Code.INVALID_FIELD, "sources")
    if len(sources) > SOURCES_MAX:
        raise Refusal(Code.TOO_LARGE, "sources")
    results = await renderer.render(map(_valid_source, sources), lane, RESPONSE_BYTES_MAX)
    return HttpResponse(200, b'{"status":"OK","results":%s}\n' % results)


def _valid_source(item: object) -> Source:
    match item:
        case [str(language), str(text)] if len(language) <= 20:
            return language, text
    raise Refusal(Code.INVALID_FIELD, "sources")


def sources_of(text: str) -> Iterator[Source]:
    """Yield a text's formulas, and its code blocks that name a language."""
    for block in blocks(text):
        if block.language:
            yield block.language, block.text
        elif block.kind is not Kind.CODE:
            yield from (("", span.text) for span in spans(block) if "formula" in span.styles)


class Push:
    """The sources of one post, and the streams that have received it."""

    def __init__(self, delivery: int, author: str, sources: list[Source], bytes_max: int) -> None:
        self.delivery: Final = delivery
        self.streams: Final[list[EventStream]] = []
        self._author, self._sources, self._bytes_max = author, sources, bytes_max

    async def send(self, renderer: Renderer) -> None:
        if self.streams:
            results = await renderer.render(self._sources, ("posts", self._author), self._bytes_max)
            event = b"event: rendered\ndata: %s\n\n" % results
            for stream in self.streams:
                stream.write(event)


def _scan_cost(text: str) -> int:
    """Count a text's characters. Those in code blocks count an eighth, since they have no markup to parse."""
    return len(text) - fenced_length(text) * 7 // 8


def find_pushes(deliveries: Iterable[Iterable[dict[str, Any]]]) -> list[Push]:
    """Return a push for each new or edited post of a poll that has something to render."""
    posts = (
        (number, event["post"])
        for number, events in enumerate(deliveries)
        for event in events
        if "post" in event
    )
    candidates = [
        (post["message"], number, post.get("src") or post.get("user", ""))
        for number, post in posts
        if any(mark in post.get("message", "") for mark in ("$", "\\(", "\\[", "\\begin", FENCE))
    ]
    found: list[tuple[int, str, list[Source]]] = []
    budget = SCANNED_CHARACTERS_MAX
    # Shortest first, so that one long post doesn't use up the budget of the others.
    for text, number, author in sorted(candidates, key=lambda candidate: len(candidate[0])):
        budget -= _scan_cost(text)
        if budget < 0 or len(found) == PUSHES_PER_POLL_MAX:
            break
        if sources := list(sources_of(text))[:SOURCES_MAX]:
            found.append((number, author, sources))
    return [Push(*each, PUSHED_BYTES_MAX // len(found)) for each in found]
