"""Keeps bots out of the private channels that their owners can neither read nor join.

Whoever has a bot's token reads what it reads. Many commands can take an owner's access away, so the rule is
enforced after each, from the settings that it has changed. Group conversations are exempt, like private
messages: their members chose to write to the bot. For a guest's bots, every channel counts as private.
"""

from collections.abc import Collection, Iterable

from bulletin.core.board.access.join_links import revoke_unauthorized_links
from bulletin.core.board.access.permissions import is_private
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.roles import assign_role
from bulletin.core.board.settings import ADMINISTRATOR, BOT, GUEST, MEMBER, OWNER, PRIVATE, ROLE
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal


def check_bots_may_join(settings: BoardSettings, actor: Actor, channel: str, users: Collection[str]) -> None:
    """Refuse to add users to a private channel if one is a bot whose owner would have no access."""
    if actor.revision >= Gate.BOTS_FOLLOW_OWNERS and any(
        _owner_lacks_access(settings, channel, user) and settings.bots.owner_of(user) not in users
        for user in users
    ):
        raise Refusal(Code.FORBIDDEN, BOT, Reason.BOT_OWNER_OUTSIDE)


def enforce_after_command(board: BoardState, actor: Actor) -> None:
    """Check the bots that a command has affected. `finish_role_change` covers an owner who leaves."""
    settings = board.settings
    if actor.revision < Gate.BOTS_FOLLOW_OWNERS or not settings.by_subject(BOT):
        return
    affected: set[tuple[str, str]] = set()
    for row in settings.added_or_removed:
        if row.setting == ROLE and row.value:
            affected.add((row.subject, row.which))
        elif row.setting == PRIVATE and row.value:
            affected.update((row.subject, user) for user in settings.roles.roles_in(row.subject))
        elif row.setting == GUEST and row.value:
            affected.update(_memberships(settings, settings.bots.bots_of(row.subject)))
        elif row.setting == ADMINISTRATOR and not row.value:
            affected.update(_memberships(settings, settings.bots.bots_of(row.which)))
    for channel, user in sorted(affected):
        _enforce(board, actor, channel, user, may_admit_owner=user == actor.user)


def enforce_at_upgrade(board: BoardState, actor: Actor) -> None:
    for channel, bot in _memberships(board.settings, board.settings.by_subject(BOT)):
        _enforce(board, actor, channel, bot, may_admit_owner=True)


def enforce_in_channel(board: BoardState, actor: Actor, channel: str) -> None:
    """Check the bots of a restored channel, whose roster no command has checked while it was hidden."""
    for bot in sorted(filter(board.settings.bots.owner_of, board.settings.roles.roles_in(channel))):
        _enforce(board, actor, channel, bot, may_admit_owner=False)


def _enforce(board: BoardState, actor: Actor, channel: str, bot: str, *, may_admit_owner: bool) -> None:
    """Remove a bot whose owner has no access, or admit its owner if the channel is the bot's alone."""
    settings, roster = board.settings, board.settings.spaces.roster_of(channel)
    needs_role = is_private(settings, roster) or settings.guests.is_marked(bot)
    if not needs_role or settings.groups.is_group(roster):
        return
    if not (_owner_lacks_access(settings, roster, bot) and settings.roles.role_in(roster, bot)):
        return
    channel_owners = [user for user, role in settings.roles.roles_in(roster).items() if role == OWNER]
    if may_admit_owner and channel_owners == [bot]:
        assign_role(board, actor, roster, settings.bots.owner_of(bot), MEMBER)
    else:
        settings.set(ROLE, roster, bot, None)
        revoke_unauthorized_links(settings, bot)


def _owner_lacks_access(settings: BoardSettings, channel: str, user: str) -> bool:
    owner = settings.bots.owner_of(user)
    return bool(owner) and not (
        settings.roles.role_in(channel, owner) or settings.users.is_administrator(owner)
    )


def _memberships(settings: BoardSettings, bots: Iterable[str]) -> list[tuple[str, str]]:
    return sorted((channel, bot) for bot in bots for channel in settings.roles.channels_of(bot))
