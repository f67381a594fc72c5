"""Tests the commands for threads, polls, group conversations and unread posts against the real server logic."""

import json
import shlex
import sys
from pathlib import Path

from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.polls import CreatePoll
from bulletin.core.server.writing import post_inspection
from bulletin.runtime.errors import CommandLineError
from tests.cli.conversation_case import ConversationTestCase
from tests.cli.exported_page import MARKUP, Page
from tests.support.fake_board import CapturedConsole


class ThreadTests(ConversationTestCase):
    def test_channel_has_exactly_one_kind(self):
        for kind in ("threads", "announcements", "threads", "discussion", "announcements", "discussion"):
            (shown,) = self.records("ana", f"channel geral {kind}")
            self.assertEqual(
                (bool(shown["fios"]), bool(shown["anuncios"])), (kind == "threads", kind == "announcements")
            )
        self.run_as("ana", "create geral --threads", status=1)
        self.run_as("ana", "create duvidas --threads")
        self.assertEqual(self.values("fios", "bia", "channel duvidas"), [True])

    def test_resolved_thread_leaves_the_list_of_open_ones(self):
        for user, line in (("bia", "geral um"), ("caio", "geral dois"), ("ana", "--reply 1 geral assim")):
            self.run_as(user, f"publish {line}")
        self.run_as("caio", "resolve geral 1", status=1)
        self.assertEqual(self.values("seq", "bia", "resolve GERAL 3"), [1])
        listed = self.records("eva", "thread geral")
        self.assertEqual(
            [(each["seq"], each["replies"], each["answered"]) for each in listed],
            [(1, 1, True), (2, 0, False)],
        )
        self.assertEqual(self.values("seq", "eva", "thread geral --unresolved"), [2])
        self.assertEqual(self.values("before", "eva", "thread geral --limit 1"), [None, 2])
        self.assertIn("✓", self.run_as("eva", "history geral")[1])
        self.run_as("ana", "resolve geral 1 --remove")
        self.assertEqual(self.values("seq", "eva", "thread geral --unresolved"), [1, 2])
        self.assertIn("waiting", self.run_as("eva", "thread geral --before 2")[1])

    def test_replies_are_mentions_while_the_thread_is_followed(self):
        self.run_as("ana", "publish geral um")
        self.run_as("bia", "thread geral 1 --follow")
        self.run_as("caio", "publish --reply 1 geral dois")
        self.assertEqual(self.values("seq", "bia", "mentions"), [2])
        self.run_as("bia", "thread geral 2 --unfollow")
        self.run_as("caio", "publish --reply 1 geral três")
        self.assertNotIn(3, self.values("seq", "bia", "mentions"))

    def test_variable_that_opens_a_board_to_the_network_does_not_affect_threads(self):
        self.run_as("ana", "publish geral um")
        self.environment["BULLETIN_OPEN"] = "yes"
        self.assertEqual(len(self.run_command("thread", "geral", "1")), 1)

    def test_contradictory_options_are_usage_errors(self):
        for line in (
            "thread geral --follow",
            "thread geral 1 --unresolved",
            "thread geral 1 --follow --unfollow",
            "unread geral 1 --clear",
            "vote geral 1",
            "vote geral 1 1 --remove",
            "group --leave",
            "channel geral mention-all maybe",
        ):
            self.run_as("ana", line, status=2)
        self.assertRaises(CommandLineError, self.run_as, "ana", "channel geral unmute eva --delete-recent")


