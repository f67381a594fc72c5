"""Tests that the reader delivers every post once and in order, despite lost, repeated, reordered or forged publications."""

import attrs
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.client.caller import FinishedCall, Unreachable
from bulletin.core.client.reader import (
    BACKOFF_MAX_SECONDS,
    BUFFERED_POSTS_MAX,
    GAP_TIMEOUT_SECONDS,
    IDLE_POLL_SECONDS,
    REFETCH_DELAY_SECONDS,
    Caught,
    Delivered,
    Failed,
    Reader,
    WasReset,
)
from bulletin.core.client.streams import Stream
from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.operations.replies import PublishedPage
from bulletin.core.wire.publications import (
    HEADS_TOPIC,
    ChangeNotice,
    Election,
    Head,
    Published,
    write,
    write_heads,
    write_post,
)
from tests.support.properties import given, settings

WALL = 1_700_000_000.0
GERAL = Stream(StreamKind.CHANNEL, "geral")
INBOX = Stream(StreamKind.INBOX, "ana")


def post(seq, stream=GERAL, *, board="a", text="oi"):
    return Published(
        stream.kind, stream.name, seq, f"{board}:{seq}", "bob", text, 1.0, None, 100 + seq, 2.0, None
    )


class Harness:
    """A reader with a fake clock and a fake history, whose page requests the test answers.

    :ivar posts: the history of each stream.
    :ivar gone: the ``seq`` of the last purged post.
    :ivar pending: the unanswered page requests, each as query and callback.
    """

    closed = False

    def __init__(self):
        self.now = Instant(10.0, WALL)
        self.clock = LamportClock()
        self.posts = {GERAL: [], INBOX: []}
        self.gone = 0
        self.events = []
        self.pending = []
        self.reader = Reader(self, lambda: self.now, self.events.append)

    def call(self, request, callback):
        self.pending.append((request.query, callback))

    def write(self, count=1, stream=GERAL, **options):
        """Add posts to the history without publishing them."""
        posts = self.posts[stream]
        new = [post(len(posts) + number, stream, **options) for number in range(1, count + 1)]
        posts.extend(new)
        return new

    def publish(self, published):
        """Deliver a post's publication to the reader."""
        self.reader.receive(*write_post(published))

    def beacon(self, *heads):
        for frames in write_heads([Head(stream.kind, stream.name, seq) for stream, seq in heads], 1, WALL):
            self.reader.receive(*frames)

    def advance(self, seconds, step=0.05):
        end = self.now.monotonic + seconds
        while self.now.monotonic < end - 1e-9:
            moment = min(step, end - self.now.monotonic)
            self.now = Instant(self.now.monotonic + moment, self.now.wall + moment)
            self.reader.tick()

    def page(self, query=None):
        """Return the page that the board would send for ``query``, or by default for the oldest pending request."""
        query = query or self.pending[0][0]
        posts = self.posts[Stream(query.kind, query.stream)][self.gone :]
        if query.since is not None:
            chosen = [each for each in posts if each.seq > query.since]
            return PublishedPage(tuple(chosen[: query.limit]), len(chosen) > query.limit, self.gone)
        return PublishedPage(tuple(posts[-query.limit :]), len(posts) > query.limit, self.gone)

    def answer_page(self, outcome=None):
        """Answer the oldest pending page request, and return whether there was one."""
        if not self.pending:
            return False
        query, callback = self.pending.pop(0)
        callback(FinishedCall(outcome or self.page(query)))
        return True

    def answer_all_pages(self):
        """Answer page requests until none is pending, and return how many there were."""
        pages = 0
        while self.answer_page():
            pages += 1
        return pages

    def follow(self, stream=GERAL, **options):
        self.reader.follow(stream, **options)

    def seqs(self, stream=GERAL):
        return [
            event.post.seq for event in self.events if isinstance(event, Delivered) and event.stream == stream
        ]

    def other_events(self):
        return [event for event in self.events if not isinstance(event, Delivered)]


