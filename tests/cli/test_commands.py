"""Each command against a board in memory: what it asks, what it shows, how it ends."""

import errno
import io
import json

from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.commands import Options
from bulletin.cli.foreground import Client
from bulletin.cli.output import Console, Show
from bulletin.core.board.history import PageQuery
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.validation import look
from bulletin.core.client.reader import QUIET
from bulletin.core.client.streams import Stream
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire import requests
from bulletin.core.wire.publications import CHANGES_TOPIC, HEADS_TOPIC
from bulletin.core.wire.requests import History, ListChannels, Login, Publish, ReadLevel, Send
from tests.support.fake_board import WALL, FakeBoard, MemorySockets, Screen


class Commanded(SynchronousTestCase):
    """A board in memory, and a client of it."""

    def setUp(self):
        self.board = FakeBoard()
        self.sockets = MemorySockets(self.board)
        self.clock = Clock()
        self.statuses = []
        self.client = None
        self.session = 0
        self.environment = {}
        self.addCleanup(self.stop)

    def begin(self, *arguments, brokers="tcp://127.0.0.1:1", console=None):
        """Start a command, and let the board answer."""
        self.stop()
        self.sockets.dealers.clear()
        self.session += 1
        options = Options({"BULLETIN_USER": "ana", "BULLETIN_BROKER": brokers, **self.environment})
        options.parseOptions(arguments)
        self.screen = Screen()
        show = Show(console or self.screen.console, options.language, options["json"])
        self.client = Client(
            options,
            show,
            random_bytes=lambda size: self.session.to_bytes(size, "big"),
            sockets=self.sockets,
            reactor=self.clock,
            instant=lambda: Instant(self.clock.seconds(), WALL + self.clock.seconds()),
        )
        self.client.done.addCallback(self.statuses.append)
        self.client.startService()
        self.sockets.turn()

    def stop(self):
        """End a client that runs."""
        if self.client is not None:
            self.successResultOf(self.client.stopService())
            self.client = None
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def pass_time(self, seconds):
        for _ in range(round(seconds / 0.05)):
            self.clock.advance(0.05)
            self.sockets.turn()

    def run_command(self, *arguments, status=0, **options):
        """A command from its begin to its end; gives its lines."""
        self.stop()
        self.statuses.clear()
        self.begin(*arguments, **options)
        self.assertEqual(self.statuses, [status])
        return self.screen.lines


