"""Handles the requests with which users add, confirm, change and unsubscribe their addresses."""

from collections import Counter, deque
from hmac import compare_digest
from typing import Final

import attrs

from bulletin.core.board.access.identities import can_log_in_with_password
from bulletin.core.board.access.mailed_links import DAY_SECONDS, is_resettable
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.email_addresses import (
    CHANGE_EMAIL_CHOICES,
    CONFIRM_EMAIL,
    UNSUBSCRIBE,
    ConfirmedAddress,
    EmailChoices,
    Unsubscription,
)
from bulletin.core.board.settings import BOT
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.email_addresses import mailbox_of
from bulletin.core.languages import ENGLISH
from bulletin.core.operations.basics import PasswordLogin
from bulletin.core.operations.email import (
    ChangeEmailOptions,
    ConfirmEmail,
    EmailShown,
    SetEmail,
    ShowEmail,
    StopSummaries,
)
from bulletin.core.operations.mail import MailState
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.server.auth.login import PasswordLogins
from bulletin.core.server.auth.throttle import FAILED_GUESSES_MAX, Throttle
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.mail.context import MailContext
from bulletin.core.server.mail.gateway import Confirmation
from bulletin.core.server.reading.read_access import Askers, forbidden, resolves
from bulletin.core.server.request_steps import CATCH_UP, Request

CODE_DIGITS: Final = 8
CODE_MINUTES: Final = 30

CODES_PER_ACCOUNT_MAX: Final = 5
CODES_PER_MAILBOX_MAX: Final = 10
"""The daily limits. A mailbox's is higher, so that no single account can use it up."""

UNCONFIRMED_SENDING_MINUTES: Final = 20
"""A day's unconfirmed codes may take this long at the mail rate: 600 codes at 30 mails a minute.

Otherwise many new accounts could mail strangers all day, and use up the quota that resets and summaries need.
"""


@resolves(ShowEmail, Askers.MEMBERS_AND_GUESTS)
def _show_email(board: StateMachine, request: Request, _query: ShowEmail) -> EmailShown:
    settings, user = board.settings, request.user
    if not user:
        raise forbidden(request)
    email, may_reset = settings.mail.email_of(user), is_resettable(settings, user)
    return EmailShown(
        address=email.address,
        language=email.language,
        summaries=email.summaries,
        resets=email.resets and may_reset,
        is_confirmed=email.is_confirmed,
        is_suspended=settings.mail.is_suspended(email),
        may_reset=may_reset,
        needs_password=can_log_in_with_password(settings, user),
    )


@attrs.define
class _Pending:
    """An address that awaits its code.

    :param token: the id of the login that may confirm it.
    :param asked_by: identifies the request that caused the mail, whose retries send no other.
    :param used_by: identifies the request that has used the code, whose retries succeed too.
    """

    address: ConfirmedAddress
    code: str
    token: str
    expires_at: float
    asked_by: str
    used_by: str = ""


