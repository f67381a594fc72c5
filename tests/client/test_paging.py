from itertools import count
from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from bulletin.client import paging


class FetchPagesTests(SynchronousTestCase):
    def fetch_all(self, reply):
        """Return the names on each page, given a function from ``after`` to a page's names and ``more``."""

        async def fetch(after):
            names, more = reply(after)
            return SimpleNamespace(items=[SimpleNamespace(name=name) for name in names], more=more)

        pages = self.successResultOf(paging.fetch_pages(fetch, lambda page: page.items))
        return ["".join(item.name for item in page.items) for page in pages]

    def test_each_page_follows_the_last_name_of_the_one_before(self):
        replies = {"": ("ba", True), "a": ("dc", True), "c": ("e", False)}
        self.assertEqual(self.fetch_all(replies.get), ["ba", "dc", "e"])

    def test_listing_ends_although_a_broker_always_reports_more(self):
        self.assertEqual(self.fetch_all(lambda _: ("", True)), [""])
        self.assertEqual(self.fetch_all(lambda _: ("a", True)), ["a", "a"])
        self.patch(paging, "USERS_MAX", 3)
        numbers = count()
        self.assertEqual(self.fetch_all(lambda _: (str(next(numbers)), True)), ["0", "1", "2"])
