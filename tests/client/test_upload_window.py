"""Tests of the limit on the chunks that one connection has in flight."""

from twisted.internet.defer import CancelledError
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client.upload_window import CHUNKS_MAX, CHUNKS_MIN, UploadWindow


class UploadWindowTests(SynchronousTestCase):
    def test_more_chunks_are_in_flight_only_while_replies_are_quick(self):
        window, released = UploadWindow(), 0
        turns = [window.acquire() for _ in range(300)]
        for seconds, expected in ((0.3, CHUNKS_MAX), (0.8, CHUNKS_MIN)):
            for _ in range(100):
                window.release(seconds)
            released += 100
            self.assertEqual(sum(turn.called for turn in turns) - released, expected)

    def test_cancelled_wait_takes_no_place(self):
        window = UploadWindow()
        *_, cancelled, last = [window.acquire() for _ in range(CHUNKS_MIN + 2)]
        cancelled.cancel()
        self.failureResultOf(cancelled, CancelledError)
        window.release(1.0)
        self.successResultOf(last)
