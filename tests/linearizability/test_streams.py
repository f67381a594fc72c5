"""Tests for the black-box checker of posts and reads."""

from random import Random

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.linearizability.search import is_linearizable
from tests.equipment.linearizability.streams import (
    PostCall,
    StoredPost,
    StreamRead,
    Subscription,
    check_streams,
)


def stored(*ids, stream="c"):
    return [StoredPost(stream, seq, id_, 10 * seq, float(seq)) for seq, id_ in enumerate(ids, 1)]


class StreamsTests(SynchronousTestCase):
    def kinds(self, posts, reads, rows, followed=()):
        return [anomaly.kind.value for anomaly in check_streams(posts, reads, rows, followed)]

    def test_correct_history_has_no_anomalies(self):
        posts = [PostCall("c", "a", 0, 1, 1), PostCall("c", "b", 2, 3, 2)]
        reads = [StreamRead("c", 1.5, 1.8, 1, shown=((1, "a"),)), StreamRead("c", 4, 5, 2)]
        followed = [Subscription("r", "c", 0, ((1, "a"), (2, "b")), to_the_end=True)]
        self.assertEqual(check_streams(posts, reads, stored("a", "b"), followed), [])

    def test_unanswered_post_is_no_anomaly_whether_or_not_it_is_stored(self):
        posts = [PostCall("c", "a", 0), PostCall("c", "b", 0)]
        self.assertEqual(check_streams(posts, [], stored("b")), [])

    def test_acknowledged_post_that_is_missing_is_a_lost_write(self):
        self.assertEqual(self.kinds([PostCall("c", "a", 0, 1, 1)], [], []), ["lost write"])

    def test_post_that_was_read_but_is_missing_is_a_lost_write(self):
        self.assertEqual(self.kinds([], [StreamRead("c", 0, 1, 1, shown=((1, "a"),))], []), ["lost write"])
        self.assertEqual(self.kinds([], [StreamRead("c", 0, 1, 1)], []), ["lost write"])

    def test_post_stored_under_a_different_number_than_acknowledged_is_reported_as_a_moved_write(self):
        posts = [PostCall("c", "a", 0, 1, 2), PostCall("c", "b", 0, 1)]
        self.assertEqual(self.kinds(posts, [], stored("a", "b")), ["moved write"])

    def test_post_with_another_clock_text_or_id_is_a_changed_write(self):
        self.assertEqual(self.kinds([PostCall("c", "a", 0, 1, 1, 11)], [], stored("a")), ["changed write"])
        rows = [StoredPost("c", 1, "a", 1, 1.0, "no")]
        self.assertEqual(self.kinds([PostCall("c", "a", 0, 1, 1, text="yes")], [], rows), ["changed write"])
        read = StreamRead("c", 0, 1, 1, shown=((1, "b"),))
        self.assertEqual(self.kinds([PostCall("c", "a", 0, 1, 1)], [read], stored("a")), ["changed write"])

    def test_post_that_no_client_sent_is_an_invented_write(self):
        self.assertEqual(self.kinds([], [], stored("a")), ["invented write"])

    def test_definitely_refused_post_must_not_be_stored(self):
        self.assertEqual(
            self.kinds([PostCall("c", "a", 0, 1, refused=True)], [], stored("a")), ["refused write"]
        )
        self.assertEqual(self.kinds([PostCall("c", "a", 0, 1, refused=True)], [], []), [])

    def test_id_stored_twice_is_a_duplicate(self):
        self.assertEqual(self.kinds([PostCall("c", "a", 0, 1)], [], stored("a", "a")), ["duplicate"])

    def test_missing_sequence_number_is_a_gap(self):
        rows = [StoredPost("c", 1, "a", 1, 1.0), StoredPost("c", 3, "b", 2, 2.0)]
        self.assertEqual(self.kinds([PostCall("c", "a", 0), PostCall("c", "b", 0)], [], rows), ["gap"])

    def test_repeated_logical_clock_and_decreasing_timestamp_are_reported_as_nonmonotonic(self):
        rows = [StoredPost("c", 1, "a", 5, 5.0), StoredPost("c", 2, "b", 5, 4.0)]
        posts = [PostCall("c", "a", 0), PostCall("c", "b", 0)]
        self.assertEqual(self.kinds(posts, [], rows), ["nonmonotonic", "nonmonotonic"])

    def test_read_that_misses_an_acknowledged_post_is_stale(self):
        posts = [PostCall("c", "a", 0, 1, 1)]
        self.assertEqual(self.kinds(posts, [StreamRead("c", 2, 3, 0)], stored("a")), ["stale read"])

    def test_read_that_did_not_ask_for_the_newest_posts_is_not_reported_as_stale_for_missing_them(self):
        posts = [PostCall("c", "a", 0, 1, 1)]
        self.assertEqual(self.kinds(posts, [StreamRead("c", 2, 3, 0, newest=False)], stored("a")), [])

    def test_read_that_shows_less_than_an_earlier_one_is_nonmonotonic(self):
        posts = [PostCall("c", "a", 0)]
        reads = [StreamRead("c", 1, 2, 1), StreamRead("c", 3, 4, 0)]
        self.assertEqual(self.kinds(posts, reads, stored("a")), ["nonmonotonic"])

    def test_read_that_shows_a_post_before_it_was_sent_is_a_future_read(self):
        posts = [PostCall("c", "a", 5, 6, 1)]
        self.assertEqual(self.kinds(posts, [StreamRead("c", 2, 3, 1)], stored("a")), ["future read"])

    def test_posts_whose_order_violates_real_time_are_reported_as_reordered(self):
        posts = [PostCall("c", "a", 0, 1, 2), PostCall("c", "b", 2, 3, 1)]
        self.assertEqual(self.kinds(posts, [], stored("b", "a")), ["reordered"])

    def test_streams_are_checked_independently(self):
        posts = [PostCall("c", "a", 0, 1, 1), PostCall("d", "b", 2, 3, 1)]
        self.assertEqual(check_streams(posts, [], stored("a") + stored("b", stream="d")), [])

    def test_call_that_violates_real_time_order_with_many_others_is_reported_once(self):
        posts = [PostCall("c", "a", 9, 10, 1)] + [PostCall("c", str(n), n, n + 1, n) for n in range(2, 7)]
        (message,) = map(str, check_streams(posts, [], stored("a", *map(str, range(2, 7)))))
        self.assertEqual(
            message,
            "reordered: c: post 1 was invoked at 9.000000, but post 2, which is not ordered before it, "
            "had already returned at 3.000000 (and 4 more)",
        )

    def readers(self, *shown, since=0, to_the_end=False):
        posts = [PostCall("c", id_, 0, 1, seq) for seq, id_ in enumerate("abc", 1)]
        return self.kinds(posts, [], stored(*"abc"), [Subscription("r", "c", since, shown, to_the_end)])

    def test_subscriber_must_receive_each_post_once_and_in_order(self):
        a, b, c = (1, "a"), (2, "b"), (3, "c")
        self.assertEqual(self.readers(a, b, c, to_the_end=True), [])
        self.assertEqual(self.readers(c, since=2, to_the_end=True), [])
        self.assertEqual(self.readers(a), [])
        self.assertEqual(self.readers(a, c), ["skip"])
        self.assertEqual(self.readers(a, c, b), ["nonmonotonic", "skip"])
        self.assertEqual(self.readers(a, a, b), ["duplicate"])
        self.assertEqual(self.readers(a, b, to_the_end=True), ["unobserved"])
        self.assertEqual(self.readers(a, (2, "x")), ["changed write"])
        self.assertEqual(self.readers(a, b, c, (4, "d")), ["lost write"])


