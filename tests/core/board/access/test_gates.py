"""Each access rule that has changed, at its gate and one revision before. Old logs must replay as they ran."""

from bulletin.core.board.access import audit_log
from bulletin.core.board.access.audit_log import audit, audit_batch
from bulletin.core.board.access.contact import approve_if_teacher, keep_approvals
from bulletin.core.board.access.quotas import quota_of
from bulletin.core.board.access.shares import count_items, take_share
from bulletin.core.board.gates import Gate
from bulletin.core.board.setting_values import StoredFile
from bulletin.core.board.settings import (
    APPROVED,
    AUDIT_LOG,
    BANNED,
    CHANNEL_SHARE,
    FILE,
    ITEM_SHARE,
    LINK,
    PURPOSE,
    RULES,
    SCHOOL,
    SPACE_CREATOR,
    TEACHER_QUOTA,
    TOPIC,
    USAGE,
    USER_QUOTA,
)
from tests.core.board.access.case import CLASS, NOW, PUPIL, ROOT, TEACHER, AccessCase, actor


class GateTests(AccessCase):
    def around(self, gate, play):
        """Return the results of ``play`` on a new board, before a gate and at it."""
        results = []
        for revision in gate - 1, gate:
            self.setUp()
            results.append(play(revision))
        return results

    def usage(self, share):
        return self.settings.get(USAGE, "", f"{share} {PUPIL}")

    def logged(self, field):
        return [getattr(entry, field) for _, entry in sorted(self.settings.get_all(AUDIT_LOG).items())]

    def test_shares_are_counted(self):
        def play(revision):
            take_share(self.settings, actor(PUPIL, revision=revision), CHANNEL_SHARE, "canal", amount=3)
            self.settings.set(TOPIC, CLASS, "", "Provas")
            count_items(self.settings, actor(PUPIL, revision=revision))
            return self.usage(CHANNEL_SHARE), self.usage(ITEM_SHARE)

        self.assertEqual(self.around(Gate.SHARES, play), [(None, None), (3, 1)])
        self.assertEqual(self.around(Gate.CHANNEL_VALUES_UNCOUNTED, play), [(3, 1), (3, None)])

    def test_removed_file_is_not_refunded(self):
        def play(revision):
            for file in StoredFile(PUPIL, 1, NOW), None:
                self.settings.set(FILE, "id", "", file)
                count_items(self.settings, actor(PUPIL, revision=revision))
            return self.usage(ITEM_SHARE)

        self.assertEqual(self.around(Gate.NO_FILE_REFUND, play), [None, 1])

    def test_approval_is_stored_at_creation_and_at_the_creators_removal(self):
        def create(revision):
            approve_if_teacher(self.settings, actor(TEACHER, revision=revision), CLASS)
            return self.settings.get(APPROVED, CLASS)

        def remove(revision):
            for space, creator in (CLASS, TEACHER), ("clube", PUPIL), ("outra", ROOT):
                self.settings.set(SPACE_CREATOR, space, "", creator)
            for leaver in TEACHER, PUPIL:
                keep_approvals(self.settings, actor(ROOT, revision=revision), leaver)
            return dict(self.settings.by_subject(APPROVED))

        self.assertEqual(self.around(Gate.APPROVALS_STORED, create), [None, True])
        self.assertEqual(self.around(Gate.APPROVALS_OUTLAST_REMOVAL, remove), [{}, {CLASS: {"": True}}])

    def test_teachers_of_a_school_have_a_larger_quota(self):
        def play(revision):
            self.settings.set(PURPOSE, "", "", SCHOOL)
            return quota_of(self.settings, TEACHER, revision)

        defaults = [RULES[each].values.default for each in (USER_QUOTA, TEACHER_QUOTA)]
        self.assertEqual(self.around(Gate.TEACHER_QUOTA, play), defaults)

    def test_batches_share_an_audit_entry_while_they_are_alike_and_recent(self):
        def play(revision):
            for clock, (seconds, whom) in enumerate(
                ((0, PUPIL), (60, PUPIL), (121, PUPIL), (121, TEACHER)), 1
            ):
                by = actor(ROOT, time=NOW + seconds, clock=clock, revision=revision)
                audit_batch(self.settings, by, "apagar_recentes", whom, clock)
            return self.logged("value")

        self.assertEqual(self.around(Gate.FLOOD_CLEANUP, play), [[1, 2, 3, 4], [3, 3, 4]])

    def test_full_audit_log_evicts_bulk_work_first(self):
        self.patch(audit_log, "AUDIT_LOG_ENTRIES_MAX", 4)

        def play(revision):
            entries = (BANNED, True), (LINK, "reset"), (LINK, "invite"), (LINK, "invite"), (BANNED, None)
            for clock, (action, value) in enumerate(entries, 1):
                audit(
                    self.settings, actor(ROOT, clock=clock, revision=revision), action, "", str(clock), value
                )
            return "".join(self.logged("whom"))

        self.assertEqual(self.around(Gate.AUDIT_EVICTS_BULK_FIRST, play), ["2345", "1245"])