class PollTests(ConversationTestCase):
    def counts(self, line, user="bia"):
        return self.values("enquete", user, line)[-1]["contagens"]

    def test_vote_for_several_options_with_spaces(self):
        self.run_as("ana", "poll --multiple geral Onde? 'Sala A' 'Sala B' 'Sala C'")
        self.assertEqual(self.counts("vote geral 1 'Sala A, Sala C'"), [1, 0, 1])

    def test_vote_by_number_or_text_replaces_the_earlier_one(self):
        self.run_as("ana", "poll GERAL Quando? sexta sábado 1 --multiple")
        for choice, counts in (
            ("2", [0, 1, 0]),
            ("SEXTA 3", [1, 0, 1]),
            ("2,3", [0, 1, 1]),
            ("sexta,sábado", [1, 1, 0]),
            ("1", [1, 0, 0]),
        ):
            self.assertEqual(self.counts(f"vote Geral 1 {choice}"), counts)
        self.assertRegex(self.run_as("eva", "history geral")[1], r"1\. sexta .*1 .*bia")
        self.assertEqual(self.counts("vote geral 1 --remove"), [0, 0, 0])

    def test_numbers_win_over_an_option_that_looks_like_them(self):
        self.run_as("ana", "poll geral Quando? sexta sábado 1,2 --multiple")
        self.assertEqual(self.counts("vote geral 1 1,2"), [1, 1, 0])

    def test_option_does_not_pass_for_a_result(self):
        self.run_as("ana", "poll geral Quando? 10:30 'nunca (9 votes: bia)'")
        _, first, second, _ = self.run_as("bia", "history geral")
        self.assertIn("1. 10:30 (", first)
        self.assertIn('2. "nunca (9 votes: bia)" (', second)

    def test_refusal_names_the_option(self):
        self.assertEqual(self.culprit("ana", "poll geral Quando? sexta sábado sexta"), "sexta")
        self.assertEqual(self.culprit("ana", "poll geral Quando? sexta", "x" * 300), "x" * 64 + "…")
        self.run_as("ana", "poll geral Quando? sexta sábado")
        self.run_as("ana", "publish geral oi")
        self.assertEqual(
            [self.culprit("bia", f"vote geral 1 1 {each}") for each in ("3", "domingo")], ["3", "domingo"]
        )
        for line in ("vote geral 1 1 2", "vote geral 2 1", "vote geral 9 1"):
            self.run_as("bia", line, status=1)

    def test_poll_with_an_unknown_outcome_prints_a_command_that_posts_it_once(self):
        words = ["poll", "geral", "Que dia?", "sexta", "sábado", "--multiple"]
        self.patch(sys, "argv", ["bulletin", *words])
        self.board.refuses = lambda request: isinstance(request, CreatePoll) and Refusal(Code.TIMED_OUT)
        self.begin(*words)
        self.pass_time(10)
        retry = shlex.split(self.screen.stderr_lines[0].rpartition(": ")[2])
        self.board.refuses = lambda _: None
        for _ in range(2):
            self.run_as("ana", "", *retry[retry.index("poll") :])
        self.assertEqual([each["varias"] for each in self.values("enquete", "ana", "history geral")], [True])


