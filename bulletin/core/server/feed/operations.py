"""Handles the requests that follow the board, and those that show a user as online."""

from functools import partial

from bulletin.core.board.access.permissions import check_permission
from bulletin.core.board.handlers.accounts import LOGIN
from bulletin.core.errors import Refusal
from bulletin.core.server.features import RequestContext, handles
from bulletin.core.server.feed.query import list_changes
from bulletin.core.server.feed.updates import list_updates
from bulletin.core.server.similar_names import check_shown_name
from bulletin.core.wire.bot_requests import ListUpdates
from bulletin.core.wire.feed import ListChanges
from bulletin.core.wire.replies import Noted, Result
from bulletin.core.wire.requests import Present


@handles(ListChanges)
async def changes(context: RequestContext, query: ListChanges) -> Result:
    announce = partial(context.publisher.publish_presence, now=context.now())
    return await list_changes(
        context.request, query, context.board, context.journal, announce, lambda: context.now().monotonic
    )


@handles(ListUpdates)
async def updates(context: RequestContext, query: ListUpdates) -> Result:
    return await list_updates(context.request, query, context.board, context.journal)


@handles(Present)
async def announce_presence(context: RequestContext, present: Present) -> Result:
    board, now = context.board, context.now()
    code = check_permission(board.settings, LOGIN, present.user, context.request.auth_method, "", now.wall)
    if code is not None:
        raise Refusal(code)
    if refusal := check_shown_name(board, present.user):
        raise refusal
    context.publisher.publish_presence(present.user, now)
    return Noted()
