"""Tests pins, threads, mentions, display names and notification levels against the real server logic."""

import json

import attrs

from bulletin.cli import finding
from bulletin.cli.chat.subscriptions import BACKLOG_POSTS_MAX
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.basics import Publish, SearchCloseMatches, Send
from bulletin.runtime.errors import CommandLineError
from tests.support.command_test_case import CommandTestCase
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_board import CapturedConsole
from tests.support.fake_terminal import SessionTestCase


class CommandTests(CommandTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard()
        self.tokens = {user: self.board.account(user) for user in ("ana", "bia")}
        self.board.do("login", user="caio")
        self.run_as("ana", "create", "geral")

    def run_as(self, user, *words, **options):
        self.environment = {"BULLETIN_USER": user, "BULLETIN_TOKEN": self.tokens.get(user, "")}
        return self.run_command(*words, **options)

    def values(self, field, user, *words):
        return [json.loads(line).get(field) for line in self.run_as(user, "--json", *words)]

    def warnings(self, user, *words):
        """Run a command whose standard error is a terminal, and return the lines written to it."""
        terminal = CapturedConsole()
        terminal.console.err.isatty = lambda: True
        self.run_as(user, *words, console=terminal.console)
        return terminal.stderr_lines

    def test_creating_a_channel_warns_if_an_archived_one_has_its_name(self):
        self.assertEqual(self.warnings("bia", "create", "geral"), [])
        self.run_as("ana", "channel", "geral", "archive")
        self.assertEqual(len(self.warnings("bia", "create", "geral")), 1)

    def test_search_names_the_filter_that_does_not_work(self):
        self.run_as("ana", "publish", "geral", "bolo")
        self.assertEqual(self.values("seq", "bia", "search", "bolo", "from:", "ana"), [1])
        self.run_as("bia", "search", "bolo", "from:ana", "in:praia")
        self.assertRegex(self.screen.stderr_lines[-1], "^in:praia ")

    def test_search_takes_an_exclusion_for_no_option(self):
        for text in "bolo de milho", "bolo de coco", "rm -rf bolo":
            self.run_as("ana", "publish", "geral", text)
        self.run_as("bia", "publish", "geral", "bolo")
        self.assertEqual(
            self.values("seq", "bia", "search", "-milho", "bolo", "--limit=5", "-from:bia"), [2, 3]
        )
        self.assertEqual(self.values("seq", "bia", "search", "rm", "-rf"), [3])
        self.run_as("bia", "search", "-milho", status=1)
        self.assertRaises(CommandLineError, self.run_as, "bia", "search", "bolo", "--milho")
        self.run_as("bia", "search", "bolo", "-has:link")
        self.assertIn("-has:link ", "".join(self.screen.stderr_lines))

    def test_search_without_results_suggests_close_matches_on_standard_error(self):
        self.run_as("ana", "publish", "geral", "a prova mudou")
        for options in (), ("--json",):
            self.assertEqual(self.run_as("bia", *options, "search", "porva"), [])
            self.assertRegex(self.screen.stderr_lines[-1], "^geral #1 .* a prova mudou$")
        self.run_as("bia", "search", "prova")
        self.assertEqual(self.screen.stderr_lines, [])

    def test_search_succeeds_although_close_matches_are_refused(self):
        self.run_as("ana", "publish", "geral", "a prova mudou")
        refusal = Refusal(Code.UNKNOWN_OPERATION)
        self.board.refuses = lambda request: isinstance(request, SearchCloseMatches) and refusal
        self.assertEqual(self.run_as("bia", "search", "porva"), [])
        self.assertEqual(len(self.screen.stderr_lines), 1)

    def test_results_from_an_index_that_is_behind_come_with_a_notice(self):
        def count_notices():
            for words in (
                "search bolo",
                "mentions",
                "left-posts",
                "unread",
                "thread geral",
                "thread geral 1",
            ):
                self.run_as("bia", *words.split())
                yield len(self.screen.stderr_lines)

        self.run_as("ana", "publish", "geral", "bolo @bia")
        usual, search = list(count_notices()), self.board.leader.store.search
        self.board.leader.store.search = lambda query, done: search(
            query, lambda page: done(attrs.evolve(page, is_incomplete=True))
        )
        self.assertEqual(list(count_notices()), [count + 1 for count in usual])

    def test_refusal_of_a_long_value_tells_which_it_is_and_how_many_characters_fit(self):
        for words, expected in (
            (("create", "é" * 40), "channel.* 32 "),
            (("channel", "geral", "title", "é" * 40), "title.* 32 "),
            (("channel", "geral", "topic", "é" * 300), "topic.* 256 "),
            (("name", "é" * 40), "display name.* 32 "),
            (("publish", "geral", "é" * 40_000), "text.* 32,768 "),
        ):
            self.run_as("ana", *words, status=1)
            self.assertRegex(self.screen.stderr_lines[0], expected)

    def test_scripts_get_no_warnings(self):
        for words in (("publish", "geral", "@zeca"), ("send", "ana", "7"), ("inbox",)):
            self.run_as("caio", *words)
            self.assertEqual(self.screen.stderr_lines, [])

    def test_moderator_pins_and_everybody_lists(self):
        for text in "abc":
            self.run_as("bia", "publish", "geral", text)
        self.run_as("bia", "pin", "geral", "1", status=1)
        self.run_as("", "pin", "geral", "1", status=2)
        for number in ("3", "#1", "2"):
            self.run_as("ana", "pin", "GERAL", number)
        self.run_as("ana", "pin", "geral", "2", "--remove")
        self.run_as("ana", "pin", "geral", "--remove", status=2)
        self.assertEqual(self.values("message", "", "pin", "geral"), ["c", "a"])
        self.assertIn("#1, #3", "".join(self.run_as("bia", "channel", "geral")))

    def test_announcement_channel_refuses_members_posts_and_notifies_of_everything(self):
        self.run_as("ana", "channel", "geral", "announcements")
        self.run_as("bia", "publish", "geral", "oi", status=1)
        self.assertEqual(self.values("level", "bia", "notify", "geral"), ["all"])
        self.run_as("ana", "channel", "geral", "discussion")
        self.run_as("bia", "publish", "geral", "oi")
        self.assertEqual(self.values("level", "bia", "notify", "geral"), ["mentions"])

    def test_notification_level_is_kept_for_each_user(self):
        for typed, level in (("ALL", "all"), ("menções", "mentions"), ("none", "none")):
            self.run_as("bia", "notify", "Geral", typed)
            self.assertEqual(self.values("level", "bia", "notify", "geral"), [level])
        self.assertEqual(self.values("level", "ana", "notify", "geral"), ["mentions"])
        self.run_as("bia", "notify", "nowhere", "all", status=1)

    def test_block_mute_and_quiet_hours(self):
        self.run_as("ana", "block", "@Bia")
        self.assertEqual(self.values("user", "ana", "block"), ["bia"])
        self.run_as("bia", "send", "ana", "oi", status=1)
        self.run_as("ana", "unblock", "bia")
        self.run_as("ana", "notify", "@Bia", "none")
        self.run_as("bia", "send", "ana", "oi")
        self.assertEqual(self.values("level", "ana", "notify", "@Bia"), ["none"])
        for words, hours in (("22-7 europe/lisbon", "22:00-07:00 Europe/Lisbon"), ("off", None)):
            self.assertEqual(self.values("quiet_hours", "ana", "quiet", *words.split()), [hours])
        self.assertNotEqual(self.values("paused_until", "ana", "quiet", "pause", "30m"), [None])

    def test_thread_shows_the_whole_chain_and_nothing_else(self):
        self.patch(finding, "PAGE_POSTS_MAX", 2)
        self.run_as("ana", "publish", "geral", "question")
        self.run_as("ana", "publish", "geral", "unrelated")
        for original in "134":
            self.run_as("bia", "publish", "--reply", original, "geral", "answer")
        self.assertEqual(self.values("seq", "caio", "thread", "geral", "4"), [1, 3, 4, 5])

    def test_mentions_and_search_know_display_names(self):
        self.run_as("ana", "name", "Ana", "Silva")
        self.run_as("bia", "name", "ana silva", status=1)
        self.run_as("ana", "publish", "geral", "prova")
        self.run_as("bia", "publish", "geral", "@Ana Silva prova?")
        self.run_as("bia", "publish", "geral", "`@ana`")
        self.run_as("caio", "publish", "--reply", "1", "geral", "ok")
        self.assertEqual(self.values("seq", "ana", "mentions"), [4, 2])
        _, before = self.values("before", "ana", "mentions", "--limit", "1")
        self.assertEqual(self.values("seq", "ana", "mentions", "--before", str(before)), [2])
        self.assertEqual(self.values("seq", "bia", "search", "prova", 'from:"Ana Silva"', "in:geral"), [1])
        self.assertEqual(self.values("display_name", "bia", "people"), ["Ana Silva", None, None])
        self.assertEqual(self.values("display_name", "ana", "name", "-"), [None])

    def test_author_is_told_which_mentions_reach_nobody(self):
        self.assertEqual(self.warnings("ana", "publish", "geral", "@bia @all x@y.example"), [])
        self.assertEqual(len(self.warnings("bia", "publish", "geral", "@all")), 1)
        self.run_as("ana", "channel", "geral", "private")
        unknown, unreachable = self.warnings("ana", "publish", "geral", "@bia @zeca")
        self.assertIn("@zeca", unknown)
        self.assertIn("bia", unreachable)

    def test_both_sides_are_warned_of_an_inbox_without_a_password(self):
        self.assertEqual(self.warnings("ana", "send", "bia", "9.5"), [])
        for user, *words in (
            ("ana", "send", "Caio", "7"),
            ("ana", "inbox", "--with", "caio"),
            ("caio", "inbox"),
        ):
            (warning,) = self.warnings(user, *words)
            self.assertIn("caio", warning)
        self.assertEqual(self.warnings("ana", "--json", "send", "caio", "7"), [])

    def test_posting_succeeds_when_the_facts_for_a_warning_are_unavailable(self):
        self.board.refuses = lambda request: (
            not isinstance(request, Publish | Send) and Refusal(Code.UNKNOWN_OPERATION)
        )
        self.assertEqual(self.warnings("ana", "publish", "geral", "@zeca"), [])
        self.assertEqual(self.warnings("ana", "send", "caio", "7"), [])


class ChatTests(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard()
        self.bia = {"user": "bia", "token": self.board.account("bia")}
        self.board.do("set", setting="apelido", value="Beatriz Lima", **self.bia)
        self.begin()
        self.type("/create geral")

    def deliver(self, service, **data):
        """Send a request as bia, deliver what the board publishes, and return whether the bell rang."""
        bells = self.screen.bells
        self.board.leader.published.clear()
        self.board.do(service, **self.bia, **data)
        self.board.settle()
        self.sockets.publish(*self.board.leader.published)
        self.pass_time(1.2 if "reply" in data else 0.1)
        return self.screen.bells > bells

    def rings(self, text, **data):
        return self.deliver("publish", channel="geral", message=text, **data)

    def test_display_names_are_shown_completed_and_kept_current(self):
        self.rings("oi")
        self.assertIn("Beatriz Lima (bia): oi", self.lines[-1])
        self.assertEqual([each.text for each in self.session.completions("oi @lim")], ["bia"])
        self.assertEqual([each.text for each in self.session.completions("@")], ["ana", "bia"])
        self.deliver("set", setting="apelido", value="Bê")
        self.rings("oi")
        self.assertIn("Bê (bia): oi", self.lines[-1])
        self.type("/msg bê oi")
        self.assertEqual(len(self.board.do("history", **self.bia)["messages"]), 1)

    def test_reply_to_an_own_post_that_the_chat_never_showed_rings_the_bell(self):
        self.board.write("antigo", "mine", user="ana")
        self.board.write("antigo", *map(str, range(BACKLOG_POSTS_MAX + 1)))
        self.type("/join antigo")
        self.assertNotIn("ana: mine", "".join(self.lines))
        self.assertFalse(self.deliver("publish", channel="antigo", message="to bob", reply=2))
        self.assertTrue(self.deliver("publish", channel="antigo", message="to ana", reply=1))

    def test_bell_follows_the_notification_level(self):
        self.type("/name Dona Ana", "mine", seconds=6)
        self.assertEqual([self.rings(text) for text in ("oi", "@dona ana", "@all")], [False, True, True])
        self.assertTrue(self.rings("answer", reply=1))
        self.type("/notify all")
        self.assertTrue(self.rings("oi"))
        self.type("/avisos nada")
        self.assertFalse(self.rings("@ana"))
        self.assertTrue(self.deliver("message", dst="ana", message="oi"))

    def test_bell_is_silent_in_a_pause_and_for_a_muted_conversation(self):
        self.type("/quiet pause")
        self.assertFalse(self.rings("@ana"))
        self.type("/quiet resume", "/notify none bia")
        self.assertTrue(self.rings("@ana"))
        self.assertFalse(self.deliver("message", dst="ana", message="oi"))

    def test_pins_threads_and_mentions_are_listed(self):
        self.rings("question")
        self.rings("other")
        self.rings("@ana answer", reply=1)
        self.type("/pin #1", "/pin 2", "/unpin #1")
        for line, texts in (
            ("/pin", ["other"]),
            ("/thread #3", ["question", "@ana answer"]),
            ("/mentions", ["@ana answer"]),
        ):
            del self.lines[:]
            self.type(line)
            self.assertEqual(self.texts(), texts)
        self.assertEqual(self.errors, [])

    def test_warnings_about_privacy_come_once_and_about_mentions_each_time(self):
        self.notices.clear()
        self.deliver("message", dst="ana", message="9.5")
        self.type("/msg bia thanks")
        (warning,) = self.notices
        self.assertIn("/password", warning)
        self.type("@zeca", "@zeca", seconds=11)
        self.assertEqual(sum("@zeca" in notice for notice in self.notices), 2)
