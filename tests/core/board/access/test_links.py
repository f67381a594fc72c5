"""When each kind of link works, up to its last moment, and who is told that it exists."""

from bulletin.core.board.access.grants import GrantKind, StoredGrant, grants_of
from bulletin.core.board.access.join_links import JoinLink, find_join_link, revoke_unauthorized_links
from bulletin.core.board.access.links import LinkKind, drop_unused_links, find_link
from bulletin.core.board.access.mailed_links import (
    DAY_SECONDS,
    LINK_INTERVAL_SECONDS,
    LINK_SECONDS,
    find_mailed_link,
    next_link_expiry,
    revoke_mailed_links,
)
from bulletin.core.board.mail_values import MailedLink, StoredEmail
from bulletin.core.board.setting_values import StoredLink, StoredToken, StoredWebhook
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ARCHIVED,
    CONTACT_CLASSMATES,
    CONTACT_RULE,
    EMAIL,
    INVITE,
    INVITE_ONLY,
    ISSUED_LINK,
    JOIN_LINK,
    LINK,
    MAIL_ON,
    MAILED_LINK,
    POLICY,
    TOKEN,
    WEBHOOK,
)
from tests.core.board.access.case import ASSISTANT, CLASS, FORUM, NOW, PUPIL, ROBOT, ROOT, TEACHER, AccessCase


def issue(settings, link):
    settings.set(ISSUED_LINK, link.space, link.id, True)
    link.store(settings)


class BoardLinkTests(AccessCase):
    def test_link_works_until_it_expires_and_after_its_use_only_for_that_request(self):
        link = StoredLink(LinkKind.RESET, PUPIL, ROOT, NOW)
        self.settings.set(LINK, "", "id", link)
        self.assertEqual([find_link(self.settings, "id", time) for time in (NOW - 0.5, NOW)], [link, None])
        self.settings.set(LINK, "", "id", used := link._replace(used_by=b"first"))
        found = [find_link(self.settings, "id", 0, request) for request in (b"first", b"second", b"")]
        self.assertEqual(found, [used, None, None])

    def test_only_one_users_unused_links_of_one_kind_are_dropped(self):
        link = StoredLink(LinkKind.RESET, ASSISTANT, ROOT, NOW)
        others = {"used": {"used_by": b"x"}, "namesake": {"user": TEACHER}, "setup": {"kind": LinkKind.SETUP}}
        for id_, difference in {"first": {}, **others, "last": {}}.items():
            self.settings.set(LINK, "", id_, link._replace(**difference))
        drop_unused_links(self.settings, LinkKind.RESET, ASSISTANT)
        self.assertCountEqual(self.settings.get_all(LINK), others)


class JoinLinkTests(AccessCase):
    def setUp(self):
        super().setUp()
        self.links = {
            user: JoinLink(CLASS, f"by {user}", user, NOW, 2)
            for user in ("", ROOT, TEACHER, ASSISTANT, PUPIL)
        }
        for link in self.links.values():
            issue(self.settings, link)

    def working(self, time=NOW - 0.5):
        return [
            user for user, link in self.links.items() if find_join_link(self.settings, link.id, time) == link
        ]

    def test_expiry_a_restriction_and_archiving_stop_links(self):
        self.assertEqual((self.working(), self.working(NOW)), ([*self.links], []))
        self.settings.set(CONTACT_RULE, "", "", CONTACT_CLASSMATES)
        self.assertEqual(self.working(), ["", ROOT, TEACHER])
        self.settings.set(ARCHIVED, CLASS, "", True)
        self.assertEqual(self.working(), [])

    def test_space_cannot_capture_the_boards_code_or_link(self):
        self.settings.set(INVITE, "", "", self.links[PUPIL].id)
        self.settings.set(LINK, "", self.links[ASSISTANT].id, StoredLink(LinkKind.INVITE, "", ROOT, NOW))
        self.assertEqual(self.working(), ["", ROOT, TEACHER])

    def test_only_those_who_may_invite_create_accounts_on_a_closed_board(self):
        for policy, creators in (None, [*self.links]), (INVITE_ONLY, ["", ROOT, TEACHER]):
            self.settings.set(POLICY, "", "", policy)
            self.assertEqual(
                [it.creator for it in self.links.values() if it.creates_accounts(self.settings)], creators
            )

    def test_links_stay_only_with_staff_and_administrators(self):
        for user in ROOT, TEACHER, ASSISTANT, PUPIL:
            revoke_unauthorized_links(self.settings, user)
        self.assertEqual(self.working(), ["", ROOT, TEACHER, ASSISTANT])


