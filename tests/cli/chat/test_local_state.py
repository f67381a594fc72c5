"""The files: private, kept over a crash, taken over once."""

import os
import stat
import tempfile
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.chat.local_state import Line, Seen, State, directory, key
from bulletin.core.board.outcome import StreamKind
from bulletin.core.limits import MESSAGE_BYTES_MAX
from bulletin.core.wire.requests import CreateChannel, Publish, Send

LINES = [
    Line("ab:1", Publish("ana", "geral", "olá\nmundo")),
    Line("ab:2", Send("ana", "bia", "oi"), (StreamKind.CHANNEL, "geral", 3, "cd:1")),
    Line("ab:3", CreateChannel("ana", "novo", careful=True)),
]


class Files(SynchronousTestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name) / "state" / "bulletin"

    def state(self, user="ana"):
        return State(self.folder, key(user, ["tcp://a:1"]))

    def outboxes(self):
        return sorted(self.folder.glob("outbox-*.json"))

    def test_names(self):
        """In XDG's directory; the same for a user of a board, whatever the order of its brokers."""
        self.assertEqual(directory({"XDG_STATE_HOME": "/x"}), Path("/x/bulletin"))
        self.assertEqual(key("ana", ["a", "b"]), key("ana", ["b", "a"]))
        self.assertEqual(len({key("ana", ["a"]), key("bia", ["a"]), key("ana", ["b"])}), 3)

    def test_unsent_lines(self):
        """Taken over in their order, but not those of another user; nothing is left of what was sent."""
        self.state().keep("ab", LINES)
        self.assertEqual(self.state("bia").take_over("cd"), ([], []))
        self.assertEqual(self.state().take_over("cd"), (LINES, []))
        self.assertEqual(self.state().take_over("ef"), (LINES, []))
        self.assertEqual(len(self.outboxes()), 1)
        self.state().keep("ef", [])
        self.assertEqual(self.outboxes(), [])

    def test_private(self):
        state = self.state()
        state.keep("ab", LINES)
        state.remember(Seen())
        state.keep_token("secret")
        state.history()
        self.assertEqual(stat.S_IMODE(self.folder.stat().st_mode), 0o700)
        files = list(self.folder.iterdir())
        self.assertEqual([stat.S_IMODE(file.stat().st_mode) for file in files], [0o600] * 4)

    def test_unreadable(self):
        """Put aside, not overwritten, and no reason not to begin; what can be read counts."""
        for text in (
            "{",
            '{"id": "ab:1"}',
            "[1]",
            '{"id": "a:1", "user": "ana", "channel": "x", "message": ""}',
            '{"id": "a:1", "user": "ana", "channel": "x", "message": "\\ud800"}',
            '{"id": "a:1", "user": "ana", "channel": "x", "message": "y", "landmark": [99, "x", 1, "a:1"]}',
            "[" * 100_000,
        ):
            self.state().keep("ab", LINES)
            (path,) = self.outboxes()
            damaged = path.read_text() + text + "\n"
            path.write_text(damaged)
            aside = path.with_suffix(".unreadable")
            self.assertEqual(self.state().take_over("cd"), (LINES, [aside]))
            self.assertEqual(aside.read_text(), damaged)
            self.state().keep("cd", [])

    def test_as_much_as_there_may_be(self):
        """The longest line, of what takes most bytes, comes back."""
        for character in ("\N{GRINNING FACE}", '"', "\xe9"):
            text = character * (MESSAGE_BYTES_MAX // len(character.encode()))
            line = Line("ab:1", Publish("ana", "geral", text))
            self.state().keep("ab", [line])
            self.assertEqual(self.state().take_over("cd")[0], [line])
            self.state().keep("cd", [])

    def test_cannot_be_written(self):
        """What was written before stays."""
        self.state().keep("ab", LINES[:1])
        self.patch(os, "fsync", lambda _: (_ for _ in ()).throw(OSError(28, "full")))
        self.assertRaises(OSError, self.state().keep, "ab", LINES)
        self.assertRaises(OSError, self.state().take_over, "cd")
        self.assertIn("mundo", self.outboxes()[0].read_text())

    def test_seen(self):
        self.assertEqual(self.state().seen(), Seen())
        seen = Seen({None: (3, "a:1"), "geral": (4, "a:2"), "avisos": (0, "")}, ["avisos", "geral"], {"eva"})
        self.state().remember(seen)
        self.assertEqual(self.state().seen(), seen)
        (path,) = self.folder.glob("seen-*.json")
        for text in ("", "[]", "[" * 100_000, '{"inbox": "xyz", "channels": {}, "following": []}'):
            path.write_text(text)
            self.assertEqual(self.state().seen(), Seen())
            self.assertEqual(path.with_suffix(".unreadable").read_text(), text)
