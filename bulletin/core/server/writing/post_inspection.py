"""Reads the posts that a command applies to before the command is proposed. The state machine holds no posts."""

from typing import Any, Final

import attrs

from bulletin.core.board.access.permissions import has_admin_rights
from bulletin.core.board.command_rules import POST, Draft, Live, stream_kind_of
from bulletin.core.board.commands import NO_FINDINGS, AuthMethod, Findings, secret_hash
from bulletin.core.board.handlers.anonymous_posts import POST_ANONYMOUSLY
from bulletin.core.board.handlers.bulk_deletion import BATCH_POSTS, DELETE_RECENT, RECENT_SECONDS
from bulletin.core.board.handlers.marks import CLOSE_POLL, REACT
from bulletin.core.board.handlers.posts import EDIT, PUBLISH
from bulletin.core.board.handlers.reports import REPORT_POST
from bulletin.core.board.handlers.threads import (
    FOLLOW,
    MARK_THREAD_READ,
    MARK_THREAD_UNREAD,
    channels_near_eviction,
)
from bulletin.core.board.model import Post, StreamKind, post_key
from bulletin.core.board.reading.history import HistoryPage, PageQuery, UnreadPage
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import ReceivedSince
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.basics import EditPost, History
from bulletin.core.operations.people import DeleteRecent
from bulletin.core.operations.table import Query, ReadLevel
from bulletin.core.server.auth.throttle import FAILED_GUESSES_MAX, UNGUESSABLE_LENGTH, Throttle
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.reading.unread_queries import unread_posts_query
from bulletin.core.server.request_steps import CATCH_UP, IndexQuery, Read, Request

SECRET_VALID_SECONDS: Final = 600.0
"""For how long after posting the author can edit or delete a post with the post's secret, without a login."""

ANCESTORS_MAX: Final = 50
"""How many replies that don't store their thread are followed upwards to find it."""


async def read_for_write(request: Request, query: Query) -> HistoryPage:
    """Run a query for a write.

    :raises Refusal: a retry may succeed. Any other refusal becomes the request's ``finding``, and the page is empty.
    """
    try:
        page = await Read(query, trusted=True)
    except Refusal as error:
        if error.retry_after is not None:
            # An earlier attempt of the same change may have reached the log through another server.
            raise request.refusal(error.code) from None
        request.finding = request.finding or error.as_value()
        return HistoryPage((), more=False)
    assert isinstance(page, HistoryPage)
    return page


async def catch_up_for_write(request: Request) -> None:
    try:
        await CATCH_UP
    except Refusal as error:
        raise request.refusal(error.code) from None  # as in `read_for_write`


async def _read_post(
    request: Request, kind: StreamKind, stream: str, seq: int, level: ReadLevel = ReadLevel.LINEARIZABLE
) -> Post | None:
    page = await read_for_write(request, History(level, PageQuery(kind, stream, None, seq - 1, None, 1)))
    return next((post for post in page.posts if post.seq == seq), None)


async def _find_thread(request: Request, post: Post) -> Findings:
    """Return the thread of a channel's post, with the authors of the posts that were read to find it."""
    chain = [post]
    while post.reply and not post.thread:
        # Tables that have a post also have the earlier ones, so these reads need no barrier.
        parent = await _read_post(request, post.kind, post.stream, post.reply, ReadLevel.LOCAL)
        if parent is None or len(chain) == ANCESTORS_MAX:
            return NO_FINDINGS
        chain.append(post := parent)
    authors = dict.fromkeys(one.user for one in chain if not one.by_webhook)
    return Findings(thread=post.thread or post.seq, thread_authors=tuple(authors))


async def require_post(request: Request, draft: Draft) -> Post | None:
    """Read the post that a command applies to, and set the request's ``finding`` if it is gone.

    The state machine gives that refusal only to a user who may know, and never to a retry.
    """
    payload: Any = draft.payload
    post = await _read_post(request, stream_kind_of(payload), draft.target, payload.seq)
    if post is None or (post.deleted and Live.POST in draft.live):
        request.finding = request.finding or Refusal(Code.NO_SUCH_POST, "seq")
    return post


async def _inspect_post(context: RequestContext, draft: Draft) -> Findings:
    """Require what the command declares as `Live`. This is the default for a command about a post."""
    if Live.ROOT in draft.live:
        return await _inspect_thread(context, draft)
    await require_post(context.request, draft)
    return NO_FINDINGS


async def _find_author(context: RequestContext, draft: Draft) -> Findings:
    post = await require_post(context.request, draft)
    return NO_FINDINGS if post is None else Findings(author=_known_author(context, post))


