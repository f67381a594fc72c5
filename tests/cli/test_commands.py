"""Runs each command against a board in memory, and checks its requests, output and exit status."""

import errno
import io
import json

from bulletin.cli.output import Console
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.text.validation import visible_form
from bulletin.core.client.reader import IDLE_POLL_SECONDS
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations import basics as requests
from bulletin.core.operations.basics import History, ListChannels, Login, Publish, Send
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire.publications import CHANGES_TOPIC, HEADS_TOPIC
from bulletin.runtime.errors import CommandLineError
from tests.support.command_test_case import CommandTestCase, CoreCommandTestCase


class OneShotCommandTests(CommandTestCase):
    def test_invalid_usage_exits_2_with_one_error_line(self):
        for words, expected in (
            ("history --since 3 --before 9 geral", "not both"),
            (f"tail {' '.join(map(str, range(901)))}", "900"),
            ("tail --since 3 a b", "--since"),
            ("clocks --once --watch", "not both"),
            ("channel geral mute bia soon", "'soon'"),
        ):
            self.assertEqual(self.run_command(*words.split(), status=2), [])
            (error_line,) = self.screen.stderr_lines
            self.assertIn(expected, error_line)

    def test_wrong_subcommand_is_explained_before_it_runs(self):
        for words, expected in (
            ("channel geral muet bia", "Did you mean mute?"),
            ("channel geral member", "CHANNEL member USER"),
            ("channel geral ban bia caio", "USER"),
            ("channel geral private yes", "'yes'"),
        ):
            self.assertIn(expected, str(self.assertRaises(CommandLineError, self.begin, *words.split())))

    def test_login_greets_new_and_returning_users_in_their_language(self):
        (first,) = self.run_command("login", "ana")
        (again,) = self.run_command("login", "ana")
        (portuguese,) = self.run_command("--lang", "pt", "login", "ana")
        self.assertEqual(len({first, again, portuguese}), 3)
        self.assertEqual(self.board.users, ["ana"])

    def test_users_and_channels_commands_list_all_pages(self):
        self.board.users = [f"user{number}" for number in range(7)]
        self.assertEqual(self.run_command("users"), self.board.users)
        self.board.channels = ["geral"]
        self.assertEqual(self.run_command("channels"), ["geral"])
        self.assertEqual(self.run_command("--json", "channels"), ['{"channel": "geral"}'])

    def test_create_makes_a_channel_as_the_current_user(self):
        self.assertEqual(len(self.run_command("create", "geral")), 1)
        self.assertEqual(self.board.channels, ["geral"])
        self.assertEqual(self.board.seen[0].request.user, "ana")

    def test_control_character_is_refused_with_its_position(self):
        """The position is needed because the character is invisible. Any kind of line break is accepted."""
        self.board.channels = ["geral"]
        self.run_command("publish", "geral", "um\vdo\x07is", status=1)
        self.assertIn("(U+0007, line 2, column 3)", " ".join(self.screen.stderr_lines))
        self.run_command("publish", "geral", "um\vdois")
        (post,) = self.board.posts[Stream(StreamKind.CHANNEL, "geral")]
        self.assertEqual(post.message, "um\ndois")

    def test_publish_stores_the_post_and_prints_its_number(self):
        self.board.channels = ["geral"]
        self.assertEqual(self.run_command("publish", "geral", "oi"), ["Posted in geral as #1."])
        (post,) = self.board.posts[Stream(StreamKind.CHANNEL, "geral")]
        self.assertEqual((post.user, post.message, post.id), ("ana", "oi", "00" * 7 + "01:1"))

    def test_receipt_option_prints_the_receipt(self):
        self.board.channels = ["geral"]
        _, receipt = self.run_command("publish", "--receipt", "geral", "oi")
        self.assertIn("index 7, term 2, hash 000102", receipt)

    def test_send_prints_the_recipient_and_the_number(self):
        lines = self.run_command("send", "bia", "oi")
        self.assertRegex(lines[0], r"bia.*\b1\b")

    def test_refusal_exits_1_with_reason_and_hint_on_stderr(self):
        self.assertEqual(self.run_command("publish", "nada", "oi", status=1), [])
        reason, *advice = self.screen.stderr_lines
        self.assertIn("channel", reason)
        self.assertIn("create nada", advice[-1])

    def test_mistyped_channel_gets_a_suggestion(self):
        """The suggestion is found however far down the board's list it is."""
        self.board.channels = [*(f"canal{number}" for number in range(9)), "geral"]
        for arguments in (("publish", "gerla", "oi"), ("history", "gerla"), ("tail", "gerla")):
            self.begin(*arguments)
            self.pass_time(0.1)
            (error_line,) = self.screen.stderr_lines
            self.assertIn("geral", error_line)
        (line,) = self.run_command("--json", "history", "gerla", status=1)
        self.assertIn("geral", json.loads(line)["description"])

    def test_mistyped_user_gets_a_suggestion(self):
        self.board.users = ["ana", "bernardo"]
        apply = self.board.apply

        def refuse(request, id_):
            return (
                Refusal(Code.NO_SUCH_USER, "receptor") if isinstance(request, Send) else apply(request, id_)
            )

        self.board.apply = refuse
        self.run_command("send", "bernrdo", "oi", status=1)
        (error_line,) = self.screen.stderr_lines
        self.assertIn("bernardo", error_line)

    def suggest_existing_names(self, *users):
        """Make the fake board suggest an existing spelling in its refusals, as a real board does."""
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
            similar = [
                each for each in known if visible_form(each).casefold() == visible_form(name).casefold()
            ]
            return Refusal(code, field, similar=similar[0]) if similar else apply(request, id_)

        self.board.apply = refuse

    def test_typed_name_is_corrected_to_its_existing_spelling(self):
        """This applies to a name that looks the same, and to a channel that differs only in case."""
        self.suggest_existing_names("jose\u0301")
        self.run_command("login", "josé")
        self.assertEqual(self.board.users, ["jose\u0301"])
        self.run_command("publish", "GERAL", "oi")
        self.assertEqual(len(self.run_command("history", "Geral")), 1)
        self.begin("tail", "--count", "1", "GERAL")
        self.pass_time(0.1)
        self.assertEqual((len(self.screen.lines), self.screen.stderr_lines), (1, []))
        self.run_command("--exact", "publish", "GERAL", "oi", status=1)

    def test_new_user_name_that_differs_from_an_existing_one_only_in_case_needs_flag_exact(self):
        """The case may be deliberate, so the refusal names both the existing user and ``--exact``."""
        self.suggest_existing_names("maria")
        self.run_command("login", "Maria", status=1)
        refused, hint = self.screen.stderr_lines
        self.assertIn("maria", refused)
        self.assertIn("--exact", hint)
        self.run_command("login", "--exact", "Maria")
        self.assertEqual(self.board.users, ["maria", "Maria"])

    def test_suggestion_is_omitted_if_listing_the_names_times_out(self):
        apply = self.board.apply

        def refuse(request, id_):
            return Refusal(Code.OVERLOADED) if isinstance(request, ListChannels) else apply(request, id_)

        self.board.apply = refuse
        self.begin("history", "gerla")
        self.pass_time(6)
        self.assertEqual(self.statuses, [1])
        self.assertEqual(self.screen.stderr_lines[0], "There is no such channel.")

    def test_invalid_request_is_refused_without_being_sent(self):
        self.run_command("publish", "geral", "", status=1)
        self.assertEqual(self.board.seen, [])
        (error_line,) = self.screen.stderr_lines
        self.assertIn("empty", error_line)

    def test_history_prints_one_page_and_the_before_or_since_flag_that_fetches_the_next_page(self):
        self.board.write("geral", "um", "dois", "tres")
        lines = self.run_command("history", "--limit", "2", "geral")
        self.assertEqual([line.rpartition(": ")[2] for line in lines], ["dois", "tres"])
        self.assertTrue(self.screen.stderr_lines[0].endswith("--before 2"))
        self.run_command("history", "--since", "0", "--limit", "2", "geral")
        self.assertTrue(self.screen.stderr_lines[0].endswith("--since 2"))
        self.assertEqual(len(self.run_command("history", "--before", "3", "geral")), 2)
        self.assertEqual(self.screen.stderr_lines, [])

    def test_reads_are_linearizable_unless_flag_local_is_given(self):
        self.board.channels = ["geral"]
        self.run_command("history", "geral")
        self.run_command("history", "--local", "geral")
        self.run_command("users", "--local")
        levels = [incoming.request.level for incoming in self.board.seen]
        self.assertEqual(levels, [ReadLevel.LINEARIZABLE, ReadLevel.LOCAL, ReadLevel.LOCAL])

    def test_inbox_shows_private_messages_and_filters_by_partner(self):
        self.run_command("send", "ana", "oi")
        (line,) = self.run_command("inbox")
        self.assertTrue(line.endswith("ana: oi"))
        self.run_command("inbox", "--with", "bia")
        self.assertEqual(self.board.seen[-1].request.query.partner, "bia")

    def test_unreachable_board_exits_3_after_the_timeout(self):
        """Nothing was sent, so there is no warning that the post may have taken effect."""
        self.sockets.unreachable = {"tcp://127.0.0.1:1"}
        self.begin("--timeout", "3", "publish", "geral", "oi")
        self.pass_time(2.9)
        self.assertEqual(self.statuses, [])
        self.pass_time(0.2)
        self.assertEqual(self.statuses, [3])
        (error_line,) = self.screen.stderr_lines
        self.assertIn("tcp://127.0.0.1:1", error_line)
        self.assertEqual(len(set(self.sockets.dealers[0].sent)), 1)

    def test_retry_with_the_printed_id_posts_only_once(self):
        self.board.channels = ["geral"]
        self.sockets.silent = {"tcp://127.0.0.1:1"}
        self.begin("--timeout", "1", "publish", "geral", "oi")
        self.pass_time(1.1)
        (body,) = self.sockets.dealers[0].sent[0]
        self.board.answer(body)  # the request arrives late, and its reply is lost
        self.sockets.silent = set()
        request_id = "0000000000000001:1"
        self.assertIn(f"--id {request_id}", self.screen.stderr_lines[-1])
        for _ in range(2):
            lines = self.run_command("--json", "publish", "--id", request_id, "geral", "oi")
            self.assertEqual((json.loads(lines[0])["id"], json.loads(lines[0])["seq"]), (request_id, 1))
        self.assertEqual(len(self.board.posts[Stream(StreamKind.CHANNEL, "geral")]), 1)

    def test_temporary_refusal_of_a_post_resent_with_flag_id_is_reported_as_an_unknown_outcome(self):
        """The first attempt may have succeeded. A user who is told otherwise would post twice."""
        request_id = "00000000000000ff:1"
        self.board.refusal = Refusal(Code.NO_SERVERS)
        publish = ("--timeout", "1", "--json", "publish")
        lines = self.run_until_refused(*publish, "--id", request_id, "geral", "oi")
        self.assertEqual(
            (json.loads(lines[0])["definitivo"], json.loads(lines[0])["id"]), (False, request_id)
        )
        self.assertIn(f"--id {request_id}", " ".join(self.screen.stderr_lines))
        lines = self.run_until_refused(*publish, "geral", "oi")
        self.assertTrue(json.loads(lines[0])["definitivo"])
        self.board.refusal = Refusal(Code.NO_SUCH_CHANNEL)
        lines = self.run_command("--json", "publish", "--id", request_id, "geral", "oi", status=1)
        self.assertTrue(json.loads(lines[0])["definitivo"])

    def run_until_refused(self, *arguments):
        self.stop()
        self.statuses.clear()
        self.begin(*arguments)
        self.pass_time(1.1)
        self.assertEqual(self.statuses, [1])
        return self.screen.lines

    def test_custom_id_is_sent_and_limited_to_64_bytes(self):
        self.run_command("send", "--id", "job 7", "bia", "oi")
        self.assertEqual(self.board.seen[-1].header.id, "job 7")
        self.run_command("send", "--id", "x" * 65, "bia", "oi", status=1)
        (error_line,) = self.screen.stderr_lines
        self.assertIn(" 64 ", error_line)

    def test_timeout_advice_distinguishes_a_silent_endpoint_from_an_unreachable_one(self):
        """A broker's port for servers is such an endpoint: it accepts requests and never replies."""
        endpoint, advice = "tcp://127.0.0.1:1", set()
        for self.sockets.unreachable, self.sockets.silent in (({endpoint}, set()), (set(), {endpoint})):
            self.begin("--timeout", "1", "users")
            self.pass_time(1.1)
            advice |= set(self.screen.stderr_lines)
        self.assertEqual((self.statuses, len(advice)), ([3, 3], 2))

    def test_only_writes_warn_that_they_may_have_taken_effect(self):
        self.board.refusal = Refusal(Code.NO_LEADER, definite=False)
        for arguments, unknown in ((["users"], False), (["tail", "geral"], False), (["login", "ana"], True)):
            self.statuses.clear()
            self.begin("--timeout", "1", *arguments)
            self.pass_time(1.1)
            self.assertEqual(self.statuses, [1], arguments)
            certain = self.board.refusal.sentence("en")
            self.assertEqual(self.screen.stderr_lines[0] != certain, unknown, arguments)

    def test_post_fails_over_to_another_broker_and_takes_effect_once(self):
        self.board.channels = ["geral"]
        self.sockets.unreachable = {"tcp://127.0.0.1:1"}
        self.begin("publish", "geral", "oi", brokers="tcp://127.0.0.1:1,tcp://127.0.0.1:2")
        self.pass_time(1.5)
        self.assertEqual(self.statuses, [0])
        self.assertEqual(len(self.board.posts[Stream(StreamKind.CHANNEL, "geral")]), 1)

    def test_transient_refusal_is_retried(self):
        self.board.refusal = Refusal(Code.NO_LEADER)
        self.begin("login", "ana")
        self.pass_time(0.5)
        self.assertEqual(self.statuses, [])
        self.board.refusal = None
        self.pass_time(1.0)
        self.assertEqual(self.statuses, [0])

    def test_interrupt_before_a_reply_exits_130(self):
        self.sockets.unreachable = {"tcp://127.0.0.1:1"}
        self.begin("users")
        self.successResultOf(self.client.stopService())
        self.assertEqual((self.statuses, self.screen.stderr_lines), ([130], []))

    def test_interrupted_post_prints_its_id_for_a_retry(self):
        self.sockets.silent = {"tcp://127.0.0.1:1"}
        self.begin("publish", "geral", "oi")
        self.successResultOf(self.client.stopService())
        self.assertEqual(self.statuses, [130])
        self.assertIn("--id 0000000000000001:1", self.screen.stderr_lines[0])

    def test_post_interrupted_before_it_was_sent_prints_no_warning(self):
        self.sockets.unreachable = {"tcp://127.0.0.1:1"}
        self.begin("publish", "geral", "oi")
        self.successResultOf(self.client.stopService())
        self.assertEqual((self.statuses, self.screen.stderr_lines), ([130], []))

    def test_broken_pipe_exits_0_but_full_disk_exits_1(self):
        self.board.write("geral", "um")
        for number, status in ((errno.EPIPE, 0), (errno.ENOSPC, 1)):
            self.stop()
            self.statuses.clear()
            self.begin("history", "geral", console=Console(FailingOutput(number), err := io.BytesIO()))
            self.assertEqual(self.statuses, [status])
            self.assertEqual(b"broken" in err.getvalue(), status == 1)
            self.stop()
            self.statuses.clear()
            self.begin("history", "geral", console=Console(FailingOutput(number), FailingOutput(number)))
            self.assertEqual(self.statuses, [status])

    def test_unexpected_exception_is_logged_and_reported_in_one_line(self):
        self.patch(requests, "Login", lambda user, careful: 1 / 0)
        self.begin("login", "ana")
        self.assertEqual(self.statuses, [1])
        self.assertEqual(len(self.screen.stderr_lines), 1)
        self.assertEqual(len(self.flushLoggedErrors(ZeroDivisionError)), 1)


