"""Authorization and effects of role changes, shared by ``set``, batches and join links."""

from collections.abc import Collection, Mapping

from bulletin.core.board.access.audit_log import audit_side_effects
from bulletin.core.board.access.join_links import revoke_unauthorized_links
from bulletin.core.board.access.permissions import (
    is_managed_by_everybody,
    may_manage_webhooks,
    needs_role,
    rank_of,
    role_of,
)
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.arrivals import record_arrivals
from bulletin.core.board.handlers.joining_channels import finish_joining, finish_leaving
from bulletin.core.board.settings import BARRED, BOT_JOINED, MEMBER, MODERATOR, OWNER, ROLE, WEBHOOK
from bulletin.core.board.state import BoardState


def may_assign_role(settings: BoardSettings, actor: Actor, channel: str, user: str, role: object) -> bool:
    """Owners assign any role. A space's moderators also add and remove ordinary members."""
    own_role = role_of(settings, actor.user, actor.auth, channel)
    if own_role == MODERATOR and settings.spaces.space_of(channel):
        return is_enrolment(settings.roles.role_in(channel, user), role)
    return own_role == OWNER


def is_enrolment(old_role: object, new_role: object) -> bool:
    return old_role in (None, MEMBER) and new_role in (None, MEMBER)


def assign_role(board: BoardState, actor: Actor, channel: str, user: str, role: str | None) -> None:
    """Store or remove a role, with its consequences. The caller has made all checks."""
    previous = board.settings.roles.role_in(channel, user)
    if role != previous:
        board.settings.set(ROLE, channel, user, role)
    finish_role_change(board, actor, channel, user, had_role=previous is not None)


def _reads_without_joining(settings: BoardSettings, user: str, channel: str) -> bool:
    """Return whether a user can read a joinable channel without a role.

    Their bots then stay when they leave.
    """
    return channel in settings.channels.joinable and user not in settings.guests.names


def finish_role_change(board: BoardState, actor: Actor, channel: str, user: str, *, had_role: bool) -> None:
    """Update arrivals, bots and join links after a user's role was stored or removed."""
    settings = board.settings
    has_role = settings.roles.role_in(channel, user) is not None
    # A user without a role is in the channel if they have chosen to be notified there, and can leave too.
    if channel in settings.channels.joinable and not has_role and (had_role or user == actor.user):
        finish_leaving(settings, channel, user)
    if _reads_without_joining(settings, user, channel):
        if has_role and not had_role:
            finish_joining(board, actor, channel, user)
    elif had_role and not has_role:
        for bot in settings.bots.bots_of(user):
            if settings.roles.role_in(channel, bot):
                settings.set(ROLE, channel, bot, None)
                revoke_unauthorized_links(settings, bot)
    elif has_role and not had_role and needs_role(settings, user, channel):
        record_access(board, actor, settings.spaces.sharing_roster(channel), [user])
    if settings.spaces.space_of(channel):
        revoke_unauthorized_links(settings, user)
        _update_bar(settings, actor, channel, user, has_role=has_role)


def _update_bar(settings: BoardSettings, actor: Actor, space: str, user: str, *, has_role: bool) -> None:
    if has_role and settings.get(BARRED, space, user):
        settings.set(BARRED, space, user, None)
    elif not has_role and user != actor.user:
        # This includes non-members, or leaving first would evade a removal.
        settings.set(BARRED, space, user, True)


def webhooks_lost_by(settings: BoardSettings, user: str, channel: str) -> list[tuple[str, str]]:
    """Return the channel and id of each webhook that a user or their bots have created.

    :param channel: selects the channels that share its roster. If it is empty, all count.
    """
    roster_of = settings.spaces.roster_of
    return [
        place
        for name in sorted(settings.bots.with_bots(user))
        for place in settings.webhooks.created_by(name)
        if not channel or roster_of(place[0]) == roster_of(channel)
    ]


