"""Joins the parts of e-mail, and handles the operator's requests."""

from collections.abc import Callable
from math import inf
from typing import Final

import attrs

from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.mail_rounds import CONFIGURE_MAIL, OPEN_MAIL_ROUND, MailChange, NewRound
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.settings import EMAIL, MAIL_FAILURE, MAIL_OWED, MAIL_ROUND, PAGE_URL
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.notifications.mail_schedule import next_time
from bulletin.core.operations.mail import (
    TEST_PENDING,
    ConfigureMail,
    MailState,
    MailStatus,
    SendSummaries,
    SendTestMail,
    ShowMailStatus,
)
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.server.auth.login import PasswordLogins
from bulletin.core.server.context import ServerContext
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.mail.addresses import Addresses
from bulletin.core.server.mail.context import MailContext
from bulletin.core.server.mail.gateway import Delivery, MailGateway, Trial
from bulletin.core.server.mail.outbox import Outbox
from bulletin.core.server.mail.resets import Resets
from bulletin.core.server.mail.rounds import READING_SECONDS, Rounds
from bulletin.core.server.reading.read_access import forbidden
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import Request, internal_request
from bulletin.core.server.requests import Requests

_RECORD_RETRY_SECONDS: Final = 60.0


@attrs.frozen
class _TestMail:
    """The operator's latest test mail.

    :param request_id: identifies the request, so that its retry sends no second mail.
    :param result: a `Status` or `TEST_PENDING`. It is empty before the first test.
    :param detail: the mail server's reply, or the error.
    """

    request_id: str = ""
    result: str = ""
    detail: str = ""


@attrs.frozen
class _FailureProposal:
    """The latest value that was proposed for `MAIL_FAILURE`, and when it may be proposed again."""

    cause: str | None = None
    repeat_at: float = -inf


