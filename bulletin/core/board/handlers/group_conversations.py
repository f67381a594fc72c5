"""Opens a group conversation: a private channel with a random name, no owner, and fixed members.

A setup link can't make its founder the owner of one, and a deleted one's name stays taken.
"""

import re
from typing import Final

from bulletin.core.board.access.blocking import check_reachable
from bulletin.core.board.access.shares import check_room, take_share
from bulletin.core.board.actor import Actor
from bulletin.core.board.capacity import group_usage
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, anybody
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.model import StreamKind
from bulletin.core.board.results import InChannel
from bulletin.core.board.settings import CHANNEL_SHARE, GROUP, GROUP_CREATOR, MEMBER, PRIVATE, ROLE
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value

GROUP_MEMBERS_MIN: Final = 3
"""Two people have their private messages."""

GROUP_MEMBERS_MAX: Final = 50

_NAME_RANDOM_BYTES: Final = 6

_NAME: Final = re.compile(f"grupo-[0-9a-f]{{{2 * _NAME_RANDOM_BYTES}}}")


def is_group_name(name: str) -> bool:
    """Return whether a name has the form of a group conversation's. An ordinary channel may have it too."""
    return _NAME.fullmatch(name) is not None


@value
class GroupMembers(Payload):
    """The payload of a command that opens a group conversation of its user and these others."""

    others: tuple[str, ...] | list[str]


def _check_members(board: BoardState, members: set[str]) -> None:
    for user in sorted(members):
        if not board.has_user(user):
            raise Refusal(Code.NO_SUCH_USER, "membros")
        if board.settings.users.is_banned(user):
            raise Refusal(Code.USER_REMOVED, "membros")
        if not board.settings.users.has_password(user):
            raise Refusal(Code.NO_PASSWORD, "membros")
    if not GROUP_MEMBERS_MIN <= len(members) <= GROUP_MEMBERS_MAX:
        raise Refusal(Code.INVALID_FIELD, "membros", Reason.GROUP_SIZE)


def _open_group(board: BoardState, actor: Actor, command: Command, group: GroupMembers) -> InChannel:
    """Find or create the conversation of exactly these people."""
    settings, members = board.settings, {actor.user, *group.others}
    if actor.auth is not AuthMethod.TOKEN:
        raise Refusal(Code.NOT_AUTHORIZED, "user")
    _check_members(board, members)
    groups = settings.groups.groups_of(actor.user)
    existing = [
        board.streams.by_name[name] for name in groups if settings.roles.roles_in(name).keys() == members
    ]
    if existing:  # There are several if somebody has left a larger group.
        latest = max(existing, key=lambda stream: (stream.received, stream.number))
        return InChannel(latest.number, existed=True)
    for user in members:
        check_reachable(settings, actor.user, user, "membros")
    group_usage(board.streams, settings, actor.revision).check("membros")
    name = f"grupo-{command.salt[:_NAME_RANDOM_BYTES].hex()}"
    if name in board.streams.by_name:
        raise Refusal(Code.NAME_IN_USE, "canal")
    board.check_channel_name(
        name, actor.revision, is_counted=actor.revision < Gate.ONLY_ACTIVE_CHANNELS_COUNTED
    )
    check_room(settings, actor, "membros")
    take_share(settings, actor, CHANNEL_SHARE, "membros")
    board.create_stream(StreamKind.CHANNEL, name, actor.position)
    settings.set(GROUP, name, "", True)
    if actor.revision >= Gate.GROUP_CREATOR_STORED:
        settings.set(GROUP_CREATOR, name, "", actor.user)
    settings.set(PRIVATE, name, "", True)
    for user in sorted(members):
        settings.set(ROLE, name, user, MEMBER)
    return InChannel(board.streams.by_name[name].number)


OPEN_GROUP: Final = CommandRule(
    kind=20, payload=GroupMembers, handler=_open_group,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=False, for_guests=True,
)  # fmt: skip