def webhooks_lost_with_role(
    settings: BoardSettings, actor: Actor, channel: str, user: str, old_role: object, new_role: object
) -> list[tuple[str, str]]:
    """Return the webhooks that go when somebody else removes or demotes a user.

    Having left first doesn't evade a removal, if the actor could revoke the webhooks anyway.
    An administrator keeps hers, since she manages webhooks without any role.
    """
    if user == actor.user or actor.revision < Gate.REMOVAL_REVOKES_WEBHOOKS:
        return []
    has_left = not (old_role or new_role) and may_manage_webhooks(settings, actor.user, actor.auth, channel)
    if not (has_left or rank_of(new_role) < rank_of(old_role)):
        return []
    kept = settings.webhooks.created_by(user) if settings.users.is_administrator(user) else []
    return [place for place in webhooks_lost_by(settings, user, channel) if place not in kept]


def webhooks_lost_with_roles(
    settings: BoardSettings, actor: Actor, channel: str, new_roles: Mapping[str, str | None]
) -> list[tuple[str, str]]:
    """Return the webhooks that these roles will cost once they are stored."""
    old_roles = settings.roles.roles_in(channel)
    return sorted(
        {
            place
            for user, role in new_roles.items()
            for place in webhooks_lost_with_role(settings, actor, channel, user, old_roles.get(user), role)
        }
    )


def webhooks_lost_with_dismissal(settings: BoardSettings, actor: Actor, user: str) -> list[tuple[str, str]]:
    """Return the webhooks that go when somebody else dismisses an administrator: those she can't manage then."""
    if user == actor.user or actor.revision < Gate.REMOVAL_REVOKES_WEBHOOKS:
        return []
    return [
        (channel, id_)
        for channel, id_ in webhooks_lost_by(settings, user, "")
        if settings.roles.stored_roles_in(channel).get(user) != OWNER
        and not is_managed_by_everybody(settings, channel)
    ]


def revoke_webhooks(settings: BoardSettings, actor: Actor, places: Collection[tuple[str, str]]) -> None:
    """Revoke and audit the webhooks that a change of roles costs."""
    revoked = [(WEBHOOK, place[0], settings.webhooks.name_of(*place) or "", None) for place in places]
    for place in places:
        settings.set(WEBHOOK, *place, None)
    audit_side_effects(settings, actor, revoked)


def demote_bots(settings: BoardSettings, actor: Actor, channel: str, user: str, previous: object) -> None:
    """After a demotion, lower the user's bots to the new role. Otherwise one could promote the user again."""
    role = settings.roles.role_in(channel, user)
    if actor.revision >= Gate.BOTS_DEMOTED_WITH_OWNERS and rank_of(role) < rank_of(previous):
        lowest = MEMBER if _reads_without_joining(settings, user, channel) else None
        _lower_bots(settings, channel, user, role or lowest)


def demote_former_administrators_bots(settings: BoardSettings, user: str) -> None:
    """Lower a user's bots to the user's own role, wherever somebody else is an owner."""
    own_names = settings.bots.with_bots(user)
    for channel in sorted(
        {each for bot in settings.bots.bots_of(user) for each in settings.roles.rosters[bot]}
    ):
        roles = settings.roles.stored_roles_in(channel)
        if any(role == OWNER and name not in own_names for name, role in roles.items()):
            _lower_bots(settings, channel, user, roles.get(user, MEMBER))


def _lower_bots(settings: BoardSettings, channel: str, user: str, role: str | None) -> None:
    for bot in settings.bots.bots_of(user):
        if rank_of(settings.roles.stored_roles_in(channel).get(bot)) > rank_of(role):
            settings.set(ROLE, channel, bot, role)
            revoke_unauthorized_links(settings, bot)


def record_access(board: BoardState, actor: Actor, channels: list[str], users: Collection[str]) -> None:
    """Record that users can read some channels from now on, which is where their news begins."""
    for user in sorted(users):
        record_arrivals(board, actor, channels, user)
        if board.settings.bots.owner_of(user):
            for channel in channels:
                board.settings.set(BOT_JOINED, channel, user, actor.clock)
