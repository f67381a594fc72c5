"""The link with which somebody joined a space must not let them return after their removal."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.levels import SERVED_LEVEL
from tests.core.server.access.guest_case import JOIN_KEY, MEMBER_KEY, GuestCase
from tests.generated.board import OPERATOR, PASSWORD, CheckedBoard

COURSE = {"channel": "course", "whole_space": True}


class SuspendedLinkTests(GuestCase):
    def setUp(self):
        super().setUp()
        self.operate("set", setting="finalidade", value="escola")
        self.sign_up("eva", JOIN_KEY)

    def archive(self, *, is_archived):
        self.do("ana", "set", setting="arquivado", value=is_archived, **COURSE)

    def remove(self, user):
        self.do("root", "set", setting="banido", which=user, value=True)

    def link_works(self):
        return "erro" not in self.ask("check_link", key=JOIN_KEY)

    def test_removal_ends_the_link_of_an_archived_space(self):
        self.archive(is_archived=True)
        self.remove("eva")
        self.archive(is_archived=False)
        self.assertFalse(self.link_works())

    def test_erasure_ends_the_link_of_a_trashed_space_that_the_person_was_removed_from(self):
        self.do("ana", "set_roles", space="course", remove=["eva"])
        self.do("ana", "trash", **COURSE)
        self.operate("erase_user", which="eva")
        self.do("ana", "restore", channel="course")
        self.assertFalse(self.link_works())

    def test_demotion_ends_it_only_if_it_creates_members(self):
        for purpose, works in ("equipe", True), ("escola", False):
            self.mark("eva", is_guest=False)
            self.operate("set", setting="finalidade", value=purpose)
            self.archive(is_archived=True)
            self.mark("eva")
            self.archive(is_archived=False)
            self.assertEqual(self.link_works(), works, purpose)

    def test_links_of_active_spaces_and_of_other_peoples_spaces_stay(self):
        self.remove("eva")
        self.archive(is_archived=True)
        self.remove("bia")
        self.archive(is_archived=False)
        self.assertTrue(self.link_works())


class HeldUpgradeTests(SynchronousTestCase):
    def test_suspended_link_outlasts_a_removal_as_in_the_last_release(self):
        board = CheckedBoard(level=SERVED_LEVEL)
        board.do(OPERATOR, "create_link", kind="setup", key=MEMBER_KEY)
        board.do("root", "setup", key=MEMBER_KEY, password=PASSWORD, board_name="Lab", policy="convite")
        board.do("root", "create_space", space="course")
        board.do("root", "create_link", kind="join", space="course", key=JOIN_KEY)
        board.do("eva", "login", password=PASSWORD, invite=JOIN_KEY)
        board.do("root", "set", setting="arquivado", value=True, **COURSE)
        board.do("root", "set", setting="banido", which="eva", value=True)
        board.do("root", "set", setting="arquivado", value=False, **COURSE)
        self.assertEqual(board.do("root", "check_link", key=JOIN_KEY)["which"], "course")


class LeftSpaceTests(GuestCase):
    def test_removal_lists_the_link_of_a_space_that_the_person_has_read_and_left(self):
        self.sign_up("eva", JOIN_KEY)
        channel = self.do("ana", "add_space_channel", space="course", title="Chat")["channel"]
        self.do("ana", "publish", channel=channel, message="Welcome")
        self.do("eva", "set", setting="lido", which=channel, value=1)
        self.do("eva", "set_roles", space="course", remove=["eva"])
        for user, spaces in ("eva", ["course"]), ("bia", []):
            listed = self.do("root", "preview_removal", members=[user])["invitations"]
            self.assertEqual([link["space"] for link in listed], spaces)
