"""Tests for which errors, delays, posts and names count as violations."""

from math import inf

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from tests.equipment.linearizability.anomaly import Kind
from tests.equipment.linearizability.names import Listing, Observation, Registration
from tests.equipment.linearizability.streams import PostCall, StoredPost
from tests.equipment.torture import final_checks
from tests.equipment.torture.final_checks import Spans, check_listings, unexcused_delays, unexcused_errors
from tests.equipment.torture.flood import USER
from tests.equipment.torture.recording import UNANSWERED, Failure, LateCall, Recording


def failure(code, invoked=10.0, returned=12.0):
    return Failure("w0-1", invoked, returned, code, definite=False)


class SpansTests(SynchronousTestCase):
    def test_overlaps_is_true_only_if_the_interval_touches_one_of_the_time_spans(self):
        spans = Spans([(5.0, 6.0), (1.0, 3.0), (2.0, 2.5), (8.0, 9.0), (8.5, 12.0)])
        for begin, end, expected in (
            (0.0, 0.9, False),
            (0.0, 1.0, True),
            (2.7, 2.8, True),
            (3.1, 4.9, False),
            (3.1, 20.0, True),
            (6.0, 7.0, True),
            (11.0, 11.5, True),
            (12.1, 13.0, False),
        ):
            self.assertIs(spans.overlaps(begin, end), expected, (begin, end))
        self.assertFalse(Spans([]).overlaps(0.0, inf))

    def test_total_duration_of_time_spans_counts_overlapping_time_only_once(self):
        self.assertEqual(Spans([(4.0, 6.0), (1.0, 3.0), (2.0, 3.5)]).seconds, 4.5)
        self.assertEqual(Spans([]).seconds, 0)


class UnexcusedTests(SynchronousTestCase):
    def test_client_error_during_an_injected_fault_is_not_a_violation(self):
        for code in ("sem_lider", "tempo_esgotado", "sobrecarregado", UNANSWERED):
            self.assertEqual(unexcused_errors([failure(code)], Spans([(11.0, 20.0)])), [])
            self.assertEqual(unexcused_errors([failure(code)], Spans([(5.0, 10.5)])), [])

    def test_error_outside_any_fault_is_not_excused(self):
        late = failure("sem_lider")
        self.assertEqual(unexcused_errors([late], Spans([])), [late])
        self.assertEqual(unexcused_errors([late], Spans([(1.0, 9.0), (12.5, 20.0)])), [late])

    def test_unexpected_error_code_is_never_excused(self):
        wrong = failure("canal_inexistente")
        self.assertEqual(unexcused_errors([wrong], Spans([(0.0, 100.0)])), [wrong])


class TooLateTests(SynchronousTestCase):
    def late(self, *, repeats=False, took=5.5, excused=(), delayed=(), lost=0.0):
        call = LateCall("w0-1", 10.0, 10.0 + took, "sem_lider", repeats=repeats)
        found = unexcused_delays([call], Spans(excused), Spans(delayed), lambda begin, end: lost)
        return found == [call]

    def test_late_reply_without_a_delaying_fault_is_a_violation(self):
        self.assertTrue(self.late())
        self.assertTrue(self.late(delayed=[(0.0, 9.9), (15.6, 20.0)]))

    def test_late_reply_is_a_violation_during_a_fault_that_permits_errors_but_not_delays(self):
        self.assertTrue(self.late(excused=[(10.0, 16.0)]))

    def test_late_reply_to_a_client_that_retries_is_no_violation_during_a_fault_that_permits_errors(self):
        self.assertFalse(self.late(repeats=True, excused=[(10.0, 16.0)]))
        self.assertTrue(self.late(repeats=True))

    def test_late_reply_during_a_delaying_fault_is_excused(self):
        self.assertFalse(self.late(delayed=[(15.0, 20.0)]))
        self.assertFalse(self.late(repeats=True, delayed=[(15.0, 20.0)]))

    def test_reply_deadline_is_extended_by_the_time_that_the_test_machine_stalled(self):
        self.assertFalse(self.late(lost=0.6))
        self.assertTrue(self.late(lost=0.4))


