"""Resolves the operation ``home``, and builds its reply."""

from typing import Any

from bulletin.core.board.attention import OUTSIDE
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.post_completion import complete_post
from bulletin.core.board.reading.history import HomePage, as_quote
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import HomeSections
from bulletin.core.board.settings import MEMBER, NOTIFY_NONE, THREADED
from bulletin.core.board.staff_posts import staff_history
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.notifications.recipients import notification_level
from bulletin.core.operations.home import Home, Question, QuestionChannel, ShowHome
from bulletin.core.server.reading.read_access import Askers, builds_reply, forbidden, resolves
from bulletin.core.server.reading.thread_queries import (
    moderators_of,
    queue_of,
    summarize_thread,
)
from bulletin.core.server.reading.unread_queries import announcements_state
from bulletin.core.server.request_steps import Request


def _spaces_by_channel(settings: BoardSettings, user: str) -> dict[str, str]:
    """Return the space of each of a user's channels that has one, and is not archived."""
    return settings.spaces.spaces_of(sorted(settings.roles.channels_of(user) - settings.spaces.archived))


def _announcement_channels(board: StateMachine, user: str) -> list[str]:
    """Return the announcement channels that a user is in, except archived and muted ones."""
    channels = board.settings.channels
    active = channels.readable_by(user) - board.settings.spaces.archived
    announcing = filter(channels.is_for_announcements, active)
    return sorted(
        name for name in announcing if notification_level(board, user, name) not in (NOTIFY_NONE, OUTSIDE)
    )


def _is_staff(settings: BoardSettings, user: str, channel: str) -> bool:
    """Go by the role alone, since an administrator may attend a class."""
    return settings.roles.role_in(channel, user) != MEMBER


@resolves(ShowHome, Askers.MEMBERS_AND_GUESTS)
def _home(board: StateMachine, request: Request, query: ShowHome) -> SearchQuery:
    if request.auth_method is not AuthMethod.TOKEN:
        raise forbidden(request)
    settings, user = board.settings, request.user
    spaces = _spaces_by_channel(settings, user)
    queues = {name: queue_of(board, name) for name in spaces if settings.get(THREADED, name)}
    announcing = _announcement_channels(board, user)
    sections = HomeSections(
        user,
        settings.anonymous.posts_of([user]),
        as_staff={name: queue for name, queue in queues.items() if _is_staff(settings, user, name)},
        as_member={name: queue for name, queue in queues.items() if not _is_staff(settings, user, name)},
        unread=announcements_state(board, user, announcing, query.positions),
        spaces={name: name for name in announcing} | spaces,
    )
    return SearchQuery.of(sections, PAGE_POSTS_MAX)


@builds_reply(HomePage)
def _home_reply(board: StateMachine, request: Request, page: HomePage) -> Home:
    """Build the reply. Every post is readable, since a change of `HomeSections.spaces` repeats the query."""
    settings, user = board.settings, request.user
    channels = {
        name: QuestionChannel(
            name,
            moderators_of(settings, name),
            _is_staff(settings, user, name),
            page.waiting.get(name, 0),
            name in page.cut,
        )
        for name in _spaces_by_channel(settings, user)
        if settings.get(THREADED, name)
    }
    staff = {name: staff_history(board, name) for name in channels}
    # A stored `Post` has the same wire encoding as a `Published`, so the reply takes it unconverted.
    posts: Any = [as_quote(complete_post(board, post)) for post in page.posts]
    questions = [
        Question(post, summarize_thread(settings, post, replies, staff[post.stream]), time)
        for post, replies, time in zip(posts, page.replies, page.times, strict=False)
    ]
    return Home(
        waiting=tuple(each for each in questions if channels[each.post.stream].is_staff),
        mine=tuple(each for each in questions if not channels[each.post.stream].is_staff),
        announcements=tuple(posts[len(questions) :]),
        channels=tuple(channels.values()),
        more_mine=page.more_mine,
        more_announcements=page.more_announcements,
    )
