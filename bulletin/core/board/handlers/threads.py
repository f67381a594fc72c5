"""The state of threads: followers, read positions, and the marks "resolved" and "waiting".

A thread is named by its channel and its *root*, the ``seq`` of its first post. The state machine holds no posts, so the
proposing server finds the root (:mod:`bulletin.core.server.writing.post_inspection`).
"""

from collections.abc import Mapping, Set as AbstractSet
from heapq import nsmallest
from typing import Final

from bulletin.core.board.access.permissions import is_moderator, may_read
from bulletin.core.board.access.shares import check_room, has_room_for
from bulletin.core.board.actor import Actor
from bulletin.core.board.attention import UNFOLLOWED
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import CHANNEL, POST, Access, CommandRule, Live, anybody, authenticated
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.compact.thread_marks import as_thread_marks
from bulletin.core.board.gates import Gate
from bulletin.core.board.model import Post, StreamHead, post_key, split_post_key
from bulletin.core.board.results import AtPost
from bulletin.core.board.setting_values import ThreadMark
from bulletin.core.board.settings import (
    ACCEPTED_BY,
    BY_ASKER,
    BY_STAFF,
    FOLLOWING,
    LAST_DELETED,
    MARKED_UNREAD,
    PURPOSE,
    READ_POSITION,
    RESOLVED,
    TEAM,
    THREAD_READ,
    THREADED,
    WAITING,
    Setting,
)
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value

THREADS_PER_USER_MAX: Final = 500
"""How many threads a user follows, and for how many a read position is kept. A further one evicts the oldest."""

_CONCURRENT_SAVES: Final = 30
"""A page saves this many positions at once, so their findings must foresee each other's evictions."""

THREAD_LIST: Final = 0
"""The root under which a channel's *list position* is stored, as if it were a position in a thread.

The list position says how far the user has scrolled. It covers all posts but those for the user, which are
read one by one, in any order. The channel's own position must wait at the first of those.
"""


def has_thread_marks(board: BoardState, channel: str) -> bool:
    """Return whether the marks as unread of a channel's threads count."""
    settings = board.settings
    if settings.get(THREADED, channel):
        return True
    return settings.get(PURPOSE) == TEAM and not settings.groups.is_group(channel)


def thread_value(settings: BoardSettings, setting: Setting[ThreadMark], user: str, key: str) -> int | None:
    """Return a user's ``seq`` of :data:`FOLLOWING` or :data:`THREAD_READ` for the thread with this `post_key`."""
    stored = settings.get(setting, user, key)
    return None if stored is None else stored.seq


def thread_values(settings: BoardSettings, setting: Setting[ThreadMark], user: str) -> dict[str, int]:
    """Like :func:`thread_value`, for all of a user's threads."""
    return as_thread_marks(settings.get_all(setting, user)).seqs()


def thread_followers(settings: BoardSettings, key: str, among: AbstractSet[str]) -> Mapping[str, int]:
    """Return the :data:`FOLLOWING` value of each of these users who has one for a thread."""
    followers = settings.attention.followers.get(key, {})
    if followers.keys() <= among:
        return followers.copy()  # much faster than filtering
    return {user: followers[user] for user in followers.keys() & among}


def is_read_in_thread(board: BoardState, user: str, post: Post, *, is_for_user: bool) -> bool:
    """Return whether a user's position in a post's thread, or the channel's list position, covers the post."""
    settings = board.settings
    roots = [post.seq, post.thread or post.seq]  # A mention that was seen has a position of its own.
    # A threaded channel's list shows no replies, whereas a team's channel has a line for them.
    is_unlisted = post.reply and settings.get(THREADED, post.stream)
    if not (is_unlisted or is_for_user):
        roots.append(THREAD_LIST)
    keys = (post_key(post.stream, root) for root in roots)
    return any((thread_value(settings, THREAD_READ, user, key) or 0) >= post.seq for key in keys)


