"""Sessions from their beginning to their exit status: a person's, who may be asked for a name, and a script's."""

import errno

from bulletin.cli.output import CONTINUED
from bulletin.core.board.outcome import StreamKind
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from tests.support.fake_terminal import BROKER, SessionTestCase

GERAL = Stream(StreamKind.CHANNEL, "geral")
IN_USE = Refusal(Code.NAME_IN_USE).sentence("en")


class Names(SessionTestCase):
    """``geral`` is a channel: no user can have its name."""

    def setUp(self):
        super().setUp()
        self.board.write("geral", "um")
        apply = self.board.apply
        self.board.apply = lambda request, id_: (
            Refusal(Code.NAME_IN_USE)
            if getattr(request, "user", None) in self.board.channels
            else apply(request, id_)
        )

    def test_asked_again(self):
        """The next name is another session's, which hears all that belongs to it."""
        self.begin(None, "geral", "ana")
        self.assertEqual(self.errors, [IN_USE])
        self.link(False)
        self.pass_time(3)
        said = len(self.lines)
        self.link(True)
        self.pass_time(3)
        self.assertEqual(len(self.lines), said + 1)  # the first session says nothing any more
        self.type("/join geral", "oi", seconds=3)
        self.assertEqual([post.user for post in self.board.posts[GERAL]], ["bob", "ana"])
        self.assertIsNone(self.status)
        self.type("/quit")
        self.assertEqual(self.status, 0)

    def test_a_name_that_differs_in_case(self):
        """Its owner types it as it is; somebody else repeats the new one."""
        self.board.users.append("Maria")
        session = self.begin("maria", "Maria")
        self.assertIn("Maria", self.lines[0])
        self.assertEqual((self.board.users, session.prompt), (["Maria"], "Maria> "))
        session = self.begin(None, "maria", "maria")
        self.assertEqual((self.board.users, session.prompt), (["Maria", "maria"], "maria> "))

    def test_a_name_that_looks_the_same(self):
        """The existing one is taken without a question."""
        self.board.users.append("jose\u0301")
        self.assertEqual(self.begin("josé").prompt, "jose\u0301> ")
        self.assertEqual(self.board.users, ["jose\u0301"])

    def test_no_other_name(self):
        self.begin(None, "geral")
        self.assertEqual((self.errors, self.status), ([IN_USE], 0))

    def test_a_name_with_a_password(self):
        """Whoever doesn't know it can take another name."""
        self.board.passwords["bia"] = "segredo"
        self.begin(None, "bia", "ana")
        self.answer("")
        self.assertEqual(self.session.prompt, "ana> ")

    def test_a_name_that_was_given(self):
        """Whoever has given it to the command gets its status."""
        self.begin("geral", "ana")
        self.assertEqual((self.output.complaints, self.status), ([IN_USE], 1))


class Scripts(SessionTestCase):
    """Each line is carried out to its end, and the exit status says what came of them."""

    def setUp(self):
        super().setUp()
        self.board.write("geral", "um")

    @property
    def complaints(self):
        """Messages besides greetings."""
        return [line for line in self.output.complaints if "ana" not in line and "now goes to" not in line]

    def posts(self):
        return [line.partition(": ")[2] for line in self.output.lines if " L" in line]

    def test_all_done(self):
        """In order; what was posted is shown."""
        self.assertEqual(self.script("/entrar geral", "oi", "", "/msg bob psst", "tchau"), 0)
        self.assertEqual(self.posts(), ["um", "oi", "psst", "tchau"])
        self.assertEqual((len(self.output.lines), len(self.output.complaints)), (4, 2))
        self.assertEqual((self.script("/fim", "/nada"), self.left), (0, ["/nada"]))

    def test_refused(self):
        """What was refused is on standard error; the rest is done, but not in a channel that was not meant."""
        self.assertEqual(self.script("/join geral", "/join geal", "segredo", "/join geral", "oi"), 1)
        self.assertEqual(self.posts(), ["um", "oi"])
        self.assertIn(f"{CONTINUED}segredo", self.complaints)
        self.board.refusal = Refusal(Code.NAME_IN_USE)
        self.assertEqual((self.script("oi"), self.complaints), (1, [IN_USE]))

    def test_names_like_existing_ones(self):
        """What looks the same is the same user; one that differs in capitals isn't registered by mistake."""
        self.board.users.append("jose\u0301")
        self.assertEqual(self.script("/msg eva oi", user="josé"), 0)
        self.assertEqual(self.script("/msg eva oi", user="JOSÉ"), 1)
        self.assertEqual(self.board.users, ["jose\u0301"])

    def test_nobody_answers_at_first(self):
        self.link = lambda up: None
        self.sockets.silent = {BROKER}
        self.assertIsNone(self.script("oi", seconds=4))
        self.pass_time(2)
        self.assertEqual(self.status, 3)
        self.assertIn(BROKER, self.complaints[0])

    def test_not_settled(self):
        """A line without an answer is kept, and sent by the next session, once; the lines behind it are not read."""

        def cut_off(text):
            if text == "oi":
                self.sockets.away = {BROKER}
            return text

        self.assertEqual(self.script("/join geral", "oi", "mais", seconds=8, each=cut_off), 3)
        self.assertEqual((len(self.complaints), self.left), (2, ["mais"]))
        self.assertEqual(self.script("/join geral"), 0)
        self.assertEqual([post.message for post in self.board.posts[GERAL]], ["um", "oi"])

    def test_acknowledged_and_not_to_be_read(self):
        """A post that is there is not waited for without end."""

        def each(text):
            if text == "oi":
                self.board.page = lambda _: Refusal(Code.NO_LEADER)
            return text

        self.assertIsNone(self.script("/join geral", "oi", "tchau", each=each, seconds=4))
        self.pass_time(8)
        self.assertEqual(self.status, 0)
        for line, seq in zip(self.output.lines[1:], (2, 3), strict=True):
            self.assertIn(f"#{seq}", line)

    def test_an_output_that_takes_nothing(self):
        """What could not be written is no success, unless its reader has seen enough."""
        for why, status in ((errno.EPIPE, 0), (errno.ENOSPC, 1)):
            self.assertIsNone(self.script("/users", more=True))
            self.output.console.lost = OSError(why, "gone")
            self.pass_time(1)
            self.assertEqual(self.status, status)

    def test_interrupted(self):
        self.assertIsNone(self.script("/users", more=True))
        self.leave()
        self.assertEqual(self.status, 130)
