"""Tests of the quoted posts that accompany a page."""

from bulletin.core.board.reading.history import QUOTE_CHARACTERS_MAX
from tests.core.server.set_up_case import SetUpBoardTestCase


class QuoteTests(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.say(self.ana, "x" * 60_000)
        for parent in (1, 2, 1, 1, 4):
            self.say(self.ana, "resposta", reply=parent)

    def assert_quoted(self, expected, quotes=True):
        for operation in ("history", "thread"):
            page = self.done(operation, **self.bia, channel="geral", seq=3, since=2, quotes=quotes)
            self.assertEqual([(post["seq"], post["message"]) for post in page.get("quoted", ())], expected)

    def test_quote_lists_only_the_first_of_many_long_file_names(self):
        files = [{"id": f"{number:032x}", "name": "n" * 1000, "type": "text/plain"} for number in range(5)]
        for file in files:
            self.done("upload", **self.ana, file=file["id"], size=1, part=1, data="eA==")
        self.say(self.ana, "anexos", files=files)
        self.say(self.ana, "ok", reply=7)
        (quote,) = self.done("history", **self.bia, channel="geral", since=7, quotes=True)["quoted"]
        self.assertEqual([file["id"] for file in quote["arquivos"]], [files[0]["id"]])

    def test_each_parent_outside_the_page_comes_once_on_request(self):
        self.assert_quoted([(1, "x" * QUOTE_CHARACTERS_MAX), (2, "resposta")])
        self.assert_quoted([], quotes=False)

    def test_removed_text_is_not_quoted(self):
        self.done("delete", **self.ana, channel="geral", seq=2)
        self.change(self.ana, "guardar_posts", 5, channel="geral")
        self.cluster.until(lambda: len(self.page()) == 5, 120)
        self.assert_quoted([(2, self.page()[0]["message"])])