class StartTests(SynchronousTestCase):
    def setUp(self):
        self.harness = Harness()
        self.harness.write(30)

    def test_following_the_last_n_posts_delivers_only_those(self):
        self.harness.follow(last=3)
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.seqs(), [28, 29, 30])
        self.assertEqual(self.harness.other_events(), [Caught(GERAL)])

    def test_following_without_a_start_position_delivers_only_new_posts(self):
        self.harness.follow()
        self.harness.answer_all_pages()
        self.harness.publish(*self.harness.write())
        self.assertEqual(self.harness.seqs(), [31])

    def test_following_from_a_post_known_to_be_the_newest_fetches_nothing(self):
        self.harness.follow(since=30, newest=True)
        self.harness.publish(*self.harness.write())
        self.assertEqual((self.harness.seqs(), self.harness.pending), ([31], []))

    def test_following_from_a_cursor_fetches_all_later_pages(self):
        self.harness.write(1200)
        self.harness.follow(since=20)
        self.assertEqual(self.harness.answer_all_pages(), 3)
        self.assertEqual(self.harness.seqs(), list(range(21, 1231)))
        self.assertEqual(self.harness.other_events(), [Caught(GERAL)])

    def test_post_published_during_the_first_fetch_is_delivered_once_and_in_order(self):
        self.harness.follow(last=2)
        self.harness.publish(*self.harness.write())
        self.assertEqual(self.harness.seqs(), [])
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.seqs(), [30, 31])
        harness = Harness()
        harness.write(30)
        harness.follow(last=2)
        page = harness.page()
        for new in harness.write(3):
            harness.publish(new)
        harness.answer_page(page)
        self.assertEqual(harness.seqs(), [29, 30, 31, 32, 33])
        self.assertEqual(harness.pending, [])

    def test_stream_can_be_left_and_followed_again(self):
        self.harness.follow(last=1)
        self.harness.reader.leave(GERAL)
        self.harness.publish(*self.harness.write())
        self.harness.follow(since=29)
        self.harness.answer_all_pages()  # the page requested before leaving must be ignored
        self.assertEqual(self.harness.seqs(), [30, 31])


class FollowTests(SynchronousTestCase):
    def setUp(self):
        self.harness = Harness()
        self.harness.follow()
        self.harness.answer_all_pages()

    def test_publications_in_order_are_delivered_without_a_fetch(self):
        for new in self.harness.write(5):
            self.harness.publish(new)
        self.assertEqual(self.harness.seqs(), [1, 2, 3, 4, 5])
        self.harness.advance(IDLE_POLL_SECONDS - 1)
        self.assertEqual(self.harness.pending, [])

    def test_slightly_reordered_publications_are_sorted_without_a_fetch(self):
        one, two, three = self.harness.write(3)
        for new in (two, three, one):
            self.harness.publish(new)
            self.harness.advance(GAP_TIMEOUT_SECONDS / 4)
        self.assertEqual(self.harness.seqs(), [1, 2, 3])
        self.harness.advance(1)
        self.assertEqual(self.harness.pending, [])

    def test_posts_still_missing_after_the_gap_timeout_are_fetched_with_one_request(self):
        new = self.harness.write(6)
        self.harness.publish(new[0])
        self.harness.publish(new[4])
        self.assertEqual(self.harness.pending, [])
        self.harness.advance(GAP_TIMEOUT_SECONDS + 0.05)
        self.assertEqual(len(self.harness.pending), 1)
        self.harness.publish(new[5])
        self.harness.advance(1)
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.seqs(), [1, 2, 3, 4, 5, 6])

    def test_one_page_fills_all_gaps_that_it_covers(self):
        """With one fetch per gap, the reader would never catch up with a busy stream."""
        new = self.harness.write(3000)
        for each in new:
            if each.seq % 3:
                self.harness.publish(each)
        self.harness.advance(GAP_TIMEOUT_SECONDS + 0.05)
        self.assertLessEqual(self.harness.answer_all_pages(), 3000 / PAGE_POSTS_MAX + 1)
        self.assertEqual(self.harness.seqs(), list(range(1, 3001)))

    def test_lost_last_post_is_fetched_after_a_beacon_announces_its_seq(self):
        self.harness.write(2)
        self.harness.beacon((GERAL, 2))
        self.harness.advance(GAP_TIMEOUT_SECONDS + 0.05)
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.seqs(), [1, 2])

    def test_post_published_without_its_text_is_fetched(self):
        (one,) = self.harness.write()
        self.harness.publish(attrs.evolve(one, message=None))
        self.harness.answer_all_pages()
        self.assertEqual(
            [event.post.message for event in self.harness.events if isinstance(event, Delivered)], ["oi"]
        )

    def test_idle_stream_is_polled(self):
        """The proxy may have been down, so silence doesn't prove that there are no posts."""
        self.harness.write(2)
        self.harness.advance(IDLE_POLL_SECONDS + 0.1)
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.seqs(), [1, 2])
        self.harness.advance(IDLE_POLL_SECONDS + 0.1)
        self.assertEqual(len(self.harness.pending), 1)

    def test_publications_of_other_streams_are_ignored(self):
        """That includes a longer topic with the same prefix, and an inbox with the channel's name."""
        longer = Stream(StreamKind.CHANNEL, "geral2")
        self.harness.publish(post(1, longer))
        self.harness.publish(post(1, Stream(StreamKind.INBOX, "geral")))
        self.harness.reader.receive(*write(Election("s1", 1, WALL)))
        self.harness.beacon((longer, 7))
        self.harness.advance(1)
        self.assertEqual((self.harness.seqs(), self.harness.pending), ([], []))

    def test_posts_that_overflow_the_buffer_are_fetched(self):
        new = self.harness.write(BUFFERED_POSTS_MAX + 500)
        for each in new[1:]:
            self.harness.publish(each)
        progress = self.harness.reader.streams[GERAL]
        self.assertEqual(len(progress.buffered), BUFFERED_POSTS_MAX)
        self.harness.advance(1)
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.seqs(), list(range(1, len(new) + 1)))
        self.assertEqual(progress.buffered, {})


