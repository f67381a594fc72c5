"""Tests the output formats, and that untrusted text can't control a terminal or forge a post."""

import errno
import json
import unicodedata
from datetime import UTC, timedelta, timezone

import attrs
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.output import CONTINUATION_PREFIX, Console, Printer, describe_refusal
from bulletin.core.board.model import StreamKind
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.replies import Posted, Receipt
from bulletin.core.wire.publications import Published
from bulletin.i18n import Language
from tests.support.fake_board import CapturedConsole
from tests.support.properties import given, settings

ENGLISH, PORTUGUESE = Language("en"), Language("pt")
PUBLISHED = "Posted in {stream} as #{seq}."
PROPERTY_SETTINGS = settings(max_examples=200)
HOSTILE = st.text(
    st.characters() | st.sampled_from("\x1b\x07\x9b\r\n\t\x00\u202e\u2066\u200b\u2028\ufeff"), max_size=40
)


def post(message, *, user="bob", stream="geral", received=1_700_000_000.0):
    return Published(StreamKind.CHANNEL, stream, 3, "b:1", user, message, 1.0, None, 103, received, 0.5)


class TextOutputTests(SynchronousTestCase):
    def setUp(self):
        self.screen = CapturedConsole()
        self.show = Printer(self.screen.console, ENGLISH, zone=UTC)

    def test_post_shows_its_number_time_author_and_text(self):
        self.show.post(post("oi"))
        self.show.zone = timezone(timedelta(hours=-3))
        self.show.post(post("oi"), stream=True)
        self.assertEqual(
            self.screen.lines,
            ["#3 2023-11-14 22:13:20 bob: oi", "geral #3 2023-11-14 19:13:20 bob: oi"],
        )

    def test_no_name_or_text_passes_for_a_badge_or_for_the_boards_marks(self):
        self.show.post(attrs.evolve(post("oi"), by_administrator=True))
        self.show.post(
            attrs.evolve(post("(deleted)", user='[admin] bob: "oi'), reactions=(("👍\u202e", ("a, b",)),))
        )
        self.assertEqual(
            self.screen.lines,
            [
                "#3 [admin] 2023-11-14 22:13:20 bob: oi",
                r'#3 2023-11-14 22:13:20 "[admin] bob: \"oi": "(deleted)"',
                r'    👍\u202e "a, b"',
            ],
        )

    def test_multiline_post_cannot_pose_as_several_posts(self):
        self.show.post(post("one\n#4 2023-11-14 22:13:21 eva: two\r\n\tthree\u2028four"))
        first, *rest = self.screen.lines
        self.assertEqual(first, "#3 2023-11-14 22:13:20 bob: one")
        self.assertEqual(len(rest), 3)
        self.assertTrue(all(line.startswith(CONTINUATION_PREFIX) for line in rest))

    @PROPERTY_SETTINGS
    @given(HOSTILE, HOSTILE)
    def test_no_post_can_emit_control_characters_or_forge_a_line(self, message, user):
        screen = CapturedConsole()
        Printer(screen.console, ENGLISH, zone=UTC).post(post(message, user=user))
        text = screen.out.getvalue().decode()
        first, *rest = text.removesuffix("\n").split("\n")
        self.assertTrue(first.startswith("#3 2023"))
        self.assertTrue(all(line.startswith(CONTINUATION_PREFIX) for line in rest))
        self.assertFalse([c for c in text if unicodedata.category(c) == "Cc" and c != "\n"])

    def test_out_of_range_timestamp_is_shown_as_a_number(self):
        self.show.post(post("oi", received=1e17))
        self.assertEqual(self.screen.lines, ["#3 1e+17 bob: oi"])

    def test_post_without_a_text_takes_one_line(self):
        self.show.post(post(None))
        self.assertEqual(len(self.screen.lines), 1)

    def test_names_in_messages_are_escaped_in_both_languages(self):
        for language in (ENGLISH, PORTUGUESE):
            show = Printer(self.screen.console, language)
            show.posted(PUBLISHED, "a\x1b", Posted("i", 3, Receipt(9, 2, bytes(2))), receipt=True)
            show.next_page_hint("--before", 9)
        lines = self.screen.lines + self.screen.stderr_lines
        self.assertEqual(len(lines), 6)
        self.assertFalse([line for line in lines if "\x1b" in line])

    def test_refusal_text_is_translated_and_adds_a_warning_if_the_request_may_have_taken_effect(self):
        refusal = Refusal(Code.NO_SUCH_CHANNEL)
        for language in (ENGLISH, PORTUGUESE):
            self.assertEqual(
                describe_refusal(refusal, language, sentence="x"), refusal.sentence(language.code)
            )
        certain = describe_refusal(Refusal(Code.NO_LEADER), ENGLISH)
        unknown = describe_refusal(Refusal(Code.NO_LEADER, definite=False), ENGLISH)
        self.assertTrue(unknown.startswith(certain))
        self.assertGreater(len(unknown), len(certain))
        self.assertEqual(
            describe_refusal(Refusal(Code.UNSPECIFIED, definite=True), ENGLISH, sentence="New\x1b!"),
            "New\\x1b!",
        )

    def test_retry_command_is_shown_only_for_an_unknown_outcome(self):
        """The command keeps its line breaks, but other control characters are escaped."""
        command = "twistd bulletin-client publish --id x:1 geral 'um\ndois\x1b'"
        advice = describe_refusal(Refusal(Code.NO_LEADER, definite=False), ENGLISH, again=command)
        self.assertTrue(advice.endswith(command.replace("\x1b", "\\x1b")))
        self.assertNotIn("--id", describe_refusal(Refusal(Code.NO_LEADER), ENGLISH, again=command))


