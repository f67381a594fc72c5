"""What a session does with lines, posts and bad luck, against a board in memory."""

import attrs

from bulletin.cli.chat.line_parser import COMMANDS, word_of
from bulletin.cli.chat.reading import MISSED_MAX
from bulletin.cli.output import CONTINUED
from bulletin.client import api as client_board
from bulletin.core.board.outcome import StreamKind
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire import requests
from bulletin.core.wire.publications import write_post
from tests.support.fake_terminal import BROKER, PROXY, SessionTestCase

GERAL = Stream(StreamKind.CHANNEL, "geral")
ANA = Stream(StreamKind.INBOX, "ana")


def refusing(apply, kind, refusal):
    """A board's `apply` that refuses one kind of request."""
    return lambda request, id_: refusal if isinstance(request, kind) else apply(request, id_)


class Beginning(SessionTestCase):
    def test_first(self):
        """The user is registered, and told what to do."""
        session = self.begin()
        self.assertEqual(self.board.users, ["ana"])
        self.assertIn("ana", self.lines[0])
        self.assertIn("/password", self.lines[1])
        self.assertIn("/join", self.lines[2])
        self.assertEqual(len(self.lines), 3)
        self.assertEqual(session.prompt, "ana> ")
        self.begin(language="pt")
        self.assertIn("/entrar", self.lines[-1])

    def test_no_board_yet(self):
        """At a terminal nothing waits: it's said once, lines can be written, and all of it is sent when the board is there."""
        self.board.write("geral", "um")
        self.begin(connected=False)
        self.link(False)
        self.type("/msg bob oi", seconds=12)
        (said,) = self.lines
        self.assertIn(BROKER, said)
        self.assertEqual(self.waiting(), ["@bob: oi"])
        self.link(True)
        self.pass_time(3)
        self.assertIn("ana", self.lines[1])
        self.assertEqual(self.board.users, ["ana"])
        self.assertEqual(self.waiting(), [])

    def test_goes_on(self):
        """The channels of the last session are followed again, from where it stopped; the inbox, too."""
        self.board.write("geral", "um")
        self.board.write("avisos", "dois")
        self.begin()
        self.type("/join avisos", "/join geral")
        self.assertEqual(self.texts(), ["dois", "um"])
        self.leave()
        self.board.write("geral", "três", "quatro")
        self.board.post(ANA, "bob", "psst", "b:p")
        session = self.begin()
        self.assertEqual(session.prompt, "ana@geral> ")
        self.assertEqual(sorted(self.texts()), ["psst", "quatro", "três"])

    def test_goes_on_after_a_session_without_a_board(self):
        """What the session before the last one followed is not forgotten because the last one never reached the board."""
        self.board.write("geral", "um")
        self.board.write("avisos", "dois")
        self.begin()
        self.type("/join avisos", "/join geral")
        self.begin(connected=False)
        self.link(False)
        self.pass_time(6)
        self.board.write("avisos", "três")
        session = self.begin()
        self.assertEqual(session.prompt, "ana@geral> ")
        self.assertEqual(session.reading.channels, ["avisos", "geral"])
        self.assertEqual(self.texts(), ["três"])

    def test_a_channel_that_is_no_more(self):
        """A channel of the last session that the board does not know is followed no longer."""
        self.board.write("geral", "um")
        self.begin()
        self.type("/join geral")
        self.leave()
        self.board.channels.remove("geral")
        session = self.begin()
        self.assertEqual(len(self.errors), 1)
        self.assertIn("geral", self.errors[0])
        self.assertEqual((session.prompt, session.reading.earlier), ("ana> ", []))

    def test_after_a_long_time(self):
        """Not everything that came is shown, and that is said."""
        self.board.write("geral", "zero")
        self.begin()
        self.type("/join geral")
        self.leave()
        self.board.write("geral", *(f"m{number}" for number in range(150)))
        self.begin()
        self.assertEqual(self.texts(), [f"m{number}" for number in range(140, 150)])
        self.assertTrue(any("150" in notice and "geral" in notice for notice in self.notices))