class FailureTests(SynchronousTestCase):
    def setUp(self):
        self.harness = Harness()
        self.harness.write(5)

    def test_failed_fetch_is_reported_once_and_retried(self):
        self.harness.follow(since=0)
        for _ in range(6):
            self.harness.answer_page(Unreachable())
            self.harness.advance(BACKOFF_MAX_SECONDS + 0.1)
        self.assertEqual(self.harness.other_events(), [Failed(GERAL, Unreachable())])
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.other_events()[1:], [Caught(GERAL)])
        self.assertEqual(self.harness.seqs(), [1, 2, 3, 4, 5])

    def test_permanent_refusal_emits_a_failed_event_even_after_an_earlier_failed_fetch(self):
        self.harness.follow(since=0)
        refusal = Refusal(Code.NOT_AUTHORIZED)
        for outcome in (Unreachable(), refusal, refusal):
            self.harness.answer_page(outcome)
            self.harness.advance(BACKOFF_MAX_SECONDS + 0.1)
        self.assertEqual(self.harness.other_events(), [Failed(GERAL, Unreachable()), Failed(GERAL, refusal)])

    def test_failed_fetches_back_off_exponentially(self):
        self.harness.follow(since=0)
        for seconds in (0.5, 1.0, 2.0, 4.0, 5.0, 5.0):
            self.harness.answer_page(Refusal(Code.NO_LEADER))
            self.harness.advance(seconds - 0.1)
            self.assertEqual(self.harness.pending, [])
            self.harness.advance(0.2)
            self.assertEqual(len(self.harness.pending), 1)

    def test_published_post_with_a_forged_seq_is_discarded_if_the_history_lacks_it(self):
        self.harness.follow(since=0)
        self.harness.answer_all_pages()
        self.harness.publish(post(10**6))
        self.harness.advance(1)
        self.harness.answer_all_pages()
        self.harness.publish(*self.harness.write())
        self.harness.advance(5)
        self.assertEqual(self.harness.seqs(), [1, 2, 3, 4, 5, 6])
        self.assertEqual(self.harness.pending, [])
        self.assertEqual(self.harness.reader.streams[GERAL].buffered, {})

    def test_post_announced_during_a_fetch_causes_another_fetch(self):
        self.harness.follow(since=0)
        page = self.harness.page()
        _, later = self.harness.write(2)
        self.harness.publish(later)
        self.harness.answer_page(page)
        self.assertEqual(self.harness.seqs(), [1, 2, 3, 4, 5])
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.seqs(), [1, 2, 3, 4, 5, 6, 7])

    def test_page_without_new_posts_is_refetched_only_after_a_delay(self):
        self.harness.follow(since=0)
        self.harness.answer_all_pages()
        self.harness.beacon((GERAL, 6))
        self.harness.advance(GAP_TIMEOUT_SECONDS + 0.05)
        page = self.harness.page()
        self.harness.beacon((GERAL, 6))
        self.harness.answer_page(page)
        self.assertEqual(self.harness.pending, [])
        self.harness.advance(REFETCH_DELAY_SECONDS + 0.1)
        self.harness.write()
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.seqs()[-1], 6)

    @given(st.sampled_from([b"geral", HEADS_TOPIC]), st.binary(max_size=60))
    def test_random_bytes_produce_no_post(self, topic, body):
        harness = Harness()
        harness.follow(since=0)
        harness.reader.receive(topic, body)
        harness.answer_all_pages()
        self.assertEqual(harness.events, [Caught(GERAL)])


