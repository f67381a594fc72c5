"""Tests for pins, announcement channels, threads, the list of files, and the filters of a search."""

from tests.core.server.case import PHOTO
from tests.core.server.set_up_case import SetUpBoardTestCase


class PinTests(SetUpBoardTestCase):
    def test_latest_pin_comes_first_and_deleted_posts_leave_the_pins(self):
        for text in "abc":
            self.say(self.bia, text)
        self.refused("sem_permissao", "pin", **self.bia, channel="geral", seq=1)
        for seq in (3, 1, 2):
            self.done("pin", **self.ana, channel="geral", seq=seq)
        self.assertEqual(self.listed("pins", self.caio, channel="geral"), ["b", "a", "c"])
        self.done("pin", **self.ana, channel="geral", seq=1, remove=True)
        self.done("delete", **self.bia, channel="geral", seq=2)
        self.assertEqual(self.done("settings", channel="geral")["settings"]["fixados"], [3])
        for seq in (2, 4):
            self.refused("mensagem_inexistente", "pin", **self.ana, channel="geral", seq=seq)

    def test_new_channel_inherits_nothing_from_a_deleted_one_of_its_name(self):
        self.say(self.ana, "@bia secret", reply=self.say(self.ana, "first"))
        self.done("pin", **self.ana, channel="geral", seq=1)
        self.change(self.ana, "anuncios", True, channel="geral")
        self.change(self.bia, "avisos", "nada", which="geral")
        self.change(self.ana, "removido", True, channel="geral")
        self.done("channel", channel="geral")
        self.say(self.caio, "new")
        self.assertEqual(self.listed("pins", self.caio, channel="geral"), [])
        self.assertEqual(self.listed("mentions", self.bia), [])
        self.assertEqual(self.done("settings", **self.bia)["settings"]["avisos"], {})
        self.assertEqual(self.done("reply_counts", channel="geral")["replies"], {})

    def test_in_an_announcement_channel_members_only_react(self):
        key = "bib_" + "k" * 32
        old = self.say(self.bia, "before")
        self.done("create_webhook", **self.ana, channel="geral", name="ci", key=key)
        self.change(self.ana, "anuncios", True, channel="geral")
        answer = self.ask("publish", **self.bia, channel="geral", message="oi")
        self.assertEqual((answer["erro"], answer["motivo"]), ("sem_permissao", "anuncios"))
        self.refused("sem_permissao", "edit", **self.bia, channel="geral", seq=old, message="rewritten")
        self.assertFalse(self.done("settings", **self.bia, channel="geral")["settings"]["pode_publicar"])
        self.done("react", **self.caio, channel="geral", seq=self.say(self.ana, "exam"), emoji="👍")
        self.done("hook", user="ci", channel="geral", message="built", token=key)
        self.change(self.ana, "papel", "moderador", channel="geral", which="bia")
        self.say(self.bia, "now")
        self.change(self.ana, "anuncios", None, channel="geral")
        self.say(self.caio, "again")


