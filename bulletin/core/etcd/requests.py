"""Scheduling of requests to etcd, which go to one etcd member at a time.

Each task that uses etcd is a coroutine::

    async def _poll(self):
        response = await scheduler.request(TXN, …)    # may raise RequestFailed
        await scheduler.sleep(0.5)

If a member does not respond, all requests to it fail, and later ones go to the next member.
A request may reach etcd twice, so each must be idempotent.
"""

from collections.abc import Coroutine, Generator
from contextlib import suppress
from typing import Any, Final

import attrs

from bulletin.core.etcd.error_hints import NO_SPACE
from bulletin.core.etcd.keys import WATCH_PATH, EtcdKeys, Json

TIMEOUT_SECONDS_MIN: Final = 1.0
"""Minimum time to wait for a response before failing over to the next etcd member."""

TIMEOUT_SECONDS_MAX: Final = 4.0
"""The upper bound on the request timeout, which grows while etcd responds slowly.

With a fixed short timeout, every request to a busy etcd would be abandoned before it finished.
"""

TIMEOUT_FACTOR: Final = 3.0
"""A response raises the request timeout to this many times its latency, within fixed bounds."""

TIMEOUT_DECAY: Final = 0.1
"""The seconds by which the request timeout falls per second, once etcd responds.

If one quick poll reset it, a large entry would time out again on every retry.
"""

BACKOFF_FRACTION: Final = 0.1
"""The pause before failing over to the next etcd member, as a fraction of the current request timeout."""

UNAVAILABLE_CODES: Final = frozenset({1, 4, 14})
"""The gRPC status codes that cause a failover: CANCELLED, DEADLINE_EXCEEDED and UNAVAILABLE.

Any other code means that the request itself was rejected.
"""


class RequestFailed(Exception):
    """A request to etcd failed, usually because etcd did not respond."""


class RequestRejected(RequestFailed):
    """A request failed because etcd responded with an error."""


@attrs.define(eq=False)
class EtcdRequest:
    """An awaitable request to etcd. A watch can be awaited repeatedly, and yields one response each time.

    :param member_number: a counter that increases with each failover. Modulo the number of etcd members, it
        gives the member to contact. A failover ends all requests made with an earlier value.
    :param path: the URL path on etcd's JSON gateway.
    :param body: the request, to be sent as JSON.
    :param task: the coroutine that awaits the response.
    """

    member_number: int
    path: str
    body: Json
    task: Task | None = None

    def __await__(self) -> Generator[EtcdRequest, Json, Json]:
        """Suspend the calling task until the response arrives."""
        return (yield self)


Task = Coroutine[EtcdRequest, Any, None]


