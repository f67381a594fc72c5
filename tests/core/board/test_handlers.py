"""Tests for the limits of settings, the removal of files and reactions, and the audit log."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.access import audit_log
from bulletin.core.board.access.audit_log import AUDIT_LOG_ENTRIES_MAX, audit
from bulletin.core.board.actor import Actor
from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.content.attachments import file_stream_name
from bulletin.core.board.handlers.posts import remove_dependents
from bulletin.core.board.handlers.setting_changes import SET
from bulletin.core.board.model import StreamKind, post_key
from bulletin.core.board.rows import StoredState
from bulletin.core.board.setting_values import StoredFile
from bulletin.core.board.settings import AUDIT_LOG, FILE, MUTED, REACTION, VALUES_PER_SETTING_MAX
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Refusal


class CommandHandlerTests(SynchronousTestCase):
    def setUp(self):
        self.board = BoardState(StoredState.empty(2 * VALUES_PER_SETTING_MAX, 9))
        self.rows, self.streams, self.settings = self.board.rows, self.board.streams, self.board.settings

    def test_user_can_be_muted_in_a_channel_with_a_full_mute_list_once_old_mutes_expire(self):
        self.streams.create(StreamKind.CHANNEL, "geral", 1)
        for name in ("ana", *map(str, range(VALUES_PER_SETTING_MAX))):
            self.streams.create(StreamKind.INBOX, name, 1)

        def mute(user, time):
            SET.handler(
                self.board,
                Actor("", AuthMethod.ADMINISTRATOR, time, 1),
                None,
                SettingChange(MUTED, "geral", user, 60),
            )

        for number in range(VALUES_PER_SETTING_MAX):
            mute(str(number), float(number // 500))
        error = self.assertRaises(Refusal, mute, "ana", 59.0)
        self.assertIs(error.code, Code.FULL)
        mute("0", 60.0)
        mute("ana", 60.0)
        self.assertEqual(len(self.settings.get_all(MUTED, "geral")), VALUES_PER_SETTING_MAX - 500 + 2)

    def test_purging_posts_removes_their_files_and_reactions_and_keeps_those_of_other_posts(self):
        """The result is the same whether the board has few or many other files and reactions."""
        for others in (1, 100):
            for name in ("geral", "outro"):
                for seq in range(1, others + 9):
                    self.settings.set(REACTION, post_key(name, seq), "👍 ana", 1)
                    id_ = f"{name} {seq}"
                    if file_stream_name(id_) not in self.streams.by_name:
                        self.streams.create(StreamKind.FILE, file_stream_name(id_), 1)
                    self.settings.set(FILE, id_, "", StoredFile("", 5, 1.0, name, seq))
            before = {what: set(self.settings.by_subject(what)) for what in (REACTION, FILE)}
            remove_dependents(self.board, "geral", 3, 20)
            for what, places in before.items():
                purged = {place for place in places if place in {f"geral {seq}" for seq in range(4, 21)}}
                self.assertNotEqual(purged, set())
                self.assertEqual(places - set(self.settings.by_subject(what)), purged)

    def audit(self, clock, user="ana"):
        self.rows.clear()
        audit(self.settings, Actor(user, AuthMethod.TOKEN, 0.0, clock), "topico", "geral", "", True)

    def test_full_audit_log_evicts_its_oldest_entry(self):
        for clock in range(1, AUDIT_LOG_ENTRIES_MAX + 2):
            self.audit(clock)
        self.assertEqual(len(self.settings.get_all(AUDIT_LOG)), AUDIT_LOG_ENTRIES_MAX)
        self.assertEqual([int(row.which, 16) for row in self.rows], [1, AUDIT_LOG_ENTRIES_MAX + 1])

    def test_busy_user_cannot_evict_the_audit_entries_of_others(self):
        self.patch(audit_log, "AUDIT_LOG_ENTRIES_MAX", 50)
        for clock in range(1, 150):
            self.audit(clock, "bia" if clock <= 10 else "ana")
        entries = self.settings.get_all(AUDIT_LOG)
        self.assertEqual(len(entries), 50)
        self.assertEqual(sum(user == "bia" for _, user, *_ in entries.values()), 10)
