"""Tests polls and group conversations over HTTP, against the real server logic."""

from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import WebTestCase


class ConversationTests(WebTestCase):
    make_board = CoreBoard

    def test_form_repeats_a_field_for_each_item_of_a_list(self):
        self.board.do("channel", channel="geral")
        form = b"user=ana&channel=geral&"
        self.request("/api/poll", body=form + b"question=Ano&options=2026&options=2027&multiple=true")
        for choices, counts in (
            (b"options=2", [0, 1]),
            (b"opcoes=1&opcoes=2", [1, 1]),
            (b"options=", [0, 0]),
        ):
            self.assertEqual(self.request("/api/vote", body=form + b"seq=1&" + choices).status, 200)
            (post,) = self.request("/api/threads?channel=geral&open=true&limit=1").json["messages"]
            self.assertEqual(
                (post["enquete"]["opcoes"], post["enquete"]["contagens"]), (["2026", "2027"], counts)
            )
