"""Tests of `Board` that need no board."""

from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from bulletin.client import api
from bulletin.client.api import Board
from bulletin.core.operations.replies import Posted, Receipt


class SecretTests(SynchronousTestCase):
    def test_post_carries_the_default_edit_secret_only_if_its_id_looks_library_generated(self):
        sent = []

        async def echo(request, **options):
            sent.append(request)
            return Posted(options["id"], 1, Receipt(1, 1, b""))

        board = Board(SimpleNamespace(ask=echo), "robo", default_secret="of this machine")
        for id_, secret in (("job 7", ""), ("42:7", ""), ("1b2c3d4e5f607182:3", "of this machine")):
            self.successResultOf(board.publish("geral", "oi", id=id_))
            self.assertEqual(sent.pop().secret, secret)


class ListTests(SynchronousTestCase):
    NAMES = tuple(f"name{number}" for number in range(7))

    def setUp(self):
        self.pages = 0
        self.board = Board(SimpleNamespace(ask=self.page_of_three), "robo")

    async def page_of_three(self, request, **_options):
        self.pages += 1
        rest = self.NAMES[self.NAMES.index(request.after) + 1 if request.after else 0 :]
        return SimpleNamespace(names=rest[:3], seqs=(0,) * len(rest[:3]), more=len(rest) > 3)

    def test_listing_of_users_stops_at_the_most_that_a_board_can_have(self):
        self.patch(api, "USERS_MAX", 3)
        self.assertEqual((tuple(self.successResultOf(self.board.users())), self.pages), (self.NAMES[:3], 1))

    def test_most_limits_the_names_and_the_pages_that_are_fetched(self):
        for method in (self.board.users, self.board.channels):
            for most, pages in ((0, 0), (1, 1), (3, 1), (4, 2), (7, 3), (8, 3), (None, 3)):
                self.pages = 0
                names = tuple(self.successResultOf(method(most=most)))
                self.assertEqual((names, self.pages), (self.NAMES[:most], pages))
