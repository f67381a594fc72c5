"""Tests for timeouts and failover of requests to etcd."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.etcd.keys import TXN_PATH, WATCH_PATH, EtcdKeys
from bulletin.core.etcd.requests import (
    TIMEOUT_SECONDS_MAX,
    TIMEOUT_SECONDS_MIN,
    RequestFailed,
    RequestRejected,
    RequestScheduler,
)


class RequestSchedulerTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.scheduler = RequestScheduler(EtcdKeys("board"), 0)
        self.results: list[object] = []
        self.scheduler.tick(10)

    def start_request(self) -> None:
        self.scheduler.run(self.wait(TXN_PATH))

    async def wait(self, path: str) -> None:
        """Send a request, and record its responses or the type of its failure."""
        request = self.scheduler.request(path, {})
        try:
            self.results.append(await request)
            while path == WATCH_PATH:
                self.results.append(await request)
        except RequestFailed as error:
            self.results.append(type(error))

    def test_only_the_first_response_to_a_request_is_delivered(self) -> None:
        self.start_request()
        (request,) = self.scheduler.drain_outbox()
        self.scheduler.handle_response(request, {"good": 1}, 10.1)
        self.scheduler.handle_response(request, {"good": 2}, 10.2)
        self.assertEqual(self.results, [{"good": 1}])
        self.assertEqual(self.scheduler.heard_at, 10.1)

    def test_unanswered_requests_are_resent_once_after_an_election_in_etcd(self) -> None:
        def resent_after_response_in(term: int) -> list[object]:
            self.start_request()
            (poll,) = self.scheduler.drain_outbox()
            self.scheduler.handle_response(poll, {"header": {"raft_term": str(term)}}, 10.1)
            return self.scheduler.drain_outbox()

        self.start_request()
        self.scheduler.run(self.wait(WATCH_PATH))
        write, _ = self.scheduler.drain_outbox()
        resent = [resent_after_response_in(term) for term in (2, 2, 3, 2, 3)]
        self.assertEqual(resent, [[], [], [write], [], []])

        self.results.clear()
        self.scheduler.handle_response(write, {"succeeded": True}, 10.2)
        self.scheduler.handle_response(write, {"error": "x", "message": "timed out", "code": 14}, 17)
        self.assertEqual(self.results, [{"succeeded": True}])

    def test_timeout_fails_all_requests_and_moves_on_to_the_next_member(self) -> None:
        """The watch fails, too, and late responses from the old member are ignored."""
        self.start_request()
        self.scheduler.run(self.wait(WATCH_PATH))
        first, watch = self.scheduler.drain_outbox()
        self.scheduler.tick(10 + TIMEOUT_SECONDS_MIN)
        self.assertEqual(self.results, [RequestFailed, RequestFailed])
        self.scheduler.tick(20)
        self.start_request()
        (second,) = self.scheduler.drain_outbox()
        self.assertEqual(second.member_number, first.member_number + 1)
        for late in (first, watch):
            self.scheduler.handle_response(late, {"late": 1}, 20)
        self.assertEqual(len(self.results), 2)

    def test_unavailable_error_causes_a_failover_but_other_errors_do_not(self) -> None:
        for code, member_number in ((14, 1), (8, 1), (5, 1), (1, 2), (4, 3)):
            self.start_request()
            (request,) = self.scheduler.drain_outbox()
            self.scheduler.handle_response(
                request, {"error": "x", "message": f"code {code}", "code": code}, 11
            )
            self.assertIs(self.results.pop(), RequestRejected if code in {5, 8} else RequestFailed)
            self.assertEqual(self.scheduler.last_error, f"code {code}")
            self.scheduler.tick(30)
            self.start_request()
            (request,) = self.scheduler.drain_outbox()
            self.assertEqual(request.member_number, member_number)
            self.scheduler.handle_response(request, {}, 30)
            self.results.pop()

    def test_each_kind_of_failure_ends_the_request_and_is_blamed_on_its_member(self) -> None:
        for member, (path, response, reason) in enumerate(
            (
                (TXN_PATH, "connection refused", "connection refused"),
                (TXN_PATH, {"error": {"message": "no leader", "grpc_code": 14}}, "no leader"),
                (WATCH_PATH, {"error": {"message": "denied", "grpc_code": 7}}, "denied"),
                (WATCH_PATH, {"result": {"canceled": True, "cancel_reason": "no leader"}}, "no leader"),
                (WATCH_PATH, {"result": {"canceled": True}}, "compacted"),
            )
        ):
            self.scheduler.run(self.wait(path))
            (request,) = self.scheduler.drain_outbox()
            self.scheduler.handle_response(request, response, 11)
            self.assertEqual((self.results.pop(), self.scheduler.last_error_member), (RequestFailed, member))
            self.assertIn(reason, self.scheduler.last_error)
        self.assertEqual(self.scheduler.heard_at, 10)

    def test_sleep_lasts_its_time_and_at_least_the_backoff_after_a_failover(self) -> None:
        async def sleep(seconds: float) -> None:
            await self.scheduler.sleep(seconds)
            self.results.append((seconds, self.scheduler.now))

        self.scheduler.fail_over("no answer")
        for seconds in (0, 0.5):
            self.scheduler.run(sleep(seconds))
        for now in (10.09, 10.1, 10.49, 10.5, 11):
            self.scheduler.tick(now)
        self.assertEqual(self.results, [(0, 10.1), (0.5, 10.5)])

    def test_error_response_does_not_lengthen_the_timeout(self) -> None:
        """The next member may be dead, and must be abandoned as quickly as the first."""
        for _ in range(3):
            self.start_request()
            (request,) = self.scheduler.drain_outbox()
            self.scheduler.handle_response(
                request, {"error": "x", "message": "leader changed", "code": 14}, 11
            )
            self.scheduler.tick(12)
        self.results.clear()
        self.start_request()
        self.scheduler.tick(12 + TIMEOUT_SECONDS_MIN)
        self.assertEqual(self.results, [RequestFailed])

    def test_quick_response_does_not_make_a_slow_retry_time_out_again(self) -> None:
        for sent, answered in ((10, 11.5), (12, 12.1), (12.1, 13.6), (60, 60.1), (60.1, 61.6)):
            self.scheduler.tick(sent)
            self.start_request()
            (request,) = self.scheduler.drain_outbox()
            self.scheduler.tick(answered)
            self.scheduler.handle_response(request, {}, answered)
        self.assertEqual(self.results, [RequestFailed, {}, {}, {}, RequestFailed])

    def test_timeout_grows_when_etcd_is_slow(self) -> None:
        """Otherwise every request would time out before its response arrives, on every member."""
        now = 10.0
        answered = 0
        for _ in range(8):
            self.start_request()
            (request,) = self.scheduler.drain_outbox()
            started_at = now
            while self.scheduler._in_flight and now < started_at + 3.0:
                now += 0.05
                self.scheduler.tick(now)
            if self.scheduler._in_flight:
                self.scheduler.handle_response(request, {}, now)
                answered += 1
            now += 1.0
            self.scheduler.tick(now)
        self.assertEqual(answered, 6)
        self.assertLessEqual(self.scheduler.timeout, TIMEOUT_SECONDS_MAX)
