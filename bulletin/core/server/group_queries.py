"""Resolves the queries in :mod:`bulletin.core.wire.group_requests`."""

from typing import Final

from bulletin.core.board.commands import AuthMethod, token_id
from bulletin.core.board.links import LinkKind, find_link
from bulletin.core.board.mentions import find_mentions
from bulletin.core.board.model import StreamKind
from bulletin.core.board.permissions import may_mention_all, may_read
from bulletin.core.board.search import SearchQuery
from bulletin.core.board.selections import (
    Listed,
    Selection,
    Thread,
    ThreadSizes,
    WithFiles,
)
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    BOARD_NAME,
    DISPLAY_NAME,
    ERASED,
    LINK,
    MUTED,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import KIB, PAGE_POSTS_MAX
from bulletin.core.server.read_access import Askers, resolves
from bulletin.core.server.request_steps import Request
from bulletin.core.server.similar_names import unknown_name_refusal
from bulletin.core.wire.group_replies import (
    About,
    Link,
    LinkChecked,
    LinkList,
    MentionReport,
    People,
    Person,
)
from bulletin.core.wire.group_requests import (
    ChannelQuery,
    CheckLink,
    CheckMentions,
    CountReplies,
    ListFiles,
    ListLinks,
    ListPeople,
    ListPins,
    ShowAbout,
    ShowThread,
)

PEOPLE_BYTES_PER_PAGE: Final = 64 * KIB
PEOPLE_PER_PAGE: Final = 1000

COUNTED_MAX: Final = 1000
"""The maximum number of threads, of unread mentions, and of channels with unread posts in one reply."""


@resolves(ShowAbout, Askers.ANYBODY)
def _about(board: StateMachine, _request: Request, _query: ShowAbout) -> About:
    settings = board.settings
    return About(settings.get(BOARD_NAME) or "", settings.policy, bool(settings.get_all(ADMINISTRATOR)))


@resolves(CheckLink, Askers.ANYBODY)
def _check_link(board: StateMachine, request: Request, query: CheckLink) -> LinkChecked:
    link = find_link(board.settings, token_id(query.key), request.time)
    if link is None:
        raise Refusal(Code.INVALID_LINK, "chave")
    return LinkChecked(LinkKind(link.kind), link.user, link.expires_at)


@resolves(ListLinks, Askers.ADMINISTRATORS)
def _list_links(board: StateMachine, request: Request, _query: ListLinks) -> LinkList:
    settings = board.settings
    links = [
        Link(id_, LinkKind(link.kind), link.user, link.creator, link.expires_at)
        for id_ in settings.get_all(LINK)
        if (link := find_link(settings, id_, request.time)) is not None
    ]
    return LinkList(tuple(sorted(links, key=lambda link: (link.expires, link.id))))


@resolves(ListPeople, Askers.MEMBERS)
def _list_people(board: StateMachine, request: Request, query: ListPeople) -> People:
    settings = board.settings
    if not query.which:
        unlisted = {*settings.webhook_names, *settings.get_all(ERASED)}
        names, more = board.streams.names(StreamKind.INBOX, query.after, PEOPLE_BYTES_PER_PAGE, unlisted)
    elif board.has_user(query.which):
        names, more = (query.which,), False
    else:
        raise unknown_name_refusal(board, StreamKind.INBOX, query.which, "qual")
    # A name that was registered before a webhook took it can no longer be used by a person.
    people = [name for name in names if not (settings.is_webhook_name(name) or settings.is_erased(name))]
    listed = tuple(describe_person(board, name, request.time) for name in people[:PEOPLE_PER_PAGE])
    return People(listed, more or len(people) > PEOPLE_PER_PAGE)


def describe_person(board: StateMachine, name: str, time: float) -> Person:
    settings = board.settings
    muted_until = settings.get(MUTED, "", name) or 0.0
    return Person(
        name,
        settings.get(DISPLAY_NAME, name) or "",
        settings.has_password(name),
        settings.is_administrator(name),
        settings.is_banned(name),
        muted_until if muted_until > time else 0.0,
        settings.owner_of(name),
    )


@resolves(ListPins, Askers.CHANNEL_READERS)
def _list_pins(board: StateMachine, _request: Request, query: ListPins) -> SearchQuery:
    stream = board.streams.by_name[query.channel].number
    selection = Listed(tuple((stream, seq) for seq in board.settings.pinned(query.channel)))
    return _select(query, selection, PAGE_POSTS_MAX)


@resolves(ListFiles, Askers.CHANNEL_READERS)
def _list_files(_board: StateMachine, _request: Request, query: ListFiles) -> SearchQuery:
    return _select(query, WithFiles(), query.limit, query.before)


@resolves(CountReplies, Askers.CHANNEL_READERS)
def _count_replies(board: StateMachine, _request: Request, query: CountReplies) -> SearchQuery:
    head, gone = board.streams.by_name[query.channel], board.settings.purged_seq(query.channel)
    selection = ThreadSizes(head.number, max(gone, query.since or 0), query.before, query.up_to)
    return _select(query, selection, COUNTED_MAX)


@resolves(ShowThread, Askers.CHANNEL_READERS)
def _show_thread(board: StateMachine, _request: Request, query: ShowThread) -> SearchQuery:
    head, gone = board.streams.by_name[query.channel], board.settings.purged_seq(query.channel)
    if not gone < query.seq <= head.seq:
        raise Refusal(Code.NO_SUCH_POST, "seq")
    backwards = query.since is None and query.before is not None
    skipped = board.settings.bulk_deleted(query.channel) if query.skips_bulk_deleted else ()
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


def _select(query: ChannelQuery, selection: Selection, limit: int, before: int | None = None) -> SearchQuery:
    return SearchQuery("", query.channel, frozenset(), "", before, limit, selection=selection)


@resolves(CheckMentions, Askers.CHANNEL_READERS)
def _check_mentions(board: StateMachine, request: Request, query: CheckMentions) -> MentionReport:
    settings, mentions = board.settings, find_mentions(query.text, board.names)
    reached = {
        user
        for user in mentions.users
        if not (settings.is_banned(user) or settings.is_webhook_name(user))
        and may_read(
            settings,
            user,
            AuthMethod.TOKEN if settings.has_password(user) else AuthMethod.UNAUTHENTICATED,
            StreamKind.CHANNEL,
            query.channel,
        )
    }
    return MentionReport(
        tuple(sorted(reached)),
        tuple(sorted(mentions.users - reached)),
        mentions.unknown,
        mentions.everyone and not may_mention_all(settings, request.user, request.auth_method, query.channel),
    )
