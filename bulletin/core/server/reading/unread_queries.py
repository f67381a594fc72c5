"""Resolves the queries for a user's mentions and unread posts."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from itertools import chain
from typing import Any, Final

import attrs

from bulletin.core.board.access.joinable import outside_channels
from bulletin.core.board.access.permissions import may_read
from bulletin.core.board.attention import Viewer
from bulletin.core.board.handlers.arrivals import arrival_of, arrivals_in, newcomer_backlog, starting_position
from bulletin.core.board.handlers.imports import last_imported_seq
from bulletin.core.board.handlers.read_positions import Position, covering_thread_positions
from bulletin.core.board.handlers.threads import THREAD_LIST, has_thread_marks, thread_value, thread_values
from bulletin.core.board.model import StreamHead, StreamKind, post_key, split_post_key
from bulletin.core.board.post_completion import complete_post
from bulletin.core.board.reading.history import PostCounts, UnreadPage, UnreadPosts, as_quote
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import (
    ForUser,
    ThreadValues,
    UnreadChannel,
    UnreadMessages,
    UnreadState,
)
from bulletin.core.board.reading.seq_ranges import count_above, range_of
from bulletin.core.board.setting_values import ThreadMark
from bulletin.core.board.settings import (
    FOLLOWING,
    JOINING_USED,
    MARKED_UNREAD,
    NOTIFY,
    NOTIFY_NONE,
    PURPOSE,
    READ_GENERATION,
    READ_POSITION,
    TEAM,
    THREAD_READ,
    Setting,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.imitations import unknown_name_refusal
from bulletin.core.notifications.recipients import is_quiet, notification_level, viewer_of
from bulletin.core.operations.channel_replies import ConversationState, ReplyCounts, Unread, UnreadChannels
from bulletin.core.operations.channels import POSITION_LINE, CountReplies, CountUnread, ListMentions
from bulletin.core.operations.replies import Reply
from bulletin.core.server.reading.channel_queries import COUNTED_MAX
from bulletin.core.server.reading.erased_conversation import (
    erased_receivers,
    mask_receiver,
)
from bulletin.core.server.reading.read_access import Askers, forbidden, resolves
from bulletin.core.server.request_steps import Request
from bulletin.core.store.records import SEQ_MAX

UNCOUNTED_CHANNELS_MAX: Final = 100
UNCOUNTED_DEPTH: Final = 1000
"""Own and deleted posts are looked for in this many unread channels, among this many of the last posts of each."""

RANGES_MAX: Final = 20_000
"""Bounds a reply. Beyond it, each further conversation lists only its last range of unread posts."""


@resolves(ListMentions, Askers.MEMBERS_AND_GUESTS)
@resolves(CountUnread, Askers.MEMBERS_AND_GUESTS)
def _for_user(board: StateMachine, request: Request, query: ListMentions | CountUnread) -> SearchQuery:
    settings, user = board.settings, query.user or request.user
    if not user:
        raise Refusal(Code.INVALID_FIELD, "user", Reason.MISSING)
    if user != request.user and settings.users.has_password(user):
        raise forbidden(request)
    if not board.has_user(user):
        raise unknown_name_refusal(board, StreamKind.INBOX, user, "user")
    inbox = board.streams.by_name[user]
    if isinstance(query, CountUnread) and query.private and not query.final:
        if not may_read(settings, request.user, request.auth_method, StreamKind.INBOX, user):
            raise forbidden(request)
        messages = UnreadMessages(inbox.number, dict(settings.get_all(READ_POSITION, user)))
        return SearchQuery.of(messages, COUNTED_MAX)
    for_user = _selection_for(board, user)
    readable = board.settings.channels.readable_by(request.user)
    if isinstance(query, ListMentions):
        selection = attrs.evolve(for_user, with_roots=query.with_roots)
        return SearchQuery.of(selection, query.limit, readable=readable, before=query.before)
    if query.final:
        state = _unread_state(board, request, query, for_user)
        return SearchQuery.of(state, COUNTED_MAX, readable=readable)
    positions = frozenset(
        (head.number, seq)
        for channel, seq in _read_seqs(board, user).items()
        if (head := board.head(StreamKind.CHANNEL, channel)) is not None
    )
    muted = {channel for channel, level in settings.get_all(NOTIFY, user).items() if level == NOTIFY_NONE}
    muted -= outside_channels(settings, user)
    ranges = _uncounted_ranges(board, user, readable - muted) if query.uncounted else ()
    selection = attrs.evolve(
        for_user,
        positions=positions,
        thread_positions=_thread_values(board, THREAD_READ, user),
        uncounted_after=ranges,
    )
    return SearchQuery.of(selection, COUNTED_MAX, readable=readable - muted)


def _selection_for(board: StateMachine, user: str) -> ForUser:
    viewer = viewer_of(board, user, channels=board.settings.roles.channels_of(user))
    streams = board.streams.by_name
    if outside := outside_channels(board.settings, user):
        # ``@all`` reaches a user only after their arrival in a channel. In the channels that they haven't
        # joined, an arrival after every possible post keeps it from reaching them.
        viewer = attrs.evolve(viewer, arrivals={**viewer.arrivals, **dict.fromkeys(outside, SEQ_MAX)})
    return ForUser(
        viewer,
        following=_thread_values(board, FOLLOWING, user),
        arrivals={streams[name].number: seq for name, seq in viewer.arrivals.items()},
        webhook_channels={streams[name].number: name for name, _ in viewer.blocked_webhooks},
    )


def _uncounted_ranges(
    board: StateMachine, user: str, channels: frozenset[str]
) -> tuple[tuple[int, int], ...]:
    """Return `ForUser.uncounted_after`. The fewer unread posts a channel has, the more each one matters."""
    positions = _positions(board, user)
    skipped = _skipped_before_joining(board, user, positions)
    starts = skipped | {name: max(each.seq, skipped.get(name, 0)) for name, each in positions.items()}
    unread = sorted(
        (head.seq - read, head.number, max(read, head.seq - UNCOUNTED_DEPTH))
        for head in map(board.streams.by_name.__getitem__, channels)
        if head.seq > (read := starts.get(head.name, 0))
    )
    return tuple((number, after) for _, number, after in unread[:UNCOUNTED_CHANNELS_MAX])


def _thread_values(board: StateMachine, setting: Setting[ThreadMark], user: str) -> ThreadValues:
    values, streams = thread_values(board.settings, setting, user), board.streams.by_name
    split = zip(map(split_post_key, values), values.values(), strict=True)
    return frozenset([(streams[channel].number, root, seq) for (channel, root), seq in split])


def _unread_state(
    board: StateMachine, request: Request, query: CountUnread, mentions: ForUser
) -> UnreadState:
    settings, user, streams = board.settings, mentions.user, board.streams.by_name
    positions, threads = _merge_positions(board, user, query.positions)
    joined = streams[user].position
    channels = _unread_channels(board, user, board.readable_channels(request.user), positions, threads)
    partners = {name: position for name, position in positions.items() if board.has_user(name)}
    inboxes = {
        name: streams[name].number
        for name in (user, *partners)
        if request.user == user
        or may_read(settings, request.user, request.auth_method, StreamKind.INBOX, name)
    }
    groups = [channel for channel in channels if settings.groups.is_group(channel.name)]
    return UnreadState(
        attrs.evolve(mentions, thread_positions=frozenset((*thread, seq) for thread, seq in threads.items())),
        joined,
        tuple(channels),
        partners,
        inboxes,
        {name: settings.posts.bulk_deleted(name) for name in inboxes},
        tuple(sorted(groups, key=lambda group: -streams[group.name].received)),
        erased_receivers(board, request, user),
        display_name=settings.users.display_name(user) if query.named else "",
        with_replies=query.replies and settings.get(PURPOSE) == TEAM,
        finds_recipients=request.user == user and settings.posts.purged_seq(user) > 0,
    )


def unread_posts_query(board: StateMachine, user: str, names: Iterable[str]) -> SearchQuery:
    """Return the server's own query for a user's unread posts in some channels."""
    positions, threads = _merge_positions(board, user, "")
    streams = board.streams.by_name
    joined = streams[user].position
    channels = _unread_channels(board, user, (streams[name] for name in names), positions, threads)
    read = frozenset((*thread, seq) for thread, seq in threads.items())
    mentions = attrs.evolve(_selection_for(board, user), thread_positions=read)
    state = UnreadState(mentions, joined, tuple(channels), {}, {}, {}, ())
    return SearchQuery.of(state, COUNTED_MAX)


def announcements_state(board: StateMachine, user: str, names: Iterable[str], sent: str) -> UnreadState:
    """Return the selection of a user's unread posts in some channels for announcements.

    :param sent: the request's ``positions``.
    """
    positions, threads = _merge_positions(board, user, sent)
    streams = board.streams.by_name
    behind = [
        streams[name] for name in names if name not in positions or positions[name].seq < streams[name].seq
    ]
    joined = streams[user].position
    channels = _unread_channels(board, user, behind, positions, threads)
    read = frozenset((*thread, seq) for thread, seq in threads.items())
    arrivals = arrivals_in(board.settings, [head.name for head in behind], user)
    mentions = ForUser(
        Viewer(user, joined),  # It needs no blocks, since those don't hide announcements.
        thread_positions=read,
        arrivals={streams[name].number: seq for name, seq in arrivals.items()},
    )
    return UnreadState(mentions, joined, tuple(channels), {}, {}, {}, ())


def _unread_channels(
    board: StateMachine,
    user: str,
    heads: Iterable[StreamHead],
    positions: Mapping[str, Position],
    threads: Mapping[tuple[int, int], int],
) -> list[UnreadChannel]:
    settings, joined = board.settings, board.streams.by_name[user].position
    skipped = _skipped_before_joining(board, user, positions)

    def describe(head: StreamHead) -> UnreadChannel:
        position, deleted = positions.get(head.name), settings.posts.bulk_deleted(head.name)
        if position and position.seq >= head.seq:  # After a few years, most conversations are like this.
            return UnreadChannel(head.name, head.number, head.seq, position, 0, 0, 0, deleted)
        return UnreadChannel(
            head.name,
            head.number,
            head.seq,
            position or (Position(0, 0) if head.position >= joined else None),
            max(settings.posts.purged_seq(head.name), last_imported_seq(settings, head.name)),
            0 if settings.spaces.is_archived(head.name) else newcomer_backlog(settings, head.name),
            max(threads.get((head.number, THREAD_LIST), 0), skipped.get(head.name, 0)),
            deleted,
            settings.channels.is_for_announcements(head.name),
        )

    return [describe(head) for head in heads if head.seq]


def _positions(board: StateMachine, user: str) -> dict[str, Position]:
    """Return a user's stored read positions, raised to where their access to each channel began."""
    settings = board.settings
    generations, stored = settings.get_all(READ_GENERATION, user), settings.get_all(READ_POSITION, user)
    positions = {name: Position(generations.get(name, 0), seq) for name, seq in stored.items()}
    for name in arrivals_in(settings, settings.channels.readable_by(user), user):
        if not arrival_of(settings, name, user).keeps_mentions:
            start = starting_position(settings, name, user)
            positions[name] = max(start, positions.get(name, start))
    return positions


