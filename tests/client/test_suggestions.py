"""Names that are known, and the near ones."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.client.suggestions import Names, near


class Known(SynchronousTestCase):
    def test_spelled(self):
        """The same name, or the only one that looks the same, or differs in case."""
        names = Names()
        names.listing(["jose\u0301", "Bia", "caio", "Caio", " eva"])
        for typed, meant in (
            ("josé", "jose\u0301"),
            ("JOSÉ", "jose\u0301"),
            ("bia ", "Bia"),
            ("Caio", "Caio"),
            ("CAIO", None),
            ("eva", " eva"),
            ("ana", None),
        ):
            self.assertEqual(names.spelled(typed), meant, typed)

    def test_near(self):
        self.assertEqual(near("geal", ["avisos", "geral"]), "geral")
        self.assertEqual(near("#geral", ["avisos", "Geral"]), "Geral")
        self.assertIsNone(near("xyzzy", ["avisos", "geral"]))
        self.assertIsNone(near("x", []))

    def test_near_among_many(self):
        """Those that begin alike are looked at first."""
        many = [f"zz{number}" for number in range(5000)]
        self.assertEqual(near("geal", [*many, "geral"]), "geral")