class FindingTests(SetUpBoardTestCase):
    def test_two_discussions_in_one_channel_are_separate_threads(self):
        for text, reply in (("a", 0), ("b", 0), ("a1", 1), ("b1", 2), ("a2", 3), ("a3", 1), ("c", 0)):
            self.say(self.bia, text, reply=reply)
        self.assertEqual(self.done("reply_counts", channel="geral")["replies"], {"1": 3, "2": 1})
        self.assertEqual(self.done("reply_counts", channel="geral", since=1, before=3)["replies"], {"2": 1})
        for seq in (1, 5):
            self.assertEqual(
                self.listed("thread", self.caio, channel="geral", seq=seq), ["a", "a1", "a2", "a3"]
            )
        page = self.done("thread", channel="geral", seq=1, since=1, limit=2)
        self.assertEqual(([post["seq"] for post in page["messages"]], page["more"]), ([3, 5], True))
        for bounds, expected in (
            ({"before": 2**53}, ([6, 5], True)),
            ({"before": 5}, ([3, 1], False)),
            ({"before": 1}, ([], False)),
            ({"since": 1, "before": 6}, ([3, 5], False)),
        ):
            page = self.done("thread", channel="geral", seq=3, limit=2, **bounds)
            self.assertEqual(([post["seq"] for post in page["messages"]], page["more"]), expected)
        self.assertEqual(self.done("reply_counts", channel="geral", up_to=3)["replies"], {"1": 1})
        self.done("delete", **self.bia, channel="geral", seq=3)
        self.assertEqual(self.done("reply_counts", channel="geral")["replies"], {"1": 2, "2": 1})

    def test_unread_lists_own_and_deleted_posts_of_readable_channels_on_request(self):
        self.private_channel("notas")
        self.done("delete", **self.ana, channel="notas", seq=self.say(self.ana, "a", "notas"))
        for who in (self.bia, self.ana, self.bia, self.ana, self.caio):
            self.say(who, "@bia")
        self.done("delete", **self.ana, channel="geral", seq=4)
        self.change(self.bia, "lido", 1, which="geral")

        def unread(who, **fields):
            channels = self.done("unread", **who, **fields)["channels"]
            return [(one["channel"], one["mentions"], one.get("uncounted")) for one in channels]

        self.assertEqual(unread(self.bia), [("geral", [2, 5], None)])
        self.assertEqual(unread(self.bia, uncounted=True), [("geral", [2, 5], [3, 4])])
        self.assertEqual(unread(self.caio, uncounted=True), [("geral", [], [4, 5])])

    def test_unread_tells_the_thread_of_each_mention_on_request(self):
        first, second = self.say(self.bia, "followed"), self.say(self.bia, "also followed")
        answer = self.say(self.ana, "@bia", reply=first)
        self.say(self.caio, "indirect", reply=self.say(self.ana, "direct", reply=second))
        self.say(self.caio, "indirect", reply=answer)
        other = self.say(self.ana, "@bia")
        self.say(self.caio, "@bia", reply=other)
        [unread] = self.done("unread", **self.bia, uncounted=True)["channels"]
        self.assertEqual(unread["mentions"], [3, 4, 5, 6, 7, 8])
        self.assertEqual(unread["roots"], [first, second, second, first, other, other])
        self.assertNotIn("roots", self.done("unread", **self.bia)["channels"][0])

    def test_filters_work_as_people_type_them_or_report_their_problem(self):
        self.private_channel("notas")
        self.change(self.bia, "apelido", "Júlia Souza")
        self.change(self.caio, "apelido", "Júlia Lima")
        for channel in ("festa", "dúvidas", "sala 3"):
            self.done("channel", channel=channel, **self.ana)
        self.change(self.ana, "titulo", "Forró de São João", channel="festa")
        key = "bib_" + "k" * 32
        self.done("create_webhook", channel="sala 3", name="Alertas", key=key, **self.ana)
        self.done("hook", user="Alertas", token=key, channel="sala 3", message="bolo d")
        self.say(self.ana, "bolo c", "dúvidas")
        self.say(self.caio, "bolo b", "festa")
        self.say(self.bia, "bolo a")

        def search(text, **fields):
            page = self.done("search", text=text, **self.caio, **fields)
            problems = [each["problema"] for each in page.get("filtros", ()) if "problema" in each]
            return "".join(post["message"][-1] for post in page["messages"]), problems

        for found, texts in {
            "a": (
                "bolo from: bia",
                "De: @Bia bolo",
                "from：bia,",
                "from:«Júlia Souza»",
                "from:'julia souza'",
            ),
            "b": (
                'from:"Júlia Li',
                "from:julia li bolo",
                "em:forro de sao joao",
                'in: #"FORRÓ" de:caio de:bia',
            ),
            "c": ("in:duvidas", "IN:#Dúvidas.", "in:du\u0301v bolo", '"bolo" ' * 9 + "in:duvidas"),
            "d": ("from:alertas", "from:aler", "in:sala 3 bolo", "in: sala from: ALERTAS"),
            "ab": ("in:geral in:festa", "bolo from:bia from:caio", "in:geral, em: festa"),
        }.items():
            for text in texts:
                self.assertEqual(search(text), (found, []), text)
        for text, problem in (
            ("bolo from:", "sem_nome"),
            ("from: in:geral", "sem_nome"),
            ('in:""', "sem_nome"),
            ("bolo from: zé", "usuario_inexistente"),
            ("from:" + "x" * 60_000, "usuario_inexistente"),
            ("in:geral in:praia", "canal_inexistente"),
            ("in:notas", "canal_inexistente"),
            ("in:not", "canal_inexistente"),
            ("from:júlia bolo", "ambiguo"),
            ("from:bia " * 20, "filtros_demais"),
        ):
            self.assertEqual(search(text), ("", [problem]), text)
        self.assertEqual(search("in:festa", channel="geral"), ("b", ["outro_canal"]))
        self.assertEqual(search("in:geral", channel="geral"), ("a", []))

    def test_search_filters_by_author_and_channel_and_files_are_listed(self):
        self.private_channel("notas")
        self.change(self.bia, "apelido", "Bia Souza")
        self.change(self.ana, "apelido", "Júlia da Silva")
        self.change(self.caio, "apelido", "Júlio")
        self.say(self.bia, "prova de bia")
        self.say(self.ana, "prova from:nobody")
        self.say(self.ana, "prova secreta", "notas")
        self.upload(PHOTO, **self.caio)
        self.post(PHOTO, **self.caio)
        for who, text, found in (
            (self.ana, "prova from:ANA", ["prova secreta", "prova from:nobody"]),
            (self.ana, "in:#Notas prova", ["prova secreta"]),
            (self.ana, "em:notas", ["prova secreta"]),
            (self.caio, 'de:"bia souza"', ["prova de bia"]),
            (self.caio, "from:@ana", ["prova from:nobody"]),
            (self.ana, "from:Julia da Silva secreta in:notas", ["prova secreta"]),
            (self.caio, "from:@julia prova", ["prova from:nobody"]),
            (self.caio, "from:juli prova", []),  # two people's names begin like that
            (self.caio, "from:nobody", ["prova from:nobody"]),
            (self.caio, '"prova from:bia "', []),
            (self.caio, "in:notas", []),
        ):
            self.assertEqual(self.listed("search", who, text=text), found, text)
        for service, fields in (("files", {"channel": "geral"}), ("search", {"text": "from:caio"})):
            (post,) = self.done(service, **fields)["messages"]
            self.assertEqual(post["arquivos"][0]["id"], PHOTO)
