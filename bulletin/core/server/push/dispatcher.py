"""Sends the outbox's pushes through the gateway, and keeps track of the services' answers."""

from collections import Counter
from collections.abc import Callable
from functools import partial
from math import inf
from typing import Final

from bulletin.core.board.access.reviewers import reports_for
from bulletin.core.board.settings import PAGE_URL, TOKEN, VAPID_KEY
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.notifications.recipients import StoredSubscription, is_quiet, recipients, subscriptions
from bulletin.core.server.context import ServerContext
from bulletin.core.server.push.contact import vapid_contact
from bulletin.core.server.push.gateway import PushGateway, PushRequest, PushResponse
from bulletin.core.server.push.outbox import Occasion, Outbox, Push
from bulletin.core.server.push.payload import expiry_payload, post_payload, report_payload, trial_payload
from bulletin.core.server.requests import Requests

RESULTS: Final = ("accepted", "retried", "gone", "failed", "dropped")
"""The label values of the metric ``bulletin_push_total``."""

FAILURE_MEMORY_SECONDS: Final = 3600.0
"""For how long a service's failure is reported, unless it accepts a push before."""


class Dispatcher:
    """Sends pushes to devices."""

    def __init__(
        self,
        context: ServerContext,
        time: CorrectedClock,
        requests: Requests,
        gateway: PushGateway,
    ) -> None:
        self._context, self._time, self._requests = context, time, requests
        self.services: Final = gateway.services
        self.gateway: Final = gateway
        self.outbox: Final = Outbox()
        self.counts: Final = Counter(dict.fromkeys(RESULTS, 0))
        self.last_accepted_at = -inf
        """When a service last accepted a push, in monotonic seconds."""
        self.gone: Final[list[Push]] = []
        """The pushes whose subscriptions must be removed."""
        self.on_test_answered: Callable[[Push, PushResponse], None] = lambda _push, _response: None
        self._failures: dict[str, tuple[float, str]] = {}

    @property
    def board(self) -> StateMachine:
        """The current state machine. Don't keep it across a step: a snapshot replaces it."""
        assert self._requests.board is not None
        return self._requests.board

    def devices_of(self, user: str) -> list[StoredSubscription]:
        return subscriptions(self.board.settings, user, self._time.read(self._context.clock()))

    def enqueue(
        self,
        user: str,
        subscription: StoredSubscription,
        occasion: Occasion | None,
        *,
        is_expiry_notice: bool = False,
    ) -> bool:
        """Queue a push. Return False if its service is no longer allowed, or the outbox is full."""
        endpoint = self.services.resolve(subscription.endpoint)
        if endpoint and self.outbox.add(Push(user, subscription, endpoint, occasion, is_expiry_notice)):
            return True
        self.counts["dropped"] += 1
        reason = "too many are waiting" if endpoint else "this server's --push-origins lacks its push service"
        notice = f"A push notification was dropped: {reason}."
        self._context.notices.add_rate_limited("push dropped", notice, self._context.clock(), urgent=True)
        return False

    def send_ready(self) -> None:
        """Start as many pushes as the services' limits allow."""
        if self._requests.board is None:  # They wait until a snapshot is installed.
            return
        for push in self.outbox.take(self._context.clock().monotonic, self._is_wanted):
            self.gateway.send(self._request(push), partial(self._context.dispatch, self._on_response, push))

    def failures(self, now: Instant) -> dict[str, str]:
        """Return the reason for each service at which the latest push failed."""
        return {
            service: reason
            for service, (time, reason) in self._failures.items()
            if now.monotonic - time < FAILURE_MEMORY_SECONDS
        }

    def _is_wanted(self, push: Push) -> bool:
        if push.is_expiry_notice:
            # An expired token stays stored, unlike one that a logout or a removal has revoked.
            settings, time = self.board.settings, self._time.read(self._context.clock())
            is_stored = push.subscription.token in settings.get_all(TOKEN, push.user)
            return is_stored and not is_quiet(settings, push.user, time)
        is_recipient = push.occasion is None or self._is_recipient(push.user, push.occasion)
        return is_recipient and push.subscription in self.devices_of(push.user)

    def _is_recipient(self, user: str, occasion: Occasion) -> bool:
        board, time = self.board, self._time.read(self._context.clock())
        if occasion.post is None:
            return not is_quiet(board.settings, user, time) and bool(reports_for(board.settings, user, time))
        return bool(recipients(board, occasion.post, occasion.replied_to, time, [user]))

    def _request(self, push: Push) -> PushRequest:
        settings, subscription = self.board.settings, push.subscription
        board_page = settings.get(PAGE_URL) or ""
        page = subscription.page or board_page
        translate = self.gateway.translator(subscription.language)
        if push.is_expiry_notice:
            payload = expiry_payload(page, translate)
        elif push.occasion is None:
            payload = trial_payload(page, translate)
        elif push.occasion.post is None:
            payload = report_payload(page, translate)
        else:
            payload = post_payload(settings, push.occasion.post, push.user, page)
        private_key, contact = settings.get_all(VAPID_KEY)[""].private, vapid_contact(board_page, page)
        topic = push.conversation if push.endpoint.suits_topics else ""
        return PushRequest(
            push.endpoint, subscription.p256dh, subscription.auth, payload, private_key, contact, topic
        )

    def _on_response(self, push: Push, response: PushResponse) -> None:
        now, service = self._context.clock(), push.endpoint.service
        is_retried = self.outbox.finish(push, response, now.monotonic)
        if response.is_accepted:
            self.counts["accepted"] += 1
            self.last_accepted_at = now.monotonic
            self._failures.pop(service, None)
        elif response.is_gone:
            self.counts["gone"] += 1
            self.gone.append(push)
        else:
            self.counts["retried" if is_retried else "failed"] += 1
            self._failures[service] = (now.monotonic, str(response))
            notice = f"A push notification through {service} failed: {response}"
            self._context.notices.add_rate_limited("push failed", notice, now, urgent=True)
        if push.is_test:
            self.on_test_answered(push, response)
        self.send_ready()
