"""Tests of how a chat session handles input, posts and outages, against an in-memory board."""

import attrs
from twisted.internet.task import deferLater

from bulletin.cli import start_advice
from bulletin.cli.chat.line_parser import COMMANDS, slash_name
from bulletin.cli.chat.outbox import Outbox
from bulletin.cli.chat.subscriptions import BACKLOG_POSTS_MAX
from bulletin.cli.output import CONTINUATION_PREFIX
from bulletin.client import space_names
from bulletin.core.board.model import StreamKind
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import MIB
from bulletin.core.operations import basics as requests
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.wire.publications import write_post
from bulletin.i18n import LANGUAGES
from tests.support import fake_terminal
from tests.support.fake_terminal import BROKER, PROXY, SessionTestCase

GERAL = Stream(StreamKind.CHANNEL, "geral")
ANA = Stream(StreamKind.INBOX, "ana")


def refusing(apply, kind, refusal):
    """Wrap a fake board's ``apply`` so that it refuses one kind of request."""
    return lambda request, id_: refusal if isinstance(request, kind) else apply(request, id_)


class StartupTests(SessionTestCase):
    def test_first_session_registers_the_user_and_shows_hints(self):
        session = self.begin()
        self.assertEqual(self.board.users, ["ana"])
        self.assertIn("ana", self.lines[0])
        self.assertIn("/password", self.lines[1])
        self.assertIn("/join", self.lines[2])
        self.assertIn("/create", self.lines[-1])
        self.assertEqual(session.prompt, "ana> ")
        self.begin(language="pt")
        self.assertIn("/entrar", self.lines[1])

    def test_session_started_offline_accepts_input_and_sends_it_on_connecting(self):
        self.board.write("geral", "um")
        self.begin(connected=False)
        self.set_connected(False)
        self.type("/msg bob oi", seconds=12)
        (notice,) = self.lines
        self.assertIn(BROKER, notice)
        self.assertEqual(self.pending(), ["@bob: oi"])
        self.set_connected(True)
        self.pass_time(3)
        self.assertIn("ana", self.lines[1])
        self.assertEqual(self.board.users, ["ana"])
        self.assertEqual(self.pending(), [])

    def test_session_resumes_channels_and_inbox_where_the_last_one_stopped(self):
        self.board.write("geral", "um")
        self.board.write("avisos", "dois")
        self.begin()
        self.type("/join avisos", "/join geral")
        self.assertEqual(self.texts(), ["dois", "um"])
        self.stop_session()
        self.board.write("geral", "três", "quatro")
        self.board.post(ANA, "bob", "psst", "b:p")
        session = self.begin()
        self.assertEqual(session.prompt, "ana@geral> ")
        self.assertEqual(sorted(self.texts()), ["psst", "quatro", "três"])

    def test_session_that_never_connects_keeps_the_saved_channels(self):
        self.board.write("geral", "um")
        self.board.write("avisos", "dois")
        self.begin()
        self.type("/join avisos", "/join geral")
        self.begin(connected=False)
        self.set_connected(False)
        self.pass_time(6)
        self.board.write("avisos", "três")
        session = self.begin()
        self.assertEqual(session.prompt, "ana@geral> ")
        self.assertEqual(session.subscriptions.channels, ["avisos", "geral"])
        self.assertEqual(self.texts(), ["três"])

    def test_saved_channel_that_no_longer_exists_is_reported_and_dropped(self):
        self.board.write("geral", "um")
        self.begin()
        self.type("/join geral")
        self.stop_session()
        self.board.channels.remove("geral")
        session = self.begin()
        self.assertEqual(len(self.errors), 1)
        self.assertIn("geral", self.errors[0])
        self.assertEqual((session.prompt, session.subscriptions.to_resume), ("ana> ", []))

    def test_large_backlog_shows_only_the_last_posts_and_a_notice(self):
        self.board.write("geral", "zero")
        self.begin()
        self.type("/join geral")
        self.stop_session()
        self.board.write("geral", *(f"m{number}" for number in range(150)))
        self.begin()
        self.assertEqual(self.texts(), [f"m{number}" for number in range(140, 150)])
        self.assertTrue(any("140" in notice and "geral" in notice for notice in self.notices))


