"""Decides which posts are meant for a user, and who is notified of a post."""

from bulletin.core.board.access.permissions import may_read
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.threads import UNFOLLOWED, is_read_in_thread, thread_value
from bulletin.core.board.model import Post, StreamKind, post_key
from bulletin.core.board.settings import (
    FOLLOWING,
    MODERATOR,
    NOTIFY,
    NOTIFY_ALL,
    NOTIFY_MENTIONS,
    NOTIFY_NONE,
    OWNER,
    PUSH,
    READ_POSITION,
    THREADED,
)
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.text.mentions import is_meant_for
from bulletin.core.value_class import value


@value
class StoredSubscription:
    """A browser's Web Push subscription.

    :param token: the id of the login that it belongs to.
    :param page: the URL at which that browser opens the board, or empty.
    """

    token: str
    endpoint: str
    p256dh: str
    auth: str
    page: str
    language: str


def subscriptions(settings: SettingsStore, user: str, time: float) -> list[StoredSubscription]:
    """Return a user's subscriptions, except those whose login has expired."""
    return [
        StoredSubscription(token, *subscription)
        for token, subscription in settings.get_all(PUSH, user).items()
        if settings.token_owner(token, time) == user
    ]


def notification_level(settings: SettingsStore, user: str, channel: str) -> str:
    """Return the level that a user chose for a channel, or else the channel's default."""
    default = (
        NOTIFY_ALL
        if settings.is_for_announcements(channel) or settings.is_group(channel)
        else NOTIFY_MENTIONS
    )
    return settings.get(NOTIFY, user, channel) or default


def watches_new_threads(settings: SettingsStore, user: str, channel: str) -> bool:
    """Return whether a user's default level includes new threads: for a threaded channel's moderators."""
    return bool(settings.get(THREADED, channel)) and settings.role_in(channel, user) in (OWNER, MODERATOR)


def recipients(board: StateMachine, post: Post, replied_to: str) -> set[str]:
    """Return the users with a push subscription who should be notified of a post now.

    :param replied_to: the author of the post that this one replies to in a channel, or empty.
    """
    settings = board.settings
    subscribers = settings.by_subject(PUSH)
    if (
        post.deleted
        or board.head(post.kind, post.stream) is None
        or post.seq <= settings.purged_seq(post.stream)
    ):
        return set()
    if post.kind is StreamKind.INBOX:
        conversation, users = post.user, [post.stream] if post.stream in subscribers else []
    else:
        conversation = post.stream
        users = [user for user in subscribers if _wants(settings, user, post, replied_to)]
    return {
        user
        for user in users
        if user != post.user and (settings.get(READ_POSITION, user, conversation) or 0) < post.seq
    }


def _wants(settings: SettingsStore, user: str, post: Post, replied_to: str) -> bool:
    level = notification_level(settings, user, post.stream)
    follows_after = (
        thread_value(settings, FOLLOWING, user, post_key(post.stream, post.thread)) if post.thread else None
    )
    is_default = not settings.get(NOTIFY, user, post.stream)
    return (
        level != NOTIFY_NONE
        and (
            (level == NOTIFY_ALL and follows_after != UNFOLLOWED)
            or is_meant_for(user, post, replied_to, follows_after)
            or (is_default and not post.reply and watches_new_threads(settings, user, post.stream))
        )
        and not is_read_in_thread(settings, user, post)
        and may_read(settings, user, AuthMethod.TOKEN, post.kind, post.stream)
    )