def _store(
    settings: BoardSettings, setting: Setting[ThreadMark], user: str, key: str, stored: ThreadMark
) -> None:
    """Store a user's value for a thread. At the limit, that evicts the oldest."""
    values = settings.get_all(setting, user)
    if key not in values and len(values) >= THREADS_PER_USER_MAX:
        settings.set(setting, user, as_thread_marks(values).oldest(), None)
    settings.set(setting, user, key, stored)


def follow_on_reply(board: BoardState, actor: Actor, channel: StreamHead) -> None:
    """Make the author of the channel's next post follow its thread, and those whom it answers, unless they have stopped."""
    settings, key = board.settings, post_key(channel.name, actor.findings.thread)
    for user in dict.fromkeys((actor.user, *actor.findings.thread_authors)):
        after = thread_value(settings, FOLLOWING, user, key)
        if after is None:
            auth = AuthMethod.TOKEN if settings.users.has_password(user) else AuthMethod.UNAUTHENTICATED
            follows = (
                board.has_user(user)
                and has_room_for(settings, user)
                and may_read(settings, user, auth, channel.kind, channel.name)
            )
        else:
            follows = user == actor.user
        if follows:
            _store(settings, FOLLOWING, user, key, ThreadMark(after or channel.seq, actor.clock))


def follow_as_asker(board: BoardState, actor: Actor, channel: StreamHead) -> None:
    """Make the anonymous author of the channel's next post follow its thread, and have read that post."""
    seq = channel.seq + 1
    key, mark = post_key(channel.name, seq), ThreadMark(seq, actor.clock)
    if actor.findings.thread:
        follow_on_reply(board, actor, channel)
    else:
        _store(board.settings, FOLLOWING, actor.user, key, mark)
    _store_position(board, actor, key, mark)  # The index can't tell that the post is their own.


@value
class ThreadFlag(Payload):
    """The payload of a command that follows, resolves or marks the thread of a post, or takes that back."""

    seq: int
    removes: bool = False


def _follow(board: BoardState, actor: Actor, command: Command, mark: ThreadFlag) -> AtPost:
    settings, root = board.settings, actor.findings.thread
    if not board.has_user(actor.user):
        raise Refusal(Code.NO_SUCH_USER, "user")
    key = post_key(command.target, root)
    after = thread_value(settings, FOLLOWING, actor.user, key)
    if after is None:
        check_room(settings, actor, "seq")
    after = UNFOLLOWED if mark.removes else after or board.last_seq(command.target)
    _store(settings, FOLLOWING, actor.user, key, ThreadMark(after, actor.clock))
    return AtPost(root)


FOLLOW: Final = CommandRule(
    kind=16, payload=ThreadFlag, handler=_follow,
    applies_to=POST, needs=Access.READ, who=anybody, when_muted=True,
    live=lambda *_: Live.NONE,
)  # fmt: skip


def _may_resolve(settings: BoardSettings, actor: Actor, command: Command, _mark: object = None) -> bool:
    is_author = actor.user == actor.findings.author != ""
    return is_author or is_moderator(settings, actor.user, actor.auth, command.target)


def _check_unexpired(settings: BoardSettings, channel: str, root: int) -> None:
    if root <= settings.posts.purged_seq(channel):
        raise Refusal(Code.NO_SUCH_POST, "seq")  # nothing would ever remove the thread's value


def reopen(board: BoardState, revision: int, channel: str, root: int) -> None:
    """Make a resolved thread open, without an accepted answer, and return it to the queue."""
    board.settings.set(RESOLVED, channel, str(root), None)
    board.settings.discard(ACCEPTED_BY, channel, str(root))
    if revision >= Gate.QUESTION_STATES:
        board.settings.set(WAITING, channel, str(root), board.last_seq(channel))


def _resolve(board: BoardState, actor: Actor, command: Command, mark: ThreadFlag) -> AtPost:
    settings, root = board.settings, actor.findings.thread
    _check_unexpired(settings, command.target, root)
    if mark.removes == settings.posts.is_resolved(command.target, root):
        if mark.removes:
            reopen(board, actor.revision, command.target, root)
        else:
            check_room(settings, actor, "seq")
            settings.set(RESOLVED, command.target, str(root), True)
            settings.discard(WAITING, command.target, str(root))
    return AtPost(root)