class Once(Commanded):
    def test_wrong_usage(self):
        for words, expected in (
            ("history --since 3 --before 9 geral", "not both"),
            (f"tail {' '.join(map(str, range(901)))}", "900"),
            ("tail --since 3 a b", "--since"),
            ("clocks --once --watch", "not both"),
            ("channel geral muet bia", "Did you mean mute?"),
            ("channel geral member", "CHANNEL member USER"),
            ("channel geral member bia caio", "CHANNEL member USER"),
            ("channel geral mute bia soon", "'soon'"),
            ("channel geral private yes", "CHANNEL private"),
        ):
            self.assertEqual(self.run_command(*words.split(), status=2), [])
            (complaint,) = self.screen.complaints
            self.assertIn(expected, complaint)

    def test_login(self):
        (first,) = self.run_command("login", "ana")
        (again,) = self.run_command("login", "ana")
        (portuguese,) = self.run_command("--lang", "pt", "login", "ana")
        self.assertEqual(len({first, again, portuguese}), 3)
        self.assertEqual(self.board.users, ["ana"])

    def test_lists(self):
        """However many pages it takes."""
        self.board.users = [f"user{number}" for number in range(7)]
        self.assertEqual(self.run_command("users"), self.board.users)
        self.board.channels = ["geral"]
        self.assertEqual(self.run_command("channels"), ["geral"])
        self.assertEqual(self.run_command("--json", "channels"), ['{"channel": "geral"}'])

    def test_create(self):
        self.assertEqual(len(self.run_command("create", "geral")), 1)
        self.assertEqual(self.board.channels, ["geral"])
        self.assertEqual(self.board.seen[0].request.user, "ana")

    def test_a_refused_character(self):
        """It is invisible, so its place is shown; line breaks of all kinds are taken."""
        self.board.channels = ["geral"]
        self.run_command("publish", "geral", "um\vdo\x07is", status=1)
        self.assertIn("(U+0007, line 2, column 3)", " ".join(self.screen.complaints))
        self.run_command("publish", "geral", "um\vdois")
        (post,) = self.board.posts[Stream(StreamKind.CHANNEL, "geral")]
        self.assertEqual(post.message, "um\ndois")

    def test_publish(self):
        self.board.channels = ["geral"]
        self.assertEqual(self.run_command("publish", "geral", "oi"), ["Published as number 1 of geral."])
        (post,) = self.board.posts[Stream(StreamKind.CHANNEL, "geral")]
        self.assertEqual((post.user, post.message, post.id), ("ana", "oi", "00" * 7 + "01:1"))

    def test_the_receipt_on_request(self):
        self.board.channels = ["geral"]
        _, receipt = self.run_command("publish", "--receipt", "geral", "oi")
        self.assertIn("index 7, term 2, hash 000102", receipt)

    def test_send(self):
        lines = self.run_command("send", "bia", "oi")
        self.assertRegex(lines[0], r"bia.*\b1\b")

    def test_refused(self):
        """The reason on stderr, and then what to do; nothing on stdout, status 1."""
        self.assertEqual(self.run_command("publish", "nada", "oi", status=1), [])
        reason, *advice = self.screen.complaints
        self.assertIn("channel", reason)
        self.assertIn("create nada", advice[-1])

    def test_a_near_name(self):
        """The near one is suggested, however far down the board's list it stands; without a list there is only the refusal."""
        self.board.channels = [*(f"canal{number}" for number in range(9)), "geral"]
        for arguments in (("publish", "gerla", "oi"), ("history", "gerla"), ("tail", "gerla")):
            self.begin(*arguments)
            self.pass_time(0.1)
            (complaint,) = self.screen.complaints
            self.assertIn("geral", complaint)
        (line,) = self.run_command("--json", "history", "gerla", status=1)
        self.assertIn("geral", json.loads(line)["description"])

    def test_a_near_user(self):
        self.board.users = ["ana", "bernardo"]
        apply = self.board.apply

        def refuse(request, id_):
            return (
                Refusal(Code.NO_SUCH_USER, "receptor") if isinstance(request, Send) else apply(request, id_)
            )

        self.board.apply = refuse
        self.run_command("send", "bernrdo", "oi", status=1)
        (complaint,) = self.screen.complaints
        self.assertIn("bernardo", complaint)

    def like_the_board(self, *users):
        """Have the board propose the name that exists, as a real one does."""
        self.board.users, self.board.channels = list(users), ["geral"]
        apply = self.board.apply

        def refuse(request, id_):
            match request:
                case Login(name, True) if name not in self.board.users:
                    field, code, known = "user", Code.SIMILAR_NAME, self.board.users
                case Publish(_, name, _, True) | History(_, PageQuery(stream=name)) if name != "geral":
                    field, code, known = "canal", Code.NO_SUCH_CHANNEL, self.board.channels
                case _:
                    return apply(request, id_)
            similar = [each for each in known if look(each).casefold() == look(name).casefold()]
            return Refusal(code, field, similar=similar[0]) if similar else apply(request, id_)

        self.board.apply = refuse

    def test_the_existing_spelling(self):
        """A name that looks the same is the one that exists; so is a channel that differs in capitals."""
        self.like_the_board("jose\u0301")
        self.run_command("login", "josé")
        self.assertEqual(self.board.users, ["jose\u0301"])
        self.run_command("publish", "GERAL", "oi")
        self.assertEqual(len(self.run_command("history", "Geral")), 1)
        self.begin("tail", "--count", "1", "GERAL")
        self.pass_time(0.1)
        self.assertEqual((len(self.screen.lines), self.screen.complaints), (1, []))
        self.run_command("--exact", "publish", "GERAL", "oi", status=1)

    def test_capitals_of_a_new_name(self):
        """They may be meant: the refusal names the user that exists, and the option that makes another."""
        self.like_the_board("maria")
        self.run_command("login", "Maria", status=1)
        refused, hint = self.screen.complaints
        self.assertIn("maria", refused)
        self.assertIn("--exact", hint)
        self.run_command("login", "--exact", "Maria")
        self.assertEqual(self.board.users, ["maria", "Maria"])

    def test_no_list_of_names(self):
        """A suggestion that cannot be had within --timeout is done without."""
        apply = self.board.apply

        def refuse(request, id_):
            return Refusal(Code.OVERLOADED) if isinstance(request, ListChannels) else apply(request, id_)

        self.board.apply = refuse
        self.begin("history", "gerla")
        self.pass_time(6)
        self.assertEqual(self.statuses, [1])
        self.assertEqual(self.screen.complaints[0], "There is no such channel.")

    def test_refused_here(self):
        """What is wrong in the request itself never goes to the board."""
        self.run_command("publish", "geral", "", status=1)
        self.assertEqual(self.board.seen, [])
        (complaint,) = self.screen.complaints
        self.assertIn("empty", complaint)

    def test_history(self):
        self.board.write("geral", "um", "dois", "tres")
        lines = self.run_command("history", "--limit", "2", "geral")
        self.assertEqual([line.rpartition(": ")[2] for line in lines], ["dois", "tres"])
        self.assertTrue(self.screen.complaints[0].endswith("--before 2"))
        self.run_command("history", "--since", "0", "--limit", "2", "geral")
        self.assertTrue(self.screen.complaints[0].endswith("--since 2"))
        self.assertEqual(len(self.run_command("history", "--before", "3", "geral")), 2)
        self.assertEqual(self.screen.complaints, [])

    def test_levels(self):
        """Reads are linearizable unless asked otherwise."""
        self.board.channels = ["geral"]
        self.run_command("history", "geral")
        self.run_command("history", "--local", "geral")
        self.run_command("users", "--local")
        levels = [incoming.request.level for incoming in self.board.seen]
        self.assertEqual(levels, [ReadLevel.LINEARIZABLE, ReadLevel.LOCAL, ReadLevel.LOCAL])

    def test_inbox(self):
        self.run_command("send", "ana", "oi")
        (line,) = self.run_command("inbox")
        self.assertTrue(line.endswith("ana: oi"))
        self.run_command("inbox", "--with", "bia")
        self.assertEqual(self.board.seen[-1].request.query.partner, "bia")

    def test_no_answer(self):
        """Nobody is there: status 3; nothing can have taken effect."""
        self.sockets.away = {"tcp://127.0.0.1:1"}
        self.begin("--timeout", "3", "publish", "geral", "oi")
        self.pass_time(2.9)
        self.assertEqual(self.statuses, [])
        self.pass_time(0.2)
        self.assertEqual(self.statuses, [3])
        (complaint,) = self.screen.complaints
        self.assertIn("tcp://127.0.0.1:1", complaint)
        self.assertEqual(len(set(self.sockets.dealers[0].sent)), 1)

    def test_settled_by_its_id(self):
        """The same command with the id of the try that got no answer takes effect once."""
        self.board.channels = ["geral"]
        self.sockets.silent = {"tcp://127.0.0.1:1"}
        self.begin("--timeout", "1", "publish", "geral", "oi")
        self.pass_time(1.1)
        (body,) = self.sockets.dealers[0].sent[0]
        self.board.answer(body)  # it came late, and its reply was lost
        self.sockets.silent = set()
        tried = "0000000000000001:1"
        self.assertIn(f"--id {tried}", self.screen.complaints[-1])
        for _ in range(2):
            lines = self.run_command("--json", "publish", "--id", tried, "geral", "oi")
            self.assertEqual((json.loads(lines[0])["id"], json.loads(lines[0])["seq"]), (tried, 1))
        self.assertEqual(len(self.board.posts[Stream(StreamKind.CHANNEL, "geral")]), 1)

    def test_a_later_try_that_is_refused_says_nothing_of_the_first(self):
        """Who believed that nothing was posted would post it twice."""
        tried = "00000000000000ff:1"
        self.board.refusal = Refusal(Code.NO_SERVERS)
        publish = ("--timeout", "1", "--json", "publish")
        lines = self.refused_for_a_second(*publish, "--id", tried, "geral", "oi")
        self.assertEqual((json.loads(lines[0])["definitivo"], json.loads(lines[0])["id"]), (False, tried))
        self.assertIn(f"--id {tried}", " ".join(self.screen.complaints))
        lines = self.refused_for_a_second(*publish, "geral", "oi")
        self.assertTrue(json.loads(lines[0])["definitivo"])
        self.board.refusal = Refusal(Code.NO_SUCH_CHANNEL)
        lines = self.run_command("--json", "publish", "--id", tried, "geral", "oi", status=1)
        self.assertTrue(json.loads(lines[0])["definitivo"])

    def refused_for_a_second(self, *arguments):
        self.stop()
        self.statuses.clear()
        self.begin(*arguments)
        self.pass_time(1.1)
        self.assertEqual(self.statuses, [1])
        return self.screen.lines

    def test_an_id_of_ones_own(self):
        self.run_command("send", "--id", "job 7", "bia", "oi")
        self.assertEqual(self.board.seen[-1].heading.id, "job 7")
        self.run_command("send", "--id", "x" * 65, "bia", "oi", status=1)
        (complaint,) = self.screen.complaints
        self.assertIn("64 bytes", complaint)

    def test_the_wrong_port(self):
        """The advice is another one if somebody takes requests and answers none, such as a broker's port for servers."""
        endpoint, advice = "tcp://127.0.0.1:1", set()
        for self.sockets.away, self.sockets.silent in (({endpoint}, set()), (set(), {endpoint})):
            self.begin("--timeout", "1", "users")
            self.pass_time(1.1)
            advice |= set(self.screen.complaints)
        self.assertEqual((self.statuses, len(advice)), ([3, 3], 2))

    def test_a_read_takes_no_effect(self):
        """Only of a write is it a question whether it took effect."""
        self.board.refusal = Refusal(Code.NO_LEADER, definite=False)
        for arguments, unknown in ((["users"], False), (["tail", "geral"], False), (["login", "ana"], True)):
            self.statuses.clear()
            self.begin("--timeout", "1", *arguments)
            self.pass_time(1.1)
            self.assertEqual(self.statuses, [1], arguments)
            certain = self.board.refusal.sentence("en")
            self.assertEqual(self.screen.complaints[0] != certain, unknown, arguments)

    def test_another_broker(self):
        """One broker is away: the other one answers, and it took effect once."""
        self.board.channels = ["geral"]
        self.sockets.away = {"tcp://127.0.0.1:1"}
        self.begin("publish", "geral", "oi", brokers="tcp://127.0.0.1:1,tcp://127.0.0.1:2")
        self.pass_time(1.5)
        self.assertEqual(self.statuses, [0])
        self.assertEqual(len(self.board.posts[Stream(StreamKind.CHANNEL, "geral")]), 1)

    def test_tried_again(self):
        """A refusal of the moment is overcome."""
        self.board.refusal = Refusal(Code.NO_LEADER)
        self.begin("login", "ana")
        self.pass_time(0.5)
        self.assertEqual(self.statuses, [])
        self.board.refusal = None
        self.pass_time(1.0)
        self.assertEqual(self.statuses, [0])

    def test_interrupted(self):
        """Stopped before there is an answer: 130."""
        self.sockets.away = {"tcp://127.0.0.1:1"}
        self.begin("users")
        self.successResultOf(self.client.stopService())
        self.assertEqual((self.statuses, self.screen.complaints), ([130], []))

    def test_interrupted_in_doubt(self):
        """A post that was under way may have taken effect."""
        self.sockets.silent = {"tcp://127.0.0.1:1"}
        self.begin("publish", "geral", "oi")
        self.successResultOf(self.client.stopService())
        self.assertEqual(self.statuses, [130])
        self.assertIn("--id 0000000000000001:1", self.screen.complaints[0])

    def test_interrupted_before_anything_was_sent(self):
        self.sockets.away = {"tcp://127.0.0.1:1"}
        self.begin("publish", "geral", "oi")
        self.successResultOf(self.client.stopService())
        self.assertEqual((self.statuses, self.screen.complaints), ([130], []))

    def test_output_lost(self):
        """Whoever read the output has seen enough: no error.  A full disk is one."""
        self.board.write("geral", "um")
        for number, status in ((errno.EPIPE, 0), (errno.ENOSPC, 1)):
            self.stop()
            self.statuses.clear()
            self.begin("history", "geral", console=Console(Broken(number), err := io.BytesIO()))
            self.assertEqual(self.statuses, [status])
            self.assertEqual(b"broken" in err.getvalue(), status == 1)
            self.stop()
            self.statuses.clear()
            self.begin("history", "geral", console=Console(Broken(number), Broken(number)))
            self.assertEqual(self.statuses, [status])

    def test_bug(self):
        """A mistake of ours is one sentence and the log's, never a traceback on the terminal."""
        self.patch(requests, "Login", lambda user, careful: 1 / 0)
        self.begin("login", "ana")
        self.assertEqual(self.statuses, [1])
        self.assertEqual(len(self.screen.complaints), 1)
        self.assertEqual(len(self.flushLoggedErrors(ZeroDivisionError)), 1)