def _skipped_before_joining(
    board: StateMachine, user: str, positions: Mapping[str, Position]
) -> dict[str, int]:
    """Return, by channel, the last post from before the user joined, or the newest if they haven't joined.

    Up to that post, only the posts that are meant for the user are unread. A channel is left out if the user
    has marked it as unread since joining.
    """
    settings = board.settings
    if not settings.get(JOINING_USED):
        return {}
    skipped = {name: board.last_seq(name) for name in outside_channels(settings, user)}
    for name in arrivals_in(settings, settings.roles.channels_of(user), user):
        start = starting_position(settings, name, user)
        is_outranked = positions.get(name, start).generation > start.generation
        if arrival_of(settings, name, user).keeps_mentions and not is_outranked:
            skipped[name] = start.seq
    return skipped


def _read_seqs(board: StateMachine, user: str) -> dict[str, int]:
    return {name: position.seq for name, position in _positions(board, user).items()}


def _merge_positions(
    board: StateMachine, user: str, sent: str
) -> tuple[dict[str, Position], dict[tuple[int, int], int]]:
    """Return the higher of the stored and the sent positions: by conversation, and by stream and root.

    A sent mark as unread hides the stored positions that saving it will remove.
    """
    positions, lines, lowered = _positions(board, user), POSITION_LINE.findall(sent), {}
    for root, generation, seq, name in lines:
        if root == "-":
            known = positions.get(name, Position(0, 0))
            positions[name] = max(Position(int(generation), int(seq)), known)
            if int(generation) > known.generation:
                lowered[name] = int(seq)
    threads = {(number, root): seq for number, root, seq in _thread_values(board, THREAD_READ, user)}
    for key in covering_thread_positions(board.settings, user, lowered) if lowered else ():
        channel, covering = split_post_key(key)
        del threads[board.streams.by_name[channel].number, covering]
    for root, generation, seq, name in lines:
        if root != "-" and (head := board.head(StreamKind.CHANNEL, name)) and int(root) <= head.seq:
            thread = head.number, int(root)
            lowest = 0 if int(generation) else threads.get(thread, 0)  # 0 if it was marked as unread
            threads[thread] = max(min(int(seq), head.seq), lowest)
    return positions, threads


