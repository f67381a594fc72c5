"""``mine`` and ``which`` answer without listing other people's channels."""

from bulletin.core.server.reading import queries
from tests.core.server.case import AWKWARD_CHANNEL
from tests.core.server.set_up_case import SetUpBoardTestCase

PUBLIC = "geral", AWKWARD_CHANNEL


class OwnChannelTests(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.private_channel("turma", "bia")
        self.private_channel("Notas")
        self.done("channel", **self.caio, channel="livre")

    def mine(self, who, **fields):
        return self.done("channels", **who, mine=True, **fields)["channels"]

    def test_mine_follows_every_change_of_access(self):
        self.assertEqual(self.mine(self.bia), [*PUBLIC, "turma", "livre"])
        for channel, setting, value, expected in (
            ("Notas", "privado", None, "turma Notas livre"),
            ("livre", "privado", True, "turma Notas"),
            ("livre", "papel", "membro", "turma Notas livre"),
            ("turma", "papel", None, "Notas livre"),
            ("livre", "removido", True, "Notas"),
            ("Notas", "removido", True, ""),
        ):
            self.change(self.ana, setting, value, channel=channel, which="bia")
            self.assertEqual(self.mine(self.bia), [*PUBLIC, *expected.split()])
        self.done("channel", **self.caio, channel="livre")
        self.assertEqual(self.mine(self.bia), [*PUBLIC, "livre"])

    def test_a_name_without_its_token_gets_only_public_channels(self):
        self.assertEqual(self.mine({"user": "bia"}), [*PUBLIC, "livre"])

    def test_pages(self):
        self.patch(queries, "LIST_BYTES_MAX", 1)
        first = self.done("channels", **self.bia, mine=True)
        self.assertEqual((first["channels"], first["more"]), (["geral"], True))
        self.change(self.ana, "removido", True, channel="turma")
        self.assertEqual(self.mine(self.bia, since="turma"), ["livre"])
        self.assertEqual(self.mine(self.bia, since="nenhum"), [])

    def test_settings_differ_only_in_the_private_channels(self):
        full, own = (self.done("settings", **self.bia, mine=mine)["settings"] for mine in (False, True))
        self.assertEqual(full["privados"], ["turma", "Notas"])
        self.assertEqual(own, full | {"privados": ["turma"]})

    def test_which_tells_an_unreadable_channel_from_an_absent_one(self):
        for user in ("dora", "eva"):
            self.token(user)
        group = self.done("group", **self.ana, members=["dora", "eva"])["channel"]
        for name, expected in (
            ("turma", {"turma": 0}),
            ("Notas", {"Notas": None}),
            ("notas", {"Notas": None}),
            *((absent, {}) for absent in ("nenhum", "ana", group)),
        ):
            reply = self.done("channels", **self.bia, which=name)
            self.assertEqual(dict(zip(reply["channels"], reply.get("seqs", ()), strict=True)), expected)
