"""Rejects new names that look like existing ones, and suggests corrections for misspelled names."""

import attrs

from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.settings import RULES
from bulletin.core.board.state_machine import Board
from bulletin.core.board.validation import is_blank, look
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.wire.requests import (
    CreateChannel,
    CreateWebhook,
    Enter,
    Login,
    Publish,
    Send,
    Set,
    Write,
)


def misspelt(board: Board, request: Write) -> Refusal | None:
    """Refuse a write that would create a name which looks like an existing one, or blank.

    A `careful` write is also refused if a new name differs from another in capitals only, or if its channel or receiver does not exist but
    a similar one does.  Each change of a setting counts as careful.

    The check knows only the names that this server has applied.  So two similar names can still be created at the same moment.
    """
    careful = getattr(request, "careful", isinstance(request, Set))
    if (
        not careful
        and not isinstance(request, CreateChannel | CreateWebhook)
        and board.has_user(request.user)
    ):
        return None  # nearly every request: it creates no name
    for kind, name, field, makes in _names_in(request):
        if board.has_channel(name) if kind is StreamKind.CHANNEL else board.has_user(name):
            continue
        if field == "qual" and board.settings.is_webhook_name(name):  # it is no user, but can be muted
            continue
        if makes and is_blank(name):
            return Refusal(Code.INVALID_FIELD, field, Reason.EMPTY)
        similar = board.similar(kind, name)
        if similar is None or not (careful or (makes and look(similar) == look(name))):
            continue
        return (
            Refusal(Code.SIMILAR_NAME, field, similar=similar) if makes else missing(board, kind, name, field)
        )
    return None


def _names_in(request: Write) -> tuple[tuple[StreamKind, str, str, bool], ...]:
    """Kind, name and field of each name in a write, and whether the write makes that name."""
    match request:
        case Login(user) | Enter(user):
            return ((StreamKind.INBOX, user, "user", True),)
        case CreateChannel(_, channel):
            return ((StreamKind.CHANNEL, channel, "canal", True),)
        case Publish(user, channel):
            return (StreamKind.CHANNEL, channel, "canal", False), (StreamKind.INBOX, user, "user", True)
        case Send(user, receiver):
            return (StreamKind.INBOX, receiver, "receptor", False), (StreamKind.INBOX, user, "user", True)
        case CreateWebhook(_, channel, name):
            return (StreamKind.CHANNEL, channel, "canal", False), (StreamKind.INBOX, name, "nome", True)
        case Set(_, what, channel, which):
            place = ((StreamKind.CHANNEL, channel, "canal", False),) if channel else ()
            return (*place, (StreamKind.INBOX, which, "qual", False)) if RULES[what].names else place
    return ()


def suggesting(board: Board, request: Write, refusal: Refusal) -> Refusal:
    """The refusal of a write, with the name that was probably meant if the one in the request does not exist."""
    for kind, name, field, makes in _names_in(request):
        if field == refusal.field and not makes:
            return attrs.evolve(refusal, similar=board.similar(kind, name))
    return refusal


def missing(board: Board, kind: StreamKind, name: str, field: str) -> Refusal:
    """The refusal of a request for a channel or a user that does not exist."""
    code = Code.NO_SUCH_CHANNEL if kind is StreamKind.CHANNEL else Code.NO_SUCH_USER
    return Refusal(code, field, similar=board.similar(kind, name))
