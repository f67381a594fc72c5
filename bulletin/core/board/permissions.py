"""Who may do what, according to the settings.  The answers depend on the log alone; even the time is that of the command.

Anybody can claim a name without a password.  On an open board, such a name may write where everybody may, and no more.  Only proven
names can be recognised as a post's author, own a channel, or read a private one.  A webhook can post to its channel, and do nothing else.
"""

from typing import Final

from bulletin.core.board.commands import Change, Kind, Proof
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    INVITED,
    MODERATOR,
    MUTED,
    OPEN,
    OWNER,
    PRIVATE,
    ROLE,
    RULES,
    TOPIC,
    Level,
)
from bulletin.core.board.state import Settings
from bulletin.core.errors import Code

_ADMINISTRATOR: Final = Proof.ADMINISTRATOR
_UNPROVEN: Final = Proof.OPEN
_ENDED: Final = Proof.ENDED
_WEBHOOK: Final = Proof.WEBHOOK
_ALSO_WHEN_MUTED: Final = frozenset(map(int, (Kind.LOGIN, Kind.SET, Kind.CANCEL_UPLOAD, Kind.WEBHOOK)))
_IN_A_CHANNEL: Final = frozenset(map(int, (Kind.PUBLISH, Kind.AMEND, Kind.REACT)))
_CHANNEL: Final = StreamKind.CHANNEL
# These are used for each post, and members of enumerations are slow to look up: see board.py.


def administers(settings: Settings, user: str, proof: Proof) -> bool:
    """Whether somebody may do everything."""
    if proof is _ADMINISTRATOR:
        return True
    return proof is not _UNPROVEN and settings.get(ADMINISTRATOR, "", user) is not None


def role_of(settings: Settings, user: str, proof: Proof, channel: str) -> str | None:
    if administers(settings, user, proof):
        return OWNER
    return None if proof is _UNPROVEN else settings.get(ROLE, channel, user)


def refusal(settings: Settings, kind: int, user: str, proof: Proof, target: str, time: float) -> Code | None:
    """Why somebody may not log in, or write, as this name; None: they may.

    :param time: of the command.
    """
    if proof is _ADMINISTRATOR:
        return None
    if proof is _ENDED or (proof is _UNPROVEN and (settings.protected(user) or settings.policy != OPEN)):
        return Code.NOT_AUTHORIZED
    if proof is _UNPROVEN and settings.is_webhook_name(user):
        return Code.NAME_IN_USE
    if kind in _ALSO_WHEN_MUTED:
        return None
    channel = target if kind in _IN_A_CHANNEL else ""
    if settings.muted(user, channel, time):
        return Code.MUTED
    if channel and settings.archived(channel):
        return Code.FORBIDDEN
    if (
        is_private(settings, channel)
        and proof is not _WEBHOOK
        and role_of(settings, user, proof, channel) is None
    ):
        return Code.FORBIDDEN
    return None


def may_amend(
    settings: Settings, user: str, proof: Proof, channel: str, author: str, *, deletes: bool, owned: bool
) -> bool:
    """Whether somebody may edit or delete a post.  Moderators can delete the posts of others, but not rewrite them.

    :param channel: empty for a private message.
    :param owned: see :class:`~bulletin.core.board.commands.Amendment`.
    """
    if proof is _UNPROVEN:
        return owned and user == author  # anybody could claim to have written it
    if user == author:
        return True
    return deletes and channel != "" and role_of(settings, user, proof, channel) in (OWNER, MODERATOR)


def may_change(settings: Settings, user: str, proof: Proof, change: Change) -> bool:
    rule = RULES[change.what]
    if administers(settings, user, proof):
        return True
    if rule.level is Level.SELF:
        return proof is not _UNPROVEN and change.whose == user
    if rule.level is Level.ADMINISTRATOR or not change.whose:
        return False
    if change.what == ROLE and change.which == user and change.value is None:
        return proof is not _UNPROVEN  # everybody may leave
    role = role_of(settings, user, proof, change.whose)
    if change.what == TOPIC and not _has_owner(settings, change.whose):
        return not is_private(settings, change.whose)
    if rule.level is Level.MODERATOR and role == MODERATOR:
        return change.what != MUTED or role_of(settings, change.which, Proof.TOKEN, change.whose) != OWNER
    return role == OWNER


def may_manage_webhooks(settings: Settings, user: str, proof: Proof, channel: str) -> bool:
    """Whether somebody may create, list and revoke the webhooks of a channel; without a channel, those of the whole board."""
    if role_of(settings, user, proof, channel) == OWNER:
        return True
    return channel != "" and not _has_owner(settings, channel) and not is_private(settings, channel)


def _has_owner(settings: Settings, channel: str) -> bool:
    return OWNER in settings.all_of(ROLE, channel).values()


def is_private(settings: Settings, channel: str) -> bool:
    """Whether only its members read a channel."""
    return channel in settings.places(PRIVATE)


def is_secret(settings: Settings, kind: StreamKind, stream: str) -> bool:
    """Whether only some users may read a channel or an inbox.  Then its posts are not published."""
    if settings.policy == INVITED:
        return True
    return is_private(settings, stream) if kind is _CHANNEL else settings.protected(stream)


def may_read(settings: Settings, reader: str, proof: Proof, kind: StreamKind, stream: str) -> bool:
    """Whether somebody may read a channel or an inbox.  Administrators have to make themselves members first, which others can see."""
    if proof is _UNPROVEN:
        return not is_secret(settings, kind, stream)
    if kind is StreamKind.INBOX:
        return not settings.protected(stream) or reader == stream
    return not is_private(settings, stream) or settings.get(ROLE, stream, reader) is not None
