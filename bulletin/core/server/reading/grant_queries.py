"""Answers the query that lists a user's bots, webhooks and links."""

from bulletin.core.board.access.grants import grants_of
from bulletin.core.board.access.identities import can_log_in_with_password, linked_identity
from bulletin.core.board.settings import LINKED_IDENTITY
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.operations.logins import GRANTS_LISTED_MAX, Grant, GrantList, ListGrants
from bulletin.core.server.reading.read_access import Askers, forbidden, resolves
from bulletin.core.server.request_steps import Request


@resolves(ListGrants, Askers.MEMBERS_AND_GUESTS)
def _list_grants(board: StateMachine, request: Request, _query: ListGrants) -> GrantList:
    settings, user = board.settings, request.user
    if not user:
        raise forbidden(request)
    stored = grants_of(settings, user, request.time)
    listed = tuple(
        Grant(each.id, each.kind, each.name, each.channel, each.created_at, each.expires_at)
        for each in stored[:GRANTS_LISTED_MAX]
    )
    more, identity, provider = (
        len(stored) > len(listed),
        settings.get(LINKED_IDENTITY, user),
        settings.logins.provider,
    )
    email = settings.mail.email_of(user).address
    if identity is None:
        return GrantList(listed, more, email=email)
    label = provider.label if provider and linked_identity(settings, user) else identity.namespace
    return GrantList(listed, more, label, identity.linked_at, can_log_in_with_password(settings, user), email)
