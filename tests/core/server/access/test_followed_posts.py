"""``changes`` gives a woken client the new posts of the channels that it follows, if it may read them."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.operations.feed import FOLLOWED_MAX
from bulletin.core.server.feed.query import OWN_POSTS_MAX
from tests.support.core_backed_board import CoreBoard


class FollowedPostsTests(SynchronousTestCase):
    def setUp(self):
        self.board = CoreBoard()
        self.ana, self.bia = ({"user": user, "token": self.board.account(user)} for user in ("ana", "bia"))
        for channel, is_private in (("geral", False), ("outro", False), ("nosso", True)):
            self.board.do("channel", **self.bia, channel=channel, private=is_private)
        self.board.do("set", **self.bia, **self.role("membro"))
        self.board.configure("politica", "convite")
        self.cursor = self.board.do("changes", **self.ana)["cursor"]

    def role(self, value):
        return {"setting": "papel", "channel": "nosso", "which": "ana", "value": value}

    def post(self, channel, text, **fields):
        self.board.do("publish", **self.bia, channel=channel, message=text, **fields)

    def request(self, *channels):
        fields = {"unpublished": True, "leitura": "local", "followed": "\n".join(channels)}
        return self.ana | fields | {"cursor": self.cursor}

    def events(self, *channels):
        reply = self.board.do("changes", **self.request(*channels))
        return [event for delivery in reply["deliveries"] for event in delivery["events"]]

    def test_followed_channels_have_the_historys_posts_and_others_are_stale(self):
        self.post("geral", "Quando?")
        self.post("geral", "Sexta", reply=1)
        self.post("outro", "oi")
        expected = [{"event": "post", "post": post} for post in self.board.posts("geral", **self.ana)]
        expected.append({"event": "stale", "channel": "outro", "seq": 1})
        self.assertEqual(self.events("geral", "missing"), expected)

    def test_channel_with_too_many_new_posts_is_stale(self):
        for _ in range(OWN_POSTS_MAX + 1):
            self.post("geral", "oi")
        self.assertEqual(
            self.events("geral"), [{"event": "stale", "channel": "geral", "seq": OWN_POSTS_MAX + 1}]
        )

    def test_removed_member_gets_no_later_text_even_if_the_request_was_under_way(self):
        self.post("nosso", "before")
        self.assertIn("before", str(self.events("nosso")))
        calls = [self.board.send("changes", **self.request("nosso"))]
        self.board.send("set", **self.bia, **self.role(None))
        calls.append(self.board.send("changes", **self.request("nosso")))
        self.post("nosso", "secret")
        self.board.until(lambda: all(call.reply for call in calls))
        self.assertNotIn("secret", str([call.reply for call in calls]))
        self.assertEqual(self.events("nosso"), self.events("missing"))

    def test_too_many_channels_are_refused(self):
        names = [f"channel{number}" for number in range(FOLLOWED_MAX + 1)]
        self.assertEqual(self.events(*names[1:]), [])
        self.assertEqual(self.board.ask("changes", **self.request(*names))["campo"], "followed")
