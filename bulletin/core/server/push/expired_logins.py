"""Tells a device that its login has expired, since its pushes would otherwise stop unnoticed.

The leader first removes the subscription through the log, so no later leader repeats the notice.
"""

from math import inf
from typing import Final

from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.settings import PUSH
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.notifications.recipients import StoredSubscription, expired_subscriptions, is_quiet
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.server.dates import trusted_time
from bulletin.core.server.push.dispatcher import Dispatcher
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import CATCH_UP, Request, internal_request
from bulletin.core.server.requests import Requests
from bulletin.core.server.retention import STEP_TIMEOUT_SECONDS

SCAN_INTERVAL_SECONDS: Final = 60.0

USERS_PER_TICK: Final = 500
"""Checking a large board's subscribers at once would delay requests."""


class ExpiredLogins:
    """Periodically scans the subscriptions. What a failure leaves undone is found by the next scan."""

    def __init__(self, time: CorrectedClock, requests: Requests, dispatcher: Dispatcher) -> None:
        self._time, self._requests, self._dispatcher = time, requests, dispatcher
        self._unchecked: list[str] = []
        self._scanned_at = -inf
        self._is_notifying = False

    def tick(self, replica: Replica, now: Instant) -> Request | None:
        """Continue the scan, and return a request if it finds work."""
        if self._is_notifying or replica.is_draining or not replica.log.is_leader:
            return None
        if not self._unchecked and now.monotonic - self._scanned_at >= SCAN_INTERVAL_SECONDS:
            self._unchecked = sorted(self._dispatcher.board.settings.by_subject(PUSH))
            self._scanned_at = now.monotonic
        users = [user for user in self._unchecked[:USERS_PER_TICK] if self._due_device(user, now)]
        del self._unchecked[:USERS_PER_TICK]
        if not users:
            return None
        self._is_notifying = True
        request = internal_request(now.monotonic + STEP_TIMEOUT_SECONDS)
        request.steps = self._notify(request, users)
        return request

    def _due_device(self, user: str, now: Instant) -> StoredSubscription | None:
        """Return a subscription to end now. A wrong date must not end those of all users."""
        settings = self._dispatcher.board.settings
        time = trusted_time(self._time, settings, now)
        expired = [] if time is None else expired_subscriptions(settings, user, time)
        return expired[0] if expired and not is_quiet(settings, user, self._time.read(now)) else None

    async def _notify(self, request: Request, users: list[str]) -> Result:
        try:
            await CATCH_UP  # A new leader may not have applied its predecessor's removals.
            for user in users:
                while device := self._due_device(user, now := self._requests.now()):
                    request.deadline = now.monotonic + STEP_TIMEOUT_SECONDS
                    removal = draft_change(PUSH, user, device.token, None)
                    await self._requests.command(request, now, removal, deduplicate=False)
                    self._dispatcher.enqueue(user, device, None, is_expiry_notice=True)
                    self._dispatcher.send_ready()
        finally:
            self._is_notifying = False
        return Noted()
