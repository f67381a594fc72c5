"""Tests of whole chat sessions, from the prompt for a user name to the exit status."""

import errno

from bulletin.cli.output import CONTINUATION_PREFIX
from bulletin.core.board.model import StreamKind
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_terminal import BROKER, SessionTestCase

GERAL = Stream(StreamKind.CHANNEL, "geral")
IN_USE = Refusal(Code.NAME_IN_USE).sentence("en")


class UserNameTests(SessionTestCase):
    """Tests of choosing a user name. No user can be called ``geral``, because a channel has that name."""

    def setUp(self):
        super().setUp()
        self.board.write("geral", "um")
        apply = self.board.apply
        self.board.apply = lambda request, id_: (
            Refusal(Code.NAME_IN_USE)
            if getattr(request, "user", None) in self.board.channels
            else apply(request, id_)
        )

    def test_refused_name_causes_a_new_prompt_and_a_fresh_session(self):
        self.begin(None, "geral", "ana")
        self.assertEqual(self.errors, [IN_USE])
        self.set_connected(False)
        self.pass_time(3)
        line_count = len(self.lines)
        self.set_connected(True)
        self.pass_time(3)
        self.assertEqual(len(self.lines), line_count + 1)  # the first session no longer prints notices
        self.type("/join geral", "oi", seconds=3)
        self.assertEqual([post.user for post in self.board.posts[GERAL]], ["bob", "ana"])
        self.assertIsNone(self.status)
        self.type("/quit")
        self.assertEqual(self.status, 0)

    def test_name_differing_from_an_existing_user_only_in_case_is_accepted_only_when_typed_again(self):
        self.board.users.append("Maria")
        session = self.begin("maria", "Maria")
        self.assertIn("Maria", self.lines[0])
        self.assertEqual((self.board.users, session.prompt), (["Maria"], "Maria> "))
        session = self.begin(None, "maria", "maria")
        self.assertEqual((self.board.users, session.prompt), (["Maria", "maria"], "maria> "))

    def test_name_that_looks_identical_to_an_existing_one_logs_in_as_that_user(self):
        self.board.users.append("jose\u0301")
        self.assertEqual(self.begin("josé").prompt, "jose\u0301> ")
        self.assertEqual(self.board.users, ["jose\u0301"])

    def test_quitting_at_the_name_prompt_exits_with_0(self):
        self.begin(None, "geral")
        self.assertEqual((self.errors, self.status), ([IN_USE], 0))

    def test_cancelling_the_password_prompt_allows_another_name(self):
        self.board = self.sockets.board = CoreBoard()
        self.board.account("bia")
        self.begin(None, "bia", "ana")
        self.answer("")
        self.assertEqual(self.session.prompt, "ana> ")

    def test_chat_exits_with_status_1_if_the_user_name_on_the_command_line_is_refused(self):
        self.begin("geral", "ana")
        self.assertEqual((self.output.stderr_lines, self.status), ([IN_USE], 1))


class ScriptTests(SessionTestCase):
    """Tests of sessions that read their input from a script."""

    def setUp(self):
        super().setUp()
        self.board.write("geral", "um")

    @property
    def stderr_messages(self):
        """The lines on standard error, without greetings and notices about the current channel."""
        return [line for line in self.output.stderr_lines if "ana" not in line and "now goes to" not in line]

    def posts(self):
        return [line.partition(": ")[2] for line in self.output.lines if " L" in line]

    def test_script_runs_in_order_prints_its_posts_and_stops_at_quit(self):
        self.assertEqual(self.run_script("/entrar geral", "oi", "", "/msg bob psst", "tchau"), 0)
        self.assertEqual(self.posts(), ["um", "oi", "psst", "tchau"])
        self.assertEqual((len(self.output.lines), len(self.output.stderr_lines)), (4, 2))
        self.assertEqual((self.run_script("/fim", "/nada"), self.unread_input), (0, ["/nada"]))

    def test_script_continues_after_a_refusal_without_posting_to_the_wrong_channel(self):
        self.assertEqual(self.run_script("/join geral", "/join geal", "segredo", "/join geral", "oi"), 1)
        self.assertEqual(self.posts(), ["um", "oi"])
        self.assertIn(f"{CONTINUATION_PREFIX}segredo", self.stderr_messages)
        self.board.refusal = Refusal(Code.NAME_IN_USE)
        self.assertEqual((self.run_script("oi"), self.stderr_messages), (1, [IN_USE]))

    def test_script_logs_in_with_a_unicode_equivalent_name_but_not_with_different_letter_case(self):
        self.board.users.append("jose\u0301")
        self.assertEqual(self.run_script("/msg eva oi", user="josé"), 0)
        self.assertEqual(self.run_script("/msg eva oi", user="JOSÉ"), 1)
        self.assertEqual(self.board.users, ["jose\u0301"])

    def test_script_exits_with_3_if_the_board_never_answers(self):
        self.set_connected = lambda up: None
        self.sockets.silent = {BROKER}
        self.assertIsNone(self.run_script("oi", seconds=4))
        self.pass_time(2)
        self.assertEqual(self.status, 3)
        self.assertIn(BROKER, self.stderr_messages[0])

    def test_script_stops_at_a_post_that_times_out_and_the_next_session_posts_it_exactly_once(self):

        def cut_off(text):
            if text == "oi":
                self.sockets.unreachable = {BROKER}
            return text

        self.assertEqual(self.run_script("/join geral", "oi", "mais", seconds=8, on_line=cut_off), 3)
        self.assertEqual((len(self.stderr_messages), self.unread_input), (2, ["mais"]))
        self.assertEqual(self.run_script("/join geral"), 0)
        self.assertEqual([post.message for post in self.board.posts[GERAL]], ["um", "oi"])

    def test_script_finishes_even_if_its_acknowledged_posts_cannot_be_read_back(self):

        def on_line(text):
            if text == "oi":
                self.board.page = lambda _: Refusal(Code.NO_LEADER)
            return text

        self.assertIsNone(self.run_script("/join geral", "oi", "tchau", on_line=on_line, seconds=4))
        self.pass_time(8)
        self.assertEqual(self.status, 0)
        for line, seq in zip(self.output.lines[1:], (2, 3), strict=True):
            self.assertIn(f"#{seq}", line)

    def test_write_error_on_stdout_fails_the_script_unless_the_pipe_was_closed(self):
        for code, status in ((errno.EPIPE, 0), (errno.ENOSPC, 1)):
            self.assertIsNone(self.run_script("/users", keep_open=True))
            self.output.console.write_error = OSError(code, "gone")
            self.pass_time(1)
            self.assertEqual(self.status, status)

    def test_interrupted_script_exits_with_130(self):
        self.assertIsNone(self.run_script("/users", keep_open=True))
        self.stop_session()
        self.assertEqual(self.status, 130)