class Mailer:
    """A server's e-mail. Without a gateway it sends nothing, but users can still unsubscribe."""

    def __init__(
        self,
        context: ServerContext,
        time: CorrectedClock,
        requests: Requests,
        passwords: PasswordLogins,
        replica: Callable[[], Replica | None],
        gateway: MailGateway | None,
    ) -> None:
        self.outbox: Final = None if gateway is None else Outbox(context, gateway)
        self._mail: Final = MailContext(context, time, requests, replica, self.outbox)
        self._addresses: Final = Addresses(self._mail, passwords)
        self._resets: Final = Resets(self._mail)
        self._rounds: Final = None if self.outbox is None else Rounds(self._mail, self.outbox)
        self._test = _TestMail()
        self._proposal = _FailureProposal()

    def tick(self, replica: Replica, _now: Instant) -> Request | None:
        if self.outbox is None or self._rounds is None:
            return None
        if not replica.log.is_leader:
            self.outbox.failure = None  # No later mail would clear it.
            self.outbox.has_delivered = False
        self._addresses.forget_old_codes()
        self.outbox.send_queued()
        return self._rounds.tick()

    def tick_resets(self, _replica: Replica, _now: Instant) -> Request | None:
        return self._resets.tick()

    def tick_failure(self, replica: Replica, now: Instant) -> Request | None:
        """Return a request that updates `MAIL_FAILURE`, if it is outdated."""
        if not replica.log.is_leader:
            return None
        cause = self._failure_cause() if self._mail.state is MailState.ON else None
        is_proposed = cause == self._proposal.cause and now.monotonic < self._proposal.repeat_at
        if is_proposed or cause == self._mail.settings.get(MAIL_FAILURE):
            return None
        self._proposal = _FailureProposal(cause, repeat_at=now.monotonic + _RECORD_RETRY_SECONDS)
        request = internal_request(self._proposal.repeat_at)
        request.steps = self._record_failure(cause)
        return request

    async def _record_failure(self, cause: str | None) -> Result:
        await self._mail.propose(draft_change(MAIL_FAILURE, "", "", cause))
        return Noted()

    def _failure_cause(self) -> str | None:
        """Return why mail fails. Until this leader has evidence of its own, its predecessor's finding stands."""
        if self.outbox is not None and self.outbox.failure is not None:
            return str(self.outbox.failure.status)
        return None if self.outbox and self.outbox.has_delivered else self._mail.settings.get(MAIL_FAILURE)

    @property
    def waiting(self) -> int:
        """The number of users who have had no attempt in the current round."""
        return 0 if self._rounds is None else self._rounds.waiting

    def status(self) -> MailStatus:
        """Describe e-mail at this server, which must have a replica."""
        settings, failure = self._mail.settings, self.outbox.failure if self.outbox else None
        config, round_ = settings.mail.config, settings.get(MAIL_ROUND)
        next_at = inf if round_ is None else next_time(config.times, config.zone, round_.send_at)
        cause = self._failure_cause() or ""
        is_sending = round_ is not None and not round_.is_finished
        emails = (each[""] for each in settings.by_subject(EMAIL).values())
        return MailStatus(
            state=self._mail.state,
            server=self._mail.server.config.name,
            smtp=self.outbox.gateway.location if self.outbox else "",
            times=config.times,
            zone=config.zone,
            sso_addresses=config.sso_addresses,
            addresses=len(settings.mail.user_by_key),
            suspended=sum(settings.mail.is_suspended(each) for each in emails if each.suspended_clock),
            next_at=0.0 if next_at == inf else next_at,
            is_sending=is_sending,
            is_overrun=is_sending and next_at + READING_SECONDS < self._mail.time(),
            waiting=self.waiting,
            deferred=len(round_.deferred or settings.by_subject(MAIL_OWED)) if round_ else 0,
            failure=cause,
            # The detail may name an address, so it isn't stored.
            failure_detail=failure.detail if failure else cause,
            test=self._test.result,
            test_detail=self._test.detail,
            has_delivered=self.outbox is not None and self.outbox.has_delivered,
        )

    async def _show_status(self, context: RequestContext, _operation: ShowMailStatus) -> Result:
        _check_operator(context)
        return self.status()

    async def _configure(self, context: RequestContext, operation: ConfigureMail) -> Result:
        _check_operator(context)
        change = MailChange()
        if operation.is_on:
            self._require_server()
            if not context.board.settings.get(PAGE_URL):
                raise Refusal(Code.FORBIDDEN, reason=Reason.MAIL_NEEDS_PAGE)
            cluster = self._mail.replica.cluster
            change = MailChange(cluster, operation.times, operation.zone, operation.sso_addresses)
        return await context.propose(CONFIGURE_MAIL.draft("", change))

    async def _send_test(self, context: RequestContext, operation: SendTestMail) -> Result:
        """Begin a test. A mail server can take longer than a request may, so the status has the result."""
        _check_operator(context)
        outbox, id_ = self._require_server(), context.request.retry_id

        def done(delivery: Delivery) -> None:
            if self._test.request_id == id_:
                self._test = _TestMail(id_, str(delivery.status), delivery.detail)

        if self._test.request_id != id_:
            self._test = _TestMail(id_, TEST_PENDING)
            mail = self._mail.new_mail(operation.address, operation.language, Trial())
            outbox.send(mail, done, counts_as=operation.address)
        return Noted()

    async def _send_summaries(self, context: RequestContext, _operation: SendSummaries) -> Result:
        _check_operator(context)
        self._mail.require_on()
        return await context.propose(OPEN_MAIL_ROUND.draft("", NewRound(0.0)))

    def _require_server(self) -> Outbox:
        if self.outbox is None:
            raise Refusal(Code.FORBIDDEN, reason=Reason.NO_MAIL_SERVER)
        return self.outbox

    def register(self, features: Features) -> None:
        self._addresses.register(features)
        self._resets.register(features)
        features.handle(ShowMailStatus, self._show_status)
        features.handle(ConfigureMail, self._configure)
        features.handle(SendTestMail, self._send_test)
        features.handle(SendSummaries, self._send_summaries)


def _check_operator(context: RequestContext) -> None:
    if context.request.auth_method is not AuthMethod.ADMINISTRATOR:
        raise forbidden(context.request)
