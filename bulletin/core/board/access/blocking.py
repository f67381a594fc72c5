"""Block lists. A block also covers the blocked person's bots and webhooks.

Commands that reach a user privately call `check_reachable`. Posts in channels are accepted, and
:mod:`bulletin.core.board.attention` ignores them. No gate is needed, since no earlier level stores a block.
"""

from collections.abc import Iterable, Set as AbstractSet

from bulletin.core.board.access.permissions import has_admin_rights, may_read, rank_of
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import BLOCKED
from bulletin.core.errors import Code, Reason, Refusal


def is_reachable(settings: BoardSettings, sender: str, recipient: str) -> bool:
    blocked = settings.get_all(BLOCKED, recipient)
    return not (blocked and (sender in blocked or settings.bots.owner_of(sender) in blocked))


def check_reachable(settings: BoardSettings, sender: str, recipient: str, field: str) -> None:
    """Refuse a command if its recipient has blocked its sender. The refusal doesn't mention a block."""
    if not is_reachable(settings, sender, recipient):
        raise Refusal(Code.FORBIDDEN, field, Reason.UNREACHABLE)


def may_enrol(settings: BoardSettings, actor: Actor, user: str) -> bool:
    """Return whether a user's blocks let the actor add or promote them. Administrators are exempt."""
    return is_reachable(settings, actor.user, user) or has_admin_rights(settings, actor.user, actor.auth)


def check_promotion(
    settings: BoardSettings, actor: Actor, channel: str, user: str, role: object, field: str
) -> None:
    """Refuse a first or higher role for a user who has blocked the actor."""
    if may_enrol(settings, actor, user):
        return
    if rank_of(role) > rank_of(settings.roles.role_in(channel, user)):
        raise Refusal(Code.FORBIDDEN, field, Reason.UNREACHABLE)


def blocked_authors(settings: BoardSettings, user: str) -> frozenset[str]:
    """Return the people whom a user has blocked, and their bots."""
    return frozenset(
        name for person in settings.get_all(BLOCKED, user) for name in settings.bots.with_bots(person)
    )


def blocked_webhooks(
    settings: BoardSettings, user: str, accounts: Iterable[str]
) -> frozenset[tuple[str, str]]:
    """Return the channel and name of the blocked accounts' webhooks, in channels that the user may read."""
    return frozenset(
        (channel, name)
        for account in accounts
        for channel, name in settings.webhooks.ever_created[account]
        # A person may have registered the name of a revoked webhook.
        if not settings.users.has_password(name)
        and may_read(settings, user, AuthMethod.TOKEN, StreamKind.CHANNEL, channel)
    )


def possible_blockers(settings: BoardSettings, author: str, among: AbstractSet[str]) -> set[str]:
    """Return those of some users whose blocks may cover an author."""
    return {
        blocker
        for account in (author, *settings.webhooks.creators[author])
        for name in (account, settings.bots.owner_of(account))
        for blocker in settings.attention.blockers[name]
        if blocker in among
    }