class Talking(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.board.write("geral", "um")

    def test_posts(self):
        """Each is shown once.  If the publication of one's own is lost, the acknowledgement says that it is there."""
        self.begin()
        self.type("/join geral", "olá", seconds=1)
        self.sockets.publish(write_post(self.board.posts[GERAL][-1]))
        self.publish("geral", "dois", "três")
        self.publish("geral2", "nicht")
        self.assertEqual(self.texts(), ["um", "olá", "dois", "três"])
        self.assertEqual(self.session.waiting(), [])

    def test_texts(self):
        """In both languages; the line break of a title from a presentation is a vertical tab."""
        self.begin()
        self.type("/entrar geral", "/dizer oi", "/say /oi", "//oi", "Redes\vAula 1", "a\udcff", seconds=1)
        texts = [post.message for post in self.board.posts[GERAL]]
        self.assertEqual((texts, len(self.errors)), (["um", "oi", "/oi", "/oi", "Redes\nAula 1"], 1))

    def test_no_channel(self):
        """A line goes nowhere, and is given back."""
        self.begin()
        self.type("oi")
        self.assertEqual((len(self.errors), self.given_back), (1, ["oi"]))
        self.assertIn("/join", self.errors[0])

    def test_several_channels(self):
        """All are followed; the one entered last is written in; leaving goes back to the one before."""
        self.board.write("avisos", "dois")
        self.begin()
        self.type("/join geral", "/join avisos")
        self.publish("geral", "três")
        self.assertEqual(self.texts(), ["um", "dois", "três"])
        self.assertEqual(self.session.outbox.channel, "avisos")
        self.type("/join geral")
        self.assertEqual((self.session.outbox.channel, self.texts()), ("geral", ["um", "dois", "três"]))
        self.type("/leave")
        self.assertEqual(self.session.outbox.channel, "avisos")
        self.publish("geral", "quatro")
        self.assertNotIn("quatro", self.texts())
        self.type("/join geral")
        self.assertEqual(self.texts(), ["um", "dois", "três", "quatro"])

    def test_a_channel_that_is_not_there(self):
        """The near one is suggested; what was typed behind in good faith is not posted elsewhere."""
        self.begin()
        self.type("/join geral")
        self.type("/join geal", "segredo", "/say outro", "/msg bob oi")
        self.assertIn("geral", self.errors[0])
        self.assertEqual(self.given_back, ["segredo", "outro"])
        self.type("aberto", "/join geal", "segredo", "/join geral", "tchau", seconds=1)
        self.assertEqual(self.texts(), ["um", "oi", "aberto", "tchau"])

    def test_create(self):
        """What is typed behind it is posted there; one that exists is entered.  The page shows a #, so people type it."""
        self.begin()
        self.type("/create #novo", "oi", seconds=1)
        self.assertEqual((self.board.channels, self.texts()), (["geral", "novo"], ["oi"]))
        self.type("/create geral", "/leave #novo", seconds=1)
        self.assertEqual((self.session.reading.channels, self.texts()), (["geral"], ["oi", "um"]))
        self.board.write("outro", "dois")
        self.type("/join #outro")
        self.assertEqual((self.texts()[-1], self.errors), ("dois", []))

    def test_create_refused(self):
        """What was typed for the new channel isn't posted anywhere else."""
        self.begin()
        self.type("/join geral")
        self.patch(
            self.board, "apply", refusing(self.board.apply, requests.CreateChannel, Refusal(Code.NAME_IN_USE))
        )
        self.type("/create bob", "segredo", seconds=1)
        self.assertEqual((self.session.outbox.channel, self.given_back), (None, ["segredo"]))
        self.type("mais", "/create servers", "e mais", seconds=1)
        self.assertEqual((self.texts(), self.given_back), (["um"], ["segredo", "mais", "e mais"]))

    def test_create_one_that_differs_in_case(self):
        """Only if the same command comes again: such names are seldom meant."""
        self.begin()
        self.type("/create Geral", "oi", seconds=1)
        self.assertEqual((self.board.channels, self.given_back), (["geral"], ["oi"]))
        self.assertIn("geral", self.errors[0])
        self.type("/create Geral", "oi", seconds=1)
        self.assertEqual((self.board.channels, self.texts()), (["geral", "Geral"], ["oi"]))

    def test_names_as_people_type_them(self):
        """The existing spelling is taken, if only one is like what was typed."""
        self.board.write("José", "um")
        self.begin()
        self.board.users += ["Bia", "caio", "Caio"]
        for typed in ("jose\u0301", " JOSÉ ", "José\u200b"):
            self.type(f"/join {typed}")
            self.assertEqual(self.session.outbox.channel, "José")
            self.type("/leave josé")
        self.type("/msg bia oi", "/msg caio oi", "/msg CAIO oi", seconds=1)
        self.assertEqual(
            [stream.name for stream in self.board.posts if stream.kind is StreamKind.INBOX],
            ["Bia", "caio", "CAIO"],
        )

    def test_a_new_name_that_differs_in_capitals(self):
        """A private message does not go to the user who was there before."""
        self.begin()
        self.board.users.append("maria")
        self.type("/users", "/msg Maria oi", seconds=1)
        self.board.users.append("Maria")
        self.board.write("Geral", "dois")
        self.type("/msg Maria psst", "/join Geral", seconds=1)
        received = [
            (stream.name, post.message) for stream, posts in self.board.posts.items() for post in posts
        ]
        self.assertIn(("maria", "oi"), received)
        self.assertIn(("Maria", "psst"), received)
        self.assertEqual(self.session.outbox.channel, "Geral")

    def test_refused(self):
        """Told with the text, so that it can be typed again, and with the near name."""
        self.begin()
        self.type("/join geral")
        self.board.users.append("bernardo")
        refusal = Refusal(Code.NO_SUCH_USER, "receptor")
        self.patch(self.board, "apply", refusing(self.board.apply, requests.Send, refusal))
        self.type("/msg bernrdo oi\nmundo")
        self.assertEqual((len(self.errors), self.given_back), (1, ["oi", "mundo"]))
        for name in ("bernrdo", "bernardo"):
            self.assertIn(name, self.errors[0])
        self.assertEqual(self.waiting(), [])

    def test_refused_here(self):
        """What the board would refuse for its content costs no journey, and is not kept."""
        self.begin()
        self.type("/join geral", "x" * 70_000, "/msg servers oi", "a\x07b")
        self.assertEqual(len(self.errors), 3)
        self.assertLess(len(self.given_back[0]), 2000)
        self.assertEqual(self.given_back[-2:], ["oi", "a\\x07b"])
        self.assertIn("U+0007", self.errors[-1])
        self.assertEqual(self.waiting(), [])

    def test_history(self):
        """On request posts are shown again."""
        self.board.write("geral", "dois", "três")
        self.begin()
        self.type("/history geral 2", "/history")
        self.assertEqual(self.texts(), ["dois", "três"])
        self.assertEqual(len(self.errors), 1)
        self.type("/history nada")
        self.assertIn("/create nada", self.errors[-1])
        self.type("/history gerla")
        self.assertIn("geral", self.errors[-1])

    def test_history_of_a_name_that_ends_in_a_number(self):
        """It's the name's, unless the channel without it exists."""
        self.board.write("Turma 2", "dois", "três")
        self.begin()
        self.type("/history turma 2")
        self.assertEqual((self.texts(), self.errors), (["dois", "três"], []))
        self.board.write("Turma", "a", "b", "c")
        self.type("/history Turma 2")
        self.assertEqual(self.texts()[2:], ["b", "c"])

    def test_lists(self):
        """If there is nothing to show, that is said, for no answer at all looks like a fault."""
        self.board.posts.clear()
        self.board.channels.clear()
        self.begin()
        for command in ("/caixa", "/canais"):
            before = len(self.notices)
            self.type(command)
            self.assertEqual(len(self.notices), before + 1)
        self.assertIn("/create", self.notices[-1])
        self.board.write("geral", "um")
        self.board.users.extend(["bia", "caio"])
        self.type("/usuarios", "/canais")
        self.assertIn("ana   bia   caio", self.lines)
        self.assertIn("geral", self.lines)

    def test_private_messages(self):
        """Both sides; the name may be typed as it is shown."""
        self.board.users += ["bob", "bia"]
        self.board.post(ANA, "bob", "psst", "b:1")
        self.board.post(ANA, "bia", "oi", "b:2")
        self.begin()
        self.type("/msg @bob sim?", seconds=1)
        self.type("/caixa", "/inbox @bob", "/inbox bob 1", seconds=1)
        self.assertEqual(self.texts(), ["psst", "oi", "sim?", "psst", "oi", "psst", "sim?", "sim?"])

    def test_status(self):
        self.begin()
        self.type("/join geral")
        self.type("/status")
        told = " ".join(self.lines[self.lines.index("/status") :])
        for fact in ("ana", BROKER, "geral", str(self.client.link.clock.value)):
            self.assertIn(fact, told)

    def test_hostile_names(self):
        """No name commands the terminal, wherever it is shown."""
        self.board.write("\x9b2Jx", "oi")
        self.board.users.append("\x1b[2Jbob")
        self.begin()
        self.type(
            "/join \x9b2Jx", "/channels", "/users", "/join \x1b", "/\x1b", "/status", "/leave", "/help \x1b"
        )
        for line in [*self.lines, *self.errors, self.session.prompt]:
            self.assertNotRegex(line, "[\x1b\x9b]")

    def test_help(self):
        """It fits a screen, in both languages, and names every command."""
        for language in ("en", "pt"):
            session = self.begin(language=language)
            self.screen.width = 80
            del self.lines[:]
            self.type("/help")
            self.assertLessEqual(len(self.lines), 23)  # with the command itself
            self.assertLessEqual(max(map(len, self.lines)), 80)
            for command in COMMANDS:
                self.assertTrue(any(word_of(command, session.show.language) in line for line in self.lines))
            self.type("/ajuda entrar", "/help nada")
            self.assertIn("  /entrar, /join, /canal", self.lines)
            self.assertEqual(len(self.errors), 1)

    def test_completions(self):
        """Names that are new are asked for where one is wanted."""
        self.begin()
        self.board.write("genial", "x")
        self.assertEqual([each.text for each in self.session.completions("/join ge")], ["geral"])
        self.successResultOf(self.session.look_up("oi ge"))
        looking = self.session.look_up("/join ge")
        self.assertNoResult(looking)
        self.sockets.turn()
        self.successResultOf(looking)
        self.assertEqual([each.text for each in self.session.completions("/join ge")], ["genial", "geral"])


class BadLuck(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.board.write("geral", "um")

    def posts(self):
        return [post.message for post in self.board.posts[GERAL]]

    def test_lost_and_back(self):
        """Said once each; lines wait in their order under their ids, and are posted once."""
        self.begin()
        self.type("/join geral")
        before = len(self.notices)
        self.link(False)
        self.pass_time(1)
        self.link(True)
        self.pass_time(20)
        self.assertEqual(len(self.notices), before)  # it was back at once
        self.link(False)
        self.type("a", "b", seconds=20)
        self.assertEqual(self.waiting(), ["geral: a", "geral: b"])
        self.assertEqual(len(self.notices), before + 1)
        self.link(True)
        self.pass_time(5)
        self.assertEqual(len(self.notices), before + 2)
        self.assertEqual(self.posts(), ["um", "a", "b"])
        self.assertEqual(self.texts(), ["um", "a", "b"])
        self.assertEqual(self.errors, [])
        self.assertEqual(self.waiting(), [])

    def test_a_board_that_restarts(self):
        """Its parts come back one after the other, and requests fail for several reasons: that is one event."""
        self.begin()
        self.type("/join geral")
        before = len(self.notices)
        self.link(False)
        self.type("a", seconds=3)
        self.link(True)
        self.sockets.silent = {BROKER}
        self.pass_time(6)
        self.sockets.silent = set()
        self.board.refusal = Refusal(Code.NO_SERVERS)
        self.pass_time(7)
        self.link(False)
        self.pass_time(1)
        self.link(True)
        self.pass_time(1)
        self.assertEqual(len(self.notices), before + 1)
        self.board.refusal = None
        self.pass_time(10)
        self.assertEqual(len(self.notices), before + 2)
        self.assertEqual((self.posts(), self.texts()), (["um", "a"], ["um", "a"]))

    def test_create_without_a_connection(self):
        """It waits like a post, and the posts behind it; all of it is done once, also by the next session."""
        self.begin()
        self.link(False)
        self.type("/create novo", "oi", "/join novo", "/msg bob psst", "olá", seconds=8)
        self.assertEqual(self.waiting()[:2], ["/create novo", "novo: oi"])
        self.assertEqual((self.session.outbox.channel, self.errors), ("novo", []))
        self.link(True)
        self.pass_time(8)
        self.assertEqual(
            (self.board.channels, sorted(self.texts())), (["geral", "novo"], ["oi", "olá", "psst"])
        )
        self.link(False)
        self.type("/create outro", "tchau", seconds=1)
        self.crash()
        session = self.begin()
        self.pass_time(3)
        self.assertEqual(self.board.channels, ["geral", "novo", "outro"])
        self.assertEqual((self.texts(), self.waiting()), (["tchau"], []))
        self.assertIn("outro", session.reading.channels)
        creations = {
            seen.heading.id for seen in self.board.seen if isinstance(seen.request, requests.CreateChannel)
        }
        self.assertEqual(len(creations), 2)

    def test_a_proxy_lost(self):
        """Posts come from the history meanwhile."""
        self.begin()
        self.type("/join geral")
        before = len(self.notices)
        self.sockets.subscribers[0].linked(False)
        self.board.write("geral", "dois")
        self.pass_time(11)
        self.assertEqual(len(self.notices), before + 1)
        self.assertIn(PROXY, self.notices[-1])
        self.sockets.subscribers[0].linked(True)
        self.publish("geral", "três")
        self.assertEqual(self.texts(), ["um", "dois", "três"])
        self.assertEqual(len(self.notices), before + 2)

    def test_reading_a_post_is_receiving_it(self):
        """The Lamport clock follows."""
        self.begin()
        self.type("/join geral")
        stream = Stream(StreamKind.CHANNEL, "geral")
        self.board.write("geral", "dois")
        self.board.posts[stream][-1] = attrs.evolve(self.board.posts[stream][-1], clock=5000)
        self.sockets.publish(write_post(self.board.posts[stream][-1]))
        self.type("/status")
        self.assertIn("5000", " ".join(line for line in self.lines if "Lamport" in line))

    def test_an_answer_that_was_lost(self):
        """The line is sent again with the same id: it is posted and shown once."""
        self.begin()
        self.type("/join geral")
        (dealer,) = self.sockets.dealers
        received, dealer._received = dealer._received, lambda _: None
        self.type("a", seconds=8)
        self.assertEqual(self.posts(), ["um", "a"])
        dealer._received = received
        self.pass_time(8)
        self.assertEqual((self.posts(), self.texts()), (["um", "a"], ["um", "a"]))
        ids = {seen.heading.id for seen in self.board.seen if isinstance(seen.request, requests.Publish)}
        self.assertEqual(len(ids), 1)

    def test_no_majority_at_the_start(self):
        """A broker that takes connections is there: it's the servers that are missing."""
        self.sockets.turn = lambda: None
        self.begin()
        self.pass_time(4)
        (said,) = self.lines
        self.assertIn("servers", said)

    def test_no_majority(self):
        """The board's reason is told once, and that it is over."""
        self.begin()
        self.type("/join geral")
        before = len(self.notices)
        self.board.refusal = refusal = Refusal(Code.NO_LEADER)
        self.type("a", seconds=20)
        self.assertEqual(len(self.notices), before + 1)
        self.assertIn(refusal.sentence("en").partition(".")[0], self.notices[-1])
        self.board.refusal = None
        self.pass_time(8)
        self.assertEqual(len(self.notices), before + 2)
        self.assertEqual(self.texts(), ["um", "a"])

    def test_full_disks(self):
        """Reading works, writing doesn't: that is said once."""
        self.begin()
        self.type("/join geral")
        before = len(self.notices)
        apply = self.board.apply
        self.board.apply = refusing(apply, requests.Publish, Refusal(Code.DISK_FULL))
        self.type("a", seconds=20)
        self.assertEqual((len(self.notices), self.waiting()), (before + 1, ["geral: a"]))

    def test_a_damaged_outbox(self):
        """What can be read is sent; that there was more is said."""
        self.begin()
        self.type("/join geral")
        self.link(False)
        self.type("a", "b", seconds=2)
        self.crash()
        path = max(self.folder.glob("bulletin/outbox-*.json"))
        path.write_bytes(path.read_bytes()[:-5])
        self.begin()
        self.pass_time(3)
        self.assertEqual(self.posts()[-1], "a")
        self.assertEqual(len(self.errors), 1)
        self.assertIn(str(path.with_suffix(".unreadable")), self.errors[0])

    def test_a_crash(self):
        """The next session sends what was not settled, with its ids, and shows it once."""
        self.begin()
        self.type("/join geral")
        self.pass_time(6)
        self.link(False)
        self.type("a", "b", "/msg bob c", seconds=2)
        self.crash()
        session = self.begin()
        self.assertIn("3", self.lines[0])
        self.pass_time(2)
        self.assertEqual(self.posts(), ["um", "a", "b"])
        self.assertEqual(sorted(self.texts()), ["a", "b", "c"])
        self.assertEqual(session.waiting(), [])
        ids = [post.id.partition(":")[0] for post in self.board.posts[GERAL][1:]]
        self.assertEqual(ids, ["00" * 7 + "01"] * 2)
        self.leave()
        self.begin()
        self.assertEqual(len(self.notices), 1)

    def test_a_list_without_end(self):
        """A broker that always has one more name is asked for as many as a board may have."""
        self.patch(client_board, "CHANNELS_MAX", 5)
        self.patch(client_board, "USERS_MAX", 3)
        self.begin()
        asked = []

        def names(_, after, *most):
            asked.append(after)
            return (f"n{len(asked)}",), True

        self.patch(self.board, "names", names)
        self.type("/channels", seconds=1)
        self.assertEqual(len(asked), 5 + 3 + 5)  # and once more for the numbers of new posts
        self.assertIn("n5", self.lines[-1])

    def test_discard(self):
        self.begin()
        self.type("/join geral", "/discard")
        self.link(False)
        self.type("a", "b", "/discard")
        self.assertEqual(self.waiting(), [])
        self.assertTrue(any(line.endswith("geral: b") for line in self.lines))
        self.link(True)
        self.type("c", seconds=8)
        self.assertNotIn("b", self.posts())
        self.assertEqual(self.posts()[-1], "c")

    def test_the_last_line(self):
        """At the end it has a moment to be sent, but not where there is no connection."""
        self.begin()
        self.type("/join geral")
        self.session.typed("tchau")
        self.screen.stop()
        self.assertIsNone(self.status)
        self.pass_time(1)
        self.assertEqual((self.status, self.posts()), (0, ["um", "tchau"]))
        self.begin()
        self.link(False)
        self.session.typed("mais")
        self.screen.stop()
        self.assertEqual(self.status, 0)
        self.assertIn("1", self.output.complaints[0])

    def test_lines_that_still_wait_for_a_command(self):
        """They are carried out before the end, or given back."""
        self.begin()
        self.session.typed("/join geral")
        self.session.typed("tchau")
        self.screen.stop()
        self.pass_time(3)
        self.assertEqual((self.status, self.posts()), (0, ["um", "tchau"]))
        self.begin("bia")
        self.link(False)
        self.type("/join nada", "mais")
        self.screen.stop()
        self.assertEqual((self.status, self.given_back), (0, ["mais"]))

    def test_a_command_without_an_answer(self):
        """Said after a while; writing goes on."""
        self.begin()
        self.type("/join geral")
        self.link(False)
        self.type("/users", seconds=6)
        self.assertEqual(len(self.errors), 1)
        self.link(True)
        self.type("a", seconds=3)
        self.assertEqual(self.texts(), ["um", "a"])

    def test_lines_behind_a_slow_command(self):
        """They wait for it, and are given back if it entered no channel."""
        self.begin()
        self.link(False)
        self.type("/join nada", "a", "b", seconds=6)
        self.assertEqual(self.given_back, ["a", "b"])

    def test_set_up_anew(self):
        """Another board under the same name is said to be one."""
        self.board.write("geral", "dois")
        self.begin()
        self.type("/join geral")
        before = len(self.notices)
        self.board.posts.clear()
        self.board.write("geral", "novo")
        self.pass_time(12)
        self.assertEqual(len(self.notices), before + 1)
        self.assertEqual(self.texts(), ["um", "dois", "novo"])

    def test_set_up_anew_between_two_sessions(self):
        """Also where the other board has more posts by now, in a channel and in the inbox."""
        for number in range(2):
            self.board.post(ANA, "bob", f"old {number}", f"o:{number}")
        self.board.write("geral", "dois")
        self.begin()
        self.type("/join geral")
        self.leave()
        self.board.posts.clear()
        for number in range(2, 5):
            self.board.post(ANA, "bob", f"new {number}", f"n:{number}")
        for number in range(MISSED_MAX + 3):
            self.board.post(GERAL, "bob", f"novo {number}", f"c:{number}")
        self.begin()
        self.assertEqual(len(self.notices), 2)
        self.assertCountEqual(
            self.texts(),
            [
                *(f"new {number}" for number in range(2, 5)),
                *(f"novo {number}" for number in range(MISSED_MAX + 3)),
            ],
        )

    def test_all_posts_are_gone(self):
        """A channel that keeps no post for so long is not another board's: what waited is sent."""
        self.begin()
        self.type("/join geral")
        self.link(False)
        self.type("a", seconds=2)
        self.board.gone[GERAL] = len(self.posts())
        self.begin()
        before = len(self.notices)
        self.pass_time(30)
        self.board.gone[GERAL] = len(self.posts())
        self.pass_time(30)
        self.sockets.publish(*self.board.write("geral", "b"))
        self.assertEqual((self.texts(), self.given_back, self.waiting()), (["a", "b"], [], []))
        self.assertEqual(len(self.notices), before)

    def test_written_for_another_board(self):
        """What waited for the one that was there before is given back, not posted; what is written from then on is this one's."""
        self.board.post(ANA, "bob", "psst", "o:1")
        for begin in (self.begin, self.script):
            self.begin()
            self.type("/join geral")
            self.link(False)
            self.type("a", "/msg bob b", seconds=2)
            self.leave()
            self.board.posts.clear()
            self.board.post(GERAL, "bob", "novo", f"n:{begin.__name__}")
            begin()
            self.pass_time(2)
            shown = {line.removeprefix(CONTINUED) for line in (*self.given_back, *self.output.complaints)}
            self.assertLessEqual({"a", "b"}, shown)
            self.assertEqual(self.posts(), ["novo"])
        self.begin()
        self.link(False)
        self.type("c", seconds=2)
        self.begin()
        self.pass_time(2)
        self.assertEqual((self.posts(), self.errors), (["novo", "c"], []))

    def test_nothing_can_be_written(self):
        """It is said once, and the line is sent all the same."""
        (self.folder / "bulletin").write_text("not a directory")
        self.begin()
        before = len(self.notices)
        self.type("/join geral", "a", "b", seconds=1)
        self.assertEqual(len(self.notices), before + 2)
        self.assertEqual(self.texts(), ["um", "a", "b"])

    def test_forgotten_by_the_board(self):
        """What can never be known is said, with the text."""
        self.begin()
        self.type("/join geral")
        self.board.refusal = Refusal(Code.ID_EXPIRED)
        self.type("a")
        self.assertEqual((len(self.errors), self.given_back), (1, ["a"]))
        self.assertEqual(self.waiting(), [])

    def test_written_for_a_board_with_another_channel(self):
        """A channel that was read and is not there tells as much as another post."""
        self.begin()
        self.type("/join geral")
        self.link(False)
        self.type("/msg bob a", seconds=2)
        self.leave()
        self.board.posts.clear()
        self.board.channels.clear()
        self.begin()
        self.pass_time(2)
        self.assertEqual(self.given_back, ["a"])
        self.assertEqual(self.board.posts, {})