class Addresses:
    """Keeps each user's unconfirmed address, and counts the codes of the last day."""

    def __init__(self, mail: MailContext, passwords: PasswordLogins) -> None:
        self._mail, self._passwords = mail, passwords
        self._pending: Final[dict[str, _Pending]] = {}
        self._guesses: Final = Throttle(FAILED_GUESSES_MAX)
        self._sent: Final[deque[tuple[float, str, str]]] = deque()
        self._unconfirmed: deque[tuple[float, str, str]] = deque()
        """Both hold the time, the user and the mailbox of each code, oldest first."""
        self._by_account: Final[Counter[str]] = Counter()
        self._by_mailbox: Final[Counter[str]] = Counter()

    async def set_email(self, context: RequestContext, operation: SetEmail) -> Result:
        request, user = context.request, _person_of(context)
        outbox = self._mail.require_on()
        await self._check_password(context, operation.password)
        if operation.resets and not is_resettable(context.board.settings, user):
            raise Refusal(Code.FORBIDDEN, "resets", Reason.NO_RESET_BY_MAIL)
        earlier = self._current(user)
        if earlier is not None and earlier.asked_by == request.retry_id:
            return Noted()
        self._count_code(user, mailbox_of(operation.address), outbox.gateway.mails_per_minute)
        code = f"{self._mail.server.rng.randrange(10**CODE_DIGITS):0{CODE_DIGITS}}"
        if earlier is not None and earlier.address.address == operation.address and not earlier.used_by:
            code = earlier.code  # An impatient person asks again, and then gets the first mail.
        language, key = operation.language or ENGLISH, self._mail.new_key()
        address = ConfirmedAddress(operation.address, language, key, operation.summaries, operation.resets)
        expires_at = self._mail.monotonic() + CODE_MINUTES * 60
        self._pending[user] = _Pending(address, code, request.token, expires_at, request.retry_id)
        outbox.enqueue(
            (Confirmation, user),
            self._mail.new_mail(operation.address, language, Confirmation(code, CODE_MINUTES)),
            lambda: self._mail.state is MailState.ON and self._current(user) is not None,
        )
        return Noted()

    async def confirm(self, context: RequestContext, operation: ConfirmEmail) -> Result:
        request, user, now = context.request, _person_of(context), context.now()
        self._mail.require_on()
        pending = self._current(user)
        if pending is None or pending.token != request.token or pending.used_by not in ("", request.retry_id):
            raise Refusal(Code.INVALID_FIELD, "codigo", Reason.EXPIRED_CODE)
        if self._guesses.is_locked(user, now):
            raise Refusal(Code.TOO_MANY_TRIES, "codigo", Reason.TOO_MANY_GUESSES)
        typed = "".join(filter(str.isalnum, operation.code))
        if not compare_digest(typed.encode(), pending.code.encode()):
            self._guesses.record_failure(user, (request.retry_id, typed), now)
            raise Refusal(Code.INVALID_FIELD, "codigo", Reason.WRONG_CODE)
        result = await context.propose(CONFIRM_EMAIL.draft("", pending.address))
        pending.used_by = request.retry_id
        confirmed = user, mailbox_of(pending.address.address)
        self._unconfirmed = deque(each for each in self._unconfirmed if each[1:] != confirmed)
        return result

    async def change_options(self, context: RequestContext, operation: ChangeEmailOptions) -> Result:
        _person_of(context)
        if operation.resets:
            await self._check_password(context, operation.password)
        choices = EmailChoices(operation.summaries, operation.resets, operation.language, operation.removes)
        return await context.propose(CHANGE_EMAIL_CHOICES.draft("", choices))

    async def unsubscribe(self, context: RequestContext, operation: StopSummaries) -> Result:
        await CATCH_UP  # A new leader may not have applied the user's latest choice.
        mail = context.board.settings.mail
        if (user := mail.user_by_key.get(operation.key)) is None:
            raise Refusal(Code.INVALID_LINK, "chave")
        if mail.email_of(user).summaries:
            await self._mail.propose(UNSUBSCRIBE.draft("", Unsubscription(operation.key)))
        return Noted()

    def forget_old_codes(self) -> None:
        day_ago = self._mail.monotonic() - DAY_SECONDS
        while self._unconfirmed and self._unconfirmed[0][0] <= day_ago:
            self._unconfirmed.popleft()
        while self._sent and self._sent[0][0] <= day_ago:
            _, user, mailbox = self._sent.popleft()
            for counts, key in (self._by_account, user), (self._by_mailbox, mailbox):
                counts[key] -= 1
                if not counts[key]:
                    del counts[key]
            if user not in self._by_account:
                del self._pending[user]

    def _count_code(self, user: str, mailbox: str, mails_per_minute: float) -> None:
        if (
            self._by_account[user] >= CODES_PER_ACCOUNT_MAX
            or self._by_mailbox[mailbox] >= CODES_PER_MAILBOX_MAX
            or len(self._unconfirmed) >= UNCONFIRMED_SENDING_MINUTES * mails_per_minute
        ):
            raise Refusal(Code.FORBIDDEN, "email", Reason.TOO_MANY_CODES)
        self._sent.append((self._mail.monotonic(), user, mailbox))
        self._unconfirmed.append(self._sent[-1])
        self._by_account[user] += 1
        self._by_mailbox[mailbox] += 1

    def _current(self, user: str) -> _Pending | None:
        """Return a user's pending address, unless its code has expired or its login has ended."""
        mail, pending = self._mail, self._pending.get(user)
        if pending is None or pending.expires_at <= mail.monotonic():
            return None
        return pending if mail.settings.logins.token_owner(pending.token, mail.time()) == user else None

    async def _check_password(self, context: RequestContext, password: str) -> None:
        """Require the password, if the account has a usable one. The other accounts can't allow resets."""
        request, board = context.request, context.board
        if can_log_in_with_password(board.settings, request.user):
            if not password:
                raise Refusal(Code.INVALID_FIELD, "senha", Reason.MISSING)
            await self._passwords.verify_password(request, PasswordLogin(request.user, password), board)

    def register(self, features: Features) -> None:
        features.handle(SetEmail, self.set_email)
        features.handle(ConfirmEmail, self.confirm)
        features.handle(ChangeEmailOptions, self.change_options)
        features.handle(StopSummaries, self.unsubscribe)


def _person_of(context: RequestContext) -> str:
    """Return the logged-in user, or refuse a request without a login or from a bot."""
    if context.request.auth_method is not AuthMethod.TOKEN:
        raise Refusal(Code.NOT_AUTHORIZED)
    if context.board.settings.bots.owner_of(context.request.user):
        raise Refusal(Code.FORBIDDEN, BOT, Reason.NOT_FOR_BOTS)
    return context.request.user
