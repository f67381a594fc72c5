"""Tests that the web role sends the small writes of several visitors together."""

from bulletin.core.operations import request_codec
from bulletin.core.operations.table import BACKGROUND_DELAY_SECONDS, Write
from tests.support.fake_browser import WebTestCase


class GroupCommitTests(WebTestCase):
    def setUp(self):
        super().setUp()
        self.sent = []
        self.board.answer = self.record

    def record(self, body):
        incoming = request_codec.read(body)
        if isinstance(incoming.request, Write):
            self.sent.append((incoming.request.user, incoming.is_for_leader))
        return b""

    def save_positions(self, *users):
        for user in users:
            self.request("/api/set", body={"user": user, "setting": "lido", "which": "geral", "value": 1})

    def test_overlapping_writes_wait_for_each_other_and_say_so(self):
        self.save_positions("ana", "bia", "caio")
        self.assertEqual(self.sent, [("ana", False)])
        self.pass_time(BACKGROUND_DELAY_SECONDS + 0.05)
        self.assertEqual(self.sent[1:], [("bia", True), ("caio", True)])

    def test_post_takes_them_along_in_order(self):
        self.save_positions("ana", "bia")
        self.request("/api/publish", body={"user": "caio", "channel": "geral", "message": "oi"})
        self.assertEqual([user for user, _ in self.sent], ["ana", "bia", "caio"])

    def test_post_goes_straight_to_the_leader(self):
        self.request("/api/publish", body={"user": "caio", "channel": "geral", "message": "oi"})
        self.assertEqual(self.sent, [("caio", True)])

    def test_writes_of_one_visitor_do_not_wait(self):
        self.save_positions("ana", "ana")
        self.assertEqual(self.sent, [("ana", False)] * 2)
