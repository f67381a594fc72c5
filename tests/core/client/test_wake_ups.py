"""When a woken client asks again, if the board's replies take time."""

from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.client.caller import FinishedCall
from bulletin.core.client.reader import Reader
from bulletin.core.client.streams import Stream
from bulletin.core.client.wake_ups import PAUSE_IN_REPLY_TIMES, PAUSE_SECONDS_MAX, WakeUps
from bulletin.core.clocks import Instant
from bulletin.core.operations.feed import Changes
from bulletin.core.wire.publications import WAKE_UP_NAME, Head, Heads


class PacingTests(SynchronousTestCase):
    def setUp(self):
        self.time, self.pending = 0.0, []
        caller = SimpleNamespace(
            token="bib_ana", call=lambda _, callback, **__: self.pending.append(callback)
        )
        reader = Reader(caller, self.now, self.fail)
        reader.follow(Stream(StreamKind.CHANNEL, "geral"), since=1, newest=True)
        self.wake_ups = WakeUps(caller, reader, self.now, self.fail, self.fail)
        self.wake_ups.tick()

    def now(self):
        return Instant(self.time, self.time)

    def wake(self, clock):
        self.wake_ups.handle_publication(Heads((Head(StreamKind.INBOX, WAKE_UP_NAME, clock),), 0, 0.0))

    def answer(self, time, clock):
        self.time = time
        self.pending.pop()(FinishedCall(Changes("cursor", ("ana",), True, (), cursor_clock=clock)))

    def has_asked_by(self, time):
        self.time = time
        self.wake_ups.tick()
        return bool(self.pending)

    def test_wake_up_that_the_awaited_reply_covers_causes_no_request(self):
        self.wake(7)
        self.answer(0.01, clock=7)
        self.assertFalse(self.has_asked_by(5))

    def test_slow_reply_delays_the_request_for_a_later_post(self):
        self.wake(8)
        self.answer(0.3, clock=7)
        pause = 0.3 * PAUSE_IN_REPLY_TIMES
        self.assertEqual([self.has_asked_by(pause - 0.01), self.has_asked_by(pause + 0.01)], [False, True])

    def test_outage_adds_no_pause_after_it(self):
        self.wake(8)
        self.answer(4 * PAUSE_SECONDS_MAX, clock=7)
        self.assertTrue(self.has_asked_by(self.time))
