import io
import sys

from twisted.logger import Logger
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.journald import observer


class JournaldTests(SynchronousTestCase):
    def setUp(self):
        self.output = io.StringIO()
        self.patch(sys, "stdout", self.output)
        self.log = Logger(observer=observer())

    def test_every_line_is_prefixed_with_its_priority(self):
        self.log.debug("one")
        self.log.info("The {what} is up\nand well", what="broker")
        self.log.warn("two")  # noqa: G010 - Twisted's logger, not logging's
        self.log.error("three")
        self.log.critical("four")
        self.assertEqual(
            self.output.getvalue(), "<7>one\n<6>The broker is up\n<6>and well\n<4>two\n<3>three\n<2>four\n"
        )

    def test_every_traceback_line_has_critical_priority(self):
        try:
            raise ValueError("no")
        except ValueError:
            self.log.failure("It failed")
        written = self.output.getvalue().splitlines()
        self.assertEqual(written[0], "<2>It failed")
        self.assertIn("ValueError: no", written[-1])
        self.assertTrue(all(line.startswith("<2>") for line in written))

    def test_empty_event_writes_nothing(self):
        self.log.info("")
        self.assertEqual(self.output.getvalue(), "")
