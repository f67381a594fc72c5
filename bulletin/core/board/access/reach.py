"""Whom the mentions in a channel's post reach.

The leader applies these rules before it proposes a post, and ``check_mentions`` reports them.
"""

from bulletin.core.board.access.joinable import is_outside
from bulletin.core.board.access.permissions import is_private, may_read
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import BANNED, BOT
from bulletin.core.board.state import BoardState
from bulletin.core.board.text.mentions import Mentions
from bulletin.core.limits import MENTIONS_MAX


def is_reachable(settings: BoardSettings, user: str, channel: str, time: float) -> bool:
    """Return whether a mention by name in a channel reaches a user."""
    auth = AuthMethod.TOKEN if settings.users.has_password(user) else AuthMethod.UNAUTHENTICATED
    return (
        not (settings.users.is_banned(user) or settings.webhooks.has_name(user))
        and not settings.guests.has_ended(user, time)
        and may_read(settings, user, auth, StreamKind.CHANNEL, channel)
    )


def reached_by_handle(settings: BoardSettings, handle: str, channel: str, time: float) -> list[str]:
    """Return those of a handle's people who can read a channel."""
    return [
        user for user in settings.handles.people_in(handle) if is_reachable(settings, user, channel, time)
    ]


def mentioned_users(settings: BoardSettings, found: Mentions, channel: str, time: float) -> tuple[str, ...]:
    """Return the sorted names that a post stores as its mentions, including the people of its handles.

    If there are more than `MENTIONS_MAX`, the users who are mentioned by name take precedence.

    The author is not removed from a handle's people. In an anonymous post, the one missing name would reveal
    who wrote it.
    """
    if not found.handles:
        return found.stored
    users = dict.fromkeys(found.stored)
    # Each user is checked once, although a text may have 200 handles with the same people.
    checked = set(users)
    for handle in found.handles:
        people = [user for user in settings.handles.people_in(handle) if user not in checked]
        checked.update(people)
        users |= dict.fromkeys(user for user in people if is_reachable(settings, user, channel, time))
        if len(users) >= MENTIONS_MAX:
            break
    return tuple(sorted(list(users)[:MENTIONS_MAX]))


def count_everyone(board: BoardState, channel: str, author: str, time: float) -> int:
    """Return how many people an author's ``@all`` reaches in a channel.

    Those who have muted the channel or blocked the author count too, so that the number reveals neither.
    """
    settings = board.settings
    people = set(settings.roles.roles_in(channel))
    if channel in settings.channels.joinable:
        with_level = settings.attention.users_with_level[channel] - settings.guests.names
        people.update(user for user in with_level if not is_outside(settings, user, channel))
    elif not is_private(settings, channel):
        people |= {head.name for head in board.streams.heads(StreamKind.INBOX)} - settings.guests.names
    ended = [user for user in settings.guests.ends if settings.guests.has_ended(user, time)]
    others = settings.get_all(BANNED), settings.by_subject(BOT), settings.webhooks.names, ended, [author]
    return len(people.difference(*others))
