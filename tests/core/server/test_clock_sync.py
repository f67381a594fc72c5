import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import FREE_AFTER, CorrectedClock, Instant, State
from bulletin.core.reference.rounds import GATHERING, ROUND_PATIENCE
from bulletin.core.server.clock_sync import ALONE, ASK_EVERY, EXCHANGED_MAX, PATIENCE, Timekeeping
from bulletin.core.server.notices import Notices
from bulletin.core.wire.reference import INTERVAL, Adjustment, Probe, RoundRequest

NEVER = float("-inf")


def at(seconds):
    return Instant(seconds, 1.7e9 + seconds)


class Case(SynchronousTestCase):
    def setUp(self):
        self.clock = CorrectedClock(at(0.0), offset=5.0)
        self.notices = Notices()
        self.keeping = Timekeeping("s1", self.clock, self.notices, at(0.0))

    def probe(self, seconds, round_=7, number=1):
        return self.keeping.probed(Probe(round_, number), at(seconds))

    def adjust(self, answer, seconds, difference, error=0.001, source=1):
        self.keeping.adjusted(Adjustment(answer.time, difference, error, source), at(seconds))

    def settle(self):
        answer = self.probe(1.0)
        self.adjust(answer, 1.0, -5.0)
        return answer

    def said(self):
        return [event.text for event in self.notices.take()]


class AnswerTests(Case):
    def test_it_shows_its_clock(self):
        answer = self.probe(1.0)
        self.assertEqual((answer.user, answer.round, answer.number), ("s1", 7, 1))
        self.assertEqual((answer.time, answer.bound, answer.state), (1.7e9 + 6.0, None, State.NEVER))
        self.settle()
        self.adjust(self.probe(3.0, 8), 3.0, 0.5)
        answer = self.probe(3.0, 9)
        self.assertAlmostEqual(answer.left, 0.5, 5)
        self.assertAlmostEqual(answer.bound, 0.501, 3)
        self.assertIs(answer.state, State.IN_STEP)


class AdjustmentTests(Case):
    def test_it_is_relative_to_the_answer_that_it_names(self):
        self.adjust(self.probe(1.0), 2.5, -5.0)
        self.assertAlmostEqual(self.clock.correction(at(2.5)), 0.0)
        self.assertEqual(self.keeping.counters.adjusted, 1)
        (said,) = self.said()
        self.assertIn("5.000 s", said)

    def test_one_that_comes_twice_does_nothing_the_second_time(self):
        self.adjust(self.settle(), 1.1, -5.0)
        self.assertAlmostEqual(self.clock.correction(at(200.0)), 0.0, 5)
        self.assertEqual(self.keeping.counters.dropped, 1)

    def test_nor_does_one_whose_probe_came_again_before_it(self):
        """A network that repeats itself, or brings to this start what was meant for an earlier one."""
        first = self.settle()
        self.probe(4.0, first.round, first.number)
        self.adjust(first, 4.0, -5.0)
        self.assertAlmostEqual(self.clock.correction(at(200.0)), 0.0, 5)
        self.assertEqual((self.keeping.counters.adjusted, self.keeping.counters.dropped), (1, 1))

    def test_nor_does_one_of_another_round(self):
        first = self.probe(1.0)
        self.probe(2.0, 8)
        self.adjust(first, 2.0, -5.0)
        self.assertEqual(self.keeping.counters.dropped, 1)
        self.assertEqual(self.clock.correction(at(1.0)), 5.0)

    def test_one_out_of_all_range_is_dropped(self):
        self.adjust(self.probe(1.0), 1.0, 1e11)
        self.assertEqual((self.keeping.counters.dropped, self.keeping.settled), (1, False))

    def test_a_large_one_in_the_midst_of_work_is_told(self):
        self.settle()
        self.said()
        self.adjust(self.probe(30.0, 8), 30.0, -120.0)
        (said,) = self.said()
        self.assertIn("120.000 s", said)
        self.assertIn("2 min", said)

    def test_a_poor_one_is_counted_and_not_used(self):
        self.settle()
        self.adjust(self.probe(3.0, 8), 3.0, 0.04, error=0.05)
        self.assertEqual(attrs.astuple(self.keeping.counters), (2, 1, 1, 0, 0))


class SettledTests(Case):
    def settled_at(self, seconds, heard_at):
        self.keeping.tick(at(seconds), heard_at=heard_at, beats=True)
        return self.keeping.settled

    def test_by_the_first_round(self):
        self.assertFalse(self.settled_at(1.0, 1.0))
        self.settle()
        self.assertTrue(self.keeping.settled)

    def test_by_two_seconds_without_the_reference(self):
        self.assertFalse(self.settled_at(ALONE - 0.1, NEVER))
        self.assertTrue(self.settled_at(ALONE, NEVER))

    def test_counted_from_its_last_word(self):
        self.assertFalse(self.settled_at(1.0 + ALONE - 0.1, 1.0))
        self.assertTrue(self.settled_at(1.0 + ALONE, 1.0))

    def test_a_reference_that_holds_no_rounds_is_not_waited_for_for_ever(self):
        self.assertFalse(self.settled_at(PATIENCE - 0.1, PATIENCE - 0.2))
        self.assertTrue(self.settled_at(PATIENCE, PATIENCE - 0.1))

    def test_a_reference_that_starts_a_little_later_and_waits_for_a_dead_server_is_waited_for(self):
        first_round = ALONE + INTERVAL + GATHERING + ROUND_PATIENCE
        self.assertFalse(self.settled_at(first_round, first_round - 0.5))

    def test_counted_from_the_joining(self):
        self.keeping.joined(at(100.0))
        self.assertFalse(self.settled_at(100.0 + ALONE - 0.1, NEVER))
        self.assertTrue(self.settled_at(100.0 + ALONE, NEVER))


class AskingTests(Case):
    def ask(self, seconds, beats=True):
        return self.keeping.tick(at(seconds), heard_at=seconds, beats=beats)

    def test_for_its_first_round_once_it_is_known(self):
        self.assertIsNone(self.ask(0.1, beats=False))
        self.assertEqual(self.ask(0.2), RoundRequest("s1"))
        self.assertIsNone(self.ask(0.2 + ASK_EVERY / 2))
        self.assertEqual(self.ask(0.2 + ASK_EVERY), RoundRequest("s1"))

    def test_after_so_many_messages(self):
        self.settle()
        self.keeping.exchanged(EXCHANGED_MAX - 1)
        self.assertIsNone(self.ask(5.0))
        self.keeping.exchanged(1)
        self.assertEqual(self.ask(5.1), RoundRequest("s1"))
        self.assertIsNone(self.ask(9.0))

    def test_at_most_so_often(self):
        self.settle()
        asked = 0
        for tick in range(50, 550):
            self.keeping.exchanged(100)
            asked += self.ask(tick / 50) is not None
        self.assertEqual(asked, 10)
        self.assertEqual(self.keeping.counters.asked, 10)


class StateTests(Case):
    def test_running_free_is_said_and_its_end(self):
        self.settle()
        self.said()
        for seconds in (2.0, FREE_AFTER + 1.0, FREE_AFTER + 2.0):
            self.keeping.tick(at(seconds), heard_at=NEVER, beats=False)
        self.assertEqual(len(self.said()), 1)
        self.adjust(self.probe(30.0, 9), 30.0, 0.0)
        self.keeping.tick(at(30.1), heard_at=30.0, beats=True)
        self.assertEqual(len(self.said()), 1)
