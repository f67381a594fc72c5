"""How posts and sentences look, on a terminal and to a script."""

from datetime import UTC

import attrs
import wcwidth
from hypothesis import given, settings, strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.chat.renderer import (
    CHARACTERS_MAX,
    LINES_MAX,
    SUMMARY_CELLS,
    Voice,
    shortened,
)
from bulletin.cli.output import Show
from bulletin.core.board.outcome import File, StreamKind
from bulletin.core.clocks import Instant
from bulletin.core.wire.publications import Published
from bulletin.language import Language
from bulletin.runtime.escape import harmless
from tests.support.fake_board import Screen
from tests.support.fake_terminal import Seen
from tests.support.mention_cases import CALLED, PEOPLE

NOW = 1_700_000_000.0


def post(message="oi", *, user="bia", stream="geral", kind=StreamKind.CHANNEL, received=NOW):
    return Published(kind, stream, 3, "b:1", user, message, 1.0, None, 103, received, 0.5)


class Shown(SynchronousTestCase):
    def setUp(self):
        self.output = Screen()
        self.screen = Seen()
        self.voice = self.make(self.screen)

    def make(self, screen):
        show = Show(self.output.console, Language("en"), zone=UTC)
        return Voice(show, "ana", lambda: Instant(0.0, NOW), screen)

    def lines(self, shown, **options):
        del self.screen.lines[:]
        self.voice.post(shown, **options)
        return self.screen.lines

    def test_all_of_it(self):
        """Channel, number, time, author, text.  At a terminal without the date today, and without the Lamport clock."""
        self.assertEqual(self.lines(post("um\ndois")), ["geral #3 22:13:20 bia: um", "    | dois"])
        self.assertEqual(self.lines(post(received=NOW - 86_400)), ["geral #3 2023-11-13 22:13:20 bia: oi"])
        self.assertIn("1e+300", self.lines(post(received=1e300))[0])
        self.make(None).post(post())
        self.assertEqual(self.output.lines, ["geral #3 2023-11-14 22:13:20 L103 bia: oi"])

    def test_replies_files_and_reactions(self):
        file = File("f" * 32, "foto.jpg", "image/jpeg", 2_000_000)
        shown = attrs.evolve(post("foto.jpg"), reply=2, files=(file,), reactions=(("👍", ("ana", "bia")),))
        lines = ["geral #3 22:13:20 bia ↩ #2: foto.jpg (2 MB)", "    👍 ana, bia"]
        self.assertEqual(self.lines(shown), lines)

    def test_private(self):
        """With whom, in either direction."""
        to_me, from_me = post(stream="ana", kind=StreamKind.INBOX), post(user="ana", stream="bia", kind=2)
        self.assertEqual(self.lines(to_me), ["@bia #3 22:13:20 bia: oi"])
        self.assertEqual(self.lines(from_me), ["@bia #3 22:13:20 ana: oi"])

    def test_wrapped(self):
        """Between words; what goes on is indented, and indented code stays so.  A long word, such as an address, stays whole."""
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
        self.voice.line("um dois tcp://127.0.0.1:5555 três\n\nfim")
        self.assertEqual(self.screen.lines, ["um dois", "tcp://127.0.0.1:5555", "três", "", "fim"])

    @settings(deadline=None, max_examples=200, derandomize=True)
    @given(st.text(st.sampled_from("ab é日\u0301"), max_size=80), st.integers(1, 60))
    def test_nothing_is_lost(self, text, width):
        """All words are there, in order."""
        self.screen.width = width
        first, *others = self.lines(post(text))
        words = " ".join([first.split(": ", 1)[1], *others]).split()
        self.assertEqual(words, text.split())

    def test_calls(self):
        """Private messages, and the name behind an ``@``, as in the page."""

        def calls(shown):
            before = self.screen.bells
            self.voice.post(shown, new=True)
            return self.screen.bells > before

        self.assertTrue(calls(post("@ana maria")))  # who is no user that is known
        self.voice.known.users.listing(PEOPLE)
        for text, called in CALLED.items():
            for self.voice.user in PEOPLE:
                self.assertEqual(calls(post(text, user="zoe")), self.voice.user in called, text)
        self.assertTrue(calls(post(kind=StreamKind.INBOX)))
        self.assertFalse(calls(post("@ana", user=self.voice.user)))

    def test_long_texts(self):
        """Cut where it's said how to see the rest; else whole."""
        for text in ("x" * (CHARACTERS_MAX + 1), "\n".join("x" * (LINES_MAX + 1))):
            lines = self.lines(post(text))
            self.assertIn("/history geral", lines[-1])
            self.assertLess(sum(map(len, lines)), CHARACTERS_MAX + 150)
            self.assertEqual("".join(self.lines(post(text), whole=True)).count("x"), text.count("x"))

    @settings(deadline=None, max_examples=200, derandomize=True)
    @given(
        *[st.text(st.characters(codec="utf-8") | st.sampled_from("\x1b\r\n\x9b\u202e\u200b"), max_size=30)]
        * 3
    )
    def test_hostile(self, user, stream, text):
        """Nobody's name or text commands a terminal, or looks like the next post."""
        first, *rest = self.lines(post(text, user=user or "x", stream=stream or "x"))
        for line in (first, *rest):
            self.assertEqual(line, harmless(line))
        for line in rest:
            self.assertTrue(line.startswith("    | "))

    def test_summaries(self):
        self.assertEqual(shortened("um\ndois"), "um dois")
        for character in "x日":
            self.assertLessEqual(wcwidth.wcswidth(shortened(character * 999)), SUMMARY_CELLS)

    def test_columns(self):
        for width, names, lines in (
            (9, ["a", "bb", "c", "d"], ["a   bb", "c   d"]),
            (9, [], []),
            (14, ["日本", "bia", "jose\u0301", "d"], ["日本  bia", "jose\u0301  d"]),
            (9, ["x" * 50], ["x" * 50]),
        ):
            self.screen.width = width
            del self.screen.lines[:]
            self.voice.columns(names)
            self.assertEqual(self.screen.lines, lines)
