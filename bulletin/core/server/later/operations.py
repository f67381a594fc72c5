"""The steps of the requests for saved and scheduled posts. Only the token says whose they are."""

from typing import Any, Final

import attrs

from bulletin.core.board.access.permissions import may_read
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import NO_FINDINGS, AuthMethod, Findings
from bulletin.core.board.handlers.saved_posts import SAVE, shown_place
from bulletin.core.board.handlers.scheduling import SCHEDULE, SEND_SCHEDULED
from bulletin.core.board.model import Post, StreamKind, post_key, split_post_key
from bulletin.core.board.reading.history import HistoryPage
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import Listed
from bulletin.core.board.setting_values import WaitingPost
from bulletin.core.board.settings import SAVED, SCHEDULED
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.notifications.weekly import next_time, weekdays_of, zone_of
from bulletin.core.operations.files import Attachment
from bulletin.core.operations.later import ListSaved, ShowLater
from bulletin.core.operations.later_replies import Later, SavedItem, SavedPage, ScheduledPost
from bulletin.core.operations.table import Query, ReadLevel
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.later.deliveries import describe_delay, inspect_waiting
from bulletin.core.server.later.notes import Translator, refusal_of, reminder_of
from bulletin.core.server.reading.erased_conversation import mask_receiver
from bulletin.core.server.reading.read_access import forbidden
from bulletin.core.server.request_steps import IndexQuery, Read
from bulletin.core.server.writing.post_inspection import catch_up_for_write, find_replied_thread, require_post
from bulletin.core.wire.publications import within_limit


class LaterOperations:
    """The inspectors of the writes, and the handlers of the two queries."""

    def __init__(self, translator: Translator) -> None:
        self._translator: Final = translator

    def register(self, features: Features) -> None:
        features.inspect(SAVE, self._inspect_saved)
        features.inspect(SCHEDULE, _inspect_new, when=_is_reply_in_channel)
        features.inspect(SEND_SCHEDULED, _inspect_sent)
        features.handle(ShowLater, self._show_later, for_guests=True)
        features.handle(ListSaved, _list_saved, for_guests=True)

    async def _inspect_saved(self, context: RequestContext, draft: Draft) -> Findings:
        post = await require_post(context.request, draft)
        if post is None:
            return NO_FINDINGS
        saved: Any = draft.payload
        if saved.due is None:
            return Findings(author=post.user)
        translate = self._translator(saved.language)
        text = reminder_of(context.board.settings, post, context.request.user, translate)
        return Findings(author=post.user, copy=(text,))

    async def _show_later(self, context: RequestContext, query: ShowLater) -> Later:
        board, user = context.board, await _owner(context, query)
        waiting = board.settings.get_all(SCHEDULED, user)
        posts = (self._describe(context, key, post, query.language) for key, post in waiting.items())
        return Later(
            tuple(sorted(posts, key=lambda post: (post.at, post.number))),
            tuple(_item(board, user, key) for key in _saved_keys(board, user)),
        )

    def _describe(self, context: RequestContext, key: str, post: WaitingPost, language: str) -> ScheduledPost:
        board, user = context.board, context.request.user
        translate = self._translator(language or post.language)
        delay = describe_delay(board.settings, post, context.time())
        described = ScheduledPost(
            int(key),
            "" if post.inbox else post.stream,
            post.stream if post.inbox else "",
            within_limit(post.text),
            post.due,
            bool(post.weekly),
            zone_of(post.weekly),
            post.reply,
            tuple(Attachment(*file) for file in post.files),
            _item(board, user, post.about) if post.about else None,
            post.is_stopped,
            keeps_waiting=bool(post.keeps_waiting),
            delay=delay and translate(delay),
            weekdays=weekdays_of(post.weekly),
        )
        if not post.problem:
            return described
        refusal = refusal_of(post.problem)
        return attrs.evolve(
            described,
            problem=(refusal.reason or refusal.code).name.lower(),
            explanation=refusal.translated(translate),
        )


def _is_reply_in_channel(draft: Draft) -> bool:
    new: Any = draft.payload
    return bool(new.reply) and not new.inbox


async def _inspect_new(context: RequestContext, draft: Draft) -> Findings:
    new: Any = draft.payload
    return await find_replied_thread(context.request, context.board, draft.target, new.reply)


async def _inspect_sent(context: RequestContext, draft: Draft) -> Findings:
    request, board = context.request, context.board
    chosen: Any = draft.payload
    await catch_up_for_write(request)
    post = board.settings.get(SCHEDULED, request.user, str(chosen.number))
    if post is None:
        return NO_FINDINGS
    next_due = max(post.due, next_time(post.weekly, context.time())) if post.weekly else 0.0
    findings = await inspect_waiting(request, board, post, context.time())
    return attrs.evolve(findings, posts=(post.version, next_due))


async def _owner(context: RequestContext, query: Query) -> str:
    """Wait until the board is as recent as the query demands, and return the token's user."""
    if context.request.auth_method is not AuthMethod.TOKEN:
        raise forbidden(context.request)
    await Read(Query(query.level), trusted=True)
    return context.request.user


def _saved_keys(board: StateMachine, user: str) -> list[str]:
    saved = board.settings.get_all(SAVED, user)
    return sorted(saved, key=saved.__getitem__, reverse=True)


def _item(board: StateMachine, user: str, key: str) -> SavedItem:
    stream, seq = shown_place(board, key)
    number = board.settings.get(SAVED, user, key) or 0
    if board.has_inbox(split_post_key(key)[0]):
        return SavedItem("", stream, seq, number)
    return SavedItem(stream, "", seq, number)


async def _list_saved(context: RequestContext, query: ListSaved) -> SavedPage:
    board, user = context.board, await _owner(context, query)
    reminded = {post.about for post in board.settings.get_all(SCHEDULED, user).values()}
    wanted = (key for key in _saved_keys(board, user) if key in reminded or not query.only_reminded)
    every = ((key, _item(board, user, key)) for key in wanted)
    earlier = [(key, item) for key, item in every if query.before is None or item.number < query.before]
    items = dict(earlier[: query.limit])
    # A read that finds an expired post is repeated until the tables have dropped it.
    places = [(name, seq) for name, seq in map(split_post_key, items) if seq > _purged(board, name)]
    listed = Listed(tuple((board.streams.by_name[name].number, seq) for name, seq in places))
    search = SearchQuery.of(listed, PAGE_POSTS_MAX)
    page = await Read(IndexQuery(ReadLevel.LOCAL, search), trusted=True, is_fresh=True)
    assert isinstance(page, HistoryPage)
    posts = {post_key(post.stream, post.seq): post for post in page.posts}
    keys = [*items]
    if page.more:  # The texts have filled the page.
        keys = keys[: keys.index([*posts][-1]) + 1]
    # The permissions are checked last, since they can change during the read.
    shown: dict[str, Any] = {
        key: mask_receiver(board, post) for key, post in posts.items() if _may_read(board, user, post)
    }
    saved = tuple(attrs.evolve(items[key], post=shown.get(key)) for key in keys)
    return SavedPage(saved, more=len(keys) < len(earlier))


def _purged(board: StateMachine, stream: str) -> int:
    return board.settings.posts.purged_seq(stream)


def _may_read(board: StateMachine, user: str, post: Post) -> bool:
    if post.kind is StreamKind.INBOX and post.user == user:
        return True
    is_kept = post.seq > _purged(board, post.stream)
    return is_kept and may_read(board.settings, user, AuthMethod.TOKEN, post.kind, post.stream)