class FailingOutput:
    """An output whose writes fail with the given errno."""

    def __init__(self, number):
        self._number = number

    def write(self, data):
        raise OSError(self._number, "broken")


class TailTests(CommandTestCase):
    def texts(self):
        return [line.rpartition(": ")[2] for line in self.screen.lines]

    def test_tail_subscribes_before_it_reads_the_history(self):
        self.board.write("geral", "um")
        self.begin("tail", "geral")
        (subscriber,) = self.sockets.subscribers
        self.assertEqual(subscriber.topics, [HEADS_TOPIC, CHANGES_TOPIC, b"geral"])
        self.assertEqual(subscriber.connected, ("tcp://127.0.0.1:4",))
        self.pass_time(0.1)
        self.assertEqual(self.texts(), ["um"])

    def test_tail_shows_published_posts_at_once_and_fetches_missed_ones(self):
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
        self.pass_time(IDLE_POLL_SECONDS + 0.2)
        self.assertEqual(self.texts()[4:], ["cinco"])

    def test_interrupted_tail_exits_0(self):
        self.board.write("geral", "um")
        self.begin("tail", "geral")
        self.successResultOf(self.client.stopService())
        self.assertEqual(self.statuses, [0])

    def test_tail_honors_the_since_and_count_options(self):
        self.board.write("geral", *"abcdef")
        self.begin("tail", "--since", "2", "--count", "3", "geral")
        self.pass_time(0.1)
        self.assertEqual(self.texts(), ["c", "d", "e"])
        self.assertEqual(self.statuses, [0])

    def test_tail_of_several_channels_labels_each_post(self):
        self.board.write("geral", "um")
        self.board.write("outro", "dois")
        self.begin("tail", "geral", "outro")
        self.pass_time(0.1)
        self.assertEqual([line.split()[0] for line in self.screen.lines], ["geral", "outro"])

    def test_tail_of_an_unknown_channel_exits_1(self):
        self.begin("tail", "nada")
        self.pass_time(0.1)
        self.assertEqual(self.statuses, [1])
        self.assertEqual(self.screen.stderr_lines[0], "There is no such channel.")

    def test_tail_of_several_channels_names_the_unknown_one(self):
        self.board.write("geral", "um")
        self.begin("tail", "geral", "nada")
        self.pass_time(0.1)
        self.assertEqual(self.statuses, [1])
        self.assertIn("nada", self.screen.stderr_lines[0])

    def test_tail_exits_3_if_the_board_never_answers(self):
        self.sockets.unreachable = {"tcp://127.0.0.1:1"}
        self.begin("tail", "geral")
        self.pass_time(5.2)
        self.assertEqual(self.statuses, [3])

    def test_tail_reports_an_outage_once_and_misses_no_posts(self):
        self.board.write("geral", "um")
        self.begin("tail", "geral")
        self.sockets.subscribers[0].linked(True)
        self.pass_time(0.1)
        self.sockets.unreachable = {"tcp://127.0.0.1:1"}
        self.board.write("geral", "dois")
        self.pass_time(IDLE_POLL_SECONDS + 30)
        self.assertEqual(self.statuses, [])
        self.assertEqual(len(self.screen.stderr_lines), 1)
        self.sockets.unreachable = set()
        self.pass_time(8)
        self.assertEqual(len(self.screen.stderr_lines), 2)
        self.assertEqual(self.texts(), ["um", "dois"])

    def test_tail_reports_each_loss_and_return_of_the_proxy_once(self):
        self.board.write("geral", "um")
        self.begin("tail", "geral")
        self.pass_time(11)
        (notice,) = self.screen.stderr_lines
        self.assertIn("tcp://127.0.0.1:4", notice)
        (subscriber,) = self.sockets.subscribers
        for up in (True, False):
            subscriber.linked(up)
            self.pass_time(11)
        self.assertEqual(self.screen.stderr_lines[::2], [notice, notice])
        self.assertEqual(len(self.screen.stderr_lines), 3)

    def test_tail_reports_a_board_restart_as_one_outage(self):
        """There is one notice for the outage and one for the recovery, however many channels are followed."""
        self.board.write("geral", "um")
        self.board.write("outro", "dois")
        self.begin("tail", "geral", "outro")
        sockets = [*self.sockets.dealers, *self.sockets.subscribers]
        for up, away, seconds in (
            (True, set(), 1),
            (False, {"tcp://127.0.0.1:1"}, IDLE_POLL_SECONDS + 20),
            (True, set(), 20),
        ):
            self.sockets.unreachable = away
            for socket in sockets:
                socket.linked(up)
            self.pass_time(seconds)
        self.assertEqual(len(self.screen.stderr_lines), 2)

    def test_tail_reports_a_reset_board_and_continues_from_its_end(self):
        self.board.write("geral", "um", "dois")
        self.begin("tail", "--since", "40", "geral")
        self.pass_time(0.2)
        self.assertEqual(len(self.screen.stderr_lines), 1)
        self.sockets.publish(*self.board.write("geral", "novo"))
        self.assertEqual(self.texts(), ["novo"])

    def test_tail_prints_posts_as_json(self):
        self.board.write("geral", "um")
        self.begin("--json", "tail", "--count", "1", "geral")
        self.pass_time(0.1)
        self.assertIn('"message": "um"', self.screen.lines[0])


