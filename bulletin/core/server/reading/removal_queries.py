"""Resolves the query in :mod:`bulletin.core.operations.removal`."""

from collections.abc import Iterator, Set as AbstractSet
from typing import Final

from bulletin.core.board.access.join_links import find_join_link
from bulletin.core.board.access.links import LinkKind, find_link, is_for_teacher
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.handlers.roles import may_assign_role, webhooks_lost_by
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import BARRED, INVITE, INVITE_ONLY, JOIN_LINK, LINK, WEBHOOK
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.input_checks.imitations import unknown_name_refusal
from bulletin.core.operations.removal import PreviewRemoval, RemovalPreview, UsableInvitation
from bulletin.core.operations.replies import Webhook
from bulletin.core.server.reading.read_access import Askers, forbidden, resolves
from bulletin.core.server.request_steps import Request

LISTED_MAX: Final = 1000
"""The maximum length of each list, so that the reply fits into a frame."""


@resolves(PreviewRemoval, Askers.MEMBERS)
def _preview_removal(board: StateMachine, request: Request, query: PreviewRemoval) -> RemovalPreview:
    settings, channel, people = board.settings, query.channel, set(query.members)
    if channel and not board.has_channel(channel):
        raise unknown_name_refusal(board, StreamKind.CHANNEL, channel, "canal")
    if not may_assign_role(
        settings, Actor(request.user, request.auth_method, request.time, 0), channel, "", None
    ):
        raise forbidden(request)
    if channel:
        people.discard(request.user)  # Leaving revokes nothing.
    places = sorted({place for user in people for place in webhooks_lost_by(settings, user, channel)})
    webhooks = tuple(_describe_webhook(settings, *place) for place in places[:LISTED_MAX])
    invitations = [] if channel else list(_usable_invitations(settings, people, request.time))
    has_code = not channel and settings.policy == INVITE_ONLY and settings.get(INVITE) is not None
    more = max(len(places), len(invitations)) > LISTED_MAX
    return RemovalPreview(webhooks, tuple(invitations[:LISTED_MAX]), has_code, more)


def _describe_webhook(settings: BoardSettings, channel: str, id_: str) -> Webhook:
    stored = settings.get_all(WEBHOOK, channel)[id_]
    return Webhook(id_, channel, stored.name, stored.creator, stored.created_at)


def _usable_invitations(
    settings: BoardSettings, people: AbstractSet[str], time: float
) -> Iterator[UsableInvitation]:
    """Yield the board's invitations, and the links of the spaces that these people are or were in.

    Their own links end with the removal. A teacher's invitation was sent to one other person.
    """
    for id_ in sorted(settings.get_all(LINK)) if settings.policy == INVITE_ONLY else ():
        link = find_link(settings, id_, time)
        if (
            link
            and link.kind == LinkKind.INVITE
            and link.creator not in people
            and not is_for_teacher(settings, id_)
        ):
            yield UsableInvitation(id_, "", "", link.expires_at)
    spaces = {space for user in people for space in settings.roles.rosters[user]}
    spaces.update(space for space, barred in settings.by_subject(BARRED).items() if barred.keys() & people)
    for space in sorted(spaces):
        for id_ in sorted(settings.get_all(JOIN_LINK, space)):
            join = find_join_link(settings, id_, time)
            if join and join.creator not in people and join.creates_accounts(settings):
                yield UsableInvitation(id_, space, settings.spaces.space_label(space), join.expires_at)
