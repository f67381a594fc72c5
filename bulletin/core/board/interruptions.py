"""Stops or rewinds scheduled posts after a deletion, an erasure, revoked logins, a restore or a wrong date.

None of this needs a gate, since no level before 26 stores a scheduled post.
"""

from typing import Final
from urllib.parse import quote

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.settings import SCHEDULED
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.errors import Code, Reason

_SERIES_AHEAD_SECONDS: Final = 14 * 86_400.0


def stop_posts_to_channel(settings: BoardSettings, channel: str) -> None:
    """Stop the posts for a deleted channel, which must not reach the next one with its name."""
    for user, key, post in settings.waiting.to(channel):
        if post.problem != Reason.CHANNEL_WAS_DELETED.word:
            settings.set(SCHEDULED, user, key, post.stopped(Reason.CHANNEL_WAS_DELETED.word))


def stop_messages_to_erased(settings: BoardSettings, name: str) -> None:
    """Stop the messages for an erased user, and remove the name from them."""
    for user, key, post in settings.waiting.to(name):
        stopped = post.stopped(Code.NO_SUCH_USER.value.code)
        settings.set(SCHEDULED, user, key, stopped._replace(stream=ERASED_NAME))


def unlink_erased(settings: BoardSettings, name: str) -> None:
    """Remove an erased user's name from the links in the reminders of private messages."""
    old, new = (f"#@{quote(each, safe='')}/" for each in (name, ERASED_NAME))
    for user, key, post in settings.waiting.all():
        if post.about and old in post.text:
            unlinked = post._replace(text=post.text.replace(old, new), version=post.version + 1)
            settings.set(SCHEDULED, user, key, unlinked)


def stop_posts_of(settings: BoardSettings, user: str, reason: Reason) -> None:
    """Stop a user's posts until the user has checked them. A reminder reaches nobody else, so it goes on."""
    for key, post in sorted(settings.get_all(SCHEDULED, user).items()):
        if post.stream != user and not post.is_stopped:
            settings.set(SCHEDULED, user, key, post.stopped(reason.word))


def stop_restored_posts(settings: BoardSettings) -> None:
    """Stop the posts in an older copy of the board: they may have been sent or cancelled since."""
    for user in sorted(settings.by_subject(SCHEDULED)):
        stop_posts_of(settings, user, Reason.RESTORED)


def rewind_series(settings: BoardSettings, time: float) -> None:
    """Return the weekly posts that a wrong date has carried far ahead to the week that they skipped."""
    for user, key, post in settings.waiting.all():
        if post.skipped and not post.is_stopped and post.due > time + _SERIES_AHEAD_SECONDS:
            rewound = post._replace(due=post.skipped, skipped=0.0, problem="", is_untold=False)
            settings.set(SCHEDULED, user, key, rewound._replace(version=post.version + 1))