class HistoriesTests(SynchronousTestCase):
    def test_subscriber_that_missed_the_last_post_is_reported(self):
        record = Recording()
        record.posts.append(PostCall("geral", "a", 1.0, 2.0, 1))
        stored = [StoredPost("geral", 1, "a", 3, 1.0)]
        record.shown["f0"]["geral"].append((1, "a"))
        self.assertEqual(final_checks.check_histories(record, stored), [])
        record.shown["f1"]["geral"].clear()
        (found,) = final_checks.check_histories(record, stored)
        self.assertEqual((found.kind, "f1" in found.what), (Kind.UNOBSERVED, True))


class PagesTests(SynchronousTestCase):
    def test_post_seen_by_a_reader_must_be_in_the_final_history(self):
        record = Recording()
        record.ids |= {("geral", 1): "a", ("geral", 2): "b"}
        stored = [StoredPost("geral", seq, id_, 3, 1.0) for seq, id_ in ((1, "a"), (2, "b"), (3, "c"))]
        self.assertEqual(final_checks.check_pages(record, stored), [])
        record.ids["geral", 2] = "x"
        record.ids["geral", 9] = "y"
        record.report_wrong_content("a page of geral has gaps")
        self.assertEqual(
            final_checks.check_pages(record, stored),
            [
                "a page of geral has gaps",
                "geral 2 was x, and is b at the end",
                "geral 9 was y, and is None at the end",
            ],
        )


class NamesTests(SynchronousTestCase):
    def setUp(self):
        self.record = Recording()
        self.users = self.record.names[StreamKind.INBOX]
        self.users.registrations += [
            Registration("u0", 1.0, 2.0, existing=False),
            Registration("u1", 3.0, 4.0, existing=False),
            Registration("u0", 5.0, 6.0, existing=True),
        ]
        self.users.listings.append(Listing(("u0", "u1"), 7.0, 8.0))
        self.users.sights += [
            Observation("u1", 1.0, 1.5, there=False),
            Observation("u1", 7.0, 8.0, there=True),
        ]

    def anomaly_kinds(self, users, channels=()):
        return [
            anomaly.kind
            for anomaly in check_listings(
                self.record, {StreamKind.INBOX: users, StreamKind.CHANNEL: channels}
            )
        ]

    def test_consistent_names_pass(self):
        self.assertEqual(self.anomaly_kinds(["u0", "u1"]), [])

    def test_listed_user_whom_no_client_registered_is_reported_as_an_invented_write(self):
        """The user that the message flood fault creates is exempt."""
        self.assertEqual(self.anomaly_kinds(["u0", "u1", USER]), [])
        self.assertEqual(self.anomaly_kinds(["u0", "u1", "mallory"]), [Kind.INVENTED_WRITE])

    def test_missing_acknowledged_name_is_a_lost_write(self):
        self.assertIn(Kind.LOST_WRITE, self.anomaly_kinds(["u0"]))

    def test_user_list_that_lacks_an_already_registered_user_is_reported_as_a_stale_read(self):
        self.users.listings.append(Listing(("u0",), 7.0, 8.0))
        self.assertEqual(self.anomaly_kinds(["u0", "u1"]), [Kind.STALE_READ])

    def test_lookup_that_misses_an_acknowledged_name_is_a_stale_read(self):
        self.users.sights.append(Observation("u1", 4.5, 5.0, there=False))
        self.assertEqual(self.anomaly_kinds(["u0", "u1"]), [Kind.STALE_READ])

    def test_name_created_twice_is_a_duplicate(self):
        self.users.registrations.append(Registration("u1", 3.0, 4.0, existing=False))
        self.assertIn(Kind.DUPLICATE, self.anomaly_kinds(["u0", "u1"]))

    def test_channel_that_no_client_created_is_an_anomaly_even_if_a_user_has_the_same_name(self):
        self.assertEqual(self.anomaly_kinds(["u0", "u1"], ["u0"]), [Kind.INVENTED_WRITE])