RESOLVE: Final = CommandRule(
    kind=17, payload=ThreadFlag, handler=_resolve,
    applies_to=POST, needs=Access.WRITE, who=_may_resolve, when_muted=False,
    live=lambda *_: Live.ROOT,
)  # fmt: skip


def _accept(board: BoardState, actor: Actor, command: Command, answer: ThreadFlag) -> AtPost:
    """Resolve a thread with this reply as its answer, in place of any other. Taking that back reopens it."""
    settings, channel, root = board.settings, command.target, actor.findings.thread
    _check_unexpired(settings, channel, root)
    if answer.seq == root:
        raise Refusal(Code.INVALID_FIELD, "seq", Reason.NOT_A_REPLY)
    is_accepted = settings.posts.accepted_answer(channel, root) == answer.seq
    if not answer.removes:
        if not settings.posts.is_resolved(channel, root):
            check_room(settings, actor, "seq")
        settings.set(RESOLVED, channel, str(root), answer.seq)
        settings.discard(WAITING, channel, str(root))
        # The role alone decides: a moderator may have asked anonymously before their promotion.
        is_staff = is_moderator(settings, actor.user, actor.auth, channel)
        if actor.revision >= Gate.QUESTION_STATES and (is_staff or not is_accepted):
            settings.set(ACCEPTED_BY, channel, str(root), BY_STAFF if is_staff else BY_ASKER)
    elif is_accepted:
        reopen(board, actor.revision, channel, root)
    return AtPost(root)


ACCEPT: Final = CommandRule(
    kind=66, payload=ThreadFlag, handler=_accept,
    applies_to=POST, needs=Access.WRITE, who=_may_resolve, when_muted=False,
    live=lambda answer, _: Live.ROOT if answer.removes else Live.ROOT | Live.POST,
)  # fmt: skip


def _keep_waiting(board: BoardState, actor: Actor, command: Command, mark: ThreadFlag) -> AtPost:
    settings, channel, root = board.settings, command.target, actor.findings.thread
    _check_unexpired(settings, channel, root)
    if mark.removes:
        settings.discard(WAITING, channel, str(root))
    elif settings.posts.is_resolved(channel, root):
        reopen(board, actor.revision, channel, root)
    else:
        if not settings.posts.kept_waiting_at(channel, root):
            check_room(settings, actor, "seq")
        settings.set(WAITING, channel, str(root), board.last_seq(channel))
    return AtPost(root)


KEEP_WAITING: Final = CommandRule(
    kind=97, payload=ThreadFlag, handler=_keep_waiting,
    applies_to=POST, needs=Access.WRITE, who=_may_resolve, when_muted=False,
    live=lambda *_: Live.ROOT,
)  # fmt: skip


def keep_waiting_after_reply(board: BoardState, actor: Actor, reply: Command) -> None:
    """Keep a question waiting despite the reply that is about to be posted, if its author may do so.

    The author chose this when they scheduled the reply. So it doesn't reopen a question that was resolved
    since.
    """
    settings, channel, root = board.settings, reply.target, actor.findings.thread
    # The finding covers the earlier deletions, and `LAST_DELETED` those that have overtaken the command.
    if actor.findings.already_deleted or root in (settings.get(LAST_DELETED, channel) or ()):
        return  # nothing would ever remove the thread's value
    is_open = root > settings.posts.purged_seq(channel) and not settings.posts.is_resolved(channel, root)
    if is_open and _may_resolve(settings, actor, reply) and has_room_for(settings, actor.user):
        settings.set(WAITING, channel, str(root), board.last_seq(channel) + 1)


