"""Executes the requests that concern Web Push: for the board's key, to subscribe a device, and to test it."""

from typing import Any, Final

import attrs

from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.settings import PUSH, VAPID_KEY
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.push import PushKey, PushTested, SendTestPush, ShowPushKey, SubscribePush
from bulletin.core.operations.replies import Result
from bulletin.core.operations.table import Write
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.push.dispatcher import Dispatcher
from bulletin.core.server.push.gateway import NO_ANSWER, PushResponse
from bulletin.core.server.push.outbox import Push
from bulletin.core.server.request_steps import CATCH_UP, Request, Suspend
from bulletin.core.server.requests import Requests

REPLY_RESERVE_SECONDS: Final = 0.5
"""A test stops waiting for the push service this long before its deadline, so that the broker doesn't repeat it."""


def _check_login(request: Request, operation: SubscribePush) -> None:
    if request.auth_method not in (AuthMethod.TOKEN, AuthMethod.INVALID_TOKEN) or not operation.user:
        raise Refusal(Code.NOT_AUTHORIZED)


class DisabledPush:
    """Handles the push requests of a server that sends no pushes. A device can still end its subscription."""

    async def refuse(self, context: RequestContext, operation: Write) -> Result:
        if isinstance(operation, SubscribePush):
            _check_login(context.request, operation)
            if operation.subscription is None:
                return await context.propose(draft_change(PUSH, operation.user, context.request.token, None))
        raise Refusal(Code.FORBIDDEN, reason=Reason.PUSH_OFF)

    def register(self, features: Features) -> None:
        features.handle(ShowPushKey, self.refuse)
        features.handle(SendTestPush, self.refuse)
        features.handle(SubscribePush, self.refuse)


class PushOperations:
    """Handles the push requests on the leader.

    :param finished: receives each waiting request with the result of its step.
    """

    def __init__(
        self, requests: Requests, dispatcher: Dispatcher, finished: list[tuple[Request, Any]]
    ) -> None:
        self._requests, self._dispatcher, self._finished = requests, dispatcher, finished
        self._tests: list[Request] = []
        dispatcher.on_test_answered = self._on_test_answered

    async def show_key(self, context: RequestContext, _operation: ShowPushKey) -> PushKey:
        return PushKey(await self._public_key(context.request))

    async def subscribe(self, context: RequestContext, operation: SubscribePush) -> Result:
        request, subscription, stored = context.request, operation.subscription, None
        _check_login(request, operation)
        if subscription is not None:
            if self._dispatcher.services.resolve(subscription.endpoint) is None:
                raise Refusal(Code.INVALID_FIELD, "subscription", Reason.UNKNOWN_PUSH_SERVICE)
            if not self._dispatcher.gateway.is_device_key(subscription.p256dh, subscription.auth):
                raise Refusal(Code.INVALID_FIELD, "keys", Reason.UNKNOWN_VALUE)
            await self._public_key(request)  # a script may subscribe without having asked for the key
            stored = [*attrs.astuple(subscription), operation.page, operation.language]
        return await context.propose(draft_change(PUSH, operation.user, request.token, stored))

    def tick(self, now: Instant) -> None:
        """End the tests that have waited too long. Their pushes may still arrive."""
        late = [test for test in self._tests if test.deadline - REPLY_RESERVE_SECONDS <= now.monotonic]
        self._end_tests(late, PushResponse(NO_ANSWER))

    async def _public_key(self, request: Request) -> str:
        """Return the VAPID public key, creating it if the board has none. Of concurrent creations, the first wins."""
        if self._dispatcher.board.settings.get(VAPID_KEY) is None:
            as_server = attrs.evolve(
                request, operation=ShowPushKey(user=""), auth_method=AuthMethod.ADMINISTRATOR
            )
            change = draft_change(VAPID_KEY, "", "", list(self._dispatcher.gateway.new_key()))
            now = self._requests.now()
            await self._requests.command(as_server, now, change, deduplicate=False)
        return self._dispatcher.board.settings.get_all(VAPID_KEY)[""].public

    async def send_test(self, context: RequestContext, _operation: SendTestPush) -> PushTested:
        request = context.request
        if request.auth_method is not AuthMethod.TOKEN:
            raise Refusal(Code.NOT_AUTHORIZED)
        await CATCH_UP  # a new leader may not have applied the subscription yet
        devices = self._dispatcher.devices_of(request.user)
        device = next((device for device in devices if device.token == request.token), None)
        if device is None:
            raise Refusal(Code.INVALID_FIELD, "subscription", Reason.MISSING)
        if self._dispatcher.services.resolve(device.endpoint) is None:
            raise Refusal(Code.INVALID_FIELD, "subscription", Reason.UNKNOWN_PUSH_SERVICE)
        if not self._dispatcher.enqueue(request.user, device, None):
            raise Refusal(Code.OVERLOADED)
        self._tests.append(request)
        self._dispatcher.send_ready()
        response: PushResponse = await Suspend()
        return PushTested(response.status, response.detail)

    def _on_test_answered(self, push: Push, response: PushResponse) -> None:
        self._end_tests([test for test in self._tests if test.token == push.subscription.token], response)

    def _end_tests(self, tests: list[Request], response: PushResponse) -> None:
        for test in tests:
            self._tests.remove(test)
            self._finished.append((test, response))

    def register(self, features: Features) -> None:
        features.handle(ShowPushKey, self.show_key)
        features.handle(SubscribePush, self.subscribe)
        features.handle(SendTestPush, self.send_test)
