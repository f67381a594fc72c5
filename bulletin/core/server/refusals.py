"""Adapts a refusal to what its recipient may know."""

from collections.abc import Callable
from typing import Final

import attrs

from bulletin.core.board.access.guests import sees
from bulletin.core.board.access.permissions import closing_reason, may_read, role_of
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import (
    AuthMethod,
)
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import INVITE_ONLY, SPACE_TITLE, TITLE
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.table import SECRETS, BaseRequest, Credential, Write
from bulletin.core.server.auth.removed_logins import is_from_removed_user
from bulletin.core.server.request_steps import Request

_LOGINS_BY_NAME: Final = Credential.NAME, Credential.PASSWORD

_TELLING_CODES: Final = Code.USER_REMOVED, Code.ID_REUSED
"""These would tell a stranger about names. A refused request uses up its id only if no similar name exists."""

_DESCRIBING_A_CHANNEL: Final = Code.FORBIDDEN, Code.NAME_IN_USE, Code.NO_SUCH_CHANNEL, Code.NO_SUCH_POST
"""A refusal with one of these codes can reveal a channel's state, such as being in the trash."""

_NAMING_A_SPACE: Final = (
    Reason.ROLE_OF_SPACE,
    Reason.SPACE_IS_PRIVATE,
    Reason.SPACE_IN_USE,
    Reason.SPACE_ARCHIVED,
    Reason.ARCHIVES_WHOLE_SPACE,
)


def adjust_refusal(settings: BoardSettings, request: Request, refusal: Refusal, time: float) -> Refusal:
    """Adjust the details of a refusal to the user's read permissions.

    A guest gets the same refusal for every channel that is not theirs, whatever its state.
    A suggested similar name is removed if it would reveal a private channel. If a write is forbidden in
    a channel that the user may read, and the channel is closed for a reason, the refusal gives it.
    """
    auth = (
        AuthMethod.UNAUTHENTICATED if request.auth_method is AuthMethod.INVALID_TOKEN else request.auth_method
    )

    def is_readable(channel: str) -> bool:
        return may_read(settings, request.user, auth, StreamKind.CHANNEL, channel)

    if _refuses_sender(refusal) and (reason := _why_access_ended(settings, request, time)):
        return attrs.evolve(refusal, reason=reason)
    if refusal.code in _TELLING_CODES and _is_from_stranger(settings, request.operation, auth):
        refusal = Refusal(Code.NOT_AUTHORIZED, "user")
    if _wants_removed_name(settings, request.operation, refusal):
        # A namesake must be told neither to ask for that account, nor that it may be theirs.
        return attrs.evolve(refusal, similar=None, reason=Reason.NAME_OF_REMOVED_USER)
    if discreet := _without_channel_state(settings, request, refusal):
        return discreet
    if refusal.reason in _NAMING_A_SPACE:
        space = _refusing_space(settings, request.operation, refusal)
        return attrs.evolve(refusal, space=space) if role_of(settings, request.user, auth, space) else refusal
    similar = refusal.similar
    is_hidden = similar is not None and _is_hidden_from_guest(settings, request.user, similar)
    if similar is not None and not is_hidden and (reason := settings.trash.reason_for(similar)):
        return attrs.evolve(refusal, similar=None, reason=reason)
    if similar is not None and (
        is_hidden
        or settings.users.is_erased(similar)
        or (_has_title(settings, similar) and not is_readable(similar))
    ):
        # The suggestion would reveal a hidden or erased name, or which private channel has a guessed title.
        return attrs.evolve(refusal, similar=None)
    if refusal.code is Code.NOT_AUTHORIZED:
        return attrs.evolve(refusal, reason=_reason_to_log_in(settings, request, refusal))
    return _with_closing_reason(settings, request.operation, refusal, is_readable)