def apply_call(state, call):
    """Apply a call to the search's model of a stream: its number of posts."""
    if isinstance(call, StreamRead):
        fits = call.head == state if call.newest else call.head <= state
        return state if fits else None
    return state + 1 if call.seq in {None, state + 1} else None


class CrossCheckTests(SynchronousTestCase):
    """The greedy check is exact on small random histories, both correct and incorrect."""

    def test_checker_gives_the_same_verdict_as_a_brute_force_linearizability_check_on_random_calls(self):
        rng = Random(7)
        verdicts = {True: 0, False: 0}
        for _ in range(4000):
            posts = []
            for number in range(1, rng.randint(2, 5)):
                start = rng.uniform(0, 6)
                posts.append(PostCall("c", str(number), start, start + rng.uniform(0, 3), number))
            rows = stored(*(post.id for post in posts))
            reads = []
            for _ in range(rng.randint(0, 4)):
                start = rng.uniform(0, 8)
                head = rng.randint(0, len(rows) + (rng.random() < 0.1))
                reads.append(StreamRead("c", start, start + rng.uniform(0, 3), head, rng.random() < 0.7))
            verdict = not check_streams(posts, reads, rows)
            calls = [*posts, *reads]
            self.assertEqual(verdict, is_linearizable(calls, 0, apply_call), calls)
            verdicts[verdict] += 1
        self.assertGreater(min(verdicts.values()), 500)