class MailedLinkTests(AccessCase):
    def setUp(self):
        super().setUp()
        self.settings.set(MAIL_ON, "", "", True)
        self.settings.set(EMAIL, PUPIL, "", StoredEmail("ze@school.invalid", True, key="key", resets=True))

    def issue(self, seconds):
        """Store a link if one may be mailed, and return for how long it is valid."""
        time = NOW + seconds
        if (expiry := next_link_expiry(self.settings, PUPIL, time)) is None:
            return None
        self.settings.set(MAILED_LINK, PUPIL, str(seconds), MailedLink(time, expiry))
        return expiry - time

    def test_links_are_spaced_and_the_days_last_one_lasts_until_the_next(self):
        for seconds, validity in (
            (0, LINK_SECONDS),
            (LINK_INTERVAL_SECONDS - 1, None),
            (LINK_INTERVAL_SECONDS, LINK_SECONDS),
            (7200, DAY_SECONDS - 7200),
            (DAY_SECONDS - 1, None),
            (DAY_SECONDS, LINK_SECONDS),
            (-DAY_SECONDS, LINK_SECONDS),  # The others were issued under a wrong date.
        ):
            self.assertEqual(self.issue(seconds), validity, seconds)

    def test_link_works_once_until_it_expires_or_its_user_is_promoted(self):
        self.settings.set(MAILED_LINK, PUPIL, "id", MailedLink(0, NOW, b"first"))
        link = StoredLink(LinkKind.RESET, PUPIL, PUPIL, NOW, b"first")
        for time, request, found in (NOW - 0.5, b"first", link), (NOW, b"first", None), (0, b"second", None):
            self.assertEqual(find_mailed_link(self.settings, "id", time, request), found)
        self.settings.set(ADMINISTRATOR, "", PUPIL, True)
        self.assertIsNone(find_mailed_link(self.settings, "id", 0, b"first"))

    def test_revocation_spares_the_kept_link_and_writes_each_row_once(self):
        for id_ in "abc":
            self.settings.set(MAILED_LINK, PUPIL, id_, MailedLink(0, NOW))
        self.board.rows.clear()
        for _ in range(2):
            revoke_mailed_links(self.settings, PUPIL, kept="b")
        self.assertEqual([id_ for id_ in "abc" if find_mailed_link(self.settings, id_, 0.5)], ["b"])
        self.assertEqual(len(self.board.rows), 2)


class GrantTests(AccessCase):
    def test_all_valid_grants_of_a_user_and_their_bots_are_listed_and_no_others(self):
        settings = self.settings
        settings.set(TOKEN, ROBOT, "id", StoredToken("bot", 10, NOW))
        for creator in ROBOT, TEACHER:
            settings.set(WEBHOOK, FORUM, f"by {creator}", StoredWebhook("aviso", creator, 20))
        for id_, creator, expiry in ("id", PUPIL, NOW + 1), ("expired", PUPIL, NOW), ("other", ROOT, NOW + 1):
            issue(settings, JoinLink(CLASS, id_, creator, expiry))
            settings.set(LINK, "", id_, StoredLink(LinkKind.INVITE, "", creator, expiry))
        for id_, used_by in ("reset", b""), ("used", b"x"):
            settings.set(LINK, "", id_, StoredLink(LinkKind.RESET, TEACHER, PUPIL, NOW + 2, used_by))
        expected = [
            StoredGrant((TOKEN, ROBOT, "id"), GrantKind.BOT, ROBOT, created_at=10),
            StoredGrant((LINK, "", "id"), GrantKind.INVITE, expires_at=NOW + 1),
            StoredGrant((JOIN_LINK, CLASS, "id"), GrantKind.JOIN, channel=CLASS, expires_at=NOW + 1),
            StoredGrant((LINK, "", "reset"), GrantKind.RESET, TEACHER, expires_at=NOW + 2),
            StoredGrant((WEBHOOK, FORUM, f"by {ROBOT}"), GrantKind.WEBHOOK, "aviso", FORUM, created_at=20),
        ]
        self.assertEqual(grants_of(settings, PUPIL, NOW), expected)
        self.assertEqual(len({grant.id for grant in expected}), len(expected))
