"""Tests of ``bulletin expire``, and of the finding that warns of it."""

from bulletin.cli.admin.diagnosis.periods import check_periods
from bulletin.cli.output import format_time
from bulletin.core.board.handlers.dates import DAY
from bulletin.core.server import dates
from bulletin.core.server.reading import period_queries
from bulletin.roles.server.probes import probe
from bulletin.runtime.errors import CommandLineError
from tests.cli.admin.importer.case import ImportCase


class ExpireTests(ImportCase):
    def days(self):
        self.assertEqual(self.run_command("expire"), 0, self.err)
        return {record["kind"]: record["days"] for record in self.records}

    def jump(self, days):
        self.cluster.ahead += days * DAY
        self.cluster.run(12)

    def warnings(self):
        probed = self.successResultOf(probe(self.cluster.leader.core, None, None))
        return [finding.command for finding in check_periods(probed)]

    def test_only_a_new_or_shorter_period_needs_a_confirmation(self):
        for words, status, days in (
            (["365"], 1, None),
            (["365", "--yes"], 0, 365),
            (["364"], 1, 365),
            (["365"], 0, 365),
            (["400"], 0, 400),
            (["never"], 0, None),
        ):
            self.assertEqual(self.run_command("expire", "private", *words), status, self.err)
            self.assertEqual(self.days(), {"private": days, "channels": None}, words)

    def test_advice_for_cancelling_returns_to_the_previous_period(self):
        for days, previous in ("365", "never"), ("36", "365"):
            self.run_command("expire", "private", days, "--yes")
            self.assertIn(f"expire private {previous}", self.err)

    def test_refusal_of_a_period_names_the_word_that_lifts_it(self):
        for word in "0", "off":
            error = self.assertRaises(CommandLineError, self.run_command, "expire", "private", word)
            self.assertIn("never", str(error))

    def test_mistyped_periods_are_refused(self):
        for words in ["private", "29"], ["private", "1y"], ["365"], ["all", "365"]:
            self.assertRaises(CommandLineError, self.run_command, "expire", *words, "--yes")

    def test_preview_has_the_posts_of_all_conversations_and_the_first_day_that_stays(self):
        self.patch(period_queries, "STREAMS_READ_MAX", 1)
        for user in "ana", "bia", "caio":
            self.done("message", user="ana", dst=user, message="oi")
        self.jump(24)
        self.assertEqual(self.run_command("expire", "private", "30", "--yes"), 0, self.err)
        self.assertIn("3 posts", self.err)
        self.assertIn(format_time(self.records[0]["start"] - 30 * DAY)[:10], self.err)

    def test_doctor_warns_during_the_wait_and_after_a_gap_in_the_date(self):
        self.patch(dates, "CLOCK_STABLE_SECONDS", 0.0)
        self.assertEqual(self.warnings(), [])
        self.run_command("expire", "channels", "30", "--yes")
        for days, is_waiting in (3, True), (3, True), (2, False), (60, True):
            self.jump(days)
            self.assertEqual(self.warnings(), [("expire", "channels", "never")] * is_waiting)
