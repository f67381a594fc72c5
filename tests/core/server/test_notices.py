from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import Instant
from bulletin.core.server.notices import Event, Notices


class NoticesTests(SynchronousTestCase):
    def test_what_lasts_is_said_once_a_minute(self) -> None:
        notices = Notices()
        for tenths in range(1250):
            notices.remind("kind", "it lasts", Instant(tenths / 10, 0.0))
        notices.remind("other", "something else", Instant(3.0, 0.0), urgent=True)
        self.assertEqual(notices.take(), (*[Event("it lasts")] * 3, Event("something else", urgent=True)))
        self.assertEqual(notices.take(), ())
