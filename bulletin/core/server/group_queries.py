"""Resolves the queries in :mod:`bulletin.core.wire.group_requests`."""

from collections import defaultdict
from typing import Final

from bulletin.core.board.commands import AuthMethod, token_id
from bulletin.core.board.history import PostCounts
from bulletin.core.board.imports import last_imported_seq
from bulletin.core.board.legacy_mentions import is_legacy_user
from bulletin.core.board.links import LinkKind, find_link
from bulletin.core.board.mentions import find_mentions
from bulletin.core.board.model import StreamKind, post_key, split_post_key
from bulletin.core.board.notifications import notification_level
from bulletin.core.board.permissions import may_mention_all, may_read
from bulletin.core.board.search import SearchQuery
from bulletin.core.board.selections import (
    ForUser,
    Listed,
    Selection,
    Thread,
    ThreadSizes,
    ThreadValues,
    UnreadMessages,
    WithFiles,
)
from bulletin.core.board.seq_ranges import count_above, range_of
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    BOARD_NAME,
    DISPLAY_NAME,
    FOLLOWING,
    LINK,
    MUTED,
    NOTIFY,
    NOTIFY_NONE,
    READ_MARKER,
    THREAD_READ,
    THREADED,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.threads import THREAD_LIST, thread_value, thread_values
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import KIB, PAGE_POSTS_MAX
from bulletin.core.server.read_access import Askers, forbidden, hidden_channels, resolves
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
    ReplyCounts,
    Unread,
    UnreadChannels,
)
from bulletin.core.wire.group_requests import (
    ChannelQuery,
    CheckLink,
    CheckMentions,
    CountReplies,
    CountUnread,
    ListFiles,
    ListLinks,
    ListMentions,
    ListPeople,
    ListPins,
    ShowAbout,
    ShowThread,
)
from bulletin.core.wire.replies import Reply

PEOPLE_BYTES_PER_PAGE: Final = 64 * KIB
PEOPLE_PER_PAGE: Final = 1000

COUNTED_MAX: Final = 1000
"""The maximum number of threads, of unread mentions, and of channels with unread posts in one reply."""

UNCOUNTED_CHANNELS_MAX: Final = 100
UNCOUNTED_DEPTH: Final = 1000
"""Own and deleted posts are looked for in this many unread channels, among this many of the last posts of each."""


@resolves(ShowAbout, Askers.ANYBODY)
def _about(board: StateMachine, _request: Request, _query: ShowAbout) -> About:
    settings = board.settings
    return About(settings.get(BOARD_NAME) or "", settings.policy, bool(settings.get_all(ADMINISTRATOR)))


def count_reply(board: StateMachine, request: Request, page: PostCounts) -> Reply:
    """Turn the index's counts into the reply to a `CountReplies` or `CountUnread` request."""
    query = request.operation
    if isinstance(query, CountReplies):
        return ReplyCounts({seq: count for _, seq, count in page.counts})
    assert isinstance(query, CountUnread)
    settings, user = board.settings, query.user or request.user
    mentions: defaultdict[str, dict[int, int]] = defaultdict(dict)
    uncounted: defaultdict[str, list[int]] = defaultdict(list)
    for channel, seq, root in sorted(page.counts):
        if not query.private and range_of(settings.bulk_deleted(channel), seq):
            continue  # The index may still have it as a mention.
        if root:
            mentions[channel][seq] = root
        else:
            uncounted[channel].append(seq)
    if query.private:
        return UnreadChannels(tuple(Unread(name, len(seqs), tuple(seqs)) for name, seqs in mentions.items()))
    hidden, channels = hidden_channels(board, request), []
    for head in board.heads():
        name = head.name
        if name in hidden or notification_level(settings, user, name) == NOTIFY_NONE:
            continue
        marker, gone = settings.get(READ_MARKER, user, name) or 0, settings.purged_seq(name)
        read = max(marker, gone, last_imported_seq(settings, name))
        seqs = tuple(seq for seq in mentions[name] if seq > read)
        if settings.get(THREADED, name):
            read = max(read, thread_value(settings, THREAD_READ, user, post_key(name, THREAD_LIST)) or 0)
        deleted = settings.bulk_deleted(name)
        bounds = tuple(seq for pair in deleted if pair[1] > marker for seq in pair) if query.uncounted else ()
        count = max(head.seq - read - count_above(deleted, read), len(seqs))
        purged = gone if query.uncounted and gone > marker else 0
        roots = tuple(mentions[name][seq] for seq in seqs) if query.uncounted else ()
        if count or purged or bounds:
            channels.append(Unread(name, count, seqs, tuple(uncounted[name]), purged, roots, bounds))
    channels.sort(key=lambda channel: not channel.mentions)
    return UnreadChannels(tuple(channels[:COUNTED_MAX]))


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
        names, more = board.streams.names(
            StreamKind.INBOX, query.after, PEOPLE_BYTES_PER_PAGE, settings.webhook_names
        )
    elif board.has_user(query.which):
        names, more = (query.which,), False
    else:
        raise unknown_name_refusal(board, StreamKind.INBOX, query.which, "qual")
    # A name that was registered before a webhook took it can no longer be used by a person.
    people = [name for name in names if not settings.is_webhook_name(name)]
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


