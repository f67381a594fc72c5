"""Tests of how posts and notices are formatted for a terminal and for a script."""

from datetime import UTC

import attrs
import wcwidth
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.chat.renderer import (
    CHARACTERS_MAX,
    LINES_MAX,
    SUMMARY_WIDTH_MAX,
    Renderer,
    one_line,
)
from bulletin.cli.output import Printer
from bulletin.core.board.model import File, StreamKind
from bulletin.core.clocks import Instant
from bulletin.core.wire.publications import Published
from bulletin.i18n import Language
from bulletin.runtime.escape import escape_controls
from tests.support.fake_board import CapturedConsole
from tests.support.fake_terminal import FakeTerminal
from tests.support.properties import given, settings

NOW = 1_700_000_000.0


def post(message="oi", *, user="bia", stream="geral", kind=StreamKind.CHANNEL, received=NOW):
    return Published(kind, stream, 3, "b:1", user, message, 1.0, None, 103, received, 0.5)


class RendererTests(SynchronousTestCase):
    def setUp(self):
        self.output = CapturedConsole()
        self.screen = FakeTerminal()
        self.renderer = self.make_renderer(self.screen)

    def make_renderer(self, screen):
        show = Printer(self.output.console, Language("en"), zone=UTC)
        return Renderer(show, "ana", lambda: Instant(0.0, NOW), screen)

    def lines(self, published, **options):
        del self.screen.lines[:]
        self.renderer.post(published, **options)
        return self.screen.lines

    def test_terminal_omits_todays_date_and_the_lamport_clock_but_a_script_gets_both(self):
        self.assertEqual(self.lines(post("um\ndois")), ["geral #3 22:13:20 bia: um", "    | dois"])
        self.assertEqual(self.lines(post(received=NOW - 86_400)), ["geral #3 2023-11-13 22:13:20 bia: oi"])
        self.assertIn("1e+300", self.lines(post(received=1e300))[0])
        self.make_renderer(None).post(post())
        self.assertEqual(self.output.lines, ["geral #3 2023-11-14 22:13:20 L103 bia: oi"])

    def test_each_change_of_a_resolution_is_shown_once(self):
        shown = set()
        for accepted, by in (0, ""), (4, ""), (4, "asker"), (4, "staff"), (5, "staff"):
            question = attrs.evolve(post(), resolved=True, accepted=accepted, accepted_by=by)
            self.assertTrue(self.renderer.has_new_resolution(question))
            shown.add(self.lines(question)[-1])
            self.assertFalse(self.renderer.has_new_resolution(question))
        self.assertEqual(len(shown), 5)
        self.assertTrue(self.renderer.has_new_resolution(post()))

    def test_imitator_gets_neither_the_badge_nor_the_label_of_an_administrator(self):
        self.renderer.known_names.set_display_name("prof", "Márcia", is_removed=False)
        official = attrs.evolve(post(user="prof"), by_administrator=True)
        self.assertEqual(self.lines(official), ["geral #3 [admin] 22:13:20 Márcia (prof): oi"])
        by_teacher = attrs.evolve(post(user="prof"), by_teacher=True)
        self.assertEqual(self.lines(by_teacher), ["geral #3 [teacher] 22:13:20 Márcia (prof): oi"])
        self.assertEqual(
            self.lines(post(user="Márcia (prof)", stream="@prof")),
            ['"@prof" #3 22:13:20 "Márcia (prof)": oi'],
        )

    def test_post_shows_its_reply_target_attachments_and_reactions(self):
        file = File("f" * 32, "foto.jpg", "image/jpeg", 2_000_000)
        published = attrs.evolve(
            post("foto.jpg"), reply=2, files=(file,), reactions=(("👍", ("ana", "bia")),)
        )
        lines = ["geral #3 22:13:20 bia ↩ #2: foto.jpg (2 MB)", "    👍 ana, bia"]
        self.assertEqual(self.lines(published), lines)

    def test_private_message_shows_the_partner_in_both_directions(self):
        to_me, from_me = post(stream="ana", kind=StreamKind.INBOX), post(user="ana", stream="bia", kind=2)
        self.assertEqual(self.lines(to_me), ["@bia #3 22:13:20 bia: oi"])
        self.assertEqual(self.lines(from_me), ["@bia #3 22:13:20 ana: oi"])

    def test_text_wraps_between_words_and_keeps_indentation_and_long_words(self):
        self.screen.width = 30
        self.assertEqual(
            self.lines(post("um dois três quatro\n  cinco seis sete oito nove")),
            [
                "geral #3 22:13:20 bia: um dois",
                "      três quatro",
                "    |   cinco seis sete oito",
                "      nove",
            ],
        )
        self.screen.width = 10
        del self.screen.lines[:]
        self.renderer.line("um dois tcp://127.0.0.1:5555 três\n\nfim")
        self.assertEqual(self.screen.lines, ["um dois", "tcp://127.0.0.1:5555", "três", "", "fim"])

    @settings(max_examples=200)
    @given(st.text(st.sampled_from("ab é日\u0301"), max_size=80), st.integers(1, 60))
    def test_wrapping_keeps_all_words_in_order(self, text, width):
        self.screen.width = width
        first, *others = self.lines(post(text))
        words = " ".join([first.split(": ", 1)[1], *others]).split()
        self.assertEqual(words, text.split())

    def test_private_messages_and_mentions_ring_the_bell(self):
        def rings_bell(published):
            before = self.screen.bells
            self.renderer.post(published, new=True)
            return self.screen.bells > before

        me = self.renderer.user
        self.assertTrue(rings_bell(attrs.evolve(post("@old name"), mentions=(me,))))
        self.assertTrue(rings_bell(attrs.evolve(post("@all"), mentions=(), may_mention_all=True)))
        self.assertFalse(rings_bell(attrs.evolve(post(f"@{me}"), mentions=("bia",))))
        self.assertFalse(rings_bell(attrs.evolve(post("@all"), mentions=())))
        self.assertFalse(rings_bell(attrs.evolve(post("oi"), may_mention_all=True)))
        self.assertTrue(rings_bell(post(kind=StreamKind.INBOX)))
        self.assertFalse(rings_bell(attrs.evolve(post(f"@{me}", user=me), mentions=(me,))))

    def test_long_text_is_truncated_with_a_hint_unless_shown_in_full(self):
        for text in ("x" * (CHARACTERS_MAX + 1), "\n".join("x" * (LINES_MAX + 1))):
            lines = self.lines(post(text))
            self.assertIn("/history geral", lines[-1])
            self.assertLess(sum(map(len, lines)), CHARACTERS_MAX + 150)
            self.assertEqual("".join(self.lines(post(text), full=True)).count("x"), text.count("x"))

    @settings(max_examples=200)
    @given(
        *[st.text(st.characters(codec="utf-8") | st.sampled_from("\x1b\r\n\x9b\u202e\u200b"), max_size=30)]
        * 3
    )
    def test_untrusted_text_cannot_control_the_terminal_or_forge_a_post(self, user, stream, text):
        first, *rest = self.lines(post(text, user=user or "x", stream=stream or "x"))
        for line in (first, *rest):
            self.assertEqual(line, escape_controls(line))
        for line in rest:
            self.assertTrue(line.startswith("    | "))

    def test_summary_is_one_line_of_limited_width(self):
        self.assertEqual(one_line("um\ndois"), "um dois")
        for character in "x日":
            self.assertLessEqual(wcwidth.wcswidth(one_line(character * 999)), SUMMARY_WIDTH_MAX)

    def test_names_are_aligned_in_columns_by_display_width(self):
        for width, names, lines in (
            (9, ["a", "bb", "c", "d"], ["a   bb", "c   d"]),
            (9, [], []),
            (14, ["日本", "bia", "jose\u0301", "d"], ["日本  bia", "jose\u0301  d"]),
            (9, ["x" * 50], ["x" * 50]),
        ):
            self.screen.width = width
            del self.screen.lines[:]
            self.renderer.print_columns(names)
            self.assertEqual(self.screen.lines, lines)
