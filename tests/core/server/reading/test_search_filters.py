"""Tests of the search filters for oneself, contents, dates and private conversations."""

from tests.core.server.set_up_case import SetUpBoardTestCase

LINK = "prova https://example.org"


class FilterTests(SetUpBoardTestCase):
    """The simulated clock shows 2023-11-14, at about 22:30 UTC."""

    def setUp(self):
        super().setUp()
        self.say(self.ana, LINK)
        self.say(self.bia, "prova")
        for who, to in ((self.ana, "bia"), (self.bia, "ana"), (self.ana, "caio"), (self.caio, "bia")):
            self.done("message", **who, dst=to, message=f"{who['user']}>{to}")

    def test_each_filter_selects_its_posts_in_both_languages(self):
        for texts, expected in (
            (("from:me", "de:eu", "DE:mim"), ["bia>ana", "prova"]),
            (("has:link", "tem:links prova"), [LINK]),
            (("has:file", "tem:arquivo"), []),
            (("in:@Ana", 'em:@"ana"'), ["bia>ana", "ana>bia"]),
            (("in:@caio in:geral",), ["caio>bia", "prova", LINK]),
            (
                ("prova before:2023-11-15", "prova depois:13/11/2023", "prova after:yesterday"),
                ["prova", LINK],
            ),
            (("before:2023-11-14", "depois:hoje", "after:2023-11-14"), []),
            (("antes:2024-1-1",), ["caio>bia", "bia>ana", "ana>bia", "prova", LINK]),
        ):
            for text in texts:
                page = self.done("search", **self.bia, text=text)
                self.assertEqual([post["message"] for post in page["messages"]], expected, text)
                self.assertFalse(any(each.get("problema") for each in page["filtros"]), text)

    def test_dates_are_in_the_users_time_zone(self):
        for offset, count in ((-180, 0), (180, 2)):
            found = self.listed("search", self.bia, text="prova after:2023-11-14", utc_offset=offset)
            self.assertEqual(len(found), count)

    def test_visitor_finds_no_private_message(self):
        self.assertEqual(self.listed("search", {}, text="in:@bia"), [])

    def test_unknown_value_is_reported(self):
        page = self.done("search", **self.bia, text="has:cat before:03/04/2024 antes:31/02/2024")
        problems = [each["problema"] for each in page["filtros"]]
        self.assertEqual(problems, ["conteudo_desconhecido", "data_invalida", "data_invalida"])
