"""The commands that create, revoke and use a space's join links."""

from typing import Final

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.join_links import JoinLink, find_join_link, join_links
from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.access.permissions import has_admin_rights, is_moderator
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import check_list_length
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, anybody, in_channel
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.handlers.roles import assign_role
from bulletin.core.board.handlers.space_settings import (
    check_not_archived,
    check_not_muted,
    check_room_for_items,
    check_room_for_roles,
)
from bulletin.core.board.handlers.spaces import EXISTING_SPACE
from bulletin.core.board.results import InChannel
from bulletin.core.board.settings import BARRED, BOT, INVITE_ONLY, ISSUED_LINK, JOIN_LINK, LINK, MEMBER, ROLE
from bulletin.core.board.state import BoardState
from bulletin.core.board.subjects.audit import ENROLMENT
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import SPACE_LINKS_MAX
from bulletin.core.value_class import value

_SECONDS_PER_DAY: Final = 86_400


@value
class JoinLinkChange(Payload):
    """The payload of a command that creates a join link, or revokes it if ``days`` is 0.

    :param id: the :func:`token_id` of the link's key.
    :param replaces: whether the space's other links are revoked.
    :param like: the id of a link whose creator the new one gets, so that an administrator's replacement for a
        teacher's link can do no more than that one.
    """

    id: str
    days: int = 0
    replaces: bool = False
    like: str = ""


def _change_link(board: BoardState, actor: Actor, command: Command, change: JoinLinkChange) -> None:
    settings, space = board.settings, command.target
    check_not_muted(settings, actor, space)
    if change.days:
        _create_link(settings, actor, space, change)
    elif settings.get(JOIN_LINK, space, change.id):
        settings.set(JOIN_LINK, space, change.id, None)
    else:
        raise Refusal(Code.INVALID_LINK, "link")
    audit(settings, actor, LINK, space, "", LinkKind.JOIN.value if change.days else None, section=ENROLMENT)


def _creator_of(settings: BoardSettings, actor: Actor, space: str, change: JoinLinkChange) -> str:
    if not change.like:
        return "" if actor.auth is AuthMethod.ADMINISTRATOR else actor.user
    if not has_admin_rights(settings, actor.user, actor.auth):
        raise Refusal(Code.FORBIDDEN, "como")
    original = settings.get(JOIN_LINK, space, change.like)
    if original is None:
        raise Refusal(Code.INVALID_LINK, "como")
    return original.creator


def _create_link(settings: BoardSettings, actor: Actor, space: str, change: JoinLinkChange) -> None:
    check_not_archived(settings, space)
    is_foreign = settings.spaces.space_by_link.get(change.id, space) != space
    if is_foreign or change.id in settings.get_all(JOIN_LINK, space):
        raise Refusal(Code.INVALID_LINK, "chave")
    creator = _creator_of(settings, actor, space, change)
    links = join_links(settings, space)
    obsolete = [link for link in links if change.replaces or link.expires_at <= actor.time]
    if len(links) - len(obsolete) >= SPACE_LINKS_MAX:
        raise Refusal(Code.FULL, "chave", Reason.TOO_MANY_SPACE_LINKS)
    check_room_for_items(settings, actor, "chave", 2 - len(obsolete))  # the link and its `ISSUED_LINK`
    for link in obsolete:
        link.revoke(settings)
    settings.set(ISSUED_LINK, space, change.id, True)
    JoinLink(space, change.id, creator, actor.time + change.days * _SECONDS_PER_DAY).store(settings)


CHANGE_JOIN_LINK: Final = CommandRule(
    kind=30, payload=JoinLinkChange, handler=_change_link,
    applies_to=EXISTING_SPACE, needs=Access.NONE, who=in_channel(is_moderator), when_muted=True,
    for_guests=True,
)  # fmt: skip


def new_account_refusal(board: BoardState, link: JoinLink, user: str) -> Refusal | None:
    """Return why a join link can't give a name its first password, or None."""
    settings = board.settings
    if not link.creates_accounts(settings):
        return Refusal(Code.WRONG_INVITE, "user", Reason.LINK_NEEDS_ACCOUNT)
    # Claiming an existing name also claims its posts.
    if settings.policy == INVITE_ONLY and board.has_user(user) and not link.claims_names(settings):
        return Refusal(Code.NAME_IN_USE, "user", Reason.NAME_NEEDS_RESET_LINK)
    return None


def check_admission(board: BoardState, actor: Actor, link: JoinLink) -> None:
    settings = board.settings
    if settings.get(BARRED, link.space, actor.user):
        raise Refusal(Code.FORBIDDEN, "chave", Reason.REMOVED_FROM_SPACE)
    check_list_length(ROLE, len(settings.roles.roles_in(link.space)), actor.revision)
    check_room_for_roles(board, actor, link.space, {actor.user: MEMBER}, "chave")


def admit(board: BoardState, actor: Actor, link: JoinLink) -> None:
    """Make the actor a member of a link's space, after `check_admission`."""
    settings = board.settings
    assign_role(board, actor, link.space, actor.user, MEMBER)
    link._replace(uses=link.uses + 1).store(settings)
    # Administrators can issue a link to any space, so enrolment must not evict their entry.
    may_self_invite = settings.users.is_administrator(actor.user)
    audit(
        settings, actor, ROLE, link.space, actor.user, MEMBER, section=None if may_self_invite else ENROLMENT
    )


@value
class UsedLink(Payload):
    """The payload of a command that joins a space: the :func:`token_id` of the link's key."""

    id: str


def _join(board: BoardState, actor: Actor, _command: Command, used: UsedLink) -> InChannel:
    settings = board.settings
    if actor.auth is not AuthMethod.TOKEN:
        raise Refusal(Code.NOT_AUTHORIZED, "user")
    if settings.bots.owner_of(actor.user):  # or a removed member could return as their bot
        raise Refusal(Code.FORBIDDEN, BOT, Reason.NOT_FOR_BOTS)
    link = find_join_link(settings, used.id, actor.time)
    if link is None:
        raise Refusal(Code.INVALID_LINK, "chave")
    is_member = settings.roles.role_in(link.space, actor.user) is not None
    if not is_member:
        check_admission(board, actor, link)
        admit(board, actor, link)
    return InChannel(board.streams.by_name[link.space].number, existed=is_member)


JOIN_SPACE: Final = CommandRule(
    kind=31, payload=UsedLink, handler=_join,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=True, for_guests=True,
)  # fmt: skip
