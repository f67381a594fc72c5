"""Tests of the search filters for oneself, contents, dates and private conversations."""

from datetime import UTC, datetime
from math import isinf

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.settings import DISPLAY_NAME
from bulletin.core.server.reading import search_filters
from bulletin.core.server.reading.search_dates import DateFilters, user_zone
from tests.core.server.set_up_case import SetUpBoardTestCase

LINK = "prova https://example.org"


class LaterYearTests(SetUpBoardTestCase):
    def found(self, text):
        return [post["channel"] for post in self.done("search", **self.bia, text=f"{text} exam")["messages"]]

    def test_a_whole_name_means_that_class_and_a_part_means_the_live_one(self):
        old, new = "Physics 9B", "Physics 9B 2028 morning"
        for space in old, new:
            self.done("create_space", **self.bia, space=space)
            self.say(self.bia, "exam", space)
        self.assertEqual((self.found("in:Physics"), self.found(f"in:{new}")), ([], [new]))
        self.change(self.bia, "arquivado", True, channel=old, whole_space=True)
        for folded in 300, 1:
            self.patch(search_filters, "_FOLDED_CHANNELS_MAX", folded)
            for name in new, "Physics 9B 2028", "Physics", "phy", "9B":
                self.assertEqual(self.found(f"in:{name}"), [new], name)
            self.assertEqual(self.found(f"in:{old}"), [old])

    def test_a_part_of_a_name_means_the_person_who_is_still_there(self):
        self.token("bianca")
        self.say(self.bia, "exam")
        self.assertEqual(self.found("from:bi"), [])
        self.change(self.ana, "banido", True, which="bianca")
        self.assertEqual(self.found("from:bi"), ["geral"])


class FilterTests(SetUpBoardTestCase):
    """The simulated clock shows 2023-11-14, at about 22:30 UTC."""

    def setUp(self):
        super().setUp()
        self.say(self.ana, LINK)
        self.say(self.bia, "prova")
        for who, to in ((self.ana, "bia"), (self.bia, "ana"), (self.ana, "caio"), (self.caio, "bia")):
            self.done("message", **who, dst=to, message=f"{who['user']}>{to}")

    def test_has_link_finds_what_the_page_shows_as_a_link(self):
        for text in "forms.gle/abc", "np.pi/2", "`self.net/total`", "https://:", "WWW.example.org":
            self.say(self.ana, text)
        found = self.listed("search", self.bia, text="has:link")
        self.assertEqual(found, ["WWW.example.org", "forms.gle/abc", LINK])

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
            (
                (
                    "before:2023-11-14",
                    "depois:hoje",
                    "after:9999-12-31",
                    "before:0001-01-01",
                    "after:2023-11-14",
                ),
                [],
            ),
            (
                ("antes:2024-1-1", "antes:31/12", "before:12/31", "antes:1º.1.24"),
                ["caio>bia", "bia>ana", "ana>bia", "prova", LINK],
            ),
        ):
            for text in texts:
                page = self.done("search", **self.bia, text=text)
                self.assertEqual([post["message"] for post in page["messages"]], expected, text)
                self.assertFalse(any(each.get("problema") for each in page["filtros"]), text)

    def test_dates_are_in_the_users_time_zone(self):
        for offset, count in ((-180, 0), (180, 2)):
            found = self.listed("search", self.bia, text="prova after:2023-11-14", utc_offset=offset)
            self.assertEqual(len(found), count)

    def test_known_zone_name_replaces_the_offset(self):
        for zone, count in (("America/Sao_Paulo", 0), ("Mars/Olympus", 2)):
            found = self.listed("search", self.bia, text="prova depois:14/11", utc_offset=180, time_zone=zone)
            self.assertEqual(len(found), count)

    def test_author_is_found_by_any_part_of_the_name(self):
        self.change(self.ana, DISPLAY_NAME, "Rita Lima Prado")
        self.change(self.bia, DISPLAY_NAME, "Pradolina Lima Conceição")
        for name, text in (("Prado", LINK), ("Rita Prado", LINK), ("lima prado", LINK), ("conceic", "prova")):
            self.assertEqual(self.listed("search", self.bia, text=f"de:{name} prova"), [text], name)
        self.assertEqual(self.done("search", **self.bia, text="de:Lima")["filtros"][0]["problema"], "ambiguo")

    def test_attachments_are_selected_by_kind(self):
        files = {
            "tem:fotos": ("a.JPG", "application/octet-stream"),
            "tem:áudio": ("a.webm", "audio/webm"),
            "has:video": ("a.webm", "video/webm"),
            "has:pdf": ("png.pdf", "application/pdf"),
        }
        for number, (text, (name, type_)) in enumerate(files.items()):
            self.upload(f"{number:032}", **self.ana)
            self.say(self.ana, text, files=[{"id": f"{number:032}", "name": name, "type": type_}])
        for text in files:
            self.assertEqual(self.listed("search", self.bia, text=text), [text])

    def test_visitor_finds_no_private_message(self):
        self.assertEqual(self.listed("search", {}, text="in:@bia"), [])

    def test_unknown_value_is_reported(self):
        page = self.done("search", **self.bia, text="has:cat before:03/04/2024 antes:31/02/2024")
        problems = [each["problema"] for each in page["filtros"]]
        self.assertEqual(problems, ["conteudo_desconhecido", "data_invalida", "data_invalida"])


class DateTests(SynchronousTestCase):
    def period(self, today, after, before, zone="UTC"):
        dates = DateFilters(datetime.fromisoformat(f"{today}T12:00Z").timestamp(), user_zone(zone, 0))
        dates.add(before, is_before=True, is_day_first=True)
        dates.add(after, is_before=False, is_day_first=True)
        return [f"{datetime.fromtimestamp(end, UTC):%F %H}" for end in dates.period() if not isinf(end)]

    def test_missing_year_is_inferred(self):
        for today, after, before, expected in (
            ("2026-12-30", "", "31/12", ["2026-12-31 00"]),
            ("2027-01-05", "", "31/12", ["2026-12-31 00"]),
            ("2026-11-05", "", "1/3", ["2026-03-01 00"]),
            ("2026-04-05", "1/3", "31/12", ["2026-03-02 00", "2026-12-31 00"]),
            ("2026-12-30", "20/12", "10/01", ["2026-12-21 00", "2027-01-10 00"]),
            ("2026-12-30", "1/3", "1/4/2024", ["2024-03-02 00", "2024-04-01 00"]),
            ("2026-12-30", "29/02", "", ["2024-03-01 00"]),
        ):
            self.assertEqual(self.period(today, after, before), expected)

    def test_each_day_has_its_own_utc_offset(self):
        for zone, after, before, expected in (
            ("Europe/Lisbon", "15/01", "15/07", ["2026-01-16 00", "2026-07-14 23"]),
            ("Europe/Lisbon", "29/03", "26/10", ["2026-03-29 23", "2026-10-26 00"]),
            # 4 November began at 01:00.
            ("America/Sao_Paulo", "3/11/2018", "5/11/2018", ["2018-11-04 03", "2018-11-05 02"]),
        ):
            self.assertEqual(self.period("2026-12-30", after, before, zone), expected)