class PeopleTests(ConversationTestCase):
    def test_only_scripts_get_the_private_channels_of_others(self):
        self.run_as("bia", "create alheio --private")
        self.assertEqual(self.run_as("ana", "channels"), ["geral", "alheio"])
        terminal = CapturedConsole()
        terminal.out.isatty = lambda: True
        self.run_as("ana", "channels", console=terminal.console)
        self.assertEqual(terminal.lines, ["geral"])

    def test_renamed_channel_is_listed_with_its_title_except_in_a_pipe(self):
        self.run_as("bia", "create lab")
        self.run_as("bia", "channel lab title Optics")
        self.assertEqual(self.run_as("ana", "channels"), ["geral", "lab"])
        self.assertEqual(self.values("title", "ana", "channels"), [None, "Optics"])
        terminal = CapturedConsole()
        terminal.out.isatty = lambda: True
        self.run_as("ana", "channels", console=terminal.console)
        self.assertRegex(terminal.lines[1], "lab.*Optics")

    def test_same_people_get_the_same_group_however_they_are_written(self):
        self.run_as("caio", "name Caio Souza")
        (channel,) = self.run_as("ana", "group bia caio")
        for user, names in (
            ("bia", "ANA @caio"),
            ("ana", "'caio souza,\r\nbia\n'"),
            ("caio", "ana, bia, caio"),
        ):
            self.assertEqual(self.run_as(user, f"group {names}"), [channel])
        self.run_as("bia", f"publish {channel} oi")
        self.assertEqual(self.values("message", "caio", f"history {channel}"), ["oi"])
        self.assertEqual(self.values("level", "caio", f"notify {channel}"), ["all"])

    def test_list_of_channels_has_a_groups_members_but_stays_a_list_of_names_in_a_pipe(self):
        (channel,) = self.run_as("ana", "group bia caio")
        self.assertEqual(self.run_as("bia", "channels"), ["geral", channel])
        self.assertEqual(self.values("members", "bia", "channels"), [None, ["ana", "bia", "caio"]])
        terminal = CapturedConsole()
        terminal.console.out.isatty = lambda: True
        self.run_as("bia", "channels", console=terminal.console)
        self.assertIn("ana, bia, caio", terminal.lines[1])
        self.assertEqual(self.run_as("eva", "channels"), ["geral"])

    def test_channel_does_not_pass_for_a_group(self):
        name = "grupo-1f0c9a7be342 (ana, bia, caio)"
        self.run_as("eva", "create", name)
        self.run_as("eva", "publish", name, "oi")
        terminal = CapturedConsole()
        terminal.console.out.isatty = lambda: True
        self.run_as("bia", "channels", console=terminal.console)
        self.assertEqual(terminal.lines[1], f'"{name}"')
        self.assertIn(f'"{name}":', self.run_as("bia", "unread")[0])

    def test_everybody_can_leave_a_group_and_leaving_creates_none(self):
        self.run_as("ana", "group --leave bia caio", status=1)
        (channel,) = self.run_as("ana", "group bia caio")
        self.run_as("ana", "group --leave caio bia")
        self.run_as("ana", f"history {channel}", status=1)
        self.assertNotEqual(self.culprit("ana", f"group --leave {channel}"), channel)  # it is no unknown user
        self.assertEqual(self.values("members", "bia", "group"), [["bia", "caio"]])
        self.run_as("bia", f"group --leave {channel}")
        self.run_as("caio", f"channel {channel} remove caio")
        self.assertEqual(self.run_as("caio", "group"), [])

    def test_refusal_names_the_person_and_changes_nothing(self):
        for line in ("group", "channel geral member"):
            self.assertEqual(
                [self.culprit("ana", f"{line} bia {each}") for each in ("eva", "zeca")], ["eva", "zeca"]
            )
        self.assertEqual(self.values("papel", "ana", "channel geral"), [{"ana": "dono"}])

    def test_pasted_list_of_members_demotes_nobody(self):
        (shown,) = self.records("ana", "channel geral member", "ana\nBia; caio")
        self.assertEqual(shown["papel"], {"ana": "dono", "bia": "membro", "caio": "membro"})
        self.assertEqual(self.values("papel", "ana", "channel geral remove ana bia"), [{"caio": "membro"}])

    def test_row_with_the_surname_first_is_one_person(self):
        self.run_as("caio", "name Caio D’Ávila")
        self.assertEqual(
            self.culprit("ana", "channel geral member", "D’Ávila, Caio\nana, bia").strip('"'), "ana, bia"
        )
        (shown,) = self.records("ana", "channel geral member", "D’Ávila, Caio\r\n")
        self.assertEqual(shown["papel"], {"ana": "dono", "caio": "membro"})

    def test_display_name_works_like_the_user_name(self):
        self.board.configure("administrador", True, "ana")
        self.run_as("caio", "name Caio Souza")
        self.run_as("caio", "publish geral oi")
        self.run_as("ana", "channel geral moderator caio")
        self.assertEqual(
            self.values("papel", "ana", "channel geral member 'Caio Souza'")[0]["caio"], "membro"
        )
        self.assertEqual(
            self.values("deleted", "ana", "channel geral remove 'Caio Souza' --delete-recent")[0], 1
        )

    def test_owner_lets_everybody_mention_all(self):
        for who in ("everybody", "moderators"):
            self.run_as("ana", f"channel geral mention-all {who}")
            self.assertEqual(self.values("pode_todos", "bia", "channel geral"), [who == "everybody"])

    def test_only_an_administrator_deletes_recent_posts_and_then_all_of_them(self):
        self.patch(post_inspection, "BATCH_POSTS", 2)
        for user in ("eva", "eva", "bia", "eva"):
            self.run_as(user, "publish geral oi")
        self.run_as("ana", "channel geral ban eva --delete-recent", status=1)
        self.assertEqual(self.values("silenciado", "ana", "channel geral"), [{}])
        self.board.configure("administrador", True, "ana")
        self.assertEqual(self.values("deleted", "ana", "channel geral mute EVA 2h --delete-recent")[0], 3)
        self.assertEqual(self.values("deleted", "ana", "history geral"), [True, True, None, True])


