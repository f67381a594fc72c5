"""The access rules' less usual cases, with names that contain blanks and begin one another."""

from bulletin.core.board.access.anonymity import forget_expired_askers, hide_mutes, visible_mutes
from bulletin.core.board.access.audit_log import anonymize_entries, audit
from bulletin.core.board.access.contact import allows_conversation, contacts_of
from bulletin.core.board.access.reviewers import OVERDUE_DAYS, neglected_reports, route_report
from bulletin.core.board.access.shares import (
    SHARES_WITHOUT_PASSWORD,
    count_items,
    has_room_for,
    largest_usage,
    take_share,
)
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.model import post_key
from bulletin.core.board.setting_values import Asker, StoredReport, WebhookOrigin
from bulletin.core.board.settings import (
    APPROVED,
    ARCHIVED,
    ASKER,
    AUDIT_LOG,
    BANNED,
    BLOCKED,
    CHANNEL_SHARE,
    CONTACT_CLASSMATES,
    CONTACT_RULE,
    CONTACT_TEACHERS,
    DISPLAY_NAME,
    ITEM_SHARE,
    MUTED,
    PINNED,
    REACTION,
    REPORT,
    USAGE,
    VOTE,
    WEBHOOK_CREATOR,
)
from bulletin.core.board.subjects.reports import Accused
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.errors import Code, Reason, Refusal
from tests.core.board.access.case import (
    ASSISTANT,
    CLASS,
    FORUM,
    NOW,
    OUTSIDER,
    PUPIL,
    ROBOT,
    ROOT,
    TEACHER,
    AccessCase,
    actor,
)


class ShareTests(AccessCase):
    def test_each_value_counts_for_its_own_account_whoever_adds_or_removes_it(self):
        post = post_key(FORUM, 1)
        values = (
            (REACTION, post, f"👍 {OUTSIDER}", 1),
            (REACTION, post, f"🎉 {OUTSIDER}", 2),
            (REACTION, post, f"👍 {ROOT}", 3),
            (REACTION, post, "👍 sem senha", 4),
            (VOTE, post, ROBOT, [1]),
            (BLOCKED, TEACHER, PUPIL, True),
            (PINNED, FORUM, "1", 5),
        )
        usages = []
        for is_added in True, False:
            for *address, value in values:
                self.settings.set(*address, value if is_added else None)
            count_items(self.settings, actor(ASSISTANT))
            usages.append(dict(self.settings.get_all(USAGE)))
        used = {OUTSIDER: 2, "": 1, PUPIL: 1, TEACHER: 1, ASSISTANT: 1}
        self.assertEqual(usages, [{f"{ITEM_SHARE} {user}": count for user, count in used.items()}, {}])

    def test_share_can_be_used_up_exactly_and_names_without_a_password_have_several(self):
        self.settings.set(CHANNEL_SHARE, "", "", 2)
        for by, allowed in (
            (actor(ROBOT), 2),
            (actor("qualquer", AuthMethod.UNAUTHENTICATED), 2 * SHARES_WITHOUT_PASSWORD),
        ):
            take = self.settings, by, CHANNEL_SHARE, "canal"
            take_share(*take, amount=allowed - 1)
            refusal = self.assertRaises(Refusal, take_share, *take, amount=2)
            self.assertEqual(refusal, Refusal(Code.SHARE_USED_UP, "canal", Reason.CHANNEL_SHARE))
            take_share(*take)
        self.settings.set(ITEM_SHARE, "", "", 1)
        for holder, used in (PUPIL, 1), ("", SHARES_WITHOUT_PASSWORD):
            self.settings.set(USAGE, "", f"{ITEM_SHARE} {holder}", used)
        self.assertEqual(
            [it for it in (PUPIL, ROBOT, OUTSIDER, "qualquer") if has_room_for(self.settings, it)], [OUTSIDER]
        )

    def test_largest_usage_leaves_out_other_shares_removed_users_and_names_without_a_password(self):
        self.settings.set(BANNED, "", OUTSIDER, True)
        self.settings.set(USAGE, "", f"{ITEM_SHARE} {PUPIL}", 9)
        for holder, used in ("", 8), (OUTSIDER, 7), (TEACHER, 3), (PUPIL, 2):
            self.settings.set(USAGE, "", f"{CHANNEL_SHARE} {holder}", used)
        self.assertEqual(largest_usage(self.settings, CHANNEL_SHARE), 3)


