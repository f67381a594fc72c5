import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.outcome import Post, StreamKind
from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.limits import HEADS_PER_FRAME_MAX
from bulletin.core.server.publisher import BEACON, HEADS_MAX, RECENT, Publisher
from bulletin.core.wire.publications import Election, Head, Heads, Publication, Published, read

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

    def take(self) -> list[Publication]:
        return [read(*frames) for frames in self.publisher.take()]

    def test_a_post_is_published_under_its_stream(self) -> None:
        self.publisher.publish(POST, Instant(1.0, 1.0))
        ((topic, body),) = self.publisher.take()
        self.assertEqual(topic, b"geral")
        published = read(topic, body)
        assert isinstance(published, Published)
        self.assertEqual((published.seq, published.message), (3, "oi"))
        self.assertIn(b"service", body)
        self.assertEqual(self.publisher.published, 1)

    def test_of_what_not_everybody_may_read_only_the_number_is_published(self) -> None:
        self.publisher.publish(POST, Instant(1.0, 1.0), secret=True)
        (heads,) = self.take()
        assert isinstance(heads, Heads)
        self.assertEqual([(head.stream, head.seq) for head in heads.heads], [("geral", 3)])

    def test_nothing_is_published_while_nobody_subscribes(self) -> None:
        self.publisher.wanted = False
        self.publisher.publish(POST, Instant(1.0, 1.0))
        self.publisher.changed(POST, Instant(10.0, 0.0))
        self.publisher.tick(Instant(10.0, 0.0), leads=True)
        self.assertEqual(self.take(), [])
        self.publisher.wanted = True
        self.publisher.tick(Instant(10.0 + BEACON, 0.0), leads=True)
        self.assertEqual([type(each) for each in self.take()], [Heads])

    def test_flat(self) -> None:
        self.publisher = Publisher(LamportClock(), flat_only=True)
        self.publisher.publish(POST, Instant(1.0, 1.0))
        ((_, body),) = self.publisher.take()
        self.assertNotIn(b"service", body)

    def test_a_new_leader_announces_itself(self) -> None:
        self.publisher.elected("alfa", Instant(0.0, 5.0))
        self.assertEqual(self.take(), [Election("alfa", 1, 5.0)])

    def test_a_new_leader_tells_once_what_changed_while_nobody_led(self) -> None:
        """As after the crash of a leader whose lease in etcd lasts for long."""
        self.publisher.changed(POST, Instant(10.0, 0.0))
        for seconds in (11.0, 15.0, 25.0):
            self.publisher.tick(Instant(seconds, 0.0), leads=False)
        self.assertEqual(self.take(), [])
        self.publisher.tick(Instant(30.0, 7.0), leads=True)
        self.assertEqual(self.take(), [Heads((Head(StreamKind.CHANNEL, "geral", 3),), 1, 7.0)])
        self.publisher.tick(Instant(30.0 + BEACON, 7.0), leads=True)
        self.assertEqual(self.take(), [])

    def test_the_leader_tells_heads_that_changed_lately(self) -> None:
        self.publisher.changed(POST, Instant(10.0, 0.0))
        self.publisher.changed(attrs.evolve(POST, seq=4), Instant(10.5, 0.0))
        self.publisher.tick(Instant(10.5, 7.0), leads=True)
        heads = Heads((Head(StreamKind.CHANNEL, "geral", 4),), 1, 7.0)
        self.assertEqual(self.take(), [heads])
        self.publisher.tick(Instant(10.5 + BEACON / 2, 7.0), leads=True)
        self.assertEqual(self.take(), [])
        self.publisher.tick(Instant(10.5 + BEACON, 7.0), leads=True)
        self.assertEqual(self.take(), [attrs.evolve(heads, clock=2)])
        self.publisher.tick(Instant(10.5 + RECENT, 7.0), leads=True)
        self.assertEqual(self.take(), [])

    def test_others_keep_them_in_case_they_come_to_lead(self) -> None:
        self.publisher.changed(POST, Instant(10.0, 0.0))
        self.publisher.tick(Instant(11.0, 0.0), leads=False)
        self.assertEqual(self.take(), [])
        self.publisher.tick(Instant(11.0 + BEACON, 0.0), leads=True)
        self.assertEqual(len(self.take()), 1)

    def test_many_heads_come_in_chunks_and_are_bounded(self) -> None:
        for number in range(HEADS_MAX + 10):
            self.publisher.changed(attrs.evolve(POST, stream=f"c{number}"), Instant(0.0, 0.0))
        self.publisher.tick(Instant(1.0, 0.0), leads=True)
        frames = self.take()
        self.assertEqual(len(frames), HEADS_MAX // HEADS_PER_FRAME_MAX)
        told = [head.stream for frame in frames if isinstance(frame, Heads) for head in frame.heads]
        self.assertEqual((len(told), told[0]), (HEADS_MAX, "c10"))