def unread_reply(board: StateMachine, request: Request, page: UnreadPage) -> UnreadChannels:
    """Return the reply to a request for final counts. The page's posts must be readable by the caller."""
    readable, room, states = board.settings.channels.readable_by(request.user), RANGES_MAX, []
    assert isinstance(request.operation, CountUnread)
    viewer = viewer_of(board, request.operation.user or request.user)
    marked_threads = _marked_threads(board, viewer.name)
    for found in page.conversations:
        if found.name in readable and not (found.ranges or found.name in marked_threads):
            states.append(ConversationState(found.name, found.read, found.generation))
            continue
        is_private = board.has_user(found.name)
        if not (is_private or found.name in readable):
            continue
        count = sum([last - first + 1 for first, last in found.ranges])
        bounds = tuple(chain(*found.ranges[-max(room, 1) :]))
        room -= len(found.ranges)
        mentions = tuple(found.mentions), tuple(found.mentions.values())
        alert = _last_alert(board, viewer, found, request.time) if count else None
        marked, marked_posts = tuple(marked_threads[found.name]), tuple(marked_threads[found.name].values())
        count += sum(not range_of(found.ranges, root) for root in marked)
        states.append(
            ConversationState(
                found.name,
                found.read,
                found.generation,
                is_private,
                count,
                bounds,
                *mentions,
                alert,
                marked,
                found.named,
                () if marked == marked_posts else marked_posts,
                found.to_all,
                tuple(chain(*found.replies)),
            )
        )
    latest: Any = tuple(
        as_quote(mask_receiver(board, complete_post(board, post)))
        for post in page.posts
        if not any(map(board.settings.users.is_erased, (post.user, mask_receiver(board, post).stream)))
    )
    return UnreadChannels(
        (),
        tuple(states),
        latest,
        has_generations=True,
        has_questions=True,
        has_home=True,
        level=board.level,
    )


