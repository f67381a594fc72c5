"""Decides what a summary says about missed posts.

A mail can't be recalled, and parents or siblings may read it. So it quotes only teachers' announcements. It
names no other author and links to no single post, which could reveal who asked an anonymous question.
"""

from collections.abc import Iterable
from datetime import datetime
from itertools import groupby
from operator import attrgetter
from typing import Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.settings import TITLE
from bulletin.core.formatting.captions import split_attachment_lines
from bulletin.core.formatting.plain import plain_excerpt
from bulletin.core.notifications.quiet_hours import load_zone
from bulletin.core.server.mail.gateway import Quote, Section
from bulletin.core.server.mail.selection import POSTS_PER_STREAM_MAX

QUOTES_PER_CHANNEL_MAX: Final = 10
QUOTE_LENGTH_MAX: Final = 2000


def sections_of(settings: BoardSettings, posts: Iterable[Post]) -> tuple[Section, ...]:
    """Return a section for each stream of posts that are sorted by stream. Announcements come first."""
    sections = [_section(settings, list(group)) for _, group in groupby(posts, attrgetter("stream"))]
    return tuple(sorted(sections, key=lambda each: (not each.quotes, bool(each.channel), each.label)))


def _section(settings: BoardSettings, posts: list[Post]) -> Section:
    channel = posts[0].stream if posts[0].kind is StreamKind.CHANNEL else ""
    is_capped = len(posts) >= POSTS_PER_STREAM_MAX
    if not channel or settings.groups.is_group(channel):
        return Section(channel, "", len(posts), is_capped)
    label = f"#{settings.get(TITLE, channel) or channel}"
    if space := settings.spaces.space_of(channel):
        label += f" · {settings.spaces.space_label(space)}"
    quoted = [post for post in posts if _is_teachers_announcement(settings, post)][-QUOTES_PER_CHANNEL_MAX:]
    return Section(channel, label, len(posts), is_capped, tuple(_quote(settings, post) for post in quoted))


def _is_teachers_announcement(settings: BoardSettings, post: Post) -> bool:
    return (
        settings.channels.is_for_announcements(post.stream)
        and post.auth is AuthMethod.TOKEN
        and settings.users.is_teacher(post.user)
    )


def _quote(settings: BoardSettings, post: Post) -> Quote:
    caption, _ = split_attachment_lines(post.message, post.files)  # An attachment's link gives access to it.
    labels = (": ".join(filter(None, (file.name, file.description))) for file in post.files)
    lines = (plain_excerpt(caption, QUOTE_LENGTH_MAX), *(f"[{label}]" for label in labels))
    posted_at = datetime.fromtimestamp(post.time, load_zone(settings.mail.config.zone or "UTC"))
    return Quote(settings.users.display_name(post.user), "\n".join(filter(None, lines)), posted_at)
