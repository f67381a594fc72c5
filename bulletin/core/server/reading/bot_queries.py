"""Answers the query that lists bots."""

from heapq import nsmallest
from typing import Final

from bulletin.core.board.access.permissions import has_admin_rights
from bulletin.core.board.settings import BOT, TOKEN
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.operations.bots import Bot, BotList, ListBots
from bulletin.core.server.reading.read_access import Askers, forbidden, resolves
from bulletin.core.server.request_steps import Request

BOTS_PER_PAGE: Final = 500


@resolves(ListBots, Askers.MEMBERS_AND_GUESTS)
def _list_bots(board: StateMachine, request: Request, query: ListBots) -> BotList:
    settings = board.settings
    sees_all = has_admin_rights(settings, request.user, request.auth_method)
    if not (sees_all or request.user):
        raise forbidden(request)
    visible = settings.by_subject(BOT) if sees_all else settings.bots.bots_of(request.user)
    names = nsmallest(
        BOTS_PER_PAGE + 1, (name for name in visible if name > query.after and board.has_user(name))
    )
    bots = [Bot(name, settings.bots.owner_of(name), not settings.get_all(TOKEN, name)) for name in names]
    return BotList(tuple(bots[:BOTS_PER_PAGE]), len(bots) > BOTS_PER_PAGE)
