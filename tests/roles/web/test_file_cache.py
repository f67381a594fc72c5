"""Downloads share the bytes of a file, but not the permission to read it."""

from bulletin.core.wire.file_requests import Download
from bulletin.roles.web.file_cache import LIFETIME_SECONDS
from tests.core.server.case import BYTES, PHOTO
from tests.roles.web.test_feed import FeedTestCase


class FileCacheTests(FeedTestCase):
    def setUp(self):
        super().setUp()
        self.private_channel("nosso", "bia")
        self.upload(PHOTO, **self.ana)
        self.post(PHOTO, **self.ana, channel="nosso")

    def get(self, who, **headers):
        self.board.operations.clear()
        return self.request(f"/api/file/{PHOTO}/a", Authorization=f"Bearer {who['token']}", **headers)

    def test_cached_file_costs_one_request_which_refuses_a_removed_member(self):
        for who, wait, requests in ((self.ana, 0, 2), (self.bia, 0, 1), (self.bia, LIFETIME_SECONDS + 1, 2)):
            self.reactor.advance(wait)
            self.assertEqual((self.get(who).body, self.board.operations.count(Download)), (BYTES, requests))
        self.change(self.ana, "papel", None, channel="nosso", which="bia")
        self.assertEqual(self.get(self.bia).status, 403)
        self.done("delete", **self.ana, channel="nosso", seq=1)
        self.assertEqual(self.get(self.ana).status, 404)

    def test_weak_and_listed_validators_match(self):
        for tags, status in ((f'W/"{PHOTO}"', 304), (f'"a","{PHOTO}"', 304), ("*", 304), ('"a"', 200)):
            self.assertEqual(self.get(self.bia, If_None_Match=tags).status, status)
