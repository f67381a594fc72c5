"""The command that accepts a teacher's invitation.

Such an invitation admits a newcomer like any other. Accepting it is a separate step after the login, so it
works alike with a password, with single sign-on, and for an existing account.
"""

from typing import Final

import attrs

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.links import find_link, is_for_teacher
from bulletin.core.board.actor import Actor
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, anybody
from bulletin.core.board.commands import AuthMethod, Command
from bulletin.core.board.handlers.joining import UsedLink
from bulletin.core.board.settings import BOT, INVITATION_ACCEPTED, LINK, MAY_INVITE
from bulletin.core.board.state import BoardState
from bulletin.core.board.subjects.audit import STAFFING
from bulletin.core.errors import Code, Reason, Refusal


def _accept_invitation(board: BoardState, actor: Actor, _command: Command, used: UsedLink) -> None:
    settings = board.settings
    if actor.auth is not AuthMethod.TOKEN:
        raise Refusal(Code.NOT_AUTHORIZED, "user")
    if settings.bots.owner_of(actor.user):
        raise Refusal(Code.FORBIDDEN, BOT, Reason.NOT_FOR_BOTS)
    if settings.guests.is_marked(actor.user):
        raise Refusal(Code.FORBIDDEN, "user", Reason.GUEST_WITH_POWERS)
    link = find_link(settings, used.id, actor.time)
    if link is None or not is_for_teacher(settings, used.id):
        raise Refusal(Code.INVALID_LINK, "chave")
    settings.set(LINK, "", used.id, None)
    settings.set(MAY_INVITE, actor.user, "", True)
    # The entry counts as the issuer's, so the new teacher's own actions can't evict it.
    issuer = attrs.evolve(actor, user=link.creator)
    audit(settings, issuer, INVITATION_ACCEPTED, "", actor.user, True, section=STAFFING)


ACCEPT_INVITATION: Final = CommandRule(
    kind=75, payload=UsedLink, handler=_accept_invitation,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=True,
)  # fmt: skip