@resolves(ListMentions, Askers.MEMBERS)
@resolves(CountUnread, Askers.MEMBERS)
def _for_user(board: StateMachine, request: Request, query: ListMentions | CountUnread) -> SearchQuery:
    settings, user = board.settings, query.user or request.user
    if not user:
        raise Refusal(Code.INVALID_FIELD, "user", Reason.MISSING)
    if user != request.user and settings.has_password(user):
        raise forbidden(request)
    if not board.has_user(user):
        raise unknown_name_refusal(board, StreamKind.INBOX, user, "user")
    inbox = board.streams.by_name[user]
    if isinstance(query, CountUnread) and query.private:
        if not may_read(settings, request.user, request.auth_method, StreamKind.INBOX, user):
            raise forbidden(request)
        messages = UnreadMessages(inbox.number, dict(settings.get_all(READ_MARKER, user)))
        return SearchQuery("", None, frozenset(), "", None, COUNTED_MAX, selection=messages)
    joined = 0 if is_legacy_user(settings, inbox) else inbox.position
    hidden = hidden_channels(board, request)
    following = _thread_values(board, FOLLOWING, user)
    if isinstance(query, ListMentions):
        selection = ForUser(user, joined, following=following)
        return SearchQuery("", None, hidden, "", query.before, query.limit, selection=selection)
    markers = frozenset(
        (head.number, seq)
        for channel, seq in settings.get_all(READ_MARKER, user).items()
        if (head := board.head(StreamKind.CHANNEL, channel)) is not None
    )
    muted = {channel for channel, level in settings.get_all(NOTIFY, user).items() if level == NOTIFY_NONE}
    ranges = _uncounted_ranges(board, user, hidden | muted) if query.uncounted else ()
    selection = ForUser(user, joined, markers, following, _thread_values(board, THREAD_READ, user), ranges)
    return SearchQuery("", None, hidden | muted, "", None, COUNTED_MAX, selection=selection)


def _uncounted_ranges(board: StateMachine, user: str, skipped: frozenset[str]) -> tuple[tuple[int, int], ...]:
    """Return `ForUser.uncounted_after`. The fewer unread posts a channel has, the more each one matters."""
    markers = board.settings.get_all(READ_MARKER, user)
    unread = sorted(
        (head.seq - read, head.number, max(read, head.seq - UNCOUNTED_DEPTH))
        for head in board.heads()
        if head.name not in skipped and head.seq > (read := markers.get(head.name, 0))
    )
    return tuple((number, after) for _, number, after in unread[:UNCOUNTED_CHANNELS_MAX])


def _thread_values(board: StateMachine, setting: str, user: str) -> ThreadValues:
    split = ((split_post_key(key), seq) for key, seq in thread_values(board.settings, setting, user).items())
    return frozenset((board.streams.by_name[channel].number, root, seq) for (channel, root), seq in split)