class UnreadTests(ConversationTestCase):
    def test_everything_is_marked_as_read_and_a_post_as_unread_again(self):
        for line in (
            "publish geral um",
            "publish geral @bia",
            "publish geral três",
            "send bia a",
            "send bia b",
        ):
            self.run_as("ana", line)
        self.run_as("bia", "unread --clear")
        self.assertEqual(self.board.settings.get_all("lido", "bia"), {"geral": 3, "ana": 2})
        self.assertEqual(self.run_as("bia", "unread"), [])
        for line in ("unread GERAL 2", "unread geral 3", "unread bia 2"):
            self.run_as("bia", line)
        self.assertEqual(self.board.settings.get_all("lido", "bia"), {"geral": 1, "ana": 1})
        self.assertEqual(self.values("mentions", "bia", "unread Geral"), [[2]])
        self.run_as("bia", "unread Geral --clear")
        self.assertEqual(self.board.settings.get_all("lido", "bia"), {"geral": 3, "ana": 1})
        self.run_as("bia", "unread geral 9", status=1)
        self.run_as("eva", "unread --clear", status=1)

    def test_marking_as_unread_in_a_threaded_channel_is_refused_and_marks_nothing_as_read(self):
        for line in ("create duvidas --threads", "publish duvidas um", "publish duvidas dois"):
            self.run_as("ana", line)
        self.run_as("bia", "unread duvidas 2", status=1)
        self.assertEqual(self.values("unread", "bia", "unread duvidas"), [2])

    def test_reply_that_was_read_in_its_thread_becomes_unread(self):
        self.run_as("bia", "publish geral um")
        self.run_as("ana", "publish --reply 1 geral dois")
        for thread in (0, 1):
            self.board.do(
                "mark_thread", user="bia", token=self.tokens["bia"], channel="geral", thread=thread, seq=2
            )
        self.assertEqual(self.values("mentions", "bia", "unread"), [])
        self.run_as("bia", "unread geral 2")
        self.assertEqual(self.values("mentions", "bia", "unread"), [[2]])


class ExportTests(ConversationTestCase):
    def test_display_name_does_not_pass_for_several_people(self):
        self.run_as("bia", "name", "Bia, Rui")
        (channel,) = self.run_as("ana", "group bia caio")
        self.run_as("ana", f"poll {channel} Quando? sexta sábado")
        self.run_as("bia", f"vote {channel} 1 2")
        self.run_as("bia", f"react {channel} 1 👍")
        (result,) = self.records("ana", "export --to", str(Path(self.mktemp()).absolute()), channel)
        text = Page(Path(result["html"])).text
        self.assertEqual(text.count('"Bia, Rui"'), text.count("Bia, Rui"))
        self.assertGreaterEqual(text.count("Bia, Rui"), 3)

    def test_export_has_votes_resolved_threads_and_the_users_own_groups(self):
        to = Path(self.mktemp()).absolute()
        (channel,) = self.run_as("ana", "group bia caio")
        self.run_as("ana", f"poll {channel} Quando? sexta", MARKUP)
        self.run_as("bia", f"vote {channel} 1 2")
        self.run_as("ana", f"resolve {channel} 1")
        for names in ((), (channel,)):
            result = self.records("caio", "export --to", str(to), *names)[-1]
            self.assertEqual(
                (Path(result["html"]).parent.name, result["members"]), ("private", ["ana", "bia", "caio"])
            )
        page, post = Page(Path(result["html"])), json.loads(Path(result["jsonl"]).read_text())
        self.assertEqual((post["enquete"]["votos"], post["resolved"]), ({"bia": [2]}, True))
        self.assertIn("bia", page.text.partition(MARKUP)[2])
        self.assertIn("✓", page.text)
        self.assertFalse(page.names & {"script", "onerror"})
        index = Page(to / "index.html")
        self.assertIn("@ana, @bia, @caio", index.text)
        self.assertIn(Path(result["html"]), index.links)
        self.assertEqual(self.values("channel", "eva", f"export --to {to}-eva"), ["geral"])