class PrivacyTests(AccessCase):
    def test_hidden_mutes_are_shown_to_staff_and_to_the_muted_account(self):
        mutes = {PUPIL: NOW, ROBOT: NOW + 1, "sem senha": NOW + 2}
        for name, until in mutes.items():
            self.settings.set(MUTED, CLASS, name, until)
        hide_mutes(self.settings, FORUM)
        for user, auth, names in (
            (ASSISTANT, AuthMethod.TOKEN, mutes),
            (ROBOT, AuthMethod.TOKEN, [PUPIL, ROBOT]),
            (PUPIL, AuthMethod.TOKEN, [PUPIL]),
            (PUPIL, AuthMethod.UNAUTHENTICATED, []),
            (ASSISTANT, AuthMethod.UNAUTHENTICATED, []),
            ("sem senha", AuthMethod.UNAUTHENTICATED, ["sem senha"]),
        ):
            self.assertEqual(visible_mutes(self.settings, FORUM, user, auth), {it: mutes[it] for it in names})

    def test_asker_is_forgotten_with_the_threads_last_post(self):
        for seq, kept_until in ("1", 5), ("2", 4), ("3", 3):
            self.settings.set(ASKER, FORUM, seq, Asker(PUPIL, kept_until))
        forget_expired_askers(self.settings, FORUM, 4)
        self.assertEqual([*self.settings.get_all(ASKER, FORUM)], ["1"])

    def test_erasure_replaces_exactly_its_names_in_the_audit_log(self):
        cases = (
            ((PUPIL, MUTED, OUTSIDER, 60), (ERASED_NAME, MUTED, OUTSIDER, 60)),
            ((OUTSIDER, MUTED, PUPIL, 60), (OUTSIDER, MUTED, ERASED_NAME, 60)),
            ((ROOT, DISPLAY_NAME, PUPIL, "José"), (ROOT, DISPLAY_NAME, ERASED_NAME, ERASED_NAME)),
            ((ROOT, DISPLAY_NAME, PUPIL, None), (ROOT, DISPLAY_NAME, ERASED_NAME, None)),
            ((ROOT, PINNED, "7", True), (ROOT, PINNED, "7", True)),
        )
        for clock, ((by, action, whom, value), _) in enumerate(cases):
            audit(self.settings, actor(by, clock=clock), action, "", whom, value)
        anonymize_entries(self.settings, {PUPIL, "7"})
        entries = [(it.by, it.action, it.whom, it.value) for it in self.settings.get_all(AUDIT_LOG).values()]
        self.assertEqual(entries, [after for _, after in cases])

    def test_contacts_are_those_with_whom_a_conversation_is_allowed(self):
        everybody = {ROOT, TEACHER, ASSISTANT, PUPIL, OUTSIDER, ROBOT}
        self.settings.set(APPROVED, CLASS, "", True)
        for rule, is_archived, expected in (
            (CONTACT_CLASSMATES, None, everybody - {OUTSIDER}),
            (CONTACT_TEACHERS, None, everybody - {OUTSIDER, ASSISTANT}),
            (CONTACT_CLASSMATES, True, everybody - {OUTSIDER, ASSISTANT}),
        ):
            self.settings.set(CONTACT_RULE, "", "", rule)
            self.settings.set(ARCHIVED, CLASS, "", is_archived)
            allowed = {it for it in everybody if allows_conversation(self.settings, rule, [ROBOT, it])}
            self.assertEqual((contacts_of(self.settings, ROBOT), allowed), (expected, expected), rule)
            self.assertIsNone(contacts_of(self.settings, TEACHER))


class ReviewerTests(AccessCase):
    def test_report_goes_to_the_moderators_unless_it_concerns_staff_or_a_webhook(self):
        for number, (channel, name, creator) in enumerate(
            ((FORUM, "um", ROBOT), (CLASS, "um", TEACHER), (FORUM, "dois", PUPIL), (FORUM, "dois", TEACHER))
        ):
            self.settings.set(WEBHOOK_CREATOR, channel, str(number), WebhookOrigin(name, creator))
        for stream, author, by_webhook, expected in (
            (FORUM, ROBOT, False, (FORUM, Accused(PUPIL))),
            (FORUM, ASSISTANT, False, ("", Accused(ASSISTANT))),
            (FORUM, ROOT, False, ("", Accused(ROOT))),
            (TEACHER, PUPIL, False, ("", Accused(PUPIL))),
            (FORUM, PUPIL, True, ("", Accused(PUPIL))),
            (FORUM, "um", True, ("", Accused(PUPIL))),
            (FORUM, "dois", False, ("", Accused(possible_creators=(TEACHER, PUPIL)))),
        ):
            routed = route_report(
                self.board, stream, author, 0.0, by_webhook=by_webhook, to_administrators=False
            )
            self.assertEqual(routed, expected, author)

    def test_neglected_reports_are_counted_by_their_current_queue(self):
        due = NOW - OVERDUE_DAYS * 86_400
        reports = (
            (PUPIL, due),
            (PUPIL, due - 1),
            (OUTSIDER, due - 1),
            (ASSISTANT, due - 1),
            (ROOT, 0),
            (ROOT, NOW),
        )
        for seq, (author, time) in enumerate(reports, 1):
            stored = StoredReport(TEACHER, author, time, "", FORUM, seq, TEACHER, "rude", time, False)
            self.settings.set(REPORT, FORUM, f"{seq} {author}", stored)
        self.assertEqual(
            neglected_reports(self.settings, NOW), {"unreviewable": 2, "overdue": {FORUM: 2, "": 1}}
        )
