"""The previews, dry runs and names that keep a command from changing the wrong space."""

import io
from contextlib import redirect_stdout

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.client_options import Options
from bulletin.cli.signs_of_use import names_another_term
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.basics import History
from bulletin.core.operations.table import Write
from bulletin.runtime.errors import CommandLineError
from tests.cli.answers import answer_with
from tests.cli.conversation_case import ConversationTestCase


def parse(line, **variables):
    options = Options({"BULLETIN_USER": "ana", **variables})
    options.parseOptions(line.split())
    return {key: value for key, value in options.parameters.items() if key != "subcommand"}


class SubcommandTests(SynchronousTestCase):
    def test_options_stand_anywhere_and_may_be_abbreviated(self):
        for line in "--days 3 link 7A", "LINK --da=3 7A --yes", "--json link 7A --days 3":
            self.assertEqual(parse(f"space {line}"), {"space": "7A", "days": 3, "replace": False})
        self.assertEqual(parse("space --all", BULLETIN_DAYS="3"), {"all": True})

    def test_a_dry_run_is_never_ignored(self):
        self.assertRaises(CommandLineError, parse, "space rename 7A 8A --dry-run")
        self.assertRaises(CommandLineError, parse, "space rename 7A 8A", BULLETIN_DRY_RUN="1")

    def test_help_lists_only_the_subcommands_own_options(self):
        with redirect_stdout(io.StringIO()) as shown:
            self.assertRaises(SystemExit, parse, "space delete --help")
        options = [line.split()[0] for line in shown.getvalue().splitlines() if line.startswith("  --")]
        self.assertEqual(options, ["--dry-run", "--yes", "--help", "--version"])

    def test_only_another_term_makes_a_title_doubtful(self):
        for title in "Física 2027-1", "Física 2026.2", "Física 2027":
            self.assertTrue(names_another_term("fis-2026-1", title), title)
        for title in "", "Física 2", "Física 2026/1", "Física 2026", "Física (120271)":
            self.assertFalse(names_another_term("fis-2026-1", title), title)


class BulkCase(ConversationTestCase):
    def do(self, *lines, status=0):
        for line in lines:
            self.run_as("ana", line, status=status)

    def spaces(self):
        return self.values("space", "ana", "space list")


class BulkTests(BulkCase):
    def test_new_space_has_channel_names_in_the_users_language(self):
        for code, questions in ("en", "questions"), ("es", "preguntas"), ("pt", "duvidas"):
            self.do(f"--lang {code} space create {code}7", f"history {code}7-{questions}")

    def test_preview_begins_with_the_spaces_in_use(self):
        self.do(*(f"space create {each}2026-1" for each in "ABC"))
        self.do("space rename C2026-1 C2027-1", "publish B2026-1/chat oi")
        plans = self.records("ana", "space archive *2026-1 C2026-1 --dry-run")
        self.assertEqual(
            [(each["title"], each["doubts"], each["last_post_at"] is not None) for each in plans],
            [("C2027-1", ["renamed"], False), ("B2026-1", ["recent"], True), ("A2026-1", [], False)],
        )
        self.do("space archive *2026-1 C2026-1 --yes")
        self.assertIn("C2027-1", self.run_as("ana", "space delete *2026-1 C2026-1 --dry-run")[0])

    def test_pattern_skips_and_names_a_retitled_space_until_it_is_named(self):
        self.do("space create A2026-1", "space create C2026-1", "space rename C2026-1 C2027-1")
        self.do("publish A2026-1/chat oi")
        for line in "space archive {}", "space keep-days {} 9", "space trash {}", "trash delete {}":
            skipped, plan, *_ = self.records("ana", line.format("*2026-1 --yes"))
            self.assertEqual(skipped, {"type": "skipped", "reason": "in_use", "names": ["C2026-1"]})
            self.assertIn("C2027-1", self.screen.stderr_lines[0])
            self.assertEqual((plan["title"], plan["doubts"]), ("A2026-1", ["recent"]))
            self.do(line.format("C2026-1 --yes"))
        self.assertEqual((self.spaces(), self.records("ana", "trash")), ([], []))

    def test_pattern_never_deletes_a_retitled_space_even_after_a_typed_yes(self):
        self.do("space create A2026-1", "space create C2026-1", "space rename C2026-1 C2027-1")
        self.do("space archive A2026-1 C2026-1")
        answer_with(self, b"y\n")
        self.do("space delete *2026-1")
        self.do("space delete *2026-1 --yes", status=1)
        self.assertEqual(self.spaces(), ["C2026-1"])

    def test_pattern_that_gives_something_back_skips_nothing(self):
        self.do("space create C2026-1", "space rename C2026-1 C2027-1", "space archive C2026-1")
        self.do("space trash C2026-1 --yes", "space restore *2026-1 --yes")
        self.do("space keep-days *2026-1 0 --yes", "space unarchive *2026-1 --yes", "publish C2026-1 oi")

    def test_dry_run_shows_a_plan_and_sends_no_write(self):
        self.do("space create 7A", "create --private lab")
        requests = []
        self.board.refuses = requests.append
        for line in (
            *(f"{each} 7A" for each in ("archive", "unarchive", "trash", "delete")),
            *(f"{each} 7A bia" for each in ("member", "moderator", "owner", "remove")),
            *("keep-days 7A 1", "keep-posts 7A 1", "move-in 7A lab", "allow-invites bia", "deny-invites bia"),
        ):
            self.assertEqual(self.values("type", "ana", f"space {line} --dry-run --yes"), ["plan"], line)
        self.assertEqual({isinstance(each, Write) for each in requests}, {False})

    def test_deleted_name_never_means_a_similar_one(self):
        self.do("space create Física", "space create Fisica", "space delete --yes Física")
        self.do(
            "space delete --yes Física", "space archive Física", "channel Física/Chat delete --yes", status=1
        )
        self.do("publish FISICA/chat oi", "space show fisica")
        self.do("create --exact Geral", "channel Geral delete --yes")
        self.do("channel Geral delete --yes", f"export Geral --to {self.mktemp()}", status=1)
        self.do("publish GERAL oi")

    def test_a_path_with_an_exact_space_never_means_a_similar_space(self):
        self.do("space create Física", "space create Fisica", "channel Física-chat delete --yes")
        self.do("channel Física/Chat delete --yes", status=1)
        self.board.configure("administrador", True, "ana")
        self.run_as("bia", "space create Fisíca")
        self.do("channel Fisíca/Chat delete --yes", status=1)
        self.do("history Fisica-chat")

    def test_a_result_for_only_the_first_channel_says_so(self):
        self.do("space create 7A", "publish 7A oi")
        for line in (
            "history {}",
            "search oi --channel {}",
            "unread {}",
            "notify {} none",
            "tail --count 1 {}",
        ):
            for channel, warns in ("7a", True), ("7A/Announcements", False):
                self.do(line.format(channel))
                self.assertEqual("7A/TITLE" in " ".join(self.screen.stderr_lines), warns, line)

    def test_only_the_option_exports_a_whole_space(self):
        self.do("space create 7A", "publish 7A/chat oi")
        for words, posts in ("7A", [0]), ("--space 7a", [0, 0, 1]):
            self.assertEqual(self.values("posts", "ana", f"export {words} --to {self.mktemp()}"), posts)
            self.assertEqual("--space 7A" in " ".join(self.screen.stderr_lines), len(posts) == 1)


