"""Tests of the limit on the requests that one connection has in flight."""

from twisted.internet.defer import CancelledError
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client.request_window import CHUNKS_MAX, CHUNKS_MIN, RequestWindow


class RequestWindowTests(SynchronousTestCase):
    def test_more_chunks_are_in_flight_only_while_replies_are_quick(self):
        window, released = RequestWindow(float, 1.0), 0
        turns = [window.acquire() for _ in range(300)]
        for seconds, expected in ((0.3, CHUNKS_MAX), (0.8, CHUNKS_MIN)):
            for _ in range(100):
                window.release(seconds)
            released += 100
            self.assertEqual(sum(turn.called for turn in turns) - released, expected)

    def test_clients_take_turns(self):
        window = RequestWindow(float, 1.0, 1, 1, 1)
        *_, bystander = [window.acquire(client) for client in ["eva"] * 50 + ["ana"]]
        window.release(0.0)
        window.release(0.0)
        self.successResultOf(bystander)

    def test_cancelled_wait_takes_no_place(self):
        window = RequestWindow(float, 1.0)
        *_, cancelled, last = [window.acquire() for _ in range(CHUNKS_MIN + 2)]
        cancelled.cancel()
        self.failureResultOf(cancelled, CancelledError)
        window.release(1.0)
        self.successResultOf(last)
