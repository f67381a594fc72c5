"""Resolves the query in :mod:`bulletin.core.operations.consequences`."""

from math import inf

from bulletin.core.board.access.guests import guests_in
from bulletin.core.board.access.permissions import is_private, may_read, role_of
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import SettingChange, change_rule_of
from bulletin.core.board.handlers.channel_settings import guests_to_drop
from bulletin.core.board.handlers.dates import DAY
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import ExpiryCounts
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import ExpiringPosts
from bulletin.core.board.settings import JOINING_USED, KEEP_DAYS, KEEP_POSTS, OWNER, PRIVATE
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.input_checks.imitations import unknown_name_refusal
from bulletin.core.operations.consequences import Consequences, PreviewChange
from bulletin.core.server.reading.read_access import Askers, actor_of, builds_reply, forbidden, resolves
from bulletin.core.server.request_steps import Request


@resolves(PreviewChange, Askers.MEMBERS_AND_GUESTS)
def _preview_change(board: StateMachine, request: Request, query: PreviewChange) -> SearchQuery:
    """Refuse what ``set`` would refuse, so that nobody confirms in vain. Then count the posts."""
    settings, channel = board.settings, query.channel
    if not board.has_channel(channel):
        raise unknown_name_refusal(board, StreamKind.CHANNEL, channel, "canal")
    if role_of(settings, request.user, request.auth_method, channel) != OWNER:
        raise forbidden(request)
    settings.trash.check_not_hidden(channel, "canal")
    if query.private is not None:
        change_rule_of(PRIVATE).check(board, actor_of(board, request), _privacy_change(query))
    # A limit that is no stricter than the present one deletes nothing that wouldn't go anyway.
    days, posts = (
        new if new < (settings.get(setting, channel) or inf) else 0
        for setting, new in ((KEEP_DAYS, query.keep_days), (KEEP_POSTS, query.keep_posts))
    )
    selection = ExpiringPosts(
        board.streams.by_name[channel].number,
        posts,
        request.time - days * DAY if days else -inf,
        settings.posts.purged_seq(channel),
        settings.posts.bulk_deleted(channel),
    )
    return SearchQuery.of(selection, 1)


def _privacy_change(query: PreviewChange) -> SettingChange:
    return SettingChange(PRIVATE, query.channel, "", query.private or None)


@builds_reply(ExpiryCounts)
def _consequences(board: StateMachine, request: Request, counts: ExpiryCounts) -> Consequences:
    settings, query = board.settings, request.operation
    assert isinstance(query, PreviewChange)
    was_private = is_private(settings, query.channel)
    opens, closes = was_private and query.private is False, not was_private and query.private
    dropped = guests_to_drop(settings, actor_of(board, request), _privacy_change(query)) if closes else ()
    published = counts.total if opens else 0
    is_reader = may_read(settings, request.user, request.auth_method, StreamKind.CHANNEL, query.channel)
    return Consequences(
        publishes=published > 0,
        deletes=counts.expiring > 0,
        published_posts=published if is_reader else None,
        deleted_posts=counts.expiring if is_reader else None,
        dropped_guests=tuple(dropped),
        exposed_to_guests=tuple(guests_in(settings, query.channel) if opens else ()),
        staying_members=_staying_members(settings, query.channel, request.user) if closes else (),
    )


def _staying_members(settings: BoardSettings, channel: str, owner: str) -> tuple[str, ...]:
    """Return the people who keep a channel that becomes private, if any of them may have let themselves in."""
    if not settings.get(JOINING_USED):
        return ()
    others = settings.roles.roles_in(channel).keys() - settings.guests.names - {owner}
    return tuple(sorted(user for user in others if not settings.bots.owner_of(user)))
