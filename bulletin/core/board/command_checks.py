"""Authenticates a command from the log, and checks it against its declaration before its handler runs."""

from typing import Any, Final

from bulletin.core.board.access.permissions import check_permission, is_free_name, may_read
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import COMMAND_RULES, POST, Access, Live, anybody, stream_kind_of
from bulletin.core.board.commands import AuthMethod, Command
from bulletin.core.board.contact_checks import check_contact
from bulletin.core.board.gates import Gate
from bulletin.core.board.guest_checks import check_guests
from bulletin.core.board.handlers import accounts, posts, sso
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import INVITE_ONLY, LAST_DELETED, TOKEN, WEBHOOK
from bulletin.core.board.state import BoardState
from bulletin.core.errors import CODE_BY_WIRE_NAME, Code, Refusal

_LOGINS: Final = (accounts.NewToken, sso.IdentityLogin)


def authenticate(settings: BoardSettings, command: Command) -> AuthMethod:
    """Authenticate a command again, because its token may have been revoked since it was proposed."""
    if not isinstance(command.auth, bytes):
        return command.auth
    token = command.auth.hex()
    if settings.get(TOKEN, command.user, token) is not None:
        return AuthMethod.TOKEN
    is_post = command.kind == posts.PUBLISH.kind
    if is_post and settings.webhooks.name_of(command.target, token) == command.user:
        return AuthMethod.WEBHOOK
    return AuthMethod.INVALID_TOKEN


def check_command(board: BoardState, command: Command, payload: Any, actor: Actor) -> None:
    """Refuse a command that its declaration doesn't allow."""
    rule, settings, auth = COMMAND_RULES[command.kind], board.settings, actor.auth
    target, code = rule.applies_to, None
    # Without restrictions, everybody may do everything. A login is how a user gets authenticated.
    if (auth or settings.has_restrictions) and type(payload) not in _LOGINS:
        code = _user_refusal(settings, command, payload, actor)
    if code is not None and (not target.before_user or _is_stranger(settings, actor)):
        raise Refusal(code, "user")
    findings = actor.findings
    if target is POST:
        _check_post_found(settings, command, payload, actor)
    elif findings.refusal and target.before_user:
        raise Refusal(CODE_BY_WIRE_NAME[findings.refusal], findings.field or None)
    target.check(board, actor, command, payload)
    if code is not None:
        raise Refusal(code, "user")
    # Being private and archived stops neither the operator nor an author's deletion.
    is_hidden = command.target in settings.trash.hidden and rule.needs is not Access.NONE
    if is_hidden or (rule.who is not anybody and not rule.who(settings, actor, command, payload)):
        raise Refusal(Code.FORBIDDEN, target.field)
    # The finding may depend on the target's settings, which only now are known to be the user's business.
    if findings.refusal:
        raise Refusal(CODE_BY_WIRE_NAME[findings.refusal], findings.field or None)
    check_guests(settings, actor, command, payload)
    if settings.contact_restriction:
        check_contact(board, actor, command, payload)
    if rule.precheck is not None:
        rule.precheck(board, actor, command, payload)


def _check_post_found(settings: BoardSettings, command: Command, payload: Any, actor: Actor) -> None:
    """Refuse a command about a post that is hidden from its user, missing or deleted."""
    if _is_others_private_message(settings, command, payload, actor):
        raise Refusal(Code.FORBIDDEN, POST.field)  # whether or not it exists
    if actor.findings.refusal:
        raise Refusal(CODE_BY_WIRE_NAME[actor.findings.refusal], actor.findings.field or None)
    if _is_overtaken_by_deletion(settings, command, payload, actor):
        raise Refusal(Code.NO_SUCH_POST, POST.field)


def _is_overtaken_by_deletion(settings: BoardSettings, command: Command, payload: Any, actor: Actor) -> bool:
    """Return whether a post that a command needs was deleted after the proposing server had read it."""
    deleted = settings.get(LAST_DELETED, command.target)
    if deleted is None or actor.revision < Gate.DELETIONS_RECHECKED:
        return False
    live = COMMAND_RULES[command.kind].live(payload, command.message)
    return (Live.POST in live and payload.seq in deleted) or (
        Live.ROOT in live and actor.findings.thread in deleted
    )


def _user_refusal(settings: BoardSettings, command: Command, payload: Any, actor: Actor) -> Code | None:
    rule = COMMAND_RULES[command.kind]
    code = check_permission(settings, rule, actor.user, actor.auth, command.target, command.time)
    if code is None:
        return (
            Code.MUTED if actor.auth is AuthMethod.WEBHOOK and _is_creator_muted(settings, command) else None
        )
    is_in_inbox = rule.applies_to is POST and stream_kind_of(payload) is StreamKind.INBOX
    if code is Code.FORBIDDEN and is_in_inbox and actor.user in settings.guests.names:
        return None  # An inbox has no roles. `_is_others_private_message` guards it instead.
    return None if code in (Code.MUTED, Code.FORBIDDEN) and posts.deletes_own_post(actor, command) else code


def _is_stranger(settings: BoardSettings, actor: Actor) -> bool:
    """Return whether a refusal must not tell the sender of a command which names exist."""
    is_outside = actor.auth is AuthMethod.UNAUTHENTICATED or actor.auth is AuthMethod.INVALID_TOKEN
    return is_outside and actor.revision >= Gate.DISCREET_REFUSALS and settings.policy == INVITE_ONLY


def _is_creator_muted(settings: BoardSettings, command: Command) -> bool:
    """Return whether the creator of the webhook that sent a command is muted."""
    if not isinstance(command.auth, bytes):
        return False  # the command does not say which webhook sent it
    creator = settings.get_all(WEBHOOK, command.target)[command.auth.hex()].creator
    return command.revision >= Gate.WIDER_SANCTIONS and settings.roles.is_muted(
        creator, command.target, command.time
    )


def _is_others_private_message(settings: BoardSettings, command: Command, payload: Any, actor: Actor) -> bool:
    """Return whether a command applies to a post in an inbox that its user may not read, and did not write."""
    return (
        actor.revision >= Gate.DISCREET_REFUSALS
        and stream_kind_of(payload) is StreamKind.INBOX
        and actor.auth is not AuthMethod.ADMINISTRATOR
        and not (actor.user and actor.findings.author == actor.user)
        and not may_read(settings, actor.user, actor.auth, StreamKind.INBOX, command.target)
        # Earlier, all members could read the inbox of a free name.
        and (actor.revision >= Gate.INBOXES_NEED_PASSWORDS or not is_free_name(settings, command.target))
    )