class Broken:
    """An output that takes nothing."""

    def __init__(self, number):
        self._number = number

    def write(self, data):
        raise OSError(self._number, "broken")


class Tail(Commanded):
    def texts(self):
        return [line.rpartition(": ")[2] for line in self.screen.lines]

    def test_subscribes_first(self):
        """The subscription is there before the history is read."""
        self.board.write("geral", "um")
        self.begin("tail", "geral")
        (subscriber,) = self.sockets.subscribers
        self.assertEqual(subscriber.topics, [HEADS_TOPIC, CHANGES_TOPIC, b"geral"])
        self.assertEqual(subscriber.connected, ("tcp://127.0.0.1:4",))
        self.pass_time(0.1)
        self.assertEqual(self.texts(), ["um"])

    def test_live(self):
        """What is published appears at once; what was not is fetched."""
        self.board.write("geral", "um")
        self.begin("tail", "geral")
        self.pass_time(0.1)
        self.sockets.publish(*self.board.write("geral", "dois"))
        self.assertEqual(self.texts(), ["um", "dois"])
        self.board.write("geral", "tres")
        self.sockets.publish(*self.board.write("geral", "quatro"))
        self.pass_time(0.3)
        self.assertEqual(self.texts(), ["um", "dois", "tres", "quatro"])
        self.board.write("geral", "cinco")
        self.pass_time(QUIET + 0.2)
        self.assertEqual(self.texts()[4:], ["cinco"])

    def test_ends_when_interrupted(self):
        """Ctrl-C is how a tail is meant to end."""
        self.board.write("geral", "um")
        self.begin("tail", "geral")
        self.successResultOf(self.client.stopService())
        self.assertEqual(self.statuses, [0])

    def test_since_and_count(self):
        self.board.write("geral", *"abcdef")
        self.begin("tail", "--since", "2", "--count", "3", "geral")
        self.pass_time(0.1)
        self.assertEqual(self.texts(), ["c", "d", "e"])
        self.assertEqual(self.statuses, [0])

    def test_several(self):
        """Posts of several channels say which."""
        self.board.write("geral", "um")
        self.board.write("outro", "dois")
        self.begin("tail", "geral", "outro")
        self.pass_time(0.1)
        self.assertEqual([line.split()[0] for line in self.screen.lines], ["geral", "outro"])

    def test_no_channel(self):
        self.begin("tail", "nada")
        self.pass_time(0.1)
        self.assertEqual(self.statuses, [1])
        self.assertEqual(self.screen.complaints[0], "There is no such channel.")

    def test_one_of_several(self):
        """The one that there is not is named."""
        self.board.write("geral", "um")
        self.begin("tail", "geral", "nada")
        self.pass_time(0.1)
        self.assertEqual(self.statuses, [1])
        self.assertIn("nada", self.screen.complaints[0])

    def test_no_board(self):
        """Never reached: status 3."""
        self.sockets.away = {"tcp://127.0.0.1:1"}
        self.begin("tail", "geral")
        self.pass_time(5.2)
        self.assertEqual(self.statuses, [3])

    def test_waits_for_the_board(self):
        """Lost after it began: said once, waited for, and nothing is missing afterwards."""
        self.board.write("geral", "um")
        self.begin("tail", "geral")
        self.sockets.subscribers[0].linked(True)
        self.pass_time(0.1)
        self.sockets.away = {"tcp://127.0.0.1:1"}
        self.board.write("geral", "dois")
        self.pass_time(QUIET + 30)
        self.assertEqual(self.statuses, [])
        self.assertEqual(len(self.screen.complaints), 1)
        self.sockets.away = set()
        self.pass_time(8)
        self.assertEqual(len(self.screen.complaints), 2)
        self.assertEqual(self.texts(), ["um", "dois"])

    def test_no_proxy(self):
        """Said once when it is not there, when it is, and when it is lost."""
        self.board.write("geral", "um")
        self.begin("tail", "geral")
        self.pass_time(11)
        (said,) = self.screen.complaints
        self.assertIn("tcp://127.0.0.1:4", said)
        (subscriber,) = self.sockets.subscribers
        for up in (True, False):
            subscriber.linked(up)
            self.pass_time(11)
        self.assertEqual(self.screen.complaints[::2], [said, said])
        self.assertEqual(len(self.screen.complaints), 3)

    def test_a_board_that_restarts(self):
        """One message for it, and one when it is back, however many channels and connections there are."""
        self.board.write("geral", "um")
        self.board.write("outro", "dois")
        self.begin("tail", "geral", "outro")
        sockets = [*self.sockets.dealers, *self.sockets.subscribers]
        for up, away, seconds in (
            (True, set(), 1),
            (False, {"tcp://127.0.0.1:1"}, QUIET + 20),
            (True, set(), 20),
        ):
            self.sockets.away = away
            for socket in sockets:
                socket.linked(up)
            self.pass_time(seconds)
        self.assertEqual(len(self.screen.complaints), 2)

    def test_reset(self):
        """The board was set up anew: said, and read from its start."""
        self.board.write("geral", "um", "dois")
        self.begin("tail", "--since", "40", "geral")
        self.pass_time(0.2)
        self.assertEqual(len(self.screen.complaints), 1)
        self.assertEqual(self.texts(), ["um", "dois"])

    def test_json(self):
        self.board.write("geral", "um")
        self.begin("--json", "tail", "--count", "1", "geral")
        self.pass_time(0.1)
        self.assertIn('"message": "um"', self.screen.lines[0])
