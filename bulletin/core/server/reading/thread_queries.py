"""Resolves the list of a channel's threads, and adds to its page what only the settings know."""

from typing import Final

from bulletin.core.board.access.permissions import is_moderator
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.model import Post
from bulletin.core.board.reading.history import HistoryPage, ThreadPage, ThreadReplies
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import ThreadRoots, Unanswered
from bulletin.core.board.settings import ADMINISTRATOR, BOT, MEMBER, RESOLVED, WAITING
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.server.reading.read_access import Askers, resolves
from bulletin.core.server.request_steps import Request
from bulletin.core.wire.channel_requests import ChannelQuery
from bulletin.core.wire.operations import Query
from bulletin.core.wire.thread_requests import ListThreads, ListUnanswered, ThreadList, ThreadSummary

PARTICIPANTS_LISTED_MAX: Final = 5


@resolves(ListThreads, Askers.CHANNEL_READERS)
def _list_threads(board: StateMachine, _request: Request, query: ListThreads) -> SearchQuery:
    settings, channel = board.settings, query.channel
    resolved = settings.get_all(RESOLVED, channel) if query.only_open else None
    selection = ThreadRoots(
        board.streams.by_name[channel].number,
        settings.posts.purged_seq(channel),
        query.before,
        resolved,
        query.by_last_reply,
        settings.posts.last_reopening,
    )
    return SearchQuery("", channel, frozenset(), "", None, query.limit, selection=selection)


@resolves(ListUnanswered, Askers.CHANNEL_READERS)
def _list_unanswered(board: StateMachine, _request: Request, query: ListUnanswered) -> SearchQuery:
    selection = queue_of(board, query.channel)
    return SearchQuery("", query.channel, frozenset(), "", None, PAGE_POSTS_MAX, selection=selection)


def queue_of(board: StateMachine, channel: str) -> Unanswered:
    """Return the selection of a channel's waiting questions."""
    settings = board.settings
    open_threads = ThreadRoots(
        board.streams.by_name[channel].number,
        since=settings.posts.purged_seq(channel),
        before=None,
        resolved=settings.get_all(RESOLVED, channel),
        last_reopening=settings.posts.last_reopening,
    )
    kept_waiting = dict(settings.get_all(WAITING, channel))
    return Unanswered(open_threads, answerers_of(settings, channel), kept_waiting, settings.by_subject(BOT))


def moderators_of(settings: BoardSettings, channel: str) -> tuple[str, ...]:
    """Return a channel's owners and moderators, sorted."""
    return tuple(sorted(user for user, role in settings.roles.roles_in(channel).items() if role != MEMBER))


def answerers_of(settings: BoardSettings, channel: str) -> frozenset[str]:
    """Return whose reply ends a question's wait. A channel may have administrators, but no staff."""
    return settings.roles.staff_of(channel).union(settings.get_all(ADMINISTRATOR))


def one_thread(board: StateMachine, channel: str, root: int) -> SearchQuery:
    """Return the query for a list that has only this thread."""
    selection = ThreadRoots(board.streams.by_name[channel].number, root - 1, root + 1, None)
    return SearchQuery("", channel, frozenset(), "", None, 1, selection=selection)


def thread_list(settings: BoardSettings, query: Query, found: ThreadPage, page: HistoryPage) -> ThreadList:
    """Return the reply to `ListThreads` or `ListUnanswered`.

    :param page: the posts of ``found`` that fit into the reply, with their attachments and reactions.
    """
    staff = answerers_of(settings, page.posts[0].stream) if page.posts else frozenset()
    threads = [
        (post, summarize_thread(settings, post, replies, staff))
        for post, replies in zip(page.posts, found.replies, strict=False)
    ]
    if isinstance(query, ListUnanswered):  # A mark may have been removed during the read.
        threads = [(post, summary) for post, summary in threads if summary.waiting_since]
    return ThreadList(
        tuple(post for post, _ in threads),  # type: ignore[misc]  # a Post is encoded alike
        page.more,
        threads=tuple(summary for _, summary in threads),
        # The feed needs no moderators.
        moderators=moderators_of(settings, query.channel) if isinstance(query, ChannelQuery) else (),
    )


def summarize_thread(
    settings: BoardSettings, root: Post, replies: ThreadReplies, staff: frozenset[str]
) -> ThreadSummary:
    is_answered = replies.has_badge or any(
        is_moderator(settings, user, AuthMethod.TOKEN, root.stream) for user in replies.authenticated
    )
    return ThreadSummary(
        root.seq,
        replies.count,
        replies.last,
        replies.authors[:PARTICIPANTS_LISTED_MAX],
        is_answered,
        replies.waiting_since(root, staff, settings.posts.kept_waiting_at(root.stream, root.seq)),
    )