async def _copy_reported_post(context: RequestContext, draft: Draft) -> Findings:
    post = await require_post(context.request, draft)
    if post is None:
        return NO_FINDINGS
    return Findings(author=post.user, copy=(post.message, post.time, post.by_webhook))


async def _inspect_thread(context: RequestContext, draft: Draft) -> Findings:
    """Find the thread of a post. If the command needs its first post, require that, and add its author."""
    request = context.request
    post = await require_post(request, draft)
    root = 0 if post is None else (await _find_thread(request, post)).thread
    if root and Live.ROOT not in draft.live:
        return Findings(thread=root)
    if post is not None and root not in (0, post.seq):
        post = await _read_post(request, post.kind, post.stream, root, ReadLevel.LOCAL)
    if post is None or not root or post.deleted:
        request.finding = request.finding or Refusal(Code.NO_SUCH_POST, "seq")
        return NO_FINDINGS
    return Findings(author="" if post.by_webhook else _known_author(context, post), thread=root)


def _known_author(context: RequestContext, post: Post) -> str:
    """Return a post's author, or "" if the requester merely has the name that the post shows.

    The author of an anonymous post is the pseudonym for everybody but its asker.
    """
    user, claimed = context.request.user, getattr(context.request.operation, "user", "")
    if post.user in (user, claimed) and post.auth in (AuthMethod.WEBHOOK, AuthMethod.ANONYMOUS):
        return ""  # Claiming the pseudonym, or the name of a revoked webhook, makes nobody an author.
    return user if context.board.settings.anonymous.author_of(post.stream, post.seq) == user else post.user


def _replied_seq(draft: Draft) -> int:
    return getattr(draft.payload, "reply", 0)


async def _inspect_reply(context: RequestContext, draft: Draft) -> Findings:
    return await find_replied_thread(context.request, context.board, draft.target, _replied_seq(draft))


async def find_replied_thread(request: Request, board: StateMachine, channel: str, seq: int) -> Findings:
    """Return the findings for a reply in a channel. The state machine refuses one to a post that doesn't exist."""
    if not board.has_channel(channel):
        await CATCH_UP
    if not board.has_channel(channel):
        return NO_FINDINGS
    finding, place = request.finding, (StreamKind.CHANNEL, channel, seq)
    # A post's author and thread never change, so the cheaper local read is enough if it finds the post.
    parent = await _read_post(request, *place, ReadLevel.LOCAL) or await _read_post(request, *place)
    found = NO_FINDINGS if parent is None else await _find_thread(request, parent)
    request.finding = (
        finding  # If the channel was deleted meanwhile, the state machine's refusal is remembered.
    )
    return found


async def inspect_question(request: Request, channel: str, found: Findings) -> Findings:
    """Add to a reply's findings who began the thread under their name, or that its first post is gone."""
    post = await _read_post(request, StreamKind.CHANNEL, channel, found.thread, ReadLevel.LOCAL)
    if post is None or post.deleted:
        return attrs.evolve(found, already_deleted=1)
    is_named = post.auth not in (AuthMethod.WEBHOOK, AuthMethod.ANONYMOUS)
    return attrs.evolve(found, author=post.user if is_named else "")


async def _find_recent_posts(context: RequestContext, _draft: Draft) -> Findings:
    """Return the findings for the deletion of an author's recent posts. Only an administrator's request costs a search."""
    request, board, time = context.request, context.board, context.time()
    operation = request.operation
    assert isinstance(operation, DeleteRecent)
    await CATCH_UP
    if not has_admin_rights(board.settings, request.user, request.auth_method):
        # An appointment may precede the command in the log, which would then report that nothing is left to delete.
        request.finding = request.finding or Refusal(Code.FORBIDDEN, "user")
        return NO_FINDINGS
    settings, since = board.settings, time - RECENT_SECONDS

    def is_included(kind: StreamKind, name: str) -> bool:
        is_private = kind is StreamKind.INBOX or settings.groups.is_group(name)
        return kind is not StreamKind.FILE and (operation.everything or not is_private)

    streams = tuple(
        (head.number, settings.posts.purged_seq(name), tuple(map(tuple, settings.posts.bulk_deleted(name))))
        for name, head in board.streams.by_name.items()
        if head.received >= since and is_included(head.kind, name)
    )
    authors = settings.bots.with_bots(operation.author)
    recent = ReceivedSince(
        since,
        authors,
        streams,
        with_deleted=operation.everything,
        anonymous_posts=settings.anonymous.posts_of(authors),
    )
    query = SearchQuery.of(recent, BATCH_POSTS)
    page = await read_for_write(request, IndexQuery(ReadLevel.LINEARIZABLE, query))
    # A deleted channel's name may have gone to a group conversation during the read.
    posts = [post for post in page.posts if is_included(post.kind, post.stream)]
    return Findings(
        posts=tuple((post.stream, post.seq) for post in posts),
        already_deleted=sum(post.deleted for post in posts),
    )


