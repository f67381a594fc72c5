"""The commands that extend a login, and that end a user's other logins."""

from typing import Final

import attrs

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.grants import grants_of
from bulletin.core.board.access.identities import (
    check_password_login,
    is_terminal_token,
    revoke_id_tokens,
    unlink,
)
from bulletin.core.board.actor import Actor
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, authenticated
from bulletin.core.board.commands import Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.email_addresses import forbid_resets
from bulletin.core.board.interruptions import stop_posts_of
from bulletin.core.board.results import Extended
from bulletin.core.board.settings import EMAIL, GRANTS_REVOKED, TERMINAL_TOKEN, TOKEN
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value

SHARED_LEASE_SECONDS: Final = 40 * 60
"""A shared computer's token expires this long after its last extension. It exceeds the page's idle timeout
plus its interval between extensions."""

SHARED_LOGIN_SECONDS_MAX: Final = 12 * 3600

"""The audit log's action, whose value is the number of revoked grants."""

_SECONDS_PER_DAY: Final = 86_400.0


def token_expiry(time: float, days: float, *, shared: bool) -> float:
    """Return when a token that is issued at ``time`` expires."""
    return time + (SHARED_LEASE_SECONDS if shared else days * _SECONDS_PER_DAY)


def _extend_login(board: BoardState, actor: Actor, command: Command, _payload: None) -> Extended:
    """Renew a login, or extend a shared computer's lease. Both also apply to the login's terminal token."""
    settings, user, login = board.settings, actor.user, _token_id_of(command)
    if is_terminal_token(settings, user, login):
        raise Refusal(Code.FORBIDDEN, "user")  # It would outlast the login that issued it.
    tokens = settings.logins.tokens(user)
    ids = [id_ for id_ in (login, settings.get(TERMINAL_TOKEN, user, login) or "") if id_ in tokens]
    if actor.revision >= Gate.LOGINS_RENEWED and (renewed := settings.logins.renewed(login, actor.time)):
        for id_ in ids:
            settings.set(TOKEN, user, id_, renewed._replace(device=tokens[id_].device))
        return Extended(is_renewable=True)
    # Any login but a shared computer's already outlasts this.
    expires_at = min(actor.time + SHARED_LEASE_SECONDS, tokens[login].issued_at + SHARED_LOGIN_SECONDS_MAX)
    for id_ in ids:
        if expires_at > tokens[id_].expires_at:
            settings.set(TOKEN, user, id_, tokens[id_]._replace(expires_at=expires_at))
    return Extended(is_renewable=False)


EXTEND_LOGIN: Final[CommandRule[None]] = CommandRule(
    kind=50, payload=None, handler=_extend_login,
    applies_to=BOARD, needs=Access.NONE, who=authenticated, when_muted=True, for_guests=True,
)  # fmt: skip


@value
class Revocation(Payload):
    """The payload of a command that ends all logins but its own, and stops the user's scheduled posts.

    :param revokes: whether it also revokes the user's grants, and resets by mail, whose id is ``email``.
    :param kept: the ids of the exceptions. A list of what to revoke would miss an intruder's latest grant.
    :param unlinks: whether it unlinks the user's identity. The proposing server has checked the password.
    """

    revokes: bool
    kept: list[str] = attrs.field(hash=False)
    unlinks: bool = False


def _end_logins(board: BoardState, actor: Actor, command: Command, revocation: Revocation) -> None:
    settings, kept = board.settings, set(revocation.kept)
    if revocation.unlinks:
        # Where single sign-on is required, a password must not be able to replace the identity.
        check_password_login(settings, actor.user, is_reset=False)
        unlink(settings, actor.user)
    for id_ in sorted(settings.get_all(TOKEN, actor.user).keys() - {_token_id_of(command)}):
        settings.set(TOKEN, actor.user, id_, None)
    revoke_id_tokens(settings, actor.user, actor.time)
    stop_posts_of(settings, actor.user, Reason.LOGINS_ENDED)
    if revocation.revokes and EMAIL not in kept:
        forbid_resets(settings, actor.user)
    grants = grants_of(settings, actor.user, actor.time) if revocation.revokes else []
    revoked = [grant for grant in grants if grant.id not in kept]
    for grant in revoked:
        settings.set(*grant.address, None)
    if revoked:
        audit(settings, actor, GRANTS_REVOKED, "", "", len(revoked))


END_LOGINS: Final = CommandRule(
    kind=51, payload=Revocation, handler=_end_logins,
    applies_to=BOARD, needs=Access.NONE, who=authenticated, when_muted=True, for_guests=True,
)  # fmt: skip


def _token_id_of(command: Command) -> str:
    if not isinstance(command.auth, bytes):
        raise Refusal(Code.NOT_AUTHORIZED, "user")
    return command.auth.hex()
