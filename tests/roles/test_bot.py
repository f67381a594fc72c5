"""The bot in memory: on a board that answers, falls silent, or is another one; and its options."""

import json
from pathlib import Path

from twisted.internet.task import Clock
from twisted.logger import ILogObserver, formatEvent, globalLogPublisher
from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase
from zope.interface import implementer

from bulletin.core.board.outcome import StreamKind
from bulletin.core.clocks import Instant
from bulletin.core.errors import ENGLISH, Code, Refusal
from bulletin.core.wire.publications import write_post
from bulletin.core.wire.requests import Login
from bulletin.roles.bot import Bot, Options
from bulletin.runtime import shutdown
from bulletin.runtime.service import StartError
from tests.support.fake_board import WALL, FakeBoard
from tests.support.memory_transport import Network

ANY = ("tcp://127.0.0.1:0",)


@implementer(ILogObserver)
class Lines(list):
    def __call__(self, event):
        self.append(formatEvent(event))


class Memory(SynchronousTestCase):
    """A board in memory that publishes what it stores, and a bot of it.

    :ivar loses: whether what clients ask gets no answer.
    """

    def setUp(self):
        self.clock = Clock()
        self.network = Network(self.clock)
        self.board = FakeBoard()
        self.published = {}
        self.loses = False
        transport = self.network.sockets.Transport()
        self.router = self.network.sockets.Router(transport, listen=ANY, received=self.asked)
        self.publisher = self.network.sockets.Publisher(transport, listen=ANY)
        self.journal = Path(self.mktemp())
        self.lines = Lines()
        globalLogPublisher.addObserver(self.lines)
        self.addCleanup(globalLogPublisher.removeObserver, self.lines)
        self.bot = None
        self.addCleanup(self.stop)

    def asked(self, envelope, parts):
        if not self.loses:
            self.router.send_to(envelope, self.board.answer(parts[-1]))
            self.publish()

    def publish(self):
        for stream, posts in self.board.posts.items():
            for post in posts[self.published.get(stream, 0) :]:
                self.publisher.publish(*write_post(post))
            self.published[stream] = len(posts)

    def begin(self, rate=10.0, seconds=None, name="ana", journal=None):
        options = Options({})
        options.parseOptions(["--name", name, "--seed", "1", "--rate", str(rate)])
        options["broker"], options["proxy"] = self.router.bound, self.publisher.bound
        options["seconds"], options["journal"] = seconds, journal or self.journal
        self.bot = Bot(
            options,
            sockets=self.network.sockets,
            reactor=self.clock,
            instant=lambda: Instant(self.clock.seconds(), WALL + self.clock.seconds()),
        )
        self.bot.startService()

    def counted(self, name):
        return {sample.name: sample.value for sample in self.bot.samples()}[f"bot_{name}"]

    def stop(self):
        if self.bot is not None:
            stopped = self.bot.stopService()
            self.pass_time(5)
            self.successResultOf(stopped)
            self.bot = None
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def pass_time(self, seconds):
        for _ in range(round(seconds / 0.025)):
            self.clock.advance(0.025)

    def written(self, what):
        lines = [json.loads(line) for line in self.journal.read_text().splitlines()]
        return [line for line in lines if line["what"] == what]

    def stored(self, kind=StreamKind.CHANNEL):
        return [post for stream, posts in self.board.posts.items() if stream.kind is kind for post in posts]


