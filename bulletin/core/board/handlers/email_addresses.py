"""The commands that change a user's e-mail address and choices, and that issue a mailed reset link."""

from typing import Final

from bulletin.core.board.access.mailed_links import (
    DAY_SECONDS,
    is_resettable,
    next_link_expiry,
    revoke_mailed_links,
)
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, authenticated, operator_only
from bulletin.core.board.commands import Command, Payload
from bulletin.core.board.mail_values import MailedLink, StoredEmail
from bulletin.core.board.settings import EMAIL, LINKED_IDENTITY, MAILED_LINK, SUMMARIES_PAUSED
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value


@value
class ConfirmedAddress(Payload):
    """The payload of a command that stores an address. The proposing server has checked the mailed code."""

    address: str
    language: str
    key: str
    summaries: bool
    resets: bool


def _store_address(board: BoardState, actor: Actor, _command: Command, new: ConfirmedAddress) -> None:
    settings, user = board.settings, actor.user
    resets = new.resets and is_resettable(settings, user)
    revoke_mailed_links(settings, user)
    settings.discard(SUMMARIES_PAUSED, user)
    settings.set(
        EMAIL, user, "", StoredEmail(new.address, True, new.language, new.key, new.summaries, resets)
    )


CONFIRM_EMAIL: Final = CommandRule(
    kind=90, payload=ConfirmedAddress, handler=_store_address,
    applies_to=BOARD, needs=Access.NONE, who=authenticated, when_muted=True, for_guests=True,
)  # fmt: skip


def store_provider_address(settings: BoardSettings, user: str, address: str, language: str, key: str) -> None:
    """Store the address from an ID token. The user's own address, removal and unsubscription prevail."""
    old = settings.get(EMAIL, user)
    if old is None or (settings.get(SUMMARIES_PAUSED, user) is not None and not old.is_confirmed):
        settings.discard(SUMMARIES_PAUSED, user)
        settings.set(EMAIL, user, "", StoredEmail(address, language=language, key=key, summaries=True))
    elif old.address not in ("", address) and not old.is_confirmed:
        settings.set(EMAIL, user, "", old._replace(address=address, key=key, suspended_clock=0))


def forbid_resets(settings: BoardSettings, user: str) -> None:
    revoke_mailed_links(settings, user)
    if (email := settings.mail.email_of(user)).resets:
        settings.set(EMAIL, user, "", email._replace(resets=False))


def pause_mail(settings: BoardSettings, user: str) -> None:
    """Stop all mail to an address that may be an intruder's, until the user has looked at it."""
    forbid_resets(settings, user)
    if (email := settings.mail.email_of(user)).summaries:
        settings.set(EMAIL, user, "", email._replace(summaries=False))
        settings.set(SUMMARIES_PAUSED, user, "", True)


@value
class EmailChoices(Payload):
    """The payload of a command that changes a user's choices. None and an empty text keep a choice."""

    summaries: bool | None = None
    resets: bool | None = None
    language: str = ""
    removes: bool = False


def _change_choices(board: BoardState, actor: Actor, _command: Command, choices: EmailChoices) -> None:
    settings, user = board.settings, actor.user
    email = settings.mail.email_of(user)
    if choices.removes:
        settings.discard(SUMMARIES_PAUSED, user)
        revoke_mailed_links(settings, user)
        settings.set(EMAIL, user, "", None if settings.get(LINKED_IDENTITY, user) is None else StoredEmail())
        if email.address:
            board.note_erasure(actor)
        return
    if not email.address:
        raise Refusal(Code.INVALID_FIELD, "email", Reason.NO_EMAIL)
    if choices.resets and not (email.is_confirmed and is_resettable(settings, user)):
        raise Refusal(Code.FORBIDDEN, "resets", Reason.NO_RESET_BY_MAIL)
    if choices.summaries is not None:
        settings.discard(SUMMARIES_PAUSED, user)
        email = email._replace(summaries=choices.summaries, suspended_clock=0)
    if choices.resets is not None:
        email = email._replace(resets=choices.resets)
    if not email.resets:
        revoke_mailed_links(settings, user)
    settings.set(EMAIL, user, "", email._replace(language=choices.language or email.language))


CHANGE_EMAIL_CHOICES: Final = CommandRule(
    kind=91, payload=EmailChoices, handler=_change_choices,
    applies_to=BOARD, needs=Access.NONE, who=authenticated, when_muted=True, for_guests=True,
)  # fmt: skip


@value
class Unsubscription(Payload):
    """The payload of a command that stops the summaries for the address with this key.

    :param is_suspension: whether the mail server keeps refusing the address.
    """

    key: str
    is_suspension: bool = False


def _unsubscribe(board: BoardState, actor: Actor, _command: Command, stop: Unsubscription) -> None:
    settings = board.settings
    if user := settings.mail.user_by_key.get(stop.key):  # The address may have changed meanwhile.
        old = settings.mail.email_of(user)
        new = (
            old._replace(suspended_clock=actor.clock) if stop.is_suspension else old._replace(summaries=False)
        )
        settings.set(EMAIL, user, "", new)


UNSUBSCRIBE: Final = CommandRule(
    kind=92, payload=Unsubscription, handler=_unsubscribe,
    applies_to=BOARD, needs=Access.NONE, who=operator_only, when_muted=True,
)  # fmt: skip


@value
class NewMailedLink(Payload):
    """The payload of a command that issues a reset link for the user ``target``: its :func:`token_id`."""

    id: str


def _issue_link(board: BoardState, actor: Actor, command: Command, new: NewMailedLink) -> None:
    settings, user = board.settings, command.target
    expires_at = next_link_expiry(settings, user, actor.time)
    if expires_at is None:
        raise Refusal(Code.FORBIDDEN, "qual", Reason.NO_RESET_BY_MAIL)
    for id_, link in sorted(settings.get_all(MAILED_LINK, user).items()):
        if abs(actor.time - link.issued_at) >= DAY_SECONDS:  # A wrong date may have put it in the future.
            settings.set(MAILED_LINK, user, id_, None)
    settings.set(MAILED_LINK, user, new.id, MailedLink(actor.time, expires_at))


ISSUE_MAILED_LINK: Final = CommandRule(
    kind=93, payload=NewMailedLink, handler=_issue_link,
    applies_to=BOARD, needs=Access.NONE, who=operator_only, when_muted=True,
)  # fmt: skip
