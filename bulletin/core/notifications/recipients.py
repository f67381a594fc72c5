"""Applies the rule of :mod:`bulletin.core.board.attention` to users' settings, and selects whom to push."""

from collections.abc import Iterable, Set as AbstractSet
from typing import Final

from bulletin.core.board.access.blocking import blocked_authors, blocked_webhooks, possible_blockers
from bulletin.core.board.access.joinable import is_outside
from bulletin.core.board.access.permissions import is_private, may_read
from bulletin.core.board.attention import (
    ANYBODY,
    FOR_USER,
    NEW_THREADS,
    NOTIFIES,
    OUTSIDE,
    Viewer,
    addressees,
    is_reminder,
)
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.arrivals import arrivals_in
from bulletin.core.board.handlers.threads import is_read_in_thread, thread_followers, thread_value
from bulletin.core.board.legacy_mentions import is_legacy_user
from bulletin.core.board.model import Post, StreamKind, post_key
from bulletin.core.board.settings import (
    ARRIVAL,
    BLOCKED,
    BOT,
    FOLLOWING,
    MODERATOR,
    MUTED_CONVERSATION,
    NOTIFY,
    NOTIFY_ALL,
    NOTIFY_MENTIONS,
    NOTIFY_NONE,
    OWNER,
    PAUSE,
    PUSH,
    QUIET_DAYS,
    QUIET_HOURS,
    READ_POSITION,
    THREADED,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.notifications.quiet_hours import covers_any
from bulletin.core.value_class import value

CANDIDATES_PER_TURN: Final = 250
"""Applying the rule to this many users takes about 10 ms."""


@value
class StoredSubscription:
    """A `PushTarget`, with the id of the login that it belongs to."""

    token: str
    endpoint: str
    p256dh: str
    auth: str
    page: str
    language: str


def subscriptions(settings: BoardSettings, user: str, time: float) -> list[StoredSubscription]:
    """Return a user's subscriptions, except those whose login has expired."""
    return [
        StoredSubscription(token, *subscription)
        for token, subscription in settings.get_all(PUSH, user).items()
        if settings.logins.token_owner(token, time) == user
    ]


def expired_subscriptions(settings: BoardSettings, user: str, time: float) -> list[StoredSubscription]:
    """Return the subscriptions to end. A guest's stay while their logins could work again with a later end."""
    if settings.guests.has_ended(user, time):
        return []
    return [
        StoredSubscription(token, *subscription)
        for token, subscription in sorted(settings.get_all(PUSH, user).items())
        if settings.logins.token_owner(token, time) != user
    ]


def is_quiet(settings: BoardSettings, user: str, *times: float) -> bool:
    """Return whether a user's quiet hours, quiet days or pause cover any of these times.

    Pass both a post's time and the present, so that the night's posts don't notify in the morning.
    """
    return (
        _is_paused(settings, user, times)
        or covers_any(settings.get(QUIET_HOURS, user), times)
        or covers_any(settings.get(QUIET_DAYS, user), times)
    )


def quiet_users(settings: BoardSettings, among: AbstractSet[str], *times: float) -> set[str]:
    """Return those of some users for whom `is_quiet` holds."""
    by_period = settings.attention.users_by_quiet_period
    periods = by_period.keys()
    if len(among) <= len(periods):
        return {user for user in among if is_quiet(settings, user, *times)}
    paused = {user for user in settings.by_subject(PAUSE).keys() & among if _is_paused(settings, user, times)}
    return paused.union(*[by_period[period] & among for period in periods if covers_any(period, times)])


def _is_paused(settings: BoardSettings, user: str, times: Iterable[float]) -> bool:
    until = settings.get(PAUSE, user)
    return until is not None and until > int(min(times))


def viewer_of(board: StateMachine, user: str, *times: float, channels: Iterable[str] = ()) -> Viewer:
    """Return the rule's inputs for a user, who need not be registered, and for posts in some channels.

    :param times: see `is_quiet`.
    """
    settings, inbox = board.settings, board.head(StreamKind.INBOX, user)
    blocked = blocked_authors(settings, user)
    return Viewer(
        user,
        0 if inbox is None or is_legacy_user(settings, inbox) else inbox.position,
        arrivals=arrivals_in(settings, channels, user),
        blocked=blocked,
        blocked_webhooks=blocked_webhooks(settings, user, blocked) if blocked else frozenset(),
        is_quiet=bool(times) and is_quiet(settings, user, *times),
        # Anybody may ask for the counts of a name without a password.
        anonymous_posts=settings.anonymous.posts_of([user] if settings.users.has_password(user) else []),
    )


def default_level(board: StateMachine, conversation: str, *, has_joined: bool = False) -> str:
    """Return the notification level of an ordinary reader who has chosen none."""
    settings = board.settings
    if conversation in settings.channels.joinable and not has_joined:
        return OUTSIDE
    is_personal = not board.has_channel(conversation) or settings.groups.is_group(conversation)
    return (
        NOTIFY_ALL if is_personal or settings.channels.is_for_announcements(conversation) else NOTIFY_MENTIONS
    )


def notification_level(board: StateMachine, user: str, conversation: str) -> str:
    """Return a user's notification level in a channel, or for another user's private messages."""
    # `is_outside` repeats the first test. Making it here saves most boards a function call for every reader.
    if conversation in board.settings.channels.joinable and is_outside(board.settings, user, conversation):
        return OUTSIDE
    if chosen := board.settings.get(NOTIFY, user, conversation):
        return chosen
    if board.settings.get(MUTED_CONVERSATION, user, conversation):
        return NOTIFY_NONE
    level = default_level(board, conversation, has_joined=True)
    is_watching = level == NOTIFY_MENTIONS and watches_new_threads(board.settings, user, conversation)
    return NEW_THREADS if is_watching else level


def custom_levels(board: StateMachine, channel: str, among: AbstractSet[str]) -> dict[str, str]:
    """Return the levels of those of some users whose level in a channel may differ from the default."""
    users = sorted(_with_custom_level(board.settings, channel, among))
    levels = {user: notification_level(board, user, channel) for user in users}
    if channel not in board.settings.channels.joinable:
        return levels
    usual = default_level(board, channel, has_joined=True)
    return dict.fromkeys(sorted(_joined(board.settings, channel, among)), usual) | levels


def _joined(settings: BoardSettings, channel: str, among: AbstractSet[str]) -> set[str]:
    """Return those of some users who are in a joinable channel, whatever level they have chosen."""
    return (settings.roles.roles_in(channel).keys() & among) | (settings.by_subject(BOT).keys() & among)


def _with_custom_level(settings: BoardSettings, channel: str, among: AbstractSet[str]) -> list[str]:
    users = list(settings.attention.users_with_level[channel] & among)
    if settings.get(THREADED, channel):
        roles = settings.roles.roles_in(channel)
        users += [user for user in roles.keys() & among if roles[user] in (OWNER, MODERATOR)]
    return users


def singled_out(board: StateMachine, post: Post, replied_to: str, among: AbstractSet[str]) -> set[str]:
    """Return those of some users whose flags for a channel post may depend on their `Viewer`.

    The others' flags depend only on their level, following and quiet hours, so they are decided in bulk.
    """
    author = board.settings.anonymous.author_of(post.stream, post.seq) or post.user
    users = {user for user in (author, *addressees(post, replied_to)) if user in among}
    if board.settings.by_subject(BLOCKED):
        users |= possible_blockers(board.settings, post.user, among)
    if post.may_mention_all:
        heads = board.streams.by_name
        users.update(user for user in among if user in heads and heads[user].position >= post.position)
        arrivals = board.settings.get_all(ARRIVAL, post.stream)
        users.update([user for user in arrivals.keys() & among if arrivals[user].seq >= post.seq])
    return users


def attention_of(board: StateMachine, user: str, post: Post, replied_to: str, now: float | None) -> int:
    """Return the attention flags of a post for a user who may read it.

    :param now: None ignores quiet hours and pauses.
    """
    if user == post.user and not is_reminder(post):
        return 0  # The feed asks this for every post, so skip the lookups.
    level = notification_level(board, user, _conversation(post))
    key = post_key(post.stream, post.thread)
    follows_after = thread_value(board.settings, FOLLOWING, user, key) if post.thread else None
    times = () if now is None else (post.time, now)
    viewer = viewer_of(board, user, *times, channels=[post.stream])
    is_announcement = bool(viewer.blocked) and board.settings.channels.is_for_announcements(post.stream)
    return viewer.attention(post, replied_to, level, follows_after, is_announcement=is_announcement)


def _conversation(post: Post) -> str:
    return post.user if post.kind is StreamKind.INBOX else post.stream


def watches_new_threads(settings: BoardSettings, user: str, channel: str) -> bool:
    """Return whether a user's default level includes new threads: for a threaded channel's moderators."""
    is_threaded = bool(settings.get(THREADED, channel))
    return is_threaded and settings.roles.role_in(channel, user) in (OWNER, MODERATOR)


def possible_recipients(
    board: StateMachine, post: Post, replied_to: str, among: AbstractSet[str]
) -> list[str]:
    """Return a sorted superset of `recipients`. This is cheap enough for all users of a board at once."""
    settings = board.settings
    if post.kind is StreamKind.INBOX:
        return [post.stream] if post.stream in among else []
    if is_private(settings, post.stream):
        among = among & settings.roles.roles_in(post.stream).keys()
    usual = default_level(board, post.stream, has_joined=True)
    notifies_members = ANYBODY.attention(post, replied_to, usual, None) & NOTIFIES
    if not notifies_members or post.stream in settings.channels.joinable:
        among = singled_out(board, post, replied_to, among).union(
            _joined(settings, post.stream, among) if notifies_members else (),
            _with_custom_level(settings, post.stream, among),
            thread_followers(settings, post_key(post.stream, post.thread), among),
        )
    return sorted(among)


def recipients(
    board: StateMachine, post: Post, replied_to: str, now: float | None, candidates: Iterable[str]
) -> list[str]:
    """Return the candidates who should be notified of a post, and have not read it.

    Pass at most `CANDIDATES_PER_TURN` in one turn. `possible_recipients` narrows a larger set first.

    :param replied_to: the author of the post that this one replies to in a channel, or empty.
    :param now: None ignores quiet hours and pauses.
    """
    if (
        post.deleted
        or board.head(post.kind, post.stream) is None
        or post.seq <= board.settings.posts.purged_seq(post.stream)
    ):
        return []
    return [user for user in candidates if _is_recipient(board, user, post, replied_to, now)]


def _is_addressed(settings: BoardSettings, user: str, post: Post) -> bool:
    """Return whether a post is in a user's conversations. Being an administrator does not count."""
    if post.kind is StreamKind.INBOX:
        return user == post.stream
    return not is_private(settings, post.stream) or user in settings.roles.roles_in(post.stream)


def _is_recipient(board: StateMachine, user: str, post: Post, replied_to: str, now: float | None) -> bool:
    if not _is_addressed(board.settings, user, post):
        return False
    settings, flags = board.settings, attention_of(board, user, post, replied_to, now)
    if not flags & NOTIFIES or (settings.get(READ_POSITION, user, _conversation(post)) or 0) >= post.seq:
        return False
    return post.kind is StreamKind.INBOX or (
        not is_read_in_thread(board, user, post, is_for_user=bool(flags & FOR_USER))
        and may_read(settings, user, AuthMethod.TOKEN, post.kind, post.stream)
    )
