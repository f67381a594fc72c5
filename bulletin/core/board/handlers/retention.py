"""Purges posts in batches, and has the rule of ``set`` with which the leader removes expired ones."""

from bulletin.core.board.actor import Actor
from bulletin.core.board.batches import ROW_COST, Budget
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import ChangeRule, SettingChange, on_change
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.periods import days_kept, period_kind_of, period_of
from bulletin.core.board.handlers.posts import purge_posts
from bulletin.core.board.handlers.uploads import drop_attachment
from bulletin.core.board.model import StreamHead
from bulletin.core.board.setting_ends import values_of_post
from bulletin.core.board.settings import KEEP_DAYS, KEEP_POSTS, PURGED
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Refusal


def retention_limits(settings: BoardSettings, stream: StreamHead, time: float) -> list[int | None]:
    """Return the limits in days and in posts that a channel or an inbox has at a time."""
    period = period_of(settings, period_kind_of(settings, stream))
    days = days_kept(settings.get(KEEP_DAYS, stream.name), period, time)
    return [days, settings.get(KEEP_POSTS, stream.name)]


def strip_post(board: BoardState, stream: str, seq: int, budget: Budget) -> bool:
    """Remove a post's reactions, votes, attachments and the like, and return whether the budget sufficed."""
    if budget.is_spent or not budget.remove(values_of_post(board.settings, stream, seq)):
        return False
    for id_ in sorted(board.settings.files.of_post(stream, seq)):
        drop_attachment(board, id_)
    # Purging an anonymous post will also remove the record of its asker.
    budget.charge(ROW_COST if board.settings.anonymous.author_of(stream, seq) else 1)
    return True


def purge_batch(board: BoardState, stream: StreamHead, last: int, budget: Budget) -> bool:
    """Purge a stream's oldest posts up to the number ``last``, and return whether the budget sufficed."""
    stripped = purged = board.settings.posts.purged_seq(stream.name)
    while stripped < last and strip_post(board, stream.name, stripped + 1, budget):
        stripped += 1
    if stripped > purged:
        purge_posts(board, stream, stripped)
    return stripped == last


def _remove_expired_posts(board: BoardState, actor: Actor, change: SettingChange) -> None:
    stream, last = board.streams.by_name[change.subject], change.value
    if not isinstance(last, int) or not board.settings.posts.purged_seq(stream.name) < last <= stream.seq:
        raise Refusal(Code.NO_SUCH_POST, "valor")
    # A limit may have been raised since the leader chose the posts. The leader then chooses again.
    if change.limits not in (None, retention_limits(board.settings, stream, actor.time)):
        return
    if actor.revision >= Gate.DELETION_IN_BATCHES:
        purge_batch(board, stream, last, Budget(board))
    else:
        purge_posts(board, stream, last)


on_change(PURGED, ChangeRule(handler=_remove_expired_posts))
