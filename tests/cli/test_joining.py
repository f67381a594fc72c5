"""The terminal's side of a board where people join their channels."""

from bulletin.cli.profile import notification_levels
from bulletin.core.board.attention import OUTSIDE
from tests.core.server.access.joining_case import JoiningCase


class LevelTests(JoiningCase):
    def level(self, channel="project"):
        return notification_levels(self.own("ana")).get(channel)

    def test_terminal_knows_where_the_user_is_outside(self):
        self.do("ana", "channel", channel="closed", private=True)
        self.assertEqual(
            [self.level(each) for each in ("project", "salaries", "closed")], [OUTSIDE, None, None]
        )
        for chosen, level in (("nada", OUTSIDE), ("tudo", "tudo"), (None, OUTSIDE)):
            self.choose("ana", chosen)
            self.assertEqual(self.level(), level)
        self.change("root", "para_todos")
        self.assertIsNone(self.level())
