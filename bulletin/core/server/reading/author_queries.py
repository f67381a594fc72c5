"""Resolves the queries for an author's own posts and settings, wherever they are."""

import json
from typing import Final

import attrs

from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.bulk_deletion import BATCH_POSTS
from bulletin.core.board.model import StreamKind
from bulletin.core.board.personal_data import exported_values
from bulletin.core.board.reading.history import HistoryPage, ScanPage, post_bytes, take_within_size
from bulletin.core.board.reading.search import Filters, SearchQuery
from bulletin.core.board.reading.selections import ByAuthors
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.input_checks.imitations import unknown_name_refusal
from bulletin.core.limits import PAGE_BYTES_MAX
from bulletin.core.operations.channels import ListLeftPosts
from bulletin.core.operations.erasure import ListUserData, ListUserPosts, UserData, UserPosts
from bulletin.core.server.reading.erased_conversation import (
    mask_receiver,
)
from bulletin.core.server.reading.read_access import Askers, forbidden, resolves
from bulletin.core.server.request_steps import Request
from bulletin.core.store.records import post_key

ENTRIES_PER_PAGE: Final = 2000


@resolves(ListUserData, Askers.OPERATOR)
def _list_user_data(board: StateMachine, _request: Request, query: ListUserData) -> UserData:
    if not board.has_user(query.author):
        raise unknown_name_refusal(board, StreamKind.INBOX, query.author, "qual")
    users = board.settings.bots.with_bots(query.author)
    found = exported_values(board.settings, users, query.cursor, ENTRIES_PER_PAGE)
    page, _ = take_within_size(found, lambda each: len(json.dumps(each)), PAGE_BYTES_MAX)
    return UserData(tuple(entry for _, entry in page), page[-1][0]) if page else UserData()


@resolves(ListUserPosts, Askers.OPERATOR)
def _list_user_posts(board: StateMachine, _request: Request, query: ListUserPosts) -> SearchQuery:
    if not board.has_inbox(query.author):
        raise unknown_name_refusal(board, StreamKind.INBOX, query.author, "qual")
    authors = frozenset[str]().union(*map(board.settings.bots.with_bots, (query.author, *query.others)))
    selection = ByAuthors(authors, query.cursor, board.settings.anonymous.posts_of(authors))
    return SearchQuery.of(selection, BATCH_POSTS)


@resolves(ListLeftPosts, Askers.MEMBERS_AND_GUESTS)
def _list_left_posts(board: StateMachine, request: Request, query: ListLeftPosts) -> SearchQuery:
    if request.auth_method is not AuthMethod.TOKEN:
        raise forbidden(request)
    # With `only_unreadable`, the search covers every channel but these.
    skipped = board.settings.channels.readable_by(request.user) | board.settings.trash.hidden
    filters = Filters(authors=frozenset({request.user}), without_webhooks=True, only_unreadable=True)
    anonymous = frozenset(
        (board.streams.by_name[channel].number, seq)
        for channel, seq in board.settings.anonymous.posts_of([request.user])
        if channel not in skipped
    )
    return SearchQuery("", None, skipped, "", query.before, query.limit, filters, extra_posts=anonymous)


def authors_page(
    board: StateMachine, query: ListUserPosts | ListLeftPosts, page: HistoryPage
) -> HistoryPage | UserPosts:
    """Add the attachments to an author's posts, but not what others added, such as reactions and votes."""
    completed = (
        attrs.evolve(post, files=board.settings.files.files_at(post.stream, post.seq)) for post in page.posts
    )
    posts, is_cut = take_within_size(completed, post_bytes, PAGE_BYTES_MAX)
    if not isinstance(page, ScanPage):
        return HistoryPage(tuple(posts), page.more or is_cut)
    cursor = page.scanned
    if page.more or is_cut:
        cursor = post_key(board.streams.by_name[posts[-1].stream].number, posts[-1].seq)
    if isinstance(query, ListUserPosts) and query.masks_erased:
        posts = [mask_receiver(board, post) for post in posts]
    # A stored `Post` has the same wire encoding as a `Published`, so the reply takes it unconverted.
    return UserPosts(tuple(posts), cursor > 0, cursor=cursor)  # type: ignore[arg-type]