class ConversationTests(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.board.write("geral", "um")

    def test_each_post_is_shown_once(self):
        """If the publication of the user's own post is lost, the acknowledgement triggers a fetch."""
        self.begin()
        self.type("/join geral", "olá", seconds=1)
        self.sockets.publish(write_post(self.board.posts[GERAL][-1]))
        self.publish("geral", "dois", "três")
        self.publish("geral2", "nicht")
        self.assertEqual(self.texts(), ["um", "olá", "dois", "três"])
        self.assertEqual(self.session.pending_rows(), [])

    def test_warning_is_shown_while_the_input_line_has_a_mention_of_everyone_that_is_not_allowed(self):
        session = self.begin()
        self.type("/join geral")

        def is_warned(text):
            session.on_input_changed(text)
            self.pass_time(0.1)
            return bool(session.pending_rows())

        self.board.canned[ShowSettings].settings["pode_todos"] = False
        texts = "@her", "@here", "@here, oi", "@here-x", "`@all`", "/msg bob @all", "@all", ""
        self.assertEqual([text for text in texts if is_warned(text)], ["@here", "@here, oi", "@all"])
        self.board.canned[ShowSettings].settings["pode_todos"] = True
        self.assertFalse(is_warned("@here"))

    def test_say_command_and_double_slash_post_text_but_invalid_utf8_is_rejected(self):
        """Presentation software uses a vertical tab as a line break, which must become a newline."""
        self.begin()
        self.type("/entrar geral", "/dizer oi", "/say /oi", "//oi", "Redes\vAula 1", "a\udcff", seconds=1)
        texts = [post.message for post in self.board.posts[GERAL]]
        self.assertEqual((texts, len(self.errors)), (["um", "oi", "/oi", "/oi", "Redes\nAula 1"], 1))

    def test_text_typed_outside_a_channel_is_shown_as_unsent(self):
        self.begin()
        self.type("oi")
        self.assertEqual((len(self.errors), self.unsent_texts), (1, ["oi"]))
        self.assertIn("/join", self.errors[0])

    def test_all_joined_channels_are_followed_and_leave_returns_to_the_previous_one(self):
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

    def test_failed_join_suggests_a_channel_and_does_not_post_the_queued_text(self):
        self.begin()
        self.type("/join geral")
        self.type("/join geal", "segredo", "/say outro", "/msg bob oi")
        self.assertIn("geral", self.errors[0])
        self.assertEqual(self.unsent_texts, ["segredo", "outro"])
        self.type("aberto", "/join geal", "segredo", "/join geral", "tchau", seconds=1)
        self.assertEqual(self.texts(), ["um", "oi", "aberto", "tchau"])

    def test_create_enters_the_new_or_existing_channel_and_ignores_a_leading_hash(self):
        self.begin()
        self.type("/create #novo", "oi", seconds=1)
        self.assertEqual((self.board.channels, self.texts()), (["geral", "novo"], ["oi"]))
        self.type("/create geral", "/leave #novo", seconds=1)
        self.assertEqual((self.session.subscriptions.channels, self.texts()), (["geral"], ["oi", "um"]))
        self.board.write("outro", "dois")
        self.type("/join #outro")
        self.assertEqual((self.texts()[-1], self.errors), ("dois", []))

    def test_text_for_a_channel_that_cannot_be_created_is_not_posted_elsewhere(self):
        self.begin()
        self.type("/join geral")
        self.patch(
            self.board, "apply", refusing(self.board.apply, requests.CreateChannel, Refusal(Code.NAME_IN_USE))
        )
        self.type("/create bob", "segredo", seconds=1)
        self.assertEqual((self.session.outbox.channel, self.unsent_texts), (None, ["segredo"]))
        self.type("mais", "/create servers", "e mais", seconds=1)
        self.assertEqual((self.texts(), self.unsent_texts), (["um"], ["segredo", "mais", "e mais"]))

    def test_creating_a_channel_differing_only_in_case_from_another_fails_once_and_works_if_repeated(self):
        self.begin()
        self.type("/create Geral", "oi", seconds=1)
        self.assertEqual((self.board.channels, self.unsent_texts), (["geral"], ["oi"]))
        self.assertIn("geral", self.errors[0])
        self.type("/create Geral", "oi", seconds=1)
        self.assertEqual((self.board.channels, self.texts()), (["geral", "Geral"], ["oi"]))

    def test_typed_name_resolves_to_the_existing_spelling_if_that_is_unambiguous(self):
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

    def test_typed_name_goes_to_a_new_exact_match_instead_of_a_cached_name_in_another_letter_case(self):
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

    def test_refused_message_is_shown_as_unsent_with_a_suggested_recipient(self):
        self.begin()
        self.type("/join geral")
        self.board.users.append("bernardo")
        refusal = Refusal(Code.NO_SUCH_USER, "receptor")
        self.patch(self.board, "apply", refusing(self.board.apply, requests.Send, refusal))
        self.type("/msg bernrdo oi\nmundo")
        self.assertEqual((len(self.errors), self.unsent_texts), (1, ["oi", "mundo"]))
        for name in ("bernrdo", "bernardo"):
            self.assertIn(name, self.errors[0])
        self.assertEqual(self.pending(), [])

    def test_invalid_message_is_refused_locally_and_not_queued(self):
        self.begin()
        self.type("/join geral", "x" * 70_000, "/msg servers oi", "a\x07b")
        self.assertEqual(len(self.errors), 3)
        self.assertLess(len(self.unsent_texts[0]), 2000)
        self.assertEqual(self.unsent_texts[-2:], ["oi", "a\\x07b"])
        self.assertIn("U+0007", self.errors[-1])
        self.assertEqual(self.pending(), [])

    def test_history_shows_recent_posts_or_explains_an_unknown_channel(self):
        self.board.write("geral", "dois", "três")
        self.begin()
        self.type("/history geral 2", "/history")
        self.assertEqual(self.texts(), ["dois", "três"])
        self.assertEqual(len(self.errors), 1)
        self.type("/history nada")
        self.assertIn("/create nada", self.errors[-1])
        self.type("/history gerla")
        self.assertIn("geral", self.errors[-1])

    def test_history_command_reads_turma_2_as_two_posts_of_turma_only_if_channel_turma_exists(self):
        self.board.write("Turma 2", "dois", "três")
        self.begin()
        self.type("/history turma 2")
        self.assertEqual((self.texts(), self.errors), (["dois", "três"], []))
        self.board.write("Turma", "a", "b", "c")
        self.type("/history Turma 2")
        self.assertEqual(self.texts()[2:], ["b", "c"])

    def test_list_commands_print_their_entries_or_a_notice_if_empty(self):
        """No output at all would look like a failure."""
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

    def test_inbox_command_with_at_name_shows_both_sides_of_that_conversation(self):
        self.board.users += ["bob", "bia"]
        self.board.post(ANA, "bob", "psst", "b:1")
        self.board.post(ANA, "bia", "oi", "b:2")
        self.begin()
        self.type("/msg @bob sim?", seconds=1)
        self.type("/caixa", "/inbox @bob", "/inbox bob 1", seconds=1)
        self.assertEqual(self.texts(), ["psst", "oi", "sim?", "psst", "oi", "psst", "sim?", "sim?"])

    def test_status_shows_user_broker_channels_and_lamport_clock(self):
        self.begin()
        self.type("/join geral")
        self.type("/status")
        output = " ".join(self.lines[self.lines.index("/status") :])
        for fact in ("ana", BROKER, "geral", str(self.client.link.clock.value)):
            self.assertIn(fact, output)

    def test_control_characters_in_names_are_escaped_everywhere(self):
        self.board.write("\x9b2Jx", "oi")
        self.board.users.append("\x1b[2Jbob")
        self.begin()
        self.type(
            "/join \x9b2Jx", "/channels", "/users", "/join \x1b", "/\x1b", "/status", "/leave", "/help \x1b"
        )
        for line in [*self.lines, *self.errors, self.session.prompt]:
            self.assertNotRegex(line, "[\x1b\x9b]")

    def test_help_fits_one_screen_and_lists_every_command_in_all_languages(self):
        for language in LANGUAGES:
            session = self.begin(language=language)
            self.screen.width = 80
            del self.lines[:]
            self.type("/help")
            self.assertLessEqual(len(self.lines), 23)  # includes the echoed command
            self.assertLessEqual(max(map(len, self.lines)), 80)
            for command in COMMANDS:
                self.assertTrue(
                    any(slash_name(command, session.show.language) in line for line in self.lines)
                )
            self.type("/ajuda entrar", "/help nada")
            self.assertIn("  /entrar, /join, /canal", self.lines)
            self.assertEqual(len(self.errors), 1)

    def test_tab_completion_fetches_names_from_the_board_only_while_a_name_argument_is_being_typed(self):
        self.begin()
        self.board.write("genial", "x")
        self.assertEqual([each.text for each in self.session.completions("/join ge")], ["geral"])
        self.successResultOf(self.session.refresh_completions("oi ge"))
        refresh = self.session.refresh_completions("/join ge")
        self.assertNoResult(refresh)
        self.sockets.turn()
        self.successResultOf(refresh)
        self.assertEqual([each.text for each in self.session.completions("/join ge")], ["genial", "geral"])


class FailureTests(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.board.write("geral", "um")

    def posts(self):
        return [post.message for post in self.board.posts[GERAL]]

    def test_outage_is_reported_once_and_queued_posts_are_sent_once_in_order(self):
        self.begin()
        self.type("/join geral")
        before = len(self.notices)
        self.set_connected(False)
        self.pass_time(1)
        self.set_connected(True)
        self.pass_time(20)
        self.assertEqual(len(self.notices), before)  # a brief outage is not reported
        self.set_connected(False)
        self.type("a", "b", seconds=20)
        self.assertEqual(self.pending(), ["geral: a", "geral: b"])
        self.assertEqual(len(self.notices), before + 1)
        self.set_connected(True)
        self.pass_time(5)
        self.assertEqual(len(self.notices), before + 2)
        self.assertEqual(self.posts(), ["um", "a", "b"])
        self.assertEqual(self.texts(), ["um", "a", "b"])
        self.assertEqual(self.errors, [])
        self.assertEqual(self.pending(), [])

    def test_board_restart_is_reported_as_one_outage(self):
        """The roles come back one at a time, so requests fail for several different reasons."""
        self.begin()
        self.type("/join geral")
        before = len(self.notices)
        self.set_connected(False)
        self.type("a", seconds=3)
        self.set_connected(True)
        self.sockets.silent = {BROKER}
        self.pass_time(6)
        self.sockets.silent = set()
        self.board.refusal = Refusal(Code.NO_SERVERS)
        self.pass_time(7)
        self.set_connected(False)
        self.pass_time(1)
        self.set_connected(True)
        self.pass_time(1)
        self.assertEqual(len(self.notices), before + 1)
        self.board.refusal = None
        self.pass_time(10)
        self.assertEqual(len(self.notices), before + 2)
        self.assertEqual((self.posts(), self.texts()), (["um", "a"], ["um", "a"]))

    def test_channel_created_offline_is_created_once_even_after_a_crash(self):
        self.begin()
        self.set_connected(False)
        self.type("/create novo", "oi", "/join novo", "/msg bob psst", "olá", seconds=8)
        self.assertEqual(self.pending()[:2], ["/create novo", "novo: oi"])
        self.assertEqual((self.session.outbox.channel, self.errors), ("novo", []))
        self.set_connected(True)
        self.pass_time(8)
        self.assertEqual(
            (self.board.channels, sorted(self.texts())), (["geral", "novo"], ["oi", "olá", "psst"])
        )
        self.set_connected(False)
        self.type("/create outro", "tchau", seconds=1)
        self.crash()
        session = self.begin()
        self.pass_time(3)
        self.assertEqual(self.board.channels, ["geral", "novo", "outro"])
        self.assertEqual((self.texts(), self.pending()), (["tchau"], []))
        self.assertIn("outro", session.subscriptions.channels)
        creations = {
            seen.header.id for seen in self.board.seen if isinstance(seen.request, requests.CreateChannel)
        }
        self.assertEqual(len(creations), 2)

    def test_posts_are_fetched_from_history_while_the_proxy_is_down(self):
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

    def test_receiving_a_post_advances_the_lamport_clock(self):
        self.begin()
        self.type("/join geral")
        stream = Stream(StreamKind.CHANNEL, "geral")
        self.board.write("geral", "dois")
        self.board.posts[stream][-1] = attrs.evolve(self.board.posts[stream][-1], clock=5000)
        self.sockets.publish(write_post(self.board.posts[stream][-1]))
        self.type("/status")
        self.assertIn("5000", " ".join(line for line in self.lines if "Lamport" in line))

    def test_post_whose_reply_is_lost_is_retried_with_the_same_id(self):
        self.begin()
        self.type("/join geral")
        (dealer,) = self.sockets.dealers
        received, dealer._received = dealer._received, lambda _: None
        self.type("a", seconds=8)
        self.assertEqual(self.posts(), ["um", "a"])
        dealer._received = received
        self.pass_time(8)
        self.assertEqual((self.posts(), self.texts()), (["um", "a"], ["um", "a"]))
        ids = {seen.header.id for seen in self.board.seen if isinstance(seen.request, requests.Publish)}
        self.assertEqual(len(ids), 1)

    def test_user_is_told_that_servers_are_missing_if_the_broker_connects_but_never_replies(self):
        self.sockets.turn = lambda: None
        self.begin()
        self.pass_time(7)  # a broker without servers would have replied by now
        (notice,) = self.lines
        self.assertIn("servers", notice)

    def test_each_role_that_a_new_board_lacks_is_named_once(self):
        self.board.refusal = Refusal(Code.NO_SERVERS, reason=Reason.NO_REFERENCE)
        self.begin()
        self.pass_time(20)
        self.board.refusal = Refusal(Code.NO_SERVERS, reason=Reason.TOO_FEW_SERVERS)
        self.pass_time(20)
        first, second = self.lines
        self.assertIn("twistd bulletin-reference", first)
        self.assertIn("--expect 1", second)

    def test_outage_of_an_established_board_does_not_suggest_a_single_server(self):
        self.board.refusal = Refusal(Code.NO_SERVERS)
        self.assertIn("server", self.advised_roles({5555, 5558, 5560}))
        self.assertNotIn("--expect", str(self.lines))

    def advised_roles(self, used_ports, **options):
        self.patch(fake_terminal, "BROKER", "tcp://127.0.0.1:5555")
        self.patch(start_advice, "is_port_free", lambda port: port not in used_ports)
        self.begin(**options)
        self.pass_time(20)
        return [line.rpartition("bulletin-")[2] for line in self.lines if "twistd bulletin-" in line]

    def test_all_missing_roles_are_listed_at_once(self):
        self.board.refusal = Refusal(Code.NO_SERVERS, reason=Reason.NO_REFERENCE)
        self.assertEqual(self.advised_roles({5555, 5561}), ["reference", "proxy", "server", "server"])

    def test_single_server_that_has_lost_its_broker_needs_no_further_servers(self):
        self.assertEqual(self.advised_roles({5558, 5560, 5561}, connected=False), ["broker"])

    def test_lost_quorum_and_its_recovery_are_each_reported_once(self):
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

    def test_full_disk_is_reported_once_and_the_post_stays_queued(self):
        self.begin()
        self.type("/join geral")
        before = len(self.notices)
        apply = self.board.apply
        self.board.apply = refusing(apply, requests.Publish, Refusal(Code.DISK_FULL))
        self.type("a", seconds=20)
        self.assertEqual((len(self.notices), self.pending()), (before + 1, ["geral: a"]))

    def test_corrupt_outbox_is_reported_and_its_valid_entries_are_sent(self):
        self.begin()
        self.type("/join geral")
        self.set_connected(False)
        self.type("a", "b", seconds=2)
        self.crash()
        path = max(self.folder.glob("bulletin/outbox-*.json"))
        path.write_bytes(path.read_bytes()[:-5])
        self.begin()
        self.pass_time(3)
        self.assertEqual(self.posts()[-1], "a")
        self.assertEqual(len(self.errors), 1)
        self.assertIn(str(path.with_suffix(".unreadable")), self.errors[0])

    def test_unsent_posts_survive_a_crash_and_keep_their_ids(self):
        self.begin()
        self.type("/join geral")
        self.pass_time(6)
        self.set_connected(False)
        self.type("a", "b", "/msg bob c", seconds=2)
        self.crash()
        session = self.begin()
        self.assertIn("3", self.lines[0])
        self.pass_time(2)
        self.assertEqual(self.posts(), ["um", "a", "b"])
        self.assertEqual(sorted(self.texts()), ["a", "b", "c"])
        self.assertEqual(session.pending_rows(), [])
        ids = [post.id.partition(":")[0] for post in self.board.posts[GERAL][1:]]
        self.assertEqual(ids, ["00" * 7 + "01"] * 2)
        self.stop_session()
        self.begin()
        self.assertEqual(len(self.notices), 1)

    def test_name_listing_that_never_ends_stops_at_the_maximum_number_of_channels(self):
        self.patch(space_names, "LISTED_CHANNELS_MAX", 5)
        self.begin()
        cursors = []

        def names(_, after, *most):
            cursors.append(after)
            return (f"n{len(cursors)}",), True

        self.patch(self.board, "names", names)
        self.type("/channels", seconds=1)
        self.assertEqual(len(cursors), 5)
        self.assertIn("n5", self.lines[-1])

    def test_discard_drops_the_unsent_messages(self):
        self.begin()
        self.type("/join geral", "/discard")
        self.set_connected(False)
        self.type("a", "b", "/discard")
        self.assertEqual(self.pending(), [])
        self.assertTrue(any(line.endswith("geral: b") for line in self.lines))
        self.set_connected(True)
        self.type("c", seconds=8)
        self.assertNotIn("b", self.posts())
        self.assertEqual(self.posts()[-1], "c")

    def test_exit_waits_for_a_pending_post_to_be_sent_unless_the_client_is_disconnected(self):
        self.begin()
        self.type("/join geral")
        self.session.submit("tchau")
        self.screen.stop()
        self.assertIsNone(self.status)
        self.pass_time(1)
        self.assertEqual((self.status, self.posts()), (0, ["um", "tchau"]))
        self.begin()
        self.set_connected(False)
        self.session.submit("mais")
        self.screen.stop()
        self.assertEqual(self.status, 0)
        self.assertIn("1", self.output.stderr_lines[0])

    def test_exit_waits_for_a_post_that_was_typed_while_the_session_started(self):
        self.patch(Outbox, "drop_stale", lambda _: deferLater(self.clock, 1))  # the start's last step
        self.begin()
        self.type("/join geral", "tchau")
        self.screen.stop()
        self.pass_time(1.5)
        self.assertEqual((self.status, self.posts()), (0, ["um", "tchau"]))
        self.assertEqual(self.output.stderr_lines, [])

    def test_lines_typed_just_before_exit_are_executed_if_connected_and_shown_as_unsent_otherwise(self):
        self.begin()
        self.session.submit("/join geral")
        self.session.submit("tchau")
        self.screen.stop()
        self.pass_time(3)
        self.assertEqual((self.status, self.posts()), (0, ["um", "tchau"]))
        self.begin("bia")
        self.set_connected(False)
        self.type("/join nada", "mais")
        self.screen.stop()
        self.assertEqual((self.status, self.unsent_texts), (0, ["mais"]))

    def test_command_that_times_out_is_reported_and_the_session_continues(self):
        self.begin()
        self.type("/join geral")
        self.set_connected(False)
        self.type("/users", seconds=6)
        self.assertEqual(len(self.errors), 1)
        self.set_connected(True)
        self.type("a", seconds=3)
        self.assertEqual(self.texts(), ["um", "a"])

    def test_messages_typed_after_a_join_command_are_shown_as_unsent_if_the_join_times_out(self):
        self.begin()
        self.set_connected(False)
        self.type("/join nada", "a", "b", seconds=6)
        self.assertEqual(self.unsent_texts, ["a", "b"])

    def test_board_reset_during_a_session_is_reported(self):
        self.board.write("geral", "dois")
        self.begin()
        self.type("/join geral")
        before = len(self.notices)
        self.board.posts.clear()
        self.board.write("geral", "antigo")
        self.pass_time(12)
        self.sockets.publish(*self.board.write("geral", "novo"))
        self.assertEqual(len(self.notices), before + 1)
        self.assertEqual(self.texts(), ["um", "dois", "novo"])

    def test_board_reset_between_sessions_is_detected_even_if_the_new_board_has_more_posts(self):
        for number in range(2):
            self.board.post(ANA, "bob", f"old {number}", f"o:{number}")
        self.board.write("geral", "dois")
        self.begin()
        self.type("/join geral")
        self.stop_session()
        self.board.posts.clear()
        for number in range(2, 5):
            self.board.post(ANA, "bob", f"new {number}", f"n:{number}")
        for number in range(BACKLOG_POSTS_MAX + 3):
            self.board.post(GERAL, "bob", f"novo {number}", f"c:{number}")
        self.begin()
        self.assertEqual(len(self.notices), 2)
        self.assertCountEqual(
            self.texts(),
            [
                *(f"new {number}" for number in range(2, 5)),
                *(f"novo {number}" for number in range(BACKLOG_POSTS_MAX + 3)),
            ],
        )

    def test_text_above_the_request_limit_is_called_too_long_and_holds_up_nothing(self):
        self.begin()
        self.type("/join geral")
        self.type("x" * 5 * MIB, "curto", seconds=1)
        (error,) = self.errors
        self.assertIn("65,536", error)
        self.assertEqual(self.texts()[-1], "curto")

    def test_posts_removed_by_retention_are_not_mistaken_for_a_board_reset(self):
        self.begin()
        self.type("/join geral")
        self.set_connected(False)
        self.type("a", seconds=2)
        self.board.gone[GERAL] = len(self.posts())
        self.begin()
        before = len(self.notices)
        self.pass_time(30)
        self.board.gone[GERAL] = len(self.posts())
        self.pass_time(30)
        self.sockets.publish(*self.board.write("geral", "b"))
        self.assertEqual((self.texts(), self.unsent_texts, self.pending()), (["a", "b"], [], []))
        self.assertEqual(len(self.notices), before)

    def test_messages_queued_offline_are_not_sent_if_the_board_was_wiped_in_the_meantime(self):
        self.board.post(ANA, "bob", "psst", "o:1")
        for begin in (self.begin, self.run_script):
            self.begin()
            self.type("/join geral")
            self.set_connected(False)
            self.type("a", "/msg bob b", seconds=2)
            self.stop_session()
            self.board.posts.clear()
            self.board.post(GERAL, "bob", "novo", f"n:{begin.__name__}")
            begin()
            self.pass_time(2)
            shown = {
                line.removeprefix(CONTINUATION_PREFIX)
                for line in (*self.unsent_texts, *self.output.stderr_lines)
            }
            self.assertLessEqual({"a", "b"}, shown)
            self.assertEqual(self.posts(), ["novo"])
        self.begin()
        self.set_connected(False)
        self.type("c", seconds=2)
        self.begin()
        self.pass_time(2)
        self.assertEqual((self.posts(), self.errors), (["novo", "c"], []))

    def test_unwritable_state_directory_is_reported_once_and_posts_are_still_sent(self):
        (self.folder / "bulletin").write_text("not a directory")
        self.begin()
        before = len(self.notices)
        self.type("/join geral", "a", "b", seconds=1)
        self.assertEqual(len(self.notices), before + 2)
        self.assertEqual(self.texts(), ["um", "a", "b"])

    def test_post_refused_because_its_request_id_is_too_old_shows_an_error_and_the_unsent_text(self):
        """The outcome of such a post can never be determined."""
        self.begin()
        self.type("/join geral")
        self.board.refusal = Refusal(Code.ID_EXPIRED)
        self.type("a")
        self.assertEqual((len(self.errors), self.unsent_texts), (1, ["a"]))
        self.assertEqual(self.pending(), [])

    def test_private_message_queued_offline_is_not_sent_if_a_board_reset_removed_the_joined_channel(self):
        self.begin()
        self.type("/join geral")
        self.set_connected(False)
        self.type("/msg bob a", seconds=2)
        self.stop_session()
        self.board.posts.clear()
        self.board.channels.clear()
        self.begin()
        self.pass_time(2)
        self.assertEqual(self.unsent_texts, ["a"])
        self.assertEqual(self.board.posts, {})