def _with_closing_reason(
    settings: BoardSettings, operation: object, refusal: Refusal, is_readable: Callable[[str], bool]
) -> Refusal:
    if refusal.reason is not None or not isinstance(operation, Write) or operation.operation.by_webhook:
        return refusal
    draft = operation.draft() if refusal.code is Code.FORBIDDEN else None
    reason = (
        closing_reason(settings, draft.target, draft.rule.needs, is_readable=is_readable(draft.target))
        if draft
        else None
    )
    return attrs.evolve(refusal, reason=reason)


def _without_channel_state(settings: BoardSettings, request: Request, refusal: Refusal) -> Refusal | None:
    """Return what replaces a refusal that would describe a hidden channel to a guest, or None."""
    if request.user not in settings.guests.names or refusal.code not in _DESCRIBING_A_CHANNEL:
        return None
    named = list(filter(settings.channels.exists, _named_channels(request.operation)))
    if any(request.user not in settings.roles.stored_roles_in(name) for name in named):
        return Refusal(Code.FORBIDDEN, definite=refusal.definite)
    if not named and refusal.reason in (Reason.IN_TRASH, Reason.BEING_DELETED):
        # The guest has guessed a hidden channel's title, and must not learn that channel's state.
        return attrs.evolve(refusal, reason=None)
    return None


def _named_channels(operation: object) -> list[str]:
    """Return the names in the fields by which requests address a channel or a space."""
    fields = getattr(operation, "query", operation)  # A request for history keeps them in its page's query.
    return [getattr(fields, field, None) or "" for field in ("channel", "space", "stream")]


def _reason_to_log_in(settings: BoardSettings, request: Request, refusal: Refusal) -> Reason | None:
    if request.token:
        return Reason.INVALID_TOKEN
    provider = settings.logins.provider
    return refusal.reason or (Reason.SSO_REQUIRED if provider and provider.required_since else None)


def _why_access_ended(settings: BoardSettings, request: Request, time: float) -> Reason | None:
    if is_from_removed_user(settings, request):
        return Reason.REMOVED_FROM_BOARD
    holder = settings.logins.token_owner(request.token, 0.0)
    return Reason.GUEST_ENDED if holder and settings.guests.has_ended(holder, time) else None


def _is_hidden_from_guest(settings: BoardSettings, user: str, name: str) -> bool:
    """Return whether a user is a guest who may not learn of a person or a channel."""
    if user not in settings.guests.names or settings.roles.role_in(name, user):
        return False
    return not (settings.users.has_password(name) and sees(settings, user, name))


def _refuses_sender(refusal: Refusal) -> bool:
    return refusal.code is Code.NOT_AUTHORIZED or (refusal.code, refusal.field) == (Code.USER_REMOVED, "user")


def _is_from_stranger(settings: BoardSettings, operation: object, auth: AuthMethod) -> bool:
    """Return whether an invite-only board got a request without credentials. A login's handler decides itself."""
    return (
        settings.policy == INVITE_ONLY
        and auth is AuthMethod.UNAUTHENTICATED
        and isinstance(operation, BaseRequest)
        and operation.credential not in SECRETS
    )


def _wants_removed_name(settings: BoardSettings, operation: object, refusal: Refusal) -> bool:
    """Return whether a login failed because a removed or erased user has its name, or a similar one."""
    if not isinstance(operation, BaseRequest) or operation.credential not in _LOGINS_BY_NAME:
        return False
    if refusal.code is Code.SIMILAR_NAME:
        return settings.users.is_banned(refusal.similar or "")
    return refusal.code is Code.USER_REMOVED and refusal.reason is None


def _has_title(settings: BoardSettings, channel: str) -> bool:
    return channel in settings.by_subject(TITLE) or channel in settings.by_subject(SPACE_TITLE)


def _refusing_space(settings: BoardSettings, operation: object, refusal: Refusal) -> str:
    """Return the space of the request's channel, or the one that it names, whichever field is at fault."""
    if refusal.field == "canal":
        return settings.spaces.roster_of(getattr(operation, "channel", ""))
    return operation.named_space() if isinstance(operation, BaseRequest) else ""