class TrashTests(BulkCase):
    def trashed(self):
        return self.values("name", "ana", "trash")

    def test_a_term_is_trashed_restored_and_deleted(self):
        self.do("space create 7A", "space create 7B", "publish 7A/chat oi", "channel 7A/Chat trash --yes")
        self.do("space archive 7A", "space trash 7* --yes")
        self.do("trash restore * --dry-run", "trash delete * --dry-run --yes")
        self.do("trash delete 7A", "space delete 7A --yes", "trash delete 7B --yes", status=1)
        self.assertEqual((self.spaces(), self.trashed()), (["7B"], ["7A", "7A-chat"]))
        self.do("space restore 7* --yes", "trash restore 7A/Chat --yes")
        self.assertEqual(self.values("message", "ana", "history 7A/chat"), ["oi"])
        self.do("channel 7A/Chat trash --yes", "space trash 7A --yes", "trash delete 7* --yes")
        self.assertEqual((self.spaces(), self.trashed()), (["7B"], []))

    def test_deleting_a_space_names_its_channels_in_the_trash(self):
        self.do("space create 7A", "channel 7A/Chat trash --yes", "channel 7A/Questions delete --yes")
        for line in "space delete 7A", "channel 7A delete":
            self.do(line, status=1)  # Nobody confirms it.
            self.assertIn("7A/Chat", " ".join(self.screen.stderr_lines), line)
            self.assertIn("space trash 7A", " ".join(self.screen.stderr_lines), line)

    def test_a_path_into_the_trash_suggests_no_other_channel(self):
        self.do("space create 7A", "space create 7B", "space rename 7A 8A", "channel 7A/Chat trash --yes")
        self.assertEqual(self.values("name", "ana", "trash restore 8A/Chat --dry-run"), ["7A-chat"])
        self.do("space trash 7A --yes")
        for path in "7A/Chat", "7A/Questions":
            self.do(f"publish {path} oi", status=1)
            self.assertIn("trash", self.screen.stderr_lines[-1])
            self.assertNotIn("7B", " ".join(self.screen.stderr_lines))

    def test_yes_needs_exact_names_and_a_repetition_changes_nothing(self):
        self.do("space create Física", "space rename Física Ondas")
        inexact = (
            "space trash física",
            "space trash Ondas",
            "channel fisica/chat trash",
            "channel Geral trash",
        )
        self.do(*(f"{each} --yes" for each in inexact), status=1)
        self.do("space create Fisica")
        for line in "space trash Física", "space trash Fisica", "trash delete Física":
            self.do(f"{line} --yes")
            self.do(f"{line} --yes", f"{line} --dry-run", status=1)
        self.do("trash restore fisica --yes", status=1)
        self.do("trash restore fisica --dry-run")
        self.assertEqual(self.trashed(), ["Fisica"])

    def test_an_administrators_item_is_refused_without_harm_to_the_others(self):
        self.board.configure("administrador", True, "bia")
        self.do("space create 7A", "channel geral trash --yes")
        self.run_as("bia", "channel 7A/Chat trash --yes")
        self.do("trash restore * --yes", "space delete 7A --yes", status=1)
        self.do("history geral", "history 7A/questions")

    def test_a_deletion_that_times_out_succeeds_only_if_the_channel_disappears(self):
        deleting = Refusal(Code.FORBIDDEN, reason=Reason.BEING_DELETED)
        states = [deleting, deleting, Refusal(Code.NO_SUCH_CHANNEL), None]
        timeout = Refusal(Code.TIMED_OUT, definite=False)
        self.board.refuses = lambda request: states.pop(0) if isinstance(request, History) else timeout
        for status in 0, 1:
            self.statuses.clear()
            self.begin("channel", "geral", "delete", "--yes")
            self.pass_time(15)
            self.assertEqual(self.statuses, [status])
