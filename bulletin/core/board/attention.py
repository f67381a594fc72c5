"""The rule that decides whether a post is for a user, and whether it notifies them.

Push, the change feed, the unread counts, the list of mentions and the terminal chat all apply it. It reads no
settings, so the search thread can use it too; :mod:`bulletin.core.notifications.recipients` looks its inputs up.
"""

from collections.abc import Container, Mapping
from enum import Enum, auto
from typing import Final, Protocol

import attrs

from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.settings import NOTIFY_ALL, NOTIFY_NONE
from bulletin.core.value_class import value

FOR_USER: Final = 1
"""An attention flag: the channel post counts as a mention, and is listed on Home."""

NOTIFIES: Final = 2
"""An attention flag: while the post is unread, it causes a push or a sound."""

FROM_BLOCKED: Final = 4
"""An attention flag: the user has blocked the author, so clients fold the post and don't count it."""

UNFOLLOWED: Final = 0
"""Stored in place of the ``seq`` after which a user follows a thread, if they have stopped."""

NEW_THREADS: Final = "fios"
"""The default notification level of a threaded channel's moderators. It is never stored."""

OUTSIDE: Final = "fora"
"""The notification level in a joinable channel that the user is not in. It is never stored.

It is like ``NOTIFY_MENTIONS``, except that a mention of everyone doesn't include the user.
"""


class Address(Enum):
    """How a post addresses a user."""

    NAME = auto()
    EVERYONE = auto()
    REPLY = auto()
    NONE = auto()


def address_of(user: str, mentions: Container[str], mentions_all: bool, replied_to: str) -> Address:
    """Return the most direct way in which a post addresses a user."""
    if user in mentions:
        return Address.NAME
    if mentions_all:
        return Address.EVERYONE
    return Address.REPLY if replied_to and user == replied_to else Address.NONE


def parent_author(parent: Post) -> str:
    """Return the user whom a reply to this post addresses, or an empty string."""
    return "" if parent.by_webhook or parent.anonymous else parent.user


class _Mentioning(Protocol):
    """A post, as the board or a client has it."""

    @property
    def kind(self) -> StreamKind: ...

    @property
    def mentions(self) -> tuple[str, ...] | None: ...


def is_reminder(post: _Mentioning) -> bool:
    """Return whether the board delivered a note to its own author, for whom it is news, unlike a typed one."""
    return post.kind is StreamKind.INBOX and bool(post.mentions)


def addressees(post: Post, replied_to: str) -> set[str]:
    """Return the other users whom a channel's post mentions by name or replies to."""
    return set() if post.deleted or post.imported else {*(post.mentions or ()), replied_to} - {post.user, ""}


@value
class Viewer:
    """A user, with those inputs of the rule that are the same for every post.

    In the methods, ``follows_after`` is the ``seq`` after which the user follows the post's thread,
    :data:`UNFOLLOWED` or None; and ``replied_to`` is the `parent_author` of the post's parent, or empty.

    :param joined: the log position after which mentions of everyone include the user.
    :param arrivals: the ``seq`` after which they do, in the channels that the user joined late.
    :param blocked: the blocked people, with their bots.
    :param blocked_webhooks: the channel and name of each of their webhooks.
    :param is_quiet: whether quiet hours or a pause apply.
    :param anonymous_posts: the channel and ``seq`` of the user's own anonymous posts.
    """

    name: str
    joined: int = 0
    arrivals: Mapping[str, int] = attrs.field(factory=dict, eq=False, kw_only=True)
    blocked: frozenset[str] = frozenset()
    blocked_webhooks: frozenset[tuple[str, str]] = frozenset()
    is_quiet: bool = False
    anonymous_posts: frozenset[tuple[str, int]] = attrs.field(default=frozenset(), eq=False)

    def wrote(self, post: Post) -> bool:
        return post.user == self.name or (post.stream, post.seq) in self.anonymous_posts

    def ignores(self, author: str, channel: str = "") -> bool:
        """Return whether an author's posts neither address nor notify the user."""
        return author == self.name or author in self.blocked or (channel, author) in self.blocked_webhooks

    def is_addressed(
        self,
        author: str,
        channel: str,
        seq: int,
        address: Address,
        follows_after: int | None,
        position: int | None = None,
    ) -> bool:
        """Return whether a channel post that is neither deleted nor imported is for the user.

        :param position: the post's log position, if known.
        """
        if self.ignores(author, channel):
            return False
        if address is Address.NAME:
            return True
        if address is Address.EVERYONE and (position is None or position > self.joined):
            return True
        if follows_after == UNFOLLOWED:
            return False
        return address is Address.REPLY or (follows_after is not None and seq > follows_after)

    def is_notified(
        self, level: str, *, is_addressed: bool, is_reply: bool = False, follows_after: int | None = None
    ) -> bool:
        """Return whether a post, whose author the user doesn't ignore, notifies at a notification level."""
        if self.is_quiet or level == NOTIFY_NONE:
            return False
        return (
            is_addressed
            or (level == NOTIFY_ALL and follows_after != UNFOLLOWED)
            or (level == NEW_THREADS and not is_reply)
        )

    def is_addressed_by(
        self, post: Post, replied_to: str, follows_after: int | None, *, is_outside: bool = False
    ) -> bool:
        """Return whether a post is for the user. Private messages are counted separately, so they are not."""
        if post.deleted or post.imported or post.kind is StreamKind.INBOX or self.wrote(post):
            return False
        mentions_all = (
            post.may_mention_all and not is_outside and post.seq > self.arrivals.get(post.stream, 0)
        )
        address = address_of(self.name, post.mentions or (), mentions_all, replied_to)
        return self.is_addressed(post.user, post.stream, post.seq, address, follows_after, post.position)

    def attention(
        self,
        post: Post,
        replied_to: str,
        level: str,
        follows_after: int | None,
        *,
        is_announcement: bool = False,
    ) -> int:
        """Return the attention flags of a post that the user may read."""
        if post.deleted or post.imported:
            return 0
        if self.wrote(post):
            return NOTIFIES * (is_reminder(post) and self.is_notified(level, is_addressed=True))
        if self.ignores(post.user, post.stream):
            # An announcement is shown and unread. It can't notify, since anybody may own such a channel.
            return 0 if is_announcement else FROM_BLOCKED
        is_addressed = self.is_addressed_by(post, replied_to, follows_after, is_outside=level == OUTSIDE)
        is_notified = self.is_notified(
            level, is_addressed=is_addressed, is_reply=bool(post.reply), follows_after=follows_after
        )
        return FOR_USER * is_addressed | NOTIFIES * is_notified


ANYBODY: Final = Viewer("")
"""Stands for every user whom a post doesn't single out."""