class PurgedChannelTests(SynchronousTestCase):
    """Tests for a channel whose posts have all been purged."""

    def setUp(self):
        self.harness = Harness()
        self.harness.write(7)

    def assert_keeps_following(self):
        """Assert that the reader sees no reset, doesn't fetch in a loop, and delivers the next post."""
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.other_events(), [Caught(GERAL)])
        self.harness.beacon((GERAL, 7))
        self.harness.advance(1)
        self.assertEqual(self.harness.pending, [])
        self.harness.advance(IDLE_POLL_SECONDS)
        self.harness.answer_all_pages()
        before = self.harness.seqs()
        self.harness.publish(*self.harness.write())
        self.assertEqual(self.harness.seqs(), [*before, 8])
        self.assertEqual(self.harness.other_events(), [Caught(GERAL)])

    def test_reader_follows_a_channel_that_was_already_purged(self):
        self.harness.gone = 7
        self.harness.follow(last=5)
        self.assert_keeps_following()

    def test_following_can_resume_after_a_post_that_has_since_been_purged(self):
        for since in (0, 3, 7):
            with self.subTest(since=since):
                self.setUp()
                self.harness.gone = 7
                self.harness.follow(since=since)
                self.assert_keeps_following()

    def test_purge_of_old_posts_while_following_is_not_mistaken_for_a_wiped_board(self):
        self.harness.follow(last=5)
        self.harness.answer_all_pages()
        self.harness.gone = 7
        self.harness.advance(IDLE_POLL_SECONDS + 0.1)
        self.assert_keeps_following()

    def test_purge_that_an_older_server_does_not_report_is_not_mistaken_for_a_wiped_board(self):
        """Older servers don't report purges, but always keep the newest post."""
        self.harness.follow(last=5)
        self.harness.answer_all_pages()
        self.harness.write(2)
        del self.harness.posts[GERAL][:8]
        self.harness.advance(IDLE_POLL_SECONDS + 0.1)
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.seqs(), [3, 4, 5, 6, 7, 9])
        self.assertEqual(self.harness.other_events(), [Caught(GERAL)])

    def test_resuming_beyond_the_last_post_of_a_purged_channel_emits_a_was_reset_event(self):
        self.harness.gone = 7
        self.harness.follow(since=9)
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.other_events(), [WasReset(GERAL, 9, 7), Caught(GERAL)])
        self.harness.publish(*self.harness.write())
        self.assertEqual(self.harness.seqs(), [8])


class ResetTests(SynchronousTestCase):
    """Tests for a board that is reset while the reader follows it."""

    def setUp(self):
        self.harness = Harness()
        self.harness.write(20)

    def test_resuming_beyond_the_last_post_emits_a_was_reset_event_and_continues_from_the_end(self):
        self.harness.follow(since=50)
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.other_events(), [WasReset(GERAL, 50, 20), Caught(GERAL)])
        self.harness.write(1)
        self.harness.advance(IDLE_POLL_SECONDS + 0.1)
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.seqs(), [21])

    def replace(self, count):
        """Replace the history with ``count`` posts of another board."""
        self.harness.posts[GERAL] = []
        return self.harness.write(count, board="b")

    def test_wiped_board_is_detected_even_if_refilled_with_the_same_number_of_posts(self):
        self.harness.follow(last=5)
        self.harness.answer_all_pages()
        self.replace(20)
        self.harness.advance(IDLE_POLL_SECONDS + 0.1)
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.other_events()[1:], [WasReset(GERAL, 20, 20)])
        self.assertEqual(len(self.harness.seqs()), 5)

    def test_wiped_board_is_detected_if_refilled_with_fewer_posts_than_before(self):
        self.harness.follow(last=5)
        self.harness.answer_all_pages()
        self.replace(3)
        self.harness.beacon((GERAL, 3))
        self.harness.advance(IDLE_POLL_SECONDS + 0.1)
        self.harness.answer_all_pages()
        self.assertEqual(self.harness.other_events()[1:], [WasReset(GERAL, 20, 3)])
        self.assertEqual(self.harness.seqs()[5:], [])

    def test_beacon_that_announces_an_already_delivered_seq_causes_no_fetch(self):
        self.harness.follow(last=1)
        self.harness.answer_all_pages()
        self.harness.publish(*self.harness.write())
        self.harness.beacon((GERAL, 20))
        self.assertEqual(self.harness.pending, [])

    def test_page_that_lacks_a_post_published_during_its_fetch_is_not_mistaken_for_a_wiped_board(self):
        self.harness.follow(last=1)
        self.harness.answer_all_pages()
        self.harness.advance(IDLE_POLL_SECONDS + 0.1)
        page = self.harness.page()
        self.harness.publish(*self.harness.write())
        self.harness.answer_page(page)
        self.assertEqual(self.harness.other_events(), [Caught(GERAL)])
        self.assertEqual(self.harness.seqs(), [20, 21])


