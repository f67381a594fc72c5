"""Resolves the queries for pins, attachments and threads, and checks the mentions in a draft."""

from typing import Final

from bulletin.core.board.access.guests import Sight
from bulletin.core.board.access.permissions import may_mention_all
from bulletin.core.board.access.reach import count_everyone, is_reachable, reached_by_handle
from bulletin.core.board.reading.search import Filters, SearchQuery
from bulletin.core.board.reading.selections import (
    Listed,
    Selection,
    Thread,
    ThreadSizes,
    WithFiles,
)
from bulletin.core.board.staff_posts import staff_history
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.text.names import NameIndex
from bulletin.core.errors import Code, Refusal
from bulletin.core.formatting.mentions import find_mentions
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.operations.channel_replies import MentionReport
from bulletin.core.operations.channels import (
    ChannelQuery,
    CheckMentions,
    CountReplies,
    ListFiles,
    ListPins,
    ShowThread,
)
from bulletin.core.server.reading.read_access import Askers, resolves
from bulletin.core.server.request_steps import Request

COUNTED_MAX: Final = 1000
"""The maximum number of threads, of unread mentions, and of channels with unread posts in one reply."""


@resolves(ListPins, Askers.CHANNEL_READERS)
def _list_pins(board: StateMachine, _request: Request, query: ListPins) -> SearchQuery:
    stream = board.streams.by_name[query.channel].number
    selection = Listed(tuple((stream, seq) for seq in board.settings.posts.pinned(query.channel)))
    return _select(query, selection, PAGE_POSTS_MAX)


@resolves(ListFiles, Askers.CHANNEL_READERS)
def _list_files(board: StateMachine, _request: Request, query: ListFiles) -> SearchQuery:
    settings = board.settings
    # A space's channels share their members, so a reader of one may read all that aren't in the trash.
    space = settings.spaces.space_of(query.channel) if query.whole_space else ""
    channels = frozenset(settings.spaces.channels[space]) - settings.trash.hidden
    is_filtered = query.by_staff or query.staff_only
    authors = settings.roles.staff_of(query.channel) if is_filtered else frozenset()
    selection = WithFiles()
    if query.by_staff:
        histories = {name: staff_history(board, name) for name in channels | {query.channel}}
        selection = WithFiles(histories, authors)
        authors = authors.union(*(history.changes for history in histories.values()))
    if is_filtered and not authors:
        return _select(query, Listed(()), query.limit)  # An empty filter would select everybody.
    filters = Filters(authors, channels, without_webhooks=is_filtered)
    return SearchQuery("", query.channel, frozenset(), "", query.before, query.limit, filters, selection)


@resolves(CountReplies, Askers.CHANNEL_READERS)
def _count_replies(board: StateMachine, _request: Request, query: CountReplies) -> SearchQuery:
    head, gone = board.streams.by_name[query.channel], board.settings.posts.purged_seq(query.channel)
    selection = ThreadSizes(head.number, max(gone, query.since or 0), query.before, query.up_to)
    return _select(query, selection, COUNTED_MAX)


@resolves(ShowThread, Askers.CHANNEL_READERS)
def _show_thread(board: StateMachine, _request: Request, query: ShowThread) -> SearchQuery:
    head, gone = board.streams.by_name[query.channel], board.settings.posts.purged_seq(query.channel)
    if not gone < query.seq <= head.seq:
        raise Refusal(Code.NO_SUCH_POST, "seq")
    backwards = query.since is None and query.before is not None
    skipped = board.settings.posts.bulk_deleted(query.channel) if query.skips_bulk_deleted else ()
    selection = Thread(
        head.number,
        query.seq,
        max(gone, query.since or 0),
        query.before,
        backwards,
        query.with_quotes,
        skipped,
    )
    return _select(query, selection, query.limit)


def _select(query: ChannelQuery, selection: Selection, limit: int) -> SearchQuery:
    return SearchQuery.of(selection, limit, channel=query.channel)


@resolves(CheckMentions, Askers.CHANNEL_READERS)
def _check_mentions(board: StateMachine, request: Request, query: CheckMentions) -> MentionReport:
    settings, mentions = board.settings, find_mentions(query.text, board.names)
    by_handle = {
        handle: reached_by_handle(settings, handle, query.channel, request.time)
        for handle in mentions.handles
    }
    sight = Sight(settings, request.user)
    if sight.is_limited:
        # A guest must not learn which names exist. So a person whom they may not see is reported as unknown,
        # and so is a handle that reaches nobody in the channel.
        by_handle = {handle: people for handle, people in by_handle.items() if people}
        names = NameIndex.of({user: board.names.shown.get(user, "") for user in sight.among(mentions.users)})
        names.handles.update(by_handle)
        if any(user not in sight for user in mentions.users) or len(by_handle) < len(mentions.handles):
            mentions = find_mentions(query.text, names)
    reached = {user for user in mentions.users if is_reachable(settings, user, query.channel, request.time)}
    # If a handle has a removed person's name, the author means the handle, and needs no warning.
    superseded = board.names.removed & {user for handle in by_handle for user in board.names.called(handle)}
    may_call = may_mention_all(settings, request.user, request.auth_method, query.channel)
    calls_all = mentions.everyone and may_call
    return MentionReport(
        tuple(sorted(reached.union(*by_handle.values()))),
        tuple(sorted(mentions.users - reached - superseded)),
        mentions.unknown,
        mentions.everyone and not may_call,
        count_everyone(board, query.channel, request.user, request.time) if calls_all else None,
        tuple(handle for handle, people in by_handle.items() if not people),
    )
