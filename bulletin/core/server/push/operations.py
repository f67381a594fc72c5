"""Executes the requests that concern Web Push: for the board's key, to subscribe a device, and to test it."""

from typing import Any, Final

import attrs

from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.settings import VAPID_KEY
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.server.push.dispatcher import Dispatcher
from bulletin.core.server.push.gateway import NO_ANSWER, PushResponse
from bulletin.core.server.push.outbox import Push
from bulletin.core.server.request_steps import CATCH_UP, Request, Step
from bulletin.core.server.requests import Requests
from bulletin.core.wire.push_requests import PushKey, PushTested, SendTestPush, ShowPushKey, SubscribePush
from bulletin.core.wire.replies import Result

REPLY_RESERVE_SECONDS: Final = 0.5
"""A test stops waiting for the push service this long before its deadline, so that the broker doesn't repeat it."""


class AwaitPushService(Step[PushResponse]):
    """A step that waits for a push service's answer. The router has nothing to start for it."""


async def refuse_push(request: Request) -> None:
    """Handle the push requests of a server that sends no pushes. A device can still end its subscription."""
    if not isinstance(request.operation, SubscribePush) or request.operation.subscription is not None:
        raise Refusal(Code.FORBIDDEN, reason=Reason.PUSH_OFF)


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

    async def handle(self, request: Request) -> Result | None:
        """Return a request's result, or None if it is a valid subscription that the caller must now store."""
        match request.operation:
            case ShowPushKey():
                return PushKey(await self._public_key(request))
            case SendTestPush():
                return await self._test(request)
            case SubscribePush(subscription=subscription) if subscription is not None:
                if self._dispatcher.services.resolve(subscription.endpoint) is None:
                    raise Refusal(Code.INVALID_FIELD, "subscription", Reason.UNKNOWN_PUSH_SERVICE)
                if not self._dispatcher.gateway.is_device_key(subscription.p256dh, subscription.auth):
                    raise Refusal(Code.INVALID_FIELD, "keys", Reason.UNKNOWN_VALUE)
                await self._public_key(request)  # a script may subscribe without having asked for the key
        return None

    def tick(self, now: Instant) -> None:
        """End the tests that have waited too long. Their pushes may still arrive."""
        late = [test for test in self._tests if test.deadline - REPLY_RESERVE_SECONDS <= now.monotonic]
        self._end_tests(late, PushResponse(NO_ANSWER))

    async def _public_key(self, request: Request) -> str:
        """Return the VAPID public key, creating it if the board has none. Of concurrent creations, the first wins."""
        if self._dispatcher.board.settings.get(VAPID_KEY) is None:
            as_server = attrs.evolve(request, operation=ShowPushKey(""), auth_method=AuthMethod.ADMINISTRATOR)
            change = draft_change(VAPID_KEY, "", "", list(self._dispatcher.gateway.new_key()))
            now = self._requests.now()
            await self._requests.command(as_server, now, change, deduplicate=False)
        return self._dispatcher.board.settings.vapid_key().public

    async def _test(self, request: Request) -> PushTested:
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
        response = await AwaitPushService()
        return PushTested(response.status, response.detail)

    def _on_test_answered(self, push: Push, response: PushResponse) -> None:
        self._end_tests([test for test in self._tests if test.token == push.subscription.token], response)

    def _end_tests(self, tests: list[Request], response: PushResponse) -> None:
        for test in tests:
            self._tests.remove(test)
            self._finished.append((test, response))
