"""Tests the logger that limits how often each kind of line is written."""

from twisted.logger import Logger, LogLevel, formatEvent
from twisted.trial.unittest import SynchronousTestCase

from bulletin.transport.rate_limited_log import RateLimitedLog


class RateLimitedLogTests(SynchronousTestCase):
    def setUp(self):
        self.now = 0.0
        self.events = []
        log = Logger(observer=self.events.append)
        self.limited = RateLimitedLog(log, lambda: self.now, burst=2, period=10)

    def lines(self):
        lines, self.events[:] = [formatEvent(event) for event in self.events], []
        return lines

    def test_excess_lines_are_suppressed_and_their_number_is_logged_in_the_next_period(self):
        written = [self.limited.warn("bad", "Bad {what!r}", what=number) for number in range(100)]
        self.assertEqual((sum(written), self.lines()), (2, ["Bad 0", "Bad 1"]))
        self.now = 9.9
        self.assertFalse(self.limited.warn("bad", "Bad"))
        self.now = 10
        self.assertTrue(self.limited.warn("bad", "Bad {what!r}", what=100))
        self.assertTrue(self.limited.warn("bad", "Bad {what!r}", what=101))
        first, second = self.lines()
        self.assertRegex(first, r"^Bad 100 .*\b99\b")
        self.assertEqual(second, "Bad 101")

    def test_info_lines_are_rate_limited_too(self):
        for number in range(5):
            self.limited.info("said", "{what}", what=f"{{{number}}}")
        self.now = 10
        self.limited.info("said", "{what}", what="the end")
        self.assertEqual([event["log_level"] for event in self.events], [LogLevel.info] * 3)
        *before, last = self.lines()
        self.assertEqual(before, ["{0}", "{1}"])
        self.assertRegex(last, r"^the end .*\b3\b")

    def test_log_messages_with_different_keys_are_rate_limited_separately(self):
        for kind in ("a", "b") * 5:
            self.limited.warn(kind, kind)
        self.assertEqual(sorted(self.lines()), ["a", "a", "b", "b"])

    def test_clock_going_backwards_does_not_silence_the_log(self):
        self.now = 1000.0
        for _ in range(5):
            self.limited.warn("bad", "Bad")
        self.now = 1.0
        self.assertTrue(self.limited.warn("bad", "Bad"))

    def test_an_exception_is_logged_with_its_traceback(self):
        for _ in range(5):
            try:
                raise ValueError
            except ValueError:
                self.limited.failure("handler", "{name} failed", name="It")
        self.assertEqual([event["log_level"] for event in self.events], [LogLevel.critical] * 2)
        self.assertIs(self.events[0]["log_failure"].type, ValueError)
