"""Commands that add and revoke *bots*: accounts that belong to a member, and have a token but no password.

A revoked bot keeps its name, its owner and its roles, so adding it again replaces a leaked token.
"""

from typing import Final

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.join_links import revoke_join_links_of
from bulletin.core.board.access.permissions import has_admin_rights
from bulletin.core.board.access.shares import take_share
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import ChangeRule, SettingChange, on_change
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, anybody
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.webhooks import revoke_webhooks_of
from bulletin.core.board.model import StreamKind
from bulletin.core.board.results import Registered
from bulletin.core.board.setting_values import StoredToken
from bulletin.core.board.settings import BOT, BOTS_RESERVED, PASSWORD, TOKEN, USER_SHARE
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import BOTS_PER_OWNER_MAX
from bulletin.core.value_class import value

_NO_PASSWORD_MATCHES: Final = b"bot"
"""A bot's verifier. Having one gives its name and its inbox the protection of an account."""

_ALL_BOTS: Final = "bots"
"""All bots hold one share of the users together, or they would multiply an invitation's share."""

_DEVICE: Final = "bot"
_TOKEN_SECONDS: Final = 100 * 365 * 86_400


@value
class BotToken(Payload):
    """The payload of a command that adds a bot: the :func:`token_id` of its token."""

    id: str


def _check_owner(settings: BoardSettings, actor: Actor) -> None:
    if actor.auth is not AuthMethod.TOKEN:
        raise Refusal(Code.NOT_AUTHORIZED, "user")
    if settings.bots.owner_of(actor.user):
        raise Refusal(Code.FORBIDDEN, BOT, Reason.NOT_FOR_BOTS)
    if settings.get(BOTS_RESERVED) and not settings.users.is_administrator(actor.user):
        raise Refusal(Code.FORBIDDEN, BOTS_RESERVED, Reason.BOTS_RESERVED)


def _check_name(board: BoardState, owner: str, name: str) -> None:
    """Refuse a name unless it is new, or that of one of the owner's revoked bots."""
    settings = board.settings
    has_enough = len(settings.bots.bots_of(owner)) >= BOTS_PER_OWNER_MAX
    if settings.bots.owner_of(name) == owner:
        if settings.users.is_banned(name):
            raise Refusal(Code.USER_REMOVED, "nome")
        if settings.get_all(TOKEN, name):
            raise Refusal(Code.NAME_IN_USE, BOT, Reason.BOT_EXISTS)
    elif (
        name in board.streams.by_name
        or settings.webhooks.has_name(name)
        or settings.users.by_display_name(name)
    ):
        raise Refusal(Code.NAME_IN_USE, "nome")
    elif board.streams.is_at_user_limit():
        raise Refusal(Code.FULL, "nome", Reason.TOO_MANY_USERS)
    elif has_enough and not settings.users.is_administrator(owner):
        raise Refusal(Code.FULL, BOT, Reason.TOO_MANY_BOTS)


def _add_bot(board: BoardState, actor: Actor, command: Command, token: BotToken) -> Registered:
    settings, name = board.settings, command.target
    _check_owner(settings, actor)
    _check_name(board, actor.user, name)
    if settings.logins.token_owner(token.id, 0.0) is not None:
        raise Refusal(Code.INVALID_FIELD, "chave")
    if not board.has_user(name):
        take_share(settings, actor, USER_SHARE, "nome", holder=_ALL_BOTS)
    existed = board.create_stream(StreamKind.INBOX, name, actor.position)
    settings.set(BOT, name, "", actor.user)
    settings.set(PASSWORD, name, "", _NO_PASSWORD_MATCHES)
    settings.set(TOKEN, name, token.id, StoredToken(_DEVICE, actor.time, actor.time + _TOKEN_SECONDS))
    audit(settings, actor, BOT, "", name, True)
    return Registered(existed=existed)


ADD_BOT: Final = CommandRule(
    kind=23, payload=BotToken, handler=_add_bot,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=False,
)  # fmt: skip


def revoke_tokens(settings: BoardSettings, bot: str) -> None:
    """Revoke a bot's token, and the webhooks and join links that it has created."""
    for token in sorted(settings.get_all(TOKEN, bot)):
        settings.set(TOKEN, bot, token, None)
    revoke_webhooks_of(settings, bot)
    revoke_join_links_of(settings, bot)  # This needs no gate: earlier levels have no join links.


def _revoke_bot(board: BoardState, actor: Actor, command: Command, _payload: None) -> None:
    settings, name = board.settings, command.target
    owner = settings.bots.owner_of(name)
    if not owner:
        raise Refusal(Code.NO_SUCH_USER, BOT, Reason.NO_SUCH_BOT)
    is_owner = actor.auth is AuthMethod.TOKEN and actor.user == owner
    if not (is_owner or has_admin_rights(settings, actor.user, actor.auth)):
        raise Refusal(Code.FORBIDDEN, "nome")
    if settings.get_all(TOKEN, name):
        audit(settings, actor, BOT, "", name, None)
    revoke_tokens(settings, name)


REVOKE_BOT: Final[CommandRule[None]] = CommandRule(
    kind=24, payload=None, handler=_revoke_bot,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=True, for_guests=True,
)  # fmt: skip


def _finish_logout(board: BoardState, actor: Actor, change: SettingChange, previous: object) -> None:
    """A bot without a token is listed as revoked, so its owner would not revoke what it has created."""
    is_bot = board.settings.bots.owner_of(change.subject)
    if is_bot and previous is not None and actor.revision >= Gate.BOT_LOGOUT_REVOKES:
        revoke_tokens(board.settings, change.subject)


on_change(TOKEN, ChangeRule(effect=_finish_logout))
