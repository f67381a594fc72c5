"""Tests of the limits that a large board meets: lengths of lists, and the audit log's sections."""

from collections import Counter
from itertools import count
from random import Random

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.access import audit_log
from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import REVISION, REVISION_OF_LEVEL
from bulletin.core.board.handlers.setting_changes import SET
from bulletin.core.board.model import StreamKind
from bulletin.core.board.rows import SettingRow, StoredState
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ARCHIVED,
    ASKER_REVEALED,
    AUDIT_LOG,
    BANNED,
    BOT,
    ERASED,
    GROUP,
    GROUP_CREATOR,
    KEEP_DAYS,
    LINK,
    MEMBER,
    MUTED,
    OWNER,
    PASSWORD,
    PASSWORD_RESET,
    PRIVATE,
    REMOVED,
    ROLE,
    RULES,
)
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Reason, Refusal

OLD_REVISION = REVISION_OF_LEVEL[19]


def reloaded(settings, rng):
    rows = [
        SettingRow(setting, subject, which, value)
        for setting in RULES
        for subject, values in settings.by_subject(setting).items()
        for which, value in values.items()
    ]
    return BoardSettings(rng.sample(rows, len(rows)), [])


class CapacityTests(SynchronousTestCase):
    def setUp(self):
        self.board, self.clocks = BoardState(StoredState.empty(9999, 1)), count(1)
        self.settings = self.board.settings
        self.board.create_stream(StreamKind.CHANNEL, "curso", 1)
        self.settings.set(ADMINISTRATOR, "", "ana", True)

    def actor(self, user="ana", revision=REVISION):
        return Actor(user, AuthMethod.TOKEN, 0.0, next(self.clocks), revision)

    def fill(self, setting, subject, value, revision):
        """Add up to 5,001 users to a list. Return how many fitted, and the reason for refusing the next."""
        for number in range(5001):
            self.board.create_stream(StreamKind.INBOX, user := f"u{number}", 1)
            self.settings.set(PASSWORD, user, "", b"verifier")
            try:
                SET.handler(
                    self.board,
                    self.actor(revision=revision),
                    None,
                    SettingChange(setting, subject, user, value),
                )
            except Refusal as refusal:
                return number, refusal.reason
        return 5001, None

    def test_members_of_a_channel(self):
        self.assertEqual(self.fill(ROLE, "curso", MEMBER, OLD_REVISION), (1000, Reason.UPGRADE_PENDING))
        self.assertEqual(self.fill(ROLE, "curso", MEMBER, REVISION), (5000, Reason.TOO_MANY_MEMBERS))

    def test_removals(self):
        self.assertEqual(self.fill(BANNED, "", True, OLD_REVISION), (1000, Reason.UPGRADE_PENDING))
        self.assertEqual(self.fill(BANNED, "", True, REVISION), (5001, None))

    def test_archived_channel_counts_only_for_commands_of_earlier_levels(self):
        self.settings.set(ARCHIVED, "curso", "", True)
        self.board.check_channel_name("novo", REVISION)
        self.assertRaises(Refusal, self.board.check_channel_name, "novo", OLD_REVISION)

    def test_enrolment_and_members_evict_no_action_of_an_administrator(self):
        for number in range(20):
            audit_log.audit(self.settings, self.actor(), BANNED, "", f"u{number}", True)
        audit_log.audit(self.settings, self.actor(), ROLE, "curso", "ana", MEMBER)
        kept = set(self.settings.get_all(AUDIT_LOG))
        for number in range(1500):
            for user in ("ana", f"teacher{number}"):
                audit_log.audit(self.settings, self.actor(user), PRIVATE, f"c{number}", "", True)
                audit_log.audit(self.settings, self.actor(user), ROLE, f"c{number}", "bia", MEMBER)
            audit_log.audit(self.settings, self.actor(f"teacher{number}"), MUTED, f"c{number}", "bia", 60)
        entries = self.settings.get_all(AUDIT_LOG)
        self.assertLessEqual(kept, set(entries))
        self.assertEqual(len(entries), len(kept) + 3 * audit_log.AUDIT_LOG_ENTRIES_MAX)
        by_user = Counter(user for _, user, *_ in entries.values())
        self.assertEqual((by_user["teacher0"], by_user["teacher1498"]), (0, 2))

    def test_rosters_evict_no_change_of_staff_and_neither_evicts_a_role_for_the_own_bot(self):
        self.patch(audit_log, "AUDIT_LOG_ENTRIES_MAX", 3)
        self.settings.set(BOT, "robo", "", "ana")

        def give(role, *users):
            for user in users:
                if not self.board.has_inbox(user):
                    self.board.create_stream(StreamKind.INBOX, user, 1)
                    self.settings.set(PASSWORD, user, "", b"verifier")
                SET.handler(self.board, self.actor(), None, SettingChange(ROLE, "curso", user, role))

        give(MEMBER, "robo")
        give(OWNER, *"abcd")
        give(None, "a")
        give(MEMBER, "b", *"vwxyz")
        give(None, "v")
        kept = [whom for _, (*_, whom, _) in sorted(self.settings.get_all(AUDIT_LOG).items())]
        self.assertEqual(kept, ["robo", *"dab", *"yzv"])

    def test_bulk_work_evicts_its_own_oldest_entries_and_not_the_accounts_rare_ones(self):
        self.patch(audit_log, "AUDIT_LOG_ENTRIES_MAX", 14)
        rare, bulk = [PASSWORD_RESET, ASKER_REVEALED], [REMOVED, KEEP_DAYS, ARCHIVED, ERASED]

        def work(revision):
            for action in rare + bulk:
                for number in range(30 if action in bulk else 1):
                    audit_log.audit(
                        self.settings, self.actor(revision=revision), action, f"c{number}", "", None
                    )
            return {(entry.action, entry.channel) for entry in self.settings.get_all(AUDIT_LOG).values()}

        self.assertEqual(work(REVISION_OF_LEVEL[21]), {(ERASED, f"c{number}") for number in range(16, 30)})
        self.assertLessEqual(
            {(each, "c0") for each in rare} | {(each, "c29") for each in bulk}, work(REVISION)
        )

    def test_invitations_evict_no_reset_link(self):
        self.patch(audit_log, "AUDIT_LOG_ENTRIES_MAX", 3)
        kinds = [LinkKind.RESET.value] + 9 * [LinkKind.INVITE.value]
        for kind in kinds:
            audit_log.audit(self.settings, self.actor(), LINK, "", "", kind)
        self.assertEqual([entry.value for entry in self.settings.get_all(AUDIT_LOG).values()], kinds[:3])

    def test_restarted_server_evicts_the_same_entries(self):
        self.patch(audit_log, "AUDIT_LOG_ENTRIES_MAX", 5)
        rng, users = Random(1), ["ana", "bia", "caio", "robo"]
        for number in range(400):
            if number == 100:
                self.settings.set(BOT, "robo", "", "bia")
            if number % 70 == 0:
                audit_log.anonymize_entries(self.settings, {"bia", "caio"})
            restarted = reloaded(self.settings, rng)
            entry = self.actor(rng.choice(users)), rng.choice((ROLE, MUTED)), "curso", rng.choice(users), 1
            for settings in (self.settings, restarted):
                audit_log.audit(settings, *entry)
            self.assertEqual(restarted.get_all(AUDIT_LOG), self.settings.get_all(AUDIT_LOG))

    def test_index_of_groups_matches_the_settings_in_any_order(self):
        rng, settings = Random(1), self.settings
        for _ in range(300):
            name, user = rng.choice("abcd"), rng.choice(("bia", "caio"))
            *address, value = rng.choice(
                (
                    (GROUP, name, "", True),
                    (REMOVED, name, "", True),
                    (GROUP_CREATOR, name, "", user),
                    (BANNED, "", user, True),
                )
            )
            settings.set(*address, rng.choice((value, None)))
            undeleted = settings.by_subject(GROUP).keys() - settings.by_subject(REMOVED).keys()
            orphaned = {
                name for name in "abcd" if settings.users.is_banned(settings.get(GROUP_CREATOR, name))
            }
            for groups in (settings.groups, reloaded(settings, rng).groups):
                self.assertEqual((groups.undeleted, groups.orphaned), (undeleted, orphaned))