class PropertyTests(SynchronousTestCase):
    @settings(max_examples=150)
    @given(st.data())
    def test_every_post_is_delivered_once_and_in_order_under_random_faults(self, data):
        """The faults are lost, repeated and reordered publications, lost beacons, and failed or late pages."""
        harness = Harness()
        harness.write(data.draw(st.integers(0, 5)))
        since = data.draw(st.sampled_from([None, 0, 2]))
        since = since if since is None else min(since, len(harness.posts[GERAL]))
        harness.follow(since=since, last=2)
        in_flight = []
        for _ in range(data.draw(st.integers(1, 30))):
            match data.draw(st.sampled_from("ppptttlbfffxq")):
                case "p":
                    in_flight.extend(harness.write(data.draw(st.integers(1, 3))))
                case "t" if in_flight:
                    harness.publish(in_flight.pop(data.draw(st.integers(0, len(in_flight) - 1))))
                case "l" if in_flight:
                    in_flight.pop()
                case "b":
                    if harness.posts[GERAL]:
                        harness.beacon((GERAL, data.draw(st.integers(1, len(harness.posts[GERAL])))))
                case "f":
                    harness.answer_page()
                case "x":
                    harness.answer_page(Unreachable())
                case "q" if harness.posts[GERAL]:
                    harness.publish(data.draw(st.sampled_from(harness.posts[GERAL])))
            harness.advance(data.draw(st.sampled_from([0.01, 0.1, 1.0])), step=1.0)
            progress = harness.reader.streams[GERAL]
            self.assertLessEqual(len(progress.buffered), len(harness.posts[GERAL]))
        for _ in range(5):
            harness.advance(IDLE_POLL_SECONDS + 0.1, step=1.0)
            harness.answer_all_pages()
        seqs = harness.seqs()
        if seqs:
            self.assertEqual(seqs, list(range(seqs[0], len(harness.posts[GERAL]) + 1)))
        if since is not None:
            self.assertEqual(seqs, list(range(since + 1, len(harness.posts[GERAL]) + 1)))
        self.assertFalse([event for event in harness.events if isinstance(event, WasReset)])


class RevisionTests(SynchronousTestCase):
    def test_burst_of_changes_to_a_post_costs_two_fetches_and_ends_with_its_last_version(self):
        harness = Harness()
        harness.write()
        harness.follow(since=0)
        harness.answer_all_pages()
        notice = ChangeNotice((Head(GERAL.kind, GERAL.name, 1),), 1, WALL)
        harness.reader.handle_publication(notice)
        stale = harness.page()
        harness.posts[GERAL] = [post(1, text="última")]
        for _ in range(100):
            harness.reader.handle_publication(notice)
        harness.answer_page(stale)
        harness.advance(2.1)
        self.assertEqual(harness.answer_all_pages(), 1)
        self.assertEqual(harness.events[-1].post.message, "última")
        harness.advance(2.1)
        self.assertEqual(harness.answer_all_pages(), 0)
        harness.reader.handle_publication(notice)
        self.assertEqual(harness.answer_all_pages(), 1)

    def test_steady_changes_cost_few_fetches_even_if_the_board_answers_at_once(self):
        harness = Harness()
        harness.write()
        harness.follow(since=0)
        harness.answer_all_pages()
        fetches = 0
        for _ in range(100):
            harness.reader.handle_publication(ChangeNotice((Head(GERAL.kind, GERAL.name, 1),), 1, WALL))
            fetches += harness.answer_all_pages()
            harness.advance(0.05)
        self.assertEqual(fetches, 3)
