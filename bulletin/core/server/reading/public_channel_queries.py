"""Resolves the query in :mod:`bulletin.core.operations.public_channels`."""

from heapq import nsmallest
from typing import Final

from bulletin.core.board.settings import FOR_EVERYBODY, TITLE, TOPIC
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.operations.public_channels import ListPublicChannels, PublicChannel, PublicChannelList
from bulletin.core.server.reading.read_access import Askers, resolves
from bulletin.core.server.request_steps import Request

CHANNELS_PER_PAGE: Final = 200


@resolves(ListPublicChannels, Askers.MEMBERS)
def _public_channels(board: StateMachine, request: Request, query: ListPublicChannels) -> PublicChannelList:
    settings, channels = board.settings, board.settings.channels
    active = (channels.readable_by(request.user) & channels.public) - settings.spaces.archived
    names = nsmallest(CHANNELS_PER_PAGE + 1, [name for name in active if name > query.after])

    def describe(name: str) -> PublicChannel:
        roles, is_joinable = settings.roles.roles_in(name), name in channels.joinable
        return PublicChannel(
            name,
            title=settings.get(TITLE, name) or "",
            topic=settings.get(TOPIC, name) or "",
            is_joinable=is_joinable,
            has_joined=not is_joinable or request.user in roles,
            is_for_everybody=bool(settings.get(FOR_EVERYBODY, name)),
            member_count=len(roles) if is_joinable else None,
        )

    return PublicChannelList(tuple(map(describe, names[:CHANNELS_PER_PAGE])), len(names) > CHANNELS_PER_PAGE)
