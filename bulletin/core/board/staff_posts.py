"""Records who writes as a channel's staff, so that a change of role doesn't rewrite answers and handouts.

The record changes with an author's first post in a new role, so role changes need no hook. Anonymous and
imported posts never touch it. Permissions and badges follow today's role instead.
"""

from functools import cache
from typing import Final

from bulletin.core.board.access.permissions import is_moderator, is_private
from bulletin.core.board.actor import Actor
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.model import Post, StreamHead, StreamKind
from bulletin.core.board.reading.staff_history import StaffHistory
from bulletin.core.board.settings import ADMINISTRATOR, STAFF_POSTS
from bulletin.core.board.state import BoardState

RECORDED_FROM_LEVEL: Final = 23

CHANGES_MAX: Final = 100
"""Beyond this many changes in one channel, an author's oldest period is dropped. Changing it needs a gate."""

_ALWAYS: Final = (0,)


def _is_staff_now(board: BoardState, user: str, channel: str) -> bool:
    return is_moderator(board.settings, user, AuthMethod.TOKEN, channel) and not board.settings.bots.owner_of(
        user
    )


def record_role(board: BoardState, actor: Actor, channel: StreamHead) -> bool:
    """Record whether the actor writes a channel's next post as staff, and return that."""
    is_staff = actor.auth is AuthMethod.TOKEN and _is_staff_now(board, actor.user, channel.name)
    changes = board.settings.get(STAFF_POSTS, channel.name, actor.user) or ()
    if is_staff != len(changes) % 2 and board.level >= RECORDED_FROM_LEVEL:
        kept = changes[2:] if len(changes) >= CHANGES_MAX else changes
        board.settings.set(STAFF_POSTS, channel.name, actor.user, [*kept, channel.seq + 1])
    return is_staff


def record_current_staff(board: BoardState) -> None:
    """At the upgrade, attribute the existing posts by today's roles, also in the trash."""
    settings = board.settings
    administrators = settings.get_all(ADMINISTRATOR).keys()

    @cache
    def staff_of(roster: str) -> list[str]:
        members = settings.roles.stored_roles_in(roster).keys()
        readers = administrators & members if is_private(settings, roster) else administrators
        return sorted(settings.roles.stored_staff_of(roster).union(readers))

    channels = (head for head in board.streams.by_name.values() if head.kind is StreamKind.CHANNEL)
    for name in sorted(head.name for head in channels if head.seq):
        if board.has_channel(name) and not settings.groups.is_group(name):
            for user in staff_of(settings.spaces.roster_of(name)):
                settings.set(STAFF_POSTS, name, user, [*_ALWAYS])


def staff_history(board: BoardState, channel: str) -> StaffHistory:
    """Return a copy of a channel's record."""
    return StaffHistory(dict(board.settings.get_all(STAFF_POSTS, channel)))


def is_by_staff(board: BoardState, post: Post) -> bool:
    """Like `staff_history` for a single post, without the cost of a copy.

    Offline commands also read data from before the record began. Today's roles stand in for it there.
    """
    if board.level >= RECORDED_FROM_LEVEL:
        return StaffHistory(board.settings.get_all(STAFF_POSTS, post.stream)).has_written(post)
    return post.by_administrator or (
        post.auth is AuthMethod.TOKEN and _is_staff_now(board, post.user, post.stream)
    )