class Works(Memory):
    def test_writes_and_reads(self):
        """What it wrote is on the board, what is on the board it read, and the journal has both."""
        self.begin(seconds=5.0)
        self.pass_time(10)
        posts = self.stored()
        self.assertGreater(len(posts), 40)
        self.assertEqual((self.counted("posts_total"), self.counted("read_total")), (len(posts), len(posts)))
        self.stop()
        ids = sorted(post.id for post in posts)
        self.assertEqual(sorted(line["id"] for line in self.written("wrote")), ids)
        self.assertEqual(sorted(line["id"] for line in self.written("read")), ids)
        self.assertEqual({line["seq"] for line in self.written("began")}, {0})

    def test_reports(self):
        """A line a second, whose numbers add up."""
        self.begin(seconds=5.0)
        self.pass_time(8)
        reports = [
            dict(field.split("=") for field in line.split())
            for line in self.lines
            if line.startswith("posts=")
        ]
        self.assertIn(len(reports), (8, 9))
        self.assertEqual(sum(int(report["posts_now"]) for report in reports), int(reports[-1]["posts"]))
        self.assertEqual(int(reports[-1]["posts"]), len(self.stored()))
        self.assertEqual(int(reports[-1]["read"]), len(self.stored()))
        self.assertGreater(int(reports[-1]["clock"]), 100)
        self.assertTrue(any("--seed 1" in line for line in self.lines))

    def test_metrics(self):
        self.begin(seconds=2.0)
        self.pass_time(4)
        posts = len(self.stored())
        self.assertGreater(posts, 10)
        for name, value in (
            ("posts_total", posts),
            ("read_total", posts),
            ("refused_total", 0),
            ("in_flight", 0),
            ("writing", 0),
            ("retries_total", 0),
        ):
            self.assertEqual(self.counted(name), value, name)

    def test_only_reads(self):
        """With the rate 0."""
        self.board.write("geral", "antes")
        self.begin(rate=0)
        self.pass_time(2)
        self.assertEqual(self.counted("writing"), 0)
        self.board.write("geral", "oi")
        self.publish()
        self.pass_time(2)
        self.assertEqual((self.counted("read_total"), len(self.stored())), (1, 2))

    def test_private(self):
        """It writes to whom it read, and reads what comes into its inbox."""
        self.begin(rate=20.0)
        self.pass_time(1)
        self.board.write("geral", "oi")
        self.publish()
        self.pass_time(20)
        received = self.stored(StreamKind.INBOX)
        self.assertEqual({post.stream for post in received}, {"bob"})
        self.assertEqual(self.counted("private_sent_total"), len(received))


class Survives(Memory):
    def test_silence(self):
        """A board that takes requests and answers none for a minute: each post is there once, and counted once."""
        self.begin(rate=20.0)
        self.pass_time(2)
        answer = self.board.answer
        self.router.received = lambda _envelope, parts: answer(parts[-1])  # stored, and nobody is told
        self.pass_time(60)
        self.assertFalse(self.bot.health().ready)
        self.router.received = self.asked
        self.pass_time(30)
        self.assertTrue(self.bot.health().ready)
        self.successResultOf(self.stopped())
        posts = self.stored()
        self.assertEqual(len({post.id for post in posts}), len(posts))
        self.assertEqual(
            sorted(line["id"] for line in self.written("wrote")), sorted(post.id for post in posts)
        )
        self.assertEqual(self.written("unsettled"), [])

    def stopped(self):
        stopped, self.bot = self.bot.stopService(), None
        self.pass_time(5)
        return stopped

    def test_starts_before_the_board(self):
        self.loses = True
        self.begin()
        self.pass_time(30)
        self.assertEqual(self.board.seen, [])
        self.assertFalse(self.bot.health().ready)
        self.loses = False
        self.pass_time(15)
        self.assertTrue(self.bot.health().ready)
        self.assertGreater(len(self.stored()), 10)

    def test_another_board(self):
        """It ends with a sentence and status 1: its channels are gone.  Started again, it creates some."""
        said = []
        self.patch(shutdown, "fail", lambda _reactor, sentence: said.append(sentence))
        self.begin()
        self.pass_time(3)
        self.board.users.clear()
        self.board.channels.clear()
        self.board.posts.clear()
        self.published.clear()
        self.pass_time(20)
        self.assertTrue(said)
        self.stop()
        self.assertEqual({line["erro"] for line in self.written("refused")}, {"canal_inexistente"})

    def test_a_channel_has_its_name(self):
        """It logs in as NAME-2, and says so."""
        apply = self.board.apply

        def answer(request, id_):
            if isinstance(request, Login) and request.user == "ana":
                return Refusal(Code.NAME_IN_USE, "user")
            return apply(request, id_)

        self.board.apply = answer
        self.begin()
        self.pass_time(3)
        self.assertEqual(self.board.users, ["ana-2"])
        self.assertEqual({post.user for post in self.stored()}, {"ana-2"})
        self.assertTrue(any("ana-2" in line for line in self.lines))

    def test_a_pause(self):
        """What was not written while the board was away stays unwritten, and the rate is kept."""
        self.begin(rate=100.0)
        self.pass_time(3)
        self.loses = True
        self.pass_time(20)
        self.loses = False
        self.pass_time(10)
        before = len(self.stored())
        self.pass_time(5)
        self.assertLess(abs(len(self.stored()) - before - 500), 50)
        self.assertLess(before, 100 * 13 + 50)

    def test_not_taken(self):
        """It ends with the board's sentence and status 1."""
        said = []
        self.patch(shutdown, "fail", lambda _reactor, sentence: said.append(sentence))
        self.board.refusal = Refusal(Code.FULL)
        self.begin()
        self.pass_time(1)
        self.assertEqual([Refusal(Code.FULL).sentence(ENGLISH) in sentence for sentence in said], [True])


