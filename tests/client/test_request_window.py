"""Tests of the limit on the requests that one connection has in flight."""

from twisted.internet.defer import CancelledError
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client.request_window import CHUNKS_MAX, CHUNKS_MIN, RequestWindow, UploadWindow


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

    def test_one_client_cannot_hold_up_another_at_any_width(self):
        for width in range(2, 33):
            window = RequestWindow(float, 1.0, 2, width, 32, least_clients=2)
            *greedy, bystander = [window.acquire(client) for client in ["eva"] * 50 + ["ana"]]
            self.successResultOf(bystander)
            self.assertEqual(sum(turn.called for turn in greedy), width)

    def test_cancelled_wait_takes_no_place(self):
        window = RequestWindow(float, 1.0)
        *_, cancelled, last = [window.acquire() for _ in range(CHUNKS_MIN + 2)]
        cancelled.cancel()
        self.failureResultOf(cancelled, CancelledError)
        window.release(1.0)
        self.successResultOf(last)


class UploadWindowTests(SynchronousTestCase):
    def setUp(self):
        self.clock = Clock()
        self.window = UploadWindow(self.clock.seconds)

    def most_in_flight(self, seconds_for):
        """Return the most chunks in flight once the window has settled, given each one's time for that number."""
        counts = []

        def send(_):
            counts.append(len(self.clock.getDelayedCalls()) + 1)
            seconds = seconds_for(counts[-1])
            self.clock.callLater(seconds, self.window.release, seconds)

        for _ in range(300):
            self.window.acquire().addCallback(send)
        while calls := self.clock.getDelayedCalls():
            self.clock.advance(calls[0].getTime() - self.clock.seconds())
        return max(counts[100:])

    def test_distant_store_gets_many_chunks_at_once(self):
        self.assertEqual(self.most_in_flight(lambda _: 1.25), CHUNKS_MAX)

    def test_full_link_gets_few_chunks_even_after_an_outage(self):
        self.assertEqual(self.most_in_flight(lambda _: 4.5), CHUNKS_MIN)
        self.assertLessEqual(self.most_in_flight(lambda chunks: chunks / 8), CHUNKS_MIN + 2)
        self.assertLessEqual(self.most_in_flight(lambda chunks: chunks / 4), CHUNKS_MIN + 2)
