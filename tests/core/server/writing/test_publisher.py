import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import Post, StreamKind
from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.limits import HEADS_PER_FRAME_MAX
from bulletin.core.server.feed.audience import Strangers
from bulletin.core.server.writing.publisher import (
    BEACON_INTERVAL_SECONDS,
    HEADS_MAX,
    RECENT_HEAD_SECONDS,
    Publisher,
)
from bulletin.core.wire.publications import ChangeNotice, Election, Head, Heads, Publication, Published, read
from tests.support.core_backed_board import CoreBoard

POST = Post(
    kind=StreamKind.CHANNEL,
    stream="geral",
    seq=3,
    position=5 << 16 | 1,
    id="i",
    user="ana",
    message="oi",
    salt=b"s" * 16,
    timestamp=1.0,
    sent=None,
    clock=9,
    received=2.0,
    uncertainty=None,
    chain=b"c" * 32,
)


class PublisherTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.publisher = Publisher(LamportClock())
        self.cluster = CoreBoard()
        self.cluster.write("geral")
        self.board = self.cluster.leader.replica.board

    def drain(self) -> list[Publication]:
        return [read(*frames) for frames in self.publisher.drain()]

    def test_post_is_published_with_its_stream_as_the_topic(self) -> None:
        self.publisher.publish(POST, self.board, Instant(1.0, 1.0))
        ((topic, body),) = self.publisher.drain()
        self.assertEqual(topic, b"geral")
        published = read(topic, body)
        assert isinstance(published, Published)
        self.assertEqual((published.seq, published.message), (3, "oi"))
        self.assertIn(b"service", body)
        self.assertEqual(self.publisher.published, 1)

    def test_notices_get_their_clock_when_they_leave_and_a_post_keeps_its_own(self) -> None:
        lamport, now = LamportClock(), Instant(1.0, 1.0)
        self.publisher = Publisher(lamport)
        self.publisher.publish_election("server1", now)
        self.publisher.publish(POST, self.board, now)
        self.publisher.publish_settings_change(["geral"], self.board, now)
        lamport.receive(50)
        self.assertEqual([publication.clock for publication in self.drain()], [51, POST.clock, 52])

    def test_restricted_posts_and_changes_of_a_turn_become_one_wake_up_each(self) -> None:
        self.cluster.configure("politica", "convite")
        now = Instant(1.0, 1.0)
        for post in (POST, attrs.evolve(POST, seq=4, clock=12)):
            self.publisher.publish(post, self.board, now)
            self.publisher.publish_post_change(Head(post.kind, post.stream, post.seq), self.board, now)
        wake_ups = [Heads((Head(StreamKind.INBOX, "servers", 12),), 1, 1.0), ChangeNotice((), 2, 1.0)]
        self.assertEqual(self.drain(), wake_ups)
        self.assertEqual(self.drain(), [])

    def test_beacon_omits_a_channel_that_has_become_restricted(self) -> None:
        self.publisher.record_head(POST, Instant(10.0, 0.0))
        self.publisher.tick(self.board, Instant(10.5, 7.0), leads=True)
        self.cluster.configure("politica", "convite")
        self.assertEqual(self.drain(), [Heads((Head(StreamKind.INBOX, "servers", POST.clock),), 1, 7.0)])

    def test_nothing_is_published_without_subscribers(self) -> None:
        self.publisher.has_subscribers = False
        self.publisher.publish(POST, self.board, Instant(1.0, 1.0))
        self.publisher.record_head(POST, Instant(10.0, 0.0))
        self.publisher.tick(self.board, Instant(10.0, 0.0), leads=True)
        self.assertEqual(self.drain(), [])
        self.publisher.has_subscribers = True
        self.publisher.tick(self.board, Instant(10.0 + BEACON_INTERVAL_SECONDS, 0.0), leads=True)
        self.assertEqual([type(each) for each in self.drain()], [Heads])

    def test_flat_only_publisher_sends_a_post_without_the_service_key(self) -> None:
        self.publisher = Publisher(LamportClock(), flat_only=True)
        self.publisher.publish(POST, self.board, Instant(1.0, 1.0))
        ((_, body),) = self.publisher.drain()
        self.assertNotIn(b"service", body)

    def test_election_announcement_carries_the_new_leaders_name_clock_and_timestamp(self) -> None:
        self.publisher.publish_election("alfa", Instant(0.0, 5.0))
        self.assertEqual(self.drain(), [Election("alfa", 1, 5.0)])

    def test_new_leader_publishes_once_the_latest_post_numbers_recorded_during_a_slow_failover(
        self,
    ) -> None:
        """A failover can take the 20 seconds used here if the crashed leader had a long lease in etcd."""
        self.publisher.record_head(POST, Instant(10.0, 0.0))
        for seconds in (11.0, 15.0, 25.0):
            self.publisher.tick(self.board, Instant(seconds, 0.0), leads=False)
        self.assertEqual(self.drain(), [])
        self.publisher.tick(self.board, Instant(30.0, 7.0), leads=True)
        self.assertEqual(self.drain(), [Heads((Head(StreamKind.CHANNEL, "geral", 3),), 1, 7.0)])
        self.publisher.tick(self.board, Instant(30.0 + BEACON_INTERVAL_SECONDS, 7.0), leads=True)
        self.assertEqual(self.drain(), [])

    def test_leader_republishes_the_latest_post_number_of_a_channel_for_a_limited_time(self) -> None:
        self.publisher.record_head(POST, Instant(10.0, 0.0))
        self.publisher.record_head(attrs.evolve(POST, seq=4), Instant(10.5, 0.0))
        self.publisher.tick(self.board, Instant(10.5, 7.0), leads=True)
        heads = Heads((Head(StreamKind.CHANNEL, "geral", 4),), 1, 7.0)
        self.assertEqual(self.drain(), [heads])
        self.publisher.tick(self.board, Instant(10.5 + BEACON_INTERVAL_SECONDS / 2, 7.0), leads=True)
        self.assertEqual(self.drain(), [])
        self.publisher.tick(self.board, Instant(10.5 + BEACON_INTERVAL_SECONDS, 7.0), leads=True)
        self.assertEqual(self.drain(), [attrs.evolve(heads, clock=2)])
        self.publisher.tick(self.board, Instant(10.5 + RECENT_HEAD_SECONDS, 7.0), leads=True)
        self.assertEqual(self.drain(), [])

    def test_follower_publishes_the_latest_post_numbers_only_once_it_becomes_the_leader(self) -> None:
        self.publisher.record_head(POST, Instant(10.0, 0.0))
        self.publisher.tick(self.board, Instant(11.0, 0.0), leads=False)
        self.assertEqual(self.drain(), [])
        self.publisher.tick(self.board, Instant(11.0 + BEACON_INTERVAL_SECONDS, 0.0), leads=True)
        self.assertEqual(len(self.drain()), 1)

    def test_latest_post_numbers_are_published_for_at_most_heads_max_channels_in_several_frames(self) -> None:
        self.patch(Strangers, "hear_of_stream", lambda *_: True)  # These channels don't exist.
        for number in range(HEADS_MAX + 10):
            self.publisher.record_head(attrs.evolve(POST, stream=f"c{number}"), Instant(0.0, 0.0))
        self.publisher.tick(self.board, Instant(1.0, 0.0), leads=True)
        frames = self.drain()
        self.assertEqual(len(frames), HEADS_MAX // HEADS_PER_FRAME_MAX)
        streams = [head.stream for frame in frames if isinstance(frame, Heads) for head in frame.heads]
        self.assertEqual((len(streams), streams[0]), (HEADS_MAX, "c10"))