class RequestScheduler:
    """Runs the coroutines that use etcd, enforces request timeouts, and fails over between etcd's members.

    :param keys: builds the requests for this board.
    :param member_number: the etcd member to try first.
    """

    def __init__(self, keys: EtcdKeys, member_number: int) -> None:
        self.keys: Final = keys
        self.now = 0.0
        """The time of the latest event, in monotonic seconds."""
        self._member_number = member_number
        self._outbox: list[EtcdRequest] = []
        self._in_flight: dict[EtcdRequest, float] = {}
        self._sleeps: dict[EtcdRequest, float] = {}
        self._backoff_until = 0.0
        self._etcd_term = 0
        """The highest Raft term that etcd has reported, or 0 before its first response."""
        self.timeout = TIMEOUT_SECONDS_MIN
        """How long etcd may currently take to respond, in seconds."""
        self.heard_at = 0.0
        """The time of etcd's last response. Until the first response, it is the time when the scheduler started."""
        self.last_error = ""
        """The last error message, from etcd or the system."""
        self.last_error_member = member_number
        """The number of the etcd member that :attr:`last_error` is about."""
        self.is_full = False
        """Whether etcd has exceeded its quota. A successful write or a failover clears this."""

    def run(self, task: Task | None, response: Json | RequestFailed | None = None) -> None:
        """Resume a coroutine with etcd's response, and run it until its next ``await``.

        If ``response`` is a :class:`RequestFailed`, it is raised inside the coroutine. A coroutine that does
        not catch it ends silently.
        """
        if task is None:
            return
        with suppress(StopIteration, RequestFailed):
            request = task.throw(response) if isinstance(response, RequestFailed) else task.send(response)
            request.task = task

    def request(self, path: str, body: Json) -> EtcdRequest:
        """Queue a request, which is sent at the end of the reactor turn."""
        request = EtcdRequest(self._member_number, path, body)
        self._in_flight[request] = float("inf") if path == WATCH_PATH else self.now
        self._outbox.append(request)
        return request

    def sleep(self, seconds: float = 0.0) -> EtcdRequest:
        """Return an awaitable that completes after ``seconds``, or later if there has just been a failover."""
        sleep = EtcdRequest(self._member_number, "", {})
        self._sleeps[sleep] = self.now + seconds
        return sleep

    def tick(self, now: float) -> None:
        """Fail over if a request has timed out, and resume the tasks whose sleep has ended."""
        self.heard_at, self.now = self.heard_at or now, now
        if any(now - sent_at >= self.timeout for sent_at in self._in_flight.values()):
            self.fail_over("no answer")
            self.timeout = min(TIMEOUT_SECONDS_MAX, 2 * self.timeout)
        expired = [sleep for sleep, until in self._sleeps.items() if now >= max(until, self._backoff_until)]
        for sleep in expired:
            del self._sleeps[sleep]
            self.run(sleep.task, {})

    def handle_response(self, request: EtcdRequest, response: Json | str, now: float) -> None:
        """Resume the task that awaits a response.

        :param response: etcd's response, or a string that says why there is none.
        """
        self.now = now
        if request not in self._in_flight:
            return
        if isinstance(response, str):
            self.fail_over(response)
            return
        error, result = response.get("error"), response.get("result", {})
        fields = error if isinstance(error, dict) else response  # a watch nests the error
        reason = None if error is None else str(fields.get("message"))
        if result.get("canceled"):
            reason = result.get("cancel_reason", "its history is compacted")
        if reason and (
            request.path == WATCH_PATH or fields.get("code", fields.get("grpc_code")) in UNAVAILABLE_CODES
        ):
            self.fail_over(reason)
            return
        if reason is None:
            self.timeout = max(TIMEOUT_SECONDS_MIN, self.timeout - TIMEOUT_DECAY * (now - self.heard_at))
            self.heard_at = now
        else:
            self.last_error, self.last_error_member = reason, self._member_number
            self.is_full |= NO_SPACE in reason
        if request.path != WATCH_PATH:
            elapsed = now - self._in_flight.pop(request)
            self.timeout = min(TIMEOUT_SECONDS_MAX, max(self.timeout, TIMEOUT_FACTOR * elapsed))
        self._resend_after_election(int((result or response).get("header", {}).get("raft_term", 0)))
        self.run(request.task, response if reason is None else RequestRejected())

    def _resend_after_election(self, term: int) -> None:
        """Send the unanswered requests again if ``term`` shows that etcd has elected a new leader.

        etcd silently drops the writes that its old leader had not committed. Their timeout comes too late for
        the board's clients, because the slow responses during an election have raised it.
        """
        if 0 < self._etcd_term < term:
            for request in self._in_flight:
                if request.path != WATCH_PATH and request not in self._outbox:
                    self._in_flight[request] = self.now
                    self._outbox.append(request)
        self._etcd_term = max(self._etcd_term, term)

    def fail_over(self, reason: str) -> None:
        """Abandon the current etcd member: all requests to it fail, and later ones go to the next member."""
        self.last_error, self.last_error_member = reason, self._member_number
        self.is_full = False  # it may be repaired unseen, and brokers don't retry that refusal elsewhere
        self._member_number += 1
        self._backoff_until = self.now + BACKOFF_FRACTION * self.timeout
        failed, self._in_flight, self._outbox = self._in_flight, {}, []
        for request in failed:
            self.run(request.task, RequestFailed())

    def drain_outbox(self) -> list[EtcdRequest]:
        """Return the queued requests, and clear the queue."""
        due, self._outbox = self._outbox, []
        return due
