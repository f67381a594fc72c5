"""Resolves the list of a channel's threads, and adds to its page what only the settings know."""

from typing import Final

from bulletin.core.board.access.permissions import is_moderator
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.reading.history import HistoryPage, ThreadPage, ThreadReplies
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import ThreadRoots
from bulletin.core.board.settings import MEMBER, RESOLVED
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.server.reading.read_access import Askers, resolves
from bulletin.core.server.request_steps import Request
from bulletin.core.wire.operations import Query
from bulletin.core.wire.thread_requests import ListThreads, ThreadList, ThreadSummary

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


def one_thread(board: StateMachine, channel: str, root: int) -> SearchQuery:
    """Return the query for a list that has only this thread."""
    selection = ThreadRoots(board.streams.by_name[channel].number, root - 1, root + 1, None)
    return SearchQuery("", channel, frozenset(), "", None, 1, selection=selection)


def thread_list(settings: BoardSettings, query: Query, found: ThreadPage, page: HistoryPage) -> ThreadList:
    """Return the reply to `ListThreads`.

    :param page: the posts of ``found`` that fit into the reply, with their attachments and reactions.
    """
    summaries = tuple(
        _summarize(settings, post.stream, post.seq, replies)
        for post, replies in zip(page.posts, found.replies, strict=False)
    )
    roles = (
        settings.roles.roles_in(query.channel) if isinstance(query, ListThreads) else {}
    )  # The feed needs none.
    return ThreadList(
        page.posts,  # type: ignore[arg-type]  # a Post is encoded alike
        page.more,
        threads=summaries,
        moderators=tuple(sorted(user for user, role in roles.items() if role != MEMBER)),
    )


def _summarize(settings: BoardSettings, channel: str, root: int, replies: ThreadReplies) -> ThreadSummary:
    is_answered = replies.has_badge or any(
        is_moderator(settings, user, AuthMethod.TOKEN, channel) for user in replies.authenticated
    )
    return ThreadSummary(
        root, replies.count, replies.last, replies.authors[:PARTICIPANTS_LISTED_MAX], is_answered
    )
