"""Tests of the files that persist between chat sessions."""

import os
import stat
import tempfile
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.chat.local_state import LocalState, OutboxEntry, ReadState
from bulletin.client.config import TokenFile, account_key
from bulletin.core.board.model import StreamKind
from bulletin.core.limits import MESSAGE_BYTES_MAX
from bulletin.core.operations.basics import CreateChannel, Publish, Send
from bulletin.runtime.private_files import state_folder

ENTRIES = [
    OutboxEntry("ab:1", Publish("ana", "geral", "olá\nmundo")),
    OutboxEntry("ab:2", Send("ana", "bia", "oi"), (StreamKind.CHANNEL, "geral", 3, "cd:1")),
    OutboxEntry("ab:3", CreateChannel("ana", "novo", careful=True)),
]


class LocalStateTests(SynchronousTestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name) / "state" / "bulletin"

    def state(self, user="ana"):
        return LocalState(self.folder, account_key(user, ["tcp://a:1"]))

    def outboxes(self):
        return sorted(self.folder.glob("outbox-*.json"))

    def test_file_names_depend_on_user_and_brokers_but_not_on_broker_order(self):
        self.assertEqual(state_folder({"XDG_STATE_HOME": "/x"}), Path("/x/bulletin"))
        self.assertEqual(account_key("ana", ["a", "b"]), account_key("ana", ["b", "a"]))
        self.assertEqual(
            len({account_key("ana", ["a"]), account_key("bia", ["a"]), account_key("ana", ["b"])}), 3
        )

    def test_unsent_messages_are_taken_over_in_order_only_by_a_later_session_of_the_same_user(self):
        self.state().save_outbox("ab", ENTRIES)
        self.assertEqual(self.state("bia").adopt_outboxes("cd"), ([], []))
        self.assertEqual(self.state().adopt_outboxes("cd"), (ENTRIES, []))
        self.assertEqual(self.state().adopt_outboxes("ef"), (ENTRIES, []))
        self.assertEqual(len(self.outboxes()), 1)
        self.state().save_outbox("ef", [])
        self.assertEqual(self.outboxes(), [])

    def test_files_are_readable_only_by_their_owner(self):
        state = self.state()
        state.save_outbox("ab", ENTRIES)
        state.save_read_state(ReadState())
        TokenFile(self.folder, account_key("ana", ["tcp://a:1"])).save("secret")
        state.history_file()
        self.assertEqual(stat.S_IMODE(self.folder.stat().st_mode), 0o700)
        files = list(self.folder.iterdir())
        self.assertEqual([stat.S_IMODE(file.stat().st_mode) for file in files], [0o600] * 4)

    def test_corrupt_outbox_file_is_renamed_and_its_valid_messages_are_recovered(self):
        for text in (
            "{",
            '{"id": "ab:1"}',
            "[1]",
            '{"id": "a:1", "user": "ana", "channel": "x", "message": ""}',
            '{"id": "a:1", "user": "ana", "channel": "x", "message": "\\ud800"}',
            '{"id": "a:1", "user": "ana", "channel": "x", "message": "y", "landmark": [99, "x", 1, "a:1"]}',
            "[" * 100_000,
        ):
            self.state().save_outbox("ab", ENTRIES)
            (path,) = self.outboxes()
            damaged = path.read_text() + text + "\n"
            path.write_text(damaged)
            aside = path.with_suffix(".unreadable")
            self.assertEqual(self.state().adopt_outboxes("cd"), (ENTRIES, [aside]))
            self.assertEqual(aside.read_text(), damaged)
            self.state().save_outbox("cd", [])

    def test_message_of_the_maximum_size_survives_a_round_trip(self):
        for character in ("\N{GRINNING FACE}", '"', "\xe9"):
            text = character * (MESSAGE_BYTES_MAX // len(character.encode()))
            entry = OutboxEntry("ab:1", Publish("ana", "geral", text))
            self.state().save_outbox("ab", [entry])
            self.assertEqual(self.state().adopt_outboxes("cd")[0], [entry])
            self.state().save_outbox("cd", [])

    def test_failed_write_keeps_the_previous_outbox(self):
        self.state().save_outbox("ab", ENTRIES[:1])
        self.patch(os, "fsync", lambda _: (_ for _ in ()).throw(OSError(28, "full")))
        self.assertRaises(OSError, self.state().save_outbox, "ab", ENTRIES)
        self.assertRaises(OSError, self.state().adopt_outboxes, "cd")
        self.assertIn("mundo", self.outboxes()[0].read_text())

    def test_read_positions_are_saved_and_loaded_and_a_corrupt_file_of_them_is_set_aside(self):
        self.assertEqual(self.state().load_read_state(), ReadState())
        saved = ReadState(
            {None: (3, "a:1"), "geral": (4, "a:2"), "avisos": (0, "")}, ["avisos", "geral"], {"eva"}
        )
        self.state().save_read_state(saved)
        self.assertEqual(self.state().load_read_state(), saved)
        (path,) = self.folder.glob("seen-*.json")
        for text in ("", "[]", "[" * 100_000, '{"inbox": "xyz", "channels": {}, "following": []}'):
            path.write_text(text)
            self.assertEqual(self.state().load_read_state(), ReadState())
            self.assertEqual(path.with_suffix(".unreadable").read_text(), text)