class Stops(Memory):
    def test_settles_first(self):
        """What was under way is acknowledged before it ends; the last line says that nothing is left."""
        self.begin(rate=20.0)
        self.pass_time(2)
        self.loses = True
        self.pass_time(0.5)
        self.assertGreater(self.counted("in_flight"), 5)
        stopped = self.bot.stopService()
        self.assertNoResult(stopped)
        self.loses = False
        self.bot = None
        self.pass_time(2.5)
        self.successResultOf(stopped)
        self.assertEqual(self.written("unsettled"), [])
        self.assertTrue(self.lines[-1].endswith("; unsettled=0"))
        self.assertEqual(len(self.written("wrote")), len(self.stored()))

    def test_ends_all_the_same(self):
        """With nobody answering: within its bound, and it says what it does not know about."""
        self.begin(rate=20.0)
        self.pass_time(2)
        self.loses = True
        self.pass_time(2)
        left = self.counted("in_flight")
        self.assertGreater(left, 5)
        stopped = self.bot.stopService()
        self.bot = None
        self.pass_time(4)
        self.successResultOf(stopped)
        self.assertEqual(len({line["id"] for line in self.written("unsettled")}), left)
        self.assertTrue(self.lines[-1].endswith(f"; unsettled={left:.0f}"))

    def test_before_it_has_joined(self):
        self.loses = True
        self.begin()
        self.pass_time(1)
        stopped, self.bot = self.bot.stopService(), None
        self.successResultOf(stopped)


class JournalTests(Memory):
    def test_cannot_be_opened(self):
        self.patch(shutdown, "say", self.lines.append)
        with self.assertRaises(StartError):
            self.begin(journal=self.journal / "none")
        self.bot = None
        self.assertTrue(any("No such file" in line for line in self.lines))

    def test_cannot_be_written(self):
        """The bot ends: what it was to prove it cannot."""
        said = []
        self.patch(shutdown, "fail", lambda _reactor, sentence: said.append(sentence))
        self.begin(journal=Path("/dev/full"))
        self.pass_time(3)
        self.stop()
        self.assertEqual(len(said), 1)
        self.assertIn("No space left on device", said[0])

    def test_goes_on_where_it_was(self):
        """A file that is there is added to."""
        for _ in range(2):
            self.begin(rate=1.0)
            self.pass_time(2.5)
            self.stop()
            self.network.sockets.all[:] = [self.router, self.publisher]
        self.assertEqual(len(self.written("began")), 2 * 4)


def parse(*arguments, **environment):
    options = Options(environment)
    options.parseOptions(arguments)
    return options


class OptionTests(SynchronousTestCase):
    def refused(self, *arguments, **environment):
        with self.assertRaises(usage.UsageError) as caught:
            parse(*arguments, **environment)
        return str(caught.exception)

    def test_defaults(self):
        options = parse()
        self.assertEqual(options["broker"], ("tcp://127.0.0.1:5555",))
        self.assertEqual(options["proxy"], ("tcp://127.0.0.1:5558",))
        self.assertEqual((options["rate"], options["seconds"], options["journal"]), (1.0, None, None))

    def test_seed_and_name(self):
        """Without a seed there is one by chance; without a name the seed has it."""
        self.assertNotEqual(parse()["seed"], parse()["seed"])
        names = [parse("--seed", seed)["name"] for seed in "7789"]
        self.assertEqual(names[0], names[1])
        self.assertEqual(len(set(names)), 3)
        self.assertEqual(parse("--name", "ana", "--seed", "7")["name"], "ana")

    def test_variables(self):
        options = parse(BULLETIN_RATE="2.5", BULLETIN_BROKER="tcp://a:1,tcp://b:1", BULLETIN_SEED="3")
        self.assertEqual(
            (options["rate"], options["broker"], options["seed"]), (2.5, ("tcp://a:1", "tcp://b:1"), 3)
        )

    def test_mistakes(self):
        folder = Path(self.mktemp())
        folder.mkdir()
        for arguments, words in (
            (["--rate", "-1"], "'-1'"),
            (["--seed", "x"], "'x'"),
            (["--name", "servers"], "'servers'"),
            (["--name", " "], "--name: "),
            (["--broker", "5555"], "--broker: "),
            (["--journal", str(folder)], "--journal: "),
            (["--journal", str(folder / "none" / "file")], "--journal: "),
            (["ana"], "'ana'"),
        ):
            sentence = self.refused(*arguments)
            self.assertIn(words, sentence)
            self.assertEqual(len(sentence.splitlines()), 1)
        self.assertIn("BULLETIN_RATE: ", self.refused(BULLETIN_RATE="much"))
