"""Resolves the query in :mod:`bulletin.core.operations.removal`."""

from collections.abc import Iterable, Iterator, Set as AbstractSet
from typing import Final

from bulletin.core.board.access.join_links import find_join_link, spaces_with_known_links
from bulletin.core.board.access.links import LinkKind, find_link, is_for_teacher
from bulletin.core.board.access.permissions import is_moderator
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.handlers.roles import (
    may_assign_role,
    webhooks_lost_by,
    webhooks_lost_with_dismissal,
    webhooks_lost_with_roles,
)
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import INVITE, INVITE_ONLY, JOIN_LINK, LINK, READ_POSITION, TOKEN, WEBHOOK
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.input_checks.imitations import unknown_name_refusal
from bulletin.core.operations.people_replies import guest_terms
from bulletin.core.operations.removal import PreviewRemoval, RemovalPreview, UsableInvitation
from bulletin.core.operations.replies import Webhook
from bulletin.core.server.reading.read_access import Askers, actor_of, forbidden, resolves
from bulletin.core.server.request_steps import Request

LISTED_MAX: Final = 1000
"""The maximum length of each list, so that the reply fits into a frame."""


@resolves(PreviewRemoval, Askers.MEMBERS_AND_GUESTS)
def _preview_removal(board: StateMachine, request: Request, query: PreviewRemoval) -> RemovalPreview:
    settings, channel, people = board.settings, query.channel, set(query.members)
    if channel and not board.has_channel(channel):
        raise unknown_name_refusal(board, StreamKind.CHANNEL, channel, "canal")
    actor, role = actor_of(board, request), query.role or None
    if not is_moderator(settings, actor.user, actor.auth, channel) or not all(
        may_assign_role(settings, actor, channel, user, role) for user in people - {actor.user}
    ):
        raise forbidden(request)
    if channel:
        places = webhooks_lost_with_roles(settings, actor, channel, dict.fromkeys(people, role))
    elif role:
        dismissed = filter(settings.users.is_administrator, sorted(people))
        places = [each for user in dismissed for each in webhooks_lost_with_dismissal(settings, actor, user)]
    else:
        people = {name for user in people for name in settings.bots.with_bots(user)}
        places = sorted({place for user in people for place in webhooks_lost_by(settings, user, "")})
    webhooks = describe_webhooks(settings, places[:LISTED_MAX])
    if channel or role:
        return RemovalPreview(webhooks, more=len(places) > LISTED_MAX)
    invitations = list(_usable_invitations(board, people, request.time))
    bots = sorted(name for name in people if settings.bots.owner_of(name) and settings.get_all(TOKEN, name))
    ownerless = sorted(settings.channels.owned_only_by(people))
    channels = [name for name in ownerless if not settings.spaces.space_of(name)]
    spaces = [settings.spaces.space_label(name) for name in ownerless if settings.spaces.space_of(name)]
    return RemovalPreview(
        webhooks,
        tuple(invitations[:LISTED_MAX]),
        has_code=settings.policy == INVITE_ONLY and settings.get(INVITE) is not None,
        more=any(len(each) > LISTED_MAX for each in (places, invitations, bots, channels, spaces)),
        bots=tuple(bots[:LISTED_MAX]),
        ownerless_channels=tuple(channels[:LISTED_MAX]),
        ownerless_spaces=tuple(spaces[:LISTED_MAX]),
    )


def describe_webhooks(settings: BoardSettings, places: Iterable[tuple[str, str]]) -> tuple[Webhook, ...]:
    found = ((id_, channel, settings.get_all(WEBHOOK, channel)[id_]) for channel, id_ in places)
    return tuple(
        Webhook(id_, channel, each.name, each.creator, each.created_at) for id_, channel, each in found
    )


def _usable_invitations(
    board: StateMachine, people: AbstractSet[str], time: float
) -> Iterator[UsableInvitation]:
    """Yield the board's invitations, and the links of the spaces that these people are or were in.

    Their own links end with the removal. A teacher's invitation was sent to one other person.
    """
    settings = board.settings
    for id_ in sorted(settings.get_all(LINK)) if settings.policy == INVITE_ONLY else ():
        link = find_link(settings, id_, time)
        if (
            link
            and link.kind == LinkKind.INVITE
            and link.creator not in people
            and not is_for_teacher(settings, id_)
        ):
            yield UsableInvitation(id_, "", "", link.expires_at, guest_terms(board, id_), link.creator)
    spaces = {space for user in people for space in spaces_with_known_links(settings, user)}
    # Those who left a space by choice may know its links too. Leaving is not recorded, but their read
    # positions in its channels remain.
    opened = set[str]().union(*(settings.get_all(READ_POSITION, user) for user in people))
    spaces.update(settings.spaces.spaces_of(opened).values())
    for space in sorted(spaces):
        for id_ in sorted(settings.get_all(JOIN_LINK, space)):
            join = find_join_link(settings, id_, time)
            if join and join.creator not in people and join.creates_accounts(settings):
                title = settings.spaces.space_label(space)
                yield UsableInvitation(
                    id_, space, title, join.expires_at, guest_terms(board, id_), join.creator
                )
