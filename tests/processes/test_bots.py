"""A short, seeded run of ``python -m tests.processes.bots``, and tests of its checks."""

import json
import tempfile
from pathlib import Path
from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from tests.processes.bots import (
    BotProcess,
    campaign,
    check_history,
    check_message_counters,
    check_reads,
    check_writes,
)


class BotsTests(SynchronousTestCase):
    timeout = 300

    def test_posts_that_bots_logged_match_the_board_history_after_every_role_is_killed(self):
        with tempfile.TemporaryDirectory(prefix="bulletin-bots-") as folder:
            statistics, violations = campaign(Path(folder), count=2, rate=10.0, seconds=2.0, seed=3)
        self.assertEqual(violations, [])
        self.assertGreater(statistics["acknowledged"], 0)
        self.assertEqual(statistics["acknowledged"], statistics["stored"])
        self.assertGreater(min(statistics["kills"].values()), 0)


GERAL = ("channel", "geral")


def post(seq, user="bot0", number=None):
    return {
        "seq": seq,
        "id": f"k:{seq}",
        "user": user,
        "src": user,
        "clock": 10 * seq,
        "message": f"oi (#{number or seq})",
    }


class InvariantCheckTests(SynchronousTestCase):
    """The checks detect a board or bot that violates an invariant."""

    def setUp(self):
        self.journal = Path(self.mktemp())
        self.stored = {GERAL: [post(1), post(2), post(3, user="bot1", number=1)]}
        self.lines = [{"what": "began", "channel": "geral", "seq": 0}]
        self.lines += [
            {"what": "read", "channel": "geral", "seq": seq, "id": f"k:{seq}", "user": "x"}
            for seq in (1, 2, 3)
        ]
        self.lines += [{"what": "wrote", "channel": "geral", "seq": seq, "id": f"k:{seq}"} for seq in (1, 2)]
        self.counted = {"posts_total": 2, "private_sent_total": 0}

    def violations_text(self):
        self.journal.write_text("".join(json.dumps(line) + "\n" for line in self.lines) + '{"what": "cut')
        journal = BotProcess.read_journal(SimpleNamespace(journal=self.journal))
        bot = SimpleNamespace(name="bot0", counted=self.counted)
        return " ".join(
            [
                *check_history(self.stored),
                *check_writes(bot, journal, self.stored),
                *check_message_counters(bot, self.stored),
                *check_reads(bot, journal, self.stored),
            ]
        )

    def test_consistent_run_has_no_violations(self):
        self.assertEqual(self.violations_text(), "")

    def test_check_fails_if_an_acknowledged_post_is_missing_from_the_history(self):
        self.stored[GERAL][1]["id"] = "another"
        self.assertIn("1 of its channel posts are lost, such as ('geral', 2, 'k:2')", self.violations_text())

    def test_check_fails_if_the_board_stored_a_post_twice(self):
        self.stored[GERAL].append(post(4, number=2))
        report = self.violations_text()
        self.assertIn("are not counted", report)
        self.assertIn("posts_total is 2, the history has 3", report)
        self.assertIn("not numbered 1 to 3", report)

    def test_check_fails_if_a_bot_logged_the_same_post_twice(self):
        self.lines.append(self.lines[-1])
        self.assertIn("counted a channel post twice", self.violations_text())

    def test_check_fails_if_a_bot_never_read_a_stored_post(self):
        del self.lines[2]
        self.assertIn("it read 2; 1 missed, 0 that are not there, 0 more than once", self.violations_text())

    def test_check_fails_if_a_bot_read_a_post_twice(self):
        self.lines.append(self.lines[3])
        self.assertIn("it read 4; 0 missed, 0 that are not there, 1 more than once", self.violations_text())

    def test_check_fails_if_a_bot_read_posts_out_of_order(self):
        self.lines[1], self.lines[2] = self.lines[2], self.lines[1]
        self.assertIn("it read 3; 0 missed", self.violations_text())

    def test_check_fails_if_the_sequence_numbers_of_a_channel_have_a_gap(self):
        del self.stored[GERAL][0]
        self.assertIn("its numbers have gaps", self.violations_text())

    def test_check_fails_if_the_logical_clocks_of_successive_posts_do_not_increase(self):
        self.stored[GERAL][2]["clock"] = 20
        self.assertIn("its clocks do not rise", self.violations_text())
