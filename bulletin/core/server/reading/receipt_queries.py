"""Answers the query for who has seen an announcement."""

from bulletin.core.board.access.permissions import is_moderator
from bulletin.core.board.handlers.arrivals import arrival_of
from bulletin.core.board.handlers.imports import last_imported_seq
from bulletin.core.board.handlers.threads import thread_value
from bulletin.core.board.model import post_key
from bulletin.core.board.settings import MEMBER, REACTION, READ_POSITION, RECEIPTS_FROM, THREAD_READ
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.receipts import SeenBy, ShowSeenBy
from bulletin.core.server.reading.read_access import Askers, forbidden, resolves
from bulletin.core.server.request_steps import Request


@resolves(ShowSeenBy, Askers.CHANNEL_READERS)
def _seen_by(board: StateMachine, request: Request, query: ShowSeenBy) -> SeenBy:
    settings, channel, seq = board.settings, query.channel, query.seq
    if not is_moderator(settings, request.user, request.auth_method, channel):
        raise forbidden(request)
    if not settings.posts.purged_seq(channel) < seq <= board.last_seq(channel):
        raise Refusal(Code.NO_SUCH_POST, "seq")
    first = settings.get(RECEIPTS_FROM, channel)
    if first is None or seq < first or seq <= last_imported_seq(settings, channel):
        raise Refusal(Code.FORBIDDEN, "seq", Reason.NO_READ_RECEIPTS)
    key = post_key(channel, seq)
    reacted = {which.split(" ", 1)[1] for which in settings.get_all(REACTION, key)}

    def has_seen(user: str) -> bool:
        # The channel's position stops at skipped posts. A post seen beyond them has a position of its own.
        positions = settings.get(READ_POSITION, user, channel), thread_value(settings, THREAD_READ, user, key)
        return user in reacted or any((position or 0) >= seq for position in positions)

    seen, unseen, later = 0, [], []
    for user, role in sorted(settings.roles.roles_in(channel).items()):
        if role != MEMBER or settings.bots.owner_of(user):
            continue
        if arrival_of(settings, channel, user).seq >= seq:
            later.append(user)
        elif not has_seen(user):
            unseen.append(user)
        else:
            seen += 1
    return SeenBy(seen, tuple(unseen), tuple(later))