class PostChangeTests(CoreCommandTestCase):
    def setUp(self):
        super().setUp()
        self.ana = self.log_in()
        self.board.write("geral", *"123456", **self.ana)
        self.board.do("message", user="bia", dst="ana", message="oi")

    def test_edit_and_delete_work_in_channels_and_inboxes(self):
        for text in "12345":
            self.board.do("message", **self.ana, dst="bia", message=text)
        (line,) = self.run_command("--json", "edit", "geral", "#3", "Boa noite")
        self.assertEqual(json.loads(line), {"seq": 3})
        self.assertEqual(
            self.last_request(requests.EditPost), requests.EditPost("ana", False, "geral", 3, "Boa noite")
        )
        self.run_command("delete", "bia", "4")
        self.assertEqual(
            self.last_request(requests.EditPost), requests.EditPost("ana", True, "bia", 4, message="")
        )
        self.run_command("delete", "BIA", "5")
        self.assertEqual(
            self.last_request(requests.EditPost), requests.EditPost("ana", True, "bia", 5, message="")
        )
        self.run_command("delete", "GERAL", "6")
        self.assertEqual(
            self.last_request(requests.EditPost), requests.EditPost("ana", False, "geral", 6, message="")
        )
        self.run_command("delete", "gerla", "4", status=1)
        self.assertIn("geral", " ".join(self.screen.stderr_lines))

    def test_react_targets_a_channel_or_the_users_own_inbox(self):
        self.run_command("react", "geral", "1", "👍")
        self.run_command("react", "ana", "1", "👍", "--remove")
        sent = [each.request for each in self.board.seen if isinstance(each.request, requests.React)]
        self.assertEqual(
            sent,
            [
                requests.React("ana", False, "geral", 1, "👍"),
                requests.React("ana", True, "ana", 1, "👍", True),
            ],
        )


class SearchTests(CoreCommandTestCase):
    def test_search_prints_matches_with_the_newest_last(self):
        self.board.write("geral", "bom dia", "boa noite", "bom dia a todos")
        lines = self.run_command("search", "bom", "dia")
        self.assertEqual([line.rpartition(": ")[2] for line in lines], ["bom dia", "bom dia a todos"])
        self.run_command("search", "--limit", "1", "bom dia")
        self.assertIn(f"--before {self.board.posts()[2]['clock']}", self.screen.stderr_lines[0])
        self.assertEqual(self.run_command("search", "nada"), [])
        self.assertEqual(len(self.screen.stderr_lines), 1)
