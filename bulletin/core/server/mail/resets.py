"""Handles "Forgot your password?". A job does the work, so that the answer's delay tells nothing."""

from typing import Final

from bulletin.core.board.access.mailed_links import find_mailed_link, next_link_expiry
from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers.email_addresses import ISSUE_MAILED_LINK, NewMailedLink
from bulletin.core.board.settings import MAILED_LINK
from bulletin.core.board.state import BoardState
from bulletin.core.input_checks.email_addresses import normalize_address
from bulletin.core.input_checks.imitations import UserName, check_names
from bulletin.core.operations.email import RequestReset
from bulletin.core.operations.mail import MailState
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.mail.context import MailContext
from bulletin.core.server.mail.gateway import ResetOffer
from bulletin.core.server.request_steps import NextTurn, Request, internal_request


def _users_named_by(board: BoardState, typed: str) -> list[str]:
    """Return the users with this address, and the one whom the login form would take or suggest."""
    address = normalize_address(typed.rpartition("<")[2])  # Mail programs copy "Ana <address>".
    users = board.settings.mail.users_with_resets_to(address or "")
    for spelling in dict.fromkeys((typed, typed.strip().removeprefix("@"))):
        refusal = check_names(board, [UserName(spelling, "user", may_create=True)], careful=True, asks=True)
        name = refusal.similar if refusal is not None and refusal.similar else spelling
        if board.has_user(name):
            return [*users, name]
    return users


class Resets:
    """Issues and mails the reset links that were asked for."""

    def __init__(self, mail: MailContext) -> None:
        self._mail = mail
        self._asked: Final[dict[str, None]] = {}
        """An ordered set of existing names, so invented ones take no room."""
        self._is_issuing = False

    async def request_reset(self, context: RequestContext, operation: RequestReset) -> Result:
        self._mail.require_on()
        self._asked.update(dict.fromkeys(_users_named_by(context.board, operation.which)))
        return Noted()

    def tick(self) -> Request | None:
        if self._is_issuing or not self._asked:
            return None
        self._is_issuing = True
        request = internal_request()
        request.steps = self._issue_all()
        return request

    async def _issue_all(self) -> Result:
        try:
            for user in list(self._asked):
                del self._asked[user]
                await self._issue(user)
                await NextTurn()
        finally:
            self._is_issuing = False
        return Noted()

    async def _issue(self, user: str) -> None:
        mail, outbox = self._mail, self._mail.require_on()
        if mail.settings.guests.has_ended(user, mail.time()):  # The board would refuse the link.
            return
        # Clicks during an outage of the mail server must not use up the day's links.
        if outbox.release((ResetOffer, user)) or next_link_expiry(mail.settings, user, mail.time()) is None:
            return
        key = mail.new_key()
        id_ = token_id(key)
        await mail.propose(ISSUE_MAILED_LINK.draft(user, NewMailedLink(id_)))
        if link := mail.settings.get(MAILED_LINK, user, id_):  # The next command may have revoked it.
            email, hours = mail.settings.mail.email_of(user), round(link.expires_at - link.issued_at) // 3600
            outbox.enqueue(
                (ResetOffer, user),
                mail.new_mail(email.address, email.language, ResetOffer(user, key, hours)),
                lambda: (
                    mail.state is MailState.ON and bool(find_mailed_link(mail.settings, id_, mail.time()))
                ),
            )

    def register(self, features: Features) -> None:
        features.handle(RequestReset, self.request_reset)