class JsonOutputTests(SynchronousTestCase):
    def setUp(self):
        self.screen = CapturedConsole()
        self.show = Printer(self.screen.console, ENGLISH, json=True)

    @property
    def objects(self):
        return [json.loads(line) for line in self.screen.lines]

    def test_each_result_is_one_json_object(self):
        self.show.result(["geral"], channel="geral")
        self.show.posted(PUBLISHED, "geral", Posted("i:1", 3, Receipt(9, 2, b"\xab")))
        self.show.next_page_hint("--before", 7)
        self.assertEqual(
            self.objects,
            [
                {"channel": "geral"},
                {"id": "i:1", "seq": 3, "recibo": {"indice": 9, "termo": 2, "hash": "ab"}},
                {"type": "more", "before": 7},
            ],
        )

    def test_post_has_the_protocols_fields_on_one_ascii_line(self):
        self.show.post(post("o\x1bi\n"), stream=True)
        (line,) = self.screen.lines
        self.assertTrue(line.isascii() and line.isprintable())
        (item,) = self.objects
        self.assertEqual(
            (item["type"], item["message"], item["seq"], item["canal"]), ("channel", "o\x1bi\n", 3, "geral")
        )

    def test_refusal_is_printed_as_json_on_stdout_and_as_plain_text_on_stderr(self):
        self.show.refused(Refusal(Code.TIMED_OUT), "Not in time.")
        (item,) = self.objects
        self.assertEqual((item["erro"], item["definitivo"]), ("tempo_esgotado", False))
        self.assertEqual(self.screen.stderr_lines, [item["description"]])
        self.assertNotIn("id", item)

    def test_refusal_includes_the_id_only_if_the_outcome_is_unknown(self):
        self.show.refused(Refusal(Code.TIMED_OUT), "", "x:1")
        self.show.refused(Refusal(Code.NO_SUCH_CHANNEL), "", "x:2")
        self.assertEqual([item.get("id") for item in self.objects], ["x:1", None])

    def test_refusal_includes_the_similar_name(self):
        self.show.refused(Refusal(Code.SIMILAR_NAME, similar="José"), "")
        self.assertEqual(self.objects[0]["parecido"], "José")

    def test_notice_goes_to_stderr_only(self):
        self.show.notice("{channel}: the board is back.", channel="geral")
        self.assertEqual((self.screen.lines, len(self.screen.stderr_lines)), ([], 1))


class ConsoleTests(SynchronousTestCase):
    def test_characters_missing_from_the_encoding_are_escaped(self):
        screen = CapturedConsole()
        screen.console.encoding = "ascii"
        screen.console.print_line("olá ✓")
        self.assertEqual(screen.lines, ["ol\\xe1 \\u2713"])

    def test_broken_pipe_is_recorded_instead_of_raised(self):

        class Broken:
            def write(self, data):
                raise BrokenPipeError(errno.EPIPE, "broken")

            def flush(self):
                raise AssertionError

        console = Console(Broken(), Broken())
        console.print_line("x")
        self.assertEqual(console.write_error.errno, errno.EPIPE)
        console.print_line("y")
        console.print_error("z")
        other = Console(Broken(), Broken())
        other.print_error("z")
        self.assertIsNone(other.write_error)