def _mark_unread(board: BoardState, actor: Actor, command: Command, mark: ThreadFlag) -> AtPost:
    settings, root = board.settings, actor.findings.thread
    if not board.has_user(actor.user):
        raise Refusal(Code.NO_SUCH_USER, "user")
    key = post_key(command.target, root)
    if mark.removes:
        settings.discard(MARKED_UNREAD, actor.user, key)
    else:
        _check_unexpired(settings, command.target, root)
        check_room(settings, actor, "seq")
        seq = mark.seq if actor.revision >= Gate.TEAM_THREADS else root
        _store(settings, MARKED_UNREAD, actor.user, key, ThreadMark(seq, actor.clock))
    return AtPost(root)


MARK_THREAD_UNREAD: Final = CommandRule(
    kind=67, payload=ThreadFlag, handler=_mark_unread,
    applies_to=POST, needs=Access.READ, who=anybody, when_muted=True,
    live=lambda mark, _: Live.NONE if mark.removes else Live.ROOT,
)  # fmt: skip


@value
class ThreadPosition(Payload):
    """The payload of a command that saves a read position in a thread.

    :param only_higher: whether a stored position stays if the new one is lower.
    """

    root: int
    seq: int
    only_higher: bool = False


def _mark_read(board: BoardState, actor: Actor, command: Command, position: ThreadPosition) -> None:
    settings, last = board.settings, board.last_seq(command.target)
    if position.root > last:
        raise Refusal(Code.NO_SUCH_POST, "fio")
    key = post_key(command.target, position.root)
    stored = thread_value(settings, THREAD_READ, actor.user, key)
    if stored is None:
        check_room(settings, actor, "fio")
    seq = max(min(position.seq, last), (stored or 0) if position.only_higher else 0)
    _store_position(board, actor, key, ThreadMark(seq, actor.clock))


def _store_position(board: BoardState, actor: Actor, key: str, mark: ThreadMark) -> None:
    if board.settings.get(THREAD_READ, actor.user, key) is None:
        _evict_position(board, actor)
        if actor.revision >= Gate.EVICTION_SPARES_MENTIONS:
            _evict_position(board, actor)  # This one catches up on postponed evictions.
    board.settings.set(THREAD_READ, actor.user, key, mark)


def _evict_position(board: BoardState, actor: Actor) -> None:
    """At the limit, let a channel's read position take over from the user's oldest one in a thread.

    It can't pass an unread mention, so the thread's replies would become unread again. Reading those would
    evict further ones, without end. So such an eviction waits until the user has twice as many positions.
    """
    settings, user = board.settings, actor.user
    marks = settings.get_all(THREAD_READ, user)
    if len(marks) < THREADS_PER_USER_MAX:
        return
    oldest = as_thread_marks(marks).oldest()
    channel, read = split_post_key(oldest)[0], marks[oldest].seq
    position = settings.get(READ_POSITION, user, channel) or 0
    if actor.revision >= Gate.EVICTION_SPARES_MENTIONS:
        highest = max(position, dict(actor.findings.posts).get(channel, 0))
        if read > highest and len(marks) < 2 * THREADS_PER_USER_MAX:
            return
        read = min(read, highest)
    settings.set(THREAD_READ, user, oldest, None)
    if board.has_channel(channel) and read > position:
        settings.set(READ_POSITION, user, channel, read)


def channels_near_eviction(settings: BoardSettings, user: str, key: str) -> set[str]:
    """Return the channels whose read position may take over, if the user saves one in this thread."""
    marks = settings.get_all(THREAD_READ, user)
    if key in marks or len(marks) + _CONCURRENT_SAVES <= THREADS_PER_USER_MAX:
        return set()
    oldest = nsmallest(_CONCURRENT_SAVES, marks.items(), key=lambda item: item[1].clock)
    read = ((split_post_key(thread)[0], mark.seq) for thread, mark in oldest)
    return {channel for channel, seq in read if seq > (settings.get(READ_POSITION, user, channel) or 0)}


MARK_THREAD_READ: Final = CommandRule(
    kind=18, payload=ThreadPosition, handler=_mark_read,
    applies_to=CHANNEL, needs=Access.READ, who=authenticated, when_muted=True,
)  # fmt: skip
