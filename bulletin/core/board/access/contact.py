"""The contact rule, which says who may write privately to whom.

The rule judges a conversation by its members and ignores the sender, so all of them may write, or none.
A bot counts as its owner. :mod:`bulletin.core.board.contact_checks` applies the rule to commands.

A space or private channel is *approved* if a teacher created it, or has confirmed it since. A teacher's mere
presence proves nothing, because a pupil may have added her. A *class* is an approved, unarchived space with a
teacher on its staff.
"""

from collections.abc import Collection

from bulletin.core.board.access.permissions import is_private
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import Gate
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    APPROVED,
    CONTACT_CLASSMATES,
    CONTACT_TEACHERS,
    MAY_INVITE,
    MEMBER,
    OPEN,
    SPACE_CREATOR,
)
from bulletin.core.errors import Code, Reason, Refusal


def acts_for_teacher(settings: BoardSettings, user: str) -> bool:
    """Return whether a user is a teacher, a teacher's bot, or the operator, whose name is empty."""
    return not user or settings.users.is_teacher(settings.bots.account_of(user))


def has_teacher_rights(settings: BoardSettings, actor: Actor) -> bool:
    """Return whether a command is from the operator, or has the token of a teacher or a teacher's bot."""
    if actor.auth is AuthMethod.TOKEN:
        return acts_for_teacher(settings, actor.user)
    return actor.auth is AuthMethod.ADMINISTRATOR


def all_teachers(settings: BoardSettings) -> set[str]:
    holders = (*settings.get_all(ADMINISTRATOR), *settings.by_subject(MAY_INVITE))
    return set(filter(settings.users.is_teacher, holders))


def teachers_in(settings: BoardSettings, channel: str) -> set[str]:
    # An intersection iterates over the smaller side, so a large roster costs no more than the teachers do.
    members = settings.roles.roles_in(channel).keys()
    administrators, others = settings.get_all(ADMINISTRATOR).keys(), settings.by_subject(MAY_INVITE).keys()
    return set(filter(settings.users.is_teacher, (members & administrators) | (members & others)))


def teachers_on_staff(settings: BoardSettings, channel: str) -> set[str]:
    return {
        user for user in teachers_in(settings, channel) if settings.roles.role_in(channel, user) != MEMBER
    }


def has_teacher_on_staff(settings: BoardSettings, channel: str) -> bool:
    return bool(teachers_on_staff(settings, channel))


def is_approved(settings: BoardSettings, channel: str) -> bool:
    roster = settings.spaces.roster_of(channel)
    if settings.get(APPROVED, roster):
        return True
    # The space may be older than the setting, or its creator may have become a teacher later.
    creator = settings.get(SPACE_CREATOR, roster)
    return creator is not None and acts_for_teacher(settings, creator)


def approve_if_teacher(settings: BoardSettings, actor: Actor, channel: str) -> None:
    """Record that a teacher has created a space or private channel. The approval outlasts her account."""
    if actor.revision >= Gate.APPROVALS_STORED and has_teacher_rights(settings, actor):
        settings.set(APPROVED, channel, "", True)


def keep_approvals(settings: BoardSettings, actor: Actor, leaver: str) -> None:
    """Before a teacher's removal, store the approval of the spaces that have it only through their creator.

    Revoking the role stores nothing, because that is how an administrator undoes a pupil's appointment.
    """
    if actor.revision < Gate.APPROVALS_OUTLAST_REMOVAL or not settings.users.is_teacher(leaver):
        return
    for space in sorted(settings.by_subject(SPACE_CREATOR).keys() - settings.by_subject(APPROVED).keys()):
        if settings.bots.account_of(settings.get(SPACE_CREATOR, space) or "") == leaver:
            settings.set(APPROVED, space, "", True)


def is_class(settings: BoardSettings, space: str) -> bool:
    return (
        settings.spaces.is_space(space)
        and not settings.spaces.is_archived(space)
        and is_approved(settings, space)
        and has_teacher_on_staff(settings, space)
    )


def allows_conversation(settings: BoardSettings, restriction: str, members: Collection[str]) -> bool:
    """Return whether these users may write to each other under a restriction, which may be empty."""
    if not restriction:
        return True
    is_teacher = settings.users.is_teacher
    pupils = {account for account in map(settings.bots.account_of, members) if not is_teacher(account)}
    if len(pupils) <= 1:
        return True
    if restriction == CONTACT_TEACHERS and not any(map(is_teacher, members)):
        return False
    return any(
        pupils <= settings.roles.roles_in(space).keys() and is_class(settings, space)
        for space in settings.roles.rosters[min(pupils)]
    )


def contacts_of(settings: BoardSettings, user: str) -> set[str] | None:
    """Return the users with whom one may have a conversation of two, or None if that is everybody."""
    account = settings.bots.account_of(user)
    if not settings.contact_restriction or settings.users.is_teacher(account):
        return None
    accounts = {account, *all_teachers(settings)}
    if settings.contact_restriction == CONTACT_CLASSMATES:
        classes = (space for space in settings.roles.rosters[account] if is_class(settings, space))
        accounts.update(*map(settings.roles.roles_in, classes))
    return accounts.union(*map(settings.bots.bots_of, accounts))


def channel_obstacle(
    settings: BoardSettings, restriction: str, channel: str, guest: str = ""
) -> Reason | None:
    """Return why a restriction makes a channel or group read-only, or None.

    :param guest: a user who counts as one more member.
    """
    if not restriction or not is_private(settings, channel):
        return None
    if is_approved(settings, channel) and teachers_in(settings, channel):
        return None
    members = settings.roles.roles_in(channel)
    if allows_conversation(settings, restriction, [*members, guest] if guest else members):
        return None
    return Reason.CONTACT_RESTRICTED if settings.groups.is_group(channel) else Reason.NEEDS_TEACHER


def moderators_get_reports(settings: BoardSettings, channel: str) -> bool:
    """Return whether a report, whose reason is a private text too, may go to a channel's moderators."""
    restriction = settings.contact_restriction
    return not restriction or (
        has_teacher_on_staff(settings, channel) and not channel_obstacle(settings, restriction, channel)
    )


def check_policy_fits(contact_rule: object, policy: object) -> None:
    """Refuse to combine a restriction with the open policy, under which anybody can claim a name."""
    if contact_rule in (CONTACT_CLASSMATES, CONTACT_TEACHERS) and policy in (None, OPEN):
        raise Refusal(Code.FORBIDDEN, "politica", Reason.CONTACT_OPEN_POLICY)
