"""``preview_change`` counts the posts that a change would publish or delete."""

from bulletin.core.board.settings import PURGED
from tests.core.server.access.guest_case import GuestCase

HERE = {"channel": "diary"}


class CountTests(GuestCase):
    """The private channel "diary" has three posts that are ten days old, and two new ones."""

    def setUp(self):
        super().setUp()
        self.do("ana", "channel", private=True, **HERE)
        for text in "abc":
            self.do("ana", "publish", message=text, **HERE)
        self.skip_days(10)
        for text in "de":
            self.do("ana", "publish", message=text, **HERE)

    def preview(self, user="ana", **fields):
        reply = self.do(user, "preview_change", **HERE, **fields)
        return reply.get("published_posts"), reply.get("deleted_posts"), reply["publishes"], reply["deletes"]

    def deleted_by(self, **limits):
        _, count, _, deletes = self.preview(**limits)
        self.assertEqual(deletes, count > 0)
        return count

    def test_only_making_a_private_channel_public_publishes(self):
        self.assertEqual(self.preview(private=False), (5, 0, True, False))
        self.assertEqual(self.preview(private=True), (0, 0, False, False))
        self.do("ana", "set", setting="privado", value=False, **HERE)
        self.assertEqual(self.preview(private=False), (0, 0, False, False))

    def test_limits_count_the_posts_beyond_them(self):
        self.assertEqual([self.deleted_by(keep_days=days) for days in (0, 9, 11)], [0, 3, 0])
        self.assertEqual([self.deleted_by(keep_posts=posts) for posts in (0, 1, 4, 5, 99)], [0, 4, 1, 0, 0])
        self.assertEqual([self.deleted_by(keep_days=9, keep_posts=posts) for posts in (1, 4)], [4, 3])

    def test_deleted_posts_do_not_count_and_edited_ones_do(self):
        self.do("ana", "delete", seq=1, **HERE)
        self.do("ana", "edit", seq=2, message="B", **HERE)
        self.assertEqual(self.preview(private=False, keep_days=9), (4, 2, True, True))
        self.assertEqual(self.deleted_by(keep_posts=4), 0)
        self.do("root", "delete_recent", which="ana")
        self.assertEqual(self.preview(private=False, keep_posts=1), (2, 2, True, True))

    def test_count_is_what_the_limit_then_deletes(self):
        expected = self.deleted_by(keep_posts=2)
        self.do("ana", "set", setting="guardar_posts", value=2, **HERE)
        self.assertEqual(self.deleted_by(keep_posts=2), 0)  # A script may repeat the command at any time.
        self.cluster.until(lambda: self.settings.get(PURGED, "diary"), 120)
        self.assertEqual(len(self.do("ana", "history", **HERE)["messages"]), 5 - expected)
        self.assertEqual(self.preview(private=False, keep_posts=1), (2, 1, True, True))

    def test_administrator_outside_is_told_no_numbers(self):
        self.assertEqual(self.preview("root", private=False, keep_days=9), (None, None, True, True))
        self.assertEqual(self.preview("root", keep_days=11), (None, None, False, False))