def _marked_threads(board: StateMachine, user: str) -> defaultdict[str, dict[int, int]]:
    """For each channel, map the roots of the threads that a user has marked as unread to the marked posts."""
    marked: defaultdict[str, dict[int, int]] = defaultdict(dict)
    marks = thread_values(board.settings, MARKED_UNREAD, user)
    for channel, root in sorted(map(split_post_key, marks)):
        if has_thread_marks(board, channel):
            marked[channel][root] = marks[post_key(channel, root)]
    return marked


def _last_alert(board: StateMachine, viewer: Viewer, found: UnreadPosts, now: float) -> int:
    """Return the last unread post that notifies, or 0. Only the threads of mentions are known here."""
    # Nor are the posts' times, so that of the stream's last post stands for them.
    stream = board.streams.by_name[viewer.name if board.has_user(found.name) else found.name]
    if is_quiet(board.settings, viewer.name, min(stream.received, now), now):
        return 0
    level = notification_level(board, viewer.name, found.name)
    if viewer.is_notified(level, is_addressed=False):
        newest = (seq for first, last in reversed(found.ranges) for seq in range(last, first - 1, -1))
        return next((seq for seq in newest if seq not in found.silent), 0)
    return max(found.mentions, default=0) if viewer.is_notified(level, is_addressed=True) else 0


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
        if not query.private and range_of(settings.posts.bulk_deleted(channel), seq):
            continue  # The index may still have it as a mention.
        if root:
            mentions[channel][seq] = root
        else:
            uncounted[channel].append(seq)
    if query.private:
        return UnreadChannels(tuple(Unread(name, len(seqs), tuple(seqs)) for name, seqs in mentions.items()))
    channels, positions, marked = [], _positions(board, user), _marked_threads(board, user)
    skipped = _skipped_before_joining(board, user, positions)
    for head in board.readable_channels(request.user):
        name = head.name
        if notification_level(board, user, name) == NOTIFY_NONE:
            continue
        position, gone = positions.get(name, Position(0, 0)).seq, settings.posts.purged_seq(name)
        read = max(position, gone, last_imported_seq(settings, name))
        seqs = tuple(seq for seq in mentions[name] if seq > read)
        list_position = thread_value(settings, THREAD_READ, user, post_key(name, THREAD_LIST)) or 0
        read = max(read, list_position, skipped.get(name, 0))
        deleted = settings.posts.bulk_deleted(name)
        bounds = (
            tuple(seq for pair in deleted if pair[1] > position for seq in pair) if query.uncounted else ()
        )
        listed = sum(seq <= read for seq in seqs)
        count = max(head.seq - read - count_above(deleted, read) + listed, len(seqs))
        count += sum(root <= read and root not in seqs for root in marked[name])
        purged = gone if query.uncounted and gone > position else 0
        roots = tuple(mentions[name][seq] for seq in seqs) if query.uncounted else ()
        if count or purged or bounds:
            channels.append(Unread(name, count, seqs, tuple(uncounted[name]), purged, roots, bounds))
    channels.sort(key=lambda channel: not channel.mentions)
    return UnreadChannels(tuple(channels[:COUNTED_MAX]))
