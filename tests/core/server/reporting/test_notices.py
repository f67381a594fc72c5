from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import Instant
from bulletin.core.server.reporting.notices import Notice, Notices


class NoticesTests(SynchronousTestCase):
    def test_repeated_notice_of_the_same_kind_is_queued_only_once_a_minute(self) -> None:
        notices = Notices()
        for tenths in range(1250):
            notices.add_rate_limited("kind", "it lasts", Instant(tenths / 10, 0.0))
        notices.add_rate_limited("other", "something else", Instant(3.0, 0.0), urgent=True)
        self.assertEqual(notices.drain(), (*[Notice("it lasts")] * 3, Notice("something else", urgent=True)))
        self.assertEqual(notices.drain(), ())
