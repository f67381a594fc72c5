"""The rule of ``set`` with which the leader removes a channel's expired posts."""

from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import ChangeRule, SettingChange, on_change
from bulletin.core.board.handlers.posts import purge_posts
from bulletin.core.board.settings import KEEP_DAYS, KEEP_POSTS, PURGED
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Refusal


def retention_limits(settings: BoardSettings, channel: str) -> list[int | None]:
    """Return a channel's limits in days and in posts."""
    return [settings.get(KEEP_DAYS, channel), settings.get(KEEP_POSTS, channel)]


def _remove_expired_posts(board: BoardState, _actor: Actor, change: SettingChange) -> None:
    channel, last = change.subject, change.value
    stream = board.streams.by_name[channel]
    if not isinstance(last, int) or not board.settings.posts.purged_seq(channel) < last <= stream.seq:
        raise Refusal(Code.NO_SUCH_POST, "valor")
    # A limit may have been raised since the leader chose the posts. The leader then chooses again.
    if change.limits in (None, retention_limits(board.settings, channel)):
        purge_posts(board, stream, last)


on_change(PURGED, ChangeRule(handler=_remove_expired_posts))
