"""Resolves the list of a channel's threads, and adds to its page what only the settings know."""

from typing import Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.handlers.imports import last_imported_seq
from bulletin.core.board.model import Post
from bulletin.core.board.reading.history import HistoryPage, ThreadPage, ThreadReplies
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import ThreadRoots, Unanswered
from bulletin.core.board.reading.staff_history import StaffHistory
from bulletin.core.board.settings import BOT, MEMBER, RESOLVED, WAITING
from bulletin.core.board.staff_posts import staff_history
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.operations.channels import ChannelQuery
from bulletin.core.operations.table import Query
from bulletin.core.operations.threads import ListThreads, ListUnanswered, ThreadList, ThreadSummary
from bulletin.core.server.reading.read_access import Askers, resolves
from bulletin.core.server.request_steps import Request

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
    return SearchQuery.of(selection, query.limit, channel=channel)


@resolves(ListUnanswered, Askers.CHANNEL_READERS)
def _list_unanswered(board: StateMachine, _request: Request, query: ListUnanswered) -> SearchQuery:
    selection = queue_of(board, query.channel)
    return SearchQuery.of(selection, PAGE_POSTS_MAX, channel=query.channel)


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
    staff, last_imported = staff_history(board, channel), last_imported_seq(settings, channel)
    return Unanswered(open_threads, staff, last_imported, kept_waiting, settings.by_subject(BOT))


def moderators_of(settings: BoardSettings, channel: str) -> tuple[str, ...]:
    """Return a channel's owners and moderators, sorted."""
    return tuple(sorted(user for user, role in settings.roles.roles_in(channel).items() if role != MEMBER))


def one_thread(board: StateMachine, channel: str, root: int) -> SearchQuery:
    """Return the query for a list that has only this thread."""
    selection = ThreadRoots(board.streams.by_name[channel].number, root - 1, root + 1, None)
    return SearchQuery.of(selection, 1, channel=channel)


def thread_list(board: StateMachine, query: Query, found: ThreadPage, page: HistoryPage) -> ThreadList:
    """Return the reply to `ListThreads` or `ListUnanswered`.

    :param page: the posts of ``found`` that fit into the reply, with their attachments and reactions.
    """
    settings = board.settings
    staff = staff_history(board, page.posts[0].stream) if page.posts else StaffHistory({})
    threads = [
        (post, summarize_thread(settings, post, replies, staff))
        for post, replies in zip(page.posts, found.replies, strict=False)
    ]
    if isinstance(query, ListUnanswered):  # A mark may have been removed during the read.
        threads = [(post, summary) for post, summary in threads if summary.waiting_since]
    # A stored `Post` has the same wire encoding as a `Published`, so the reply takes it unconverted.
    return ThreadList(
        tuple(post for post, _ in threads),  # type: ignore[misc]
        page.more,
        threads=tuple(summary for _, summary in threads),
        # The feed needs no moderators.
        moderators=moderators_of(settings, query.channel) if isinstance(query, ChannelQuery) else (),
    )


def summarize_thread(
    settings: BoardSettings, root: Post, replies: ThreadReplies, staff: StaffHistory
) -> ThreadSummary:
    return ThreadSummary(
        root.seq,
        replies.count,
        replies.last,
        replies.authors[:PARTICIPANTS_LISTED_MAX],
        replies.last_answer(staff) > 0,
        replies.waiting_since(root, staff, settings.posts.kept_waiting_at(root.stream, root.seq)),
    )
