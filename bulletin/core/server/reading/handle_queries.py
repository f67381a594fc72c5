"""Resolves the query in :mod:`bulletin.core.operations.handles`."""

from bulletin.core.board.handlers.handles import may_replace_people
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.handles import HandleShown, ShowHandle
from bulletin.core.server.reading.read_access import Askers, resolves
from bulletin.core.server.request_steps import Request


@resolves(ShowHandle, Askers.MEMBERS)
def _show_handle(board: StateMachine, request: Request, query: ShowHandle) -> HandleShown:
    settings = board.settings
    if not settings.handles.exists(query.name):
        raise Refusal(Code.INVALID_FIELD, "nome", Reason.NO_SUCH_HANDLE)
    may_change = may_replace_people(settings, request.user, request.auth_method)
    return HandleShown(tuple(settings.handles.people_in(query.name)), may_change)