async def _find_unread_mentions(context: RequestContext, draft: Draft) -> Findings:
    """Find how far a channel's read position may advance, if this command evicts a position in a thread."""
    request, board = context.request, context.board
    payload: Any = draft.payload
    channels = channels_near_eviction(board.settings, request.user, post_key(draft.target, payload.root))
    if not channels:
        return NO_FINDINGS
    last = {channel: board.last_seq(channel) for channel in channels}
    query = unread_posts_query(board, request.user, sorted(channels))
    page = await read_for_write(request, IndexQuery(ReadLevel.LINEARIZABLE, query))
    if not isinstance(page, UnreadPage) or page.is_incomplete:
        return NO_FINDINGS
    if sum(len(unread.mentions) for unread in page.conversations) >= query.limit:
        return NO_FINDINGS  # The oldest mentions are missing.
    for unread in page.conversations:
        # Passing an announcement would also give its author a false read receipt.
        announcements = unread.ranges if board.settings.channels.is_for_announcements(unread.name) else ()
        important = (*unread.mentions, *(first for first, _ in announcements))
        last[unread.name] = min(important, default=last[unread.name] + 1) - 1
    return Findings(posts=tuple((unread.name, last[unread.name]) for unread in page.conversations))


class ReactionInspector:
    """Checks that the post exists, with one table read for a whole crowd's reactions to it."""

    def __init__(self) -> None:
        self._found: tuple[tuple[StreamKind, str, int], int] | None = None
        """The last post that was found, and the board's ``erased_index`` before that read."""

    async def inspect(self, context: RequestContext, draft: Draft) -> Findings:
        request, board = context.request, context.board
        payload: Any = draft.payload
        if payload.inbox:  # The message's author may have blocked its recipient.
            message = await require_post(request, draft)
            return NO_FINDINGS if message is None else Findings(author=message.user)
        place = stream_kind_of(payload), draft.target, payload.seq
        if self._found == (place, board.erased_index):
            await catch_up_for_write(request)  # This server may not know of a deletion yet.
        if self._found != (current := (place, board.erased_index)):
            post = await require_post(request, draft)
            self._found = None if post is None or post.deleted else current
        return NO_FINDINGS


class EditInspector:
    """Finds out who wrote the post to edit or delete, and whether the request has its secret."""

    def __init__(self) -> None:
        self._throttle: Final = Throttle(FAILED_GUESSES_MAX)

    async def inspect(self, context: RequestContext, draft: Draft) -> Findings:
        operation = context.request.operation
        assert isinstance(operation, EditPost)
        post = await require_post(context.request, draft)
        if post is None:
            return NO_FINDINGS
        author = _known_author(context, post)
        has_secret = self._has_secret(context, operation, post)
        return Findings(author=author, has_secret=has_secret, by_administrator=post.by_administrator)

    def _has_secret(self, context: RequestContext, edit: EditPost, post: Post) -> bool:
        request, now = context.request, context.now()
        is_usable = post.secret and context.time() - post.time <= SECRET_VALID_SECONDS
        if not is_usable or request.auth_method is not AuthMethod.UNAUTHENTICATED or edit.user != post.user:
            return False
        is_right = secret_hash(edit.secret.encode()) == post.secret
        if 0 < len(edit.secret) < UNGUESSABLE_LENGTH:
            if self._throttle.is_locked(post.clock, now):
                request.finding = request.finding or Refusal(
                    Code.TOO_MANY_TRIES, "segredo", Reason.TOO_MANY_GUESSES
                )
                return False
            if not is_right:
                self._throttle.record_failure(post.clock, (request.retry_id, edit.secret), now)
        return is_right


def register(features: Features) -> None:
    features.inspect(POST, _inspect_post)
    features.inspect(REPORT_POST, _copy_reported_post)
    features.inspect(CLOSE_POLL, _find_author)
    features.inspect(FOLLOW, _inspect_thread)
    features.inspect(MARK_THREAD_READ, _find_unread_mentions)
    features.inspect(MARK_THREAD_UNREAD, _inspect_thread)
    features.inspect(POST_ANONYMOUSLY, _inspect_reply, when=lambda draft: _replied_seq(draft) > 0)
    features.inspect(
        PUBLISH, _inspect_reply, when=lambda draft: draft.payload is not None and _replied_seq(draft) > 0
    )
    features.inspect(DELETE_RECENT, _find_recent_posts)
    features.inspect(REACT, ReactionInspector().inspect)
    features.inspect(EDIT, EditInspector().inspect)
